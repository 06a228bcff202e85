"""Works out the advice for a failed scenario. The report's listener writes it into the result."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from itertools import chain
from typing import Any

from holdfast.base.errors import explanation_of
from holdfast.base.explanation import Advice
from holdfast.base.interrupts import is_stopping
from holdfast.base.paths import is_user_feature
from holdfast.facts.attach import attach_text
from holdfast.findings.commands import holdfast_test
from holdfast.report.formatter import resolve_earlier_failure, settings_at_last_failure
from holdfast.report.labels import promises_of
from holdfast.report.scenario_ids import bare_name_of
from holdfast.runner.feature_targets import target_of_feature
from holdfast.runner.tags import promise_ids
from holdfast.scenario.world import World
lazy from holdfast.checks.advice import Assessment, logs_to_read
lazy from holdfast.checks.web.observer_blocked import ObserverBlocked
lazy from holdfast.findings.finding import Finding
lazy from holdfast.runner.similar_promises import similar_promises
lazy from holdfast.scenario.judging.blame import is_cited, suggested_fixes


def attach_blamed_findings(world: World, step: Any) -> None:
    """Move the findings that a check has blamed to the step that has just ended."""
    step.blamed = world.blamed_findings
    world.blamed_findings = []


def accept_pass_if_fixed(world: World, scenario: Any) -> None:
    """Let a rerun pass if the settings that its failed attempt advised on have changed since.

    Otherwise a pass contradicts that attempt and is inconclusive. A change that exists only in a running server counts
    too.
    """
    if world.contradiction and (earlier_settings := settings_at_last_failure(scenario)) is not None:
        with _errors_as_attachment():
            if Assessment(world).settings_fingerprint() != earlier_settings:
                world.contradiction = ""
                resolve_earlier_failure()


@contextlib.contextmanager
def advise_after_cleanup(world: World, scenario: Any) -> Iterator[None]:
    """Wrap a scenario's clean-up, and afterwards add advice to the scenario if it or the clean-up has failed.

    Before the clean-up, the findings would describe the injected fault instead of the platform.
    """
    since = datetime.now(UTC) - timedelta(seconds=1 + sum(step.duration for step in scenario.all_steps))
    try:
        yield
    except Exception:
        _set_advice(world, scenario, since)
        raise
    if scenario.status.has_failed():
        _set_advice(world, scenario, since)


def _set_advice(world: World, scenario: Any, since: datetime) -> None:
    """Set `scenario.advice`, keyed by the promise of each failed step, and by "" for the whole scenario."""
    failed_steps = [step for step in scenario.all_steps if step.status.has_failed()]
    rerun_command = _rerun_command(scenario, failed_steps)
    scenario.advice = {"": Advice(prove=rerun_command)}
    if is_stopping():
        return
    assessment = Assessment(world)
    with _errors_as_attachment():
        never_reached = any(isinstance(step.exception, ObserverBlocked) for step in failed_steps)
        logs = () if never_reached else tuple(logs_to_read(world, since))
        scenario.advice[""] = Advice(prove=rerun_command, look_at=logs)
        findings_by_promise: dict[str, list[Finding]] = {}
        for step in failed_steps:
            findings = _findings_for(scenario, step, assessment)
            if findings is None:
                continue
            for promise in (*promises_of(step), ""):
                findings_by_promise.setdefault(promise, []).extend(findings)
                scenario.advice[promise] = Advice(suggested_fixes(findings_by_promise[promise]), rerun_command, logs)
        if scenario.advice[""].changes:
            scenario.settings = assessment.settings_fingerprint()


def _findings_for(scenario: Any, step: Any, assessment: Assessment) -> list[Finding] | None:
    """Return the findings whose fixes to suggest for a failed step, or None if the step gets no advice of its own."""
    if step.exception is None:  # such as an undefined step
        return None
    explanation = explanation_of(step.exception)
    blamed = getattr(step, "blamed", ())
    if isinstance(step.exception, AssertionError):
        promises = promises_of(step) or promise_ids(assessment.world.tags or ())
        findings = assessment.relevant_findings(promises, explanation, blamed)
        if not promises:
            with _errors_as_attachment():  # a store that is still down must not cost the fixes that are known
                for name, similar in similar_promises(assessment.world, scenario, step).items():
                    findings.extend(assessment.relevant_findings_of(name, similar, explanation))
        return findings
    # An inconclusive step has broken no promise, so only the findings count that its error names as obstacles.
    obstacles = [finding for finding in blamed if is_cited(finding, explanation)]
    return assessment.relevant_findings((), explanation, obstacles) if obstacles else None


def _rerun_command(scenario: Any, failed_steps: list[Any]) -> str:
    """Return the command that reruns only this scenario, or an empty string for one of a watch."""
    if not getattr(scenario.feature, "is_repeatable", True):
        return ""
    tags = {str(tag) for tag in scenario.effective_tags}
    failed_promises = dict.fromkeys(chain.from_iterable(map(promises_of, failed_steps)))
    expression = " or ".join(f"@{promise}" for promise in failed_promises or promise_ids(tags))
    if "nightly" in tags:
        expression = f"@nightly and ({expression})" if expression else "@nightly"
    arguments = ["--tags", expression] if expression else []
    if is_user_feature(scenario.filename):
        arguments.append(str(scenario.location))
    else:  # The file is in the installed package, so select by name, which behave reads as a regular expression.
        arguments += ["--name", re.sub(r"[^\w ,'%-]", lambda match: re.escape(match[0]), bare_name_of(scenario))]
    return holdfast_test(*arguments, profile=target_of_feature(scenario.feature).profile)


@contextlib.contextmanager
def _errors_as_attachment() -> Iterator[None]:
    """Attach an error in the block to the report instead of raising it, so that it cannot hide the real failure."""
    try:
        yield
    except Exception as error:
        attach_text("Findings could not be read", f"{type(error).__name__}: {error}")
