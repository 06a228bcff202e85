"""The platform's database, asked past the platform: etcd's JSON gateway."""

from __future__ import annotations

import base64
import json
from collections.abc import Callable, Mapping
from typing import Any

from holdfast import HttpResponse, Unknown

Record = Mapping[str, Any]
WORKLOADS, NODES, LEADER = "/workloads/", "/nodes/", "/prow/leader"


def _coded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def beginning_with(key: str) -> dict[str, str]:
    """All keys with this beginning, as etcd is told them."""
    return {"key": _coded(key), "range_end": _coded(key[:-1] + chr(ord(key[-1]) + 1))}


def texts_of(told: Any) -> dict[str, str]:
    """The last part of each key in an answer -> what it holds."""
    pairs = ((base64.b64decode(one.get(part, "")).decode() for part in ("key", "value")) for one in told.get("kvs", ()))
    return {key.rpartition("/")[2]: value for key, value in pairs}


class Records:
    """Every call raises Unknown when the database does not answer."""

    def __init__(self, post: Callable[[str, Any], HttpResponse]) -> None:
        self._post = post

    def texts(self, beginning: str, revision: int = 0) -> dict[str, str]:
        """What the keys with this beginning hold, now or at a revision, by the last part of their names."""
        return texts_of(self._ask("kv/range", beginning_with(beginning) | {"revision": revision}))

    def read(self, beginning: str, revision: int = 0) -> dict[str, Record]:
        """The same of keys that hold JSON."""
        return {name: json.loads(text) for name, text in self.texts(beginning, revision).items()}

    def revision(self) -> int:
        """The number of the last change of anything."""
        return int(self._ask("kv/range", {"key": _coded(LEADER)})["header"]["revision"])

    def changes(self, beginning: str) -> list[int]:
        """The revisions at which the keys with this beginning were made, and last changed."""
        found = self._ask("kv/range", beginning_with(beginning) | {"keys_only": True}).get("kvs", ())
        return sorted({int(one[which]) for one in found for which in ("create_revision", "mod_revision")})

    def history(self, key: str, there_at: int = 0) -> list[Record]:
        """Everything that a key has held, the first first. Of one that may be gone, a revision that had it."""
        entry = self._entry(key, 0) or (self._last_entry(key, there_at) if there_at else None)
        found = []
        while entry:
            found.append(json.loads(base64.b64decode(entry["value"])))
            first = entry["mod_revision"] == entry["create_revision"]
            entry = None if first else self._entry(key, int(entry["mod_revision"]) - 1)
        return found[::-1]

    def put(self, key: str, value: Record, seconds: int) -> None:
        """A key that goes by itself after so many seconds."""
        lease = self._ask("lease/grant", {"TTL": seconds})["ID"]
        self._ask("kv/put", {"key": _coded(key), "value": _coded(json.dumps(value)), "lease": lease})

    def delete(self, beginning: str) -> int:
        """Removes all keys with this beginning; how many they were."""
        return int(self._ask("kv/deleterange", beginning_with(beginning)).get("deleted", 0))

    def _entry(self, key: str, revision: int) -> Any:
        return next(iter(self._ask("kv/range", {"key": _coded(key), "revision": revision}).get("kvs", ())), None)

    def _last_entry(self, key: str, there: int) -> Any:
        gone = self.revision()
        while gone - there > 1:
            middle = (there + gone) // 2
            there, gone = (middle, gone) if self._entry(key, middle) else (there, middle)
        return self._entry(key, there)

    def _ask(self, path: str, body: Any) -> Any:
        answer = self._post(f"/v3/{path}", body)
        if answer.status != 200:
            raise Unknown(f"the platform's database cannot be read: {answer}")
        return answer.body
