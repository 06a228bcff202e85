"""Drops or delays packets inside one pod's network namespace, and proves that with a test connection."""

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
from holdfast.faults.node_agent.program.kernel import Impossible, Netlink, NetworkNamespace
from holdfast.faults.node_agent.program.knocks import (
    CONNECT_TIMEOUT_S,
    DEFAULT_IDENTITY,
    ConnectionTester,
    HostAndPort,
    PacketRoute,
)

KUBELET = "kubelet"  # a placeholder in a rule's addresses, for the one from which the node reaches this pod
API, DNS = "api", "dns"  # placeholders in a plan's witnesses
_DNS_PORT, _DNS_PROXY = 53, 15053  # the second is Istio's, in the pod
_TUNNELS = {4143: "Linkerd", 15008: "Istio"}  # the one port at which their proxies reach each other
_MAX_TESTED_SERVICES = 4  # each may take a full connection timeout
_NEWQDISC, _DELQDISC, _ROOT, _HANDLE = 36, 37, 0xFFFFFFFF, 0x48460000
_QUEUE_LIMIT = 100_000  # in packets; netem drops any beyond it


class _NetworkEffect:
    """The base class of faults in a pod's network namespace.

    The plan's `witnesses` are endpoints that the fault affects. One that responds beforehand is enough to prove it.
    """

    def __init__(self, plan: Mapping[str, Any]) -> None:
        self._plan = plan
        self._network = NetworkNamespace.of_pod(plan["uid"], plan["addresses"])
        self._tester = ConnectionTester(self._network, plan["uid"])
        self._witnesses: list[HostAndPort] = []
        for witness in plan["witnesses"]:
            self._witnesses.extend(_resolve_witness(witness))
        self._route: PacketRoute | None = None
        self.doubt = ""  # why the last proof was empty

    def _choose_route(self) -> None:
        """Choose the route for test connections: to the first endpoint that responds, or else to one that does not."""
        for endpoint in self._witnesses:
            route = self._tester.find_route(endpoint)
            if route is None:
                continue
            if route.responded or not self._route:
                self._route = route
            if route.responded:
                return

    def _require_route(self) -> None:
        """Raise Impossible if a proxy in the pod intercepts every test connection."""
        if self._witnesses and not self._route:
            endpoint = self._witnesses[0]
            raise Impossible(
                f"a proxy in the pod intercepts every connection to {_format_endpoint(endpoint)}, so the "
                f"fault could not be proved: exclude port {endpoint[1]} from the mesh's outbound redirection"
            )

    @property
    def _bypass_note(self) -> str:
        """A remark for messages if test connections bypass a mesh's proxy, or else ""."""
        return " (bypassing the mesh's proxy)" if self._route and self._route.proxied else ""


class PacketDropEffect(_NetworkEffect):
    """Drops a pod's packets with nftables, according to the plan's `rules`."""

    def __init__(self, name: str, plan: Mapping[str, Any]) -> None:
        super().__init__(plan)
        self._name = name
        self._rules = [self._resolve_kubelet(rule) for rule in plan["rules"]]
        self._drop_rules = [rule for rule in self._rules if rule["share"]]
        self._is_total_loss = all(rule["share"] == 1 for rule in self._drop_rules)
        self._may_use_gateway = False
        self._remark = ""
        with self._network.entered():
            self._table = nftables.Table(name)

    def _resolve_kubelet(self, rule: nftables.Rule) -> nftables.Rule:
        """Return the rule with the "kubelet" placeholder replaced by the node's real source addresses."""
        if KUBELET not in rule.get("addresses", ()):
            return rule
        sources: list[str] = []
        for address in self._plan["addresses"]:
            sources.extend(_node_source_addresses(address))
        return {**rule, "addresses": sorted({*rule["addresses"], *sources} - {KUBELET})}

    def prepare(self) -> None:
        """Raise Impossible if the kernel rejects the rules, or a service mesh would defeat them or their proof."""
        try:
            with kernel.scratch_network():
                nftables.Table(self._name).create(self._rules)
        except OSError as error:
            raise Impossible(f"the kernel of its node rejects the nftables rules ({error.strerror})") from error
        listening = self._tester.listening_ports()
        ports: set[int] = set()
        for rule in self._drop_rules:
            # A rule with addresses and only remote ports is for a store outside the cluster, which has no tunnel.
            if "addresses" not in rule or "own_ports" in rule:
                ports.update(rule.get("own_ports", ()), rule.get("other_ports", ()))
        tunnel = min(listening & _TUNNELS.keys(), default=0)
        if tunnel and ports - {_DNS_PORT}:
            raise Impossible(
                f"{_TUNNELS[tunnel]} tunnels the pod's connections through port {tunnel}, so blocking single ports "
                "would miss them: cut the pod off from a whole workload, or take it out of the mesh"
            )
        if _DNS_PORT in ports and _DNS_PROXY in listening:
            self._remark = "; the mesh's DNS proxy in the pod still answers for the names that it knows"
        self._choose_route()
        if self._is_total_loss:
            self._require_route()
            self._may_use_gateway = bool(self._bypass_note) and all("addresses" in rule for rule in self._drop_rules)

    def begin(self) -> None:
        self._table.create(self._rules)

    def proof(self) -> str:
        """Return evidence that packets are dropped. If there is none, return "" and put the reason in `doubt`."""
        if self._may_use_gateway and not self._drops_proxy_traffic():
            self.doubt = (
                "its mesh's proxy has sent nothing to the blocked addresses, and may reach them through a "
                "gateway: route that traffic directly, or cut the pod off from the network"
            )
            return ""
        self._may_use_gateway = False
        route = self._route
        responds = route is not None and self._tester.connect_time(route) is not None
        if route and responds and self._is_total_loss:
            self.doubt = f"{_format_endpoint(route.endpoint)} is still reachable"
            return ""
        if not (dropped := self._table.packet_count(nftables.DROPPED)):
            self.doubt = "no packet has been dropped"
            return ""
        if not self._is_total_loss:
            return f"nftables has dropped {dropped} of {self._table.packet_count(nftables.SEEN)} packets"
        evidence = f"nftables has dropped {dropped} packets"
        if route and route.responded:
            evidence += f", and {_format_endpoint(route.endpoint)} is no longer reachable{self._bypass_note}"
        return evidence + self._remark

    def _drops_proxy_traffic(self) -> bool:
        """Connect through the service mesh's proxy, and return whether the nftables drop counter shows any packets.

        Call this before any test connection that bypasses the proxy, because that would raise the counter too. The
        targets are Services rather than pods, since only traffic to a Service may evade the rules through a mesh
        gateway.
        """
        assert self._route is not None
        with contextlib.ExitStack() as connections:
            for host, port in self._plan["services"][:_MAX_TESTED_SERVICES] or [self._route.endpoint]:
                connections.enter_context(self._tester.timed_connection((host, port), DEFAULT_IDENTITY))
            deadline = time.monotonic() + CONNECT_TIMEOUT_S
            while not (dropped := self._table.packet_count(nftables.DROPPED)) and time.monotonic() < deadline:
                time.sleep(0.01)
        return bool(dropped)

    def end(self) -> None:
        self._table.remove()

    def is_over(self) -> bool:
        return not self._table.exists()


class PacketDelayEffect(_NetworkEffect):
    """Delays every outgoing packet of a pod with netem, by the plan's `late` seconds."""

    def __init__(self, _: str, plan: Mapping[str, Any]) -> None:
        super().__init__(plan)
        self._delay_s = float(plan["late"])
        with self._network.entered():
            self._netlink = Netlink(socket.NETLINK_ROUTE)
            self._devices = [index for index, name in socket.if_nameindex() if name != "lo"]

    def prepare(self) -> None:
        """Raise Impossible if the kernel lacks netem, or no endpoint responds with which to measure the delay."""
        try:
            with kernel.scratch_network():
                Netlink(socket.NETLINK_ROUTE).request(self._add_netem_request(1))
        except FileNotFoundError as error:
            raise Impossible("the kernel of its node has no netem (sch_netem)") from error
        self._choose_route()
        self._require_route()
        if not (self._route and self._route.responded):
            raise Impossible("it reaches neither DNS nor the API server, so no delay could be proved")

    def _add_netem_request(self, device: int) -> bytes:
        """Return the netlink request that adds the netem qdisc. It fails if the device already has a qdisc."""
        options = struct.pack("6I", int(self._delay_s * 1e9) >> 6, _QUEUE_LIMIT, 0, 0, 0, 0)  # ticks of 64 ns
        body = _qdisc(device) + kernel.attribute(2, options)
        return kernel.message(_NEWQDISC, kernel.ACK | kernel.CREATE | kernel.EXCL, body)

    def begin(self) -> None:
        for device in self._devices:
            self._netlink.request(self._add_netem_request(device))

    def proof(self) -> str:
        """Return evidence that a connection is delayed. If there is none, return "" and put the reason in `doubt`."""
        assert self._route is not None
        elapsed = self._tester.connect_time(self._route, self._delay_s + CONNECT_TIMEOUT_S)
        endpoint = _format_endpoint(self._route.endpoint)
        if elapsed is None or elapsed < self._delay_s:
            self.doubt = f"{endpoint} does not respond" if elapsed is None else f"{endpoint} responds without the delay"
            return ""
        return f"netem: a connection to {endpoint}{self._bypass_note} takes {elapsed * 1000:.0f} ms"

    def end(self) -> None:
        """Remove the netem qdisc from each device. The kernel leaves any other root qdisc alone."""
        for device in self._devices:
            with contextlib.suppress(OSError):
                self._netlink.request(kernel.message(_DELQDISC, kernel.ACK, _qdisc(device)))

    def is_over(self) -> bool:
        qdiscs = self._netlink.request(kernel.message(_NEWQDISC + 2, kernel.DUMP, bytes(20)))  # RTM_GETQDISC
        return all(struct.unpack_from("I", qdisc, 8)[0] != _HANDLE for qdisc in qdiscs)


def _qdisc(device: int) -> bytes:
    """Encode the part of a netlink request that identifies holdfast's netem qdisc on a device."""
    return struct.pack("BxxxiIII", 0, device, _HANDLE, _ROOT, 0) + kernel.attribute(1, "netem")


def _format_endpoint(endpoint: HostAndPort) -> str:
    host, port = endpoint
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def _node_source_addresses(address: str) -> list[str]:
    """Return a list with the source address that the node uses to reach `address`, or an empty list without a route.

    This sends nothing, because it only connects a UDP socket.
    """
    with NetworkNamespace(1).entered():
        udp_socket = socket.socket(kernel.family_of(address), socket.SOCK_DGRAM)
    with udp_socket, contextlib.suppress(OSError):
        udp_socket.connect((address, 9))
        return [udp_socket.getsockname()[0].partition("%")[0]]
    return []


def _resolve_witness(witness: Any) -> list[HostAndPort]:
    """Resolve "api", "dns" or a host and port to a list of at most one endpoint for test connections."""
    if witness == API:
        return [(os.environ["KUBERNETES_SERVICE_HOST"], int(os.environ["KUBERNETES_SERVICE_PORT"]))]
    if witness == DNS:
        lines = (line.split() for line in Path("/etc/resolv.conf").read_text().splitlines())
        return [(columns[1], 53) for columns in lines if columns[:1] == ["nameserver"]][:1]
    return [(witness[0], witness[1])]
