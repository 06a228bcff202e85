"""What a run has, made once and never changed: settings, profile, cluster, provider, limits, and the observer."""

from __future__ import annotations

import threading
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Generic, Protocol, TypeVar

from holdfast.base.cleaning import CleanUps
from holdfast.base.limits import Limits
from holdfast.base.settings import Settings
from holdfast.base.waiting import Deadline, Unknown
from holdfast.clusters.base import ClusterProvider
from holdfast.faults.base import FaultRunner
from holdfast.faults.stop import StopWatch
from holdfast.kube import ApiError, Cluster
from holdfast.observer.observer import Observer
from holdfast.profiles import Profile

T = TypeVar("T")


class Component(Protocol):
    """A component of the system, such as its database, which can check its own health."""

    name: str  # as the profile calls it

    def problems(self, deadline: Deadline) -> list[str]:
        """What is wrong now; empty when it is healthy."""

    def unsettled(self, deadline: Deadline) -> list[str]:
        """Which of it forbids to break anything now. What is only set wrongly does not: the promises judge that."""


class FaultSession(Protocol):
    """Where faults are injected, for as long as the run has the cluster to itself."""

    @property
    def runner(self) -> FaultRunner:
        """Injects and ends."""

    def check_lease(self) -> None:
        """Raises Refusal when this run's Lease has expired, or another actor has reverted its faults."""

    def release(self) -> None:
        """Gives the cluster free for other runs."""


class Lazy(Generic[T]):
    """A value that is made on first use: many scenarios never need it.

    A failure is not retried, because a run would wait for it in each of its scenarios; only a failed API call may
    succeed the next time.
    """

    def __init__(self, make: Callable[[], T]) -> None:
        self._make = make
        self._lock = threading.Lock()
        self.made: T | None = None  # before its first use
        self._failed: Exception | None = None

    def __call__(self) -> T:
        with self._lock:
            if self._failed is not None:
                raise self._failed
            if self.made is None:
                self.made = self._try()
            return self.made

    def _try(self) -> T:
        try:
            return self._make()
        except ApiError:
            raise
        except Exception as error:
            self._failed = error
            raise
        except BaseException:  # Ctrl-C: the clean-ups that follow must not wait for it anew
            self._failed = Unknown("The run was stopped before this was ready.")
            raise


class Once:
    """Remembers what was done, for what a run does only once although every scenario could."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._done: set[str] = set()

    def first(self, what: str) -> bool:
        """True for the first call with this key; thread-safe."""
        with self._lock:
            new = what not in self._done
            self._done.add(what)
            return new


@dataclass(frozen=True, slots=True)
class Suite:
    """The run's own."""

    settings: Settings
    profile: Profile
    cluster: Cluster
    platform: ClusterProvider
    limits: Limits
    observer: Lazy[Observer]  # installed in the cluster when it is first used
    faults: Lazy[FaultSession]  # takes the cluster for this run when it is first used
    once: Once = field(default_factory=Once)
    # Entry of the profile, or "" -> how it was set up when the first scenario about it began.
    set_up: dict[str, str] = field(default_factory=dict)
    stop: StopWatch = field(default_factory=StopWatch)
    left: Sequence[str] = ()  # notices of the test data that earlier runs have left

    def check_lease(self) -> None:
        """Raises Refusal once the Lease is lost or a stop condition has tripped: later observations prove nothing."""
        self.stop.demand()
        if self.faults.made:
            self.faults.made.check_lease()

    @property
    def run(self) -> str:
        """The name of this run, in everything that it creates."""
        return self.settings.run


class ScenarioScope(Protocol):
    """What an installation needs of its scenario: the run, the subject, and where clean-ups are registered."""

    suite: Suite
    subject: str
    clean_ups: CleanUps

    def register(self, name: str, action: Callable[[], None], *, keepable: bool | None = None) -> None: ...
