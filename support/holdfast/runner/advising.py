"""Gives a red scenario its advice, which the listener writes into the result."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from typing import Any

from holdfast.base.errors import explanation_of
from holdfast.base.explanation import Advice
from holdfast.base.interrupts import is_stopping
from holdfast.base.paths import is_own
from holdfast.checks.advice import Assessment, logs_to_read
from holdfast.findings.commands import holdfast_test
from holdfast.findings.finding import Finding
from holdfast.report.attach import attach_text
from holdfast.report.attempts import settings_before
from holdfast.report.labels import bare_name_of, promise_of
from holdfast.runner.subjects import subject_of
from holdfast.runner.tags import promise_ids
from holdfast.scenario.judging.blame import changes_of, is_cited
from holdfast.scenario.world import World


def note_blame(world: World, step: Any) -> None:
    """Move the findings that a check has blamed to the step that has just ended."""
    step.blamed = world.blamed_findings
    world.blamed_findings = []


def heed_fix(world: World, scenario: Any) -> None:
    """A pass contradicts no earlier red attempt when what that one advised was changed, if only in a running server."""
    if world.contradiction and (before := settings_before(scenario)) is not None:
        with _quietly():
            world.contradiction = world.contradiction if Assessment(world).settings() == before else ""


@contextlib.contextmanager
def advising_after(world: World, scenario: Any) -> Iterator[None]:
    """Around the clean-up: only after it are the findings those of the platform, and not of the fault."""
    since = datetime.now(UTC) - timedelta(seconds=1 + sum(step.duration for step in scenario.all_steps))
    try:
        yield
    except Exception:
        _advise(world, scenario, since)
        raise
    if scenario.status.has_failed():
        _advise(world, scenario, since)


def _advise(world: World, scenario: Any, since: datetime) -> None:
    """Set `scenario.advice`, which has advice for the promise of each red step, and under "" for the whole scenario."""
    red_steps = [step for step in scenario.all_steps if step.status.has_failed()]
    prove = _proof(scenario, red_steps)
    scenario.advice = {"": Advice(prove=prove)}
    if is_stopping():
        return
    assessment = Assessment(world)
    with _quietly():
        logs = tuple(logs_to_read(world, since))
        scenario.advice[""] = Advice(prove=prove, look_at=logs)
        findings_by_promise: dict[str, list[Finding]] = {}
        for step in red_steps:
            findings = _findings_for(step, assessment)
            if findings is None:
                continue
            for promise in dict.fromkeys((promise_of(step), "")):
                findings_by_promise.setdefault(promise, []).extend(findings)
                scenario.advice[promise] = Advice(changes_of(findings_by_promise[promise]), prove, logs)
        if scenario.advice[""].changes:
            scenario.settings = assessment.settings()


def _findings_for(step: Any, assessment: Assessment) -> list[Finding] | None:
    """Return the findings whose fixes a red step offers, or None if the step gets no advice of its own."""
    if step.exception is None:  # such as an undefined step
        return None
    explanation = explanation_of(step.exception)
    blamed = getattr(step, "blamed", ())
    if isinstance(step.exception, AssertionError):
        promises = [promise_of(step)] if promise_of(step) else promise_ids(assessment.world.tags or ())
        return assessment.bearing_on(promises, explanation, blamed)
    # An inconclusive step has broken no promise, so only the findings count that its error names as obstacles.
    obstacles = [finding for finding in blamed if is_cited(finding, explanation)]
    return assessment.bearing_on((), explanation, obstacles) if obstacles else None


def _proof(scenario: Any, red: list[Any]) -> str:
    """The command that runs this scenario again, and no other."""
    tags = {str(tag) for tag in scenario.effective_tags}
    ids = [*dict.fromkeys(filter(None, map(promise_of, red)))] or [*promise_ids(tags)]
    wanted = " or ".join(f"@{one}" for one in ids)
    if "nightly" in tags:
        wanted = f"@nightly and ({wanted})" if wanted else "@nightly"
    if is_own(scenario.filename):
        which = [str(scenario.location)]
    else:  # its file lies in the installed package; behave takes a name for a pattern
        which = ["--name", re.sub(r"[^\w ,'%-]", lambda sign: re.escape(sign[0]), bare_name_of(scenario))]
    profile = subject_of(scenario.feature).profile
    return holdfast_test(*(["--tags", wanted] if wanted else []), *which, profile=profile)


@contextlib.contextmanager
def _quietly() -> Iterator[None]:
    """Advice must never hide what went wrong before it."""
    try:
        yield
    except Exception as error:
        attach_text("Findings could not be read", f"{type(error).__name__}: {error}")
