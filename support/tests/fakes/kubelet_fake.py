"""Real servers on this machine: the observer's agent, and an API server that forwards a port to it."""

from __future__ import annotations

import asyncio
import contextlib
import json
import socket
import struct
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from http.client import HTTPConnection
from http.server import ThreadingHTTPServer
from pathlib import Path

from holdfast.kube.client import Cluster
from holdfast.observer.agent.runs import AgentRuns
from holdfast.observer.agent.server import AgentServer
from support.tests.fakes.small_api import SmallApi, _Handler

_FRAME_BYTES = 30_000  # bytes of a frame, as a kubelet copies them


@contextmanager
def real_agent(folder: Path, host: str = "127.0.0.1", token: str = "") -> Iterator[int]:
    """Run the observer's agent for the duration of the block, and yield its port.

    An empty token disables authentication.
    """
    loop = asyncio.new_event_loop()
    listening = loop.run_until_complete(AgentServer(AgentRuns(folder), "one", token).serve(host, 0))
    thread = threading.Thread(target=loop.run_forever, daemon=True)
    thread.start()
    try:
        yield listening.sockets[0].getsockname()[1]
    finally:
        loop.call_soon_threadsafe(loop.stop)
        thread.join()
        listening.close()
        loop.close()


@dataclass
class PodRoutes:
    """Controls and records how the fake API server reaches the pod at `port`: by proxy or by port-forward."""

    port: int
    cluster: Cluster = field(init=False)
    proxy: bool = True  # whether it reaches the pod's port itself
    forwarding: bool = True  # whether the account may forward ports
    taken: list[str] = field(default_factory=list)  # "proxy" or "forward" for each call that got through


@contextmanager
def forwarding_api_server(port: int, folder: Path, token: str = "") -> Iterator[PodRoutes]:
    """Run a fake API server in front of the agent at `port`.

    It lists one ready agent pod, and every response has `token`.
    """
    server, routes = ThreadingHTTPServer(("127.0.0.1", 0), _Forwarding), PodRoutes(port)
    api = SmallApi(server, "http")
    ready = {"conditions": [{"type": "Ready", "status": "True"}]}
    variable = {"name": "OBSERVER_TOKEN", "valueFrom": {"configMapKeyRef": {"name": "one-token", "key": "token"}}}
    spec = {"nodeName": "one", "containers": [{"env": [variable] if token else []}]}
    api.body = {"items": [{"metadata": {"name": "one"}, "spec": spec, "status": ready}], "data": {"token": token}}
    server.api, server.routes = api, routes  # type: ignore[attr-defined]
    threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
    try:
        routes.cluster = Cluster.connect(api.write_kubeconfig(folder, {"token": "good"}), None)
        yield routes
    finally:
        server.shutdown()
        server.server_close()


class _Forwarding(_Handler):
    @property
    def _routes(self) -> PodRoutes:
        return self.server.routes  # type: ignore[attr-defined,no-any-return]

    def do_GET(self) -> None:  # noqa: N802
        if "/proxy/" in self.path:
            self._proxy()
        elif "/portforward?" not in self.path:
            super().do_GET()
        elif not self._routes.forwarding:
            self._answer(403, {"kind": "Status", "reason": "Forbidden", "message": "cannot get pods/portforward"})
        else:
            self._upgrade()
            with contextlib.suppress(OSError, struct.error):  # the caller has hung up
                self._forward(struct.pack("<H", int(self.path.rpartition("ports=")[2])))

    def do_POST(self) -> None:  # noqa: N802
        if "/proxy/" in self.path:
            self._proxy()
        else:
            super().do_POST()

    def _proxy(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if not self._routes.proxy:
            self._answer(503, {"kind": "Status", "reason": "ServiceUnavailable", "message": "dial tcp: i/o timeout"})
            return
        self._routes.taken.append("proxy")
        with contextlib.closing(HTTPConnection("127.0.0.1", self._routes.port, timeout=self.timeout)) as pod:
            passed = {name: value for name, value in self.headers.items() if name.lower() != "authorization"}
            pod.request(self.command, self.path.partition("/proxy")[2], body, passed)
            answer = pod.getresponse()
            self._answer(answer.status, json.load(answer))

    def _forward(self, port: bytes) -> None:
        self._send_frame(b"\0" + port)
        self._send_frame(b"\1" + port)
        try:
            pod = socket.create_connection(("127.0.0.1", self._routes.port), self.timeout)
        except OSError as error:
            self._send_frame(b"\1" + f"error forwarding port: {error}".encode())
            self.rfile.read()
            return
        self._routes.taken.append("forward")
        with pod:
            inwards = threading.Thread(target=self._copy_frames_to_pod, args=(pod,), daemon=True)
            inwards.start()
            while piece := pod.recv(_FRAME_BYTES):
                self._send_frame(b"\0" + piece)
            self.wfile.write(b"\x88\x00")  # the end
            inwards.join()

    def _copy_frames_to_pod(self, pod: socket.socket) -> None:
        with contextlib.suppress(OSError, ValueError, struct.error):
            while len(head := self.rfile.read(2)) == 2 and head[0] == 0x82:  # a binary frame
                size = head[1] & 0x7F
                size = int.from_bytes(self.rfile.read({126: 2, 127: 8}[size])) if size > 125 else size
                mask, data = self.rfile.read(4), self.rfile.read(size)
                pod.sendall(bytes(byte ^ mask[place % 4] for place, byte in enumerate(data))[1:])

    def _send_frame(self, data: bytes) -> None:
        size = bytes([len(data)]) if len(data) < 126 else b"\x7e" + struct.pack(">H", len(data))
        self.wfile.write(b"\x82" + size + data)
