"""Finds the server-assigned keys by which records are deleted, and which the server could reuse after data loss."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property

from holdfast.journeys import script
from holdfast.journeys.customer import Session
from holdfast.journeys.records import Records
from holdfast.journeys.script import Step

# A UUID, an ObjectId of MongoDB, or a ULID.
_RANDOM_ID = re.compile(r"(?i:[0-9a-f]{8}(-[0-9a-f]{4}){3}-|[0-9a-f]{24})|(?<![A-Z\d])0[1-7][A-Z\d]{24}(?![A-Z\d])")
_GENERATED_PLACEHOLDERS = {"id", "prefix"}
_NOT_A_RECORD_KEY = re.compile(r"(?i)[cx]srf|token|nonce|etag")


@dataclass(frozen=True)
class ReusableKeys:
    """Finds the reusable, server-assigned key (such as an order number) of each record that one action creates."""

    records: Records

    def key_for(self, session: Session) -> str:
        """Return the key by which the record written in this session is deleted, if the server could reuse that key.

        Return "" if there is no such risk: the key is random, contains the scenario's prefix, or does not exist.
        """
        values = [session["values"].get(name, self._earlier_values.get(name)) for name in self._key_placeholders]
        keys = [str(value) for value in values if value is not None]
        prefix = self.records.customer.shared.prefix
        return "/".join(key for key in keys if prefix not in key and not _RANDOM_ID.search(key))

    @cached_property
    def _earlier_values(self) -> dict[str, object]:
        """The placeholder values from earlier steps of the scenario that this script does not overwrite."""
        return {
            name: value
            for name, value in self.records.customer.available_values.items()
            if name not in self.records.kept_names
        }

    @cached_property
    def _key_placeholders(self) -> list[str]:
        """The placeholders that identify the record in its delete request, or [] if holdfast's {id} or {prefix} does.

        Values from the write's response take priority over a parent record's key, and the URL over other fields.
        """
        write, journey = self.records.write, self.records.source_script
        in_url = _placeholders_in_fields(write.undo, "target", "query")
        anywhere = script.used_placeholders(write.undo)
        kept_by_write: set[str] = set()
        for step in journey.steps:
            if any(journey.writes[number] is write for number in step["writes"]):
                kept_by_write.update(step["keep"])
        in_path = _placeholders_in_fields(
            [{**step, "target": step["target"].partition("?")[0]} for step in write.undo], "target"
        )
        identifying = in_path if kept_by_write & in_path else in_url
        if _GENERATED_PLACEHOLDERS & identifying:
            return []

        kept_by_any_action: set[str] = set()
        for action in self.records.customer.actions.values():
            kept_by_any_action.update(action.keep)
        in_body = {
            name
            for name in _placeholders_in_fields(write.undo, "json", "form", "text")
            if not _NOT_A_RECORD_KEY.search(name)
        }
        candidates = [kept_by_write & in_url, kept_by_write & in_body]
        if _GENERATED_PLACEHOLDERS.isdisjoint(anywhere):
            candidates += [kept_by_any_action & in_url, kept_by_any_action & in_body, kept_by_write & anywhere]
        for names in candidates:
            if names:
                return sorted(names)
        return []


def reads_back_by_id(records: Records) -> bool:
    """Return whether the read-back action sends or expects the record's {id}.

    Headers do not count, because one such as Idempotency-Key does not identify a record.
    """
    return "id" in script.used_placeholders([{**step, "headers": {}} for step in records.write.read])


def _placeholders_in_fields(steps: Sequence[Step], *fields: str) -> set[str]:
    """Return the names of the placeholders that the given fields of the steps need."""
    return script.used_placeholders([{key: step[key] for key in ("keep", "values", *fields)} for step in steps])
