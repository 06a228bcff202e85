"""Records changes on a platform that shows only its instances, such as the containers of a Compose project.

Behind a URL there are none. A change has then settled a few seconds after its command has ended.
"""

from __future__ import annotations

import threading
from collections.abc import Iterator, Mapping

from holdfast.base.waiting import SYSTEM_CLOCK, Clock
from holdfast.platforms.instances import InstanceReader, Pod, WorkloadState
from holdfast.watch.changes.differences import Change, ChangeKind
from holdfast.watch.changes.log import BlindSpot, ChangeLog, LoggedChange
from holdfast.watch.changes.recording import QUIET_S, Recorder, Settlement

_INTERVAL_S = 0.5
_SOURCE = "the containers"


class InstanceRecorder(Recorder):
    """Polls the instances of the profile's entries. `has_instances` is false if the profile has only addresses."""

    def __init__(self, reader: InstanceReader, *, has_instances: bool, clock: Clock = SYSTEM_CLOCK) -> None:
        super().__init__(ChangeLog(clock.now(), "the profile's containers" if has_instances else ""), clock)
        self._reader = reader
        self._states: Mapping[str, WorkloadState] = {}
        self._ready_before: dict[str, int] = {}
        self._changed_at = self._polled_at = clock.now()
        self._error = ""
        self._lock = threading.Lock()  # never held while the platform is queried
        self._stopped = threading.Event()

    def read_baseline(self) -> None:
        self._states = self._read()
        self._ready_before = {name: len(state.ready) for name, state in self._states.items()}

    def start(self) -> None:
        threading.Thread(target=self._keep_polling, name="changes", daemon=True).start()

    def stop(self) -> None:
        with self._lock:
            self._stopped.set()

    def settlement(self, since: float, quiet_s: float = QUIET_S) -> Settlement:
        """It has settled if every entry is ready again, and nothing has changed for `quiet_s`."""
        with self._lock:
            if self._error:
                error = f"holdfast cannot read {_SOURCE}: {self._error}"
                return Settlement(is_settled=False, pending=(error,), is_blind=True)
            pending = [
                f"{state.title}: {', '.join(map(str, state.pods)) or 'no container'}"
                for name, state in self._states.items()
                if _is_under_way(state, self._ready_before[name])
            ]
            if not pending and self._polled_at - max(since, self._changed_at) < quiet_s:
                pending.append(f"the system has not yet been unchanged for {quiet_s:g} s")
        return Settlement(not pending, tuple(pending), quiet_s=quiet_s)

    def poll(self) -> None:
        """Read the instances once, and log what has changed."""
        began = self._clock.now()
        try:
            states, error = self._read(), ""
        except Exception as exception:  # the thread must outlive any failure of the platform
            states, error = self._states, str(exception) or type(exception).__name__
        with self._lock:
            if self._stopped.is_set():
                return
            if error:
                spot = self.log.blind_spots.setdefault(_SOURCE, BlindSpot())
                spot.seconds += began - self._polled_at
                spot.error = error
            for name, state in states.items():
                for change in _changes(self._states[name], state):
                    logged = LoggedChange(began, self._reader.namespace, change, state.name)
                    self.log.add(f"Service {state.name}", logged)
                    self._changed_at = began
            self._states, self._error, self._polled_at = states, error, began

    def _keep_polling(self) -> None:
        while not self._stopped.wait(_INTERVAL_S):
            self.poll()

    def _read(self) -> Mapping[str, WorkloadState]:
        return {state.entry_name: state for state in self._reader.states()}


def _is_under_way(state: WorkloadState, ready_before: int) -> bool:
    """Return whether an entry has yet to get ready. One that was scaled is done once all its instances are ready."""
    if len(state.ready) >= ready_before and ready_before < state.wanted:  # it was short of instances before, too
        return False
    return not state.ready or len(state.ready) < len(state.pods)


def _changes(old: WorkloadState, new: WorkloadState) -> Iterator[Change]:
    before, after = ({pod.uid: pod for pod in state.pods} for state in (old, new))
    for uid, pod in {**before, **after}.items():
        for kind in _change_kinds(before.get(uid), after.get(uid)):
            yield Change(kind, f"container {pod.name}")


def _change_kinds(old: Pod | None, new: Pod | None) -> Iterator[ChangeKind]:
    if new is None:
        yield ChangeKind.CONTAINER_GONE
    elif old is None:
        yield ChangeKind.CONTAINER_CREATED
    elif new.restarts > old.restarts or (old.ready and new.ready and old.ready_since != new.ready_since):
        yield ChangeKind.CONTAINER_RESTARTED
    if new and new.ready != bool(old and old.ready):
        yield ChangeKind.CONTAINER_READY if new.ready else ChangeKind.CONTAINER_NOT_READY
