"""`discover` proposes no write endpoint that leads to replicas, to another store or to no store at all."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from support.tests.discovery.controllers import manifests
from support.tests.discovery.test_ways import POD, running, service
from support.tests.discovery.trial import DiscoveryRun

MEMBERS = "    server a 192.0.2.1:5432 check\n    server b 192.0.2.2:5432 check"


def named(documents: list[Any], folder: Path) -> dict[str, list[str]]:
    return {
        name: [endpoint.word for endpoint in store.write_endpoints]
        for name, store in DiscoveryRun(documents, folder).profile.stores.items()
    }


def single(name: str, image: str = "redis", port: int = 6379) -> list[Any]:
    server = running(name, {"image": image, "ports": [{"containerPort": port}]}, "StatefulSet", 1)
    return [server, service(name, {"app": name}, port)]


def haproxy(files: dict[str, str], *ports: Any) -> list[Any]:
    mounts = {"image": "haproxy", "volumeMounts": [{"name": "conf", "mountPath": "/etc/haproxy"}]}
    return [
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "lb"}, "data": files},
        running("lb", mounts, volumes=[{"name": "conf", "configMap": {"name": "lb"}}]),
        service("lb", {"app": "lb"}, *ports),
    ]


def pooler(name: str, **variables: str) -> list[Any]:
    container = {"image": "pgbouncer", "env": [{"name": key, "value": value} for key, value in variables.items()]}
    return [running(name, container), service(name, {"app": name}, 5432)]


def test_a_script_beside_haproxys_configuration_is_no_part_of_it(tmp_path: Path) -> None:
    files = {
        "haproxy.cfg": "listen way\n  bind :6379\n  server a cache:6379\nfrontend metrics\n  bind :9101\n",
        "stop.sh": "redis-cli info | grep -c role:master",
    }
    assert named([*single("cache"), *haproxy(files, 6379, 9101)], tmp_path) == {"cache": ["lb", "cache"]}


def test_each_port_of_a_shared_haproxy_belongs_to_the_store_behind_it(tmp_path: Path) -> None:
    behind = {7001: "carts", 7002: "jobs", 7003: "jobs.billing.svc"}
    text = "".join(f"listen p{port}\n  bind :{port}\n  server a {host}:6379\n" for port, host in behind.items())
    documents = [*single("carts"), *single("jobs"), *haproxy({"haproxy.cfg": text}, *behind)]
    assert named(documents, tmp_path) == {"carts": ["lb:7001", "carts"], "jobs": ["lb:7002", "jobs"]}


@pytest.mark.parametrize("address", ['"cache.$NS.svc:6379"', '"cache.${NS}.svc":6379'])
@pytest.mark.parametrize(
    ("variable", "ours"),
    [
        ({"valueFrom": {"fieldRef": {"fieldPath": "metadata.namespace"}}}, True),
        ({"value": "billing"}, False),
        ({"valueFrom": {"secretKeyRef": {"name": "lb", "key": "namespace"}}}, False),
    ],
)
def test_a_variable_in_haproxys_server_address(address: str, variable: Any, ours: bool, tmp_path: Path) -> None:
    more = haproxy({"haproxy.cfg": f"listen way\n  bind :6379\n  server a {address}\n"}, 6379)
    more[1]["spec"]["template"]["spec"]["containers"][0]["env"] = [{"name": "NS", **variable}]
    assert named([*single("cache"), *more], tmp_path) == {"cache": ["lb"] * ours + ["cache"]}


@pytest.mark.parametrize(
    ("lines", "writes"),
    [
        (MEMBERS, False),
        (f"option pgsql-check user haproxy\n{MEMBERS}", False),
        (f"option httpchk GET /health\n{MEMBERS}", False),
        (f"option httpchk\n{MEMBERS}", True),
        (f"{MEMBERS} backup", True),
    ],
)
def test_haproxy_that_spreads_over_all_members(lines: str, writes: bool, tmp_path: Path) -> None:
    more = haproxy({"haproxy.cfg": f"listen db\n  bind :5000\n  {lines}\n"}, 5000)
    (ways,) = named([*manifests("postgres-statefulset-per-member"), *more], tmp_path).values()
    assert ways == ["lb:5000"] * writes + ["hippo-ha"]


@pytest.mark.parametrize("host", ["prod.cache.example.org", "cache.billing", "cache.billing.svc.cluster.local"])
def test_a_tunnel_to_a_store_elsewhere(host: str, tmp_path: Path) -> None:
    tunnel = running("tunnel", {"image": "socat", "args": ["TCP-LISTEN:6379,fork", f"TCP:{host}:6379"]})
    assert named([*single("cache"), tunnel, service("tunnel", {"app": "tunnel"}, 6379)], tmp_path) == {
        "cache": ["cache"]
    }


@pytest.mark.parametrize(
    ("name", "variables", "writes"),
    [
        ("bouncer", {"DB_HOST": "pg-rw", "STATSD_HOST": "agent.monitoring"}, True),
        ("bouncer", {"STATSD_HOST": "agent.monitoring"}, True),
        ("bouncer", {"DB_HOST": "orders.db.example.org"}, False),
        ("bouncer", {"DATABASES": "app = host=pg-ro port=5432"}, False),
        ("pg-ro-pooler", {}, False),
        ("pg-read-write-pooler", {}, True),
    ],
)
def test_a_second_pooler(name: str, variables: dict[str, str], writes: bool, tmp_path: Path) -> None:
    (ways,) = named([*manifests("cnpg-pooler"), *pooler(name, **variables)], tmp_path).values()
    assert set(ways) == {"pg-pooler", "pg-rw", *[name] * writes}


def test_a_service_that_also_selects_another_store(tmp_path: Path) -> None:
    documents = [*single("carts"), *single("jobs"), service("redis", {"kind": "redis"}, 6379)]
    for body in (documents[0], documents[2]):
        body["spec"]["template"]["metadata"]["labels"]["kind"] = "redis"
    assert named(documents, tmp_path) == {"carts": ["carts"], "jobs": ["jobs"]}


@pytest.mark.parametrize(("name", "pod"), [("reports", "rfr-rf-1"), ("rfr-rf-0-debug", "rfr-rf-0")])
def test_a_per_member_service_is_not_an_endpoint_if_the_primary_can_move(name: str, pod: str, tmp_path: Path) -> None:
    documents = [body for body in manifests("redis-spotahome") if body["metadata"]["name"] != "rfrm-rf"]
    assert list(named([*documents, service(name, {POD: pod}, 6379)], tmp_path).values()) == [["Sentinels"]]
