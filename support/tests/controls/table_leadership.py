"""Controls for the primary of the database and the cache: failover, switchover and split brain."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from types import SimpleNamespace
from typing import Any

from holdfast.faults.base import Injection
from holdfast.scenario.judging.judgement import ExplainedVerdict
from holdfast.scenario.traffic import DIRECT
from holdfast.stores.postgres.failover import PostgresFailover
from holdfast.stores.postgres.rejoin import Divergence
from holdfast.stores.postgres.view import ClusterView
from holdfast.stores.redis.failover import MasterFailover
from holdfast.verdicts.verdict import Verdict
from holdfast_examples.jewelry_shop.binding.customers import SALES
from support.tests.checks.test_views import CACHE, DATABASE, replication, server, watched, watcher, with_member
from support.tests.controls import customers
from support.tests.controls.control import Control, looked_at, thing
from support.tests.controls.customers import NO_WORLD, SETTINGS, attempts, happened
from support.tests.stores.test_cache_promises import RESTARTED, SAMPLES, sample
from support.tests.stores.test_database_recovery import RETURN

_FROZEN: Any = SimpleNamespace(seconds=60.0)
_INJECTION = Injection(_FROZEN, "", "", "the supervisor was asked: accepted", "before", "after", "ended")
_LEADER, _SYNCHRONOUS = (member.pod for member in DATABASE.members[:2])

# ---------------------------------------------------------------- another leader


def lost_copy() -> PostgresFailover:
    """Return an ongoing fault that began with db-0 as primary on timeline 4. The synchronous replica survives."""
    run = SimpleNamespace(marks={"before": 0.0, "after": 0.1}, to_suite_time=lambda _: float("inf"))
    traffic: Any = SimpleNamespace(run=run)
    made = PostgresFailover(NO_WORLD, traffic, _LEADER, DATABASE, SETTINGS, remaining=_SYNCHRONOUS)
    return happened(made, injection=_INJECTION)


def succession(by: str = "db-1", *, planned: bool = False) -> PostgresFailover:
    """Return a failover from db-0 on timeline 4 to the member `by` on timeline 5."""
    made = customers.failover([replace(attempt, answered_by=by) for attempt in attempts(SALES, 5.0)])
    made.planned, made.traffic.run.journal.rates[DIRECT] = planned, customers.RATE
    return made


def led_by_next(timeline: int) -> ClusterView:
    """Return a view in which db-1 is the primary on this timeline."""
    members = [replace(member, reported_primaries=["db-1"], timeline=timeline) for member in DATABASE.members]
    return replace(DATABASE, members=members, recorded_primary="db-1", primary_ip=_SYNCHRONOUS.ip)


_HISTORY: dict[str, Any] = {"installation.database.history": [[4, 0, "no recovery target", "2026-01-01", "db-1"]]}


def handed_over(well: ClusterView, broken: ClusterView) -> Control:
    """A control of a planned change."""
    return looked_at("installation.database.view", well, broken, succession(planned=True), **_HISTORY)


# ---------------------------------------------------------------- never two

_ONE, _TWO = (
    ExplainedVerdict(Verdict("kept", "one at a time")),
    ExplainedVerdict(Verdict("broken", "db-0 and db-1 for 3 s")),
)
_CALM: dict[str, Any] = {
    "split_brain.judge_one_at_a_time": _ONE,
    "split_brain.check_single_successor": [],
    "installation.database.await_rejoin": None,
    "split_brain._WATCH_S": 0.05,
    "installation.database.view": DATABASE,
}


def single(where: str, well: Any, broken: Any) -> Control:
    """A control of one sign of a second leader."""
    beside = {name: value for name, value in _CALM.items() if name != where}
    return Control(where, lambda: well, lambda: broken, (), beside)


# ---------------------------------------------------------------- complete again

_WITHOUT_SYNCHRONOUS = replace(DATABASE, synchronous_replicas="", replication=replication(sync_state="async"))
_ALONE = Divergence("db-0", "l", 10)
_MINE: Sequence[Any] = (_ALONE,)
# The first server is back as a follower of the second one, whom all watchers name.
_ROLES = replace(
    CACHE,
    servers=[server(0, "slave"), server(1, "master"), server(2, "slave")],
    sentinels=[watcher(number, master="redis-1.x") for number in range(3)],
)


def replaced_master() -> MasterFailover:
    """redis-0 was the master and was replaced."""
    made = happened(MasterFailover(NO_WORLD, customers.customers([]), CACHE.servers[0].pod, CACHE))
    made.replaced = True
    return made


_BACK_AS_MASTER = replace(_ROLES, servers=[server(0, "master"), *_ROLES.servers[1:]])
_WITHOUT_LINK = replace(_ROLES, servers=[server(0, "slave", master_link_status="down"), *_ROLES.servers[1:]])

CONTROLS: dict[str, Control] = {
    "other leader": thing(succession(), succession("db-0"), **_HISTORY),
    "history of the database": looked_at(
        "installation.database.history", _HISTORY["installation.database.history"], [], succession()
    ),
    "planned change": handed_over(led_by_next(5), DATABASE),
    "number of planned changes": handed_over(led_by_next(5), led_by_next(6)),
    "remaining copy": looked_at(
        "installation.database.view",
        DATABASE,
        _WITHOUT_SYNCHRONOUS,
        lost_copy(),
        **{"rejoin.ScenarioFaults": SimpleNamespace(active=lambda: [_INJECTION])},
    ),
    "leaders at the same time": single("split_brain.judge_one_at_a_time", _ONE, _TWO),
    "leaders one after the other": single("split_brain.check_single_successor", [], ["more than one member confirmed"]),
    "second leader": single("installation.database.view", DATABASE, with_member(2, label="master")),
    "leaders of the cache": thing(
        RESTARTED, replace(RESTARTED, samples=[*SAMPLES[:10], sample(2.0, "master"), *SAMPLES[11:]])
    ),
    "copies of the database": looked_at("installation.database.view", DATABASE, with_member(2, receiver="")),
    "single leader of the database": looked_at(
        "installation.database.view", DATABASE, with_member(2, in_recovery=False)
    ),
    "return of a former leader": looked_at(
        "rejoin.read_rejoin_state", RETURN, replace(RETURN, view=with_member(1, receiver="")), *_MINE
    ),
    "end of what it stored alone": looked_at(
        "rejoin.read_rejoin_state", RETURN, replace(RETURN, rows={"db-0": 0, "db-1": 10, "db-2": 0}), *_MINE
    ),
    "remains of a former leader": looked_at(
        "rejoin.read_rejoin_state", RETURN, replace(RETURN, rows={"db-0": 0, "db-1": 10, "db-2": 0}), *_MINE
    ),
    "copies of the cache": looked_at("installation.cache.view", CACHE, watched(replica_count=0)),
    "former leader of the cache": looked_at("installation.cache.view", _ROLES, _BACK_AS_MASTER, replaced_master()),
    "restarted cache server": looked_at("installation.cache.view", _ROLES, _BACK_AS_MASTER, RESTARTED),
    "link of a restarted server": looked_at("installation.cache.view", _ROLES, _WITHOUT_LINK, RESTARTED),
    "other leader of the cache": looked_at(
        "installation.cache.query_sentinels",
        [watcher(number, master="redis-1.x") for number in range(3)],
        [watcher(number) for number in range(3)],
        replaced_master(),
        **{"redis/failover._sentinels_that_logged_switch": ["redis-sentinel-0"]},
    ),
}
