"""`discover` proposes `uses` for the stores that a website's pods name, and for no other."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml

from support.tests.discovery.arrangements import NS, Json, secret
from support.tests.discovery.controllers import manifests, named
from support.tests.discovery.trial import DiscoveryRun


def uses(folder: Path, stores: list[str], *more: Json, **container: Any) -> list[str]:
    documents = [
        *manifests("ingress-path-prefix"),
        *(manifest for name in stores for manifest in manifests(name)),
        *more,
    ]
    named(documents, "Deployment", "shop")["spec"]["template"]["spec"]["containers"][0] |= container
    return DiscoveryRun(documents, folder).profile.site.uses


def setting(text: str) -> list[Json]:
    name, _, value = text.partition("=")
    return [{"name": name, "value": value}]


@pytest.mark.parametrize(
    ("installation", "text", "store"),
    [
        ("cnpg-pooler", "PGHOST=pg-rw", "pg"),
        ("cnpg-pooler", f"DATABASE_URL=postgres://app:$(PW)@pg-rw.{NS}.svc.cluster.local:5432/app", "pg"),
        ("cnpg-pooler", f"URL=jdbc:postgresql://pg-rw.{NS}:5432/app?ssl=true", "pg"),
        ("cnpg-pooler", "DSN=user=app host=pg-rw dbname=app", "pg"),
        ("cnpg-pooler", "DB=pg-rw:5432", "pg"),
        ("cnpg-pooler", 'CONFIG={"db": {"host": "pg-rw"}}', "pg"),
        ("cnpg-pooler", "PGHOST=pg-pooler", "pg"),
        ("redis-sentinel-sidecar", "REDIS_URL=redis://:$(PW)@cache:6379/0", "cache"),
        ("redis-sentinel-sidecar", "SENTINELS=cache-0.cache:26379,cache-1.cache:26379", "cache"),
        ("redis-sentinel-sidecar", "REDIS_HOSTNAME=cache", "cache"),
        ("redis-spotahome", "SENTINEL=rfs-rf:26379", "rfr-rf"),
    ],
)
def test_a_store_named_by_the_pods_is_proposed(tmp_path: Path, installation: str, text: str, store: str) -> None:
    assert uses(tmp_path, [installation], env=setting(text)) == [store]


@pytest.mark.parametrize(
    "text",
    [
        "GREETING=hello",
        "CACHE_BACKEND=cache",
        "DB_NAME=cache",
        "URL=postgres://cache:pw@elsewhere/cache",
        "URL=cache://elsewhere",
        "REDIS_HOST=cache.other-namespace.svc",
        "REDIS_HOST=cache-of-others",
        "FOLDER=/var/cache",
        "FOLDER=cache/pages",
        "ENGINE_MODULE=django.cache.backends",
        "MOTTO=we cache every page",
        "DSN=host=elsewhere dbname=cache user=cache",
    ],
)
def test_a_word_that_only_resembles_a_store_name_is_ignored(tmp_path: Path, text: str) -> None:
    assert uses(tmp_path, ["redis-sentinel-sidecar"], env=setting(text)) == []


@pytest.mark.parametrize(("host", "name"), [("cache.example.org", "cache cache"), ("eu.cache.amazonaws.com", "eu")])
def test_a_host_outside_is_not_the_store_of_that_name(tmp_path: Path, host: str, name: str) -> None:
    assert uses(tmp_path, ["redis-sentinel-sidecar"], env=setting(f"REDIS_HOST={host}")) == [name]


def test_a_secret_of_the_store_stands_for_its_address(tmp_path: Path) -> None:
    env = [{"name": "DATABASE_URL", **secret("pg-app", "uri")}]
    assert uses(tmp_path, ["cnpg-pooler", "redis-sentinel-sidecar"], env=env) == ["pg"]


def test_a_store_used_through_another_workload_is_proposed(tmp_path: Path) -> None:
    inner = yaml.safe_load_all(yaml.safe_dump_all(manifests("ingress-path-prefix")[:2]).replace("shop", "stock"))
    deployment, service = inner
    deployment["spec"]["template"]["spec"]["containers"][0]["args"] = ["--redis-host", "cache"]
    stores = ["cnpg-pooler", "redis-sentinel-sidecar"]
    assert uses(tmp_path, stores, deployment, service) == []
    assert uses(tmp_path, stores, deployment, service, env=setting("STOCK=http://stock/v1")) == ["cache"]
