"""Checks the command line of `holdfast watch`, runs its scenarios, and prints whether to release."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, field
from pathlib import Path
from types import FrameType

from holdfast.base import interrupts
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import workspace_dir
from holdfast.base.progress import ProgressReporter
from holdfast.base.terminal import HEARTBEAT
from holdfast.commands.test import run
from holdfast.commands.watch import plan, url
from holdfast.commands.watch.coordinator import ADDRESS_VARIABLE, Coordinator
from holdfast.facts import folders
from holdfast.facts.commands import CommandRecord, record_file
from holdfast.facts.existing_data import compared_data_of
from holdfast.platforms.base import Platform
from holdfast.profiles import Profile, load_profile, profile_names
from holdfast.profiles.watch import WatchLimits, parse_duration
from holdfast.report import run_record
from holdfast.report.model import read_run
from holdfast.report.release import Answer, decide_release
from holdfast.report.verdict import read_raw_results
from holdfast.report.watch_figures import read_change_summary, watch_figures
from holdfast.runner.conclusion import read_run_verdict
from holdfast.runner.platform_choice import choose_platform
from holdfast.stores.common.external.command import program_name
from holdfast.watch.command import CommandSpec, TeamCommand

_USAGE = "Use `-- COMMAND` or `--command NAME`, or `--for 20m` with or without one of them."
_POLL_INTERVAL_S = 0.25


@dataclass(frozen=True, slots=True)
class WatchRequest:
    """The command line of a watch, and the caller's environment."""

    arguments: Sequence[str] = field(default=(), repr=False)
    url: str = field(default="", repr=False)
    command_name: str = ""
    period: str = ""
    limits: Mapping[str, str] = field(default_factory=dict)  # by their keys in the profile
    environment: Mapping[str, str] = field(default_factory=dict, repr=False)
    notify: str = field(default="", repr=False)
    junit: bool = False
    render: bool = True
    dry_run: bool = False
    in_cluster: bool = False


class Watch:
    """One call of `holdfast watch`."""

    def __init__(self, request: WatchRequest) -> None:
        self._request = request
        self._say: Callable[[str], object] = ProgressReporter().say
        self._profiles: Mapping[str, Profile] = {}
        self._limits: dict[str, WatchLimits] = {}
        self._spec: CommandSpec | None = None
        self._command: TeamCommand | None = None
        self._results: Path | None = None

    @property
    def record(self) -> CommandRecord | None:
        """What has become of the command so far, or None for a watch without one."""
        if self._command:
            return self._command.record
        request = self._request
        name = program_name(request.arguments) if request.arguments else request.command_name
        return CommandRecord(name, "not run") if name else None

    def run(self) -> int:
        """Measure the change, build the report, and return the exit code."""
        with url.selected_as_profile(self._request.url) if self._request.url else nullcontext():
            return self._run()

    def _run(self) -> int:
        if self._request.dry_run:
            self._print_plan(self._plan())
            return ExitCode.OK
        with run_record.recording(folders.run_dir_from_environment()) as record:
            record.writes_html = self._request.render
            record.headline_without_results = Answer.COULD_NOT_TELL
            planned = self._plan()
            with run_record.watch_project_dir() as project_dir:
                return self._measure(plan.write_features(project_dir, planned, self._limits))

    def _measure(self, features: Sequence[Path]) -> int:
        request = self._request
        # These tags replace any that the team's configuration selects.
        arguments = [*map(str, features), "--tags=not @wip", "--no-summary", *(["--junit"] if request.junit else [])]
        try:
            code = run.test(
                arguments,
                nodes=None,
                jobs=len(features),
                seed=None,
                notify=request.notify,
                failed=False,
                in_cluster=False,
                render=request.render,
                run_behave=self._run_scenarios,
            )
        except Refusal, OSError, KeyboardInterrupt:  # the caller prints it
            self._print_without_result()
            raise
        self._print_result()
        return code

    def _plan(self) -> dict[str, plan.WatchedScenario]:
        """Read the profiles, and return the scenarios to run. Raise Refusal for a mistake."""
        request = self._request
        command_count = bool(request.arguments) + bool(request.command_name)
        if command_count > 1 or not (command_count or request.period):
            raise Refusal("A watch needs one command or a period.", _USAGE, ExitCode.USAGE)
        if request.in_cluster:
            problem = "A watch cannot run as a Job, which has neither your programs nor your files."
            raise Refusal(problem, "Leave out --in-cluster: the traffic comes from the cluster anyway.", ExitCode.USAGE)
        self._profiles = {name: load_profile(name) for name in profile_names()}
        if not self._profiles:
            raise Refusal(
                "A watch needs a URL or a profile.", "Pass --url or --profile, or run `holdfast init`.", ExitCode.USAGE
            )
        for name, profile in self._profiles.items():
            self._limits[name] = profile.watch.model_copy(update=request.limits).with_defaults()
            plan.require_writable_stores(profile)
            if not plan.plan_traffic({name: profile}):
                remedy = " ".join(["Add a website, a store or a client.", *plan.describe_omissions(profile)])
                raise Refusal(f"The profile {name} has no traffic to measure.", remedy, ExitCode.USAGE)
        self._spec = _command_spec(request, self._profiles)
        if self._spec and (reason := self._spec.why_not_runnable()):
            raise Refusal(reason, "", ExitCode.USAGE)
        return plan.plan_scenarios(self._profiles)

    def _print_plan(self, planned: Mapping[str, plan.WatchedScenario]) -> None:
        self._say("This is a dry run, so nothing is contacted. A watch would run these scenarios at the same time:")
        for scenario in planned.values():
            self._say(f"\n# {scenario}\n{plan.feature_text(scenario, self._limits[scenario.target.profile])}".rstrip())
        self._say("")
        for profile in self._profiles.values():
            for omission in plan.describe_omissions(profile):
                self._say(omission)

    def _run_scenarios(self, arguments: Sequence[str], environment: dict[str, str]) -> int:
        """Run behave, and the command when its scenarios are ready. Return the exit code of the watch."""
        run_dir = Path(environment[folders.RUN_DIR_VARIABLE])
        folders.watch_marker_file(run_dir).touch()
        self._results = run_dir / "results"
        platform = choose_platform().connect()
        if self._spec:
            file = record_file(self._results, "watch")
            spec = self._spec.aimed_at(platform)
            self._command = TeamCommand(spec, file, self._secret_reader(platform))
            self._command.record.save(file)
        seconds = parse_duration(self._request.period or "0s")
        traffic_count = len(plan.plan_traffic(self._profiles))
        data_count = len(plan.plan_scenarios(self._profiles)) - traffic_count
        coordinator = Coordinator(self._command, seconds, self._limits, traffic_count, self._say, data_count)
        with coordinator.serving() as address, HEARTBEAT.muted():
            # A console that redraws itself would erase the command's output and prompts.
            behave = run.start_behave(arguments, {**environment, ADDRESS_VARIABLE: address, "TERM": "dumb"})
            # This process outlasts the scenarios if the command does, so it has a heartbeat of its own.
            with platform.announcing_watch(environment["HOLDFAST_RUN"]):
                code = await_scenarios(behave, coordinator, self._say)
        if coordinator.was_interrupted:
            folders.mark_watch_interrupted(run_dir)
        return exit_code(code, self.record, interrupted=coordinator.was_interrupted)

    def _secret_reader(self, platform: Platform) -> Callable[[], Iterator[str]]:
        def read() -> Iterator[str]:
            yield from url.query_secrets()
            for profile in self._profiles.values():
                yield from platform.stored_secrets(profile)

        return read

    def _print_result(self) -> None:
        """Print whether to release, and why. The figures of each scenario and the changes follow."""
        if self._results is None or not folders.has_results(self._results.parent):
            self._print_without_result()
            return
        report = read_run(self._results, read_run_verdict(self._results))
        if decision := decide_release(report):
            self._say(f"\n{decision.answer}. {decision.reason}\n{decision.cause}".rstrip())
        for title, figures in watch_figures(report).items():
            self._say(f"\n{title}")
            for name, figure in figures.items():
                if figure:
                    self._say(f"  {name:<17}{figure}")
        for result in read_raw_results(self._results):
            if compared := compared_data_of(result, self._results):
                self._say("\n  ".join(["\nExisting data", *map(str, compared)]))
        changes = [line for line in read_change_summary(self._results) if line not in report.caveats]
        self._say("\n".join(["", *changes]))

    def _print_without_result(self) -> None:
        has_failed = self.record is not None and self.record.outcome == "failed"
        self._say(f"\n{Answer.DO_NOT_PROMOTE if has_failed else Answer.COULD_NOT_TELL}. The watch could not finish.")


def _command_spec(request: WatchRequest, profiles: Mapping[str, Profile]) -> CommandSpec | None:
    """Return the command to run, or None for a period. A profile's command runs in the workspace."""
    if request.arguments:
        name = program_name(request.arguments)
        return CommandSpec(name, request.arguments, Path.cwd(), request.environment, inherits_input=True)
    name = request.command_name
    if not name:
        return None
    definitions = {tuple(profile.commands[name]) for profile in profiles.values() if name in profile.commands}
    if not definitions:
        remedy = f"Add `commands: {{{name}: [PROGRAM, ARGUMENT, ...]}}`, or give the command after `--`."
        raise Refusal(f'The profile has no command "{name}".', remedy, ExitCode.USAGE)
    if len(definitions) > 1:
        remedy = "A watch runs one command: give it after `--`."
        raise Refusal(f'The profiles define the command "{name}" differently.', remedy, ExitCode.USAGE)
    return CommandSpec(name, definitions.pop(), workspace_dir(), request.environment, inherits_input=True)


def await_scenarios(behave: interrupts.Child, coordinator: Coordinator, say: Callable[[str], object]) -> int:
    """Wait for behave, and for the command if that lasts longer. Return behave's exit code."""
    is_aborted = False

    def on_signal(number: int, _frame: FrameType | None) -> None:
        nonlocal is_aborted
        if coordinator.interrupt(number):
            say("Interrupted. The verdict follows once the change has ended. Press Ctrl-C again to exit without one.")
        else:
            is_aborted = True
            behave.terminate()

    with interrupts.handle_signals(on_signal):
        code = behave.wait()
        command = coordinator.command
        if command and command.record.outcome != "not run":
            if command.is_running and not is_aborted:
                say("The measurement has ended early. The command is still running, and holdfast waits for it.")
            while not (is_aborted or command.ended.wait(_POLL_INTERVAL_S)):
                pass
    return code


def exit_code(behave_code: int, command: CommandRecord | None, *, interrupted: bool) -> int:
    """Return the exit code of a watch. Once the command has run, it is never that of a refusal."""
    if interrupted:
        return ExitCode.INTERRUPTED
    if command is None:
        return ExitCode.PROMISE_BROKEN if behave_code == ExitCode.COMMAND_NOT_RUN else behave_code
    if command.outcome == "not run":
        is_refusal = ExitCode.USAGE <= behave_code < ExitCode.UNSAFE_TARGET
        return behave_code if is_refusal else ExitCode.COMMAND_NOT_RUN
    if command.outcome != "succeeded":
        return ExitCode.COMMAND_FAILED
    return behave_code if behave_code in (ExitCode.OK, ExitCode.UNREAD) else ExitCode.PROMISE_BROKEN
