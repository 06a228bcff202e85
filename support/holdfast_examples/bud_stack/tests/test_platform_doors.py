"""Runs the scenarios that need no cluster against real processes, with the example-only `own` options turned off."""

from __future__ import annotations

import json
import re
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
import yaml

from holdfast.base.errors import Refusal
from holdfast.profiles import load_profile
from holdfast_examples.bud_stack.binding import stored
from holdfast_examples.bud_stack.binding.platform import platform_of
from holdfast_examples.bud_stack.tests.real_platform import PASSWORD, Platform
from holdfast_examples.common.tests.local_system import PASSED, Json, LocalSystem
from holdfast_examples.common.tests.local_system import shipped_steps as shipped_steps
from holdfast_examples.common.tests.scenario_coverage import promises_by_coverage, published, scenarios, unmet_needs
from support.tests.marks import marks_tests

HOME = Path(__file__).parents[1]
EXAMPLE, PUBLISHED = load_profile("bud-stack"), published("bud-stack")
# The published platform trusts any X-Forwarded-For; the example does so only with this token.
SHUT = PUBLISHED.model_copy(update={"own": PUBLISHED.own | {"entrance_token": "bud-entrance/TOKEN"}})
_EXCLUDED_TAGS = {"disruptive", "destructive", "slow", "needs.own.dapr"}
_EXAMPLE_ONLY = re.compile(
    r"X-App-Api-Token|'X(REV)?RANGE'|'XADD'|(FROM|JOIN) (account|project_user|workflow(_event)?|schema_migrations)\b"
)
HARMLESS = [
    pytest.param(scenario, tags, id=scenario.name)
    for scenario, tags in scenarios("bud-stack")
    if not tags & _EXCLUDED_TAGS and "forged network" not in scenario.name  # localhost may set X-Forwarded-For
]
ACCOUNTS = [case for case in HARMLESS if {"BS-101", "BS-102", "BS-123"} & case.values[1]]  # type: ignore[operator]
DEPLOYMENTS = [case for case in HARMLESS if "provider's model" in str(case.id)]


@pytest.fixture(scope="module")
@marks_tests("servers")
def platform(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Platform]:
    with tempfile.TemporaryDirectory(prefix="bud-stack-") as folder, ExitStack() as exit_stack:
        Path(folder).chmod(0o755)
        yield Platform(Path(folder), tmp_path_factory.mktemp("platform"), exit_stack)


@pytest.fixture
def near(platform: Platform) -> LocalSystem:
    programs = {"budapp:9082": "app", "budgateway:3000": "gateway", "budcluster:3003": "cluster"}
    programs |= {"budsim:3002": "sim", "budmodel:3004": "model"}
    ports = {address: int(platform.programs[name].settings["PORT"]) for address, name in programs.items()}
    secrets = dict.fromkeys(("bud-admin/PASSWORD", "bud-entrance/TOKEN", "bud-postgres/READER_PASSWORD"), PASSWORD)
    secrets["bud-redis/REDIS_PASSWORD"] = PASSWORD
    secrets["bud-tokens/private.pem"] = platform.programs["app"].settings["JWT_PRIVATE_KEY"]
    return LocalSystem(
        ports | {"postgresql:5432": platform.database.port, "redis:6379": platform.redis_port}, {}, secrets
    )


def as_published(request: Json, response: Json) -> Json:
    """Imitate the published platform: fail on the example's own tables, streams and routes, and strip error codes."""
    if _EXAMPLE_ONLY.search(str(request)):
        pytest.fail(f"an example-only interface was used: {request.get('statement') or request.get('url')}")
    if request["kind"] == "http" and response["status"] >= 400:
        error = json.loads(response["text"])["error"]
        response["text"] = json.dumps({"object": "error", "message": error["message"], "param": error.get("details")})
    return response


def find_leftovers(platform: Platform) -> list[Any]:
    """Return the test accounts, projects, models, deployments and credentials that have not been removed."""
    accounts = "SELECT email FROM account WHERE email LIKE 'hf-%%' AND status <> 'deleted'"
    projects = (
        "SELECT p.name FROM project p JOIN account a ON a.id = created_by WHERE email LIKE 'hf-%%' AND p.status = %s"
    )
    leftovers = [*platform.rows(accounts), *platform.rows(projects, "active")]
    for table in ("model", "endpoint"):
        leftovers += platform.rows(f"SELECT name FROM {table} WHERE name LIKE 'hf-%%' AND status <> 'deleted'")
    return leftovers + platform.rows("SELECT name FROM proprietary_credential")


@pytest.mark.parametrize(("scenario", "tags"), HARMLESS)
def test_scenario_passes_or_is_skipped_as_tagged_and_leaves_no_data(
    near: LocalSystem, platform: Platform, scenario: Any, tags: set[str]
) -> None:
    assert near.play(scenario, SHUT, as_published) in (set(map(SHUT.unmet_need, unmet_needs(SHUT, tags))) or {PASSED})
    assert find_leftovers(platform) == []


@pytest.mark.parametrize(("scenario", "tags"), ACCOUNTS)
def test_accounts_are_verified_by_sql_when_the_tables_are_available(
    near: LocalSystem, scenario: Any, tags: set[str]
) -> None:
    destinations: list[str] = []

    def record(request: Json, response: Json) -> Json:
        destinations.append(request.get("url", request["kind"]))
        return response

    assert near.play(scenario, EXAMPLE, record) == PASSED
    assert "sql" in destinations
    assert not any("/users/?" in destination for destination in destinations)


@pytest.mark.parametrize(("scenario", "tags"), DEPLOYMENTS)
def test_cloud_deployments_are_removed_when_the_tables_are_available(
    near: LocalSystem, platform: Platform, scenario: Any, tags: set[str]
) -> None:
    assert near.play(scenario, EXAMPLE) == PASSED
    assert find_leftovers(platform) == []


def test_new_accounts_and_projects_are_detected_without_the_tables(near: LocalSystem) -> None:
    world = near.begin(SHUT, as_published)
    system = platform_of(world)
    first, changes = system.customer, stored.watch(system)
    assert changes() == []
    second = system.new_customer()
    system.call_as(first, "POST /projects/", {"name": "Unasked"})
    account, project = changes()
    assert second.email in account
    assert project == "now: project Unasked"
    world.clean_ups.run()


def test_profile_with_internal_routes_but_no_service_token_is_rejected(tmp_path: Path) -> None:
    text = (HOME / "profiles" / "published.yaml").read_text().replace("internal_routes: false", "internal_routes: true")
    (file := tmp_path / "profile.yaml").write_text(text)
    with pytest.raises(Refusal, match="`internal_routes` is true, which needs `service_token`"):
        load_profile(str(file))


def test_profile_of_the_harmless_change_is_the_template_with_two_credentials() -> None:
    template, variant = (
        yaml.safe_load((HOME / "profiles" / f"{name}.yaml").read_text())
        for name in ("published", "published-on-example")
    )
    credentials = {key: EXAMPLE.own[key] for key in ("entrance_token", "signing_key")}
    assert variant == template | {"own": template["own"] | credentials}


def test_number_of_promises_that_need_example_only_features() -> None:
    assert tuple(map(len, promises_by_coverage(EXAMPLE))) == (41, 0, 0)
    assert tuple(map(len, promises_by_coverage(PUBLISHED))) == (9, 11, 21)
