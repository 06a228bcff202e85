"""Keeps a --name or --tags that was written for release 15a9604 from breaking more than it did there."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from functools import cache
from pathlib import Path
from typing import Any

import yaml

from holdfast.base.catalogue import promises
from holdfast.runner.order import harm_of


def narrow(scenario: Any, tags: set[str], config: Any) -> str:
    """Takes from a selected general scenario the faults that the selection did not have then.

    `tags`: all that are written above it. Returns a line that says what is left out; empty when nothing is.
    """
    if not harm_of(tags):
        return ""
    if excluded := _excluded(tags, config.tag_expression):
        scenario.mark_skipped()
        return f'Left out: "{scenario.name}", since --tags excludes {excluded}.'
    if not config.name:
        return ""
    place = _first_unasked(scenario, config)
    if place is None:
        return ""
    why = f'since --name is too general. Ask for "{scenario.name}".'
    return _cut(scenario, place, why)


def narrow_again(scenario: Any, description: str) -> str:
    """For `--failed`: leaves out what the result with this description did. Returns as `narrow`."""
    places = [number for number, step in enumerate(scenario.steps) if _left_out(step) in description]
    return _cut(scenario, places[0], "as in the first attempt.") if places else ""


def _cut(scenario: Any, place: int, why: str) -> str:
    told = f"{_left_out(scenario.steps[place])}, {why}"
    if any(step.step_type == "then" for step in scenario.steps[:place]):
        scenario.steps, scenario.description = scenario.steps[:place], [*scenario.description, told]
    else:
        scenario.mark_skipped()
    return told


def _left_out(step: Any) -> str:
    return f'Left out: "{step.name}"'


def fits(name: str, titles: Iterable[str]) -> bool:
    """Whether a --name selects one of these titles, as text or as a regular expression."""
    return any(name in title or re.search(name, title) for title in titles)


def _excluded(tags: set[str], selection: Any) -> str:
    """The tags by which the selection left out every earlier scenario with this fault; else empty."""
    ids, together = tags & promises().keys(), set(_earlier()["together"])
    lost = {old for new, old in _earlier()["tags"].items() if new in tags}
    joint = together if together <= ids else set()
    if not (lost or joint):
        return ""
    earlier = [ids, *(joint if one in joint else {one} for one in ids)]
    if any(getattr(selection, "plain", selection).check(tags - ids | lost | some) for some in earlier):
        return ""
    return " or ".join(f"@{tag}" for tag in sorted(lost | joint))


def _first_unasked(scenario: Any, config: Any) -> int | None:
    """The number of the first step with a fault that --name did not select then."""
    formerly = [old for one in promises().values() for old, new in one.formerly.items() if new == scenario.name]
    if formerly and not _is_meant(scenario.name, formerly, config.name):
        return 0
    by_tag = not formerly and any(tag in promises() and tag in str(config.tags) for tag in scenario.tags)  # a new one
    for number, step in enumerate(scenario.steps):
        had = _earlier()["outages"].get(step.name)
        if had is not None and not by_tag and not _is_meant(scenario.name, had, config.name):
            return number
    return None


def _is_meant(title: str, earlier: Sequence[str], names: Iterable[str]) -> bool:
    """Whether a name fits one of these earlier titles, or fits today's and selected nothing then."""
    return any(fits(one, earlier) or (fits(one, [title]) and not fits(one, _earlier()["names"])) for one in names)


@cache
def _earlier() -> Mapping[str, Any]:
    found: Mapping[str, Any] = yaml.safe_load(Path(__file__).with_suffix(".yaml").read_text(encoding="utf-8"))
    return found
