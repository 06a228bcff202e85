"""The platform's database: etcd, through its JSON gateway."""

import base64
import json
import logging
import time
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

import httpx
from ref_common import calls, log
from ref_common.errors import Refusal

from persys_cloud.settings import Cloud
from persys_cloud.web import KeptConnections

ABSENT = 0  # the revision of a key that is not there


class Away(Refusal):
    """The database did not answer. Customers are told whether something may have been stored all the same."""

    def __init__(self, uncertain: bool = False) -> None:
        if uncertain:
            super().__init__(503, "store_uncertain", "Nobody knows yet whether this was stored. Please try again.")
        else:
            super().__init__(503, "store_unavailable", "The database cannot be reached. Please try again.")


@dataclass(frozen=True)
class Entry:
    """What a key holds, the revision of its last change, and whether it ends with a lease."""

    value: str
    revision: int
    leased: bool


def _coded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def _text(coded: str) -> str:
    return base64.b64decode(coded).decode()


def _range(key: str) -> dict[str, str]:
    """One key, or all that begin with it where it ends with a slash: 0 is the character after that."""
    return {"key": _coded(key)} | ({"range_end": _coded(f"{key[:-1]}0")} if key.endswith("/") else {})


class Store:
    """Every call raises Away when the database does not answer."""

    def __init__(self, settings: Cloud) -> None:
        self._client = calls.client(
            f"http://{settings.etcd_endpoints}/v3", settings.store_timeout_s, transport=KeptConnections()
        )
        self.mode = "starting"  # until the first answer; then normal, or degraded
        self.since = time.time()  # of the mode

    async def read(self, *keys: str) -> list[dict[str, Entry]]:
        """What is at or below each key at one and the same moment, by the last part of its name."""
        told = await self._ask("/kv/txn", {"success": [{"request_range": _range(key)} for key in keys]})
        return [
            {
                _text(one["key"]).rpartition("/")[2]: Entry(
                    _text(one.get("value", "")), int(one["mod_revision"]), "lease" in one
                )
                for one in found["response_range"].get("kvs", ())
            }
            for found in told["responses"]
        ]

    async def get(self, key: str) -> Entry | None:
        """What one key holds."""
        (found,) = await self.read(key)
        return next(iter(found.values()), None)

    async def write(
        self,
        puts: Mapping[str, str],
        deletes: Iterable[str] = (),
        *,
        at: Mapping[str, int] | None = None,
        lease: str = "0",
    ) -> int:
        """All changes or none: only while the keys of `at` have these revisions. The new revision, 0 for none."""
        conditions = [{"key": _coded(key), "target": "MOD", "mod_revision": one} for key, one in (at or {}).items()]
        changes: list[Any] = [{"request_delete_range": _range(key)} for key in deletes]
        changes += [{"request_put": {**_range(key), "value": _coded(one), "lease": lease}} for key, one in puts.items()]
        told = await self._ask("/kv/txn", {"compare": conditions, "success": changes}, writes=True)
        return int(told["header"]["revision"]) if told.get("succeeded") else 0

    async def lease(self, seconds: int) -> str:
        """A new lease: keys that are written with it go when it is not renewed for so long."""
        return str((await self._ask("/lease/grant", {"TTL": seconds}))["ID"])

    async def renew(self, lease: str) -> bool:
        """Whether the lease was still there."""
        told = await self._ask("/lease/keepalive", {"ID": lease})
        if "result" not in told:  # the answer is a stream, which tells of errors after its status
            raise Away
        return "TTL" in told["result"]

    async def _ask(self, path: str, body: Any, writes: bool = False) -> Any:
        try:
            answer = (await self._client.post(path, json=body)).raise_for_status()
        except httpx.HTTPError as error:
            self._enter("starting" if self.mode == "starting" else "degraded")
            unsent = isinstance(error, httpx.ConnectError | httpx.ConnectTimeout | httpx.PoolTimeout)
            raise Away(uncertain=writes and not unsent) from error
        self._enter("normal")
        return json.JSONDecoder().raw_decode(answer.text)[0]  # of a stream the first piece

    def _enter(self, mode: str) -> None:
        if mode != self.mode:
            self.mode, self.since = mode, time.time()
            log.event("mode_changed", f"the mode is {mode}", logging.INFO if mode == "normal" else logging.WARNING)
