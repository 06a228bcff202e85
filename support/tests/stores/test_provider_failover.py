"""What counts as proof of a provider's failover, with two real servers behind a host name that the test redirects."""

from __future__ import annotations

import functools
import itertools
import shutil
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest
import yaml

from holdfast.base.errors import Broken, Refusal, Skipped
from holdfast.base.settings import IN_CLUSTER_VARIABLE
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.faults.proof import FaultFailed
from holdfast.profiles import load_profile
from holdfast.runner.feature_targets import FeatureTarget, substitute_store
from holdfast.runner.needs import NeedsChecker
from holdfast.runner.tags import needs
from holdfast.scenario.inspections.comparison import Comparison
from holdfast.stores.common.base_store import begin_writing
from holdfast.stores.common.external import opt_in, provider
from holdfast.stores.common.external.provider import ProviderFailoverFault
from holdfast.stores.common.external.store import Identity
from holdfast.verdicts.ledger import compare_writes
from support.tests.controls.control import fake
from support.tests.explained import raises_explained
from support.tests.marks import marks_tests
from support.tests.profiles.test_settings import written
from support.tests.stores.lab import (
    ADDRESSES,
    PASSWORD,
    STORES_NAMESPACE,
    FakeStoreCluster,
    InProcessObserver,
    wait_until,
    write,
)
from support.tests.stores.postgres_lab import running
from support.tests.stores.redis_lab import AUTH_CONFIG, LocalRedis
from support.tests.stores.test_one_database import build_world

HOST, (OLD, NEW) = "store.outside.test", ADDRESSES
ALLOWED = {"allow": {"fail_over": {HOST: "It is the test's own."}}}
NOTHING: Any = None


class Name(InProcessObserver):
    """Resolves HOST to the addresses in a file, in turn."""

    def __init__(self, file: Path) -> None:
        super().__init__()
        self._file, self._turn = file, itertools.count()
        file.write_text(OLD)

    def _resolved(self, host: str) -> str:
        found = self._file.read_text().split()
        return host.replace(HOST, found[next(self._turn) % len(found)])


class Hasty:
    """A clock that only pauses move, a hundred times as fast."""

    def __init__(self) -> None:
        self.time = 0.0

    def now(self) -> float:
        return self.time

    def sleep(self, seconds: float) -> None:
        self.time += seconds
        SYSTEM_CLOCK.sleep(seconds / 100)


def profile_in(folder: Path, kind: str = "redis", entry: Any = (), **more: Any) -> str:
    store = {"external": {"host": HOST}, "fail_over": ["cloud", "open-sesame"], **dict(entry)}
    return written(
        folder,
        yaml.safe_dump(
            {"cluster": {"namespace": STORES_NAMESPACE}, kind: {"store": store}, "promises": [kind], **more}
        ),
    )


def store_at(folder: Path, kind: str, port: int, **entry: Any) -> Any:
    profile = profile_in(folder, kind, {"external": {"host": HOST, "port": port}, "tls": False, **entry}, **ALLOWED)
    return build_world(FakeStoreCluster(), Name(folder / "name"), profile).the(provider.OutsideStore)


@pytest.fixture
@marks_tests("servers")
def cache(servers: LocalRedis, tmp_path: Path) -> Any:
    servers.start_replicated("")
    return store_at(tmp_path, "redis", servers.port, password="passwords/right")


def fault(store: Any, folder: Path, script: str, patience: float = 5000.0, **more: Any) -> ProviderFailoverFault:
    """Checked, and ready to run a script that has the arguments `$0`, a password, and the function `point`."""
    command = ["sh", "-c", f"point() {{ echo $@ > next; mv next name; }}; {script}", PASSWORD]
    failover = ProviderFailoverFault(
        STORES_NAMESPACE,
        HOST,
        command,
        folder,
        lambda: provider.poll_address(store),
        4.0,
        patience,
        clock=Hasty(),
        **more,
    )
    failover.precheck(NOTHING)
    return failover


def proof_of(failover: ProviderFailoverFault) -> str:
    failover.inject(NOTHING)
    return failover.verify_injected(NOTHING, 0).partition(" to ")[2]


def redis(servers: LocalRedis, address: str, command: str) -> str:
    return f"REDISCLI_AUTH=$0 redis-cli -h {address} -p {servers.port} {command}"


def incident(store: Any, failover: ProviderFailoverFault) -> provider.ProviderFailover:
    return provider.ProviderFailover(NOTHING, NOTHING, None, store, failover)


@pytest.mark.servers
def test_a_promoted_postgres_behind_the_host_name_proves_the_failover(tmp_path):
    with running() as members:
        account = {"secret": "passwords/right", "user": "holdfast", "database": "postgres"}
        database = store_at(tmp_path, "postgres", members.port, account=account)
        failover = fault(
            database, tmp_path, f"psql '{members.socket('postgres', 1)}' -c 'SELECT pg_promote()'; point {NEW}"
        )
        proof = proof_of(failover)
        assert proof.startswith("the primary")
        assert NEW in proof
        assert incident(database, failover).address_problems() == []


@pytest.mark.servers
@pytest.mark.parametrize("restart_is_failover", [False, True])
def test_a_restart_of_postgres_is_no_failover_unless_the_profile_says_so(tmp_path, restart_is_failover):
    with running() as members:
        account = {"secret": "passwords/right", "user": "holdfast", "database": "postgres"}
        database = store_at(tmp_path, "postgres", members.port, account=account)
        restart = functools.cache(lambda: (members.stop(0), members.start(0)))
        failover = fault(
            database, tmp_path, "true", before_poll=lambda _: restart(), restart_is_failover=restart_is_failover
        )
        if restart_is_failover:
            assert proof_of(failover).startswith(f"the primary ({OLD}")
        else:
            with raises_explained(FaultFailed, headline="only restarted", remedy="restart_is_failover"):
                proof_of(failover)


@pytest.mark.parametrize(
    ("after", "is_restart"),
    [
        (Identity("new", True, uptime_s=5, seen_at=130), True),
        (Identity("new", True, uptime_s=900, seen_at=130), False),
        (Identity("new", True, machine="db-1", uptime_s=5, seen_at=130), False),
        (Identity("new", True, machine="db-0"), True),
        (Identity("new", False, machine="db-0"), False),
    ],
)
def test_a_restart_is_a_new_process_on_the_same_machine(after, is_restart):
    before = Identity("old", True, machine="db-0" if after.machine else "", seen_at=100)
    assert after.is_restart_of(before) is is_restart


@pytest.mark.servers
def test_a_restart_of_redis_is_no_failover(servers, tmp_path):
    servers.start(OLD, servers.port, AUTH_CONFIG)
    store = store_at(tmp_path, "redis", servers.port, password="passwords/right")

    @functools.cache
    def restart() -> None:
        servers.kill(0)
        shutil.rmtree(servers.folder / f"{OLD}-{servers.port}")
        servers.start(OLD, servers.port, AUTH_CONFIG)

    failover = fault(store, tmp_path, "true", before_poll=lambda _: restart())
    # In a real run, the checks before the command take this long.
    wait_until(lambda: SYSTEM_CLOCK.now() > failover.effect.before.seen_at + 3.5, "the time of the checks")
    with raises_explained(FaultFailed, headline="only restarted"):
        proof_of(failover)


def test_a_failover_that_comes_after_the_command_has_ended_is_waited_for(cache, servers, tmp_path):
    def later(seconds: float) -> None:
        if seconds > 20:
            servers.execute(NEW, "REPLICAOF", "NO", "ONE")
            (tmp_path / "name").write_text(NEW)

    failover = fault(cache, tmp_path, "true", before_poll=later)
    assert proof_of(failover) == f"the primary ({cache.identity().server})"
    assert failover.effect.before.server != cache.identity().server
    assert 19 < failover.effect.changed - 3.6 < 21
    assert failover.effect.changed - failover.effect.unchanged < 1


def test_a_command_that_blocks_after_the_failover_is_ended_and_the_proof_stands(cache, servers, tmp_path):
    script = f"{redis(servers, NEW, 'replicaof no one')}; point {NEW}; touch done; sleep 600"
    failover = fault(cache, tmp_path, script, 4, before_poll=lambda _: wait_until((tmp_path / "done").exists, "done"))
    assert proof_of(failover).startswith("the primary")


def test_a_host_name_that_still_points_to_the_demoted_server_is_the_cause(cache, servers, tmp_path):
    script = f"{redis(servers, NEW, 'replicaof no one')}; {redis(servers, OLD, f'replicaof {NEW} {servers.port}')}"
    failover = fault(cache, tmp_path, script)
    assert proof_of(failover).startswith("a replica")
    (cause,) = incident(cache, failover).address_problems()
    assert cause.startswith("the address points to a replica")
    assert "still the former primary" in cause


@pytest.mark.parametrize("promoted", [True, False], ids=["a replica that lags", "an empty server"])
def test_a_cache_may_lose_its_last_writes_but_not_all(cache, servers, tmp_path, monkeypatch, promoted):
    traffic = begin_writing(cache)
    write(traffic)
    wait_until(lambda: servers.execute(NEW, "DBSIZE") == 1, "the write on the replica")
    servers.execute(NEW, "REPLICAOF", "NO", "ONE")
    write(traffic)
    traffic.run.marks = {"before": SYSTEM_CLOCK.now()}
    failover = fault(cache, tmp_path, f"{'true' if promoted else redis(servers, NEW, 'flushall')}; point {NEW}")
    assert proof_of(failover).startswith("the primary")
    world = MagicMock(incident=(happened := provider.ProviderFailover(NOTHING, traffic, None, cache, failover)))
    happened.injection = fake(before="before")
    left = compare_writes(traffic.attempts(traffic.leading), cache.read_back(traffic), HOST)
    monkeypatch.setattr(
        provider.ledger,
        "check_confirmed_data",
        lambda *_: Comparison("data", happened.without_tolerated_losses(left).lost),
    )
    if promoted:
        provider.require_no_corruption(world, "cache")
        assert happened.lost == 1
    else:
        with raises_explained(Broken, headline="cache.*back empty"):
            provider.require_no_corruption(world, "cache")


def test_downtime_proves_the_failover_only_if_it_exceeds_the_limit(cache, tmp_path):
    def silent_for(seconds: float) -> ProviderFailoverFault:
        def before_poll(now: float) -> None:
            (tmp_path / "name").write_text("127.0.0.1" if 5 < now < 5 + seconds else OLD)

        return fault(cache, tmp_path, "true", 4 + seconds / 2, before_poll=before_poll)

    with pytest.raises(FaultFailed, match="changed nothing"):
        proof_of(silent_for(3))
    assert proof_of(silent_for(8)).startswith("no response for more than 4 s")


@pytest.mark.parametrize(
    ("ending", "expected"),
    [("exit 3", "failed with exit code 3"), ("sleep 600", "hung and was killed"), ("true", "changed nothing")],
)
def test_a_command_without_effect_is_inconclusive_and_shows_its_redacted_output(cache, tmp_path, ending, expected):
    script = f"echo denied for $0; touch done; {ending}"
    failover = fault(cache, tmp_path, script, 20, before_poll=lambda _: wait_until((tmp_path / "done").exists, "done"))
    with pytest.raises(FaultFailed, match=expected) as raised:
        failover.inject(NOTHING)
    assert "denied for <argument 3>" in raised.value.explanation.context[0].text
    assert PASSWORD not in f"{raised.value} {failover!r}"


def test_a_command_that_fails_halfway_is_inconclusive_and_reports_the_resulting_state(cache, servers, tmp_path):
    failover = fault(cache, tmp_path, f"point {NEW}; exit 1")
    with raises_explained(FaultFailed, headline="exit code 1", observation=f"{HOST} is now: a replica"):
        failover.inject(NOTHING)


def test_a_host_name_that_alternates_between_servers_is_not_failed_over(cache, servers, tmp_path):
    servers.execute(NEW, "REPLICAOF", "NO", "ONE")
    with pytest.raises(FaultFailed, match="changed nothing"):
        fault(cache, tmp_path, f"point {OLD} {NEW} {NEW}", 20).inject(NOTHING)
    with pytest.raises(Refusal, match="does not consistently point to one primary"):
        fault(cache, tmp_path, "true")


def test_a_reader_endpoint_is_not_failed_over(cache, tmp_path):
    (tmp_path / "name").write_text(NEW)
    with pytest.raises(Refusal, match="was not failed over: a replica"):
        fault(cache, tmp_path, "true")


@pytest.mark.parametrize(
    ("more", "variable", "why"),
    [
        ({}, "", f"does not name {HOST} under `allow.fail_over`"),
        ({"allow": {"test_data": {HOST: "Only data."}}}, "", "under `allow.fail_over`"),
        (ALLOWED | {"stop_when": {"health": {"url": "http://shop/health"}}}, "", "cannot be undone"),
        (ALLOWED, "1", "with --in-cluster"),
    ],
)
def test_a_skipped_failover_gives_the_reason(tmp_path, monkeypatch, more, variable, why):
    monkeypatch.setenv(IN_CLUSTER_VARIABLE, variable)
    world = build_world(FakeStoreCluster(), InProcessObserver(), profile_in(tmp_path, **more))
    assert why in NeedsChecker(NOTHING, NOTHING, world.suite.profile).why_unmet(needs(["needs.redis.fail_over"]))
    with pytest.raises(Skipped, match=why):
        provider.fail_over(world, "cache")


def test_two_runs_do_not_fail_one_host_over_at_once(tmp_path, monkeypatch):
    monkeypatch.setattr(provider, "cache_dir", lambda: tmp_path)
    first, second = (
        build_world(FakeStoreCluster(), InProcessObserver(), profile_in(tmp_path, **ALLOWED)) for _ in range(2)
    )
    provider.lock_host(first, HOST)
    with pytest.raises(Refusal, match=f"{HOST} is being failed over by the run"):
        provider.lock_host(second, HOST)
    first.clean_ups.run()
    provider.lock_host(second, HOST)
    second.clean_ups.run()
    assert not list(tmp_path.glob("*.lock"))


def test_a_website_is_judged_under_the_failover_and_the_owner_is_warned(tmp_path):
    profile = load_profile(profile_in(tmp_path, **ALLOWED))
    sentence = substitute_store(FeatureTarget(store="store"), profile, "the database or cache that it uses crashes")
    assert sentence == 'the cache "store" that it uses is failed over by its provider'
    warning = opt_in.failover_warning(profile.stores["store"])
    assert f"failover of {HOST} with `cloud` (which is missing" in warning
    assert "cannot be undone" in warning
    assert "sesame" not in warning
