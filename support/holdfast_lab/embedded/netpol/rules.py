"""Translates NetworkPolicies (networking.k8s.io/v1) into nftables matches for one pod.

If no policy selects a pod for a direction (ingress or egress), all its traffic in that direction is allowed. Otherwise,
only the traffic that matches a rule of one of those policies is allowed.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Literal

from .model import ClusterState, Json, NetworkedPod, selects

Direction = Literal["Ingress", "Egress"]
Network = ipaddress.IPv4Network
_ALL_ADDRESSES = ipaddress.IPv4Network("0.0.0.0/0")
_PROTOCOLS = {"TCP": "tcp", "UDP": "udp", "SCTP": "sctp"}
_PEER_FIELDS = {"Ingress": ("from", "saddr"), "Egress": ("to", "daddr")}


@dataclass(frozen=True)
class PolicyTranslator:
    """Translates a cluster's NetworkPolicies into nftables matches. `addresses` maps pod uids to their actual IPs."""

    cluster: ClusterState
    addresses: Mapping[str, str]

    def allowed_matches(self, pod: NetworkedPod, direction: Direction) -> list[str] | None:
        """Return the nftables matches for the traffic that a pod may receive (Ingress) or send (Egress).

        None means that no policy selects the pod, so all traffic is allowed.
        """
        policies = [
            policy for policy in self._policies_in(pod.namespace) if self._policy_applies(policy, pod, direction)
        ]
        if not policies:
            return None
        matches: dict[str, None] = {}  # a set that keeps its order
        for policy in policies:
            for rule in policy["spec"].get(direction.lower()) or []:
                matches |= dict.fromkeys(self._rule_matches(rule, policy["metadata"]["namespace"], pod, direction))
        return list(matches)

    def _policies_in(self, namespace: str) -> list[Json]:
        return [
            body
            for (policy_namespace, _), body in sorted(self.cluster.policies.items())
            if policy_namespace == namespace
        ]

    @staticmethod
    def _policy_applies(policy: Json, pod: NetworkedPod, direction: Direction) -> bool:
        spec = policy["spec"]
        default_types = ["Ingress", "Egress"] if "egress" in spec else ["Ingress"]
        policy_types = spec.get("policyTypes") or default_types
        return direction in policy_types and selects(spec.get("podSelector") or {}, pod.labels)

    def _rule_matches(self, rule: Json, namespace: str, pod: NetworkedPod, direction: Direction) -> Iterator[str]:
        """Yield the nftables matches for one ingress or egress rule of a policy in `namespace`."""
        peers_key, side = _PEER_FIELDS[direction]
        peers = rule.get(peers_key) or None  # absent or empty: all peers
        ports = rule.get("ports") or None  # absent and empty both mean: every port of every protocol
        address_match = _address_match(side, self._peer_networks(peers, namespace))
        if address_match is None:
            return
        if ports is None:
            yield address_match
            return
        by_number = [port for port in ports if not isinstance(port.get("port"), str)]
        by_name = [port for port in ports if isinstance(port.get("port"), str)]
        port_ranges = [(_nft_protocol(port), _port_range(port)) for port in by_number]
        if direction == "Ingress":  # a named port is one of this pod
            for port in by_name:
                port_ranges.extend((_nft_protocol(port), port_range) for port_range in _resolve_named_port(pod, port))
        yield from (f"{address_match} {match}".strip() for match in _port_matches(port_ranges))
        if direction == "Egress":  # a named port is one of the destination pod
            yield from self._named_egress_matches(by_name, peers, namespace)

    def _named_egress_matches(
        self, named_ports: Iterable[Json], peers: Sequence[Json] | None, namespace: str
    ) -> Iterator[str]:
        """Yield the nftables matches for an egress rule's named ports, resolving the names on each destination pod."""
        targets: dict[tuple[str, tuple[int, int]], set[Network]] = {}
        for port in named_ports:
            for pod in self._peer_pods(peers, namespace):
                for port_range in _resolve_named_port(pod, port):
                    targets.setdefault((_nft_protocol(port), port_range), set()).add(Network(self.addresses[pod.uid]))
        for (protocol, port_range), networks in sorted(targets.items()):
            for match in _port_matches([(protocol, port_range)]):
                yield f"{_address_match('daddr', networks)} {match}"

    def _peer_networks(self, peers: Sequence[Json] | None, namespace: str) -> set[Network]:
        """Return the IP networks that a rule's peers cover. `peers=None` covers all addresses."""
        if peers is None:
            return {_ALL_ADDRESSES}
        blocks: list[Network] = []
        for peer in peers:
            if "ipBlock" in peer:
                blocks.extend(_ip_block_networks(peer["ipBlock"]))
        return {*blocks, *(Network(self.addresses[pod.uid]) for pod in self._peer_pods(peers, namespace))}

    def _peer_pods(self, peers: Sequence[Json] | None, namespace: str) -> list[NetworkedPod]:
        """Return the pods that have an IP address and match any of a rule's peers. `peers=None` matches all pods."""
        pods = [pod for uid, pod in sorted(self.cluster.pods.items()) if self.addresses.get(uid)]
        return [pod for pod in pods if peers is None or any(self._peer_selects(peer, pod, namespace) for peer in peers)]

    def _peer_selects(self, peer: Json, pod: NetworkedPod, namespace: str) -> bool:
        """Return whether a `from` or `to` entry of a policy in `namespace` selects the pod."""
        pod_selector, namespace_selector = peer.get("podSelector"), peer.get("namespaceSelector")
        if pod_selector is None and namespace_selector is None:  # an ipBlock, or an empty entry
            return False
        if namespace_selector is None:
            namespace_matches = pod.namespace == namespace
        else:  # a namespace that is not known yet matches no selector
            labels = self.cluster.namespaces.get(pod.namespace)
            namespace_matches = labels is not None and selects(namespace_selector, labels)
        return namespace_matches and (pod_selector is None or selects(pod_selector, pod.labels))


def _ip_block_networks(block: Json) -> list[Network]:
    """Return the networks of an ipBlock, minus its `except` ranges. IPv6 is ignored: this cluster has none."""
    cidr = ipaddress.ip_network(block["cidr"], strict=False)
    if not isinstance(cidr, Network):
        return []
    networks = [cidr]
    for text in block.get("except") or []:
        excluded = Network(text, strict=False)
        remaining: list[Network] = []
        for network in networks:
            remaining.extend(_subtract_network(network, excluded))
        networks = remaining
    return networks


def _subtract_network(network: Network, excluded: Network) -> list[Network]:
    if network.subnet_of(excluded):
        return []
    return list(network.address_exclude(excluded)) if excluded.subnet_of(network) else [network]


def _address_match(side: str, networks: Iterable[Network]) -> str | None:
    """Return the nftables match for these networks: "" if they cover every address, None if there are none.

    `side` is "saddr" or "daddr".
    """
    merged = list(ipaddress.collapse_addresses(networks))
    if not merged:
        return None
    if merged == [_ALL_ADDRESSES]:
        return ""
    return f"ip {side} {{ {', '.join(map(_format_network, merged))} }}"


def _format_network(network: Network) -> str:
    """Format a network in CIDR notation, or as a plain address if it is a /32."""
    return str(network.network_address) if network.prefixlen == network.max_prefixlen else str(network)


def _nft_protocol(port: Json) -> str:
    return _PROTOCOLS[port.get("protocol") or "TCP"]


def _port_range(port: Json) -> tuple[int, int]:
    """Return the first and last port of a policy's port entry, or (0, 65535) if it only gives a protocol."""
    if port.get("port") is None:
        return 0, 65535
    return int(port["port"]), int(port.get("endPort") or port["port"])


def _resolve_named_port(pod: NetworkedPod, port: Json) -> list[tuple[int, int]]:
    """Return the pod's ports that match a policy's named port, each as a (first, last) range of one port."""
    wanted = port["port"], port.get("protocol") or "TCP"
    return [
        (declared.number, declared.number) for declared in pod.ports if (declared.name, declared.protocol) == wanted
    ]


def _port_matches(port_ranges: Iterable[tuple[str, tuple[int, int]]]) -> Iterator[str]:
    """Yield one nftables match per protocol, given (protocol, (first port, last port)) pairs.

    Adjacent and overlapping ranges are merged, because an nftables set rejects overlaps.
    """
    by_protocol: dict[str, list[tuple[int, int]]] = {}
    for protocol, port_range in sorted(set(port_ranges)):
        ranges = by_protocol.setdefault(protocol, [])
        if ranges and port_range[0] <= ranges[-1][1] + 1:
            ranges[-1] = ranges[-1][0], max(ranges[-1][1], port_range[1])
        else:
            ranges.append(port_range)
    for protocol, ranges in by_protocol.items():
        if ranges == [(0, 65535)]:
            yield f"meta l4proto {protocol}"
        else:
            elements = [str(first) if first == last else f"{first}-{last}" for first, last in ranges]
            yield f"{protocol} dport {{ {', '.join(elements)} }}"
