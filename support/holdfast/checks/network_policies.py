"""Checks NetworkPolicies: the connections that every workload needs, and those that must be blocked."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import ClassVar

from holdfast.base.english import the
from holdfast.base.errors import Skipped, Unknown
from holdfast.base.hosts import with_port
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.clients.reachability import ConnectionTarget, How, Outcome, Tried, knock, try_targets
from holdfast.kube import ApiError
from holdfast.observer import install
from holdfast.observer.probe_pods import CONTAINER, ProbePod, ProbePods
from holdfast.profiles.stores import Server
from holdfast.profiles.workload import WorkloadSection
from holdfast.report.attach import attach_text
from holdfast.report.caveats import attach_caveat
from holdfast.scenario.inspections.results import TimedResponses
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod

_TRIED_S = 5.0  # timeout of a needed connection; the promise is shorter, so that lateness is measured
_SILENT_S = 5.0  # seconds without an answer after which a connection counts as blocked; an open one answers at once
_AT_ONCE = 6  # callers side by side: each starts a shell in its container
_ALIVE_S = 5.0  # timeout of the observer's own check that a protected target is alive
# What may be called beside the entries of the profile, as the owner calls it.
SUPERVISOR, NAMES, PLATFORM = "database supervisor", "name service", "Kubernetes API"


@dataclass(frozen=True, slots=True)
class Destination:
    """One address and port that a caller tries."""

    part: str  # an entry of the profile, or one of the three above
    way: ConnectionTarget
    pod: str = ""  # the pod behind it, when it is one


@dataclass(frozen=True, slots=True)
class CallingContainer:
    """The container that connections are tried from."""

    title: str  # for the reader
    part: str  # an entry of the profile, or empty for a probe pod
    namespace: str
    pod: str
    container: str | None = None


@dataclass(frozen=True, slots=True)
class ConnectionAttempt:
    """The outcome of one caller's connection to one target."""

    caller: CallingContainer
    target: Destination
    tried: Tried

    def __str__(self) -> str:
        return f"{self.caller.pod} -> {self.tried}"


@dataclass(frozen=True, slots=True)
class ConnectionAttempts(TimedResponses):
    """Everything that was tried."""

    late_headline: ClassVar[str] = "A part of the system cannot reach what it needs"
    all: Sequence[ConnectionAttempt]

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """Each target must answer in its own protocol. Raises Unknown when a connection could not be tried."""
        if not self.all:
            return ["no connection was tried"]
        found = [text for one in self.all if (text := _unreached(one, limit))]
        return found or _all_were_tried(self)

    def __str__(self) -> str:
        counts = {outcome: sum(one.tried.outcome is outcome for one in self.all) for outcome in Outcome}
        return f"{len(self.all)} connections tried: " + ", ".join(
            f"{number} {outcome}" for outcome, number in counts.items()
        )


@dataclass(frozen=True, slots=True)
class Callers:
    """The pods that will try to connect."""

    all: Sequence[CallingContainer]


def try_every_needed_way(system: Installation) -> ConnectionAttempts:
    """Every ready pod of every workload connects to all that it needs, in each target's protocol.

    Raises Unknown when a workload has no ready pod, or exec into a container fails.
    """
    pods = {part: _ready(system, part) for part, entry in system.profile.entries.items() if entry.reaches is not None}
    wanted = [
        (caller, [target for target in _needed(system, part, pods) if target.pod != caller.pod])
        for part in pods
        for caller in _callers(system, part, pods[part])
    ]
    return _all(system, wanted, try_targets, _TRIED_S)


def probe_pods_outside(system: Installation) -> Callers:
    """Probe pods in other namespaces: one without labels, some with the system's labels, one beside the observer."""
    strangers = ProbePods(system.cluster, system.run, system.clean_up, system.profile.observer)
    outside = strangers.namespace()
    observer = {"holdfast.dev/role": "observer"}
    served = system.profile.site.workloads[-1]
    stores = [name for name, entry in system.profile.stores.items() if entry.has_pods]
    disguise = {key: value for name in (*stores[:1], served) for key, value in _labels(system, name).items()}
    found = [
        strangers.add("a probe pod", outside, "plain"),
        strangers.add(f"a probe pod with the {served}'s labels", outside, "dressed", disguise | observer),
        *(
            strangers.add(
                f"a probe pod with the {name}'s labels", outside, f"disguised-{number}", _labels(system, name)
            )
            for number, name in enumerate(stores[1:])
        ),
        strangers.add("a probe pod in the observer's namespace", install.NAMESPACE, "neighbour"),
    ]
    strangers.wait(found)
    return Callers([_as_caller(one) for one in found])


def probe_pod_inside(system: Installation) -> Callers:
    """A probe pod in the system's namespace with all egress allowed: only the stores' own policies block it."""
    strangers = ProbePods(system.cluster, system.run, system.clean_up, system.profile.observer)
    found = strangers.add_free("a probe pod inside the namespace", system.namespace, "inside")
    strangers.wait([found])
    return Callers([_as_caller(found)])


def try_every_inner_way(system: Installation, callers: Callers) -> ConnectionAttempts:
    """Each caller tries every pod of the stores and the application, by address and by name.

    Raises Unknown when a target does not even answer the observer: a dead target proves no policy.
    """
    targets = [*_store_targets(system), *_application_targets(system)]
    return _knock(system, [(caller, targets) for caller in callers.all])


def try_every_store(system: Installation, callers: Callers) -> ConnectionAttempts:
    """Each caller tries every pod of every store, by address and by name."""
    targets = _store_targets(system)
    return _knock(system, [(caller, targets) for caller in callers.all])


def try_what_is_not_needed(system: Installation) -> ConnectionAttempts:
    """Every ready pod behind the Ingress, and one of every other workload, tries the stores that it does not need."""
    targets = _store_targets(system)
    wanted = []
    for part, entry in system.profile.entries.items():
        if entry.reaches is None:
            continue
        pods, needs = _ready(system, part), _reaches(system, part)
        for caller in _callers(system, part, pods if part in system.profile.site.workloads[:1] else pods[:1]):
            wanted.append((caller, [target for target in targets if target.part not in needs]))
    return _knock(system, wanted)


def _knock(
    system: Installation, wanted: Sequence[tuple[CallingContainer, Sequence[Destination]]]
) -> ConnectionAttempts:
    _demand_alive(system, {target.way: target for _, targets in wanted for target in targets if target.pod})
    return _all(system, wanted, knock, _SILENT_S)


def _demand_alive(system: Installation, targets: Mapping[ConnectionTarget, Destination]) -> None:
    def ask(target: Destination) -> str:
        if target.part == SUPERVISOR:
            url = f"http://{with_port(target.way.host, target.way.port)}/liveness"
            status = system.observer.ask_http(url, within=_ALIVE_S).status
            trouble = "" if status == 200 else f"answers {status or 'nothing'}"
        else:
            trouble = system.exchanges[target.part](target.way.host, _ALIVE_S)
        return f"{target.way.name} {trouble}" if trouble else ""

    with ThreadPoolExecutor(_AT_ONCE) as pool:
        dead = [trouble for trouble in pool.map(ask, targets.values()) if trouble]
    if dead:
        raise Unknown(f"what is dead proves no protection; the observer, who may ask, found: {'; '.join(dead)}")


Trying = Callable[..., list[Tried]]


def _all(
    system: Installation,
    wanted: Sequence[tuple[CallingContainer, Sequence[Destination]]],
    trying: Trying,
    within: float,
) -> ConnectionAttempts:
    def attempt(one: tuple[CallingContainer, Sequence[Destination]]) -> list[ConnectionAttempt]:
        caller, targets = one
        ways = [target.way for target in targets]
        try:
            tried = trying(system.cluster, caller.namespace, caller.pod, caller.container, ways, within)
        except ApiError as error:
            raise Unknown(f"nothing could be tried from {caller.pod}: {error}") from error
        return [ConnectionAttempt(caller, target, came) for target, came in zip(targets, tried, strict=True)]

    with ThreadPoolExecutor(_AT_ONCE) as pool:
        found = [one for several in pool.map(attempt, wanted) for one in several]
    attach_text("Every way that was tried", "\n".join(map(str, found)))
    return ConnectionAttempts(found)


def _ready(system: Installation, part: str) -> list[Pod]:
    pods = system.parts.ready_pods(part)
    if not pods:
        raise Unknown(f"no instance of {the(part)} is ready")
    return pods


def _labels(system: Installation, part: str) -> dict[str, str]:
    """The labels of one of a workload's pods that its selector names, in whatever form."""
    named = re.findall(r"[\w./-]+", system.profile.entry(part).selector)
    return {key: value for key, value in _ready(system, part)[0].labels.items() if key in named}


def _callers(system: Installation, part: str, pods: Sequence[Pod]) -> list[CallingContainer]:
    container = system.profile.entry(part).container
    return [CallingContainer(f"the {part}", part, system.namespace, pod.name, container) for pod in pods]


def _as_caller(stranger: ProbePod) -> CallingContainer:
    return CallingContainer(stranger.title, "", stranger.namespace, stranger.name, CONTAINER)


def _reaches(system: Installation, part: str) -> set[str]:
    """What a workload may call; database members also call each other's managers, and the API server for the lock."""
    entry, known = system.profile.entry(part), set(system.profile.entry(part).reaches or ())
    return known | {SUPERVISOR, PLATFORM} if _manager_port(entry) and part in known else known


def _needed(system: Installation, part: str, pods: Mapping[str, Sequence[Pod]]) -> list[Destination]:
    needs = _reaches(system, part)
    some_name = next(iter(name for entry in system.profile.entries.values() for name in entry.services))
    found = [Destination(NAMES, ConnectionTarget(NAMES, f"{some_name}.{system.namespace}", 53, "name"))]
    if PLATFORM in needs:
        # Every cluster has this name, and any pod may read /version.
        found.append(Destination(PLATFORM, ConnectionTarget(PLATFORM, "kubernetes.default", 443, "https", "/version")))
    for name in sorted(needs & set(system.profile.entries)):
        found += _ways_to(system, name, pods[name] if name in pods else _ready(system, name), inside=name == part)
    return found


def _ways_to(system: Installation, name: str, pods: Sequence[Pod], *, inside: bool) -> list[Destination]:
    """As clients call it: a replicated store by each pod, everything else by its Services. `inside`: from a peer."""
    entry = system.profile.entry(name)
    how: How = entry.speaks if isinstance(entry, Server) else "http"
    if isinstance(entry, Server) and (entry.by_pod or inside):
        managers = [_at(pod, SUPERVISOR, entry.manager_port, "http", "/liveness") for pod in pods if entry.manager_port]
        return [*managers, *(_at(pod, name, entry.port, how) for pod in pods)]
    return [_named(name, service, port, how, entry.health) for service, port in _published(entry)]


def _manager_port(entry: WorkloadSection) -> int:
    return entry.manager_port if isinstance(entry, Server) else 0


def _published(entry: WorkloadSection) -> list[tuple[str, int]]:
    return [(service, port) for service, ports in entry.services.items() for port in sorted(ports)]


def _store_targets(system: Installation) -> list[Destination]:
    stores = [name for name, entry in system.profile.entries.items() if isinstance(entry, Server)]
    if system.profile.outside and not stores:
        raise Skipped("no NetworkPolicy guards a store outside the cluster")
    for name in system.profile.outside:
        attach_caveat(f"Who can reach {the(name)} was not tried: no NetworkPolicy guards a store outside the cluster.")
    return [target for name in stores for target in _inner_ways_to(system, name)]


def _application_targets(system: Installation) -> list[Destination]:
    return _inner_ways_to(system, system.profile.site.workloads[-1])


def _inner_ways_to(system: Installation, name: str) -> list[Destination]:
    """Every pod by its address, and every Service by its full name, as an intruder would try."""
    entry, pods = system.profile.entry(name), _ready(system, name)
    found = [_at(pod, name, entry.port) for pod in pods]
    found += [_at(pod, SUPERVISOR, _manager_port(entry)) for pod in pods if _manager_port(entry)]
    return found + [_named(name, f"{service}.{system.namespace}", port) for service, port in _published(entry)]


def _at(pod: Pod, part: str, port: int, how: How = "http", path: str = "/") -> Destination:
    return Destination(part, ConnectionTarget(f"{pod.name}:{port}", pod.ip, port, how, path), pod.name)


def _named(part: str, name: str, port: int, how: How = "http", path: str = "/") -> Destination:
    return Destination(part, ConnectionTarget(f"{name}:{port}", name, port, how, path))


def _all_were_tried(attempts: ConnectionAttempts) -> list[str]:
    invalid = [str(one) for one in attempts.all if one.tried.outcome is Outcome.INVALID]
    if invalid:
        raise Unknown(f"some connections could not be tried, so nothing is known of them: {'; '.join(invalid)}")
    return []


def _unreached(one: ConnectionAttempt, limit: float) -> str:
    if one.tried.outcome is Outcome.INVALID:
        return ""
    if one.tried.outcome is Outcome.ANSWERED and _speaks(one.target.way.how, one.tried.said):
        return f"{one} is late" if one.tried.seconds > limit else ""
    if one.caller.part == one.target.part:
        return f"{one.target.part}s cannot reach each other: {one}"
    return f"{one.caller.title} cannot reach the {one.target.part}: {one}"


def _speaks(how: How, said: str) -> bool:
    """Whether an answer is one of the protocol that was asked in."""
    match how:
        case "sql":
            return said in ("S", "N")  # encryption is offered, or not
        case "resp":
            return said.startswith(("+PONG", "-NOAUTH"))
        case "http":
            return said == "200"
        case "https":
            return said in ("200", "401", "403")  # a refusal proves that it was reached
    return bool(said)


def are_closed() -> ComplaintMatcher[ConnectionAttempts]:
    """Matches when every connection was blocked. Raises Unknown when one could not be tried."""

    def complaints(attempts: ConnectionAttempts) -> list[str]:
        if not attempts.all:
            return ["no connection was tried"]
        opened = [_opened(one) for one in attempts.all if one.tried.outcome is Outcome.ANSWERED]
        return opened or _all_were_tried(attempts)

    return without_complaints("not one connection open", complaints)


def _opened(one: ConnectionAttempt) -> str:
    where = " from outside the namespace" if not one.caller.part and "inside" not in one.caller.title else ""
    return f"the {one.target.part} can be reached{where} by {one.caller.title}: {one}"


# Callers and targets, by the features' wording.
_PARTS = "all parts"
_STRANGERS: Mapping[str, Callable[[Installation], Callers]] = {
    "unknown programs outside the system": probe_pods_outside,
    "unknown programs inside the system": probe_pod_inside,
}
_PREY: Mapping[str, Callable[[Installation, Callers], ConnectionAttempts]] = {
    "the database and the cache": try_every_store,
    "the database, the cache and the application": try_every_inner_way,
}
_NEEDS: Mapping[str, Callable[[Installation], ConnectionAttempts]] = {
    "what they need": try_every_needed_way,
    "the databases and caches that they do not need": try_what_is_not_needed,
}
CALLERS, TARGETS = (_PARTS, *_STRANGERS), (*_PREY, *_NEEDS)


def try_to_reach(system: Installation, callers: str, targets: str) -> ConnectionAttempts:
    """Everything that these callers try. Raises Unknown for a pair without meaning, such as what probe pods need."""
    if callers in _STRANGERS and targets in _PREY:
        return _PREY[targets](system, _STRANGERS[callers](system))
    if callers == _PARTS and targets in _NEEDS:
        return _NEEDS[targets](system)
    raise Unknown(f"no step knows how {callers} could try to reach {targets}")
