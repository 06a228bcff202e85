"""The manual's common steps pass the dry run's checks, with the profiles that `init` drafts for ordinary platforms."""

from __future__ import annotations

from pathlib import Path

import pytest
from behave.parser import parse_feature

from holdfast.base.paths import shipped_dir
from holdfast.language import vocabulary
from holdfast.language.own_steps import readings_of, registry
from holdfast.profiles import Profile
from holdfast.runner.inapplicable_steps import find_inapplicable_steps
from support.tests.discovery.controllers import manifests
from support.tests.discovery.test_shapes import POSTGRES, REDIS, WEB, ingress, served
from support.tests.discovery.trial import DiscoveryRun

_WEBSITE = [*served("Deployment", "shop", WEB, size=2), ingress({"/": "shop"})]
_SECOND_WEBSITE = [*served("Deployment", "admin", WEB, size=2), ingress({"/": "shop", "/admin": "admin"})]
_PASSWORD = {"name": "POSTGRES_PASSWORD", "valueFrom": {"secretKeyRef": {"name": "db", "key": "password"}}}
_NEED_A_REPLICA = (
    "When a replica of the database is restarted",
    "Then a new primary database is elected within 30 seconds",
)


def _scenarios() -> dict[str, list[str]]:
    """Return each common step with the shortest scenario that it belongs in."""
    page = (shipped_dir() / "support/docs/scenarios.md").read_text("utf-8")
    block = page.partition("## Common steps")[2].split("```")[1].removeprefix("gherkin")
    browsing, crash = "Given users are browsing the website", "When the primary database crashes"
    scenarios = {}
    for line in filter(None, block.splitlines()):
        if line.startswith("Given"):
            scenarios[line] = [line, crash, "Then the database accepts writes again within 30 seconds"]
        elif line.startswith("When"):
            scenarios[line] = [browsing, line]
        elif "the page" in line:
            scenarios[line] = ["When a user opens the website", line]
        else:
            scenarios[line] = [browsing, crash, line]
    assert len(scenarios) > 15
    return scenarios


def _rejected_steps(
    profile: Profile, folder: str, monkeypatch: pytest.MonkeyPatch, scenarios: dict[str, list[str]] | None = None
) -> dict[str, list[str]]:
    """Return the errors of each scenario that has any. By default, there is one for each common step."""
    monkeypatch.setattr(vocabulary, "load_valid_profiles", lambda _: {"ours": profile})
    rejected = {}
    with vocabulary.temporary_scope(vocabulary.scope_of([])):
        for line, steps in (scenarios or _scenarios()).items():
            text = "\n".join(["Feature: A", "@disruptive", "Scenario: B", *steps])
            (scenario,) = parse_feature(text, filename=f"/team/{folder}/a.feature").scenarios
            errors = [f"{step.name}: not one meaning" for step in scenario.steps if len(readings_of(step)) != 1]
            if errors := errors + find_inapplicable_steps([scenario], registry):
                rejected[line] = errors
    return rejected


@pytest.mark.parametrize("cache", ["redis-sentinel-sidecar", "redis-master-and-replicas", ""])
@pytest.mark.parametrize("database", ["cnpg-pooler", "postgres-primary-and-read"])
def test_with_a_replicated_database(database: str, cache: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    caches = manifests(cache) if cache else served("Deployment", "redis", REDIS)
    profile = DiscoveryRun([*_WEBSITE, *manifests(database), *caches], tmp_path).profile
    assert _rejected_steps(profile, "features", monkeypatch) == {}


def test_with_single_servers_all_but_those_about_a_replica(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    stores = [*served("StatefulSet", "db", POSTGRES | {"env": [_PASSWORD]}), *served("Deployment", "redis", REDIS)]
    rejected = _rejected_steps(DiscoveryRun([*_WEBSITE, *stores], tmp_path).profile, "features", monkeypatch)
    assert tuple(rejected) == _NEED_A_REPLICA, rejected


def test_with_two_websites_in_the_folder_of_one(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    stores = [*manifests("cnpg-pooler"), *served("Deployment", "redis", REDIS)]
    profile = DiscoveryRun([*_WEBSITE[:-1], *_SECOND_WEBSITE, *stores], tmp_path).profile
    _, second = profile.web
    assert _rejected_steps(profile, f"features/web/{second}", monkeypatch) == {}


def test_the_sentinel_of_a_redis_with_any_name(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    profile = DiscoveryRun(manifests("redis-spotahome"), tmp_path).profile
    assert "cache" not in profile.stores
    steps = [
        "Given data is being saved in the cache all the time",
        "When a Sentinel is killed",
        "Then the Sentinel is healthy again within 30 seconds",
    ]
    assert _rejected_steps(profile, "features", monkeypatch, {"Sentinel": steps}) == {}
