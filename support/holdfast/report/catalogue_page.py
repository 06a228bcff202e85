"""Renders catalogue.html, which lists each promise with its scenarios, its last result and its sabotages."""

from __future__ import annotations

import html
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import groupby

from holdfast.base.catalogue import DocumentItem
from holdfast.facts.folders import format_run_date
from holdfast.report.issues import shortened
from holdfast.report.model import promise_verdict
from holdfast.report.page.markup import escape_text
from holdfast.report.page.style import VIEWPORT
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
td:first-child{white-space:normal;overflow-wrap:anywhere}table{display:block}
tr{border-bottom:1px solid var(--dim);padding:.6rem 0}}
.kept,.caught{color:var(--kept);font-weight:600}.broken,.missed{color:var(--red);font-weight:600}
ul{margin:.2rem 0 0;padding-left:1.1rem}[hidden]{display:none!important}body{overflow-wrap:break-word}
input{font:inherit;box-sizing:border-box;width:100%;margin:1rem 0;padding:.4rem .6rem}nav ul{columns:22rem}
#up{position:fixed;right:1rem;bottom:1rem;padding:.3rem .7rem;background:Canvas;border:1px solid var(--dim)}
"""
_SEARCH = '<input type="search" placeholder="Search the promises" aria-label="Search the promises">'
_SCRIPT = """
document.querySelector('input').oninput=({target})=>{
const words=target.value.toLowerCase().split(' ');
document.querySelector('nav').hidden=!!target.value;
for(const section of document.querySelectorAll('section')){
const rows=[...section.querySelectorAll('tr:has(td)')],heading=section.firstChild.textContent;
for(const row of rows)row.hidden=!words.every(word=>(heading+row.textContent).toLowerCase().includes(word));
section.hidden=rows.every(row=>row.hidden)}}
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
    back = '<p><a href="index.html">Back to the report</a></p>' if head else ""
    header = "".join(f'<p class="head">{escape_text(line)}</p>' for line in header_lines)
    contents = body = ""
    for number, (heading, content) in enumerate(_render_sections(entries, proofs, list(document))):
        contents += f'<li><a href="#part-{number}">{escape_text(heading)}</a></li>'
        body += f'<section id="part-{number}"><h2>{escape_text(heading)}</h2>{content}</section>'
    return (
        f'<!doctype html><html lang="en"><head><meta charset="utf-8">{VIEWPORT}<title>{title}</title>'
        f"<style>{_STYLE}</style></head><body>{back}<h1>{title}</h1>{header}{_SEARCH}"
        f'<nav><ul>{contents}</ul></nav>{body}<a id="up" href="#">Top</a><script>{_SCRIPT}</script></body></html>'
    )


def _render_sections(
    entries: Sequence[CatalogueRow], proofs: Mapping[str, Proof], document: Sequence[DocumentItem]
) -> list[tuple[str, str]]:
    """Return the heading and the HTML table of each section."""
    sections = _render_script_tables(entries, document)
    rows_by_capability: dict[str, list[str]] = {}
    for entry in entries:
        rows_by_capability.setdefault(entry.capability, []).append(_render_promise_row(entry, proofs))
    for capability, promise_rows in rows_by_capability.items():
        headings = "<tr><th>Id</th><th>Promise</th><th>Last result</th><th>Sabotages</th></tr>"
        sections.append((capability, f"<table>{headings}{''.join(promise_rows)}</table>"))
    entries_by_id = {entry.id: entry for entry in entries}
    for (system, group), items in groupby(document, key=lambda item: (item.system, item.group)):
        rows = "".join(_render_requirement_row(item, entries_by_id) for item in items)
        sections.append((f"{system}, the owner's document: {group}", f'<table class="asked">{rows}</table>'))
    return sections


def own_tests_status(untested: str) -> str:
    """Describe a promise that no scenario checks. A run cannot know whether holdfast's own tests pass."""
    return "partly covered by holdfast's own tests" if untested else "covered by holdfast's own tests"


def _render_script_tables(entries: Sequence[CatalogueRow], document: Sequence[DocumentItem]) -> list[tuple[str, str]]:
    """Return a heading and a table of test scripts for each system that has results."""
    verdicts = {entry.id: promise_verdict(entry.judged) for entry in entries if entry.judged}
    tables = []
    for system, scripts in groupby(script_results(document, verdicts), key=lambda script: script.part.system):
        rows = ["<tr><th>Script or test</th><th>Last result</th><th>Promises, each as of its last run</th></tr>"]
        for script in scripts:
            rows += map(_render_script_row, [script, *script.tests])
        tables.append((f"{system}: test scripts", f'<table class="scripts">{"".join(rows)}</table>'))
    return tables


def _render_script_row(result: ScriptResult) -> str:
    """Render the table row of a team's test script, or of one named test in it."""
    item = result.part
    links = []
    for promise, verdict in result.promise_verdicts.items():
        links.append(f'<a href="#{escape_text(promise)}">{escape_text(promise)}</a> {verdict_label(verdict)}')
    details = result.tally if result.tests else ", ".join(links)
    tag = f"<small>@{escape_text(item.tag)}</small>" if item.tag else ""
    row_class = "script" if item.tag else "test"
    verdict_class = result.verdict.replace(" ", "-")
    return (
        f'<tr class="{row_class}"><td>{escape_text(item.name)}{tag}</td>'
        f'<td class="{verdict_class}">{verdict_label(result.verdict)}</td>'
        f"<td>{details}{_render_untested(item.untested)}</td></tr>"
    )


def _render_untested(description: str) -> str:
    """Render a "Not tested" note, or return "" if the description is empty."""
    return f"<div><b>Not tested:</b> {escape_text(description)}</div>" if description else ""


def _render_promise_row(entry: CatalogueRow, proofs: Mapping[str, Proof]) -> str:
    """Render a promise's table row: its id, title and scenarios, its last result, and its sabotages."""
    facts = {"limit": entry.limit, "source": entry.source}
    details = "; ".join(f"{name}: {value}" for name, value in facts.items() if value)
    scenarios = "".join(f"<li>{escape_text(name)}</li>" for name in dict.fromkeys(entry.scenarios))
    promise = f"{escape_text(entry.title)}<small>{escape_text(details)}</small><ul>{scenarios}</ul>"
    sabotages = ""
    for sabotage in entry.sabotages:
        sabotages += _render_sabotage(sabotage, proofs.get(sabotage.id) or Proof(sabotage.id))
    status = _render_last_result(entry) + _render_untested(entry.untested)
    promise_id = escape_text(entry.id)
    return f'<tr id="{promise_id}"><td>{promise_id}</td><td>{promise}</td><td>{status}</td><td>{sabotages}</td></tr>'


def _render_requirement_row(item: DocumentItem, entries_by_id: Mapping[str, CatalogueRow]) -> str:
    """Render one section of a requirements document, with the last result of each promise that covers it."""
    entries = [entries_by_id[promise_id] for promise_id in item.promises if promise_id in entries_by_id]
    if item.untested:  # holdfast's own tests cover other aspects of the promise, not this one
        entries = [entry for entry in entries if not entry.tests]
    results = ""
    for entry in entries:
        results += f'<div><a href="#{entry.id}">{escape_text(entry.title)}</a> {_render_last_result(entry)}</div>'
    details = f"{_render_untested(item.untested)}{results}<small>{escape_text(item.deviation)}</small>"
    return f"<tr><td>{escape_text(item.name)}</td><td>{details}</td></tr>"


def _render_last_result(entry: CatalogueRow) -> str:
    """Render a promise's latest verdict as HTML, with the reason and the date of the run."""
    if entry.tests:
        return f"{own_tests_status(entry.untested)}<small>{escape_text(entry.tests)}</small>"
    if entry.judged is None or entry.judged.state == "not checked":
        reason = entry.judged.why if entry.judged else "no run yet"
        return f"not checked<small>{escape_text(reason)}</small>"
    state = entry.judged.state
    css_class = state if state in ("kept", "broken") else ""
    reason = escape_text(shortened(entry.judged.why, _MAX_MESSAGE_CHARS))
    date = escape_text(format_run_date(entry.run))
    return f'<span class="{css_class}">{verdict_label(state)}</span><small>{reason}</small><small>{date}</small>'


def _render_sabotage(sabotage: SabotageSummary, proof: Proof) -> str:
    """Render a sabotage as HTML, and whether the scenarios caught it when it was last applied."""
    css_class = ""
    if proof.caught:
        css_class = "caught"
    elif proof.at:
        css_class = "missed"
    message = f"<small>{escape_text(proof.words[0][:_MAX_MESSAGE_CHARS])}</small>" if proof.words else ""
    # It ships with holdfast, so it has no secret. Masking would take its words for those of a setting.
    title = f"{sabotage.id}: {html.escape(sabotage.change)}"
    return f'<div>{title} <small><span class="{css_class}">{escape_text(str(proof))}</span></small>{message}</div>'
