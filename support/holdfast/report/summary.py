"""A run's summary in Markdown for a pull request, and the POST to a chat webhook."""

from __future__ import annotations

import html
import re
from collections.abc import Iterator, Sequence

lazy import httpx

from holdfast.base.explanation import FIX, LOOK_AT, RUN_AGAIN
from holdfast.facts.outages import describe_outage
from holdfast.facts.redaction import redact, replace_control_characters
from holdfast.report.changes import ResultChange
from holdfast.report.issues import Issue
from holdfast.report.model import (
    VERDICT_BY_STATUS,
    VERDICT_SYMBOLS,
    RunReport,
    describe_lost_writes,
    restore_rows,
    verdict_with_symbol,
)
from holdfast.report.outages import OUTAGE_VERDICT_LABELS
from holdfast.report.release import decide_release
from holdfast.report.scripts import scripts_of_run
from holdfast.report.unchecked import describe_unchecked
from holdfast.report.verdict import STATUS_LABELS, ScenarioResult
from holdfast.report.watch_figures import FIGURE_NAMES, watch_figures

_WEBHOOK_TIMEOUT_S = 10.0  # a slow chat service must not hold up the run
_MAX_ISSUES = 20  # GitHub rejects a comment of more than 65,536 characters
_MAX_SCENARIOS = 5  # for each issue
# Markdown's special characters, an underscore that is not inside a word, and the start of a heading or a list.
_MARKUP = re.compile(r"[\\`*\[\]~$]|(?<![^\W_])_|_(?![^\W_])|^[-+#](?=#* )|(?<=^\d)[.)](?= )")


def post_to_webhook(text: str, url: str) -> str:
    """POST a text to a Slack-compatible webhook. Return a description of the error, or "" on success.

    The URL is a secret, so no message contains it.
    """
    try:
        response = httpx.post(url, json={"text": text}, timeout=_WEBHOOK_TIMEOUT_S)
    except (httpx.HTTPError, httpx.InvalidURL) as error:
        return type(error).__name__
    return "" if response.is_success else f"the webhook returned HTTP {response.status_code}"


def summary(run: RunReport, changes: Sequence[ResultChange] = ()) -> str:
    """Return a run's summary in Markdown: the verdict, issues and fixes, measurements, skips and changes."""
    blocks = _opening_blocks(run)
    blocks += [[f"**{escape_markdown(str(command))}**"] for command in run.team_commands]
    watch_rows = [[title, *figures.values()] for title, figures in watch_figures(run).items()]
    blocks.append(_table_lines(("Check", *FIGURE_NAMES), watch_rows))
    if run.rerun_notice:
        blocks.append([run.rerun_notice])
    blocks.append([f"- Note: {escape_markdown(caveat)}" for caveat in run.notes])

    issues = run.issues
    for issue in issues[:_MAX_ISSUES]:
        blocks.extend(_issue_blocks(issue, run))
    if len(issues) > _MAX_ISSUES:
        blocks.append([f"The report has {len(issues) - _MAX_ISSUES} more."])

    blocks += [
        _table_lines(("Fault", "Downtime", "Limit", "In time", "Confirmed writes"), list(_outage_rows(run))),
        _table_lines(("Restore of the backup", "Result", "Limit", "Verdict"), restore_rows(run)),
        _table_lines(("Test script", "Verdict", "Results"), list(_script_rows(run))),
        _skipped_lines(run),
    ]
    if changes:
        items = [f"- {escape_markdown(_target_prefix(run, change.result) + change.title)}" for change in changes]
        blocks.append(["What has changed since the last run:", "", *dict.fromkeys(items)])
    return "\n\n".join("\n".join(block) for block in blocks if block) + "\n"


def _opening_blocks(run: RunReport) -> list[list[str]]:
    """Return the headline or the release decision, and a list of what belongs beside it."""
    headline, *details = run.verdict.lines()
    first_line, items = f"**{headline}**", [f"{line}." for line in details]
    if decision := decide_release(run):
        first_line = f"**{decision.answer}.** {escape_markdown(decision.reason)}"
        items = [decision.cause, *(f"{line}." for line in run.verdict.stop_messages)]
    items += [f"{label}: {names}" for label, names in describe_unchecked(run)]
    return [[first_line], [f"- {escape_markdown(item)}" for item in items if item]]


def disable_mentions(text: str) -> str:
    """Mask secrets, put the text on one line, and disable mentions (@name), references (#12) and Markdown links."""
    line = replace_control_characters(" ".join(redact(text).split()))
    return re.sub(r"[@#](?=\w)|\](?=\()", "\\g<0>\u200b", line)  # a zero-width space


def _target_prefix(run: RunReport, result: ScenarioResult) -> str:
    """Return "<name of the result's target>: " if the run has several targets, and otherwise ""."""
    name = run.target_name_of(result)
    return f"{name}: " if name and len(run.subjects) > 1 else ""


def _skipped_lines(run: RunReport) -> list[str]:
    """Return a list item for each skip reason, so that a passing run does not hide its skipped scenarios."""
    ids_by_reason: dict[str, list[str]] = {}
    for report in run.promises:
        for result in report.judged.results:
            if result.status == "skipped" and result.message:
                ids = ids_by_reason.setdefault(_target_prefix(run, result) + result.first_line, [])
                if report.promise.id not in ids:
                    ids.append(report.promise.id)
    return [
        f"- Skipped {escape_markdown(', '.join(ids))}: {escape_markdown(reason)}"
        for reason, ids in ids_by_reason.items()
    ]


def _issue_blocks(issue: Issue, run: RunReport) -> Iterator[list[str]]:
    """Yield the Markdown paragraphs for an issue, each as a list of lines.

    Commands are not indented, so that they can also be copied from the raw file.
    """
    first = issue.results[0]
    advice = issue.advice
    verdict = VERDICT_BY_STATUS[first.status]
    prefixes = dict.fromkeys(_target_prefix(run, result).removesuffix(": ") for result in issue.results)
    targets = ", ".join(filter(None, prefixes))
    title = escape_markdown((f"{targets}: " if targets else "") + issue.headline.removeprefix("Inconclusive: "))
    yield [f"**{VERDICT_SYMBOLS[verdict]} {STATUS_LABELS[first.status].capitalize()}:** {title}"]
    faults = [f"When: {fault}" for fault in run.faults_behind(issue.results)]
    scenarios = []
    for result in issue.results[:_MAX_SCENARIOS]:
        if result.steps or result.user_location:
            location = f" ({result.user_location})" if result.user_location and not run.is_watch else ""
            scenarios.append(f"Scenario: {result.name}{location}")
    if len(issue.results) > _MAX_SCENARIOS:
        scenarios.append(f"and {len(issue.results) - _MAX_SCENARIOS} more")
    steps = [f"Step: {first.decisive_step.text}"] if first.decisive_step else []
    yield [f"- {escape_markdown(line)}" for line in (*scenarios, *faults, *steps, *issue.lines)]
    for label, suggestions in ((FIX, advice.changes), (LOOK_AT, advice.look_at)):
        for suggestion in suggestions:
            yield [f"{label}: {escape_markdown(suggestion.text)}", *_code_block(suggestion.copy)]
    if advice.prove:
        yield [f"{RUN_AGAIN}:", *_code_block(advice.prove)]


def _code_block(code: str) -> list[str]:
    """Return the lines of a fenced code block, or none for empty code. The fence is longer than any backticks in it."""
    fence = "`" * max(3, *(len(backticks) + 1 for backticks in re.findall("`*", code)))
    return [fence, replace_control_characters(redact(code)), fence] if code else []


def _outage_rows(run: RunReport) -> Iterator[Sequence[str]]:
    """Yield a table row for each outage: the fault, the downtime, the limit, the verdict and the lost writes."""
    for check in run.checks:
        prefix = _target_prefix(run, check.result)
        writes = describe_lost_writes(check.writes) if check.writes else ""
        for fault_outage in check.outages:
            limit = "" if fault_outage.outage.promised is None else f"{fault_outage.outage.promised:g} s"
            verdict = ""
            if fault_outage.verdict:
                verdict = f"{VERDICT_SYMBOLS[fault_outage.verdict]} {OUTAGE_VERDICT_LABELS[fault_outage.verdict]}"
            writes_cell = writes if fault_outage is check.outages[0] else ""
            yield (
                prefix + fault_outage.description_with_endpoint,
                describe_outage(fault_outage.outage),
                limit,
                verdict,
                writes_cell,
            )
        for outage in check.doubtful_outages:
            yield prefix + (check.fault or check.result.name), describe_outage(outage), "", "? inconclusive", ""
        if writes and not check.outages:
            yield prefix + (check.fault or check.result.name), "not measured", "", "", writes


def _script_rows(run: RunReport) -> Iterator[Sequence[str]]:
    """Yield a table row for each test script of which the run selected something."""
    for subject in run.subjects.values():
        prefix = f"{subject.name}: " if len(run.subjects) > 1 else ""
        for script in scripts_of_run(run, subject.id):
            if script.verdict != "not run":
                yield prefix + script.part.name, verdict_with_symbol(script.verdict), script.tally


def _table_lines(headings: Sequence[str], rows: Sequence[Sequence[str]]) -> list[str]:
    """Return the lines of a Markdown table, or an empty list if there are no rows."""
    if not rows:
        return []
    lines = []
    for row in (headings, ["---"] * len(headings), *rows):
        cells = " | ".join(map(escape_markdown, row))
        lines.append(f"| {cells} |")
    return lines


def escape_markdown(text: str) -> str:
    """Escape text so that GitHub's Markdown shows it literally. Secrets are masked."""
    return html.escape(_MARKUP.sub(r"\\\g<0>", disable_mentions(text)), quote=False).replace("|", "&#124;")
