"""Renders catalogue.html, which lists each promise with its scenarios, its last result and its sabotages."""

from __future__ import annotations

import html
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import groupby

from holdfast.base.catalogue import DocumentItem
from holdfast.facts.folders import format_run_date
from holdfast.facts.redaction import redact
from holdfast.report.model import promise_verdict
from holdfast.report.proofs import Proof
from holdfast.report.scripts import ScriptResult, script_results
from holdfast.report.verdict import PromiseResults, verdict_label

_STYLE = """
:root{color-scheme:light dark;--kept:#2e8b57;--red:#c0392b;--dim:#8889}
body{font:15px/1.5 system-ui,sans-serif;max-width:76rem;margin:2rem auto;padding:0 1rem}
h1{margin-bottom:.2rem}h2{margin:2.4rem 0 .4rem}p.head{margin:.1rem 0}
table{border-collapse:collapse;width:100%}th,td{text-align:left;vertical-align:top;padding:.5rem .8rem .5rem 0;
border-bottom:1px solid var(--dim)}th{font-weight:600;opacity:.7}td:first-child{white-space:nowrap;font-weight:600}
td:nth-child(2){width:34%}td:nth-child(4){width:32%}small{opacity:.75;display:block}
.asked td:first-child{white-space:normal;width:25%}.asked td:nth-child(2){width:auto}
.scripts td{padding-block:.25rem}.scripts td:first-child{white-space:normal;width:34%}
.scripts td:nth-child(2){width:12%}.scripts .test td:first-child{font-weight:400;padding-left:1.5rem}
@media(max-width:45rem){th{display:none}tbody,tr,td{display:block;width:auto!important}td{border:0;padding:.1rem 0}
tr{border-bottom:1px solid var(--dim);padding:.6rem 0}}
.kept,.caught{color:var(--kept);font-weight:600}.broken,.missed{color:var(--red);font-weight:600}
ul{margin:.2rem 0 0;padding-left:1.1rem}
"""
_MAX_MESSAGE_CHARS = 160  # the report has the full message


@dataclass(frozen=True, slots=True)
class SabotageSummary:
    """The id of a sabotage, and a description of what it deliberately breaks."""

    id: str
    change: str


@dataclass(frozen=True, slots=True)
class CatalogueRow:
    """One promise on the catalogue page. `judged` is its latest result, and `run` names the run that produced it."""

    id: str
    title: str
    capability: str  # includes the name of the system
    limit: str = ""
    source: str = ""
    scenarios: Sequence[str] = field(default_factory=tuple)
    judged: PromiseResults | None = None
    run: str = ""
    sabotages: Sequence[SabotageSummary] = field(default_factory=tuple)
    tests: str = ""  # holdfast's own tests that cover the promise
    untested: str = ""  # what those tests do not cover


def render(
    entries: Sequence[CatalogueRow],
    proofs: Mapping[str, Proof],
    head: Sequence[str],
    run_name: str,
    document: Iterable[DocumentItem] = (),
) -> str:
    """Render the catalogue as a self-contained HTML page.

    `head` has the summary lines for the top. `document` has the sections of the teams' requirements documents, which
    are listed at the end with their verdicts.
    """
    title = "Catalogue of promises"
    header_lines = [f"Run of {format_run_date(run_name)}", *head] if head else []
    blocks = [f"<h1>{title}</h1>", *(f'<p class="head">{_escape(line)}</p>' for line in header_lines)]
    document = list(document)
    blocks += _render_script_tables(entries, document)
    for capability, group in groupby(entries, key=lambda entry: entry.capability):
        rows = "".join(_render_promise_row(entry, proofs) for entry in group)
        heading = "<tr><th>Id</th><th>Promise</th><th>Last result</th><th>Sabotages</th></tr>"
        blocks.append(f"<h2>{_escape(capability)}</h2><table>{heading}{rows}</table>")
    entries_by_id = {entry.id: entry for entry in entries}
    for (system, group), items in groupby(document, key=lambda item: (item.system, item.group)):
        rows = "".join(_render_requirement_row(item, entries_by_id) for item in items)
        heading = f"{system}, the owner's document: {group}"
        blocks.append(f'<h2>{_escape(heading)}</h2><table class="asked">{rows}</table>')
    start = f'<!doctype html><html lang="en"><head><meta charset="utf-8"><title>{title}</title><style>{_STYLE}</style>'
    return redact(f"{start}</head><body>{''.join(blocks)}</body></html>")


def own_tests_status(untested: str) -> str:
    """Describe a promise that no scenario checks. A run cannot know whether holdfast's own tests pass."""
    return "partly covered by holdfast's own tests" if untested else "covered by holdfast's own tests"


def _render_script_tables(entries: Sequence[CatalogueRow], document: Sequence[DocumentItem]) -> list[str]:
    """Render a table of test scripts for each system that has results."""
    verdicts = {entry.id: promise_verdict(entry.judged) for entry in entries if entry.judged}
    tables = []
    for system, scripts in groupby(script_results(document, verdicts), key=lambda script: script.part.system):
        rows = ["<tr><th>Script or test</th><th>Last result</th><th>Promises, each as of its last run</th></tr>"]
        for script in scripts:
            rows += map(_render_script_row, [script, *script.tests])
        tables.append(f'<h2>{_escape(system)}: test scripts</h2><table class="scripts">{"".join(rows)}</table>')
    return tables


def _render_script_row(result: ScriptResult) -> str:
    """Render the table row of a team's test script, or of one named test in it."""
    item = result.part
    links = []
    for promise, verdict in result.promise_verdicts.items():
        links.append(f'<a href="#{_escape(promise)}">{_escape(promise)}</a> {verdict_label(verdict)}')
    details = result.tally if result.tests else ", ".join(links)
    tag = f"<small>@{_escape(item.tag)}</small>" if item.tag else ""
    row_class = "script" if item.tag else "test"
    verdict_class = result.verdict.replace(" ", "-")
    return (
        f'<tr class="{row_class}"><td>{_escape(item.name)}{tag}</td>'
        f'<td class="{verdict_class}">{verdict_label(result.verdict)}</td>'
        f"<td>{details}{_render_untested(item.untested)}</td></tr>"
    )


def _render_untested(description: str) -> str:
    """Render a "Not tested" note, or return "" if the description is empty."""
    return f"<div><b>Not tested:</b> {_escape(description)}</div>" if description else ""


def _render_promise_row(entry: CatalogueRow, proofs: Mapping[str, Proof]) -> str:
    """Render a promise's table row: its id, title and scenarios, its last result, and its sabotages."""
    details = f"source: {entry.source}"
    if entry.limit:
        details = f"limit: {entry.limit}; {details}"
    scenarios = "".join(f"<li>{_escape(name)}</li>" for name in dict.fromkeys(entry.scenarios))
    promise = f"{_escape(entry.title)}<small>{_escape(details)}</small><ul>{scenarios}</ul>"
    sabotages = "" if entry.sabotages else "no sabotage yet"
    for sabotage in entry.sabotages:
        sabotages += _render_sabotage(sabotage, proofs.get(sabotage.id) or Proof(sabotage.id))
    status = _render_last_result(entry) + _render_untested(entry.untested)
    return f'<tr id="{entry.id}"><td>{entry.id}</td><td>{promise}</td><td>{status}</td><td>{sabotages}</td></tr>'


def _render_requirement_row(item: DocumentItem, entries_by_id: Mapping[str, CatalogueRow]) -> str:
    """Render one section of a requirements document, with the last result of each promise that covers it."""
    entries = [entries_by_id[promise_id] for promise_id in item.promises]
    if item.untested:  # holdfast's own tests cover other aspects of the promise, not this one
        entries = [entry for entry in entries if not entry.tests]
    results = ""
    for entry in entries:
        results += f'<div><a href="#{entry.id}">{_escape(entry.title)}</a> {_render_last_result(entry)}</div>'
    details = f"{_render_untested(item.untested)}{results}<small>{_escape(item.deviation)}</small>"
    return f"<tr><td>{_escape(item.name)}</td><td>{details}</td></tr>"


def _render_last_result(entry: CatalogueRow) -> str:
    """Render a promise's latest verdict as HTML, with the reason and the date of the run."""
    if entry.tests:
        return f"{own_tests_status(entry.untested)}<small>{_escape(entry.tests)}</small>"
    if entry.judged is None or entry.judged.state == "not checked":
        reason = entry.judged.why if entry.judged else "no run yet"
        return f"not checked<small>{_escape(reason)}</small>"
    state = entry.judged.state
    css_class = state if state in ("kept", "broken") else ""
    reason = _escape(entry.judged.why[:_MAX_MESSAGE_CHARS])
    date = _escape(format_run_date(entry.run))
    return f'<span class="{css_class}">{verdict_label(state)}</span><small>{reason}</small><small>{date}</small>'


def _render_sabotage(sabotage: SabotageSummary, proof: Proof) -> str:
    """Render a sabotage as HTML, and whether the scenarios caught it when it was last applied."""
    css_class = ""
    if proof.caught:
        css_class = "caught"
    elif proof.at:
        css_class = "missed"
    message = f"<small>{_escape(proof.words[0][:_MAX_MESSAGE_CHARS])}</small>" if proof.words else ""
    title = f"{sabotage.id}: {_escape(sabotage.change)}"
    return f'<div>{title} <small><span class="{css_class}">{_escape(str(proof))}</span></small>{message}</div>'


def _escape(text: str) -> str:
    """Collapse whitespace, and escape the text for HTML."""
    return html.escape(re.sub(r"\s+", " ", text).strip())
