"""Messages in Slack's mrkdwn, which has neither tables nor escapes for its markup."""

from __future__ import annotations

import html
import re
from collections.abc import Sequence

from holdfast.base.explanation import FIX, Detail
from holdfast.facts.outages import format_outage_duration
from holdfast.report.issues import Issue, issues_with_status, shortened
from holdfast.report.outages import FaultOutage, format_outage_limit
from holdfast.report.release import ReleaseDecision
from holdfast.report.summary import disable_mentions
from holdfast.report.verdict import RunVerdict

_MAX_ITEMS = 10  # per list, because Slack truncates long messages
_LOOKALIKES = str.maketrans("*~`", "\u2217\u223c'")


def decision_message(decision: ReleaseDecision) -> str:
    """Return the first lines of the chat message of a watch."""
    return f"*{decision.answer}.* {escape_slack(decision.reason)}\n{escape_slack(decision.cause)}".rstrip()


def run_result_message(verdict: RunVerdict, fault_outages: Sequence[FaultOutage]) -> str:
    """Return the chat message for a finished run: its verdict, each issue with its cause, and the downtimes."""
    issue_items = [
        _format_issue(issue)
        for issue in (*issues_with_status(verdict, "failed"), *issues_with_status(verdict, "broken"))
    ]
    outage_items = []
    for fault_outage in sorted(fault_outages, key=lambda fault_outage: -fault_outage.outage.least):
        fault, outage = escape_slack(fault_outage.description_with_endpoint), fault_outage.outage
        slow = "slow for " if outage.is_stall else ""
        outage_items.append(f"• {fault}: {slow}{format_outage_duration(outage)}{format_outage_limit(outage)}")
    headline, *details = verdict.lines()
    blocks = [[f"*{headline}*", *(f"{escape_slack(line)}." for line in details)]]
    if issue_items:
        blocks.append(_truncate_list(issue_items))
    if outage_items:
        blocks.append(["*Downtime*", *_truncate_list(outage_items)])
    return "\n\n".join("\n".join(block) for block in blocks)


def _format_issue(issue: Issue) -> str:
    """Format an issue as a bullet point, with its causes and suggested fixes indented below it."""
    lines = [*issue.lines, *(shortened(Detail(FIX, change.text).inline()) for change in issue.advice.changes)]
    return "\n".join([f"• {escape_slack(issue.headline)}", *(f"    {escape_slack(line)}" for line in lines)])


def escape_slack(raw: str) -> str:
    """Escape text for Slack, so that it causes no formatting, links or mentions."""
    plain = disable_mentions(raw).translate(_LOOKALIKES)
    plain = re.sub(r"(?<![^\W_])_", "\uff3f", plain)  # an underscore before a word would start italics
    return html.escape(plain, quote=False)


def _truncate_list(items: Sequence[str]) -> list[str]:
    """Return the first `_MAX_ITEMS` items, followed by a line that counts any others."""
    lines = list(items[:_MAX_ITEMS])
    if len(items) > _MAX_ITEMS:
        lines.append(f"The report has {len(items) - _MAX_ITEMS} more.")
    return lines
