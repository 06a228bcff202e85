"""Takes a recorded change of an object back: its values, then its field ownership.

The run, `holdfast halt` and the janitor share this. A `remedy` is the data of a ByPatch or ByDeletion in an intent.

The API server makes whoever changes a field its only manager, also when the change puts the old value back. A later
server-side apply of another value then ends in a conflict. Only a write that changes no value can hand a field back.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .api import Json, is_ready

Field = tuple[str, ...]  # as in managedFields: ("f:spec", "f:containers", 'k:{"name":"web"}', "f:image")

MANAGER = "holdfast"  # the field manager that every write of a fault and of its revert must name
_UNTRACKED = "before-first-apply"  # gets all fields, the fault's too, when an object without managers is applied
_TRIES = 8  # of one write, while a controller keeps updating the object's status
_MISSING: Any = object()


def restore(
    remedy: Mapping[str, Any],
    read: Callable[[], Json | None],
    write: Callable[[list[Json]], str],
    *,
    values: bool = True,
) -> str:
    """Returns the error, or "". Idempotent. An object that is gone or was replaced is left alone.

    `write` sends a JSON patch as MANAGER and returns its error. Without `values`, only ownership is handed back.
    """
    for step in (values_back, _owners_back) if values else (_owners_back,):
        problem, version = "", None
        for _ in range(_TRIES):
            body = read()
            if body is None or body["metadata"]["uid"] != remedy["uid"]:
                return ""
            if problem and body["metadata"].get("resourceVersion") == version:  # it was no conflict
                break
            version, patch = body["metadata"].get("resourceVersion"), step(body, remedy)
            unchanged = [_replace("/metadata/resourceVersion", version)] if version else []
            if not (problem := write([*patch, *unchanged]) if patch else ""):
                break
        if problem:
            return problem
    return ""


def is_defective(pod: Json, remedy: Mapping[str, Any]) -> bool:
    """Whether a selected pod has the defect itself. A label does not tell: GitOps takes back the defect, not the label.

    Where the record names no defect, a pod that is Ready has none.
    """
    if marks := remedy.get("marks"):
        spec = json.dumps(pod.get("spec", {}))
        return all(json.dumps(mark)[1:] in spec for mark in marks)  # a webhook may prefix an image with its mirror
    return not is_ready(pod)


def value_at(body: Json, pointer: str) -> Any:
    """The value at a JSON pointer, or None."""
    found: Any = body
    for key in _keys(pointer):
        if isinstance(found, list):
            found = dict(enumerate(found)).get(int(key)) if key.isdigit() else None
        else:
            found = (found or {}).get(key)
    return found


def fields_of(entry: Mapping[str, Any]) -> set[Field]:
    """The fields that an entry of managedFields owns."""

    def walk(tree: Json, path: Field) -> set[Field]:
        own = {path} if path and (not tree or "." in tree) else set()
        return own.union(*(walk(below, (*path, key)) for key, below in tree.items() if key != "."))

    return walk(entry.get("fieldsV1") or {}, ())


def is_ours(entry: Mapping[str, Any]) -> bool:
    return (entry.get("manager"), entry.get("operation")) == (MANAGER, "Update")


def values_back(body: Json, remedy: Mapping[str, Any]) -> list[Json]:
    """The recorded patch, without what would undo the work of another manager."""
    patch = []
    for one in remedy["patch"]:
        if one["op"] != "replace" or any(key.isdigit() for key in _keys(one["path"])):
            return list(remedy["patch"])
        now, scope = value_at(body, one["path"]), _scope(one["path"])
        wanted = _Merge.of(body, remedy, scope).back(scope, one["value"], now, remedy.get("sets"))
        if wanted != now:
            patch.append({**one, "op": "add" if now is None else "replace", "value": wanted})
    return patch


@dataclass(frozen=True)
class _Merge:
    """Who owns the fields below one path now."""

    ours: set[Field]
    theirs: set[Field]  # theirs alone: who applies the fault's value, as read from the live object, only shares it
    known: set[Field]  # also those that were owned before the fault
    meddled: bool  # whether another manager has written there since

    @classmethod
    def of(cls, body: Json, remedy: Mapping[str, Any], scope: Field) -> _Merge:
        entries, before = body["metadata"].get("managedFields") or [], remedy.get("owners")
        untracked = not any(one.get("manager") == _UNTRACKED for one in before or [])
        own = [one for one in entries if is_ours(one) or (untracked and one.get("manager") == _UNTRACKED)]
        others = [one for one in entries if one not in own and _below(fields_of(one), scope)]
        times = {_identity(one): one.get("time") for one in before or []}
        meddled = before is not None and any(times.get(_identity(one)) != one.get("time") for one in others)
        return cls(_union(own), _union(others) - _union(own), _union([*entries, *(before or [])]), meddled)

    def back(self, path: Field, before: Any, now: Any, sets: Any) -> Any:
        """The value that a field is to have. `sets` is what the fault has asked for there."""
        if before == now:
            return now
        children = {one[len(path)] for one in _below(self.known, path) if one != path}
        if children and isinstance(now, dict) and not (before is _MISSING and path[-1].startswith("k:")):
            merged = self._each(path, _by_field(before), _by_field(now), _by_field(sets))
            return {key[2:]: value for key, value in merged.items()} or ({} if before is not _MISSING else before)
        if isinstance(now, list) and (keys := [key for key in children if key.startswith("k:")]):
            merged = self._each(path, _by_key(before, keys), _by_key(now, keys), _by_key(sets, keys))
            return list(merged.values()) or ([] if before is not _MISSING else before)
        return self._whole(path, before, now, sets)

    def _each(self, path: Field, before: Json, now: Json, sets: Json) -> Json:
        """In the order of before, unless another manager has added something."""

        def one(key: str) -> Any:
            return self.back((*path, key), *(part.get(key, _MISSING) for part in (before, now, sets)))

        merged = {key: value for key in {**before, **now} if (value := one(key)) is not _MISSING}
        return (
            merged
            if merged.keys() <= before.keys()
            else {key: merged[key] for key in {**now, **merged} if key in merged}
        )

    def _whole(self, path: Field, before: Any, now: Any, sets: Any) -> Any:
        if now is not _MISSING and _below(self.theirs, path):
            if all(isinstance(one, list) for one in (before, now, sets)) and len(before) == len(sets):
                return [before[sets.index(one)] if one in sets and one not in before else one for one in now]
            return now
        if _below(self.ours, path):
            return before
        if type(sets) is type(now) is int and now != sets:  # scaling to 0 leaves the replica count without a manager
            return now
        return now if self.meddled and sets is _MISSING else before  # removed, or set by a default or a webhook


def _owners_back(body: Json, remedy: Mapping[str, Any]) -> list[Json]:
    """Hands each field that we hold to those who held it before. What another manager has taken stays with it."""
    entries = body["metadata"].get("managedFields") or []
    ours = _union(filter(is_ours, entries))
    taken = {field for one in remedy["patch"] for field in _below(ours, _scope(one["path"]))}
    held = {_identity(one): fields_of(one) for one in entries}
    wanted = {_identity(one): fields_of(one) - (taken if is_ours(one) else set()) for one in entries}
    for one in remedy.get("owners") or []:
        wanted.setdefault(_identity(one), set()).update(fields_of(one) & taken)
    if (wanted := {who: fields for who, fields in wanted.items() if fields}) == held:
        return []
    heads = {_identity(one): one for one in [*(remedy.get("owners") or []), *entries]}
    restored = [{**heads[who], "fieldsV1": _tree(fields)} for who, fields in wanted.items()]
    return [_replace("/metadata/managedFields", restored or [{}])]  # the API server's spelling of "no managers"


def _identity(entry: Mapping[str, Any]) -> tuple[Any, ...]:
    version = entry.get("apiVersion") if entry.get("operation") == "Update" else None
    return entry.get("manager"), entry.get("operation"), entry.get("subresource"), version


def _union(entries: Iterable[Mapping[str, Any]]) -> set[Field]:
    return {field for entry in entries for field in fields_of(entry)}


def _below(fields: set[Field], path: Field) -> set[Field]:
    return {field for field in fields if field[: len(path)] == path}


def _tree(fields: set[Field]) -> Json:
    tree: Json = {}
    for field in sorted(fields, key=len, reverse=True):
        node = tree
        for key in field:
            node = node.setdefault(key, {})
        node.update({".": {}} if node else {})
    return tree


def _by_field(value: Any) -> Json:
    return {f"f:{key}": one for key, one in value.items()} if isinstance(value, dict) else {}


def _by_key(value: Any, keys: Sequence[str]) -> Json:
    """The items of a list by their keys in managedFields. Items may share a key, as variables of one name do."""
    names = sorted(json.loads(keys[0][2:]))
    spelt = {json.dumps(json.loads(key[2:]), sort_keys=True): key for key in keys}
    found: Json = {}
    for item in value if isinstance(value, list) else []:
        plain = json.dumps({name: item.get(name) for name in names})
        key = spelt.get(plain, f"k:{plain}")
        while key in found:
            key += " "
        found[key] = item
    return found


def _keys(pointer: str) -> list[str]:
    return [key.replace("~1", "/").replace("~0", "~") for key in pointer.split("/")[1:]]


def _scope(pointer: str) -> Field:
    """The field at a JSON pointer, or the first list on the way there."""
    keys = _keys(pointer)
    end = next((at for at, key in enumerate(keys) if key.isdigit() or key == "-"), len(keys))
    return tuple(f"f:{key}" for key in keys[:end])


def _replace(pointer: str, value: Any) -> Json:
    return {"op": "replace", "path": pointer, "value": value}
