"""`holdfast docs`: shows the manual that is installed with this version of holdfast."""

from __future__ import annotations

import re
import sys
from difflib import get_close_matches
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import shipped_dir


def manual_dir() -> Path:
    """Return the folder of the manual, in the clone or in the installed wheel."""
    return shipped_dir() / "support" / "docs"


def pages_by_name() -> dict[str, Path]:
    """Return the manual's pages in reading order, which is that of the tables in index.md.

    A page's name is its file name without `.md`.
    """
    index = manual_dir() / "index.md"
    listed = re.findall(r"^\| \[.+?\]\(([\w/-]+\.md)\)", index.read_text(encoding="utf-8"), re.MULTILINE)
    files = [index, *(manual_dir() / path for path in listed), *sorted(manual_dir().rglob("*.md"))]
    return {file.stem: file for file in files if file.exists()}


def list_pages() -> int:
    """Print the name and title of every page."""
    pages = pages_by_name()
    width = max(map(len, pages))
    lines = [f"The manual is in {manual_dir()}. Show a page with `holdfast docs NAME`.", ""]
    for name, file in pages.items():
        lines.append(f"  {name:<{width}}  {_title_of(file)}")
    sys.stdout.write("\n".join(lines) + "\n")
    return ExitCode.OK


def show_page(name: str) -> int:
    """Print a page as Markdown. `name` may also be written as in a link, such as `../ci.md#gitlab`."""
    pages = pages_by_name()
    stem = Path(name.partition("#")[0]).stem.lower()
    if stem not in pages:
        similar = [page for page in pages if stem and stem in page] or get_close_matches(stem, pages)
        suggestion = f"Did you mean {' or '.join(similar)}? " if similar else ""
        raise Refusal(
            f'The manual has no page "{name}".', f"{suggestion}`holdfast docs` lists all pages.", ExitCode.USAGE
        )
    sys.stdout.write(pages[stem].read_text(encoding="utf-8"))
    return ExitCode.OK


def _title_of(file: Path) -> str:
    for line in file.read_text(encoding="utf-8").splitlines():
        if line.startswith("# "):
            return line.removeprefix("# ")
    return ""
