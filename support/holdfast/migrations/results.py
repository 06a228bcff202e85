"""Converts the Allure results of earlier releases, in memory. The stored files do not change."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from dataclasses import asdict
from pathlib import Path
from typing import Any

from holdfast.migrations import titles
from holdfast.migrations.plain_text import parse_message

Json = dict[str, Any]

_AGREED_LIMITS = re.compile(r"\*\*Agreed for this platform \((\S+)\): (.*?)\.\*\*")


def convert_result(result: Json, folder: Path) -> None:
    """Add what a stored result lacks, in place. `folder` holds its attachments."""
    _add_stable_names(result)
    _add_explanations(result)
    _add_agreed_limits(result)
    _add_observed_outages(result, folder)
    if charts := list(_sources(result, "What customers got")):  # drawn before there were timelines
        result["charts"] = charts


def _add_stable_names(result: Json) -> None:
    """Add the stable names of a shipped scenario. Up to c32943d3, scenarios had no ids, and results only the titles."""
    labels = {label["name"]: label.get("value", "") for label in result.get("labels", ())}
    if "stable_feature" in labels or "own" in labels or not labels.keys() >= {"epic", "feature"}:
        return
    folder = labels["epic"]
    result["labels"] += [
        {"name": "stable_feature", "value": titles.former_feature_title(folder, labels["feature"])},
        {"name": "stable_scenario", "value": titles.former_scenario_title(folder, result["name"])},
    ]
    for step in result.get("steps", ()):
        text = step.get("name", "").partition(" ")[2]
        if (former := titles.former_fault(folder, text)) != text:
            step.setdefault("parameters", []).append({"name": "stable_text", "value": former})


def _add_explanations(item: Json) -> None:
    """Add the fields of each message that was stored only as text, in a result and its steps."""
    details = item.get("statusDetails") or {}
    if details.get("message") and "explanation" not in details:
        details["explanation"] = asdict(parse_message(str(details["message"])))
    for step in item.get("steps", ()):
        _add_explanations(step)


def _add_agreed_limits(result: Json) -> None:
    """Add the limits that the profile had changed. Up to c32943d3, only the description named them."""
    names = {label["name"] for label in result.get("labels", ())}
    for promise, changes in _AGREED_LIMITS.findall(str(result.get("description", ""))):
        if (name := f"agreed_limit.{promise}") not in names:
            result.setdefault("labels", []).append({"name": name, "value": changes})


def _add_observed_outages(result: Json, folder: Path) -> None:
    """Convert the observed outages of 16cc32e4. They are sorted by length, and the first may repeat a judged one."""
    observed: list[Json] = []
    for outages in _attached(result, folder, "When customers were not served"):
        observed += outages
    if not observed:
        return
    longest, *others = observed
    judged = [outage for outage in _attached(result, folder, "How long customers waited") if not outage.get("after")]
    was_judged = any(outage["most"] is None or outage["most"] >= longest["least"] for outage in judged)
    converted = [] if was_judged else [longest]
    converted += [outage | {"another": True} for outage in others]
    result["inline_attachments"] = {"When nobody was served": converted}


def _attached(result: Json, folder: Path, name: str) -> Iterator[Any]:
    for source in _sources(result, name):
        yield json.loads((folder / source).read_text(encoding="utf-8"))


def _sources(item: Json, name: str) -> Iterator[str]:
    """Yield the file name of each attachment with this name, in a result or its steps."""
    for attachment in item.get("attachments", ()):
        if attachment["name"] == name:
            yield attachment["source"]
    for step in item.get("steps", ()):
        yield from _sources(step, name)
