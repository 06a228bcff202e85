"""Finds a pod's processes in the node's /proc, enters its network namespace, and speaks netlink there."""

from __future__ import annotations

import contextlib
import ctypes
import os
import socket
import struct
from collections.abc import Iterator, Sequence
from pathlib import Path

LIBC = ctypes.CDLL(None, use_errno=True)
PROC = Path("/proc")
REQUEST, ACK, EXCL, CREATE, APPEND, DUMP = 0x1, 0x4, 0x200, 0x400, 0x800, 0x300  # flags of a netlink message
_ERROR, _DONE = 2, 3  # its types
_NESTED = 0x8000
_NEWNET = 0x40000000
_CAP_ACK, _SOL_NETLINK, _SNDBUFFORCE, _RCVBUFFORCE = 10, 270, 32, 33
_BUFFER = 8 << 20  # bytes: a transaction is one datagram, with a few rules for each address


class Impossible(Exception):
    """This fault cannot be made on this node or pod; nothing was changed. The text is the reason."""


def read(pid: int | str, name: str) -> str:
    """A file of a process; empty when that has ended."""
    try:
        return (PROC / str(pid) / name).read_text(errors="replace")
    except OSError:
        return ""


def state(pid: int | str) -> str:
    """The letter that ps shows; X when it is gone."""
    return (read(pid, "stat").rpartition(") ")[2] or "X")[0]


def members(identity: str) -> list[int]:
    """The living processes whose cgroup is named after this pod UID or container id."""
    spellings = (identity, identity.replace("-", "_"))  # the second is systemd's
    pids = sorted(int(one.name) for one in PROC.iterdir() if one.name.isdigit())
    found = (pid for pid in pids if identity and any(map(read(pid, "cgroup").__contains__, spellings)))
    # The runtime's own: one that it is starting still has the node's namespaces, and CRI-O's monitor keeps them.
    return [pid for pid in found if state(pid) not in "ZX" and not read(pid, "comm").startswith(("runc", "conmon"))]


class Network:
    """A network namespace. It stays the pod's when its containers restart."""

    def __init__(self, pid: int | str) -> None:
        self._file = os.open(PROC / str(pid) / "ns/net", os.O_RDONLY)

    @classmethod
    def of_pod(cls, uid: str, addresses: Sequence[str] = ()) -> Network:
        """The one with its address: a pod may run containers of its own. Raises Impossible for the node's."""
        node, pids = (PROC / "1/ns/net").stat().st_ino, members(uid)
        for pid in pids:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                found = cls(pid)
                if os.fstat(found._file).st_ino != node and all(map(found._has, addresses[:1])):
                    return found
        raise Impossible("it uses the network of its node" if pids else "none of its processes is visible on its node")

    def _has(self, address: str) -> bool:
        with self.entered(), socket.socket(family_of(address), socket.SOCK_DGRAM) as line:
            try:
                line.bind((address, 0))
            except OSError:
                return False
        return True

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        """A socket that is made meanwhile stays in it."""
        home = os.open(PROC / "thread-self/ns/net", os.O_RDONLY)
        try:
            _checked(LIBC.setns(self._file, _NEWNET))
            yield
        finally:
            _checked(LIBC.setns(home, _NEWNET))
            os.close(home)


@contextlib.contextmanager
def scratch_network() -> Iterator[None]:
    """Meanwhile this thread is in a new, empty network namespace: to try what the kernel can do."""
    with Network("thread-self").entered():
        _checked(LIBC.unshare(_NEWNET))
        yield


def family_of(address: str) -> socket.AddressFamily:
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def _checked(result: int) -> None:
    if result:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def attribute(kind: int, value: bytes | str | int) -> bytes:
    """A number is sent in network order, as nftables wants it."""
    if isinstance(value, int):
        value = struct.pack("!I", value & 0xFFFFFFFF)
    raw = f"{value}\0".encode() if isinstance(value, str) else value
    return struct.pack("HH", 4 + len(raw), kind) + raw + bytes(-len(raw) % 4)


def nested(kind: int, *inner: bytes) -> bytes:
    return attribute(kind | _NESTED, b"".join(inner))


def attributes(raw: bytes) -> Iterator[tuple[int, bytes]]:
    while len(raw) >= 4:
        length, kind = struct.unpack_from("HH", raw)
        yield kind & ~_NESTED, raw[4:length]
        raw = raw[(length + 3) & ~3 :]


def message(kind: int, flags: int, body: bytes) -> bytes:
    return struct.pack("IHHII", 16 + len(body), kind, REQUEST | flags, 0, 0) + body


class Netlink:
    """One socket of the network namespace in which it is made."""

    def __init__(self, protocol: int) -> None:
        self._socket = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, protocol)
        self._socket.setsockopt(_SOL_NETLINK, _CAP_ACK, 1)
        for option in (_SNDBUFFORCE, _RCVBUFFORCE):
            with contextlib.suppress(PermissionError):  # in a user namespace; the usual size takes hundreds of rules
                self._socket.setsockopt(socket.SOL_SOCKET, option, _BUFFER)
        self._socket.setblocking(False)

    def ask(self, *messages: bytes) -> list[bytes]:
        """The bodies of the answers, which the kernel has queued when `send` returns. Raises OSError for a refusal."""
        self._socket.send(b"".join(messages))
        answers = list(self._received())
        for code in (-struct.unpack_from("i", body)[0] for kind, body in answers if kind == _ERROR):
            if code:
                raise OSError(code, os.strerror(code))
        return [body for kind, body in answers if kind not in (_ERROR, _DONE)]

    def _received(self) -> Iterator[tuple[int, bytes]]:
        with contextlib.suppress(BlockingIOError):
            while raw := self._socket.recv(1 << 16):
                while raw:
                    length, kind = struct.unpack_from("IH", raw)
                    yield kind, raw[16:length]
                    raw = raw[(length + 3) & ~3 :]
