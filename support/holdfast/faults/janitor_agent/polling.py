"""The janitor's poll, which finds dead runs and expired fault records."""

from __future__ import annotations

import base64
import contextlib
import json
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from math import inf

from .api import REQUEST_ERRORS, Api, Json, is_ready
from .reverting import GIVE_UP_AFTER_S, Reverter, latest_first_key

# A run is dead after this long without a Lease renewal. A live one on a busy host has taken 18 s.
LEASE_TIMEOUT_S = 30.0
LOAD_TIMEOUT_S = 24.0  # a load Job is deleted earlier, so that its pods have stopped by then
_RECONNECT_S = 15.0  # after an outage of the API server, a live run gets this long to renew its Lease
NODE_STATUS_DELAY_S = 20.0  # until Kubernetes marks a lost node NotReady: its grace period of 16 s, plus a margin
OBSERVER_PORT = 8088
TOKEN_HEADER = "x-holdfast-token"  # noqa: S105 (as the observer reads it)
_INTENT, _RUN, _INSTANCE = "holdfast.dev/intent", "holdfast.dev/run", "holdfast.dev/instance"


@dataclass
class Janitor:
    """Reverts faults that have expired, or whose run has stopped renewing its Lease.

    Several versions may run side by side. The janitor that a run's Lease names is responsible for it. While that one is
    not Ready, the first Ready one in alphabetical order takes over.
    """

    api: Api
    namespace: str
    now: Callable[[], float] = time.monotonic
    log: Callable[[str], None] = lambda line: print(line, flush=True)  # noqa: T201 (its log)
    name: str = field(kw_only=True)  # of its Deployment
    _janitor_by_run: dict[str, str] = field(default_factory=dict)
    # By Lease name: its resourceVersion, and when that first appeared.
    _lease_versions: dict[str, tuple[str, float]] = field(default_factory=dict)
    _notified: set[tuple[str, str]] = field(default_factory=set)  # a dead run, and the uid of a notified observer
    _polled_at: float = 0.0  # when the API server last responded

    def poll(self) -> None:
        """Revert the faults that are due, and clean up after dead runs. Raise OSError if the API server is down."""
        try:
            intents, server_time = self.api.list(self._collection_path("configmaps"), _INTENT)
            lease_ages = self._read_lease_ages()
        except REQUEST_ERRORS:
            self._allow_time_to_renew()
            raise
        self._polled_at = self.now()
        for intent in sorted(intents, key=lambda record: latest_first_key(record["metadata"]["name"])):
            run = _run_of(intent)
            seconds_left = _seconds_left(intent, server_time)
            lease_age = lease_ages.get(f"run-{run}", float("inf"))
            is_due = lease_age >= LEASE_TIMEOUT_S or seconds_left <= 0
            if is_due and self._is_responsible_for(run):
                reason = "its run has died" if self._is_dead(run, lease_ages) else "it has expired"
                node_status_current = (
                    lease_age >= LEASE_TIMEOUT_S + NODE_STATUS_DELAY_S or seconds_left <= -NODE_STATUS_DELAY_S
                )
                try:
                    self._reverter.revert(intent, reason, seconds_left, node_status_current)
                except REQUEST_ERRORS as error:  # the other intents must not wait for this one
                    self.log(f"{intent['metadata']['name']}: not reverted, will be tried again: {error!r}")

        runs_with_faults = set(map(_run_of, intents))
        known_runs = {*runs_with_faults, *self._janitor_by_run}
        dead_runs = {run for run in known_runs if self._is_dead(run, lease_ages) and self._is_responsible_for(run)}
        silent_runs = {run for run in known_runs if lease_ages.get(f"run-{run}", inf) >= LOAD_TIMEOUT_S}
        self._delete_jobs("load", {run for run in silent_runs if self._is_responsible_for(run)})
        self._delete_jobs("fault", dead_runs)
        # This comes after the reverts, which must not wait for an unresponsive observer.
        unreached = self._stop_probes(dead_runs)
        for name, lease_age in lease_ages.items():
            run = name.removeprefix("run-")
            # The Lease is the last trace of the run, so keep it while an observer still has to be notified.
            awaits_observer = run in unreached and lease_age < LEASE_TIMEOUT_S + GIVE_UP_AFTER_S
            if run in dead_runs - runs_with_faults and not awaits_observer:
                self._log_leftovers(run)
                self.api.delete(f"{self._leases_path()}/{name}")
                self.log(f"{name}: not renewed for {lease_age:.0f} s and nothing left to revert, Lease deleted")

    def _allow_time_to_renew(self) -> None:
        """Keep the runs that were alive when the API server went down from counting as dead when it is back."""
        oldest = self.now() - LEASE_TIMEOUT_S + _RECONNECT_S
        for name, (version, since) in self._lease_versions.items():
            if self._polled_at - since < LEASE_TIMEOUT_S - _RECONNECT_S:
                self._lease_versions[name] = (version, max(since, oldest))

    @property
    def _reverter(self) -> Reverter:
        return Reverter(self.api, self.namespace, self.log)

    def _is_responsible_for(self, run: str) -> bool:
        """Return whether this janitor, and not another version, must clean up after the run."""
        assigned = self._janitor_by_run.get(run, "")
        if assigned == self.name:
            return True
        pods = filter(
            is_ready, self.api.list(self._collection_path("pods"), f"holdfast.dev/role=janitor,{_INSTANCE}")[0]
        )
        ready = {pod["metadata"]["labels"][_INSTANCE] for pod in pods}
        return assigned not in ready and min(ready, default=self.name) == self.name

    def _log_leftovers(self, run: str) -> None:
        """Log the test data that a dead run has left in an application, which only the team can remove."""
        for record in self.api.list(self._collection_path("configmaps"), "holdfast.dev/leftovers=true")[0]:
            for text in (record.get("data") or {}).values():
                with contextlib.suppress(*REQUEST_ERRORS, TypeError):
                    if (leftover := json.loads(text))["run"] == run:
                        self.log(f"run {run} has left {leftover['text']}")

    @staticmethod
    def _is_dead(run: str, lease_ages: Mapping[str, float]) -> bool:
        return lease_ages.get(f"run-{run}", float("inf")) >= LEASE_TIMEOUT_S

    def _delete_jobs(self, role: str, runs: set[str]) -> None:
        if not runs:
            return
        for job in self.api.list(f"/apis/batch/v1/namespaces/{self.namespace}/jobs", f"holdfast.dev/role={role}")[0]:
            if _run_of(job) in runs:
                self._reverter.delete_job(job["metadata"]["name"])

    def _stop_probes(self, dead_runs: set[str]) -> set[str]:
        """Stop the probes of dead runs. Return the runs for which an observer could not be reached."""
        unreached: set[str] = set()
        self._notified = {(run, pod) for run, pod in self._notified if run in dead_runs}
        if not dead_runs:
            return unreached
        for pod in self.api.list(self._collection_path("pods"), "holdfast.dev/role=observer")[0]:
            name = pod["metadata"]["name"]
            for run in sorted(dead_runs):
                notification = (run, pod["metadata"]["uid"])
                if notification in self._notified or not is_ready(pod):
                    continue
                if problem := self._request_probe_stop(pod, run):
                    unreached.add(run)
                    self.log(f"run-{run} has died, but its probes in {name} could not be stopped: {problem}")
                else:
                    self._notified.add(notification)
                    self.log(f"run-{run} has died: stopped its probes in {name}")
        return unreached

    def _read_lease_ages(self) -> dict[str, float]:
        """Read the runs' Leases, and return the seconds since each was last seen to change, by name.

        This also records which janitor each Lease names.
        """
        leases, _ = self.api.list(self._leases_path(), "holdfast.dev/run-lease=true")
        now = self.now()
        janitors: dict[str, str] = {}
        versions: dict[str, tuple[str, float]] = {}
        for lease in leases:
            name = lease["metadata"]["name"]
            annotations = lease["metadata"].get("annotations") or {}
            janitors[name.removeprefix("run-")] = annotations.get("holdfast.dev/janitor", "")
            version = lease["metadata"]["resourceVersion"]
            previous = self._lease_versions.get(name)
            versions[name] = previous if previous and previous[0] == version else (version, now)
        self._janitor_by_run = janitors
        self._lease_versions = versions
        return {name: now - since for name, (_, since) in versions.items()}

    def _request_probe_stop(self, pod: Json, run: str) -> str:
        """Ask an observer pod to stop a run's probes. Return an error message, or "" on success.

        The request goes through the API server's proxy, and to the pod's IP address if that fails.
        """
        name, address = pod["metadata"]["name"], pod["status"].get("podIP", "")
        try:
            headers = self._auth_headers(pod)
        except REQUEST_ERRORS as error:
            return f"the observer's token cannot be read: {error!r}"
        problem = self.api.post(
            f"{self._collection_path('pods')}/{name}:{OBSERVER_PORT}/proxy/stop", {"of": run}, **headers
        )
        host = f"[{address}]" if ":" in address else address
        if problem and address:
            return self.api.post(f"http://{host}:{OBSERVER_PORT}/stop", {"of": run}, **headers)
        return problem

    def _auth_headers(self, pod: Json) -> dict[str, str]:
        """Return the header with an observer's token, from the Secret or ConfigMap that its pod refers to."""
        variables: list[Json] = []
        for container in pod.get("spec", {}).get("containers", []):
            variables.extend(container.get("env", []))
        value_from: Json = next((entry["valueFrom"] for entry in variables if entry["name"] == "OBSERVER_TOKEN"), {})
        for kind, reference in value_from.items():
            is_secret = kind == "secretKeyRef"
            path = self._collection_path("secrets" if is_secret else "configmaps")
            source = self.api.get(f"{path}/{reference['name']}") or {}
            value = source["data"][reference["key"]]
            return {TOKEN_HEADER: base64.b64decode(value).decode() if is_secret else value}
        return {}

    def _collection_path(self, plural: str) -> str:
        return f"/api/v1/namespaces/{self.namespace}/{plural}"

    def _leases_path(self) -> str:
        return f"/apis/coordination.k8s.io/v1/namespaces/{self.namespace}/leases"


def _run_of(body: Json) -> str:
    """Return the id of the run in an object's labels, or ""."""
    return str(body["metadata"].get("labels", {}).get(_RUN, ""))


def _seconds_left(intent: Json, server_time: datetime) -> float:
    """Return the seconds until a recorded fault expires, which are negative once it has."""
    created = datetime.fromisoformat(intent["metadata"]["creationTimestamp"])
    age = (server_time.astimezone(UTC) - created).total_seconds()
    return float(intent.get("data", {}).get("seconds", 0)) - age
