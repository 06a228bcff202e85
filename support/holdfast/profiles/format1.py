"""Converts a profile of format 1 (release c1a437c) to today's. Which key goes where is in base.releases' tables."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator
from copy import deepcopy
from pathlib import Path
from typing import Any

from holdfast.base.releases import table
from holdfast.base.yaml_files import Place

_NOTED = "HOLDFAST_FORMAT_NOTED"  # the files of which this process or its parent has said it
_KINDS = ("Deployment", "StatefulSet", "DaemonSet")


def is_format1(body: Any) -> bool:
    """Whether it has the top-level keys of format 1, and none of those that replaced them."""
    keys = set(body) if isinstance(body, dict) else set()
    return {"system", "kube"} <= keys and keys.isdisjoint({"promises", "cluster"})


def converted(body: dict[str, Any]) -> tuple[dict[str, Any], str]:
    """Today's profile, and what its owner has to know: the keys without a successor, and the new guard."""
    new, left = deepcopy(table("profile_base")), []
    for place, value in _values(body, ()):
        target, suffix = _successor(place)
        if not target:
            left += [] if (place, [value]) == (("system",), new["promises"]) else [".".join(place)]
            continue
        if target[0] == "lacks":
            if str(value).lower() in ("true", "yes", "on", "1"):
                continue
            value = f"{'.'.join(place)} was switched off"
        if target[:2] == ("configuration", "secrets") and isinstance(value, list):
            value = [table("profile_parts").get(str(part), part) for part in value]
        holder = new
        for key in target[:-1]:
            holder = holder.setdefault(key, {}) if isinstance(holder, dict) else None
        if isinstance(holder, dict):  # else a section is no mapping, which validation reports
            holder[target[-1]] = f"{value}{suffix}" if suffix else value
    guard = "Stopping a primary that could lose confirmed writes now needs `allow: {data_loss: <reason>}`."
    return new, f"Keys without a successor, which have no effect: {', '.join(left) or 'none'}. {guard}"


def loaded(body: dict[str, Any], file: Path) -> dict[str, Any]:
    """Today's profile. Says once for each command that the file is old."""
    new, note = converted(body)
    noted = os.environ.get(_NOTED, "")
    if str(file.absolute()) not in noted.splitlines():
        os.environ[_NOTED] = f"{noted}\n{file.absolute()}"
        sys.stderr.write(f"{file.name} is in format 1 (c1a437c); `holdfast upgrade {file}` converts it. {note}\n")
    return new


def _values(node: Any, place: Place) -> Iterator[tuple[Place, Any]]:
    """Every value that says something, with its keys; those that are one value today are joined."""
    if not isinstance(node, dict):
        yield from [] if node in ("", None) else [(place, node)]
        return
    node = dict(node)
    if place[:-1] == ("parts",):
        if node.get("kind") in _KINDS and "name" in node:
            kind = node.pop("kind").lower()
            node[kind] = node.pop("name")
        if not (isinstance(node.get("number"), dict) and "hpa" in node["number"]):
            node["replicas"] = node.pop("number", None)
    elif place[:-1] == ("credentials",) and {"secret", "key"} <= set(node):
        node["secret"] = f"{node['secret']}/{node.pop('key')}"
    elif place == ("entrance",) and "host" in node:
        node["url"] = f"{node.pop('scheme', 'http')}://{node.pop('host')}"
    elif place[:-1] == ("services",) and set(node) == {"name", "ports"} and isinstance(node["ports"], list):
        yield place, f"{node.pop('name')}:{','.join(map(str, node.pop('ports')))}"
    for key, value in node.items():
        yield from _values(value, (*place, str(key)))


def _successor(place: Place) -> tuple[Place, str]:
    """Today's keys (none: there is no successor), and a text to append to the value."""
    for old, new in table("profile_keys").items():
        keys = old.split(".")
        if len(keys) <= len(place) and all(key in ("*", mine) for key, mine in zip(keys, place, strict=False)):
            target, _, suffix = (new or "").partition("=")
            return (*target.split("."), *place[len(keys) :]) if new else (), suffix
    return (), ""
