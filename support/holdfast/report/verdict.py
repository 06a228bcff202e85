"""What a run says of the promises: kept, broken, not known or not checked, read from its results and from nothing else.

A promise that was not checked never counts as kept, and one of which only some scenarios ran is kept in part only.
Each counts once for every subject: a platform, or one database, cache or website of it.
"""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, Literal

from allure_commons.utils import md5

from holdfast.base.explanation import Explanation
from holdfast.base.plain_text import parse_message
from holdfast.report.stored_explanation import explanation_in, explanations_by_message
from holdfast.report.subjects import Subject, named

State = Literal["kept", "kept in part", "broken", "not known", "not checked"]
NOT_RUN = "was not run"
RED = ("failed", "broken")  # statuses of results
# What an owner reads of a promise, in this order; the first word is another one for several promises.
STANDINGS = (
    "is kept",
    "is broken",
    "could not be judged",
    "is kept in part",
    "was skipped",
    NOT_RUN,
    "has no test yet",
)
PROMISE_PARAMETER = "promise"  # of a step that judges only one of the promises of its scenario
AGAIN = "again"  # label of a red result: the command that runs it again, with its cluster and its profile
LINE = 1000  # characters of one line of a message that summaries show; the result has all of it
_AGREED = re.compile(r"\*\*Agreed for this platform \((\S+)\): (.*?)\.\*\*")  # as runner/agreed_limits.py writes it
_SHAPE = re.compile(r"needs\.\w+\.(no_)?(leader|failover)")  # the tags of which a store has one of each pair
_RECOVERY_STEP = "is complete again"  # the wait for all members, before their data is read
_SEVERAL = {"is": "are", "was": "were", "has": "have"}


@dataclass(frozen=True, slots=True)
class Result:
    """One result of a run: how a scenario ended, or what broke around scenarios."""

    name: str
    status: str  # passed | failed | broken | skipped
    promises: Sequence[str]
    message: str = ""
    stop: int = 0  # milliseconds since 1970
    folder: str = ""  # of its feature
    subject: str = ""  # of whom it speaks
    quick: bool = False  # whether it belongs to the quick and harmless ones
    start: int = 0  # as `stop`
    uuid: str = ""
    harmful: bool = False  # whether it is one that breaks something
    own: str = ""  # file and line, if it is a user's own scenario
    feature: str = ""
    agreed: Mapping[str, str] = field(default_factory=dict)  # promise -> the limits that its profile has changed
    history: str = ""  # what joins the results of one scenario over several runs
    # Status and message by promise, where its steps have judged each of them alone and not all alike.
    apart: Mapping[str, tuple[str, str]] = field(default_factory=dict)
    whole: Result | None = field(default=None, compare=False, repr=False)  # of which this is one of the `findings`
    again: str = ""  # the label AGAIN
    shapes: frozenset[str] = frozenset()  # of the store that it is written for, such as "no_leader"
    # The fields of `message` and of the messages in `apart`. Earlier releases have not stored them.
    explanations: Mapping[str, Explanation] = field(default_factory=dict, compare=False, repr=False)

    @property
    def has_stored_explanation(self) -> bool:
        """Whether the result has its explanation as fields, and not only as text."""
        return self.message in self.explanations

    @property
    def explanation(self) -> Explanation:
        """Why the result is red or skipped."""
        return self.explanations.get(self.message) or parse_message(self.message)

    def findings(self) -> list[Result]:
        """Itself, or one result for each group of its promises that have fared alike."""
        groups: dict[tuple[str, str], list[str]] = {}
        for promise in self.promises if self.apart else ():
            groups.setdefault(self.apart.get(promise, (self.status, self.message)), []).append(promise)
        return [
            replace(self, status=status, message=message, promises=ids, apart={}, whole=self)
            for (status, message), ids in groups.items()
        ] or [self]

    @property
    def page(self) -> str:
        """Where the report shows it: the renderer's name for this result."""
        return str(md5(self.uuid))  # type: ignore[no-untyped-call]

    @property
    def first_line(self) -> str:
        """What the owner reads first."""
        return next(iter(self.explanation.headline.splitlines()), "")[:LINE]


@dataclass(frozen=True, slots=True)
class Judged:
    """One promise and what its scenarios said. `written`: how many scenarios the features have for it."""

    id: str
    written: int
    results: Sequence[Result] = ()
    subject: str = ""

    @property
    def state(self) -> State:
        """One failed scenario breaks a promise; otherwise one that could not be judged leaves it unknown."""
        statuses = Counter(result.status for result in self.results)
        if statuses["failed"]:
            return "broken"
        if statuses["broken"]:
            return "not known"
        if not statuses["passed"]:
            return "not checked"
        return "kept" if statuses["passed"] >= self.written and not statuses["skipped"] else "kept in part"

    @property
    def standing(self) -> str:
        """The state in the owner's words: one of STANDINGS."""
        told = {"kept": "is kept", "broken": "is broken", "not known": "could not be judged"}.get(self.state)
        if told or not self.written:
            return told or "has no test yet"
        return "is kept in part" if self.state == "kept in part" else "was skipped" if self.results else NOT_RUN

    @property
    def why(self) -> str:
        """The words behind a state that is not "kept"."""
        told = [result.first_line for result in self.results if result.status != "passed" and result.message]
        if self.state == "not checked" and not self.written:
            return "no scenario is written for it"
        ran = sum(result.status == "passed" for result in self.results)
        part = [f"{ran} of {self.written} scenarios were run"] if self.state == "kept in part" else []
        return "; ".join(dict.fromkeys(told + part)) or ("" if self.state == "kept" else "not run")


@dataclass(frozen=True, slots=True)
class RunVerdict:
    """All promises after one run, each once for every subject, and what broke beside them."""

    judged: Sequence[Judged]
    around: Sequence[Result] = field(default_factory=tuple)  # red results that belong to no promise

    def count(self, *states: State) -> int:
        """How many promises are in one of these states."""
        return sum(one.state in states for one in self.judged)

    def of(self, promise: str) -> Judged:
        """What was said of a promise for all subjects together: it is kept when it is kept for every one of them."""
        own = [one for one in self.judged if one.id == promise]
        return Judged(promise, sum(one.written for one in own), [result for one in own for result in one.results])

    @property
    def checked(self) -> int:
        """Promises that were judged, for good or ill."""
        return self.count("kept", "kept in part", "broken")

    @property
    def checks(self) -> list[Result]:
        """The scenarios that were run for these promises, each once."""
        return list({id(one.whole or one): one.whole or one for one in self.findings}.values())

    @property
    def findings(self) -> list[Result]:
        """The same, but a scenario that has judged its promises differently stands there once for each outcome."""
        ran = [result for one in self.judged for result in one.results if result.status != "skipped"]
        return list({id(result): result for result in ran}.values())

    @property
    def green(self) -> bool:
        """Something was checked, and nothing is broken or unknown."""
        return bool(self.checked) and not self.count("broken", "not known") and not self.around

    @property
    def complaint(self) -> str:
        """Why it is not green; empty when it is."""
        red = [
            f"{one.id}{f' for {one.subject}' if len(self.subjects) > 1 else ''} {one.state}: {one.why}"
            for one in self.judged
            if one.state in ("broken", "not known")
        ]
        red += [f"{result.name}: {result.first_line}" for result in self.around]
        return "\n".join(red) or ("" if self.checked else "no promise was checked")

    @property
    def subjects(self) -> list[str]:
        """Of whom it speaks."""
        return list(dict.fromkeys(one.subject for one in self.judged))

    @property
    def named(self) -> dict[str, Subject]:
        """The same by id, with their plain names."""
        folders = {one.subject: result.folder for one in reversed(self.judged) for result in one.results}
        return named({subject: folders.get(subject, "") for subject in self.subjects})

    @property
    def stops(self) -> list[str]:
        """What has stopped the run and how its faults were ended, for each scenario that was under way."""
        summaries = []
        for result in (*self.checks, *self.around):
            if stop := result.explanation.stop:
                summaries.append(stop.summary[:LINE].removesuffix("."))
        return list(dict.fromkeys(summaries))

    def lines(self) -> list[str]:
        """The result in words, the same on the console and in the report: a line for each subject, and for a stop."""
        if len(self.subjects) > 1:
            parts = {name: RunVerdict([one for one in self.judged if one.subject == name]) for name in self.subjects}
            names = self.named
            return [*(f"{names[one].name}: {part.lines()[0]}" for one, part in parts.items()), *self.stops]
        checks = self.checks
        quick = bool(checks) and all(one.quick for one in checks)
        green = sum(one.status == "passed" for one in checks)
        word = "check is" if len(checks) == 1 else "checks are"
        ran = f"{green} of {len(checks)} {'quick ' if quick else ''}{word} green" if checks else "no check was run"
        # Quick checks keep few promises whole: how many says nothing of the platform.
        told = tally([one.standing for one in self.judged if not (quick and one.standing == "is kept")])
        return ["; ".join(filter(None, [ran, told])), *self.stops]


def tally(standings: Sequence[str]) -> str:
    """How many promises stand how: "60 promises are kept, 2 are broken"."""
    counts = Counter(standings)
    told: list[str] = []
    for standing in (one for one in STANDINGS if counts[one]):
        first, rest = standing.split(" ", 1)
        verb = first if counts[standing] == 1 else _SEVERAL.get(first, first)
        noun = "" if told else " promise" if counts[standing] == 1 else " promises"
        told.append(f"{counts[standing]}{noun} {verb} {rest}")
    return ", ".join(told)


def read_results(folder: Path) -> list[Result]:
    """The results of a run's folder, in the order in which they ended; of a scenario that was run again the last."""
    return [result_of(told) for told in last_told(folder)]


def last_told(folder: Path) -> list[dict[str, Any]]:
    """The same as they are written. What is skipped the next time stays as it was."""
    told = [json.loads(file.read_text(encoding="utf-8")) for file in folder.glob("*-result.json")]
    last: dict[Any, dict[str, Any]] = {}
    for number, result in enumerate(sorted(told, key=_ended)):
        scenario = result.get("historyId", number)
        if scenario not in last or result["status"] != "skipped":
            last[scenario] = result
    return sorted(last.values(), key=_ended)


def red_attempts(folder: Path) -> dict[str, list[Result]]:
    """By `Result.history`, the red results that a later attempt has replaced, in their order."""
    told = [json.loads(file.read_text(encoding="utf-8")) for file in folder.glob("*-result.json")]
    found: dict[str, list[Result]] = {}
    for result in map(result_of, sorted(told, key=_ended)):
        if result.history and result.status != "skipped":
            found.setdefault(result.history, []).append(result)
    return {history: [one for one in same[:-1] if one.status in RED] for history, same in found.items()}


def judge(promises: Mapping[str, str], written: Mapping[str, int], results: Iterable[Result]) -> RunVerdict:
    """The verdict over these promises for every subject of which a result speaks.

    `promises`: id -> folder of features; a folder that was run for nobody does not count. `written` says how many
    scenarios the features have for each. A user's own scenario without an id of its folder is a promise in itself.
    """
    ended = list(results)
    alone = [one for one in ended if one.own and one.folder not in map(promises.get, one.promises)]
    ended = [one for one in ended if one not in alone]
    seen = sorted({(one.folder, one.subject) for one in ended if one.promises and _speaks(one)})
    pairs = [(promise, subject) for folder, subject in seen for promise, home in promises.items() if home == folder]
    found: dict[tuple[str, str], list[Result]] = {pair: [] for pair in pairs}
    around: list[Result] = []
    for result in (finding for one in ended for finding in one.findings()):
        known = [(promise, result.subject) for promise in result.promises if (promise, result.subject) in found]
        for pair in known:
            found[pair].append(result)
        if not known and result.status not in ("passed", "skipped"):
            around.append(result)
    judged = [_for_its_shape(Judged(one, written.get(one, 0), own, subject)) for (one, subject), own in found.items()]
    alone.sort(key=lambda one: (one.subject, one.feature, one.start))
    return RunVerdict([*judged, *(Judged(one.own, 1, [one], one.subject) for one in alone if _speaks(one))], around)


def shapes_in(tags: Iterable[str]) -> frozenset[str]:
    """The shapes of a store that these tags ask for."""
    return frozenset(tag.rpartition(".")[2] for tag in map(str, tags) if _SHAPE.fullmatch(tag))


def opposites(shapes: Iterable[str]) -> set[str]:
    """The shapes that a store with these cannot have."""
    return {shape.removeprefix("no_") if shape.startswith("no_") else f"no_{shape}" for shape in shapes}


def _for_its_shape(judged: Judged) -> Judged:
    """Without the scenarios for stores of another shape than those that ran: they are no part of its promise."""
    others = opposites(shape for one in judged.results if one.status != "skipped" for shape in one.shapes)
    own = [one for one in judged.results if one.status != "skipped" or others.isdisjoint(one.shapes)]
    return replace(judged, written=judged.written - (len(judged.results) - len(own)), results=own)


def _speaks(result: Result) -> bool:
    """Whether it was run for a subject: scenarios of a folder that is not delivered are skipped, without a subject."""
    return bool(result.subject) or result.status != "skipped"


def _ended(told: Mapping[str, Any]) -> tuple[int, str]:
    return int(told.get("stop", 0)), str(told["name"])


def result_of(told: Mapping[str, Any]) -> Result:
    """What a result says, as it is written."""
    labels = [(label["name"], label.get("value", "")) for label in told.get("labels", [])]  # Allure omits ""
    promises = sorted({value for name, value in labels if name == "requirement"})
    message = str(told.get("statusDetails", {}).get("message", ""))
    filed = dict(labels)
    return Result(
        str(told["name"]),
        str(told["status"]),
        promises,
        message,
        int(told.get("stop", 0)),
        folder=str(filed.get("epic", "")),
        subject=str(filed.get("subject", "")),
        quick=("tag", "smoke") in labels,
        start=int(told.get("start", 0)),
        uuid=str(told.get("uuid", "")),
        harmful=("tag", "disruptive") in labels or ("tag", "destructive") in labels,
        own=str(filed.get("own", "")),
        feature=str(filed.get("feature", "")),
        agreed=dict(_AGREED.findall(str(told.get("description", "")))),
        history=str(told.get("historyId", "")),
        apart={} if explanation_in(told).stop else _apart(told.get("steps", ())),
        again=str(filed.get(AGAIN, "")),
        shapes=shapes_in(tag for name, tag in labels if name == "tag"),
        explanations=explanations_by_message(told),
    )


def promises_of_step(step: Mapping[str, Any]) -> list[str]:
    """Empty unless its scenario serves several."""
    return [one["value"] for one in step.get("parameters", ()) if one["name"] == PROMISE_PARAMETER]


def _apart(steps: Sequence[Mapping[str, Any]]) -> dict[str, tuple[str, str]]:
    """What the steps of a scenario with a red step say of each promise; one that they have not reached is left out."""
    own: dict[str, list[Mapping[str, Any]]] = {}
    for step in steps if any(one.get("status") in RED for one in steps) else ():
        for promise in promises_of_step(step):
            own.setdefault(promise, []).append(step)
    found = {}
    for promise, judging in own.items():
        decisive = judging[-1:] if _is_unread_after_outage(judging, steps) else judging
        if red := [step for status in RED for step in decisive if step.get("status") == status]:
            found[promise] = (str(red[0]["status"]), str(red[0].get("statusDetails", {}).get("message", "")))
        elif all(one.get("status") == "passed" for one in judging):
            found[promise] = ("passed", "")
    return found


def _is_unread_after_outage(judging: Sequence[Mapping[str, Any]], steps: Sequence[Mapping[str, Any]]) -> bool:
    """Return whether a promise's data could not be read because of an outage that has broken another promise.

    The failed wait for recovery then repeats that outage, and is no evidence of lost data.
    """
    failed = [step for step in judging if step.get("status") == "failed"]
    if len(failed) != 1 or _RECOVERY_STEP not in failed[0].get("name", "") or judging[-1].get("status") != "broken":
        return False
    earlier = steps[: steps.index(failed[0])]
    return any(step.get("status") == "failed" and promises_of_step(step) for step in earlier)
