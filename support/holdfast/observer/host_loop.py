"""The event loop for the agent on the machine that runs holdfast. It resolves and connects as a browser does."""

from __future__ import annotations

import asyncio
import contextlib
import socket
from dataclasses import dataclass, field
from functools import partial
from math import inf
from typing import Any

_FRESH_S = 1.0  # until a name is looked up again
_STALE_S = 30.0  # how long to use cached addresses while DNS is down; a cloud load balancer keeps them for longer
_HAPPY_EYEBALLS_S = 0.25  # until IPv4 is tried beside IPv6 (RFC 8305)


@dataclass(slots=True)
class _DnsEntry:
    addresses: list[Any] = field(default_factory=list)  # as from getaddrinfo; empty when the resolver knows none
    lookup: asyncio.Future[list[Any]] | None = None  # the latest
    looked_up_at: float = -inf
    unanswered_since: float = inf


class HostLoop(asyncio.SelectorEventLoop):
    """An event loop with a DNS cache and Happy Eyeballs, so that slow DNS or broken IPv6 do not look like an outage."""

    def __init__(self) -> None:
        super().__init__()
        self._dns_cache: dict[tuple[Any, ...], _DnsEntry] = {}

    async def getaddrinfo(
        self,
        host: Any,
        port: Any,
        *,
        family: int = 0,
        type: int = 0,  # noqa: A002
        proto: int = 0,
        flags: int = 0,
    ) -> list[Any]:
        """Resolve a name from the cache, and refresh the cache in the background.

        Raises gaierror if the name does not resolve, or if DNS has not responded for 30 seconds.
        """
        arguments, now = (host, port, family, type, proto, flags), self.time()
        entry = self._dns_cache.setdefault(arguments, _DnsEntry())
        if entry.lookup is None or (entry.lookup.done() and now - entry.looked_up_at >= _FRESH_S):
            entry.looked_up_at = now
            entry.unanswered_since = min(now, entry.unanswered_since)
            entry.lookup = self.run_in_executor(None, socket.getaddrinfo, *arguments)
            entry.lookup.add_done_callback(partial(_store_lookup_result, entry))
        if not entry.addresses:
            return await asyncio.shield(entry.lookup)
        if now - entry.unanswered_since > _STALE_S:
            raise socket.gaierror(socket.EAI_AGAIN, f"no answer from DNS for {_STALE_S:g} s")
        return entry.addresses

    async def create_connection(self, protocol_factory: Any, host: Any = None, port: Any = None, **options: Any) -> Any:
        """Open a connection. If `host` has both IPv4 and IPv6 addresses, try them in parallel (Happy Eyeballs).

        Otherwise try its addresses one by one, because parallel tries would hide a dead IP address of a load balancer.
        """
        if host and len({address[0] for address in await self.getaddrinfo(host, port, type=socket.SOCK_STREAM)}) > 1:
            options.setdefault("happy_eyeballs_delay", _HAPPY_EYEBALLS_S)
        return await super().create_connection(protocol_factory, host, port, **options)


def _store_lookup_result(entry: _DnsEntry, lookup: asyncio.Future[list[Any]]) -> None:
    """Update the cache entry from a finished DNS lookup. A temporary failure keeps the old addresses."""
    with contextlib.suppress(asyncio.CancelledError):
        error = lookup.exception()
        if getattr(error, "errno", None) != socket.EAI_AGAIN:
            entry.addresses = [] if error else lookup.result()
            entry.unanswered_since = inf
