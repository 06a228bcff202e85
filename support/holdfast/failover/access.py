"""Distinguishes a server that is down from one that denies holdfast access: only the first breaks a promise."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Literal

from holdfast.base.waiting import AccessDenied, Unknown
from holdfast.clients.sql import QuestionFailed
from holdfast.kube import ApiError, Json, policies
from holdfast.observer.install import NAMESPACE
from holdfast.observer.run import ObserverError
from holdfast.scenario.platform.workloads import Pod, Target, Workload

_CONNECT_S = 1.5  # seconds for a TCP handshake, with one retransmission
# What clients say when the peer accepts a connection and closes it, or answers in another protocol.
_CUT = ("reset", "was cut", "closed", "broken pipe", "no resp answer", "not http", "ended", "[ssl")
_MESH = f"If a service mesh demands mTLS there, exempt this port, or add the namespace {NAMESPACE} to the mesh."

Way = Literal["dropped", "refused", "cut", "open"]


def access_denied(name: str, seen: str, remedy: str, *, certain: bool = True) -> AccessDenied:
    """The error for an entry of the profile, with its cause and its remedy."""
    lines = (f'The suite cannot get into "{name}", so nothing is known of it.', f"Seen:      {seen}")
    return AccessDenied("\n".join((*lines, f"Remedy:    {remedy}")), certain=certain)


def together(denials: Sequence[AccessDenied]) -> AccessDenied:
    """One error with the cause of each remedy."""
    told: dict[str, str] = {}
    for obstacle in (part for one in denials for part in re.split(r"\n(?=Seen:)", str(one))):
        told.setdefault(obstacle.rpartition("\n")[2], obstacle)
    return AccessDenied("\n".join(told.values()), certain=denials[0].certain)


def all_obstacles(*questions: Callable[[], Sequence[str] | None]) -> list[str]:
    """What is wrong by any of the questions, so that it can all be mended at once. Raises AccessDenied.

    A question that fails after an obstacle was found is taken to have failed because of that.
    """
    found, denials = list[str](), list[AccessDenied]()
    for question in questions:
        try:
            found += question() or ()
        except AccessDenied as denial:
            denials.append(denial)
        except (ObserverError, QuestionFailed, Unknown):
            if not (found or denials):
                raise
    if denials and not found:
        raise together(denials)
    return [*found, *(["\n    ".join(str(together(denials)).splitlines()[1:])] if denials else [])]


@dataclass(slots=True)
class Access:
    """Tells whether silence on a port of a workload's pods means that holdfast is kept out."""

    workload: Workload
    port: int
    key: str  # of the profile, which names the port
    plain: str  # the remedy if the port wants TLS; empty where the suite speaks it
    ports: Collection[int] = ()  # the other ports that the suite needs in these pods
    proven: bool = False  # every pod has answered once: whatever fails later is the platform's doing

    def judge(
        self, pods: Sequence[Pod], errors: Mapping[str, str], *, down: Collection[str] = (), running: bool = False
    ) -> None:
        """Raises AccessDenied if a pod that Kubernetes calls ready keeps the suite out. `errors`: by name of the pod.

        `down`: pods that their peers miss, too. `running`: the pods have answered on another port.
        """
        self.proven = self.proven or (bool(pods) and not errors)
        doubtful = [pod for pod in pods if pod.name in errors and pod.ready and pod.ip and pod.name not in down]
        if self.proven or not doubtful:
            return
        everywhere = len(errors) == len(pods)
        for pod, way in zip(doubtful, self._ways(doubtful, errors), strict=True):
            if found := self._cause(pod, way, everywhere=everywhere, running=running):
                seen = f"{pod.name} is ready, but port {self.port} {found[0]} ({errors[pod.name]})"
                raise access_denied(self.workload.name, seen, found[1], certain=False)

    def _ways(self, pods: Sequence[Pod], errors: Mapping[str, str]) -> list[Way]:
        """How far a connection gets. The kernel completes the handshake for a process that hangs."""
        questions = [{"kind": "tcp", "host": pod.ip, "port": self.port} for pod in pods]
        ways: list[Way] = []
        for pod, answer in zip(
            pods, self.workload.system.observer.ask_several(questions, len(pods), _CONNECT_S), strict=True
        ):
            if answer["error"]:
                ways.append("refused" if answer["refused"] else "dropped")
            else:
                ways.append("cut" if any(word in errors[pod.name].lower() for word in _CUT) else "open")
        return ways

    def _cause(self, pod: Pod, way: Way, *, everywhere: bool, running: bool) -> tuple[str, str] | None:
        """What the port does, and the remedy; None when the server itself is in trouble."""
        if way == "cut":
            return "closes the connection", f"{self.plain} {_MESH}".strip()
        if way == "dropped" and (everywhere or self._node_answers(pod.node)):
            return f"cannot be reached from the namespace {NAMESPACE}", self._policy_remedy(pod)
        # Some CNI plugins reject what a policy forbids, which looks like a port without a listener.
        if way == "refused" and everywhere and (running or self._policies(pod) or self._serves_elsewhere(pod)):
            listen = f"Name the port on which it listens at the pod's address (key `{self.key}`)."
            return "refuses connections in every pod", " ".join(
                filter(None, (listen, self.plain, self._policy_remedy(pod)))
            )
        return None

    def _node_answers(self, node: str) -> bool:
        """Pods of a lost node stay ready for most of a minute."""
        observer = self.workload.system.observer
        try:
            if node in observer.nodes():
                observer.ask_dns("localhost", within=_CONNECT_S, node=node)
        except ObserverError:
            return False
        return True

    def _serves_elsewhere(self, pod: Pod) -> bool:
        """Whether its container passes a readiness probe, or declares only other ports."""
        bodies = [
            one for one in self.workload.system.parts.bodies(self.workload.name) if one["metadata"]["name"] == pod.name
        ]
        containers = [one for body in bodies for one in body["spec"].get("containers", [])]
        own = [one for one in containers if one["name"] == self.workload.entry.container] or containers
        declared = {port["containerPort"] for one in own for port in one.get("ports", [])}
        return any("readinessProbe" in one for one in own) or bool(declared and self.port not in declared)

    def _policies(self, pod: Pod) -> list[Json]:
        return policies.isolating(policies_of(self.workload.system), pod.labels)

    def _policy_remedy(self, pod: Pod) -> str:
        ports = [self.port, *self.ports]
        if not (found := self._policies(pod)):
            rule = json.dumps(policies.rule_for(ports))
            return f"If a network policy or a firewall guards these pods, add this ingress rule: {rule}"
        command = policies.letting_in(self.workload.system.namespace, found[0], ports)
        return f"The NetworkPolicy {found[0]['metadata']['name']} isolates it. To let the suite in: {command}"


def policies_of(system: Target) -> list[Json]:
    """The NetworkPolicies of its namespace; none when they may not be listed."""
    try:
        return system.cluster.list("networkpolicies", system.namespace)
    except ApiError:
        return []
