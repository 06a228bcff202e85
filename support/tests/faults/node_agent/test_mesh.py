"""Network faults in a pod whose connections a mesh's proxy takes, on this machine's kernel."""

from __future__ import annotations

import functools
import shutil
import socket
from collections.abc import Callable

import pytest

from holdfast.base.errors import Skipped
from holdfast.faults.node_agent.effects import PacketsDelayed, PodsCutOff, bidirectional_rules
from holdfast.faults.node_agent.program.network import DNS
from holdfast.faults.proof import FaultFailed
from support.tests.faults.node_agent.lab import JOB_SETTINGS, LONG_S, PATIENCE_S, Node, Pod, address
from support.tests.faults.node_agent.packets import (
    VERSIONS,
    Pods,
    both_addresses,
    connection,
    cut,
    is_lost,
    is_readable,
    needs_netem,
)
from support.tests.faults.node_agent.sidecars import ENVOY, MESHES, PORT, SERVICE, listening, meshed, proxied, redirect

pytestmark = pytest.mark.skipif(not (ENVOY.exists() and shutil.which("nft")), reason="needs nft and Envoy")
PAST = "is no longer reachable (bypassing the mesh's proxy)"
In = Callable[[str], Pod]


@pytest.fixture(scope="module")
def pod_in(whole_node: Node, pods: Pods) -> In:
    """The one pod of a mesh. It reaches `pods.client` through the gateway `pods.victim`."""

    @functools.cache
    def made(name: str) -> Pod:
        return meshed(whole_node, 30 + [*MESHES].index(name), MESHES[name], pods.peer, pods.client, pods.victim)

    return made


def cut_from(pod: Pod, other: Pod, version: int = 4) -> PodsCutOff:
    return cut(
        pod, bidirectional_rules(1, addresses=both_addresses(other)), witnesses=[(address(other.number, version), PORT)]
    )


@pytest.mark.parametrize("mesh", MESHES)
def test_a_partition_is_proved_and_blocks_the_proxys_open_connection(
    node: Node, pods: Pods, pod_in: In, mesh: str
) -> None:
    pod = pod_in(mesh)
    with listening(pods.peer, MESHES[mesh].tunnel) as server, proxied(pod, SERVICE, server) as (near, far):
        fault = cut_from(pod, pods.peer)
        assert PAST in node.begin(fault)
        near.send(b"out")
        far.send(b"in")
        with pod.socket(socket.SOCK_STREAM) as new:
            new.connect((SERVICE, PORT))  # the proxy still accepts
        assert (is_readable(far), is_readable(near)) == (False, False)
        with connection(pod, pods.api_server) as (spared, other):
            spared.send(b"ok")
            assert other.recv(2) == b"ok"
        node.end(fault)
        far.settimeout(PATIENCE_S)
        assert (far.recv(9), near.recv(9)) == (b"out", b"in")


def test_a_partition_is_proved_over_ipv6(node: Node, pods: Pods, pod_in: In) -> None:
    assert PAST in node.begin(cut_from(pod_in("istio"), pods.peer, 6))


def test_full_isolation_blocks_proxied_inbound_traffic_except_from_exempt_addresses(
    node: Node, pods: Pods, pod_in: In
) -> None:
    pod = pod_in("istio")
    with connection(pods.peer, pod) as (peer, served), connection(pods.client, pod) as (client, still_served):
        assert PAST in node.begin(
            cut(pod, [*bidirectional_rules(0, addresses=both_addresses(pods.client)), *bidirectional_rules(1)])
        )
        peer.send(b"lost")
        client.send(b"ok")
        assert is_readable(still_served, PATIENCE_S)
        assert not is_readable(served)


@pytest.mark.parametrize("mesh", MESHES)
def test_a_dns_outage_is_proved(node: Node, pods: Pods, pod_in: In, mesh: str) -> None:
    proof = node.begin(cut(pod_in(mesh), [{"way": "in", "share": 1, "other_ports": [53]}], witnesses=[DNS]))
    assert proof.endswith(f":53 {PAST}")
    assert is_lost(pods.name_server, pod_in(mesh), ports=(53, 0))


def test_the_proof_mentions_a_dns_proxy_in_the_pod(node: Node, pod_in: In) -> None:
    with listening(pod := pod_in("istio"), 15053):
        proof = node.begin(cut(pod, [{"way": "in", "share": 1, "other_ports": [53]}], witnesses=[DNS]))
    assert proof.endswith("still answers for the names that it knows")


def test_packet_loss_is_proved(node: Node, pod_in: In) -> None:
    assert "nftables has dropped" in node.begin(cut(pod_in("istio"), [{"way": "in", "share": 0.9}]))


@pytest.mark.parametrize("mesh", MESHES)
def test_a_delay_is_proved_and_affects_the_proxys_traffic(node: Node, pods: Pods, pod_in: In, mesh: str) -> None:
    needs_netem()
    pod = pod_in(mesh)
    with listening(pods.peer, MESHES[mesh].tunnel) as server, proxied(pod, SERVICE, server) as (near, far):
        assert "(bypassing the mesh's proxy) takes" in node.begin(
            PacketsDelayed(JOB_SETTINGS, "shop", [pod.name], LONG_S, 1.0)
        )
        near.send(b".")
        assert not is_readable(far)
        assert is_readable(far, PATIENCE_S)


def test_a_partition_that_the_proxy_bypasses_is_not_proved(node: Node, pods: Pods, pod_in: In) -> None:
    pod = pod_in("istio")
    node.arm(fault := cut_from(pod, pods.client))
    fault.inject(node.as_cluster())
    with listening(pods.victim, PORT) as gateway, proxied(pod, address(pods.client.number), gateway) as (near, far):
        near.send(b"ok")
        assert far.recv(2) == b"ok"
        with pytest.raises(FaultFailed, match="may reach them through a gateway: route that traffic directly"):
            fault.verify_injected(node.as_cluster(), 0.1)


def test_a_partition_is_not_proved_if_only_service_traffic_bypasses_it(node: Node, pods: Pods, pod_in: In) -> None:
    """Istio routes by Service, and passes a connection to a pod's address on as it is."""
    service = address(pods.client.number)
    spec = {"clusterIP": service, "ports": [{"port": PORT}]}
    node.put("services", {"metadata": {"name": "db"}, "spec": spec}, "shop")
    rules = bidirectional_rules(1, addresses=[service, *both_addresses(pods.peer)])
    node.arm(fault := cut(pod_in("istio"), rules, witnesses=[(address(pods.peer.number), PORT)]))
    node.objects.pop(("services", "shop", "db"))
    fault.inject(node.as_cluster())
    with pytest.raises(FaultFailed, match="may reach them through a gateway"):
        fault.verify_injected(node.as_cluster(), 0.1)


@pytest.mark.parametrize(
    ("mesh", "expected"), [("linkerd", "Linkerd .* port 4143"), ("ambient", "Istio .* port 15008")]
)
def test_blocking_one_port_is_skipped_if_a_tunnel_would_bypass_it(
    node: Node, pod_in: In, mesh: str, expected: str
) -> None:
    with pytest.raises(Skipped, match=f"{expected}.*: cut the pod off from a whole workload"):
        node.arm(cut(pod_in(mesh), [{"way": "out", "share": 1, "other_ports": [PORT]}], witnesses=[]))


@pytest.mark.parametrize("mesh", ["linkerd", "ambient"])
def test_one_port_of_an_address_outside_the_mesh_can_be_blocked(node: Node, pods: Pods, pod_in: In, mesh: str) -> None:
    rules = bidirectional_rules(1, addresses=both_addresses(pods.victim), other_ports=[PORT])
    assert PAST in node.begin(cut(pod_in(mesh), rules, witnesses=[(address(pods.victim.number), PORT)]))


def test_the_fault_is_skipped_with_a_remedy_if_the_proxy_intercepts_everything(node: Node, pods: Pods) -> None:
    pod, mesh = node.pod(number=40), MESHES["istio"]._replace(exempt="meta mark 7")
    with listening(pod, mesh.outbound):
        redirect(pod, mesh)
        with pytest.raises(Skipped, match=f"exclude port {PORT} from the mesh's outbound redirection"):
            node.arm(cut_from(pod, pods.peer))


@pytest.mark.parametrize("version", VERSIONS)
def test_the_probes_of_the_kubelet_are_spared_at_their_address_in_ambient_mode(
    node: Node, pods: Pods, version: int
) -> None:
    source = {4: "169.254.7.127", 6: "fd16:9254:7127:1337:ffff:ffff:ffff:ffff"}[version]
    pod = node.pod(number=60 + version)
    node.host.run(f"ip addr add {source} dev lo")
    pod.run(f"ip route add {source} via {address(node.host.number, version)}")
    node.begin(cut(pod, bidirectional_rules(1)))
    with pod.socket(socket.SOCK_STREAM, version) as server, node.host.socket(socket.SOCK_STREAM, version) as kubelet:
        server.bind(("", 8081))
        server.listen()
        kubelet.bind((source, 0))
        assert kubelet.connect_ex((address(pod.number, version), 8081)) == 0
    assert is_lost(pods.peer, pod, version)
