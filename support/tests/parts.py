"""Prints the part of the project that `.ci/run changed` tests: the one with the most changed lines.

A part is an example system, or `general` for holdfast itself, which is tested against the jewelry shop.
"""

from __future__ import annotations

import os
import subprocess
import sys
from collections import Counter

from holdfast.base.paths import shipped_dir

GENERAL = "general"
SYSTEMS = ("bud-stack", "hello-dd", "persys-cloud", "svetu")  # not the shop: its whole run takes more than an hour


def part_of(numstat: str) -> str:
    """Return the part with the most changed lines in `git diff --numstat` output, or `general`.

    Markdown is ignored.
    """
    lines = Counter({GENERAL: 0})
    for added, removed, path in (line.split("\t") for line in numstat.splitlines()):
        if added.isdigit() and not path.endswith(".md"):
            owner = next((name for name in SYSTEMS if name in path.replace("_", "-")), GENERAL)
            lines[owner] += int(added) + int(removed)
    return lines.most_common(1)[0][0]


def changes() -> str:
    """Return `git diff --numstat` for this branch, or on main for the last commit. Return "" without a git history."""
    for commits in ("origin/main...HEAD", "HEAD~...HEAD"):
        command = ["git", "diff", "--numstat", "--no-renames", commits]
        if numstat := subprocess.run(command, cwd=shipped_dir(), capture_output=True, text=True, check=False).stdout:
            return numstat
    return ""


if __name__ == "__main__":
    part = os.environ.get("HOLDFAST_PART") or part_of(changes())
    if part not in (GENERAL, *SYSTEMS):
        sys.exit(f'There is no part "{part}". HOLDFAST_PART is one of {", ".join((GENERAL, *SYSTEMS))}.')
    sys.stdout.write(f"{part}\n")
