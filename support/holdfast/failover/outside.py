"""The seam for a store outside the cluster: it has no pods, only an address, and tells who answers there."""

from __future__ import annotations

import contextlib
from abc import abstractmethod
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import ClassVar, NoReturn

from holdfast.base.errors import Skipped
from holdfast.base.expect import expect
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import AccessDenied, Deadline, Unknown
from holdfast.failover.access import access_denied
from holdfast.failover.base import ReadPlace, any_store_of
from holdfast.failover.led import Leadership, LedStore
from holdfast.findings import rules
from holdfast.findings.finding import Finding, Stops
from holdfast.observer.install import NAMESPACE
from holdfast.profiles.external import External
from holdfast.profiles.stores import NO_PODS
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.verdicts.checkers import EXACTLY_ONCE
from holdfast.verdicts.history import Checker
from holdfast.verdicts.ledger import StoredRow

ASK_S = 5.0  # seconds for one question on a new connection, with a lookup and TLS
_LOOKS = 12  # new connections: a server that gets a third of all is missed by under 1 % of such samples


class NoAnswer(Unknown):
    """Nothing at the address has told who it is."""


@dataclass(frozen=True, slots=True)
class Identity:
    """Who has answered on one new connection."""

    server: str  # differs after a restart, too: its own address with its start time, or its run id
    primary: bool  # whether it takes writes
    term: str = ""  # its timeline or replication id, where it tells one

    def __str__(self) -> str:
        return f"{self.server}, {'a primary' if self.primary else 'read-only'}"


class OutsideStore(LedStore):
    """A store with `external`. A subclass has `identify`, `risks`, `start_writers`, `read_back` and `remove_own_data`.

    Whatever needs a pod raises Skipped.
    """

    answers = ()
    # Of the writers, a second: each steady write is a new connection to a server that others use.
    rate: ClassVar[float] = 5.0
    most: ClassVar[float] = 50.0
    _settled = "a primary at its address"
    _proven = False  # it has answered once: whatever fails later is the platform's doing

    @abstractmethod
    def identify(self, within: float) -> Identity:
        """Looks the name up afresh, connects and asks. Raises NoAnswer, or AccessDenied if the account is refused."""

    @abstractmethod
    def start_writers(self) -> Traffic:
        """Starts a writer named DIRECT, and registers the removal of what it writes.

        Its confirmations have `Identity.server` as `answered_by`.
        """

    @abstractmethod
    def read_back(self, traffic: Traffic) -> Iterable[StoredRow]:
        """The traffic's writes as the server at the address has them now. Raises Unknown or QuestionFailed."""

    @abstractmethod
    def remove_own_data(self) -> str: ...

    @property
    def address(self) -> External:
        assert self.entry.external is not None
        return self.entry.external

    def addresses(self) -> list[str]:
        """What its name means in the cluster now; none when it does not resolve."""
        return self.system.observer.ask_dns(self.address.host)

    def identity(self, within: float = ASK_S) -> Identity:
        """Raises NoAnswer. Until it has answered once, silence raises AccessDenied: holdfast may be kept out."""
        try:
            found = self.identify(within) if self._proven else self._first_answer(within)
        except NoAnswer as silence:
            if self._proven:
                raise
            raise self._kept_out(silence) from silence
        except AccessDenied as refused:
            if self._proven:  # a successor may lack the account
                raise NoAnswer(str(refused).partition("Seen:")[2].strip().partition("\n")[0]) from refused
            raise
        self._proven = True
        return found

    def _first_answer(self, within: float) -> Identity:
        with contextlib.suppress(NoAnswer):  # one lost packet is no firewall
            return self.identify(within)
        return self.identify(within)

    def identities(self) -> list[Identity]:
        """Everybody who answers on several new connections. Raises as `identity` does."""
        return list(dict.fromkeys(self.identity() for _ in range(_LOOKS)))

    def _kept_out(self, silence: NoAnswer) -> AccessDenied:
        if found := self.addresses():
            seen = f"{self.address} ({', '.join(found)}) does not answer: {silence}"
            remedy = (
                "If it is up, check `external.port` and `tls`, and let its firewall or security group admit "
                f"the pods of the namespace {NAMESPACE}."
            )
        else:
            seen = f"the name {self.address.host} does not resolve in the namespace {NAMESPACE}"
            remedy = "Correct `external.host`. For a Service, write <name>.<namespace>.svc."
        return access_denied(self.name, seen, remedy, certain=False)

    def write(self) -> Traffic:
        """Raises Skipped unless the profile allows test data there."""
        if why := self.system.profile.allow.why_no_test_data(self.address.host):
            raise Skipped(why)
        self.identity()
        return self.start_writers()

    def read_places(self, traffic: Traffic) -> Sequence[ReadPlace]:
        return [ReadPlace(str(self.address), lambda: self.read_back(traffic))]

    @property
    def checkers(self) -> Sequence[Checker]:
        return EXACTLY_ONCE

    def unsettled(self, deadline: Deadline) -> list[str]:
        """Its address is silent, or leads to a read-only server. It counts once the scenario deals with it."""
        if not (self.is_watched or self._proven):
            return []
        del deadline  # a server that was given only the last milliseconds would look silent
        try:
            return self._misled([self.identity()])
        except NoAnswer as silence:
            return [f"{self.address} does not answer: {silence}"]

    def problems(self, deadline: Deadline) -> list[str]:
        return self.unsettled(deadline)

    def try_out(self) -> list[str]:
        return self.astray()

    def astray(self) -> list[str]:
        """What is wrong with its address. A reader endpoint may lead to the primary now and then, so it asks often."""
        return self._misled(self.identities())

    def findings(self, deadline: Deadline, only: Stops | None = None) -> list[Finding]:
        """Behind an address that leads astray, the settings are not those of the primary."""
        astray = [] if only else self.astray()
        promise = self.at_risk.get(Stops.PRIMARY, "")
        return [rules.ADDRESS_ASTRAY.found(one, promise) for one in astray] or super().findings(deadline, only)

    def _misled(self, found: Sequence[Identity]) -> list[str]:
        if readers := [one.server for one in found if not one.primary]:
            when = " sometimes" if len(readers) < len(found) else ""
            return [f"{self.address}{when} leads to a server that is read-only: {', '.join(readers)}"]
        servers = list(dict.fromkeys(one.server for one in found))
        return [f"{self.address} leads to several primaries in turn: {', '.join(servers)}"] if servers[1:] else []

    def leading(self) -> str:
        return self.identity().server

    def silence(self, ip: str, within: float, port: int = 0) -> str:
        del ip, port
        try:
            self.identity(within)
        except NoAnswer as silence:
            return f"does not answer: {silence}"
        return ""

    # It has no pods, manifests or volumes.

    def _no_pods(self) -> NoReturn:
        raise Skipped(NO_PODS)

    def pods(self) -> list[Pod]:
        return []

    def ready_pods(self) -> list[Pod]:
        self._no_pods()

    def holders(self) -> list[Pod]:
        self._no_pods()

    def leading_pod(self) -> Pod:
        self._no_pods()

    def member_to_lose(self) -> Pod:
        self._no_pods()

    def leadership(self, deadline: Deadline) -> Leadership:
        del deadline
        self._no_pods()

    def second_leaders(self, world: World) -> Sequence[str]:
        del world
        self._no_pods()

    def not_persistent(self, among: Sequence[Pod] = ()) -> list[str]:
        del among
        self._no_pods()

    def has_primary_among(self, pods: Sequence[Pod]) -> bool:
        del pods
        return False

    def outage_risks(self) -> Sequence[str]:
        return ()

    def room(self) -> Sequence[str]:
        return ()

    @property
    def declared(self) -> Sequence[Finding]:
        return ()

    def mended(self, findings: Sequence[Finding]) -> list[Finding]:
        return [*findings]


def outside_store_of(world: World, noun: str) -> OutsideStore:
    """The store that a sentence calls by this noun. Raises Skipped when it runs in the cluster."""
    store = any_store_of(world.installation, noun)
    if not isinstance(store, OutsideStore):
        raise Skipped(f"the {noun} runs in the cluster")
    return store


def demand_primary_at_address(store: LedStore) -> None:
    """Raises Broken unless every new connection to its address reaches one primary."""
    if not isinstance(store, OutsideStore):
        raise Skipped(f"the {store.entry.noun} runs in the cluster")
    one: ComplaintMatcher[list[str]] = without_complaints("one primary on every new connection", list)
    reason = f"The address of the {store.entry.noun} does not lead to a server that takes changes"
    expect(store.astray(), one, reason)  # no polling: a name that alternates would sooner or later look steady
