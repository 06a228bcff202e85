"""A long wait for requests says what it waits for, and how long that will take."""

from itertools import count
from unittest.mock import MagicMock

import pytest

from holdfast.base.terminal import current_activity
from holdfast.checks.sample import await_requests
from holdfast.checks.workloads.replacement import SampleStart
from holdfast.observer import sample_progress
from holdfast.observer.run import ProbeRun
from holdfast.verdicts.attempts import Attempt

EXPECTED = ["", "", "40 of the 3000 requests that a verdict needs; about 24 min 40 s more at 2.0 a second"]


@pytest.fixture(autouse=True)
def five_seconds_between_polls(monkeypatch):
    monkeypatch.setattr(sample_progress, "monotonic", count(0, 5).__next__)


def growing_counts(shown):
    for number in (20, 40, 3000):
        shown.append(current_activity())
        yield number


def test_the_wait_before_a_fault_shows_its_progress():
    shown = []
    run = ProbeRun("run", MagicMock(), 1.0)
    run.confirmed = MagicMock(side_effect=growing_counts(shown))
    assert run.wait_confirmed(3000, "page", 60) == 3000
    assert (shown, current_activity()) == (EXPECTED, "")


def test_the_wait_after_a_fault_shows_its_progress():
    shown = []
    world, success = MagicMock(), Attempt("page", 0, 1.0, 1.0, 1.1, "ok")
    world.traffic.specification.groups = {}
    world.traffic.run.journal.rates = {"page": 2.0}
    world.traffic.run.attempts.side_effect = ([success] * number for number in growing_counts(shown))
    world.eventually = lambda poll, *_, **__: [poll(None) for _ in EXPECTED]
    await_requests(world, SampleStart(0.0, 3000), dense_count=False)
    assert (shown, current_activity()) == (EXPECTED, "")
