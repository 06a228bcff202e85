"""Rewrites a profile of format 1."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

import yaml

from holdfast.base.yaml_files import UnreadableYaml
from holdfast.migrations import profile_format1
from holdfast.profiles.files import read


def rewrite(file: Path, lines: list[str]) -> Iterator[tuple[int, str, bool]]:
    """Convert a profile from format 1 in `lines`, in place. Nearly every key moves, so comments are gathered at the
    top.

    Yield remarks as (line number, message, whether the user must act).
    """
    text = "".join(lines)
    try:
        document = read(file)
    except UnreadableYaml as error:
        if re.search(r"^kube\s*:", text, re.MULTILINE):  # most YAML files are not profiles
            yield 1, f"not upgraded: {error}.", True
        return
    if not profile_format1.is_format1(document.body):
        return
    if mistakes := list(document.mistakes("the profile")):
        yield 1, f"not upgraded: {' '.join(mistakes)}", True
        return
    new, note = profile_format1.convert(document.body)
    yield 1, note, False
    commented = (line.strip() for line in lines if re.search(r"(^|\s)#", line))
    comments = [line if line.startswith("#") else f"# Format 1: {line}" for line in commented]
    written = yaml.safe_dump(new, sort_keys=False, allow_unicode=True, default_flow_style=None, width=120)
    lines[:] = [line + ("\r\n" if "\r\n" in text else "\n") for line in (*comments, *written.splitlines())]
