"""`holdfast discover` avoids databases with a publication, and reports a Redis with only snapshots as a risk."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from holdfast.stores.postgres.managers.cnpg.kind import PUBLICATIONS
from support.tests.discovery import arrangements
from support.tests.discovery.arrangements import NS, QUICK
from support.tests.discovery.test_discover import profile, seen
from support.tests.discovery.test_risks import risks, server
from support.tests.fakes.api_fake import FakeApi


@pytest.mark.parametrize(
    ("change", "database"),
    [
        ({}, "holdfast"),
        ({"target": {"objects": [{"tablesInSchema": "holdfast"}]}}, "holdfast"),
        ({"target": {"objects": [{"table": {"name": "orders"}}]}}, "app"),
        ({"dbname": "another"}, "app"),
        ({"cluster": {"name": "another"}}, "app"),
    ],
)
def test_a_database_with_a_publication_is_not_proposed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, change: dict[str, Any], database: str
) -> None:
    api = arrangements.under_cnpg()
    spec = {"cluster": {"name": "orders"}, "dbname": "app", "target": {"allTables": True}} | change
    api.put(PUBLICATIONS, "feed", NS, spec=spec)
    assert profile(api, tmp_path).postgres["orders"].account.database == database
    assert ("CREATE DATABASE holdfast OWNER app" in seen(api).profile()) == (database == "holdfast")


def test_a_publication_that_is_created_with_the_database_is_detected(tmp_path: Path) -> None:
    first = {"database": "app", "postInitApplicationSQL": ["create publication feed for all tables"]}
    assert (
        profile(arrangements.under_cnpg(bootstrap={"initdb": first}), tmp_path).postgres["orders"].account.database
        != "app"
    )


@pytest.mark.parametrize(
    ("image", "variable", "database"),
    [("postgres:17", "POSTGRES_USER", "postgres"), ("bitnami/postgresql:17", "POSTGRES_USER", "shop")],
)
def test_a_superuser_does_not_use_the_applications_database(
    tmp_path: Path, image: str, variable: str, database: str
) -> None:
    api = FakeApi()
    password = {"name": "POSTGRES_PASSWORD", **arrangements.secret("db", "password")}
    variables = [{"name": variable, "value": "owner"}, {"name": "POSTGRES_DB", "value": "shop"}, password]
    arrangements.add_workload(
        api, "StatefulSet", "db", {"image": image, "env": variables, "ports": [{"containerPort": 5432}]}, 1
    )
    assert profile(api, tmp_path).postgres["db"].account.database == database


@pytest.mark.parametrize(
    ("container", "risky"),
    [
        ({"command": ["redis-server"]}, True),
        ({"args": ["--save", "900", "1", "--appendonly", "no"]}, True),
        ({"env": [{"name": "REDIS_AOF_ENABLED", "value": "no"}]}, True),
        ({"command": ["redis-server", "--appendonly", "yes"]}, False),
        ({"command": ["redis-server", "/etc/unseen.conf"]}, False),
    ],
)
def test_a_redis_without_an_append_only_file(container: dict[str, Any], risky: bool) -> None:
    api = arrangements.redis_with_sentinels(more=QUICK)
    server(api, "statefulsets", "sessions").update(container)
    assert any(risk.endswith("[redis-no-aof]") for risk in risks(api)) == risky
