"""Rewrites `from support... import ...` to today's modules, by the tables of the alias file."""

from __future__ import annotations

import ast
import runpy
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

from holdfast.base.paths import shipped_dir

_ALIASES = shipped_dir() / "support" / "__init__.py"


def rewrite(file: Path, lines: list[str]) -> Iterator[tuple[int, str, bool]]:
    """Every name keeps its spelling in the file, so only import statements change."""
    if "support" not in (text := "".join(lines)):
        return
    try:
        tree = ast.parse(file.read_bytes())
    except (SyntaxError, ValueError) as error:
        yield getattr(error, "lineno", 1), "not upgraded: it is not valid Python.", True
        return
    used = {(ast.unparse(node.value), node.attr) for node in ast.walk(tree) if isinstance(node, ast.Attribute)}
    for node in (one for one in ast.walk(tree) if isinstance(one, ast.Import | ast.ImportFrom)):
        module = "." * node.level + f"{node.module}." if isinstance(node, ast.ImportFrom) else ""
        if not any(_is_ours(module + one.name, file) for one in node.names):
            continue
        local = {one.asname or one.name: module + one.name for one in node.names}
        new = [
            _aliases()["import_for"](old, name, [key for owner, key in used if owner == name])
            for name, old in local.items()
        ]
        first, last = node.lineno - 1, node.end_lineno or node.lineno
        old = "".join(lines[first:last])
        plain = "#" not in old and ";" not in old and old.lstrip().startswith("from") and "\f" not in text
        if not (plain and all(new)):
            hint = f"Today: {'; '.join(new)}" if module and all(new) else "support/__init__.py lists today's names"
            yield node.lineno, f"not rewritten: {ast.unparse(node)}\n  {hint}.", True
            continue
        end = "\r\n" if "\r\n" in text else "\n"
        lines[first:last] = ["".join(f"{old[: node.col_offset]}{one}{end}" for one in new), *[""] * (last - first - 1)]


def _is_ours(name: str, file: Path) -> bool:
    """A team may have a package `support` of its own."""
    top, inner, *_ = [*name.split("."), ""]
    homes = (folder / top for folder in file.parents if folder / top != _ALIASES.parent)
    theirs = any((home / f"{inner}.py").exists() or (home / inner / "__init__.py").exists() for home in homes)
    return top == "support" and not theirs and _aliases()["is_old"](inner)


@cache
def _aliases() -> dict[str, Any]:
    return runpy.run_path(str(_ALIASES))
