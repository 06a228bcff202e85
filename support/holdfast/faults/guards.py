"""Safety checks that run before every fault. A failed check raises Refusal with a reason and a remedy."""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from functools import partial
from itertools import chain

from holdfast.base.errors import ExitCode, Refusal, Skipped, unsafe_target
from holdfast.faults.opt_ins import why_not_allowed
from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, NotFound, refusal_for
from holdfast.kube.rbac import Permission, find_missing_permissions
from holdfast.kube.workloads import (
    PodOwners,
    claims_of,
    crash_looping,
    is_finished,
    is_ready,
    is_schedulable,
    list_owned_pods,
)
from holdfast.observer.install import NAMESPACE
from holdfast.observer.placement import CONTROL_PLANE
from holdfast.profiles.overrides import Allow
lazy from holdfast.faults import intents
lazy from holdfast.faults.intents import Intent
lazy from holdfast.faults.lease import janitor_of

MAX_FAULT_DURATION_S = 600.0  # longest fault: twice what any shipped scenario needs
_MAX_ACTIVE_FAULTS = 4  # concurrent faults of one run; no shipped scenario needs more
_CONCURRENT_CHECKS = 8  # the sooner the last check finishes, the fresher the result of the first is at injection
LOAD_FAULT_KIND = "rush"  # the fault kind of generated load
_WORKLOAD_KINDS = ("deployments", "statefulsets")


@dataclass(frozen=True, slots=True)
class BlastRadius:
    """The pods and nodes that a fault hits, and for how long. A node is hit with all its pods."""

    pods: Sequence[tuple[str, str]] = ()  # namespace and name
    nodes: Sequence[str] = ()
    seconds: float = 0.0
    target: str = ""  # a description for messages
    aimed_at: Sequence[str] = ()  # without `pods`: the names of the pods or workloads that the fault acts on


@dataclass(frozen=True, slots=True)
class SharedPart:
    """A store or workload of the profile that is in another namespace, where other teams may use it."""

    namespace: str
    opt_in_name: str  # its key under `allow.faults_on`


_RECORDING_PERMISSIONS = (
    Permission("create", "configmaps", NAMESPACE),
    Permission("delete", "configmaps", NAMESPACE),
    Permission("create", "leases", NAMESPACE),
)


@dataclass(frozen=True, slots=True)
class Guards:
    """The safety settings of a profile; `check` evaluates them read-only."""

    cluster: Cluster
    run: str
    context: str = ""  # the only context allowed; empty: any
    fingerprint: str = ""  # uid of the namespace kube-system; empty: any cluster
    opt_in: str = "holdfast.dev/faults=allowed"
    system: str = ""  # the team's own namespace; empty: any with the opt-in label
    parts: Mapping[str, PodOwners] = field(default_factory=dict)  # the workloads whose pods may be hit
    destructive: bool = True  # whether a whole workload or a node may be taken down
    requires_janitor: bool = False  # whether the janitor and the run's Lease are required
    allow: Allow = field(default_factory=Allow, kw_only=True)
    shared: Mapping[str, SharedPart] = field(default_factory=dict, kw_only=True)  # keyed like `parts`
    _protected: tuple[str, ...] = field(default=("default", NAMESPACE), repr=False)

    def check(
        self,
        namespace: str,
        permissions: Sequence[Permission],
        *,
        alongside: bool = False,
        reach: BlastRadius | None = None,
    ) -> None:
        """Raise Refusal unless a fault is allowed in this namespace now. The namespace is empty for a node fault.

        `alongside` allows a second fault of the same run, and a degraded system. Raise Skipped if the fault's
        permissions or targets need an opt-in that the profile lacks.
        """
        if missing_opt_in := why_not_allowed(permissions, self.allow):
            raise Skipped(missing_opt_in)
        try:
            self._run_checks(namespace, permissions, alongside, reach or BlastRadius())
        except ApiError as error:
            cause = refusal_for(error)
            code = cause.exit_code if cause.exit_code == ExitCode.MISSING_RIGHT else ExitCode.UNSAFE_TARGET
            raise Refusal(f"The safety checks could not be completed ({error}).", cause.remedy, code) from error

    def check_supported(self, fault: object) -> None:
        """Accept any fault: those of teams and plugins are written for Kubernetes."""

    def check_cluster_and_namespace(self, namespace: str) -> None:
        """Raise Refusal unless faults may be injected and recorded in this cluster and namespace.

        These checks must pass before even the janitor is installed.
        """
        try:
            self._check_cluster()
            self._check_namespace(namespace)
            self._check_permissions(_RECORDING_PERMISSIONS)
        except ApiError as error:
            raise unsafe_target(f"The cluster and namespace could not be verified ({error}).", "") from error

    def check_other_namespaces(self, namespace: str, blast_radius: BlastRadius) -> list[str]:
        """Return the other namespaces that a fault reaches, directly or through a node.

        Raise Skipped if it reaches a store or workload there without its opt-in, and Refusal without the label.
        """
        reached = [self.shared[name] for name in self._shared_parts_reached(namespace, blast_radius)]
        for part in reached:
            if missing_opt_in := self.allow.why_no_faults_on(part.opt_in_name):
                raise Skipped(missing_opt_in)
        namespaces = list(dict.fromkeys(part.namespace for part in reached))
        for other_namespace in namespaces:
            self._check_namespace(other_namespace)
        return namespaces

    def _shared_parts_reached(self, namespace: str, blast_radius: BlastRadius) -> list[str]:
        """Return the names of the parts in other namespaces that a fault may hit."""
        reached = []
        for name, part in self.shared.items():
            pods = list_owned_pods(self.cluster, part.namespace, self.parts[name])
            own_names = {*self.parts[name].names, *(pod["metadata"]["name"] for pod in pods)}
            is_aimed_at = part.namespace == namespace and not own_names.isdisjoint(blast_radius.aimed_at)
            is_on_node = any(pod.get("spec", {}).get("nodeName") in blast_radius.nodes for pod in pods)
            if is_aimed_at or is_on_node or any(_is_targeted(part.namespace, pod, blast_radius) for pod in pods):
                reached.append(name)
        if reached or blast_radius.pods or blast_radius.nodes or not (blast_radius.target or blast_radius.aimed_at):
            return reached
        # The fault does not say what it hits. So it may hit anything in its namespace, or in all if it has none.
        return [name for name, part in self.shared.items() if namespace in ("", part.namespace)]

    def _run_checks(
        self, namespace: str, permissions: Sequence[Permission], alongside: bool, blast_radius: BlastRadius
    ) -> None:
        """Run every safety check for a fault, and raise the Refusal of the first that fails."""
        self._check_cluster()
        other_namespaces = self.check_other_namespaces(namespace, blast_radius)
        pod_namespaces = [pod_namespace for pod_namespace, _ in blast_radius.pods]
        for affected_namespace in dict.fromkeys([namespace, *pod_namespaces]):
            if affected_namespace:
                self._check_namespace(affected_namespace)
        check_duration_and_duplicates(blast_radius)
        own_namespace = self.system or namespace
        namespace_by_part = dict.fromkeys(self.parts, own_namespace)
        namespace_by_part.update({name: part.namespace for name, part in self.shared.items()})
        with ThreadPoolExecutor(_CONCURRENT_CHECKS) as pool:

            def run_concurrently(*checks: Callable[[], object]) -> None:
                """Run the checks in parallel. If several fail, raise the error of the first in argument order."""
                list(pool.map(lambda check: check(), checks))

            pod_futures = {
                name: pool.submit(list_owned_pods, self.cluster, namespace_by_part[name], part)
                for name, part in self.parts.items()
            }
            run_concurrently(
                lambda: self._check_permissions([*_RECORDING_PERMISSIONS, *permissions]),
                lambda: self._check_active_faults(namespace, alongside, blast_radius),
                lambda: self._check_janitor(alongside),
            )
            pods_by_namespace: dict[str, dict[str, Sequence[Json]]] = {own_namespace: {}}
            for name, future in pod_futures.items():
                pods_by_namespace.setdefault(namespace_by_part[name], {})[name] = future.result()
            checks: list[Callable[[], object]] = []
            for part_namespace, pods_by_part in pods_by_namespace.items():
                if part_namespace in (own_namespace, *other_namespaces):
                    checks += self._checks_of_targets(part_namespace, pods_by_part, blast_radius)
                if namespace and not alongside:
                    checks.append(partial(self._check_system_health, part_namespace, pods_by_part))
            run_concurrently(*checks)
        for part_namespace, pods_by_part in pods_by_namespace.items():
            self.check_blast_radius(part_namespace, blast_radius, pods_by_part)

    def _checks_of_targets(
        self, namespace: str, pods_by_part: Mapping[str, Sequence[Json]], blast_radius: BlastRadius
    ) -> list[Callable[[], object]]:
        """Return the checks that the pods which a fault hits in one namespace can come back."""
        targeted = pods_by_part  # a fault that has a target but names no pods may hit any of them
        if blast_radius.pods or not blast_radius.target:
            targeted = _targeted_pods_by_part(namespace, pods_by_part, blast_radius)
        return [
            partial(self._reject_terminating_claims, namespace),
            partial(self._reject_paused_deployments, namespace, list(targeted)),
            partial(self._reject_cordoned_nodes, list(chain.from_iterable(targeted.values()))),
        ]

    def _check_cluster(self) -> None:
        """Raise Refusal unless the kubeconfig context and the cluster's fingerprint match the profile."""
        if self.context and self.cluster.context != self.context:
            raise Refusal(
                f"The profile allows faults only in the context {self.context}, but this is {self.cluster.context}.",
                f"Set HOLDFAST_CONTEXT={self.context}, or change cluster.context in the profile.",
                ExitCode.WRONG_CONTEXT,
            )
        if not self.fingerprint:
            return
        uid = self.cluster.get("namespaces", "kube-system")["metadata"]["uid"]
        if uid != self.fingerprint:
            raise unsafe_target(
                f"This is not the cluster that the profile was written for (its kube-system has uid {uid}).",
                "Check the kubeconfig, or correct cluster.fingerprint in the profile.",
            )

    def _check_namespace(self, namespace: str) -> None:
        """Raise Refusal unless this is a namespace of the profile, is not protected, and has the opt-in label."""
        if namespace in self._protected or namespace.startswith("kube-"):
            raise unsafe_target(
                f"holdfast never injects faults in the namespace {namespace}.",
                "Deploy the system under test in a namespace of its own.",
            )
        if self.system and namespace not in (self.system, *(part.namespace for part in self.shared.values())):
            raise unsafe_target(
                f"The fault targets the namespace {namespace}, but the system under test is in {self.system}.",
                "Correct cluster.namespace in the profile, or choose a target in that namespace.",
            )
        label, _, value = self.opt_in.partition("=")
        try:
            body = self.cluster.get("namespaces", namespace)
        except NotFound as error:
            raise unsafe_target(
                f"There is no namespace {namespace}.",
                "Deploy the system first, or correct cluster.namespace in the profile.",
            ) from error
        if "deletionTimestamp" in body["metadata"]:
            raise unsafe_target(f"The namespace {namespace} is being removed.", "Deploy the system first.")
        if not label or body["metadata"].get("labels", {}).get(label) != value:
            raise unsafe_target(
                f"The namespace {namespace} has not opted in to faults.",
                f"If it is meant for tests: kubectl label namespace {namespace} {self.opt_in}",
            )

    def _check_permissions(self, permissions: Sequence[Permission]) -> None:
        """Raise Refusal if the account lacks any of these RBAC permissions."""
        missing = find_missing_permissions(self.cluster, permissions)
        if missing:
            raise Refusal(
                f"This account may not {', '.join(str(permission) for permission in missing)}.",
                "Grant the RBAC permissions that `holdfast rights` prints, or run only scenarios without faults.",
                ExitCode.MISSING_RIGHT,
            )

    def _check_active_faults(self, namespace: str, alongside: bool, blast_radius: BlastRadius) -> None:
        """Raise Refusal if an active fault conflicts with the new one, or if too many are active.

        A node fault has no namespace, so it conflicts with the faults in every namespace.
        """
        active = intents.read_all(self.cluster)
        if namespace:
            active = [intent for intent in active if not intents.is_in_other_namespace(intent, self.run, namespace)]
        check_no_conflict(active, self.run, blast_radius, alongside=alongside)

    def _check_janitor(self, alongside: bool) -> None:
        """Raise Refusal unless the janitor could revert the fault if this process died."""
        if not self.requires_janitor:
            return
        try:
            janitor = janitor_of(self.cluster.get("leases", f"run-{self.run}", NAMESPACE))
            ready = self.cluster.get("deployments", janitor, NAMESPACE).get("status", {}).get("readyReplicas", 0)
        except NotFound as error:
            raise unsafe_target(
                f"The janitor or this run's Lease is missing ({error}).",
                "Start the run again: it installs the janitor and creates its Lease.",
            ) from error
        if not ready and not alongside:
            raise unsafe_target(
                "The janitor, which reverts the faults of a dead run, is not ready.",
                f"Find out why: kubectl -n {NAMESPACE} describe deployment {janitor}",
            )

    def _reject_terminating_claims(self, namespace: str) -> None:
        """Raise Refusal if a pod uses a terminating PVC, which is deleted with its data as soon as the pod ends."""
        claims = self.cluster.list("persistentvolumeclaims", namespace)
        terminating = {body["metadata"]["name"] for body in claims if "deletionTimestamp" in body["metadata"]}
        pods = self.cluster.list("pods", namespace) if terminating else ()
        for pod in pods:
            if is_finished(pod):  # a fault cannot affect it any more
                continue
            for claim in terminating.intersection(claims_of(pod).values()):
                raise unsafe_target(
                    f"The PVC {claim} is being deleted: its data would be lost "
                    f"as soon as the pod {pod['metadata']['name']} ends.",
                    f"Back up the data and move it to a new PVC. See: kubectl -n {namespace} describe pvc {claim}",
                )

    def _reject_paused_deployments(self, namespace: str, part_names: Sequence[str]) -> None:
        """Raise Refusal if a Deployment of one of these parts of the profile is paused."""
        names: set[str] = set()
        for part_name in part_names:
            names.update(self.parts[part_name].names)
        if not names:
            return
        for body in self.cluster.list("deployments", namespace):
            if body["metadata"]["name"] in names:
                reject_paused(body, namespace)

    def _reject_cordoned_nodes(self, pods: Sequence[Json]) -> None:
        """Raise Refusal if one of the pods is on a cordoned node, because its replacement may fit nowhere else."""
        nodes = self.cluster.list("nodes") if pods else ()
        cordoned = {node["metadata"]["name"] for node in nodes if node.get("spec", {}).get("unschedulable")}
        for pod in pods:
            node_name = pod.get("spec", {}).get("nodeName")
            if node_name in cordoned:
                raise unsafe_target(
                    f"The node {node_name} is cordoned, so {pod['metadata']['name']} might not come back.",
                    f"End its maintenance first: kubectl uncordon {node_name}",
                )

    def _check_system_health(self, namespace: str, pods_by_part: Mapping[str, Sequence[Json]]) -> None:
        """Raise Refusal unless all pods and workloads that the profile names are ready.

        Otherwise earlier damage would be attributed to this fault. Other workloads in the namespace are ignored.
        """
        if pods_by_part and not any(pods_by_part.values()):
            raise unsafe_target(f"The profile's workloads have no pods in {namespace}.", "Deploy the system first.")
        for pod in chain.from_iterable(pods_by_part.values()):
            if is_ready(pod):
                continue
            name = pod["metadata"]["name"]
            if "deletionTimestamp" in pod["metadata"]:
                raise unsafe_target(
                    f"The pod {name} in {namespace} is still terminating.",
                    f"Wait until it is gone: kubectl -n {namespace} wait --for=delete pod/{name}",
                )
            raise unsafe_target(
                f"The pod {name} in {namespace} is not ready, even before the fault.",
                f"Find out why: kubectl -n {namespace} describe pod {name}",
            )
        names: set[str] = set()
        for part_name in pods_by_part:
            names.update(self.parts[part_name].names)
        for kind in _WORKLOAD_KINDS:
            for workload in self.cluster.list(kind, namespace):
                if workload["metadata"]["name"] in names:
                    self._check_workload_ready(kind, workload, namespace)

    def _check_workload_ready(self, kind: str, workload: Json, namespace: str) -> None:
        """Raise Refusal if a workload lacks ready replicas, or its controller has not yet observed its latest spec."""
        desired = workload.get("spec", {}).get("replicas", 1)
        status = workload.get("status", {})
        ready = status.get("readyReplicas", 0)
        change_pending = status.get("observedGeneration", 0) < workload["metadata"].get("generation", 0)
        if ready < desired or change_pending:
            name = workload["metadata"]["name"]
            suffix = ", and a change is under way" if change_pending else ""
            raise unsafe_target(
                f"{name} in {namespace} has {ready} of {desired} replicas ready{suffix}.",
                f"Find out why: kubectl -n {namespace} describe {kind} {name}",
            )

    def check_blast_radius(
        self, namespace: str, blast_radius: BlastRadius, pods_by_part: Mapping[str, Sequence[Json]]
    ) -> None:
        """Raise Refusal if the fault hits more in this namespace than the profile allows.

        It may hit only pods of the profile's workloads. A node, or all pods of a workload, also need `destructive`.
        """
        if blast_radius.nodes and not self.destructive:
            raise unsafe_target(
                f"The profile does not allow node faults ({', '.join(blast_radius.nodes)}).",
                "To allow them on a test system, remove lacks.destructive from the profile.",
            )
        if blast_radius.target and not (blast_radius.nodes or blast_radius.pods or self.destructive):
            raise unsafe_target(
                f"The fault at {blast_radius.target} names no pods, so it counts as destructive, "
                "which the profile forbids.",
                "To allow it on a test system, remove lacks.destructive from the profile.",
            )
        system_pods = {pod["metadata"]["name"] for pod in chain.from_iterable(pods_by_part.values())}
        if self.parts:
            for pod_namespace, name in blast_radius.pods:
                if pod_namespace == namespace and name not in system_pods:
                    self._reject_foreign_pod(namespace, name)
        if self.destructive:
            return
        for part_name in _targeted_pods_by_part(namespace, pods_by_part, blast_radius):
            spared = [pod for pod in pods_by_part[part_name] if not _is_targeted(namespace, pod, blast_radius)]
            require_healthy_survivor(part_name, has_survivor=any(map(self._is_stable, spared)))

    def _is_stable(self, pod: Json) -> bool:
        """Return whether the pod is Ready and not in a crash loop, in which it would be Ready only for moments."""
        return is_ready(pod) and all(
            crash_loop.stable_at <= self.cluster.now() for crash_loop in crash_looping(pod["status"])
        )

    def _reject_foreign_pod(self, namespace: str, name: str) -> None:
        """Raise Refusal for a target pod outside the profile's workloads, saying whether it exists at all."""
        try:
            self.cluster.get("pods", name, namespace)
        except NotFound as error:
            raise unsafe_target(
                f"There is no pod {name} in {namespace}.", "It may just have been replaced. Run the scenario again."
            ) from error
        raise unsafe_target(
            f"The pod {name} in {namespace} belongs to none of the profile's workloads.",
            "Add its workload to the profile, or target another pod.",
        )


def check_duration_and_duplicates(blast_radius: BlastRadius) -> None:
    """Raise Refusal if the fault's duration is out of range, or if it lists a pod twice."""
    if not (math.isfinite(blast_radius.seconds) and 0 <= blast_radius.seconds <= MAX_FAULT_DURATION_S):
        raise unsafe_target(
            f"A fault of {blast_radius.seconds:g} s at {blast_radius.target} is not allowed.",
            f"Use a duration of at most {MAX_FAULT_DURATION_S:g} s.",
        )
    if (blast_radius.nodes or len(blast_radius.pods) > 1) and len(set(blast_radius.pods)) != len(blast_radius.pods):
        raise unsafe_target(
            f"A pod is named twice in the fault's target, {blast_radius.target}.", "Name each pod once."
        )


def check_no_conflict(active: Sequence[Intent], run: str, blast_radius: BlastRadius, *, alongside: bool) -> None:
    """Raise Refusal if one of the `active` faults conflicts with a new one of this run, or if there are too many."""
    for intent in active:
        same_target = blast_radius.target and intent.target == blast_radius.target
        if alongside and intent.run == run and not same_target:
            continue
        raise Refusal(
            f"Another fault is still active: {intent.kind} at {intent.target}, from run {intent.run}.",
            "Wait until it is over, or end it now: holdfast halt",
            ExitCode.CONFLICT,
        )
    # Stepped load counts as one fault, however many steps it has.
    count = len({intent.kind if intent.kind == LOAD_FAULT_KIND else intent.name for intent in active})
    if count >= _MAX_ACTIVE_FAULTS:
        raise Refusal(
            f"{count} faults are already active, and no more are allowed at once.",
            "End some of them first.",
            ExitCode.CONFLICT,
        )


def require_healthy_survivor(part_name: str, *, has_survivor: bool) -> None:
    """Raise Refusal if a fault would leave a workload without a healthy pod. This applies under `lacks.destructive`."""
    if not has_survivor:
        raise unsafe_target(
            f"The fault would leave {part_name} without a healthy pod, and the profile does not allow that.",
            "To allow it on a test system, remove lacks.destructive from the profile.",
        )


def _targeted_pods_by_part(
    namespace: str, pods_by_part: Mapping[str, Sequence[Json]], blast_radius: BlastRadius
) -> dict[str, list[Json]]:
    """Return the pods that the fault targets, by part of the profile. Parts without any are omitted."""
    targeted: dict[str, list[Json]] = {}
    for part_name, pods in pods_by_part.items():
        if targeted_pods := [pod for pod in pods if _is_targeted(namespace, pod, blast_radius)]:
            targeted[part_name] = targeted_pods
    return targeted


def _is_targeted(namespace: str, pod: Json, blast_radius: BlastRadius) -> bool:
    return (namespace, pod["metadata"]["name"]) in blast_radius.pods


def reject_paused(deployment: Json, namespace: str) -> None:
    """Raise Refusal if the Deployment is paused, because it would never roll out a change."""
    name = deployment["metadata"]["name"]
    if deployment["spec"].get("paused"):
        raise unsafe_target(f"{name} is paused.", f"Resume it: kubectl -n {namespace} rollout resume deployment/{name}")


def require_safe_node(cluster: Cluster, node_name: str) -> None:
    """Raise Refusal unless the node exists, is not a control plane node, and all nodes are Ready and schedulable."""
    nodes = {node["metadata"]["name"]: node for node in cluster.list("nodes")}
    remedy = f"Choose one of the cluster's nodes: {', '.join(sorted(nodes))}."
    if node_name not in nodes:
        raise unsafe_target(f"There is no node {node_name}.", remedy)
    if CONTROL_PLANE in nodes[node_name]["metadata"].get("labels", {}):
        raise unsafe_target(
            f"The node {node_name} runs the control plane: if it failed, nothing could be observed or reverted.",
            "Move the target pods to another node first.",
        )
    unavailable = [name for name, node in nodes.items() if not is_schedulable(node)]
    if unavailable:
        raise unsafe_target(
            f"The node {unavailable[0]} is already NotReady or cordoned.",
            "Wait until all nodes are Ready and schedulable: kubectl get nodes",
        )
