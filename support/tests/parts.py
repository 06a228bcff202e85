"""Which part `.ci/run changed` tests: the one in which most lines have changed. As a program it prints the name.

A part is an example system, or `general`: the suite's own machinery, which is tried on the jewelry shop.
"""

from __future__ import annotations

import os
import subprocess
import sys
from collections import Counter

from holdfast.base.paths import project_dir

GENERAL = "general"
SYSTEMS = ("bud-stack", "hello-dd", "persys-cloud", "svetu")  # not the shop: its whole run takes more than an hour


def part_of(numstat: str) -> str:
    """Of what `git diff --numstat` prints. Texts for people count for nothing; without any change it is general."""
    lines = Counter({GENERAL: 0})
    for added, removed, path in (line.split("\t") for line in numstat.splitlines()):
        if added.isdigit() and not path.endswith(".md"):
            owner = next((name for name in SYSTEMS if name in path.replace("_", "-")), GENERAL)
            lines[owner] += int(added) + int(removed)
    return lines.most_common(1)[0][0]


def changes() -> str:
    """Since the main branch was left; on that branch, those of the last commit. Empty without a history."""
    for commits in ("origin/main...HEAD", "HEAD~...HEAD"):
        words = ["git", "diff", "--numstat", "--no-renames", commits]
        if told := subprocess.run(words, cwd=project_dir(), capture_output=True, text=True, check=False).stdout:
            return told
    return ""


if __name__ == "__main__":
    part = os.environ.get("HOLDFAST_PART") or part_of(changes())
    if part not in (GENERAL, *SYSTEMS):
        sys.exit(f'There is no part "{part}". HOLDFAST_PART is one of {", ".join((GENERAL, *SYSTEMS))}.')
    sys.stdout.write(f"{part}\n")
