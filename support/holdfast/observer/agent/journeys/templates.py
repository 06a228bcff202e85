"""Fills the placeholders of an action: {name}, {secret:<secret>/<key>} and {env:<VARIABLE>}."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from typing import Any

from . import exact

_PLACEHOLDER = re.compile(r"\{(\{[A-Za-z_]\w*\})\}|\{((?:secret|env):[^{}]*|[A-Za-z_]\w*)\}", re.ASCII)


class NoValue(Exception):
    """A placeholder for which nothing has been kept or given; its name is the argument."""


def as_text(value: Any) -> str:
    return value if isinstance(value, str) else exact.dumps(value, ensure_ascii=False)


def names(template: str) -> list[str]:
    return [one[2] for one in _PLACEHOLDER.finditer(template) if one[2]]


def is_whole(template: str) -> bool:
    """Whether it is one placeholder and nothing else."""
    return bool((whole := _PLACEHOLDER.fullmatch(template)) and whole[2])


def text(template: str, values: Mapping[str, Any], escape: Callable[[str], str] = str) -> str:
    """Raises NoValue."""
    return _PLACEHOLDER.sub(lambda one: one[1] or escape(as_text(_value(one[2], values))), template)


def tree(template: Any, values: Mapping[str, Any]) -> Any:
    """The same in JSON. A text that is one placeholder becomes that value, which may be a number."""
    if isinstance(template, dict):
        return {text(key, values): tree(one, values) for key, one in template.items()}
    if isinstance(template, list):
        return [tree(one, values) for one in template]
    if not isinstance(template, str):
        return template
    return _value(template[1:-1], values) if is_whole(template) else text(template, values)


def _value(name: str, values: Mapping[str, Any]) -> Any:
    if name not in values:
        raise NoValue(name)
    return values[name]
