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

_FIND_S, _PUT_S = 1.0, 2.0  # seconds to find the leader, and for it to confirm
_FRESH_S = 0.5  # seconds for which the leader is remembered: half of etcd's default election timeout


class EtcdProbe(LedgerProbe):
    """Puts one key through `member`, or else through the one that calls itself the leader."""

    def __init__(self, spec: Mapping[str, Any]) -> None:
        super().__init__(spec, _FIND_S + _PUT_S)
        self._host, self._port, self._prefix, self._lease = spec["host"], spec["port"], spec["prefix"], spec["lease"]
        self._member: str = spec.get("member", "")
        self._found, self._fresh_until = ("", 0), -math.inf

    async def attempt(self, seq: int) -> Result:
        """ok: confirmed. fail: nothing was sent. info: etcd may apply a request that it has not confirmed."""
        try:
            async with asyncio.timeout(_FIND_S):
                leader, term = (self._member, 0) if self._member else await self._leader()
        except (OSError, LookupError) as error:  # TimeoutError is an OSError
            return Result("fail", str(error) or "no member answers as the leader")
        texts = (f"{self._prefix}{self.name}/{seq}", str(self.note(seq)))
        key, value = (base64.b64encode(text.encode()).decode() for text in texts)
        reply = await self._post(leader, "kv/put", {"key": key, "value": value, "lease": self._lease}, _PUT_S)
        if reply.status != 200:
            self._fresh_until = -math.inf
            return Result("info" if reply.sent else "fail", reply.error or reply.body.decode(errors="replace"))
        if int(reply.json()["header"]["raft_term"]) != term:  # it may have passed the request on to another member
            return Result("ok")
        return Result("ok", answered_by=leader, timeline=f"{term:08X}")

    async def _leader(self) -> tuple[str, int]:
        """Its address and term. All members are asked at once: a frozen one must not hold up the attempt."""
        if (now := time.monotonic()) < self._fresh_until:
            return self._found
        loop = asyncio.get_running_loop()
        found = await loop.getaddrinfo(self._host, self._port, family=socket.AF_INET, type=socket.SOCK_STREAM)
        asked = [asyncio.create_task(self._status(str(address[0]))) for *_, address in found]
        try:
            for answer in asyncio.as_completed(asked):
                ip, status = await answer
                if status and status.get("leader") == status["header"]["member_id"]:
                    self._found, self._fresh_until = (ip, int(status["raftTerm"])), now + _FRESH_S
                    return self._found
        finally:
            for task in asked:
                task.cancel()
        raise LookupError("no member is the leader")

    async def _status(self, ip: str) -> tuple[str, Any]:
        reply = await self._post(ip, "maintenance/status", {}, _FIND_S)
        return ip, reply.json() if reply.status == 200 else None

    async def _post(self, ip: str, path: str, body: object, within: float) -> Reply:
        return await exchange(f"http://{ip}:{self._port}/v3/{path}", "POST", {}, json.dumps(body).encode(), within)


PROBE = EtcdProbe
