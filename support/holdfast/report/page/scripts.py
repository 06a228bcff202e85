"""The section of the first page that lists a team's test scripts, and their tests by name."""

from __future__ import annotations

from collections.abc import Mapping

from holdfast.report.model import PromiseReport, RunReport
from holdfast.report.page.markup import escape_text, link, small, verdict_badge
from holdfast.report.scripts import ScriptResult, scripts_of_run
from holdfast.report.verdict import ScenarioResult

_WORST_FIRST = {"failed": 0, "broken": 1, "passed": 2}


def render_scripts(run: RunReport, subject: str) -> str:
    """Render the results of a system's test scripts as HTML. Return "" if its catalogue names no scripts."""
    promises = {report.promise.id: report for report in run.promises if report.subject.id == subject}
    return "".join(_render_script(script, promises) for script in scripts_of_run(run, subject))


def _render_script(script: ScriptResult, promises: Mapping[str, PromiseReport]) -> str:
    """Render a test script's verdict and, if it was run, the list of its named tests."""
    title = f"<b>{escape_text(script.part.name)}</b> <code>@{escape_text(script.part.tag)}</code>"
    if script.verdict == "not run":
        return f'<div class="script"><p>{verdict_badge(script.verdict)}<span>{title}</span></p></div>'
    heading = (
        f"<p>{verdict_badge(script.verdict)}<span>{title}{small(script.tally)}{_render_untested(script)}</span></p>"
    )
    tests = "".join(_render_test(test, promises) for test in script.tests)
    test_list = f"<ol>{tests}</ol>" if tests else ""
    return f'<div class="script">{heading}{test_list}</div>'


def _render_test(test: ScriptResult, promises: Mapping[str, PromiseReport]) -> str:
    """Render a named test, with a link to its worst result and the promises that were left unchecked."""
    results: list[ScenarioResult] = []
    unchecked: dict[str, list[str]] = {}
    for promise, verdict in test.promise_verdicts.items():
        if verdict != "not run":
            results += promises[promise].judged.results
        if verdict in ("skipped", "not run") and verdict != test.verdict:
            unchecked.setdefault(verdict, []).append(promise)
    name = escape_text(test.part.name)
    if results:
        name = link(min(results, key=lambda result: _WORST_FIRST.get(result.status, len(_WORST_FIRST))), name)
    note = "; ".join(f"{', '.join(ids)} {verdict}" for verdict, ids in unchecked.items())
    return (
        f"<li>{verdict_badge(test.verdict)}<span>{name}{small(escape_text(note))}{_render_untested(test)}</span></li>"
    )


def _render_untested(result: ScriptResult) -> str:
    """Render a note on which parts of a team's original test script holdfast does not cover, or return ""."""
    return small(escape_text(f"Not tested: {result.part.untested}")) if result.part.untested else ""
