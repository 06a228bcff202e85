"""A client that reads and writes the platform's database directly, through etcd's JSON gateway."""

from __future__ import annotations

import base64
import json
from collections.abc import Callable, Mapping
from typing import Any

from holdfast import HttpResponse, Unknown

Record = Mapping[str, Any]
WORKLOADS, NODES, LEADER = "/workloads/", "/nodes/", "/prow/leader"


def _to_base64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def prefix_range(prefix: str) -> dict[str, str]:
    """Return the fields of an etcd range request that selects all keys with this prefix."""
    return {"key": _to_base64(prefix), "range_end": _to_base64(prefix[:-1] + chr(ord(prefix[-1]) + 1))}


def decode_range_response(range_response: Any) -> dict[str, str]:
    """Decode an etcd range response into a mapping from each key's last path segment to its value."""
    values = {}
    for entry in range_response.get("kvs", ()):
        key = base64.b64decode(entry.get("key", "")).decode()
        values[key.rpartition("/")[2]] = base64.b64decode(entry.get("value", "")).decode()
    return values


class EtcdRecords:
    """A client for the platform's etcd. Every method raises Unknown if a request fails."""

    def __init__(self, post: Callable[[str, Any], HttpResponse]) -> None:
        self._post = post

    def read_raw(self, prefix: str, revision: int = 0) -> dict[str, str]:
        """Return the raw values under a key prefix, by each key's last path segment. Revision 0 means the latest."""
        return decode_range_response(self._call_api("kv/range", prefix_range(prefix) | {"revision": revision}))

    def read(self, prefix: str, revision: int = 0) -> dict[str, Record]:
        """Return the JSON values under a key prefix, by each key's last path segment. Revision 0 means the latest."""
        return {name: json.loads(text) for name, text in self.read_raw(prefix, revision).items()}

    def revision(self) -> int:
        """Return etcd's current revision."""
        return int(self._call_api("kv/range", {"key": _to_base64(LEADER)})["header"]["revision"])

    def change_revisions(self, prefix: str) -> list[int]:
        """Return the sorted revisions at which the keys with this prefix were created or last modified."""
        revisions = set()
        for entry in self._call_api("kv/range", prefix_range(prefix) | {"keys_only": True}).get("kvs", ()):
            revisions.add(int(entry["create_revision"]))
            revisions.add(int(entry["mod_revision"]))
        return sorted(revisions)

    def history(self, key: str, existed_at: int = 0) -> list[Record]:
        """Return every value that a key has had, oldest first.

        If the key may have been deleted, pass a revision at which it existed as `existed_at`.
        """
        entry = self._get_entry(key, 0)
        if not entry and existed_at:
            entry = self._find_last_entry(key, existed_at)
        versions = []
        while entry:
            versions.append(json.loads(base64.b64decode(entry["value"])))
            is_first = entry["mod_revision"] == entry["create_revision"]
            entry = None if is_first else self._get_entry(key, int(entry["mod_revision"]) - 1)
        return versions[::-1]

    def put(self, key: str, value: Record, seconds: int) -> None:
        """Write a key that expires after `seconds`."""
        lease = self._call_api("lease/grant", {"TTL": seconds})["ID"]
        self._call_api("kv/put", {"key": _to_base64(key), "value": _to_base64(json.dumps(value)), "lease": lease})

    def delete(self, prefix: str) -> int:
        """Delete all keys with this prefix, and return how many there were."""
        return int(self._call_api("kv/deleterange", prefix_range(prefix)).get("deleted", 0))

    def _get_entry(self, key: str, revision: int) -> Any:
        """Return etcd's entry for a key at a revision (0 for the latest), or None if the key did not exist."""
        return next(
            iter(self._call_api("kv/range", {"key": _to_base64(key), "revision": revision}).get("kvs", ())), None
        )

    def _find_last_entry(self, key: str, existed_at: int) -> Any:
        """Return a deleted key's last entry, by binary search from a revision at which it existed."""
        absent_at = self.revision()
        while absent_at - existed_at > 1:
            middle = (existed_at + absent_at) // 2
            if self._get_entry(key, middle):
                existed_at = middle
            else:
                absent_at = middle
        return self._get_entry(key, existed_at)

    def _call_api(self, path: str, body: Any) -> Any:
        """POST to etcd's v3 API and return the JSON response. Raise Unknown if the request fails."""
        response = self._post(f"/v3/{path}", body)
        if response.status != 200:
            raise Unknown(f"a request to the platform's database failed: {response}")
        return response.body
