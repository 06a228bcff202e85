"""Writes a run's results as JUnit XML for CI.

behave's own writer leaves out what broke around scenarios and why something was skipped, counts no time inside a rule,
and some names make its files unreadable.
"""

from __future__ import annotations

import re
import time
from collections import Counter
from collections.abc import Mapping, Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import Any
from xml.etree.ElementTree import Element, ElementTree, SubElement, indent

from behave.reporter.base import Reporter

from holdfast.report.folders import results_dir
from holdfast.report.labels import AROUND, WHOLE
from holdfast.report.redaction import readable, redact
from holdfast.report.stored_explanation import explanation_in
from holdfast.report.verdict import last_told

FILE = "TESTS-holdfast.xml"  # CI looks for TESTS-*.xml where behave is used
# Allure status -> JUnit element, and the attribute that counts it.
_ELEMENTS = {"failed": ("failure", "failures"), "broken": ("error", "errors"), "skipped": ("skipped", "skipped")}
_PLACE = re.compile(r"(?P<file>.+\.feature):(?P<line>\d+)")


class JUnit(Reporter):  # type: ignore[misc]
    """In the place of behave's own: `--junit`, `--junit-directory`."""

    def feature(self, feature: Any) -> None:
        """Nothing to do: `end` reads the Allure results."""

    def end(self) -> None:
        """Every result is written by now."""
        write(last_told(results_dir()), Path(self.config.junit_directory) / FILE)


def write(results: Sequence[Mapping[str, Any]], file: Path) -> None:
    """Writes results of Allure into a file: a suite for each feature, a case for each scenario, times in seconds."""
    suites: dict[str, list[Mapping[str, Any]]] = {}
    for result in results:
        suites.setdefault(".".join(result["titlePath"][:2]), []).append(result)  # system and capability
    root = Element("testsuites", {"name": "holdfast", **_counts(results)})
    for name, own in suites.items():
        began = datetime.fromtimestamp(min(result["start"] for result in own) / 1000, UTC)
        about = {"name": readable(name), "timestamp": f"{began:%Y-%m-%dT%H:%M:%S}", **_counts(own)}
        suite = SubElement(root, "testsuite", about)
        for result in own:
            _add_case(suite, result)
    indent(root)
    file.parent.mkdir(parents=True, exist_ok=True)
    ElementTree(root).write(file, encoding="utf-8", xml_declaration=True)


def write_trouble(words: str, file: Path) -> None:
    """Writes the file of a run that has no results: one error with these words."""
    now = time.time() * 1000
    result = {"name": WHOLE, "fullName": WHOLE, "titlePath": [AROUND], "start": now, "stop": now, "status": "broken"}
    write([result | {"statusDetails": {"message": redact(words)}}], file)


def _counts(results: Sequence[Mapping[str, Any]]) -> dict[str, str]:
    found = Counter(result["status"] for result in results)
    counts = {attribute: str(found[status]) for status, (_, attribute) in _ELEMENTS.items()}
    return {"tests": str(len(results)), **counts, "time": f"{sum(map(_seconds, results)):.3f}"}


def _add_case(suite: Element, result: Mapping[str, Any]) -> None:
    place = _PLACE.fullmatch(result["fullName"])
    about = {"classname": suite.attrib["name"], "name": readable(result["name"]), "time": f"{_seconds(result):.3f}"}
    case = SubElement(suite, "testcase", about | (place.groupdict() if place else {}))
    if result["status"] in _ELEMENTS:
        details = result.get("statusDetails", {})
        message = readable(details.get("message", ""))
        trouble = SubElement(case, _ELEMENTS[result["status"]][0], message=readable(explanation_in(result).headline))
        trouble.text = "\n".join(filter(None, [message, readable(details.get("trace", ""))]))


def _seconds(result: Mapping[str, Any]) -> float:
    return float(result["stop"] - result["start"]) / 1000
