"""A simulated node made of real namespaces and cgroups, with no route to anywhere else.

Its API server is in memory, and runs each Job's real command on the code that the Job carries.
"""

from __future__ import annotations

import contextlib
import json
import os
import re
import secrets
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import uuid
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from hamcrest import equal_to

from holdfast.base.waiting import eventually, fixed_interval
from holdfast.faults.node_agent.fault import AgentFault, JobSettings
from holdfast.faults.node_agent.program.kernel import NetworkNamespace
from holdfast.kube.execution import ExecResult
from holdfast.observer.install import NAMESPACE
from holdfast.profiles.observer import ObserverSection
from support.tests.fakes.faults_fakes import FakeCluster, Json

JOB_SETTINGS = JobSettings("run", ObserverSection())
LONG_S = 600.0  # a fault duration that never expires during a test
PATIENCE_S = 60.0  # the timeout for things that take milliseconds on an idle machine
NODE, NAME_SERVER, API_SERVER = 1, 53, 44  # the last part of their addresses
_OWN_NAMESPACES = ["unshare", "--pid", "--fork", "--mount-proc"]
_IDLE = "echo; read _"


def address(number: int, version: int = 4) -> str:
    """Return the IPv4 or IPv6 address with this host number, in the ranges reserved for documentation."""
    return f"192.0.2.{number}" if version == 4 else f"2001:db8::{number}"


def until(condition: Callable[[], object], expectation: str) -> None:
    eventually(lambda _: bool(condition()), equal_to(True), PATIENCE_S, expectation, pause=fixed_interval(0.02))


def child_of(pid: int) -> int:
    return int(Path(f"/proc/{pid}/task/{pid}/children").read_text())


def unpack(job: Json, folder: Path, replacements: Mapping[str, str]) -> list[str]:
    """Write the Job's files as the kubelet would, with these text replacements, and return its command."""
    template = job["spec"]["template"]
    for item in template["spec"]["volumes"][0]["downwardAPI"]["items"]:
        text = template["metadata"]["annotations"][item["fieldRef"]["fieldPath"].split("'")[1]]
        for old, new in replacements.items():
            text = text.replace(old, new)
        (folder / item["path"]).parent.mkdir(parents=True, exist_ok=True)
        (folder / item["path"]).write_text(text)
    return [sys.executable, *template["spec"]["containers"][0]["command"][1:]]


@dataclass
class Pod:
    """A pod with one container, whose PID 1 is `pid` on this machine. `runtime` exits once that is reaped."""

    name: str
    number: int
    pid: int
    runtime: subprocess.Popen[bytes]
    cgroup: Path

    def socket(self, kind: int, version: int = 4) -> socket.socket:
        with NetworkNamespace(self.pid).entered():
            pod_socket = socket.socket(socket.AF_INET if version == 4 else socket.AF_INET6, kind)
        pod_socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        pod_socket.settimeout(PATIENCE_S)
        return pod_socket

    def run(self, script: str) -> None:
        subprocess.run(["nsenter", f"--target={self.pid}", "--net", "--mount", "sh", "-ec", script], check=True)

    def states(self) -> list[str]:
        """Return the state of each thread, as `ps` shows it."""
        threads = (self.cgroup / "cgroup.threads").read_text().split()
        return [Path(f"/proc/{thread}/stat").read_text().rpartition(") ")[2][0] for thread in threads]


class Agent:
    """A running node agent, which stands for the container of one Job."""

    def __init__(self, node: Node, job: Json, replacements: Mapping[str, str]) -> None:
        self._node, self.home = node, Path(tempfile.mkdtemp(dir=node.folder))
        self._command = unpack(job, self.home, replacements)
        self.start()

    def start(self) -> None:
        server = {"KUBERNETES_SERVICE_HOST": address(API_SERVER), "KUBERNETES_SERVICE_PORT": "443"}
        self._process_options: dict[str, Any] = {
            "cwd": self.home,
            "env": os.environ | server | {"AGENT_HOME": str(self.home)},
        }
        command = [*self._node.enter, f"--wd={self.home}", *self._node.agent_wrapper, "unshare", "--net"]
        with (self.home / "log").open("w") as log:
            self.process = subprocess.Popen([*command, *self._command], stdout=log, stderr=log, **self._process_options)

    def signal(self, number: int) -> None:
        """Send the agent a signal, and wait until it exits."""
        with contextlib.suppress(OSError, ValueError):  # it has already exited
            if self.process.poll() is None:
                os.kill(child_of(self.process.pid), number)
        self.process.wait(PATIENCE_S)

    def run(self, command: Sequence[str]) -> ExecResult:
        result = subprocess.run(
            [sys.executable, *command[1:]], capture_output=True, text=True, check=False, **self._process_options
        )
        return ExecResult(result.stdout, result.stderr, result.returncode)

    def ask(self, request: str) -> Json:
        """Send a request straight to the agent's socket, which is faster than running its `ask` command."""
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(str(self.home / "socket"))
            connection.sendall(request.encode())
            return dict(json.loads(connection.makefile().read()))


class Node(FakeCluster):
    """A fake cluster with one node, whose pods are real processes in the Kubernetes namespace "shop"."""

    def __init__(self, folder: Path, cgroup: Path) -> None:
        super().__init__()
        self.folder, self.cgroup, self._pods = folder, cgroup, list[Pod]()
        self.agents: dict[str, Agent] = {}
        self.code_replacements: dict[str, str] = {}  # text replacements for the code of the next agents
        self.agent_wrapper: list[str] = []  # a command that wraps the next agents
        self.really_execs = False
        self.host = self._start("node", NODE, [*_OWN_NAMESPACES, "--net", "sh", "-c", _IDLE], cgroup)
        self.enter = ["nsenter", f"--target={self.host.pid}", "--pid", "--mount", "--net"]
        (folder / "resolv.conf").write_text(f"search shop\nnameserver {address(NAME_SERVER)}\n")

    def _start(self, name: str, number: int, command: Sequence[str], cgroup: Path) -> Pod:
        """Start a pod. Its command must print a line when it is ready, and exit when its input is closed."""
        runtime = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert runtime.stdout
        assert runtime.stdout.readline(), f"{name} has not started"
        pid = child_of(runtime.pid) if name == "node" else child_of(child_of(runtime.pid))
        self._pods.append(Pod(name, number, pid, runtime, cgroup))
        return self._pods[-1]

    def connect(self) -> None:
        """Create the node's bridge and its resolv.conf."""
        bridge = f"ip link add pods type bridge; {_link_setup_script('pods', NODE)}"
        self.host.run(f"{bridge}; mount --bind {self.folder}/resolv.conf /etc/resolv.conf")

    def pod(self, *command: str, number: int = 0, own_network: bool = True, systemd: bool = False) -> Pod:
        """Start a pod. `number` gives it an address on the bridge, and `systemd` that cgroup driver's naming."""
        uid, container, name = str(uuid.uuid4()), secrets.token_hex(32), f"pod-{len(self._pods)}"
        cgroup = self.cgroup / f"pod{uid.replace('-', '_' if systemd else '-')}" / container
        cgroup.mkdir(parents=True)
        joining = ["sh", "-c", f'echo 0 > {cgroup}/cgroup.procs && exec "$@"', "sh"]
        network_flag = ["--net"] if own_network else []
        inner = [*_OWN_NAMESPACES, *network_flag, *joining, *(command or ("sh", "-c", _IDLE))]
        pod = self._start(name, number, [*self.enter, *inner], cgroup)
        if number:
            link = f"ip link add to{number} up master pods type veth peer name eth0 netns {pod.pid}"
            subprocess.run(["nsenter", f"--target={self.host.pid}", "--net", *link.split()], check=True)
            pod.run(_link_setup_script("eth0", number))
        main = {
            "name": "main",
            "ports": [{"name": "health", "containerPort": 8081}],
            "readinessProbe": {"httpGet": {"port": "health"}},
            "volumeMounts": [{"name": "data", "mountPath": "/mnt"}],
        }
        claim = {"name": "data", "persistentVolumeClaim": {"claimName": "data"}}
        status = {
            "phase": "Running",
            "podIPs": [{"ip": address(number, version)} for version in (4, 6)],
            "containerStatuses": [{"name": "main", "containerID": f"containerd://{container}"}],
        }
        spec = {"nodeName": "node", "containers": [main], "volumes": [claim]}
        self.put("pods", {"metadata": {"name": name, "uid": uid}, "spec": spec, "status": status}, "shop")
        return pod

    def create(self, kind: str, body: Json, namespace: str | None = None) -> Json:
        name = body["metadata"]["name"]
        self.agents[name] = Agent(self, body, self.code_replacements)
        metadata = {"name": name, "labels": body["spec"]["template"]["metadata"]["labels"]}
        container_status = {"name": body["spec"]["template"]["spec"]["containers"][0]["name"], "state": {"running": {}}}
        self.put("pods", {"metadata": metadata, "status": {"containerStatuses": [container_status]}}, NAMESPACE)
        return super().create(kind, body, namespace)

    def logs(self, namespace: str, pod: str, container: str, tail: int) -> str:
        return "\n".join((self.agents[pod].home / "log").read_text().splitlines()[-tail:])

    def exec(self, namespace: str, pod: str, command: Sequence[str], **_: Any) -> ExecResult:
        if self.really_execs:
            return self.agents[pod].run(command)
        try:
            return ExecResult(json.dumps(self.agents[pod].ask(command[-1])), "", 0)
        except OSError as error:
            return ExecResult("", str(error), 1)

    def delete(self, kind: str, name: str, namespace: str | None = None, *, grace: int | None = None) -> None:
        self.agents[name].signal(signal.SIGTERM)
        super().delete(kind, name, namespace)

    def arm(self, fault: AgentFault) -> Agent:
        fault.precheck(self.as_cluster())
        fault.arm(self.as_cluster(), "")
        return [*self.agents.values()][-1]

    def begin(self, fault: AgentFault) -> str:
        """Arm and inject the fault, and return the proof of its effect."""
        self.arm(fault)
        fault.inject(self.as_cluster())
        return fault.verify_injected(self.as_cluster(), PATIENCE_S)

    def end(self, fault: AgentFault) -> None:
        fault.revert(self.as_cluster())
        fault.verify_reverted(self.as_cluster(), PATIENCE_S)

    def reset(self) -> None:
        for timer in threading.enumerate():  # a fault that its test has not reverted would do so during a later one
            if isinstance(timer, threading.Timer) and any(argument is self for argument in timer.args):
                timer.cancel()
                timer.join(PATIENCE_S)
        for name in self.agents:
            self.delete("jobs", name, NAMESPACE)
        self.agents, self.code_replacements, self.agent_wrapper, self.really_execs = {}, {}, [], False

    def close(self) -> None:
        """Kill the node's PID 1, which ends all its processes."""
        os.kill(self.host.pid, signal.SIGKILL)
        for pod in reversed(self._pods):
            pod.runtime.communicate(timeout=PATIENCE_S)


def _link_setup_script(device: str, number: int) -> str:
    """Return the shell commands that bring a device up with its IPv4 and IPv6 addresses."""
    both = f"ip addr add {address(number)}/24 dev {device}; ip addr add {address(number, 6)}/64 dev {device} nodad"
    return f"ip link set lo up; ip link set {device} up; {both}"


def _own_cgroup() -> Path:
    """Return this process's cgroup directory. Skip the test if a node cannot be simulated here."""
    if os.geteuid() or not shutil.which("ip"):
        pytest.skip("needs root and iproute2")
    result = subprocess.run([*_OWN_NAMESPACES, "--net", "true"], capture_output=True, text=True, check=False)
    if result.returncode:
        pytest.skip(f"no namespaces can be made here: {result.stderr.strip()}")
    mounted = re.search(r"^\S+ (\S+) cgroup2 rw", Path("/proc/mounts").read_text(), re.MULTILINE)
    membership = re.search(r"^0::/(.*)", Path("/proc/self/cgroup").read_text(), re.MULTILINE)
    if not (mounted and membership):
        pytest.skip("no cgroup2 file system is mounted for writing")
    return Path(mounted[1], membership[1])


@contextlib.contextmanager
def simulated_node() -> Iterator[Node]:
    with contextlib.ExitStack() as stack:
        cgroup = Path(tempfile.mkdtemp(prefix="holdfast-test-", dir=_own_cgroup()))
        stack.callback(lambda: [os.rmdir(directory) for directory, _, _ in os.walk(cgroup, topdown=False)])
        node = Node(Path(stack.enter_context(tempfile.TemporaryDirectory())), cgroup)  # short: it holds sockets
        stack.callback(node.close)
        node.connect()
        yield node
