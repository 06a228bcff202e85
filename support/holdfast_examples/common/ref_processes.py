"""For the tests of all reference systems: PostgreSQL and a system's programs as real processes, lines between them."""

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
from ref_testing import COMMON, HERE, PYTHON, free_port

ANYBODY = httpx.Client(trust_env=False, timeout=30)  # making one for each request would take longer than the request


class _Way(socketserver.BaseRequestHandler):
    """One connection: passes on what comes, or ends without an answer."""

    server: Line

    def handle(self) -> None:
        with suppress(OSError), socket.create_connection((HERE, self.server.target)) as service:
            threading.Thread(target=self._pass, args=(service, self.request), daemon=True).start()
            while asked := self.request.recv(65536):
                if self.server.to_cut:
                    self.server.to_cut -= 1
                    self.server.cut += 1
                    return
                if self.server.to_lose:
                    self.server.to_lose -= 1
                    self.request.shutdown(socket.SHUT_WR)  # the answer cannot be passed on
                service.sendall(asked)

    @staticmethod
    def _pass(source: socket.socket, target: socket.socket) -> None:
        with suppress(OSError):
            while answered := source.recv(65536):
                target.sendall(answered)
            target.shutdown(socket.SHUT_RDWR)


class Line(socketserver.ThreadingTCPServer):
    """The way to a service. The next `to_cut` requests do not arrive, the next `to_lose` do, and get no answer.

    `cut` counts those that did not arrive. `target` is the service's port; new connections go where it leads then.
    """

    daemon_threads = True
    to_cut = to_lose = cut = 0

    def __init__(self, target: int) -> None:
        super().__init__((HERE, 0), _Way)
        self.target, self.port = target, int(self.server_address[1])
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Postgres:
    """Debian's PostgreSQL, filled by a system's own SQL file, under a user that may run it.

    `told` are variables that the file reads. It can be stopped and started again.
    """

    def __init__(self, folder: Path, sql: Path, told: Mapping[str, str]) -> None:
        programs = sorted(Path("/usr/lib/postgresql").glob("*/bin"))
        assert programs, "PostgreSQL is missing: apt-get install postgresql-15"
        self._programs, self._folder, self.port = programs[-1], folder, free_port()
        self._user = "postgres" if os.getuid() == 0 else None  # the server refuses to run as root
        if self._user:
            shutil.chown(folder, self._user)
        self._run("initdb", f"--pgdata={folder}/data", "--username=postgres", "--auth-host=scram-sha-256", "--no-sync")
        self.start()
        where = (f"--host={folder}", f"--port={self.port}", "--username=postgres", "--dbname=postgres")
        with sql.open() as statements:
            quiet = ("--quiet", "--no-psqlrc", "--set=ON_ERROR_STOP=1")
            self._run("psql", *where, *quiet, stdin=statements, told=told)

    def _run(self, program: str, *arguments: str, stdin: Any = None, told: Mapping[str, str] | None = None) -> None:
        command = [self._programs / program, *arguments]
        environment = {"PATH": os.environ["PATH"], "LC_ALL": "C.UTF-8", **(told or {})}
        subprocess.run(command, check=True, cwd=self._folder, env=environment, user=self._user, stdin=stdin)

    def start(self) -> None:
        """With what it had before."""
        options = f"-p {self.port} -k {self._folder} -c listen_addresses={HERE} -c fsync=off -c timezone=UTC"
        place = (f"--pgdata={self._folder}/data", f"--log={self._folder}/log")
        self._run("pg_ctl", "start", "--wait", "--silent", *place, f"--options={options}")

    def stop(self) -> None:
        """At once, as in a crash; nothing if it is stopped."""
        if (self._folder / "data" / "postmaster.pid").exists():
            self._run("pg_ctl", "stop", f"--pgdata={self._folder}/data", "--mode=immediate", "--silent")


class Program:
    """One of a system's programs: a module that serves health pages at PORT."""

    def __init__(self, module: str, folder: Path, settings: Mapping[str, str]) -> None:
        self._module, self.url = module, f"http://{HERE}:{settings['PORT']}"
        self._log, self.settings = folder / f"{module}-{settings['PORT']}.log", dict(settings)
        self.start()

    def start(self) -> None:
        """Begin; whoever needs it waits for `ready`."""
        with self._log.open("ab") as log:
            command = [PYTHON, "-m", self._module]
            self.process = subprocess.Popen(command, env=self.settings, stdout=log, stderr=log)

    def ready(self) -> bool:
        """Whether it says so; fails when it has ended instead."""
        assert self.process.poll() is None, self.log()[-2000:]  # characters that say why it has ended
        return ANYBODY.get(f"{self.url}/readyz").status_code == 200

    def log(self) -> str:
        """All that it has written."""
        return self._log.read_text()

    def events(self, name: str, **fields: Any) -> list[dict[str, Any]]:
        """Its log lines of one kind that have these fields."""
        whole, _, _unfinished = self.log().rpartition("\n")
        lines = [json.loads(line) for line in whole.splitlines()]
        return [line for line in lines if line["event"] == name and fields.items() <= line.items()]

    def figures(self, name: str) -> dict[str, float]:
        """Its figures of one name: labels as they are written -> value."""
        lines = ANYBODY.get(f"{self.url}/metrics").text.splitlines()
        found = [
            line.removeprefix(name).rpartition(" ") for line in lines if line.startswith((f"{name} ", f"{name}{{"))
        ]
        return {labels: float(value) for labels, _, value in found}

    def kill(self) -> None:
        """Without notice."""
        self.process.kill()
        self.process.wait()

    @contextmanager
    def frozen(self) -> Iterator[None]:
        """It takes connections and answers nobody."""
        self.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)


_addresses = itertools.count(os.getpid() * 4)  # process ids have 22 bits


def own_address() -> str:
    """An address that nobody else has, at most four for each process: all of 127.0.0.0/8 leads home."""
    number = next(_addresses)
    return f"127.{number >> 16 & 255}.{number >> 8 & 255}.{number & 255}"


class FaultProxy:
    """The image's HAProxy with a route for each line; two of its ports are fixed, so its address is its own."""

    def __init__(self, folder: Path, address: str, *routes: str) -> None:
        assert shutil.which("haproxy"), "HAProxy is missing: apt-get install haproxy"
        self.folder, self.address, self._ids = folder, address, itertools.count(1)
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
        """Whether it serves; fails when it has ended instead."""
        assert self.process.poll() is None, (self.folder / "log").read_text()
        return ANYBODY.get(f"http://{self.address}:8404/readyz").text == "ok"

    def plan(self, route: str, plan: str, seconds: int = 60) -> str:
        """Plan a fault that ends after `seconds`; its id."""
        name = f"f{next(self._ids)}"
        self.set(route, f"id={name},until={int(time.time()) + seconds},{plan}")
        return name

    def set(self, route: str, text: str) -> None:
        """Say word for word what is planned for a route; `none` ends it."""
        with socket.create_connection((self.address, 9999)) as control:
            control.sendall(f"set map {self.folder}/faults.map {route} {text}\n".encode())
            assert control.makefile().read().strip() == ""

    def calls(self, **fields: str) -> list[dict[str, Any]]:
        """Log lines of calls with these fields."""
        lines = [json.loads(line) for line in (self.folder / "log").read_text().splitlines() if line.startswith("{")]
        return [line for line in lines if fields.items() <= line.items()]

    def kill(self) -> None:
        """Without notice."""
        self.process.kill()
        self.process.wait()
