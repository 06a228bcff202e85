"""Journeys in the rest of the product: the agent's ConfigMap, `profile check`, and the subjects of WB-111."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from behave.parser import parse_file

from holdfast.base.paths import shipped_dir
from holdfast.commands.profile_check.connection_tests import _test_website
from holdfast.journeys import script
from holdfast.journeys.customer import Customer
from holdfast.profiles import Profile
from holdfast.profiles.subject import narrow_profile
from holdfast.runner.feature_targets import expand_for_targets, target_of_feature
from support.tests.journeys.lab import API, FORMS, Lab, with_action_keys
from support.tests.observer.pod import output_in_pod

ASK = """
import asyncio, json, sys
from holdfast.observer.agent import server, queries
result = asyncio.run(queries.run_query(json.loads(sys.argv[1])))
print(result["step"], result["values"]["order"], result["came"])
"""
STORE = {"statefulset": "db", "account": {"secret": "a/b"}}


@pytest.mark.process
@pytest.mark.parametrize("actions", [API, FORMS])
def test_the_agent_needs_only_its_bundle(lab: Lab, tmp_path: Path, actions: dict[str, Any]) -> None:
    system = lab.scenario(actions).world.installation
    customer = Customer(system, system.profile.site.actions)
    journey = customer.script()
    for sentence in ("signs in", "orders 2 rings", "sees the order"):
        journey.add(script.parse_action_call(customer.actions, sentence))
    query = json.dumps({"kind": "actions", "seq": "", "within": 60, **customer.build_payload(journey.steps)})
    assert output_in_pod(tmp_path, "-c", ASK, query) == "-1 1"


def test_the_check_signs_in_and_writes_nothing(lab: Lab) -> None:
    journey = {"first": ["signs in", "orders 1 ring"], "again": "sees the order"}
    system: Any = lab.scenario(API, journey=journey).world.installation
    problems, messages = _test_website(system)
    assert (problems, messages.split("; ")[1:3]) == ([], ["secret:clerk/password can be read", "a customer signs in"])
    assert messages.endswith('; not tested: "orders {pieces} ring(s)", "sees the order", "cancels the order"')
    assert lab.shop.request_lines("POST") == ["POST /api/login"]
    stale = with_action_keys(API, "signs in", json={"user": "clerk", "password": "{secret:clerk/former}"})
    system = lab.scenario(stale, journey=journey).world.installation
    (difference,), _ = _test_website(system)
    assert difference.startswith("its journey cannot begin")
    assert difference.endswith('status 401: {"error": "[redacted] is wrong"}')


def test_profile_check_reports_what_it_has_not_tested(lab: Lab) -> None:
    def told(*actions: Any, **more: Any) -> str:
        system: Any = lab.scenario(*actions, **more).world.installation
        return _test_website(system)[1].rpartition("; ")[2]

    pages = {f"reads {name}": {"get": "/"} for name in "abcdefg"}
    assert told(pages) == 'not tested: "reads a", "reads b", "reads c", "reads d", "reads e" and 2 more'
    assert told(write={"path": "/n/{id}", "read": "/n/{id}"}) == "not tested: its `write`"
    halves = {"looks": {"get": "/"}, "agrees": {"post": "/"}, "begins": {"steps": ["looks", "agrees"]}}
    assert told(halves, journey={"first": "begins", "again": "looks"}) == 'not tested: "agrees", "begins"'


def test_wb_111_runs_once_for_each_store_that_a_website_uses() -> None:
    uses = {"shop": ["orders", "sessions", "orders"], "office": ["users"], "flyer": []}
    web = {name: {"url": f"http://{name}", "uses": used} for name, used in uses.items()}
    stores = {"postgres": {"orders": STORE, "users": STORE}, "redis": {"sessions": {"statefulset": "redis"}}}
    profile = Profile.model_validate({"promises": ["web"], "cluster": {"namespace": "x"}, "web": web, **stores})
    feature = parse_file(str(shipped_dir() / "features/web/what_it_depends_on.feature"))
    expanded = expand_for_targets([feature], {"team": profile})
    crashes = [
        next(step.name for step in feature.walk_scenarios()[0].steps if step.step_type == "when")
        for feature in expanded
    ]
    assert list(zip((target_of_feature(feature).entry for feature in expanded), crashes, strict=True)) == [
        ("shop", 'the database "orders" that it uses crashes'),
        ("shop", 'the cache "sessions" that it uses crashes'),
        ("office", 'the database "users" that it uses crashes'),
        ("flyer", "the database or cache that it uses crashes"),
    ]
    assert [name for name in uses if narrow_profile(profile, name).unmet_need("web.uses")] == ["flyer"]
    assert len({feature.name for feature in expanded}) == len(expanded)
