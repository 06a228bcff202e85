"""HTML building blocks for the first page. Every text from a result must go through `escape_text` or `code_block`."""

from __future__ import annotations

import html
import re
from collections.abc import Iterable, Sequence

from holdfast.facts.redaction import redact, replace_control_characters
from holdfast.report.model import VERDICT_BY_STATUS, VERDICT_SYMBOLS, PromiseVerdict
from holdfast.report.verdict import STATUS_LABELS, ScenarioResult, verdict_label


def escape_text(raw: str) -> str:
    """Mask secrets, collapse whitespace, and escape the text for HTML."""
    return html.escape(replace_control_characters(" ".join(redact(raw).split())))


def render_message(raw: str) -> str:
    """Escape a message for HTML, and render what it has in backticks as `<code>`."""
    return re.sub("`([^`]+)`", r"<code>\1</code>", escape_text(raw))


def render_promise_ids(promises: Iterable[str]) -> str:
    """Render promise ids as small labels to follow a title."""
    return "".join(f' <span class="id">{escape_text(promise_id)}</span>' for promise_id in promises)


def escape_capitalised(raw: str) -> str:
    """Capitalise the first letter, and escape the text for HTML."""
    return escape_text(raw[:1].upper() + raw[1:])


def escape_target_name(target_name: str) -> str:
    """Escape a target's name for the start of a line. A leading "the" is capitalised, but a proper name is not."""
    return escape_capitalised(target_name) if target_name.startswith("the ") else escape_text(target_name)


def code_block(lines: str) -> str:
    """Render text to copy, such as a command, as a `<pre>` block with secrets masked. Return "" if it is empty."""
    return f"<pre>{html.escape(replace_control_characters(redact(lines)))}</pre>" if lines else ""


def small(content: str) -> str:
    """Wrap HTML in `<small>`, or return "" if it is empty."""
    return f"<small>{content}</small>" if content else ""


def link(result: ScenarioResult, content: str) -> str:
    """Wrap HTML in a link to the result's page in the Allure report."""
    return f'<a href="#{result.page_id}">{content}</a>'


def css_class_of(verdict: PromiseVerdict) -> str:
    """Return the CSS class for a verdict."""
    return verdict.replace(" ", "-")


def verdict_badge(verdict: PromiseVerdict, count: int | None = None, label: str = "") -> str:
    """Render a verdict as a coloured badge with its symbol, and optionally with a count or another label."""
    label = label or verdict_label(verdict)
    if count is not None:
        label = f"{count} {label}"
    symbol = f'<i aria-hidden="true">{VERDICT_SYMBOLS[verdict]}</i>'
    return f'<span class="mark {css_class_of(verdict)}">{symbol} {label}</span>'


def status_badge(result: ScenarioResult) -> str:
    """Render how a scenario ended. A scenario has "failed"; only a promise is "broken"."""
    return verdict_badge(VERDICT_BY_STATUS[result.status], label=STATUS_LABELS[result.status])


def status_symbol(status: str) -> str:
    """Render the symbol for the Allure status of a scenario or a step."""
    symbol = VERDICT_SYMBOLS[VERDICT_BY_STATUS[status]]
    return f'<i class="symbol" role="img" aria-label="{STATUS_LABELS[status]}">{symbol}</i>'


def folded(summary: str, content: str) -> str:
    """Hide HTML behind a line that opens it, or return "" if it is empty."""
    return f"<details><summary>{summary}</summary>{content}</details>" if content else ""


def section(title: str, parts: Iterable[str]) -> str:
    """Render a section with a heading, or return "" if it has no content."""
    content = "".join(parts)
    return f"<section><h2>{title}</h2>{content}</section>" if content else ""


def bullets(items: Iterable[str]) -> str:
    """Render HTML items as a bulleted list, or return "" if there are none."""
    content = "".join(f"<li>{item}</li>" for item in items)
    return f"<ul>{content}</ul>" if content else ""


def table(css_class: str, headings: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Render a table from headings and cells that are already HTML, or return "" if there are no rows."""
    body = ""
    for row_heading, *cells in rows:
        data = "".join(_render_cell(heading, cell) for heading, cell in zip(headings[1:], cells, strict=True))
        body += f'<tr><th scope="row">{row_heading}</th>{data}</tr>'
    head = "".join(f'<th scope="col">{heading}</th>' for heading in headings)
    return f'<table class="{css_class}"><thead><tr>{head}</tr></thead><tbody>{body}</tbody></table>' if body else ""


def _render_cell(heading: str, content: str) -> str:
    """Render a table cell. It carries its column's heading, because a narrow screen shows each row as a block."""
    return f'<td data-head="{heading}"><div>{content}</div></td>' if content else "<td></td>"
