"""`discover` on MongoDB as the charts of Bitnami and the operators of MongoDB and Percona lay it out."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from support.tests.discovery.arrangements import Json
from support.tests.discovery.parts import container, service, workload
from support.tests.discovery.trial import DiscoveryRun

ROOT = {"MONGODB_ROOT_USER": "root", "MONGODB_ROOT_PASSWORD": "secret:db/mongodb-root-password"}


def _bitnami(name: str, replicas: int, part: str = "mongodb", **env: str) -> list[Json]:
    server = container(part, "docker.io/bitnami/mongodb:8.0", [27017], (), **ROOT, **env)
    return [
        *workload(name, replicas, server, keeper="mongodb-17.0.2"),
        service(f"{name}-headless", name, 27017, headless=True),
    ]


def _client(name: str, uri: str) -> list[Json]:
    return workload(name, 1, container(name, name, URI=uri), kind="Deployment")


def _codes(found: DiscoveryRun) -> list[str]:
    return [
        risk.rule.code
        for component in found.discovery.components
        if component.section == "mongodb"
        for risk in component.findings
    ]


def _entries(found: DiscoveryRun) -> Json:
    entries: Json = yaml.safe_load(found.discovery.profile())["mongodb"]
    return entries


def test_two_members_and_an_arbiter(tmp_path: Path) -> None:
    found = DiscoveryRun([*_bitnami("db", 2), *_bitnami("db-arbiter", 1, "mongodb-arbiter")], tmp_path)
    entry = _entries(found)["db"]
    assert (entry["replicas"], entry["service"], entry["arbiter"]) == (2, "db-headless", {"statefulset": "db-arbiter"})
    assert entry["account"] == {"secret": "db/mongodb-root-password", "user": "root"}
    assert _codes(found) == ["mongodb-writes-need-every-member"]
    assert not found.discovery.components[0].findings[0].changes[0].copy, (
        "no value of the chart removes the arbiter's vote"
    )
    assert not found.discovery.unrecognised


@pytest.mark.parametrize(
    ("members", "arbiters", "codes"),
    [(1, 0, ["no-failover"]), (2, 0, ["mongodb-no-election"]), (3, 0, []), (4, 1, [])],
)
def test_which_topologies_survive_the_loss_of_a_member(
    tmp_path: Path, members: int, arbiters: int, codes: list[str]
) -> None:
    assert _codes(DiscoveryRun([*_bitnami("db", members), *_bitnami("db-arbiter", arbiters)], tmp_path)) == codes


def test_each_set_gets_its_own_hidden_member_and_arbiter(tmp_path: Path) -> None:
    sizes = {"a-hidden": 1, "a": 3, "b": 2, "b-arbiter": 1}
    tls = {"MONGODB_EXTRA_FLAGS": "--tlsMode=requireTLS"}
    entries = _entries(
        DiscoveryRun([body for name, size in sizes.items() for body in _bitnami(name, size, **tls)], tmp_path)
    )
    assert {name: (entry["statefulset"], entry["replicas"], "arbiter" in entry) for name, entry in entries.items()} == {
        "a": (["a", "a-hidden"], 4, False),
        "b": ("b", 2, True),
    }
    assert (entries["a"]["service"], entries["a"]["tls"]) == ("a-headless", True)


@pytest.mark.parametrize(
    ("query", "concern", "codes"),
    [
        ("w=1", {"w": 1}, ["mongodb-weak-write-concern"]),
        ("w=0&journal=false", {"w": 1, "j": False}, ["mongodb-weak-write-concern"]),
        ("w=majority&replicaSet=rs0", {"w": "majority"}, []),
        ("replicaSet=rs0", None, []),
        ("", None, []),
    ],
)
def test_the_weakest_write_concern_of_its_applications(
    tmp_path: Path, query: str, concern: Json | None, codes: list[str]
) -> None:
    clients = [
        *_client("careful", "mongodb://db-headless/shop?w=majority"),
        *_client("shop", f"mongodb://app:hunter2@db-0.db-headless:27017,db-1.db-headless:27017/shop?{query}"),
        *_client("stranger", "mongodb://elsewhere/shop?w=1&journal=false"),
    ]
    found = DiscoveryRun([*_bitnami("db", 3), *clients], tmp_path)
    assert (_entries(found)["db"].get("write_concern"), _codes(found)) == (concern, codes)
    assert "hunter2" not in found.output + found.discovery.profile()


def test_the_community_operator(tmp_path: Path) -> None:
    pod = (
        container("mongodb-agent", "mongodb/mongodb-agent"),
        container("mongod", "mongodb/mongodb-community-server", args=["exec mongod -f /data/automation-mongod.conf"]),
    )
    sets = [workload(name, size, *pod, keeper="MongoDBCommunity/db") for name, size in (("db", 2), ("db-arb", 1))]
    found = DiscoveryRun([*sets[0], *sets[1], service("db-svc", "db", 27017, headless=True)], tmp_path)
    entry = _entries(found)["db"]
    assert (entry["container"], entry["service"]) == ("mongod", "db-svc")
    assert entry["arbiter"] == {"statefulset": "db-arb", "container": "mongod"}
    assert "an account: none was found in the pods' environment variables" in found.output
    assert "look at `spec.members`, `spec.arbiters`" in found.output


def test_perconas_operator_and_its_shards(tmp_path: Path) -> None:
    def members(name: str, *args: str) -> list[Json]:
        server = container("mongod", "percona/percona-server-mongodb", [27017], ["--auth", *args])
        server["envFrom"] = [{"secretRef": {"name": "internal-db-users"}}]
        return [*workload(name, 3, server, keeper="PerconaServerMongoDB/db"), service(name, name, 27017, headless=True)]

    keys = dict.fromkeys(("MONGODB_DATABASE_ADMIN_USER", "MONGODB_DATABASE_ADMIN_PASSWORD"), "made-up")
    users = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "internal-db-users"}, "stringData": keys}
    router = workload("big-mongos", 2, container("mongos", "percona/percona-server-mongodb", [27017]))
    found = DiscoveryRun([users, *members("db-rs0"), *members("big-rs0", "--shardsvr"), *router], tmp_path)
    assert {name: entry["account"] for name, entry in _entries(found).items()} == {
        "db-rs0": {
            "secret": "internal-db-users/MONGODB_DATABASE_ADMIN_PASSWORD",
            "user_from": "internal-db-users/MONGODB_DATABASE_ADMIN_USER",
        }
    }
    assert found.output.count("a part of a sharded MongoDB") == 2


def test_a_server_without_password_or_journal(tmp_path: Path) -> None:
    server = container("db", "mongo:5", [27017], ["--nojournal"])
    found = DiscoveryRun([*workload("db", 1, server), service("db", "db", 27017)], tmp_path)
    assert "account" not in _entries(found)["db"]
    assert _codes(found) == ["no-failover", "mongodb-no-journal"]
