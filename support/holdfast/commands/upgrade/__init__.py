"""`holdfast upgrade`: rewrites a user's profiles and features from an earlier release to today's."""

from __future__ import annotations

import os
import shutil
from collections.abc import Callable, Iterator, Sequence
from itertools import count
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import shipped_dir, workspace_dir
from holdfast.base.text import NotUtf8, decode, encode_like
from holdfast.commands.upgrade import features, profiles, selections
from holdfast.language import vocabulary

# Each changes the lines of a file in place, and yields remarks: the line, the text, whether the user has to act.
_REWRITERS = {".feature": features.rewrite, ".yaml": profiles.rewrite, ".yml": profiles.rewrite}


@vocabulary.all_steps_loaded()
def upgrade(paths: Sequence[Path], echo: Callable[[str], object], *, dry_run: bool) -> int:
    """Upgrade these files and folders, or the whole workspace. Return the exit code USAGE if manual changes remain."""
    for path in paths:
        if not os.path.exists(path):
            raise Refusal(f"There is no {path}.", "Name a profile, a feature or a folder.", ExitCode.USAGE)
    files: dict[Path, Path] = {}
    for path in paths or [workspace_dir()]:
        for file in _find_files(path):
            files[file.resolve()] = file
    changed = manual_changes = 0
    for resolved, file in files.items():
        shown = os.path.relpath(file)
        try:
            data = resolved.read_bytes()
            lines = decode(data).splitlines(keepends=True)
            for line, remark, needs_action in list(_REWRITERS[file.suffix.lower()](resolved, lines)):
                # A rewritten line may have become several, which shifts the later ones.
                line_number = line if dry_run else len("".join(lines[: line - 1]).splitlines()) + 1
                echo(f"{shown}:{line_number}: {remark}")
                manual_changes += needs_action
            new_data = encode_like(data, "".join(lines))
            if new_data != data:
                if dry_run:
                    echo(f"{shown}: would be rewritten")
                else:
                    backup = _replace_with_backup(resolved, new_data)
                    echo(f"{shown}: rewritten; backup: {backup}")
                changed += 1
        except NotUtf8 as error:
            echo(f"{shown}:{error.line}: not upgraded: {error}")
            manual_changes += 1
        except OSError as error:
            echo(f"{shown}: not upgraded: {error.strerror}")
            manual_changes += 1
    for path in paths or [workspace_dir()]:
        for remark, needs_action in selections.check_name_options(path):
            echo(remark)
            manual_changes += needs_action
    outcome = "to rewrite" if dry_run else "rewritten"
    echo(f"{changed} of {len(files)} files {outcome}; {manual_changes} places to change by hand.")
    return ExitCode.USAGE if manual_changes else ExitCode.OK


def _find_files(path: Path) -> Iterator[Path]:
    """Yield the upgradable files at or below `path`, except hidden ones, reports, installed packages and holdfast."""
    if path.is_file() and path.suffix.lower() not in _REWRITERS:
        raise Refusal(f"{path} cannot be upgraded.", f"Its name must end in {', '.join(_REWRITERS)}.", ExitCode.USAGE)
    if not path.is_dir():
        yield path
        return
    for child in sorted(path.iterdir()):
        foreign = (
            child.name in ("reports", "node_modules") or os.path.exists(child / "pyvenv.cfg") or child.is_symlink()
        )
        wanted = child.is_dir() or (child.is_file() and child.suffix.lower() in _REWRITERS)
        if wanted and not (foreign or child.name.startswith(".") or child.resolve() == shipped_dir() / "support"):
            yield from _find_files(child)


def _replace_with_backup(file: Path, data: bytes) -> str:
    """Copy the file to a new backup, replace its content atomically, and return the backup's name."""
    names = (file.with_name(f"{file.name}.orig{number or ''}") for number in count())
    backup = next(name for name in names if not os.path.lexists(name))
    unfinished = file.with_name(f".{file.name}.tmp")
    shutil.copy2(file, backup)
    unfinished.touch(0o600)
    unfinished.write_bytes(data)
    shutil.copymode(file, unfinished)
    unfinished.replace(file)
    return backup.name
