"""Finds mistakes in the steps about pages, health, ready pods and commands, before the run."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from holdfast.checks.full_recovery import WEBSITE, WHOLE_SYSTEM
from holdfast.language import vocabulary
from holdfast.language.grammar import is_disruptive
from holdfast.language.own_steps import readings_of
from holdfast.language.wording.reading import Reading, is_journey
from holdfast.profiles import Profile
lazy from holdfast.checks.web.opened_page import NEEDS_A_PAGE, why_cannot_open
lazy from holdfast.journeys.client import traffic as client_traffic
lazy from holdfast.watch.command_step import why_undefined

_PAGE_STEPS, _READINESS_STEPS = "page_steps.py", "readiness_steps.py"
_SEVERAL_TEXTS = re.compile(r'",? (?:and|or|nor|but) [^"]*"')  # behave reads "a" or "b" as one text with quotes in it


def why_cannot_run(reading: Reading, profile: Profile) -> str:
    """Return why one of these steps cannot run for a profile, worded to follow its text, or an empty string."""
    if _is_defined_in(reading, "command_steps.py"):
        return why_undefined(profile, reading.values["command"])
    if _is_defined_in(reading, "client_steps.py"):
        return client_traffic.why_undefined(profile, reading.values["client"])
    if _is_defined_in(reading, _READINESS_STEPS):
        return _why_part_is_unfit(reading.values, profile)
    if not _is_defined_in(reading, _PAGE_STEPS):
        return ""
    if not _is_page_check(reading):
        return why_cannot_open(profile, reading.values.get("path", ""))
    if _SEVERAL_TEXTS.search(reading.values.get("text", "")):
        return "names several texts. Write a step for each."
    return ""


def _why_part_is_unfit(values: Mapping[str, Any], profile: Profile) -> str:
    part = values["part"]
    if "pods" not in values and "min_pods" not in values:
        return ""
    if values.get("min_pods") == 0:
        return "can never fail. Expect at least 1 pod."
    if part == WHOLE_SYSTEM:
        return "counts the pods of one workload or store. Name one."
    if part == WEBSITE and not (profile.web and profile.site.workloads):
        return "needs the website's pods. Add `workloads` to the website in the profile."
    stores = [store for name, store in profile.stores.items() if part in (name, store.noun)]
    if stores and part not in profile.entries and not any(store.has_pods for store in stores):
        return f'counts pods, but the {part} is an external store. Write "the {part} is healthy".'
    return ""


def checks_a_page(scenario: Any) -> bool:
    """Return whether a scenario has a shipped Then step about a page."""
    return any(any(map(_is_page_check, readings_of(step))) for step in scenario.all_steps)


def find_unopened_pages(scenario: Any) -> Iterator[str]:
    """Yield an error for each step that checks a page, if none has been opened since the latest fault."""
    if not checks_a_page(scenario):
        return
    reason = NEEDS_A_PAGE
    for step in scenario.all_steps:
        readings = readings_of(step)
        if len(readings) != 1:  # reported elsewhere
            return
        reading = readings[0]
        function = reading.definition.func
        if _is_page_check(reading):
            if reason:
                yield f'{step.location}: "{step.name}" {reason}'
        elif is_disruptive(function):
            reason = reason or "would check a page from before the fault. Open the page after the fault."
        elif is_journey(reading.definition):
            if function.__name__ != "somebody_keeps_doing":
                reason = ""
        elif _is_defined_in(reading, _PAGE_STEPS) or not vocabulary.is_shipped(reading.definition.location.filename):
            reason = ""  # a team's step may open a page by calling a shipped step


def _is_page_check(reading: Reading) -> bool:
    return reading.definition.step_type == "then" and _is_defined_in(reading, _PAGE_STEPS)


def _is_defined_in(reading: Reading, file_name: str) -> bool:
    """Return whether a step comes from the shipped file of this name."""
    file = reading.definition.location.filename
    return Path(file).name == file_name and vocabulary.is_shipped(file)
