"""Lints the features for text that a product owner could not read, and for scenarios that would test nothing.

`python -m support.tests.lint` prints one line per finding and exits with 1 if there is any. It needs no cluster.
"""

from __future__ import annotations

import difflib
import re
import sys
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from holdfast.base.catalogue import promise_ids_by_tag
from holdfast.base.feature_files import UnreadableFeature, read
from holdfast.base.paths import shipped_dir
from holdfast.base.topics import TOPICS
from holdfast.report.scenario_ids import ID_PREFIX
from holdfast.runner.tags import find, promise_ids
from support.tests.id_lint import check_ids
from support.tests.step_lint import check_steps

_KEYWORDS = (
    "Given",
    "When",
    "Then",
    "And",
    "But",
    "Scenario:",
    "Scenario Outline:",
    "Examples:",
    "Rule:",
    "Background:",
)
_LIKENESS = 0.75  # how alike a word and a keyword are before it is called misspelt: "Gven" is 0.89
_DESCRIPTION_LINES = range(2, 6)  # who cares, what is promised, what it costs when broken
_RULE_SCENARIOS = 6  # more of them are two rules
_STEPS, _STORY_STEPS = 7, 10  # steps of a scenario; of a real story with two events
_BACKGROUND_STEPS = 3
_TABLE_COLUMNS = 5
_OTHER_TAGS = 5  # beside the ids of promises
_NAME_WORDS = 4  # a full sentence has at least so many
_SMOKE_PER_FEATURE = 2

_TECHNICAL = re.compile(
    r"\b(kubectl|namespaces?|endpoints?|statefulsets?|configmaps?|sql|json|yaml|https?|"
    r"url|uid|regex|grep|postgres(ql)?|redis|nginx|django|gunicorn|celery)\b",
    re.IGNORECASE,
)
_VAGUE = re.compile(r"\b(should|correctly|properly|waits?|if)\b", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class Finding:
    """A lint violation, with its location and message."""

    file: str
    line: int
    text: str

    def __str__(self) -> str:
        return f"{self.file}:{self.line}: {self.text}"


def check_features(folder: Path) -> list[Finding]:
    """Lint all feature files under a folder. A folder without features is a finding too."""
    files = sorted(folder.rglob("*.feature"))
    if not files:
        return [Finding(folder.name, 0, "there is no feature here")]
    findings: list[Finding] = []
    names: dict[str, str] = {}
    for file in files:
        try:
            feature = read(file)
        except UnreadableFeature as error:
            findings.append(Finding(str(file.relative_to(folder.parent)), error.line, f"cannot be read: {error.why}"))
            continue
        path = str(file.relative_to(folder.parent))
        findings += (
            _FeatureLinter(file, path, feature, names).findings()
            if feature
            else [Finding(path, 1, "the file is empty")]
        )
    return findings


class _FeatureLinter:
    """Lints one feature file. `names` maps the scenario names of all files so far to their locations."""

    def __init__(self, file: Path, where: str, feature: Any, names: dict[str, str]) -> None:
        self.file, self.where, self.feature, self.names = file, where, feature, names
        self.scenarios: list[Any] = list(feature.walk_scenarios(with_outlines=True))
        # The walk gives outlines and, after each, the scenarios made of its rows: the rows repeat the outline's faults.
        self.written = [item for item in self.scenarios if not _is_outline_row(item)]

    def findings(self) -> list[Finding]:
        parts = [self._check_header(), self._check_rules(), self._check_smoke_count(), self._check_misspelt_keywords()]
        parts += [self._check_background(holder) for holder in (self.feature, *self.feature.rules) if holder.background]
        for scenario in self.written:
            parts += [
                self._check_name(scenario),
                self._check_steps(scenario),
                self._check_tags(scenario),
                self._check_outline(scenario),
            ]
            parts += [self._check_vocabulary(step.line, step.name) for step in scenario.steps]
            parts.append(self._check_vocabulary(scenario.line, scenario.name))
        return [finding for part in parts for finding in part]

    def _finding(self, line: int, text: str) -> Finding:
        return Finding(self.where, line, text)

    def _check_header(self) -> Iterator[Finding]:
        if len(self.feature.description) not in _DESCRIPTION_LINES:
            yield self._finding(
                self.feature.line, "say in two to five lines who cares, what is promised, what it costs"
            )
        if not self.written:
            yield self._finding(self.feature.line, "has no scenario")

    def _check_rules(self) -> Iterator[Finding]:
        if not self.feature.rules:
            yield self._finding(self.feature.line, "has no Rule: say which business rules hold")
        for rule in self.feature.rules:
            written = [item for item in rule.walk_scenarios(with_outlines=True) if not _is_outline_row(item)]
            if not written or len(written) > _RULE_SCENARIOS:
                yield self._finding(
                    rule.line, f"a Rule has one to {_RULE_SCENARIOS} scenarios, this one {len(written)}"
                )
            if len(rule.name.split()) < _NAME_WORDS:
                yield self._finding(
                    rule.line, f"say in a sentence of {_NAME_WORDS} words or more what the Rule promises"
                )

    def _check_background(self, holder: Any) -> Iterator[Finding]:
        steps = holder.background.steps
        if len(steps) > _BACKGROUND_STEPS:
            yield self._finding(holder.background.line, f"a Background has at most {_BACKGROUND_STEPS} steps")
        for step in steps:
            if step.step_type != "given":
                yield self._finding(step.line, f"a Background has no {step.keyword}")
            yield from self._check_vocabulary(step.line, step.name)

    def _check_name(self, scenario: Any) -> Iterator[Finding]:
        if len(scenario.name.split()) < _NAME_WORDS:
            yield self._finding(scenario.line, f"say in a sentence of {_NAME_WORDS} words or more what comes out")
        # features/database stands in for a store's own folder, so that --name selects the same scenario in either.
        name = f"{scenario.name} of any database" if "features/database/" in self.where else scenario.name
        before = self.names.setdefault(name, f"{self.where}:{scenario.line}")
        if before != f"{self.where}:{scenario.line}":
            yield self._finding(scenario.line, f"has the same name as {before}")

    def _check_steps(self, scenario: Any) -> Iterator[Finding]:
        kinds = [step.step_type for step in scenario.steps]
        whens = kinds.count("when") - sum(
            1 for step in scenario.steps if step.step_type == "when" and _is_and_or_but(step)
        )
        limit = _STORY_STEPS if whens > 1 else _STEPS
        if not kinds:
            yield self._finding(scenario.line, "has no steps: it would be green without testing anything")
        elif "then" not in kinds:
            yield self._finding(scenario.line, "has no Then: it would be green without checking anything")
        if len(kinds) > limit:
            yield self._finding(scenario.line, f"has {len(kinds)} steps, more than {limit}")
        if whens > 2:  # one event, or the two of a real story
            yield self._finding(scenario.line, "has more than two Whens")
        order = [kind for index, kind in enumerate(kinds) if index == 0 or kind != kinds[index - 1]]
        if order and order not in (["then"], ["given", "then"], ["when", "then"], *_orders_with_when()):
            yield self._finding(
                scenario.line, f"goes {', '.join(map(str.title, order))}: the order is Given, When, Then"
            )
        for step in scenario.steps:
            if step.keyword == "*":
                yield self._finding(step.line, "write Given, When or Then instead of *")
            if step.table and len(step.table.headings) > _TABLE_COLUMNS:
                yield self._finding(step.line, f"a table has at most {_TABLE_COLUMNS} columns")

    def _check_tags(self, scenario: Any) -> Iterator[Finding]:
        tables = list(getattr(scenario, "examples", []))
        written_tags = [str(tag) for tag in scenario.effective_tags]
        written_tags += [str(tag) for table in tables for tag in table.tags]
        for tag in written_tags:
            if not find(tag):
                yield self._finding(scenario.line, f"@{tag} is no known tag")
        if not promise_ids(written_tags) and all(
            map(find, written_tags)
        ):  # an id that is unknown is one mistake, not two
            yield self._finding(
                scenario.line, "names no promise: add the id of one, such as @JS-504, from features/requirements"
            )
        for table in tables or [None]:
            tags = {str(tag) for tag in scenario.effective_tags} | {str(tag) for tag in (table.tags if table else [])}
            if "smoke" in tags and tags & {"disruptive", "destructive", "nightly"}:
                yield self._finding(scenario.line, "@smoke is quick, and never disruptive")
            uncounted = {tag for tag in tags if tag.startswith("needs.own.")}  # as many as it goes through
            uncounted |= {tag for tag in tags if tag.startswith(ID_PREFIX)}
            uncounted |= {"needs.node_loss"}  # it only widens the tag beside it
            uncounted |= {tag for tag in tags if tag.endswith(".all_promises")}  # it says nothing of the scenario
            if "journey" in tags and tags & {"disruptive", "destructive"}:
                yield self._finding(scenario.line, "a @journey breaks nothing")
            if len(tags - uncounted - {"wip", *TOPICS}) - len(promise_ids(tags)) > _OTHER_TAGS:  # @wip will go
                yield self._finding(scenario.line, f"has more than {_OTHER_TAGS} tags beside the ids of promises")
            if any(tag.startswith("quarantine") for tag in tags) and not any(w.startswith("issue.") for w in tags):
                yield self._finding(scenario.line, "a quarantine names its @issue")

    def _check_outline(self, scenario: Any) -> Iterator[Finding]:
        if not hasattr(scenario, "examples"):
            return
        rows = [row for table in scenario.examples for row in (table.table.rows if table.table else [])]
        if not rows:
            yield self._finding(scenario.line, "an outline without Examples is green without testing anything")
        if any(not table.name for table in scenario.examples):
            yield self._finding(scenario.line, "name the table of Examples")
        if "<" not in scenario.name:
            yield self._finding(scenario.line, "put the value that varies into the name")

    def _check_smoke_count(self) -> Iterator[Finding]:
        quiet = [item for item in self.written if not {"disruptive", "destructive"} & _all_tags(item)]
        smoke = [item for item in self.written if "smoke" in _all_tags(item)]
        # The steps of the shop's own smoke script are all @smoke, however many they are.
        scripted = set(promise_ids_by_tag()["jewelry-shop.smoke"])
        additional = [item for item in smoke if scripted.isdisjoint(_all_tags(item))]
        if len(additional) > _SMOKE_PER_FEATURE or (quiet and not smoke):
            yield self._finding(
                self.feature.line, f"a capability has one or two @smoke scenarios, this has {len(smoke)}"
            )

    def _check_misspelt_keywords(self) -> Iterator[Finding]:
        holders = [self.feature, *self.feature.rules, *self.written]
        for line in (text for holder in holders for text in holder.description):
            first = line.split()[0] if line.split() else ""
            close = difflib.get_close_matches(first, _KEYWORDS, n=1, cutoff=_LIKENESS)
            if close and first not in _ORDINARY_WORDS:
                yield self._finding(holders[0].line, f'"{line}" is read as description: is "{first}" to be {close[0]}?')

    def _check_vocabulary(self, line: int, text: str) -> Iterator[Finding]:
        technical, vague = _TECHNICAL.search(text), _VAGUE.search(text)
        if technical:
            yield self._finding(line, f'"{technical[0]}" is not said in a review meeting')
        if vague:
            yield self._finding(line, f'"{vague[0]}" promises nothing that can be tested')


_ORDINARY_WORDS = {
    "The",
    "Then",
    "When",
    "Even",
    "Any",
    "An",
    "But",
    "And",
}  # words that start sentences of a description, too


def _is_outline_row(scenario: Any) -> bool:
    return hasattr(scenario.parent, "examples")


def _is_and_or_but(step: Any) -> bool:
    return str(step.keyword).strip() in ("And", "But")


def _all_tags(scenario: Any) -> set[str]:
    tables = [tag for table in getattr(scenario, "examples", []) for tag in table.tags]
    return {str(tag) for tag in [*scenario.effective_tags, *tables]}


def _orders_with_when() -> list[list[str]]:
    """Return the allowed sequences of step types for a full Given, When, Then scenario or one with two events."""
    once = ["given", "when", "then"]
    return [once, [*once, "when", "then"], ["when", "then", "when", "then"]]


def main(arguments: Sequence[str] = ()) -> int:
    """Lint the features and steps of the project or of the given folder. Return 1 if there is any finding."""
    root = Path(arguments[0]) if arguments else shipped_dir()
    findings = [str(finding) for finding in check_features(root / "features")]
    findings += check_ids(root / "features")
    findings += check_steps(root / "steps")
    for text in findings:
        sys.stdout.write(text + "\n")
    sys.stdout.write(f"{len(findings)} findings in features and steps\n")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
