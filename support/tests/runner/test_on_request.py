"""A scenario tagged @on-request runs only if the profile or --tags names its promise."""

import pytest
from behave.configuration import Configuration
from behave.parser import parse_feature

from holdfast.base import catalogue
from holdfast.base.errors import Refusal
from holdfast.base.feature_files import read
from holdfast.base.paths import shipped_dir
from holdfast.profiles import load_profile
from holdfast.report.verdict import ScenarioResult
from holdfast.runner import conclusion, on_request
from holdfast.runner.feature_targets import expand_for_targets, target_of_feature
from holdfast.runner.order import selected_scenarios
from holdfast.runner.tags import expand_tag_aliases
from support.tests.checks.test_disturbances import SITE
from support.tests.profiles.test_settings import written


def selected(arguments, profiles=None, team_features=()):
    """Return the scenarios that run, out of WB-117 and the team's."""
    profiles = profiles or {"notes": load_profile("notes")}
    shipped = read(shipped_dir() / "features/web/cluster_upgrade.feature", None)
    features = expand_for_targets([shipped, *team_features], profiles)
    config = expand_tag_aliases(Configuration(arguments, load_config=False))
    on_request.deselect_unrequested(features, profiles, config)
    return list(selected_scenarios(features, config))


@pytest.mark.parametrize("tags", ["@WB-117", "WB-117", "@WB-113,@WB-117", "@WB-117 or @disruptive"])
def test_its_id_selects_it(tags):
    assert len(selected(["--tags", tags])) == 1


@pytest.mark.parametrize(
    "tags", ["@disruptive", "@P0", "@WB-11*", "@on-request", "not @smoke", "not (@WB-117 and @smoke)", "~@WB-117"]
)
def test_no_broader_selection_does(tags):
    assert selected([f"--tags={tags}"]) == []


def test_neither_does_a_name():
    assert selected(["--name", "drained"]) == []


def test_the_key_counts_only_for_its_own_profile_and_tags_still_narrow(tmp_path):
    asking = load_profile(written(tmp_path, SITE + "also_promises: [WB-117]"))
    profiles = {"notes": load_profile("notes"), "asking": asking}
    (scenario,) = selected(["--no-color"], profiles)
    assert target_of_feature(scenario.feature).profile == "asking"
    assert selected(["--tags", "@smoke"], profiles) == []


def test_a_team_that_uses_the_id_keeps_its_selection(tmp_path):
    text = "Feature: Ours\n  @WB-117\n  Scenario: Ours\n    Then it works\n"
    ours = parse_feature(text, filename=str(tmp_path / "ours.feature"))
    assert [scenario.name for scenario in selected(["--tags", "@WB-117"], team_features=[ours])] == ["Ours"]


def test_a_team_that_uses_the_id_keeps_its_catalogue(tmp_path, monkeypatch):
    (tmp_path / "requirements").mkdir()
    (tmp_path / "requirements/ours.yaml").write_text("requirements: [{id: WB-117, title: Ours}]")
    monkeypatch.setattr(catalogue, "feature_dirs", lambda: [shipped_dir() / "features", tmp_path])
    monkeypatch.setattr(catalogue, "_load_catalogues", catalogue._load_catalogues.__wrapped__)
    assert catalogue.promises.__wrapped__()["WB-117"].title == "Ours"


@pytest.mark.parametrize(("ids", "remedy"), [("[WB117]", "Did you mean 'WB-117'"), ("[PG-118]", "Add 'postgres'")])
def test_an_id_that_would_never_run_is_rejected(tmp_path, ids, remedy):
    with pytest.raises(Refusal, match=remedy):
        load_profile(written(tmp_path, f"{SITE}also_promises: {ids}"))


@pytest.mark.parametrize("ran", ["WB-113", "WB-117"])
def test_a_run_is_complete_without_the_promises_that_nobody_asked_for(tmp_path, monkeypatch, ran):
    result = ScenarioResult("It is drained", "passed", (ran,), folder="web")
    monkeypatch.setattr(conclusion, "read_results", lambda _: [result])
    judged = {promise.id for promise in conclusion.read_run_verdict(tmp_path).judged}
    assert judged & {"WB-113", "WB-117"} == {"WB-113", ran}


@pytest.mark.parametrize(("tags", "count"), [("@disruptive", 0), ("@WB-117", 1)])
def test_a_copy_of_the_shipped_file_also_runs_only_on_request(tmp_path, tags, count):
    text = (shipped_dir() / "features/web/cluster_upgrade.feature").read_text()
    copied = parse_feature(text, filename=str(tmp_path / "features/web/cluster_upgrade.feature"))
    assert len(selected(["--tags", tags], team_features=[copied])) == count


def test_a_team_that_uses_the_tag_keeps_its_scenarios(tmp_path):
    text = "Feature: Ours\n  @OUR-1 @on-request\n  Scenario: Ours\n    Then it works\n"
    ours = parse_feature(text, filename=str(tmp_path / "ours.feature"))
    assert [scenario.name for scenario in selected(["--no-color"], team_features=[ours])] == ["Ours"]


def test_a_hook_that_widens_the_selection_does_not_reach_it():
    profiles = {"notes": load_profile("notes")}
    features = expand_for_targets([read(shipped_dir() / "features/web/cluster_upgrade.feature", None)], profiles)
    assert (
        on_request.deselect_unrequested(features, profiles, Configuration(["--tags=@smoke"], load_config=False)) == []
    )
    assert list(selected_scenarios(features, Configuration(["--no-color"], load_config=False))) == []
