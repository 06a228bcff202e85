"""`holdfast prove`: breaks an example system on purpose, and checks that the tests fail and name the cause.

Harmless variants are applied in the same way, several at once, and must not make any test fail.
"""

from __future__ import annotations

import difflib
import json
import shutil
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field, replace
from itertools import groupby
from pathlib import Path
from typing import Any

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import examples_dir
from holdfast.base.progress import ProgressReporter
from holdfast.base.shortening import FULL_MESSAGE_ATTACHMENT
from holdfast.clusters import choice
from holdfast.clusters.existing import EXISTING
from holdfast.commands.test import run
from holdfast.facts import folders
from holdfast.profiles import load_profile
from holdfast.profiles.examples import examples_with_compose, wants_compose
from holdfast.report.proofs import store_proof
from holdfast.report.stored_explanation import explanation_in
from holdfast.report.verdict import parse_result
from holdfast.runner.conclusion import scenarios_by_promise
from holdfast_lab import bring_up, delivery, platforms, provision, reservation, systems
from holdfast_lab.compose import commands as compose_commands
from holdfast_lab.compose.project import ExampleProject
from holdfast_lab.compose.sabotage import ComposeSaboteur, changes_of
from holdfast_lab.provider import LabProvider
from holdfast_lab.sabotage import Sabotage, Saboteur, catalogue, combine_variants

HARMLESS = "harmless"
# Messages are cut to this length on the console. The report has the full text.
MAX_MESSAGE_LENGTH = 300
# The cause must appear within this many lines of a message. Further down, a reader would have to search for it.
FIRST_LINES = 10


@dataclass
class PromiseOutcome:
    """The results of one promise's scenarios while a sabotage was applied."""

    statuses: list[str] = field(default_factory=list)
    messages: list[str] = field(default_factory=list)
    full_messages: list[str] = field(default_factory=list)  # the full text of messages that were shortened
    # The scenario's message has only one line for each failed step after the first, so keep the steps' messages too.
    step_messages: list[str] = field(default_factory=list)
    skip_reasons: list[str] = field(default_factory=list)

    @property
    def has_failed(self) -> bool:
        """Whether any scenario failed. Errors, inconclusive results and skips do not count."""
        return "failed" in self.statuses


def outcomes(results: Path) -> dict[str, PromiseOutcome]:
    """Return the statuses and messages of each promise, read from a folder of Allure results."""
    by_promise: dict[str, PromiseOutcome] = {}
    for path in sorted(results.glob("*-result.json")):
        stored = json.loads(path.read_text(encoding="utf-8"))
        failed_steps = [step for step in stored.get("steps", ()) if step.get("status") == "failed"]
        for result in parse_result({"name": "", **stored}).split_by_promise():
            for promise in result.promises:
                outcome = by_promise.setdefault(promise, PromiseOutcome())
                outcome.statuses.append(result.status)
                if result.status == "skipped" and result.explanation.headline:
                    outcome.skip_reasons.append(result.explanation.headline)
                if result.status == "failed":
                    # Rendered, because a proof is about what a person gets to read.
                    outcome.messages.append(str(result.explanation))
                    outcome.step_messages += [str(explanation_in(step)) for step in failed_steps]
                    outcome.full_messages += _unshortened_messages(stored, results)
    return by_promise


def _unshortened_messages(stored: dict[str, Any], results: Path) -> list[str]:
    """Return the full text of an Allure result's shortened failure messages, read from its attachments."""
    messages = []
    for part in (stored, *stored.get("steps", ())):
        for attachment in part.get("attachments", ()):
            if attachment["name"] == FULL_MESSAGE_ATTACHMENT:
                messages.append((results / attachment["source"]).read_text("utf-8"))
    return messages


def _normalize(text: str) -> str:
    """Lowercase the text and collapse its whitespace, for comparison."""
    return " ".join(text.lower().split())


def _first_lines(message: str) -> str:
    return "\n".join(message.splitlines()[:FIRST_LINES])


def judge(sabotage: Sabotage, results: dict[str, PromiseOutcome], promises: Iterable[str]) -> list[str]:
    """Return the reasons why a sabotage does not count as caught, or an empty list if it was caught.

    Each of `promises` must have failed, and some failure message must name the cause in its first lines.
    """
    problems: list[str] = []
    for promise in promises:
        if promise not in results:
            problems.append(f"{promise} was not tested")
        elif not results[promise].has_failed:
            problems.append(f"{promise} did not fail (status: {'/'.join(results[promise].statuses)})")
            problems.extend(dict.fromkeys(results[promise].skip_reasons))
    messages: list[str] = []
    for outcome in results.values():
        messages += [*outcome.messages, *outcome.full_messages, *outcome.step_messages]
    if not any(_normalize(sabotage.named_cause) in _normalize(_first_lines(message)) for message in messages):
        problems.append(f"no message names the cause {sabotage.named_cause!r} in its first {FIRST_LINES} lines")
    return problems


def judge_harmless(results: dict[str, PromiseOutcome], exit_code: int) -> list[str]:
    """Return a message for each promise that did not pass after a harmless change, or else for a non-zero exit code."""
    problems: list[str] = []
    for promise, statuses in _unsuccessful_statuses(results).items():
        problems.append(f"{promise} did not pass (status: {'/'.join(sorted(statuses))})")
    if not problems and exit_code != ExitCode.OK:
        problems.append(f"the run ended with exit code {exit_code}")
    return problems


def _unsuccessful_statuses(results: dict[str, PromiseOutcome]) -> dict[str, set[str]]:
    """Return the statuses other than passed and skipped, for each promise that has any."""
    by_promise = {promise: set(outcome.statuses) - {"passed", "skipped"} for promise, outcome in results.items()}
    return {promise: statuses for promise, statuses in by_promise.items() if statuses}


def prove(selectors: Sequence[str], selection: Sequence[str] = (), home: Path = systems.SHIPPED) -> int:
    """Apply each requested sabotage or harmless change, run the tests, and revert it.

    See `select_variants` for the syntax of `selectors`. `selection` holds behave arguments that limit the scenarios.
    Return 0 if every sabotage was caught with its cause named and no harmless change failed a test, otherwise 1.
    """
    steps = ProgressReporter()
    if wants_compose():
        return _prove_on_compose(selectors, selection, steps)
    name = choice.choose_and_export(steps.say).platform.name
    if name == EXISTING:
        raise Refusal(
            "`holdfast prove` only sabotages example systems on a local cluster, but an existing cluster is selected.",
            "Use a cluster that holdfast creates: HOLDFAST_PLATFORM=auto.",
            ExitCode.UNSAFE_TARGET,
        )
    platform, planned_runs = platforms.by_name(name), group_into_runs(select_variants(selectors, home))
    proved = []
    with reservation.reserved_for(f"the proof of {' '.join(selectors)}", steps.say):
        needed = dict.fromkeys(system for system, _ in planned_runs)
        _add_programs(planned_runs, selection, platform, steps)
        platform.up(len(platform.status().nodes) or 3, lambda: delivery.images(needed, steps))
        for system, group in groupby(planned_runs, key=lambda planned: planned[0]):
            with delivery.run_exclusively(system, platform, steps):
                try:
                    for _, sabotages in group:
                        if not any(sabotage.overlays for sabotage in sabotages):  # `apply` deploys those itself
                            delivery.deploy(system, platform, steps)
                        proved.append(_prove_group(sabotages, Saboteur(system, platform, steps), selection))
                finally:
                    delivery.deploy(system, platform, steps)
    return ExitCode.OK if all(proved) else ExitCode.PROMISE_BROKEN


def _prove_on_compose(selectors: Sequence[str], selection: Sequence[str], steps: ProgressReporter) -> int:
    """Prove the selected variants on Docker Compose, and name those that are about Kubernetes. Return the exit code."""
    applicable, left_out = [], []
    for system, sabotage in select_variants(selectors):
        if system.name in examples_with_compose() and changes_of(sabotage, system) is not None:
            applicable.append((system, replace(sabotage, **sabotage.on_compose)))
        else:
            left_out.append(sabotage.name)
    if not applicable:
        problem = f"Only a cluster can be changed as in {', '.join(left_out)}, but HOLDFAST_PLATFORM=compose is set."
        raise Refusal(problem, "Set HOLDFAST_PLATFORM=auto.", ExitCode.USAGE)
    if left_out:
        steps.say(f"Left out, because they need Kubernetes: {', '.join(left_out)}")
    compose_commands.require_docker()
    proved = []
    with reservation.reserved_for(f"the proof of {' '.join(selectors)}", steps.say):
        for system, group in groupby(group_into_runs(applicable), key=lambda planned: planned[0]):
            try:
                for _, sabotages in group:
                    scenarios = _scenarios_for(system, sabotages[0], selection)
                    compose_commands.add_programs(system, scenarios, steps, also_for_smoke=bool(sabotages[0].must_fail))
                    proved.append(_prove_group(sabotages, ComposeSaboteur(system, steps), selection))
            finally:
                ExampleProject(system, steps).up()
    return ExitCode.OK if all(proved) else ExitCode.PROMISE_BROKEN


def _add_programs(
    planned_runs: Iterable[tuple[systems.ExampleSystem, Sequence[Sabotage]]],
    selection: Sequence[str],
    platform: LabProvider,
    steps: ProgressReporter,
) -> None:
    """Build the optional programs that the planned runs need.

    This must happen first: a sabotage may target an optional program, and a skipped scenario proves nothing.
    """
    for system, sabotages in planned_runs:
        bring_up.deployable_systems([system], steps)
        if system.home in (systems.SHIPPED, systems.SETUPS):
            scenarios = _scenarios_for(system, sabotages[0], selection)
            provision.add_programs(scenarios, platform, steps, also_for_smoke=bool(sabotages[0].must_fail))


def _scenarios_for(system: systems.ExampleSystem, sabotage: Sabotage, selection: Sequence[str]) -> list[set[str]]:
    """Return the tags of each scenario that runs under a sabotage."""
    profile = load_profile(_profile_path(sabotage) or system.name)
    tag_flags = ["--tags", _tag_expression(sabotage.must_fail)] if sabotage.must_fail else []
    return provision.chosen_scenarios([*tag_flags, *selection], [profile])


def select_variants(
    selectors: Sequence[str], home: Path = systems.SHIPPED
) -> list[tuple[systems.ExampleSystem, Sabotage]]:
    """Return the selected sabotages and harmless changes, each with its system, sorted by system name.

    A selector is one of the following. Anything else raises Refusal.

    - An id. Append `.SUFFIX` or `.SYSTEM` to select it in only one system.
    - A system's name, for all its sabotages.
    - `all`, for the sabotages of every system.
    - `harmless`, for all harmless changes.

    A set-up with `only_by_name` is selected only by its own name, or by the full name of one of its variants.
    """
    by_selector: dict[str, list[tuple[systems.ExampleSystem, Sabotage]]] = {}
    for system in systems.all_systems(home):
        for sabotage in catalogue(system).values():
            for selector in _selectors_for(system, sabotage):
                by_selector.setdefault(selector, []).append((system, sabotage))
    selected: dict[tuple[str, str], tuple[systems.ExampleSystem, Sabotage]] = {}
    for selector in selectors:
        if selector not in by_selector:
            similar = ", ".join(difflib.get_close_matches(selector, by_selector, n=3, cutoff=0.0))
            raise Refusal(f"There is no sabotage {selector}.", f"The closest matches are {similar}.", ExitCode.USAGE)
        for system, sabotage in by_selector[selector]:
            selected[system.name, sabotage.name] = (system, sabotage)
    return sorted(selected.values(), key=lambda variant: variant[0].name)


def _selectors_for(system: systems.ExampleSystem, sabotage: Sabotage) -> list[str]:
    """Return every argument of `holdfast prove` that selects this sabotage."""
    selectors = [sabotage.name]
    if sabotage.must_fail:
        selectors += [f"{sabotage.id}.{system.name}", system.name]
    if not system.only_by_name:
        selectors += [sabotage.id, systems.ALL if sabotage.must_fail else HARMLESS]
    return selectors


def group_into_runs(
    chosen: Iterable[tuple[systems.ExampleSystem, Sabotage]],
) -> list[tuple[systems.ExampleSystem, list[Sabotage]]]:
    """Group variants into test runs. Each sabotage runs alone, and compatible harmless changes share a run."""
    groups: list[tuple[systems.ExampleSystem, list[Sabotage]]] = []
    for system, variant in chosen:
        for group_system, group in groups:
            if group_system == system and all(map(variant.is_compatible_with, group)):
                group.append(variant)
                break
        else:
            groups.append((system, [variant]))
    return groups


def _prove_group(group: Sequence[Sabotage], saboteur: Saboteur | ComposeSaboteur, selection: Sequence[str]) -> bool:
    """Apply a group of variants, run the tests, revert the variants, and record the result.

    Return whether the tests behaved as expected: they caught the sabotage, or passed despite the harmless changes.
    """
    system, steps = saboteur.system, saboteur.steps
    sabotage = combine_variants(group)
    promises = [promise for promise in sabotage.must_fail if promise in scenarios_by_promise()]
    if sabotage.must_fail and not promises:
        steps.say(f"{sabotage.id}: none of {', '.join(sabotage.must_fail)} is checked by a feature yet")
        return False
    run_dir = folders.new_run_dir(sabotage.id.lower())
    environment = {
        folders.RUN_DIR_VARIABLE: str(run_dir),
        "HOLDFAST_PROFILE": _profile_path(sabotage) or system.as_variant(*sabotage.overlays).profile(run_dir),
    }
    # A harmless variant runs every scenario of its profile, and all must pass.
    tag_flags = ["--tags", _tag_expression(promises)] if promises else []
    try:
        saboteur.apply(sabotage)
        exit_code = run.behave([*tag_flags, *selection], environment)
        if exit_code == ExitCode.INTERRUPTED:
            raise KeyboardInterrupt
    finally:
        saboteur.remove(sabotage)
    results = outcomes(run_dir / "results")
    problems = judge(sabotage, results, promises) if promises else judge_harmless(results, exit_code)
    _print_result(sabotage, results, problems, steps)
    failures: list[str] = []
    for promise, outcome in sorted(results.items()):
        failures.extend(f"{promise}: {text}" for text in (*outcome.messages, *outcome.step_messages))
    if problems and len(group) > 1:
        commands = _retry_commands(group, _unsuccessful_statuses(results))
        steps.say(f"Any of these harmless changes may have caused the failure. Try them one by one: {commands}")
    elif not selection:  # a run of only some scenarios does not count as a proof for the catalogue
        details = problems
        if promises and not problems:
            details = [_find_message_with_cause(sabotage, failures)]
        for variant in group:
            store_proof(variant.name, not problems, details)
    if not problems:
        shutil.rmtree(run_dir, ignore_errors=True)  # so that the latest run is one of a healthy system again
    return not problems


def _profile_path(sabotage: Sabotage) -> str:
    """Return the path of the sabotage's own profile, or "" if it has none.

    Catalogues give this path relative to the root of the checkout.
    """
    if not sabotage.profile:
        return ""
    return str(examples_dir().parent / sabotage.profile.removeprefix("support/"))


def _tag_expression(promises: Iterable[str]) -> str:
    """Return a behave tag expression that selects the scenarios of any of these promises."""
    return " or ".join(f"@{promise}" for promise in promises)


def _retry_commands(group: Sequence[Sabotage], failed_promises: Collection[str]) -> str:
    """Return shell commands that retry each variant separately, running only the promises that did not pass."""
    tags = f' --tags "{_tag_expression(sorted(failed_promises))}"' if failed_promises else ""
    return "; ".join(f"holdfast prove {variant.id}{tags}" for variant in group)


def _find_message_with_cause(sabotage: Sabotage, failures: Sequence[str]) -> str:
    """Return the first failure message that names the sabotage's cause, or "" if none does."""
    return next((message for message in failures if _normalize(sabotage.named_cause) in _normalize(message)), "")


def _print_result(
    sabotage: Sabotage, results: dict[str, PromiseOutcome], problems: list[str], steps: ProgressReporter
) -> None:
    """Print whether the tests behaved as expected under the sabotage, followed by each failure message."""
    proved = "caught" if sabotage.must_fail else "no test failed"
    verdict = f"NOT PROVED: {'; '.join(problems)}" if problems else proved
    steps.say(f"{sabotage.id} ({sabotage.change}): {verdict}")
    for promise, outcome in sorted(results.items()):
        for message in outcome.messages:
            summary = " | ".join(message.strip().splitlines())[:MAX_MESSAGE_LENGTH]
            steps.say(f"  {promise} failed: {summary}")
