"""Translates behave's old tag syntax (`@a,@b` and `~@c`) into the current one, which the rest of holdfast reads."""

from __future__ import annotations

import re
from typing import Any

from behave.tag_expression.v1 import TagExpression as OldTagExpression

from holdfast.base.errors import ExitCode, Refusal

_OPERATORS = frozenset({"and", "or", "not", "(", ")"})


def raw_expressions(config: Any) -> list[str]:
    """Return the tag expressions from the command line or the configuration file. All of them must match."""
    expressions = [config.tags] if isinstance(config.tags, str) else config.tags or []
    return [expression for expression in expressions if expression]


def expressions_of(config: Any) -> list[str]:
    """Return the run's tag expressions in the current syntax."""
    return [to_current_syntax(expression) for expression in raw_expressions(config)]


def is_old_syntax(word: str) -> bool:
    """Return whether a word of a tag expression uses the old negation or the old comma for "or"."""
    return word.startswith(("~", "-")) or "," in word


def to_current_syntax(expression: str) -> str:
    """Return an old-style expression in the current syntax, and any other expression unchanged."""
    words = re.findall(r"[()]|[^\s()]+", re.sub(r"\s*,\s*", ",", expression))
    is_list_of_tags = len(words) > 1 and all(word.startswith("@") for word in words)  # the old way to write "and"
    if _OPERATORS.intersection(words) or not (is_list_of_tags or any(map(is_old_syntax, words))):
        return expression
    groups = []
    for word in words:
        alternatives = []
        for tag in filter(None, OldTagExpression.normalized_tags_from_or(word)):
            name = re.sub(r":\d+$", "", tag)  # behave accepts a limit such as @wip:3, and ignores it
            alternatives.append(f"not @{name[1:]}" if name.startswith("-") else f"@{name}")
        groups.append(f"({' or '.join(alternatives)})")
    return " and ".join(groups)


def invalid_expression_error(error: Exception) -> Refusal:
    """Return the Refusal for a tag expression that behave's parser has rejected."""
    problem = f"--tags cannot be read: {str(error).splitlines()[0]}."
    return Refusal(problem, 'Write "@a and @b", "@a or not @b".', ExitCode.USAGE)
