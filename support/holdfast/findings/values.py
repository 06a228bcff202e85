"""YAML to copy, and several pieces of it as one."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from functools import reduce
from typing import Any

import yaml


class _Dumper(yaml.SafeDumper):
    """Writes a text of several lines as a block."""

    def represent_scalar(self, tag: str, value: Any, style: str | None = None) -> yaml.ScalarNode:
        return super().represent_scalar(tag, value, "|" if "\n" in value else style)


def as_yaml(body: object) -> str:
    return yaml.dump(body, Dumper=_Dumper, sort_keys=False).rstrip()


def setting_names(body: Mapping[str, Any]) -> str:
    """List the settings in a piece of YAML without their values, as in "`pdb.create`, `replicaCount`"."""
    return ", ".join(f"`{path}`" for path in _paths(body))


def _paths(body: Mapping[str, Any]) -> Iterator[str]:
    for key, value in body.items():
        if isinstance(value, Mapping) and value:
            yield from (f"{key}.{path}" for path in _paths(value))
        else:
            yield key


def as_one(pieces: Iterable[str]) -> str:
    """Pasted one below the other, a key that two of them have would count only once."""
    return as_yaml(reduce(_merged, (yaml.safe_load(f"{one}\n") for one in pieces)))


def _merged(old: Any, new: Any) -> Any:
    if isinstance(old, dict) and isinstance(new, dict):
        return old | {key: _merged(old.get(key), value) for key, value in new.items()}
    if isinstance(old, list) and isinstance(new, list):
        items: dict[str, Any] = {}
        for one in (*old, *new):
            key = str(one.get("name", one) if isinstance(one, dict) else one)
            items[key] = _merged(items.get(key), one)
        return [*items.values()]
    if isinstance(old, str) and isinstance(new, str) and "\n" in old:
        return "".join(dict.fromkeys((old + new).splitlines(keepends=True)))
    return new
