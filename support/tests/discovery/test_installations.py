"""Each manifest in installations/ is discovered as its header describes."""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from pathlib import Path

import pytest

from holdfast.base.errors import ExitCode
from support.tests.discovery.controllers import manifests, names
from support.tests.discovery.trial import DiscoveryRun

Try = Callable[[str], DiscoveryRun]


@pytest.fixture
def tried(tmp_path: Path) -> Try:
    return lambda name: DiscoveryRun(manifests(name), tmp_path)


@pytest.mark.parametrize("name", names())
def test_the_check_accepts_what_discover_wrote(tried: Try, name: str) -> None:
    found = tried(name)
    assert (found.checked.differences, found.checked.refusals, found.api.mutating) == ([], [], [])
    assert found.checked.matching_entries == list(found.profile.entries)
    assert found.checked.exit_code == (ExitCode.NOTHING_RUN if name == "not-websites" else ExitCode.OK)


@pytest.mark.parametrize(
    ("name", "sites"),
    [
        ("argo-rollout", [("https://shop.example.org", "/", ["shop"])]),
        ("httproute", [("http://shop.example.org", "/start", ["shop"])]),
        ("ingress-path-prefix", [("https://apps.example.org", "/shop", ["shop"])]),
        (
            "ingress-two-backends",
            [("https://hub.example.org", "/", ["portal"]), ("https://hub.example.org", "/api/", ["core"])],
        ),
        ("not-websites", []),
        ("one-service-several-deployments", [("http://reviews:9080", "/", ["reviews"])]),
        ("openshift-route", [("https://shop.example.org", "/", ["shop"])]),
        ("redis-ha-announce", []),
        ("redis-sentinel-sidecar", []),
        ("traefik-ingressroute", [("https://shop.example.org", "/", ["shop"])]),
        ("website-in-statefulset", [("https://login.example.org", "/", ["login"])]),
    ],
)
def test_discovered_pages_and_their_workloads(tried: Try, name: str, sites: list[object]) -> None:
    assert [(site.url, site.page, site.workloads) for site in tried(name).profile.web.values()] == sites


def test_an_argo_rollout(tried: Try) -> None:
    shop = tried("argo-rollout").profile.workloads["shop"]
    assert (shop.owner, shop.replicas) == ("Rollout/shop", 3)


def test_an_unrouted_workload_is_listed_and_not_called_safe(tried: Try) -> None:
    found = tried("httproute")
    assert list(found.profile.workloads) == ["shop"]
    assert "Not recognised, so not in the profile and not checked: internal." in found.output
    assert "No risks were found." not in found.output


def test_stores_brokers_and_grpc(tried: Try) -> None:
    found = tried("not-websites")
    unknown = {component.name: component.what for component in found.discovery.components if not component.section}
    assert list(unknown) == ["etcd", "broker"]
    assert "holdfast does not support (NATS)" in unknown["broker"]
    assert {name: entry.grpc for name, entry in found.profile.entries.items()} == {"recommend": 8080}
    assert (found.discovery.unrecognised, found.checked.disruption_lines) == (["controller"], [])


def test_one_service_in_front_of_several_deployments(tried: Try) -> None:
    found = tried("one-service-several-deployments")
    (reviews,) = found.profile.workloads.values()
    assert (reviews.names, reviews.replicas) == (["reviews-v1", "reviews-v2", "reviews-v3"], 3)
    assert "only one" not in found.output


def test_a_website_in_a_statefulset(tried: Try) -> None:
    found = tried("website-in-statefulset")
    login = found.profile.workloads["login"]
    assert (login.kind, login.health, login.health_port) == ("StatefulSet", "/health/ready", 9000)
    assert "WB-104" in found.would_run


def test_cloudnativepg_behind_a_pooler(tried: Try) -> None:
    found = tried("cnpg-pooler")
    database = found.profile.postgres["pg"]
    assert (database.manager, database.replicas, database.account.secret) == ("cnpg", 3, "pg-app/password")
    assert list(database.services) == ["pg-pooler", "pg-rw", "pg-ro"]
    assert "applications connect through pg-pooler (PgBouncer, 1 pod)" in found.output


def test_a_primary_with_replicas(tried: Try) -> None:
    found = tried("postgres-primary-and-read")
    (database,) = found.profile.postgres.values()
    assert (database.names, database.replicas, database.failover) == (["store-primary", "store-read"], 3, None)
    assert (database.service, database.followers) == ("store-primary", "store-read")
    assert "a primary with 2 asynchronous replicas and no failover" in found.output
    assert {"PG-101", "PG-111"} <= set(found.would_run)
    assert "PG-103" not in found.would_run


def test_repmgr_behind_pgpool(tried: Try) -> None:
    found = tried("postgres-repmgr-pgpool")
    (database,) = found.profile.postgres.values()
    assert (database.service, database.account.secret) == ("store-pgpool", "store/password")
    assert database.manager == "failover_by"
    assert [risk.text.partition(":")[0].partition(" (")[0] for risk in found.risks] == [
        "replicas are asynchronous",
        "there is only one Pgpool",
    ]


def test_a_statefulset_for_each_member(tried: Try) -> None:
    (database,) = tried("postgres-statefulset-per-member").profile.postgres.values()
    assert (len(database.names), database.replicas) == (3, 3)
    assert database.patroni
    assert (database.patroni.scope, database.service, database.followers) == ("hippo-ha", "hippo-ha", "hippo-replicas")
    assert database.account.secret == "hippo-pguser-hippo/password"


def test_a_redis_that_an_operator_fails_over(tried: Try) -> None:
    found = tried("dragonfly-operator")
    cache = found.profile.redis["df"]
    assert (cache.failover_by, cache.password, cache.client_service) == ("the Dragonfly operator", "df/password", "df")
    assert "no automatic failover" not in found.output
    assert "RD-102" in found.would_run


def test_redis_in_cluster_mode(tried: Try) -> None:
    cache = tried("redis-cluster-mode").profile.redis["cache"]
    assert (cache.replicas, bool(cache.cluster), bool(cache.failover)) == (6, True, True)


def test_redis_with_a_configuration_that_an_init_container_writes(tried: Try) -> None:
    found = tried("redis-ha-announce")
    (cache,) = found.profile.redis.values()
    assert cache.sentinel
    assert (cache.password, cache.sentinel.master, cache.client_service) == ("cache/auth", "argocd", "cache-haproxy")
    assert "after 10 s" in found.output
    assert "nothing is kept on disk" in found.output
    assert "evicts keys" not in found.output


def test_the_printed_policy_lets_the_observer_in(tried: Try, tmp_path: Path) -> None:
    found = tried("redis-ha-announce")
    assert "the NetworkPolicy cache blocks holdfast's pods from port 6379, 26379" in found.output
    for told in (found.output, "\n".join(found.checked.lines())):
        printed = [json.loads(text) for text in re.findall(r"echo '(.*)' \| kubectl apply -f -", told)]
        assert printed
        mended = DiscoveryRun([*manifests("redis-ha-announce"), *printed], tmp_path)
        assert "NetworkPolicy" not in mended.output
        assert mended.checked.warnings == []


def test_a_master_with_replicas(tried: Try) -> None:
    found = tried("redis-master-and-replicas")
    (cache,) = found.profile.redis.values()
    assert (cache.names, cache.replicas, cache.client_service) == (
        ["store-master", "store-replicas"],
        4,
        "store-master",
    )
    assert "a Redis master with 3 replicas and no failover" in found.output
    assert "RD-108" in found.would_run
    assert "RD-102" not in found.would_run


def test_a_sentinel_beside_each_server(tried: Try) -> None:
    found = tried("redis-sentinel-sidecar")
    cache = found.profile.redis["cache"]
    assert cache.sentinel
    assert (cache.password, cache.sentinel.password) == ("cache/redis-password", "cache/redis-password")
    assert "metrics" not in found.discovery.profile()
    assert "RD-106" not in found.would_run, "its Sentinel cannot be stopped here, and no server may go with it"


def test_services_that_select_a_role(tried: Try) -> None:
    (cache,) = tried("redis-spotahome").profile.redis.values()
    assert cache.sentinel
    assert (list(cache.services), cache.sentinel.kind) == (["rfrm-rf", "rfrs-rf"], "Deployment")
