"""Checks NetworkPolicies: the connections that every workload needs, and those that must be blocked."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from itertools import chain
from typing import ClassVar

from holdfast.base.english import the
from holdfast.base.errors import Skipped, Unknown
from holdfast.base.hosts import with_port
from holdfast.facts.attach import attach_text
from holdfast.facts.caveats import attach_caveat
from holdfast.kube import ApiError
from holdfast.observer import install
from holdfast.observer.clients.reachability import (
    ConnectionOutcome,
    ConnectionResult,
    ConnectionTarget,
    TargetProtocol,
    try_targets,
    try_tcp_connects,
)
from holdfast.profiles.stores import Server
from holdfast.profiles.workload import WorkloadSection
from holdfast.scenario.inspections.results import TimedResponses
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints
lazy from holdfast.observer.probe_pods import CONTAINER, ProbePod, ProbePods

_CONNECT_TIMEOUT_S = 5.0  # longer than the promised time, so that a slow connection is measured
_BLOCKED_AFTER_S = 5.0  # an open connection responds at once
_MAX_PARALLEL_CALLERS = 6  # each caller starts a shell in its container
_HEALTH_TIMEOUT_S = 5.0  # for the observer's check that a protected target is up
# The display names of the targets that are not entries of the profile.
SUPERVISOR, DNS_SERVICE, KUBERNETES_API = "database supervisor", "DNS", "Kubernetes API"


@dataclass(frozen=True, slots=True)
class Destination:
    """One address and port that a caller tries."""

    part: str  # an entry of the profile, or one of the three above
    endpoint: ConnectionTarget
    pod: str = ""  # the pod behind it, when it is one


@dataclass(frozen=True, slots=True)
class CallingContainer:
    """The container that connections are tried from."""

    title: str  # its name in messages
    part: str  # an entry of the profile, or empty for a probe pod
    namespace: str
    pod: str
    container: str | None = None


@dataclass(frozen=True, slots=True)
class ConnectionAttempt:
    """The outcome of one caller's connection to one target."""

    caller: CallingContainer
    target: Destination
    tried: ConnectionResult

    def __str__(self) -> str:
        return f"{self.caller.pod} -> {self.tried}"


@dataclass(frozen=True, slots=True)
class ConnectionAttempts(TimedResponses):
    """The results of all connection attempts of one step."""

    late_headline: ClassVar[str] = "A part of the system cannot reach what it needs"
    all: Sequence[ConnectionAttempt]

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """Return a message for each connection that failed, got an invalid response, or took over `limit` seconds.

        If there is none, raise Unknown if a connection could not be attempted.
        """
        if not self.all:
            return ["no connection was tried"]
        problems = [text for attempt in self.all if (text := _describe_connection_problem(attempt, limit))]
        return problems or _require_all_attempted(self)

    def __str__(self) -> str:
        counts = {
            outcome: sum(attempt.tried.outcome is outcome for attempt in self.all) for outcome in ConnectionOutcome
        }
        summary = ", ".join(f"{number} {outcome}" for outcome, number in counts.items())
        return f"{len(self.all)} connections tried: {summary}"


@dataclass(frozen=True, slots=True)
class Callers:
    """The pods that will try to connect."""

    all: Sequence[CallingContainer]


def try_required_connections(system: Installation) -> ConnectionAttempts:
    """Connect from every ready pod to everything that its workload needs, in each target's protocol.

    Raise Unknown if a workload has no ready pod, or if exec into a container fails.
    """
    pods = {
        name: _require_ready_pods(system, name)
        for name, entry in system.profile.entries.items()
        if entry.reaches is not None
    }
    plan = []
    for workload, workload_pods in pods.items():
        for caller in _callers(system, workload, workload_pods):
            targets = [target for target in _required_destinations(system, workload, pods) if target.pod != caller.pod]
            plan.append((caller, targets))
    return _try_connections(system, plan, try_targets, _CONNECT_TIMEOUT_S)


def probe_pods_outside(system: Installation) -> Callers:
    """Start probe pods in other namespaces: one without labels, some with the system's, one beside the observer."""
    probe_pods = ProbePods(system.cluster, system.run, system.clean_up, system.profile.observer)
    outside = probe_pods.namespace()
    observer = {"holdfast.dev/role": "observer"}
    application = system.profile.site.workloads[-1]
    stores = [name for name, entry in system.profile.stores.items() if entry.has_pods]
    labels: dict[str, str] = {}
    for name in (*stores[:1], application):
        labels.update(_selector_labels(system, name))
    pods = [
        probe_pods.add("a probe pod", outside, "plain"),
        probe_pods.add(f"a probe pod with the {application}'s labels", outside, "dressed", labels | observer),
    ]
    for number, name in enumerate(stores[1:]):
        title = f"a probe pod with the {name}'s labels"
        pods.append(probe_pods.add(title, outside, f"disguised-{number}", _selector_labels(system, name)))
    pods.append(probe_pods.add("a probe pod in the observer's namespace", install.NAMESPACE, "neighbour"))
    probe_pods.wait(pods)
    return Callers([_as_caller(pod) for pod in pods])


def probe_pod_inside(system: Installation) -> Callers:
    """Start a probe pod in the system's namespace, with open egress so that only ingress policies can block it."""
    probe_pods = ProbePods(system.cluster, system.run, system.clean_up, system.profile.observer)
    pod = probe_pods.add_with_open_egress("a probe pod inside the namespace", system.namespace, "inside")
    probe_pods.wait([pod])
    return Callers([_as_caller(pod)])


def try_stores_and_application(system: Installation, callers: Callers) -> ConnectionAttempts:
    """Connect from each caller to the stores and the application, by pod IP and by Service name.

    Raise Unknown if a target is down, because a failed connection to it proves nothing about NetworkPolicies.
    """
    targets = [*_store_targets(system), *_application_targets(system)]
    return _try_forbidden(system, [(caller, targets) for caller in callers.all])


def try_every_store(system: Installation, callers: Callers) -> ConnectionAttempts:
    """Connect from each caller to every store, by pod IP and by Service name."""
    targets = _store_targets(system)
    return _try_forbidden(system, [(caller, targets) for caller in callers.all])


def try_unneeded_stores(system: Installation) -> ConnectionAttempts:
    """Connect from each workload to the stores that it does not need, which NetworkPolicies should block.

    The callers are all ready pods of the workload behind the Ingress, and one pod of every other workload.
    """
    targets = _store_targets(system)
    plan = []
    for workload, entry in system.profile.entries.items():
        if entry.reaches is None:
            continue
        pods, needs = _require_ready_pods(system, workload), _allowed_targets(system, workload)
        for caller in _callers(system, workload, pods if workload in system.profile.site.workloads[:1] else pods[:1]):
            plan.append((caller, [target for target in targets if target.part not in needs]))
    return _try_forbidden(system, plan)


def _try_forbidden(
    system: Installation, plan: Sequence[tuple[CallingContainer, Sequence[Destination]]]
) -> ConnectionAttempts:
    """Try connections that should be blocked, after checking that their target pods are up."""
    pod_targets = {}
    for _, targets in plan:
        pod_targets.update({target.endpoint: target for target in targets if target.pod})
    _require_targets_up(system, pod_targets)
    return _try_connections(system, plan, try_tcp_connects, _BLOCKED_AFTER_S)


def _require_targets_up(system: Installation, targets: Mapping[ConnectionTarget, Destination]) -> None:
    """Raise Unknown if a target does not respond to the observer, which the NetworkPolicies let through."""

    def check_health(target: Destination) -> str:
        if target.part == SUPERVISOR:
            url = f"http://{with_port(target.endpoint.host, target.endpoint.port)}/liveness"
            status = system.observer.ask_http(url, within=_HEALTH_TIMEOUT_S).status
            problem = "" if status == 200 else f"answers {status or 'nothing'}"
        else:
            problem = system.health_checks[target.part](target.endpoint.host, _HEALTH_TIMEOUT_S)
        return f"{target.endpoint.name} {problem}" if problem else ""

    with ThreadPoolExecutor(_MAX_PARALLEL_CALLERS) as pool:
        dead = [problem for problem in pool.map(check_health, targets.values()) if problem]
    if dead:
        raise Unknown(f"NetworkPolicies cannot be tested, because the observer found targets down: {'; '.join(dead)}")


ConnectFunction = Callable[..., list[ConnectionResult]]


def _try_connections(
    system: Installation,
    plan: Sequence[tuple[CallingContainer, Sequence[Destination]]],
    connect: ConnectFunction,
    timeout_s: float,
) -> ConnectionAttempts:
    """Connect from each caller to its destinations, in parallel, and attach the results to the report."""

    def connect_from_caller(task: tuple[CallingContainer, Sequence[Destination]]) -> list[ConnectionAttempt]:
        caller, targets = task
        endpoints = [target.endpoint for target in targets]
        try:
            results = connect(system.cluster, caller.namespace, caller.pod, caller.container, endpoints, timeout_s)
        except ApiError as error:
            raise Unknown(f"could not run the connection test in {caller.pod}: {error}") from error
        return [ConnectionAttempt(caller, target, result) for target, result in zip(targets, results, strict=True)]

    attempts = []
    with ThreadPoolExecutor(_MAX_PARALLEL_CALLERS) as pool:
        for caller_attempts in pool.map(connect_from_caller, plan):
            attempts.extend(caller_attempts)
    attach_text("Connection attempts", "\n".join(map(str, attempts)))
    return ConnectionAttempts(attempts)


def _require_ready_pods(system: Installation, workload: str) -> list[Pod]:
    pods = system.parts.ready_pods(workload)
    if not pods:
        raise Unknown(f"no pod of {the(workload)} is ready")
    return pods


def _selector_labels(system: Installation, workload: str) -> dict[str, str]:
    """Return those labels of a ready pod whose keys appear in the workload's label selector."""
    named = re.findall(r"[\w./-]+", system.profile.entry(workload).selector)
    return {key: value for key, value in _require_ready_pods(system, workload)[0].labels.items() if key in named}


def _callers(system: Installation, workload: str, pods: Sequence[Pod]) -> list[CallingContainer]:
    """Return the workload's main container in each of the pods, as a source of connection attempts."""
    container = system.profile.entry(workload).container
    return [
        CallingContainer(f"the {workload}", workload, system.profile.namespace_of(workload), pod.name, container)
        for pod in pods
    ]


def _as_caller(probe_pod: ProbePod) -> CallingContainer:
    return CallingContainer(probe_pod.title, "", probe_pod.namespace, probe_pod.name, CONTAINER)


def _allowed_targets(system: Installation, workload: str) -> set[str]:
    """Return the names of everything that a workload may connect to.

    Database members also connect to each other's managers, such as Patroni, and to the API server for the leader lock.
    """
    entry = system.profile.entry(workload)
    allowed = set(entry.reaches or ())
    if _manager_port(entry) and workload in allowed:
        allowed |= {SUPERVISOR, KUBERNETES_API}
    return allowed


def _required_destinations(system: Installation, workload: str, pods: Mapping[str, Sequence[Pod]]) -> list[Destination]:
    """Return the addresses that a workload must be able to reach, including DNS."""
    needs = _allowed_targets(system, workload)
    served = next(name for name, entry in system.profile.entries.items() if entry.services)
    any_service = f"{next(iter(system.profile.entry(served).services))}.{system.profile.namespace_of(served)}"
    destinations = [Destination(DNS_SERVICE, ConnectionTarget(DNS_SERVICE, any_service, 53, "name"))]
    if KUBERNETES_API in needs:
        # Every cluster has this name, and any pod may read /version.
        api_server = ConnectionTarget(KUBERNETES_API, "kubernetes.default", 443, "https", "/version")
        destinations.append(Destination(KUBERNETES_API, api_server))
    for name in sorted(needs & set(system.profile.entries)):
        target_pods = pods[name] if name in pods else _require_ready_pods(system, name)
        destinations += _client_destinations(system, name, target_pods, from_peer=name == workload)
    return destinations


def _client_destinations(system: Installation, name: str, pods: Sequence[Pod], *, from_peer: bool) -> list[Destination]:
    """Return the addresses that a workload's clients use: its Services, or pod IPs for a store addressed by pod.

    With `from_peer`, the client is another member of the same store, which always uses pod IPs.
    """
    entry = system.profile.entry(name)
    protocol: TargetProtocol = entry.speaks if isinstance(entry, Server) else "http"
    if isinstance(entry, Server) and (entry.by_pod or from_peer):
        managers = [
            _pod_destination(pod, SUPERVISOR, entry.manager_port, "http", "/liveness")
            for pod in pods
            if entry.manager_port
        ]
        return [*managers, *(_pod_destination(pod, name, entry.port, protocol) for pod in pods)]
    domain = f".{system.profile.namespace_of(name)}" if len(system.profile.namespaces) > 1 else ""
    return [
        _service_destination(name, service + domain, port, protocol, entry.health)
        for service, port in _service_ports(entry)
    ]


def _manager_port(entry: WorkloadSection) -> int:
    """Return the port of a store's failover manager, such as Patroni, or 0 if it has none."""
    return entry.manager_port if isinstance(entry, Server) else 0


def _service_ports(entry: WorkloadSection) -> list[tuple[str, int]]:
    """Return (Service name, port) for every port of the workload's Services."""
    pairs: list[tuple[str, int]] = []
    for service, ports in entry.services.items():
        pairs.extend((service, port) for port in sorted(ports))
    return pairs


def _store_targets(system: Installation) -> list[Destination]:
    """Return all addresses of the stores in the cluster. Raise Skipped if every store is outside the cluster."""
    stores = [name for name, entry in system.profile.entries.items() if isinstance(entry, Server)]
    if system.profile.external_stores and not stores:
        raise Skipped("no NetworkPolicy guards a store outside the cluster")
    for name in system.profile.external_stores:
        attach_caveat(f"Access to {the(name)} was not tested: no NetworkPolicy guards a store outside the cluster.")
    return list(chain.from_iterable(_all_destinations(system, name) for name in stores))


def _application_targets(system: Installation) -> list[Destination]:
    """Return all pod and Service addresses of the website's application workload."""
    return _all_destinations(system, system.profile.site.workloads[-1])


def _all_destinations(system: Installation, name: str) -> list[Destination]:
    """Return every address of a workload that an intruder could try: each pod IP, and each Service name."""
    entry, pods = system.profile.entry(name), _require_ready_pods(system, name)
    destinations = [_pod_destination(pod, name, entry.port) for pod in pods]
    destinations += [_pod_destination(pod, SUPERVISOR, _manager_port(entry)) for pod in pods if _manager_port(entry)]
    return destinations + [
        _service_destination(name, f"{service}.{system.profile.namespace_of(name)}", port)
        for service, port in _service_ports(entry)
    ]


def _pod_destination(
    pod: Pod, workload: str, port: int, protocol: TargetProtocol = "http", path: str = "/"
) -> Destination:
    return Destination(workload, ConnectionTarget(f"{pod.name}:{port}", pod.ip, port, protocol, path), pod.name)


def _service_destination(
    workload: str, name: str, port: int, protocol: TargetProtocol = "http", path: str = "/"
) -> Destination:
    return Destination(workload, ConnectionTarget(f"{name}:{port}", name, port, protocol, path))


def _require_all_attempted(attempts: ConnectionAttempts) -> list[str]:
    """Raise Unknown if any connection could not be attempted. Otherwise return an empty list of problems."""
    invalid = [str(attempt) for attempt in attempts.all if attempt.tried.outcome is ConnectionOutcome.INVALID]
    if invalid:
        raise Unknown(f"some connections could not be tried, so nothing is known of them: {'; '.join(invalid)}")
    return []


def _describe_connection_problem(attempt: ConnectionAttempt, limit: float) -> str:
    """Describe a required connection that failed or took over `limit` seconds. Return "" for any other."""
    if attempt.tried.outcome is ConnectionOutcome.INVALID:
        return ""
    responded = attempt.tried.outcome is ConnectionOutcome.ANSWERED
    if responded and _is_valid_response(attempt.target.endpoint.protocol, attempt.tried.output):
        return f"{attempt} is late" if attempt.tried.seconds > limit else ""
    if attempt.caller.part == attempt.target.part:
        return f"{attempt.target.part}s cannot reach each other: {attempt}"
    return f"{attempt.caller.title} cannot reach the {attempt.target.part}: {attempt}"


def _is_valid_response(protocol: TargetProtocol, response: str) -> bool:
    """Return whether the response shows that a server of the expected protocol was reached."""
    match protocol:
        case "sql":
            return response in ("S", "N")  # encryption is offered, or not
        case "resp":
            return response.startswith(("+PONG", "-NOAUTH"))
        case "http":
            return response == "200"
        case "https":
            return response in ("200", "401", "403")  # a refusal proves that it was reached
    return bool(response)


def are_all_blocked() -> ComplaintMatcher[ConnectionAttempts]:
    """Match if every connection was blocked. Raise Unknown if one could not be attempted."""

    def complaints(attempts: ConnectionAttempts) -> list[str]:
        if not attempts.all:
            return ["no connection was tried"]
        opened = [
            _describe_open_connection(attempt)
            for attempt in attempts.all
            if attempt.tried.outcome is ConnectionOutcome.ANSWERED
        ]
        return opened or _require_all_attempted(attempts)

    return without_complaints("not one connection open", complaints)


def _describe_open_connection(attempt: ConnectionAttempt) -> str:
    origin = " from outside the namespace" if not attempt.caller.part and "inside" not in attempt.caller.title else ""
    return f"the {attempt.target.part} can be reached{origin} by {attempt.caller.title}: {attempt}"


# The keys are the phrases that steps use for callers and targets.
_ALL_WORKLOADS = "all parts"
_PROBE_POD_CALLERS: Mapping[str, Callable[[Installation], Callers]] = {
    "unknown programs outside the system": probe_pods_outside,
    "unknown programs inside the system": probe_pod_inside,
}
_PROBE_POD_TARGETS: Mapping[str, Callable[[Installation, Callers], ConnectionAttempts]] = {
    "the database and the cache": try_every_store,
    "the database, the cache and the application": try_stores_and_application,
}
_WORKLOAD_TARGETS: Mapping[str, Callable[[Installation], ConnectionAttempts]] = {
    "what they need": try_required_connections,
    "the databases and caches that they do not need": try_unneeded_stores,
}
CALLERS, TARGETS = (_ALL_WORKLOADS, *_PROBE_POD_CALLERS), (*_PROBE_POD_TARGETS, *_WORKLOAD_TARGETS)


def try_to_reach(system: Installation, callers: str, targets: str) -> ConnectionAttempts:
    """Run the connection test for a step's phrases, such as "all parts" and "what they need".

    Raise Unknown if that combination of callers and targets is not supported.
    """
    if callers in _PROBE_POD_CALLERS and targets in _PROBE_POD_TARGETS:
        return _PROBE_POD_TARGETS[targets](system, _PROBE_POD_CALLERS[callers](system))
    if callers == _ALL_WORKLOADS and targets in _WORKLOAD_TARGETS:
        return _WORKLOAD_TARGETS[targets](system)
    raise Unknown(f'this step does not support connections from "{callers}" to "{targets}"')
