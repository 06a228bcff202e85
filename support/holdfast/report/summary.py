"""A run's summary in Markdown for a pull request, and the POST to a chat webhook."""

from __future__ import annotations

import html
import re
from collections.abc import Iterator, Sequence

import httpx

from holdfast.base.explanation import CHANGE, LOOK_AT
from holdfast.report.changes import Change
from holdfast.report.issues import Issue, shown_issues
from holdfast.report.model import OF_STATUS, SIGNS, Run, headline, lost_of, restore_rows
from holdfast.report.outages import figure_of
from holdfast.report.redaction import readable, redact
from holdfast.report.scripts import scripts_of_run
from holdfast.report.verdict import Result

_WITHIN_S = 10.0  # webhook timeout: a run does not wait long for a chat
_ISSUES = 20  # that are shown: GitHub refuses a comment of more than 65,536 characters
# Signs that mean something anywhere, an underscore that is not inside a word, and what begins a heading or a list.
_MARKUP = re.compile(r"[\\`*\[\]~$]|(?<![^\W_])_|_(?![^\W_])|^[-+#](?=#* )|(?<=^\d)[.)](?= )")


def post(text: str, address: str) -> str:
    """POSTs a text to a Slack-compatible webhook; returns the error, or "" on success.

    The URL is a secret, so no message contains it.
    """
    try:
        answer = httpx.post(address, json={"text": text}, timeout=_WITHIN_S)
    except (httpx.HTTPError, httpx.InvalidURL) as error:
        return type(error).__name__
    return "" if answer.is_success else f"it answered with {answer.status_code}"


def summary(run: Run, changes: Sequence[Change] = ()) -> str:
    """The verdict, each issue with its cause and its fix, what each failure cost, what was skipped and has changed."""
    red = shown_issues(run.verdict)
    changed = [f"- {markdown(_whose(run, one.result) + one.words)}" for one in changes]
    blocks = [
        [f"**{headline(run.verdict)}**"],
        [f"- {markdown(one.name)}: {_counts(run, one.id)}" for one in run.subjects.values()],
        *([f"{markdown(line)}."] for line in run.verdict.stops),
        [run.repeated] if run.repeated else [],
        [f"- Mind: {markdown(one)}" for one in run.caveats],
        *(block for one in red[:_ISSUES] for block in _issue(one, run)),
        [f"The report has {len(red) - _ISSUES} more."] if len(red) > _ISSUES else [],
        _table(("Failure", "Customers waited", "Promised", "In time", "Confirmed writes"), list(_costs(run))),
        _table(("Restore of the backup", "Result", "Promised", "Verdict"), restore_rows(run)),
        _table(("Test script", "Verdict", "Results"), list(_scripts(run))),
        _skipped(run),
        ["What has changed since the last run:", "", *changed] if changed else [],
    ]
    return "\n\n".join("\n".join(block) for block in blocks if block) + "\n"


def inert(words: str) -> str:
    """Redacts text to one line and defuses mentions (@name), issue references (#12) and Markdown links."""
    line = readable(" ".join(redact(words).split()))
    return re.sub(r"[@#](?=\w)|\](?=\()", "\\g<0>\u200b", line)  # a space without width


def _counts(run: Run, subject: str) -> str:
    counts = ", ".join(f"{count} {verdict}" for verdict, count in run.counts(subject).items() if count)
    return "; ".join(filter(None, [counts, run.uncounted(subject)]))


def _whose(run: Run, result: Result) -> str:
    return f"{name}: " if len(run.subjects) > 1 and (name := run.name_of(result)) else ""


def _skipped(run: Run) -> list[str]:
    """A line for each reason: a green run must not hide that a chosen scenario has dropped out."""
    reasons: dict[str, dict[str, None]] = {}
    for one in run.promises:
        for result in (result for result in one.judged.results if result.status == "skipped" and result.message):
            reasons.setdefault(_whose(run, result) + result.first_line, {})[one.promise.id] = None
    return [f"- Skipped {markdown(', '.join(ids))}: {markdown(reason)}" for reason, ids in reasons.items()]


def _issue(issue: Issue, run: Run) -> Iterator[list[str]]:
    """Blocks of lines. What is to be copied is not indented, so that it can be copied from the file as well."""
    first, advice = issue.results[0], issue.advice
    verdict = OF_STATUS[first.status]
    yield [f"**{SIGNS[verdict]} {verdict.capitalize()}:** {markdown(_whose(run, first) + issue.words)}"]
    faults = (f"When: {one}" for one in run.faults_behind(issue.results))
    own = (f"{one.name} ({one.own})" for one in issue.results if one.own)
    yield [f"- {markdown(line)}" for line in (*faults, *issue.causes, *own)]
    for label, items in ((CHANGE, advice.changes), (LOOK_AT, advice.look_at)):
        for item in items:
            yield [f"{label}: {markdown(item.text)}", *_fenced(item.copy)]
    yield ["Prove it:" if advice.changes else "Run it again:", *_fenced(advice.prove)] if advice.prove else []


def _fenced(lines: str) -> list[str]:
    """Between more backticks than it has itself."""
    fence = "`" * max(3, *(len(run) + 1 for run in re.findall("`*", lines)))
    return [fence, readable(redact(lines)), fence] if lines else []


def _costs(run: Run) -> Iterator[Sequence[str]]:
    for check in run.checks:
        whose, writes = _whose(run, check.result), lost_of(check.writes) if check.writes else ""
        for one in check.outages:
            limit = "no limit" if one.outage.promised is None else f"{one.outage.promised:g} s"
            told = f"{SIGNS[one.verdict]} {one.verdict}" if one.verdict else ""
            yield whose + one.named, figure_of(one.outage), limit, told, writes if one is check.outages[0] else ""
        if writes and not check.outages:
            yield whose + (check.fault or check.result.name), "not measured", "", "", writes


def _scripts(run: Run) -> Iterator[Sequence[str]]:
    """Yield a table row for each test script of which the run selected something."""
    for subject in run.subjects.values():
        prefix = f"{subject.name}: " if len(run.subjects) > 1 else ""
        for script in scripts_of_run(run, subject.id):
            if script.verdict != "not run":
                yield prefix + script.part.name, f"{SIGNS[script.verdict]} {script.verdict}", script.tally


def _table(heads: Sequence[str], rows: Sequence[Sequence[str]]) -> list[str]:
    told = [heads, ["---"] * len(heads), *rows] if rows else []
    return [f"| {' | '.join(markdown(cell) for cell in row)} |" for row in told]


def markdown(words: str) -> str:
    """Words that GitHub's Markdown shows as they are."""
    return html.escape(_MARKUP.sub(r"\\\g<0>", inert(words)), quote=False).replace("|", "&#124;")
