"""Lists a repository of pgBackRest: its newest finished backup, and the WAL that a restore of it can use."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field

from holdfast.plugin.discovery import Json
from holdfast.plugin.store import Unknown

_FOLDER = re.compile(r"[0-9A-F]{16}")
_HISTORY = re.compile(r"[0-9A-F]{8}\.history")
_SEGMENT = re.compile(r"([0-9A-F]{24})-[0-9a-f]{40}(\.\w+)?")  # not .partial or .backup
_UNREADABLE = 99  # the status "other" of `info`
_OPEN_FOLDERS = 2  # the newest WAL folders may still grow, so their listings are not cached


class RepositoryUnreadable(Unknown):
    """pgBackRest ran, but could not read the repository."""


@dataclass(frozen=True, slots=True)
class RepositoryContents:
    """The newest backup in a pgBackRest repository, and the WAL files that follow it."""

    backup: str  # its label
    size: int  # of its database, in bytes
    start: str  # the first and the last segment that it needs to be consistent
    stop: str
    segments: Sequence[str]  # sorted, from `start` on
    histories: Sequence[str]

    def first_gap(self, segment_size: int) -> str:
        """Return the first WAL segment that is missing between the backup's start and the newest segment, or ""."""
        per_folder = 2**32 // segment_size

        def segment_number(name: str) -> int:
            return int(name[8:16], 16) * per_folder + int(name[16:], 16)

        timelines = {segment_number(name): name[:8] for name in self.segments}
        for number in range(segment_number(self.start), max([segment_number(self.stop), *timelines]) + 1):
            if number not in timelines:
                timeline = timelines.get(number - 1, self.start[:8])
                return f"{timeline}{number // per_folder:08X}{number % per_folder:08X}"
        return ""

    def as_lines(self) -> str:
        """Return the list of WAL files that restore.sh may fetch.

        It has a line for each history file, and `<folder> <first> <last>` for each range of consecutive segments.
        """
        ranges: list[tuple[str, int, int]] = []
        for name in self.segments:
            folder, number = name[:16], int(name[16:], 16)
            if ranges and ranges[-1][0] == folder and ranges[-1][2] == number - 1:
                ranges[-1] = (folder, ranges[-1][1], number)
            else:
                ranges.append((folder, number, number))
        lines = [*self.histories, *(f"{folder} {first} {last}" for folder, first, last in ranges)]
        return "".join(f"{line}\n" for line in lines)


@dataclass
class Repository:
    """Reads the backups and WAL files of one stanza in a pgBackRest repository."""

    stanza: str
    run_pgbackrest: Callable[..., str]  # takes the arguments, and returns the output
    _listings: dict[str, list[str]] = field(default_factory=dict)

    def read_contents(self) -> RepositoryContents | str:
        """Return the newest backup and its WAL, or a message that says why nothing can be restored. Raises Unknown.

        The output of `pgbackrest info` sets the cut-off: WAL that arrives during the listing is left out.
        """
        info = self._read_info()
        if info["status"]["code"] == _UNREADABLE:
            errors = [repo["status"]["message"] for repo in info.get("repo", [])] or [info["status"]["message"]]
            raise RepositoryUnreadable(f"pgBackRest cannot read its repository: {errors[0].splitlines()[0]}")
        current = max((database["id"] for database in info["db"]), default=0)  # older ones were upgraded or replaced
        backups = [entry for entry in info["backup"] if entry["database"]["id"] == current]
        if not backups:
            status = f" ({info['status']['message']})" if info["status"]["code"] else ""
            return f"the stanza {self.stanza} has no finished backup of this database{status}"
        backup = max(backups, key=lambda entry: entry["timestamp"]["stop"])
        archive = next(entry for entry in info["archive"] if entry["database"]["id"] == current)
        start, stop = backup["archive"]["start"] or "", backup["archive"]["stop"] or ""
        if not start:
            return f"the backup {backup['label']} was made offline, so no WAL follows it"
        path, newest = f"archive/{self.stanza}/{archive['id']}", archive["max"] or ""
        names = self.run_pgbackrest("repo-ls", path).split()
        folders = sorted(name for name in filter(_FOLDER.fullmatch, names) if start[:16] <= name <= newest[:16])
        segments = sorted({name for name in self._list_segments(path, folders) if start <= name <= newest})
        histories = sorted(filter(_HISTORY.fullmatch, names))
        return RepositoryContents(backup["label"], backup["info"]["size"], start, stop, segments, histories)

    def _read_info(self) -> Json:
        """Return the stanza's entry in the output of `pgbackrest info`. Raise Unknown if it cannot be parsed."""
        output = self.run_pgbackrest("info", "--output=json")
        try:
            (info,) = json.loads(output[output.find("[{") :])  # warnings come first
        except ValueError as error:
            raise Unknown(f"`pgbackrest info` does not describe the stanza {self.stanza} in JSON") from error
        return dict(info)

    def _list_segments(self, path: str, folders: Sequence[str]) -> Iterator[str]:
        """Yield the names of the WAL segments in these folders. The listings of older folders are cached."""
        for folder in folders:
            if (folder_path := f"{path}/{folder}") not in self._listings or folder in folders[-_OPEN_FOLDERS:]:
                self._listings[folder_path] = self.run_pgbackrest("repo-ls", folder_path).split()
            yield from (match[1] for match in map(_SEGMENT.fullmatch, self._listings[folder_path]) if match)
