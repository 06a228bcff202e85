"""Encodes DNS queries and decodes responses (RFC 1035), for A and SRV records only."""

from __future__ import annotations

import secrets
import socket
import struct
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

TYPE_A, TYPE_SRV = 1, 33  # the types A and SRV
NOERROR, NXDOMAIN = 0, 3  # the RCODEs NOERROR and NXDOMAIN
_HEADER = struct.Struct(">6H")  # id, flags and four section counts
_RECORD_HEADER = struct.Struct(">HHIH")  # type, class, TTL and data length
_CLASS_IN = 1
_RCODE_MASK = 0xF
_POINTER_BITS = 0xC0  # mark a length byte as a compression pointer
# An OPT record (type 41) allows responses of 4096 bytes instead of 512.
_EDNS_RECORD = b"\0" + _RECORD_HEADER.pack(41, 4096, 0, 0)
_TYPE_AND_CLASS_BYTES = 4  # follow the name in a question
_SRV_PORT_OFFSET = 4  # after the priority and the weight


@dataclass(frozen=True, slots=True)
class DnsResponse:
    """A DNS response: its RCODE, the A records (name -> address) and the SRV records (target, port)."""

    code: int
    addresses: Mapping[str, str]
    services: Sequence[tuple[str, int]]


def encode_query(name: str, record_type: int) -> bytes:
    """Encode a DNS query as a UDP datagram."""
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    header = _HEADER.pack(secrets.randbits(16), 0, 1, 0, 0, 1)  # an id has 16 bits
    return header + labels + b"\0" + struct.pack(">HH", record_type, _CLASS_IN) + _EDNS_RECORD


def decode_response(datagram: bytes) -> DnsResponse:
    """Decode the A and SRV records in all sections of a DNS response."""
    _, flags, questions, *counts = _HEADER.unpack_from(datagram)
    offset, addresses, services = _HEADER.size, {}, []
    for _ in range(questions):
        offset = _decode_name(datagram, offset)[1] + _TYPE_AND_CLASS_BYTES
    for _ in range(sum(counts)):
        name, offset = _decode_name(datagram, offset)
        record_type, _, _, length = _RECORD_HEADER.unpack_from(datagram, offset)
        offset += _RECORD_HEADER.size
        if record_type == TYPE_A:
            addresses[name] = socket.inet_ntoa(datagram[offset : offset + length])
        elif record_type == TYPE_SRV:
            (port,) = struct.unpack_from(">H", datagram, offset + _SRV_PORT_OFFSET)
            services.append((_decode_name(datagram, offset + _SRV_PORT_OFFSET + 2)[0], port))  # a port has two bytes
        offset += length
    return DnsResponse(flags & _RCODE_MASK, addresses, services)


def _decode_name(datagram: bytes, offset: int) -> tuple[str, int]:
    """Decode the DNS name at `offset`, following compression pointers. Return it and the offset after it."""
    length = datagram[offset]
    if length & _POINTER_BITS:
        target = (length & ~_POINTER_BITS) << 8 | datagram[offset + 1]
        name, _ = _decode_name(datagram[:offset], target)
        return name, offset + 2  # a pointer has two bytes
    if not length:
        return "", offset + 1
    rest, end = _decode_name(datagram, offset + 1 + length)
    label = datagram[offset + 1 : offset + 1 + length].decode()
    return f"{label}.{rest}".rstrip("."), end
