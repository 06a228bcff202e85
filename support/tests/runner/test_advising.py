"""A failed scenario gets only the fixes that are relevant to it, or else the logs to read."""

from __future__ import annotations

import shlex
from dataclasses import replace
from datetime import UTC, datetime
from types import SimpleNamespace

import pytest
from behave.model_core import Status
from behave.parser import parse_feature

from holdfast.base.errors import Broken, Unknown, unsafe_target
from holdfast.base.explanation import Explanation, Suggestion
from holdfast.checks.advice import logs_to_read
from holdfast.checks.web import causes
from holdfast.checks.web.causes import causes_of_errors
from holdfast.checks.web.customers import Customers
from holdfast.checks.web.generic_system import GenericSystem
from holdfast.checks.workloads import replacement
from holdfast.discovery import namespace
from holdfast.report.advice import Advice
from holdfast.report.outcome import BROKEN, FAILED, AllureOutcome, with_advice
from holdfast.runner import advising
from holdfast.scenario.world import World
from support.tests.checks.web.test_any_website import CUT, PROFILE, SPACE, Home, world_of


@pytest.fixture
def home(monkeypatch):
    """Its website has neither a PodDisruptionBudget nor a readiness probe."""
    home = Home()
    for name in ("PLATFORM", "KUBECONFIG", "CONTEXT", "PROFILE"):
        monkeypatch.delenv(f"HOLDFAST_{name}", raising=False)
    monkeypatch.setattr(advising, "attach_text", lambda _, error: pytest.fail(error))
    kinds = ("deployments", "replicasets", "pods", "services", "poddisruptionbudgets")
    monkeypatch.setattr(
        namespace,
        "read_namespace",
        lambda *_: namespace.Namespace(SPACE, {kind: home.list(kind, SPACE) for kind in kinds}),
    )
    home.objects["deployments", SPACE, "notes"]["spec"]["template"]["spec"]["containers"][1].pop("readinessProbe")
    return home


def red(world, tags, check=lambda: None, file="features/mine.feature", error=None):
    text = f"Feature: Some\n  {tags}\n  Scenario: It's there (really)\n    Then it is there\n"
    scenario = parse_feature(text, filename=file).scenarios[0]
    world.tags, (step,) = frozenset(scenario.tags), scenario.steps
    check()
    step.status, step.exception = Status.failed, error or Broken("It is not there.")
    advising.attach_blamed_findings(world, step)
    with advising.advise_after_cleanup(world, scenario):
        pass
    return scenario


def codes(scenario):
    return {change.text.split()[0] for change in scenario.advice[""].changes}


def test_only_a_finding_that_explains_the_promise_is_offered(tmp_path, home):
    world = world_of(tmp_path, home, PROFILE)
    assert codes(red(world, "@WB-108")) == {"[no-disruption-budget]"}
    assert codes(red(world, "@WB-104")) == set(), "the missing probe puts it at risk, but was not seen to be the cause"


def test_a_teams_own_scenario_gets_what_its_check_has_blamed_and_no_earlier_steps_blame(tmp_path, home, monkeypatch):
    monkeypatch.setattr(advising, "is_user_feature", lambda _: True)
    world = world_of(tmp_path, home, PROFILE)
    scenario = red(world, "", lambda: causes_of_errors(world, CUT))
    assert codes(scenario) == {"[no-readiness-probe]"}
    assert scenario.advice[""].prove == "holdfast test features/mine.feature:3"
    causes_of_errors(world, CUT)
    advising.attach_blamed_findings(world, SimpleNamespace())
    advice = red(world, "").advice[""]
    assert not advice.changes
    assert f"kubectl -n {SPACE} logs -l " in advice.look_at[0].copy


def test_the_logs_to_read_are_of_the_website_whose_actions_were_done(tmp_path, home):
    suite = world_of(tmp_path, home, PROFILE.replace(", hello-dd", "").partition("own:")[0]).suite
    world = World(suite, "mine", "")
    world.installation = GenericSystem(world)
    world.things.put(Customers(systems={"notes": GenericSystem(World(suite, "mine", "notes"))}))
    named = [suggestion.text.split()[3] for suggestion in logs_to_read(world, datetime.now(UTC))]
    assert named == ["notes", "front"]


def test_the_rerun_command_selects_a_shipped_scenario_by_name(tmp_path, home, monkeypatch):
    monkeypatch.setattr(advising, "is_user_feature", lambda _: False)
    words = shlex.split(red(world_of(tmp_path, home, PROFILE), "@WB-112 @nightly").advice[""].prove)
    assert words[2:] == ["--tags", "@nightly and (@WB-112)", "--name", r"It's there \(really\)"]


def test_a_pass_is_unstable_until_the_finding_is_gone(tmp_path, home, monkeypatch):
    world = world_of(tmp_path, home, PROFILE)
    scenario = red(world, "@WB-108")
    monkeypatch.setattr(advising, "settings_at_last_failure", lambda _: scenario.settings)
    world.contradiction = "Unstable"
    advising.accept_pass_if_fixed(world, scenario)
    assert world.contradiction
    everybody = {"selector": {"matchLabels": {}}, "maxUnavailable": 1}
    home.put("poddisruptionbudgets", {"metadata": {"name": "all"}, "spec": everybody}, SPACE)
    advising.accept_pass_if_fixed(world, scenario)
    assert not world.contradiction


@pytest.mark.parametrize(
    ("outcome", "changes", "told"),
    [
        (AllureOutcome(FAILED, "Away."), (Suggestion("Do."),), Advice((Suggestion("Do."),), "it")),
        (
            AllureOutcome(FAILED, "Away."),
            (),
            Advice(look_at=(Suggestion('in the report: "pods"'), Suggestion("the log"))),
        ),
        (
            AllureOutcome(BROKEN, Explanation("Refused.", advice=Advice((Suggestion("Do."),)))),
            (),
            Advice((Suggestion("Do."),), "it"),
        ),
        (AllureOutcome(BROKEN, Explanation("Not judged.", remedies=["Wait."])), (), Advice()),
        (AllureOutcome(BROKEN, "Cordoned. Wait.", error=unsafe_target("Cordoned.", "Wait.")), (), Advice()),
        (
            AllureOutcome(BROKEN, "Too few.", error=Unknown()),
            (),
            Advice(look_at=(Suggestion('in the report: "pods"'), Suggestion("the log"))),
        ),
    ],
)
def test_a_failure_message_ends_with_a_fix_a_remedy_or_logs_to_read(outcome, changes, told):
    assert with_advice(outcome, Advice(changes, "it", (Suggestion("the log"),)), ["pods"]).explanation.advice == told


def test_advice_to_add_a_replica_includes_the_follow_up_fixes(tmp_path, home):
    world = world_of(tmp_path, home, PROFILE)
    body = home.objects["deployments", SPACE, "notes"]
    body["spec"]["replicas"] = 1
    for container in body["spec"]["template"]["spec"]["containers"]:
        container.pop("lifecycle", None)
    site = SimpleNamespace(name="server", evictable=list, system=world.installation)
    with pytest.raises(Unknown) as unknown:
        replacement._evict_two(world, site, alongside=False)
    scenario = red(world, "@WB-108", error=unknown.value)
    assert {"[single-replica]", "[no-prestop-pause]", "[no-readiness-probe]"} <= codes(scenario)
    assert any("create poddisruptionbudget" in change.copy for change in scenario.advice[""].changes)
    assert not codes(red(world, "@WB-108", error=Unknown("Our own trouble.")))


def test_advice_to_exceed_the_profiles_replicas_updates_the_profile_first(tmp_path, home):
    state = world_of(tmp_path, home, PROFILE).installation.parts.state("server")
    (finding,) = replace(state, wanted=1, exact=True).findings()
    assert [change.copy for change in finding.changes] == [f"replicas: {state.desired}"]


def test_a_sidecars_hook_does_not_clear_the_server(tmp_path, home):
    sidecar, server = home.objects["deployments", SPACE, "notes"]["spec"]["template"]["spec"]["containers"]
    sidecar["lifecycle"], server["lifecycle"] = {"preStop": {"sleep": {"seconds": 5}}}, {}
    system = world_of(tmp_path, home, PROFILE).installation
    assert "no preStop hook" in "".join(map(str, causes.early_exit_findings(system, "server")))
    sidecar["lifecycle"], server["lifecycle"] = {}, sidecar["lifecycle"]
    assert not causes.early_exit_findings(system, "server")


def test_a_teams_own_scenario_gets_the_fixes_of_a_similar_promise(tmp_path, home, monkeypatch):
    world = world_of(tmp_path, home, PROFILE)
    shipped = red(world, "@WB-105").advice[""].changes
    monkeypatch.setattr(advising, "similar_promises", lambda *_: {"front": ["WB-105"], "server": ["WB-105"]})
    assert red(world, "").advice[""].changes == shipped != ()
    assert red(world, "", lambda: causes_of_errors(world, CUT)).advice[""].changes.count(shipped[0]) == 1
    assert not codes(red(world, "", error=Unknown("Our own trouble.")))
