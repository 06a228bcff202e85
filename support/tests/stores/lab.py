"""Real stores on loopback addresses, a stand-in for the API server, and the observer's own code between them."""

from __future__ import annotations

import asyncio
import base64
import errno
import itertools
import json
import os
import socket
import subprocess
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from holdfast.base.hosts import with_port
from holdfast.base.matchers import without_complaints
from holdfast.base.waiting import Deadline, eventually, steadily
from holdfast.observer.agent.probes import probe_from
from holdfast.observer.agent.queries import ask
from holdfast.observer.observer import Observer
from holdfast.observer.plan import ProbePlan
from holdfast.verdicts.attempts import Attempt, Journal
from support.tests.fakes.config_maps import ConfigMaps
from support.tests.fakes.faults_fakes import FakeCluster, machine, ready_pod
from support.tests.patience import HUNG_S

SPACE, PASSWORD = "stores", "open-sesame"
# Below the ports that outgoing connections get. They differ between processes, which all have the same ::1.
_PORTS = itertools.count(12000 + os.getpid() % 32 * 500)


def address(number: int) -> str:
    """Of this process alone, so that tests in other processes may have the same ports."""
    return f"127.{100 + number}.{os.getpid() >> 8 & 255}.{os.getpid() & 255}"


ADDRESSES = [address(0), address(1)]
PROXY = address(9)


def free_port(at: str = ADDRESSES[0]) -> int:
    """A port on which nobody listens at that address, and another one each time. At any other it may be taken."""
    while True:
        try:
            family = socket.AF_INET6 if ":" in at else socket.AF_INET
            with socket.create_server((at, next(_PORTS)), family=family) as server:
                return int(server.getsockname()[1])
        except OSError as error:
            if error.errno != errno.EADDRINUSE:
                raise


def ipv6_port() -> int:
    """A free port of ::1. Skips the test where there is no such address."""
    try:
        return free_port("::1")
    except OSError:
        pytest.skip("this machine has no IPv6 loopback")


def until(holds: Callable[[], object], what: str) -> None:
    """Waits for a server."""
    so: Any = without_complaints(what, lambda seen: [] if seen else ["not yet"])
    eventually(lambda _: holds(), so, HUNG_S, what, retrying=(Exception,), pause=steadily(0.05))


def certificate(folder: Path) -> str:
    """A file with a self-signed certificate and its key."""
    file = str(folder / "tls.pem")
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout", file]
    subprocess.run(["openssl", "req", "-x509", *key, "-subj", "/CN=lab", "-out", file], check=True, capture_output=True)
    return file


@contextmanager
def listening(command: Sequence[str], host: str, port: int, user: str | None = None) -> Iterator[None]:
    """A program, from the moment at which it takes connections."""
    with subprocess.Popen(command, user=user) as process:
        try:
            until(lambda: socket.create_connection((host, port)).close() is None, f"{command[0]} listens")
            yield
        finally:
            process.kill()


@contextmanager
def haproxy(folder: Path, host: str, port: int, *lines: str) -> Iterator[None]:
    """HAProxy for TCP, with these lines in its only section."""
    file = folder / f"haproxy-{host}-{port}.cfg"
    limits = [f"timeout {which} 1h" for which in ("connect", "client", "server")]
    head = ["global", "maxconn 50", "nbthread 1", "listen way", f"bind {host}:{port}", *limits]
    file.write_text("\n".join([*head, *lines, ""]))
    with listening(["haproxy", "-db", "-q", "-f", str(file)], host, port):
        yield


def wrong_with(store: Any) -> list[str]:
    """The disputes and gaps of one look."""
    seen = store.leadership(Deadline(10))
    return [*seen.disputes, *seen.gaps]


def write(traffic: Any, probe: str = "") -> tuple[str, str]:
    """One more attempt of a store's writer: its outcome, and its error or the pod that has confirmed it."""
    (made,) = traffic.named([traffic.run.attempt(probe)])
    return made.outcome, made.error or made.answered_by


class SteppedRun:
    """The writers of a plan, which make an attempt only when the test asks for one."""

    def __init__(self, *specs: Mapping[str, Any]) -> None:
        self._probes, self._made = {spec["name"]: probe_from(spec) for spec in specs}, list[Attempt]()
        self._probe = next(iter(self._probes.values()))
        self.journal = Journal()
        self.journal.rates = {name: probe.rate for name, probe in self._probes.items()}

    def attempt(self, name: str = "") -> Attempt:
        """The next one of this writer, or of the first."""
        probe = self._probes[name] if name else self._probe
        seq, start = len(self.attempts(probe.name)), time.monotonic()
        told = {**probe.intent(seq), **asyncio.run(probe.attempt(seq)).line()}
        self._made.append(Attempt(probe.name, seq, start, **{"start": start, "end": time.monotonic(), **told}))
        return self._made[-1]

    def attempts(self, probe: str = "") -> list[Attempt]:
        """All so far."""
        return [one for one in self._made if probe in ("", one.probe)]

    def read(self) -> Any:
        """As a journal."""
        return SimpleNamespace(attempts=self.attempts)


class NearObserver(Observer):
    """Asks from this process. Packets to the `dropped` ports are lost."""

    def __init__(self, services: Mapping[str, str] | None = None) -> None:
        self.dropped: set[int] = set()
        self._services = {} if services is None else services  # name -> address; any other leads to the first pod

    def start(self, plan: ProbePlan, node: str | None = None) -> Any:
        """Its probes, which wait for the test."""
        return SteppedRun(*map(self._near, json.loads(json.dumps(plan.body("run")))["probes"]))

    def _near(self, spec: dict[str, Any]) -> dict[str, Any]:
        spec |= {"connect_s": 10, "statement_s": 10, "within": 20}  # a busy machine is no outage
        if "host" in spec:
            spec["host"] = self._resolved(spec["host"])
        return spec | {"services": [self._resolved(one) for one in spec.get("services", ())]}

    def _resolved(self, place: str) -> str:
        if "," in place:
            return ",".join(map(self._resolved, place.split(",")))
        service, ours, port = place.partition(f".{SPACE}")
        found = self._services.get(service, ADDRESSES[0])
        return place if not ours else with_port(found, int(port[1:])) if port else found

    def nodes(self) -> list[str]:
        """It runs on none."""
        return []

    def ask_several(self, questions: Sequence[Mapping[str, Any]], at_once: int, within: float) -> list[dict[str, Any]]:
        """One after the other."""
        return [self._ask(dict(one), within, None) for one in questions]

    def _ask(self, question: dict[str, Any], within: float, node: str | None) -> dict[str, Any]:
        if "host" in question:
            question["host"] = self._resolved(question["host"])
        if any(port == question.get("port") or f":{port}/" in question.get("url", "") for port in self.dropped):
            return {
                "error": "time is over",
                "refused": False,
                "seconds": within,
                "status": 0,
                "headers": {},
                "text": "",
            }
        answer = asyncio.run(ask({**question, "within": within}))
        return dict(json.loads(json.dumps(answer, default=str)))


class Namespace(FakeCluster):
    """One node, and a Secret `passwords` with the keys `right` and `wrong`."""

    def __init__(self) -> None:
        super().__init__()
        self.put("namespaces", {"metadata": {"name": "kube-system"}})
        self.put("namespaces", {"metadata": {"name": SPACE, "labels": {"holdfast.dev/faults": "allowed"}}})
        self.put("nodes", machine("one", control_plane=True))
        self.services: dict[str, str] = {}  # name -> the address to which a connection goes
        self.secret("passwords", right=PASSWORD, wrong="guess")
        self.own = ConfigMaps()

    def unrecorded(self) -> ConfigMaps:
        """For the notes of test data."""
        return self.own

    def logs(self, *_: Any, **__: Any) -> str:
        """Nothing. A Sentinel's is read when it has lost its master before it learned of a replica."""
        return ""

    def secret(self, name: str, **values: str) -> None:
        """A Secret with these keys."""
        data = {key: base64.b64encode(value.encode()).decode() for key, value in values.items()}
        self.put("secrets", {"metadata": {"name": name}, "data": data}, SPACE)

    def run(self, name: str, addresses: Sequence[str] = ADDRESSES, labels: Mapping[str, str] | None = None) -> None:
        """A StatefulSet with a ready pod at each address. Without other labels the first is labelled primary."""
        size, containers = len(addresses), [{"name": name.partition("-")[0], "readinessProbe": {}}]
        template = {"spec": {"containers": containers}}
        spec = {"replicas": size, "selector": {"matchLabels": {"app": name, **(labels or {})}}, "template": template}
        self.put("statefulsets", {"metadata": {"name": name}, "spec": spec, "status": {"readyReplicas": size}}, SPACE)
        for number, ip in enumerate(addresses):
            pod = ready_pod(f"{name}-{number}", container=containers[0]["name"])
            pod["metadata"]["ownerReferences"][0]["name"] = name
            role = {"role": "replica" if number else "primary"}
            pod["metadata"]["labels"] = {"app": name, **(role if labels is None else labels)}
            pod["status"]["podIP"], pod["spec"] = ip, {"nodeName": "one", "containers": containers}
            pod["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": f"{name}-{number}"}}]
            containers[0]["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
            self.put("pods", pod, SPACE)

    def serve(self, service: str, *pods: str, port: int = 0) -> None:
        """The Endpoints of a Service before these pods. Connections go to the first."""
        ips = [self.get("pods", pod, SPACE)["status"]["podIP"] for pod in pods]
        behind = [{"ip": ip, "targetRef": {"name": pod}} for ip, pod in zip(ips, pods, strict=True)]
        subsets = [{"addresses": behind, "ports": [{"port": port}]}]
        self.put("endpoints", {"metadata": {"name": service}, "subsets": subsets}, SPACE)
        self.services[service] = ips[0]

    def proxy(self, service: str, port: int) -> None:
        """A Service before a pod at PROXY."""
        self.run(service, [PROXY], {})
        self.serve(service, f"{service}-0", port=port)

    def deny_all(self) -> None:
        """A NetworkPolicy that isolates every pod."""
        spec = {"podSelector": {}, "policyTypes": ["Ingress"]}
        self.put("networkpolicies", {"metadata": {"name": "default-deny"}, "spec": spec}, SPACE)
