"""What a profile says of any store, and the kinds of stores that are installed."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import ClassVar, Literal, Protocol

from holdfast.base.plugins import Plugins
from holdfast.profiles.workload import WorkloadSection

Noun = Literal["database", "cache"]  # what features call a store, whatever its technology
DATABASE: Noun = "database"
CACHE: Noun = "cache"
Rules = Mapping[str, Mapping[str, list[str]]]  # use -> verbs -> kinds, as in runner/rbac.yaml


class Server(WorkloadSection):
    """The pods of a store, or of a companion that fails it over."""

    speaks: ClassVar[Literal["sql", "resp", "http"]] = "http"  # how a NetworkPolicy check greets its port
    by_pod: ClassVar[bool] = False  # whether clients connect to each pod, not to a Service
    spread: ClassVar[bool] = True  # whether its pods are expected on every node, so that none is moved for a fault

    @property
    def manager_port(self) -> int:
        """The port of a failover manager that runs in each pod; 0 when there is none."""
        return 0

    @property
    def way_in(self) -> str:
        """The Service through which clients reach the primary, which may be a proxy's; empty when there is none."""
        return ""

    def labels_behind(self, service: str) -> Mapping[str, str]:
        """The labels of the pods that this Service must select, where that depends on their role."""
        del service
        return {}


class StoreSection(Server):
    """One database or cache."""

    noun: ClassVar[Noun] = DATABASE
    companion_keys: ClassVar[Mapping[str, str]] = {}  # key of a nested Server -> what follows the store's name for it

    @property
    def no_failover(self) -> bool:
        return not self.failover

    @property
    def copies(self) -> bool:
        """Whether it has replicas."""
        return self.least > 1

    @property
    def replication(self) -> bool:
        """Whether it can be asked which member leads."""
        return self.copies or bool(self.failover)

    @property
    def failover(self) -> object:
        """What replaces a lost primary; false when nothing does."""
        return self.least > 1

    @property
    def switchover(self) -> bool:
        """Whether the primary can be asked to hand over."""
        return False

    def companions(self, name: str) -> Mapping[str, WorkloadSection]:
        """Further entries of the profile that belong to the store of this name."""
        return {f"{name} {word}": one for key, word in self.companion_keys.items() if (one := getattr(self, key))}

    def rbac(self) -> list[Rules]:
        """What a run needs in the store's namespace beyond the usual permissions."""
        return []


class SectionKind(Protocol):
    """What reading a profile or a namespace needs of a kind of store. `holdfast.stores.store.Kind` is the whole."""

    title: str
    section: type[StoreSection]
    resources: Callable[[], Mapping[str, str]]


KINDS: Plugins[SectionKind] = Plugins("holdfast.stores", "holdfast.stores.*.kind:KIND")
