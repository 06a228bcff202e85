"""Adds attachments to the Allure report, with secrets masked.

An attachment goes to the running step, or else to the running scenario, or else to the run. These functions do nothing
if the report's formatter is not active, as in a unit test or in `behave -f plain` without configuration.
"""

from __future__ import annotations

import base64
import html
import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import allure
from allure_commons.types import AttachmentType

from holdfast.facts.redaction import redact, redact_tree


@dataclass(frozen=True)
class Attachment:
    """A named text that is ready to be attached; `kind` is "text", "json", "svg" or "html"."""

    name: str
    body: str
    kind: str = "text"


_ALLURE_TYPES = {
    "text": AttachmentType.TEXT,
    "json": AttachmentType.JSON,
    "svg": AttachmentType.SVG,
    "html": AttachmentType.HTML,
}

_TABLE_STYLE = (
    ":root{color-scheme:light dark}body{font:14px/1.5 system-ui,sans-serif;margin:12px}"
    "table{border-collapse:collapse}caption{text-align:left;font-weight:600;padding:0 0 8px}"
    "th,td{text-align:left;padding:5px 18px 5px 0;border-bottom:1px solid #8884;vertical-align:top}"
    "th{font-weight:600;opacity:.7}td:first-child{font-weight:600}"
)


def attach(attachment: Attachment) -> None:
    """Add an attachment to the running step or scenario in the report. Secrets in it are masked."""
    allure.attach(redact(attachment.body), attachment.name, _ALLURE_TYPES[attachment.kind])


def attach_all(attachments: Iterable[Attachment]) -> None:
    for attachment in attachments:
        attach(attachment)


def attach_text(name: str, text: str) -> None:
    """Attach a text to the running step or scenario in the report. Secrets in it are masked."""
    attach(Attachment(name, text))


def attach_json(name: str, value: Any) -> None:
    """Attach a value as indented JSON. Objects that JSON cannot serialise are converted to strings."""
    attach(Attachment(name, json.dumps(redact_tree(value), indent=2, ensure_ascii=False, default=str), "json"))


def read_attached(raw_result: Mapping[str, Any], results_dir: Path, name: str) -> Iterator[Any]:
    """Yield the values that `attach_json` stored under this name in an Allure result or its steps."""
    if name in raw_result.get("inline_attachments", ()):
        yield raw_result["inline_attachments"][name]
    for attachment in raw_result.get("attachments", ()):
        if attachment["name"] == name:
            yield json.loads((results_dir / attachment["source"]).read_text(encoding="utf-8"))
    for step in raw_result.get("steps", ()):
        yield from read_attached(step, results_dir, name)


def attach_svg(name: str, svg: str) -> None:
    """Attach an SVG image, such as a chart, and also show it inline on the scenario's page."""
    attach(Attachment(name, svg, "svg"))
    encoded = base64.b64encode(redact(svg).encode()).decode("ascii")
    _append_to_description(
        f'<img alt="{html.escape(name)}" src="data:image/svg+xml;base64,{encoded}" style="width:100%">'
    )


def attach_measurements(rows: Iterable[Sequence[Any]]) -> None:
    """Attach a table of measurements, and also show it inline on the scenario's page.

    Each row has a name, a value, and what the value depends on.
    """
    table = table_attachment("figures", ("Figure", "Value", "Depends on"), rows)
    attach(table)
    start = table.body.index("</caption>") + len("</caption>")
    end = table.body.index("</table>")
    _append_to_description(f"<table>{redact(table.body[start:end])}</table>")


def show_paragraph(text: str) -> None:
    """Show a paragraph of plain text on the scenario's page."""
    _append_to_description(f"<p>{html.escape(redact(text))}</p>")


def _append_to_description(fragment: str) -> None:
    """Append HTML to the running scenario's description. See `HoldfastListener.add_description_html`."""
    allure.dynamic.description_html(fragment)  # type: ignore[no-untyped-call]


def attach_table(name: str, headings: Sequence[str], rows: Iterable[Sequence[Any]]) -> None:
    """Attach a table to the running step or scenario in the report. Secrets in it are masked."""
    attach(table_attachment(name, headings, rows))


def table_attachment(name: str, headings: Sequence[str], rows: Iterable[Sequence[Any]]) -> Attachment:
    """Build an HTML table as an `Attachment`, without attaching it. Secrets in its cells are masked."""
    head = "".join(f"<th>{html.escape(heading)}</th>" for heading in headings)
    body = ""
    for row in rows:
        cells = "".join(f"<td>{html.escape(redact(str(redact_tree(cell))))}</td>" for cell in row)
        body += f"<tr>{cells}</tr>"
    text = (
        f'<!doctype html><html><head><meta charset="utf-8"><style>{_TABLE_STYLE}</style></head><body><table>'
        f"<caption>{html.escape(name)}</caption><tr>{head}</tr>{body}</table></body></html>"
    )
    return Attachment(name, text, "html")
