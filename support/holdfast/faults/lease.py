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
from holdfast.observer.install import JANITOR, NAMESPACE, OLD_JANITOR, USER

LABEL = "holdfast.dev/run-lease"
_HALTED = "holdfast.dev/halted"  # annotation by which a run is told to stop
DURATION_S = 30  # seconds without renewal after which a run counts as dead, as the janitor knows it
RENEW_S = 4.0  # seconds between two renewals: six may fail before the run counts as dead
_REFUSED = 6  # consecutive rejected renewals after which the Lease has expired


class RunLease:
    """The Lease `run-<run>`. One run at a time: `acquire` refuses while another run renews its own."""

    def __init__(
        self, cluster: Cluster, run: str, sleep: Callable[[float], None] = SYSTEM_CLOCK.sleep, *, every: float = RENEW_S
    ) -> None:
        self.run = run
        self._every = every
        self._lost: Refusal | None = None
        self._cluster, self._sleep = cluster, sleep
        self._name = f"run-{run}"
        self._ended = threading.Event()
        self._thread: threading.Thread | None = None

    def acquire(self, janitor: str = OLD_JANITOR, namespace: str = "") -> None:
        """Takes the cluster for this run and keeps renewing. Raises Refusal IN_THE_WAY when another run lives.

        The Lease names the `janitor` that reverts the run's faults, and each `namespace` that they hit.
        """
        silent = self.refuse_beside_another()
        notes = {JANITOR: janitor} | ({f"{USER}{namespace}": ""} if namespace else {})
        try:
            self._cluster.create("leases", self._body(notes), NAMESPACE)
        except Conflict:  # made for another profile of the same run, or by an earlier start of it
            self._renew(metadata={"annotations": notes})
        first = self._first(silent)
        if first != self._name:  # two runs started at once: the older Lease stays
            self.release()
            raise _taken(first)
        self._thread = threading.Thread(target=self._keep, name="run-lease", daemon=True)
        self._thread.start()

    def demand(self) -> None:
        """Raises Refusal if the Lease is lost or the run was halted: its faults may then be reverted at any time.

        An unreachable API server does not count: the run's own fault may cause that, and the janitor is cut off too.
        """
        if self._lost:
            raise self._lost

    def demand_now(self) -> None:
        """As `demand`, but reads the Lease first."""
        with contextlib.suppress(ApiError):
            self._read(self._cluster.get("leases", self._name, NAMESPACE))
        self.demand()

    def release(self) -> None:
        """Deletes the Lease. Idempotent."""
        self._ended.set()
        if self._thread:
            self._thread.join(timeout=RENEW_S)
        with contextlib.suppress(ApiError):
            self._cluster.delete("leases", self._name, NAMESPACE)

    def refuse_beside_another(self) -> set[str]:
        """Raises Refusal if another run renews its Lease; returns the names of stale Leases. Read-only.

        A Lease is alive when it changes while we look; comparing its time with ours would trust two clocks.
        """
        before = self._others()
        if not before:
            return set()
        self._sleep(RENEW_S * 1.5)  # a living run renews at least once in this time
        alive = [name for name, version in self._others().items() if before.get(name) != version]
        if alive:
            raise _taken(alive[0])
        return set(before)

    def leases(self) -> set[str]:
        """Names of the Leases of all other runs, alive or not yet reverted."""
        return set(self._others())

    def _others(self) -> dict[str, str]:
        try:
            leases = self._cluster.list("leases", NAMESPACE, labels=f"{LABEL}=true")
        except NotFound:
            return {}
        names = {lease["metadata"]["name"]: lease["metadata"]["resourceVersion"] for lease in leases}
        return {name: version for name, version in names.items() if name != self._name}

    def _first(self, silent: set[str]) -> str:
        leases = self._cluster.list("leases", NAMESPACE, labels=f"{LABEL}=true")
        ages = sorted((lease["metadata"]["creationTimestamp"], lease["metadata"]["name"]) for lease in leases)
        return next((name for _, name in ages if name not in silent), self._name)

    def _keep(self) -> None:
        refused = 0  # consecutive; an API server that has just started rejects all requests for a moment
        while not self._ended.wait(self._every):
            try:
                self._renew()
                refused = 0
            except ApiError as error:
                refused = refused + 1 if error.status in (401, 403) else 0
                if refused == _REFUSED or error.status == 404:  # 404: the janitor has removed it
                    self._lost = _lost(error)

    def _renew(self, **more: Json) -> None:
        change = {"spec": {"renewTime": self._now()}, **more}
        self._read(self._cluster.patch("leases", self._name, change, NAMESPACE))

    def _read(self, lease: Json) -> None:
        if _HALTED in lease.get("metadata", {}).get("annotations", {}):
            sentence = "Not judged: this run was stopped with `holdfast halt`."
            self._lost = Refusal(sentence, "Start it again.", ExitCode.INTERRUPTED)

    def _now(self) -> str:
        return self._cluster.now().isoformat(timespec="microseconds")

    def _body(self, notes: Json) -> Json:
        return {
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": {"name": self._name, "namespace": NAMESPACE, "labels": {LABEL: "true"}, "annotations": notes},
            "spec": {"holderIdentity": self.run, "leaseDurationSeconds": DURATION_S, "renewTime": self._now()},
        }


def janitor_of(lease: Json) -> str:
    """The Deployment that reverts the faults of a Lease's run."""
    return str((lease["metadata"].get("annotations") or {}).get(JANITOR, OLD_JANITOR))


def stop_runs(cluster: Cluster, only: Collection[str] | None = None) -> list[str]:
    """Annotates the Leases of these runs, or of all, so that they stop within seconds; returns a line for each."""
    told = []
    for name in sorted(RunLease(cluster, "").leases()):
        if only is not None and name.removeprefix("run-") not in only:
            continue
        try:
            cluster.patch("leases", name, {"metadata": {"annotations": {_HALTED: "true"}}}, NAMESPACE)
            told.append(f"run {name.removeprefix('run-')} stops, if it still lives")
        except NotFound:
            continue  # it has just ended
        except ApiError as error:
            told.append(f"run {name.removeprefix('run-')} could not be told to stop: {error}")
    return told


def _lost(error: ApiError) -> Refusal:
    return Refusal(
        f"Not judged: the cluster takes this run for dead and ends its faults: its Lease was not renewed ({error}).",
        "Start it again, with credentials that last until its end.",
        ExitCode.MISSING_RIGHT,
    )


def _taken(name: str) -> Refusal:
    return Refusal(
        f"Another run ({name.removeprefix('run-')}) is using this cluster.",
        "Wait for its end; the traces of a run that has died are removed within half a minute.",
        ExitCode.IN_THE_WAY,
    )
