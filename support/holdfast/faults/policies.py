"""Partitions two workloads by removing one from the ingress rules of the other's NetworkPolicies."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from hamcrest import equal_to

from holdfast.base.errors import unsafe_target
from holdfast.clients.reachability import ConnectionTarget, Outcome, knock, try_targets
from holdfast.faults.changes import Change, undone
from holdfast.faults.intents import Remedy
from holdfast.faults.processes import Place, execute
from holdfast.faults.proof import FaultFailed, seen
from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.rbac import Permission
from holdfast.kube.selectors import selects

_KIND = "networkpolicies"
_CONNECT_S = 2.0  # seconds for one new connection inside the cluster, which takes milliseconds
_CLOSED_S = 15.0  # seconds until a changed policy holds everywhere; two are promised by the embedded platform


@dataclass(frozen=True, slots=True)
class ConnectionKill:
    """A command in a container of the other part that ends the connections which are there."""

    place: Place
    command: Sequence[str]


@dataclass(slots=True)
class PolicyPartition:
    """For `seconds`, no NetworkPolicy of the pods labelled `to_whom` admits the pods labelled `who`.

    A policy affects only new connections; `severing` kills the established ones once it is enforced.
    """

    places: Sequence[Place]  # the pods that are cut off
    who: Mapping[str, str]
    ways: Sequence[ConnectionTarget]  # the other workload's pods
    to_whom: Mapping[str, str]
    severing: Sequence[ConnectionKill]
    seconds: float
    kind: str = field(default="parts-cut-off", init=False)
    _policies: list[Change] = field(default_factory=list, init=False)

    @property
    def target(self) -> str:
        return f"{_selector(self.who)} from {_selector(self.to_whom)} in {self.namespace}"

    @property
    def namespace(self) -> str:
        return self.places[0].namespace

    def rights(self) -> Sequence[Permission]:
        return [Permission("patch", _KIND, self.namespace), Permission("create", "pods", self.namespace, "exec")]

    def precheck(self, cluster: Cluster) -> str:
        """A NetworkPolicy admits them and all targets are reachable. Saves the original rules."""
        found = [body for body in cluster.list(_KIND, self.namespace) if self._concerned(body)]
        policies = [self._change(body) for body in found if body["spec"].get("ingress")]
        self._policies = [one for one in policies if one.original != one.sets]
        if not self._policies:
            raise unsafe_target(
                f"No NetworkPolicy has an ingress rule from {_selector(self.who)} to {_selector(self.to_whom)}.",
                "This fault needs a NetworkPolicy that admits the traffic by podSelector.",
            )
        closed = self._closed(cluster, try_all=True)
        if closed:
            raise FaultFailed(f"cut off already: {', '.join(closed)}")
        return f"let in by {', '.join(one.name for one in self._policies)}"

    def remedies(self) -> Sequence[Remedy]:
        return [one.remedy for one in self._policies]

    def undone(self, cluster: Cluster) -> list[str]:
        return undone(self._policies, cluster)

    def rehearse(self, dry: Cluster) -> None:
        for policy in self._policies:
            policy.rehearse(dry)

    def inject(self, cluster: Cluster) -> None:
        """Patches the policies, waits until they are enforced, and kills established connections."""
        for policy in self._policies:
            policy.make(cluster)
        everywhere = equal_to(len(self.places) * len(self.ways))
        seen(lambda _: len(self._closed(cluster)), everywhere, _CLOSED_S, f"{self.target}: every way must be closed")
        for one in self.severing:
            done = execute(cluster, one.place, one.command)
            if done.code:
                raise FaultFailed(f"{one.place}: connections could not be ended: {done.stderr.strip()}")

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        everywhere = len(self.places) * len(self.ways)
        seen(lambda _: len(self._closed(cluster)), equal_to(everywhere), within, "Every way must be closed")
        return f"none of {everywhere} ways from {_selector(self.who)} to {_selector(self.to_whom)} is open"

    def revert(self, cluster: Cluster) -> None:
        """Restores the policies. Idempotent."""
        for policy in self._policies:
            policy.revert(cluster)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        reason = f"{self.target}: every way must be open again"
        seen(lambda _: self._closed(cluster, try_all=True), equal_to([]), within, reason)
        return f"{_selector(self.who)} is let in again"

    def _change(self, body: Json) -> Change:
        rules = [without(rule, self.who) for rule in body["spec"]["ingress"]]
        return Change(self.namespace, _KIND, body, "ingress", rules)

    def _concerned(self, body: Json) -> bool:
        types = body["spec"].get("policyTypes") or ["Ingress"]
        return "Ingress" in types and selects(body["spec"].get("podSelector") or {}, self.to_whom)

    def _closed(self, cluster: Cluster, *, try_all: bool = False) -> list[str]:
        """The blocked targets; with `try_all`, a target is open only if it answers in its own protocol."""
        trying, found = try_targets if try_all else knock, []
        for place in self.places:
            tried = trying(cluster, place.namespace, place.pod, place.container, self.ways, _CONNECT_S)
            invalid = [one for one in tried if one.outcome is Outcome.INVALID]
            if invalid:
                raise FaultFailed(f"{place}: {invalid[0]}")
            found += [f"{place.pod} to {one.way.name}" for one in tried if one.outcome is Outcome.BLOCKED]
        return found


def without(rule: Json, who: Mapping[str, str]) -> Json:
    """The ingress rule, excluding pods of its namespace that have all the labels `who`.

    A pod that lacks any of the labels is still admitted: one peer per label. namespaceSelector and ipBlock peers and
    allow-all rules are unchanged, since changing them would cut off unrelated pods.
    """
    peers: list[Json] = []
    for peer in rule.get("from") or []:
        selector = peer.get("podSelector")
        if selector is None or "namespaceSelector" in peer or not _may_mean(selector, who):
            peers.append(peer)
            continue
        for key, value in who.items():
            terms = [*(selector.get("matchExpressions") or []), {"key": key, "operator": "NotIn", "values": [value]}]
            peers.append({"podSelector": {**selector, "matchExpressions": terms}})
    return {**rule, "from": peers} if peers else rule


def _may_mean(selector: Json, who: Mapping[str, str]) -> bool:
    """Whether the selector may match pods with these labels; their other labels are unknown."""
    labels = {key: value for key, value in (selector.get("matchLabels") or {}).items() if key in who}
    terms = [term for term in selector.get("matchExpressions") or [] if term["key"] in who]
    return selects({"matchLabels": labels, "matchExpressions": terms}, who)


def _selector(labels: Mapping[str, str]) -> str:
    return ",".join(f"{name}={value}" for name, value in labels.items())
