"""A scenario that is run again beside its earlier results: green after red counts only when something was changed."""
# allure-python has no annotations.
# mypy: disable-error-code="no-untyped-call"

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from allure_commons.utils import md5

from holdfast.report.verdict import RED, last_told

CIRCUMSTANCES = "circumstances"  # the label under which a result carries a digest of them
_UNSTABLE = "Unstable: it is green now, but was red before, and nothing has been changed."
_AT_FIRST = "Before:    "


def red_results(results: Path) -> dict[str, Mapping[str, Any]]:
    """The results in a folder that were red in the end, by what joins the attempts of a scenario."""
    return {str(told["historyId"]): told for told in last_told(results) if told["status"] in RED}


def circumstances_of(scenario: Any, platform: str) -> str:
    """A digest of what decides how a scenario ends: its own words, and how the platform is set up."""
    tables = [[row.cells for row in step.table] for step in scenario.all_steps if step.table]
    return str(md5(platform, *((step.name, step.text) for step in scenario.all_steps), tables))


def contradiction(earlier: Mapping[str, Any] | None, circumstances: str) -> str:
    """What is to be said of a green attempt after this one, which was red; empty when that is no wonder.

    An attempt that ended before it knew its circumstances was none.
    """
    if earlier is None or (CIRCUMSTANCES, circumstances) not in [
        (one["name"], one["value"]) for one in earlier["labels"]
    ]:
        return ""
    lines = earlier["statusDetails"]["message"].splitlines()
    first = next((line for line in lines if line.startswith(_AT_FIRST)), f"{_AT_FIRST}{lines[0]}")
    return f"{_UNSTABLE}\n{first}"
