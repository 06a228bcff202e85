"""Drains a node as an upgrade does: cordons it, and retries each eviction until it succeeds."""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from pathlib import Path

import yaml
lazy from hamcrest import equal_to

from holdfast.base.errors import Skipped, unsafe_target
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.faults import effects
from holdfast.faults.node_agent.fault import JobSettings
from holdfast.faults.node_agent.job import ArmedJob
from holdfast.faults.opt_ins import why_not_allowed
from holdfast.faults.spec import BaseFault, FaultSpec, OptIn
from holdfast.faults.stop import Stopped
from holdfast.kube import ApiError, Cluster, Json, NotFound
from holdfast.kube.admission import ignoring_deferral, raise_only_denials
from holdfast.kube.errors import Conflict
from holdfast.kube.lookups import find
from holdfast.kube.owned import apply_owned
from holdfast.kube.rbac import Permission, is_cluster_admin
from holdfast.kube.references import describe_all, reference_to, resolve
from holdfast.kube.workloads import is_finished, is_schedulable
from holdfast.observer.install import NAMESPACE, RESTRICTED
from holdfast.profiles import Profile
lazy from holdfast.faults.intents import Remedy
lazy from holdfast.faults.node_agent.placement import uncordon_placement
lazy from holdfast.faults.node_agent.program.uncordon import cordon_patch, uncordon_patch
lazy from holdfast.faults.proof import FaultFailed, wait_for_evidence
lazy from holdfast.kube.data_mounts import eviction_may_erase_data

_SERVICE_ACCOUNT = "uncordon"
_EVICTION_RETRY_S = 2.0
_UNCORDON_TIMEOUT_S = 10.0
_CORDON_ATTEMPTS = 5  # the patch can conflict with other writes to the node

NamespacedName = tuple[str, str]  # namespace and name


def drain_permissions(namespace: str | None) -> list[Permission]:
    """Return the RBAC permissions for a drain that evicts the pods of a namespace, or of all if it is None."""
    return [
        *(Permission(verb, "nodes") for verb in ("get", "patch")),
        Permission("list", "pods", namespace),
        Permission("create", "pods", namespace, "eviction"),
        *(Permission(verb, "jobs", NAMESPACE) for verb in ("create", "delete")),
    ]


def why_no_drain(profile: Profile) -> str:
    """Return why the profile rules out a drain, or "" if it allows one."""
    if limitation := profile.unmet_need("evict") or profile.unmet_need("destructive"):
        return limitation
    permissions = drain_permissions(None if profile.allow.drain else profile.home_namespace)
    return why_not_allowed(permissions, profile.allow)


CORDON = OptIn("allow.cordon", "skipped: no cordon is allowed", why_no_drain)


def uncordon_account_manifests() -> list[Json]:
    """Return the manifests of the ServiceAccount and RBAC objects for the Job that uncordons the node."""
    return list(yaml.safe_load_all((Path(__file__).parent / "manifests/uncordon.yaml").read_text(encoding="utf-8")))


def pods_to_evict(
    cluster: Cluster, node: str, namespace: str, system_pods: Collection[str], *, all_teams: bool
) -> list[Json]:
    """Return the pods that a drain of the node evicts: the `system_pods`, as named from `namespace`.

    With `all_teams`, also return every other pod that a controller would recreate, except holdfast's own and those
    that may keep data on an ephemeral volume: the opt-in for a drain does not name their data.
    """

    def should_evict(pod: Json) -> bool:
        metadata = pod["metadata"]
        controllers = {owner["kind"] for owner in metadata.get("ownerReferences", []) if owner.get("controller")}
        if is_finished(pod) or controllers & {"DaemonSet", "Node"}:  # Node: a static pod
            return False
        pod_namespace = metadata.get("namespace", namespace)
        if reference_to(pod_namespace, metadata["name"], namespace) in system_pods:
            return True
        return all_teams and bool(controllers) and pod_namespace != NAMESPACE and not eviction_may_erase_data(pod)

    pods = _list_pods(cluster, node, _drained_namespaces(namespace, system_pods, all_teams=all_teams))
    return [pod for pod in pods if pod["spec"].get("nodeName") == node and should_evict(pod)]


def _drained_namespaces(namespace: str, system_pods: Collection[str], *, all_teams: bool) -> list[str | None]:
    """Return the namespaces from which a drain evicts pods. None stands for all."""
    if all_teams:
        return [None]
    return list(dict.fromkeys([namespace, *(resolve(pod, namespace)[0] for pod in system_pods)]))


def _list_pods(cluster: Cluster, node: str, namespaces: Sequence[str | None]) -> list[Json]:
    pods: list[Json] = []
    for namespace in namespaces:
        pods += cluster.list("pods", namespace, fields=f"spec.nodeName={node}")
    return pods


@dataclass
class NodeDrained(BaseFault):
    """Cordons a node for at most `seconds`, and evicts `pods`, which belong to the system under test.

    With `everybody`, it evicts the pods of other teams too.
    """

    spec = FaultSpec(
        kind="node-drained",
        mechanism="API (cordon, eviction)",
        effects=effects.EVICTS_POD,
        permissions=(Permission("list", "pods"), Permission("create", "pods", subresource="eviction")),
        opt_in=CORDON,
        dry_run=lambda runner, target: runner.drain(target.node, target.pod),
    )

    settings: JobSettings
    node_name: str
    namespace: str
    pods: Sequence[str]
    seconds: float
    everybody: bool = False
    # The latest error of each failed eviction.
    refused: dict[NamespacedName, ApiError] = field(default_factory=dict, init=False)
    emptied_at: float = field(default=0.0, init=False)  # when the last of `pods` was gone, on the local clock
    node_vanished: bool = field(default=False, init=False)  # whether the node was deleted or replaced
    _node_uid: str = field(default="", init=False)
    _remaining_uids: dict[NamespacedName, str] = field(default_factory=dict, init=False)
    _evicted: set[NamespacedName] = field(default_factory=set, init=False)
    _reverting: threading.Event = field(default_factory=threading.Event, init=False, compare=False)
    _job: ArmedJob = field(init=False)

    def __post_init__(self) -> None:
        self._job = ArmedJob("uncordon", self.settings.run, self.settings.source)

    @property
    def target(self) -> str:
        others = " and all else" if self.everybody else ""
        return f"node {self.node_name} with {describe_all(self.pods, self.namespace)}{others}"

    @property
    def remaining_pods(self) -> list[NamespacedName]:
        """The namespace and name of each pod, of any team, that has yet to leave the node."""
        return sorted(self._remaining_uids.copy())

    def is_system_pod(self, pod: NamespacedName) -> bool:
        """Return whether a (namespace, name) pair is a pod of the system under test."""
        return reference_to(*pod, self.namespace) in self.pods

    @property
    def _namespaces(self) -> list[str | None]:
        return _drained_namespaces(self.namespace, self.pods, all_teams=self.everybody)

    def required_permissions(self) -> Sequence[Permission]:
        permissions: list[Permission] = []
        for namespace in self._namespaces:
            permissions += drain_permissions(namespace)
        return list(dict.fromkeys(permissions))

    def precheck(self, cluster: Cluster) -> str:
        """Find the pods to evict, and return a message that lists them.

        Raise Refusal unless the node is schedulable.
        """
        node = cluster.get("nodes", self.node_name)
        self._node_uid = node["metadata"].get("uid", "")
        if not is_schedulable(node):
            message = f"The node {self.node_name} is already NotReady or cordoned."
            raise unsafe_target(message, "Wait until it is Ready and schedulable: kubectl get nodes")
        pods = pods_to_evict(cluster, self.node_name, self.namespace, self.pods, all_teams=self.everybody)
        self._remaining_uids = {
            (pod["metadata"]["namespace"], pod["metadata"]["name"]): pod["metadata"]["uid"] for pod in pods
        }
        if not any(map(self.is_system_pod, self._remaining_uids)):
            raise Skipped(f"a drain would not evict {', '.join(self.pods)}: it skips the pods of a DaemonSet")
        names = ", ".join("/".join(pod) for pod in self.remaining_pods)
        return f"schedulable, with {names}"

    def remedies(self) -> Sequence[Remedy]:
        """Return the revert step that deletes the uncordon Job, which then uncordons the node."""
        return [self._job.remedy]

    def rehearse(self, dry: Cluster) -> None:
        """Try the cordon and the eviction of the system's pods as dry runs.

        Other teams' pods are not tried, because one that cannot be evicted simply stays on the node.
        """
        with raise_only_denials():
            dry.patch("nodes", self.node_name, cordon_patch(dry.get("nodes", self.node_name), self._job.name))
        for pod in self.pods:
            namespace, name = resolve(pod, self.namespace)
            with raise_only_denials(), ignoring_deferral():
                dry.evict(name, namespace)

    def job(self, cluster: Cluster) -> Json:
        """Return the manifest of the Job that uncordons the node if the run does not."""
        return self._job.body(*self._job_parameters(cluster))

    def _job_parameters(self, cluster: Cluster) -> tuple[Json, Json, Json]:
        """Return the uncordon Job's program arguments, pod spec fields and container security context."""
        pod = {
            "serviceAccountName": _SERVICE_ACCOUNT,
            "securityContext": self.settings.source.security_context(),
            "nodeSelector": {"kubernetes.io/os": "linux"},
            **uncordon_placement(cluster, self.node_name, self._job.image),
        }
        return {"node": self.node_name, "seconds": self.seconds}, pod, RESTRICTED

    def arm(self, cluster: Cluster, image: str) -> None:
        """Start the Job that will uncordon the node even if this run dies."""
        del image
        if is_cluster_admin(cluster):  # for other accounts, an administrator applies these from `holdfast rights`
            for body in uncordon_account_manifests():
                apply_owned(cluster, body)
        try:
            self._job.start(cluster, *self._job_parameters(cluster))
        except BaseException as error:
            with contextlib.suppress(ApiError):  # a Job that cannot be deleted times out by itself
                self._job.remove(cluster)
            if isinstance(error, Skipped):
                prefix = "the Job that would uncordon the node could not be started: "
                raise Skipped(error.explanation.prefixed(prefix)) from error
            raise

    def inject(self, cluster: Cluster) -> None:
        """Cordon the node and request the evictions. Refused ones are retried in a background thread."""
        self._cordon(cluster)
        deadline = SYSTEM_CLOCK.now() + self.seconds
        self._request_evictions(cluster)
        threading.Thread(target=self._retry_evictions, args=(cluster, deadline), name="drain", daemon=True).start()

    def _cordon(self, cluster: Cluster) -> None:
        """Cordon the node, retrying on write conflicts. Raise FaultFailed if it is already cordoned."""
        for _ in range(_CORDON_ATTEMPTS):
            node = cluster.get("nodes", self.node_name)
            if node["spec"].get("unschedulable"):
                raise FaultFailed(
                    f"somebody else cordoned the node {self.node_name} while the drain was being prepared"
                )
            with contextlib.suppress(Conflict):
                cluster.patch("nodes", self.node_name, cordon_patch(node, self._job.name))
                return
        raise FaultFailed(f"could not cordon the node {self.node_name}: every attempt conflicted with another update")

    @property
    def is_over(self) -> bool:
        """Whether the revert has begun, so that no more evictions are requested."""
        return self._reverting.is_set()

    def node(self, cluster: Cluster) -> Json | None:
        """Fetch the drained node, or None if it is gone. Set `node_vanished` if it was deleted or replaced.

        Raise ApiError if it cannot be read.
        """
        node = find(cluster, "nodes", self.node_name) or None
        if node is None or self._node_uid not in ("", node["metadata"].get("uid")):
            self.node_vanished = True
        return node

    def _uncordon_patch(self, cluster: Cluster) -> Json | None:
        """Return the patch that uncordons the node, or None if it is gone or no longer has this fault's cordon."""
        node = self.node(cluster)
        return uncordon_patch(node, self._job.name) if node else None

    def _retry_evictions(self, cluster: Cluster, deadline: float) -> None:
        """Retry the evictions until all pods are gone, the fault is reverted or the deadline has passed."""
        last_request = SYSTEM_CLOCK.now()
        while (
            self._remaining_uids and not self._reverting.wait(_EVICTION_RETRY_S / 4) and SYSTEM_CLOCK.now() < deadline
        ):
            with contextlib.suppress(ApiError, Stopped):  # after a stop condition, `revert` follows at once
                self._refresh_remaining_pods(cluster)
                if SYSTEM_CLOCK.now() - last_request >= _EVICTION_RETRY_S:
                    last_request = SYSTEM_CLOCK.now()
                    if not self._uncordon_patch(cluster):  # `holdfast halt` has uncordoned the node, or it is gone
                        return
                    self._request_evictions(cluster)

    def _refresh_remaining_pods(self, cluster: Cluster) -> None:
        """Update which pods are still on the node, and record when the last of the system's pods has left."""
        pods = _list_pods(cluster, self.node_name, self._namespaces)
        uids = {pod["metadata"]["uid"] for pod in pods}
        self._remaining_uids = {pod: uid for pod, uid in self._remaining_uids.items() if uid in uids}
        if not (self.emptied_at or any(map(self.is_system_pod, self._remaining_uids))):
            self.emptied_at = SYSTEM_CLOCK.now()

    def _request_evictions(self, cluster: Cluster) -> None:
        """Request the eviction of each remaining pod that is not yet evicted, and record the outcome."""
        for pod in self.remaining_pods:
            if pod in self._evicted:
                continue
            namespace, name = pod
            if self._reverting.is_set():
                return
            try:
                with contextlib.suppress(NotFound):
                    cluster.evict(name, namespace, self._remaining_uids[pod])
            except ApiError as error:
                self.refused[pod] = error
            else:
                self._evicted.add(pod)
                self.refused.pop(pod, None)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Check that the node is cordoned, and return a summary of the granted and the refused evictions."""
        del within
        if not cluster.get("nodes", self.node_name)["spec"].get("unschedulable"):
            raise FaultFailed(f"the node {self.node_name} is schedulable although it was cordoned")
        # Copy both collections, because the background thread changes them.
        evicted = ", ".join(name for _, name in sorted(self._evicted.copy())) or "none"
        refused = ", ".join(name for _, name in sorted(self.refused.copy())) or "none"
        return f"{self.node_name} is cordoned; evicted: {evicted}; refused at first: {refused}"

    def revert(self, cluster: Cluster) -> None:
        """Stop evicting and uncordon the node, unless the cordon is somebody else's. This is thread-safe."""
        self._reverting.set()

        def uncordon(_: Deadline) -> bool:
            if patch := self._uncordon_patch(cluster):
                cluster.patch("nodes", self.node_name, patch)
            return True

        wait_for_evidence(
            uncordon, equal_to(True), _UNCORDON_TIMEOUT_S, f"The node {self.node_name} must be uncordoned"
        )
        self._job.remove(cluster)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Check that holdfast's cordon is gone from the node, and return a message that confirms it."""
        del within
        if self._uncordon_patch(cluster):
            raise FaultFailed(f"the node {self.node_name} is still cordoned")
        return f"holdfast's cordon of {self.node_name} is removed"
