"""Substitutes `${NAME}` in a profile that has the key `variables`. This happens after parsing, so values stay text."""

from __future__ import annotations

import os
import re
from functools import partial
from typing import Any

from holdfast.base.yaml_files import MEGABYTE, YamlKeyPath

_REFERENCE = re.compile(r"\$(\$?)\{([^{}]*)\}")  # a second $ escapes it


def substitute_variables(body: Any) -> tuple[Any, list[str]]:
    """Return a raw profile with its `${NAME}` references replaced, and a list of error messages.

    In the result, the key `variables` holds the values that were used.
    """
    if not isinstance(body, dict) or "variables" not in body:
        return body, []
    declared = body["variables"]
    if isinstance(declared, list):
        declared = dict.fromkeys(map(str, declared))
    if not isinstance(declared, dict) or any(
        isinstance(default, dict | list) and default for default in declared.values()
    ):
        return body, ["variables: write names with their defaults, such as {NAMESPACE: staging}, or a list of names."]
    errors = [f"variables: {name!r} is not a valid variable name." for name in declared if not name.isidentifier()]
    values = {
        name: os.environ.get(name) or _default_as_text(default)
        for name, default in declared.items()
        if name.isidentifier()
    }
    errors += [f"variables: {name} is not set, and has no default." for name, value in values.items() if value is None]

    characters_left = MEGABYTE

    def expand_reference(path: YamlKeyPath, reference: re.Match[str]) -> str:
        """Return the replacement of one `${NAME}` at a key path, and record an error if it is not declared."""
        nonlocal characters_left
        text, is_escaped, name = reference[0], reference[1], reference[2]
        if not is_escaped and name not in declared:
            errors.append(f"{'.'.join(path)}: {text} is not among `variables`; for the literal text, write ${text}.")
        value = values.get(name)
        characters_left -= len(value or "")
        if is_escaped:
            return text[1:]
        return text if value is None or characters_left < 0 else value

    def expand(node: Any, path: YamlKeyPath) -> Any:
        """Return a copy of a YAML node with the variables in all its strings replaced."""
        if isinstance(node, dict):
            errors.extend(f"the key {key!r} has a variable; only values may." for key in node if _REFERENCE.search(key))
            return {key: expand(child, (*path, key)) for key, child in node.items()}
        if isinstance(node, list):
            return [expand(child, path) for child in node]
        return _REFERENCE.sub(partial(expand_reference, path), node) if isinstance(node, str) else node

    expanded = expand(body | {"variables": {}}, ()) | {"variables": values}
    if characters_left < 0:
        return expanded, ["with its variables substituted, it exceeds the limit of 1 MB."]
    return expanded, errors


def _default_as_text(default: Any) -> str | None:
    """Return a variable's default as text, or None if it has none."""
    if default is None or isinstance(default, dict | list):
        return None
    return str(default).lower() if isinstance(default, bool) else str(default)
