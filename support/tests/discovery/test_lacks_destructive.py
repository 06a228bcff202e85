"""Under `lacks.destructive`, shipped total outages are skipped, and `profile check` predicts the refusal of others."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from behave.parser import parse_feature
from behave.step_registry import registry

from holdfast.base.feature_files import features_of
from holdfast.base.paths import shipped_dir, workspace_dir
from holdfast.commands.profile_check import check as profile_check
from holdfast.commands.profile_check.fault_plan.listing import scope_of
from holdfast.faults import means
from holdfast.language import step_faults, vocabulary
from holdfast.language.grammar import is_disruptive
from holdfast.profiles import Profile, load_profile
from holdfast.profiles.systems import SYSTEMS
from holdfast.runner.feature_targets import FeatureTarget, substitute_store
from holdfast.runner.needs import effective_needs
from holdfast.runner.tags import needs
from holdfast.scenario.injection.hits import Whom
from support.tests.discovery.arrangements import NS
from support.tests.discovery.test_check import databases
from support.tests.discovery.test_fault_list import CRASH, ORDERS, answer, listed, row
from support.tests.fakes.api_fake import FakeApi
from support.tests.runner.test_hits import PROFILE, SUBJECTS, world_of

SHARED = ORDERS | {"lacks": {"destructive": "it is shared"}}
QUEUE = Profile.model_validate(
    {
        "promises": ["queue"],
        "cluster": {"namespace": NS},
        "kafka": {"events": {"statefulset": "events", "service": "events", "replicas": 3}},
    }
)
ALL_KILLED = "every database server is killed without warning"
NODE_LOST = "the node of the primary database loses its power"


@pytest.fixture(autouse=True)
def _with_a_shell(monkeypatch):
    answer(monkeypatch, 0)


@pytest.mark.parametrize("folder", [*SUBJECTS, "queue", *SYSTEMS])
def test_every_shipped_scenario_that_takes_all_pods_or_a_node_needs_destructive(folder):
    if folder in SYSTEMS:
        profile, subject = load_profile(folder), ""
    else:
        profile, subject = (QUEUE, "events") if folder == "queue" else (PROFILE, SUBJECTS[folder])
    target, outages = FeatureTarget(store="orders" if "orders" in profile.stores and subject else ""), []
    with vocabulary.temporary_scope(scope_of(profile)):
        world = world_of(FakeApi(), profile, subject)
        for _, feature in features_of(shipped_dir() / "features" / folder):
            for scenario in feature.walk_scenarios():
                for step in scenario.all_steps:
                    name = substitute_store(target, profile, step.name)
                    match = registry.find_match(
                        SimpleNamespace(step_type=step.step_type, name=name, filename=step.filename)
                    )
                    hits = step_faults.resolve_step_faults(match, world) if is_disruptive(match.func) else []
                    if any(hit.whom is Whom.ALL or hit.means in means.BY_PLATFORM for hit in hits):
                        outages.append(scenario)
    assert outages
    for scenario in outages:
        required = [tag.name for tag in effective_needs(needs(set(map(str, scenario.effective_tags))))]
        assert "needs.destructive" in required, scenario.location


def test_the_check_lists_no_shipped_outage_and_predicts_no_refusal():
    lines = listed(databases(), SHARED, powered=True)
    assert row(lines, CRASH)[1] == "exec (SIGKILL)"
    assert [line for line in lines if line.endswith((ALL_KILLED, NODE_LOST)) or "refused" in line] == []


def test_the_check_predicts_the_refusal_of_a_scenario_without_the_tag(monkeypatch):
    file = workspace_dir() / "features" / "mine.feature"
    steps = "".join(f"  @destructive\n  Scenario: S\n    When {step}\n" for step in (ALL_KILLED, NODE_LOST, CRASH))
    feature = parse_feature(f"Feature: Mine\n{steps}", filename=str(file))
    monkeypatch.setattr(profile_check, "features_that_may_run", lambda: [(file, feature)])
    monkeypatch.setattr(profile_check, "targets_of_file", lambda *_: [FeatureTarget()])
    api = databases()
    lines = listed(api, SHARED, powered=True)
    assert row(lines, ALL_KILLED)[1] == "refused: lacks.destructive"
    assert row(lines, NODE_LOST)[1].startswith("refused: ")
    assert row(lines, CRASH)[1] == "exec (SIGKILL)"
    assert not any("refused" in line for line in listed(api, ORDERS, powered=True))
