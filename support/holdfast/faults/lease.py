"""A run's heartbeat: a Lease that it renews. When renewal stops, the janitor reverts the run's faults."""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Callable, Collection

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, Conflict, NotFound
from holdfast.observer.install import JANITOR, NAMESPACE, USER_ANNOTATION_PREFIX

LABEL = "holdfast.dev/run-lease"
_HALTED = "holdfast.dev/halted"  # annotation by which a run is told to stop
DURATION_S = 30  # the janitor considers a run dead after this long without a renewal
RENEW_S = 4.0  # seconds between two renewals: six may fail before the run counts as dead
_MAX_REJECTIONS = 6  # consecutive rejected renewals after which the Lease has expired


class RunLease:
    """The Lease `run-<run>`, which shows that a run is alive and keeps other runs from injecting faults."""

    def __init__(
        self, cluster: Cluster, run: str, sleep: Callable[[float], None] = SYSTEM_CLOCK.sleep, *, every: float = RENEW_S
    ) -> None:
        self.run = run
        self._renew_interval_s = every
        self._error: Refusal | None = None
        self._cluster, self._sleep = cluster, sleep
        self._name = f"run-{run}"
        self._released = threading.Event()
        self._thread: threading.Thread | None = None

    def acquire(self, janitor: str, namespace: str = "") -> None:
        """Create the run's Lease and renew it in the background. Raise Refusal if another run is active.

        The Lease names the `janitor` that reverts the run's faults, and each `namespace` that they hit.
        """
        stale_leases = self.require_no_other_run()
        annotations = {JANITOR: janitor}
        if namespace:
            annotations[f"{USER_ANNOTATION_PREFIX}{namespace}"] = ""
        try:
            self._cluster.create("leases", self._lease_manifest(annotations), NAMESPACE)
        except Conflict:  # made for another profile of the same run, or by an earlier start of it
            self._renew(metadata={"annotations": annotations})
        oldest = self._oldest_live_lease(stale_leases)
        if oldest != self._name:  # two runs started at once: the older Lease stays
            self.release()
            raise _cluster_in_use_error(oldest)
        self._thread = threading.Thread(target=self._renew_until_released, name="run-lease", daemon=True)
        self._thread.start()

    def require_held(self) -> None:
        """Raise Refusal if the Lease is lost or the run was halted: its faults may then be reverted at any time.

        An unreachable API server does not count: the run's own fault may cause that, and the janitor is cut off too.
        """
        if self._error:
            raise self._error

    def refresh_and_require_held(self) -> None:
        """Read the Lease from the cluster, and raise Refusal if it is lost or the run was halted."""
        with contextlib.suppress(ApiError):
            self._detect_halt(self._cluster.get("leases", self._name, NAMESPACE))
        self.require_held()

    def release(self) -> None:
        """Stop renewing the Lease and delete it. This is idempotent."""
        self._released.set()
        if self._thread:
            self._thread.join(timeout=RENEW_S)
        with contextlib.suppress(ApiError):
            self._cluster.delete("leases", self._name, NAMESPACE)

    def require_no_other_run(self) -> set[str]:
        """Raise Refusal if another run is renewing its Lease. Otherwise return the names of the stale Leases.

        A Lease counts as renewed if it changes between two reads, because comparing timestamps would depend on two
        clocks. This changes nothing in the cluster.
        """
        before = self._other_lease_versions()
        if not before:
            return set()
        self._sleep(RENEW_S * 1.5)  # a living run renews at least once in this time
        alive = [name for name, version in self._other_lease_versions().items() if before.get(name) != version]
        if alive:
            raise _cluster_in_use_error(alive[0])
        return set(before)

    def other_lease_names(self) -> set[str]:
        """Return the names of all other runs' Leases, including those of dead runs that are not yet cleaned up."""
        return set(self._other_lease_versions())

    def _other_lease_versions(self) -> dict[str, str]:
        """Return the resourceVersion of each other run's Lease, by name."""
        try:
            leases = self._cluster.list("leases", NAMESPACE, labels=f"{LABEL}=true")
        except NotFound:
            return {}
        versions = {lease["metadata"]["name"]: lease["metadata"]["resourceVersion"] for lease in leases}
        return {name: version for name, version in versions.items() if name != self._name}

    def _oldest_live_lease(self, stale_leases: set[str]) -> str:
        """Return the name of the oldest Lease that is not stale."""
        leases = self._cluster.list("leases", NAMESPACE, labels=f"{LABEL}=true")
        by_age = sorted((lease["metadata"]["creationTimestamp"], lease["metadata"]["name"]) for lease in leases)
        return next((name for _, name in by_age if name not in stale_leases), self._name)

    def _renew_until_released(self) -> None:
        """Renew the Lease periodically, and record an error if it is deleted or renewals keep being rejected."""
        rejections = 0  # consecutive; an API server that has just started rejects all requests for a moment
        while not self._released.wait(self._renew_interval_s):
            try:
                self._renew()
                rejections = 0
            except ApiError as error:
                rejections = rejections + 1 if error.status in (401, 403) else 0
                if rejections == _MAX_REJECTIONS or error.status == 404:  # 404: the janitor has removed it
                    self._error = _lease_lost_error(error)

    def _renew(self, **extra_fields: Json) -> None:
        change = {"spec": {"renewTime": self._cluster_timestamp()}, **extra_fields}
        self._detect_halt(self._cluster.patch("leases", self._name, change, NAMESPACE))

    def _detect_halt(self, lease: Json) -> None:
        """Record an error for the run if `holdfast halt` has annotated its Lease."""
        if _HALTED in lease.get("metadata", {}).get("annotations", {}):
            message = "Inconclusive: this run was stopped with `holdfast halt`."
            self._error = Refusal(message, "Start the run again.", ExitCode.INTERRUPTED)

    def _cluster_timestamp(self) -> str:
        return self._cluster.now().isoformat(timespec="microseconds")

    def _lease_manifest(self, annotations: Json) -> Json:
        return {
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": {
                "name": self._name,
                "namespace": NAMESPACE,
                "labels": {LABEL: "true"},
                "annotations": annotations,
            },
            "spec": {
                "holderIdentity": self.run,
                "leaseDurationSeconds": DURATION_S,
                "renewTime": self._cluster_timestamp(),
            },
        }


def janitor_of(lease: Json) -> str:
    """Return the name of the janitor Deployment that is responsible for the run with this Lease."""
    return str(lease["metadata"]["annotations"][JANITOR])


def stop_runs(cluster: Cluster, only: Collection[str] | None = None) -> list[str]:
    """Ask the runs in `only`, or all runs, to stop by annotating their Leases. Return a line of output for each."""
    lines = []
    for name in sorted(RunLease(cluster, "").other_lease_names()):
        if only is not None and name.removeprefix("run-") not in only:
            continue
        try:
            cluster.patch("leases", name, {"metadata": {"annotations": {_HALTED: "true"}}}, NAMESPACE)
            lines.append(f"run {name.removeprefix('run-')} will stop, if it is still running")
        except NotFound:
            continue  # it has just ended
        except ApiError as error:
            lines.append(f"run {name.removeprefix('run-')} could not be told to stop: {error}")
    return lines


def _lease_lost_error(error: ApiError) -> Refusal:
    return Refusal(
        f"Inconclusive: this run could not renew its Lease ({error}), "
        "so the janitor considers it dead and reverts its faults.",
        "Start the run again, with credentials that stay valid until it ends.",
        ExitCode.MISSING_RIGHT,
    )


def _cluster_in_use_error(lease_name: str) -> Refusal:
    return Refusal(
        f"Another run ({lease_name.removeprefix('run-')}) is using this cluster.",
        "Wait until it finishes. If it has died, the janitor cleans up after it within 30 seconds.",
        ExitCode.CONFLICT,
    )
