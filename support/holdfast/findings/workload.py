"""What a rule can read of a workload, and the commands and warnings that follow from it.

`DeclaredWorkload` and `Namespace` in `holdfast.discovery` implement the two protocols.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Protocol

from holdfast.findings.commands import kubectl
from holdfast.kube import Json
from holdfast.kube.snapshot import LabelIndex


class NamespaceView(Protocol):
    """The objects of one namespace. A `kind` is a plural in lower case, such as "services"."""

    @property
    def name(self) -> str: ...

    def all(self, kind: str) -> Sequence[Json]:
        """Return the namespace's objects of a kind, such as "services". The result is empty if listing them failed."""

    def is_read(self, kind: str) -> bool:
        """Return whether the objects of a kind could be read."""

    def index(self, kind: str) -> LabelIndex:
        """Return the objects of a kind, for look-up by name or by selector."""

    def selecting(self, kind: str, labels: Sequence[Mapping[str, str]]) -> list[Json]:
        """Return the "services" or "poddisruptionbudgets" that select any of these sets of labels."""


class WorkloadView(Protocol):
    """A Deployment, a StatefulSet, a DaemonSet, or what an operator runs in their place."""

    @property
    def name(self) -> str: ...

    @property
    def kind(self) -> str: ...

    @property
    def around(self) -> NamespaceView:
        """The workload's namespace."""

    @property
    def body(self) -> Json:
        """The whole object, as the API server returns it."""

    @property
    def template(self) -> Json:
        """The `spec` of the pod template."""

    @property
    def labels(self) -> Mapping[str, str]:
        """The labels of the pod template."""

    @property
    def containers(self) -> Sequence[Json]:
        """The containers of the pod template, except a service mesh's."""

    @property
    def size(self) -> int:
        """The desired number of replicas."""

    @property
    def pods(self) -> Sequence[Json]:
        """The pods, except finished and terminating ones."""

    @property
    def others(self) -> Sequence[WorkloadView]:
        """Further workloads that count as part of this one, such as a canary. `size` and `pods` include them."""

    @property
    def owner(self) -> str:
        """The custom resource that owns the workload, as "<Kind>/<name>", or an empty string."""

    @property
    def is_stateful(self) -> bool:
        """Whether each pod gets a volume of its own."""

    def separately(self) -> Sequence[WorkloadView]:
        """Split a group of workloads, such as a Deployment and its canary, into one view for each.

        A workload that is not part of a group gives a single view.
        """

    def foreign_pod_names(self, service: Json) -> list[str]:
        """Return the names of stray pods, such as a Job's, that the Service selects besides the real replicas."""

    def has_lasting_volume(self, container: Json) -> bool:
        """Return whether the container mounts anything that outlives its pod."""

    def text(self, container: Json) -> str:
        """Return the container's image, configuration files, environment and command as one string to search in."""


class LivePod(Protocol):
    """What a detection can read of a running pod."""

    @property
    def name(self) -> str: ...

    @property
    def ready(self) -> bool: ...

    @property
    def revision(self) -> str:
        """The revision of the pod template from which the pod was created."""

    @property
    def problem(self) -> str:
        """A description of why the pod is failing, such as a crash loop, or "" if it is not."""


class LiveWorkload(Protocol):
    """A workload's pods at one moment, and what the profile expects. `WorkloadState` implements this."""

    @property
    def name(self) -> str: ...

    @property
    def entry_name(self) -> str:
        """The name of the workload's entry in the profile."""

    @property
    def title(self) -> str:
        """The name by which messages refer to the workload."""

    @property
    def exists(self) -> bool:
        """Whether the workload exists in the cluster."""

    @property
    def wanted(self) -> int:
        """The number of replicas in the profile."""

    @property
    def exact(self) -> bool:
        """Whether the profile's replica count is an exact number rather than a minimum."""

    @property
    def desired(self) -> int:
        """The number of replicas that the workload is set to."""

    @property
    def revision(self) -> str:
        """The revision that every pod should have, or an empty string."""

    @property
    def active_pods(self) -> Sequence[LivePod]:
        """The pods that are not terminating."""


def target_of(workload: WorkloadView) -> str:
    """Name the workload as kubectl takes it, such as "deployment/web"."""
    return f"{workload.kind.lower()}/{workload.name}"


def rolled_out(workload: WorkloadView) -> str:
    """Return the command that waits for new pods, or an empty string if the old ones must be deleted by hand."""
    if manual_rollout_warning(workload):
        return ""
    return kubectl(workload.around.name, "rollout", "status", target_of(workload))


def manual_rollout_warning(workload: WorkloadView) -> str:
    """Return a warning to append to a fix if `OnDelete` or a partition would keep old pods running, or else ""."""
    strategy = workload.body["spec"].get("updateStrategy") or {}
    rolling_update = strategy.get("rollingUpdate") or {}
    if strategy.get("type") == "OnDelete" or rolling_update.get("partition"):
        return " Its `updateStrategy` keeps the old pods, so delete them afterwards one by one, a primary last."
    return ""


def new_claim_warning(workload: WorkloadView) -> str:
    """Return a warning that a StatefulSet must be recreated to add a volume, or "" for other kinds of workload."""
    if workload.kind != "StatefulSet":
        return ""
    warning = " The `volumeClaimTemplates` of a StatefulSet cannot be changed"
    if workload.body["metadata"].get("ownerReferences"):
        return f"{warning}: see its operator's manual for how {workload.name} is created again."
    return (
        f"{warning}: delete {workload.name} with `--cascade=orphan` just before you apply or upgrade it. "
        "Afterwards delete its old pods one by one, or the rollout never starts."
    )
