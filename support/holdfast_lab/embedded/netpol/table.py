"""The nftables table: a fixed frame, and per-pod chains that follow the NetworkPolicies.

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
from .rules import Direction, Rules

TABLE = "inet holdfast_fences"
# Pod traffic passes `forward`, or `input` if it is for the node; traffic from the node to its pods, such as kubelet
# probes, passes neither. Pods are on veth interfaces, and kube-proxy has already DNATed Service addresses. IPv6 is in
# no map and so is dropped. Every SYN is checked, whatever conntrack says: a connection that died silently (a frozen
# server, a lost node) stays established for days, and would admit the next one from the same port.
FRAME = f"""\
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
_DIGITS = 12  # hexadecimal digits of a chain's name: 48 bits tell a few hundred chains apart
_LED = {"sending": "sends_", "receiving": "receives_"}  # map -> beginning of the chains to which it leads


@dataclass(frozen=True)
class Ruleset:
    """What the pods of one node may do: verdicts by address, and the chains that they lead to."""

    sending: Mapping[str, str] = field(default_factory=dict)
    receiving: Mapping[str, str] = field(default_factory=dict)
    chains: Mapping[str, tuple[str, ...]] = field(default_factory=dict)  # name -> rules

    def preparation(self, present: Collection[str]) -> str:
        """The commands that add chains to the frame, of which those in `present` are there already."""
        lines = []
        for name in sorted(set(self.chains) - set(present)):
            lines.append(f"add chain {TABLE} {name}")
            lines += [f"add rule {TABLE} {name} {rule}" for rule in self.chains[name]]
        return _commands(lines)

    def replacement(self, present: Collection[str]) -> str:
        """The commands that switch every pod to its new chain and delete unused chains."""
        lines = [*_lead("sending", self.sending, present), *_lead("receiving", self.receiving, present)]
        left = {name for name in present if name.startswith(("from_", "to_"))} - set(self.chains)
        return _commands([*lines, *(f"delete chain {TABLE} {name}" for name in sorted(left))])


def _lead(name: str, verdicts: Mapping[str, str], present: Collection[str]) -> Iterable[str]:
    led = _LED[name]
    there = {chain.removeprefix(led) for chain in present if chain.startswith(led)}
    for address in sorted(there | set(verdicts)):
        chain, element = f"{TABLE} {led}{address}", f"{TABLE} {name} {{ {address} : jump {led}{address} }}"
        if address not in verdicts:
            yield from (f"delete element {element}", f"delete chain {chain}")
            continue
        yield f"{'flush' if address in there else 'add'} chain {chain}"
        if name == "sending":  # a pod always reaches itself
            yield f"add rule {chain} ip daddr {address} accept"
        yield f"add rule {chain} {verdicts[address]}"
        if address not in there:
            yield f"add element {element}"


def _commands(lines: Iterable[str]) -> str:
    return "".join(f"{line}\n" for line in lines)


def frame_mark() -> str:
    """Name of an empty chain by which a frame of this very text is known."""
    return f"frame_{_digest([FRAME])}"


def new_frame() -> str:
    """The commands that replace the table with an empty frame, which drops all pod traffic."""
    return f"add table {TABLE}\ndelete table {TABLE}\n{FRAME}add chain {TABLE} {frame_mark()}\n"


def render(cluster: ClusterState, node: str, here: Mapping[str, str]) -> Ruleset:
    """The rules for the pods of one node; `here` maps each address on it to a pod uid.

    A pod that the API does not know, or whose address it also gives to another pod, stays blocked: other nodes would
    mistake the one for the other.
    """
    rules = Rules(cluster, _addresses(cluster, node, here))
    sending: dict[str, str] = {}
    receiving: dict[str, str] = {}
    chains: dict[str, tuple[str, ...]] = {}
    for address, uid in sorted(here.items()):
        pod = cluster.pods.get(uid)
        if pod is None or _claimed_by_another(cluster, pod, node, address):
            continue
        sending[address] = _verdict(rules, pod, "Egress", chains)
        receiving[address] = _verdict(rules, pod, "Ingress", chains)
    return Ruleset(sending, receiving, chains)


def _addresses(cluster: ClusterState, node: str, here: Mapping[str, str]) -> dict[str, str]:
    """Addresses by uid: of the node's own pods as the node knows them, of all others as the API tells."""
    elsewhere = {uid: pod.address for uid, pod in cluster.pods.items() if pod.node != node and pod.address}
    return elsewhere | {uid: address for address, uid in here.items() if uid in cluster.pods}


def _claimed_by_another(cluster: ClusterState, own: NetworkedPod, node: str, address: str) -> bool:
    others: Iterable[NetworkedPod] = (pod for pod in cluster.pods.values() if pod.uid != own.uid and pod.node == node)
    return any(pod.address == address for pod in others)


def _verdict(rules: Rules, pod: NetworkedPod, direction: Direction, chains: dict[str, tuple[str, ...]]) -> str:
    # Permitted egress must also pass the receiver's ingress rules.
    permitted, prefix = ("goto landed", "from") if direction == "Egress" else ("accept", "to")
    matches = rules.permits(pod, direction)
    if matches is None:
        return permitted
    content = tuple(f"{match} {permitted}".strip() for match in matches)
    name = f"{prefix}_{_digest(content)}"  # pods with the same permissions share a chain
    chains[name] = content
    return f"jump {name}"


def _digest(lines: Iterable[str]) -> str:
    return hashlib.sha256("\n".join(lines).encode()).hexdigest()[:_DIGITS]
