"""The table of nftables: a frame that never changes, and in it the chains of the pods, which follow the policies.

Whatever is not permitted is dropped, also what comes from or goes to an address that nobody has explained yet.

Nobody is kept out while the fences are replaced, either. Linux takes rules in one step: a packet meets all the old
ones or all the new ones. It does not do so with what is in a set or a map: for a moment a packet may find a new one
empty. So a change has two steps. The first adds chains with their sets, to which no packet comes yet; the second
replaces the one rule by which each pod is led to its chain. No policy touches the maps: they lead from a pod's address
to that rule, as long as there is the pod.
"""

from __future__ import annotations

import hashlib
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field

from .model import Cluster, Pod
from .rules import Direction, Rules

TABLE = "inet holdfast_fences"
# Packets of pods pass `forward`, or `input` when they are for the machine itself; what the machine itself sends to its
# pods, the kubelet's probes among it, passes neither. Pods hang on interfaces called veth. Kube-proxy has put the pod's
# address in the place of the Service's before. IPv6 is in no map and so is dropped.
# Whoever opens a connection is judged, whatever the kernel remembers: one that ended in silence (a frozen server, a
# lost machine) counts as established for days, and would let in the next one that comes from the same port.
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
    """What the pods of one machine may do: verdicts by address, and the chains that they lead to."""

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
        """The commands that lead every pod to its new chain and remove what nobody needs any more."""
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
    """The commands that make the frame, in the place of another one that may be there; nobody may pass it yet."""
    return f"add table {TABLE}\ndelete table {TABLE}\n{FRAME}add chain {TABLE} {frame_mark()}\n"


def render(cluster: Cluster, node: str, here: Mapping[str, str]) -> Ruleset:
    """The fences of the pods on one machine; `here` tells the uid of the pod behind each address on it.

    A pod that the API does not know, or whose address it gives to another one too, stays closed: who is told of that
    address elsewhere would take the one for the other.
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


def _addresses(cluster: Cluster, node: str, here: Mapping[str, str]) -> dict[str, str]:
    """Addresses by uid: of the machine's own pods as the machine knows them, of all others as the API tells."""
    elsewhere = {uid: pod.address for uid, pod in cluster.pods.items() if pod.node != node and pod.address}
    return elsewhere | {uid: address for address, uid in here.items() if uid in cluster.pods}


def _claimed_by_another(cluster: Cluster, own: Pod, node: str, address: str) -> bool:
    others: Iterable[Pod] = (pod for pod in cluster.pods.values() if pod.uid != own.uid and pod.node == node)
    return any(pod.address == address for pod in others)


def _verdict(rules: Rules, pod: Pod, direction: Direction, chains: dict[str, tuple[str, ...]]) -> str:
    # Who may send must be let in by the receiver, too.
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
