"""Is the marketplace ready? Nine quick checks for its operator."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import ClassVar

from support.clients.sql import QuestionFailed
from support.components.looked_up import Answers
from support.components.postgres import tables
from support.components.postgres.cluster import Postgres
from support.components.workloads import grpc_health
from support.evidence.attach import attach_table
from support.systems.svetu import rollout
from support.systems.svetu.api import LISTINGS
from support.systems.svetu.market import DATABASES, DIRECT, INVITED, market_of
from support.systems.svetu.visits import are_right, are_served_by, come
from support.waiting import SYSTEM_CLOCK
from support.world import World

_CHECKS = 9  # as many as the owner's document has
_ANSWER_S = 3.0  # seconds for one of them
_READERS = 10  # who read at the same moment


def _visit(kind: str, what: str, number: int = 1) -> Callable[[World], Sequence[str]]:
    def look(world: World) -> Sequence[str]:
        seen = come(world, market_of(world).people(kind, number), what, at_once=number)
        return are_served_by(LISTINGS).complaints(seen) if kind == INVITED else are_right().complaints(seen)

    return look


def _health(world: World) -> Sequence[str]:
    system, port = world.installation, world.installation.profile.entry(LISTINGS).grpc
    said = [grpc_health.trouble(system.observer, f"{pod.ip}:{port}", _ANSWER_S) for pod in system.parts.pods(LISTINGS)]
    return [text for text in said if text] if said else ["there is no instance"]


def _tables(name: str, world: World) -> Sequence[str]:
    return list(tables.differences(world.the(Postgres, name)))


def _connection(world: World) -> Sequence[str]:
    system, entry = world.installation, world.installation.profile.entry(LISTINGS)
    place = f"{next(iter(entry.services))}.{system.namespace}:{entry.grpc}"
    why = grpc_health.trouble(system.observer, place, _ANSWER_S)
    return [f"{place}: {why}"] if why else []


# What the operator is told of, in this order.
CHECKS: Mapping[str, Callable[[World], Sequence[str]]] = {
    "the listings service says that it works": _health,
    "it can be reached": _connection,
    "it answers a first request": _visit(DIRECT, "open a listing"),
    **{f"the {name}": partial(_tables, name) for name in DATABASES.values()},
    "the search index": _visit(DIRECT, "search for a listing"),
    "the monolith passes requests on": _visit(INVITED, "open a listing"),
    "the settings of the roll-out": lambda world: rollout.settings(world).differences(),
    "ten readers at the same moment": _visit(DIRECT, "open a listing", _READERS),
}


@dataclass(frozen=True, slots=True)
class Readiness(Answers):
    """What came of each check, and the seconds that it took."""

    unserved: ClassVar[str] = "The marketplace is not ready"
    checks: Mapping[str, tuple[Sequence[str], float]]

    def trouble(self, limit: float) -> Sequence[str]:
        """See Answers: the limit is for all checks together."""
        wrong = [f"{name}: {text}" for name, (told, _) in self.checks.items() for text in told]
        late = [f"{name}: it took {took:.1f} s" for name, (_, took) in self.checks.items() if took > _ANSWER_S]
        whole = sum(took for _, took in self.checks.values())
        late += [f"all checks together took {whole:.1f} s"] if whole > limit else []
        few = [] if len(self.checks) == _CHECKS else [f"only {len(self.checks)} of {_CHECKS} checks were carried out"]
        return [*wrong, *late, *few]


def look_up(world: World) -> Readiness:
    """All checks, one after the other."""
    checks = {}
    for name, check in CHECKS.items():
        begun = SYSTEM_CLOCK.now()
        try:
            told = check(world)
        except QuestionFailed as error:
            told = [str(error)]
        checks[name] = (told, SYSTEM_CLOCK.now() - begun)
    rows = [(name, "; ".join(told) or "works", f"{seconds:.2f} s") for name, (told, seconds) in checks.items()]
    attach_table("Is the marketplace ready?", ["check", "result", "took"], rows)
    return Readiness(checks)
