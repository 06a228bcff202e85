"""A cluster in memory whose fault proxy is a real HAProxy, in front of two services that remember who asked."""

from __future__ import annotations

import os
import subprocess
import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import httpx
from hamcrest import equal_to

from holdfast.base.paths import shipped_dir
from holdfast.base.waiting import eventually
from holdfast.kube.execution import ExecResult
from holdfast.profiles.model import FaultProxy
from support.tests.fakes.faults_fakes import FakeCluster, ready_pod, shop
from support.tests.fakes.platforms import on_cluster
from support.tests.patience import HUNG_S

STOCK, PRICE = "stock service", "price service"
CUT, NOTHING = 0, -1  # returned instead of an HTTP status: the connection was closed, or the request timed out
_FILES = shipped_dir() / "support" / "holdfast_examples" / "common" / "images" / "fault-proxy"
# Two of the proxy's ports are fixed, so each process uses its own loopback address in 127.0.0.0/8.
_ADDRESS = ".".join(map(str, (127, os.getpid() >> 16 & 255, os.getpid() >> 8 & 255, os.getpid() & 255)))
_PORTS = {STOCK: 8001, PRICE: 8002}
_START_S = 20.0  # for the proxy on a busy machine; it needs less than one


class _Service(BaseHTTPRequestHandler):
    """Responds to every GET with 200, and records its path."""

    asked: list[str] = []  # noqa: RUF012 - shared on purpose: each request has an instance of its own

    def do_GET(self) -> None:
        self.asked.append(self.path)
        self.send_response(200)
        self.send_header("content-length", "2")
        self.end_headers()
        self.wfile.write(b"{}")

    def log_message(self, *_: object) -> None:
        """Suppress the request log."""


class ProxyCluster(FakeCluster):
    """A fake cluster that runs the proxy pod's commands locally, and returns HAProxy's output as the pod's log."""

    def __init__(self, environment: dict[str, str], log: Path) -> None:
        super().__init__()
        self.objects = shop().objects
        self.put("services", {"metadata": {"name": "fault-proxy"}, "spec": {"selector": {"app": "proxy"}}}, "shop")
        pod = ready_pod("proxy-0", container="proxy") | {"spec": {"containers": [{"name": "proxy"}]}}
        pod["metadata"]["labels"] = {"app": "proxy"}
        self.put("pods", pod, "shop")
        self.environment, self._log, self.asked = environment, log, _Service.asked
        self.answer = self._run_locally
        self.installation: Any = SimpleNamespace(
            cluster=self,
            platform=on_cluster(self),
            namespace="shop",
            profile=SimpleNamespace(fault_proxy=FaultProxy(control=9999, routes=_PORTS)),
        )

    def _run_locally(self, _: str, command: Sequence[str]) -> ExecResult:
        done = subprocess.run(
            command, env=self.environment, capture_output=True, text=True, timeout=HUNG_S, check=False
        )
        return ExecResult(done.stdout, done.stderr, done.returncode)

    def logs(self, *_: Any, **__: Any) -> str:
        return self._log.read_text()

    def call(self, service: str, path: str = "/", request: str = "r-1", within: float = HUNG_S) -> int:
        """Send a GET to a service through the proxy. Return the HTTP status, `CUT` or `NOTHING`."""
        url = f"http://{_ADDRESS}:{_PORTS[service]}{path}"
        try:
            return httpx.get(url, headers={"x-request-id": request}, timeout=within, trust_env=False).status_code
        except httpx.RemoteProtocolError:
            return CUT
        except httpx.ReadTimeout:
            return NOTHING


@contextmanager
def running_proxy(folder: Path) -> Iterator[ProxyCluster]:
    """Run HAProxy in front of the stock and price services, and yield a fake cluster that controls it."""
    with ThreadingHTTPServer((_ADDRESS, 0), _Service) as service:
        threading.Thread(target=service.serve_forever, daemon=True).start()
        target = f"{_ADDRESS}:{service.server_port}"
        environment = {
            "PATH": os.environ["PATH"],
            "FAULT_PROXY_FILES": str(_FILES),
            "FAULT_PROXY_RUN": str(folder),
            "FAULT_PROXY_ADDRESS": _ADDRESS,
            "ROUTES": f"stock http 8001 {target}\nprice http 8002 {target}\n",
        }
        with (folder / "log").open("w") as log:
            process = subprocess.Popen(
                ["bash", _FILES / "fault-proxy-start.sh"], env=environment, stdout=log, stderr=log
            )
        cluster = ProxyCluster(environment, folder / "log")
        try:
            eventually(
                lambda _: cluster.call(STOCK),
                equal_to(200),
                _START_S,
                "HAProxy (apt-get install haproxy) must answer",
                retrying=(httpx.ConnectError,),
            )
            yield cluster
        finally:
            process.kill()
            process.wait()
            service.shutdown()
