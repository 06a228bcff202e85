"""The report's first page, for the owner: what was promised, what is kept, what is broken and why, and what to do.

It lies over the renderer's own pages and leads to them; both are one file. Everything on it comes from the results.
"""

from __future__ import annotations

import html
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from itertools import groupby

from holdfast.base.catalogue import Promise
from holdfast.report.changes import Changes
from holdfast.report.metrics import Answers, Use, Used
from holdfast.report.outages import Failure, PublishedOutage, length_of
from holdfast.report.verdict import LINE, WHOLE_RUN, Judged, Result, RunVerdict, tally

_STYLE = """
#first,#to-first{display:none}
#to-first{position:fixed;left:0;bottom:4.5rem;z-index:9;padding:.4rem .8rem;background:#2f6fb5;color:#fff;
border-radius:0 .4rem .4rem 0;font:14px system-ui,sans-serif;text-decoration:none}
html:not(.first) #to-first{display:block}html.first #app{visibility:hidden}
@media screen{html.first,html.first body{overflow:hidden}}
html.first #first{display:block;position:fixed;inset:0;z-index:10;overflow:auto;background:var(--paper);
color:var(--ink);font:16px/1.5 system-ui,sans-serif;--paper:#fff;--ink:#22262d;--soft:#667;--line:#d9dde2;
--good:#2e8b57;--bad:#c9372c;--open:#b7791f;--link:#2563a8}
@media screen and (prefers-color-scheme:dark){html.first #first{--paper:#1b1e24;--ink:#e7e9ec;--soft:#9aa2ad;
--line:#3a404a;--good:#3fb67c;--bad:#f0625a;--open:#eeb54b;--link:#7ab0ee}}
#first>div{max-width:60rem;margin:0 auto;padding:2rem 1.5rem 4rem}
#first *{box-sizing:border-box}#first :is(h1,h2,h3,b,th){font-weight:700}#first ul{list-style:disc}
#first code{font-family:ui-monospace,monospace}#first p,#first ul{margin:.3rem 0}#first ul{padding-left:1.3rem}
#first h1{font-size:2rem;line-height:1.2;margin:.3rem 0 .6rem}#first h2{font-size:1.3rem;margin:2.4rem 0 .6rem}
#first h3{font-size:1.05rem;margin:0}#first a{color:var(--link)}
#first small,#first .soft{color:var(--soft);font-size:.875rem}#first small{display:block}
#first small.bad{color:var(--bad)}
#first .card{border-left:4px solid var(--bad);padding:.2rem 0 .2rem 1rem;margin:1rem 0}
#first .card.open{border-color:var(--open)}#first code{font-size:.875rem}
#first .row{display:grid;grid-template-columns:18rem 1fr;gap:1.2rem;padding:.7rem 0;border-top:1px solid var(--line)}
#first .bar{display:flex;align-items:center;gap:.5rem;font-size:.875rem;line-height:1.6}
#first .bar i{flex:none;height:.7rem;min-width:2px;border-radius:2px;background:var(--good);print-color-adjust:exact}
#first .bar i.bad{background:var(--bad)}#first .bar i.open{background:var(--open)}
#first .bar i.promised{background:none;border:1.5px solid var(--soft)}
#first details{border-top:1px solid var(--line);padding:.5rem 0}#first summary{cursor:pointer}
#first .wide{overflow-x:auto}#first table{border-collapse:collapse;font-size:.875rem;width:100%}
#first th,#first td{text-align:right;padding:.3rem 0 .3rem 1rem;border-bottom:1px solid var(--line);vertical-align:top}
#first td{white-space:nowrap}
#first :is(th,td):first-child{text-align:left;padding-left:0;white-space:normal;min-width:9rem}
@media(max-width:45rem){#first .row{grid-template-columns:1fr;gap:.2rem}}
@media print{html.first #first{position:static}html.first #app{display:none}
#first :is(.row,.card,tr){break-inside:avoid}#first details::details-content{content-visibility:visible}}
"""
# The renderer changes the address without this event: only links of this page and the way back show or hide it.
_SCRIPT = """
const first=()=>document.documentElement.classList.toggle('first',!location.hash);addEventListener('hashchange',first);
first()
"""
_LINKS = (
    '<a href="#/">All results with their evidence</a>',
    '<a href="#/charts">Earlier runs</a>',
    '<a href="catalogue.html">Every promise, and how it is proved</a>',
)
_WIDEST = 65  # per cent of the column for the longest bar; the rest is for its words
_CLOSE = 0.8  # share of the promised time above which an outage is close to the limit
_SHOWN = 400  # characters of a cause; the whole message is behind the link
_TOO_SLOW = re.compile(r"Seen: +the settings allow ")  # as RecoveryBudget.cause says it
_HOW = "From the failure on, an observer tried again and again, whatever the answer."
_TIMED = """Measured inside the cluster, each request from the moment at which it was to begin. Customers come at a pace
of their own: the number a second is no limit of the system, unless some are turned away."""
_STOPPED = "A stop condition has stopped the run"
_MIB = 2**20  # bytes


@dataclass(frozen=True, slots=True)
class Issue:
    """What an owner counts as one: red results with one and the same reason."""

    words: str  # the owner's sentence
    causes: Sequence[str]  # the engineer's, shortened
    results: Sequence[Result]


def render(
    verdict: RunVerdict,
    promises: Mapping[str, Promise],
    failures: Sequence[Failure],
    answers: Sequence[Answers],
    used: Used,
    changes: Changes | None = None,
    caveats: Sequence[str] = (),
) -> str:
    """What is added to the body of the report."""
    results = [*verdict.checks, *verdict.around]
    parts = [
        f'<p class="soft">{_text(_when(verdict.subjects, results))}</p><h1>{headline(verdict)}</h1>',
        *(f"<p>{_text(line)}.</p>" for line in verdict.lines()),
        *(f"<p>Mind: {_text(one)}</p>" for one in caveats),
        f"<p>{' · '.join(_LINKS)}</p>",
        _section("What has changed since the last run", [_changed(changes, verdict)] if changes else []),
        _section("What is broken, and why", [_issue(one, promises) for one in issues(verdict, "failed")]),
        _section("What could not be judged, and why", [_issue(one, promises) for one in issues(verdict, "broken")]),
        _section("How long each failure kept customers waiting", [_waiting(failures, results)]),
        _section("How quickly customers were served", [_served(answers)]),
        _section("What the system used", [_used(used)]),
        _section("Recommendations", [_list(_advice(verdict, failures))]),
        _section("What was promised, and what is kept", _promised(verdict, promises)),
    ]
    back = "document.documentElement.classList.add('first')"
    return (
        f'<style>{_STYLE}</style><a id="to-first" href="#" onclick="{back}">First page</a>'
        f'<main id="first"><div>{"".join(parts)}</div></main><script>{_SCRIPT}</script>'
    )


def headline(verdict: RunVerdict) -> str:
    """The whole run in one sentence."""
    for state in ("broken", "not known"):
        if bad := [one.standing for one in verdict.judged if one.state == state]:
            return f"{_STOPPED}; {tally(bad)}" if verdict.stops else tally(bad)
    if verdict.around:
        return _STOPPED if verdict.stops else "No promise is broken, but something else went wrong"
    # A user's own scenarios that were not chosen are in no result.
    if verdict.count("kept") == len(verdict.judged) > 0 and not any(one.own for one in verdict.checks):
        return "Every promise is kept"
    return "Every check is green" if verdict.checked else "No promise was checked"


def _when(subjects: Iterable[str], results: Sequence[Result]) -> str:
    told = [", ".join(filter(None, subjects))]
    if results:
        start, stop = (datetime.fromtimestamp(at / 1000, UTC) for at in _span(results))
        minutes = round((stop - start).total_seconds() / 60)
        told += [f"{start:%-d %B %Y, %H:%M} UTC", f"took {minutes} minutes" if minutes > 1 else "took a minute"]
    return " · ".join(filter(None, told))


def _span(results: Sequence[Result]) -> tuple[int, int]:
    return min(one.start or one.stop for one in results), max(one.stop for one in results)


def issues(verdict: RunVerdict, status: str) -> list[Issue]:
    """The results of this status as an owner counts them: what has one and the same reason is one issue."""
    found: dict[str, list[Result]] = {}
    for result in (*verdict.findings, *verdict.around):
        if result.status == status:
            found.setdefault(result.message, []).append(result)
    return [_told(message, same) for message, same in found.items()]


def _told(message: str, results: Sequence[Result]) -> Issue:
    first, *rest = message.splitlines() or [results[0].name]
    # Settings that are too slow explain more than a diagnosis, which may only see what the fault has done.
    slow = [line for line in rest if _TOO_SLOW.match(line)]
    causes = [*slow, *(line for line in rest if line.startswith(("Cause:", "Known:")))] or rest[:1]
    causes += [line for line in rest if line.startswith("Remedy:") and line not in causes]
    return Issue(first[:LINE], [_shortened(re.sub(r"^Cause: +", "Why: ", line)) for line in causes], results)


def _shortened(line: str) -> str:
    return line if len(line) <= _SHOWN else f"{line[: _SHOWN - 4].rsplit(' ', 1)[0]} ..."


def _issue(issue: Issue, promises: Mapping[str, Promise]) -> str:
    """The owner's sentence, the cause, what was promised, and the command that checks it again."""
    why = [f"<p>{_text(cause)}</p>" for cause in issue.causes]
    seen = [f'<li><a href="#{one.page}">{_text(one.name)}</a>{_kept_from(one, promises)}</li>' for one in issue.results]
    known = dict.fromkeys(one for result in issue.results for one in result.promises if one in promises)
    tags = _text(f'--tags "{" or ".join(f"@{one}" for one in known)}"')
    again = f"<small>To check it again: <code>holdfast test {tags}</code></small>" if known else ""
    style = "card" if issue.results[0].status == "failed" else "card open"
    return f'<div class="{style}"><h3>{_text(issue.words)}</h3>{"".join(why)}<ul>{"".join(seen)}</ul>{again}</div>'


def _kept_from(result: Result, promises: Mapping[str, Promise]) -> str:
    known = [one for one in result.promises if one in promises]
    here = {one: f" Agreed here: {words}." for one, words in result.agreed.items()}
    return "".join(
        f"<small>Promised ({one}): {_text(promises[one].title + here.get(one, ''))}</small>" for one in known
    )


def _changed(changes: Changes, verdict: RunVerdict) -> str:
    rows = []
    for one in changes.found:
        whose = f"{one.result.subject}, " if len(verdict.subjects) > 1 else ""
        link = f'<a href="#{one.result.page}">{_text(_shortened(one.words))}</a>'
        style = "bad" if one.worse else "soft"
        since = f'<small class="{style}">{_text(_capital(whose + "compared with " + one.when))}</small>'
        rows.append(f"<li>{link}{since}</li>")
    return f"<ul>{''.join(rows)}</ul>" if rows else f"<p>{_text(changes.otherwise)}</p>"


def _waiting(failures: Sequence[Failure], results: Sequence[Result]) -> str:
    """The chart: for each failure how long customers waited, beside what was promised."""
    if not failures and any(one.harmful for one in results):
        return "<p>Not measured: no customers were observed through a failure in this run.</p>"
    if not failures:
        return "<p>Not measured: nothing was broken on purpose in this run.</p>"
    longest = max(max(one.outage.most or one.outage.least, one.outage.promised or 0) for one in failures) or 1
    rows = []
    for one in failures:
        seen, style = one.outage, _style(one)
        bars = [(style, seen.most or seen.least, length_of(seen))]
        bars += [] if seen.promised is None else [("promised", seen.promised, promise_of(seen))]
        drawn = "".join(
            f'<div class="bar"><i class="{kind}" style="width:{_WIDEST * length / longest:.1f}%"></i>{words}</div>'
            for kind, length, words in bars
        )
        link = f'<a href="#{one.result.page}">{_text(_capital(one.named))}</a>'
        who = f"<small>{'' if seen.one_of_several else _text(seen.who) + ', '}{seen.tried} tries</small>"
        drawn += "".join(f"<small>{_capital(remark)}.</small>" for remark in one.remarks)
        rows.append(f'<div class="row"><div>{link}{who}</div><div>{drawn}</div></div>')
    return f'{"".join(rows)}<p class="soft">{_HOW}</p>'


def _served(answers: Sequence[Answers]) -> str:
    """Response times, throughput and errors, for each kind of customers and what happened to their system."""
    if not answers:
        return "<p>Not measured: nobody came often enough in this run to tell.</p>"
    heads = ("", "Requests", "Answered a second", "On average", "95 % within", "99 % within", "Turned away")
    rows = [
        (
            f"{_text(_capital(one.who))}<small>{one.when}</small>",
            f"{one.served + one.failed}",
            f"{one.served / one.seconds:.1f}" if one.seconds else "",
            *(f"{length:.0f} ms" for length in (one.average, one.within(95), one.within(99))),
            f"{100 * one.failed / (one.served + one.failed):.2f} %",
        )
        for one in answers
    ]
    return f'{_table(heads, rows)}<p class="soft">{_TIMED}</p>'


def _used(used: Used) -> str:
    if not used.parts:
        return f"<p>Not measured: {_text(used.missing)}.</p>"
    heads = ("", "Processor cores, on average", "at most", "Memory, on average", "at most")
    source = f"{used.samples} samples, one every 15 seconds, from the metrics API of the cluster."
    return f'{_table(heads, [_use(one) for one in used.parts])}<p class="soft">{source}</p>'


def _use(one: Use) -> Sequence[str]:
    memory = [f"{size / _MIB:.0f} MiB" for size in (one.memory, one.most_memory)]
    return (_text(_capital(one.part)), f"{one.cores:.2f}", f"{one.most_cores:.2f}", *memory)


def _table(heads: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Cells are HTML already."""
    told = "".join(f"<tr>{''.join(f'<td>{cell}</td>' for cell in row)}</tr>" for row in rows)
    return f'<div class="wide"><table><tr>{"".join(f"<th>{head}</th>" for head in heads)}</tr>{told}</table></div>'


def promise_of(seen: PublishedOutage) -> str:
    """How long they may be away, in words."""
    return "not judged by its length" if seen.promised is None else f"promised {seen.promised:g} s"


def _style(failure: Failure) -> str:
    seen = failure.outage
    if seen.promised is None:  # then it has the colour of its scenario
        return {"passed": "good", "failed": "bad"}.get(failure.result.status, "open")
    if seen.least > seen.promised:
        return "bad"
    return "open" if seen.most is None or seen.most > seen.promised else "good"


def _advice(verdict: RunVerdict, failures: Sequence[Failure]) -> list[str]:
    """What is worth doing although, or because, a promise is not broken today."""
    found: dict[str, list[str]] = {}
    for one in failures:
        seen = one.outage
        if seen.risk:
            advice = f"{seen.risk}. Lower these settings, or the promise is kept only by luck."
        elif seen.most is not None and seen.promised and _CLOSE * seen.promised < seen.most <= seen.promised:
            way = f" ({seen.who})" if seen.one_of_several else ""
            advice = f"customers wait {length_of(seen)}{way}. That is close to the {seen.promised:g} s promised."
        else:
            continue
        found.setdefault(advice, []).append(one.what)
    lines = [f"When {', or when '.join(dict.fromkeys(same))}, {advice}" for advice, same in found.items()]
    missing = [one.standing for one in verdict.judged if one.standing == WHOLE_RUN]
    return [*lines, f"{tally(missing)}: holdfast test"] if missing else lines


def _promised(verdict: RunVerdict, promises: Mapping[str, Promise]) -> list[str]:
    """Every promise under its capability, for each subject; what is broken stands open."""
    parts = []
    for (subject, capability), group in groupby(
        verdict.judged, key=lambda one: (one.subject, promises[one.id].capability)
    ):
        judged = list(group)
        name = f"{subject}: {capability}" if len(verdict.subjects) > 1 else capability
        rows = "".join(_promise(one, promises) for one in sorted(judged, key=lambda one: one.state != "broken"))
        is_open = " open" if any(one.state == "broken" for one in judged) else ""
        counts = tally([one.standing for one in judged])
        parts.append(
            f"<details{is_open}><summary><b>{_text(name)}</b><small>{counts}</small></summary><ul>{rows}</ul></details>"
        )
    return parts


def _promise(judged: Judged, promises: Mapping[str, Promise]) -> str:
    style = ' class="bad"' if judged.state == "broken" else ""
    return f"<li>{_text(promises[judged.id].title)}<small{style}>{judged.id} {judged.standing}</small></li>"


def _section(title: str, parts: Sequence[str]) -> str:
    return f"<h2>{title}</h2>{''.join(parts)}" if any(parts) else ""


def _list(lines: Sequence[str]) -> str:
    return f"<ul>{''.join(f'<li>{_text(line)}</li>' for line in lines)}</ul>" if lines else ""


def _capital(words: str) -> str:
    return words[:1].upper() + words[1:]


def _text(words: str) -> str:
    return html.escape(" ".join(words.split()))
