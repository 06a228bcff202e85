"""Finds dead runs and expired intents."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime

from .api import TROUBLE, Api, Json, is_ready
from .reverting import PLATFORM_S, Reverter

SILENT_S = 30.0  # without a Lease renewal until a run is dead; a live one on a busy host has taken 18
NOTICED_S = 20.0  # seconds after which Kubernetes calls a lost node not ready: its grace period of 16 s and a margin
OBSERVER_PORT = 8088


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
                    self._reverter.revert(intent, why, left, quiet >= SILENT_S + NOTICED_S or left <= -NOTICED_S)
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

    @property
    def _reverter(self) -> Reverter:
        return Reverter(self.api, self.namespace, self.say)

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
                    self._reverter.delete_job(job["metadata"]["name"])
        for pod in self.api.list(self._path("pods"), "holdfast.dev/role=observer")[0]:
            name = pod["metadata"]["name"]
            for run in sorted(dead):
                stopped = (run, pod["metadata"]["uid"])
                if stopped in self._stopped or not is_ready(pod):
                    continue
                if problem := self._stop(pod, run):
                    unreached.add(run)
                    self.say(f"run-{run} is gone, and {name} could not be told: {problem}")
                else:
                    self._stopped.add(stopped)
                    self.say(f"run-{run} is gone: {name} makes no further attempts for it")
        return unreached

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


def _seconds_left(intent: Json, server_time: datetime) -> float:
    created = datetime.fromisoformat(intent["metadata"]["creationTimestamp"])
    age = (server_time.astimezone(UTC) - created).total_seconds()
    return float(intent.get("data", {}).get("seconds", 0)) - age
