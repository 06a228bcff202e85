"""Helpers that test real stores on loopback addresses, with a fake Kubernetes API and an in-process observer."""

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
from holdfast.base.waiting import Deadline, eventually, fixed_interval
from holdfast.observer.agent.probes import probe_from
from holdfast.observer.agent.queries import run_query
from holdfast.observer.observer import SingleObserver
from holdfast.observer.plan import ProbePlan
from holdfast.verdicts.attempts import Attempt, Journal
from support.tests.fakes.config_maps import ConfigMaps
from support.tests.fakes.faults_fakes import FakeCluster, node_object, ready_pod
from support.tests.patience import HUNG_S

STORES_NAMESPACE = "stores"
PASSWORD = "open-sesame"
# These ports are below the ephemeral range. Each process gets different ones, because all processes share ::1.
_PORTS = itertools.count(12000 + os.getpid() % 32 * 500)


def address(number: int) -> str:
    """Return a loopback address that is unique to this process, so that parallel tests can use the same ports."""
    return f"127.{100 + number}.{os.getpid() >> 8 & 255}.{os.getpid() & 255}"


ADDRESSES = [address(0), address(1)]
PROXY = address(9)


def free_port(at: str = ADDRESSES[0]) -> int:
    """Return a different unused port on each call. It is only known to be free on the address `at`."""
    while True:
        try:
            family = socket.AF_INET6 if ":" in at else socket.AF_INET
            with socket.create_server((at, next(_PORTS)), family=family) as server:
                return int(server.getsockname()[1])
        except OSError as error:
            if error.errno != errno.EADDRINUSE:
                raise


def ipv6_port() -> int:
    """Return a free port on ::1. Skip the test if there is no IPv6 loopback."""
    try:
        return free_port("::1")
    except OSError:
        pytest.skip("this machine has no IPv6 loopback")


def wait_until(condition: Callable[[], object], description: str) -> None:
    """Poll until `condition` returns a true value, and ignore its exceptions. Fail with `description` on timeout."""
    is_true: Any = without_complaints(description, lambda result: [] if result else ["not yet"])
    eventually(lambda _: condition(), is_true, HUNG_S, description, retrying=(Exception,), pause=fixed_interval(0.05))


def certificate(folder: Path) -> str:
    """Create a PEM file with a self-signed certificate and its key, and return its path."""
    file = str(folder / "tls.pem")
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout", file]
    subprocess.run(["openssl", "req", "-x509", *key, "-subj", "/CN=lab", "-out", file], check=True, capture_output=True)
    return file


@contextmanager
def listening(command: Sequence[str], host: str, port: int, user: str | None = None) -> Iterator[None]:
    """Start a program, wait until it accepts connections, and kill it when the block ends."""
    with subprocess.Popen(command, user=user) as process:
        try:
            wait_until(lambda: socket.create_connection((host, port)).close() is None, f"{command[0]} listens")
            yield
        finally:
            process.kill()


@contextmanager
def haproxy(folder: Path, host: str, port: int, *lines: str) -> Iterator[None]:
    """Run HAProxy in TCP mode for the duration of the block, with `lines` added to its `listen` section."""
    file = folder / f"haproxy-{host}-{port}.cfg"
    timeouts = [f"timeout {phase} 1h" for phase in ("connect", "client", "server")]
    head = ["global", "maxconn 50", "nbthread 1", "listen way", f"bind {host}:{port}", *timeouts]
    file.write_text("\n".join([*head, *lines, ""]))
    with listening(["haproxy", "-db", "-q", "-f", str(file)], host, port):
        yield


def leadership_problems(store: Any) -> list[str]:
    """Query the store once, and return its problems with the primary and the replicas."""
    leadership = store.leadership(Deadline(10))
    return [*leadership.disputes, *leadership.gaps]


def write(traffic: Any, probe: str = "") -> tuple[str, str]:
    """Make one write attempt. Return its outcome, and either its error or the pod that confirmed it."""
    (attempt,) = traffic.with_pod_names([traffic.run.attempt(probe)])
    return attempt.outcome, attempt.error or attempt.answered_by


class SteppedRun:
    """A fake observer run whose real probes make an attempt only when the test asks for one."""

    def __init__(self, *specs: Mapping[str, Any]) -> None:
        self._probes = {spec["name"]: probe_from(spec) for spec in specs}
        self._attempts: list[Attempt] = []
        self._probe = next(iter(self._probes.values()))
        self.journal = Journal()
        self.journal.rates = {name: probe.rate for name, probe in self._probes.items()}

    def attempt(self, name: str = "") -> Attempt:
        """Make and record the next attempt of the named probe, by default the first one."""
        probe = self._probes[name] if name else self._probe
        seq = len(self.attempts(probe.name))
        start = time.monotonic()
        fields = {**probe.intent(seq), **asyncio.run(probe.attempt(seq)).line()}
        self._attempts.append(Attempt(probe.name, seq, start, **{"start": start, "end": time.monotonic(), **fields}))
        return self._attempts[-1]

    def attempts(self, probe: str = "") -> list[Attempt]:
        """Return the attempts so far of the named probe, or of all probes."""
        return [attempt for attempt in self._attempts if probe in ("", attempt.probe)]

    def read(self) -> Any:
        """Return a fake journal that lists the attempts so far."""
        return SimpleNamespace(attempts=self.attempts)


class InProcessObserver(SingleObserver):
    """An observer that runs its queries in the test's process. Queries to the ports in `dropped` time out."""

    def __init__(self, services: Mapping[str, str] | None = None) -> None:
        self.dropped: set[int] = set()
        self._services = {} if services is None else services  # name -> address; other names resolve to the first pod

    def start(self, plan: ProbePlan, node: str | None = None) -> Any:
        """Create the plan's probes, which make an attempt only when the test asks for one."""
        return SteppedRun(*map(self._localise_spec, json.loads(json.dumps(plan.body("run")))["probes"]))

    def _localise_spec(self, spec: dict[str, Any]) -> dict[str, Any]:
        """Return the probe's spec with loopback addresses in place of Service names, and with generous timeouts."""
        spec |= {"connect_s": 10, "statement_s": 10, "within": 20}  # a busy host must not look like an outage
        if "host" in spec:
            spec["host"] = self._resolved(spec["host"])
        return spec | {"services": [self._resolved(service) for service in spec.get("services", ())]}

    def _resolved(self, host: str) -> str:
        """Replace the Service name in `host`, `host:port` or a comma-separated list with its loopback address."""
        if "," in host:
            return ",".join(map(self._resolved, host.split(",")))
        service, namespace_suffix, port = host.partition(f".{STORES_NAMESPACE}")
        if not namespace_suffix:
            return host
        ip = self._services.get(service, ADDRESSES[0])
        return with_port(ip, int(port[1:])) if port else ip

    def nodes(self) -> list[str]:
        """Return no nodes, because this observer does not run in a cluster."""
        return []

    def ask_several(self, questions: Sequence[Mapping[str, Any]], at_once: int, within: float) -> list[dict[str, Any]]:
        """Run the queries one after the other, and return their responses."""
        return [self._ask(dict(query), within, None) for query in questions]

    def _ask(self, question: dict[str, Any], within: float, node: str | None) -> dict[str, Any]:
        """Run one query with the observer's real code, and pass the response through JSON as the real one would."""
        if "host" in question:
            question["host"] = self._resolved(question["host"])
        if any(port == question.get("port") or f":{port}/" in question.get("url", "") for port in self.dropped):
            return {
                "error": "timed out",
                "refused": False,
                "seconds": within,
                "status": 0,
                "headers": {},
                "text": "",
            }
        response = asyncio.run(run_query({**question, "within": within}))
        return dict(json.loads(json.dumps(response, default=str)))


class FakeStoreCluster(FakeCluster):
    """A fake cluster with one node, and a Secret `passwords` that has the keys `right` and `wrong`."""

    def __init__(self) -> None:
        super().__init__()
        self.put("namespaces", {"metadata": {"name": "kube-system"}})
        self.put("namespaces", {"metadata": {"name": STORES_NAMESPACE, "labels": {"holdfast.dev/faults": "allowed"}}})
        self.put("nodes", node_object("one", control_plane=True))
        self.services: dict[str, str] = {}  # name -> the address to which a connection goes
        self.secret("passwords", right=PASSWORD, wrong="guess")
        self.config_maps = ConfigMaps()

    def unrecorded(self) -> ConfigMaps:
        """Return the fake client through which holdfast records its leftover test data."""
        return self.config_maps

    def logs(self, *_: Any, **__: Any) -> str:
        """Return an empty log. holdfast reads a Sentinel's log if it lost its master before discovering a replica."""
        return ""

    def secret(self, name: str, **values: str) -> None:
        """Create a Secret with these keys and values."""
        data = {key: base64.b64encode(value.encode()).decode() for key, value in values.items()}
        self.put("secrets", {"metadata": {"name": name}, "data": data}, STORES_NAMESPACE)

    def add_statefulset(
        self, name: str, addresses: Sequence[str] = ADDRESSES, labels: Mapping[str, str] | None = None
    ) -> None:
        """Create a StatefulSet with a ready pod at each address. Without `labels`, the first is labelled as primary."""
        size = len(addresses)
        containers = [{"name": name.partition("-")[0], "readinessProbe": {}}]
        template = {"spec": {"containers": containers}}
        spec = {"replicas": size, "selector": {"matchLabels": {"app": name, **(labels or {})}}, "template": template}
        self.put(
            "statefulsets",
            {"metadata": {"name": name}, "spec": spec, "status": {"readyReplicas": size}},
            STORES_NAMESPACE,
        )
        for number, ip in enumerate(addresses):
            pod = ready_pod(f"{name}-{number}", container=containers[0]["name"])
            pod["metadata"]["ownerReferences"][0]["name"] = name
            role = {"role": "replica" if number else "primary"}
            pod["metadata"]["labels"] = {"app": name, **(role if labels is None else labels)}
            pod["status"]["podIP"] = ip
            pod["spec"] = {"nodeName": "one", "containers": containers}
            pod["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": f"{name}-{number}"}}]
            containers[0]["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
            self.put("pods", pod, STORES_NAMESPACE)

    def add_endpoints(self, service: str, *pods: str, port: int = 0) -> None:
        """Create the Endpoints of a Service that selects these pods. Connections go to the first pod."""
        ips = [self.get("pods", pod, STORES_NAMESPACE)["status"]["podIP"] for pod in pods]
        backends = [{"ip": ip, "targetRef": {"name": pod}} for ip, pod in zip(ips, pods, strict=True)]
        subsets = [{"addresses": backends, "ports": [{"port": port}]}]
        self.put("endpoints", {"metadata": {"name": service}, "subsets": subsets}, STORES_NAMESPACE)
        self.services[service] = ips[0]

    def proxy(self, service: str, port: int) -> None:
        """Create a proxy pod at the address `PROXY`, and the Endpoints of a Service that selects it."""
        self.add_statefulset(service, [PROXY], {})
        self.add_endpoints(service, f"{service}-0", port=port)

    def deny_all(self) -> None:
        """Create a NetworkPolicy that denies all ingress to every pod."""
        spec = {"podSelector": {}, "policyTypes": ["Ingress"]}
        self.put("networkpolicies", {"metadata": {"name": "default-deny"}, "spec": spec}, STORES_NAMESPACE)
