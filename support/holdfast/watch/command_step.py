"""Runs one of the profile's `commands` as a step of a team's scenario."""

from __future__ import annotations

import contextlib
import hashlib
import os
import signal
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from types import FrameType

from holdfast.base import interrupts
from holdfast.base.errors import ExitCode, ExplainedError, Refusal, Skipped, Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.paths import workspace_dir
from holdfast.facts.commands import record_file
from holdfast.facts.folders import results_dir
from holdfast.facts.redaction import mask_secrets
from holdfast.faults.means import Means
from holdfast.observer.run import ObserverError
from holdfast.profiles import Profile
from holdfast.profiles.stores import StoreSection
from holdfast.profiles.watch import NO_SERVICE_REASON, parse_duration
from holdfast.scenario.injection.hits import Hit, Hits, Whom
from holdfast.scenario.traffic import Writers
from holdfast.scenario.world import World
lazy from holdfast.facts.command_secrets import secrets_in_arguments
lazy from holdfast.faults.intents import ByItself
lazy from holdfast.scenario.injection.injector import injector, warm_up
lazy from holdfast.watch.change import POLL_INTERVAL_S, ChangeResult, TeamChange, measure_change
lazy from holdfast.watch.command import CommandSpec, TeamCommand
lazy from holdfast.watch.judging import find_long_pause
lazy from holdfast.watch.masking import CommandMasker
lazy from holdfast.watch.output import Show

_OWN_COMMAND = Means("the profile's command (not reverted)")


def declare_command(world: World, command: str) -> Hits:
    """Describe the step for `holdfast profile check`."""
    del world
    return [Hit(_OWN_COMMAND, Whom.OTHER, target=f'whatever "{command}" changes')]


def why_undefined(profile: Profile, name: str) -> str:
    """Return a clause with the remedy if the profile lacks the command, and otherwise an empty string."""
    if name in profile.commands:
        return ""
    known = f" It has: {', '.join(profile.commands)}." if profile.commands else ""
    return f"names a command that the profile lacks.{known} Add `commands: {{{name}: [PROGRAM, ARGUMENT, ...]}}`."


def run_command(world: World, name: str, scenario_id: str, show: Show) -> None:
    """Run the command under the scenario's traffic, and wait until the platform has settled.

    A failed command does not fail the step: the Then steps still judge the traffic, and the run's exit code says it.
    """
    profile = world.suite.profile
    if reason := why_undefined(profile, name):
        raise Unknown(f"this step {reason}")
    _skip_if_writing_to_a_pod_ip(world)
    spec = CommandSpec(name, profile.commands[name], workspace_dir(), dict(os.environ))
    mask_secrets(*secrets_in_arguments(spec.arguments))
    file = _record_file_for(world, spec, scenario_id)
    _claim(world, file, name)
    platform = world.suite.platform
    spec = spec.aimed_at(platform)
    command = TeamCommand(spec, file, lambda: platform.stored_secrets(profile))
    with _reporting_if_not_run(command, file), contextlib.ExitStack() as signal_handlers:
        _prepare(world, spec)
        change = _StepCommand(world, command, show, signal_handlers)
        result = measure_change(world, change, parse_duration(profile.watch.settle_timeout))
    if change.was_signalled:
        interrupts.raise_keyboard_interrupt(signal.SIGINT, None)
    injector(world).has_injected = True  # so that later steps have something to judge
    if doubt := result.failure or result.unsettled or _find_pause_in_traffic(world):
        world.contradiction = doubt  # the Then steps can still fail, but the scenario cannot pass


def _skip_if_writing_to_a_pod_ip(world: World) -> None:
    """Raise Skipped if a command could replace a pod that the traffic reaches only by its IP address."""
    for traffic in world.all_traffic:
        store = traffic.members if isinstance(traffic, Writers) else None
        if store and isinstance(store.entry, StoreSection) and store.entry.is_reached_by_pod_ip:
            raise Skipped(f'the store "{store.name}" cannot be measured during a command: {NO_SERVICE_REASON}')


def _find_pause_in_traffic(world: World) -> Explanation | None:
    for traffic in world.all_traffic:
        if not traffic.running_probes.stopped and (pause := find_long_pause(traffic.run.read())):
            return pause
    return None


def _record_file_for(world: World, spec: CommandSpec, scenario_id: str) -> Path:
    """Return the same file for every website, store, profile and attempt with which this step runs this command."""
    earlier = world.things.find(ChangeResult)
    arguments = CommandMasker(spec.arguments, spec.environment, list).masked_arguments()
    identity = repr((scenario_id, earlier.number if earlier else 0, arguments))
    return record_file(results_dir(), hashlib.sha256(identity.encode()).hexdigest()[:16])


def _claim(world: World, file: Path, name: str) -> None:
    """Create the command's record. Skip the scenario if it exists, because the command has then been run."""
    is_first_attempt = world.suite.once.first(f"{file} {world.subject}")
    file.parent.mkdir(parents=True, exist_ok=True)
    try:
        file.touch(exist_ok=False)
    except FileExistsError:
        reason = f'the command "{name}" has already run for this scenario, and only a new run repeats it'
        if is_first_attempt:
            raise Skipped(reason) from None
        raise Unknown(reason) from None  # a skipped retry would hide the failure before it


@contextlib.contextmanager
def _reporting_if_not_run(command: TeamCommand, file: Path) -> Iterator[None]:
    """If the block ends before the command has started, say so in its error, and let a later attempt run it."""
    try:
        yield
    except ExplainedError as error:
        already_says_not_run = isinstance(error, Refusal) and error.exit_code == ExitCode.COMMAND_NOT_RUN
        if command.record.outcome == "not run" and not already_says_not_run:
            explanation = error.explanation
            headline = f"{explanation.headline.removesuffix('.')}. {command.record}"
            error.explanation = replace(explanation, headline=headline)
        raise
    finally:
        if command.record.outcome == "not run":
            file.unlink()


def _prepare(world: World, spec: CommandSpec) -> None:
    """Make the checks that precede a fault: the label, the Lease, the platform's health and the stop conditions."""
    if reason := spec.why_not_runnable():
        raise Refusal(reason, "", ExitCode.USAGE)
    for injection in injector(world).active_injections:
        if not all(isinstance(remedy, ByItself) for remedy in injection.remedies):
            problem = f"holdfast has yet to revert its fault at {injection.fault.target}, which could undo your change."
            raise Refusal(problem, "Run the command before that fault.", ExitCode.USAGE)
    if world.find_traffic() and not world.things.find(ChangeResult):
        warm_up(world)
    world.suite.stop.check_before_fault(TeamChange(spec.name))


class _StepCommand:
    """A command that the scenario's own process runs. Whatever stops the run, it waits for the command to end."""

    def __init__(self, world: World, command: TeamCommand, show: Show, signal_handlers: contextlib.ExitStack) -> None:
        self.title = f'the command "{command.spec.name}"'
        self.was_signalled = False
        self._world = world
        self._command = command
        self._show = show
        self._signal_handlers = signal_handlers

    def begin(self) -> None:
        self._world.suite.check_lease()
        self._signal_handlers.enter_context(interrupts.handle_signals(self._on_signal))
        self._command.start(self._show, self._show)

    def await_end(self) -> None:
        while not self._command.ended.wait(POLL_INTERVAL_S):
            try:
                self._world.suite.check_lease()
            except Refusal:
                self._show(f"The run was stopped. holdfast ends its traffic, and waits for {self.title}.\n")
                for traffic in self._world.all_traffic:
                    with contextlib.suppress(ObserverError, Unknown):
                        traffic.run.stop(0.0)
                self._command.ended.wait()
                raise

    def is_interrupted(self) -> bool:
        self._world.suite.check_lease()
        return self.was_signalled

    def transcript(self) -> str:
        return self._command.transcript()

    def _on_signal(self, number: int, frame: FrameType | None) -> None:
        """Pass the first interrupt on as Ctrl-C. After a second one, or the caller's death, leave the command alone."""
        if self.was_signalled or interrupts.has_caller_died() or not self._command.is_running:
            interrupts.raise_keyboard_interrupt(number, frame)
        self.was_signalled = True
        self._command.pass_on(signal.SIGINT)
