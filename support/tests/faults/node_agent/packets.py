"""Real packets between the pods of the lab."""

from __future__ import annotations

import contextlib
import select
import socket
import subprocess
import time
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

import pytest

from holdfast.faults.node_agent.effects import PodsCutOff
from support.tests.faults.node_agent.lab import JOB_SETTINGS, LONG_S, PATIENCE_S, Pod, address

VERSIONS = (4, 6)
_LOST_S = 0.1  # after which a packet counts as lost: the kernel delivers it before `send` returns


class Pods(NamedTuple):
    victim: Pod
    peer: Pod
    client: Pod
    name_server: Pod
    api_server: Pod


def cut(pod: Pod, rules: Sequence[Any], **options: Any) -> PodsCutOff:
    """Return a fault that drops the pod's packets by these rules."""
    return PodsCutOff(JOB_SETTINGS, "shop", [pod.name], LONG_S, "cut off", rules, **options)


def both_addresses(pod: Pod) -> list[str]:
    return [address(pod.number, version) for version in VERSIONS]


def needs_netem() -> None:
    command = "tc qdisc add dev lo root netem delay 1ms"
    if subprocess.run(["unshare", "--net", *command.split()], capture_output=True, check=False).returncode:
        pytest.skip("this kernel has no netem")


@contextlib.contextmanager
def datagrams(source: Pod, target: Pod, version: int, ports: tuple[int, int]) -> Iterator[list[socket.socket]]:
    """Yield a connected UDP sender and its receiver. Port 0 selects a free port."""
    with source.socket(socket.SOCK_DGRAM, version) as sender, target.socket(socket.SOCK_DGRAM, version) as receiver:
        sender.bind((address(source.number, version), ports[0]))
        receiver.bind((address(target.number, version), ports[1]))
        sender.connect(receiver.getsockname())
        yield [sender, receiver]


def is_readable(receiver: socket.socket, within: float = _LOST_S) -> bool:
    """Return whether data arrives at the socket in time."""
    return bool(select.select([receiver], [], [], within)[0])


def _arrives(source: Pod, target: Pod, version: int, ports: tuple[int, int], within: float) -> bool:
    with datagrams(source, target, version, ports) as (sender, receiver):
        try:
            sender.send(b".")
        except PermissionError:  # dropped on its way out
            return False
        return is_readable(receiver, within)


def passes(source: Pod, target: Pod, version: int = 4, ports: tuple[int, int] = (0, 0)) -> bool:
    """Return whether a UDP packet from one pod reaches the other."""
    return _arrives(source, target, version, ports, PATIENCE_S / 6)


def is_lost(source: Pod, target: Pod, version: int = 4, ports: tuple[int, int] = (0, 0)) -> bool:
    return not _arrives(source, target, version, ports, _LOST_S)


def transit_seconds(source: Pod, target: Pod) -> float:
    """Return the seconds that one packet takes from one pod to the other."""
    with datagrams(source, target, 4, (0, 0)) as (sender, receiver):
        begun = time.monotonic()
        sender.send(b".")
        receiver.recv(1)
        return time.monotonic() - begun


@contextlib.contextmanager
def connection(source: Pod, target: Pod, version: int = 4, port: int = 0) -> Iterator[list[socket.socket]]:
    """Yield both ends of an open TCP connection."""
    with target.socket(socket.SOCK_STREAM, version) as server, source.socket(socket.SOCK_STREAM, version) as client:
        server.bind((address(target.number, version), port))
        server.listen()
        client.connect(server.getsockname())
        with server.accept()[0] as accepted:
            yield [client, accepted]
