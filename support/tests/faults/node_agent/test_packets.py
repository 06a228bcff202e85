"""Which packets the node agent drops or delays, on this machine's kernel."""

from __future__ import annotations

import signal
from typing import Any

import pytest

from holdfast.base.errors import Skipped
from holdfast.faults.node_agent.effects import PacketsDelayed, bidirectional_rules
from holdfast.faults.node_agent.program.network import API, DNS
from holdfast.faults.proof import FaultFailed
from support.tests.explained import raises_explained
from support.tests.faults.node_agent.lab import JOB_SETTINGS, LONG_S, PATIENCE_S, Node, Pod, address, until
from support.tests.faults.node_agent.packets import (
    VERSIONS,
    Pods,
    both_addresses,
    connection,
    cut,
    datagrams,
    is_lost,
    is_readable,
    needs_netem,
    passes,
    transit_seconds,
)


@pytest.mark.parametrize("version", VERSIONS)
def test_a_partition_cuts_these_addresses_both_ways_and_open_connections_too(
    node: Node, pods: Pods, version: int
) -> None:
    victim, peer, client = pods[:3]
    other = address(peer.number, version)
    fault = cut(victim, bidirectional_rules(1, addresses=[other]), witnesses=[(other, 1)])
    with connection(victim, peer, version) as (near, far):
        assert f"{other}{']' * (version == 6)}:1 is no longer reachable" in node.begin(fault)
        near.send(b"out")
        far.send(b"in")
        assert (is_readable(far), is_readable(near)) == (False, False)
        assert is_lost(victim, peer, version)
        assert is_lost(peer, victim, version)
        assert passes(victim, peer, 10 - version), "the other family was not named"
        assert passes(victim, client, version)
        assert passes(client, victim, version)
        assert passes(client, peer, version)
        node.end(fault)
        far.settimeout(PATIENCE_S)
        assert (far.recv(9), near.recv(9)) == (b"out", b"in"), "nothing has reset the connection"


def test_full_isolation_exempts_named_addresses_kubelet_probes_and_loopback(node: Node, pods: Pods) -> None:
    victim, peer, client = pods[:3]
    victim.run("ip neigh flush all")  # so that the spared ones must be found anew
    node.begin(cut(victim, [*bidirectional_rules(0, addresses=both_addresses(client)), *bidirectional_rules(1)]))
    for version in VERSIONS:
        assert passes(victim, client, version)
        assert passes(client, victim, version)
        assert passes(victim, victim, version)
        with connection(node.host, victim, version, 8081) as (kubelet, probed):
            probed.send(b"ok")
            assert kubelet.recv(2) == b"ok"
        assert is_lost(node.host, victim, version, (0, 8080)), "only the port of the probe is spared"
        assert is_lost(peer, victim, version, (0, 8081)), "and only for the node"
        assert is_lost(victim, peer, version)


def test_a_pod_without_any_network_fails_its_probes_and_its_node_is_untouched(node: Node, pods: Pods) -> None:
    node.begin(cut(pods.victim, [*bidirectional_rules(0, addresses=[]), *bidirectional_rules(1)], probed=False))
    assert is_lost(node.host, pods.victim, ports=(0, 8081))
    assert passes(node.host, pods.peer)
    assert passes(pods.peer, node.host)


def test_a_dns_outage_drops_only_the_responses(node: Node, pods: Pods) -> None:
    victim, server = pods.victim, pods.name_server
    proof = node.begin(cut(victim, [{"way": "in", "share": 1, "other_ports": [53]}], witnesses=[DNS]))
    assert f"{address(server.number)}:53 is no longer reachable" in proof
    for version in VERSIONS:
        assert passes(victim, server, version, (0, 53))
        assert is_lost(server, victim, version, (53, 0))
        assert passes(server, victim, version, (54, 53))


@pytest.mark.parametrize("share", [0.05, 0.3])
def test_a_share_of_the_packets_is_lost(node: Node, pods: Pods, share: float) -> None:
    """The margin is six standard deviations."""
    fault, sent, came = cut(pods.victim, [{"way": "in", "share": share}]), 4000, 0
    node.arm(fault)
    assert passes(pods.peer, pods.victim)
    fault.inject(node.as_cluster())
    with datagrams(pods.peer, pods.victim, 4, (0, 0)) as (sender, receiver):
        for number in range(1, sent + 1):
            sender.send(b".")
            while is_readable(receiver, 0.2 if number == sent else 0):
                came += len(receiver.recv(1))
    assert 1 - came / sent == pytest.approx(share, abs=6 * (share * (1 - share) / sent) ** 0.5)
    dropped, seen = (int(word) for word in fault.verify_injected(node.as_cluster(), 9).split() if word.isdigit())
    assert (dropped, seen) == (pytest.approx(sent - came, abs=20), pytest.approx(sent, abs=20))


def test_hundreds_of_addresses_fit_into_one_transaction(node: Node, pods: Pods) -> None:
    many = [f"2001:db8:1::{number:x}" for number in range(500)]
    node.begin(
        cut(pods.victim, bidirectional_rules(1, addresses=[*many, *both_addresses(pods.api_server)]), witnesses=[API])
    )
    assert is_lost(pods.victim, pods.api_server, 6)
    assert passes(pods.victim, pods.peer, 6)


def test_there_is_no_proof_while_the_test_endpoint_responds(node: Node, pods: Pods) -> None:
    fault = cut(pods.victim, bidirectional_rules(1, addresses=both_addresses(pods.peer)), witnesses=[API])
    node.arm(fault)
    fault.inject(node.as_cluster())
    assert is_lost(pods.victim, pods.peer)
    with raises_explained(FaultFailed, headline="its effect", observation=":443 is still reachable"):
        fault.verify_injected(node.as_cluster(), 0.1)


def test_the_network_of_the_node_is_refused_whatever_the_pod_claims(node: Node, pods: Pods) -> None:
    """And then no other pod of the plan is touched."""
    fault = cut(pods.victim, bidirectional_rules(1))
    fault.pods = [pods.victim.name, node.pod(own_network=False).name]
    with pytest.raises(Skipped, match=f"{fault.pods[1]}: it uses the network of its node"):
        node.arm(fault)
    assert not node.list("jobs", "holdfast")
    assert passes(node.host, pods.victim)


def test_a_pod_that_runs_containers_of_its_own_is_cut_off_at_its_own_address(node: Node, pods: Pods) -> None:
    inner, outer = node.pod(number=20), node.pod(number=21)
    (outer.cgroup / "cgroup.procs").write_text(str(inner.pid))  # so it is the pod's oldest process
    node.begin(cut(outer, bidirectional_rules(1)))
    assert is_lost(pods.peer, outer)
    assert passes(pods.peer, inner)


def test_a_table_that_an_old_kernel_leaves_is_swept_by_the_restarted_agent(node: Node, pods: Pods) -> None:
    node.code_replacements = {"_OWNER = 2": "_OWNER = 1 << 30"}  # a flag that this kernel does not know either
    node.begin(cut(pods.victim, bidirectional_rules(1)))
    (agent,) = node.agents.values()
    agent.signal(signal.SIGKILL)
    assert is_lost(pods.victim, pods.peer)
    agent.start()
    assert agent.process.wait(PATIENCE_S) == 0
    assert passes(pods.victim, pods.peer)


def delay(pods: Pods, seconds: float = LONG_S) -> PacketsDelayed:
    needs_netem()
    return PacketsDelayed(JOB_SETTINGS, "shop", [pods.victim.name], seconds, 0.2)


def fastest(source: Pod, target: Pod) -> float:
    """A busy machine only adds time."""
    return min(transit_seconds(source, target) for _ in range(5))


def test_only_outgoing_packets_are_delayed(node: Node, pods: Pods, record_property: Any) -> None:
    fault = delay(pods)
    record_property("proof", proof := node.begin(fault))
    record_property("seconds", late := fastest(pods.victim, pods.peer))
    assert "netem: a connection to" in proof
    assert 0.2 <= late < 0.3
    assert fastest(pods.peer, pods.victim) < 0.1
    node.end(fault)
    assert fastest(pods.victim, pods.peer) < 0.1


@pytest.mark.parametrize("by", ["timer", "restart"])
def test_a_delay_ends_without_the_run(node: Node, pods: Pods, by: str) -> None:
    fault = delay(pods, 2 if by == "timer" else LONG_S)
    agent = node.arm(fault)
    fault.inject(node.as_cluster())
    if by == "restart":
        agent.signal(signal.SIGKILL)
        assert transit_seconds(pods.victim, pods.peer) >= 0.2
        agent.start()
        agent.process.wait(PATIENCE_S)
    else:
        until(lambda: "error" in agent.ask("proof"), "The timer must end it")
    assert fastest(pods.victim, pods.peer) < 0.1


def test_the_queueing_discipline_of_somebody_else_stays(node: Node, pods: Pods) -> None:
    fault = delay(pods)
    pods.victim.run("tc qdisc add dev eth0 root handle 7: netem delay 1ms")
    try:
        with pytest.raises(FaultFailed, match="File exists"):
            node.begin(fault)
        node.end(fault)
    finally:
        pods.victim.run("tc qdisc del dev eth0 root handle 7:")  # fails if it is gone


def test_without_netem_a_delay_is_skipped(node: Node, pods: Pods) -> None:
    node.code_replacements = {'attribute(1, "netem")': 'attribute(1, "none-such")'}
    with pytest.raises(Skipped, match="the kernel of its node has no netem"):
        node.arm(PacketsDelayed(JOB_SETTINGS, "shop", [pods.victim.name], LONG_S, 0.2))
