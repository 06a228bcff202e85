"""`holdfast upgrade`: rewrites a user's profiles, features and imports from an earlier release to today's."""

from __future__ import annotations

import codecs
import os
import shutil
from collections.abc import Callable, Iterator, Sequence
from itertools import count
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import shipped_dir, workspace_dir
from holdfast.commands.upgrade import features, imports, profiles

# Each changes the lines of a file in place, and yields remarks: the line, the text, whether the user has to act.
_REWRITERS = {".feature": features.rewrite, ".py": imports.rewrite, ".yaml": profiles.rewrite, ".yml": profiles.rewrite}
_MARKS = {codecs.BOM_UTF32_LE: "utf-32-le", codecs.BOM_UTF32_BE: "utf-32-be"}
_MARKS |= {codecs.BOM_UTF16_LE: "utf-16-le", codecs.BOM_UTF16_BE: "utf-16-be"}


def upgrade(paths: Sequence[Path], say: Callable[[str], object], *, dry_run: bool) -> int:
    """Upgrades these files and folders, or the workspace. Returns USAGE while something is left to do by hand."""
    for path in (one for one in paths if not os.path.exists(one)):
        raise Refusal(f"There is no {path}.", "Name a profile, a feature, a Python file or a folder.", ExitCode.USAGE)
    files = {file.resolve(): file for path in paths or [workspace_dir()] for file in _files(path)}
    changed = left = 0
    for real, file in files.items():
        shown = os.path.relpath(file)
        try:
            data = real.read_bytes()
            # The mark stays in the text, and bytes that are not UTF-8 come back as they were.
            encoding = next((name for mark, name in _MARKS.items() if data.startswith(mark)), "utf-8")
            text = data.decode(encoding, "surrogateescape")
            lines = text.removeprefix("\ufeff").splitlines(keepends=True)
            for line, remark, to_do in list(_REWRITERS[file.suffix.lower()](real, lines)):
                now = line if dry_run else len("".join(lines[: line - 1]).splitlines()) + 1  # one may have become two
                say(f"{shown}:{now}: {remark}")
                left += to_do
            new = ("\ufeff" * text.startswith("\ufeff") + "".join(lines)).encode(encoding, "surrogateescape")
            if new != data:
                say(f"{shown}: would be rewritten" if dry_run else f"{shown}: rewritten; backup: {_replace(real, new)}")
                changed += 1
        except (OSError, UnicodeError) as error:
            say(f"{shown}: not upgraded: {getattr(error, 'strerror', error)}")
            left += 1
    say(f"{changed} of {len(files)} files {'to rewrite' if dry_run else 'rewritten'}; {left} places to change by hand.")
    return ExitCode.USAGE if left else ExitCode.OK


def _files(path: Path) -> Iterator[Path]:
    """Below a folder it leaves out hidden folders, reports, installed packages and holdfast's own library."""
    if path.is_file() and path.suffix.lower() not in _REWRITERS:
        raise Refusal(f"{path} cannot be upgraded.", f"Its name must end in {', '.join(_REWRITERS)}.", ExitCode.USAGE)
    if not path.is_dir():
        yield path
        return
    for one in sorted(path.iterdir()):
        foreign = one.name in ("reports", "node_modules") or os.path.exists(one / "pyvenv.cfg") or one.is_symlink()
        wanted = one.is_dir() or (one.is_file() and one.suffix.lower() in _REWRITERS)
        if wanted and not (foreign or one.name.startswith(".") or one.resolve() == shipped_dir() / "support"):
            yield from _files(one)


def _replace(file: Path, data: bytes) -> str:
    """Replaces the file in one step, after a backup that overwrites no other. Returns the name of the backup."""
    names = (file.with_name(f"{file.name}.orig{number or ''}") for number in count())
    backup, unfinished = next(one for one in names if not os.path.lexists(one)), file.with_name(f".{file.name}.tmp")
    shutil.copy2(file, backup)
    unfinished.touch(0o600)
    unfinished.write_bytes(data)
    shutil.copymode(file, unfinished)
    unfinished.replace(file)
    return backup.name
