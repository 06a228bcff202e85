"""Rewrites imports of moved modules and names to today's, by the table of old names."""

from __future__ import annotations

import ast
from collections.abc import Collection, Iterator
from importlib import import_module
from pathlib import Path

from holdfast.base.paths import shipped_dir
from holdfast.old_names import MODULES, NAMES, exists, module_today, name_today

_TABLE = "holdfast/old_names.txt lists today's names"


def rewrite(file: Path, lines: list[str]) -> Iterator[tuple[int, str, bool]]:
    """Every name keeps its spelling in the file, so only import statements change."""
    if "support" not in (text := "".join(lines)) and "holdfast" not in text:
        return
    try:
        tree = ast.parse(file.read_bytes())
    except (SyntaxError, ValueError) as error:
        yield getattr(error, "lineno", 1), "not upgraded: it is not valid Python.", True
        return
    used = {(ast.unparse(node.value), node.attr) for node in ast.walk(tree) if isinstance(node, ast.Attribute)}
    for node in (one for one in ast.walk(tree) if isinstance(one, ast.Import | ast.ImportFrom)):
        module = "." * node.level + f"{node.module}." if isinstance(node, ast.ImportFrom) else ""
        if not any(_has_moved(module + alias.name, file) for alias in node.names):
            continue
        names = {alias.asname or alias.name: module + alias.name for alias in node.names}
        new = [_statement(old, name, [key for owner, key in used if owner == name]) for name, old in names.items()]
        first, last = node.lineno - 1, node.end_lineno or node.lineno
        old = "".join(lines[first:last])
        plain = "#" not in old and ";" not in old and old.lstrip().startswith(("from", "import")) and "\f" not in text
        if not (plain and all(new)):
            hint = f"Today: {'; '.join(new)}" if all(new) else _TABLE
            yield node.lineno, f"not rewritten: {ast.unparse(node)}\n  {hint}.", True
            continue
        end = "\r\n" if "\r\n" in text else "\n"
        lines[first:last] = ["".join(f"{old[: node.col_offset]}{one}{end}" for one in new), *[""] * (last - first - 1)]


def _has_moved(dotted: str, file: Path) -> bool:
    """Whether this is an old name of holdfast's. A team may have a package `support` of its own."""
    top, inner, *_ = [*dotted.split("."), ""]
    if top != "support":
        module, _, name = dotted.rpartition(".")
        return module_today(dotted) != dotted or name in NAMES.get(module, ())
    homes = (folder / top for folder in file.parents if folder != shipped_dir())
    theirs = any((home / f"{inner}.py").exists() or (home / inner / "__init__.py").exists() for home in homes)
    return not theirs and f"{top}.{inner}" in MODULES


def _statement(old: str, local: str, attributes: Collection[str]) -> str:
    """Returns today's statement that binds `local` to what had this dotted name.

    It is empty when there is none, or when one of the attributes that are read from it has another name today.
    """
    module, _, name = old.rpartition(".")
    if _is_module(today := module_today(old)):
        home, _, name = today.rpartition(".")
        fits = all(name_today(old, key) == (today, key) and hasattr(import_module(today), key) for key in attributes)
    elif fits := _is_module(home := module_today(module)):
        home, name = name_today(module, name)
        fits = name == "*" or (_is_module(home) and hasattr(import_module(home), name))
    if not (fits and home and "." not in local):
        return ""
    return f"from {home} import {name}{f' as {local}' if local != name else ''}"


def _is_module(name: str) -> bool:
    """Whether it is a module of the wheel. Nothing of the user's is imported to find out."""
    return name.partition(".")[0] in ("holdfast", "holdfast_lab", "holdfast_examples") and exists(name)
