"""Tries TCP connections from inside a pod, also past the proxy of a service mesh.

A mesh redirects every connection to its proxy, which accepts it whatever the network does. Only the proxy's own are
exempt: by its user or group (Istio's sidecar, Linkerd), or by a mark (Istio's ztunnel). So a knock poses as the proxy.
"""

from __future__ import annotations

import contextlib
import re
import socket
import struct
import time
from collections.abc import Iterator
from typing import NamedTuple

from holdfast.faults.node_agent.program import kernel
from holdfast.faults.node_agent.program.kernel import LIBC, PROC, Network

KNOCK_S = 0.5  # seconds for a connection inside the cluster, which takes milliseconds
_ZTUNNEL = 0x539  # its mark
_LISTEN = "0A"  # the state in /proc/net/tcp
_OWNER = re.compile(r"^Uid:.*\t(\d+)\nGid:.*\t(\d+)$", re.MULTILINE)  # fsuid and fsgid, which the rules compare

Place = tuple[str, int]


class Caller(NamedTuple):
    """Whose a socket is, in the eyes of the pod's rules."""

    user: int = 0
    group: int = 0
    mark: int = 0


ANYBODY = Caller()


class PacketRoute(NamedTuple):
    """To a place, so that the packets leave the pod."""

    place: Place
    caller: Caller
    answered: bool  # before the fault

    @property
    def proxied(self) -> bool:
        """Whether a proxy takes the application's connections to this place."""
        return self.caller != ANYBODY


class Knocks:
    """From the pod with this UID."""

    def __init__(self, network: Network, uid: str) -> None:
        self._network, self._uid = network, uid

    def way_to(self, place: Place) -> PacketRoute | None:
        """None if the pod itself accepts the connection, whoever makes it."""
        for caller in self._callers():
            with self.trying(place, caller) as (line, took):
                if took is None or not self._ends_here(line):
                    return PacketRoute(place, caller, took is not None)
        return None

    def seconds(self, way: PacketRoute, within: float = KNOCK_S) -> float | None:
        with self.trying(way.place, way.caller, within) as (_, took):
            return took

    @contextlib.contextmanager
    def trying(
        self, place: Place, caller: Caller, within: float = KNOCK_S
    ) -> Iterator[tuple[socket.socket, float | None]]:
        """The socket, and the seconds until its connection was accepted or refused; None for silence."""
        with self._network.entered(), _posing(caller):
            line = socket.socket(kernel.family_of(place[0]))
        with line:
            line.setsockopt(socket.SOL_SOCKET, socket.SO_MARK, caller.mark)
            line.settimeout(within)
            begun, took = time.monotonic(), None
            with contextlib.suppress(OSError):
                with contextlib.suppress(ConnectionRefusedError):
                    line.connect(place)
                took = time.monotonic() - begun
            yield line, took

    def listening(self) -> set[int]:
        """The pod's TCP ports."""
        return {int(own.partition(":")[2], 16) for own, _, state in self._sockets() if state == _LISTEN}

    def _callers(self) -> Iterator[Caller]:
        yield ANYBODY
        found = (_OWNER.search(kernel.read(pid, "status")) for pid in kernel.members(self._uid))
        yield from sorted({Caller(int(one[1]), int(one[2])) for one in found if one} - {ANYBODY})
        yield Caller(mark=_ZTUNNEL)

    def _ends_here(self, line: socket.socket) -> bool:
        """Whether the accepting end is among the pod's sockets. An IPv6 socket shows an IPv4 peer in its last word."""
        host, port = line.getsockname()[:2]
        words = struct.iter_unpack("I", socket.inet_pton(line.family, host))
        near = "".join(f"{word:08X}" for (word,) in words) + f":{port:04X}"
        return any(other.endswith(near) for _, other, _ in self._sockets())

    def _sockets(self) -> Iterator[list[str]]:
        """Own address, other address and state of each."""
        for name in ("tcp", "tcp6"):
            with contextlib.suppress(FileNotFoundError):  # a kernel without IPv6
                with self._network.entered():
                    table = (PROC / "thread-self/net" / name).open()
                with table:
                    yield from (row.split()[1:4] for row in table)


@contextlib.contextmanager
def _posing(caller: Caller) -> Iterator[None]:
    """A socket that is made meanwhile is the caller's."""
    group, user = LIBC.setfsgid(caller.group), LIBC.setfsuid(caller.user)
    try:
        yield
    finally:
        LIBC.setfsuid(user)
        LIBC.setfsgid(group)
