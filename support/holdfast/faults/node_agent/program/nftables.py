"""Builds an nftables table that drops or queues packets. It uses netlink, because the image has no `nft`.

The table belongs to its socket (Linux 5.12), so the kernel removes it when this process ends, also by SIGKILL.
"""

from __future__ import annotations

import contextlib
import errno
import ipaddress
import socket
import struct
from collections.abc import Iterable, Iterator, Mapping, Sequence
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

# The first rule that matches a packet decides. A rule has these keys:
# - way: the direction, "in" or "out".
# - share: the fraction of matching packets to drop, from 0 to 1.
# - addresses: the remote addresses; all if absent.
# - own_ports, other_ports: the local and the remote TCP and UDP ports; all if absent.
# - loopback: true if the table also applies to the loopback device, on which Docker's DNS server listens.
Rule = Mapping[str, Any]

DROPPED, SEEN, CALLS = "dropped", "seen", "calls"  # the chains that have packet counters
_ANSWERS = "answers"
_NETFILTER, _NFTABLES, _INET = 12, 10, 1
_BEGIN, _END = 16, 17
_NEWTABLE, _GETTABLE, _DELTABLE, _NEWCHAIN, _NEWRULE, _GETRULE = 0, 1, 2, 3, 6, 7
_OWNER = 2
# Before conntrack and after NAT, so that a sidecar's redirection does not interfere and forwarded packets match too.
_HOOKS = {"in": (0, -450), "out": (4, 450)}
_OUTPUT_HOOK = {"out": (3, -450)}  # the kernel can reject a packet here, but not after routing
_DEVICE = {"in": 4, "out": 5}  # these and the next two are keys of the `meta` expression
_NFPROTO, _L4PROTO = 15, 16
_NETWORK, _TRANSPORT = 1, 2
_DROP, _ACCEPT, _GOTO = 0, 1, -4
_EQUAL, _NOT_EQUAL, _LESS = 0, 1, 2
_TCP_FLAGS_OFFSET = 13
_SYN, _PUSH = 0x02, 0x08  # the flags of a new connection, and of the last packet of each write
_FIN = 0x01
_LOOPBACK = struct.pack("I", 1)
_RANDOM_RANGE = 10_000
_WITH_TCP_RESET = 1


class Table:
    """An nftables table in the network namespace in which this object is created."""

    def __init__(self, name: str) -> None:
        self._name = attribute(1, name)
        self._netlink = Netlink(_NETFILTER)

    def create(self, rules: Sequence[Rule]) -> None:
        """Create the table with its chains and these rules, in one transaction."""
        content = [self._chain_message(direction, hook) for direction, hook in _HOOKS.items()]
        content += [self._chain_message(DROPPED), self._chain_message(SEEN)]
        content.append(self._rule_message(DROPPED, _expression("counter"), _verdict(_DROP)))
        if not any(rule.get("loopback") for rule in rules):
            for direction, key in _DEVICE.items():
                content.append(self._rule_message(direction, _match_meta(key, _LOOPBACK), _verdict(_ACCEPT)))
        # Allow neighbour discovery, without which the exempt addresses could not be reached either.
        is_icmpv6 = _match_meta(_L4PROTO, bytes([socket.IPPROTO_ICMPV6]))
        content.extend(self._rule_message(direction, is_icmpv6, _verdict(_ACCEPT)) for direction in _HOOKS)
        for rule in rules:
            content.extend(self._expand_rule(rule))
        self._create_with(content)

    def _create_with(self, content: Sequence[bytes]) -> None:
        """Create the table with these chains and rules, owned by this object's socket if the kernel can do that."""
        try:
            self._commit(_message(_NEWTABLE, CREATE, self._name, attribute(2, _OWNER)), *content)
        except OSError:  # an older kernel lacks the owner flag; any other error will be raised again
            self._commit(_message(_NEWTABLE, CREATE, self._name), *content)

    def remove(self) -> None:
        """Delete the table, if it exists."""
        with contextlib.suppress(FileNotFoundError):
            self._commit(_message(_DELTABLE, 0, self._name))

    def exists(self) -> bool:
        try:
            return bool(self._netlink.request(_message(_GETTABLE, 0, self._name)))
        except OSError as error:
            if error.errno != errno.ENOENT:
                raise
            return False

    def packet_count(self, chain: str) -> int:
        """Return a chain's packet count. `DROPPED` counts dropped packets, and `SEEN` all subject to random loss."""
        rules = self._netlink.request(_message(_GETRULE, DUMP, self._name, attribute(2, chain)))
        packets = 0
        for rule in rules:
            expressions = dict(attributes(rule[4:]))[4]  # NFTA_RULE_EXPRESSIONS, after the 4-byte header
            for _, encoded in attributes(expressions):
                expression = dict(attributes(encoded))
                if expression[1] == b"counter\0":  # NFTA_EXPR_NAME
                    counter = dict(attributes(expression[2]))  # NFTA_EXPR_DATA
                    packets += struct.unpack("!Q", counter[2])[0]  # NFTA_COUNTER_PACKETS
        return packets

    def _expand_rule(self, rule: Rule) -> Iterator[bytes]:
        """Yield the netlink messages that add one of the plan's rules, for each combination of address and ports."""
        direction, share = rule["way"], rule["share"]
        if 0 < share < 1:
            yield self._rule_message(SEEN, _expression("counter"), _match_randomly(share), _verdict(_GOTO, DROPPED))
        verdict = _verdict(_ACCEPT)
        if share:
            verdict = _verdict(_GOTO, DROPPED if share == 1 else SEEN)
        # The source port is at offset 0 of the transport header, and the destination port at 2.
        local_offset, remote_offset = (2, 0) if direction == "in" else (0, 2)
        for matches in product(
            [_match_address(direction, address) for address in rule["addresses"]] if "addresses" in rule else [b""],
            _match_ports(local_offset, rule["own_ports"]) if "own_ports" in rule else [b""],
            _match_ports(remote_offset, rule["other_ports"]) if "other_ports" in rule else [b""],
        ):
            yield self._rule_message(direction, *matches, verdict)

    def _chain_message(self, name: str, hook: tuple[int, int] | None = None) -> bytes:
        """Return the netlink message that adds a chain. `hook` is the hook number and priority of a base chain."""
        base = [nested(4, attribute(1, hook[0]), attribute(2, hook[1])), attribute(7, "filter")] if hook else []
        return _message(_NEWCHAIN, CREATE, self._name, attribute(3, name), *base)

    def _rule_message(self, chain: str, *expressions: bytes) -> bytes:
        """Return the netlink message that appends a rule to a chain."""
        return _message(_NEWRULE, CREATE | APPEND, self._name, attribute(2, chain), nested(4, *expressions))

    def _commit(self, *messages: bytes) -> None:
        """Send the messages as one nftables transaction."""
        batch_header = struct.pack("!BBH", 0, 0, _NFTABLES)
        self._netlink.request(message(_BEGIN, 0, batch_header), *messages, message(_END, 0, batch_header))


class CallTable(Table):
    """A table that counts the TCP calls to some endpoints, and disturbs them."""

    def create_for(self, endpoints: Iterable[tuple[str, int]], queue: int | None, *, cuts_one: bool) -> None:
        """Create the table for these IP addresses and ports, in one transaction.

        It resets the connection of one call if `cuts_one`, or sends all answers to `queue`, or else drops every packet.
        """
        hooks = _HOOKS | _OUTPUT_HOOK if cuts_one else _HOOKS
        content = [self._chain_message(direction, hook) for direction, hook in hooks.items()]
        content += [self._chain_message(chain) for chain in (CALLS, _ANSWERS, DROPPED)]
        for direction, key in _DEVICE.items():
            content.append(self._rule_message(direction, _match_meta(key, _LOOPBACK), _verdict(_ACCEPT)))
        # An idle connection's keep-alive packets have neither flag. Its FIN gets PSH when Linux retries it.
        is_call = _match_any_flag(_SYN | _PUSH) + _match_no_flag(_FIN)
        content.append(self._rule_message(CALLS, is_call, _expression("counter")))
        if cuts_one:
            content.append(self._rule_message(DROPPED, _expression("counter"), _expression("reject", _WITH_TCP_RESET)))
            has_data = _match_any_flag(_PUSH) + _match_no_flag(_FIN)
            content.append(self._rule_message(CALLS, has_data, _match_first_packet(), _verdict(_GOTO, DROPPED)))
        elif queue is None:
            content.extend(self._rule_message(chain, _verdict(_DROP)) for chain in (CALLS, _ANSWERS))
        else:  # handshakes and acknowledgements stay fast, as those of a busy server do
            content.append(self._rule_message(_ANSWERS, _match_any_flag(_PUSH), _send_to_queue(queue)))
        for endpoint in endpoints:
            content.extend(self._endpoint_rules(endpoint))
        self._create_with(content)

    def add(self, endpoint: tuple[str, int]) -> None:
        """Extend the existing table to another IP address and port."""
        self._commit(*self._endpoint_rules(endpoint))

    def _endpoint_rules(self, endpoint: tuple[str, int]) -> Iterator[bytes]:
        address, port = endpoint
        is_tcp = _match_meta(_L4PROTO, bytes([socket.IPPROTO_TCP]))
        for direction, port_offset, chain in (("out", 2, CALLS), ("in", 0, _ANSWERS)):
            has_address = _match_address(direction, address)
            has_port = _match_payload(_TRANSPORT, port_offset, struct.pack("!H", port))
            yield self._rule_message(direction, has_address, is_tcp, has_port, _verdict(_GOTO, chain))


def _message(command: int, flags: int, *content: bytes) -> bytes:
    """Encode an nftables netlink request for the `inet` family."""
    return message(_NFTABLES << 8 | command, flags, struct.pack("!BBH", _INET, 0, 0) + b"".join(content))


def _expression(name: str, *values: int | bytes) -> bytes:
    """Encode an nftables expression whose attributes 1, 2, ... have these values.

    Bytes become nested attributes. The first value is a register, which is 0 for a verdict.
    """
    numbered = enumerate(values, 1)
    data = (nested(kind, value) if isinstance(value, bytes) else attribute(kind, value) for kind, value in numbered)
    return nested(1, attribute(1, name), nested(2, *data))


def _compare(value: bytes, operator: int = _EQUAL) -> bytes:
    """Encode an nftables expression that compares register 1 with a value."""
    return _expression("cmp", 1, operator, attribute(1, value))


def _match_meta(key: int, value: bytes) -> bytes:
    """Encode an nftables match on a packet's metadata, such as its interface or protocol."""
    return _expression("meta", 1, key) + _compare(value)


def _match_payload(header: int, offset: int, value: bytes) -> bytes:
    """Encode an nftables match on the bytes at an offset of a packet header."""
    return _expression("payload", 1, header, offset, len(value)) + _compare(value)


def _match_address(direction: str, text: str) -> bytes:
    """Encode an nftables match on the remote IP address of an inbound or outbound packet."""
    address = ipaddress.ip_address(text)
    family, source_offset = (socket.AF_INET, 12) if address.version == 4 else (socket.AF_INET6, 8)
    offset = source_offset if direction == "in" else source_offset + len(address.packed)
    return _match_meta(_NFPROTO, bytes([family])) + _match_payload(_NETWORK, offset, address.packed)


def _match_ports(offset: int, ports: Sequence[int]) -> list[bytes]:
    """Encode one nftables match for each port over TCP and over UDP, at this offset of the transport header."""
    protocols = [_match_meta(_L4PROTO, bytes([protocol])) for protocol in (socket.IPPROTO_TCP, socket.IPPROTO_UDP)]
    return [
        protocol + _match_payload(_TRANSPORT, offset, struct.pack("!H", port))
        for port, protocol in product(ports, protocols)
    ]


def _match_any_flag(flags: int) -> bytes:
    """Encode an nftables match on TCP packets that have at least one of these flags."""
    return _load_flags(flags) + _compare(bytes(1), _NOT_EQUAL)


def _match_no_flag(flags: int) -> bytes:
    """Encode an nftables match on TCP packets that have none of these flags."""
    return _load_flags(flags) + _compare(bytes(1))


def _load_flags(flags: int) -> bytes:
    """Encode the nftables expressions that put only these flags of a TCP packet into register 1."""
    loaded = _expression("payload", 1, _TRANSPORT, _TCP_FLAGS_OFFSET, 1)
    masked = _expression("bitwise", 1, 1, 1, attribute(1, bytes([flags])), attribute(1, bytes(1)))
    return loaded + masked


def _send_to_queue(number: int) -> bytes:
    """Encode iptables' target NFQUEUE, which also exists in kernels that lack the `queue` of nftables."""
    revision, queue_count, pass_without_listener = 3, 1, 1
    options = struct.pack("HHHxx", number, queue_count, pass_without_listener)
    target = nested(2, attribute(1, "NFQUEUE"), attribute(2, revision), attribute(3, options))
    return nested(1, attribute(1, "target"), target)


def _match_randomly(share: float) -> bytes:
    """Encode an nftables match that selects this share (0 to 1) of the packets at random."""
    # The random number is converted to network byte order, because `cmp` compares bytes.
    drawn = _expression("numgen", 1, _RANDOM_RANGE, 1) + _expression("byteorder", 1, 1, 1, 4, 4)
    return drawn + _compare(struct.pack("!I", round(share * _RANDOM_RANGE)), _LESS)


def _match_first_packet() -> bytes:
    """Encode an nftables match on the first packet that reaches it, by numbering the packets from 0."""
    modulus, in_sequence = 2**31, 0
    return _expression("numgen", 1, modulus, in_sequence) + _compare(bytes(4))


def _verdict(code: int, chain: str = "") -> bytes:
    """Encode an nftables verdict: accept, drop, or go to `chain`."""
    return _expression("immediate", 0, nested(2, attribute(1, code), attribute(2, chain) if chain else b""))
