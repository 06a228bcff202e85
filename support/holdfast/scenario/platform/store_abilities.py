"""The optional abilities of a store, one small protocol each. `holdfast.plugin.store` exports them.

A store has an ability when it defines the protocol's method. It may also list the protocol after its base class, so
that a type checker verifies the signature:

    class Etcd(Store, ReadsMembers, SwitchesOver): ...

Shared code asks `isinstance(store, SwitchesOver)` before it calls the method. The methods that every store needs are
in `holdfast.stores.common`. The protocols are here because the guards use some of them, and cannot import that package.
"""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Protocol, runtime_checkable

from holdfast.base.explanation import Complaint
from holdfast.faults.base import Fault
from holdfast.findings.finding import Finding
from holdfast.scenario.platform.row_queries import RowQuery, RowSummary
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.traffic import Traffic
from holdfast.verdicts.ledger import LedgerVerdict, StoredRow
from holdfast.verdicts.recovery_budget import RecoveryBudget

# Reading the writes back. Every store needs one of these two.


@runtime_checkable
class ReadsMembers(Protocol):
    """A store in which every member holds all writes."""

    @abstractmethod
    def stored(self, pod: Pod, traffic: Traffic, /) -> Iterable[StoredRow]:
        """Read the scenario's test writes from this member, in stored order. Raise Unknown if it does not respond."""


@runtime_checkable
class ReadsPlaces(Protocol):
    """A store whose writes are read from a queue, a topic or an address instead of from each member."""

    @abstractmethod
    def read_places(self, traffic: Traffic, /) -> Sequence[ReadPlace]:
        """Return a reader for each queue, topic or address that holds the test writes. Nothing is read yet.

        An empty result tells holdfast to read the writes back from each store member instead.
        """


# Reading the team's own data.


@runtime_checkable
class SummarizesRows(Protocol):
    """A store that runs the queries of the profile's `existing_data`. `holdfast.plugin.rows` exports it."""

    @abstractmethod
    def summarize_rows(self, query: RowQuery, within: float, /) -> RowSummary:
        """Run the query so that it cannot write, and return the summary of its rows. Raise RowsUnreadable."""


# Further clients, and their data.


@runtime_checkable
class WritesToMember(Protocol):
    """A store with a writer that stays connected to one member. Network partitions are skipped without it."""

    @abstractmethod
    def write_beside(self, traffic: Traffic, pod: Pod, /) -> str:
        """Add a client to the running traffic that writes directly to this pod and stays connected to it.

        Return the name under which its requests are recorded. Implement this with `start_member_writer`.
        """


@runtime_checkable
class ConsumesMessages(Protocol):
    """A queue with a consumer. Scenarios that need consumers are skipped without it."""

    @abstractmethod
    def read_beside(self, traffic: Traffic, /) -> str:
        """Start a consumer for the messages that the test traffic publishes.

        Return the name under which its reads are recorded. Implement this with `start_consumer`.
        """


@runtime_checkable
class ReportsConnectionLimits(Protocol):
    """A store whose servers limit connections. holdfast's writers then stay well below those limits."""

    @abstractmethod
    def connection_limits(self) -> Sequence[ConnectionLimit]:
        """Return the connection limits that the servers report, with their current usage."""


@runtime_checkable
class RemovesTestData(Protocol):
    """A store in which `holdfast uninstall` can remove the data of killed runs."""

    @abstractmethod
    def remove_own_data(self) -> str:
        """Remove the test data that killed runs have left. This is called only while no run is active.

        Return a description of the data, or an empty string if there was none.
        """


# Changing the primary.


@runtime_checkable
class SwitchesOver(Protocol):
    """A store whose primary can be asked to hand over. Its section sets `switchover`, too."""

    @abstractmethod
    def switchover(self, primary: Pod, candidate: str, /, *, awaited: bool) -> Fault:
        """Return a fault that requests a planned switchover from `primary` to the pod named `candidate`.

        An empty `candidate` means any replica. With `awaited`, the injection waits until the new primary has taken
        over.
        """


@runtime_checkable
class ReportsSynchronousReplicas(Protocol):
    """A store in which only the replicas that the primary waits for may take over."""

    @abstractmethod
    def synchronous(self) -> list[str]:
        """Return the pod names of the synchronous replicas, or an empty list if any replica may take over."""


@runtime_checkable
class EstimatesTakeover(Protocol):
    """A store whose settings determine how long it takes to replace an unresponsive primary."""

    @abstractmethod
    def takeover(self) -> RecoveryBudget:
        """Return how long a failover may take under the live settings, or `NOT_DERIVED` if they cannot be read."""


@runtime_checkable
class AwaitsWorstMoment(Protocol):
    """A store whose takeover time depends on when the primary freezes, such as just after it renewed a lease."""

    @abstractmethod
    def await_worst_moment(self) -> None:
        """Wait until losing the primary would cause the slowest failover, so that the result does not
        depend on luck.
        """


# Findings, in addition to the required `risks`. A risk is a Finding or a plain string.


@runtime_checkable
class ReportsPartitionRisks(Protocol):
    """A store with settings that lose confirmed writes only when the primary is cut off from its replicas."""

    @abstractmethod
    def split_risks(self) -> Sequence[Complaint]:
        """Return the settings that lose confirmed writes in a network partition.

        If there are any, such a fault needs `allow.data_loss` in the profile.
        """


@runtime_checkable
class ReportsOtherRisks(Protocol):
    """A store with settings that endanger a promise without making any fault unsafe."""

    @abstractmethod
    def other_risks(self) -> Sequence[Complaint]:
        """Return the settings that endanger a promise but make no fault unsafe. They are only reported."""


@runtime_checkable
class ReportsBlockedFailover(Protocol):
    """A store whose failover can be paused. No fault hits it during a pause."""

    @abstractmethod
    def failover_blocked(self) -> str:
        """Return the setting that prevents a takeover or a restart, or an empty string."""


@runtime_checkable
class VerifiesGuesses(Protocol):
    """A store whose servers can confirm what discovery has only guessed from the manifests.

    Without this ability, a guess that would fail a check is dropped, because `risks` has read the live settings.
    """

    @abstractmethod
    def verify_guess(self, guess: Finding, /) -> Sequence[Finding]:
        """Query the running servers to verify a risky setting that was inferred from the manifests.

        Return the confirmed findings, or none if the guess was wrong.
        """


# Explaining a broken promise. A cause is a Finding or a plain string.


@runtime_checkable
class ExplainsDowntime(Protocol):
    """A store with settings that stop all writes until a lost member is back."""

    @abstractmethod
    def why_down(self) -> Sequence[Complaint]:
        """Return the settings that block all writes while a member is down.

        They are read before the fault, and reported if the downtime is too long.
        """


@runtime_checkable
class ExplainsLostWrites(Protocol):
    """A store that can infer a cause from the pattern of lost writes."""

    @abstractmethod
    def why_lost(self, verdicts: Sequence[LedgerVerdict], /) -> Sequence[Complaint]:
        """Return the likely causes of data loss, given which writes each member lacks."""


@runtime_checkable
class DiagnosesFailover(Protocol):
    """A store that adds its failover settings to the diagnosis of a failed scenario."""

    @abstractmethod
    def failover_report(self, limit: float, /) -> tuple[Sequence[str], Sequence[Complaint]]:
        """Return two lists: the failover's settings and history, and the settings that make it exceed `limit`."""


# Preventing a fault that would fail, or from which the store would not recover. These methods only read.


@runtime_checkable
class GuardsSwitchover(Protocol):
    """A store that can find out for `holdfast profile check` whether a switchover would be accepted."""

    @abstractmethod
    def demand_switchable(self) -> None:
        """Raise Skipped if the store's current setup does not let holdfast request a planned change of primary."""


@runtime_checkable
class GuardsEviction(Protocol):
    """A store whose pods can get stuck while they shut down. An eviction or deletion cannot be reverted."""

    @abstractmethod
    def demand_evictable(self, pods: Sequence[Pod], /) -> None:
        """Raise Refusal if evicting these pods would leave them stuck in Terminating."""


@runtime_checkable
class GuardsOutage(Protocol):
    """A store that recovers from a total outage only in some installations.

    Its decision takes the place of the section's `recovers_from_outage`.
    """

    @abstractmethod
    def demand_restartable(self) -> None:
        """Raise Skipped if the store could not recover after losing all its members or its quorum.

        No `allow` setting in the profile overrides this check.
        """


@runtime_checkable
class NeedsBootstrap(Protocol):
    """A store that an operator or a person may have to bootstrap after it has lost its quorum."""

    @abstractmethod
    def why_bootstrap_is_needed(self) -> str:
        """Return why the servers cannot regain a lost quorum by themselves, or an empty string if they can."""


# The records that these methods return.


@dataclass(frozen=True, slots=True)
class ReadPlace:
    """A place that must have every confirmed write, such as a member or a queue. `read` lists the writes in order."""

    name: str
    read: Callable[[], Iterable[StoredRow]]
    drains: bool = False  # reading removes the writes, so the place is read only once, after all others

    @classmethod
    def of_partitions(
        cls, name: str, partitions: Mapping[str, Callable[[], Iterable[StoredRow]]], *, drains: bool = False
    ) -> ReadPlace:
        """Combine the read functions of several partitions into one source. Each partition keeps its own order."""

        def read_all() -> list[StoredRow]:
            rows: list[StoredRow] = []
            for partition, read in partitions.items():
                rows.extend(replace(row, partition=partition) for row in read())
            return rows

        return cls(name, read_all, drains)


@dataclass(frozen=True, slots=True)
class ConnectionLimit:
    """One limit of one server. `used` leaves out the connection over which it was read."""

    server: str
    setting: str
    limit: int
    used: int
    reserved: int = 0

    @property
    def free(self) -> int:
        """The number of further connections that an ordinary client can open."""
        return max(0, self.limit - self.reserved - self.used)

    def __str__(self) -> str:
        reserved = f" and {self.reserved} reserved" if self.reserved else ""
        return f"{self.setting} of {self.server} is {self.limit}, with {self.used} in use{reserved}"
