"""The Redis writer, which runs in the observer's pod."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from typing import Any

from holdfast.observer.agent.probes import LedgerProbe
from holdfast.observer.agent.resp import Redis, Refused, sentinel_master
from holdfast.observer.agent.result import Result


class CacheProbe(LedgerProbe):
    """SET and WAIT for one replica, on the master that a Sentinel names; looked up for each attempt."""

    def __init__(self, spec: Mapping[str, Any]) -> None:
        super().__init__(spec, 3.0)  # seconds; three Sentinels of 1 s each may have to be asked
        self._watchers: list[str] = list(spec["watchers"])
        self._master = str(spec["master"])
        self._password = str(spec.get("password", ""))
        self._watcher_password = str(spec.get("watcher_password", ""))

    async def attempt(self, seq: int) -> Result:
        end = asyncio.get_running_loop().time() + self.within
        try:
            async with asyncio.timeout_at(end):
                host, port = await sentinel_master(self._watchers, seq, self._master, self._watcher_password)
                connection = await Redis.connect(host, port, self._password)
        except (OSError, EOFError, TimeoutError, Refused) as error:
            return Result("fail", f"not connected: {str(error) or 'time is over'}")
        try:
            return await self._write(connection, seq, end, _short_name(host))
        finally:
            connection.close()

    async def _write(self, connection: Redis, seq: int, end: float, master: str) -> Result:
        key, accepted = f"hf:{self.ledger}:{self.name}:{seq:06d}", False
        try:
            async with asyncio.timeout_at(end):
                await connection.ask("SET", key, str(self.note(seq)), "EX", "3600")  # an hour, then it goes by itself
                accepted = True
                copies = int(await connection.ask("WAIT", "1", "500"))  # one replica within 500 ms
        except Refused as error:
            return Result("info" if accepted else "fail", str(error), answered_by=master)
        except (OSError, EOFError, TimeoutError) as error:
            return Result("info", str(error) or "time is over", answered_by=master)
        return Result("ok" if copies else "uncopied", answered_by=master)


def _short_name(host: str) -> str:
    return host if host.replace(".", "").isdigit() else host.split(".", 1)[0]


PROBE = CacheProbe
