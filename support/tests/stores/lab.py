"""Real stores on loopback addresses, a stand-in for the API server, and the observer's own code between them."""

from __future__ import annotations

import asyncio
import base64
import json
import os
import socket
import subprocess
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

from holdfast.base.matchers import without_complaints
from holdfast.base.waiting import eventually, steadily
from holdfast.observer.agent.queries import ask
from holdfast.observer.observer import Observer
from support.tests.fakes.faults_fakes import FakeCluster, machine, ready_pod

SPACE, PASSWORD = "stores", "open-sesame"
# Of this process alone, so that tests in other processes may have the same ports.
ADDRESSES = [f"127.{100 + number}.{os.getpid() >> 8 & 255}.{os.getpid() & 255}" for number in range(2)]


def free_port() -> int:
    """A port on which nobody listens."""
    with socket.create_server((ADDRESSES[0], 0)) as server:
        return int(server.getsockname()[1])


def until(holds: Callable[[], object], what: str) -> None:
    """Waits for a server."""
    so: Any = without_complaints(what, lambda seen: [] if seen else ["not yet"])
    eventually(lambda _: holds(), so, 30, what, retrying=(Exception,), pause=steadily(0.05))


def certificate(folder: Path) -> str:
    """A file with a self-signed certificate and its key."""
    file = str(folder / "tls.pem")
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout", file]
    subprocess.run(["openssl", "req", "-x509", *key, "-subj", "/CN=lab", "-out", file], check=True, capture_output=True)
    return file


class NearObserver(Observer):
    """Asks from this process. A Service leads to the first pod; packets to the `dropped` ports are lost."""

    def __init__(self) -> None:
        self.dropped: set[int] = set()

    def nodes(self) -> list[str]:
        """It runs on none."""
        return []

    def ask_several(self, questions: Sequence[Mapping[str, Any]], at_once: int, within: float) -> list[dict[str, Any]]:
        """One after the other."""
        return [self._ask(dict(one), within, None) for one in questions]

    def _ask(self, question: dict[str, Any], within: float, node: str | None) -> dict[str, Any]:
        if str(question.get("host")).endswith(f".{SPACE}"):
            question["host"] = ADDRESSES[0]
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
        data = {
            key: base64.b64encode(word.encode()).decode() for key, word in (("right", PASSWORD), ("wrong", "guess"))
        }
        self.put("secrets", {"metadata": {"name": "passwords"}, "data": data}, SPACE)

    def run(self, name: str) -> None:
        """A StatefulSet with a ready pod at each address; the first is labelled primary."""
        size, containers = len(ADDRESSES), [{"name": name, "readinessProbe": {}}]
        template = {"spec": {"containers": containers}}
        spec = {"replicas": size, "selector": {"matchLabels": {"app": name}}, "template": template}
        self.put("statefulsets", {"metadata": {"name": name}, "spec": spec, "status": {"readyReplicas": size}}, SPACE)
        for number, address in enumerate(ADDRESSES):
            pod = ready_pod(f"{name}-{number}", container=name)
            pod["metadata"]["ownerReferences"][0]["name"] = name
            pod["metadata"]["labels"] = {"app": name, "role": "replica" if number else "primary"}
            pod["status"]["podIP"], pod["spec"] = address, {"nodeName": "one", "containers": containers}
            pod["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": f"{name}-{number}"}}]
            containers[0]["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
            self.put("pods", pod, SPACE)

    def deny_all(self) -> None:
        """A NetworkPolicy that isolates every pod."""
        spec = {"podSelector": {}, "policyTypes": ["Ingress"]}
        self.put("networkpolicies", {"metadata": {"name": "default-deny"}, "spec": spec}, SPACE)
