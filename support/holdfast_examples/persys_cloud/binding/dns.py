"""Encodes DNS queries and decodes responses (RFC 1035), for A and SRV records only."""

from __future__ import annotations

import secrets
import socket
import struct
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

ADDRESS, SERVICE = 1, 33  # the types A and SRV
FOUND, NO_SUCH_NAME = 0, 3  # the RCODEs NOERROR and NXDOMAIN
_HEAD, _ENTRY = struct.Struct(">6H"), struct.Struct(">HHIH")  # id, flags, four counts; type, class, lifetime, length
_INTERNET, _CODE, _POINTER = 1, 0xF, 0xC0  # the class IN; bits of the flags; bits that make a length a pointer
# An entry of the type OPT (41) says that answers of 4096 bytes can be read, not only of 512.
_LONG_ANSWERS = b"\0" + _ENTRY.pack(41, 4096, 0, 0)
_TYPE_AND_CLASS, _BEFORE_PORT = 4, 4  # bytes after the name of a question; of priority and weight of a service


@dataclass(frozen=True, slots=True)
class Names:
    """One answer: its code, name -> address, and name and port of each service."""

    code: int
    addresses: Mapping[str, str]
    services: Sequence[tuple[str, int]]


def question(name: str, kind: int) -> bytes:
    """One datagram."""
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    head = _HEAD.pack(secrets.randbits(16), 0, 1, 0, 0, 1)  # an id has 16 bits
    return head + labels + b"\0" + struct.pack(">HH", kind, _INTERNET) + _LONG_ANSWERS


def read(answer: bytes) -> Names:
    """What a datagram says, in all its sections."""
    _, flags, questions, *counts = _HEAD.unpack_from(answer)
    at, addresses, services = _HEAD.size, {}, []
    for _ in range(questions):
        at = _name(answer, at)[1] + _TYPE_AND_CLASS
    for _ in range(sum(counts)):
        name, at = _name(answer, at)
        kind, _, _, length = _ENTRY.unpack_from(answer, at)
        at += _ENTRY.size
        if kind == ADDRESS:
            addresses[name] = socket.inet_ntoa(answer[at : at + length])
        elif kind == SERVICE:
            (port,) = struct.unpack_from(">H", answer, at + _BEFORE_PORT)
            services.append((_name(answer, at + _BEFORE_PORT + 2)[0], port))  # a port has two bytes
        at += length
    return Names(flags & _CODE, addresses, services)


def _name(answer: bytes, at: int) -> tuple[str, int]:
    """The name that begins there, and where it ends. Its rest may stand earlier in the datagram."""
    length = answer[at]
    if length & _POINTER:
        return _name(answer[:at], (length & ~_POINTER) << 8 | answer[at + 1])[0], at + 2  # a pointer has two bytes
    if not length:
        return "", at + 1
    rest, end = _name(answer, at + 1 + length)
    return f"{answer[at + 1 : at + 1 + length].decode()}.{rest}".rstrip("."), end
