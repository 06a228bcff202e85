"""A draft lists the stores that a website uses and their poolers, also where a Secret hides the address."""

from __future__ import annotations

import pytest

from holdfast.profiles import load_profile
from support.tests.discovery.arrangements import secret
from support.tests.discovery.controllers import manifests
from support.tests.discovery.test_shapes import POSTGRES, REDIS, WEB, served, variables
from support.tests.discovery.trial import DiscoveryRun


def website(*hidden, **plain):
    settings = [*variables(**plain), *({"name": name, **secret("settings", name)} for name in hidden)]
    return served("Deployment", "web", WEB | {"env": settings})


def database(name="db"):
    return served("StatefulSet", name, POSTGRES | {"env": variables(POSTGRES_PASSWORD="made-up")})


@pytest.mark.parametrize("variable", ["SHOP_POSTGRESQL__HOST", "PGHOST", "DATABASE_URL", "SQL_CONNECTION_STRING"])
def test_the_only_store_of_a_kind_is_drafted_commented_out(tmp_path, variable):
    documents = [*website(variable, REDIS_HOST="cache"), *database(), *served("StatefulSet", "cache", REDIS)]
    found = DiscoveryRun(documents, tmp_path)
    assert found.profile.site.uses == ["cache"]
    assert "    # uses: [cache, db]\n" in found.discovery.profile()
    assert f"whether it uses db, as the name of {variable} suggests" in found.output


def test_a_guessed_store_is_crashed_only_once_its_line_is_enabled(tmp_path):
    found = DiscoveryRun([*website("DATABASE_URL"), *database()], tmp_path)
    assert "WB-111" not in found.would_run
    (tmp_path / "enabled.yaml").write_text(found.discovery.profile().replace("# uses:", "uses:"))
    assert load_profile(str(tmp_path / "enabled.yaml")).site.uses == ["db"]


def test_one_of_two_databases_is_not_guessed(tmp_path):
    found = DiscoveryRun([*website("DATABASE_URL"), *database(), *database("archive")], tmp_path)
    assert found.profile.site.uses == []
    assert "the address in DATABASE_URL" in found.output


def test_a_hidden_address_is_reported_beside_a_known_one(tmp_path):
    found = DiscoveryRun([*website("REDIS__URL", DB_HOST="db"), *database()], tmp_path)
    assert found.profile.site.uses == ["db"]
    assert "the address in REDIS__URL" in found.output


@pytest.mark.parametrize(("variable", "is_unsure"), [("SHOP_CONFIG", True), ("MAIL_PASSWORD", False)])
def test_a_store_that_any_secret_may_name_is_asked_about(tmp_path, variable, is_unsure):
    found = DiscoveryRun([*website(variable), *database()], tmp_path)
    assert found.profile.site.uses == []
    assert ("whether it uses db" in found.output, "whether it uses db" in found.discovery.profile()) == (is_unsure,) * 2


@pytest.mark.parametrize("installation", ["cnpg-pooler", "postgres-repmgr-pgpool"])
def test_a_pooler_is_a_workload_of_the_profile(tmp_path, installation):
    found = DiscoveryRun(manifests(installation), tmp_path)
    (store,) = [component for component in found.discovery.components if component.section == "postgres"]
    assert list(found.profile.workloads) == [proxy.name for proxy in store.proxies] != []
    assert (found.profile.web, found.checked.differences) == ({}, [])
