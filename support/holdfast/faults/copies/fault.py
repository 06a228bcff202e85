"""The fault that restores a temporary copy of a live store, and deletes it again."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import ClassVar

lazy from hamcrest import equal_to

from holdfast.base.waiting import Deadline
from holdfast.faults.spec import BaseFault, FaultSpec
from holdfast.kube import ApiError, Cluster, Json
from holdfast.kube.admission import denial_message
from holdfast.kube.errors import Forbidden
from holdfast.kube.lookups import find
from holdfast.kube.rbac import Permission
from holdfast.kube.selectors import selects
lazy from holdfast.faults import effects, janitor
lazy from holdfast.faults.copies import isolation, refusals
lazy from holdfast.faults.copies.objects import kind_and_name, resource_type_of, with_copy_label
lazy from holdfast.faults.intents import ByRemoval
lazy from holdfast.faults.janitor_agent.removing import CLAIMS, POLICIES, has_copy_label
lazy from holdfast.faults.proof import FaultFailed, wait_for_evidence

_INVALID_STATUSES = (400, 422)
_CREATED_FIRST = ("NetworkPolicy", "ServiceAccount", "Secret", "ConfigMap", "PersistentVolumeClaim", "Service")


@dataclass(slots=True)
class RestoredCopyFault(BaseFault):
    """Creates the objects of a restored backup, isolated by a NetworkPolicy, and deletes them on revert.

    It does not affect the live store.
    """

    POLICY_NAME: ClassVar[str] = isolation.NAME  # of the NetworkPolicy that isolates the copy

    spec = FaultSpec(
        kind="copy-restored",
        mechanism="API (a fenced copy in a namespace of its own)",
        effects=effects.NONE,
        permissions=(),  # those in the copy's namespace are the group `restores` of rbac.yaml
    )

    live_namespace: str
    place: str  # the namespace for the copy
    objects: Sequence[Json]
    corrected_within: float  # seconds after which the janitor deletes the copy, even if the run is alive
    ports: Sequence[int] = ()  # the store's ports: open from the observer to the copy, closed from it to the live pods
    egress: Sequence[Json] = ()  # NetworkPolicy rules in addition to DNS and the copy's own pods
    ingress: Sequence[Json] = ()
    backup_server_objects: Sequence[Json] = ()  # created in the live namespace, to serve a backup from a PVC there
    live_labels: Mapping[str, str] = field(default_factory=dict)  # the labels of the live store's pods, if it has any
    external_addresses: Sequence[str] = ()  # the addresses of a live store outside the cluster
    aimed_at: Sequence[str] = field(default=(), kw_only=True)  # the workloads of the live store
    seconds: float = field(default=0.0, init=False)
    hits_nothing: bool = field(default=True, init=False)
    _preexisting_claims: set[str] = field(default_factory=set, init=False)
    _volumes: set[str] = field(default_factory=set, init=False)

    @property
    def target(self) -> str:
        return f"a copy in the namespace {self.place}"

    @property
    def namespace(self) -> str:
        return self.live_namespace

    def required_permissions(self) -> Sequence[Permission]:
        """Validate the manifests, and return the RBAC permissions needed to create and delete the restored copy."""
        self._check_manifests()
        permissions: list[Permission] = []
        for removal in self.remedies():
            permissions.extend(janitor.permissions_to_grant_removal(removal))
        for body in self._manifests():
            permissions.append(Permission("create", resource_type_of(body), body["metadata"]["namespace"]))
        return permissions

    def precheck(self, cluster: Cluster) -> str:
        """Raise Refusal if the copy could touch live data, bypass its NetworkPolicy, or outlive the run."""
        self._check_manifests()
        refusals.check_restore_namespace(cluster, self.live_namespace, self.place)
        for namespace in self._namespaces:
            bodies = self._manifests(namespace)
            refusals.check_volumes(cluster, bodies, namespace, self.live_namespace)
            refusals.check_names(cluster, bodies, namespace, self.live_namespace)
        refusals.check_storage_classes(cluster, self.objects)
        self._check_isolation(cluster)
        return f"no pod ran in {self.place}"

    def remedies(self) -> Sequence[ByRemoval]:
        """Return the revert steps that delete the restored backup's objects, one step for each namespace."""
        removals: list[ByRemoval] = []
        for namespace in self._namespaces:
            names = [
                (resource_type_of(body), body["metadata"]["name"]) for body in reversed(self._manifests(namespace))
            ]
            removals.append(ByRemoval(namespace, names, derived=namespace == self.place))
        return removals

    def rehearse(self, dry: Cluster) -> None:
        """Create each object as a dry run, and raise if it is invalid or admission control denies it."""
        for body in self._manifests():
            try:
                _create(dry, body)
            except ApiError as error:  # other errors may only mean that an earlier object does not exist yet
                if denial_message(error):
                    raise
                if error.status in _INVALID_STATUSES:
                    refusals.reject_restore(
                        f"the {kind_and_name(body)} is invalid ({error.message})", "Correct its manifest."
                    )

    def arm(self, cluster: Cluster, image: str) -> None:
        """Note the PVCs that already exist, and grant the janitor the permissions to delete the copy."""
        del image
        self._preexisting_claims = set(self._new_claims(cluster))  # until this is set, every PVC counts as new
        for removal in self.remedies():
            janitor.grant_removal_role(cluster, removal)

    def inject(self, cluster: Cluster) -> None:
        for body in self._manifests():
            _create(cluster, body)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Check that the copy's NetworkPolicies exist. The scenario itself checks that the server starts."""
        del within
        for namespace in self._namespaces:
            if not find(cluster, POLICIES, isolation.NAME, namespace):
                raise FaultFailed(f"the NetworkPolicy {isolation.NAME} in {namespace} is gone")
        return f"created in {self.place}, behind a NetworkPolicy: {', '.join(map(kind_and_name, self.objects))}"

    def list_pods(self, cluster: Cluster) -> list[Json]:
        """List the copy's pods, including those that an operator has created without the copy's label."""
        pods = cluster.list("pods", self.place)
        return [
            pod for pod in pods if has_copy_label(pod) or pod.get("status", {}).get("phase") in ("Pending", "Running")
        ]

    def revert(self, cluster: Cluster) -> None:
        """Start deleting the copy's objects. `verify_reverted` completes the deletion."""
        self._volumes |= set(self._new_claims(cluster).values()) - {""}
        for removal in self.remedies():
            removal.sweep(cluster)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Keep deleting until the copy's objects, PVCs and PersistentVolumes are gone."""

        def delete_remaining(_: Deadline) -> list[str]:
            remaining: list[str] = []
            for removal in self.remedies():
                remaining.extend(removal.sweep(cluster))
            return remaining

        wait_for_evidence(delete_remaining, equal_to([]), within, f"The restored copy in {self.place} must be gone")
        unlabelled_warning = (
            f"These PVCs in {self.place} lack the copy's label and may hold customers' data; delete them"
        )
        wait_for_evidence(lambda _: sorted(self._new_claims(cluster)), equal_to([]), within, unlabelled_warning)
        volumes_note = self._await_volume_deletion(cluster, within)
        return f"nothing of the copy is left in {self.place}{volumes_note}"

    def disarm(self, cluster: Cluster) -> None:
        """Revoke the janitor's temporary permissions to delete the copy."""
        for removal in self.remedies():
            removal.revoke_janitor_role(cluster)

    @property
    def _namespaces(self) -> list[str]:
        """The namespaces in which this fault creates objects."""
        return [self.place, self.live_namespace] if self.backup_server_objects else [self.place]

    def _new_claims(self, cluster: Cluster) -> dict[str, str]:
        """Return the volume name of each PVC that has appeared in the copy's namespace, by PVC name.

        This does not rely on the copy's label, which an operator's PVCs may lack.
        """
        specs = {claim["metadata"]["name"]: claim.get("spec", {}) for claim in cluster.list(CLAIMS, self.place)}
        return {
            name: spec.get("volumeName", "") for name, spec in specs.items() if name not in self._preexisting_claims
        }

    def _await_volume_deletion(self, cluster: Cluster, within: float) -> str:
        """Wait until the copy's PersistentVolumes are deleted. Return a clause to append to the revert's summary."""

        def remaining_volumes(_: Deadline) -> list[str]:
            return [name for name in sorted(self._volumes) if find(cluster, "persistentvolumes", name)]

        try:
            remaining_volumes(Deadline(within))
        except Forbidden:
            return "; this account may not read PersistentVolumes, so their deletion was not verified"
        reason = "The copy's volumes hold customers' data and must be gone; delete them and their disks"
        wait_for_evidence(remaining_volumes, equal_to([]), within, reason)
        return ", and its volumes are deleted" if self._volumes else ""

    def _check_manifests(self) -> None:
        """Raise Refusal if a manifest is malformed or unsafe, without reading from the cluster."""
        for body in self.objects:
            refusals.check_manifest(body, self.place, refusals.KINDS)
        for body in self.backup_server_objects:
            refusals.check_manifest(body, self.live_namespace, refusals.BACKUP_SERVER_KINDS)

    def _check_isolation(self, cluster: Cluster) -> None:
        """Raise Refusal if any NetworkPolicy would expose the copy, or let it reach the live store."""
        namespace_labels = cluster.get("namespaces", self.live_namespace)["metadata"].get("labels") or {}
        pods = cluster.list("pods", self.live_namespace) if self.live_labels else []
        live_pods = [
            pod for pod in pods if selects({"matchLabels": self.live_labels}, pod["metadata"].get("labels") or {})
        ]
        new_policies = [body for body in self._manifests(self.place) if resource_type_of(body) == POLICIES]
        for policy in [*new_policies, *cluster.list(POLICIES, self.place)]:
            gap = isolation.find_isolation_gap(policy, namespace_labels, live_pods, self.external_addresses, self.ports)
            if gap:
                reason = f"the NetworkPolicy {policy['metadata']['name']} in {self.place} {gap}"
                refusals.reject_restore(reason, "Limit its rule to the peers and ports of the backup storage.")

    def _manifests(self, namespace: str = "") -> list[Json]:
        """Return the labelled manifests for one namespace, or for all, in the order of creation.

        NetworkPolicies come first, and whatever pods depend on comes before the pods.
        """
        copy_policy = isolation.copy_network_policy(
            self.ports, self.ingress, self.egress, self.live_namespace if self.backup_server_objects else ""
        )
        bodies: list[Json] = []
        if self.backup_server_objects:
            bodies += [
                with_copy_label(body, self.live_namespace)
                for body in (isolation.backup_server_policy(self.place), *self.backup_server_objects)
            ]
        bodies += [with_copy_label(body, self.place) for body in (copy_policy, *self.objects)]
        bodies.sort(key=_creation_rank)
        return [body for body in bodies if namespace in ("", body["metadata"]["namespace"])]


def _creation_rank(body: Json) -> int:
    """Return a sort key that puts NetworkPolicies and the dependencies of pods before all other objects."""
    kind = body["kind"]
    return _CREATED_FIRST.index(kind) if kind in _CREATED_FIRST else len(_CREATED_FIRST)


def _create(cluster: Cluster, body: Json) -> None:
    cluster.create(resource_type_of(body), body, body["metadata"]["namespace"])
