"""Runs the profile's `fail_over` on this machine, without a shell, and tells its output without its secrets."""

from __future__ import annotations

import contextlib
import os
import re
import signal
import subprocess
import threading
from collections.abc import Mapping, Sequence
from pathlib import Path

from holdfast.faults.proof import FaultFailed
from holdfast.report.redaction import MASK, SHORTEST_SECRET, readable, redact, spellings

_KEPT = 32 * 1024  # bytes at the end of its output
_GRACE_S = 2.0  # between SIGTERM and SIGKILL
# Leads the command's process group, and kills that when its input ends: so also when the run itself is killed.
_KEEPER = ("sh", "-c", "trap '' TERM; echo; read _; kill -KILL 0")

_SECRET_NAME = re.compile("pass|pwd|pw$|secret|token|key|cred|auth|sig", re.IGNORECASE)
_PLAIN_NAME = re.compile("PATH|HOME|(OLD)?PWD|SHELL|TERM|LANG|LC_.*|USER|LOGNAME|TMPDIR|VIRTUAL_ENV|_")
_SHORTEST_VALUE = 8  # of a variable whose name tells no secret: shorter ones are words such as "false"
_OPTION = re.compile(r"--[a-z][a-z-]*|-\w")
# What an argument or a variable may hold, and a program may print alone: name=value, user:password, -pvalue, 'words'.
_PARTS = re.compile(r"""=([^\s&;'"]+)|:([^\s:/@]+)(?:@|$)|^-\w(\S+)|'([^']+)'|"([^"]+)"|(?:Bearer|Basic) (\S+)""")
_QUERY = re.compile(r"""(\bhttps?://[^\s?"']+\?)[^\s"']+""")


def program_of(words: Sequence[str]) -> str:
    """All that is ever shown of a command: any argument may be a secret."""
    return Path(words[0].split()[0].partition("=")[0]).name if words[0].strip() else '""'


def without_secrets(text: str, words: Sequence[str], environment: Mapping[str, str]) -> str:
    """With the name of each argument and variable in the place of its value: nobody can tell which are secrets."""
    values = {
        f"${name}": value
        for name, value in environment.items()
        if not _PLAIN_NAME.fullmatch(name) and (len(value) >= _SHORTEST_VALUE or _SECRET_NAME.search(name))
    }
    values |= {f"<argument {n}>": word for n, word in enumerate(words) if n and not _OPTION.fullmatch(word)}
    names = {
        form: name
        for name, value in values.items()
        for part in (value, *(one for found in _PARTS.findall(value) for one in found))
        for form in spellings(part)
        if len(part) >= SHORTEST_SECRET and form in text
    }
    if names:
        longest_first = "|".join(map(re.escape, sorted(names, key=len, reverse=True)))
        text = re.sub(longest_first, lambda found: names[found[0]], text)
    return readable(redact(_QUERY.sub(rf"\g<1>{MASK}", text)))


class Command:
    """One run of it, in a process group of its own and with no input. Raises FaultFailed when it cannot be started."""

    def __init__(self, words: Sequence[str], folder: Path) -> None:
        self._words, self._environment = words, dict(os.environ)
        self._output, self._cut = b"", False
        self._keeper = subprocess.Popen(_KEEPER, stdin=subprocess.PIPE, stdout=subprocess.PIPE, process_group=0)
        assert self._keeper.stdout
        self._keeper.stdout.readline()  # from now on it outlives a SIGTERM to the group
        try:
            self._process = subprocess.Popen(
                words,
                cwd=folder,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                process_group=self._keeper.pid,
            )
        except (OSError, ValueError) as error:
            self._dismiss_keeper()
            why = error.strerror if isinstance(error, OSError) else error
            raise FaultFailed(
                f"the command `fail_over` ({program_of(words)}) could not be started: {why}\n"
                "Remedy:    Install it where holdfast runs, and give each argument as a list item: no shell reads it."
            ) from None
        self._reader = threading.Thread(target=self._read, name="fail-over", daemon=True)
        self._reader.start()

    @property
    def code(self) -> int | None:
        """Its exit code; None while it runs."""
        return self._process.poll()

    def end(self) -> None:
        """Kills it and its children if it still runs. What a finished one has left running is its own. Idempotent."""
        if self.code is None:
            os.killpg(self._keeper.pid, signal.SIGTERM)
            with contextlib.suppress(subprocess.TimeoutExpired):
                self._process.wait(_GRACE_S)
            os.killpg(self._keeper.pid, signal.SIGKILL)
            self._process.kill()  # it may have left the group
            self._process.wait()
        self._dismiss_keeper()
        self._reader.join(_GRACE_S)

    def output(self) -> str:
        """The end of what it has printed."""
        text = self._output.decode("utf-8", "replace")
        whole_lines = text.partition("\n")[2] if self._cut else text  # half a secret would not be recognised
        return without_secrets(whole_lines, self._words, self._environment).strip()

    def _read(self) -> None:
        assert self._process.stdout
        with self._process.stdout as pipe:
            while chunk := os.read(pipe.fileno(), _KEPT):
                self._cut |= len(self._output) + len(chunk) > _KEPT
                self._output = (self._output + chunk)[-_KEPT:]

    def _dismiss_keeper(self) -> None:
        self._keeper.kill()
        with self._keeper:  # which closes its pipes, and waits
            pass
