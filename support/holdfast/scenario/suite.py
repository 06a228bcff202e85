"""The state that all scenarios of a run share: settings, profile, platform, timeouts, observer and fault session."""

from __future__ import annotations

import threading
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Protocol

from holdfast.base.cleaning import CleanUps
from holdfast.base.errors import Unknown
from holdfast.base.explanation import Complaint
from holdfast.base.limits import Limits
from holdfast.base.settings import RunSettings
from holdfast.base.waiting import Deadline
from holdfast.faults.stop import StopMonitor
from holdfast.kube import ApiError, Cluster
from holdfast.observer.observer import Observer
from holdfast.platforms.base import Platform
from holdfast.platforms.faults import FaultSession as FaultSession
from holdfast.profiles import Profile
lazy from holdfast.observer import presence


class Component(Protocol):
    """A component of the system, such as its database, which can check its own health."""

    name: str  # as the profile calls it

    def problems(self, deadline: Deadline) -> Sequence[Complaint]:
        """Return what is wrong with the component now, or an empty list if it is healthy."""

    def unsettled(self, deadline: Deadline) -> Sequence[Complaint]:
        """Return the temporary problems that must clear before a fault is injected.

        Empty if the component is stable.
        """


class Lazy[T]:
    """A value that is made on first use: many scenarios never need it.

    A failure is not retried, because a run would wait for it in each of its scenarios; only a failed API call may
    succeed the next time.
    """

    def __init__(self, make: Callable[[], T]) -> None:
        self._make = make
        self._lock = threading.Lock()
        self.cached_value: T | None = None  # None until the first use
        self._error: Exception | None = None

    def __call__(self) -> T:
        with self._lock:
            if self._error is not None:
                raise self._error
            if self.cached_value is None:
                self.cached_value = self._make_or_remember_error()
            return self.cached_value

    def _make_or_remember_error(self) -> T:
        """Create the value. Remember any failure except an API error, so that later calls raise it at once."""
        try:
            return self._make()
        except ApiError:
            raise
        except Exception as error:
            self._error = error
            raise
        except BaseException:  # Ctrl-C: the clean-ups that follow must not wait for it again
            self._error = Unknown("The run was stopped while holdfast was still setting up.")
            raise


class OncePerRun:
    """Tracks the tasks that any scenario may trigger, but that a run does only once."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._done: set[str] = set()

    def first(self, key: str) -> bool:
        """Return whether this is the first call with this key. It is thread-safe."""
        with self._lock:
            is_first = key not in self._done
            self._done.add(key)
            return is_first


@dataclass(frozen=True, slots=True)
class Suite:
    """The state of a run. It is created once, and each scenario reaches it as `world.suite`."""

    settings: RunSettings
    profile: Profile
    platform: Platform
    limits: Limits
    observer: Lazy[Observer]  # started when it is first used
    faults: Lazy[FaultSession]  # acquires the Lease when it is first used
    once: OncePerRun = field(default_factory=OncePerRun)
    # Profile entry ("" for the whole platform) -> its configuration when its first scenario began.
    initial_configs: dict[str, str] = field(default_factory=dict)
    stop: StopMonitor = field(default_factory=StopMonitor)
    leftover_notices: Sequence[str] = ()  # notices of the test data that earlier runs have left

    @property
    def cluster(self) -> Cluster:
        """The client for the Kubernetes API. Raises Skipped on any other platform."""
        return self.platform.cluster

    def check_lease(self) -> None:
        """Raise Refusal if the run must stop: it was halted, has lost its Lease, or a stop condition has tripped."""
        self.stop.raise_if_stopped()
        presence.require_not_halted()
        if self.faults.cached_value:
            self.faults.cached_value.check_lease()

    @property
    def run(self) -> str:
        """The name of this run, which is part of everything that it creates."""
        return self.settings.run


class _KeepsThings(Protocol):
    def put(self, thing: object) -> None:
        """Store an object for later steps of the scenario."""


class ScenarioScope(Protocol):
    """What an installation needs of its scenario: the run, the subject, and where clean-ups are registered."""

    suite: Suite
    subject: str
    clean_ups: CleanUps

    @property
    def things(self) -> _KeepsThings:
        """The objects that steps leave for later steps."""

    def register(self, name: str, action: Callable[[], None], *, keepable: bool = False) -> None:
        """Register `action` to run at the end of the scenario.

        Set `keepable` if it only removes test data. It is then skipped when the user asks to keep that data.
        """
