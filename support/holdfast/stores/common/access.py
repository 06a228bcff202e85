"""Distinguishes a server that is down from one that denies holdfast access: only the first breaks a promise."""

from __future__ import annotations

import json
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Literal

from holdfast.base.errors import AccessDenied, Unknown
from holdfast.base.explanation import SEEN, Detail, Explanation
from holdfast.kube import ApiError, Json, policies
from holdfast.observer.clients.sql import SqlError
from holdfast.observer.install import NAMESPACE
from holdfast.observer.run import ObserverError
from holdfast.scenario.platform.workloads import InstallationView, Pod, Workload

_CONNECT_S = 1.5  # for a TCP handshake, with one retransmission
# What clients report when the peer accepts a connection and closes it, or responds in another protocol.
_CUT_CONNECTION_ERRORS = ("reset", "was cut", "closed", "broken pipe", "no resp answer", "not http", "ended", "[ssl")
_MESH_REMEDY = f"If a service mesh requires mTLS there, exempt this port, or add the namespace {NAMESPACE} to the mesh."

PortState = Literal["dropped", "refused", "cut", "open"]


def access_denied(name: str, observation: str, remedy: str, *, certain: bool = True) -> AccessDenied:
    """Build the error for a store `name` that holdfast cannot connect or log in to.

    `observation` describes the symptom. Pass `certain=False` if an outage could also explain it.
    """
    headline = f'holdfast cannot access "{name}", so it cannot be tested.'
    return AccessDenied(
        Explanation(headline, observations=[observation], remedies=[remedy]), certain=certain, store=name
    )


def merge_denials(denials: Sequence[AccessDenied]) -> AccessDenied:
    """Merge several access errors into one that lists each remedy once, below the first symptom that led to it."""
    first = denials[0].explanation
    known_endings = {section[-1] for section in _sections(first)}
    notes = list(first.notes)
    for denial in denials[1:]:
        for section in _sections(denial.explanation):
            if section[-1] not in known_endings:
                known_endings.add(section[-1])
                notes.extend(section)
    return AccessDenied(replace(first, notes=notes), certain=denials[0].certain, store=denials[0].store)


def _sections(explanation: Explanation) -> list[list[Detail]]:
    """Split an access error's message into sections: the headline, then each symptom with its remedy."""
    sections: list[list[Detail]] = [[]]
    for entry in explanation.as_details():
        if entry.label == SEEN:
            sections.append([])
        sections[-1].append(entry)
    return sections


def collect_all_problems(*checks: Callable[[], Sequence[str] | None]) -> list[str]:
    """Run every check and return all problems, so that they can be fixed at once.

    Raise AccessDenied if denials are the only problems. A check that fails after a problem was found is assumed to
    have failed because of it.
    """
    problems: list[str] = []
    denials: list[AccessDenied] = []
    for check in checks:
        try:
            problems += check() or ()
        except AccessDenied as denial:
            denials.append(denial)
        except ObserverError, SqlError, Unknown:
            if not problems and not denials:
                raise
    if not denials:
        return problems
    merged = merge_denials(denials)
    if not problems:
        raise merged
    lines: list[str] = []
    explanation = merged.explanation
    for entry in explanation.entries() if explanation.observations else explanation.as_details():
        lines.extend(str(entry).splitlines())
    return [*problems, "\n    ".join(lines)]


@dataclass(frozen=True, slots=True)
class _Obstacle:
    """Something that blocks holdfast's connections to a port, and how to fix it."""

    symptom: str  # completes "port 5432 ..."
    remedy: str


@dataclass(slots=True)
class Access:
    """Diagnoses whether a workload's port is unreachable because access is blocked, and not because it is down."""

    workload: Workload
    port: int
    key: str  # the key of the profile that names the port
    plain: str  # the remedy if the port requires TLS; empty if holdfast speaks TLS to this store
    ports: Collection[int] = ()  # the other ports that holdfast needs in these pods
    proven: bool = False  # every pod has responded once, so any later failure is the platform's

    def raise_if_blocked(
        self, pods: Sequence[Pod], errors: Mapping[str, str], *, down: Collection[str] = (), running: bool = False
    ) -> None:
        """Raise AccessDenied if a pod is Ready, but holdfast's connections to it are blocked.

        `errors` has the error of each pod that did not respond, by name. `down` names the pods that their peers cannot
        reach either. `running` means that the pods have responded on another port.
        """
        if pods and not errors:
            self.proven = True
        suspects = [pod for pod in pods if pod.name in errors and pod.ready and pod.ip and pod.name not in down]
        if self.proven or not suspects:
            return
        all_failed = len(errors) == len(pods)
        for pod, state in zip(suspects, self._port_states(suspects, errors), strict=True):
            obstacle = self._find_obstacle(pod, state, all_failed=all_failed, running=running)
            if obstacle:
                observation = f"{pod.name} is ready, but port {self.port} {obstacle.symptom} ({errors[pod.name]})"
                raise access_denied(self.workload.name, observation, obstacle.remedy, certain=False)

    def _port_states(self, pods: Sequence[Pod], errors: Mapping[str, str]) -> list[PortState]:
        """Test the store's TCP port on each pod, and return "open", "refused", "dropped" or "cut" for each.

        "cut" means that the port accepts connections, but the pod's entry in `errors` shows that it then closes them. A
        hung server counts as "open", because the kernel completes the handshake.
        """
        requests = [{"kind": "tcp", "host": pod.ip, "port": self.port} for pod in pods]
        responses = self.workload.system.observer.ask_several(requests, len(pods), _CONNECT_S)
        states: list[PortState] = []
        for pod, response in zip(pods, responses, strict=True):
            if response["error"]:
                states.append("refused" if response["refused"] else "dropped")
            elif any(phrase in errors[pod.name].lower() for phrase in _CUT_CONNECTION_ERRORS):
                states.append("cut")
            else:
                states.append("open")
        return states

    def _find_obstacle(self, pod: Pod, state: PortState, *, all_failed: bool, running: bool) -> _Obstacle | None:
        """Return what blocks holdfast's connections to the pod, or None if the server itself seems to be unhealthy.

        `state` is the result of a TCP test. `all_failed` means that no pod responded on this port, and `running` that
        the pods did respond on another one.
        """
        if state == "cut":
            mesh_remedy = "" if self.workload.entry.is_compose_service else _MESH_REMEDY
            return _Obstacle("closes the connection", f"{self.plain} {mesh_remedy}".strip())
        if state == "dropped" and (all_failed or self._node_responds(pod.node)):
            source = "the observer" if self.workload.entry.is_compose_service else f"the namespace {NAMESPACE}"
            return _Obstacle(f"cannot be reached from {source}", self._policy_remedy(pod))
        # Some CNI plugins reject what a policy forbids, which looks like a port without a listener.
        if (
            state == "refused"
            and all_failed
            and (running or self._isolating_policies(pod) or self._may_listen_on_other_port(pod))
        ):
            port_remedy = (
                f"Set `{self.key}` in the profile to the port on which the server listens at the pod's IP address."
            )
            remedies = [port_remedy, self.plain, self._policy_remedy(pod)]
            return _Obstacle("refuses connections in every pod", " ".join(filter(None, remedies)))
        return None

    def _node_responds(self, node: str) -> bool:
        """Return whether the observer pod on this node responds. Return True if the node has no observer pod.

        Pod status is no guide, because the pods of a lost node stay Ready for about a minute.
        """
        observer = self.workload.system.observer
        try:
            if node in observer.nodes():
                observer.ask_dns("localhost", within=_CONNECT_S, node=node)
        except ObserverError:
            return False
        return True

    def _may_listen_on_other_port(self, pod: Pod) -> bool:
        """Return whether a Ready pod may be refusing connections only because the profile has the wrong port.

        That is plausible if its container has a readiness probe, or does not list this port among its ports.
        """
        spec = self.workload.system.parts.specs(self.workload.name).get(pod.name)
        return bool(spec and (spec.has_readiness_check or (spec.ports and self.port not in spec.ports)))

    def _isolating_policies(self, pod: Pod) -> list[Json]:
        """Return the NetworkPolicies that isolate the pod."""
        return policies.isolating_policies(list_network_policies(self.workload.system), pod.labels)

    def _policy_remedy(self, pod: Pod) -> str:
        """Return advice on allowing holdfast's traffic to the pod through its NetworkPolicy or firewall."""
        if not self.workload.system.platform.is_kubernetes:
            return "Check that it listens on all addresses, and that no firewall blocks other containers."
        ports = [self.port, *self.ports]
        isolating = self._isolating_policies(pod)
        if not isolating:
            rule = json.dumps(policies.observer_ingress_rule(ports))
            return f"If a NetworkPolicy or a firewall protects these pods, add this ingress rule: {rule}"
        policy = isolating[0]
        command = policies.allow_observer_command(self.workload.system.namespace, policy, ports)
        return (
            f"The NetworkPolicy {policy['metadata']['name']} isolates the pod. To allow holdfast's traffic: {command}"
        )


def list_network_policies(system: InstallationView) -> list[Json]:
    """Return the NetworkPolicies of the installation's namespace, or none if holdfast may not list them."""
    if not system.platform.is_kubernetes:
        return []
    try:
        return system.cluster.list("networkpolicies", system.namespace)
    except ApiError:
        return []
