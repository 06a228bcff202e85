"""The platform's scenarios that need no cluster, against its real processes, with the example's doors shut."""

from __future__ import annotations

import json
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
from real_platform import PASSWORD, Platform

from holdfast.base.errors import Refusal
from holdfast.profiles import load_profile
from holdfast_examples.bud_stack.binding import stored
from holdfast_examples.bud_stack.binding.platform import platform_of
from holdfast_examples.common.tests.near_system import PASSED, Json, NearSystem
from holdfast_examples.common.tests.near_system import shipped_steps as shipped_steps
from holdfast_examples.common.tests.shut_doors import promises_by_reach, published, scenarios, shut_for
from support.tests.marks import marks_tests

HOME = Path(__file__).parents[1]
EXAMPLE, PUBLISHED = load_profile("bud-stack"), published("bud-stack")
# The published platform believes any X-Forwarded-For; the example does so beside this token.
SHUT = PUBLISHED.model_copy(update={"own": PUBLISHED.own | {"entrance_token": "bud-entrance/TOKEN"}})
_ELSEWHERE = {"disruptive", "destructive", "slow", "needs.own.dapr"}
HARMLESS = [
    pytest.param(one, tags, id=one.name)
    for one, tags in scenarios("bud-stack")
    if not tags & _ELSEWHERE and "forged sender" not in one.name  # a caller on this machine is believed
]
ACCOUNTS = [one for one in HARMLESS if {"BS-101", "BS-102", "BS-123"} & one.values[1]]  # type: ignore[operator]


@pytest.fixture(scope="module")
@marks_tests("servers")
def platform(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Platform]:
    with tempfile.TemporaryDirectory(prefix="bud-stack-") as folder, ExitStack() as ending:
        Path(folder).chmod(0o755)
        yield Platform(Path(folder), tmp_path_factory.mktemp("platform"), ending)


@pytest.fixture
def near(platform: Platform) -> NearSystem:
    ways = {"budapp:9082": "app", "budgateway:3000": "gateway"}
    ports = {place: int(platform.programs[name].settings["PORT"]) for place, name in ways.items()}
    secrets = dict.fromkeys(("bud-admin/PASSWORD", "bud-entrance/TOKEN", "bud-postgres/READER_PASSWORD"), PASSWORD)
    secrets["bud-tokens/private.pem"] = platform.programs["app"].settings["JWT_PRIVATE_KEY"]
    return NearSystem(ports | {"postgresql:5432": platform.database.port}, {}, secrets)


def as_published(question: Json, answer: Json) -> Json:
    """Fails the test when a store is asked, and takes the example's codes out of refusals."""
    if question["kind"] != "http" or "X-App-Api-Token" in question["headers"]:
        pytest.fail(f"a shut door was used: {question.get('statement') or question.get('url')}")
    if answer["status"] >= 400:
        error = json.loads(answer["text"])["error"]
        answer["text"] = json.dumps({"object": "error", "message": error["message"], "param": error.get("details")})
    return answer


def left(platform: Platform) -> list[Any]:
    made = "SELECT email FROM account WHERE email LIKE 'hf-%%' AND status <> 'deleted'"
    own = "SELECT p.name FROM project p JOIN account a ON a.id = created_by WHERE email LIKE 'hf-%%' AND p.status = %s"
    return [*platform.rows(made), *platform.rows(own, "active")]


@pytest.mark.parametrize(("scenario", "tags"), HARMLESS)
def test_it_passes_or_is_skipped_for_a_door_of_its_tags_and_leaves_nothing(
    near: NearSystem, platform: Platform, scenario: Any, tags: set[str]
) -> None:
    assert near.play(scenario, SHUT, as_published) in (set(map(SHUT.lacking, shut_for(SHUT, tags))) or {PASSED})
    assert left(platform) == []


@pytest.mark.parametrize(("scenario", "tags"), ACCOUNTS)
def test_with_open_doors_the_tables_are_the_witness(near: NearSystem, scenario: Any, tags: set[str]) -> None:
    asked: list[str] = []

    def noting(question: Json, answer: Json) -> Json:
        asked.append(question.get("url", question["kind"]))
        return answer

    assert near.play(scenario, EXAMPLE, noting) == PASSED
    assert "sql" in asked
    assert not any("/users/?" in one for one in asked)


def test_without_the_tables_a_new_account_and_a_new_project_are_seen(near: NearSystem) -> None:
    world = near.begin(SHUT, as_published)
    system = platform_of(world)
    first, changes = system.customer, stored.watch_accounts(system)
    assert changes() == []
    second = system.new_customer()
    system.do(first, "POST /projects/", {"name": "Unasked"})
    account, project = changes()
    assert second.email in account
    assert project == "now: project Unasked"
    world.clean_ups.run()


def test_an_open_door_without_its_key_is_a_mistake_of_the_profile(tmp_path: Path) -> None:
    text = (HOME / "profiles" / "published.yaml").read_text().replace("internal_routes: false", "internal_routes: true")
    (file := tmp_path / "profile.yaml").write_text(text)
    with pytest.raises(Refusal, match="`internal_routes` is true, which needs `service_token`"):
        load_profile(str(file))


def test_so_many_promises_need_what_only_the_example_has() -> None:
    assert tuple(map(len, promises_by_reach(EXAMPLE))) == (41, 0, 0)
    assert tuple(map(len, promises_by_reach(PUBLISHED))) == (7, 4, 30)
