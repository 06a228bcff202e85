"""Lints step definitions: bodies must be short, a Then must be able to fail, and the context holds no extra state."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from pathlib import Path
from typing import TypeGuard

_MAX_STATEMENTS = 6  # statements of a step beside its docstring: more belongs into support
_FORBIDDEN = (ast.For, ast.While, ast.Try, ast.If, ast.IfExp, ast.With, ast.Assert, ast.ListComp)
_HOLDFAST_ATTRIBUTES = {"suite", "world"}  # all that holdfast keeps in behave's context
# Of behave's own attributes, a step may read only its table and its doc string.
_BEHAVE_ATTRIBUTES = {"table", "text"}
_STEP_DECORATORS = {"given", "when", "then"}


def check_steps(folder: Path) -> list[str]:
    """Lint the step files under a folder, and return one message per violation."""
    return [text for file in sorted(folder.rglob("*.py")) for text in _check_file(file)]


def _check_file(file: Path) -> Iterator[str]:
    tree = ast.parse(file.read_text(encoding="utf-8"))
    if not file.name.endswith("_steps.py"):
        yield f"{file.name}:1: step files are called <area>_steps.py, or they hide packages of the same name"
    for node in ast.walk(tree):
        yield from (f"{file.name}:{getattr(node, 'lineno', 1)}: {text}" for text in _check_node(node))
    for node in tree.body:
        if isinstance(node, ast.FunctionDef) and _is_step(node):
            yield from (f"{file.name}:{node.lineno}: {node.name} {text}" for text in _check_step(node))


def _check_node(node: ast.AST) -> Iterator[str]:
    if isinstance(node, ast.ImportFrom) and any(alias.name == "assert_that" for alias in node.names):
        yield "assert_that passes when its second argument is no matcher: use expect"
    if isinstance(node, ast.Attribute) and node.attr in ("execute_steps", "sleep", "assert_that"):
        yield f"{node.attr} has no place in steps"
    if _is_context_attribute(node) and node.attr not in _HOLDFAST_ATTRIBUTES | _BEHAVE_ATTRIBUTES:
        yield f"context.{node.attr}: the context holds suite and world, nothing else"
    if _is_expect(node) and any(isinstance(part, ast.UnaryOp) and isinstance(part.op, ast.Not) for part in node.args):
        yield "`not` before a matcher is a plain False and passes: use a matcher that says the opposite"


def _check_step(node: ast.FunctionDef) -> Iterator[str]:
    documentation = ast.get_docstring(node) or ""
    if not documentation or "\n" in documentation:
        yield "needs a docstring of one line that a reader of the catalogue understands"
    if len(node.body) - bool(documentation) > _MAX_STATEMENTS:
        yield f"has more than {_MAX_STATEMENTS} statements: move the work into support"
    if "then" in _decorator_names(node) and not any(_can_fail(part) for part in ast.walk(node)):
        yield "expects nothing: a Then that cannot fail is worse than none"
    for part in ast.walk(node):
        if isinstance(part, _FORBIDDEN):
            yield f"contains {type(part).__name__.lower()} (line {part.lineno}): move it into support"


def _is_context_attribute(node: ast.AST) -> TypeGuard[ast.Attribute]:
    return isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name) and node.value.id == "context"


def _is_expect(node: ast.AST) -> TypeGuard[ast.Call]:
    return isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id == "expect"


def _can_fail(part: ast.AST) -> bool:
    """Return whether the node calls a function that, judging by its name, asserts something."""
    if not isinstance(part, ast.Call):
        return False
    name = part.func.id if isinstance(part.func, ast.Name) else getattr(part.func, "attr", "")
    return name in ("expect", "eventually", "throughout") or name.startswith(
        ("assert_", "require_", "demand_", "await_")
    )


def _is_step(node: ast.FunctionDef) -> bool:
    return bool(_STEP_DECORATORS & _decorator_names(node))


def _decorator_names(node: ast.FunctionDef) -> set[str]:
    names = [
        part.func.id for part in node.decorator_list if isinstance(part, ast.Call) and isinstance(part.func, ast.Name)
    ]
    return set(names)
