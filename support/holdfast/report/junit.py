"""Writes a run's results as JUnit XML for CI.

behave's own reporter omits errors outside scenarios and skip reasons, counts no time inside a rule, and writes invalid
XML for some names.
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

from holdfast.facts.folders import JUNIT_FILE
from holdfast.facts.redaction import redact, replace_control_characters
from holdfast.report.labels import RUN_ERROR_NAME, RUN_ERRORS_GROUP
from holdfast.report.stored_explanation import explanation_in

FILE = JUNIT_FILE
# Allure status -> JUnit element, and the attribute that counts it.
_ELEMENTS = {"failed": ("failure", "failures"), "broken": ("error", "errors"), "skipped": ("skipped", "skipped")}
_LOCATION = re.compile(r"(?P<file>.+\.feature):(?P<line>\d+)")


def write(results: Sequence[Mapping[str, Any]], file: Path) -> None:
    """Write Allure results as JUnit XML, with a test suite for each feature and a test case for each scenario."""
    suites: dict[str, list[Mapping[str, Any]]] = {}
    for result in results:
        suites.setdefault(".".join(result["titlePath"][:2]), []).append(result)  # system and capability
    root = Element("testsuites", {"name": "holdfast", **_total_attributes(results)})
    for name, suite_results in suites.items():
        began = datetime.fromtimestamp(min(result["start"] for result in suite_results) / 1000, UTC)
        attributes = {
            "name": replace_control_characters(name),
            "timestamp": f"{began:%Y-%m-%dT%H:%M:%S}",
            **_total_attributes(suite_results),
        }
        suite = SubElement(root, "testsuite", attributes)
        for result in suite_results:
            _add_case(suite, result)
    indent(root)
    file.parent.mkdir(parents=True, exist_ok=True)
    ElementTree(root).write(file, encoding="utf-8", xml_declaration=True)


def write_run_error(message: str, file: Path) -> None:
    """Write a JUnit file with a single error, for a run that has no results."""
    now = time.time() * 1000
    result = {
        "name": RUN_ERROR_NAME,
        "fullName": RUN_ERROR_NAME,
        "titlePath": [RUN_ERRORS_GROUP],
        "start": now,
        "stop": now,
        "status": "broken",
    }
    write([result | {"statusDetails": {"message": redact(message)}}], file)


def _total_attributes(results: Sequence[Mapping[str, Any]]) -> dict[str, str]:
    """Return the JUnit attributes that total these results: tests, failures, errors, skipped and time."""
    statuses = Counter(result["status"] for result in results)
    counts = {attribute: str(statuses[status]) for status, (_, attribute) in _ELEMENTS.items()}
    return {"tests": str(len(results)), **counts, "time": f"{sum(map(_duration_s, results)):.3f}"}


def _add_case(suite: Element, result: Mapping[str, Any]) -> None:
    """Add a `<testcase>` element for an Allure result to a JUnit test suite."""
    location = _LOCATION.fullmatch(result["fullName"])
    attributes = {
        "classname": suite.attrib["name"],
        "name": replace_control_characters(result["name"]),
        "time": f"{_duration_s(result):.3f}",
    }
    case = SubElement(suite, "testcase", attributes | (location.groupdict() if location else {}))
    if result["status"] in _ELEMENTS:
        details = result.get("statusDetails", {})
        message = replace_control_characters(details.get("message", ""))
        status_element = SubElement(
            case, _ELEMENTS[result["status"]][0], message=replace_control_characters(explanation_in(result).headline)
        )
        status_element.text = "\n".join(filter(None, [message, replace_control_characters(details.get("trace", ""))]))


def _duration_s(result: Mapping[str, Any]) -> float:
    return float(result["stop"] - result["start"]) / 1000
