"""The embedded cluster's network: a bridge without a gateway, and a blackhole route that keeps traffic on the host."""

from __future__ import annotations

import json
import shutil
from collections.abc import Sequence
from ipaddress import IPv4Address, IPv4Interface, IPv4Network

from holdfast.base.errors import ExitCode, Refusal
from holdfast.programs.commands import run
from holdfast_lab.embedded.layout import (
    BRIDGE,
    HOST_ADDRESS,
    NODE_RANGE,
    POD_RANGE,
    SERVICE_RANGE,
    TEST_RANGE,
    EmbeddedNode,
)

# The lowest priority, so that any real route wins. It drops packets that would leave the host while the bridge is gone.
BLACKHOLE_METRIC = "4294967295"
_VETH_PREFIX = "hf-"


def require_free_address_range() -> None:
    """Raise Refusal if another network interface uses the cluster's address range."""
    for link in json.loads(run(["ip", "-4", "-json", "address"]).stdout or "[]"):
        addresses = [IPv4Interface((entry["local"], entry["prefixlen"])) for entry in link.get("addr_info", [])]
        taken = [address for address in addresses if _overlaps_cluster(address)]
        if taken and link["ifname"] != BRIDGE:
            raise Refusal(
                f"Another interface on this host uses the cluster's address range: {link['ifname']} has {taken[0]}.",
                f"Remove that interface (holdfast needs {TEST_RANGE} for itself), or use another host.",
                ExitCode.CONFLICT,
            )


def _overlaps_cluster(address: IPv4Interface) -> bool:
    return any(address.network.overlaps(IPv4Network(used)) for used in (NODE_RANGE, POD_RANGE, SERVICE_RANGE))


def _has_bridge() -> bool:
    return run(["ip", "link", "show", BRIDGE], check=False).returncode == 0


def _bridge_has_address() -> bool:
    return f'"{HOST_ADDRESS}"' in run(["ip", "-json", "address", "show", BRIDGE], check=False).stdout


def _has_blackhole() -> bool:
    return f"metric {BLACKHOLE_METRIC}" in run(["ip", "route", "show", "type", "blackhole", TEST_RANGE]).stdout


def _is_bridge_foreign() -> bool:
    """Return whether another interface has the bridge's name. holdfast's own comes with its route or its address."""
    return _has_bridge() and not (_has_blackhole() or _bridge_has_address())


def is_up() -> bool:
    """Return whether the cluster's bridge and blackhole route exist."""
    return _bridge_has_address() and _has_blackhole()


def up() -> None:
    """Create the cluster's blackhole route and then its bridge. Idempotent."""
    require_free_address_range()
    if _is_bridge_foreign():
        raise Refusal(
            f"The network interface {BRIDGE} already exists, and nothing shows that holdfast created it.",
            "Rename or remove it, or use another host.",
            ExitCode.UNSAFE_TARGET,
        )
    run(["ip", "route", "replace", "blackhole", TEST_RANGE, "metric", BLACKHOLE_METRIC])
    if not _has_bridge():
        run(["ip", "link", "add", BRIDGE, "type", "bridge"])
    run(["ip", "address", "replace", f"{HOST_ADDRESS}/{NODE_RANGE.rpartition('/')[2]}", "dev", BRIDGE])
    run(["ip", "link", "set", BRIDGE, "up"])


def _own_veths() -> list[str]:
    """Return the host's ends of the veth pairs that holdfast has attached to its bridge."""
    links = json.loads(run(["ip", "-json", "link", "show", "master", BRIDGE], check=False).stdout or "[]")
    return [link["ifname"] for link in links if link["ifname"].startswith(_VETH_PREFIX)]


def is_attached(node: EmbeddedNode, pid: int) -> bool:
    """Return whether a node is connected to the bridge. Checks its IP address, which is assigned last."""
    output = run(["nsenter", "-t", str(pid), "-n", "ip", "-json", "address", "show", "eth0"], check=False).stdout
    for interface in json.loads(output or "[]"):
        if any(entry.get("local") == node.address for entry in interface["addr_info"]):
            return True
    return False


def attach(node: EmbeddedNode, pid: int) -> None:
    """Connect a running node to the bridge with a veth pair, as eth0 with its fixed address."""
    container_ip = _create_veth_pair(f"{_VETH_PREFIX}{node.number}", pid)
    # Assign the address last: the node adds routes as soon as it sees it, which fails if the interface is still down.
    run([*container_ip, "address", "add", f"{node.address}/24", "dev", "eth0"])


def attach_server(addresses: Sequence[str], pid: int, nodes: Sequence[EmbeddedNode]) -> None:
    """Connect an external server's container to the bridge, add routes to the pods, and then assign its addresses."""
    container_ip = _create_veth_pair(f"{_VETH_PREFIX}{addresses[0].rpartition('.')[2]}", pid)
    # The same MAC address at every start: with a new one, the nodes' ARP caches would hide it for 8 s or more.
    run([*container_ip, "link", "set", "eth0", "address", f"02:00:{IPv4Address(addresses[0]).packed.hex(':')}"])
    for node in nodes:
        run([*container_ip, "route", "add", node.pod_range, "via", node.address, "dev", "eth0", "onlink"])
    for address in addresses:
        run([*container_ip, "address", "add", f"{address}/24", "dev", "eth0"])


def _create_veth_pair(host_interface: str, pid: int) -> list[str]:
    """Connect a container to the bridge with a veth pair. Return the command prefix that runs `ip` inside it."""
    if host_interface in _own_veths():  # left by a node that was just killed
        run(["ip", "link", "delete", host_interface], check=False)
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
    if not shutil.which("ip") or _is_bridge_foreign():
        return
    for interface in _own_veths():
        run(["ip", "link", "delete", interface], check=False)
    run(["ip", "link", "delete", BRIDGE], check=False)
    run(["ip", "route", "delete", "blackhole", TEST_RANGE, "metric", BLACKHOLE_METRIC], check=False)
