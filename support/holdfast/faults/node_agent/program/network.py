"""Drops or delays the packets of one pod, inside its own network namespace, and shows that by trying a connection."""

from __future__ import annotations

import contextlib
import os
import socket
import struct
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from holdfast.faults.node_agent.program import kernel, nftables
from holdfast.faults.node_agent.program.kernel import Impossible, Netlink, Network

KUBELET = "kubelet"  # among the addresses of a rule: the one from which the node reaches this pod
API, DNS = "api", "dns"  # among the witnesses
_KNOCK_S = 0.5  # seconds for a connection inside the cluster, which takes milliseconds
_NEWQDISC, _DELQDISC, _ROOT, _HANDLE = 36, 37, 0xFFFFFFFF, 0x48460000
_QUEUE = 100_000  # packets that may be on their way: netem drops what is beyond

Place = tuple[str, int]


class _InNetwork:
    """`witnesses` are places that the pod can reach, and that the fault concerns; one that answers is enough."""

    def __init__(self, plan: Mapping[str, Any]) -> None:
        self._plan, self._network = plan, Network.of_pod(plan["uid"], plan["addresses"])
        self._witnesses = [place for one in plan["witnesses"] for place in _places(one)]
        self._witness: Place | None = None

    def prepare(self) -> None:
        self._witness = next((one for one in self._witnesses if self._knock(one) is not None), None)

    def _knock(self, place: Place, within: float = _KNOCK_S) -> float | None:
        """Seconds until a connection from the pod is accepted or refused; None for silence."""
        with self._network.entered():
            line = socket.socket(kernel.family_of(place[0]))
        with line:
            line.settimeout(within)
            begun = time.monotonic()
            try:
                with contextlib.suppress(ConnectionRefusedError):
                    line.connect(place)
            except OSError:
                return None
            return time.monotonic() - begun


class Dropping(_InNetwork):
    """Packets are dropped by `rules`."""

    def __init__(self, name: str, plan: Mapping[str, Any]) -> None:
        super().__init__(plan)
        self._name, self._rules = name, [self._resolved(rule) for rule in plan["rules"]]
        with self._network.entered():
            self._table = nftables.Table(name)

    def _resolved(self, rule: nftables.Rule) -> nftables.Rule:
        if KUBELET not in rule.get("addresses", ()):
            return rule
        sources = [found for one in self._plan["addresses"] for found in _source_towards(one)]
        return {**rule, "addresses": sorted({*rule["addresses"], *sources} - {KUBELET})}

    def prepare(self) -> None:
        try:
            with kernel.scratch_network():
                nftables.Table(self._name).make(self._rules)
        except OSError as error:
            raise Impossible(f"the kernel of its node does not take the nftables rules ({error.strerror})") from error
        super().prepare()

    def begin(self) -> None:
        self._table.make(self._rules)

    def proof(self) -> str:
        for_all = all(rule["share"] in (0, 1) for rule in self._rules)
        tried = [self._knock(one) for one in ([self._witness] if self._witness else self._witnesses[:1])]
        dropped = self._table.counted(nftables.DROPPED)
        if not dropped or (for_all and any(one is not None for one in tried)):
            return ""
        if not for_all:
            return f"nftables has dropped {dropped} of {self._table.counted(nftables.SEEN)} packets"
        silent = f", and {_shown(self._witness)} no longer answers it" if self._witness else ""
        return f"nftables has dropped {dropped} packets{silent}"

    def end(self) -> None:
        self._table.remove()

    def is_over(self) -> bool:
        return not self._table.exists()


class Delaying(_InNetwork):
    """Every packet leaves `late` seconds later."""

    def __init__(self, _: str, plan: Mapping[str, Any]) -> None:
        super().__init__(plan)
        self._late = float(plan["late"])
        with self._network.entered():
            self._link = Netlink(socket.NETLINK_ROUTE)
            self._devices = [index for index, name in socket.if_nameindex() if name != "lo"]

    def prepare(self) -> None:
        try:
            with kernel.scratch_network():
                Netlink(socket.NETLINK_ROUTE).ask(self._netem(1))
        except FileNotFoundError as error:
            raise Impossible("the kernel of its node has no netem (sch_netem)") from error
        super().prepare()
        if self._witness is None:
            raise Impossible("it reaches neither the name service nor the API server, so no delay could be proved")

    def _netem(self, device: int) -> bytes:
        """Refused where the device has a queueing discipline of somebody else."""
        options = struct.pack("6I", int(self._late * 1e9) >> 6, _QUEUE, 0, 0, 0, 0)  # ticks of 64 ns
        body = _qdisc(device) + kernel.attribute(2, options)
        return kernel.message(_NEWQDISC, kernel.ACK | kernel.CREATE | kernel.EXCL, body)

    def begin(self) -> None:
        for device in self._devices:
            self._link.ask(self._netem(device))

    def proof(self) -> str:
        took = self._knock(self._witness, self._late + _KNOCK_S) if self._witness else None
        if self._witness is None or took is None or took < self._late:
            return ""
        return f"netem: a connection to {_shown(self._witness)} takes {took * 1000:.0f} ms"

    def end(self) -> None:
        """The kernel refuses where the root discipline is not this one."""
        for device in self._devices:
            with contextlib.suppress(OSError):
                self._link.ask(kernel.message(_DELQDISC, kernel.ACK, _qdisc(device)))

    def is_over(self) -> bool:
        found = self._link.ask(kernel.message(_NEWQDISC + 2, kernel.DUMP, bytes(20)))  # RTM_GETQDISC
        return all(struct.unpack_from("I", one, 8)[0] != _HANDLE for one in found)


def _qdisc(device: int) -> bytes:
    return struct.pack("BxxxiIII", 0, device, _HANDLE, _ROOT, 0) + kernel.attribute(1, "netem")


def _shown(place: Place) -> str:
    return f"[{place[0]}]:{place[1]}" if ":" in place[0] else f"{place[0]}:{place[1]}"


def _source_towards(address: str) -> list[str]:
    """By the node's routes. Connecting a datagram socket sends nothing."""
    with Network(1).entered():
        line = socket.socket(kernel.family_of(address), socket.SOCK_DGRAM)
    with line, contextlib.suppress(OSError):
        line.connect((address, 9))
        return [line.getsockname()[0].partition("%")[0]]
    return []


def _places(witness: Any) -> list[Place]:
    if witness == API:
        return [(os.environ["KUBERNETES_SERVICE_HOST"], int(os.environ["KUBERNETES_SERVICE_PORT"]))]
    if witness == DNS:
        lines = (line.split() for line in Path("/etc/resolv.conf").read_text().splitlines())
        return [(words[1], 53) for words in lines if words[:1] == ["nameserver"]][:1]
    return [(witness[0], witness[1])]
