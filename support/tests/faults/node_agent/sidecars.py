"""Pods of the lab behind a real Envoy, with the redirection rules of Istio's sidecar, of Linkerd and of ztunnel."""

from __future__ import annotations

import contextlib
import json
import socket
import sysconfig
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

from support.tests.faults.node_agent.lab import Node, Pod, address, until

ENVOY = Path(sysconfig.get_path("purelib"), "envoy/_bin/envoy")
SERVICE = "198.51.100.1"  # the peer's Service address, which only the proxy can route
PORT = 5432
_TYPE = "type.googleapis.com/envoy.extensions.filters."


class Mesh(NamedTuple):
    outbound: int
    inbound: int
    tunnel: int  # the port at which the proxy reaches the peer
    exempt: str  # the nft match for the proxy's own packets
    user: int = 0
    group: int = 0
    mark: int = 0


MESHES = {
    "istio": Mesh(15001, 15006, PORT, "meta skuid 1337", user=1337, group=1337),
    "linkerd": Mesh(4140, 4143, 4143, "meta skuid 2102", user=2102),
    "ambient": Mesh(15001, 15008, 15008, "meta mark & 0xfff == 0x539", mark=0x539),
}


def redirect(pod: Pod, mesh: Mesh) -> None:
    """Redirect all of the pod's TCP traffic to its proxy, except for the port of the kubelet's probe."""
    pod.run(f"""nft -f - << END
        table inet mesh
        flush table inet mesh
        table inet mesh {{
            chain outbound {{
                type nat hook output priority -100
                oif lo return
                {mesh.exempt} return
                meta l4proto tcp redirect to :{mesh.outbound}
            }}
            chain inbound {{
                type nat hook prerouting priority -100
                tcp dport != 8081 redirect to :{mesh.inbound}
            }}
        }}\nEND""")


def meshed(node: Node, number: int, mesh: Mesh, peer: Pod, via_gateway: Pod, gateway: Pod) -> Pod:
    """Start a pod with an Envoy sidecar.

    It routes `peer` and `SERVICE` to the peer's tunnel port, and `via_gateway` only through `gateway`.
    """
    routes = {SERVICE: (peer, mesh.tunnel), address(peer.number): (peer, mesh.tunnel)}
    routes[address(via_gateway.number)] = (gateway, PORT)
    settings = node.folder / f"envoy-{number}.json"
    settings.write_text(json.dumps(_envoy_config(mesh, routes)))
    caps = "+dac_read_search,+net_admin"  # to be started from root's home, and to set a mark
    user = f"setpriv --reuid {mesh.user} --regid {mesh.group} --clear-groups --inh-caps {caps} --ambient-caps {caps}"
    envoy = f'{ENVOY} --config-yaml "$(cat {settings})" --concurrency 1 --disable-hot-restart --log-level error'
    pod = node.pod("sh", "-c", f"ip link set lo up; {user} {envoy} & echo; read _", number=number)
    pod.run(f"ip route add {SERVICE} dev eth0")
    redirect(pod, mesh)

    def listens() -> bool:
        rows = [row.split() for row in Path(f"/proc/{pod.pid}/net/tcp6").read_text().splitlines()]
        return sum(row[3] == "0A" for row in rows) == 2

    until(listens, "Envoy must listen")
    return pod


def _envoy_config(mesh: Mesh, routes: dict[str, tuple[Pod, int]]) -> dict[str, Any]:
    def socket_address(host: str, port: int) -> dict[str, Any]:
        return {"address": {"socket_address": {"address": host, "port_value": port}}}

    def chain(cluster: str) -> dict[str, Any]:
        proxy = {"@type": f"{_TYPE}network.tcp_proxy.v3.TcpProxy", "stat_prefix": "tcp", "cluster": cluster}
        return {"filters": [{"name": "tcp", "typed_config": proxy}]}

    def listener(port: int, hosts: list[str]) -> dict[str, Any]:
        original = {"name": "original", "typed_config": {"@type": f"{_TYPE}listener.original_dst.v3.OriginalDst"}}
        matches = {host: {"prefix_ranges": [{"address_prefix": host, "prefix_len": 32}]} for host in hosts}
        return socket_address("0.0.0.0", port) | {
            "additional_addresses": [socket_address("::", port)],
            "listener_filters": [original],
            "filter_chains": [chain(host) | {"filter_chain_match": match} for host, match in matches.items()],
            "default_filter_chain": chain("original"),
        }

    mark = {"level": socket.SOL_SOCKET, "name": socket.SO_MARK, "int_value": mesh.mark}
    common = {"connect_timeout": "60s", "upstream_bind_config": {"socket_options": [mark]}}
    clusters = [common | {"name": "original", "type": "ORIGINAL_DST", "lb_policy": "CLUSTER_PROVIDED"}]
    for host, (pod, port) in routes.items():
        endpoints = [{"lb_endpoints": [{"endpoint": socket_address(address(pod.number), port)}]}]
        clusters.append(common | {"name": host, "load_assignment": {"cluster_name": host, "endpoints": endpoints}})
    listeners = [listener(mesh.outbound, list(routes)), listener(mesh.inbound, [])]
    return {"static_resources": {"listeners": listeners, "clusters": clusters}}


@contextlib.contextmanager
def listening(pod: Pod, port: int) -> Iterator[socket.socket]:
    with pod.socket(socket.SOCK_STREAM) as server:
        server.bind(("", port))
        server.listen()
        yield server


@contextlib.contextmanager
def proxied(source: Pod, host: str, server: socket.socket) -> Iterator[list[socket.socket]]:
    """Yield both ends of a connection to `host`, which the proxy has routed to `server`."""
    with source.socket(socket.SOCK_STREAM) as client:
        client.connect((host, PORT))
        with server.accept()[0] as accepted:
            yield [client, accepted]
