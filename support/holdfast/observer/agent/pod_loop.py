"""The event loop of the observer's pod, which does not reuse the source port of a connection that has timed out.

The node remembers for two minutes to which pod it has sent an unanswered connection to a Service (conntrack). A new
connection from the same port goes to that pod again, even if it is gone. The observer connects so often that it meets
each port again within seconds, so an outage would seem to last longer, and would fail the next scenario too.
"""

from __future__ import annotations

import asyncio
import contextlib
import resource
import socket
from typing import Any

RESERVED_S = 125.0  # the default of nf_conntrack_tcp_timeout_syn_sent is 120
MAX_RESERVED_PORTS = 4096  # each takes a file descriptor, and 3 KB in the kernel


class PodLoop(asyncio.SelectorEventLoop):
    """Keeps the source ports of unanswered connections bound, so that the kernel chooses others."""

    def __init__(self) -> None:
        super().__init__()
        self._reserved: set[socket.socket] = set()
        self._capacity = _raise_file_limit(MAX_RESERVED_PORTS)

    async def sock_connect(self, sock: socket.socket, address: Any) -> None:
        """Connect a socket. Unless the peer accepts or refuses, reserve its port once the caller has closed it."""
        try:
            await super().sock_connect(sock, address)
        except (asyncio.CancelledError, OSError) as error:
            if not isinstance(error, ConnectionRefusedError) and sock.family != socket.AF_UNIX:
                with contextlib.suppress(OSError):  # it may be closed already
                    self.call_soon(self._reserve, sock.family, sock.getsockname()[1])
            raise

    def close(self) -> None:
        """Close the loop, and free the reserved ports."""
        for holder in list(self._reserved):
            self._release(holder)
        super().close()

    def _reserve(self, family: int, port: int) -> None:
        if not port or len(self._reserved) >= self._capacity:
            return
        holder = socket.socket(family)
        self._reserved.add(holder)
        try:
            holder.bind(("", port))
        except OSError:  # a connection to another address has the same port
            self._release(holder)
        else:
            self.call_later(RESERVED_S, self._release, holder)

    def _release(self, holder: socket.socket) -> None:
        self._reserved.remove(holder)
        holder.close()


def _raise_file_limit(wanted: int) -> int:
    """Make room for this many more open files, and return for how many there is room. The limit may be only 1024."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    limit = soft + wanted if hard == resource.RLIM_INFINITY else min(soft + wanted, hard)
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, hard))
    return wanted if limit == soft + wanted else min(wanted, limit // 2)
