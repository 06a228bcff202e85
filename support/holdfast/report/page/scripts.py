"""The section of the first page that lists a team's test scripts, and their tests by name."""

from __future__ import annotations

from collections.abc import Mapping

from holdfast.report.model import Promised, Run
from holdfast.report.page.markup import link, mark, small, text
from holdfast.report.scripts import ScriptResult, scripts_of_run
from holdfast.report.verdict import Result

_WORST_FIRST = {"failed": 0, "broken": 1, "passed": 2}


def scripts(run: Run, subject: str) -> str:
    """Render the scripts of one system. The result is empty if its catalogue names none."""
    promises = {promised.promise.id: promised for promised in run.promises if promised.subject.id == subject}
    return "".join(_script(script, promises) for script in scripts_of_run(run, subject))


def _script(script: ScriptResult, promises: Mapping[str, Promised]) -> str:
    title = f"<b>{text(script.part.name)}</b> <code>@{text(script.part.tag)}</code>"
    if script.verdict == "not run":
        return f'<div class="script"><p>{mark(script.verdict)}<span>{title}</span></p></div>'
    heading = f"<p>{mark(script.verdict)}<span>{title}{small(script.tally)}{_untested(script)}</span></p>"
    tests = "".join(_test(test, promises) for test in script.tests)
    return f'<div class="script">{heading}{tests and f"<ol>{tests}</ol>"}</div>'


def _test(test: ScriptResult, promises: Mapping[str, Promised]) -> str:
    """Render a named test, with a link to its worst result and the promises that were left unchecked."""
    results: list[Result] = []
    unchecked: dict[str, list[str]] = {}
    for promise, verdict in test.promise_verdicts.items():
        if verdict != "not run":
            results += promises[promise].judged.results
        if verdict in ("skipped", "not run") and verdict != test.verdict:
            unchecked.setdefault(verdict, []).append(promise)
    name = text(test.part.name)
    if results:
        name = link(min(results, key=lambda result: _WORST_FIRST.get(result.status, len(_WORST_FIRST))), name)
    note = "; ".join(f"{', '.join(ids)} {verdict}" for verdict, ids in unchecked.items())
    return f"<li>{mark(test.verdict)}<span>{name}{small(text(note))}{_untested(test)}</span></li>"


def _untested(result: ScriptResult) -> str:
    return small(text(f"Not tested: {result.part.untested}")) if result.part.untested else ""
