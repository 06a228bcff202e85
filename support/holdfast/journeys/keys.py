"""The values by which a record is removed, where the website has given them and may give them again."""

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
_RANDOM = re.compile(r"(?i:[0-9a-f]{8}(-[0-9a-f]{4}){3}-|[0-9a-f]{24})|(?<![A-Z\d])0[1-7][A-Z\d]{24}(?![A-Z\d])")
_OWN = {"id", "prefix"}
_NO_KEY = re.compile(r"(?i)[cx]srf|token|nonce|etag")


@dataclass(frozen=True)
class Keys:
    """Those of one write."""

    records: Records

    def of(self, session: Session) -> str:
        """Empty if no other record can get it: it is random, or has the scenario's prefix, or there is none."""
        values = [session["values"].get(name, self._earlier.get(name)) for name in self._names]
        keys, prefix = [str(one) for one in values if one is not None], self.records.customer.shared.prefix
        return "/".join(one for one in keys if prefix not in one and not _RANDOM.search(one))

    @cached_property
    def _earlier(self) -> dict[str, object]:
        return {name: one for name, one in self.records.customer.known.items() if name not in self.records.kept}

    @cached_property
    def _names(self) -> list[str]:
        """What the write has kept itself counts before a parent's key, and the URL before the rest of a request."""
        write, made = self.records.write, self.records.made_by
        in_url, anywhere = _used_in(write.undo, "target", "query"), script.used(write.undo)
        its_steps = (step for step in made.steps if any(made.writes[one] is write for one in step["writes"]))
        own = {name for step in its_steps for name in step["keep"]}
        in_path = _used_in([{**step, "target": step["target"].partition("?")[0]} for step in write.undo], "target")
        if not _OWN.isdisjoint(in_path if own & in_path else in_url):
            return []
        kept = {name for action in self.records.customer.actions.values() for name in action.keep}
        sent = {name for name in _used_in(write.undo, "json", "form", "text") if not _NO_KEY.search(name)}
        tiers = [own & in_url, own & sent]
        if _OWN.isdisjoint(anywhere):
            tiers += [kept & in_url, kept & sent, own & anywhere]
        return sorted(next(filter(None, tiers), ()))


def asks_by_id(records: Records) -> bool:
    """Whether the reading action sends or expects {id}. A header, such as an Idempotency-Key, names no record."""
    return "id" in script.used([{**step, "headers": {}} for step in records.write.read])


def _used_in(steps: Sequence[Step], *parts: str) -> set[str]:
    return script.used([{key: step[key] for key in ("keep", "values", *parts)} for step in steps])
