"""The report's first page, for the owner and, on paper, for an auditor: what is kept, what is not, and what to do.

It lies over the renderer's own pages and leads to them; both are one file. Everything on it comes from the results.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from datetime import UTC, datetime

from holdfast.report.changes import Changes
from holdfast.report.issues import shortened, shown_issues
from holdfast.report.metrics import Answers, Used
from holdfast.report.model import SIGNS, Promised, Run, Verdict, headline, is_whole
from holdfast.report.outages import length_of, when
from holdfast.report.page import costs, figures
from holdfast.report.page.markup import (
    bullets,
    code,
    ids,
    link,
    mark,
    name,
    prose,
    section,
    small,
    style_of,
    table,
    text,
)
from holdfast.report.page.matrix import matrices
from holdfast.report.page.reds import cards
from holdfast.report.page.scripts import scripts
from holdfast.report.page.style import STYLE

# The renderer changes the address without this event: only links of this page and the way back show or hide it.
_SCRIPT = """
const first=()=>document.documentElement.classList.toggle('first',!location.hash);addEventListener('hashchange',first);
first()
"""
_LINKS = (
    '<a href="#/">All results with their evidence</a>',
    '<a href="#/charts">Earlier runs</a>',
    '<a href="catalogue.html">Every promise, and how it is checked</a>',
)
_CLOSE = 0.8  # share of the promised time above which an outage is close to the limit
_FORMULA = re.compile(r" \([^()]* \+ [^()]*\)$")  # of a recovery budget; the evidence has it
_NOT_RECORDED = "not recorded"
_UNSELECTED = """Not every check was selected. A whole run adds those that fit this platform, skips the others, and
breaks things on purpose."""
_WORDS = """<b>Kept</b>: every check of the promise passed. <b>Kept in part</b>: those that ran passed, and others did
not run. <b>Broken</b>: a check showed that it does not hold. <b>Not known</b>: a check could not tell.
<b>Skipped</b> and <b>not run</b>: nothing was checked."""
_SCOPE = """This report records what was observed in one run, in this cluster, under these failures. It is no
certificate, and it does not state that any law, standard or contract is complied with."""


def render(run: Run, changes: Changes | None = None, answers: Sequence[Answers] = (), used: Used | None = None) -> str:
    """What is added to the body of the report."""
    changes, red = changes or Changes(), shown_issues(run.verdict)
    parts = [
        _head(run),
        section("What is broken, and what to change", cards(run, red, "failed")),
        section("What could not be judged, and why", cards(run, red, "broken")),
        section("Keep in mind", [bullets(map(prose, run.caveats))]),
        section("Test scripts", _of_each(run, lambda subject: scripts(run, subject))),
        section("Promises against failures", _of_each(run, lambda subject: "".join(matrices(run, subject)))),
        section("How long each failure kept customers waiting", _waiting(run, changes)),
        section("What a restore of the backup costs", [figures.restores(run)]),
        section("What has changed since the last run", [_changed(run, changes)]),
        section("Recommendations", _recommended(run)),
        section("What was skipped, and why", _of_each(run, lambda subject: _skipped(run, subject))),
        section("What was promised, and what is kept", _of_each(run, lambda subject: _promises(run, subject))),
        section("How quickly customers were served", [figures.served(answers)]),
        section("What the system used", [figures.used(used or Used())]),
        section("About this run", [_facts(run), f'<p class="soft">{_WORDS}</p><p class="soft">{_SCOPE}</p>']),
    ]
    back = "document.documentElement.classList.add('first')"
    return (
        f'<style>{STYLE}</style><a id="to-first" href="#" onclick="{back}">First page</a>'
        f'<main id="first"><div>{"".join(parts)}</div></main><script>{_SCRIPT}</script>'
    )


def without_results(words: str) -> str:
    """A whole page, for a run that has checked nothing."""
    return (
        '<!doctype html><html lang="en" class="first"><meta charset="utf-8"><title>Nothing was checked</title>'
        f'<meta name="viewport" content="width=device-width"><style>{STYLE}</style>'
        f'<main id="first"><div><h1>No promise was checked</h1><p>{text(words)}</p></div></main></html>'
    )


def _head(run: Run) -> str:
    verdict, about = _overall(run), ["holdfast report"]
    if run.started and run.ended:
        minutes = round((run.ended - run.started).total_seconds() / 60)
        about += [when(run.started), f"took {minutes} minutes" if minutes > 1 else "took a minute"]
    counts = "".join(
        f"<dt>{name(one.name)}</dt><dd>{''.join(mark(*pair) for pair in run.counts(one.id).items() if pair[1])}"
        f"{small(run.uncounted(one.id))}</dd>"
        for one in run.subjects.values()
    )
    return (
        f'<p class="soft">{" · ".join(about)}</p><h1 class="{style_of(verdict)}">'
        f'<i aria-hidden="true">{SIGNS[verdict]}</i>{headline(run.verdict)}</h1><dl class="counts">{counts}</dl>'
        f"{''.join(f'<p>{prose(one)}.</p>' for one in run.verdict.stops)}"
        f"{run.repeated and f'<p><b>{run.repeated}</b></p>'}<nav>{''.join(_LINKS)}</nav>"
    )


def _overall(run: Run) -> Verdict:
    """Green only where every promise is kept."""
    if not run.verdict.green:
        unknown = run.verdict.count("not known") or run.verdict.around
        return "broken" if run.verdict.count("broken") else "not known" if unknown else "not run"
    return "kept" if is_whole(run.verdict) else "kept in part"


def _of_each(run: Run, part: Callable[[str], str]) -> list[str]:
    """The part of each subject that has one, under its name where there are several."""
    parts = [(one.name, content) for one in run.subjects.values() if (content := part(one.id))]
    return [f"<h3>{name(title)}</h3>{content}" if len(run.subjects) > 1 else content for title, content in parts]


def _waiting(run: Run, changes: Changes) -> list[str]:
    if tables := _of_each(run, lambda subject: costs.costs(run, subject, changes)):
        return [f'<p class="soft">{costs.HOW}</p>', *tables]
    if any(one.harmful for one in run.verdict.checks):
        return ["<p>Not measured: no customers were observed through a failure in this run.</p>"]
    return ["<p>Not measured: nothing was broken on purpose in this run.</p>"]


def _changed(run: Run, changes: Changes) -> str:
    items = []
    for one in changes.found:
        whose = f", of {run.name_of(one.result)}" if len(run.subjects) > 1 else ""
        items.append(link(one.result, text(shortened(one.words))) + small(text(f"Compared with {one.when}{whose}")))
    for check in (one for one in run.checks if one.red_before):
        result, whose = check.result, f" ({run.name_of(check.result)})" if len(run.subjects) > 1 else ""
        now = "Green now, but red" if check.verdict == "kept" else "Also red"
        title = link(result, text(f"{now} in an earlier attempt: {result.name}{whose}")) + ids(result.promises)
        told = (f"{when(datetime.fromtimestamp(one.stop / 1000, UTC))}: {one.first_line}" for one in check.red_before)
        items.append(title + "".join(small(prose(shortened(one))) for one in told))
    return bullets(items) or f"<p>{text(changes.otherwise)}</p>"


def _recommended(run: Run) -> Iterator[str]:
    """What is worth doing although, or because, a promise is not broken today."""
    found: dict[str, list[str]] = {}
    for one in run.outages:
        seen, whose = one.outage, f" ({run.name_of(one.result)})" if len(run.subjects) > 1 else ""
        if seen.risk:
            luck = ", or the promise is kept only by luck" if one.verdict == "kept" else ""
            advice = f"{_FORMULA.sub('', seen.risk)}. Lower these settings{luck}."
        elif seen.most is not None and seen.promised and _CLOSE * seen.promised < seen.most <= seen.promised:
            way = f" ({seen.who})" if seen.one_of_several else ""
            advice = f"customers wait {length_of(seen)}{way}. That is close to the {seen.promised:g} s promised."
        else:
            continue
        found.setdefault(advice, []).append(one.what + whose)
    yield bullets(text(f"When {', or when '.join(dict.fromkeys(same))}, {advice}") for advice, same in found.items())
    if any(len(one.results) < one.written for one in run.verdict.judged):
        yield f"<p>{_UNSELECTED}</p>{code(run.command)}"


def _skipped(run: Run, subject: str) -> str:
    reasons: dict[str, list[str]] = {}
    for one in (one for one in run.skipped if one.subject == subject):
        reasons.setdefault(one.first_line, []).append(f"<p>{text(one.name)}{ids(one.promises)}</p>")
    return table("skips", ("Check", "Why"), (("".join(same), prose(why)) for why, same in reasons.items()))


def _promises(run: Run, subject: str) -> str:
    own = (one for one in run.promises if one.subject.id == subject)
    return table("promises", ("Promise", "Limit", "Verdict"), map(_promise, own))


def _promise(one: Promised) -> Sequence[str]:
    promise, statuses = one.promise, [result.status for result in one.judged.results]
    limit = "" if promise.limit == "none" else text(promise.limit)
    checks = max(one.judged.written, len(statuses))
    ended = "ran" if one.verdict == "kept in part" else "passed"
    counted = (
        f"{statuses.count('passed')} of {checks} checks {ended}" if checks > 1 and {*statuses} - {"skipped"} else ""
    )
    return (
        text(promise.title) + ids([promise.id]),
        f"<b>{text(f'Agreed here: {one.agreed}.')}</b>{small(limit and f'Usually: {limit}')}" if one.agreed else limit,
        mark(one.verdict) + small(counted if checks else "it has no test yet"),
    )


def _facts(run: Run) -> str:
    moments = {"Began": run.started, "Ended": run.ended}
    facts: Iterable[tuple[str, str]] = (
        *((title, when(moment)) for title, moment in moments.items() if moment),
        ("Run", run.id),
        ("Cluster (context)", run.context),
        *((f"Version of {one}", run.versions.get(one, "")) for one in ("holdfast", "Kubernetes")),
        *((f"Images of {one.name}", ", ".join(one.images)) for one in run.subjects.values()),
    )
    return table("facts", ("", ""), ((text(title), text(value or _NOT_RECORDED)) for title, value in facts))
