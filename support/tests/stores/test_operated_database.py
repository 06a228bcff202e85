"""A PostgreSQL under CloudNativePG: its primary and replicas, its failover times, and switchovers."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.waiting import Deadline
from holdfast.observer.clients.sql import Row
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.platform.installation import ClientTimeouts
from holdfast.scenario.world import World
from holdfast.stores.postgres import budgets
from holdfast.stores.postgres.kind import PostgresStore
from holdfast.stores.postgres.leadership import HistoryEntry
from holdfast.stores.postgres.view import find_sync_problems
from support.tests.controls.control import fake
from support.tests.fakes.faults_fakes import FakeCluster, node_object, ready_pod
from support.tests.profiles.test_settings import written
from support.tests.stores.test_one_database import SPACE, build_world

PROFILE = """
promises: [postgres]
cluster: {namespace: databases}
postgres:
  orders:
    cnpg: {cluster: orders}
    replicas: 3
    service: orders-rw
    account: {secret: orders-app/password, user: app, database: app}
"""
NAMES = [f"orders-{number}" for number in (1, 2, 3)]
CHECK = {"periodSeconds": 10, "failureThreshold": 3, "timeoutSeconds": 5}  # as the operator sets it


class Operated(FakeCluster):
    """Three members, the first of which leads; whoever is asked for takes over at once."""

    def __init__(self) -> None:
        super().__init__()
        self.put("namespaces", {"metadata": {"name": "kube-system"}})
        self.put("namespaces", {"metadata": {"name": SPACE, "labels": {"holdfast.dev/faults": "allowed"}}})
        self.put("nodes", node_object("one", control_plane=True))
        self.put("secrets", {"metadata": {"name": "orders-app"}, "data": {"password": "aGlkZGVu"}}, SPACE)
        spec = {"instances": 3, "postgresql": {"synchronous": {"method": "any", "number": 1}}}
        self.put("clusters", {"metadata": {"name": "orders"}, "spec": spec}, SPACE)
        for number, name in enumerate(NAMES):
            pod = ready_pod(name, owner="Cluster")
            pod["metadata"]["ownerReferences"][0]["name"] = "orders"
            pod["metadata"]["labels"] = {"cnpg.io/cluster": "orders", "cnpg.io/podRole": "instance"}
            pod["status"]["podIP"] = f"10.0.0.{number}"
            pod["spec"] = {"nodeName": "one", "containers": [{"name": "postgres", "readinessProbe": CHECK}]}
            self.put("pods", pod, SPACE)
        self.lead(0, 1)

    def lead(self, leader: int, timeline: int) -> None:
        """This member leads."""
        status = {"currentPrimary": NAMES[leader], "targetPrimary": NAMES[leader], "timelineID": timeline}
        self.objects["clusters", SPACE, "orders"]["status"] = {**status, "currentPrimaryTimestamp": "2026-01-01"}
        for number, name in enumerate(NAMES):
            role = "primary" if number == leader else "replica"
            self.objects["pods", SPACE, name]["metadata"]["labels"]["cnpg.io/instanceRole"] = role
        behind = [{"addresses": [{"ip": f"10.0.0.{leader}"}]}]
        self.put("endpoints", {"metadata": {"name": "orders-rw"}, "subsets": behind}, SPACE)

    def patch(self, kind: str, name: str, body: Any, namespace: str | None = None, **how: Any) -> Any:
        answer = super().patch(kind, name, body, namespace, **how)
        if kind == "clusters" and how.get("subresource") == "status":
            self.lead(NAMES.index(body["status"]["targetPrimary"]), 2)
        return answer

    def ask_sql(self, host: str, *question: Any, **_: Any) -> Any:
        """One member's view of itself, or the leader's of its followers."""
        status = self.objects["clusters", SPACE, "orders"]["status"]
        leader, rows = NAMES.index(status["currentPrimary"]), list[Row]()
        if "AS follows" in question[4]:
            follows = host != f"10.0.0.{leader}"
            rows = [{"follows": follows, "receiver": "streaming" * follows, "timeline": status["timelineID"]}]
        elif "pg_stat_replication" in question[4]:
            copies = [name for number, name in enumerate(NAMES) if number != leader]
            rows = [{"name": name, "state": "streaming", "sync_state": "quorum", "lag": 0} for name in copies]
        columns = list(rows[0]) if rows else []
        return fake(columns=columns, rows=[list(row.values()) for row in rows], error="", sqlstate="")


@pytest.fixture
def world(tmp_path: Path) -> World:
    """A scenario over that database."""
    cluster = Operated()
    return build_world(cluster, cluster, written(tmp_path, PROFILE))


def test_status_labels_and_members_agree_on_the_primary(world: World) -> None:
    database = world.the(PostgresStore)
    seen = database.leadership(Deadline(1))
    assert (seen.disputes, seen.copies, seen.gaps) == ([], 2, [])
    assert (database.problems(Deadline(1)), database.risks(Deadline(1))) == ([], [])
    assert database.synchronous_replicas_csv() == "orders-2,orders-3"


def test_asynchronous_replicas_are_blamed_on_the_operator_s_own_setting(world: World) -> None:
    cluster: Any = world.installation.cluster
    del cluster.objects["clusters", SPACE, "orders"]["spec"]["postgresql"]
    (problem,) = find_sync_problems(replace(world.the(PostgresStore).view(Deadline(1)), replication=[]))
    assert problem.endswith("no synchronous replica (spec.postgresql.synchronous is false)")


def test_an_unfinished_switchover_is_reported_as_a_disagreement(world: World) -> None:
    cluster: Any = world.installation.cluster
    cluster.objects["clusters", SPACE, "orders"]["status"]["targetPrimary"] = "orders-2"
    (dispute,) = world.the(PostgresStore).leadership(Deadline(1)).disputes
    assert dispute == "the leader record names orders-1, then orders-2, but writes go to orders-1"


def test_a_switchover_is_requested_like_cnpg_promote(world: World) -> None:
    database, ready = world.the(PostgresStore), injector(world)
    before = database.leading_pod()
    ready.inject_once(database.manager.handover(before, "orders-3", awaited=True), [before])
    ready.stable_period_s = 0.0
    assert database.leading_pod().name == "orders-3"
    ended, _, *rest = map(str, database.history()[0])
    assert (int(ended), HistoryEntry(True, *rest).describe_missing()) == (1, [])
    ready.require_full_recovery(1)


def test_a_hung_primary_is_detected_later_than_one_that_exited(world: World) -> None:
    database = world.the(PostgresStore)
    settings = database.manager.timing(database.settings(), ClientTimeouts())
    assert settings.restart().seconds < 30 < settings.takeover().seconds  # seconds that are promised
    assert "failed readiness probes 35 s" in str(settings.blame(30)[0])


@pytest.mark.parametrize("note", [{"cnpg.io/reconciliationLoop": "disabled"}, {"cnpg.io/fencedInstances": '["*"]'}])
def test_a_paused_operator_is_reported(world: World, note: dict[str, str]) -> None:
    cluster: Any = world.installation.cluster
    cluster.objects["clusters", SPACE, "orders"]["metadata"]["annotations"] = note
    database = world.the(PostgresStore)
    assert database.manager.timing(database.settings(), ClientTimeouts()).blame(30) == [
        "no member may take over: the failover is paused"
    ]


def test_a_long_retry_interval_explains_a_slow_switchover() -> None:
    assert "the largest part is wal_retrieve_retry_interval 5 s" in str(
        budgets.planned_switchover(5).describe_excess(5)
    )
    assert budgets.planned_switchover(0.5).describe_excess(5) == ""
