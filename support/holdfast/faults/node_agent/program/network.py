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
from holdfast.faults.node_agent.program.knocks import ANYBODY, KNOCK_S, Knocks, PacketRoute, Place

KUBELET = "kubelet"  # among the addresses of a rule: the one from which the node reaches this pod
API, DNS = "api", "dns"  # among the witnesses
_DNS_PORT, _DNS_PROXY = 53, 15053  # the second is Istio's, in the pod
_TUNNELS = {4143: "Linkerd", 15008: "Istio"}  # the one port at which their proxies reach each other
_SERVICES = 4  # that are tried: each may take KNOCK_S
_NEWQDISC, _DELQDISC, _ROOT, _HANDLE = 36, 37, 0xFFFFFFFF, 0x48460000
_QUEUE = 100_000  # packets that may be on their way: netem drops what is beyond


class _InNetwork:
    """`witnesses` are places that the pod can reach, and that the fault concerns; one that answers is enough."""

    def __init__(self, plan: Mapping[str, Any]) -> None:
        self._plan, self._network = plan, Network.of_pod(plan["uid"], plan["addresses"])
        self._knocks = Knocks(self._network, plan["uid"])
        self._witnesses = [place for one in plan["witnesses"] for place in _places(one)]
        self._way: PacketRoute | None = None  # to the first that answers, else to a silent one
        self.doubt = ""  # why the last proof was empty

    def _find_way(self) -> None:
        for way in filter(None, map(self._knocks.way_to, self._witnesses)):
            if way.answered or not self._way:
                self._way = way
            if way.answered:
                return

    def _demand_way(self) -> None:
        if self._witnesses and not self._way:
            raise Impossible(
                f"a proxy in it takes every connection to {_shown(self._witnesses[0])}, also of its own user, so the "
                f"fault could not be proved: exclude port {self._witnesses[0][1]} from the mesh's outbound redirection"
            )

    @property
    def _past(self) -> str:
        return " past its mesh's proxy" if self._way and self._way.proxied else ""


class Dropping(_InNetwork):
    """Packets are dropped by `rules`."""

    def __init__(self, name: str, plan: Mapping[str, Any]) -> None:
        super().__init__(plan)
        self._name, self._rules = name, [self._resolved(rule) for rule in plan["rules"]]
        self._dropping = [rule for rule in self._rules if rule["share"]]
        self._for_all = all(rule["share"] == 1 for rule in self._dropping)
        self._may_go_round, self._remark = False, ""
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
        listening = self._knocks.listening()
        # With addresses, the ports are those of a store outside the cluster, to which no tunnel leads.
        tunnelled = [rule for rule in self._dropping if "addresses" not in rule or "own_ports" in rule]
        ports = {port for rule in tunnelled for key in ("own_ports", "other_ports") for port in rule.get(key, ())}
        if ports - {_DNS_PORT} and (tunnel := min(listening & _TUNNELS.keys(), default=0)):
            raise Impossible(
                f"{_TUNNELS[tunnel]} carries its connections through port {tunnel}, so a cut of single ports would "
                "miss them: cut it off from a whole workload, or take the pod out of the mesh"
            )
        if _DNS_PORT in ports and _DNS_PROXY in listening:
            self._remark = "; the mesh's DNS proxy in the pod still answers for the names that it knows"
        self._find_way()
        if self._for_all:
            self._demand_way()
            self._may_go_round = bool(self._past) and all("addresses" in rule for rule in self._dropping)

    def begin(self) -> None:
        self._table.make(self._rules)

    def proof(self) -> str:
        if self._may_go_round and not self._meets_proxy():
            self.doubt = (
                "its mesh's proxy has sent nothing to the addresses that are cut off, and may reach them through a "
                "gateway: let it go there directly, or cut the pod off from the network"
            )
            return ""
        way, self._may_go_round = self._way, False
        answers = way is not None and self._knocks.seconds(way) is not None
        if way and answers and self._for_all:
            self.doubt = f"{_shown(way.place)} still answers it"
            return ""
        if not (dropped := self._table.counted(nftables.DROPPED)):
            self.doubt = "no packet has been dropped"
            return ""
        if not self._for_all:
            return f"nftables has dropped {dropped} of {self._table.counted(nftables.SEEN)} packets"
        silent = f", and {_shown(way.place)} no longer answers it{self._past}" if way and way.answered else ""
        return f"nftables has dropped {dropped} packets{silent}{self._remark}"

    def _meets_proxy(self) -> bool:
        """Whether the rules hit what the proxy sends. Asked before any knock past it, which would count, too.

        A mesh routes by Service: it passes a connection to a pod's address on, also where the Service has a gateway.
        """
        assert self._way is not None
        with contextlib.ExitStack() as lines:
            for host, port in self._plan["services"][:_SERVICES] or [self._way.place]:
                lines.enter_context(self._knocks.trying((host, port), ANYBODY))
            until = time.monotonic() + KNOCK_S
            while not (dropped := self._table.counted(nftables.DROPPED)) and time.monotonic() < until:
                time.sleep(0.01)
        return bool(dropped)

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
        self._find_way()
        self._demand_way()
        if not (self._way and self._way.answered):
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
        assert self._way is not None
        took, shown = self._knocks.seconds(self._way, self._late + KNOCK_S), _shown(self._way.place)
        if took is None or took < self._late:
            self.doubt = f"{shown} does not answer it" if took is None else f"{shown} answers it in time"
            return ""
        return f"netem: a connection to {shown}{self._past} takes {took * 1000:.0f} ms"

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
