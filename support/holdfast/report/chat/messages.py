"""Messages in Slack's mrkdwn, which has neither tables nor escapes for its markup."""

from __future__ import annotations

import html
import re
from collections.abc import Sequence

from holdfast.base.explanation import CHANGE, Detail
from holdfast.report.issues import Issue, issues, shortened
from holdfast.report.model import headline
from holdfast.report.outages import Failure, length_of, promise_of
from holdfast.report.summary import inert
from holdfast.report.verdict import RunVerdict

_SHOWN = 10  # issues, and failures: Slack cuts a long message off
_LOOKALIKES = str.maketrans("*~`", "\u2217\u223c'")


def outcome(verdict: RunVerdict, failures: Sequence[Failure]) -> str:
    """The verdict, each issue with its cause, and how long every failure kept customers waiting."""
    red = [_issue(one) for one in (*issues(verdict, "failed"), *issues(verdict, "broken"))]
    longest = sorted(failures, key=lambda one: -one.outage.least)
    waits = [f"• {text(one.named)}: {length_of(one.outage)} ({promise_of(one.outage)})" for one in longest]
    parts = [
        [f"*{headline(verdict)}*", *(f"{text(line)}." for line in verdict.lines())],
        _first_of(red),
        ["*Customers waited*", *_first_of(waits)] if waits else [],
    ]
    return "\n\n".join("\n".join(part) for part in parts if part)


def _issue(issue: Issue) -> str:
    lines = [*issue.causes, *(shortened(Detail(CHANGE, change.text).inline()) for change in issue.advice.changes)]
    return "\n".join([f"• {text(issue.words)}", *(f"    {text(line)}" for line in lines)])


def text(words: str) -> str:
    """Escapes text so that it causes no formatting, links or mentions."""
    plain = re.sub(r"(?<![^\W_])_", "\uff3f", inert(words).translate(_LOOKALIKES))  # italics begin before a word
    return html.escape(plain, quote=False)


def _first_of(lines: Sequence[str]) -> list[str]:
    more = [f"The report has {len(lines) - _SHOWN} more."] if len(lines) > _SHOWN else []
    return [*lines[:_SHOWN], *more]
