"""The embedded cluster's network: a bridge without a gateway, and a blackhole route that keeps traffic on the host."""

from __future__ import annotations

import json
from collections.abc import Sequence
from ipaddress import IPv4Address

from holdfast.base.errors import ExitCode, Refusal
from holdfast.programs.commands import run
from holdfast_lab.embedded.layout import BRIDGE, HOST_ADDRESS, NODE_RANGE, TEST_RANGE, EmbeddedNode

# The lowest priority, so that any real route wins. It drops packets that would leave the host while the bridge is gone.
BLACKHOLE_METRIC = "4294967295"


def require_free_address_range() -> None:
    """Raise Refusal if another network interface uses the cluster's address range."""
    for link in json.loads(run(["ip", "-json", "address"]).stdout or "[]"):
        addresses = [entry.get("local", "") for entry in link.get("addr_info", [])]
        taken = [address for address in addresses if address.startswith(("198.18.", "198.19."))]
        if taken and link["ifname"] != BRIDGE:
            raise Refusal(
                f"Another interface on this host uses the cluster's address range: {link['ifname']} has {taken[0]}.",
                f"Remove that interface (holdfast needs {TEST_RANGE} for itself), or use another host.",
                ExitCode.IN_THE_WAY,
            )


def is_up() -> bool:
    """Return whether the cluster's bridge and blackhole route exist."""
    bridge = run(["ip", "-json", "address", "show", BRIDGE], check=False).stdout
    blackhole = run(["ip", "route", "show", "type", "blackhole", TEST_RANGE]).stdout
    return HOST_ADDRESS in bridge and bool(blackhole.strip())


def up() -> None:
    """Create the cluster's blackhole route and then its bridge. Idempotent."""
    require_free_address_range()
    run(["ip", "route", "replace", "blackhole", TEST_RANGE, "metric", BLACKHOLE_METRIC])
    if run(["ip", "link", "show", BRIDGE], check=False).returncode != 0:
        run(["ip", "link", "add", BRIDGE, "type", "bridge"])
    run(["ip", "address", "replace", f"{HOST_ADDRESS}/{NODE_RANGE.rpartition('/')[2]}", "dev", BRIDGE])
    run(["ip", "link", "set", BRIDGE, "up"])


def is_attached(node: EmbeddedNode, pid: int) -> bool:
    """Return whether a node is connected to the bridge. Checks its IP address, which is assigned last."""
    output = run(["nsenter", "-t", str(pid), "-n", "ip", "-json", "address", "show", "eth0"], check=False).stdout
    for interface in json.loads(output or "[]"):
        if any(entry.get("local") == node.address for entry in interface["addr_info"]):
            return True
    return False


def attach(node: EmbeddedNode, pid: int) -> None:
    """Connect a running node to the bridge with a veth pair, as eth0 with its fixed address."""
    container_ip = _create_veth_pair(f"hf-{node.number}", pid)
    # Assign the address last: the node adds routes as soon as it sees it, which fails if the interface is still down.
    run([*container_ip, "address", "add", f"{node.address}/24", "dev", "eth0"])


def attach_server(addresses: Sequence[str], pid: int, nodes: Sequence[EmbeddedNode]) -> None:
    """Connect an external server's container to the bridge, add routes to the pods, and then assign its addresses."""
    container_ip = _create_veth_pair(f"hf-{addresses[0].rpartition('.')[2]}", pid)
    # The same MAC address at every start: with a new one, the nodes' ARP caches would hide it for 8 s or more.
    run([*container_ip, "link", "set", "eth0", "address", f"02:00:{IPv4Address(addresses[0]).packed.hex(':')}"])
    for node in nodes:
        run([*container_ip, "route", "add", node.pod_range, "via", node.address, "dev", "eth0", "onlink"])
    for address in addresses:
        run([*container_ip, "address", "add", f"{address}/24", "dev", "eth0"])


def _create_veth_pair(host_interface: str, pid: int) -> list[str]:
    """Connect a container to the bridge with a veth pair. Return the command prefix that runs `ip` inside it."""
    run(["ip", "link", "delete", host_interface], check=False)  # left by a node that was just killed
    run(
        [
            "ip",
            "link",
            "add",
            host_interface,
            "master",
            BRIDGE,
            "type",
            "veth",
            "peer",
            "name",
            "eth0",
            "netns",
            str(pid),
        ]
    )
    run(["ip", "link", "set", host_interface, "up"])
    container_ip = ["nsenter", "-t", str(pid), "-n", "ip"]
    run([*container_ip, "link", "set", "eth0", "up"])
    return container_ip


def down() -> None:
    """Remove the cluster's veth interfaces, bridge and blackhole route, if they exist.

    The kernel deletes a node's veth only some time after the node's last process has exited.
    """
    for interface in json.loads(run(["ip", "-json", "link", "show", "master", BRIDGE], check=False).stdout or "[]"):
        run(["ip", "link", "delete", interface["ifname"]], check=False)
    run(["ip", "link", "delete", BRIDGE], check=False)
    run(["ip", "route", "delete", "blackhole", TEST_RANGE, "metric", BLACKHOLE_METRIC], check=False)
