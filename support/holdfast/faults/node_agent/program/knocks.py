"""Makes test TCP connections from inside a pod, bypassing the proxy of a service mesh if there is one.

A mesh redirects every connection to its proxy, which accepts it whatever the network does. Only the proxy's own
connections are exempt: by its user or group (Istio's sidecar, Linkerd), or by a packet mark (Istio's ztunnel). A test
connection therefore uses the proxy's identity.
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
from holdfast.faults.node_agent.program.kernel import LIBC, PROC, NetworkNamespace

CONNECT_TIMEOUT_S = 0.5  # a connection inside the cluster takes milliseconds
_ZTUNNEL_MARK = 0x539
_LISTEN = "0A"  # the state in /proc/net/tcp
_OWNER = re.compile(r"^Uid:.*\t(\d+)\nGid:.*\t(\d+)$", re.MULTILINE)  # fsuid and fsgid, which the rules compare

HostAndPort = tuple[str, int]


class SocketIdentity(NamedTuple):
    """The owner and packet mark of a socket, which a mesh's redirection rules match on."""

    user: int = 0
    group: int = 0
    mark: int = 0


DEFAULT_IDENTITY = SocketIdentity()


class PacketRoute(NamedTuple):
    """An endpoint, and the socket identity with which packets to it really leave the pod."""

    endpoint: HostAndPort
    caller: SocketIdentity
    responded: bool  # whether the endpoint responded before the fault

    @property
    def proxied(self) -> bool:
        """Whether a mesh's proxy intercepts the application's connections to this endpoint."""
        return self.caller != DEFAULT_IDENTITY


class ConnectionTester:
    """Makes test TCP connections from the network namespace of the pod with this UID."""

    def __init__(self, network: NetworkNamespace, uid: str) -> None:
        self._network, self._uid = network, uid

    def find_route(self, endpoint: HostAndPort) -> PacketRoute | None:
        """Find a socket identity whose connections to the endpoint leave the pod, or None if all are proxied."""
        for caller in self._candidate_identities():
            with self.timed_connection(endpoint, caller) as (connection, elapsed):
                if elapsed is None or endpoint[0].startswith("127.") or not self._is_accepted_locally(connection):
                    return PacketRoute(endpoint, caller, elapsed is not None)
        return None

    def connect_time(self, route: PacketRoute, within: float = CONNECT_TIMEOUT_S) -> float | None:
        """Return the seconds until a connection over this route is accepted or refused, or None without a response."""
        with self.timed_connection(route.endpoint, route.caller, within) as (_, elapsed):
            return elapsed

    @contextlib.contextmanager
    def timed_connection(
        self, endpoint: HostAndPort, caller: SocketIdentity, within: float = CONNECT_TIMEOUT_S
    ) -> Iterator[tuple[socket.socket, float | None]]:
        """Connect, and yield the socket and the seconds until it was accepted or refused (None without a response)."""
        with self._network.entered(), _socket_owner(caller):
            connection = socket.socket(kernel.family_of(endpoint[0]))
        with connection:
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_MARK, caller.mark)
            connection.settimeout(within)
            started = time.monotonic()
            elapsed = None
            with contextlib.suppress(OSError):
                with contextlib.suppress(ConnectionRefusedError):
                    connection.connect(endpoint)
                elapsed = time.monotonic() - started
            yield connection, elapsed

    def listening_ports(self) -> set[int]:
        """Return the TCP ports on which the pod listens."""
        return {int(local.partition(":")[2], 16) for local, _, state in self._sockets() if state == _LISTEN}

    def _candidate_identities(self) -> Iterator[SocketIdentity]:
        """Yield the socket identities that may bypass a mesh: the default, the pod's users, and ztunnel's mark."""
        yield DEFAULT_IDENTITY
        matches = (_OWNER.search(kernel.read(pid, "status")) for pid in kernel.cgroup_pids(self._uid))
        yield from sorted(
            {SocketIdentity(int(match[1]), int(match[2])) for match in matches if match} - {DEFAULT_IDENTITY}
        )
        yield SocketIdentity(mark=_ZTUNNEL_MARK)

    def _is_accepted_locally(self, connection: socket.socket) -> bool:
        """Return whether a socket in the same pod, such as a proxy's, has accepted this connection."""
        host, port = connection.getsockname()[:2]
        words = struct.iter_unpack("I", socket.inet_pton(connection.family, host))
        local_hex = "".join(f"{word:08X}" for (word,) in words) + f":{port:04X}"
        # Compare only the end, because an IPv6 socket shows an IPv4 peer in its last 32 bits.
        return any(remote.endswith(local_hex) for _, remote, _ in self._sockets())

    def _sockets(self) -> Iterator[list[str]]:
        """Yield the local address, remote address and state of each TCP socket in the pod, as /proc shows them."""
        for name in ("tcp", "tcp6"):
            with contextlib.suppress(FileNotFoundError):  # a kernel without IPv6
                with self._network.entered():
                    table = (PROC / "thread-self/net" / name).open()
                with table:
                    yield from (row.split()[1:4] for row in table)


@contextlib.contextmanager
def _socket_owner(caller: SocketIdentity) -> Iterator[None]:
    """Give the sockets that are created in the block this user and group."""
    group, user = LIBC.setfsgid(caller.group), LIBC.setfsuid(caller.user)
    try:
        yield
    finally:
        LIBC.setfsuid(user)
        LIBC.setfsgid(group)
