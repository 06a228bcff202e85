"""Each risk is reported for exactly the installations that have it, with promises from the catalogue."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any

import pytest

from holdfast.base.catalogue import promises
from holdfast.discovery.discover import discover
from support.tests.discovery import arrangements as made
from support.tests.discovery.arrangements import NS, QUICK
from support.tests.fakes.api_fake import FakeApi

Json = dict[str, Any]
GUARDED = ["--min-replicas-to-write", "1"]
SAFE = [made.under_patroni(), made.under_cnpg(), made.redis_with_sentinels(more=QUICK), made.website()]


def risks(api: FakeApi) -> list[str]:
    return [risk.line for component in discover(api.cluster(), NS, "").components for risk in component.findings]


def spoilt(api: FakeApi, *changes: Callable[[FakeApi], object]) -> FakeApi:
    for change in changes:
        change(api)
    return api


def server(api: FakeApi, kind: str, name: str) -> Json:
    container: Json = api.get(kind, name, NS)["spec"]["template"]["spec"]["containers"][0]
    return container


@pytest.mark.parametrize("api", SAFE, ids=["patroni", "cnpg", "redis", "web"])
def test_a_safe_installation_has_no_risks(api: FakeApi) -> None:
    assert risks(api) == []


def alone(kind: str, name: str, size: int = 1) -> Callable[[FakeApi], object]:
    return lambda api: api.get(kind, name, NS)["spec"].update(replicas=size)


def blind(api: FakeApi) -> None:
    aim, state = {"kind": "Deployment", "name": "site"}, {"type": "ScalingActive", "status": "False"}
    status = {"conditions": [state | {"reason": "FailedGetResourceMetric"}]}
    api.put("horizontalpodautoscalers", "site", NS, spec={"maxReplicas": 3, "scaleTargetRef": aim}, status=status)


def budget(**spec: object) -> Callable[[FakeApi], object]:
    selector = {"matchLabels": {"app": "site"}}
    return lambda api: api.put("poddisruptionbudgets", "site", NS, spec={"selector": selector, **spec})


def stray(api: FakeApi) -> None:
    spec = api.get("deployments", "site", NS)["spec"]["template"]["spec"]
    api.put("pods", "migration", NS, metadata={"labels": {"app": "site"}}, spec=spec, status=made.RUNNING)
    api.put("pods", "portless", NS, metadata={"labels": {"app": "site"}}, spec={}, status=made.RUNNING)
    api.put("pods", "finished", NS, metadata={"labels": {"app": "site"}}, spec={}, status={"phase": "Succeeded"})


def unserved(api: FakeApi) -> None:
    api.get("ingresses", "site", NS)["status"] = {"loadBalancer": {}}
    api.put("ingressclasses", "traefik", spec={"controller": "traefik.io/ingress-controller"})


RISKY = {
    "asynchronous copies": (made.under_patroni(synchronous_mode=False), "PG-104"),
    "confirmed too early": (made.under_patroni(postgresql={"parameters": {"synchronous_commit": "local"}}), "PG-104"),
    "paused manager": (made.under_patroni(pause=True), "PG-102, PG-103, PG-106"),
    "no failsafe": (made.under_patroni(failsafe_mode=False), "PG-118"),
    "long lease": (made.under_patroni(ttl=80), "PG-103, PG-108"),
    "one member": (spoilt(made.under_patroni(), alone("statefulsets", "orders-db")), "PG-103, PG-108"),
    "no volume": (
        spoilt(
            made.under_patroni(),
            lambda api: api.get("statefulsets", "orders-db", NS)["spec"].pop("volumeClaimTemplates"),
        ),
        "PG-109",
    ),
    "writes lead to copies": (
        spoilt(made.under_patroni(), lambda api: api.get("services", "orders-db", NS)["spec"]["selector"].pop("role")),
        "PG-101",
    ),
    "one machine for a database": (spoilt(made.under_patroni(), made.on_one_node("orders-db")), "PG-108"),
    "CloudNativePG's default": (made.under_cnpg(postgresql={}), "PG-104"),
    "an operator's usual checks": (spoilt(made.under_cnpg(), made.use_default_cnpg_probes), "PG-103"),
    "an operator that waits": (made.under_cnpg(failoverDelay=60), "PG-102, PG-103"),
    "a quorum out of reach": (made.redis_with_sentinels(4, more=QUICK), "RD-102, RD-103, RD-106"),
    "no Sentinel to spare": (made.redis_with_sentinels(2, 2, QUICK), "RD-106"),
    "Sentinels on one machine": (
        spoilt(made.redis_with_sentinels(more=QUICK), made.on_one_node("sessions-sentinel")),
        "RD-106",
    ),
    "a silent master, by default": (made.redis_with_sentinels(), "RD-102, RD-103"),
    "no Sentinel": (
        spoilt(made.redis_with_sentinels(), lambda api: api.drop("deployments", "sessions-sentinel", NS)),
        "RD-102, RD-103",
    ),
    "a forgetful Redis": (
        spoilt(
            made.redis_with_sentinels(more=QUICK),
            lambda api: server(api, "statefulsets", "sessions").update(
                args=["--appendonly", "no", "--save", '""', *GUARDED]
            ),
        ),
        "RD-104, RD-105",
    ),
    "evictions": (
        spoilt(
            made.redis_with_sentinels(more=QUICK),
            lambda api: server(api, "statefulsets", "sessions").update(
                args=["--appendonly", "yes", "--maxmemory", "1gb", "--maxmemory-policy", "allkeys-lru", *GUARDED]
            ),
        ),
        "RD-107",
    ),
    "a master that confirms alone": (
        spoilt(
            made.redis_with_sentinels(more=QUICK),
            lambda api: server(api, "statefulsets", "sessions").update(args=["--appendonly", "yes"]),
        ),
        "RD-110",
    ),
    "one instance": (spoilt(made.website(), alone("deployments", "site")), "WB-102, WB-103"),
    "no readiness check": (
        spoilt(made.website(), lambda api: server(api, "deployments", "site").pop("readinessProbe")),
        "WB-104, WB-105",
    ),
    "no disruption budget": (
        spoilt(made.website(), lambda api: api.drop("poddisruptionbudgets", "site", NS)),
        "WB-108",
    ),
    "none may be missing": (spoilt(made.website(), budget(maxUnavailable=0)), "WB-108"),
    "both must be there": (spoilt(made.website(), budget(minAvailable=2)), "WB-108"),
    "all must be there": (spoilt(made.website(), budget(minAvailable="100%")), "WB-108"),
    "a stranger behind the Service": (spoilt(made.website(), stray), "WB-101"),
    "a check that only connects": (made.website(readinessProbe=made.PROBE), "WB-105"),
    "one machine": (spoilt(made.website(), made.on_one_node("site")), "WB-106"),
    "a release that stops all": (
        spoilt(
            made.website(), lambda api: api.get("deployments", "site", NS)["spec"].update(strategy={"type": "Recreate"})
        ),
        "WB-104",
    ),
    "a release that may do without all": (
        spoilt(
            made.website(),
            lambda api: api.get("deployments", "site", NS)["spec"].update(
                strategy={"rollingUpdate": {"maxUnavailable": "100%"}}
            ),
        ),
        "WB-104",
    ),
    "an ingress class without a controller": (spoilt(made.website(), unserved), "WB-101"),
    "a blind autoscaler": (spoilt(made.website(), blind), "WB-109"),
}


@pytest.mark.parametrize(("api", "ids"), RISKY.values(), ids=RISKY)
def test_a_risk_is_reported_with_the_promises_that_it_endangers(api: FakeApi, ids: str) -> None:
    found = risks(api)
    assert [risk for risk in found if f"({ids}) [" in risk and "[other]" not in risk] == found
    assert len(found) == 1


def test_several_members_without_a_failover_manager() -> None:
    api = made.under_patroni()
    api.drop("configmaps", "orders-db-config", NS)
    database = discover(api.cluster(), NS, "").components[0]
    assert "its failover settings, which are not kept in Kubernetes" in database.unseen[0]
    server(api, "statefulsets", "orders-db").update(image="postgres:17", env=[], ports=[])
    assert "with failover by an operator" in discover(api.cluster(), NS, "").components[0].what
    for name in ("orders-db", "orders-db-repl"):
        del api.get("services", name, NS)["spec"]["selector"]["role"]
    assert risks(api) == [
        "there is no automatic failover: writes stop until the primary is back "
        "(inferred from the manifests, not measured) (PG-102, PG-103) [no-failover]"
    ]


def test_every_promise_that_is_named_is_in_the_catalogue() -> None:
    named = {promise_id for _, ids in RISKY.values() for promise_id in ids.split(", ")}
    known = {promise_id for promise_id in named if any(re.match(promise_id[:3], promise) for promise in promises())}
    assert known <= promises().keys()
