"""Is the marketplace ready? Nine quick checks for its operator."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial

from holdfast import ComplaintMatcher, SqlError, Unknown, World, attach_table, without_complaints
from holdfast_examples.common.binding import stores
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.svetu.binding import rollout
from holdfast_examples.svetu.binding.api import LISTINGS, SERVICE
from holdfast_examples.svetu.binding.grpc import health_problem
from holdfast_examples.svetu.binding.market import DATABASES, DIRECT, INVITED, SWITCH, market_of
from holdfast_examples.svetu.binding.visits import are_served_by, come, come_from_index

_ANSWER_S = 3.0  # seconds for one of them
_LIST, _SEARCH = "ask for the listings of a seller", "search for a listing"
_READERS = 10  # who read at the same moment


def _visit(kind: str, what: str, number: int = 1) -> Callable[[World], Sequence[str]]:
    """While the roll-out is switched off the listings service has neither listings nor customers, and only answers."""

    def look(world: World) -> Sequence[str]:
        system = market_of(world)
        switched_on = system.rollout.get(SWITCH) == "true"
        if kind == INVITED:
            demand_open(system.profile, "side_headers", "market_telemetry")
        if kind == INVITED and not switched_on:
            return system.unserved()
        seen = come(world, system.people(kind, number), what if switched_on else _LIST, at_once=number)
        if not switched_on:
            return [str(one) for one in seen.answers if one.status != 200]  # the only status of a list
        indexed = come_from_index().complaints(seen) if what == _SEARCH and system.own.search_index else ()
        return [*are_served_by(LISTINGS).complaints(seen), *indexed]

    return look


def _health(world: World) -> Sequence[str]:
    """Of each instance: what Kubernetes says, what it says of itself, and of its service by name."""
    system = market_of(world)
    pods = [pod for pod in system.parts.pods(LISTINGS) if not pod.leaving]
    said = [f"{pod.name} is not ready" for pod in pods if not pod.ready]
    for pod in pods:
        ask = partial(health_problem, system, f"{pod.ip}:{system.grpc_port}", _ANSWER_S)
        name = f"{system.own.grpc_package}.{SERVICE.rpartition('.')[2]}"
        said.append((ask() or ask(name)) if system.own.grpc_health else system.exchanges[LISTINGS](pod.ip, _ANSWER_S))
    return [text for text in said if text] if pods else ["there is no instance"]


def _tables(name: str, world: World) -> Sequence[str]:
    return list(stores.schema_problems(stores.postgres(world.installation, name)))


def _connection(world: World) -> Sequence[str]:
    demand_open(world.installation.profile, "grpc_health")
    system, entry = world.installation, world.installation.profile.entry(LISTINGS)
    place = f"{next(iter(entry.services))}.{system.namespace}:{entry.grpc}"
    why = health_problem(system, place, _ANSWER_S)
    return [f"{place}: {why}"] if why else []


# What the operator is told of, in this order: the nine of the owner's document.
CHECKS: Mapping[str, Callable[[World], Sequence[str]]] = {
    "the health of the listings service": _health,
    "its address": _connection,
    "its first answer": _visit(DIRECT, _LIST),
    **{f"the {name}": partial(_tables, name) for name in DATABASES.values()},
    "the search index": _visit(DIRECT, _SEARCH),
    "the way from the monolith": _visit(INVITED, "open a listing"),
    "the settings of the roll-out": lambda world: rollout.settings(world).differences(),
    "ten readers at the same moment": _visit(DIRECT, "open a listing", _READERS),
}
HEALTH = ("the health of the listings service", "its first answer")


@dataclass(frozen=True, slots=True)
class Readiness:
    """What came of each check, and the seconds that it took."""

    checks: Mapping[str, tuple[Sequence[str], float]]

    def complaints(self, limit: float) -> Sequence[str]:
        """What has not passed, or not in time; the limit is for all checks together."""
        wrong = [f"{name}: {text}" for name, (told, _) in self.checks.items() for text in told]
        late = [f"{name}: it took {took:.1f} s" for name, (_, took) in self.checks.items() if took > _ANSWER_S]
        whole = sum(took for _, took in self.checks.values())
        late += [f"all checks together took {whole:.1f} s"] if whole > limit else []
        return [*wrong, *late]


def pass_within(limit: float) -> ComplaintMatcher[Readiness]:
    """Matches when every check has passed, and all of them in so many seconds."""
    return without_complaints(f"every check passed, all within {limit:g} s", lambda seen: seen.complaints(limit))


def look_up(world: World, names: Iterable[str] = CHECKS) -> Readiness:
    """All checks, or these, one after the other."""
    checks, _ = {}, world.installation.observer  # its start is not the marketplace's time
    for name in names:
        begun = time.monotonic()
        try:
            told = CHECKS[name](world)
        except SqlError as error:
            told = [str(error)]
        checks[name] = (told, time.monotonic() - begun)
    rows = [(name, "; ".join(told) or "works", f"{seconds:.2f} s") for name, (told, seconds) in checks.items()]
    attach_table("Is the marketplace ready?", ["check", "result", "took"], rows)
    return Readiness(checks)


def connections(world: World) -> Mapping[str, int]:
    """How many each instance of the listings service has to its database. Raises Unknown when none can be seen."""
    system = market_of(world)
    rows = system.stored(LISTINGS, "SELECT host(client_addr) AS ip FROM pg_stat_activity")
    found = {pod.name: sum(row["ip"] == pod.ip for row in rows) for pod in system.parts.ready_pods(LISTINGS)}
    if not any(found.values()):
        raise Unknown("the listings database shows no connection from the address of the listings service")
    return found


def are_at_most(limit: int) -> ComplaintMatcher[Mapping[str, int]]:
    """Matches when no instance has more connections."""
    return without_complaints(
        f"at most {limit} of each instance", lambda seen: [f"{name} has {n}" for name, n in seen.items() if n > limit]
    )
