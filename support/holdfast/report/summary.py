"""A run's summary in Markdown for a pull request, and the POST to a chat webhook."""

from __future__ import annotations

import html
import re
from collections.abc import Iterable, Sequence

import httpx

from holdfast.report.changes import Change
from holdfast.report.first_page import Issue, headline, issues
from holdfast.report.outages import Failure, PublishedOutage, length_of
from holdfast.report.redaction import readable, redact
from holdfast.report.verdict import RunVerdict

_WITHIN_S = 10.0  # webhook timeout: a run does not wait long for a chat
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


def summary(
    verdict: RunVerdict, failures: Sequence[Failure], changes: Sequence[Change] = (), caveats: Sequence[str] = ()
) -> str:
    """The verdict, each issue with its cause, what was skipped, what has changed, and each outage."""
    lines = [f"**{headline(verdict)}**", "", *(f"{markdown(line)}." for line in verdict.lines())]
    red = [*issues(verdict, "failed"), *issues(verdict, "broken")]
    lines += ["", *(line for one in red for line in _issue(one))] if red else []
    lines += ["", *skipped] if (skipped := _skipped(verdict)) else []
    lines += ["", *(f"- Mind: {markdown(one)}" for one in caveats)] if caveats else []
    if changes:
        several = len(verdict.subjects) > 1
        told = [f"{one.result.subject}: {one.words}" if several else one.words for one in changes]
        lines += ["", "What has changed since the last run:", "", *(f"- {markdown(line)}" for line in told)]
    if failures:
        rows = ((one.named, length_of(one.outage), _promised(one.outage)) for one in failures)
        lines += ["", *_table(("Failure", "Customers waited", "Promised"), rows)]
    return "\n".join(lines) + "\n"


def inert(words: str) -> str:
    """Redacts text to one line and defuses mentions (@name), issue references (#12) and Markdown links."""
    line = readable(" ".join(redact(words).split()))
    return re.sub(r"[@#](?=\w)|\](?=\()", "\\g<0>\u200b", line)  # a space without width


def _skipped(verdict: RunVerdict) -> list[str]:
    """A line for each reason: a green run must not hide that a chosen scenario has dropped out."""
    reasons: dict[str, dict[str, None]] = {}
    for promise in verdict.judged:
        for result in (one for one in promise.results if one.status == "skipped" and one.message):
            reasons.setdefault(result.first_line, {})[promise.id] = None
    return [f"- Skipped {', '.join(promises)}: {markdown(reason)}" for reason, promises in reasons.items()]


def _promised(seen: PublishedOutage) -> str:
    return "" if seen.promised is None else f"{seen.promised:g} s"


def _issue(issue: Issue) -> list[str]:
    details = [*issue.causes, *(f"{one.name} ({one.own})" for one in issue.results if one.own)]
    return [f"- {markdown(issue.words)}", *(f"  - {markdown(line)}" for line in details)]


def _table(heads: Sequence[str], rows: Iterable[Sequence[str]]) -> list[str]:
    told = [heads, ["---"] * len(heads), *rows]
    return [f"| {' | '.join(markdown(cell) for cell in row)} |" for row in told]


def markdown(words: str) -> str:
    """Words that GitHub's Markdown shows as they are."""
    return html.escape(_MARKUP.sub(r"\\\g<0>", inert(words)), quote=False).replace("|", "&#124;")
