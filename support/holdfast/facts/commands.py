"""What became of the team's own commands. This is stored beside the results, because it is not part of a verdict."""

from __future__ import annotations

import json
import shlex
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Literal

from holdfast.base.files import write_atomically
from holdfast.base.terminal import format_elapsed

Outcome = Literal["succeeded", "failed", "not run", "still running"]
RECORD_PREFIX = "run.command-"


@dataclass(frozen=True, slots=True)
class CommandRecord:
    """One command and its outcome, without secrets. The field names are those of results.json."""

    name: str  # its key in the profile, or else the program
    outcome: Outcome
    arguments: Sequence[str] = ()  # empty until it has ended: masking them needs the Secrets that it creates
    exit_code: int | None = None  # negative for a signal
    seconds: float | None = None

    @property
    def command_line(self) -> str:
        """The arguments as one would type them."""
        return shlex.join(self.arguments)

    def __str__(self) -> str:
        command = f'The command "{self.name}"'
        if self.outcome == "not run":
            return f"{command} was NOT run."
        if self.exit_code is None:
            return f"{command} was still running when holdfast ended. holdfast has not stopped it."
        if self.exit_code < 0:
            ending = f"FAILED: signal {-self.exit_code} ended it"
        elif self.exit_code:
            ending = f"FAILED with exit code {self.exit_code}"
        else:
            ending = "succeeded"
        return f"{command} {ending} after {format_elapsed(self.seconds or 0)}. holdfast cannot revert what it did."

    def save(self, file: Path) -> None:
        """Write the record to a file that `record_file` has named."""
        write_atomically(file, json.dumps(asdict(self)))


def record_file(results: Path, key: str) -> Path:
    """Return the file for the record of one command of a run."""
    return results / f"{RECORD_PREFIX}{key}"


def read_commands(results: Path) -> list[CommandRecord]:
    """Return the records of a run's commands, the oldest first."""
    files = sorted(results.glob(f"{RECORD_PREFIX}*"), key=lambda file: file.stat().st_mtime)
    texts = [file.read_text(encoding="utf-8") for file in files]
    return [CommandRecord(**json.loads(text)) for text in texts if text]


def has_failed_command(results: Path) -> bool:
    """Return whether a command of the run has failed."""
    return any(command.outcome == "failed" for command in read_commands(results))
