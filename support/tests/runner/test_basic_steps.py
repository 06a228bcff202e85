"""The steps about pages, health and ready pods are checked before the run, and lose to a team's own."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from holdfast.commands.profile_check.fault_plan.listing import scope_of
from holdfast.language import vocabulary
from holdfast.language.own_steps import readings_of, registry
from holdfast.language.wording.reading import Reading, is_journey
from holdfast.profiles.actions import Action
from holdfast.runner.basic_steps import find_unopened_pages, why_cannot_run
from support.tests.runner.test_hits import PROFILE
from support.tests.runner.test_traffic_plan import CRASH, scenario_of

SITE = PROFILE.site.model_copy(update={"actions": {"opens the website": Action(get="/")}})
ONE_SITE = PROFILE.model_copy(update={"web": {"shop": SITE}})
OPENS = 'When a customer opens the page "/"'
ACTS = "When a customer opens the website"
LOADS = "Then the page loads"


@pytest.fixture(scope="module", autouse=True)
def _steps() -> Iterator[None]:
    with vocabulary.temporary_scope(scope_of(ONE_SITE)):
        yield


def read(step: str) -> Reading:
    (reading,) = readings_of(scenario_of(step).steps[0])
    return reading


@pytest.mark.parametrize(
    ("steps", "remedy"),
    [
        ([CRASH, OPENS, LOADS], ""),
        ([ACTS, LOADS], ""),
        ([LOADS], OPENS),
        (["Given again and again a customer opens the website", LOADS], OPENS),
        ([OPENS, CRASH, LOADS], "Open the page after the fault"),
    ],
)
def test_a_check_needs_a_page_that_was_opened_after_the_fault(steps: list[str], remedy: str) -> None:
    errors = "".join(find_unopened_pages(scenario_of(*steps)))
    assert remedy in errors if remedy else not errors


@pytest.mark.parametrize(
    ("step", "reason"),
    [
        ('When a customer opens the page "https://example.org/"', "path on the website"),
        ('Then the page does not contain "Error" or "Sorry"', "a step for each"),
        ("Then the website has at least 0 ready pods", "never fail"),
        ("Then the whole system has 2 ready pods", "Name one"),
    ],
)
def test_a_mistake_is_explained(step: str, reason: str) -> None:
    assert reason in why_cannot_run(read(step), ONE_SITE)


def test_an_action_wins() -> None:
    assert is_journey(read(ACTS).definition)


@pytest.mark.parametrize(
    ("pattern", "text"),
    [
        ('the page contains "{text}"', 'the page contains "Rings"'),
        ("the response status is {code:d}", "the response status is 200"),
        ("the database is healthy", "the database is healthy"),
    ],
)
def test_a_teams_step_wins(pattern: str, text: str) -> None:
    def own_step(*_: object) -> None:
        pass

    registry.add_step_definition("then", pattern, own_step)
    assert read(f"Then {text}").definition.func is own_step
