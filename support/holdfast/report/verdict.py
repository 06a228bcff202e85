"""Derives each promise's verdict from a run's results alone: kept, broken, inconclusive or not checked.

A promise that was not checked never counts as kept. If only some of its scenarios ran, it is "kept in part". Each
promise counts once per target ("subject"): a platform, or one of its databases, caches or websites.
"""

from __future__ import annotations

import json
import os
import re
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import lru_cache
from pathlib import Path
from typing import Any, Literal, NamedTuple

from allure_commons.utils import md5

from holdfast.base.english import counted
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.explanation import Explanation, as_explanation
from holdfast.migrations.results import convert_result
from holdfast.report.labels import AGREED_LIMIT_PREFIX, RUN_ERROR_NAME, STABLE_FEATURE_LABEL, STABLE_SCENARIO_LABEL
from holdfast.report.stored_explanation import explanation_in, explanations_by_message
from holdfast.report.subjects import ReportTarget, name_targets

State = Literal["kept", "kept in part", "broken", "not known", "not checked"]
NOT_RUN = "was not run"
NOT_REACHED = "This promise was not fully checked, because an earlier step failed. Fix that, and run it again."
RED = ("failed", "broken")  # Allure's statuses for a broken promise and for an inconclusive result
STATUS_LABELS = {"passed": "passed", "failed": "failed", "broken": "inconclusive", "skipped": "skipped"}
# The phrases that complete "1 promise ...", in the order in which a summary lists them.
VERDICT_PHRASES = (
    "is kept",
    "is broken",
    "is inconclusive",
    "is kept in part",
    "was skipped",
    NOT_RUN,
    "has no test yet",
)
PROMISE_PARAMETER = "promise"  # the Allure parameter that names a promise which a step checks
RERUN_COMMAND_LABEL = "again"  # the result label with the command that reruns a failure on its cluster and profile
MAX_LINE_CHARS = 1000  # summaries cut a line after this many characters; the result has the full text
_TOPOLOGY_TAG = re.compile(r"needs\.\w+\.(no_)?(leader|failover)")  # a store matches one tag of each pair
# The wait for all members before their data is read. "Complete" is a synonym.
_RECOVERY_STEP = re.compile("is (healthy|complete) again")
_PLURAL_VERBS = {"is": "are", "was": "were", "has": "have"}


def verdict_label(verdict: str) -> str:
    """Return a verdict as it is shown to people. Two of the values that exports use are reworded."""
    return {"not known": "inconclusive", "kept in part": "partly checked"}.get(verdict, verdict)


@dataclass(frozen=True, slots=True)
class ReportedStep:
    """How one step of a scenario ended."""

    text: str  # with its keyword
    status: str  # one of `STATUS_LABELS`
    message: str = ""


@dataclass(frozen=True, slots=True)
class ScenarioResult:
    """A parsed Allure result: how a scenario ended, or an error outside any scenario."""

    name: str
    status: str  # passed | failed | broken | skipped
    promises: Sequence[str]
    message: str = ""
    stop: int = 0  # milliseconds since 1970
    folder: str = ""  # the folder of its feature
    subject: str = ""  # the id of the target under test
    is_smoke_test: bool = False  # tagged @smoke
    start: int = 0  # milliseconds since 1970
    uuid: str = ""
    is_disruptive: bool = False  # tagged @disruptive or @destructive
    user_location: str = ""  # the file and line of a user-written scenario; empty for a shipped one
    feature: str = ""
    overridden_limits: Mapping[str, str] = field(default_factory=dict)  # from the profile, by promise id
    history_id: str = ""  # identifies the scenario across runs
    # Status and message by promise id, if separate steps have checked the promises and one of the steps has failed.
    outcomes_by_promise: Mapping[str, tuple[str, str]] = field(default_factory=dict)
    split_from: ScenarioResult | None = field(default=None, compare=False, repr=False)  # see `split_by_promise`
    rerun_command: str = ""
    topologies: frozenset[str] = frozenset()  # the store topologies that the scenario requires, such as "no_leader"
    # The fields of `message` and of the messages in `outcomes_by_promise`.
    explanations: Mapping[str, Explanation] = field(default_factory=dict, compare=False, repr=False)
    steps: Sequence[ReportedStep] = field(default=(), compare=False, repr=False)
    stable_feature: str = ""  # see scenario_ids.py; empty for a scenario without an id
    stable_name: str = ""

    @property
    def decisive_step(self) -> ReportedStep | None:
        """The step that made this result red, or None if no step did."""
        red_steps = [step for step in self.steps if step.status in RED and step.status == self.status]
        with_its_message = [step for step in red_steps if step.message == self.message]
        return next(iter(with_its_message or red_steps), None)

    @property
    def explanation(self) -> Explanation:
        """Why the scenario failed, was inconclusive or was skipped."""
        return self.explanations.get(self.message) or as_explanation(self.message)

    def split_by_promise(self) -> list[ScenarioResult]:
        """Split this result into one for each group of promises with the same status and message.

        Return just this result if its promises were not checked separately.
        """
        if not self.outcomes_by_promise or not self.promises:
            return [self]
        groups: dict[tuple[str, str], list[str]] = {}
        for promise in self.promises:
            outcome = self.outcomes_by_promise.get(promise, (self.status, self.message))
            groups.setdefault(outcome, []).append(promise)
        return [
            replace(self, status=status, message=message, promises=ids, outcomes_by_promise={}, split_from=self)
            for (status, message), ids in groups.items()
        ]

    @property
    def page_id(self) -> str:
        """The id of this result's page in the Allure report, for use in links."""
        return str(md5(self.uuid))  # type: ignore[no-untyped-call]

    @property
    def first_line(self) -> str:
        """The first line of the failure message or skip reason, cut to `MAX_LINE_CHARS` characters."""
        return next(iter(self.explanation.headline.splitlines()), "")[:MAX_LINE_CHARS]


@dataclass(frozen=True, slots=True)
class PromiseResults:
    """The results of one promise's scenarios. `scenario_count` is the number of scenarios that exist for it."""

    id: str
    scenario_count: int
    results: Sequence[ScenarioResult] = ()
    subject: str = ""

    @property
    def state(self) -> State:
        """The promise's verdict, which is that of its worst scenario. Broken is worse than inconclusive."""
        statuses = Counter(result.status for result in self.results)
        if statuses["failed"]:
            return "broken"
        if statuses["broken"]:
            return "not known"
        if not statuses["passed"]:
            return "not checked"
        return "kept" if statuses["passed"] >= self.scenario_count and not statuses["skipped"] else "kept in part"

    @property
    def verdict_phrase(self) -> str:
        """The verdict as a phrase that completes "1 promise ...", such as "is kept". It is one of `VERDICT_PHRASES`."""
        state = self.state
        if state in ("kept", "broken", "not known"):
            return f"is {verdict_label(state)}"
        if not self.scenario_count:
            return "has no test yet"
        if state == "kept in part":
            return "is kept in part"
        return "was skipped" if self.results else NOT_RUN

    @property
    def why(self) -> str:
        """The reason why the promise is not fully kept, or "" if it is."""
        if self.state == "not checked" and not self.scenario_count:
            return "no scenario is written for it"
        reasons = [result.first_line for result in self.results if result.status != "passed" and result.message]
        if self.state == "kept in part":
            passed = sum(result.status == "passed" for result in self.results)
            reasons.append(f"{passed} of {self.scenario_count} scenarios were run")
        default = "" if self.state == "kept" else "not run"
        return "; ".join(dict.fromkeys(reasons)) or default


@dataclass(frozen=True, slots=True)
class RunVerdict:
    """The verdicts of a run, one for each promise and target, and the errors that belong to no promise."""

    judged: Sequence[PromiseResults]
    other_errors: Sequence[ScenarioResult] = field(default_factory=tuple)

    def count(self, *states: State) -> int:
        """Return the number of promises that are in one of these states."""
        return sum(judged.state in states for judged in self.judged)

    def for_promise(self, promise: str) -> PromiseResults:
        """Return a promise's results for all targets combined. It is kept only if it is kept for each of them."""
        scenario_count = 0
        results: list[ScenarioResult] = []
        for judged in self.judged:
            if judged.id == promise:
                scenario_count += judged.scenario_count
                results.extend(judged.results)
        return PromiseResults(promise, scenario_count, results)

    @property
    def checked(self) -> int:
        """The number of promises that are kept, kept in part or broken."""
        return self.count("kept", "kept in part", "broken")

    @property
    def checks(self) -> list[ScenarioResult]:
        """One result for each scenario that was run for these promises."""
        originals = [result.split_from or result for result in self.split_results]
        return list({id(result): result for result in originals}.values())

    @property
    def split_results(self) -> list[ScenarioResult]:
        """The results that were not skipped. A scenario appears once for each different outcome of its promises."""
        unique = {}
        for judged in self.judged:
            for result in judged.results:
                if result.status != "skipped":
                    unique[id(result)] = result
        return list(unique.values())

    @property
    def green(self) -> bool:
        """Whether the run has passed: something was checked, and nothing has failed or is inconclusive."""
        return bool(self.checked) and not self.count("broken", "not known") and not self.other_errors

    @property
    def failure_reasons(self) -> str:
        """The reasons why the run has not passed, one per line, or "" if it has."""
        lines = []
        for judged in self.judged:
            if judged.state in ("broken", "not known"):
                target = f" for {judged.subject}" if len(self.subjects) > 1 else ""
                lines.append(f"{judged.id}{target} {verdict_label(judged.state)}: {judged.why}")
        lines += [f"{result.name}: {result.first_line}" for result in self.other_errors]
        if not lines and not self.checked:
            return "no promise was checked"
        return "\n".join(lines)

    @property
    def subjects(self) -> list[str]:
        """The ids of the targets under test."""
        return list(dict.fromkeys(judged.subject for judged in self.judged))

    @property
    def targets_by_id(self) -> dict[str, ReportTarget]:
        """The targets under test with their display names, by id."""
        folders = {}
        results_by_target: dict[str, list[ScenarioResult]] = {}
        for judged in reversed(self.judged):
            for result in judged.results:
                folders[judged.subject] = result.folder
                results_by_target.setdefault(judged.subject, []).append(result)
        own_features = {}
        for subject, results in results_by_target.items():
            if all(result.user_location and result.feature for result in results):
                own_features[subject] = sorted({result.feature for result in results})
        return name_targets({subject: folders.get(subject, "") for subject in self.subjects}, own_features)

    @property
    def stop_messages(self) -> list[str]:
        """Messages that say which stop condition aborted the run, and whether the active faults were reverted."""
        summaries = []
        for result in (*self.checks, *self.other_errors):
            if stop := result.explanation.stop:
                summaries.append(stop.summary[:MAX_LINE_CHARS].removesuffix("."))
        return list(dict.fromkeys(summaries))

    @property
    def outcome(self) -> State:
        """The verdict on what was run. It is "kept" only if scenarios ran, all passed, and nothing else went wrong."""
        statuses = {result.status for result in (*self.checks, *self.other_errors)}
        if "failed" in statuses:
            return "broken"
        if statuses - {"passed"}:
            return "not known"
        return "kept" if statuses else "not checked"

    @property
    def headline(self) -> str:
        """One sentence that judges what was run, such as "1 of 4 scenarios failed"."""
        if self.stop_messages:
            problem = "A stop condition has stopped the run"
        elif any(error.name == RUN_ERROR_NAME for error in self.other_errors):
            problem = "The run did not end normally"
        elif self.other_errors:
            problem = f"The run had {counted(len(self.other_errors), 'error')}"
        else:
            sentence = _count_scenarios(self.checks)
            return sentence[0].upper() + sentence[1:]
        return f"{problem}; {_count_scenarios(self.checks, is_complete=False)}"

    @property
    def coverage(self) -> str:
        """How many of the shipped promises the run has checked, and how many scenarios could not run. May be empty."""
        shipped = []
        skipped: set[int] = set()
        for judged in self.judged:
            skipped.update(id(result) for result in judged.results if result.status == "skipped")
            if not any(result.user_location == judged.id for result in judged.results):
                shipped.append(judged)
        clauses = []
        if shipped:
            verdict = RunVerdict(shipped)
            clause = f"{verdict.checked} of {counted(len(shipped), 'promise')} checked"
            partly = verdict.count("kept in part")
            clauses.append(f"{clause} ({partly} partly)" if partly else clause)
        if skipped:
            clauses.append(f"{counted(len(skipped), 'selected scenario')} could not run here")
        return f"Coverage: {'; '.join(clauses)}" if clauses else ""

    def lines(self) -> list[str]:
        """Return the summary of a run: the headline, each of several targets, the coverage, and reasons for a stop."""
        lines = [self.headline]
        if len(self.subjects) > 1:
            for subject_id, subject in self.targets_by_id.items():
                checks = [result for result in self.checks if result.subject == subject_id]
                lines.append(f"{subject.name}: {_count_scenarios(checks, is_complete=not self.other_errors)}")
        if self.coverage:
            lines.append(self.coverage)
        return [*lines, *self.stop_messages]


def _count_scenarios(results: Sequence[ScenarioResult], *, is_complete: bool = True) -> str:
    """Say how these scenarios ended. "All" have passed only if the run `is_complete`."""
    if not results:
        return "no scenario was run"
    total = counted(len(results), "scenario")
    failed = sum(result.status == "failed" for result in results)
    inconclusive = sum(result.status != "passed" for result in results) - failed
    were_inconclusive = "was inconclusive" if inconclusive == 1 else "were inconclusive"
    of_total = f"of {total}" if len(results) > 1 else "scenario"
    if failed and inconclusive:
        return f"{failed} {of_total} failed, and {inconclusive} {were_inconclusive}"
    if failed:
        return f"{failed} {of_total} failed"
    if inconclusive:
        return f"{inconclusive} {of_total} {were_inconclusive}"
    return f"all {total} passed" if is_complete and len(results) > 1 else f"{total} passed"


def tally(phrases: Sequence[str]) -> str:
    """Count verdict phrases such as "is kept", and return a text like "60 promises are kept, 2 are broken"."""
    counts = Counter(phrases)
    clauses: list[str] = []
    for phrase in VERDICT_PHRASES:
        count = counts[phrase]
        if not count:
            continue
        verb, rest = phrase.split(" ", 1)
        noun = "promise"
        if count > 1:
            noun, verb = "promises", _PLURAL_VERBS[verb]
        clauses.append(f"{count} {verb} {rest}" if clauses else f"{count} {noun} {verb} {rest}")
    return ", ".join(clauses)


def read_results(folder: Path) -> list[ScenarioResult]:
    """Return the last attempt of each scenario in a results folder, ordered by end time."""
    return [parse_result(raw_result) for raw_result in read_raw_results(folder)]


def read_raw_results(folder: Path) -> list[dict[str, Any]]:
    """Return the Allure JSON of each scenario's last attempt, ordered by end time.

    A skipped attempt does not replace an earlier result.
    """
    latest: dict[Any, dict[str, Any]] = {}
    for index, raw_result in enumerate(read_all_attempts(folder)):
        scenario = raw_result.get("historyId", index)
        if scenario not in latest or raw_result["status"] != "skipped":
            latest[scenario] = raw_result
    return sorted(latest.values(), key=_end_time_key)


def read_failed_attempts(folder: Path) -> dict[str, list[ScenarioResult]]:
    """Return the failed or inconclusive attempts that a later attempt has replaced, by history id, oldest first."""
    attempts_by_id: dict[str, list[dict[str, Any]]] = {}
    for raw_result in read_all_attempts(folder):
        if raw_result.get("historyId") and raw_result["status"] != "skipped":
            attempts_by_id.setdefault(str(raw_result["historyId"]), []).append(raw_result)
    replaced = {}
    for history_id, attempts in attempts_by_id.items():
        replaced[history_id] = [parse_result(attempt) for attempt in attempts[:-1] if attempt["status"] in RED]
    return replaced


def read_all_attempts(folder: Path) -> Sequence[dict[str, Any]]:
    """Return the JSON of every Allure result in a folder, ordered by end time. Callers must not modify it.

    The verdict, the summary and each part of the report ask for it, so it is parsed again only if a file has changed.
    """
    versions: list[_FileVersion] = []
    with suppress(OSError), os.scandir(folder) as entries:  # a run that could not begin has no folder
        versions = [_version_of(entry) for entry in entries if entry.name.endswith("-result.json")]
    return _read_attempts(folder, tuple(versions))


class _FileVersion(NamedTuple):
    name: str
    inode: int = 0
    size: int = 0
    changed_ns: int = 0


def _version_of(entry: os.DirEntry[str]) -> _FileVersion:
    try:
        status = entry.stat()
    except OSError:  # reading it will report that
        return _FileVersion(entry.name)
    return _FileVersion(entry.name, status.st_ino, status.st_size, status.st_ctime_ns)


@lru_cache(maxsize=1)
def _read_attempts(folder: Path, versions: Iterable[_FileVersion]) -> Sequence[dict[str, Any]]:
    raw_results = [_read_attempt(folder, version.name) for version in versions]
    return sorted(raw_results, key=_end_time_key)


def _read_attempt(folder: Path, name: str) -> dict[str, Any]:
    """Return the JSON of one Allure result. Raise Refusal if it is damaged, because it may have been a failure."""
    file = folder / name
    try:
        raw_result: dict[str, Any] = json.loads(file.read_bytes())
        if raw_result.keys() >= {"name", "status"}:
            convert_result(raw_result, folder)
            return raw_result
    except OSError, ValueError, AttributeError:
        pass
    raise Refusal(f"The result {file} is damaged.", "Run the tests again.", ExitCode.BUILD_FAILED)


def judge(
    promise_folders: Mapping[str, str], scenario_counts: Mapping[str, int], results: Iterable[ScenarioResult]
) -> RunVerdict:
    """Return the verdict of each promise for every target that the results mention.

    Both mappings are keyed by promise id. Promises whose feature folder was not run against any target are left out.
    A user-written scenario that has no promise id from its own folder counts as a promise in itself.
    """
    standalone = []
    catalogued = []
    for result in results:
        if result.user_location and result.folder not in map(promise_folders.get, result.promises):
            standalone.append(result)
        else:
            catalogued.append(result)

    tested = {(result.folder, result.subject) for result in catalogued if result.promises and _is_applicable(result)}
    grouped: dict[tuple[str, str], list[ScenarioResult]] = {}  # by promise id and target id
    for folder, subject in sorted(tested):
        for promise, promise_folder in promise_folders.items():
            if promise_folder == folder:
                grouped[promise, subject] = []

    other_errors = []
    for result in catalogued:
        for part in result.split_by_promise():
            promise_ids = [promise for promise in part.promises if (promise, part.subject) in grouped]
            for promise in promise_ids:
                grouped[promise, part.subject].append(part)
            if not promise_ids and part.status not in ("passed", "skipped"):
                other_errors.append(part)

    verdicts = []
    for (promise, subject), promise_results in grouped.items():
        judged = PromiseResults(promise, scenario_counts.get(promise, 0), promise_results, subject)
        verdicts.append(_without_other_topologies(judged))
    standalone.sort(key=lambda result: (result.subject, result.feature, result.start))
    verdicts += [
        PromiseResults(result.user_location, 1, [result], result.subject)
        for result in standalone
        if _is_applicable(result)
    ]
    return RunVerdict(verdicts, other_errors)


def required_topologies(tags: Iterable[str]) -> frozenset[str]:
    """Return the store topologies that these @needs tags require, such as "leader" or "no_failover"."""
    return frozenset(tag.rpartition(".")[2] for tag in map(str, tags) if _TOPOLOGY_TAG.fullmatch(tag))


def opposite_topologies(topologies: Iterable[str]) -> set[str]:
    """Return the opposite of each store topology: "no_leader" for "leader", and the reverse."""
    return {name.removeprefix("no_") if name.startswith("no_") else f"no_{name}" for name in topologies}


def _without_other_topologies(judged: PromiseResults) -> PromiseResults:
    """Drop a promise's skipped scenarios that require the opposite store topology to those that ran.

    They cannot apply to this store, so they must not make the promise "kept in part".
    """
    excluded: set[str] = set()
    for result in judged.results:
        if result.status != "skipped":
            excluded |= opposite_topologies(result.topologies)
    relevant = [
        result for result in judged.results if result.status != "skipped" or excluded.isdisjoint(result.topologies)
    ]
    dropped_count = len(judged.results) - len(relevant)
    return replace(judged, scenario_count=judged.scenario_count - dropped_count, results=relevant)


def _is_applicable(result: ScenarioResult) -> bool:
    """Return whether a scenario ran or had a target. Those of a system that is not deployed are skipped without one."""
    return bool(result.subject) or result.status != "skipped"


def _end_time_key(raw_result: Mapping[str, Any]) -> tuple[int, str]:
    """Return a key that sorts Allure results by end time, and then by name."""
    return int(raw_result.get("stop", 0)), str(raw_result["name"])


def parse_result(raw_result: Mapping[str, Any]) -> ScenarioResult:
    """Parse the JSON of an Allure result."""
    labels = [(label["name"], label.get("value", "")) for label in raw_result.get("labels", [])]  # Allure omits ""
    promises = sorted({value for name, value in labels if name == "requirement"})
    message = str(raw_result.get("statusDetails", {}).get("message", ""))
    label_values = dict(labels)
    outcomes = {} if explanation_in(raw_result).stop else _outcomes_by_promise(raw_result.get("steps", ()))
    return ScenarioResult(
        str(raw_result["name"]),
        str(raw_result["status"]),
        promises,
        message,
        int(raw_result.get("stop", 0)),
        folder=str(label_values.get("epic", "")),
        subject=str(label_values.get("subject", "")),
        is_smoke_test=("tag", "smoke") in labels,
        start=int(raw_result.get("start", 0)),
        uuid=str(raw_result.get("uuid", "")),
        is_disruptive=("tag", "disruptive") in labels or ("tag", "destructive") in labels,
        user_location=str(label_values.get("own", "")),
        feature=str(label_values.get("feature", "")),
        overridden_limits={
            name.removeprefix(AGREED_LIMIT_PREFIX): value
            for name, value in labels
            if name.startswith(AGREED_LIMIT_PREFIX)
        },
        history_id=str(raw_result.get("historyId", "")),
        outcomes_by_promise=outcomes,
        rerun_command=str(label_values.get(RERUN_COMMAND_LABEL, "")),
        topologies=required_topologies(tag for name, tag in labels if name == "tag"),
        explanations=explanations_by_message(raw_result),
        stable_feature=str(label_values.get(STABLE_FEATURE_LABEL, "")),
        stable_name=str(label_values.get(STABLE_SCENARIO_LABEL, "")),
        steps=[_parse_step(step) for step in raw_result.get("steps", ())],
    )


def _parse_step(raw_step: Mapping[str, Any]) -> ReportedStep:
    """Parse the JSON of a step. One that was interrupted has no status, and counts as inconclusive."""
    status = raw_step["status"] if raw_step.get("status") in STATUS_LABELS else "broken"
    return ReportedStep(str(raw_step.get("name", "")), status, raw_step.get("statusDetails", {}).get("message", ""))


def promises_of_step(step: Mapping[str, Any]) -> list[str]:
    """Return the promise ids that a step is marked with. Steps are marked only if their scenario tests several."""
    return [parameter["value"] for parameter in step.get("parameters", ()) if parameter["name"] == PROMISE_PARAMETER]


def _outcomes_by_promise(steps: Sequence[Mapping[str, Any]]) -> dict[str, tuple[str, str]]:
    """Return the status and message of each promise that a scenario's steps check separately, by promise id.

    The result is empty unless a step failed or was inconclusive. A promise whose steps were not all reached is
    inconclusive if only other promises' steps have failed. Otherwise it has no entry, and gets the scenario's status.
    """
    if not any(step.get("status") in RED for step in steps):
        return {}
    failed_steps = [step for step in steps if step.get("status") == "failed"]
    steps_by_promise: dict[str, list[Mapping[str, Any]]] = {}
    for step in steps:
        for promise in promises_of_step(step):
            steps_by_promise.setdefault(promise, []).append(step)
    outcomes = {}
    for promise, promise_steps in steps_by_promise.items():
        decisive = promise_steps[-1:] if _is_unread_after_outage(promise_steps, steps) else promise_steps
        if red_steps := [step for step in decisive if step.get("status") in RED]:
            worst = min(red_steps, key=lambda step: RED.index(step["status"]))
            outcomes[promise] = (str(worst["status"]), str(worst.get("statusDetails", {}).get("message", "")))
        elif all(step.get("status") == "passed" for step in promise_steps):
            outcomes[promise] = ("passed", "")
        elif failed_steps and all(map(promises_of_step, failed_steps)):
            outcomes[promise] = ("broken", NOT_REACHED)
    return outcomes


def _is_unread_after_outage(promise_steps: Sequence[Mapping[str, Any]], steps: Sequence[Mapping[str, Any]]) -> bool:
    """Return whether a promise's data could not be read because of an outage that has broken another promise.

    The failed wait for recovery then repeats that outage, and is no evidence of lost data.
    """
    failed = [step for step in promise_steps if step.get("status") == "failed"]
    if (
        len(failed) != 1
        or not _RECOVERY_STEP.search(failed[0].get("name", ""))
        or promise_steps[-1].get("status") != "broken"
    ):
        return False
    earlier = steps[: steps.index(failed[0])]
    return any(step.get("status") == "failed" and promises_of_step(step) for step in earlier)
