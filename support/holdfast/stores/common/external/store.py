"""`OutsideStore`: a store outside the cluster. It has no pods, only an address at which some server responds."""

from __future__ import annotations

import contextlib
from abc import abstractmethod
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from typing import ClassVar, NoReturn

from holdfast.base.errors import AccessDenied, Skipped, Unknown
from holdfast.base.expect import expect
from holdfast.base.explanation import Complaint
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.findings.finding import Finding, Rule, Stops
from holdfast.observer.install import NAMESPACE
from holdfast.profiles.external import External
from holdfast.profiles.stores import NO_PODS
from holdfast.scenario.platform.store_abilities import ReadPlace, ReadsPlaces, RemovesTestData
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.stores.common.access import access_denied
from holdfast.stores.common.base_store import find_any_store
from holdfast.stores.common.store import Leadership, Store
from holdfast.verdicts.checkers import EXACTLY_ONCE
from holdfast.verdicts.history import Checker
from holdfast.verdicts.ledger import StoredRow

QUERY_TIMEOUT_S = 5.0  # for one query on a new connection, including DNS and TLS
_UPTIME_RESOLUTION_S = 2.0  # servers report whole seconds, and the response takes time
_SAMPLED_CONNECTIONS = 12  # a server that gets a third of all connections is missed by under 1 % of such samples

ADDRESS_NOT_PRIMARY = Rule(
    "address-not-primary",
    summary="the address of a store outside the cluster leads to a replica, or to several servers",
    fix="Point the name at the primary alone; or, if it is a reader endpoint, put the writer's into `external.host`.",
)


class NoAnswer(Unknown):
    """No server at the store's address has identified itself."""


@dataclass(frozen=True, slots=True)
class Identity:
    """The server that has responded on one new connection."""

    server: str  # must also change with a restart: for example its address and start time, or its run id
    primary: bool  # whether it takes writes
    term: str = ""  # its timeline or replication id, if it reports one
    # At least one of these two is needed to distinguish a failover from a restart.
    machine: str = field(default="", compare=False)  # stays the same in a restart, such as the server's host name
    uptime_s: float | None = field(default=None, compare=False)
    seen_at: float = field(default_factory=SYSTEM_CLOCK.now, compare=False)

    def is_restart_of(self, earlier: Identity) -> bool:
        """Return whether this primary may be the earlier one in a new process, and not a server that has taken over."""
        if not self.primary or self.server == earlier.server or self.machine != earlier.machine:
            return False
        if self.uptime_s is None:
            return bool(self.machine)
        return self.seen_at - self.uptime_s > earlier.seen_at + _UPTIME_RESOLUTION_S

    def __str__(self) -> str:
        return f"{self.server}, {'a primary' if self.primary else 'read-only'}"


class OutsideStore(Store, ReadsPlaces, RemovesTestData):
    """A store whose entry in the profile has `external`. Every method that needs a pod raises Skipped.

    A subclass implements `identify`, `risks`, `start_writers`, `read_back` and `remove_own_data`.
    """

    answers = ()
    # The steady and the highest writes per second. Each steady write opens a connection to a server that others use.
    rate: ClassVar[float] = 5.0
    max_rate: ClassVar[float] = 50.0
    _settled = "a primary at the store's address"
    _has_responded = False  # the store has responded once, so any later failure is the platform's

    @abstractmethod
    def identify(self, within: float) -> Identity:
        """Resolve the name, connect, and identify the server. Raise NoAnswer, or AccessDenied for a rejected login."""

    @abstractmethod
    def start_writers(self) -> Traffic:
        """Start writing test data to the store, and schedule its removal for the end of the scenario.

        Name the writer with the constant `DIRECT`. It must record the id of the server that confirmed each write
        (`Identity.server`) in the write's `answered_by`.
        """

    @abstractmethod
    def read_back(self, traffic: Traffic) -> Iterable[StoredRow]:
        """Read the scenario's test writes back from the store. Raise Unknown or SqlError if that fails."""

    @abstractmethod
    def remove_own_data(self) -> str:
        """Delete test data left behind by killed holdfast runs. Return what was deleted, or "" if nothing was."""

    @property
    def address(self) -> External:
        """The store's host and port from the profile."""
        assert self.entry.external is not None
        return self.entry.external

    def addresses(self) -> list[str]:
        """Resolve the store's name in the cluster. Return an empty list if that fails."""
        return self.system.observer.ask_dns(self.address.host)

    def identity(self, within: float = QUERY_TIMEOUT_S) -> Identity:
        """Connect to the store's address, and return the id and role of the server that responds.

        Raise NoAnswer if none does. If the store has never responded, raise AccessDenied instead, because a firewall
        may be blocking holdfast.
        """
        if not self._has_responded:
            identity = self._first_identity(within)
            self._has_responded = True
            return identity
        try:
            return self.identify(within)
        except AccessDenied as denial:  # a new primary may lack the account
            server_message = "; ".join(denial.explanation.observations) or denial.explanation.headline
            first_line = server_message.strip().partition("\n")[0]
            raise NoAnswer(first_line) from denial

    def _first_identity(self, within: float) -> Identity:
        """Identify the server on first contact. Raise AccessDenied if it does not respond to two attempts."""
        with contextlib.suppress(NoAnswer):  # try twice, because one lost packet does not prove a firewall
            return self.identify(within)
        try:
            return self.identify(within)
        except NoAnswer as error:
            raise self._unreachable_error(error) from error

    def identities(self) -> list[Identity]:
        """Open several new connections, and return each server that responded. Raise as `identity` does."""
        return list(dict.fromkeys(self.identity() for _ in range(_SAMPLED_CONNECTIONS)))

    def _unreachable_error(self, error: NoAnswer) -> AccessDenied:
        """Build the error for an address that has never responded, with advice on DNS or the firewall."""
        addresses = self.addresses()
        if not self.system.platform.is_kubernetes:
            observation = f"{self.address} does not respond: {error}"
            remedy = "Check `external.host` and `external.port`. If it has no TLS, set `tls: false` to do without it."
        elif addresses:
            observation = f"{self.address} ({', '.join(addresses)}) does not respond: {error}"
            remedy = (
                "If it is up, check `external.port`, and let its firewall or security group admit the pods of the "
                f"namespace {NAMESPACE}. If it has no TLS, set `tls: false` to send the password without it."
            )
        else:
            observation = f"the name {self.address.host} does not resolve in the namespace {NAMESPACE}"
            remedy = "Correct `external.host`. For a Service, write <name>.<namespace>.svc."
        return access_denied(self.name, observation, remedy, certain=False)

    def write(self) -> Traffic:
        """Start the writers. Raise Skipped unless the profile allows test data at this address."""
        if reason := self.system.profile.allow.why_no_test_data(self.address.host):
            raise Skipped(reason)
        self.identity()
        return self.start_writers()

    def read_places(self, traffic: Traffic) -> Sequence[ReadPlace]:
        """Return the store's address, as the only location from which to read the test data back."""
        return [ReadPlace(str(self.address), lambda: self.read_back(traffic))]

    @property
    def checkers(self) -> Sequence[Checker]:
        """The consistency checks to run on the data that is read back: each confirmed write is stored exactly once."""
        return EXACTLY_ONCE

    def unsettled(self, deadline: Deadline) -> list[str]:
        """Return a message if the external store is down or read-only. Return [] if the scenario does not use it."""
        if not (self.roles_affect_health or self._has_responded):
            return []
        del deadline  # a server that was given only the last milliseconds would seem to be down
        try:
            return self._routing_problems([self.identity()])
        except NoAnswer as error:
            return [f"{self.address} does not respond: {error}"]

    def problems(self, deadline: Deadline) -> list[str]:
        """Return a message if the external store is down or read-only. It has no pods to check."""
        return self.unsettled(deadline)

    def try_out(self) -> list[str]:
        """Connect to the external store, and return a problem unless its address always leads to the same primary.

        The command `holdfast profile check` calls this.
        """
        return self.check_routing()

    def check_routing(self) -> list[str]:
        """Describe the problem if the address points to a replica or to several servers, or return an empty list.

        This samples several connections, because a reader endpoint may lead to the primary now and then.
        """
        return self._routing_problems(self.identities())

    def findings(self, deadline: Deadline, only: Stops | None = None) -> list[Finding]:
        """Return the store's risky settings. If `only` names an action, return just those that make it unsafe.

        Without `only`, first check that the address leads to a single primary. If not, return only that finding,
        because the settings would be read from the wrong server.
        """
        routing_problems = [] if only else self.check_routing()
        if not routing_problems:
            return super().findings(deadline, only)
        promises = self.promises_at_risk.get(Stops.PRIMARY, ())
        return [ADDRESS_NOT_PRIMARY.found(problem, promises) for problem in routing_problems]

    def _routing_problems(self, identities: Sequence[Identity]) -> list[str]:
        """Describe the problem if these responses came from a replica or from several primaries."""
        read_only = [identity.server for identity in identities if not identity.primary]
        if read_only:
            verb = "sometimes points" if len(read_only) < len(identities) else "points"
            return [f"{self.address} {verb} to a server that is read-only: {', '.join(read_only)}"]
        primaries = dict.fromkeys(identity.server for identity in identities)
        if len(primaries) > 1:
            return [f"{self.address} alternates between several primaries: {', '.join(primaries)}"]
        return []

    def primary_name(self) -> str:
        """Return the id of the server that now responds at the store's address."""
        return self.identity().server

    def health_check_error(self, ip: str, within: float, port: int = 0) -> str:
        """Return the error if the store's address does not respond, or an empty string if it does."""
        del ip, port
        try:
            self.identity(within)
        except NoAnswer as error:
            return f"does not respond: {error}"
        return ""

    # Such a store has no pods, manifests or volumes.

    def _skip_for_lack_of_pods(self) -> NoReturn:
        """Skip the scenario, because it needs pods and an external store has none."""
        raise Skipped(NO_PODS)

    def pods(self) -> list[Pod]:
        """Return [], because an external store has no pods."""
        return []

    def ready_pods(self) -> list[Pod]:
        """Raise Skipped, because an external store has no pods."""
        self._skip_for_lack_of_pods()

    def holders(self) -> list[Pod]:
        """Raise Skipped, because an external store has no pods to read the data from."""
        self._skip_for_lack_of_pods()

    def leading_pod(self) -> Pod:
        """Raise Skipped, because the primary of an external store is not a pod."""
        self._skip_for_lack_of_pods()

    def member_to_lose(self) -> Pod:
        """Raise Skipped, because an external store has no pod that a fault could hit."""
        self._skip_for_lack_of_pods()

    def leadership(self, deadline: Deadline) -> Leadership:
        """Raise Skipped, because the members of an external store cannot be queried for their roles."""
        del deadline
        self._skip_for_lack_of_pods()

    def split_brain_evidence(self, world: World) -> Sequence[str]:
        """Raise Skipped, because the members of an external store cannot be queried one by one."""
        del world
        self._skip_for_lack_of_pods()

    def ephemeral_data_risks(self, among: Sequence[Pod] = ()) -> list[str]:
        """Raise Skipped, because an external store has no volumes to inspect."""
        del among
        self._skip_for_lack_of_pods()

    def has_primary_among(self, pods: Sequence[Pod]) -> bool:
        """Return False, because the primary of an external store is not a pod."""
        del pods
        return False

    def outage_risks(self) -> Sequence[str]:
        """Return no risks, because deleting pods cannot erase an external store's data."""
        return ()

    def space_shortages(self) -> Sequence[Complaint]:
        """Return no shortages, because an external store has no volumes to inspect."""
        return ()

    @property
    def manifest_findings(self) -> Sequence[Finding]:
        """No findings, because an external store has no Kubernetes manifests."""
        return ()

    def with_fixes(self, findings: Sequence[Finding]) -> list[Finding]:
        """Return the findings unchanged, because an external store has no manifests to derive fixes from."""
        return [*findings]


def outside_store_of(world: World, noun: str) -> OutsideStore:
    """Return the external store that a word such as "database" refers to. Raise Skipped if it runs in the cluster."""
    store = find_any_store(world.installation, noun)
    if not isinstance(store, OutsideStore):
        raise Skipped(f"this applies only to external stores, and the {noun} is not one")
    return store


def require_primary_at_address(store: Store) -> None:
    """Raise Broken unless every new connection to the store's address reaches the same primary."""
    if not isinstance(store, OutsideStore):
        raise Skipped(f"this applies only to external stores, and the {store.entry.noun} is not one")
    one_primary: ComplaintMatcher[list[str]] = without_complaints("one primary on every new connection", list)
    reason = f"The address of the {store.entry.noun} does not point to a single server that accepts writes"
    # No polling: a name that alternates between servers would sooner or later look steady.
    expect(store.check_routing(), one_primary, reason)
