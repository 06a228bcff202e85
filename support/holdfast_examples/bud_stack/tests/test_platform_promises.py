"""What the platform for models promises is told from what breaks it, each time with the cause."""

from __future__ import annotations

import json
import re
from dataclasses import replace
from email import message_from_string
from typing import Any

import pytest
import yaml

from holdfast.base.catalogue import document, promises
from holdfast.base.errors import Unknown
from holdfast.base.matchers.base import mismatch
from holdfast.base.paths import project_dir
from holdfast.observer.observer import HttpAnswer
from holdfast_examples.bud_stack.binding import checks, reasons, sidecars
from holdfast_examples.bud_stack.binding.accounts import guessing, secrecy
from holdfast_examples.bud_stack.binding.questions import usage
from holdfast_examples.bud_stack.binding.records import Sight, Work
from holdfast_examples.bud_stack.binding.settings import Dapr, Rate
from holdfast_examples.bud_stack.binding.work import forms, progress, troubles, witnesses
from holdfast_examples.bud_stack.tests import fake_platform as made
from holdfast_examples.bud_stack.tests.fake_platform import (
    ANNA,
    COMPLETED,
    RECORD,
    FakePlatform,
    answer,
    refusal,
    sight,
    work,
)
from holdfast_examples.common.binding.rejections import InvalidRequests, is_refused_because
from support.tests.controls.control import fake

CANCELLED = "Cancelled by user"


@pytest.mark.parametrize(
    ("cause", "seen", "words"),
    [
        ("the work was cancelled", COMPLETED, "work went on after the cancellation"),
        ("the work was cancelled", work(sight(1, "failed", "TERMINATED", "STARTED", reason=CANCELLED)), "was begun"),
        ("the work was cancelled", work(sight(1, "failed", "COMPLETED", reason=CANCELLED)), "no step is not shown"),
        ("the model keeps crashing", made.DAMAGED, 'its reason is "damaged"'),
        ("the model is damaged", work(sight(1, "failed", "FAILED", reason="damaged")), "is not shown as FAILED"),
        ("the model is damaged", work(made.DAMAGED.sights[0], replace(made.DAMAGED.now, at=22)), "21.0 s after"),
    ],
)
def test_failed_work_must_show_its_cause_at_its_step_in_time(cause: str, seen: Work, words: str) -> None:
    assert words in mismatch(progress.has_failed(progress.CAUSES[cause], 20), seen)


@pytest.mark.parametrize(
    ("sights", "words"),
    [
        (made.BACKWARDS.sights, "went from COMPLETED to STARTED"),
        ([sight(1, "in_progress", "FAILED"), made.DONE], "went from FAILED to COMPLETED"),
        ([sight(1, "in_progress", "STARTED"), sight(2, "in_progress", "STARTED", eta=2), made.DONE], "time grew"),
        ([Sight(1, "in_progress", steps={made.STEPS[1]: "STARTED"}), made.DONE], "out of their order"),
        ([sight(1, "in_progress", "STARTED"), sight(2, "completed", "COMPLETED", eta=0)], "is not shown"),
    ],
)
def test_progress_that_goes_back_or_leaves_something_out_is_named(sights: list[Sight], words: str) -> None:
    assert words in mismatch(progress.moves_forward(), work(*sights))


def test_what_nobody_has_looked_at_is_unknown() -> None:
    unseen: Any = (
        (progress.moves_forward(), work(made.DONE)),
        (progress.was_not_offered_early(), work(made.DONE)),
        (secrecy.are_kept(), {"messages": []}),
        (checks.are_alike(), fake(answers=[answer()])),
    )
    for matcher, seen in unseen:
        with pytest.raises(Unknown):
            matcher.complaints(seen)


@pytest.mark.parametrize(
    ("seen", "words"),
    [
        (made.usage(), "a message was lost: 0 records of 1"),
        (made.usage(RECORD, RECORD | {"inference_id": "i2"}), "one question was recorded twice"),
        (made.usage(RECORD, RECORD | {"endpoint_id": "e2"}), "the figures contain questions of others"),
        (made.usage(RECORD | {"inference_id": "i2"}), "has no record under its number"),
        (made.usage(RECORD | {"output_tokens": 7}), "output_tokens is 7 instead of 2"),
        (made.usage(RECORD, counted=2), "the model has counted 2 of 1"),
        (made.usage(RECORD, asked=made.question(text="#fail now")), "an error was reported as a success"),
        ([], "nobody asked"),
    ],
)
def test_usage_that_is_not_that_of_the_questions_says_how(seen: list[usage.Usage], words: str) -> None:
    assert words in mismatch(usage.is_complete(), seen)


def test_a_refusal_must_name_its_mistake_and_a_list_must_hide_what_is_not_ones_own() -> None:
    mistake, foreign = (reasons.REASONS[one] for one in ("it contains a mistake", "it belongs to somebody else"))
    unnamed = checks.Mistaken("no name", refusal(422, "invalid_request"), named="password")
    assert "does not name password" in mismatch(is_refused_because(mistake), InvalidRequests("It", [unnamed]))
    assert checks.Searched("a list", answer([]), "shown", "p1").complaints(foreign) == []
    assert checks.Searched("a list", answer(["p1"]), "shown", "p1").complaints(foreign) == ["shown"]
    assert checks.Searched("a list", refusal(503, "away"), "shown", "p1").complaints(foreign)


def test_a_race_needs_a_winner_and_reasons_for_the_others() -> None:
    taken, one = refusal(400, "name_taken"), checks.has_one_winner()
    assert "nobody succeeded" in mismatch(one, checks.Race([taken, taken], reasons.TAKEN, "two"))
    assert "answered 500" in mismatch(one, checks.Race([answer(), refusal(500, "oops")], reasons.TAKEN, "two"))


def test_a_limit_must_be_neither_stricter_than_agreed_nor_silent_on_the_time() -> None:
    rate, slowed, told = Rate(attempts=2, seconds=10), guessing.is_slowed_down(), refusal(429, "too_many_attempts")
    assert "1 passed instead of 2" in mismatch(slowed, guessing.Flood([answer(), told, told], rate))
    assert 'the time to come back is ""' in mismatch(slowed, guessing.Flood([answer(), answer(), told], rate))
    assert "a forged sender address" in mismatch(slowed, guessing.Flood([answer()] * 3, rate, forged=True))


def test_a_model_that_one_witness_does_not_know_is_named() -> None:
    running, route = {"name": "hf-1-model", "status": "running"}, {"providers": {"vllm": {"model_name": "hf-1-model"}}}
    labelled = [{"metadata": {"labels": {"bud.dev/endpoint": "hf-1-model"}}}]

    def disagreements(workloads: list[Any]) -> list[str]:
        pages, tables = {"GET": [answer({"endpoints": [running]})]}, {"endpoint": [running]}
        there = [fake(listed=lambda _: workloads)]
        return witnesses.disagreements(
            FakePlatform(pages, tables, [json.dumps(route)], current=[COMPLETED], targets=there)
        )

    assert disagreements(labelled) == []
    assert "0 times to the cluster" in disagreements([])[0]
    assert "2 times to the cluster" in disagreements(labelled * 2)[0]


def test_only_a_step_that_was_finished_counts_as_repeated() -> None:
    assert troubles.repeated([("w1", "second"), ("w2", "first")], {"w1": ["first"]}) == []
    assert troubles.repeated([("w1", "first")], {"w1": ["first"]})


def test_a_form_with_a_file_can_be_read_by_anybody() -> None:
    call = forms.cluster_step(FakePlatform(), ANNA, {"step_number": 2}, ("cluster.yaml", "kind: Config\n"))
    form: Any = message_from_string(f"Content-Type: {call.headers['Content-Type']}\r\n\r\n{call.body}")
    number, file = form.get_payload()
    assert (number.get_payload(), file.get_filename(), file.get_payload()) == ("2", "cluster.yaml", "kind: Config\n")


def _sidecars(health: int = 204, loaded: str = "state.redis", topic: str = "progress", shares: bool = True) -> str:
    told = {"components": [{"name": "state", "type": loaded}], "subscriptions": [{"topic": topic}]}
    one = sidecars.Sidecar(HttpAnswer(health, {}, "", 0, ""), HttpAnswer(200, {}, json.dumps(told), 0, ""), shares)
    agreed = Dapr(workloads=["application"], components={"state": "state.redis"}, topics=["progress"])
    return "; ".join(sidecars.Sidecars(agreed, {"budapp-1": one}).differences())


def test_a_sidecar_that_lacks_something_is_named() -> None:
    assert _sidecars() == ""
    assert "budapp-1 is not healthy: 500" in _sidecars(health=500)
    assert "has loaded state: state.in-memory" in _sidecars(loaded="state.in-memory")
    assert "they subscribe to other" in _sidecars(topic="other")
    assert "cannot be read through another" in _sidecars(shares=False)


def test_every_promise_is_of_one_kind_and_has_a_sabotage() -> None:
    own = {one.id for one in promises().values() if one.system == "bud-stack"}
    kinds = [part for part in document() if part.system == "bud-stack" and part.tag and not part.tag_is_fallback]
    assert sorted(one for part in kinds for one in part.promises) == sorted(own)
    catalogue = yaml.safe_load(
        (project_dir() / "support/holdfast_examples/bud_stack/sabotages/catalogue.yaml").read_text()
    )
    assert own - {one for entry in catalogue for one in entry["must_fail"]} == set()


def test_what_a_scenario_makes_up_is_valid_unique_marked_with_its_run_and_removed() -> None:
    system, registered = FakePlatform(run="run7"), list[str]()
    del system.mark
    system.left_data = fake(removed_by=lambda name, action, left: registered.extend([name, left.prefix]))
    people = [system.visitor() for _ in range(20)]
    assert len({one.email for one in people}) == len({one.password for one in people}) == 20
    assert all(re.fullmatch(r"hf-run7-[0-9a-f-]+@example\.com", one.email) for one in people)
    assert all(re.fullmatch(r"Aa1-\w{8,}", one.password) for one in people), "a capital, a letter, a digit and a sign"
    assert registered == ["remove what the scenario has made on the platform", system.mark]
