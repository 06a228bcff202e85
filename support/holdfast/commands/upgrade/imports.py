"""Rewrites imports of modules and names that have moved, as listed in old_names.txt."""

from __future__ import annotations

import ast
from collections.abc import Collection, Iterator
from importlib import import_module
from pathlib import Path

from holdfast.base.paths import shipped_dir
from holdfast.old_names import MODULES, NAMES, exists, module_today, name_today

_LOOKUP_HINT = "holdfast/old_names.txt lists the current names"


def rewrite(file: Path, lines: list[str]) -> Iterator[tuple[int, str, bool]]:
    """Update outdated holdfast imports in `lines`, in place. Aliases keep the rest of the file working unchanged.

    Yield remarks as (line number, message, whether the user must act).
    """
    if "support" not in (text := "".join(lines)) and "holdfast" not in text:
        return
    try:
        tree = ast.parse(file.read_bytes())
    except (SyntaxError, ValueError) as error:
        yield getattr(error, "lineno", 1), "not upgraded: it is not valid Python.", True
        return
    used = {(ast.unparse(node.value), node.attr) for node in ast.walk(tree) if isinstance(node, ast.Attribute)}
    for node in ast.walk(tree):
        if not isinstance(node, ast.Import | ast.ImportFrom):
            continue
        module = "." * node.level + f"{node.module}." if isinstance(node, ast.ImportFrom) else ""
        if not any(_has_moved(module + alias.name, file) for alias in node.names):
            continue
        names = {alias.asname or alias.name: module + alias.name for alias in node.names}
        new = [_updated_import(old, name, [key for owner, key in used if owner == name]) for name, old in names.items()]
        first, last = node.lineno - 1, node.end_lineno or node.lineno
        old = "".join(lines[first:last])
        plain = "#" not in old and ";" not in old and old.lstrip().startswith(("from", "import")) and "\f" not in text
        if not (plain and all(new)):
            hint = f"Replace it with: {'; '.join(new)}" if all(new) else _LOOKUP_HINT
            yield node.lineno, f"not rewritten: {ast.unparse(node)}\n  {hint}.", True
            continue
        end = "\r\n" if "\r\n" in text else "\n"
        indent = old[: node.col_offset]
        replacement = "".join(f"{indent}{statement}{end}" for statement in new)
        lines[first:last] = [replacement] + [""] * (last - first - 1)  # later lines keep their indexes


def _has_moved(dotted: str, file: Path) -> bool:
    """Return whether a dotted name that `file` imports is an old holdfast name, and not in a team's own `support`."""
    top, inner, *_ = [*dotted.split("."), ""]
    if top != "support":
        module, _, name = dotted.rpartition(".")
        return module_today(dotted) != dotted or name in NAMES.get(module, ())
    packages = (folder / top for folder in file.parents if folder != shipped_dir())
    is_users_module = any(
        (package / f"{inner}.py").exists() or (package / inner / "__init__.py").exists() for package in packages
    )
    return not is_users_module and f"{top}.{inner}" in MODULES


def _updated_import(old: str, local: str, attributes: Collection[str]) -> str:
    """Return an import statement that binds `local` to the object that used to have the dotted name `old`.

    Return "" if that object is gone, or if one of the `attributes` that the file reads from it would stop working.
    """
    module, _, name = old.rpartition(".")
    if _is_holdfast_module(current := module_today(old)):
        parent, _, name = current.rpartition(".")
        fits = all(
            name_today(old, key) == name_today(current, key) and hasattr(import_module(current), key)
            for key in attributes
        )
    elif fits := _is_holdfast_module(parent := module_today(module)):
        parent, name = name_today(module, name)
        fits = name == "*" or (_is_holdfast_module(parent) and hasattr(import_module(parent), name))
    if not (fits and parent and "." not in local):
        return ""
    alias = f" as {local}" if local != name else ""
    return f"from {parent} import {name}{alias}"


def _is_holdfast_module(name: str) -> bool:
    """Return whether a module ships with holdfast, without importing any of the user's code."""
    return name.partition(".")[0] in ("holdfast", "holdfast_lab", "holdfast_examples") and exists(name)
