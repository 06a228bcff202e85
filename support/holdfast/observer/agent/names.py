"""Names for extra attempts. A lookup in a pod takes several queries, and costs more than the request after it."""

from __future__ import annotations

import asyncio
import socket
import time

_KEPT_S = 1.0  # less than the TTL of a cluster's DNS; steady attempts look every name up anew


class RecentNames:
    """The addresses that names had a moment ago."""

    def __init__(self) -> None:
        self._known: dict[str, tuple[float, str]] = {}
        self._lookups: set[asyncio.Task[None]] = set()

    def address(self, host: str) -> str:
        """Its only address; the name itself if it has several, or until it is known. Never waits."""
        asked, address = self._known.get(host, (-2 * _KEPT_S, host))
        if (age := time.monotonic() - asked) > _KEPT_S:
            address = address if age < 2 * _KEPT_S else host
            self._known[host] = (time.monotonic(), address)
            self._lookups.add(task := asyncio.create_task(self._look_up(host)))
            task.add_done_callback(self._lookups.discard)
        return address

    async def _look_up(self, host: str) -> None:
        try:
            async with asyncio.timeout(_KEPT_S):
                found = await asyncio.get_running_loop().getaddrinfo(host, None, type=socket.SOCK_STREAM)
        except OSError:
            found = []
        addresses = {str(one[4][0]) for one in found}
        self._known[host] = (self._known[host][0], addresses.pop() if len(addresses) == 1 else host)


def short_name(host: str) -> str:
    """Returns what a confirmation calls a server: its address, or the first label of its name."""
    return host if host.replace(".", "").isdigit() else host.split(".", 1)[0]
