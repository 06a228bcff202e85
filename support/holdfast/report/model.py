"""One run as first page, summary, console and exports tell it. `read_run` is the one way from results to it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Literal, get_args

from holdfast.base.catalogue import Promise, promises
from holdfast.report.caveats import read_caveats
from holdfast.report.environment import COMMAND, IMAGES, read_environment
from holdfast.report.inferences import Inference, read_inferences
from holdfast.report.outages import Failure, failures_of, faults_of, when
from holdfast.report.restores import RestoreFigure, restores_of
from holdfast.report.subjects import Subject
from holdfast.report.verdict import Judged, Result, RunVerdict, last_told, read_results, red_attempts, result_of, tally
from holdfast.report.writes import Writes, writes_of
from holdfast.verdicts.restore import span

# "skipped": chosen, and left out for a reason. "not run": not chosen, or without a scenario.
Verdict = Literal["broken", "not known", "kept", "kept in part", "skipped", "not run"]
VERDICTS: Sequence[Verdict] = get_args(Verdict)
OF_STATUS: Mapping[str, Verdict] = {"passed": "kept", "failed": "broken", "broken": "not known", "skipped": "skipped"}
SIGNS: Mapping[Verdict, str] = dict(zip(VERDICTS, "✕?✓◐\u2013○", strict=True))
_STOPPED = "A stop condition has stopped the run"
_VERSIONS = ("holdfast", "Kubernetes")


@dataclass(frozen=True, slots=True)
class Check:
    """One scenario for one subject, as it last ended."""

    result: Result
    fault: str = ""  # what it breaks on purpose, in its own words; empty for a harmless or skipped one
    outages: Sequence[Failure] = ()  # valid measurements only; of each fault the worst way in first
    writes: Writes | None = None  # None: not read back, or not recorded
    red_before: Sequence[Result] = ()  # its earlier attempts in this run, as with `--failed`
    restores: Sequence[RestoreFigure] = ()
    inferences: Sequence[Inference] = ()

    @property
    def verdict(self) -> Verdict:
        """Of the scenario as a whole; it may have kept one of its promises and broken another."""
        return OF_STATUS.get(self.result.status, "not known")


@dataclass(frozen=True, slots=True)
class Promised:
    """One promise for one subject."""

    promise: Promise  # id, title, capability, limit; a user's own scenario has its file:line as the id
    subject: Subject
    judged: Judged  # its `results` say how each scenario ended for this promise alone

    @property
    def verdict(self) -> Verdict:
        return promise_verdict(self.judged)

    @property
    def why(self) -> str:
        """Why it is not kept; empty when it is."""
        return self.judged.why

    @property
    def agreed(self) -> str:
        """The limits that the profile has changed, in words."""
        return next((words for one in self.judged.results if (words := one.agreed.get(self.promise.id))), "")


@dataclass(frozen=True, slots=True)
class Run:
    """Everything in it is read from results, which were redacted when they were written. Nothing is escaped."""

    verdict: RunVerdict  # `green`, `lines()`, and `around`: the red results that belong to no promise
    subjects: Mapping[str, Subject]  # by id, which is `Result.subject`
    promises: Sequence[Promised]
    checks: Sequence[Check]  # in the order of the run, skipped ones too
    caveats: Sequence[str] = ()
    versions: Mapping[str, str] = field(default_factory=dict)  # of "holdfast" and "Kubernetes", where recorded
    id: str = ""
    context: str = ""  # of the kubeconfig
    command: str = ""  # of a whole run here; empty where it is not recorded

    @property
    def started(self) -> datetime | None:
        """None without results, as `ended`."""
        return _moment(min((one.start or one.stop for one in self._results), default=0))

    @property
    def ended(self) -> datetime | None:
        return _moment(max((one.stop for one in self._results), default=0))

    @property
    def _results(self) -> list[Result]:
        return [*(one.result for one in self.checks), *self.verdict.around]

    @property
    def outages(self) -> list[Failure]:
        """Each has `what` was broken, its `result`, its `verdict`, and in `outage` the bounds and the limit."""
        return [outage for one in self.checks for outage in one.outages]

    @property
    def skipped(self) -> list[Result]:
        """The chosen scenarios that were left out; `first_line` says why."""
        return [one.result for one in self.checks if one.verdict == "skipped"]

    def counts(self, subject: str | None = None) -> dict[Verdict, int]:
        """How many promises have each verdict, of one subject by its id or of all."""
        found = Counter(one.verdict for one in self.promises if subject in (None, one.subject.id))
        return {verdict: found[verdict] for verdict in VERDICTS}

    def uncounted(self, subject: str) -> str:
        """In words, the checks that could not be judged and are in no count, because their promise is broken."""
        own = [one for one in self.promises if one.subject.id == subject and one.verdict == "broken"]
        number = len({id(red) for one in own for red in one.judged.results if red.status == "broken"})
        return f"{number} {'check' if number == 1 else 'checks'} of what is broken could not be judged" * bool(number)

    @property
    def repeated(self) -> str:
        """A sentence if checks were red before their last attempt, so that nobody takes the run for one moment."""
        again = [one for one in self.checks if one.red_before]
        if not again or not self.ended:
            return ""
        checks = "1 check was" if len(again) == 1 else f"{len(again)} checks were"
        rest = " The others were not run again." if len(again) < len(self.verdict.checks) else ""
        return f"{checks} red in an earlier attempt and run again, last on {when(self.ended)}.{rest}"

    def faults_behind(self, results: Sequence[Result]) -> list[str]:
        """Of those that are broken: one that could not be judged may have ended before its fault."""
        uuids = {one.uuid for one in results if one.status == "failed"}
        return list(dict.fromkeys(one.fault for one in self.checks if one.fault and one.result.uuid in uuids))

    def name_of(self, result: Result) -> str:
        """The plain name of its subject; empty for trouble of the run as a whole."""
        return self.subjects[result.subject].name if result.subject in self.subjects else ""


def promise_verdict(judged: Judged) -> Verdict:
    """Return the verdict on a promise. An unchecked promise is "skipped" if it was selected, and else "not run"."""
    state = judged.state
    if state == "not checked":
        return "skipped" if judged.results else "not run"
    return state


def headline(verdict: RunVerdict) -> str:
    """The whole run in one sentence."""
    for state in ("broken", "not known"):
        if bad := [one.standing for one in verdict.judged if one.state == state]:
            return f"{_STOPPED}; {tally(bad)}" if verdict.stops else tally(bad)
    if verdict.around:
        return _STOPPED if verdict.stops else "No promise is broken, but something else went wrong"
    if not verdict.checked:
        return "No promise was checked"
    if rest := len(verdict.judged) - verdict.count("kept"):
        return f"Every check is green, but {rest} {'promise is' if rest == 1 else 'promises are'} not fully checked"
    return "Every promise is kept" if is_whole(verdict) else "Every check is green"


def is_whole(verdict: RunVerdict) -> bool:
    """Whether every promise is known to be kept. A user's own scenarios that were not chosen are in no result."""
    return verdict.green and verdict.count("kept") == len(verdict.judged) and not any(one.own for one in verdict.checks)


def lost_of(writes: Writes) -> str:
    """In words."""
    return f"{f'{writes.lost:,}' if writes.lost else 'none'} of {writes.confirmed:,} lost"


def restore_rows(run: Run) -> list[Sequence[str]]:
    """Of each figure of a restore drill: whose and which it is, its bounds, its limit, and what those say."""
    return [
        (
            f"{run.name_of(check.result)}: {one.title}",
            "; ".join(filter(None, (one.value, one.remark))),
            span(one.promised),
            f"{SIGNS[one.verdict]} {one.verdict}",
        )
        for check in run.checks
        for one in check.restores
    ]


def read_run(results: Path, verdict: RunVerdict) -> Run:
    """The run whose results lie in this folder. `verdict`: what `judge` makes of them."""
    checks, before = [], red_attempts(results)
    for told in last_told(results):
        result = result_of(told)
        seen = faults_of(told), failures_of(told, results), writes_of(told, results)
        red_before = before.get(result.history, ())
        checks.append(Check(result, *seen, red_before, restores_of(told, results), read_inferences(told, results)))
    run = run_of(verdict, checks, read_environment(results), promises_in(results))
    return replace(run, caveats=read_caveats(results))


def promises_in(results: Path) -> dict[str, Promise]:
    """The catalogue, and each of a user's own scenarios in these results as a promise."""
    own = {one.own: Promise(one.own, one.name, one.feature) for one in read_results(results) if one.own}
    return own | dict(promises())


def run_of(
    verdict: RunVerdict,
    checks: Iterable[Check],
    environment: Mapping[str, str],
    catalogue: Mapping[str, Promise] | None = None,
) -> Run:
    """A run from its parts."""
    counted = {_key(result) for one in verdict.judged for result in one.results}
    subjects = {
        key: replace(one, images=environment.get(IMAGES + key, "").replace(",", " ").split())
        for key, one in verdict.named.items()
    }
    known = promises() if catalogue is None else catalogue
    return Run(
        verdict,
        subjects,
        [Promised(known.get(one.id) or Promise(one.id, one.id), subjects[one.subject], one) for one in verdict.judged],
        [one for one in checks if _key(one.result) in counted or one.outages],
        versions={name: environment[name] for name in _VERSIONS if name in environment},
        id=environment.get("run", ""),
        context=environment.get("context", "").partition(", because ")[0],
        command=environment.get(COMMAND, ""),
    )


def _key(result: Result) -> tuple[str, str, str]:
    return result.uuid, result.name, result.subject


def _moment(milliseconds: int) -> datetime | None:
    return datetime.fromtimestamp(milliseconds / 1000, UTC) if milliseconds else None
