"""Runs a team's own command, without a shell.

Nothing here ends it, because half a deployment is worse than a whole one. If holdfast is killed meanwhile,
`holdfast status` names the command.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import socket
import subprocess
import threading
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.facts.commands import CommandRecord
from holdfast.observer import presence
from holdfast.platforms.base import Platform
from holdfast.stores.common.external.command import program_name
from holdfast.watch.masking import CommandMasker
from holdfast.watch.output import CommandOutput, Show

_GROUP_SIGNAL_S = 0.5  # `timeout` signals holdfast first, and its process group a moment later


@dataclass(frozen=True, slots=True)
class CommandSpec:
    """What to run, and where."""

    name: str
    arguments: Sequence[str] = field(repr=False)
    folder: Path
    environment: Mapping[str, str] = field(repr=False)
    inherits_input: bool = False  # standard input, the terminal, and open files such as those of `<(...)`

    def aimed_at(self, platform: Platform) -> CommandSpec:
        """Return the command with the variables that aim its tools at the platform that holdfast measures."""
        return replace(self, environment=platform.command_environment(self.environment))

    def why_not_runnable(self) -> str:
        """Return a sentence if the program is missing or not executable, and otherwise an empty string."""
        program = self.arguments[0]
        if shutil.which(self.folder / program if "/" in program else program, path=self.environment.get("PATH")):
            return ""
        return (
            f"The program {program_name(self.arguments)} was not found, or is not executable. "
            "No shell is used, so give each argument separately."
        )


class TeamCommand:
    """One execution of a command. `record` says what has become of it, and is kept up to date in `record_file`."""

    def __init__(self, spec: CommandSpec, record_file: Path, read_secrets: Callable[[], Iterable[str]]) -> None:
        self.spec = spec
        self.record = CommandRecord(spec.name, "not run")
        self.ended = threading.Event()
        self._record_file = record_file
        self._masker = CommandMasker(spec.arguments, spec.environment, read_secrets)
        self._output: CommandOutput | None = None
        self._process: subprocess.Popen[bytes] | None = None
        self._witness: _SignalWitness | None = None

    @property
    def is_running(self) -> bool:
        """Whether the command has started and not yet exited."""
        return self._process is not None and self._process.returncode is None

    def start(self, show_stdout: Show, show_stderr: Show) -> None:
        """Start the command, and pass its output to these functions. Raise Refusal if it cannot be started."""
        spec = self.spec
        # Only holdfast's own process group may read from the terminal.
        shares_terminal = spec.inherits_input and _has_terminal()
        self._masker.refresh()
        output = self._output = CommandOutput(
            self._masker,
            shows_prompts=shares_terminal and os.isatty(0),
            is_read_by_github=spec.inherits_input and spec.environment.get("GITHUB_ACTIONS") == "true",
        )
        pipes = {show: output.open_pipe(show) for show in {show_stdout, show_stderr}}
        try:
            self._process = subprocess.Popen(
                spec.arguments,
                cwd=spec.folder,
                env=spec.environment,
                stdin=None if spec.inherits_input else subprocess.DEVNULL,
                stdout=pipes[show_stdout],
                stderr=pipes[show_stderr],
                close_fds=not spec.inherits_input,
                start_new_session=not shares_terminal,
            )
        except OSError as error:
            output.close()
            problem = f"{self.record} {program_name(spec.arguments)} could not be started: {error.strerror}."
            raise Refusal(problem, "A script must begin with a #! line.", ExitCode.COMMAND_NOT_RUN) from None
        finally:
            for descriptor in pipes.values():
                os.close(descriptor)
        self._update(CommandRecord(spec.name, "still running"))
        if shares_terminal:
            self._witness = _SignalWitness()
        threading.Thread(target=self._await_exit, args=(self._process, output), name="command", daemon=True).start()

    def pass_on(self, signal_number: int) -> None:
        """Give the command a signal that holdfast has received, unless the sender has given it to both."""
        if self._process is None or not self.is_running:
            return
        with contextlib.suppress(ProcessLookupError, PermissionError):
            # It has a group of its own if there is no terminal, or if it has made one, as `timeout` does.
            if self._witness is None or os.getpgid(self._process.pid) == self._process.pid:
                os.killpg(self._process.pid, signal_number)  # as a terminal does: a script's programs get it too
            elif not self._witness.was_signalled():
                self._process.send_signal(signal_number)

    def transcript(self) -> str:
        """Return the command line and the end of its output, masked with the Secrets as they are now."""
        self._masker.refresh(force=True)
        if self.ended.is_set():
            self._update(replace(self.record, arguments=self._masker.masked_arguments()))
        output = self._output.text() if self._output else ""
        return f"$ {self.record.command_line or self.spec.name}\n{output}\n{self.record}"

    def _await_exit(self, process: subprocess.Popen[bytes], output: CommandOutput) -> None:
        started_at = SYSTEM_CLOCK.now()
        presence.name_command(f'the command "{self.spec.name}" (process {process.pid} on {socket.gethostname()})')
        exit_code = process.wait()
        seconds = round(SYSTEM_CLOCK.now() - started_at, 2)
        self._update(CommandRecord(self.spec.name, "failed" if exit_code else "succeeded", (), exit_code, seconds))
        output.close()
        presence.name_command("")
        self.ended.set()

    def _update(self, record: CommandRecord) -> None:
        self.record = record
        with contextlib.suppress(OSError):  # a full disk must not keep holdfast from waiting for the command
            record.save(self._record_file)


class _SignalWitness:
    """An idle process in holdfast's process group. It dies of a signal to the whole group, such as Ctrl-C."""

    def __init__(self) -> None:
        self._process = self._start()

    @staticmethod
    def _start() -> subprocess.Popen[bytes]:
        return subprocess.Popen(
            ["cat"], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, env={"PATH": os.defpath}
        )  # it ends with holdfast, which closes its input

    def was_signalled(self) -> bool:
        """Return whether the group has received a signal since the last call."""
        try:
            self._process.wait(_GROUP_SIGNAL_S)
        except subprocess.TimeoutExpired:
            return False
        self._process = self._start()
        return True


def _has_terminal() -> bool:
    try:
        os.close(os.open(os.ctermid(), os.O_RDONLY))
    except OSError:
        return False
    return True
