"""The commands of one client, as one scenario runs them outside the traffic's schedule."""

from __future__ import annotations

import itertools
import os
import secrets
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.paths import workspace_dir
from holdfast.facts.command_secrets import secrets_in_arguments, secrets_in_environment
from holdfast.facts.redaction import redact
from holdfast.observer.commands.launcher import CannotRun, CommandResult, Launcher
from holdfast.profiles.clients import Client

_TRIAL_TIMEOUT_S = 30.0  # unless the profile sets one; a first run may have to fill caches
_MOST_AT_ONCE = 2  # about what the traffic has shown that this machine and the service can take


class ClientCommands:
    """Runs a client's commands on this machine, with ids that begin with `prefix`. Call `close` at the end."""

    def __init__(self, name: str, client: Client, environment: dict[str, str], stored_secrets: Sequence[str]) -> None:
        self.client = client
        self.title = f'the client "{name}"'
        self.prefix = f"hf{secrets.token_hex(4)}"
        self.timeout_s = client.timeout_s or _TRIAL_TIMEOUT_S
        self.written: dict[str, bool] = {}  # the id of each run outside the traffic -> whether it succeeded
        self._numbers = itertools.count()
        masked = {*stored_secrets, *secrets_in_environment(environment)}
        for command in client.commands:
            masked |= secrets_in_arguments(command)
        folder = os.fspath(workspace_dir())
        self.launcher_settings: dict[str, Any] = {"folder": folder, "environment": environment, "masked": [*masked]}
        self._launcher = Launcher(**self.launcher_settings)

    def new_id(self) -> str:
        """Return an id that the traffic never uses. It has the same length, so that no id contains another."""
        return f"{self.prefix}t{next(self._numbers):05d}"

    def write(self) -> tuple[str, CommandResult]:
        """Run the client with a new id, and return both. Raises Unknown if it cannot start."""
        record_id = self.new_id()
        self.written[record_id] = False
        try:
            result = self.run(self.client.run, record_id)
        except Unknown:
            del self.written[record_id]
            raise
        self.written[record_id] = result.ok
        return record_id, result

    def run(self, command: Sequence[str], record_id: str) -> CommandResult:
        """Run one of the client's commands. Raises Unknown if it cannot start."""
        try:
            result = self._launcher.run(command, record_id, self.timeout_s)
        except CannotRun as error:
            remedy = (
                "Install the program, or correct the command in the profile. No shell is used, so give each "
                "argument separately. A script must be executable, and begin with a #! line."
            )
            raise Unknown(Explanation(f"A command of {self.title} cannot run: {error}.", remedies=[remedy])) from None
        return replace(result, error=redact(result.error))

    @property
    def batch_size(self) -> int:
        """How many ids to pass to `run_each` at a time."""
        return 2 * min(self.client.at_once, _MOST_AT_ONCE)

    def run_each(self, command: Sequence[str], record_ids: Sequence[str]) -> list[CommandResult]:
        """Run a command for each of these ids, a few at once. Raises Unknown if it cannot start."""
        pool = ThreadPoolExecutor(min(self.client.at_once, _MOST_AT_ONCE))
        try:
            return list(pool.map(lambda record_id: self.run(command, record_id), record_ids))
        finally:
            pool.shutdown(wait=False, cancel_futures=True)  # Ctrl-C must not wait for the rest

    def close(self) -> None:
        """Kill whatever these commands have left running."""
        self._launcher.close()
