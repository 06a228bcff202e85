"""Prints each import, attribute and call of holdfast in the named files that the installed library does not allow."""

from __future__ import annotations

import ast
import inspect
import sys
from collections.abc import Iterator
from pathlib import Path
from types import ModuleType
from typing import Any


def resolved(node: ast.expr, imported: dict[str, Any]) -> Any:
    """Return the object that `name` or `name.attribute` refers to, or None unless the name was imported."""
    if isinstance(node, ast.Attribute):
        owner = resolved(node.value, imported)
        return getattr(owner, node.attr) if isinstance(owner, ModuleType | type) else None
    return imported.get(node.id) if isinstance(node, ast.Name) else None


def broken_uses(tree: ast.Module, packages: tuple[str, ...]) -> Iterator[str]:
    """Yield "line: code: error" for each use of `packages` that fails with the installed library."""
    imported: dict[str, Any] = {}
    for node in ast.walk(tree):
        try:
            if isinstance(node, ast.ImportFrom) and str(node.module).partition(".")[0] in packages:
                exec(ast.unparse(node), imported)
            elif isinstance(node, ast.Attribute):
                resolved(node, imported)
            elif isinstance(node, ast.Call) and callable(called := resolved(node.func, imported)):
                unpacked = any(isinstance(argument, ast.Starred) for argument in node.args)
                unpacked |= any(argument.arg is None for argument in node.keywords)
                bind = inspect.signature(called).bind_partial if unpacked else inspect.signature(called).bind
                new_names = getattr(called.__init__ if isinstance(called, type) else called, "old_keywords", {})
                keywords = [new_names.get(argument.arg, argument.arg) for argument in node.keywords if argument.arg]
                bind(*node.args, **dict.fromkeys(keywords))
        except ValueError:  # an exception without a constructor of its own has no signature
            continue
        except (ImportError, AttributeError, TypeError) as error:
            yield f"{node.lineno}: {ast.unparse(node)}: {error}"


if __name__ == "__main__":
    for name in sys.argv[2:]:
        for use in broken_uses(ast.parse(Path(name).read_text()), tuple(sys.argv[1].split(","))):
            print(f"{name}:{use}")  # noqa: T201
