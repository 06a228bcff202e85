"""The MongoDB writer. It runs in the observer."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Mapping
from typing import Any

from bson import ObjectId
from pymongo.errors import PyMongoError, ServerSelectionTimeoutError, WaitQueueTimeoutError

from holdfast.plugin.probe import LedgerProbe, Result
from holdfast.stores.mongodb.queries import (
    DirectMongoClient,
    Json,
    close_in_background,
    create_direct_client,
    format_driver_error,
)

_CONNECT_TIMEOUT_S = 1.0
# For half a minute after a primary hangs, its successor learns only from heartbeats which members have a write.
# Each write then takes up to two seconds, which is slow but not an outage.
_WRITE_CONCERN_TIMEOUT_S = 3.0
_ATTEMPT_TIMEOUT_S = 5.0
_HEARTBEAT_MS = 500  # as often as a driver polls while it knows no primary
_POOL_SIZE = 100  # per member, the drivers' default: enough for the scheduled attempts, however slow they are
_MAX_IN_FLIGHT_FOR_EXTRAS = 10  # each write in flight occupies a thread on the primary
_NOT_PRIMARY = 10107  # NotWritablePrimary, which is returned before anything is written


class MongoProbe(LedgerProbe):
    """Inserts one document per attempt on the primary, over pooled connections, as an application does.

    Each member has its own client. A client for the whole set would take the host names from the replica set
    configuration, and those may not resolve from another namespace.
    """

    def __init__(self, spec: Mapping[str, Any]) -> None:
        super().__init__(spec, _ATTEMPT_TIMEOUT_S)
        self._database = spec["database"]
        self._collection = spec["collection"]
        self._concern = spec["concern"]
        self._timeout_scale = self.within / _ATTEMPT_TIMEOUT_S
        connect_ms = int(_CONNECT_TIMEOUT_S * self._timeout_scale * 1000)
        pool = {"maxPoolSize": _POOL_SIZE, "waitQueueTimeoutMS": connect_ms, "serverSelectionTimeoutMS": connect_ms}
        self._clients: dict[str, DirectMongoClient] = {
            name: create_direct_client(
                host, spec["login"], self.within - _CONNECT_TIMEOUT_S, heartbeatFrequencyMS=_HEARTBEAT_MS, **pool
            )
            for name, host in spec["members"].items()
        }
        self._latest_election_id = ObjectId(b"\0" * 12)
        self._in_flight = 0

    async def prepare(self) -> None:
        """Connect and log in to every member. Errors are ignored here, because the attempts will report them."""
        pings = (client.admin.command("ping") for client in self._clients.values())
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(asyncio.gather(*pings, return_exceptions=True), self.within)

    async def attempt(self, seq: int) -> Result:
        """Insert the document with sequence number `seq`.

        The outcome is "ok" if the write concern was met, "fail" if nothing was written, and otherwise "info" (unknown).
        """
        if (member := self._select_primary()) is None:
            return Result("fail", "no member is the primary")
        insert = {
            "insert": self._collection,
            "documents": [{"writer": self.name, "seq": seq, "note": str(self.note(seq))}],
            # Otherwise each write whose concern cannot be met would hold a server thread long after the client left.
            "maxTimeMS": int(_WRITE_CONCERN_TIMEOUT_S * self._timeout_scale * 1000),
        }
        if self._concern:
            insert["writeConcern"] = self._concern
        self._in_flight += 1
        try:
            async with asyncio.timeout(self.within):
                reply = await self._clients[member][self._database].command(insert, check=False)
        except (ServerSelectionTimeoutError, WaitQueueTimeoutError) as error:
            return Result("fail", format_driver_error(error))
        except (PyMongoError, OSError) as error:
            return Result("info", format_driver_error(error))
        finally:
            self._in_flight -= 1
        return classify_insert_reply(reply, member)

    async def extra(self, seq: int) -> Result:
        """Make an attempt in addition to the scheduled ones, unless too many writes are already in flight."""
        return Result("unsent") if self._in_flight >= _MAX_IN_FLIGHT_FOR_EXTRAS else await self.attempt(seq)

    def _select_primary(self) -> str | None:
        """Return the name of the member to write to, or None if there is no primary.

        Like a driver, follow the latest election, and never go back to the winner of an earlier one.
        """
        if len(self._clients) == 1:
            return next(iter(self._clients))
        elected: dict[ObjectId, str] = {}
        for name, client in self._clients.items():
            for server in client.topology_description.known_servers:
                if server.is_writable and server.election_id:
                    elected[server.election_id] = name
        self._latest_election_id = max([self._latest_election_id, *elected])
        return elected.get(self._latest_election_id)

    def close(self) -> None:
        for client in self._clients.values():
            close_in_background(client)


def classify_insert_reply(reply: Json, member: str) -> Result:
    """Classify a member's reply to an insert as confirmed ("ok"), rejected ("fail") or unknown ("info")."""
    if unmet := reply.get("writeConcernError"):  # the primary has the write, and may or may not keep it
        return Result("info", f"the write concern was not met: {unmet.get('errmsg')}")
    command_error = None if reply.get("ok") else reply
    error = next(iter(reply.get("writeErrors", ())), command_error)
    if error:
        return Result("fail" if error.get("code") == _NOT_PRIMARY else "info", str(error.get("errmsg")))
    term = reply.get("opTime", {}).get("t")  # a server without a replica set has none
    return Result("ok", answered_by=member, timeline=f"{term:08X}" if term else "")


LONGEST_RUN_S = 24 * 3600.0  # its documents never expire
PROBE = MongoProbe
