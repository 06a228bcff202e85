"""A profile with only a PostgreSQL works end to end: health checks, a fault and the recovery."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import Refusal, Unknown
from holdfast.base.limits import Limits
from holdfast.base.waiting import Deadline
from holdfast.faults.base import FaultRunner
from holdfast.faults.guards import Guards
from holdfast.observer.clients.sql import Row
from holdfast.profiles import load_profile
from holdfast.profiles.live import complete_from_cluster
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import World
from holdfast.stores.postgres.kind import PostgresStore
from holdfast.stores.redis.kind import RedisStore
from support.tests.controls.control import fake
from support.tests.explained import raises_explained
from support.tests.fakes.faults_fakes import FakeCluster, node_object, ready_pod
from support.tests.fakes.platforms import on_cluster
from support.tests.profiles.test_settings import ORDERS, written

SPACE, NAMES = "databases", [f"orders-db-{number}" for number in range(3)]


class Orders(FakeCluster):
    """A fake cluster with three database pods, of which the first is the primary.

    A deleted pod is replaced at once.
    """

    def __init__(self) -> None:
        super().__init__()
        self.put("namespaces", {"metadata": {"name": "kube-system"}})
        self.put("namespaces", {"metadata": {"name": SPACE, "labels": {"holdfast.dev/faults": "allowed"}}})
        self.put("nodes", node_object("one", control_plane=True))
        spec = {"replicas": 3, "selector": {"matchLabels": {"app": "orders"}}}
        template = {"template": {"spec": {"containers": [{"name": "postgres"}]}}}
        stateful = {"metadata": {"name": "orders-db"}, "spec": spec | template, "status": {"readyReplicas": 3}}
        self.put("statefulsets", stateful, SPACE)
        for number, name in enumerate(NAMES):
            pod = ready_pod(name)
            pod["metadata"]["ownerReferences"][0]["name"] = "orders-db"
            pod["metadata"]["labels"] = {"app": "orders", "role": "replica" if number else "primary"}
            pod["status"]["podIP"], pod["spec"] = f"10.0.0.{number}", {"nodeName": "one", "containers": []}
            self.put("pods", pod, SPACE)
        self.put("secrets", {"metadata": {"name": "orders-db-credentials"}, "data": {"password": "aGlkZGVu"}}, SPACE)
        self.records("", {"leader": NAMES[0]}, [{"addresses": [{"ip": "10.0.0.0"}]}])
        self.records("-config", {"config": json.dumps({"ttl": 30, "synchronous_mode": True})})
        self.records("-sync", {"sync_standby": NAMES[1]})

    def records(self, suffix: str, annotations: dict[str, str], subsets: Any = ()) -> None:
        """Store Patroni's Endpoints object `orders-db<suffix>`."""
        body = {"metadata": {"name": f"orders-db{suffix}", "annotations": annotations}, "subsets": list(subsets)}
        self.put("endpoints", body, SPACE)

    def delete(self, kind: str, name: str, namespace: str | None = None, *, grace: int | None = None) -> None:
        body = self.get(kind, name, namespace)
        super().delete(kind, name, namespace, grace=grace)
        if kind == "pods":
            del body["metadata"]["uid"]
            self.put(kind, body, namespace)


class Members:
    """A fake observer that responds like Patroni and PostgreSQL. The replica named by `apart` does not stream."""

    apart = ""

    def ask_http(self, url: str, **_: Any) -> Any:
        """Return Patroni's list of members."""
        members = [{"name": name, "role": "replica" if index else "leader"} for index, name in enumerate(NAMES)]
        return fake(status=200, text=json.dumps({"members": members}), headers={}, duration=0.0, error="")

    def ask_sql(self, host: str, *arguments: Any, **_: Any) -> Any:
        """Return a member's own state, or the primary's pg_stat_replication."""
        rows: list[Row] = []
        if "AS follows" in arguments[4]:
            rows = [{"follows": host != "10.0.0.0", "receiver": "streaming", "timeline": 1}]
        elif "pg_stat_replication" in arguments[4]:
            states = {NAMES[1]: "sync", NAMES[2]: "async"}
            rows = [
                {"name": name, "state": "streaming", "sync_state": state, "lag": 0}
                for name, state in states.items()
                if name != self.apart
            ]
        columns = list(rows[0]) if rows else []
        return fake(columns=columns, rows=[list(row.values()) for row in rows], error="", sqlstate="")


@pytest.fixture
def world(tmp_path: Path) -> World:
    """A World with the fake `orders` database."""
    return build_world(Orders(), Members(), written(tmp_path, ORDERS))


def build_world(cluster: FakeCluster, members: Any, profile: str) -> World:
    """Return a World for a profile file on a fake cluster, with `members` as its observer."""
    runner = FaultRunner(cluster.as_cluster(), Guards(cluster.as_cluster(), "run"), "run")
    suite: Any = fake(
        profile=complete_from_cluster(load_profile(profile), cluster.as_cluster()),
        cluster=cluster,
        platform=on_cluster(cluster),
        run="run",
        limits=Limits(at_rest=0.3),
        observer=lambda: members,
        faults=lambda: fake(runner=runner),
        check_lease=lambda: None,
    )
    new_world = World(suite, "orders")
    new_world.installation = Installation(new_world)
    return new_world


def test_the_database_must_be_healthy_again_after_losing_its_primary(world: World) -> None:
    database, ready = world.the(PostgresStore, "orders"), injector(world)
    before = database.leading_pod()
    ready.inject_once(database.lost(before), [before])
    ready.stable_period_s = 0.0
    assert database.leading_pod().uid != before.uid
    ready.require_full_recovery(1)
    assert world.invariants == {}, "the promise of a shop"


def test_a_replica_that_does_not_stream_is_reported_and_prevents_a_fault(world: World) -> None:
    world.installation.observer.apart = NAMES[2]  # type: ignore[attr-defined]
    wrong = "orders-db-2 does not stream from orders-db-0"
    assert [text for component in world.components for text in component.problems(Deadline(1))] == [wrong]
    with pytest.raises(Refusal, match=f'"orders" is not stable.*{wrong}'):
        injector(world)


def test_a_primary_that_misses_one_query_is_not_assumed_safe(world: World) -> None:
    database, members = world.the(PostgresStore), world.installation.observer
    assert database.unsettled(Deadline(1)) == []
    answer = members.ask_sql

    def forgetful(host: str, *question: Any, **more: Any) -> Any:
        missed = host == "10.0.0.0" and "AS follows" in question[4]
        return fake(error="time is over", sqlstate="") if missed else answer(host, *question, **more)

    members.ask_sql = forgetful  # type: ignore[method-assign,assignment]
    with raises_explained(Unknown, headline="orders cannot be read from a primary"):
        database.risks(Deadline(1))


def test_the_error_for_an_unknown_component_lists_the_existing_ones(world: World) -> None:
    assert world.the(PostgresStore) is world.installation.database
    with raises_explained(Unknown, headline='no PostgresStore "oven".*orders'):
        world.the(PostgresStore, "oven")
    with raises_explained(Unknown, headline="names no Redis"):
        world.the(RedisStore)


def test_the_database_must_be_named_if_there_are_several(world: World) -> None:
    database = world.the(PostgresStore)
    bills = PostgresStore(world.installation, "orders")
    bills.name = "bills"
    world.installation.components = [database, bills]
    with raises_explained(Unknown, headline="more than one PostgresStore.*orders, bills"):
        world.the(PostgresStore)
    assert world.the(PostgresStore, "bills") is bills
