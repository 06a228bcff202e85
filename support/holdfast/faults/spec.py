"""`FaultSpec`: all that the guards, `holdfast profile check` and `holdfast rights` know of a fault."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Protocol

from holdfast.faults.effects import Effects
from holdfast.kube import Cluster, Json
from holdfast.kube.rbac import Permission
from holdfast.profiles import Profile

EXEC_IN_PODS = Permission("create", "pods", subresource="exec")


@dataclass(frozen=True, slots=True)
class OptIn:
    """A key of the profile without which a fault is skipped."""

    key: str
    skipped_label: str  # what `holdfast profile check` prints in place of the mechanism
    why_missing: Callable[[Profile], str]  # returns "" if the profile has opted in


@dataclass(frozen=True, slots=True, kw_only=True)
class FaultSpec:
    """What is true of every fault of one class, whatever its target."""

    kind: str  # stored in the fault's record, such as "pod-deleted"
    mechanism: str  # printed by `holdfast profile check`, such as "API (graceful delete)"
    effects: Effects
    permissions: tuple[Permission, ...]  # needed in the target's namespace; leave their `namespace` out
    opt_in: OptIn | None = None
    # Sends the fault's API requests as dry runs, so that `holdfast profile check` learns what admission control denies.
    dry_run: Callable[[DryRunner, DryRunTarget], None] | None = None
    stands_for: tuple[str, ...] = ()  # off Kubernetes: the other kinds of fault in whose place it is injected


class _Namespaced(Protocol):
    @property
    def spec(self) -> FaultSpec: ...

    @property
    def namespace(self) -> str: ...


class BaseFault(ABC):
    """The base class of faults. A subclass sets `spec`, and has the other members of the `Fault` protocol."""

    __slots__ = ()

    @property
    @abstractmethod
    def spec(self) -> FaultSpec:
        """The fault's declaration. Set it as a class attribute: `spec = FaultSpec(...)`."""

    @property
    def kind(self) -> str:
        return self.spec.kind

    def required_permissions(self: _Namespaced) -> Sequence[Permission]:
        """Return the RBAC permissions to check before the injection. Override this if they depend on the target."""
        return [replace(permission, namespace=self.namespace) for permission in self.spec.permissions]


@dataclass(frozen=True, slots=True)
class DryRunTarget:
    """One pod that a planned fault may hit. `pod` and `node` are empty if the fault harms no pod."""

    namespace: str
    pod: str
    node: str
    hits_all_pods: bool
    # Returns the plural kind and the name of the pod's workload. Raises Unknown if an operator manages it.
    workload: Callable[[], tuple[str, str]]
    rollout_patch: Callable[[], Json]


class DryRunner(Protocol):
    """Sends requests as server-side dry runs. Each method raises Skipped if admission control denies one."""

    def request(self, description: str, permission: Permission, send: Callable[[Cluster], object]) -> None:
        """Call `send` with a dry-run client, if the account has this permission in the target's namespace."""

    def rollout(self, kind: str, name: str, template: Json) -> None: ...

    def scaling(self, kind: str, name: str, size: Callable[[int], int], subresource: str = "") -> None: ...

    def drain(self, node: str, pod: str) -> None: ...

    def node_agent(self, node: str) -> None: ...

    def load_generator(self) -> None: ...
