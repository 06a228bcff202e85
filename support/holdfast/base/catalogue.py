"""Reads and validates the catalogues of promises in features/requirements."""

from __future__ import annotations

import difflib
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

from holdfast.base import yaml_files
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import feature_dirs, is_trusted_shipped_file

_PROMISE_TEXT_KEYS = ("id", "title", "capability", "harm", "source", "priority", "limit", "limit_in_words", "tests")
_ITEM_TEXT_KEYS = {"how", "tag", "fallback_tag", "includes", "untested"}
_HARM_LEVELS = ("none", "disruptive", "destructive")
# Ids that were free in a release, so a team may have given them to promises of its own. The team's catalogue wins.
_FORMERLY_FREE_IDS = ("WB-117", "WB-118", "WB-119", "WB-120", "PG-118", "PG-119")


@dataclass(frozen=True, slots=True)
class Promise:
    """One requirement of the catalogue."""

    id: str
    title: str
    capability: str = "The suite itself"
    harm: str = "none"  # none | disruptive | destructive
    source: str = ""  # where the product owner's document asks for it
    priority: str = ""
    limit: str = ""
    system: str = ""  # the folder with its features, which is also the name of the catalogue file
    tests: str = ""  # holdfast's own tests that cover it, if no feature does
    # If one scenario tests several promises: phrases from the Then steps that check this one.
    judged_by: Sequence[str] = ()
    untested: str = ""  # what `tests` do not cover
    limit_in_words: str = ""  # for people; the words of `limit` never change, because results.json exports it

    @property
    def shown_limit(self) -> str:
        """The limit as the report and the manual show it, or "" if the promise has none."""
        return self.limit_in_words or ("" if self.limit == "none" else self.limit)


@dataclass(frozen=True, slots=True)
class DocumentItem:
    """An item in a product owner's requirements document, and the promises that cover it."""

    system: str
    group: str  # the document's own heading
    name: str
    promises: tuple[str, ...]
    deviation: str = ""  # how the tests deviate from the document
    tag: str = ""  # the tag that selects only its scenarios
    tag_is_fallback: bool = False  # written as `fallback_tag`: the name may be in use by a team
    includes: str = ""  # the heading under which the document lists the tests of this script
    untested: str = ""  # what the document asks for here and has never been run


@cache
def promises(folder: Path | None = None) -> Mapping[str, Promise]:
    """Return the promises by id, from the catalogues in `folder` or else all. Raises Refusal if one is invalid."""
    by_id: dict[str, Promise] = {}
    for system, body in _load_catalogues(folder):
        for entry in body["requirements"]:
            texts = {key: entry[key] for key in _PROMISE_TEXT_KEYS if key in entry}
            judged_by = tuple(entry.get("judged_by", ()))
            texts["untested"] = str(entry.get("untested", ""))
            by_id[entry["id"]] = Promise(**texts, system=system, judged_by=judged_by)
    return by_id


def document_items(folder: Path | None = None) -> list[DocumentItem]:
    """Return every item of the requirements documents that the catalogues map to promises, in document order.

    In a catalogue, an item is a list of promise ids, or `{ids: [...], how: ..., tag: ...}`.
    """
    all_items = []
    for system, body in _load_catalogues(folder):
        for group, named_items in body.get("document", {}).items():
            for name, entry in named_items.items():
                all_items.append(_build_item(system, str(group), str(name), entry, body["document"]))
    return all_items


def _build_item(system: str, group: str, name: str, entry: Any, groups: Mapping[str, Any]) -> DocumentItem:
    """Build a document item from YAML. Its promises are its own `ids` and those under the heading that it
    `includes`.
    """
    keys = entry if isinstance(entry, dict) else {}
    ids = _listed_ids(entry)
    if "includes" in keys:
        for included in groups[keys["includes"]].values():
            ids += _listed_ids(included)
    return DocumentItem(
        system,
        group,
        name,
        tuple(dict.fromkeys(ids)),
        deviation=keys.get("how", ""),
        tag=keys.get("tag") or keys.get("fallback_tag", ""),
        tag_is_fallback="fallback_tag" in keys,
        includes=keys.get("includes", ""),
        untested=keys.get("untested", ""),
    )


def _listed_ids(entry: Any) -> list[str]:
    """Return the promise ids that a document item lists itself, without those that it `includes`."""
    return list(entry.get("ids", ()) if isinstance(entry, dict) else entry)


def promise_ids_by_tag() -> Mapping[str, Sequence[str]]:
    """Return the tags that stand for several promises, with their ids: the priorities and the tags of scripts.

    A fallback tag gives way if any catalogue has the same name as a tag, a priority or an id.
    """
    regular: dict[str, list[str]] = {}
    fallbacks: dict[str, list[str]] = {}
    for promise in promises().values():
        regular.setdefault(promise.priority, []).append(promise.id)
    for document_item in document_items():
        if not document_item.tag_is_fallback:
            regular[document_item.tag] = list(document_item.promises)
        elif document_item.tag not in promises():
            fallbacks[document_item.tag] = list(document_item.promises)
    return {tag: ids for tag, ids in (fallbacks | regular).items() if tag}


@cache
def _load_catalogues(folder: Path | None) -> Sequence[tuple[str, Any]]:
    """Return the system name and validated content of each catalogue file. Raises Refusal for an invalid one.

    Without a folder, read the shipped catalogues and those of the workspace.
    """
    bodies: dict[Path, Any] = {}
    file_by_id: dict[str, str] = {}
    directories = [folder] if folder else [features / "requirements" for features in feature_dirs()]
    all_ids: set[str] = set()
    for directory in directories:
        for promise_id in _FORMERLY_FREE_IDS:
            file_by_id.pop(promise_id, None)
        for file in sorted(directory.glob("[!.]*.yaml")):  # skips the hidden files of editors
            bodies[file] = _read_catalogue(file, file_by_id)
        all_ids.update(file_by_id)
    for file, body in bodies.items():
        for _, entry in _document_entries(body.get("document", {})):
            for promise_id in _listed_ids(entry):
                if promise_id not in all_ids:
                    raise _invalid_catalogue_error(
                        file, f"`document` names {promise_id}, which is not the id of any promise."
                    )
    return [(file.stem, body) for file, body in bodies.items()]


def _read_catalogue(file: Path, file_by_id: dict[str, str]) -> Any:
    """Return a catalogue's content with all values as text, and add its ids to `file_by_id`. Raises Refusal."""
    try:
        if is_trusted_shipped_file(file):
            parsed = yaml_files.YamlDocument(yaml_files.read_shipped_as_text(file))
        else:
            parsed = yaml_files.read(file, unquoted=lambda value, text, _: "" if value is None else text)
        mistake = next(parsed.mistakes("it"), "") or next(_validate_catalogue(parsed.body, file.name, file_by_id), "")
    except yaml_files.UnreadableYaml as error:
        mistake = f"{error}."
    if mistake:
        raise _invalid_catalogue_error(file, mistake)
    return parsed.body


def _document_entries(groups: Mapping[str, Any]) -> Iterator[tuple[str, Any]]:
    """Yield the name and the YAML value of each item under all headings of a catalogue's `document`."""
    for named_items in groups.values():
        yield from named_items.items()


def _invalid_catalogue_error(file: Path, mistake: str) -> Refusal:
    return Refusal(f"The catalogue {file} has a mistake: {mistake}", "", ExitCode.USAGE)


def _validate_catalogue(body: Any, file: str, file_by_id: dict[str, str]) -> Iterator[str]:
    """Yield a message for each error in one catalogue file, and add its ids to `file_by_id` to detect duplicates."""
    if not isinstance(body, dict) or not isinstance(body.get("requirements"), list):
        yield "it needs the key `requirements`, with a list of promises below it."
        return
    for number, entry in enumerate(body["requirements"], 1):
        if not isinstance(entry, dict):
            yield f"promise number {number} needs keys, such as {{id: WB-900, title: ...}}."
            continue
        name = str(entry.get("id") or f"promise number {number}")
        yield from (f"{name} {mistake}." for mistake in _validate_promise(entry))
        if name in file_by_id:
            yield f"{name} occurs twice, first in {file_by_id[name]}. Give one of them another id."
        file_by_id[name] = file
    yield from _validate_document(body.get("document", {}))


def _validate_promise(entry: Mapping[str, Any]) -> Iterator[str]:
    """Yield a message for each error in one promise. Unknown keys are allowed, unless they look like typos."""
    known_keys = (*_PROMISE_TEXT_KEYS, "evidence", "refusal", "judged_by")
    for key in entry:
        if key in known_keys:
            continue
        for intended_key in difflib.get_close_matches(key.lower(), _PROMISE_TEXT_KEYS, n=1, cutoff=0.75):
            if intended_key not in entry:
                yield f"has the key {key!r}: write {intended_key!r}"
    yield from (f"lacks {key!r}" for key in ("id", "title") if not entry.get(key))
    for key in _PROMISE_TEXT_KEYS:
        if not isinstance(entry.get(key, ""), str):
            yield f"needs text as its {key}: put it in quotes"
    judged_by = entry.get("judged_by", [])
    if not isinstance(judged_by, list) or not all(isinstance(phrase, str) and phrase for phrase in judged_by):
        yield "needs strings as its judged_by, such as [is still there]"
    if len(str(entry.get("id")).split()) > 1:
        yield "has a space in its id, so the id cannot be used as a tag"
    if entry.get("harm", "none") not in _HARM_LEVELS:
        yield f"has the harm {entry['harm']!r}; use one of: {', '.join(_HARM_LEVELS)}"


def _validate_document(groups: Any) -> Iterator[str]:
    """Yield a message for each error in a catalogue's `document` section."""
    if not isinstance(groups, dict) or not all(isinstance(named_items, dict) for named_items in groups.values()):
        yield "`document` must map each heading to its named parts, such as {Heading: {Part: [WB-900]}}."
        return
    for name, entry in _document_entries(groups):
        options = dict(entry) if isinstance(entry, dict) else {"ids": entry}
        ids = options.pop("ids", [] if "includes" in options else None)
        all_strings = isinstance(ids, list) and all(isinstance(value, str) for value in (*ids, *options.values()))
        if not all_strings or options.keys() - _ITEM_TEXT_KEYS:
            yield f"the part {name!r} of `document` needs a list of ids, or {{ids: [...], how: ..., tag: ...}}."
        elif "includes" in options and options["includes"] not in groups:
            yield f"the part {name!r} includes {options['includes']!r}, which is not a heading of `document`."
        elif {"tag", "fallback_tag"} <= options.keys():
            yield f"the part {name!r} has both `tag` and `fallback_tag`. Remove one of them."
