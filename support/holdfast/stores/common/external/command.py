"""Runs the profile's `fail_over` on this machine, without a shell, and masks the secrets in its output."""

from __future__ import annotations

import contextlib
import os
import re
import signal
import subprocess
import threading
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from holdfast.base.explanation import Explanation
from holdfast.facts.redaction import MASK, SHORTEST_SECRET, encoded_forms, redact, replace_control_characters
from holdfast.faults.proof import FaultFailed

_OUTPUT_TAIL_BYTES = 32 * 1024
_GRACE_S = 2.0  # between SIGTERM and SIGKILL
# Leads the command's process group, and kills the group when its input closes. That happens even if holdfast is killed.
_WATCHDOG = ("sh", "-c", "trap '' TERM; echo; read _; kill -KILL 0")

_SECRET_NAME = re.compile("pass|pwd|pw$|secret|token|key|cred|auth|sig", re.IGNORECASE)
_PLAIN_NAME = re.compile("PATH|HOME|(OLD)?PWD|SHELL|TERM|LANG|LC_.*|USER|LOGNAME|TMPDIR|VIRTUAL_ENV|_")
_SHORTEST_VALUE = 8  # unless its name suggests a secret, a shorter variable is a plain word such as "false"
_OPTION = re.compile(r"--[a-z][a-z-]*|-\w")
# The parts of a value that a program may print alone: name=value, user:password, -pvalue, 'words'.
_PARTS = re.compile(r"""=([^\s&;'"]+)|:([^\s:/@]+)(?:@|$)|^-\w(\S+)|'([^']+)'|"([^"]+)"|(?:Bearer|Basic) (\S+)""")
_QUERY = re.compile(r"""(\bhttps?://[^\s?"']+\?)[^\s"']+""")


def program_name(argv: Sequence[str]) -> str:
    """Return the program's name. Nothing else of a command is ever shown, because any argument may be a secret."""
    if not argv[0].strip():
        return '""'
    first_word = argv[0].split()[0]
    return Path(first_word.partition("=")[0]).name


def without_secrets(text: str, argv: Sequence[str], environment: Mapping[str, str]) -> str:
    """Mask the command's arguments and environment variables in its output, because any of them may be a secret."""
    placeholders: dict[str, str] = {}
    for placeholder, value in _possible_secrets(argv, environment).items():
        for spelling in _spellings_of_parts(value):
            if spelling in text:
                placeholders[spelling] = placeholder
    if placeholders:
        longest_first = sorted(placeholders, key=len, reverse=True)
        pattern = "|".join(re.escape(spelling) for spelling in longest_first)
        text = re.sub(pattern, lambda match: placeholders[match[0]], text)
    text = _QUERY.sub(rf"\g<1>{MASK}", text)
    return replace_control_characters(redact(text))


def _possible_secrets(argv: Sequence[str], environment: Mapping[str, str]) -> dict[str, str]:
    """Return the values to mask, by the placeholder that replaces each."""
    values = {}
    for name, value in environment.items():
        if _PLAIN_NAME.fullmatch(name):
            continue
        if len(value) >= _SHORTEST_VALUE or _SECRET_NAME.search(name):
            values[f"${name}"] = value
    for position, argument in enumerate(argv[1:], start=1):
        if not _OPTION.fullmatch(argument):
            values[f"<argument {position}>"] = argument
    return values


def _spellings_of_parts(value: str) -> Iterator[str]:
    """Yield every form in which a program might print the value or a part of it."""
    parts = [value]
    for groups in _PARTS.findall(value):
        parts.extend(groups)
    for part in parts:
        if len(part) >= SHORTEST_SECRET:
            yield from encoded_forms(part)


class FailoverCommand:
    """A running command, in its own process group and without input. Raises FaultFailed if it cannot be started."""

    def __init__(self, argv: Sequence[str], folder: Path) -> None:
        self._argv = argv
        self._environment = dict(os.environ)
        self._output = b""
        self._truncated = False
        self._watchdog = subprocess.Popen(_WATCHDOG, stdin=subprocess.PIPE, stdout=subprocess.PIPE, process_group=0)
        assert self._watchdog.stdout
        self._watchdog.stdout.readline()  # from now on the watchdog survives a SIGTERM to the group
        try:
            self._process = subprocess.Popen(
                argv,
                cwd=folder,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                process_group=self._watchdog.pid,
            )
        except (OSError, ValueError) as error:
            self._stop_watchdog()
            reason = error.strerror if isinstance(error, OSError) else error
            headline = f"the command `fail_over` ({program_name(argv)}) could not be started: {reason}"
            remedy = "Install it where holdfast runs, and give each argument as a list item, because no shell is used."
            raise FaultFailed(Explanation(headline, remedies=[remedy])) from None
        self._reader = threading.Thread(target=self._collect_output, name="fail-over", daemon=True)
        self._reader.start()

    @property
    def exit_code(self) -> int | None:
        """The exit code, or None while the command runs."""
        return self._process.poll()

    def end(self) -> None:
        """Kill the command and its child processes if it is still running. Calling this again is harmless.

        If the command has already exited, any children that it left behind keep running.
        """
        if self.exit_code is None:
            os.killpg(self._watchdog.pid, signal.SIGTERM)
            with contextlib.suppress(subprocess.TimeoutExpired):
                self._process.wait(_GRACE_S)
            os.killpg(self._watchdog.pid, signal.SIGKILL)
            self._process.kill()  # it may have left the group
            self._process.wait()
        self._stop_watchdog()
        self._reader.join(_GRACE_S)

    def output(self) -> str:
        """Return the end of the command's output, with secrets masked."""
        text = self._output.decode("utf-8", "replace")
        if self._truncated:  # drop the partial first line, because half a secret would not be recognised
            text = text.partition("\n")[2]
        return without_secrets(text, self._argv, self._environment).strip()

    def _collect_output(self) -> None:
        """Read the command's output until it closes, and keep only the last part."""
        assert self._process.stdout
        with self._process.stdout as pipe:
            while chunk := os.read(pipe.fileno(), _OUTPUT_TAIL_BYTES):
                self._truncated |= len(self._output) + len(chunk) > _OUTPUT_TAIL_BYTES
                self._output = (self._output + chunk)[-_OUTPUT_TAIL_BYTES:]

    def _stop_watchdog(self) -> None:
        """Stop the helper process that would kill the command if holdfast died."""
        self._watchdog.kill()
        with self._watchdog:  # leaving the block closes its pipes and waits for it
            pass
