"""The catalogue of promises under features/requirements: which ids exist, and what each one says."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

import yaml

from support.paths import project_dir


@dataclass(frozen=True, slots=True)
class Promise:
    """One requirement of the catalogue."""

    id: str
    title: str
    capability: str
    harm: str  # none | disruptive | destructive
    source: str = ""  # where the owner asked for it
    priority: str = ""
    limit: str = ""
    system: str = ""  # the folder of features that keeps it, which the catalogue is named after
    tests: str = ""  # of the project itself, which prove it where no feature does


@dataclass(frozen=True, slots=True)
class Part:
    """Something that the owner's document asks for, and what stands for it in the report."""

    system: str
    group: str  # the document's own heading
    name: str
    promises: tuple[str, ...]
    how: str = ""  # what is done otherwise than the document says
    tag: str = ""  # by which its scenarios are run alone


@cache
def promises(folder: Path | None = None) -> Mapping[str, Promise]:
    """All promises by id, of every system that has a catalogue."""
    found: dict[str, Promise] = {}
    for system, body in _catalogues(folder).items():
        for entry in body["requirements"]:
            promise = Promise(
                entry["id"],
                entry["title"],
                entry.get("capability", "The suite itself"),
                entry.get("harm", "none"),
                source=entry.get("source", ""),
                priority=entry.get("priority", ""),
                limit=entry.get("limit", ""),
                system=system,
                tests=entry.get("tests", ""),
            )
            if promise.id in found:
                raise ValueError(f"{system}.yaml: {promise.id} occurs twice")
            found[promise.id] = promise
    return found


def document(folder: Path | None = None) -> list[Part]:
    """Every part of the owners' documents, in their order: a list of promises, or {ids: [...], how: ..., tag: ...}."""
    found = []
    for system, body in _catalogues(folder).items():
        for group, parts in body.get("document", {}).items():
            for name, told in parts.items():
                beside = dict(told) if isinstance(told, dict) else {"ids": told}
                found.append(Part(system, str(group), str(name), tuple(beside.pop("ids")), **beside))
    return found


def selections() -> Mapping[str, Sequence[str]]:
    """Tags that stand for several promises, with their ids: each priority, and the parts of documents that have one."""
    found: dict[str, list[str]] = {}
    for one in promises().values():
        found.setdefault(one.priority, []).append(one.id)
    return {tag: ids for tag, ids in (found | {part.tag: [*part.promises] for part in document()}).items() if tag}


@cache
def _catalogues(folder: Path | None) -> Mapping[str, Any]:
    """What stands in each file, by the system that it is named after."""
    # The C loader: a catalogue of a thousand lines takes the other one half a second of each start.
    loader: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
    files = sorted((folder or project_dir() / "features" / "requirements").glob("*.yaml"))
    return {file.stem: yaml.load(file.read_text(encoding="utf-8"), Loader=loader) for file in files}  # noqa: S506 (safe)
