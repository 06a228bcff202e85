"""Builds the nftables table: a fixed base, and per-pod chains generated from the NetworkPolicies.

Anything not permitted is dropped, including traffic from or to an address of no known pod.

An update must not drop permitted traffic either. Linux swaps rules atomically, but not the contents of sets and maps: a
packet may briefly find a new one empty. So an update has two steps. The first adds chains with their sets, not yet
referenced; the second replaces the one rule that sends each pod to its chain. Policies never change the maps, which
lead from a pod's address to that rule for the pod's lifetime.
"""

from __future__ import annotations

import hashlib
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field

from .model import ClusterState, NetworkedPod
from .rules import Direction, PolicyTranslator

TABLE = "inet holdfast_fences"
# Pod traffic passes `forward`, or `input` if it is for the node; traffic from the node to its pods, such as kubelet
# probes, passes neither. Pods are on veth interfaces, and kube-proxy has already DNATed Service addresses. IPv6 is in
# no map and so is dropped. Every SYN is checked, whatever conntrack says: a connection that died silently (a frozen
# server, a lost node) stays established for days, and would admit the next one from the same port.
BASE_TABLE = f"""\
table {TABLE} {{
    map sending {{ type ipv4_addr : verdict; }}
    map receiving {{ type ipv4_addr : verdict; }}
    chain known {{
        tcp flags & (syn | ack) == syn return
        accept
    }}
    chain landed {{
        oifname "veth*" goto received
        accept
    }}
    chain sent {{
        ip saddr vmap @sending
        counter drop
    }}
    chain received {{
        ip daddr vmap @receiving
        counter drop
    }}
    chain forward {{
        type filter hook forward priority filter; policy accept;
        ct state established,related jump known
        iifname "veth*" goto sent
        oifname "veth*" goto received
    }}
    chain input {{
        type filter hook input priority filter; policy accept;
        ct state established,related jump known
        iifname "veth*" goto sent
    }}
    chain forged {{
        type filter hook prerouting priority raw; policy accept;
        iifname "veth*" meta nfproto ipv4 fib saddr . iif oif missing counter drop
    }}
}}
"""
_DIGEST_LENGTH = 12  # hex digits in a chain's name; 48 bits are enough to distinguish a few hundred chains
# Verdict map -> name prefix of the chains that it jumps to.
_CHAIN_PREFIXES = {"sending": "sends_", "receiving": "receives_"}


@dataclass(frozen=True)
class Ruleset:
    """The nftables rules for one node: a verdict for each pod address, and the chains that the verdicts jump to."""

    sending: Mapping[str, str] = field(default_factory=dict)
    receiving: Mapping[str, str] = field(default_factory=dict)
    chains: Mapping[str, tuple[str, ...]] = field(default_factory=dict)  # name -> rules

    def add_chain_commands(self, existing_chains: Collection[str]) -> str:
        """Return the nft commands for the first step of an update: add the chains that do not exist yet."""
        lines = []
        for name in sorted(set(self.chains) - set(existing_chains)):
            lines.append(f"add chain {TABLE} {name}")
            lines += [f"add rule {TABLE} {name} {rule}" for rule in self.chains[name]]
        return _join_lines(lines)

    def switch_commands(self, existing_chains: Collection[str]) -> str:
        """Return the nft commands for an update's second step: switch pods to the new chains, delete the old ones."""
        lines = [
            *_update_verdict_map("sending", self.sending, existing_chains),
            *_update_verdict_map("receiving", self.receiving, existing_chains),
        ]
        unused = {name for name in existing_chains if name.startswith(("from_", "to_"))} - set(self.chains)
        return _join_lines([*lines, *(f"delete chain {TABLE} {name}" for name in sorted(unused))])


def _update_verdict_map(map_name: str, verdicts: Mapping[str, str], existing_chains: Collection[str]) -> Iterable[str]:
    """Yield the nft commands that update a verdict map so that each pod address leads to its verdict."""
    prefix = _CHAIN_PREFIXES[map_name]
    existing_addresses = {chain.removeprefix(prefix) for chain in existing_chains if chain.startswith(prefix)}
    for address in sorted(existing_addresses | set(verdicts)):
        chain, element = f"{TABLE} {prefix}{address}", f"{TABLE} {map_name} {{ {address} : jump {prefix}{address} }}"
        if address not in verdicts:
            yield from (f"delete element {element}", f"delete chain {chain}")
            continue
        action = "flush" if address in existing_addresses else "add"
        yield f"{action} chain {chain}"
        if map_name == "sending":  # a pod always reaches itself
            yield f"add rule {chain} ip daddr {address} accept"
        yield f"add rule {chain} {verdicts[address]}"
        if address not in existing_addresses:
            yield f"add element {element}"


def _join_lines(lines: Iterable[str]) -> str:
    return "".join(f"{line}\n" for line in lines)


def base_table_marker() -> str:
    """Return the name of the empty marker chain that identifies this version of the base table."""
    return f"frame_{_digest([BASE_TABLE])}"


def base_table_commands() -> str:
    """Return the nft commands that recreate the base table without any pod rules, so that it drops all pod traffic."""
    return f"add table {TABLE}\ndelete table {TABLE}\n{BASE_TABLE}add chain {TABLE} {base_table_marker()}\n"


def render(cluster: ClusterState, node: str, local_pods: Mapping[str, str]) -> Ruleset:
    """Build the nftables rules for the pods of one node. `local_pods` maps each IP address on it to a pod uid.

    A pod stays blocked if the API does not list it yet, or lists another pod with the same address. Other nodes would
    confuse the two pods.
    """
    translator = PolicyTranslator(cluster, _pod_addresses(cluster, node, local_pods))
    sending: dict[str, str] = {}
    receiving: dict[str, str] = {}
    chains: dict[str, tuple[str, ...]] = {}
    for address, uid in sorted(local_pods.items()):
        pod = cluster.pods.get(uid)
        if pod is None or _claimed_by_another(cluster, pod, node, address):
            continue
        sending[address] = _verdict(translator, pod, "Egress", chains)
        receiving[address] = _verdict(translator, pod, "Ingress", chains)
    return Ruleset(sending, receiving, chains)


def _pod_addresses(cluster: ClusterState, node: str, local_pods: Mapping[str, str]) -> dict[str, str]:
    """Return each pod's IP address by uid: from `local_pods` for pods on this node, and from the API for the rest."""
    remote = {uid: pod.address for uid, pod in cluster.pods.items() if pod.node != node and pod.address}
    return remote | {uid: address for address, uid in local_pods.items() if uid in cluster.pods}


def _claimed_by_another(cluster: ClusterState, owner: NetworkedPod, node: str, address: str) -> bool:
    """Return whether the API lists this IP address for a pod on the node other than `owner`."""
    others: Iterable[NetworkedPod] = (pod for pod in cluster.pods.values() if pod.uid != owner.uid and pod.node == node)
    return any(pod.address == address for pod in others)


def _verdict(
    translator: PolicyTranslator, pod: NetworkedPod, direction: Direction, chains: dict[str, tuple[str, ...]]
) -> str:
    """Return the nftables verdict for a pod's traffic in one direction, adding any chain that it needs to `chains`."""
    # Permitted egress must also pass the receiver's ingress rules.
    permitted, prefix = ("goto landed", "from") if direction == "Egress" else ("accept", "to")
    matches = translator.allowed_matches(pod, direction)
    if matches is None:
        return permitted
    content = tuple(f"{match} {permitted}".strip() for match in matches)
    name = f"{prefix}_{_digest(content)}"  # pods with the same permissions share a chain
    chains[name] = content
    return f"jump {name}"


def _digest(lines: Iterable[str]) -> str:
    return hashlib.sha256("\n".join(lines).encode()).hexdigest()[:_DIGEST_LENGTH]
