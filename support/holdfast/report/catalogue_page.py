"""The page of the catalogue: every promise with its scenarios, its last result, its sabotages and their last proofs."""

from __future__ import annotations

import html
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import groupby

from holdfast.base.catalogue import Part
from holdfast.report.folders import when_run
from holdfast.report.model import promise_verdict
from holdfast.report.proofs import Proof
from holdfast.report.redaction import redact
from holdfast.report.scripts import ScriptResult, script_results
from holdfast.report.verdict import Judged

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
_SHOWN = 160  # characters of a message; the whole one is in the report


@dataclass(frozen=True, slots=True)
class Breakage:
    """A sabotage in words."""

    id: str
    change: str


@dataclass(frozen=True, slots=True)
class Entry:
    """One promise as the page shows it. `judged` is its last word, `run` the run that said it."""

    id: str
    title: str
    capability: str  # with the system that has it
    limit: str = ""
    source: str = ""
    scenarios: Sequence[str] = field(default_factory=tuple)
    judged: Judged | None = None
    run: str = ""
    breakages: Sequence[Breakage] = field(default_factory=tuple)
    tests: str = ""  # of the project itself, which cover it
    untested: str = ""  # what those tests do not cover


def render(
    entries: Sequence[Entry],
    proofs: Mapping[str, Proof],
    head: Sequence[str],
    run_name: str,
    document: Iterable[Part] = (),
) -> str:
    """The page as one file that opens anywhere; at its end each part of the owners' documents with its verdict."""
    title, told = "Catalogue of promises", [f"Run of {when_run(run_name)}", *head] if head else []
    parts = [f"<h1>{title}</h1>", *(f'<p class="head">{_text(line)}</p>' for line in told)]
    document = list(document)
    parts += _script_tables(entries, document)
    for capability, group in groupby(entries, key=lambda entry: entry.capability):
        rows = "".join(_row(entry, proofs) for entry in group)
        heading = "<tr><th>Id</th><th>Promise</th><th>Last result</th><th>Broken on purpose</th></tr>"
        parts.append(f"<h2>{_text(capability)}</h2><table>{heading}{rows}</table>")
    known = {entry.id: entry for entry in entries}
    for (system, group), asked in groupby(document, key=lambda part: (part.system, part.group)):
        rows = "".join(_asked(part, known) for part in asked)
        heading = f"{system}, the owner's document: {group}"
        parts.append(f'<h2>{_text(heading)}</h2><table class="asked">{rows}</table>')
    start = f'<!doctype html><html lang="en"><head><meta charset="utf-8"><title>{title}</title><style>{_STYLE}</style>'
    return redact(f"{start}</head><body>{''.join(parts)}</body></html>")


def own_tests_status(untested: str) -> str:
    """Describe a promise that no scenario checks. A run cannot know whether holdfast's own tests pass."""
    return "partly covered by holdfast's own tests" if untested else "covered by holdfast's own tests"


def _script_tables(entries: Sequence[Entry], document: Sequence[Part]) -> list[str]:
    """Render a table of test scripts for each system that has results."""
    verdicts = {entry.id: promise_verdict(entry.judged) for entry in entries if entry.judged}
    tables = []
    for system, scripts in groupby(script_results(document, verdicts), key=lambda script: script.part.system):
        rows = ["<tr><th>Script or test</th><th>Last result</th><th>Promises, each as of its last run</th></tr>"]
        for script in scripts:
            rows += map(_script_row, [script, *script.tests])
        tables.append(f'<h2>{_text(system)}: test scripts</h2><table class="scripts">{"".join(rows)}</table>')
    return tables


def _script_row(result: ScriptResult) -> str:
    part = result.part
    links = []
    for promise, verdict in result.promise_verdicts.items():
        links.append(f'<a href="#{_text(promise)}">{_text(promise)}</a> {verdict}')
    details = result.tally if result.tests else ", ".join(links)
    tag = f"<small>@{_text(part.tag)}</small>" if part.tag else ""
    return (
        f'<tr class="{"script" if part.tag else "test"}"><td>{_text(part.name)}{tag}</td>'
        f'<td class="{result.verdict.replace(" ", "-")}">{result.verdict}</td>'
        f"<td>{details}{_untested(part.untested)}</td></tr>"
    )


def _untested(what: str) -> str:
    return f"<div><b>Not tested:</b> {_text(what)}</div>" if what else ""


def _row(entry: Entry, proofs: Mapping[str, Proof]) -> str:
    about = "; ".join(filter(None, [f"limit: {entry.limit}" if entry.limit else "", f"source: {entry.source}"]))
    scenarios = "".join(f"<li>{_text(name)}</li>" for name in dict.fromkeys(entry.scenarios))
    promise = f"{_text(entry.title)}<small>{_text(about)}</small><ul>{scenarios}</ul>"
    broken = "".join(_proof(one, proofs.get(one.id) or Proof(one.id)) for one in entry.breakages) or "no sabotage yet"
    status = _word(entry) + _untested(entry.untested)
    return f'<tr id="{entry.id}"><td>{entry.id}</td><td>{promise}</td><td>{status}</td><td>{broken}</td></tr>'


def _asked(part: Part, known: Mapping[str, Entry]) -> str:
    """A part of the document, and the last word on each promise that stands for it."""
    asked = [known[one] for one in part.promises]
    if part.untested:  # holdfast's own tests cover other aspects of the promise, not this one
        asked = [entry for entry in asked if not entry.tests]
    words = "".join(f'<div><a href="#{one.id}">{_text(one.title)}</a> {_word(one)}</div>' for one in asked)
    details = f"{_untested(part.untested)}{words}<small>{_text(part.how)}</small>"
    return f"<tr><td>{_text(part.name)}</td><td>{details}</td></tr>"


def _word(entry: Entry) -> str:
    if entry.tests:
        return f"{own_tests_status(entry.untested)}<small>{_text(entry.tests)}</small>"
    if entry.judged is None or entry.judged.state == "not checked":
        return f"not checked<small>{_text(entry.judged.why if entry.judged else 'no run yet')}</small>"
    style = {"kept": "kept", "broken": "broken"}.get(entry.judged.state, "")
    why, when = entry.judged.why[:_SHOWN], when_run(entry.run)
    return f'<span class="{style}">{entry.judged.state}</span><small>{_text(why)}</small><small>{_text(when)}</small>'


def _proof(breakage: Breakage, proof: Proof) -> str:
    style = "caught" if proof.caught else "missed" if proof.at else ""
    words = f"<small>{_text(proof.words[0][:_SHOWN])}</small>" if proof.words else ""
    what = f"{breakage.id}: {_text(breakage.change)}"
    return f'<div>{what} <small><span class="{style}">{_text(str(proof))}</span></small>{words}</div>'


def _text(words: str) -> str:
    return html.escape(re.sub(r"\s+", " ", words).strip())
