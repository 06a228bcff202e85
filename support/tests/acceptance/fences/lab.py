"""Tests the NetworkPolicy agent's nftables rules without a cluster. Network namespaces stand in for nodes and pods.

The test runs this in new network, mount and PID namespaces, so that nothing outlives it. It prints a JSON object: the
number of connections tested, those with a wrong result, and what happened to connections while rules were replaced.
"""

from __future__ import annotations

import ctypes
import json
import socket
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from holdfast_lab.embedded.netpol.model import ClusterState, NetworkedPod, Port
from holdfast_lab.embedded.netpol.node import Nft
from holdfast_lab.embedded.netpol.table import base_table_commands, render
from support.tests.acceptance.fences.table import PODS, SITUATIONS, A, B, Situation, with_addresses

_PROGRAM = str(Path(__file__).with_name("fences_pod.py"))
_MACHINES = sorted(set(PODS.values()))
_SERVICE = "198.19.128.50"
_KUBELET = 10250
_ADDRESSES = {
    name: f"198.19.{machine}.{2 + sum(PODS[other] == machine for other in list(PODS)[:number])}"
    for number, (name, machine) in enumerate(PODS.items())
}
_FOLLOWED_S = 8  # how long to keep connecting while the rules are replaced as fast as possible
_TCP_REPAIR = 19  # linux/tcp.h; closing a socket in this mode sends no FIN or RST


def run(*lines: str) -> None:
    """Run shell commands in order. Raise CalledProcessError at the first that fails."""
    for line in lines:
        subprocess.run(line, shell=True, check=True, stdout=subprocess.DEVNULL)


def _home(pod: str) -> str:
    return "pod-" + pod.replace("/", "-")


def _in(place: str, *arguments: str) -> list[str]:
    return ["ip", "netns", "exec", place, *arguments]


def build() -> None:
    """Create two nodes on a bridge, their pods on veth links, and NAT rules that stand in for kube-proxy."""
    # The directory does not exist until the host has had a named network namespace.
    run("mkdir -p /run/netns", "mount -t tmpfs none /run/netns")
    run("ip link set lo up", "ip link add sw0 type bridge", "ip link set sw0 up")
    for node in _MACHINES:
        run(
            f"ip netns add m{node}",
            f"ip link add h{node} master sw0 type veth peer name eth0 netns m{node}",
            f"ip link set h{node} up",
            f"ip -n m{node} link set lo up",
            f"ip -n m{node} address add 198.18.0.1{node}/24 dev eth0",
            f"ip -n m{node} link set eth0 up",
            f"ip -n m{node} route add 198.19.0.0/16 dev eth0 metric 4096",
            f"ip netns exec m{node} sysctl -qw net.ipv4.ip_forward=1",
            *(f"ip -n m{node} route add 198.19.{n}.0/24 via 198.18.0.1{n}" for n in _MACHINES if n != node),
        )
        _serve(f"m{node}", "python3", "-m", "http.server", str(_KUBELET))
        _translate(f"m{node}")
    for name, machine in PODS.items():
        _plug(name, machine)


def _plug(name: str, machine: int) -> None:
    home, link, gateway = _home(name), "veth" + name.replace("/", ""), f"198.19.{machine}.1"
    run(
        f"ip netns add {home}",
        f"ip -n m{machine} link add {link} type veth peer name eth0 netns {home}",
        f"ip -n {home} link set lo up",
        f"ip -n {home} address add {_ADDRESSES[name]}/32 dev eth0",
        f"ip -n {home} link set eth0 up",
        f"ip -n m{machine} address add {gateway}/32 dev {link}",
        f"ip -n m{machine} link set {link} up",
        f"ip -n m{machine} route add {_ADDRESSES[name]}/32 dev {link}",
        f"ip -n {home} route add {gateway} dev eth0",
        f"ip -n {home} route add default via {gateway}",
    )
    _serve(home, "env", f"POD={name}", sys.executable, "-B", _PROGRAM, "serve")


def _translate(machine: str) -> None:
    server = _ADDRESSES["a/server"]
    lines = [
        "add table ip service",
        "add chain ip service before { type nat hook prerouting priority dstnat; }",
        "add chain ip service after { type nat hook postrouting priority srcnat; }",
        f"add rule ip service before ip daddr {_SERVICE} tcp dport 80 dnat to {server}:8080",
        f"add rule ip service before ip daddr {_SERVICE} udp dport 5353 dnat to {server}:5353",
        f"add rule ip service after ip saddr {server} ip daddr {server} masquerade",
    ]
    load(machine, "\n".join(lines) + "\n")


def load(machine: str, text: str) -> None:
    """Run the nftables commands in `text` in a node's network namespace."""
    subprocess.run(_in(machine, "nft", "-f", "-"), input=text, text=True, check=True)


def _serve(place: str, *arguments: str) -> None:
    subprocess.Popen(_in(place, *arguments), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def impose(situation: Situation) -> None:
    """Load a situation's NetworkPolicies on every node, as the agent would."""
    cluster = ClusterState(namespaces={A: {"team": "a"}, B: {"team": "b"}})
    for name, machine in PODS.items():
        pod_name = name.partition("/")[2]
        labels = {"app": situation.labels.get(name, pod_name), "role": pod_name}
        location = A if name.startswith("a/") else B
        ports = (Port("http", "TCP", 8080),)
        cluster.pods[name] = NetworkedPod(location, pod_name, name, f"m{machine}", _ADDRESSES[name], labels, ports)
    for policy in with_addresses(situation.policies, _ADDRESSES.__getitem__):
        cluster.policies[A, policy["metadata"]["name"]] = policy
    for machine in _MACHINES:
        here = {_ADDRESSES[name]: name for name, location in PODS.items() if location == machine}
        Nft(_in(f"m{machine}", "nft")).put(render(cluster, f"m{machine}", here))


def _target(caller: str, text: str) -> str:
    whom, _, port = text.partition(":")
    if whom == "machine":
        return f"dial:198.18.0.1{PODS[caller]}:{port}"
    host = _SERVICE if whom == "server" else _ADDRESSES[whom]
    return f"udp:{host}:{port.removeprefix('udp')}" if port.startswith("udp") else f"tcp:{host}:{port}"


def _ask(caller: str, *arguments: str) -> Any:
    command = _in(_home(caller), "env", f"POD={caller}", sys.executable, "-B", _PROGRAM, *arguments)
    return json.loads(subprocess.run(command, capture_output=True, text=True, check=True).stdout)


def try_cells(cells: list[str]) -> dict[str, bool]:
    """Try each connection, written as "client > target:port", and return whether it got a response."""
    callers: dict[str, dict[str, str]] = {}
    for cell in cells:
        caller, _, text = cell.partition(" > ")
        callers.setdefault(caller, {})[_target(caller, text)] = cell
    with ThreadPoolExecutor(len(callers)) as pool:
        responses = list(pool.map(lambda caller: _ask(caller, "try", "0.7", *callers[caller]), callers))
    return {
        callers[caller][target]: answer
        for caller, answers in zip(callers, responses, strict=True)
        for target, answer in answers.items()
    }


def follow_while_replacing(first: Situation, second: Situation, denied: str, admitted: str) -> dict[str, int]:
    """Alternate two sets of policies, and count the results of a connection that both deny and one that both allow."""
    impose(first)
    with ThreadPoolExecutor() as pool:
        followed = []
        for cell in (denied, admitted):
            caller, _, text = cell.partition(" > ")
            followed.append(pool.submit(_ask, caller, "follow", str(_FOLLOWED_S), _target(caller, text)))
        end, replaced = time.monotonic() + _FOLLOWED_S, 0
        while time.monotonic() < end:
            impose(second if replaced % 2 else first)
            replaced += 1
        closed, opened = ([answered for _, answered in future.result()] for future in followed)
    return {
        "replaced": replaced, "denied": len(closed), "let in": sum(closed),
        "admitted": len(opened), "kept out": opened.count(False),
    }  # fmt: skip


def _socket_of(pod: str) -> socket.socket:
    def make() -> socket.socket:
        with Path("/run/netns", _home(pod)).open() as home:
            ctypes.CDLL(None).setns(home.fileno(), 0)
        return socket.socket()

    with ThreadPoolExecutor(1) as pool:  # setns affects only this worker thread
        return pool.submit(make).result()


def connect_twice(*situations: Situation) -> list[bool]:
    """Return whether b/stranger can connect in each situation, from one source port. Close without FIN or RST."""
    results = []
    with _socket_of("a/server") as server:
        server.bind((_ADDRESSES["a/server"], 0))
        server.listen()
        for situation in situations:
            impose(situation)
            client = _socket_of("b/stranger")
            client.bind(("", 20000))  # below the ephemeral port range
            client.settimeout(0.7)  # the same timeout as in `try_cells`
            results.append(client.connect_ex(server.getsockname()) == 0)
            for end in (client, server.accept()[0]) if results[-1] else ():
                end.setsockopt(socket.IPPROTO_TCP, _TCP_REPAIR, 1)
                end.close()
    return results


def main() -> None:
    """Build the network, test every situation, and print the results as JSON."""
    build()
    results: dict[str, Any] = {"cells": 0, "wrong": []}
    for machine in _MACHINES:
        load(f"m{machine}", base_table_commands())
    opening = [cell for cell in SITUATIONS[0].cells if "name:" not in cell]
    results["open at the start"] = [cell for cell, answered in try_cells(opening).items() if answered]
    for situation in SITUATIONS:
        impose(situation)
        cells = [cell for cell in situation.cells if "name:" not in cell]  # there is no DNS here
        results["cells"] += len(cells)
        for cell, answered in try_cells(cells).items():
            if answered != situation.cells[cell]:
                results["wrong"].append(f"{situation.name}: {cell}: {'open' if answered else 'closed'}")
    by_name = {situation.name: situation for situation in SITUATIONS}
    label, expressions = by_name["pods of the same namespace, by label, on one port"], by_name["labels by expressions"]
    results |= follow_while_replacing(label, expressions, "b/stranger > a/server:8080", "a/friend > a/server:8080")
    results["from the same port"] = connect_twice(SITUATIONS[0], label)
    sys.stdout.write(json.dumps(results) + "\n")


if __name__ == "__main__":
    main()
