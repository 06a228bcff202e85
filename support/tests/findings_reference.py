"""Generates docs/findings.md from the rules. To renew the page, run `python -m support.tests.findings_reference`."""

from __future__ import annotations

import re
from functools import cache
from importlib import import_module
from typing import NamedTuple

from holdfast.base.paths import package_dir, shipped_dir
from holdfast.discovery.kinds import KINDS
from holdfast.findings.finding import Rule, Stops

PAGE = shipped_dir() / "support/docs/findings.md"
_GENERAL = "Any workload or store"
_HEAD = """\
<!-- Generated from the rules by `python -m support.tests.findings_reference`. -->
# Finding codes

A [finding](results.md#findings) is a setting that puts a promise at risk. Its code stays the same in later releases.
The last column says [what it stops](results.md#what-a-finding-stops). See [Fixes](fixes.md) for the advice that you can
paste, and for how to add a finding. Each code links to the file that defines it.
"""


class Definition(NamedTuple):
    """A rule, and the path of its file within the library."""

    rule: Rule
    path: str


@cache
def rules_by_technology() -> dict[str, list[Definition]]:
    """Return every rule in the library, under the title of its store."""
    sections: dict[str, list[Definition]] = {_GENERAL: []}
    for file in sorted(package_dir().rglob("*.py")):
        parts = file.relative_to(package_dir()).with_suffix("").parts
        for name in re.findall(r"(?m)^(\w+)(?:: Rule)? = Rule\(", file.read_text(encoding="utf-8")):
            module = import_module(".".join(["holdfast", *parts]))
            title = KINDS[parts[1]].title if parts[0] == "stores" else _GENERAL
            definition = Definition(getattr(module, name), file.relative_to(package_dir()).as_posix())
            sections.setdefault(title, []).append(definition)
    return sections


def all_rules() -> list[Rule]:
    """Return every rule in the library."""
    rules: list[Rule] = []
    for section in rules_by_technology().values():
        rules.extend(definition.rule for definition in section)
    return rules


def render_page() -> str:
    """Return the page, with one table for each technology."""
    lines = [_HEAD]
    for title, definitions in rules_by_technology().items():
        lines += [f"## {title}", "", "| code | what was observed | stops |", "|---|---|---|"]
        for rule, path in sorted(definitions, key=lambda definition: definition.rule.code):
            stops = "" if rule.stops is Stops.NOTHING else rule.stops.name.lower()
            lines.append(f"| [`{rule.code}`](../holdfast/{path}) | {rule.summary} | {stops} |")
        lines.append("")
    return "\n".join(lines)


if __name__ == "__main__":
    PAGE.write_text(render_page(), encoding="utf-8")
