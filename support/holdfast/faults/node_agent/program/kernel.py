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
OWN = "self"  # in place of a pod's UID or a container's id: the network and the files of this process
REQUEST, ACK, EXCL, CREATE, APPEND, DUMP = 0x1, 0x4, 0x200, 0x400, 0x800, 0x300  # flags of a netlink message
_ERROR, _DONE = 2, 3  # types of netlink messages
_NESTED = 0x8000
_NEWNET = 0x40000000
_PIDFD_SEND_SIGNAL = 424  # the same number on every architecture
_CAP_ACK, _SOL_NETLINK, _SNDBUFFORCE, _RCVBUFFORCE = 10, 270, 32, 33
_BUFFER = 8 << 20  # bytes: a transaction is one datagram, with a few rules for each address


class Impossible(Exception):
    """The fault cannot be injected on this node or pod, for the reason in the message. Nothing was changed."""


def send_signal(process: int, number: int) -> None:
    """Signal the process of a descriptor for /proc/<pid>. conda-forge's Python has no `signal.pidfd_send_signal`."""
    if LIBC.syscall(_PIDFD_SEND_SIGNAL, process, number, None, 0):
        code = ctypes.get_errno()
        raise OSError(code, os.strerror(code))


def read(pid: int | str, name: str) -> str:
    """Return the content of /proc/<pid>/<name>, or "" if the process has exited."""
    try:
        return (PROC / str(pid) / name).read_text(errors="replace")
    except OSError:
        return ""


def state(pid: int | str) -> str:
    """Return the process state as the letter that `ps` shows, or "X" if the process is gone."""
    return (read(pid, "stat").rpartition(") ")[2] or "X")[0]


def cgroup_pids(identity: str) -> list[int]:
    """Return the PIDs of the live processes whose cgroup is named after this pod UID or container id."""
    if not identity:
        return []
    if identity == OWN:
        return [os.getpid()]
    spellings = (identity, identity.replace("-", "_"))  # the second is systemd's
    pids: list[int] = []
    for pid in sorted(int(entry.name) for entry in PROC.iterdir() if entry.name.isdigit()):
        cgroup = read(pid, "cgroup")
        if not any(spelling in cgroup for spelling in spellings) or state(pid) in "ZX":
            continue
        if not _is_container_runtime(pid):
            pids.append(pid)
    return pids


def _is_container_runtime(pid: int) -> bool:
    """Return whether a process is runc or crun, which start in the node's namespaces, or conmon, which stays there."""
    program = read(pid, "cmdline").partition("\0")[0].rpartition("/")[2]  # crun's `comm` may be just a number
    return program == "crun" or read(pid, "comm").startswith(("runc", "conmon"))


class NetworkNamespace:
    """A handle to a process's network namespace, which stays valid when the pod's containers restart."""

    def __init__(self, pid: int | str) -> None:
        self._file = os.open(PROC / str(pid) / "ns/net", os.O_RDONLY)

    @classmethod
    def of_pod(cls, uid: str, addresses: Sequence[str] = ()) -> NetworkNamespace:
        """Return a pod's network namespace. Raise Impossible if it is the node's, or cannot be found.

        It is identified by the pod's address, because a pod may run nested containers with namespaces of their own.
        """
        if uid == OWN:
            return cls(OWN)
        node_inode = (PROC / "1/ns/net").stat().st_ino
        pids = cgroup_pids(uid)
        for pid in pids:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                network = cls(pid)
                if os.fstat(network._file).st_ino != node_inode and all(map(network._has_address, addresses[:1])):
                    return network
        raise Impossible("it uses the network of its node" if pids else "none of its processes is visible on its node")

    def _has_address(self, address: str) -> bool:
        with self.entered(), socket.socket(family_of(address), socket.SOCK_DGRAM) as udp_socket:
            try:
                udp_socket.bind((address, 0))
            except OSError:
                return False
        return True

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        """Switch this thread to the network namespace for the block. Sockets created in the block stay in it."""
        original = os.open(PROC / "thread-self/ns/net", os.O_RDONLY)
        try:
            _check_libc_result(LIBC.setns(self._file, _NEWNET))
            yield
        finally:
            _check_libc_result(LIBC.setns(original, _NEWNET))
            os.close(original)


@contextlib.contextmanager
def scratch_network() -> Iterator[None]:
    """Run the block in a new, empty network namespace, to test harmlessly what the kernel supports."""
    with NetworkNamespace("thread-self").entered():
        _check_libc_result(LIBC.unshare(_NEWNET))
        yield


def family_of(address: str) -> socket.AddressFamily:
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def _check_libc_result(result: int) -> None:
    """Raise OSError with the current errno if a libc call has returned a non-zero result."""
    if result:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def attribute(kind: int, value: bytes | str | int) -> bytes:
    """Encode a netlink attribute. Integers are in network byte order, as nftables expects."""
    if isinstance(value, int):
        value = struct.pack("!I", value & 0xFFFFFFFF)
    raw = f"{value}\0".encode() if isinstance(value, str) else value
    return struct.pack("HH", 4 + len(raw), kind) + raw + bytes(-len(raw) % 4)


def nested(kind: int, *inner: bytes) -> bytes:
    """Encode a netlink attribute that contains other attributes."""
    return attribute(kind | _NESTED, b"".join(inner))


def attributes(raw: bytes) -> Iterator[tuple[int, bytes]]:
    """Decode netlink attributes, and yield the type and payload of each."""
    while len(raw) >= 4:
        length, kind = struct.unpack_from("HH", raw)
        yield kind & ~_NESTED, raw[4:length]
        raw = raw[(length + 3) & ~3 :]


def message(kind: int, flags: int, body: bytes) -> bytes:
    """Encode a netlink request with its header."""
    return struct.pack("IHHII", 16 + len(body), kind, REQUEST | flags, 0, 0) + body


class Netlink:
    """A netlink socket, bound to the network namespace in which it is created."""

    def __init__(self, protocol: int) -> None:
        self._socket = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, protocol)
        self._socket.setsockopt(_SOL_NETLINK, _CAP_ACK, 1)
        for option in (_SNDBUFFORCE, _RCVBUFFORCE):
            with contextlib.suppress(PermissionError):  # in a user namespace; the usual size takes hundreds of rules
                self._socket.setsockopt(socket.SOL_SOCKET, option, _BUFFER)
        self._socket.setblocking(False)

    def request(self, *messages: bytes) -> list[bytes]:
        """Send netlink messages and return the bodies of the responses. Raise OSError if the kernel rejects one."""
        self.send(*messages)
        responses = list(self.receive_queued())  # the kernel has queued them all by the time that `send` returns
        for kind, body in responses:
            if kind == _ERROR:
                code = -struct.unpack_from("i", body)[0]
                if code:  # 0 is an acknowledgement
                    raise OSError(code, os.strerror(code))
        return [body for kind, body in responses if kind not in (_ERROR, _DONE)]

    def send(self, *messages: bytes) -> None:
        """Send netlink messages, and leave any responses in the socket."""
        self._socket.send(b"".join(messages))

    def receive_queued(self) -> Iterator[tuple[int, bytes]]:
        """Yield the type and body of each queued netlink message, without blocking."""
        with contextlib.suppress(BlockingIOError):
            while raw := self._socket.recv(1 << 16):
                while raw:
                    length, kind = struct.unpack_from("IH", raw)
                    yield kind, raw[16:length]
                    raw = raw[(length + 3) & ~3 :]
