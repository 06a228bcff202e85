"""Partitions two workloads by removing one from the ingress rules of the other's NetworkPolicies."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

lazy from hamcrest import equal_to

from holdfast.base.errors import unsafe_target
from holdfast.faults import effects
from holdfast.faults.changes import SpecChange, reverted_object_names
from holdfast.faults.processes import ContainerRef, execute
from holdfast.faults.spec import EXEC_IN_PODS, BaseFault, DryRunner, DryRunTarget, FaultSpec
from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.rbac import Permission
from holdfast.kube.selectors import selects
from holdfast.observer.clients.reachability import ConnectionOutcome, ConnectionTarget, try_targets, try_tcp_connects
lazy from holdfast.faults.intents import Remedy
lazy from holdfast.faults.proof import FaultFailed, wait_for_evidence

_KIND = "networkpolicies"
_CONNECT_TIMEOUT_S = 2.0  # a connection inside the cluster takes milliseconds
_ENFORCEMENT_TIMEOUT_S = 15.0  # until a changed policy is enforced everywhere; the lab's cluster needs at most 2 s


@dataclass(frozen=True, slots=True)
class ConnectionKill:
    """A command that kills established connections, and the container of the destination in which it runs."""

    place: ContainerRef
    command: Sequence[str]


def _dry_run_patches(runner: DryRunner, target: DryRunTarget) -> None:
    """Patch each NetworkPolicy with its own ingress rules, because only the fault knows which rule it would remove."""

    def patch_all(dry: Cluster) -> None:
        for body in dry.list(_KIND, target.namespace):
            if rules := body["spec"].get("ingress"):
                dry.patch(_KIND, body["metadata"]["name"], {"spec": {"ingress": rules}}, target.namespace)

    runner.request("a change of the NetworkPolicies", Permission("patch", _KIND), patch_all)


@dataclass(slots=True)
class PolicyPartition(BaseFault):
    """Changes the destination pods' NetworkPolicies so that they block the source pods for `seconds`.

    A policy affects only new connections; `connection_kills` kills the established ones once it is enforced.
    """

    spec = FaultSpec(
        kind="parts-cut-off",
        mechanism="API (NetworkPolicy), exec in the database",
        effects=effects.DISTURBS_NETWORK,
        permissions=(Permission("patch", _KIND), EXEC_IN_PODS),
        dry_run=_dry_run_patches,
    )

    places: Sequence[ContainerRef]  # the pods that are cut off
    source_labels: Mapping[str, str]
    destinations: Sequence[ConnectionTarget]  # the other workload's pods
    destination_labels: Mapping[str, str]
    connection_kills: Sequence[ConnectionKill]
    seconds: float
    _policies: list[SpecChange] = field(default_factory=list, init=False)

    @property
    def target(self) -> str:
        source = _format_selector(self.source_labels)
        destination = _format_selector(self.destination_labels)
        return f"{source} from {destination} in {self.namespace}"

    @property
    def namespace(self) -> str:
        return self.places[0].namespace

    def precheck(self, cluster: Cluster) -> str:
        """Check that NetworkPolicies admit the traffic and that it flows.

        Save them, and return a message naming them.
        """
        applicable = [body for body in cluster.list(_KIND, self.namespace) if self._applies_to_destination(body)]
        policies = [self._partition_change(body) for body in applicable if body["spec"].get("ingress")]
        self._policies = [policy for policy in policies if policy.original != policy.new_value]
        if not self._policies:
            raise unsafe_target(
                f"No NetworkPolicy has an ingress rule {self._direction}.",
                "This fault needs a NetworkPolicy that admits the traffic by podSelector.",
            )
        blocked = self._blocked_paths(cluster, check_protocol=True)
        if blocked:
            raise FaultFailed(f"these connections are already blocked before the fault: {', '.join(blocked)}")
        return f"allowed by {', '.join(policy.name for policy in self._policies)}"

    def remedies(self) -> Sequence[Remedy]:
        """Return the revert steps that restore the original ingress rules of each NetworkPolicy."""
        return [policy.remedy for policy in self._policies]

    def undone(self, cluster: Cluster) -> list[str]:
        """Return the names of the NetworkPolicies in which another actor has reverted the fault."""
        return reverted_object_names(self._policies, cluster)

    def rehearse(self, dry: Cluster) -> None:
        for policy in self._policies:
            policy.rehearse(dry)

    def inject(self, cluster: Cluster) -> None:
        """Patch the NetworkPolicies, wait until they are enforced, and kill established connections."""
        for policy in self._policies:
            policy.inject(cluster)
        all_paths = equal_to(len(self.places) * len(self.destinations))
        expectation = f"{self.target}: every connection must be blocked"
        wait_for_evidence(lambda _: len(self._blocked_paths(cluster)), all_paths, _ENFORCEMENT_TIMEOUT_S, expectation)
        for kill in self.connection_kills:
            result = execute(cluster, kill.place, kill.command)
            if result.code:
                raise FaultFailed(f"could not kill the open connections in {kill.place}: {result.stderr.strip()}")

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Wait until every connection is blocked, and return a message that confirms it."""
        path_count = len(self.places) * len(self.destinations)
        wait_for_evidence(
            lambda _: len(self._blocked_paths(cluster)),
            equal_to(path_count),
            within,
            "Every connection must be blocked",
        )
        return f"all {path_count} connection paths {self._direction} are blocked"

    def revert(self, cluster: Cluster) -> None:
        """Restore the NetworkPolicies. This is idempotent."""
        for policy in self._policies:
            policy.revert(cluster)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Wait until every connection succeeds again, and return a message that confirms it."""
        reason = f"{self.target}: every connection must succeed again"
        wait_for_evidence(lambda _: self._blocked_paths(cluster, check_protocol=True), equal_to([]), within, reason)
        return f"{_format_selector(self.source_labels)} can connect again"

    @property
    def _direction(self) -> str:
        """The blocked traffic for messages, such as "from app=web to app=db"."""
        return f"from {_format_selector(self.source_labels)} to {_format_selector(self.destination_labels)}"

    def _partition_change(self, policy: Json) -> SpecChange:
        """Return the change that removes the source pods from a NetworkPolicy's ingress rules."""
        rules = [rule_excluding_pods(rule, self.source_labels) for rule in policy["spec"]["ingress"]]
        return SpecChange(self.namespace, _KIND, policy, "ingress", rules)

    def _applies_to_destination(self, policy: Json) -> bool:
        """Return whether a NetworkPolicy controls ingress to the destination pods."""
        types = policy["spec"].get("policyTypes") or ["Ingress"]
        return "Ingress" in types and selects(policy["spec"].get("podSelector") or {}, self.destination_labels)

    def _blocked_paths(self, cluster: Cluster, *, check_protocol: bool = False) -> list[str]:
        """Try to connect from each source pod to each target, and return "<pod> to <target>" for each that is blocked.

        With `check_protocol`, a target counts as reachable only if it responds in its own protocol.
        """
        connect = try_targets if check_protocol else try_tcp_connects
        blocked: list[str] = []
        for place in self.places:
            attempts = connect(
                cluster, place.namespace, place.pod, place.container, self.destinations, _CONNECT_TIMEOUT_S
            )
            invalid = [attempt for attempt in attempts if attempt.outcome is ConnectionOutcome.INVALID]
            if invalid:
                raise FaultFailed(f"{place}: {invalid[0]}")
            blocked += [
                f"{place.pod} to {attempt.target.name}"
                for attempt in attempts
                if attempt.outcome is ConnectionOutcome.BLOCKED
            ]
        return blocked


def rule_excluding_pods(rule: Json, pod_labels: Mapping[str, str]) -> Json:
    """Return the ingress rule, changed to exclude the pods in its namespace that have all of `pod_labels`.

    A pod that lacks any of the labels is still admitted: one peer per label. namespaceSelector and ipBlock peers and
    allow-all rules are unchanged, since changing them would cut off unrelated pods.
    """
    peers: list[Json] = []
    for peer in rule.get("from") or []:
        selector = peer.get("podSelector")
        if selector is None or "namespaceSelector" in peer or not _may_match(selector, pod_labels):
            peers.append(peer)
            continue
        for key, value in pod_labels.items():
            terms = [*(selector.get("matchExpressions") or []), {"key": key, "operator": "NotIn", "values": [value]}]
            peers.append({"podSelector": {**selector, "matchExpressions": terms}})
    return {**rule, "from": peers} if peers else rule


def _may_match(selector: Json, pod_labels: Mapping[str, str]) -> bool:
    """Return whether the selector could match pods that have these labels and unknown others."""
    labels = {key: value for key, value in (selector.get("matchLabels") or {}).items() if key in pod_labels}
    terms = [term for term in selector.get("matchExpressions") or [] if term["key"] in pod_labels]
    return selects({"matchLabels": labels, "matchExpressions": terms}, pod_labels)


def _format_selector(labels: Mapping[str, str]) -> str:
    return ",".join(f"{name}={value}" for name, value in labels.items())
