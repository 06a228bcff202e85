"""The database and cache checks work for any installation, whatever its topology and settings."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from itertools import cycle
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Broken, ExitCode, Refusal
from holdfast.base.limits import Limits
from holdfast.base.matchers import Final
from holdfast.base.matchers.base import mismatch
from holdfast.base.paths import shipped_dir
from holdfast.base.waiting import Deadline, eventually
from holdfast.checks import volumes
from holdfast.faults.processes import ContainerRef, ProcessesFrozen
from holdfast.faults.proof import FaultFailed
from holdfast.faults.sizes import ScaledDown
from holdfast.findings import rules
from holdfast.findings.finding import as_findings
from holdfast.kube.execution import ExecResult
from holdfast.observer.clients.sql import SqlError
from holdfast.observer.run import ObserverError
from holdfast.profiles import load_profile
from holdfast.profiles.subject import narrow_profile
from holdfast.runner.needs import NeedsChecker
from holdfast.runner.tags import find
from holdfast.scenario.platform.installation import ClientTimeouts, Installation
from holdfast.scenario.platform.workloads import PodLoss
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.stores.common import failures, health_checks, split_brain
from holdfast.stores.postgres import backup, replica_checks
from holdfast.stores.postgres.kind import PostgresStore
from holdfast.stores.postgres.settings import failover_settings
from holdfast.stores.redis import memory
from holdfast.stores.redis.faults import ClientsPaused
from holdfast.stores.redis.kind import RedisStore
from holdfast.stores.redis.section import RedisSection, SentinelSection
from holdfast.stores.redis.sentinels import Sentinels
from holdfast.stores.redis.view import agrees_on_one_master
from holdfast.verdicts.attempts import Attempt
from support.tests.checks.test_views import CACHE, POD, watched
from support.tests.controls.control import fake
from support.tests.explained import raises_explained
from support.tests.fakes.faults_fakes import FakeCluster, shop
from support.tests.fakes.platforms import on_cluster
from support.tests.profiles.test_settings import ORDERS, written
from support.tests.stores.test_one_database import NAMES, SPACE, Orders, world  # noqa: F401 (a fixture)

SECOND = "  bills: {statefulset: bills, account: {secret: a/b}}\n"


def test_general_features_see_the_selected_store_under_the_name_database(tmp_path: Path) -> None:
    profile = load_profile(written(tmp_path, ORDERS + SECOND))
    assert list(narrow_profile(profile, "orders").entries) == ["database"]
    assert narrow_profile(profile, "orders").entry("database").name == "orders-db"
    assert narrow_profile(profile, "") is profile


@pytest.mark.parametrize("name", ["shop-database", "shop-cache"])
def test_the_shop_store_profiles_need_no_shop_specific_settings(name: str) -> None:
    profile = load_profile(str(shipped_dir() / "support/holdfast_examples/jewelry_shop/profiles" / f"{name}.yaml"))
    (entry,) = [*profile.postgres, *profile.redis]
    assert narrow_profile(profile, entry).unmet_need("postgres.patroni" if profile.postgres else "redis.sentinel") == ""
    assert (profile.own, profile.allow.data_loss) == ({}, {})


def test_a_missing_prerequisite_is_reported_per_entry(tmp_path: Path) -> None:
    profile, needed = load_profile(written(tmp_path, ORDERS + SECOND)), find("needs.postgres.patroni")
    assert needed
    lacking = {
        name: NeedsChecker(fake(), fake(), narrow_profile(profile, name)).why_unmet([needed])
        for name in ("orders", "bills")
    }
    assert lacking == {"orders": "", "bills": "the profile names no patroni"}


# ---------------------------------------------------------------- finding the primary


def _move_patroni_records(cluster: Orders, kind: str) -> None:
    """Move Patroni's records to objects of this kind, and let the Service select the primary by a label."""
    for which in ("", "-config", "-sync"):
        body = cluster.objects.pop(("endpoints", SPACE, f"orders-db{which}"))
        name, notes = f"orders-db{which or '-leader'}", body["metadata"]["annotations"]
        cluster.put(kind, {"metadata": {"name": name, "annotations": notes}}, SPACE)
    cluster.put(
        "endpoints", {"metadata": {"name": "orders-db"}, "subsets": [{"addresses": [{"ip": "10.0.0.0"}]}]}, SPACE
    )


@pytest.mark.parametrize("kind", ["configmaps", "keys of etcd"])
def test_the_leader_is_known_wherever_patroni_keeps_its_records(world: World, kind: str) -> None:  # noqa: F811
    _move_patroni_records(world.installation.cluster, kind)  # type: ignore[arg-type]
    database = world.the(PostgresStore)
    assert database.leader_record() == (NAMES[0], "10.0.0.0")
    assert database.unsettled(Deadline(1)) == []


def test_a_write_service_that_routes_to_a_replica_is_reported(world: World) -> None:  # noqa: F811
    addresses = [{"ip": f"10.0.0.{number}"} for number in range(3)]
    world.installation.cluster.records("", {"leader": NAMES[0]}, [{"addresses": addresses}])  # type: ignore[attr-defined]
    (dispute,) = world.the(PostgresStore).leadership(Deadline(1)).disputes
    assert dispute == "the address for writes leads to a replica, too: orders-db-1, orders-db-2"


# ---------------------------------------------------------------- guards against data loss


def test_async_replicas_are_healthy_but_killing_the_primary_needs_an_opt_in(world: World) -> None:  # noqa: F811
    system = world.installation
    system.cluster.records("-config", {"config": json.dumps({"ttl": 30})})  # type: ignore[attr-defined]
    system.observer.ask_sql = _asynchronous(system.observer.ask_sql)  # type: ignore[method-assign]
    database = world.the(PostgresStore)
    assert database.problems(Deadline(1)) == []
    with raises_explained(
        Refusal, headline=r"lost.*primary.*orders.*data_loss", finding="postgres-async-replicas"
    ) as refusal:
        health_checks.reject_data_loss_risk(world, database)
    assert refusal.value.exit_code == ExitCode.UNSAFE_TARGET
    allowed = system.profile.allow.model_copy(update={"data_loss": {"orders": "a test"}})
    system.profile = system.profile.model_copy(update={"allow": allowed})
    health_checks.reject_data_loss_risk(world, database)


def test_a_transient_risk_is_waited_out_but_an_unsafe_setting_is_refused(world: World) -> None:  # noqa: F811
    store = MagicMock()
    store.system.profile.may_lose_data.return_value = False
    risks_per_poll = [["the record names no member as synchronous"], [], [Final("fsync is off")]]
    store.findings.side_effect = [as_findings(risks, rules.UNSAFE_SETTING) for risks in risks_per_poll]
    health_checks.reject_data_loss_risk(world, store)
    with pytest.raises(Refusal, match="fsync is off"):
        health_checks.reject_data_loss_risk(world, store)
    assert store.findings.call_count == 3


def test_the_primary_is_not_crashed_while_failover_is_paused(world: World) -> None:  # noqa: F811
    world.installation.cluster.records("-config", {"config": json.dumps({"pause": True})})  # type: ignore[attr-defined]
    with raises_explained(Broken, headline="no fault was injected", finding="failover-paused"):
        failures.lose_primary(world, "database", PodLoss.CRASH)


def _asynchronous(ask: Any) -> Any:
    def answer(*question: Any, **options: Any) -> Any:
        response = ask(*question, **options)
        rows = [["async" if value == "sync" else value for value in row] for row in response.rows]
        return fake(columns=response.columns, rows=rows, error="", sqlstate="")

    return answer


# ---------------------------------------------------------------- identifying pods by address


def test_a_pod_is_still_identified_by_name_after_its_ip_changes() -> None:
    pods = [POD]
    traffic = Traffic(fake(), "l", "direct", members=fake(pods=lambda: pods, aliases={"announced": "db-0"}))

    def names(*addresses: str) -> list[str]:
        attempts = [Attempt("direct", seq, 0, 0, 0, "ok", answered_by=address) for seq, address in enumerate(addresses)]
        return [attempt.answered_by for attempt in traffic.with_pod_names(attempts)]

    assert names("10.0.0.1", "announced") == ["db-0", "db-0"]
    pods[:] = [replace(POD, ip="10.0.0.9")]
    assert names("10.0.0.1", "10.0.0.9", "10.0.0.7", "") == ["db-0", "db-0", "10.0.0.7", ""]


# ---------------------------------------------------------------- disks and backups


@pytest.mark.parametrize(
    ("volume", "expected"),
    [
        ({"persistentVolumeClaim": {"claimName": "data-{pod}"}}, ""),
        ({"persistentVolumeClaim": {"claimName": "old-{pod}"}}, "claim old-orders-db-1 is being removed"),
        ({"emptyDir": {}}, "database data is not on a persistent volume: orders-db-0, orders-db-1, orders-db-2"),
        ({"persistentVolumeClaim": {"claimName": "data"}}, "claim data is used by several members"),
    ],
)
def test_each_database_member_needs_a_volume_even_if_the_profile_names_none(
    world: World,  # noqa: F811
    volume: dict[str, Any],
    expected: str,
) -> None:
    system = world.installation
    for name in NAMES:
        mounts = [{"name": "data", "mountPath": "/data"}]
        body = system.cluster.objects["pods", SPACE, name]  # type: ignore[attr-defined]
        own = json.loads(json.dumps(volume).replace("{pod}", name))
        body["spec"] |= {
            "containers": [{"name": "postgres", "volumeMounts": mounts}],
            "volumes": [{"name": "data"} | own],
        }
    going = {"metadata": {"name": "old-orders-db-1", "deletionTimestamp": "2026-01-01T00:00:00Z"}}
    system.cluster.put("persistentvolumeclaims", going, SPACE)  # type: ignore[attr-defined]
    answer = fake(columns=["data_directory"], rows=[["/data/pg"]], error="", sqlstate="")
    system.observer.ask_sql = lambda *_, **__: answer  # type: ignore[method-assign]
    assert "; ".join(volumes.persist_all_data().complaints(volumes.read_claims(system))) == expected


@pytest.mark.parametrize(
    ("hours", "expected"),
    [(20, ""), (26, "the latest backup is 26 hours old"), (0, "has never succeeded"), (-1, "nightly is missing")],
)
def test_a_backup_that_is_older_than_promised_is_reported(hours: int, expected: str) -> None:
    cluster = FakeCluster()
    last = (datetime.now(UTC) - timedelta(hours=hours)).isoformat()
    status = {"lastSuccessfulTime": last} if hours else {}
    if hours >= 0:
        cluster.put("cronjobs", {"metadata": {"name": "nightly"}, "status": status}, SPACE)
    agreed = fake(backup=fake(cronjob="nightly", at_most_hours=25))
    system: Any = fake(cluster=cluster, database=fake(entry=agreed, name="database", system=fake(namespace=SPACE)))
    found = "; ".join(backup.read_latest(system).differences())
    assert expected in found
    assert bool(expected) == bool(found)


# ---------------------------------------------------------------- caches


def test_sentinels_may_report_the_master_by_ip_address() -> None:
    whole = agrees_on_one_master(2, 3)
    by_address = replace(watched(master="10.0.1.0", replica_count=3), promised_quorum=0)
    assert whole.matches(by_address), mismatch(whole, by_address)
    assert "too few Sentinels are reachable" in mismatch(whole, watched(quorum=5, quorum_ok=False))
    assert CACHE.master


def _cache(cluster: FakeCluster, answer: Any = None) -> RedisStore:
    entry = RedisSection.model_validate({"statefulset": "db", "container": "redis"})
    profile = fake(entry=lambda _: entry, allow=fake(node_agent=""), cluster=fake(namespace="shop"))
    system: Any = fake(
        cluster=cluster, platform=on_cluster(cluster), namespace="shop", run="run", secret=str, profile=profile
    )
    store = RedisStore(system, "cache")
    store.pods = lambda: [POD]  # type: ignore[method-assign]
    store.send_commands = answer  # type: ignore[method-assign]
    return store


def test_a_server_that_cannot_be_frozen_falls_back_to_client_pause() -> None:
    cluster, commands = shop(), list[Sequence[str]]()

    def answer(_: Any, argv: Sequence[str], **__: Any) -> list[Any]:
        commands.append(argv)
        if argv == ["PING"] and len(commands) < 3:  # while clients are paused
            raise ObserverError("timed out")
        return ["OK"]

    assert isinstance(_cache(cluster).freeze_fault([POD], 20), ProcessesFrozen)
    cluster.answer = lambda pod, command: ExecResult("", "process 1 is never a target", 64)
    fault = _cache(cluster, answer).freeze_fault([POD], 20)
    assert isinstance(fault, ClientsPaused)
    fault.inject(cluster.as_cluster())
    assert commands == [["CLIENT", "PAUSE", "20000", "ALL"]]
    assert fault.verify_injected(cluster.as_cluster(), 1) == "1 server is paused"
    assert fault.verify_reverted(cluster.as_cluster(), 1) == "every server responds again"
    with pytest.raises(FaultFailed, match="still responds"):
        fault.verify_injected(cluster.as_cluster(), 1)
    assert fault.places == [ContainerRef("shop", "db-0", "redis")]


ROOMY = memory.RedisMemory("redis-0", 0, "allkeys-lru", 32_000_000, 2_000_000)


@pytest.mark.parametrize(
    ("change", "expected"),
    [
        ({}, ""),
        ({"maxmemory": 0}, ""),
        ({"evicted": 3}, "keys are evicted: redis-0: 3 keys evicted, 2.0 MB of 32.0 MB used, policy allkeys-lru"),
        ({"maxmemory": 2_100_000}, "keys will soon be evicted"),
        ({"maxmemory": 2_100_000, "policy": "noeviction"}, ""),
        ({"write_error": "OOM command not allowed"}, "new keys cannot be stored: OOM command not allowed"),
    ],
)
def test_eviction_and_full_memory_are_reported(change: dict[str, Any], expected: str) -> None:
    seen = [replace(ROOMY, **change)]
    found = "; ".join(memory.evicts_no_keys().complaints(seen))
    assert expected in found
    assert bool(expected) == bool(found)


# ---------------------------------------------------------------- fault targets


@pytest.mark.parametrize(
    ("synchronous", "role", "lost", "left"),
    [
        (NAMES[2], "synchronous", NAMES[2], NAMES[1]),
        (NAMES[2], "other", NAMES[1], NAMES[2]),
        ("", "synchronous", NAMES[1], NAMES[2]),  # no replica is synchronous, so any will do
    ],
)
def test_the_replica_to_freeze_is_chosen_by_its_synchronous_role(
    synchronous: str, role: str, lost: str, left: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    pods = [replace(POD, name=name) for name in NAMES[1:]]
    incident = MagicMock()
    incident.store = fake(synchronous=lambda *_: [synchronous], followers=lambda *_: pods, freeze_fault=MagicMock())
    monkeypatch.setattr(failures, "prepare_failover", lambda *_: incident)
    failures.freeze_replica(MagicMock(), "database", role, 40)
    (frozen,), _ = incident.store.freeze_fault.call_args.args
    assert (frozen.name, incident.remaining.name) == (lost, left)


def test_a_failover_that_is_paused_is_blamed_whatever_its_lease() -> None:
    settings = failover_settings({"ttl": 20, "loop_wait": 2, "pause": True}, ClientTimeouts())
    assert settings.blame(30) == ["no member may take over: the failover is paused"]


def test_scaling_down_by_one_is_refused_if_it_would_delete_the_pvc() -> None:
    cluster = FakeCluster()
    body: dict[str, Any] = {"metadata": {"name": "sentinel"}, "spec": {"replicas": 3}}
    cluster.put("statefulsets", body, SPACE)
    fault = ScaledDown(SPACE, "statefulsets", "sentinel", ["sentinel-2"], 60, remaining_replicas=2)
    assert fault.precheck(cluster.as_cluster()) == "3 replicas"
    fault.inject(cluster.as_cluster())
    assert fault.verify_injected(cluster.as_cluster(), 1) == "sentinel has 2 replicas"
    fault.revert(cluster.as_cluster())
    assert fault.verify_reverted(cluster.as_cluster(), 1) == "sentinel is scaled back to 3 replicas"
    body["spec"]["persistentVolumeClaimRetentionPolicy"] = {"whenScaled": "Delete"}
    cluster.put("statefulsets", body, SPACE)
    with pytest.raises(Refusal, match="would delete the PVCs of the removed pods"):
        fault.precheck(cluster.as_cluster())


def test_a_generic_installation_has_no_invariant() -> None:
    assert Installation.recovery_promise_id == ""


def test_a_sentinel_is_queried_with_the_sentinel_port_and_password() -> None:
    asked: list[Any] = []
    observer = fake(ask_redis=lambda *arguments, **_: asked.append(arguments))
    entry = SentinelSection.model_validate({"statefulset": "watchers", "port": 26380, "password": "cache/watch"})
    system: Any = fake(observer=observer, secret={"cache/watch": "watch"}.get, profile=fake(entry=lambda _: entry))
    RedisStore.send_to_sentinel(fake(sentinels=Sentinels(system, "cache sentinel")), fake(ip="10.0.0.1"), ["PING"])
    assert asked == [("10.0.0.1", 26380, "watch", (["PING"],))]


def test_a_flapping_primary_label_breaks_the_promise() -> None:
    sights = cycle(
        [health_checks.Leadership("", disputes, 2, []) for disputes in ([], ["2 members are labelled primary"])]
    )
    scenario: Any = fake(suite=fake(limits=Limits(at_rest=0.5, steady=0.2)), eventually=eventually)
    with raises_explained(Broken, headline="do not agree on a single primary"):
        health_checks.require_one_primary(scenario, fake(has_primary_label=True, leadership=lambda _: next(sights)))


def test_a_replica_that_lacks_the_ledger_table_counts_as_lagging() -> None:
    def ask(host: str, *_: object) -> None:
        raise SqlError(host, 'relation "holdfast.ledger" does not exist', "42P01")

    database = fake(table="holdfast.ledger", entry=fake(min_pods=2), followers=lambda: [POD])
    system = fake(database=database, sql=fake(ask=ask, value=lambda *_: 60))
    found = replica_checks.describe_lagging_replicas(system, "ledger", fake(probe="direct", seq=1))
    assert found == [f"{POD.name} is 60 s behind because of its recovery_min_apply_delay"]


@pytest.mark.parametrize(("members", "complaints"), [(["db-1", "db-1"], 0), (["db-1", "db-2"], 1)])
def test_only_one_member_may_confirm_writes_on_a_timeline(members: list[str], complaints: int) -> None:
    confirmed = [fake(answered_by=name, timeline="02") for name in members]
    assert (
        len(split_brain.check_single_successor(fake(writes_after_takeover=list, confirmed_after=lambda: confirmed)))
        == complaints
    )


def test_a_sentinel_that_is_stuck_reconfiguring_dead_replicas_is_reported() -> None:
    stuck = watched(replica_count=5, reconfiguring=True)
    assert "has not finished its failover, and knows 5 replicas instead of 2" in mismatch(
        agrees_on_one_master(2, 3), stuck
    )
