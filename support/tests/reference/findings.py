"""Generates findings.md from the library's rules."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import cache
from importlib import import_module
from pathlib import Path
from typing import NamedTuple

from holdfast.base.paths import package_dir
from holdfast.discovery.kinds import KINDS
from holdfast.findings.finding import Rule, Stops
from support.tests.reference import markdown

_GENERAL = "Any workload or store"
_INTRODUCTION = """\
A finding is a setting that puts a promise at risk. holdfast prints it with one of these codes in square brackets, such
as `[single-replica]`. Where no promise is listed, they depend on your installation, and the printed finding names them.

Some findings [stop a fault](../safety.md#what-a-finding-stops) that could cost you data. The column `stops` says which:
"""


class Definition(NamedTuple):
    """A rule, and the file that defines it."""

    rule: Rule
    file: Path


@cache
def rules_by_technology() -> dict[str, list[Definition]]:
    """Return every rule in the library, under the title of its store."""
    sections: dict[str, list[Definition]] = {_GENERAL: []}
    for file in sorted(package_dir().rglob("*.py")):
        parts = file.relative_to(package_dir()).with_suffix("").parts
        for name in re.findall(r"(?m)^(\w+)(?:: Rule)? = Rule\(", file.read_text(encoding="utf-8")):
            module = import_module(".".join(["holdfast", *parts]))
            title = KINDS[parts[1]].title if parts[0] == "stores" and parts[1] != "common" else _GENERAL
            sections.setdefault(title, []).append(Definition(getattr(module, name), file))
    return sections


def all_rules() -> list[Rule]:
    """Return every rule in the library."""
    rules: list[Rule] = []
    for section in rules_by_technology().values():
        rules.extend(definition.rule for definition in section)
    return rules


def render() -> str:
    """Return the page, with one table for each technology."""
    return markdown.page("Finding codes", "the rules in support/holdfast", _blocks())


def _blocks() -> Iterator[str]:
    yield _INTRODUCTION
    effects = [[_name_of(stops), markdown.sentence(stops.value)] for stops in Stops if stops is not Stops.NOTHING]
    yield markdown.table(["stops", "effect on the workload or store"], effects)
    for title, definitions in rules_by_technology().items():
        yield f"## {title}"
        by_code = sorted(definitions, key=lambda definition: definition.rule.code)
        yield markdown.table(["code", "what was observed", "promises at risk", "stops"], map(_row, by_code))


def _row(definition: Definition) -> list[str]:
    rule = definition.rule
    return [
        markdown.link_to_file(f"`{rule.code}`", definition.file),
        markdown.escape(markdown.sentence(rule.summary)),
        ", ".join(map(markdown.link_to_promise, rule.promises)),
        _name_of(rule.stops),
    ]


def _name_of(stops: Stops) -> str:
    return "" if stops is Stops.NOTHING else stops.name.lower()
