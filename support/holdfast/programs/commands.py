"""Runs programs on the host; a failure carries the end of the program's output."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path

# Lines of a failed program's output that are shown: enough for a cause, short enough to read.
OUTPUT_TAIL_LINES = 6
_DEFAULT_TIMEOUT_S = 3600.0  # seconds for a build or a download: ten times what the slowest takes on two cores


class CommandFailed(Exception):
    """A program failed. The error carries the command, its exit code and its output."""

    def __init__(self, command: Sequence[str], code: int, output: str) -> None:
        self.command = list(command)
        self.code = code
        self.output = output
        tail = " | ".join(dict.fromkeys(line.strip() for line in output.strip().splitlines()[-OUTPUT_TAIL_LINES:]))
        super().__init__(f"`{' '.join(self.command[:4])}` failed with exit code {code}: {tail or 'no output'}")


def run(
    command: Sequence[str | Path],
    *,
    env: Mapping[str, str] | None = None,
    cwd: Path | None = None,
    stdin: bytes | None = None,
    within: float | None = None,
    check: bool = True,
) -> subprocess.CompletedProcess[str]:
    """Run a program, wait for it, and return its exit code, stdout and stderr.

    `within` is the timeout in seconds (default: one hour). Raises CommandFailed if the program is missing or is killed
    at the timeout, and, with `check`, if its exit code is not 0.
    """
    argv = [str(word) for word in command]
    try:
        process = subprocess.run(
            argv,
            env={**os.environ, **(env or {})},
            cwd=cwd,
            input=stdin,
            stdin=subprocess.DEVNULL if stdin is None else None,
            capture_output=True,
            timeout=within or _DEFAULT_TIMEOUT_S,
            check=False,
        )
    except FileNotFoundError as missing:
        raise CommandFailed(argv, 127, f"the program {argv[0]} is not installed") from missing  # as in shells
    except subprocess.TimeoutExpired as error:
        raise CommandFailed(argv, 124, f"timed out after {error.timeout:g} s") from error  # as in timeout(1)
    result = subprocess.CompletedProcess(
        argv, process.returncode, process.stdout.decode(errors="replace"), process.stderr.decode(errors="replace")
    )
    if check and result.returncode != 0:
        raise CommandFailed(argv, result.returncode, result.stderr or result.stdout)
    return result
