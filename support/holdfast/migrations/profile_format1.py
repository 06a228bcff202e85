"""Converts a profile from format 1 (release c1a437c). The mapping of keys is in format1.yaml."""

from __future__ import annotations

from collections.abc import Iterator
from copy import deepcopy
from typing import Any

from holdfast.base.yaml_files import YamlKeyPath
lazy from holdfast.migrations.format1 import upgrade_table

_KINDS = ("Deployment", "StatefulSet", "DaemonSet")


def is_format1(body: Any) -> bool:
    """Return whether a raw profile has the top-level keys of format 1, and none of those that replaced them."""
    keys = set(body) if isinstance(body, dict) else set()
    return {"system", "kube"} <= keys and keys.isdisjoint({"promises", "cluster"})


def convert(body: dict[str, Any]) -> tuple[dict[str, Any], str]:
    """Convert a raw profile from format 1. Return it with a note about obsolete keys and the new data-loss opt-in."""
    new, obsolete = deepcopy(upgrade_table("profile_base")), []
    for path, value in _flatten(body, ()):
        target, suffix = _current_key_path(path)
        if not target:
            is_implied = path == ("system",) and [value] == new["promises"]
            if not is_implied:
                obsolete.append(".".join(path))
            continue
        if target[0] == "lacks":
            if str(value).lower() in ("true", "yes", "on", "1"):
                continue
            value = f"{'.'.join(path)} was switched off"
        if target[:2] == ("configuration", "secrets") and isinstance(value, list):
            value = [upgrade_table("profile_parts").get(str(part), part) for part in value]
        parent = new
        for key in target[:-1]:
            parent = parent.setdefault(key, {}) if isinstance(parent, dict) else None
        if isinstance(parent, dict):  # else a section is not a mapping, which validation reports
            parent[target[-1]] = f"{value}{suffix}" if suffix else value
    guard = "Stopping a primary that could lose confirmed writes now needs `allow: {data_loss: {<name>: <reason>}}`."
    return new, f"Obsolete keys, which have no effect: {', '.join(obsolete) or 'none'}. {guard}"


def _flatten(node: Any, path: YamlKeyPath) -> Iterator[tuple[YamlKeyPath, Any]]:
    """Yield the key path and value of every non-empty leaf. Old keys that are now a single value are combined."""
    if not isinstance(node, dict):
        if node not in ("", None):
            yield path, node
        return
    node = dict(node)
    if path[:-1] == ("parts",):
        if node.get("kind") in _KINDS and "name" in node:
            kind = node.pop("kind").lower()
            node[kind] = node.pop("name")
        if not (isinstance(node.get("number"), dict) and "hpa" in node["number"]):
            node["replicas"] = node.pop("number", None)
    elif path[:-1] == ("credentials",) and {"secret", "key"} <= set(node):
        node["secret"] = f"{node['secret']}/{node.pop('key')}"
    elif path == ("entrance",) and "host" in node:
        node["url"] = f"{node.pop('scheme', 'http')}://{node.pop('host')}"
    elif path[:-1] == ("services",) and set(node) == {"name", "ports"} and isinstance(node["ports"], list):
        yield path, f"{node.pop('name')}:{','.join(map(str, node.pop('ports')))}"
    for key, value in node.items():
        yield from _flatten(value, (*path, str(key)))


def _current_key_path(path: YamlKeyPath) -> tuple[YamlKeyPath, str]:
    """Translate a key path of format 1. Return the current path, and text to append to the key's value.

    The path is () if the key is obsolete or unknown.
    """
    for old, new in upgrade_table("profile_keys").items():
        keys = old.split(".")
        if len(keys) <= len(path) and all(key in ("*", actual) for key, actual in zip(keys, path, strict=False)):
            target, _, suffix = (new or "").partition("=")
            return (*target.split("."), *path[len(keys) :]) if new else (), suffix
    return (), ""
