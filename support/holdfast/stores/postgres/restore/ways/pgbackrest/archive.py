"""Lists a repository of pgBackRest: its newest finished backup, and the WAL that a restore of it can use."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field

from holdfast.base.errors import Unknown
from holdfast.kube import Json

_FOLDER = re.compile(r"[0-9A-F]{16}")
_HISTORY = re.compile(r"[0-9A-F]{8}\.history")
_SEGMENT = re.compile(r"([0-9A-F]{24})-[0-9a-f]{40}(\.\w+)?")  # not .partial or .backup
_UNREADABLE = 99  # the status "other" of `info`
_OPEN_FOLDERS = 2  # the newest ones, which are listed each time


class Unreadable(Unknown):
    """pgBackRest runs, and cannot read the repository."""


@dataclass(frozen=True, slots=True)
class Held:
    """What a repository holds at one moment."""

    backup: str  # its label
    size: int  # of its database, in bytes
    start: str  # the first and the last segment that it needs to be consistent
    stop: str
    segments: Sequence[str]  # sorted, from `start` on
    histories: Sequence[str]

    def first_gap(self, segment_size: int) -> str:
        """The first segment that is missing before the newest one, or among the backup's own; empty if none is."""
        per_folder = 2**32 // segment_size

        def number(name: str) -> int:
            return int(name[8:16], 16) * per_folder + int(name[16:], 16)

        timelines = {number(name): name[:8] for name in self.segments}
        for one in range(number(self.start), max([number(self.stop), *timelines]) + 1):
            if one not in timelines:
                return f"{timelines.get(one - 1, self.start[:8])}{one // per_folder:08X}{one % per_folder:08X}"
        return ""

    def as_lines(self) -> str:
        """For `restore.sh`: each history file, and each run of segments as its folder, its first and its last."""
        runs: list[tuple[str, int, int]] = []
        for folder, last in ((name[:16], int(name[16:], 16)) for name in self.segments):
            goes_on = runs and (runs[-1][0], runs[-1][2]) == (folder, last - 1)
            runs.append((folder, runs.pop()[1] if goes_on else last, last))
        return "".join(f"{line}\n" for line in (*self.histories, *(" ".join(map(str, run)) for run in runs)))


@dataclass
class Repository:
    """`ask` runs pgBackRest with these words, for this stanza and repository, and returns what it prints."""

    stanza: str
    ask: Callable[..., str]
    _listed: dict[str, list[str]] = field(default_factory=dict)

    def held(self) -> Held | str:
        """What it holds now, or why there is nothing to restore. Raises Unknown.

        The first answer is the moment: WAL that arrives while the rest is listed is left out.
        """
        told = self._info()
        if told["status"]["code"] == _UNREADABLE:
            errors = [one["status"]["message"] for one in told.get("repo", [])] or [told["status"]["message"]]
            raise Unreadable(f"pgBackRest cannot read its repository: {errors[0].splitlines()[0]}")
        current = max((one["id"] for one in told["db"]), default=0)  # earlier ones were upgraded or replaced
        backups = [one for one in told["backup"] if one["database"]["id"] == current]
        if not backups:
            status = f" ({told['status']['message']})" if told["status"]["code"] else ""
            return f"the stanza {self.stanza} has no finished backup of this database{status}"
        backup = max(backups, key=lambda one: one["timestamp"]["stop"])
        archive = next(one for one in told["archive"] if one["database"]["id"] == current)
        start, stop = backup["archive"]["start"] or "", backup["archive"]["stop"] or ""
        if not start:
            return f"the backup {backup['label']} was made offline, so no WAL follows it"
        path, newest = f"archive/{self.stanza}/{archive['id']}", archive["max"] or ""
        names = self.ask("repo-ls", path).split()
        folders = sorted(one for one in filter(_FOLDER.fullmatch, names) if start[:16] <= one <= newest[:16])
        segments = sorted({one for one in self._segments(path, folders) if start <= one <= newest})
        histories = sorted(filter(_HISTORY.fullmatch, names))
        return Held(backup["label"], backup["info"]["size"], start, stop, segments, histories)

    def _info(self) -> Json:
        printed = self.ask("info", "--output=json")
        try:
            (told,) = json.loads(printed[printed.find("[{") :])  # warnings come first
        except ValueError as error:
            raise Unknown(f"`pgbackrest info` does not describe the stanza {self.stanza} in JSON") from error
        return dict(told)

    def _segments(self, path: str, folders: Sequence[str]) -> Iterator[str]:
        for folder in folders:
            if (place := f"{path}/{folder}") not in self._listed or folder in folders[-_OPEN_FOLDERS:]:
                self._listed[place] = self.ask("repo-ls", place).split()
            yield from (found[1] for found in map(_SEGMENT.fullmatch, self._listed[place]) if found)
