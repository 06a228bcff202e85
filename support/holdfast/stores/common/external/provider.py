"""The failover of a store outside the cluster, which its provider carries out on the owner's command.

`fail_over` is the entry point. `ProviderFailoverFault` is the fault: it runs the command, and proves the effect
by which server responds at the store's address. `ProviderFailover` is the incident that later steps judge.
"""

from __future__ import annotations

import contextlib
import hashlib
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from holdfast.base.errors import Broken, ExitCode, Refusal, Skipped, Unknown, explanation_of, unsafe_target
from holdfast.base.expect import expect
from holdfast.base.explanation import Advice, Detail, Explanation, Suggestion
from holdfast.base.locks import exclusive_lock
from holdfast.base.paths import cache_dir, workspace_dir
from holdfast.base.waiting import SYSTEM_CLOCK, Clock, Deadline
from holdfast.facts.attach import attach_text
from holdfast.facts.caveats import attach_caveat
from holdfast.faults import effects
from holdfast.faults.base import NothingToRevert
from holdfast.faults.means import Means
from holdfast.faults.proof import FaultFailed
from holdfast.faults.spec import BaseFault, FaultSpec
from holdfast.kube import Cluster
from holdfast.scenario.incident import Incident
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.injection.injector import warm_up
from holdfast.scenario.inspections.comparison import has_no_differences
from holdfast.scenario.judging.judgement import ReportRow
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.traffic import DIRECT
from holdfast.scenario.world import World
from holdfast.stores.common import ledger
from holdfast.stores.common.external.command import FailoverCommand, program_name
from holdfast.stores.common.external.opt_in import UNSTOPPABLE, why_store_cannot_fail_over
from holdfast.stores.common.external.store import Identity, NoAnswer, OutsideStore, outside_store_of
from holdfast.stores.common.failover import require_write_downtime_within
from holdfast.stores.common.health_checks import reject_data_loss_risk
from holdfast.verdicts.downtime import Moment
from holdfast.verdicts.ledger import LedgerVerdict, format_write_id
from holdfast.verdicts.verdict import Measurement

_HIGH_RATE_S = 30.0  # then the writers slow down: a provider may take minutes to begin, and every write is read back
_MISSING = "are missing after the failover (replication is asynchronous)"
_POLL_INTERVAL_S = 0.4
# This many polls in a row must agree, because a name that alternates between servers proves nothing.
_POLLS_BEFORE = 10
_POLLS_AFTER = 5
_OUTPUT_TAIL_CHARS = 600  # shown in a message; the attachment has more

PollResult = Identity | str  # the result of one poll: the server that responded, or the error if none did


def fail_over(world: World, noun: str) -> ProviderFailover:
    """Run the profile's `fail_over` command under traffic. Raise FaultFailed unless a failover is observed."""
    store = require_failover_allowed(world, noun)
    traffic = world.traffic
    lock_host(world, store.address.host)
    store.identity()  # raises AccessDenied if access is blocked
    reject_data_loss_risk(world, store)
    warm_up(world)

    def before_each_poll(elapsed: float) -> None:
        world.suite.check_lease()
        if elapsed > _HIGH_RATE_S:
            traffic.lower_rate()

    fault = ProviderFailoverFault(
        namespace=store.system.namespace,
        host=store.address.host,
        argv=store.entry.fail_over,
        folder=workspace_dir(),
        poll=lambda: poll_address(store),
        back_within=store.entry.back_within_s,
        begins_within=world.suite.limits.fault_effect,
        before_poll=before_each_poll,
        restart_is_failover=store.address.restart_is_failover,
    )
    return ProviderFailover(world, traffic, None, store, fault, missing=_MISSING).inject(fault)


def declare_provider_failover(system: Installation, name: str) -> Hit:
    """Return a description of the fault "the provider fails over the store `name`", without triggering it.

    The safety checks and `holdfast profile check` use it to see in advance what a step would do.
    """
    return Hit(PROVIDER, Whom.OTHER, name, target=f"the primary at {system.profile.stores[name].name}")


def require_failover_allowed(world: World, noun: str) -> OutsideStore:
    """Return the external store that `noun` refers to. Raise Skipped unless the profile allows its failover."""
    store = outside_store_of(world, noun)
    if reason := why_store_cannot_fail_over(world.installation.profile, store.entry):
        raise Skipped(reason)
    return store


def lock_host(world: World, host: str) -> None:
    """Take a file lock that keeps other runs from failing this host over until the scenario ends.

    A cluster admits one run at a time. This lock is for runs on one machine against several clusters.
    """
    if world.find_incident(ProviderFailover) and ProviderFailover.of(world).provider_fault.host == host:
        return  # this scenario has the lock already

    def refuse(holder: str) -> None:
        raise Refusal(f"{host} is being failed over by {holder}.", "Wait until it has finished.", ExitCode.CONFLICT)

    digest = hashlib.sha256(host.rstrip(".").encode()).hexdigest()[:16]
    lock = contextlib.ExitStack()
    lock.enter_context(exclusive_lock(cache_dir() / f"fail-over-{digest}.lock", f"the run {world.suite.run}", refuse))
    world.clean_ups.add(f"release the failover lock for {host}", lock.close)


def poll_address(store: OutsideStore) -> PollResult:
    """Return the identity of the server at the store's address, or the error message if none responds.

    The replication id is left out, because Redis also renews it when its first replica attaches.
    """
    try:
        return replace(store.identity(), term="")
    except NoAnswer as error:
        return explanation_of(error).headline


def describe_poll(result: PollResult) -> str:
    """Describe which server responded at the store's address and in which role, or why none did."""
    if isinstance(result, str):
        return f"no response ({result})"
    role = "the primary" if result.primary else "a replica"
    return f"{role} ({result.server})"


# The fault.


@dataclass(slots=True)
class ProviderFailoverFault(BaseFault, NothingToRevert):
    """Runs the profile's `fail_over`.

    `inject` waits for both the end of the command and its effect, because a cloud's command may return much earlier.
    """

    spec = FaultSpec(
        kind="provider-failover",
        mechanism="the profile's command (fail_over)",
        effects=effects.MAY_CRASH_CONTAINER,
        permissions=(),
    )

    namespace: str
    host: str
    argv: Sequence[str] = field(repr=False)  # the command, which may contain secrets
    folder: Path  # the command's working directory
    poll: Callable[[], PollResult]  # polls the address on a new connection
    back_within: float  # the promised downtime in seconds
    begins_within: float  # the seconds that the provider may take in addition
    before_poll: Callable[[float], None] = lambda _: None  # gets the elapsed seconds before each poll; may raise
    clock: Clock = SYSTEM_CLOCK
    restart_is_failover: bool = False
    why: str = field(default="either server may be the primary, so a failover is not reverted", init=False)
    unstoppable: str = field(default=UNSTOPPABLE, init=False)
    effect: _FailoverEvidence = field(init=False)  # set by `precheck`

    @property
    def target(self) -> str:
        """The host name of the external store that is failed over."""
        return self.host

    def precheck(self, cluster: Cluster) -> str:
        """Raise Refusal unless repeated connections all reach the same primary. Return a description of it."""
        del cluster
        first = self.poll()
        if isinstance(first, str):
            raise self._unstable_primary_error(first)
        for _ in range(_POLLS_BEFORE - 1):
            self.clock.sleep(_POLL_INTERVAL_S)
            latest = self.poll()
            if describe_poll(latest) != describe_poll(first):
                raise self._unstable_primary_error(first, latest)
        if not first.primary:
            raise self._unstable_primary_error(first)
        self.effect = _FailoverEvidence(first, self.back_within, self.clock.now())
        return f"{self.host} points to {describe_poll(first)}"

    def _unstable_primary_error(self, *polls: PollResult) -> Refusal:
        """Build the error for an address that does not consistently point to one primary."""
        sequence = ", then ".join(describe_poll(poll) for poll in polls)
        return unsafe_target(
            f"{self.host} does not consistently point to one primary, so it was not failed over: {sequence}.",
            "Set `external` to the writer endpoint, and wait until any earlier failover has finished.",
        )

    def inject(self, cluster: Cluster) -> None:
        """Run the profile's failover command. Raise FaultFailed if it fails, or if no failover is observed in time."""
        del cluster
        command = FailoverCommand(self.argv, self.folder)
        try:
            waited = self._poll_for_failover(command)
            exit_code = command.exit_code
        finally:
            command.end()
            output = command.output()
            attach_text("Output of fail_over", output or "(none)")
        if exit_code or not self.effect.proof:
            raise FaultFailed(self._explain_failure(exit_code, waited, output))
        self._reject_restart()
        if exit_code is None:
            attach_caveat(
                f"{self.host} has failed over, "
                f"but {self._command_title} was still running after {waited:.0f} s and was killed."
            )

    def _reject_restart(self) -> None:
        """Raise FaultFailed if the same server is the primary again, so that no standby was tested."""
        before, after = self.effect.before, self.effect.streak[-1]
        if self.restart_is_failover or isinstance(after, str) or not after.is_restart_of(before):
            return
        raise FaultFailed(
            Explanation(
                f"{self._command_title} has only restarted {self.host}, so the failover could not be tested",
                observations=[f"before: {describe_poll(before)}; after: {describe_poll(after)}"],
                remedies=[
                    "Make the command request a failover. If the provider's standby takes over the primary's disk and "
                    "address, as on Cloud SQL, set `external.restart_is_failover: true`."
                ],
            )
        )

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Return a sentence that says which server responded at the store's address before and after the failover."""
        del cluster, within
        return f"{self.host} changed from {describe_poll(self.effect.before)} to {self.effect.proof}"

    def _poll_for_failover(self, command: FailoverCommand) -> float:
        """Poll the store's address while the failover command runs, and return the elapsed seconds.

        Stop when the command fails, when it has succeeded and a failover was observed, or on a timeout.
        """
        start = self.clock.now()
        usual = Deadline(self.begins_within + self.back_within, self.clock)
        extended = Deadline(self.begins_within + 2 * self.back_within + _POLLS_AFTER * _POLL_INTERVAL_S, self.clock)
        while True:
            self.before_poll(self.clock.now() - start)
            exit_code = command.exit_code
            poll_began = self.clock.now()
            self.effect.add(self.poll(), poll_began, self.clock.now())
            succeeded = exit_code == 0 and self.effect.proof
            deadline = extended if self.effect.under_way else usual
            if exit_code or succeeded or deadline.over:
                return self.clock.now() - start
            self.clock.sleep(_POLL_INTERVAL_S)

    @property
    def _command_title(self) -> str:
        """The command's name for messages, without its arguments."""
        return f"the command `fail_over` ({program_name(self.argv)})"

    def _explain_failure(self, exit_code: int | None, waited: float, output: str) -> Explanation:
        """Explain that the failover command hung, failed or had no effect, and what to do about it."""
        if exit_code is None:
            outcome = f"hung and was killed after {waited:.0f} s"
            remedy = "The command cannot prompt for input: add its non-interactive option."
        elif exit_code == 0:
            outcome = f"changed nothing in {waited:.0f} s"
            remedy = (
                "Check that the command targets this store. If the provider is slow to begin, raise HOLDFAST_PATIENCE."
            )
        else:
            outcome = f"failed with exit code {exit_code}" if exit_code > 0 else f"failed with signal {-exit_code}"
            remedy = "Make it work in a terminal without input, as the user who runs holdfast."
        latest = self.effect.streak[-1]
        still_or_now = "still" if latest == self.effect.before else "now"
        output_tail = " | ".join(output[-_OUTPUT_TAIL_CHARS:].splitlines())
        return Explanation(
            f"{self._command_title} {outcome}, so the failover could not be tested",
            context=[Detail("Output", output_tail or "(none)")],
            observations=[f"the result of connecting to {self.host} is {still_or_now}: {describe_poll(latest)}"],
            remedies=[f"{remedy} If the provider has accepted the request, the failover may still happen."],
        )


@dataclass(slots=True)
class _FailoverEvidence:
    """Tracks whether polls of the store's address prove a failover. Times are on the runner's clock."""

    before: Identity
    back_within: float
    unchanged: float  # the start of the last poll that found the former primary
    changed: float = 0.0  # the end of the first later poll that found another primary
    streak: list[PollResult] = field(default_factory=list)  # the latest polls that agree
    streak_began: float = 0.0
    proof: str = ""
    by_silence: bool = False  # the proof is an outage longer than promised, and not another server

    def add(self, poll: PollResult, began: float, ended: float) -> None:
        """Record which server responded to one poll, and update the evidence of a failover."""
        if not self._continues_streak(poll):
            self.streak = []
            self.streak_began = ended
        self.streak.append(poll)

        if isinstance(poll, str):
            if began - self.streak_began > self.back_within:
                self.proof = f"no response for more than {self.back_within:g} s ({poll})"
                self.by_silence = True
        elif poll == self.before:
            self.unchanged = began
            self.changed = 0.0
            if not self.by_silence:
                self.proof = ""
        else:
            if poll.primary and not self.changed:
                self.changed = ended
            if len(self.streak) >= _POLLS_AFTER:
                self.proof = describe_poll(poll)
                self.by_silence = False

    def _continues_streak(self, poll: PollResult) -> bool:
        """Return whether this poll has the same result as the previous one."""
        if not self.streak:
            return False
        if isinstance(poll, str):  # all errors count as the same result
            return isinstance(self.streak[-1], str)
        return poll == self.streak[-1]

    @property
    def under_way(self) -> bool:
        """Whether the address has changed or gone down, but not yet for long enough to confirm a failover."""
        return not self.proof and bool(self.streak) and self.streak[-1] != self.before


# The incident and its verdicts.


@dataclass(slots=True)
class ProviderFailover(Incident):
    """A provider's failover under traffic.

    `fault_started_at` is when the command started, and `injected_at` is when the failover was confirmed. The outage can
    begin at any time after `fault_started_at`.
    """

    store: OutsideStore
    provider_fault: ProviderFailoverFault
    tolerates_loss: bool = field(default=False, init=False)  # lost writes are only counted, and break no promise
    lost: int = field(default=0, init=False)
    emptied: bool = field(default=False, init=False)  # every write confirmed before the command is gone

    @property
    def recovery_timeout_s(self) -> float:
        """How many seconds to wait for the store to recover once the failover has been observed."""
        return self.provider_fault.back_within + self.world.suite.limits.settle

    @property
    def failover_moment(self) -> Moment:
        """The interval in which the failover happened: from last seeing the old primary to first seeing the
        new one.
        """
        effect = self.provider_fault.effect
        clock_offset = self.traffic.run.to_suite_time(0.0)
        earliest = max(self.fault_started_at, effect.unchanged - clock_offset)
        latest = effect.changed - clock_offset if effect.changed else self.injected_at
        return Moment(earliest, latest)

    def address_problems(self) -> list[str]:
        """Return a message if the store's address is down or points to a replica, or else an empty list."""
        host = self.provider_fault.host
        poll = poll_address(self.store)
        if isinstance(poll, str):
            return [f"{host}: {describe_poll(poll)}"]
        if poll.primary:
            return []
        server = "still the former primary" if poll.server == self.provider_fault.effect.before.server else poll.server
        return [f"the address points to a replica, which accepts no writes ({host}: {server})"]

    def explain(self, measurement: Measurement, limit: float) -> Sequence[str]:
        """Return the likely causes if the measured downtime may exceed `limit` seconds."""
        if measurement.bounds.upper <= limit:
            return []
        return self.address_problems() or [
            f"the provider's failover takes longer than back_within_s ({limit:g} s) allows"
        ]

    def figures(self, limit: float) -> Sequence[ReportRow]:
        """Return a report row with the time that the provider took to begin the failover."""
        del limit
        return [
            (
                "time from the command to the failover",
                f"at least {self.failover_moment.earliest - self.fault_started_at:.1f} s",
            )
        ]

    def without_tolerated_losses(self, verdict: LedgerVerdict) -> LedgerVerdict:
        """Record how many writes were lost, and return `verdict`. If the current step allows losses, omit them."""
        writes = self.traffic.attempts(DIRECT)
        confirmed_before = {
            format_write_id(DIRECT, write.seq) for write in writes if write.ok and write.end < self.fault_started_at
        }
        self.lost = len(verdict.lost)
        self.emptied = bool(confirmed_before) and confirmed_before <= set(verdict.lost)
        return replace(verdict, lost=()) if self.tolerates_loss else verdict


def _failover_of(world: World, noun: str) -> ProviderFailover:
    """Return the scenario's provider failover. Raise Unknown if it hit a different store than `noun`."""
    incident = ProviderFailover.of(world)
    if incident.store.entry.noun != noun:
        raise Unknown(f"the {incident.store.entry.noun} was failed over, not the {noun}")
    return incident


def require_writes_resume_in_time(world: World, noun: str) -> None:
    """Raise Broken if writes stopped for longer than the profile's `back_within_s`."""
    incident = _failover_of(world, noun)
    require_write_downtime_within(incident, noun, incident.provider_fault.back_within)
    effect = incident.provider_fault.effect
    if not effect.by_silence and poll_address(incident.store) == effect.before:
        host = incident.provider_fault.host
        raise Unknown(f"{host} points to the same primary as before, so there is no evidence of a failover")


def require_no_corruption(world: World, noun: str) -> None:
    """Raise Broken if a stored write is wrong or the store came back empty. Lost writes are only reported."""
    incident = _failover_of(world, noun)
    host = incident.provider_fault.host
    incident.tolerates_loss = True
    try:
        comparison = ledger.check_confirmed_data(world, noun)
    finally:
        incident.tolerates_loss = False
    expect(comparison, has_no_differences(), f"The {noun} has data that differs from what it confirmed")
    if incident.emptied:
        loss = f"{incident.lost} confirmed writes are lost, including all from before the failover"
        hint = Suggestion(f"whether `fail_over` promotes a replica of {host}, or only restarts its server")
        raise Broken(Explanation(f"The {noun} came back empty.", observations=[loss], advice=Advice(look_at=(hint,))))
    if incident.lost:
        attach_caveat(f"The {noun} at {host} has lost {incident.lost} confirmed writes in its failover.")


PROVIDER = Means.of(ProviderFailoverFault.spec)
