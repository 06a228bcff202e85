"""Assertions that poll for a list of problems, and the start time from which their limits are measured."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from datetime import datetime

from holdfast import ComplaintMatcher, ScenarioFaults, World, expect, throughout, without_complaints
from holdfast.plugin.store import Complaint
from holdfast.plugin.traffic import Incident
from holdfast_examples.common.binding.waiting import poll_every

_POLL_PAUSE = poll_every(0.4)  # seconds; the platform itself polls once a second
_STABILITY_POLL_S = 1.0  # between polls of a state that must not change


@dataclass(frozen=True, slots=True)
class LimitStart:
    """The `time.monotonic()` of the scenario's latest action, from which time limits are measured."""

    at: float


@dataclass(frozen=True, slots=True)
class CloudCheck:
    """An assertion that a list of problems is empty. It holds the expected state and the failure's headline."""

    expected: str
    headline: str

    def assert_now(self, complaints: Iterable[str]) -> None:
        """Raise Broken if `complaints` contains any problem."""
        expect(list(complaints), _has_no_problems(self.expected), self.headline)

    def assert_within(
        self, world: World, limit: float, find_problems: Callable[[], Iterable[Complaint]], lasting: float = 0.0
    ) -> None:
        """Poll until there are no problems. Raise Broken if some remain `limit` seconds after the latest action.

        `lasting` is the number of seconds for which the result must then stay free of problems.
        """
        since = world.things.find(LimitStart)
        remaining_s = max(0.0, limit - (time.monotonic() - since.at)) if since else float(limit)
        matcher = _has_no_problems(f"{self.expected}, within {limit:g} s")
        world.eventually(
            lambda _: [str(problem) for problem in find_problems()],
            matcher,
            remaining_s,
            self.headline,
            lasting=lasting,
            pause=_POLL_PAUSE,
        )

    def assert_eventually(
        self, world: World, find_problems: Callable[[], Iterable[Complaint]], extra_s: float = 0.0
    ) -> None:
        """Poll until there are no problems, or raise Broken after the default timeout plus `extra_s` seconds.

        Use this where the promise has no time limit.
        """
        matcher, timeout_s = _has_no_problems(self.expected), world.suite.limits.at_rest + extra_s
        world.eventually(
            lambda _: [str(problem) for problem in find_problems()],
            matcher,
            timeout_s,
            self.headline,
            pause=_POLL_PAUSE,
        )

    def assert_throughout(self, span: float, find_problems: Callable[[], Iterable[str]]) -> None:
        """Poll for `span` seconds, and raise Broken at the first problem."""
        throughout(
            lambda _: [str(problem) for problem in find_problems()],
            _has_no_problems(self.expected),
            span,
            self.headline,
            every=_STABILITY_POLL_S,
        )


def _has_no_problems(promise: str) -> ComplaintMatcher[list[str]]:
    """Return a matcher for an empty list of problems. `promise` describes the expected state."""
    return without_complaints(promise, list)


def start_limit_timer(world: World) -> None:
    """Make later steps measure their time limits from now."""
    world.things.put(LimitStart(time.monotonic()))


def start_limit_timer_after_fault(world: World) -> None:
    """Wait for the active fault to end, and make later steps measure their time limits from then.

    A fault that was injected under traffic runs for its full duration.
    """
    incident = world.find_incident(Incident)
    if incident:
        incident.await_end()
    else:
        ScenarioFaults(world).wait_for_end()
    start_limit_timer(world)


def parse_timestamp(text: object) -> float:
    """Convert an ISO 8601 timestamp from a record or a log line to Unix time."""
    return datetime.fromisoformat(str(text)).timestamp()
