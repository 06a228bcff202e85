"""The observer's agent in a container on the project's networks.

It is reached through the standard streams of `docker run`, so it needs no published port, wherever the daemon is.
When those streams close, as they also do after SIGKILL of the run, it ends, and Docker removes its container.
"""

from __future__ import annotations

import contextlib
import itertools
import json
import secrets
import subprocess
import tempfile
import threading
from collections.abc import Collection, Sequence
from concurrent.futures import Future
from pathlib import Path
from typing import Any

from holdfast.base.limits import extend_timeout
from holdfast.observer.agent import bootstrap
from holdfast.observer.agent_client import Agent
from holdfast.observer.bundle import bundle_for, requirements_of
from holdfast.observer.install import ROLE, NotInstalled
from holdfast.observer.run import ObserverError
from holdfast.platforms.compose.docker import Docker, DockerError, NoSuchObject
from holdfast.profiles import Profile
from holdfast.profiles.observer import ObserverSection

_PROGRAM = (*bootstrap.FILES, "stdio.py")
# Receives the files of _PROGRAM as the first line. A remote daemon could not mount them.
_LOADER = """
import json, os, runpy, sys
os.mkdir("/tmp/observer_agent")
for name, text in json.loads(sys.stdin.readline()).items():
    with open("/tmp/observer_agent/" + name, "w", encoding="utf-8") as file:
        file.write(text)
sys.path.insert(0, "/tmp")
runpy.run_module("observer_agent.stdio", run_name="__main__")
"""
_CONFINED = (
    *("--read-only", "--tmpfs=/tmp:mode=1777", "--cap-drop=ALL", "--security-opt=no-new-privileges"),
    "--log-driver=none",  # its responses may hold credentials
    "--cpu-shares=16384",  # it needs little CPU, but at once: a request that starts late makes a result inconclusive
    "--dns-search=.",  # the name of a stopped service must not be completed to another machine's
    *("--dns-option=timeout:1", "--dns-option=attempts:2"),
)
_ENDING_S = 15.0


def ensure_image(docker: Docker, image: str, within: float) -> None:
    """Pull the image for holdfast's own containers unless the daemon has it. Raises NotInstalled."""
    try:
        docker.get(f"images/{image}/json")
    except NoSuchObject:
        try:
            docker.run("pull", "--quiet", image, within=within)
        except DockerError as error:
            raise NotInstalled(
                f"holdfast's observer needs the image {image}, but {str(error).rstrip('.')}. "
                "Pull it, or set `observer.image` to an image with Python 3.11 or later and libpq."
            ) from error


class ContainerAgent(Agent):
    """The client for the agent in one container, which this process owns."""

    def __init__(self, docker: Docker, project: str, run: str, profiles: Collection[Profile]) -> None:
        super().__init__("the project's networks", profiles)
        self._docker, self._project, self._run = docker, project, run
        self._name = f"holdfast-observer-{run}-{secrets.token_hex(3)}"
        self._numbers = itertools.count()
        self._pending: dict[int, Future[tuple[int, bytes]]] = {}
        self._writing = threading.Lock()
        self._errors = tempfile.TemporaryFile()  # noqa: SIM115 - it lasts as long as the container
        self._has_ended = False

    def start(self, source: ObserverSection, networks: Sequence[str], on_host: Collection[str], within: float) -> None:
        """Start the container on these networks, and load the agent's code. Raises NotInstalled.

        `on_host` names the services that use the network of Docker's host.
        """
        ensure_image(self._docker, source.image, within)
        first, *others = sorted(networks or ["bridge"], key=lambda name: name == "bridge")
        labels = {ROLE: "observer", "holdfast.dev/run": self._run, "holdfast.dev/project": self._project}
        command = [
            *("docker", "run", "--rm", "--interactive", "--sig-proxy=false", "--pull=never", "--no-healthcheck"),
            *(f"--name={self._name}", f"--network={first}", f"--user={source.user or 10001}", *_CONFINED),
            *(f"--add-host={service}:host-gateway" for service in on_host),
            *(f"--label={name}={value}" for name, value in labels.items()),
            *("--entrypoint=python3", source.image, "-c", _LOADER, self._run, bundle_for(self._profiles).digest),
        ]
        pipe = subprocess.PIPE
        # In its own session, it survives Ctrl-C until the scenario's clean-up.
        self._process = subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=self._errors, start_new_session=True)
        threading.Thread(target=self._read_responses, name="observer", daemon=True).start()
        try:
            folder = Path(bootstrap.__file__).parent
            self._write({name: (folder / name).read_text(encoding="utf-8") for name in _PROGRAM})
            unusable = self.call("GET", "clock", None, within)["unusable"]
            for network in others:
                self._docker.run("network", "connect", network, self._name)
            for module, reason in unusable.items():
                if module.rpartition(".")[0] in requirements_of(self._profiles):
                    raise ObserverError(f"it cannot query the profile's stores: {reason}")
        except (ObserverError, DockerError) as error:
            self.close()
            remedy = f"Its image, {source.image}, needs Python 3.11 or later and libpq; `observer.image` sets another."
            raise NotInstalled(f"holdfast's observer did not start: {str(error).rstrip('.')}. {remedy}") from error

    def close(self) -> None:
        """End the agent without its clean-up, which is for a run that has died, and wait until it is removed."""
        assert self._process.stdin
        with contextlib.suppress(ObserverError):
            self._write({})
        with contextlib.suppress(OSError):
            self._process.stdin.close()
        try:
            self._process.wait(extend_timeout(_ENDING_S))
        except subprocess.TimeoutExpired:
            self._process.kill()
            with contextlib.suppress(DockerError):
                self._docker.run("rm", "--force", self._name)

    def _exchange(self, method: str, path: str, body: dict[str, Any] | None, within: float) -> tuple[int, bytes]:
        number = next(self._numbers)
        response = self._pending[number] = Future()
        try:
            self._write({"id": number, "request": f"{method} /{path}", "body": json.dumps(body or {})})
            if self._has_ended:
                raise self._ended_error()
            return response.result(within)
        except TimeoutError as error:
            raise ObserverError(f"the observer's container has not responded within {within:g} s") from error
        finally:
            del self._pending[number]

    def _write(self, message: dict[str, Any]) -> None:
        assert self._process.stdin
        try:
            with self._writing:
                self._process.stdin.write(json.dumps(message).encode() + b"\n")
                self._process.stdin.flush()
        except (OSError, ValueError) as error:
            raise self._ended_error() from error

    def _read_responses(self) -> None:
        assert self._process.stdout
        with self._process.stdout as stream, contextlib.suppress(ValueError):
            while head := stream.readline():
                number, status, length = map(int, head.split())
                if len(body := stream.read(length)) == length and (response := self._pending.get(number)):
                    response.set_result((status, body))
        self._has_ended = True
        for response in list(self._pending.values()):
            if not response.done():
                response.set_exception(self._ended_error())

    def _ended_error(self) -> ObserverError:
        with contextlib.suppress(subprocess.TimeoutExpired):
            self._process.wait(1)  # for its last words
        self._errors.seek(0)
        lines = [line for line in self._errors.read().decode(errors="replace").splitlines() if line.strip()]
        causes = [line for line in lines if "--help" not in line][-1:]
        return ObserverError(": ".join(["the observer's container has ended", *causes]))
