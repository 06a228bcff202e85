"""The catalogue of promises under features/requirements: which ids exist, and what each one says."""

from __future__ import annotations

import difflib
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import Any

from holdfast.base import yaml_files
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import feature_dirs

_TEXTS = ("id", "title", "capability", "harm", "source", "priority", "limit", "tests")  # the keys that are read
_HARMS = ("none", "disruptive", "destructive")


@dataclass(frozen=True, slots=True)
class Promise:
    """One requirement of the catalogue."""

    id: str
    title: str
    capability: str = "The suite itself"
    harm: str = "none"  # none | disruptive | destructive
    source: str = ""  # where the owner asked for it
    priority: str = ""
    limit: str = ""
    system: str = ""  # the folder of features that keeps it, which the catalogue is named after
    tests: str = ""  # of the project itself, which prove it where no feature does
    # Where one scenario serves several promises: words of the Then steps that judge this one.
    judged_by: Sequence[str] = ()
    formerly: Mapping[str, str] = field(default_factory=dict, hash=False)  # name of an earlier scenario -> today's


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
    """All promises by id, of every system that has a catalogue. Raises Refusal USAGE when one has a mistake."""
    found: dict[str, Promise] = {}
    for system, body in _catalogues(folder):
        for entry in body["requirements"]:
            texts = {key: entry[key] for key in _TEXTS if key in entry}
            judged_by, formerly = tuple(entry.get("judged_by", ())), entry.get("formerly", {})
            found[entry["id"]] = Promise(**texts, system=system, judged_by=judged_by, formerly=formerly)
    return found


def document(folder: Path | None = None) -> list[Part]:
    """Every part of the owners' documents, in their order: a list of promises, or {ids: [...], how: ..., tag: ...}."""
    found = []
    for system, body in _catalogues(folder):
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
def _catalogues(folder: Path | None) -> Sequence[tuple[str, Any]]:
    """The content of each file, shipped and the workspace's, with the system that it is named after."""
    found: dict[Path, Any] = {}
    homes: dict[str, str] = {}
    folders = [folder] if folder else [home / "requirements" for home in feature_dirs()]
    for file in (one for home in folders for one in sorted(home.glob("[!.]*.yaml"))):  # no editor's files
        try:
            read = yaml_files.read(file, unquoted=lambda value, text, _: "" if value is None else text)  # all is text
            mistake = next(read.mistakes("it"), "") or next(_mistakes(read.body, file.name, homes), "")
        except yaml_files.Unreadable as error:
            mistake = f"{error}."
        if mistake:
            raise _refusal(file, mistake)
        found[file] = read.body
    for file, body in found.items():
        for told in (told for parts in body.get("document", {}).values() for told in parts.values()):
            for unknown in (one for one in (told["ids"] if isinstance(told, dict) else told) if one not in homes):
                raise _refusal(file, f"`document` names {unknown}, which is no promise.")
    return [(file.stem, body) for file, body in found.items()]


def _refusal(file: Path, mistake: str) -> Refusal:
    return Refusal(f"The catalogue {file} has a mistake: {mistake}", "", ExitCode.USAGE)


def _mistakes(body: Any, file: str, homes: dict[str, str]) -> Iterator[str]:
    """What is wrong with one file; `homes` has the file of each id so far, and gets those of this one."""
    if not isinstance(body, dict) or not isinstance(body.get("requirements"), list):
        yield "it needs the key `requirements`, with a list of promises below it."
        return
    for number, entry in enumerate(body["requirements"], 1):
        if not isinstance(entry, dict):
            yield f"promise number {number} needs keys, such as {{id: WB-900, title: ...}}."
            continue
        name = str(entry.get("id") or f"promise number {number}")
        yield from (f"{name} {mistake}." for mistake in _mistakes_of_promise(entry))
        if name in homes:
            yield f"{name} occurs twice, first in {homes[name]}. Give one of them another id."
        homes[name] = file
    yield from _mistakes_of_document(body.get("document", {}))


def _mistakes_of_promise(entry: Mapping[str, Any]) -> Iterator[str]:
    """Other keys are notes for readers, unless they look like one that is read."""
    for key in [key for key in entry if key not in (*_TEXTS, "evidence", "refusal", "judged_by", "formerly")]:
        for meant in difflib.get_close_matches(key.lower(), _TEXTS, n=1, cutoff=0.75):
            if meant not in entry:
                yield f"has the key {key!r}: write {meant!r}"
    yield from (f"lacks {key!r}" for key in ("id", "title") if not entry.get(key))
    yield from (
        f"needs text as its {key}: put it in quotes" for key in _TEXTS if not isinstance(entry.get(key, ""), str)
    )
    for key, form, example in (("judged_by", list, "[is still there]"), ("formerly", dict, "{old name: new name}")):
        told = entry.get(key, form())
        texts = [*told, *(told.values() if isinstance(told, dict) else ())] if isinstance(told, form) else [None]
        if not all(isinstance(one, str) and one for one in texts):
            yield f"needs texts as its {key}, such as {example}"
    if len(str(entry.get("id")).split()) > 1:
        yield "has a space in its id, which no tag can have"
    if entry.get("harm", "none") not in _HARMS:
        yield f"has the harm {entry['harm']!r}; it may be {', '.join(_HARMS)}"


def _mistakes_of_document(groups: Any) -> Iterator[str]:
    if not isinstance(groups, dict) or not all(isinstance(parts, dict) for parts in groups.values()):
        yield "`document` needs headings, each with its parts by name."
        return
    for name, told in (part for parts in groups.values() for part in parts.items()):
        beside = dict(told) if isinstance(told, dict) else {"ids": told}
        ids = beside.pop("ids", None)
        texts = isinstance(ids, list) and all(isinstance(one, str) for one in (*ids, *beside.values()))
        if not texts or beside.keys() - {"how", "tag"}:
            yield f"the part {name!r} of `document` needs a list of ids, or {{ids: [...], how: ..., tag: ...}}."
