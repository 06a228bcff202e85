"""The janitor: runs in the cluster and reverts the faults of dead runs. Imports nothing from holdfast.

It also stops a dead run's probes and Jobs.

It polls the intents in its namespace, and reverts one when it has expired or its run has stopped renewing its Lease. A
Lease is alive while its resourceVersion changes, and an intent's age comes from the API server's clock, so clock skew
does not matter.

Its readiness probe passes only while polling succeeds, and the guards refuse faults while it is not Ready.
"""

from __future__ import annotations

import contextlib
import json
import os
import socket
import ssl
import sys
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from email.utils import parsedate_to_datetime
from http.client import HTTPException
from pathlib import Path
from typing import Any, Protocol
from urllib.parse import urlencode

import websocket

Json = dict[str, Any]

LOOK_EVERY_S = 2.0
SILENT_S = 30.0  # without a Lease renewal until a run is dead; a live one on a busy host has taken 18
NOTICED_S = 20.0  # seconds after which Kubernetes calls a lost node not ready: its grace period of 16 s and a margin
PLATFORM_S = 60.0  # how long to keep an unreachable observer's run, or the overdue intent of an unreadable node
CALL_S = 5.0  # longest wait for the API server
OBSERVER_PORT = 8088
READY_PORT = 8089  # of the readiness probe in the manifest
FRESH_S = 60.0  # how long a successful poll counts; one that reverts may wait for several commands
COMMAND_S = 10.0  # longest wait for a command
CREDENTIALS = Path("/var/run/secrets/kubernetes.io/serviceaccount")
TROUBLE = (OSError, HTTPException, ValueError, KeyError)  # HTTPError and URLError are OSErrors


class Api(Protocol):
    """What the janitor needs of the cluster."""

    def list(self, path: str, labels: str) -> tuple[list[Json], datetime]:
        """Objects, and the API server's time."""

    def get(self, path: str) -> Json | None:
        """One object, None when it is gone."""

    def delete(self, path: str) -> None:
        """Removes an object; one that is gone is no error."""

    def patch(self, path: str, patch: Sequence[Json]) -> str:
        """Applies a JSON patch; returns the error, or ""."""

    def post(self, path: str, body: Json) -> str:
        """POSTs JSON to a path of the API server, or to a URL; returns the error, or ""."""

    def command(self, namespace: str, pod: str, container: str, command: Sequence[str]) -> str:
        """Execs a command; returns the error, or ""."""


@dataclass
class Janitor:
    """Polls intents and Leases, and remembers when each Lease last changed."""

    api: Api
    namespace: str
    now: Callable[[], float] = time.monotonic
    say: Callable[[str], None] = lambda line: print(line, flush=True)  # noqa: T201 (its log)
    _seen: dict[str, tuple[str, float]] = field(default_factory=dict)
    _stopped: set[tuple[str, str]] = field(default_factory=set)  # dead runs, and the observers that know it

    def look(self) -> None:
        """One poll: reverts what is due. Raises OSError if the API server does not answer."""
        intents, server_time = self.api.list(self._path("configmaps"), "holdfast.dev/intent=true")
        silent = self._silent_for()
        for intent in intents:
            run = intent["metadata"].get("labels", {}).get("holdfast.dev/run", "")
            left = _seconds_left(intent, server_time)
            quiet = silent.get(f"run-{run}", float("inf"))
            if quiet >= SILENT_S or left <= 0:
                why = "its run is gone" if self._dead(run, silent) else "its time is over"
                try:
                    self._revert(intent, why, left, quiet >= SILENT_S + NOTICED_S or left <= -NOTICED_S)
                except TROUBLE as error:  # the other intents must not wait for this one
                    self.say(f"{intent['metadata']['name']}: not reverted, will be tried again: {error!r}")
        runs = {intent["metadata"].get("labels", {}).get("holdfast.dev/run", "") for intent in intents}
        # After the reverting, which must not wait for an observer that does not answer.
        unreached = self._stop_probes(
            {run for run in [*runs, *(name.removeprefix("run-") for name in silent)] if self._dead(run, silent)}
        )
        for name, seconds in silent.items():
            # The Lease is the last trace of the run: keep it while an observer still has to be told.
            waits = name.removeprefix("run-") in unreached and seconds < SILENT_S + PLATFORM_S
            if seconds >= SILENT_S and name.removeprefix("run-") not in runs and not waits:
                self.api.delete(f"{self._leases()}/{name}")
                self.say(f"{name}: silent for {seconds:.0f} s and nothing left to revert, removed")

    @staticmethod
    def _dead(run: str, silent: Mapping[str, float]) -> bool:
        return silent.get(f"run-{run}", float("inf")) >= SILENT_S

    def _stop_probes(self, dead: set[str]) -> set[str]:
        """Stops the probes and Jobs of dead runs. Returns the runs for which an observer did not answer."""
        unreached: set[str] = set()
        self._stopped = {(run, pod) for run, pod in self._stopped if run in dead}
        if not dead:
            return unreached
        jobs = f"/apis/batch/v1/namespaces/{self.namespace}/jobs"
        for role in ("load", "fault"):
            for job in self.api.list(jobs, f"holdfast.dev/role={role}")[0]:
                if job["metadata"].get("labels", {}).get("holdfast.dev/run", "") in dead:
                    self._delete_job(job["metadata"]["name"])
        for pod in self.api.list(self._path("pods"), "holdfast.dev/role=observer")[0]:
            name = pod["metadata"]["name"]
            for run in sorted(dead):
                stopped = (run, pod["metadata"]["uid"])
                if stopped in self._stopped or not _is_ready(pod):
                    continue
                if problem := self._stop(pod, run):
                    unreached.add(run)
                    self.say(f"run-{run} is gone, and {name} could not be told: {problem}")
                else:
                    self._stopped.add(stopped)
                    self.say(f"run-{run} is gone: {name} makes no further attempts for it")
        return unreached

    def _delete_job(self, name: str) -> None:
        self.api.delete(f"/apis/batch/v1/namespaces/{self.namespace}/jobs/{name}?propagationPolicy=Background")

    def _silent_for(self) -> dict[str, float]:
        """Seconds since each Lease was last seen to change."""
        leases, _ = self.api.list(self._leases(), "holdfast.dev/run-lease=true")
        now, seen = self.now(), {}
        for lease in leases:
            name, version = lease["metadata"]["name"], lease["metadata"]["resourceVersion"]
            known = self._seen.get(name)
            seen[name] = known if known and known[0] == version else (version, now)
        self._seen = seen
        return {name: now - since for name, (_, since) in seen.items()}

    def _revert(self, intent: Json, why: str, left: float, noticed: bool) -> None:
        data, name = intent.get("data", {}), intent["metadata"]["name"]
        problems = []
        for remedy in json.loads(data.get("revert", "[]")):
            if remedy["by"] == "command":
                problems.append(self._command(remedy))
            elif remedy["by"] == "platform" and not self._is_over(remedy["machine"], left, noticed):
                return  # the platform has armed the end itself; the record stays until the node is back
            elif remedy["by"] == "patch":
                problems.append(self._patch(remedy))
            elif remedy["by"] == "deletion":
                problems.append(self._delete(remedy))
            elif remedy["by"] == "job":  # its pod ends the fault as it stops
                self._delete_job(remedy["name"])
                problems.append("")
        what = f"{name}: {data.get('kind')} at {data.get('target')}, {why}"
        failed = [problem for problem in problems if problem]
        if failed:
            self.say(f"{what}: not reverted, will be tried again: {'; '.join(failed)}")
            return
        self.api.delete(f"{self._path('configmaps')}/{name}")
        self.say(f"{what}: {'reverted' if problems else 'nothing to revert, intent deleted'}")

    def _command(self, remedy: Mapping[str, Any]) -> str:
        pod = self.api.get(f"/api/v1/namespaces/{remedy['namespace']}/pods/{remedy['pod']}")
        if remedy["uid"] and (pod is None or pod["metadata"]["uid"] != remedy["uid"]):
            return ""  # replaced meanwhile: what was broken in it is gone with it
        if pod is None:
            return f"{remedy['pod']} is away"  # what is to be reverted is not: its successor will be asked
        return self.api.command(remedy["namespace"], remedy["pod"], remedy["container"], remedy["command"])

    def _is_over(self, machine: str, left: float, noticed: bool) -> bool:
        """Whether the node is Ready, and enough time has passed for Kubernetes to have noticed an outage.

        A node that stays down keeps its intent, for `holdfast halt` and the next run. If nodes cannot be read, only
        time decides.
        """
        ready = self._is_ready(machine)
        return left <= -PLATFORM_S if ready is None else ready and noticed

    def _is_ready(self, machine: str) -> bool | None:
        """None when that is not known."""
        try:
            node = self.api.get(f"/api/v1/nodes/{machine}")
        except urllib.error.HTTPError:  # RBAC forbids reading nodes
            return None
        return _is_ready(node) if node else None

    def _patch(self, remedy: Mapping[str, Any]) -> str:
        found = self.api.get(remedy["path"])
        if found is None or found["metadata"]["uid"] != remedy["uid"]:
            return ""  # another object of that name: it was never changed
        return self.api.patch(remedy["path"], remedy["patch"])

    def _delete(self, remedy: Mapping[str, Any]) -> str:
        """Done only when a later poll finds none: a controller may make another before it knows of the patch."""
        path = f"/api/v1/namespaces/{remedy['namespace']}/pods"
        names = [pod["metadata"]["name"] for pod in self.api.list(path, remedy["labels"])[0]]
        for name in names:
            self.api.delete(f"{path}/{name}")
        return f"{', '.join(names)} must be gone" if names else ""

    def _stop(self, pod: Json, run: str) -> str:
        """Through the API server; where that reaches no pod port, at the pod's own address."""
        name, address = pod["metadata"]["name"], pod["status"].get("podIP", "")
        problem = self.api.post(f"{self._path('pods')}/{name}:{OBSERVER_PORT}/proxy/stop", {"of": run})
        host = f"[{address}]" if ":" in address else address
        return self.api.post(f"http://{host}:{OBSERVER_PORT}/stop", {"of": run}) if problem and address else problem

    def _path(self, plural: str) -> str:
        return f"/api/v1/namespaces/{self.namespace}/{plural}"

    def _leases(self) -> str:
        return f"/apis/coordination.k8s.io/v1/namespaces/{self.namespace}/leases"


class HttpApi:
    """The API server, with the token of the janitor's account."""

    def __init__(self, server: str, credentials: Path) -> None:
        self._server, self._credentials = server, credentials
        authority = credentials / "ca.crt"
        self._tls = ssl.create_default_context(cafile=str(authority)) if server.startswith("https") else None
        if self._tls:  # the default of Python 3.13; kubectl accepts authorities that fail it, such as older ones of EKS
            self._tls.verify_flags &= ~ssl.VERIFY_X509_STRICT

    def list(self, path: str, labels: str) -> tuple[list[Json], datetime]:
        with self._send("GET", f"{path}?{urlencode({'labelSelector': labels})}") as answer:
            return json.load(answer).get("items") or [], parsedate_to_datetime(answer.headers["Date"])

    def get(self, path: str) -> Json | None:
        try:
            with self._send("GET", path) as answer:
                found: Json = json.load(answer)
                return found
        except urllib.error.HTTPError as error:
            if error.code == 404:  # gone
                return None
            raise

    def delete(self, path: str) -> None:
        try:
            self._send("DELETE", path).close()
        except urllib.error.HTTPError as error:
            if error.code != 404:  # gone already
                raise

    def patch(self, path: str, patch: Sequence[Json]) -> str:
        try:
            self._send("PATCH", path, json.dumps(list(patch)).encode(), "application/json-patch+json").close()
        except urllib.error.HTTPError as error:
            return f"{path}: {error}"
        return ""

    def post(self, path: str, body: Json) -> str:
        try:
            self._send("POST", path, json.dumps(body).encode()).close()
        except OSError as error:  # HTTPError and URLError among them
            return f"{path}: {error}"
        return ""

    def command(self, namespace: str, pod: str, container: str, command: Sequence[str]) -> str:
        query = [("command", word) for word in command]
        query += [("container", container), ("stdout", "true"), ("stderr", "true")]
        url = f"ws{self._server.removeprefix('http')}/api/v1/namespaces/{namespace}/pods/{pod}/exec?{urlencode(query)}"
        try:
            stream = websocket.create_connection(
                url,
                timeout=COMMAND_S,
                header=[f"Authorization: Bearer {self._token()}"],
                subprotocols=["v4.channel.k8s.io"],
                sslopt={"context": self._tls} if self._tls else {},
            )
        except (OSError, websocket.WebSocketException) as error:
            return f"{pod}: {error}"
        with contextlib.closing(stream):
            return _outcome(stream, pod)

    def _send(self, method: str, path: str, body: bytes | None = None, content: str = "application/json") -> Any:
        ours = path.startswith("/")  # the token goes to the API server alone
        request = urllib.request.Request(f"{self._server}{path}" if ours else path, body, method=method)  # noqa: S310
        if ours:
            request.add_header("Authorization", f"Bearer {self._token()}")
        request.add_header("Content-Type", content)
        return urllib.request.urlopen(request, timeout=CALL_S, context=self._tls)  # noqa: S310

    def _token(self) -> str:
        return (self._credentials / "token").read_text().strip()  # read again: it is renewed every hour


def _outcome(stream: Any, pod: str) -> str:
    """The error in the exec status on channel 3, or "". Channels 1 and 2 are stdout and stderr."""
    end = time.monotonic() + COMMAND_S
    try:
        while time.monotonic() < end:  # the limit of the stream holds for each piece
            frame = stream.recv()
            raw = frame.encode() if isinstance(frame, str) else frame
            if not raw:
                return f"{pod}: the stream ended without a result"
            if raw[0] == 3:  # the channel of the result
                told = json.loads(raw[1:])
                return "" if told.get("status") == "Success" else f"{pod}: {told.get('message')}"
        return f"{pod}: the command did not end"
    except (OSError, websocket.WebSocketException, ValueError) as error:
        return f"{pod}: {error}"


def _is_ready(found: Json) -> bool:
    conditions = found.get("status", {}).get("conditions", [])
    return any(one["type"] == "Ready" and one["status"] == "True" for one in conditions)


def _seconds_left(intent: Json, server_time: datetime) -> float:
    created = datetime.fromisoformat(intent["metadata"]["creationTimestamp"])
    age = (server_time.astimezone(UTC) - created).total_seconds()
    return float(intent.get("data", {}).get("seconds", 0)) - age


class Readiness:
    """Serves the kubelet's readiness probe: whether the last poll was successful and recent."""

    def __init__(self, now: Callable[[], float] = time.monotonic) -> None:
        self._now, self._until = now, float("-inf")

    def look(self, janitor: Janitor) -> None:
        """One poll; logs a failure."""
        try:
            janitor.look()
        except TROUBLE as error:
            self._until = float("-inf")
            sys.stderr.write(f"could not look: {type(error).__name__}: {error}\n")
        else:
            self._until = self._now() + FRESH_S

    def serve(self, listening: socket.socket) -> None:
        """Answers every request with 200 or 503, until the socket is closed."""
        while listening.fileno() >= 0:
            with contextlib.suppress(OSError), listening.accept()[0] as line:
                line.settimeout(1.0)  # seconds: the kubelet sends its request at once
                line.recv(4096)  # bytes: all of it
                status = "200 OK" if self._now() < self._until else "503 Service Unavailable"
                line.sendall(f"HTTP/1.1 {status}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n".encode())


def api_server(environment: Mapping[str, str]) -> str:
    """The API server's URL, from the variables that the kubelet sets."""
    host = environment["KUBERNETES_SERVICE_HOST"]
    return f"https://{f'[{host}]' if ':' in host else host}:{environment['KUBERNETES_SERVICE_PORT']}"


def main() -> None:
    """Polls forever."""
    janitor = Janitor(HttpApi(api_server(os.environ), CREDENTIALS), (CREDENTIALS / "namespace").read_text().strip())
    readiness, address = Readiness(), os.environ["POD_IP"]
    listening = socket.create_server(
        (address, READY_PORT), family=socket.AF_INET6 if ":" in address else socket.AF_INET
    )
    threading.Thread(target=readiness.serve, args=(listening,), daemon=True).start()
    while True:
        readiness.look(janitor)
        time.sleep(LOOK_EVERY_S)


if __name__ == "__main__":
    main()
