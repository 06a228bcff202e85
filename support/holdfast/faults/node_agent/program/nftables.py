"""One nftables table that drops packets, made by netlink: the image has no `nft`.

The table belongs to its socket (Linux 5.12), so the kernel removes it when this process ends, also by SIGKILL.
"""

from __future__ import annotations

import contextlib
import errno
import ipaddress
import socket
import struct
from collections.abc import Iterator, Mapping, Sequence
from itertools import product
from typing import Any

from holdfast.faults.node_agent.program.kernel import (
    APPEND,
    CREATE,
    DUMP,
    Netlink,
    attribute,
    attributes,
    message,
    nested,
)

# way: "in" or "out". addresses: of the other end. own_ports, other_ports: of TCP and UDP. Each matches all when absent.
# share: of the matching packets that are dropped, from 0 to 1. The first rule that matches decides.
Rule = Mapping[str, Any]

DROPPED, SEEN = "dropped", "seen"  # chains that count
_NETFILTER, _NFTABLES, _INET = 12, 10, 1
_BEGIN, _END = 16, 17
_NEWTABLE, _GETTABLE, _DELTABLE, _NEWCHAIN, _NEWRULE, _GETRULE = 0, 1, 2, 3, 6, 7
_OWNER = 2
# Before conntrack and after NAT: a sidecar's redirection is not in the way, and forwarded packets are met, too.
_HOOKS = {"in": (0, -450), "out": (4, 450)}
_DEVICE = {"in": 4, "out": 5}  # keys of `meta`, as the next two
_NFPROTO, _L4PROTO = 15, 16
_NETWORK, _TRANSPORT = 1, 2
_DROP, _ACCEPT, _GOTO = 0, 1, -4
_EQUAL, _LESS = 0, 2
_LOOPBACK = struct.pack("I", 1)
_PARTS = 10_000  # of a share


class Table:
    """In the network namespace in which it is made."""

    def __init__(self, name: str) -> None:
        self._name, self._link = attribute(1, name), Netlink(_NETFILTER)

    def make(self, rules: Sequence[Rule]) -> None:
        """In one transaction."""
        content = [
            *(self._chain(way, hook) for way, hook in _HOOKS.items()),
            *map(self._chain, (DROPPED, SEEN)),
            self._rule(DROPPED, _expression("counter"), _verdict(_DROP)),
            *(self._rule(way, _meta(key, _LOOPBACK), _verdict(_ACCEPT)) for way, key in _DEVICE.items()),
            # Neighbour discovery, without which the spared addresses could not be reached either.
            *(self._rule(way, _meta(_L4PROTO, bytes([socket.IPPROTO_ICMPV6])), _verdict(_ACCEPT)) for way in _HOOKS),
            *(one for rule in rules for one in self._rules(rule)),
        ]
        try:
            self._change(_message(_NEWTABLE, CREATE, self._name, attribute(2, _OWNER)), *content)
        except OSError:  # an older kernel; any other refusal comes again
            self._change(_message(_NEWTABLE, CREATE, self._name), *content)

    def remove(self) -> None:
        """Idempotent."""
        with contextlib.suppress(FileNotFoundError):
            self._change(_message(_DELTABLE, 0, self._name))

    def exists(self) -> bool:
        try:
            return bool(self._link.ask(_message(_GETTABLE, 0, self._name)))
        except OSError as error:
            if error.errno != errno.ENOENT:
                raise
            return False

    def counted(self, chain: str) -> int:
        """The packets that have reached DROPPED, or SEEN, where a share of them is chosen."""
        rules = self._link.ask(_message(_GETRULE, DUMP, self._name, attribute(2, chain)))
        found = [dict(attributes(one)) for rule in rules for _, one in attributes(dict(attributes(rule[4:]))[4])]
        counters = (dict(attributes(one[2])) for one in found if one[1] == b"counter\0")
        return sum(struct.unpack("!Q", one[2])[0] for one in counters)

    def _rules(self, rule: Rule) -> Iterator[bytes]:
        way, share = rule["way"], rule["share"]
        if 0 < share < 1:
            yield self._rule(SEEN, _expression("counter"), _by_chance(share), _verdict(_GOTO, DROPPED))
        verdict = _verdict(_GOTO, DROPPED if share == 1 else SEEN) if share else _verdict(_ACCEPT)
        own, other = (2, 0) if way == "in" else (0, 2)  # offsets of the destination and the source port
        for matches in product(
            [_address(way, one) for one in rule["addresses"]] if "addresses" in rule else [b""],
            _ports(own, rule["own_ports"]) if "own_ports" in rule else [b""],
            _ports(other, rule["other_ports"]) if "other_ports" in rule else [b""],
        ):
            yield self._rule(way, *matches, verdict)

    def _chain(self, name: str, hook: tuple[int, int] | None = None) -> bytes:
        base = [nested(4, attribute(1, hook[0]), attribute(2, hook[1])), attribute(7, "filter")] if hook else []
        return _message(_NEWCHAIN, CREATE, self._name, attribute(3, name), *base)

    def _rule(self, chain: str, *expressions: bytes) -> bytes:
        return _message(_NEWRULE, CREATE | APPEND, self._name, attribute(2, chain), nested(4, *expressions))

    def _change(self, *messages: bytes) -> None:
        edge = struct.pack("!BBH", 0, 0, _NFTABLES)
        self._link.ask(message(_BEGIN, 0, edge), *messages, message(_END, 0, edge))


def _message(command: int, flags: int, *content: bytes) -> bytes:
    return message(_NFTABLES << 8 | command, flags, struct.pack("!BBH", _INET, 0, 0) + b"".join(content))


def _expression(name: str, *values: int | bytes) -> bytes:
    """The values are its attributes 1, 2, ...; bytes are nested ones. The first is a register, 0 for a verdict."""
    numbered = enumerate(values, 1)
    data = (nested(kind, value) if isinstance(value, bytes) else attribute(kind, value) for kind, value in numbered)
    return nested(1, attribute(1, name), nested(2, *data))


def _compared(value: bytes, operator: int = _EQUAL) -> bytes:
    return _expression("cmp", 1, operator, attribute(1, value))


def _meta(key: int, value: bytes) -> bytes:
    return _expression("meta", 1, key) + _compared(value)


def _payload(header: int, offset: int, value: bytes) -> bytes:
    return _expression("payload", 1, header, offset, len(value)) + _compared(value)


def _address(way: str, text: str) -> bytes:
    address = ipaddress.ip_address(text)
    family, source = (socket.AF_INET, 12) if address.version == 4 else (socket.AF_INET6, 8)
    offset = source if way == "in" else source + len(address.packed)
    return _meta(_NFPROTO, bytes([family])) + _payload(_NETWORK, offset, address.packed)


def _ports(offset: int, ports: Sequence[int]) -> list[bytes]:
    protocols = [_meta(_L4PROTO, bytes([one])) for one in (socket.IPPROTO_TCP, socket.IPPROTO_UDP)]
    return [one + _payload(_TRANSPORT, offset, struct.pack("!H", port)) for port in ports for one in protocols]


def _by_chance(share: float) -> bytes:
    """A random number, put into network order because `cmp` compares bytes."""
    drawn = _expression("numgen", 1, _PARTS, 1) + _expression("byteorder", 1, 1, 1, 4, 4)
    return drawn + _compared(struct.pack("!I", round(share * _PARTS)), _LESS)


def _verdict(code: int, chain: str = "") -> bytes:
    return _expression("immediate", 0, nested(2, attribute(1, code), attribute(2, chain) if chain else b""))
