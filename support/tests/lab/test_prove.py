"""`holdfast prove`: how sabotages are selected and grouped, and when one counts as caught."""

from __future__ import annotations

import json
import shutil
from contextlib import nullcontext
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Refusal
from holdfast.base.explanation import Explanation
from holdfast.cli import main
from holdfast.clusters import choice
from holdfast.commands.test import run
from holdfast.facts import folders
from holdfast.report.stored_explanation import status_details
from holdfast_lab import bring_up, delivery, platforms, prove, reservation, systems
from holdfast_lab.plugin import LAB
from holdfast_lab.prove import PromiseOutcome, group_into_runs, judge, judge_harmless, outcomes, select_variants
from holdfast_lab.sabotage import Sabotage, catalogue
from support.tests.acceptance.conftest import SYSTEMS

BROKEN = Sabotage("JS-S-99", "stock is kept", "live", ["JS-206"], "stock unchanged after a confirmed sale")


def test_a_failure_that_names_the_cause_counts_as_caught() -> None:
    seen = {
        "JS-206": PromiseOutcome(["failed"], ["The sale of Anna: Stock unchanged after\na confirmed sale (10 pieces)."])
    }
    assert judge(BROKEN, seen, ["JS-206"]) == []


@pytest.mark.parametrize(
    ("outcome", "complaint"),
    [
        (PromiseOutcome(["passed"], []), "JS-206 did not fail (status: passed)"),
        (PromiseOutcome(["broken"], []), "JS-206 did not fail (status: broken)"),
        (PromiseOutcome(["skipped"], []), "JS-206 did not fail (status: skipped)"),
        (None, "JS-206 was not tested"),
    ],
)
def test_no_status_other_than_failed_counts_as_caught(outcome: PromiseOutcome | None, complaint: str) -> None:
    assert complaint in judge(BROKEN, {"JS-206": outcome} if outcome else {}, ["JS-206"])


def test_a_failure_without_the_cause_does_not_count_as_caught() -> None:
    complaints = judge(BROKEN, {"JS-206": PromiseOutcome(["failed"], ["something is wrong"])}, ["JS-206"])
    assert complaints == ["no message names the cause 'stock unchanged after a confirmed sale' in its first 10 lines"]


def test_results_are_read_per_promise(tmp_path: Path) -> None:
    tags = [{"name": "requirement", "value": value} for value in ("JS-206", "JS-207")]
    result = {"status": "failed", "labels": tags, "statusDetails": {"message": "why"}}
    (tmp_path / "1-result.json").write_text(json.dumps(result))
    seen = outcomes(tmp_path)
    assert sorted(seen) == ["JS-206", "JS-207"]
    assert seen["JS-206"].messages == ["why"]


@pytest.mark.parametrize(("status", "caught"), [("failed", True), ("broken", False)])
def test_a_second_failed_step_may_name_the_cause(tmp_path: Path, status: str, caught: bool) -> None:
    first = {"name": "first", "status": "failed", "statusDetails": {"message": "Too late."}}
    details = status_details(Explanation("Wrong.", observations=[BROKEN.named_cause]))
    second = {"name": "second", "status": status, "statusDetails": vars(details)}
    result = {**first, "labels": [{"name": "requirement", "value": "JS-206"}], "steps": [first, second]}
    (tmp_path / "1-result.json").write_text(json.dumps(result))
    assert (judge(BROKEN, outcomes(tmp_path), ["JS-206"]) == []) == caught


def test_a_harmless_variant_must_fail_no_test() -> None:
    seen = {"JS-206": PromiseOutcome(["passed", "skipped"])}
    assert judge_harmless(seen, exit_code=0) == []
    assert judge_harmless(seen, exit_code=3) == ["the run ended with exit code 3"]
    assert judge_harmless(seen | {"JS-207": PromiseOutcome(["passed", "broken"])}, exit_code=1) == [
        "JS-207 did not pass (status: broken)"
    ]


def test_a_sabotage_id_selects_its_system(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOLDFAST_PROFILE", "orders.yaml")
    ((system, sabotage),) = select_variants(["JS-S-28"])
    assert (system.name, sabotage.id) == ("jewelry-shop", "JS-S-28")
    ((setup, sabotage),) = select_variants(["PG-H-01"])
    assert (setup.up_option, sabotage.must_fail) == ("--with patroni", [])


def test_selectors_that_match_several_variants() -> None:
    def ids(*wanted: str) -> list[str]:
        return [sabotage.id for _, sabotage in select_variants(wanted, SYSTEMS)]

    assert ids("all") == ids("two-rooms") == ["TR-S-01"]
    assert ids("harmless") == ["TR-H-01"]
    assert ids("all", "TR-S-01") == ["TR-S-01"], "each is proved once"
    with pytest.raises(Refusal, match="There is no sabotage TR-S-02"):
        ids("TR-S-02")


def test_a_sabotage_that_two_systems_ship_is_proved_on_both(tmp_path: Path) -> None:
    for name in ("two_rooms", "two_halls"):
        shutil.copytree(SYSTEMS / "two_rooms", tmp_path / name)
    found = [(system.name, variant.id) for system, variant in select_variants(["TR-S-01", "all"], tmp_path)]
    assert found == [("two-halls", "TR-S-01"), ("two-rooms", "TR-S-01")]


def test_sabotages_with_one_id_have_a_proof_each_and_can_be_proved_alone() -> None:
    names = [variant.name for _, variant in select_variants(["all", "harmless"])]
    assert len(names) == len(set(names)), "give one of them a `suffix`"
    assert [system.name for system, _ in select_variants(["WB-S-05"])] == ["django", "hello-dd"]
    assert [system.name for system, _ in select_variants(["WB-S-05.django"])] == ["django"]
    assert [system.name for system, _ in select_variants(["WB-S-05.hello-dd"])] == ["hello-dd"]


def _tried(*wanted: str) -> list[list[str]]:
    return [[variant.id for variant in tried] for _, tried in group_into_runs(select_variants(wanted))]


def test_harmless_variants_are_tried_together_unless_they_contradict_each_other() -> None:
    assert _tried("JS-H-05", "JS-H-09", "JS-H-11") == [["JS-H-05", "JS-H-09", "JS-H-11"]]
    assert _tried("JS-H-11", "JS-H-13") == [["JS-H-11"], ["JS-H-13"]], "both make starts slow"
    assert _tried("JS-S-28", "JS-S-30") == [["JS-S-28"], ["JS-S-30"]], "each must be caught by itself"
    assert ["HD-H-01", "HD-H-02", "HD-H-03", "HD-H-04"] in _tried("harmless")
    assert len(_tried("harmless")) == 14, "three of the shop, two of each other system, one of each kind"


def test_variants_that_change_the_same_field_are_incompatible() -> None:
    def scale_to(size: int, **more: str) -> Sabotage:
        patch = {"kind": "deployment", "name": "hall", "body": {"spec": {"replicas": size}}}
        return Sabotage("TR-H-02", "more halls", "live", [], steps=({"patch": patch},), **more)  # type: ignore[arg-type]

    other = {"kind": "configmap", "name": "hall", "body": {"data": {"LIGHT": "on"}}}
    assert not scale_to(3).is_compatible_with(scale_to(4))
    assert scale_to(3).is_compatible_with(Sabotage("TR-H-03", "light", "live", [], steps=({"patch": other},)))
    assert not scale_to(3).is_compatible_with(Sabotage("TR-H-03", "light", "live", [], profile="rooms.yaml"))


@pytest.fixture
def calls(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> list[str]:
    """Record the calls that a proof makes, in order. The fake behave succeeds and leaves no results."""
    recorded: list[str] = []

    def note(name: str) -> Any:
        return lambda *_, **__: (recorded.append(name), nullcontext())[1]  # type: ignore[func-returns-value]

    for name in ("run_exclusively", "deploy", "remove"):
        monkeypatch.setattr(delivery, name, note(name))
    monkeypatch.setattr(delivery, "restore_replica_counts", lambda _: None)
    monkeypatch.setattr(
        bring_up, "build_optional_programs", lambda names, *_: recorded.extend(f"add {name}" for name in names)
    )
    monkeypatch.setattr(choice, "choose_and_export", MagicMock())
    monkeypatch.setattr(platforms, "by_name", MagicMock())
    monkeypatch.setattr(reservation, "reserved_for", lambda *_: nullcontext())
    monkeypatch.setattr(folders, "new_run_dir", lambda _: tmp_path)
    monkeypatch.setattr(prove, "store_proof", lambda *proof: recorded.append(f"proof {proof}"))

    def behave(arguments: list[str], environment: dict[str, str]) -> int:
        recorded.append(f"behave {arguments} {environment['HOLDFAST_PROFILE']}")
        return 0

    monkeypatch.setattr(run, "behave", behave)
    monkeypatch.setenv("HOLDFAST_PROFILE", "orders.yaml")
    return recorded


def test_a_proof_is_run_with_the_profile_of_its_system(calls: list[str]) -> None:
    assert prove.prove(["TR-H-01"], home=SYSTEMS) == 0
    assert calls == [
        "run_exclusively",
        *("remove", "deploy", "behave [] two-rooms", "remove"),
        "proof ('TR-H-01', True, [])",
        "deploy",  # the healthy system, once after all its variants
    ]


def test_a_partial_run_is_not_recorded_as_a_proof(calls: list[str]) -> None:
    assert main(["prove", "JS-H-12", "JS-H-06", "features/jewelry-shop/selling", "--tags", "@smoke"]) == 0
    assert "behave ['features/jewelry-shop/selling', '--tags', '@smoke'] jewelry-shop" in calls
    assert not [event for event in calls if event.startswith("proof")]


def test_a_failed_group_suggests_trying_each_variant_alone(
    calls: list[str], monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(prove, "outcomes", lambda _: {"JS-206": PromiseOutcome(["passed", "failed"], ["why"])})
    assert prove.prove(["JS-H-12", "JS-H-06"]) == 1
    assert calls.index("add metrics-server") < calls.index("deploy"), "a skipped scenario proves nothing"
    said = capsys.readouterr().err
    assert 'holdfast prove JS-H-12 --tags "@JS-206"; holdfast prove JS-H-06 --tags "@JS-206"' in said
    assert not [event for event in calls if event.startswith("proof")], "any of them may have caused the failure"


def test_the_catalogue_of_promises_lists_every_sabotage_that_can_be_proved() -> None:
    expected: dict[str, list[tuple[str, str]]] = {}
    for sabotage in (sabotage for system in systems.all_systems() for sabotage in catalogue(system).values()):
        for promise in sabotage.must_fail:
            expected.setdefault(promise, []).append((sabotage.name, sabotage.change))
    assert LAB.sabotages() == expected != {}


def test_a_set_up_under_another_licence_is_proved_only_by_its_name():
    assert "mongodb" not in {system.name for system, _ in select_variants(["all", "harmless"])}
    named = select_variants(["mongodb"])
    assert {system.name for system, _ in named} == {"mongodb"}
    assert named[0] in select_variants([named[0][1].name])


def test_a_sabotage_whose_scenario_was_skipped_is_reported_with_the_reason(tmp_path):
    result = {
        "status": "skipped",
        "statusDetails": {"message": "needs a faster host"},
        "labels": [{"name": "requirement", "value": "JS-206"}],
    }
    (tmp_path / "1-result.json").write_text(json.dumps(result))
    problems = judge(BROKEN, outcomes(tmp_path), ["JS-206"])
    assert problems[:2] == ["JS-206 did not fail (status: skipped)", "needs a faster host"]
