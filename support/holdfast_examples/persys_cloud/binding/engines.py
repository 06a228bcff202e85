"""The container engines of the servers, asked past the platform: Docker's API, from inside their own containers."""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, Protocol
from urllib.parse import urlencode

from holdfast import Installation, Pod, Unknown
from holdfast_examples.persys_cloud.binding.settings import AGENT, Own

_LABEL = "workloadId"
_ASK_S = 20.0  # seconds for one answer: an engine that starts many containers lets a list wait
_STOP_S = 1  # between the request to end and the end
# Raising a limit, or protecting a process from the lack of memory, needs a capability that the engine may lack.
_MODEST = {"Ulimits": [{"Name": name, "Soft": 1024, "Hard": 1024} for name in ("nofile", "nproc")], "OomScoreAdj": 1000}
_DONE = (200, 201, 204, 304)  # the last: it is so already
# Podman cleans up after a container has stopped, and answers 500 if the platform has started it again by then.
_STARTED_AGAIN = "is running or paused, refusing to clean up"
_ENGINE = "http://engine/v1.41"
# Scenarios look at every engine several times a second; each look as a command of its own would fill a processor.
_READER = r"""while read -r url; do curl -s --unix-socket "$1" -w ' %{http_code}' "$url"; printf '\0'; done"""
_READER_S, _READ_S = "300", 5.0  # seconds after which it ends, also when the suite has died; for one of its answers
_READERS: dict[str, _Reader] = {}  # of this process, by the identity of the pod


class _Reader(Protocol):
    """A command that keeps running in a container, as `cluster.dialogue` returns it."""

    def ask(self, line: str, within: float, /) -> str | None: ...

    def close(self) -> None: ...


@dataclass(frozen=True, slots=True)
class Container:
    """One container of one server; `workload` is empty where it is not the platform's."""

    server: str
    id: str
    name: str
    workload: str
    running: bool
    exit_code: int | None = None
    ports: frozenset[int] = frozenset()  # of its server, which lead to it


@dataclass(frozen=True, slots=True)
class Event:
    """What an engine has done: `start` or `die`, at a moment of the wall clock."""

    workload: str
    container: str
    action: str
    at: float


class Engines:
    """Every call raises Unknown or ApiError when an engine does not answer."""

    def __init__(self, system: Installation, own: Own) -> None:
        self._system, self._own = system, own

    def servers(self) -> list[str]:
        """The names of all that stay, which are those of their agents' pods."""
        return [pod.name for pod in self._pods()]

    def containers(self, beginning: str = "") -> list[Container]:
        """All whose names begin so, running or not, on every server."""
        query = urlencode({"all": "true", "filters": json.dumps({"name": [beginning]} if beginning else {})})
        return [
            _container(server, told)
            for server, text in self._of_all(f"/containers/json?{query}").items()
            for told in json.loads(text)
        ]

    def events(self, since: float) -> list[Event]:
        """Starts and ends of containers on every server, in their order. An engine forgets them when it restarts."""
        query = urlencode({"stream": "false", "since": int(since), "filters": json.dumps({"type": ["container"]})})
        lines = [line for text in self._of_all(f"/events?{query}").values() for line in text.splitlines()]
        found = [
            Event(one["Actor"]["Attributes"].get(_LABEL, ""), one["Actor"]["ID"], one["Action"], one["timeNano"] / 1e9)
            for one in map(json.loads, lines)
            if one["Action"] in ("start", "die")
        ]
        return sorted(found, key=lambda one: one.at)

    def inspect(self, one: Container) -> Any:
        """All that the engine knows of it."""
        return json.loads(self._ask(one.server, "GET", f"/containers/{one.id}/json"))

    def volumes(self, beginning: str) -> list[tuple[str, str]]:
        """Server and name of all whose names begin so."""
        listed = {server: json.loads(text)["Volumes"] for server, text in self._of_all("/volumes").items()}
        return [
            (server, one["Name"])
            for server in listed
            for one in listed[server] or ()
            if one["Name"].startswith(beginning)
        ]

    def stop(self, one: Container) -> None:
        """As somebody would who works on the server."""
        self._stop(one, _STOP_S)

    def kill(self, one: Container) -> None:
        """Without notice. Not by `kill`: that waits to see it ended, and for ever if the repair was quicker."""
        self._stop(one, 0)

    def _stop(self, one: Container, grace: int) -> None:
        try:
            self._ask(one.server, "POST", f"/containers/{one.id}/stop?t={grace}")
        except Unknown as error:
            if _STARTED_AGAIN not in str(error):
                raise

    def delete(self, one: Container) -> None:
        """Whether it runs or not; its volumes stay."""
        self._ask(one.server, "DELETE", f"/containers/{one.id}?force=true", also=404)

    def delete_volume(self, server: str, name: str) -> None:
        """One that nothing uses."""
        self._ask(server, "DELETE", f"/volumes/{name}", also=404)

    def run_foreign(self, server: str, name: str) -> None:
        """A web server of somebody else: it has none of the platform's labels."""
        self._ask(
            server, "POST", f"/containers/create?name={name}", {"Image": self._own.web_image, "HostConfig": _MODEST}
        )
        self._ask(server, "POST", f"/containers/{name}/start")

    def stored_kilobytes(self) -> dict[str, int]:
        """What the engine of each server has on its disk."""
        command = ["du", "-skx", self._own.engine_storage]
        return {server: int(self._run(server, command, check=False).split()[0]) for server in self.servers()}

    def _pods(self) -> list[Pod]:
        return sorted((pod for pod in self._system.parts.pods(AGENT) if not pod.leaving), key=lambda pod: pod.name)

    def _of_all(self, target: str) -> dict[str, str]:
        """Server -> what its engine shows there."""
        return {pod.name: self._read(pod, target) for pod in self._pods()}

    def _read(self, pod: Pod, target: str) -> str:
        """Whatever goes wrong with the reader, a command of its own tells the truth about the engine."""
        if pod.uid not in _READERS:
            command = ["timeout", _READER_S, "sh", "-c", _READER, "sh", self._own.engine_socket]
            _READERS[pod.uid] = self._system.cluster.dialogue(
                self._system.namespace, pod.name, command, self._own.engine
            )
        told = _READERS[pod.uid].ask(_ENGINE + target, _READ_S)
        if told and told.endswith(" 200"):
            return told.removesuffix(" 200")
        _READERS.pop(pod.uid).close()
        return self._ask(pod.name, "GET", target)

    def _ask(self, server: str, method: str, target: str, body: Any = None, also: int = 0) -> str:
        sent = ["--header", "content-type: application/json", "--data", json.dumps(body)] if body else []
        command = ["curl", "--silent", "--show-error", "--unix-socket", self._own.engine_socket, "--request", method]
        told = self._run(server, [*command, *sent, "--write-out", "%{http_code}", _ENGINE + target])
        text, status = told[:-3], int(told[-3:])  # a status has three digits
        if status not in (*_DONE, also):
            raise Unknown(
                f"the engine of {server} answers {status} to {method} {target.partition('?')[0]}: {text.strip()}"
            )
        return text

    def _run(self, server: str, command: Sequence[str], *, check: bool = True) -> str:
        system = self._system
        ran = system.cluster.exec(system.namespace, server, command, container=self._own.engine, within=_ASK_S)
        if not ran.stdout or (check and ran.code):
            raise Unknown(f"the engine of {server} does not answer: {ran.stderr.strip()}")
        return ran.stdout


def _container(server: str, told: Any) -> Container:
    ended = re.match(r"Exited \((-?\d+)\)", told["Status"])
    name, workload = told["Names"][0].lstrip("/"), (told["Labels"] or {}).get(_LABEL, "")
    code, ports = int(ended[1]) if ended else None, frozenset(one.get("PublicPort") for one in told.get("Ports") or ())
    return Container(server, told["Id"], name, workload, told["State"] == "running", code, ports)
