"""Fills the placeholders of an action: {name}, {secret:<secret>/<key>} and {env:<VARIABLE>}."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from typing import Any

from . import exact

_PLACEHOLDER = re.compile(r"\{(\{[A-Za-z_]\w*\})\}|\{((?:secret|env):[^{}]*|[A-Za-z_]\w*)\}", re.ASCII)


class NoValue(Exception):
    """A placeholder has no value. The argument is its name."""


def as_text(value: Any) -> str:
    """Return a string unchanged, and any other value as JSON."""
    return value if isinstance(value, str) else exact.dumps(value, ensure_ascii=False)


def placeholder_names(template: str) -> list[str]:
    """Return the names of the placeholders in a template."""
    return [match[2] for match in _PLACEHOLDER.finditer(template) if match[2]]


def is_single_placeholder(template: str) -> bool:
    """Return whether the template consists of exactly one placeholder."""
    match = _PLACEHOLDER.fullmatch(template)
    return bool(match and match[2])


def render_text(template: str, values: Mapping[str, Any], escape: Callable[[str], str] = str) -> str:
    """Replace each placeholder with its value, passed through `escape`. Raises `NoValue` if one is missing."""
    return _PLACEHOLDER.sub(lambda match: match[1] or escape(as_text(_require_value(match[2], values))), template)


def render_json(template: Any, values: Mapping[str, Any]) -> Any:
    """Fill the placeholders throughout a JSON value. A string that is just one placeholder takes that value's type."""
    if isinstance(template, dict):
        return {render_text(key, values): render_json(item, values) for key, item in template.items()}
    if isinstance(template, list):
        return [render_json(item, values) for item in template]
    if not isinstance(template, str):
        return template
    return _require_value(template[1:-1], values) if is_single_placeholder(template) else render_text(template, values)


def _require_value(name: str, values: Mapping[str, Any]) -> Any:
    """Return a placeholder's value, or raise `NoValue`."""
    if name not in values:
        raise NoValue(name)
    return values[name]
