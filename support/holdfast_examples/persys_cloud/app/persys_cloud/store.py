"""The platform's database: etcd, through its JSON gateway."""

import base64
import json
import logging
import time
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from ref_common import log
from ref_common.errors import ServiceError

from persys_cloud.client import CallFailed, Client
from persys_cloud.settings import Cloud

ABSENT = 0  # the revision of a key that is not there


class Away(ServiceError):
    """The database did not respond. With `uncertain`, the customer is told that the write may have succeeded."""

    def __init__(self, uncertain: bool = False) -> None:
        if uncertain:
            super().__init__(503, "store_uncertain", "Nobody knows yet whether this was stored. Please try again.")
        else:
            super().__init__(503, "store_unavailable", "The database cannot be reached. Please try again.")


@dataclass(frozen=True)
class Entry:
    """A key's value, the revision of its last change, and whether it is attached to a lease."""

    value: str
    revision: int
    leased: bool


def _to_base64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def _from_base64(encoded: str) -> str:
    return base64.b64decode(encoded).decode()


def _key_range(key: str) -> dict[str, str]:
    """Return the etcd range for a key, or for all keys below it if it ends with a slash."""
    key_range = {"key": _to_base64(key)}
    if key.endswith("/"):
        key_range["range_end"] = _to_base64(f"{key[:-1]}0")  # "0" is the character after "/"
    return key_range


class Store:
    """An etcd client. Methods raise `Away` if the database does not respond."""

    def __init__(self, settings: Cloud) -> None:
        self._client, self._url = Client(settings.store_timeout_s), f"http://{settings.etcd_endpoints}/v3"
        self.mode = "starting"  # until the first response; then "normal" or "degraded"
        self.since = time.time()  # when the mode last changed

    async def read(self, *keys: str) -> list[dict[str, Entry]]:
        """Read several keys or prefixes in one transaction.

        For each, return its entries by their last path segment.
        """
        result = await self._request("/kv/txn", {"success": [{"request_range": _key_range(key)} for key in keys]})
        ranges = []
        for response in result["responses"]:
            entries = {}
            for item in response["response_range"].get("kvs", ()):
                name = _from_base64(item["key"]).rpartition("/")[2]
                entries[name] = Entry(_from_base64(item.get("value", "")), int(item["mod_revision"]), "lease" in item)
            ranges.append(entries)
        return ranges

    async def get(self, key: str) -> Entry | None:
        """Return a key's entry, or None if it does not exist."""
        (entries,) = await self.read(key)
        return next(iter(entries.values()), None)

    async def write(
        self,
        puts: Mapping[str, str],
        deletes: Iterable[str] = (),
        *,
        if_revisions: Mapping[str, int] | None = None,
        lease: str = "0",
    ) -> int:
        """Apply puts and deletes atomically, provided that the keys in `if_revisions` still have those revisions.

        Return the new revision, or 0 if a condition failed.
        """
        conditions = [
            {"key": _to_base64(key), "target": "MOD", "mod_revision": revision}
            for key, revision in (if_revisions or {}).items()
        ]
        changes: list[Any] = [{"request_delete_range": _key_range(key)} for key in deletes]
        changes += [
            {"request_put": {**_key_range(key), "value": _to_base64(value), "lease": lease}}
            for key, value in puts.items()
        ]
        result = await self._request("/kv/txn", {"compare": conditions, "success": changes}, writes=True)
        return int(result["header"]["revision"]) if result.get("succeeded") else 0

    async def lease(self, seconds: int) -> str:
        """Create a lease and return its id. Its keys are deleted if it is not renewed within `seconds`."""
        return str((await self._request("/lease/grant", {"TTL": seconds}))["ID"])

    async def renew(self, lease: str) -> bool:
        """Renew a lease, and return False if it has already expired. Raise `Away` if etcd is unavailable."""
        result = await self._request("/lease/keepalive", {"ID": lease})
        if "result" not in result:  # the response is a stream, which reports errors in its body
            raise Away
        return "TTL" in result["result"]

    async def _request(self, path: str, body: Any, writes: bool = False) -> Any:
        """POST to etcd, update the connection's mode, and return the JSON response.

        `writes` marks a mutating request.
        """
        try:
            response = await self._client.request("POST", self._url + path, json.dumps(body).encode())
            response.require_success()
        except CallFailed as error:
            self._set_mode("starting" if self.mode == "starting" else "degraded")
            raise Away(uncertain=writes and error.maybe_delivered) from error
        self._set_mode("normal")
        return json.JSONDecoder().raw_decode(response.body.decode())[0]  # only the first object, if it is a stream

    def _set_mode(self, mode: str) -> None:
        """Set the connection's mode ("starting", "normal" or "degraded"), and log it if it has changed."""
        if mode != self.mode:
            self.mode, self.since = mode, time.time()
            log.event("mode_changed", f"the mode is {mode}", logging.INFO if mode == "normal" else logging.WARNING)
