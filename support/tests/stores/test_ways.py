"""On real servers with several write endpoints, each gets a probe whose writes are read back and removed."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from holdfast.scenario.incident import Incident
from holdfast.stores.common.failover import Failover
from holdfast.stores.common.writers import EndpointWriters
from holdfast.verdicts.attempts import Attempt, AttemptOutcome
from holdfast.verdicts.ledger import compare_writes
from support.tests.controls.customers import specified
from support.tests.marks import marks_tests
from support.tests.stores import postgres_lab
from support.tests.stores.lab import ADDRESSES, leadership_problems, wait_until, write
from support.tests.stores.redis_lab import LocalRedis, namespace, read_back, running

NOTHING: Any = None


@pytest.fixture(scope="module")
@marks_tests("servers")
def watched(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LocalRedis]:
    with running(tmp_path_factory.mktemp("ways")) as local_redis:
        wait_until(
            lambda: not leadership_problems(both_directions(local_redis, "redis-0")), "the Sentinels know each other"
        )
        yield local_redis


def both_directions(servers: LocalRedis, behind: str) -> Any:
    cluster = namespace()
    cluster.add_statefulset("sentinel")
    cluster.add_endpoints("master", behind)
    sentinel = {"statefulset": "sentinel", "replicas": 2, "port": servers.sentinel_port}
    return servers.cache(cluster, sentinel=sentinel, writes_to=["Sentinels", "master"])


def test_the_keys_of_every_endpoint_are_read_back_and_removed(watched: LocalRedis) -> None:
    cache = both_directions(watched, "redis-0")
    traffic = cache.write()
    probes = [traffic.leading, *traffic.specification.peer_probes]
    assert [traffic.all_titles[probe] for probe in probes] == ["asking the Sentinels", "through the Service master"]
    assert not traffic.specification.proxied_probes
    assert [write(traffic, probe)[1] for probe in probes] == ["redis-0"] * 2
    wait_until(lambda: write(traffic, probes[1])[0] == "ok", "a write is copied")
    watched.execute(ADDRESSES[0], "DEL", max(watched.execute(ADDRESSES[0], "KEYS", "*:way-2:*")))
    assert [name[:5] for name in read_back(cache, traffic, "redis-0").lost] == ["way-2"]
    write(traffic, probes[1])
    assert cache.remove_own_data()
    assert watched.execute(ADDRESSES[0], "DBSIZE") == 0


def test_a_second_endpoint_that_routes_to_a_replica_is_reported(watched: LocalRedis) -> None:
    cache = both_directions(watched, "redis-1")
    assert cache.try_out() == ["master does not route to the master"]
    traffic = cache.write()
    assert write(traffic, traffic.specification.peer_probes[0])[1].startswith("READONLY")


def test_all_endpoints_share_the_rate_limit_of_the_profile(watched: LocalRedis) -> None:
    cache = both_directions(watched, "redis-0")
    assert list(cache.write().run.journal.rates.values()) == [20, 20]
    cache.system.cap_rate = lambda rate: min(rate, 10)
    assert list(cache.write().run.journal.rates.values()) == [5, 5]


@pytest.mark.parametrize(
    ("behind", "expected"), [(["db-0"], ""), (["db-1"], "a replica responds"), (["db-0", "db-1"], "several members")]
)
def test_a_second_postgresql_endpoint_is_checked_and_written_to(
    members: Any, tmp_path: Path, behind: list[str], expected: str
) -> None:
    cluster = postgres_lab.namespace()
    cluster.add_endpoints("other", *behind)
    database = members.scenario_in(cluster, tmp_path, writes_to=["db", "other"]).installation.database
    assert [expected in problem for problem in database.try_out()] == [True] * bool(expected)
    with postgres_lab.writing(database) as traffic:
        outcomes = [write(traffic, probe)[0] for probe in traffic.endpoint_probes]
        kept = compare_writes(
            traffic.attempts(*traffic.writers), database.stored(database.leading_pod(), traffic), "db-0"
        )
    assert outcomes == ["ok", "ok" if behind[0] == "db-0" else "fail"]
    assert (kept.clean, kept.confirmed) == (True, outcomes.count("ok"))


def attempt(probe: str, at: int, outcome: AttemptOutcome, member: str) -> Attempt:
    return Attempt(probe, at, at, start=at, end=at + 0.1, outcome=outcome, answered_by=member, checksum="x")


def test_replication_is_no_excuse_for_a_write_that_went_to_a_former_primary() -> None:
    attempts = [
        attempt("way-2", 11, "uncopied", "old"),  # before the takeover
        attempt("copied", 15, "uncopied", "new"),
        attempt("way-2", 16, "uncopied", "old"),  # before that can be known
        attempt("way-2", 20, "uncopied", "old"),
    ]
    traffic: Any = SimpleNamespace(run=SimpleNamespace(marks={"before": 10.0}))
    incident: Any = Failover(NOTHING, traffic, SimpleNamespace(name="old"), None)
    incident.injection = SimpleNamespace(before="before")
    assert incident.unreplicated_writes(attempts) == attempts[:3]


@pytest.mark.parametrize(("other", "watches"), [("new", 2), ("old", 1), ("10.0.0.9", 1)])
def test_observation_continues_while_an_endpoint_routes_to_the_former_primary(
    monkeypatch: pytest.MonkeyPatch, other: str, watches: int
) -> None:
    answers = iter([attempt("way-2", 20, "uncopied", "old"), attempt("way-2", 21, "fail", "")])
    traffic = specified(EndpointWriters(NOTHING, "ledger", "copied"), peer_probes=["way-2"])
    traffic.running_probes.pod_names = {"10.0.0.1": "old", "10.0.0.2": "new"}
    monkeypatch.setattr(
        EndpointWriters,
        "attempts",
        lambda _, name: [next(answers) if name == "way-2" else attempt(name, 20, "ok", other)],
    )
    world: Any = SimpleNamespace(suite=SimpleNamespace(limits=SimpleNamespace(settle=5)))
    watched = []
    monkeypatch.setattr(Incident, "settle", lambda *_: watched.append(1))
    Failover(world, traffic, SimpleNamespace(name="old"), None).settle()
    assert len(watched) == watches
