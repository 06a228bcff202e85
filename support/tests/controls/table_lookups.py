"""Controls of what can be said of many things: who leads, what is as agreed, and who was answered in time."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta
from functools import partial
from typing import Any
from unittest.mock import MagicMock

from holdfast.checks.autoscaler.autoscaler import HpaRules
from holdfast.checks.network_policies import ConnectionAttempts
from holdfast.checks.web.request_logs import CustomerRequests
from holdfast.checks.workloads.readiness import InternalAddresses
from holdfast.findings import rules
from holdfast.findings.finding import as_findings
from holdfast.stores.common.external.store import Identity, OutsideStore
from holdfast.stores.common.health_checks import InspectedPrimary
from holdfast.stores.postgres.backup import LatestBackup
from holdfast.stores.postgres.kind import PostgresStore
from holdfast.stores.postgres.slots import WalRetention
from holdfast.stores.postgres.tables import TableCheck
from holdfast.stores.postgres.view import ClusterView
from holdfast.stores.redis.external import ExternalRedis
from holdfast.stores.redis.kind import RedisStore
from holdfast.stores.redis.memory import RedisMemory
from holdfast.stores.redis.view import CacheView, agrees_on_one_master
from holdfast_examples.jewelry_shop.tests.test_shop_matchers import OK as ANSWER
from support.tests.checks.test_autoscaler import STRICTER, VIEW, aiming_also_at
from support.tests.checks.test_configuration import KEPT, LONG, kept
from support.tests.checks.test_monitoring import pages
from support.tests.checks.test_network_policies import OK, SILENT, WATCHER, attempt
from support.tests.checks.test_quota_and_volumes import budget_of, seen_quota
from support.tests.checks.test_views import ADDRESS, CACHE, DATABASE, replication, server, watched, with_member
from support.tests.controls.control import Control, fake, looked_at, thing
from support.tests.fakes.shop_profile import SHOP

_ENTRY = fake(min_pods=3, failover=True, copies=True, sentinel=True, client_service="")
_WITH_PODS = fake(has_pods=True)
_SERVERS: dict[str, Any] = {"entry": _ENTRY, "roles_affect_health": True, "_expected_sentinels": 3}


def _database(view: ClusterView) -> InspectedPrimary:
    store: Any = fake(view=lambda _: view, _find_data_loss_risks=lambda _leader, _replicas, known: known, **_SERVERS)
    asked = {name: partial(getattr(PostgresStore, name), store) for name in ("leadership", "unsettled", "risks")}
    return _assessed(has_primary_label=PostgresStore.has_primary_label, **asked)


def _assessed(risks: Any, **has: Any) -> InspectedPrimary:
    system = fake(parts=fake(state=lambda _: fake(findings=list)), profile=SHOP)

    def findings(deadline: Any, _: Any = None) -> Any:
        return as_findings(risks(deadline), rules.UNSAFE_SETTING)

    return InspectedPrimary(fake(name="store", entry=_WITH_PODS, system=system, findings=findings, risks=risks, **has))


def _cache(view: CacheView) -> InspectedPrimary:
    store: Any = fake(
        view=lambda: view, healthy_matcher=lambda: agrees_on_one_master(2, 3), _write_services={}, **_SERVERS
    )
    store.disputes = partial(RedisStore.disputes, store)
    asked = {name: partial(getattr(RedisStore, name), store) for name in ("leadership", "unsettled")}
    return InspectedPrimary(fake(entry=_WITH_PODS, has_primary_label=RedisStore.has_primary_label, **asked))


def _kept(*places: bool) -> InspectedPrimary:
    """Return the assessment of a cache with one server per argument, which says whether it persists its data."""
    return _assessed(lambda _: [f"redis-{number} keeps nothing" for number, kept in enumerate(places) if not kept])


def _rented(state: str) -> InspectedPrimary:
    """A cache outside the cluster with one replica, and no append-only file."""
    facts = {"connected_slaves": "1", "slave0": f"ip=a,state={state}", "aof_enabled": "0"}
    return _assessed(partial(ExternalRedis.risks, fake(address="cache", _read_primary_info=lambda *_: facts)))


def _addressed(*primaries: bool) -> InspectedPrimary:
    """A database outside the cluster, at whose address such servers answer in turn."""
    found = [Identity(f"db-{number}", primary) for number, primary in enumerate(primaries)]
    store = MagicMock(spec=OutsideStore, entry=SHOP.postgres["database"], address="db")
    store.check_routing = partial(OutsideStore._routing_problems, store, found)
    return InspectedPrimary(store)


def _behind(trouble: str) -> InternalAddresses:
    return InternalAddresses([ADDRESS], lambda _: [trouble] if trouble else [])


_AGREED = budget_of(seen_quota())
_STRICTER = {"spec": {"limits": [{"type": "Container", "max": {"memory": "512Mi"}}]}}
_RULES = HpaRules(VIEW, SHOP)
_ROOMY = RedisMemory("redis-0", 0, "allkeys-lru", 32_000_000, 2_000_000)
_BACKUP = LatestBackup("nightly", timedelta(hours=24), timedelta(hours=25))
_KEPT_WAL = WalRetention([("db_1", False)], limit=512, wal_keep_size=128, volume=1024)
_NEEDED = [attempt(OK), attempt(OK, caller=WATCHER, part="cache sentinel")]
_TWO_MASTERS = replace(CACHE, servers=[server(0, "master"), server(1, "master"), server(2, "slave")])
_NO_COPY_WAITED_FOR = replace(DATABASE, replication=replication(sync_state="async"))

CONTROLS: dict[str, Control] = {
    "leader of the database": thing(_database(DATABASE), _database(with_member(2, in_recovery=False))),
    "leader of the cache": thing(_cache(CACHE), _cache(_TWO_MASTERS)),
    "copies that follow the database's leader": thing(_database(DATABASE), _database(_NO_COPY_WAITED_FOR)),
    "copies that follow the cache's leader": thing(_cache(CACHE), _cache(watched(replica_count=0))),
    "number of copies": thing(_cache(CACHE), _cache(replace(CACHE, servers=CACHE.servers[:2]))),
    "other members of a database": thing(_database(DATABASE), _database(with_member(2, receiver=""))),
    "other servers of a cache": thing(_cache(CACHE), _cache(watched(other_sentinel_count=1))),
    "settings of a database that copies": thing(_database(DATABASE), _database(_NO_COPY_WAITED_FOR)),
    "disks of a cache": thing(_kept(True, True), _kept(True, False)),
    "second place of a cache": thing(_rented("online"), _rented("wait_bgsave")),
    "address of a database": thing(_addressed(True), _addressed(True, False)),
    "copies of a new write": looked_at(
        "replica_checks.describe_lagging_replicas",
        [],
        ["db-2 is 60 s behind, as it is set"],
        **{"replica_checks.newest_write": None},
    ),
    "memory of a cache": looked_at("memory.read_memory", [_ROOMY], [replace(_ROOMY, evicted=1)]),
    "changes kept for a copy": looked_at("slots.read_wal_retention", _KEPT_WAL, replace(_KEPT_WAL, limit=-1)),
    "latest backup": thing(_BACKUP, replace(_BACKUP, age=timedelta(hours=26))),
    "age of the backup": looked_at("backup.read_latest", _BACKUP, replace(_BACKUP, age=timedelta(hours=26))),
    "required tables": looked_at("tables.check_required_tables", TableCheck([], 0), TableCheck(["no table a"], 0)),
    "resource limits": thing(_AGREED, budget_of(seen_quota(pods="31"))),
    "second rule of sizes": thing(_AGREED, replace(_AGREED, ranges=[_STRICTER, *_AGREED.ranges])),
    "rules for growth": thing(_RULES, replace(_RULES, view=replace(VIEW, maximum=6))),
    "further rules for growth": thing(_RULES, replace(_RULES, view=aiming_also_at(STRICTER))),
    "settings and passwords": thing(KEPT, kept(secrets={"redis-secrets": {"password": "changeme"}})),
    "length of a key": thing(KEPT, kept(secrets={"app-secrets": {"DJANGO_SECRET_KEY": LONG[:49]}})),
    "answers to the parts": thing(
        ConnectionAttempts(_NEEDED), ConnectionAttempts([*_NEEDED, attempt(SILENT, "no answer in time")])
    ),
    "speed of the answers to the parts": thing(
        ConnectionAttempts(_NEEDED), ConnectionAttempts([*_NEEDED, attempt(OK, seconds=3.1)])
    ),
    "answers behind addresses": thing(_behind(""), _behind("does not answer")),
    "answers at the entrance": thing(
        CustomerRequests([ANSWER]), CustomerRequests([ANSWER, replace(ANSWER, status=302)])
    ),
    "speed of the answers to customers": thing(
        CustomerRequests([ANSWER]), CustomerRequests([replace(ANSWER, seconds=3.1)])
    ),
    "speed of the status pages": thing(pages(), pages(seconds=3.1)),
}
