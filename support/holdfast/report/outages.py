"""Reads the downtime of each fault from the results, for the console, summary, first page and history."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from pathlib import Path
from typing import Any, Literal

from holdfast.base.explanation import labelled
from holdfast.facts.attach import read_attached
from holdfast.facts.outages import (
    JUDGED_ATTACHMENT,
    OBSERVED_ATTACHMENT,
    PublishedOutage,
    describe_outage,
    verdict_of_bounds,
)
from holdfast.report.labels import STABLE_TEXT_PARAMETER
from holdfast.report.stored_explanation import explanation_in
from holdfast.report.verdict import ScenarioResult, parse_result, promises_of_step, read_raw_results
from holdfast.verdicts.evidence import excluded_failure_rate

DOWNTIME = "Downtime"  # the label of an outage's line on the console and in the report
OUTAGE_VERDICT_LABELS = {"kept": "within the limit", "broken": "over the limit", "not known": "inconclusive"}


@dataclass(frozen=True, slots=True)
class FaultOutage:
    """An injected fault, as the scenario's steps describe it, and one outage that it caused."""

    description: str
    result: ScenarioResult
    outage: PublishedOutage
    promise: str = ""  # the promise of the step that checked the outage, if the scenario tests several
    stable_description: str = ""  # the description in the words that stay when a shipped feature is reworded

    @property
    def description_with_endpoint(self) -> str:
        """The description of the fault, followed by the endpoint if several were measured."""
        description = self.fault + _shown_suffix(self.outage)
        return f"{description}: {self.outage.who}" if self.outage.one_of_several else description

    @property
    def verdict(self) -> Literal["kept", "broken", "not known"] | None:
        """The verdict from comparing the outage's bounds with its limit, or None if it has no limit."""
        return verdict_of_bounds(self.outage)

    @property
    def fault(self) -> str:
        """The description of the fault, without a suffix such as "(another outage)"."""
        return self.description.removesuffix(_outage_suffix(self.outage))

    @property
    def remarks(self) -> list[str]:
        """Notes on the measurement: lost writes, intermittent failures and, for a pass, the evidence of recovery."""
        outage = self.outage
        remarks = [f"counting {outage.lost} confirmed and then lost"] if outage.lost else []
        if outage.successes_between:
            remarks.append(f"{outage.successes_between} succeeded in between")
        if outage.intermittent_s:
            remarks.append(f"requests failed on and off for at least {outage.intermittent_s:.2f} s")
        if outage.under_own_load:
            remarks.append("some failures came and went with holdfast's own load")
        if outage.in_a_row and self.result.status == "passed":
            remarks.append(
                f"the last {outage.in_a_row} requests succeeded in a row, over {outage.held:.0f} s, which rules out "
                f"a lasting failure rate above {100 * excluded_failure_rate(outage.in_a_row):.2g} %"
            )
        return remarks


def read_fault_outages(results: Path) -> list[FaultOutage]:
    """Return every measured outage in a results folder with its fault, in run order."""
    fault_outages = []
    for raw_result in read_raw_results(results):
        fault_outages += fault_outages_of(raw_result, results)
    return fault_outages


def fault_outages_of(raw_result: Mapping[str, Any], results: Path) -> list[FaultOutage]:
    """Return the validly measured outages of one Allure result with their faults, the worst endpoint first.

    A scenario that a stop condition has cut short has none.
    """
    judged: list[tuple[str, PublishedOutage]] = []
    promise_by_outage: dict[PublishedOutage, str] = {}
    fault = str(raw_result["name"])
    for step, latest_fault in _steps_with_faults(raw_result):
        fault = latest_fault or fault
        outages = [PublishedOutage(**fields) for fields in read_attached(step, results, JUDGED_ATTACHMENT)]
        is_valid = any(outage.under_own_load or verdict_of_bounds(outage) == "not known" for outage in outages)
        if step.get("status") == "broken" and not is_valid:
            continue  # the step is inconclusive because the measurement itself is in doubt
        for outage in outages:
            judged.append((fault, outage))
            if len(promises := promises_of_step(step)) == 1:
                promise_by_outage[outage] = promises[0]

    reported = _without_duplicates(judged)
    # Only steps validate their measurements. If anything is inconclusive, the other outages may be invalid.
    step_statuses = [step.get("status") for step in raw_result.get("steps", ())]
    is_conclusive = "broken" not in (raw_result["status"], *step_statuses)
    for outage in _read_observed_outages(raw_result, results):
        if is_conclusive or outage.under_own_load:
            reported.append((fault, outage))
    if not reported or (result := parse_result(raw_result)).explanation.stop:
        return []
    stable_faults = _stable_faults(raw_result)
    fault_outages = []
    for description, outage in reported:
        suffix, promise = _outage_suffix(outage), promise_by_outage.get(outage, "")
        stable = stable_faults.get(description, description)
        fault_outages.append(FaultOutage(description + suffix, result, outage, promise, stable + suffix))
    return fault_outages


def doubtful_outages_of(
    raw_result: Mapping[str, Any], results: Path, valid: Sequence[FaultOutage]
) -> list[PublishedOutage]:
    """Return the outages that an inconclusive scenario has seen on endpoints without a `valid` measurement.

    A reader must learn of them, but they have no verdict, and stay out of the exports and the trends.
    """
    if explanation_in(raw_result).stop:
        return []
    judged = [PublishedOutage(**fields) for fields in read_attached(raw_result, results, JUDGED_ATTACHMENT)]
    measured_endpoints = {fault_outage.outage.who for fault_outage in valid}
    doubtful = []
    for outage in (*judged, *_read_observed_outages(raw_result, results)):
        if not outage.is_pause and outage.who not in measured_endpoints:
            doubtful.append(replace(outage, promised=None))
    return list(dict.fromkeys(doubtful))


def describe_faults(raw_result: Mapping[str, Any]) -> str:
    """Describe a scenario's faults with the text of its When steps. Return "" if it is skipped or not disruptive."""
    result = parse_result(raw_result)
    if not result.is_disruptive or result.status == "skipped":
        return ""
    steps = [(step, fault) for step, fault in _steps_with_faults(raw_result) if fault]
    if checked_faults := [fault for step, fault in steps if _is_then_step(step)]:
        return ", then ".join(dict.fromkeys(checked_faults))
    if steps:
        _, last_fault = steps[-1]
        return last_fault
    # The scenario ended before its fault, so name the fault that it would have injected.
    names = (str(step["name"]) for step in raw_result.get("steps", ()))
    return next((name.removeprefix("When ") for name in names if name.startswith("When ")), result.name)


def _is_then_step(step: Mapping[str, Any]) -> bool:
    return str(step["name"]).startswith("Then ")


def _stable_faults(raw_result: Mapping[str, Any]) -> dict[str, str]:
    """Return the stable description of each fault of a result, by its description."""
    pairs = zip(_steps_with_faults(raw_result), _steps_with_faults(raw_result, stable=True), strict=True)
    return {fault: stable_fault for (_, fault), (_, stable_fault) in pairs}


def _steps_with_faults(
    raw_result: Mapping[str, Any], *, stable: bool = False
) -> Iterator[tuple[Mapping[str, Any], str]]:
    """Yield each step that was run, with the text of the latest When step and its And steps ("" before the first)."""
    step_type = ""
    faults: list[str] = []
    for step in raw_result.get("steps", ()):
        if step.get("status") == "skipped":
            continue
        keyword, _, text = str(step["name"]).partition(" ")
        if stable:
            parameters = {parameter["name"]: parameter.get("value") for parameter in step.get("parameters", ())}
            text = parameters.get(STABLE_TEXT_PARAMETER) or text
        if keyword not in ("And", "But"):
            step_type = keyword
        if keyword == "When":
            faults = []
        if step_type == "When":
            faults.append(re.sub("^this ", "a ", text))  # "this" refers to a step that the reader does not see
        yield step, ", then ".join(faults)


def _outage_suffix(outage: PublishedOutage) -> str:
    """Return the suffix that distinguishes several outages of one fault, or "" for the main one.

    It is part of history keys and metric labels, so its wording must not change.
    """
    if outage.another:
        return " (another outage)"
    return f" (after {outage.after})" if outage.after else ""


def _shown_suffix(outage: PublishedOutage) -> str:
    return " (slow again)" if outage.another and outage.is_stall else _outage_suffix(outage)


def _without_duplicates(judged: Sequence[tuple[str, PublishedOutage]]) -> list[tuple[str, PublishedOutage]]:
    """Remove repeated (fault, outage) pairs, preferring an outage with a limit to the same one without.

    A step that measures from a later event also reports the full outage, which another step may have checked.
    """
    checked_in_full = {
        (fault, outage.who) for fault, outage in judged if outage.promised is not None and not outage.after
    }
    unique = []
    for fault, outage in dict.fromkeys(judged):
        if outage.promised is not None or (fault, outage.who) not in checked_in_full:
            unique.append((fault, outage))
    return unique


def _read_observed_outages(raw_result: Mapping[str, Any], results: Path) -> Iterator[PublishedOutage]:
    """Yield the outages that were observed during a scenario in addition to those that its steps have judged."""
    for attached in read_attached(raw_result, results, OBSERVED_ATTACHMENT):
        for fields in attached:
            yield PublishedOutage(**fields)


def format_outage_limit(outage: PublishedOutage) -> str:
    """Format an outage's limit as an addition to its duration, such as ", promised 30 s". Empty if it has none."""
    return "" if outage.promised is None else f", promised {outage.promised:g} s"


def format_utc_date(moment: datetime) -> str:
    """Format a UTC time for display, such as "3 May 2026, 14:05 UTC"."""
    return f"{moment:%-d %B %Y, %H:%M} UTC"


def outage_console_line(fault_outage: FaultOutage) -> str:
    """Return the line that the console prints for an outage, below its scenario."""
    outage = fault_outage.outage
    downtime = f"{outage.who}{_shown_suffix(outage)}: {describe_outage(outage, 'down for ')}"
    return labelled(DOWNTIME, "; ".join([downtime + format_outage_limit(outage), *fault_outage.remarks]))
