"""Test helpers that run PostgreSQL, an example's services and the proxies between them on this machine."""

from __future__ import annotations

import itertools
import json
import os
import shutil
import signal
import socket
import socketserver
import subprocess
import threading
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

import httpx
from ref_testing import COMMON, LOOPBACK_IP, PYTHON, free_port

HTTP_CLIENT = httpx.Client(trust_env=False, timeout=30)  # shared, because creating a client takes longer than a request


class _ForwardingHandler(socketserver.BaseRequestHandler):
    """Forwards one connection to the service, and drops a request or a response if the test has asked for that."""

    server: LossyProxy

    def handle(self) -> None:
        with suppress(OSError), socket.create_connection((LOOPBACK_IP, self.server.target)) as service:
            threading.Thread(target=self._forward_responses, args=(service, self.request), daemon=True).start()
            while chunk := self.request.recv(65536):
                if self.server.to_cut:
                    self.server.to_cut -= 1
                    self.server.cut += 1
                    return
                if self.server.to_lose:
                    self.server.to_lose -= 1
                    self.request.shutdown(socket.SHUT_WR)  # so that the response cannot reach the client
                service.sendall(chunk)

    @staticmethod
    def _forward_responses(source: socket.socket, target: socket.socket) -> None:
        """Copy bytes from `source` to `target` until either is closed."""
        with suppress(OSError):
            while chunk := source.recv(65536):
                target.sendall(chunk)
            target.shutdown(socket.SHUT_RDWR)


class LossyProxy(socketserver.ThreadingTCPServer):
    """A TCP proxy in front of a service, which can drop requests and responses.

    The next `to_cut` requests never reach the service, and `cut` counts them. The next `to_lose` requests reach it, but
    their responses are dropped. `target` is the service's port. Changing it affects only new connections.
    """

    daemon_threads = True
    to_cut = to_lose = cut = 0

    def __init__(self, target: int) -> None:
        super().__init__((LOOPBACK_IP, 0), _ForwardingHandler)
        self.target, self.port = target, int(self.server_address[1])
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Postgres:
    """A local server from Debian's PostgreSQL package, initialized with an example's SQL file.

    `variables` are environment variables that the SQL file reads. The server can be stopped and started again.
    """

    def __init__(self, folder: Path, sql: Path, variables: Mapping[str, str]) -> None:
        bin_folders = sorted(Path("/usr/lib/postgresql").glob("*/bin"))
        assert bin_folders, "PostgreSQL is missing: apt-get install postgresql-15"
        self._bin_folder, self._folder, self.port = bin_folders[-1], folder, free_port()
        self._user = "postgres" if os.getuid() == 0 else None  # the server refuses to run as root
        if self._user:
            shutil.chown(folder, self._user)
        self._run("initdb", f"--pgdata={folder}/data", "--username=postgres", "--auth-host=scram-sha-256", "--no-sync")
        self.start()
        connection_flags = (f"--host={folder}", f"--port={self.port}", "--username=postgres", "--dbname=postgres")
        with sql.open() as statements:
            psql_flags = ("--quiet", "--no-psqlrc", "--set=ON_ERROR_STOP=1")
            self._run("psql", *connection_flags, *psql_flags, stdin=statements, variables=variables)

    def _run(
        self, program: str, *arguments: str, stdin: Any = None, variables: Mapping[str, str] | None = None
    ) -> None:
        """Run one of PostgreSQL's programs, such as `pg_ctl`, with these extra environment variables."""
        command = [self._bin_folder / program, *arguments]
        environment = {"PATH": os.environ["PATH"], "LC_ALL": "C.UTF-8", **(variables or {})}
        subprocess.run(command, check=True, cwd=self._folder, env=environment, user=self._user, stdin=stdin)

    def start(self) -> None:
        """Start the server on its existing data directory, and wait until it accepts connections."""
        options = f"-p {self.port} -k {self._folder} -c listen_addresses={LOOPBACK_IP} -c fsync=off -c timezone=UTC"
        path_flags = (f"--pgdata={self._folder}/data", f"--log={self._folder}/log")
        self._run("pg_ctl", "start", "--wait", "--silent", *path_flags, f"--options={options}")

    def stop(self) -> None:
        """Stop the server immediately, as in a crash. Do nothing if it is not running."""
        if (self._folder / "data" / "postmaster.pid").exists():
            self._run("pg_ctl", "stop", f"--pgdata={self._folder}/data", "--mode=immediate", "--silent")


class Program:
    """One of an example's services as a local process: a Python module that serves health endpoints on PORT."""

    def __init__(self, module: str, folder: Path, settings: Mapping[str, str]) -> None:
        self._module, self.url = module, f"http://{LOOPBACK_IP}:{settings['PORT']}"
        self._log_file, self.settings = folder / f"{module}-{settings['PORT']}.log", dict(settings)
        self.start()

    def start(self) -> None:
        """Start the process without waiting for it. Poll `ready` before you use it."""
        with self._log_file.open("ab") as log:
            command = [PYTHON, "-m", self._module]
            self.process = subprocess.Popen(command, env=self.settings, stdout=log, stderr=log)

    def ready(self) -> bool:
        """Return whether /readyz responds with 200. Fail the test if the process has exited."""
        assert self.process.poll() is None, self.log()[-2000:]  # the end of the log says why it exited
        return HTTP_CLIENT.get(f"{self.url}/readyz").status_code == 200

    def log(self) -> str:
        """Return everything that the process has written to stdout and stderr."""
        return self._log_file.read_text()

    def events(self, name: str, **fields: Any) -> list[dict[str, Any]]:
        """Return the parsed log lines that have this event name and these field values."""
        complete_lines, _, _unfinished = self.log().rpartition("\n")
        lines = [json.loads(line) for line in complete_lines.splitlines()]
        return [line for line in lines if line["event"] == name and fields.items() <= line.items()]

    def metric_values(self, name: str) -> dict[str, float]:
        """Scrape one metric, and return its values by label text, such as '{status="200"}'."""
        values: dict[str, float] = {}
        for line in HTTP_CLIENT.get(f"{self.url}/metrics").text.splitlines():
            if line.startswith((f"{name} ", f"{name}{{")):
                labels, _, value = line.removeprefix(name).rpartition(" ")
                values[labels] = float(value)
        return values

    def kill(self) -> None:
        """Send SIGKILL, and wait for the process to exit."""
        self.process.kill()
        self.process.wait()

    @contextmanager
    def frozen(self) -> Iterator[None]:
        """Suspend the process during the block. Connections to it still succeed, but get no response."""
        self.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)


_address_numbers = itertools.count(os.getpid() * 4)  # process ids have 22 bits


def unique_loopback_address() -> str:
    """Return an address in 127.0.0.0/8 that no other test uses, provided that each process takes at most four."""
    number = next(_address_numbers)
    return f"127.{number >> 16 & 255}.{number >> 8 & 255}.{number & 255}"


class FaultProxy:
    """The fault proxy (HAProxy) as a local process, configured as in its image.

    Each of `routes` is one line of its ROUTES variable. Two of its ports are fixed, so it needs its own address.
    """

    def __init__(self, folder: Path, address: str, *routes: str) -> None:
        assert shutil.which("haproxy"), "HAProxy is missing: apt-get install haproxy"
        self.folder, self.address, self._fault_numbers = folder, address, itertools.count(1)
        files = COMMON / "images" / "fault-proxy"
        environment = {
            "PATH": os.environ["PATH"],
            "FAULT_PROXY_FILES": str(files),
            "FAULT_PROXY_RUN": str(folder),
            "FAULT_PROXY_ADDRESS": address,
            "ROUTES": "\n".join(routes),
        }
        with (folder / "log").open("w") as log:
            script = ["bash", files / "fault-proxy-start.sh"]
            self.process = subprocess.Popen(script, env=environment, stdout=log, stderr=log)

    def answers(self) -> bool:
        """Return whether the proxy is ready. Fail the test if it has exited."""
        assert self.process.poll() is None, (self.folder / "log").read_text()
        return HTTP_CLIENT.get(f"http://{self.address}:8404/readyz").text == "ok"

    def plan(self, route: str, plan: str, seconds: int = 60) -> str:
        """Inject a fault, such as "kind=status,arg=500", on a route for `seconds`. Return the fault's id."""
        fault_id = f"f{next(self._fault_numbers)}"
        self.set(route, f"id={fault_id},until={int(time.time()) + seconds},{plan}")
        return fault_id

    def set(self, route: str, text: str) -> None:
        """Set the raw text of a route's entry in the fault map. The text "none" ends the fault."""
        with socket.create_connection((self.address, 9999)) as control:
            control.sendall(f"set map {self.folder}/faults.map {route} {text}\n".encode())
            assert control.makefile().read().strip() == ""

    def calls(self, **fields: str) -> list[dict[str, Any]]:
        """Return the proxy's log records of the calls that have these field values."""
        lines = [json.loads(line) for line in (self.folder / "log").read_text().splitlines() if line.startswith("{")]
        return [line for line in lines if fields.items() <= line.items()]

    def kill(self) -> None:
        """Send SIGKILL, and wait for the proxy to exit."""
        self.process.kill()
        self.process.wait()
