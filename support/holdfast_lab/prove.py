"""`holdfast prove`: breaks a reference system on purpose and demands that its promises turn red, cause named.

Harmless variants are applied in the same way, several at once, and everything must stay green.
"""

from __future__ import annotations

import difflib
import json
import shutil
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field
from itertools import groupby
from pathlib import Path
from typing import Any

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import examples_dir
from holdfast.base.progress import Steps
from holdfast.base.shortening import WHOLE
from holdfast.clusters import choice
from holdfast.clusters.existing import EXISTING
from holdfast.commands.test import run
from holdfast.profiles import load_profile
from holdfast.report import folders
from holdfast.report.proofs import keep_proof
from holdfast.report.stored_explanation import explanation_in
from holdfast.report.verdict import result_of
from holdfast.runner.conclusion import scenarios_by_promise
from holdfast_lab import bring_up, delivery, platforms, provision, reservation, systems
from holdfast_lab.sabotage import Sabotage, Saboteur, catalogue, together

HARMLESS = "harmless"
# Length of a message in the table; the whole one is in the report.
SHOWN = 300
# A cause that stands further down is one that a person still has to search for.
FIRST_LINES = 10


@dataclass
class PromiseOutcome:
    """What the scenarios of one promise said while the system was broken."""

    statuses: list[str] = field(default_factory=list)
    messages: list[str] = field(default_factory=list)
    cut: list[str] = field(default_factory=list)  # the whole text of messages that were shortened
    of_steps: list[str] = field(default_factory=list)  # of a second red step, the scenario's message has only one line

    @property
    def red(self) -> bool:
        """Some scenario failed: an error of the suite or a skip is not red."""
        return "failed" in self.statuses


def outcomes(results: Path) -> dict[str, PromiseOutcome]:
    """Return the statuses and messages of each promise, read from a folder of Allure results."""
    by_promise: dict[str, PromiseOutcome] = {}
    for path in sorted(results.glob("*-result.json")):
        stored = json.loads(path.read_text(encoding="utf-8"))
        failed_steps = [step for step in stored.get("steps", ()) if step.get("status") == "failed"]
        for result in result_of({"name": "", **stored}).findings():
            for promise in result.promises:
                outcome = by_promise.setdefault(promise, PromiseOutcome())
                outcome.statuses.append(result.status)
                if result.status == "failed":
                    # Rendered, because a proof is about what a person gets to read.
                    outcome.messages.append(str(result.explanation))
                    outcome.of_steps += [str(explanation_in(step)) for step in failed_steps]
                    outcome.cut += _unshortened_messages(stored, results)
    return by_promise


def _unshortened_messages(stored: dict[str, Any], results: Path) -> list[str]:
    messages = []
    for part in (stored, *stored.get("steps", ())):
        for attachment in part.get("attachments", ()):
            if attachment["name"] == WHOLE:
                messages.append((results / attachment["source"]).read_text("utf-8"))
    return messages


def _plain(text: str) -> str:
    return " ".join(text.lower().split())


def _first(message: str) -> str:
    return "\n".join(message.splitlines()[:FIRST_LINES])


def judge(sabotage: Sabotage, seen: dict[str, PromiseOutcome], promises: Iterable[str]) -> list[str]:
    """What is missing from a proof: promises that stayed green, and a cause that nobody named; empty when proved."""
    complaints = [
        f"{promise} stayed {'/'.join(seen[promise].statuses) if promise in seen else 'unchecked'}"
        for promise in promises
        if promise not in seen or not seen[promise].red
    ]
    messages = [_first(message) for one in seen.values() for message in (*one.messages, *one.cut, *one.of_steps)]
    if not any(_plain(sabotage.named_cause) in _plain(message) for message in messages):
        complaints.append(f"no message names the cause {sabotage.named_cause!r} in its first {FIRST_LINES} lines")
    return complaints


def judge_harmless(seen: dict[str, PromiseOutcome], code: int) -> list[str]:
    """What speaks against a variant that must change nothing: promises that did not stay green, or the run's end."""
    complaints = [f"{promise} is {'/'.join(sorted(statuses))}" for promise, statuses in _turned(seen).items()]
    return complaints or ([f"the run ended with {code}"] if code != ExitCode.OK else [])


def _turned(seen: dict[str, PromiseOutcome]) -> dict[str, set[str]]:
    """The promises that did not stay green, with what became of them."""
    turned = {promise: set(outcome.statuses) - {"passed", "skipped"} for promise, outcome in seen.items()}
    return {promise: statuses for promise, statuses in turned.items() if statuses}


def prove(wanted: Sequence[str], selection: Sequence[str] = (), home: Path = systems.SHIPPED) -> int:
    """Prove variants: see `variants` for the words. `selection`: words for behave; only these scenarios are run.

    Returns 0 when each broken one was caught with its cause named and each harmless one stayed green, else 1.
    """
    steps = Steps()
    name = choice.settle(steps.say).platform.name
    if name == EXISTING:
        raise Refusal(
            "Sabotages are for the reference systems only: this cluster is somebody else's.",
            "Use the embedded platform: HOLDFAST_PLATFORM=embedded.",
            ExitCode.UNSAFE_TARGET,
        )
    platform, chosen = platforms.by_name(name), runs(variants(wanted, home))
    proved = []
    with reservation.reserved_for(f"the proof of {' '.join(wanted)}", steps.say):
        needed = dict.fromkeys(system for system, _ in chosen)
        _add_programs(chosen, selection, steps)
        platform.up(len(platform.status().nodes) or 3, lambda: delivery.archives(needed, steps))
        for system, group in groupby(chosen, key=lambda one: one[0]):
            with delivery.only_awake(system, platform, steps):
                try:
                    proved += [_prove(tried, Saboteur(system, platform, steps), selection) for _, tried in group]
                finally:
                    delivery.deliver(system, platform, steps)
    return ExitCode.OK if all(proved) else ExitCode.PROMISE_BROKEN


def _add_programs(
    chosen: Iterable[tuple[systems.ExampleSystem, Sequence[Sabotage]]],
    selection: Sequence[str],
    steps: Steps,
) -> None:
    """Before anything is broken: a sabotage may aim at an optional program, and a skipped scenario proves nothing."""
    for system, tried in chosen:
        bring_up.deliverable([system], steps)
        if system.home in (systems.SHIPPED, systems.SETUPS):
            one = tried[0]
            profile = load_profile(_profile_of(one) or system.name)
            words = [*(["--tags", _tags(one.must_fail)] if one.must_fail else []), *selection]
            scenarios = provision.chosen_scenarios(words, [profile])
            provision.add_programs(scenarios, steps, also_for_smoke=bool(one.must_fail))


def variants(wanted: Sequence[str], home: Path = systems.SHIPPED) -> list[tuple[systems.ExampleSystem, Sabotage]]:
    """The variants that are asked for, each with the system that ships it.

    A word is an id, with its suffix or its system for one system's alone; the name of a system for all that breaks it,
    `all` for this of every system, or `harmless` for all that break nothing. Raises Refusal for any other.
    A set-up that is `only_by_name` is meant only by its own name, or by that of one of its variants.
    """
    words: dict[str, list[tuple[systems.ExampleSystem, Sabotage]]] = {}
    for system in systems.every(home):
        for one in catalogue(system).values():
            own = (one.name, f"{one.id}.{system.name}", system.name) if one.must_fail else (one.name,)
            shared = (one.id, systems.ALL if one.must_fail else HARMLESS)
            for word in own if system.only_by_name else (*own, *shared):
                words.setdefault(word, []).append((system, one))
    if unknown := [word for word in wanted if word not in words]:
        near = difflib.get_close_matches(unknown[0], words, n=3, cutoff=0.0)
        raise Refusal(f"There is no sabotage {unknown[0]}.", f"The nearest are {', '.join(near)}.", ExitCode.USAGE)
    found = {(system.name, one.name): (system, one) for word in wanted for system, one in words[word]}
    return sorted(found.values(), key=lambda variant: variant[0].name)  # system by system


def runs(
    chosen: Iterable[tuple[systems.ExampleSystem, Sabotage]],
) -> list[tuple[systems.ExampleSystem, list[Sabotage]]]:
    """What is tried in one run each: a broken variant alone, harmless ones with all that they agree with."""
    found: list[tuple[systems.ExampleSystem, list[Sabotage]]] = []
    for system, one in chosen:
        fitting = (tried for owner, tried in found if owner == system and all(map(one.agrees_with, tried)))
        if (beside := next(fitting, None)) is None:
            found.append((system, [one]))
        else:
            beside.append(one)
    return found


def _prove(tried: Sequence[Sabotage], saboteur: Saboteur, selection: Sequence[str]) -> bool:
    system, platform, steps = saboteur.system, saboteur.platform, saboteur.steps
    sabotage = together(tried)
    if not sabotage.overlays:  # which are delivered in its place
        delivery.deliver(system, platform, steps)
    promises = [promise for promise in sabotage.must_fail if promise in scenarios_by_promise()]
    if sabotage.must_fail and not promises:
        steps.say(f"{sabotage.id}: none of {', '.join(sabotage.must_fail)} is checked by a feature yet")
        return False
    run_dir = folders.new_run_dir(sabotage.id.lower())
    environment = {
        folders.RUN_DIR_VARIABLE: str(run_dir),
        "HOLDFAST_PROFILE": _profile_of(sabotage) or system.as_variant(*sabotage.overlays).profile(run_dir),
    }
    # A harmless variant leaves everything green that its profile promises.
    concerned = ["--tags", _tags(promises)] if promises else []
    try:
        saboteur.apply(sabotage)
        code = run.behave([*concerned, *selection], environment)
        if code == ExitCode.INTERRUPTED:
            raise KeyboardInterrupt
    finally:
        saboteur.remove(sabotage)
    seen = outcomes(run_dir / "results")
    complaints = judge(sabotage, seen, promises) if promises else judge_harmless(seen, code)
    _tell(sabotage, seen, complaints, steps)
    red = [f"{promise}: {text}" for promise, one in sorted(seen.items()) for text in (*one.messages, *one.of_steps)]
    several = complaints and len(tried) > 1
    if several:
        steps.say(f"Nobody knows which of them it was. Try them one by one: {_one_by_one(tried, _turned(seen))}")
    for one in () if several or selection else tried:  # a part of the scenarios proves nothing for the catalogue
        keep_proof(one.name, not complaints, complaints or ([_naming(sabotage, red)] if promises else []))
    if not complaints:
        shutil.rmtree(run_dir, ignore_errors=True)  # the newest run is that of a healthy system again
    return not complaints


def _profile_of(sabotage: Sabotage) -> str:
    """The file of its own profile, if it has one; catalogues name it from the root of the checkout."""
    return sabotage.profile and str(examples_dir().parent / sabotage.profile.removeprefix("support/"))


def _tags(promises: Iterable[str]) -> str:
    return " or ".join(f"@{promise}" for promise in promises)


def _one_by_one(tried: Sequence[Sabotage], turned: Collection[str]) -> str:
    """The commands, each with only the scenarios that were not green."""
    tags = f' --tags "{_tags(sorted(turned))}"' if turned else ""
    return "; ".join(f"holdfast prove {one.id}{tags}" for one in tried)


def _naming(sabotage: Sabotage, red: Sequence[str]) -> str:
    """Of the red messages the one that names the cause."""
    return next((words for words in red if _plain(sabotage.named_cause) in _plain(words)), "")


def _tell(sabotage: Sabotage, seen: dict[str, PromiseOutcome], complaints: list[str], steps: Steps) -> None:
    proved = "caught" if sabotage.must_fail else "everything stayed green"
    verdict = f"NOT PROVED: {'; '.join(complaints)}" if complaints else proved
    steps.say(f"{sabotage.id} ({sabotage.change}): {verdict}")
    for promise, outcome in sorted(seen.items()):
        for message in outcome.messages:
            steps.say(f"  {promise} red: {' | '.join(message.strip().splitlines())[:SHOWN]}")
