"""Reads the patterns of a team's step definitions from their source, for the commands that run none of it."""

from __future__ import annotations

import ast
import re
from contextlib import suppress
from functools import cache
from pathlib import Path

from holdfast.base.paths import shipped_dir
from holdfast.runner.workspace import find_project, project_folders


def team_may_define(step_text: str, feature_file: str, step_type: str) -> bool:
    """Return whether a pattern in the team's `steps/`, or in a file beside it, may match a step of this type."""
    for folder in {*project_folders(), find_project([feature_file])}:
        if folder is None or folder == shipped_dir():
            continue
        for file in (*folder.glob("*.py"), *folder.glob("steps/**/*.py")):
            if any(_may_match(pattern, step_text) for pattern in _patterns_in(file, step_type)):
                return True
    return False


@cache
def _patterns_in(file: Path, step_type: str) -> list[str]:
    """Return the literal patterns of a file's step decorators. A file that cannot be parsed has none."""
    patterns = []
    with suppress(OSError, SyntaxError, ValueError):
        for node in ast.walk(ast.parse(file.read_bytes())):
            if isinstance(node, ast.Call) and ast.unparse(node.func).lower().endswith((step_type, "step")):
                patterns += [str(argument.value) for argument in node.args if isinstance(argument, ast.Constant)]
    return patterns


def _may_match(pattern: str, text: str) -> bool:
    """Return whether a pattern matches as a regular expression, or with any text in place of its {parameters}."""
    with suppress(re.error):
        if re.fullmatch(pattern, text):
            return True
    fixed_parts = re.split(r"\{.*?\}", pattern)
    return re.fullmatch(".*".join(map(re.escape, fixed_parts)), text) is not None
