"""The model of a run that the first page, the summary, the console and the exports share. `read_run` builds it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Literal, get_args

from holdfast.base.catalogue import Promise, promises
from holdfast.base.english import counted
from holdfast.facts.commands import CommandRecord, read_commands
from holdfast.facts.folders import was_watch_interrupted, watch_marker_file
from holdfast.facts.inferences import Inference, read_inferences
from holdfast.facts.outages import PublishedOutage
from holdfast.facts.requests import RequestFigures, requests_of
from holdfast.facts.restores import RestoreMeasurement, restores_of
from holdfast.facts.timeline import FaultTimeline
from holdfast.facts.writes import WriteCounts, has_inconclusive_read_back, writes_of
from holdfast.report.caveats import read_caveats
from holdfast.report.environment import FULL_RUN_COMMAND_PROPERTY, IMAGES_PROPERTY_PREFIX, read_environment
from holdfast.report.issues import Issue, shown_issues
from holdfast.report.outages import FaultOutage, describe_faults, doubtful_outages_of, fault_outages_of, format_utc_date
from holdfast.report.subjects import ReportTarget
from holdfast.report.timeline.storage import charts_of, timeline_of
from holdfast.report.verdict import (
    PromiseResults,
    RunVerdict,
    ScenarioResult,
    parse_result,
    read_failed_attempts,
    read_raw_results,
    tally,
    verdict_label,
)
from holdfast.verdicts.restore import format_time_span

# "skipped": selected, but skipped for a reason. "not run": not selected, or no scenario exists.
# These values appear in the exports. Use `verdict_label` to show one to a person.
PromiseVerdict = Literal["broken", "not known", "kept", "kept in part", "skipped", "not run"]
VERDICTS: Sequence[PromiseVerdict] = get_args(PromiseVerdict)
VERDICT_BY_STATUS: Mapping[str, PromiseVerdict] = {
    "passed": "kept",
    "failed": "broken",
    "broken": "not known",
    "skipped": "skipped",
}
VERDICT_SYMBOLS: Mapping[PromiseVerdict, str] = dict(zip(VERDICTS, "✕?✓◐\u2013○", strict=True))
_STOPPED = "A stop condition has stopped the run"
_VERSION_PROPERTIES = ("holdfast", "Kubernetes")


@dataclass(frozen=True, slots=True)
class ScenarioReport:
    """The last attempt of one scenario against one target, with its measurements."""

    result: ScenarioResult
    fault: str = ""  # the injected fault as the steps describe it; empty if there is none or the scenario was skipped
    outages: Sequence[FaultOutage] = ()  # valid measurements only; for each fault, the worst endpoint comes first
    writes: WriteCounts | None = None  # None if the writes were not read back, or not recorded
    failed_attempts: Sequence[ScenarioResult] = ()  # earlier attempts in this run that did not pass, as with `--failed`
    restores: Sequence[RestoreMeasurement] = ()
    inferences: Sequence[Inference] = ()
    timeline: FaultTimeline | None = None
    charts: Sequence[Path] = ()  # SVG files to show in place of a timeline
    requests: RequestFigures | None = None  # only a watch records them
    writes_inconclusive: bool = False  # only a watch records that
    doubtful_outages: Sequence[PublishedOutage] = ()  # seen, but their measurement is inconclusive

    @property
    def has_timeline(self) -> bool:
        """Whether there is a timeline or a chart to show."""
        return bool(self.timeline or self.charts)

    @property
    def verdict(self) -> PromiseVerdict:
        """The verdict of the whole scenario. Its individual promises may have different verdicts."""
        return VERDICT_BY_STATUS.get(self.result.status, "not known")


@dataclass(frozen=True, slots=True)
class PromiseReport:
    """One promise from the catalogue, with its results for one target."""

    promise: Promise  # id, title, capability, limit; a user's own scenario has its file:line as the id
    subject: ReportTarget
    judged: PromiseResults  # its `results` say how each scenario ended for this promise alone

    @property
    def verdict(self) -> PromiseVerdict:
        return promise_verdict(self.judged)

    @property
    def why(self) -> str:
        """The reason why the promise is not kept, or "" if it is."""
        return self.judged.why

    @property
    def overridden_limits(self) -> str:
        """A description of the limits that the profile overrides for this promise, or "" if there are none."""
        for result in self.judged.results:
            if limits := result.overridden_limits.get(self.promise.id):
                return limits
        return ""


@dataclass(frozen=True, slots=True)
class RunReport:
    """A run as read from its results. Its texts have secrets masked, but are not escaped for HTML or Markdown."""

    verdict: RunVerdict
    subjects: Mapping[str, ReportTarget]  # by id, which is `ScenarioResult.subject`
    promises: Sequence[PromiseReport]
    checks: Sequence[ScenarioReport]  # in the order of the run, skipped ones too
    caveats: Sequence[str] = ()
    versions: Mapping[str, str] = field(default_factory=dict)  # of "holdfast" and "Kubernetes", where recorded
    id: str = ""
    context: str = ""  # of the kubeconfig
    command: str = ""  # runs all scenarios against this platform; empty if it was not recorded
    team_commands: Sequence[CommandRecord] = ()
    is_watch: bool = False
    was_interrupted: bool = False  # only a watch records that

    @property
    def issues(self) -> list[Issue]:
        """The issues to show. The targets of a watch share one change, so they share an issue too.

        A failed command is no issue, because it has a line of its own.
        """
        command_lines = {str(command) for command in self.team_commands}
        issues = shown_issues(self.verdict, across_targets=self.is_watch)
        return [issue for issue in issues if issue.headline not in command_lines]

    @property
    def notes(self) -> list[str]:
        """The caveats to show beside the issues, which are those that no issue states already."""
        headlines = {issue.headline for issue in self.issues}
        return [caveat for caveat in self.caveats if caveat not in headlines]

    @property
    def started(self) -> datetime | None:
        """When the first scenario started, or None if there are no results."""
        return _to_datetime(min((result.start or result.stop for result in self._all_results), default=0))

    @property
    def ended(self) -> datetime | None:
        """When the last scenario ended, or None if there are no results."""
        return _to_datetime(max((result.stop for result in self._all_results), default=0))

    @property
    def _all_results(self) -> list[ScenarioResult]:
        """The results of all scenarios, and of the errors outside them."""
        return [*(check.result for check in self.checks), *self.verdict.other_errors]

    @property
    def outages(self) -> list[FaultOutage]:
        """The measured outages of all scenarios, each with its fault, bounds, limit and verdict."""
        outages: list[FaultOutage] = []
        for check in self.checks:
            outages.extend(check.outages)
        return outages

    @property
    def skipped(self) -> list[ScenarioResult]:
        """The results of the scenarios that were selected but skipped. Their `first_line` has the reason."""
        return [check.result for check in self.checks if check.verdict == "skipped"]

    def counts(self, subject: str | None = None) -> dict[PromiseVerdict, int]:
        """Return the number of promises with each verdict, for the target with this id or for all targets."""
        counts = Counter(report.verdict for report in self.promises if subject in (None, report.subject.id))
        return {verdict: counts[verdict] for verdict in VERDICTS}

    def inconclusive_checks_note(self, subject: str) -> str:
        """Return a note that counts a target's inconclusive checks of broken promises, or "" if there are none.

        The counts by verdict hide these checks, because their promises count as broken.
        """
        inconclusive: set[int] = set()
        for report in self.promises:
            if report.subject.id == subject and report.verdict == "broken":
                # Allure's status "broken" means inconclusive.
                inconclusive.update(id(result) for result in report.judged.results if result.status == "broken")
        if not inconclusive:
            return ""
        if len(inconclusive) == 1:
            return "a broken promise also has 1 inconclusive check"
        return f"broken promises also have {len(inconclusive)} inconclusive checks"

    @property
    def rerun_notice(self) -> str:
        """A notice that failed checks were rerun, so that the results date from different times. Empty if none was."""
        rerun = [check for check in self.checks if check.failed_attempts]
        if not rerun or not self.ended:
            return ""
        checks, were = counted(len(rerun), "check"), "was" if len(rerun) == 1 else "were"
        rest = " The others were not run again." if len(rerun) < len(self.verdict.checks) else ""
        return f"{checks} did not pass at first, and {were} run again, last on {format_utc_date(self.ended)}.{rest}"

    def faults_behind(self, results: Sequence[ScenarioResult]) -> list[str]:
        """Return the descriptions of the faults that broke a promise in these results.

        Inconclusive results are ignored, because they may have ended before their fault was injected.
        """
        uuids = {result.uuid for result in results if result.status == "failed"}
        return list(dict.fromkeys(check.fault for check in self.checks if check.fault and check.result.uuid in uuids))

    def report_of(self, result: ScenarioResult) -> ScenarioReport:
        """Return a result's scenario with its measurements. An error outside any scenario has none."""
        matches = (check for check in self.checks if _result_key(check.result) == _result_key(result))
        return next(matches, ScenarioReport(result))

    def target_name_of(self, result: ScenarioResult) -> str:
        """Return the display name of a result's target, or "" for an error of the whole run.

        A team's own scenario goes by the name of its feature, unless it tests one store or website.
        """
        target = self.subjects.get(result.subject)
        if target is None:
            return ""
        if self.is_watch and not target.entry:
            return target.profile
        if result.user_location and result.feature and not target.entry:
            has_several_profiles = any(other.profile != target.profile for other in self.subjects.values())
            return f"{result.feature} ({target.profile})" if has_several_profiles else result.feature
        return target.name


def promise_verdict(judged: PromiseResults) -> PromiseVerdict:
    """Return the verdict on a promise. An unchecked promise is "skipped" if it was selected, and else "not run"."""
    state = judged.state
    if state == "not checked":
        return "skipped" if judged.results else "not run"
    return state


def headline(verdict: RunVerdict) -> str:
    """Return the headline of results.json, such as "2 promises are broken". People get `RunVerdict.headline`."""
    for state in ("broken", "not known"):
        if phrases := [judged.verdict_phrase for judged in verdict.judged if judged.state == state]:
            return f"{_STOPPED}; {tally(phrases)}" if verdict.stop_messages else tally(phrases)
    if verdict.other_errors:
        return _STOPPED if verdict.stop_messages else "No promise is broken, but something else went wrong"
    if not verdict.checked:
        return "No promise was checked"
    if unchecked := len(verdict.judged) - verdict.count("kept"):
        promises_are = "promise is" if unchecked == 1 else "promises are"
        return f"Every check is green, but {unchecked} {promises_are} not fully checked"
    return "Every promise is kept" if are_all_promises_kept(verdict) else "Every check is green"


def are_all_promises_kept(verdict: RunVerdict) -> bool:
    """Return whether every promise is known to be kept.

    That is never so if user-written scenarios ran, because others may have been deselected without leaving a result.
    """
    return (
        verdict.green
        and verdict.count("kept") == len(verdict.judged)
        and not any(result.user_location for result in verdict.checks)
    )


def describe_lost_writes(writes: WriteCounts) -> str:
    """Describe how many confirmed writes were lost, such as "3 of 1,200 lost"."""
    lost = f"{writes.lost:,}" if writes.lost else "none"
    return f"{lost} of {writes.confirmed:,} lost"


def verdict_with_symbol(verdict: PromiseVerdict) -> str:
    """Return a verdict for a table cell, such as "✓ kept" or "? inconclusive"."""
    return f"{VERDICT_SYMBOLS[verdict]} {verdict_label(verdict)}"


def restore_rows(run: RunReport) -> list[Sequence[str]]:
    """Return a table row for each measurement of a backup restore: its title, value, limit and verdict."""
    rows: list[Sequence[str]] = []
    for check in run.checks:
        for restore in check.restores:
            title = f"{run.target_name_of(check.result)}: {restore.title}"
            value = "; ".join(filter(None, (restore.value, restore.remark)))
            rows.append((title, value, format_time_span(restore.promised), verdict_with_symbol(restore.verdict)))
    return rows


def read_run(results: Path, verdict: RunVerdict) -> RunReport:
    """Build the `RunReport` from a results folder. `verdict` is what `judge` has returned for the same results."""
    failed_attempts = read_failed_attempts(results)
    caveats = read_caveats(results)
    checks = []
    for raw_result in read_raw_results(results):
        result = parse_result(raw_result)
        outages = fault_outages_of(raw_result, results)
        check = ScenarioReport(
            result,
            fault=describe_faults(raw_result),
            outages=outages,
            doubtful_outages=doubtful_outages_of(raw_result, results, outages),
            writes=writes_of(raw_result, results),
            failed_attempts=failed_attempts.get(result.history_id, ()),
            restores=restores_of(raw_result, results),
            inferences=read_inferences(raw_result, results),
            timeline=_without_notes(timeline_of(raw_result, results), caveats),
            requests=requests_of(raw_result, results),
            writes_inconclusive=has_inconclusive_read_back(raw_result, results),
            charts=charts_of(raw_result, results),
        )
        checks.append(check)
    run = build_run_report(verdict, checks, read_environment(results), _promises_with(check.result for check in checks))
    return replace(
        run,
        caveats=caveats,
        team_commands=read_commands(results),
        is_watch=watch_marker_file(results.parent).exists(),
        was_interrupted=was_watch_interrupted(results.parent),
    )


def _without_notes(timeline: FaultTimeline | None, notes: Sequence[str]) -> FaultTimeline | None:
    return timeline and replace(timeline, notes=[note for note in timeline.notes if note not in notes])


def _promises_with(results: Iterable[ScenarioResult]) -> dict[str, Promise]:
    """Return the catalogue's promises by id, plus one for each user-written scenario among these results."""
    user_promises = {}
    for result in results:
        if result.user_location:
            user_promises[result.user_location] = Promise(result.user_location, result.name, result.feature)
    return user_promises | dict(promises())


def build_run_report(
    verdict: RunVerdict,
    checks: Iterable[ScenarioReport],
    environment: Mapping[str, str],
    catalogue: Mapping[str, Promise] | None = None,
) -> RunReport:
    """Assemble a `RunReport` from its verdict, its scenarios and its environment properties.

    A scenario is included only if it counts for a promise or has measured an outage.
    """
    if catalogue is None:
        catalogue = promises()
    subjects = {}
    for subject_id, subject in verdict.targets_by_id.items():
        images = environment.get(IMAGES_PROPERTY_PREFIX + subject_id, "").replace(",", " ").split()
        subjects[subject_id] = replace(subject, images=images)
    promise_reports = []
    covered: set[tuple[str, str, str]] = set()
    for judged in verdict.judged:
        promise = catalogue.get(judged.id) or Promise(judged.id, judged.id)
        promise_reports.append(PromiseReport(promise, subjects[judged.subject], judged))
        covered.update(_result_key(result) for result in judged.results)
    return RunReport(
        verdict,
        subjects,
        promise_reports,
        [check for check in checks if _result_key(check.result) in covered or check.outages],
        versions={name: environment[name] for name in _VERSION_PROPERTIES if name in environment},
        id=environment.get("run", ""),
        context=environment.get("context", "").partition(", because ")[0],  # runner/lifecycle.py appends the reason
        command=environment.get(FULL_RUN_COMMAND_PROPERTY, ""),
    )


def _result_key(result: ScenarioResult) -> tuple[str, str, str]:
    """Return a key that identifies a scenario's result, even after it has been split by promise."""
    return result.uuid, result.name, result.subject


def _to_datetime(milliseconds: int) -> datetime | None:
    """Convert milliseconds since 1970 to a UTC datetime. Return None for 0, which means "not recorded"."""
    return datetime.fromtimestamp(milliseconds / 1000, UTC) if milliseconds else None
