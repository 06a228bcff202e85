"""Renders and merges the YAML that a fix offers for pasting."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

import yaml


class _Dumper(yaml.SafeDumper):
    """Writes a text of several lines as a block."""

    def represent_scalar(self, tag: str, value: Any, style: str | None = None) -> yaml.ScalarNode:
        """Make PyYAML write multi-line strings in block style (`|`)."""
        return super().represent_scalar(tag, value, "|" if "\n" in value else style)


def as_yaml(body: object) -> str:
    """Return `body` as YAML text, without sorting its keys."""
    return yaml.dump(body, Dumper=_Dumper, sort_keys=False).rstrip()


def setting_names(body: Mapping[str, Any]) -> str:
    """List the settings in a piece of YAML without their values, as in "`pdb.create`, `replicaCount`"."""
    return ", ".join(f"`{path}`" for path in _paths(body))


def _paths(body: Mapping[str, Any]) -> Iterator[str]:
    """Yield the dotted path of every value in a nested mapping."""
    for key, value in body.items():
        if isinstance(value, Mapping) and value:
            yield from (f"{key}.{path}" for path in _paths(value))
        else:
            yield key


def merge_yaml(pieces: Iterable[str]) -> str:
    """Deep-merge YAML snippets into one document. Simply concatenating them would lose values under repeated keys."""
    merged = None
    for piece in pieces:
        merged = _merge(merged, yaml.safe_load(f"{piece}\n"))
    return as_yaml(merged)


def _merge(old: Any, new: Any) -> Any:
    """Deep-merge two YAML values: mappings by key, and lists by the `name` of their items.

    If `old` is a multi-line string, the lines of `new` are appended, without duplicates. Any other value, including a
    single-line string, is replaced by `new`.
    """
    if isinstance(old, dict) and isinstance(new, dict):
        merged = dict(old)
        for key, value in new.items():
            merged[key] = _merge(old.get(key), value)
        return merged
    if isinstance(old, list) and isinstance(new, list):
        items_by_name: dict[str, Any] = {}
        for item in (*old, *new):
            name = str(item.get("name", item) if isinstance(item, dict) else item)
            items_by_name[name] = _merge(items_by_name.get(name), item)
        return list(items_by_name.values())
    if isinstance(old, str) and isinstance(new, str) and "\n" in old:
        distinct_lines = dict.fromkeys((old + new).splitlines(keepends=True))
        return "".join(distinct_lines)
    return new
