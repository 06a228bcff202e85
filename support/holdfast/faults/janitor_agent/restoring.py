"""Reverts a recorded change of an object: first its values, then its field ownership.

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

ManagedFieldPath = tuple[str, ...]  # as in managedFields: ("f:spec", "f:containers", 'k:{"name":"web"}', "f:image")

MANAGER = "holdfast"  # the field manager that every write of a fault and of its revert must name
_UNTRACKED = "before-first-apply"  # gets all fields, the fault's too, when an object without managers is applied
_WRITE_ATTEMPTS = 8  # a write conflicts while a controller keeps updating the object's status
_MISSING: Any = object()


def restore(
    remedy: Mapping[str, Any],
    read: Callable[[], Json | None],
    write: Callable[[list[Json]], str],
    *,
    values: bool = True,
) -> str:
    """Restore a patched object's values and field managers. Return an error message, or "" on success.

    `write` must send a JSON patch as `MANAGER` and return its error. If `values` is false, only the managers are
    restored. This is idempotent, and leaves an object alone that was deleted or replaced.
    """
    patch_builders = (value_restoring_patch, _ownership_patch) if values else (_ownership_patch,)
    for build_patch in patch_builders:
        problem = ""
        version = None
        for _ in range(_WRITE_ATTEMPTS):
            body = read()
            if body is None or body["metadata"]["uid"] != remedy["uid"]:
                return ""
            if problem and body["metadata"].get("resourceVersion") == version:  # the error was not a conflict
                break
            version = body["metadata"].get("resourceVersion")
            patch = build_patch(body, remedy)
            precondition = [_replace_operation("/metadata/resourceVersion", version)] if version else []
            problem = write([*patch, *precondition]) if patch else ""
            if not problem:
                break
        if problem:
            return problem
    return ""


def is_defective(pod: Json, remedy: Mapping[str, Any]) -> bool:
    """Return whether a pod's spec has the defective images and values that the fault's record lists.

    A label is no proof, because GitOps reverts the defect but leaves the label. If the record lists nothing, any pod
    that is not Ready counts as defective.
    """
    if marks := remedy.get("marks"):
        spec = json.dumps(pod.get("spec", {}))
        return all(json.dumps(mark)[1:] in spec for mark in marks)  # a webhook may prefix an image with its mirror
    return not is_ready(pod)


def value_at(body: Json, pointer: str) -> Any:
    """Return the value at a JSON pointer, or None if there is none."""
    value: Any = body
    for key in _split_json_pointer(pointer):
        if isinstance(value, list):
            value = dict(enumerate(value)).get(int(key)) if key.isdigit() else None
        else:
            value = (value or {}).get(key)
    return value


def fields_of(entry: Mapping[str, Any]) -> set[ManagedFieldPath]:
    """Return the paths of the fields that an entry of managedFields owns."""

    def walk(tree: Json, path: ManagedFieldPath) -> set[ManagedFieldPath]:
        owned: set[ManagedFieldPath] = set()
        if path and (not tree or "." in tree):
            owned.add(path)
        for key, subtree in tree.items():
            if key != ".":
                owned |= walk(subtree, (*path, key))
        return owned

    return walk(entry.get("fieldsV1") or {}, ())


def is_ours(entry: Mapping[str, Any]) -> bool:
    """Return whether an entry of managedFields comes from holdfast's own patches."""
    return (entry.get("manager"), entry.get("operation")) == (MANAGER, "Update")


def value_restoring_patch(body: Json, remedy: Mapping[str, Any]) -> list[Json]:
    """Return the JSON patch that restores an object's original values, keeping other field managers' changes."""
    patch = []
    for operation in remedy["patch"]:
        if operation["op"] != "replace" or any(key.isdigit() for key in _split_json_pointer(operation["path"])):
            return list(remedy["patch"])
        current = value_at(body, operation["path"])
        scope = _field_at(operation["path"])
        merge = _RevertMerge.for_object(body, remedy, scope)
        restored = merge.restored_value(scope, operation["value"], current, remedy.get("sets"))
        if restored != current:
            patch.append({**operation, "op": "add" if current is None else "replace", "value": restored})
    return patch


@dataclass(frozen=True)
class _RevertMerge:
    """A three-way merge of original, current and injected values, which uses field ownership to decide."""

    our_fields: set[ManagedFieldPath]
    # Owned only by others. A manager that applies the fault's value, as read from the live object, merely shares it.
    foreign_fields: set[ManagedFieldPath]
    known_fields: set[ManagedFieldPath]  # owned by anybody, now or before the fault
    changed_by_others: bool

    @classmethod
    def for_object(cls, body: Json, remedy: Mapping[str, Any], scope: ManagedFieldPath) -> _RevertMerge:
        """Build the merge for the fields under `scope`, from the object's current and recorded managedFields."""
        entries = body["metadata"].get("managedFields") or []
        recorded = remedy.get("owners") or []
        untracked_is_new = not any(entry.get("manager") == _UNTRACKED for entry in recorded)
        our_entries: list[Json] = []
        other_entries: list[Json] = []
        for entry in entries:
            if is_ours(entry) or (untracked_is_new and entry.get("manager") == _UNTRACKED):
                our_entries.append(entry)
            elif _fields_under(fields_of(entry), scope):
                other_entries.append(entry)
        recorded_times = {_manager_key(entry): entry.get("time") for entry in recorded}
        has_newer_write = any(recorded_times.get(_manager_key(entry)) != entry.get("time") for entry in other_entries)
        our_fields = _all_fields(our_entries)
        return cls(
            our_fields=our_fields,
            foreign_fields=_all_fields(other_entries) - our_fields,
            known_fields=_all_fields([*entries, *recorded]),
            changed_by_others=remedy.get("owners") is not None and has_newer_write,
        )

    def restored_value(self, path: ManagedFieldPath, original: Any, current: Any, injected: Any) -> Any:
        """Return the value that a field should have after the revert, or `_MISSING` if it should be removed."""
        if original == current:
            return current
        was_added = original is _MISSING
        children = {field[len(path)] for field in _fields_under(self.known_fields, path) if field != path}
        if children and isinstance(current, dict) and not (was_added and path[-1].startswith("k:")):
            merged = self._restore_children(path, _index_map(original), _index_map(current), _index_map(injected))
            if was_added and not merged:
                return _MISSING
            return {key.removeprefix("f:"): value for key, value in merged.items()}
        item_keys = [key for key in children if key.startswith("k:")]
        if isinstance(current, list) and item_keys:
            merged = self._restore_children(
                path,
                _index_list(original, item_keys),
                _index_list(current, item_keys),
                _index_list(injected, item_keys),
            )
            if was_added and not merged:
                return _MISSING
            return list(merged.values())
        return self._restore_atomic(path, original, current, injected)

    def _restore_children(self, path: ManagedFieldPath, original: Json, current: Json, injected: Json) -> Json:
        """Return the reverted entries of a map or keyed list, in their original order unless others have added any."""
        merged: Json = {}
        for key in original | current:
            value = self.restored_value(
                (*path, key), original.get(key, _MISSING), current.get(key, _MISSING), injected.get(key, _MISSING)
            )
            if value is not _MISSING:
                merged[key] = value
        if merged.keys() <= original.keys():
            return merged
        return {key: merged[key] for key in current | merged if key in merged}

    def _restore_atomic(self, path: ManagedFieldPath, original: Any, current: Any, injected: Any) -> Any:
        """Return the reverted value of a field that is owned as a whole, such as a scalar or an atomic list."""
        if current is not _MISSING and _fields_under(self.foreign_fields, path):
            all_lists = all(isinstance(value, list) for value in (original, current, injected))
            if not all_lists or len(original) != len(injected):
                return current
            # Another manager has rewritten the list, so revert only the items that still come from the fault.
            items: list[Any] = []
            for item in current:
                is_injected = item in injected and item not in original
                items.append(original[injected.index(item)] if is_injected else item)
            return items
        if _fields_under(self.our_fields, path):
            return original
        # Scaling to 0 leaves the replica count without a manager.
        if type(injected) is type(current) is int and current != injected:
            return current
        # The field was removed, or set by a default or a webhook.
        return current if self.changed_by_others and injected is _MISSING else original


def _ownership_patch(body: Json, remedy: Mapping[str, Any]) -> list[Json]:
    """Return the JSON patch that gives the fields which holdfast took back to their previous managers.

    A field that another manager has taken since then stays with that manager.
    """
    entries = body["metadata"].get("managedFields") or []
    recorded = remedy.get("owners") or []
    our_fields = _all_fields(filter(is_ours, entries))
    taken: set[ManagedFieldPath] = set()
    for operation in remedy["patch"]:
        taken |= _fields_under(our_fields, _field_at(operation["path"]))

    current = {_manager_key(entry): fields_of(entry) for entry in entries}
    desired: dict[tuple[Any, ...], set[ManagedFieldPath]] = {}
    for entry in entries:
        fields = fields_of(entry)
        desired[_manager_key(entry)] = fields - taken if is_ours(entry) else fields
    for entry in recorded:
        desired.setdefault(_manager_key(entry), set()).update(fields_of(entry) & taken)
    desired = {manager: fields for manager, fields in desired.items() if fields}
    if desired == current:
        return []
    entry_by_manager = {_manager_key(entry): entry for entry in [*recorded, *entries]}
    restored = [{**entry_by_manager[manager], "fieldsV1": _to_fields_v1(fields)} for manager, fields in desired.items()]
    # To the API server, [{}] means "no managers".
    return [_replace_operation("/metadata/managedFields", restored or [{}])]


def _manager_key(entry: Mapping[str, Any]) -> tuple[Any, ...]:
    """Return the values by which the API server tells the entries of managedFields apart."""
    version = entry.get("apiVersion") if entry.get("operation") == "Update" else None
    return entry.get("manager"), entry.get("operation"), entry.get("subresource"), version


def _all_fields(entries: Iterable[Mapping[str, Any]]) -> set[ManagedFieldPath]:
    """Return the fields that any of these managedFields entries owns."""
    fields: set[ManagedFieldPath] = set()
    for entry in entries:
        fields |= fields_of(entry)
    return fields


def _fields_under(fields: set[ManagedFieldPath], path: ManagedFieldPath) -> set[ManagedFieldPath]:
    return {field for field in fields if field[: len(path)] == path}


def _to_fields_v1(fields: set[ManagedFieldPath]) -> Json:
    """Encode field paths as the nested `fieldsV1` structure of managedFields."""
    tree: Json = {}
    for field in sorted(fields, key=len, reverse=True):
        node = tree
        for key in field:
            node = node.setdefault(key, {})
        if node:
            node["."] = {}
    return tree


def _index_map(value: Any) -> Json:
    """Return a map's values by their managedFields keys ("f:<name>"), or {} if the value is not a map."""
    return {f"f:{key}": child for key, child in value.items()} if isinstance(value, dict) else {}


def _index_list(value: Any, keys: Sequence[str]) -> Json:
    """Return a list's items by their managedFields keys ("k:{...}"), or {} if the value is not a list."""
    if not isinstance(value, list):
        return {}
    key_names = sorted(json.loads(keys[0][2:]))
    key_by_canonical_form = {json.dumps(json.loads(key[2:]), sort_keys=True): key for key in keys}
    items: Json = {}
    for item in value:
        canonical = json.dumps({name: item.get(name) for name in key_names})
        key = key_by_canonical_form.get(canonical, f"k:{canonical}")
        while key in items:  # items may share a key, such as environment variables with the same name
            key += " "
        items[key] = item
    return items


def _split_json_pointer(pointer: str) -> list[str]:
    return [key.replace("~1", "/").replace("~0", "~") for key in pointer.split("/")[1:]]


def _field_at(pointer: str) -> ManagedFieldPath:
    """Convert a JSON pointer to a managedFields path, which ends before the first list index."""
    keys = _split_json_pointer(pointer)
    end = next((index for index, key in enumerate(keys) if key.isdigit() or key == "-"), len(keys))
    return tuple(f"f:{key}" for key in keys[:end])


def _replace_operation(pointer: str, value: Any) -> Json:
    return {"op": "replace", "path": pointer, "value": value}
