"""Injects faults into the project in project/ as a run does. As a program, it injects one and waits to be killed."""

from __future__ import annotations

import contextlib
import os
import socket
import sys
import time
from pathlib import Path

from holdfast.faults.node_agent.effects import bidirectional_rules
from holdfast.faults.stop import StopMonitor
from holdfast.platforms.compose.docker import Docker
from holdfast.platforms.compose.faults.builder import ComposeFaults
from holdfast.platforms.compose.faults.session import open_session
from holdfast.platforms.compose.instances import ServiceInstances
from holdfast.platforms.compose.project import Project
from holdfast.platforms.faults import FaultTarget, PacketDrop, PodLoss
from holdfast.profiles import Profile
from support.tests.compose.projects import docker

FILE = Path(__file__).parent / "project" / "compose.yaml"
IMAGE = "python:3.15.1-trixie"
SERVICES = ("web", "db", "fragile", "watched", "unlabelled", "hosted", "owner", "sharer", "volatile")
LASTING = ("hang", "stop", "cut")


class Lab:
    def __init__(self, name, **more):
        self.name = name
        self.project = Project(Docker(), name)
        self.faults = ComposeFaults(self.project)
        workloads = {service: {"service": service, "port": 8000} for service in SERVICES}
        site = {"url": "http://web:8000", "workloads": [next(iter(more.get("workloads", workloads)))]}
        self.settings = {
            "promises": ["web"],
            "compose": {"project": name},
            "workloads": workloads,
            "web": {"site": site},
        }
        self.settings |= more
        self.profile = Profile.model_validate(self.settings)

    def container(self, service):
        return self.project.containers(service)[0]

    def target(self, service):
        return FaultTarget(self.profile, service, ServiceInstances(self.project, self.profile).pods(service), ())

    def drop(self, service, seconds, drop):
        return self.faults.network.drop(self.profile, [self.container(service).name], seconds, "run", drop)

    def lasting(self, kind, service, seconds):
        if kind == "hang":
            return self.faults.freeze(self.target(service), seconds, "run")
        if kind == "stop":
            return self.faults.hold_down(self.target(service), seconds)
        return self.drop(service, seconds, PacketDrop("cut off", bidirectional_rules(1)))

    @contextlib.contextmanager
    def session(self, run="run", stop=None):
        session = open_session(self.project, self.profile, run, IMAGE, stop or StopMonitor())
        try:
            yield session
        finally:
            session.release()

    def published_port(self, service, address):
        bindings = (self.container(service).details["NetworkSettings"]["Ports"] or {}).get("8000/tcp") or []
        return next((int(binding["HostPort"]) for binding in bindings if binding["HostIp"] == address), None)

    def answers(self, service):
        """Ask through the published port, as a client that knows nothing of holdfast."""
        if port := self.published_port(service, "127.0.0.1"):
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), 1) as link:
                return link.recv(5) == b"hello"
        return False

    def call_time(self, caller, host, within=2.0, port=8000):
        """Return how long a call from inside a service takes, or None if it fails."""
        code = (
            "import socket, time; start = time.monotonic(); "
            f"assert socket.create_connection(({host!r}, {port}), {within}).recv(5); print(time.monotonic() - start)"
        )
        options = "--env=RES_OPTIONS=timeout:1 attempts:1"
        result = self.project.docker.run(
            "exec", options, self.container(caller).id, "python3", "-Sc", code, check=False
        )
        return None if result.returncode else float(result.stdout)

    def left_behind(self):
        label = f"--filter=label=holdfast.dev/project={self.name}"
        return (docker("ps", "--all", "--format={{.Names}}", label) + docker("volume", "ls", "--quiet", label)).split()


def soon(condition, within=30.0):
    deadline = time.monotonic() + within
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.2)
    return True


if __name__ == "__main__":
    lab = Lab(sys.argv[1])
    with lab.session("doomed") as session:
        if sys.argv[2] == "crash":
            session.runner.inject(lab.faults.lose(lab.target("fragile"), PodLoss.CRASH))
        else:
            session.runner.inject(lab.lasting(sys.argv[2], "web", 300))
        os.write(1, f"{session.lease.name}\n".encode())
        time.sleep(300)
