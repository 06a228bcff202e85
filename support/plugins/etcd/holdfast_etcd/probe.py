"""The etcd writer. It runs in the observer's pod, so it imports only the standard library and `plugin.probe`."""

from __future__ import annotations

import asyncio
import base64
import json
import math
import socket
import time
from collections.abc import Mapping
from typing import Any

from holdfast.plugin.probe import LedgerProbe, Reply, Result, exchange

_FIND_LEADER_TIMEOUT_S = 1.0
_PUT_TIMEOUT_S = 2.0
_LEADER_CACHE_S = 0.5  # half of etcd's default election timeout


class EtcdProbe(LedgerProbe):
    """Writes one key per attempt to the current leader, or to a fixed member if the spec has its IP as `member`."""

    def __init__(self, spec: Mapping[str, Any]) -> None:
        super().__init__(spec, _FIND_LEADER_TIMEOUT_S + _PUT_TIMEOUT_S)
        self._host = spec["host"]
        self._port = spec["port"]
        self._key_prefix = spec["prefix"]
        self._lease_id = spec["lease"]
        self._fixed_member_ip: str = spec.get("member", "")
        self._cached_leader = ("", 0)
        self._cache_expires_at = -math.inf

    async def attempt(self, seq: int) -> Result:
        """Write the key with sequence number `seq`, without retrying.

        The outcome is "ok" if etcd confirmed the write, and "fail" if nothing was sent. Otherwise it is "info", which
        means unknown: etcd may apply a request that it has not confirmed.
        """
        try:
            async with asyncio.timeout(_FIND_LEADER_TIMEOUT_S):
                ip, term = (self._fixed_member_ip, 0) if self._fixed_member_ip else await self._find_leader()
        except (OSError, LookupError) as error:  # TimeoutError is an OSError
            return Result("fail", str(error) or "timed out while looking for the leader")

        key = _to_base64(f"{self._key_prefix}{self.name}/{seq}")
        value = _to_base64(str(self.note(seq)))
        reply = await self._post(ip, "kv/put", {"key": key, "value": value, "lease": self._lease_id}, _PUT_TIMEOUT_S)
        if reply.status != 200:
            self._cache_expires_at = -math.inf
            return Result("info" if reply.sent else "fail", reply.error or reply.body.decode(errors="replace"))
        if int(reply.json()["header"]["raft_term"]) != term:
            return Result("ok")  # the member may have forwarded the request, so it is not known who confirmed it
        return Result("ok", answered_by=ip, timeline=f"{term:08X}")

    async def _find_leader(self) -> tuple[str, int]:
        """Return the leader's IP address and Raft term, which are cached briefly.

        Raise LookupError if there is none.
        """
        now = time.monotonic()
        if now < self._cache_expires_at:
            return self._cached_leader
        loop = asyncio.get_running_loop()
        addresses = await loop.getaddrinfo(self._host, self._port, family=socket.AF_INET, type=socket.SOCK_STREAM)
        # Query all members at once, so that a frozen one cannot delay the attempt.
        tasks = [asyncio.create_task(self._fetch_status(str(address[0]))) for *_, address in addresses]
        try:
            for completed in asyncio.as_completed(tasks):
                ip, status = await completed
                if status and status.get("leader") == status["header"]["member_id"]:
                    self._cached_leader = (ip, int(status["raftTerm"]))
                    self._cache_expires_at = now + _LEADER_CACHE_S
                    return self._cached_leader
        finally:
            for task in tasks:
                task.cancel()
        raise LookupError("no member is the leader")

    async def _fetch_status(self, ip: str) -> tuple[str, Any]:
        """Return `ip` together with that member's status, which is None if the request failed."""
        reply = await self._post(ip, "maintenance/status", {}, _FIND_LEADER_TIMEOUT_S)
        return ip, reply.json() if reply.status == 200 else None

    async def _post(self, ip: str, path: str, body: object, timeout_s: float) -> Reply:
        """Send a request to a member's JSON gateway. A network error is returned in the reply, and not raised."""
        return await exchange(f"http://{ip}:{self._port}/v3/{path}", "POST", {}, json.dumps(body).encode(), timeout_s)


def _to_base64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


PROBE = EtcdProbe  # the observer looks for this name
