"""Which calls to a dependency the node agent drops or delays, on this machine's kernel."""

from __future__ import annotations

import contextlib
import signal
import socket
import struct
import threading
import time
from collections.abc import Iterator

import pytest

from holdfast.faults.node_agent.dependency import DependencyDisturbed, Destination
from holdfast.faults.node_agent.program import kernel
from holdfast.faults.node_agent.program.packet_queue import DelayQueue
from holdfast.faults.proof import FaultFailed
from support.tests.faults.node_agent.lab import JOB_SETTINGS, LONG_S, PATIENCE_S, Node, Pod, address, until
from support.tests.faults.node_agent.packets import VERSIONS, Pods, connection, is_readable, passes


def begin(
    node: Node, pods: list[Pod], destination: Destination, delay_s: float = 0.0, *, cuts_one: bool = False
) -> DependencyDisturbed:
    names = [pod.name for pod in pods]
    fault = DependencyDisturbed(JOB_SETTINGS, "shop", names, LONG_S, destination, delay_s, cuts_one)
    node.arm(fault)
    fault.inject(node.as_cluster())
    return fault


def at(server: socket.socket) -> Destination:
    return Destination("payments", [server.getsockname()[:2]])


def arrives(sender: socket.socket, receiver: socket.socket, within: float = PATIENCE_S) -> bool:
    sender.send(b".")
    return is_readable(receiver, within) and bool(receiver.recv(9))


@pytest.mark.parametrize("version", VERSIONS)
def test_only_the_calls_to_that_address_and_port_are_dropped(node: Node, pods: Pods, version: int) -> None:
    with connection(pods.victim, pods.peer, version) as (near, far):
        port = far.getsockname()[1]
        fault = begin(node, [pods.victim, pods.api_server], at(far))
        assert not arrives(near, far, 0.1)
        assert "has dropped" in fault.verify_injected(node.as_cluster(), PATIENCE_S), "one calling pod is enough"
        assert passes(pods.victim, pods.peer, version, (0, port)), "UDP is spared"
        for source, target, other_port in (
            (pods.victim, pods.peer, 0),
            (pods.victim, pods.client, port),
            (pods.peer, pods.victim, port),
        ):
            with connection(source, target, version, other_port) as (client, server):
                assert arrives(client, server)
        node.end(fault)
        assert is_readable(far, PATIENCE_S)


@pytest.mark.parametrize("version", VERSIONS)
def test_a_slow_dependency_gets_the_call_and_its_answer_is_late(node: Node, pods: Pods, version: int) -> None:
    fault = begin(node, [pods.victim], Destination("payments", host=address(pods.peer.number, version), port=4430), 0.5)
    with connection(pods.victim, pods.peer, version, 4430) as (near, far):
        assert arrives(near, far)
        started = time.monotonic()
        assert arrives(far, near)
        assert time.monotonic() - started >= 0.5
    assert "are held for 0.5 s" in fault.verify_injected(node.as_cluster(), PATIENCE_S)


@pytest.mark.parametrize("version", VERSIONS)
def test_one_call_is_cut_off_and_the_next_one_passes(node: Node, pods: Pods, version: int) -> None:
    destination = Destination("payments", [(address(pods.peer.number, version), 4432)])
    fault = begin(node, [pods.victim], destination, cuts_one=True)
    with connection(pods.victim, pods.peer, version, 4432) as (near, far):
        with pytest.raises(FaultFailed, match="but sent nothing"):
            fault.verify_injected(node.as_cluster(), 0.2)
        near.send(b".")
        with pytest.raises(ConnectionResetError):
            near.recv(9)
        assert not is_readable(far, 0.1)
    assert "has reset the connection of one call" in fault.verify_injected(node.as_cluster(), PATIENCE_S)
    with connection(pods.victim, pods.peer, version, 4432) as (near, far):
        assert arrives(near, far)
        assert arrives(far, near)


@pytest.mark.usefixtures("node")
def test_two_delays_in_one_network_get_a_queue_each() -> None:
    """On Compose, the helpers of all faults have the same process id."""
    with kernel.scratch_network():
        first, second = DelayQueue(1), DelayQueue(1)
    first.open()
    second.open()
    assert first.number != second.number


@pytest.mark.parametrize("ending", [signal.SIGTERM, signal.SIGKILL])
def test_a_held_answer_arrives_when_the_agent_dies(node: Node, pods: Pods, ending: int) -> None:
    with connection(pods.victim, pods.peer) as (near, far):
        begin(node, [pods.victim], at(far), LONG_S)
        assert not arrives(far, near, 0.1)
        (agent,) = node.agents.values()
        agent.signal(ending)
        assert near.recv(9) == b"."


@pytest.mark.parametrize("delay_s", [0, 1])
def test_packets_that_are_no_call_prove_nothing(node: Node, pods: Pods, delay_s: float) -> None:
    with connection(pods.victim, pods.peer) as (near, far):
        fault = begin(node, [pods.victim], at(far), delay_s)
        far.send(b"unasked")
        near.shutdown(socket.SHUT_WR)
        time.sleep(0.5)  # after 0.2 s, Linux sends a dropped FIN again, and adds the flag PSH
        with pytest.raises(FaultFailed, match="it sent no call"):
            fault.verify_injected(node.as_cluster(), 0.2)


@contextlib.contextmanager
def name_server(pod: Pod, addresses: list[str]) -> Iterator[None]:
    """Answer DNS queries for pay.elsewhere with the current content of `addresses`."""
    done = threading.Event()

    def serve() -> None:
        while not done.is_set():
            if not is_readable(server):
                continue
            query, client = server.recvfrom(512)
            known = list(addresses) if query[12:].startswith(b"\3pay\x09elsewhere\0\0\1") else []
            records = [struct.pack("!HHHIH", 0xC00C, 1, 1, 0, 4) + socket.inet_aton(ip) for ip in known]
            header = query[:2] + struct.pack("!5H", 0x8180, 1, len(records), 0, 0)
            server.sendto(header + query[12:] + b"".join(records), client)

    with pod.socket(socket.SOCK_DGRAM) as server:
        server.bind((address(pod.number), 53))
        thread = threading.Thread(target=serve)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()


def test_a_name_is_resolved_with_the_pods_own_settings_and_followed(node: Node, pods: Pods) -> None:
    website = node.pod(number=118)
    settings = node.folder / "website-resolv.conf"
    settings.write_text(f"search elsewhere\nnameserver {address(pods.client.number)}\n")
    website.run(f"mount --bind {settings} /etc/resolv.conf")
    node.code_replacements = {"_LOOKUP_INTERVAL_S = 2.0": "_LOOKUP_INTERVAL_S = 0.1"}
    addresses = [address(pods.peer.number)]
    with (
        name_server(pods.client, addresses),
        connection(website, pods.peer, port=4431) as old,
        connection(website, pods.client, port=4431) as new,
    ):
        begin(node, [website], Destination("pay:4431", host="pay", port=4431))
        assert arrives(new[0], new[1])
        addresses[0] = address(pods.client.number)
        until(lambda: not arrives(new[0], new[1], 0.1), "the new address is cut off")
        assert not arrives(old[0], old[1], 0.1)
