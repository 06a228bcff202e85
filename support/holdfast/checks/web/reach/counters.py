"""Reads from the kernel's TCP tables in each pod where the observer's requests arrive."""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass

COMMAND = ("cat", "/proc/net/snmp", "/proc/net/tcp", "/proc/net/tcp6")
_PEER = re.compile(r"(?m)^\s*\d+: \S+ ([0-9A-F]+):([0-9A-F]{4}) ")
_FEWEST_CONNECTIONS = 2  # a single one could be a health check


@dataclass(frozen=True, slots=True)
class TcpState:
    """The segments that a pod has received, and the address and port of each open or recently closed connection."""

    segments: int
    peers: frozenset[tuple[str, int]]

    def since(self, earlier: TcpState) -> TcpState:
        """Return the segments and connections that were added since an earlier reading."""
        return TcpState(self.segments - earlier.segments, self.peers - earlier.peers)


def parse_tcp_state(output: str) -> TcpState | None:
    """Parse the output of COMMAND. Return None if it has no counters."""
    rows = [line.split() for line in output.splitlines() if line.startswith("Tcp:")]
    if len(rows) != 2 or "InSegs" not in rows[0]:
        return None
    peers = frozenset((_decode_address(address), int(port, 16)) for address, port in _PEER.findall(output))
    return TcpState(int(rows[1][rows[0].index("InSegs")]), peers)


def proven_receivers(activity: Mapping[str, TcpState], requests: int, observers: Collection[str]) -> dict[str, str]:
    """Return the pods that are shown to have received some of these requests, each with the evidence.

    Behind a proxy the observer's address is not visible. But each request takes at least one segment, so if all
    other pods together received fewer segments than there were requests, the remaining pod received some.
    """
    total = sum(state.segments for state in activity.values())
    receivers = {}
    for name, state in activity.items():
        connections = sum(address in observers for address, _ in state.peers)
        elsewhere = total - state.segments
        if connections >= _FEWEST_CONNECTIONS:
            receivers[name] = f"{name} accepted at least {connections} connections from the observer"
        elif elsewhere < requests <= state.segments:
            receivers[name] = (
                f"during {requests} requests, {name} received {state.segments} TCP segments "
                f"and all other pods {elsewhere}"
            )
    return receivers


def _decode_address(hexadecimal: str) -> str:
    """Decode an address that the kernel prints as little-endian 32-bit words."""
    raw = bytes.fromhex(hexadecimal)
    address = ipaddress.ip_address(b"".join(raw[start : start + 4][::-1] for start in range(0, len(raw), 4)))
    return str(getattr(address, "ipv4_mapped", None) or address)
