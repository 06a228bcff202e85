"""A DNS cache for extra attempts. A lookup in a pod takes several queries, and costs more than the request."""

from __future__ import annotations

import asyncio
import socket
import time

_TTL_S = 1.0  # less than the TTL of a cluster's DNS; steady attempts look every name up anew


class DnsCache:
    """A DNS cache whose entries are refreshed in the background after one second."""

    def __init__(self) -> None:
        self._cache: dict[str, tuple[float, str]] = {}
        self._lookups: set[asyncio.Task[None]] = set()

    def address(self, host: str) -> str:
        """Return the host's cached IP address immediately, and refresh an old entry in the background.

        Return `host` unchanged if no recent address is cached, or if the name resolves to several addresses.
        """
        looked_up_at, address = self._cache.get(host, (-2 * _TTL_S, host))
        if (age := time.monotonic() - looked_up_at) > _TTL_S:
            address = address if age < 2 * _TTL_S else host
            self._cache[host] = (time.monotonic(), address)
            task = asyncio.create_task(self._look_up(host))
            self._lookups.add(task)
            task.add_done_callback(self._lookups.discard)
        return address

    async def _look_up(self, host: str) -> None:
        """Resolve the host, and cache its address if it has exactly one."""
        try:
            async with asyncio.timeout(_TTL_S):
                records = await asyncio.get_running_loop().getaddrinfo(host, None, type=socket.SOCK_STREAM)
        except OSError:
            records = []
        addresses = {str(record[4][0]) for record in records}
        self._cache[host] = (self._cache[host][0], addresses.pop() if len(addresses) == 1 else host)


def short_name(host: str) -> str:
    """Return the first label of a DNS name, or an IPv4 address unchanged, to name the server that confirmed a write."""
    return host if host.replace(".", "").isdigit() else host.split(".", 1)[0]
