"""The results of a team's own test scripts and make targets, derived from the promises that stand for them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from holdfast.base.catalogue import DocumentItem, document_items
from holdfast.report.model import VERDICTS, PromiseVerdict, RunReport
from holdfast.report.verdict import verdict_label


@dataclass(frozen=True, slots=True)
class ScriptResult:
    """The result of a script, or of one named test in a script."""

    part: DocumentItem
    promise_verdicts: Mapping[str, PromiseVerdict]
    tests: Sequence[ScriptResult] = ()

    @property
    def verdict(self) -> PromiseVerdict:
        """The verdict over all its promises. It is "kept" only if each of them is."""
        verdicts = set(self.promise_verdicts.values())
        if "broken" in verdicts:
            return "broken"
        if "not known" in verdicts:
            return "not known"
        if verdicts == {"kept"}:
            return "kept"
        if verdicts & {"kept", "kept in part"}:
            return "kept in part"
        return "skipped" if "skipped" in verdicts else "not run"

    @property
    def tally(self) -> str:
        """The counts of its named tests, or else of its promises: "17 of 18 tests kept, 1 broken"."""
        verdicts = [test.verdict for test in self.tests] or list(self.promise_verdicts.values())
        counts = Counter(verdicts)
        noun = "test" if self.tests else "promise"
        plural = "" if len(verdicts) == 1 else "s"
        others = [
            f"{counts[verdict]} {verdict_label(verdict)}"
            for verdict in VERDICTS
            if verdict != "kept" and counts[verdict]
        ]
        return ", ".join([f"{counts['kept']} of {len(verdicts)} {noun}{plural} kept", *others])


def script_results(items: Sequence[DocumentItem], verdicts: Mapping[str, PromiseVerdict]) -> list[ScriptResult]:
    """Return the result of each test script that has at least one promise among `verdicts`.

    `items` are the sections of the teams' requirements documents. A section with a tag is a test script.
    """

    def verdicts_of(item: DocumentItem) -> dict[str, PromiseVerdict]:
        """Return the verdict of each promise that covers a script or test, by promise id."""
        return {promise: verdicts.get(promise, "not run") for promise in item.promises}

    results = []
    for script in items:
        if not script.tag or verdicts.keys().isdisjoint(script.promises):
            continue
        included = [item for item in items if item.system == script.system and item.group == script.includes]
        # An included item with a tag is a script itself, and is listed as such.
        tests = [ScriptResult(item, verdicts_of(item)) for item in included if not item.tag]
        results.append(ScriptResult(script, verdicts_of(script), tests))
    return results


def scripts_of_run(run: RunReport, subject: str) -> list[ScriptResult]:
    """Return the results of the scripts of one system in a run."""
    verdicts = {report.promise.id: report.verdict for report in run.promises if report.subject.id == subject}
    return script_results(document_items(), verdicts)
