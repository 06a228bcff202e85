"""Suggests the command that installs packages into holdfast's Python environment, for pip, pipx or uv.

The command never names holdfast itself, because that name on PyPI belongs to somebody else.
"""

from __future__ import annotations

import contextlib
import importlib.metadata
import importlib.util
import re
import shlex
import sys
from collections.abc import Sequence
from pathlib import Path

lazy from packaging.requirements import Requirement
lazy from packaging.utils import canonicalize_name

from holdfast.base.paths import is_checkout, shipped_dir
from holdfast.programs import toolchain

# The folders in uv's cache, which other commands share.
_UV_CACHE_FOLDER = re.compile(r"(archive|builds|environments)-v\d+")


def install_instructions(requirements: Sequence[Requirement]) -> str:
    """Return instructions for installing missing packages: the holdfast extras that have them, and the command."""
    extras = list(dict.fromkeys(_find_extra(requirement.name) for requirement in requirements))
    prefix = Path(sys.prefix)
    quoted = [f"'{requirement}'" for requirement in requirements]
    extra_names = [f"`{extra}`" for extra in extras if extra]
    extras_hint = ""
    if extra_names:
        noun = "extras" if len(extra_names) > 1 else "extra"
        extras_hint = f"That comes with holdfast's {noun} {', '.join(extra_names)}. "
    if any(map(_UV_CACHE_FOLDER.fullmatch, prefix.parts)):
        options = " ".join(f"--with {package}" for package in quoted)
        return f"{extras_hint}Add this to the options of uvx or `uv run`: {options}"
    python, packages = shlex.quote(sys.executable), " ".join(quoted)
    if (prefix / "pipx_metadata.json").exists():
        command = f"pipx inject --force {shlex.quote(prefix.name)} {packages}"
    elif importlib.util.find_spec("pip"):
        command = f"{python} -m pip install {packages}"
    elif all(extras) and is_checkout() and prefix == shipped_dir() / ".venv":  # in the versions of uv.lock
        arguments = ["sync", "--project", str(shipped_dir()), "--frozen", "--inexact", "--no-dev"]
        command = shlex.join([*toolchain.uv_command(), *arguments, *(f"--extra={extra}" for extra in extras)])
    else:  # this includes a `uv tool`, because reinstalling that would need its source, extras and plugins
        command = f"{shlex.join(toolchain.uv_command())} pip install {packages} --python {python}"
    return f"{extras_hint}Install it there: {command}"


def _find_extra(package: str) -> str:
    """Return the first of holdfast's extras that requires this package, or "" if none does."""
    with contextlib.suppress(importlib.metadata.PackageNotFoundError):
        for line in importlib.metadata.requires("holdfast") or ():
            extra = re.search(r"""extra\s*==\s*["']([\w-]+)""", line)
            if extra and canonicalize_name(Requirement(line).name) == canonicalize_name(package):
                return extra[1]
    return ""
