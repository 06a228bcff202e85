"""Runs a journey as traffic: the observer repeats it at a fixed rate, and a ledger tracks its writes.

A script can have several actions that write. `write_index` is the position of one of them in `Script.writes`.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import takewhile
from math import inf
from typing import Any

from holdfast.base.english import counted
from holdfast.base.errors import Broken, Unknown, explanation_of
from holdfast.base.explanation import Detail, Explanation
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.facts.caveats import attach_caveat
from holdfast.journeys.customer import Customer, Session, describe_website, explain_wrong_answer
from holdfast.journeys.script import Script
from holdfast.observer.plan import MAX_PROBE_RUN_S, JourneyProbe, ProbePlan
from holdfast.profiles.actions import Action
from holdfast.profiles.website import Journey
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.traffic import OUTSIDE, THROUGH, Traffic
from holdfast.scenario.traffic.spec import TrafficSpec
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.downtime import downtime
from holdfast.verdicts.ledger import StoredRow, format_write_id
lazy from holdfast.journeys import loss_detection, script, unique_ids
lazy from holdfast.journeys.data_loss_window import has_team_change
lazy from holdfast.journeys.lasting_writes import require_writes_are_removed
lazy from holdfast.journeys.once import perform
lazy from holdfast.journeys.records import (
    VISIBILITY_TIMEOUT_S,
    Records,
    count_outcomes,
    count_possibly_stored,
    describe_leftover_records,
)
lazy from holdfast.journeys.removal import RecordRemoval, SentWrite
lazy from holdfast.observer.agent.journeys.performer import SEQ, ActionResult, values_of_write
lazy from holdfast.observer.leftovers import LeftoverCounter
lazy from holdfast.scenario.guards.safety import require_free_space_in_stores

WRITES = "writes"  # the name of the probe
_MAX_REQUEST_RATE = 100.0  # per second; limited because each record must be read back and deleted individually
_INGRESS_RATE = 5.0  # journeys per second at each ingress address
_DEFAULT_CUSTOMER = [("customer", "customer")]
_MIN_RELEASE_SAMPLE = 300  # attempts to observe from the start of a rollout: 30 s at the default rate
_PAGINATION_CHECK_ATTEMPTS = 3  # the most that `rule_out_pagination` makes per writing action, even if rejected
_ATTEMPT_MARGIN_S = 2.0  # added to the timeouts of one attempt
_MAX_ATTEMPT_S = 25.0  # the traffic must be able to stop within 30 s
_ORPHANED_S = 45.0  # how long traffic continues after its run is killed, with a margin
_SESSIONS_LOST = "the observer lost the session data that identifies them, probably because it restarted"
_STORED = "stored"  # stands in for a checksum: the read-back action's expectations decide if a record is correct


@dataclass(slots=True)
class JourneyTraffic(Traffic):
    """Running traffic in which simulated customers repeat the same actions."""

    customer: Customer | None = None
    probe: JourneyProbe | None = None
    records: Mapping[int, Records] = field(default_factory=dict)  # by write index, if there is a read-back action
    trials: list[ActionResult] = field(default_factory=list)  # attempts made outside the probe's schedule
    allowed: int = 0  # the observer stops after this many attempts; 0 (no limit) if the journey writes nothing
    gone: set[str] = field(default_factory=set)  # the ledger names of the writes that a verdict has declared lost
    finished: Callable[[], Collection[str]] | None = None  # for background jobs: returns the {id} of each finished job
    count_journeys: Callable[[], int] | None = None  # for a long run, whose journal is not read until its end
    _ingress_rate: float = field(default=0.0, init=False)  # journeys per second at all ingress addresses together
    _read_back_at: dict[tuple[int, str], float] = field(default_factory=dict)  # by write index and {id}
    _pagination_errors: dict[int, Unknown | None] = field(default_factory=dict)  # cached by write index

    @property
    def visibility_timeout_s(self) -> float:
        """The number of seconds within which all confirmed records must become visible."""
        return max([VISIBILITY_TIMEOUT_S, *(records.visibility_timeout_s for records in self.records.values())])

    def estimate_attempts(self, since: float) -> tuple[int, int]:
        """Estimate how many attempts the traffic has made since it started at the time `since`.

        Return that number, and the highest total that it could reach if holdfast were killed now.
        """
        assert self.customer is not None
        assert self.probe is not None
        runs = self.running_probes.own_runs
        journalled = sum(run.journal.count_without(OUTSIDE) for run in runs)
        if self.count_journeys:
            journalled = self.count_journeys()
        if self.running_probes.stopped:
            return journalled + 1, journalled + 1  # with the trial
        elapsed = SYSTEM_CLOCK.now() - since
        so_far = max(journalled, int(self.probe.rate * elapsed)) + 1  # the journal is not read all the time
        if self.count_journeys:
            so_far, elapsed = journalled + 1, 0.0  # this count is current
        # `so_far` may miss the attempts at a raised rate and at the ingress addresses, so add them for the whole time.
        peak_rate = max(self.probe.rate, self.customer.system.cap_rate(self.specification.max_rate))
        uncounted_rate = peak_rate - self.probe.rate + self._ingress_rate
        at_most = so_far + self.probe.rate * _ORPHANED_S + uncounted_rate * (elapsed + _ORPHANED_S)
        limit = len(self.trials) + self.allowed * len(runs) if self.allowed else inf
        return int(min(limit, so_far)), int(min(limit, at_most))

    def writes(self, write_index: int) -> list[tuple[Attempt, dict[str, Any]]]:
        """Return (ledger entry, outcome and session) for each time that the traffic has sent this writing action."""
        entries = []
        for attempt, write in self._attempts_with_details(write_index):
            if write:
                probe_name = f"{attempt.probe}-{write_index + 1}" if write_index else attempt.probe
                entry = replace(attempt, probe=probe_name, outcome=write["outcome"], checksum=_STORED, facts={})
                entries.append((entry, write))
        return entries

    def count_lost_sessions(self, write_index: int) -> int:
        """Count the records that may be stored but cannot be looked up, because the observer lost their sessions."""
        return sum(
            not write and attempt.facts[str(write_index)] != "fail"
            for attempt, write in self._attempts_with_details(write_index)
        )

    def _attempts_with_details(self, write_index: int) -> Iterator[tuple[Attempt, dict[str, Any]]]:
        """Yield each attempt that has sent this write, with its outcome and session, or {} if those were lost."""
        extra_facts_by_probe = {}
        for run in self.running_probes.extra_runs:
            for probe_name in run.journal.rates:
                extra_facts_by_probe[probe_name] = run.private
        key = str(write_index)
        for attempt in [*self.attempts(self.leading, *extra_facts_by_probe), *self.run.journal.set_aside]:
            private_facts = extra_facts_by_probe.get(attempt.probe, self.run.private)
            if key in attempt.facts and private_facts:
                yield attempt, private_facts.for_attempt(attempt).get(key, {})

    def ids_of(self, names: Sequence[str]) -> str:
        """Translate ledger names, such as writes-000042, into a comma-separated list of their records' {id} values."""
        ids = {}
        for write_index in self.records:
            for attempt, write in self.writes(write_index):
                ids[f"{attempt.probe}-{attempt.seq:06d}"] = _record_id(write["session"])
        return ", ".join(ids[name] for name in names)

    def writes_to_compare(self) -> list[Attempt]:
        """Return the ledger entries of all writes that have a read-back action."""
        attempts: list[Attempt] = []
        for write_index in self.records:
            attempts.extend(attempt for attempt, _ in self.writes(write_index))
        return attempts

    def listed(self) -> list[StoredRow] | None:
        """Read all writes back from the website, and return a row for each stored record.

        Return None if the journey has no read-back action. Raises Unknown if some records cannot be looked up.
        """
        if not self.records:
            return None
        if lost_sessions := sum(map(self.count_lost_sessions, self.records)):
            raise Unknown(f"{lost_sessions} written records cannot be read back: {_SESSIONS_LOST}")
        confirmed: list[loss_detection.ConfirmedJourneyWrite] = []
        for write_index in self.records:
            confirmed.extend(self._confirmed_writes(write_index))
        fault_at = min(self.run.marks.values(), default=inf)
        overwritten = {
            (attempt.probe, attempt.seq) for attempt in loss_detection.find_overwritten_writes(confirmed, fault_at)
        }
        rows: list[StoredRow] = []
        for write_index in self.records:
            rows.extend(row for row in self._read_back_rows(write_index) if row.key not in overwritten)
        return rows

    @property
    def has_seen_team_change(self) -> bool:
        """Whether the team's command, or a watched period, has begun in this traffic's scenario."""
        return self.customer is not None and has_team_change(self.customer.system)

    def still_fails_after_change(self) -> bool:
        """Return whether the team has changed something, and the journey has not recovered since.

        A missing record then proves nothing: a website that cannot reach its store may answer 404 to everything.
        """
        if not self.has_seen_team_change:
            return False
        outages = downtime(self.attempts(self.leading), since=-inf).outages
        return any(not outage.recovered for outage in outages)

    def rule_out_pagination(self, missing: Collection[str]) -> None:
        """Raise Unknown if pagination, rather than data loss, could explain the missing writes.

        The check may write one extra record.
        """
        names = set(missing)
        for write_index, records in self.records.items():
            writes = self._confirmed_writes(write_index) if records.reads_from_list else []
            if not any(write.name in names for write in writes):
                continue
            if write_index not in self._pagination_errors:
                write_record = partial(self._write_extra_record, write_index)
                self._pagination_errors[write_index] = loss_detection.check_for_pagination(
                    records, [write.session for write in writes], write_record
                )
            if error := self._pagination_errors[write_index]:
                raise error

    def sent_writes(self, write_index: int) -> Iterator[SentWrite]:
        """Yield each write that the traffic has sent for this action, with what clean-up needs to know about it."""
        finished = self.finished() if self.finished else None
        for attempt, write in self.writes(write_index):
            record_id, started_at = _record_id(write["session"]), self.run.to_suite_time(attempt.start)
            lost = format_write_id(attempt.probe, attempt.seq) in self.gone
            hidden = not attempt.ok or (finished is not None and record_id not in finished)
            last_visible_at = self._read_back_at.get((write_index, record_id), -inf)
            ended_at = self.run.to_suite_time(attempt.end)
            yield SentWrite(write, started_at, last_visible_at, lost, hidden, ended_at=ended_at)

    def unrecorded_writes(self, write_index: int) -> Iterator[SentWrite]:
        """Yield the writes that a lost observer may have sent unseen. Their {id} follows from their number."""
        assert self.probe is not None
        journal, journey = self.run.journal, self.probe.journey
        numbers = [attempt.seq for attempt in journal.set_aside if not attempt.finished]
        for unrecorded in journal.unrecorded:
            numbers.extend(unrecorded)
        for seq in numbers:
            values = values_of_write(journey["steps"], write_index, seq, journey["session"]["values"])
            write = {"outcome": "info", "session": {"values": values}}
            yield SentWrite(write, self.run.to_suite_time(journal.begin), may_be_hidden=True)

    def _write_extra_record(self, write_index: int) -> Session | None:
        """Run the journey once more. Return the session of the given write, or None if it was not confirmed."""
        customer, steps = self.records[write_index].customer, self.records[write_index].source_script.steps
        result = customer.perform(steps, f"test{write_index:02d}")
        if result.signed_out and not count_possibly_stored(result.writes.values()):  # `run_in_sessions` signs in again
            payload = customer.build_payload(_with_attempt_label(steps, f"anew{write_index:02d}"))
            (result,) = customer.run_in_sessions(payload, [{"values": {}}], 1, read_only=False)
        self.trials.append(result)
        write = result.writes.get(str(write_index))
        return write["session"] if write and write["outcome"] == "ok" else None

    def _confirmed_writes(self, write_index: int) -> list[loss_detection.ConfirmedJourneyWrite]:
        """Return the writes of this action that the website has confirmed."""
        return [
            loss_detection.ConfirmedJourneyWrite(self.records[write_index], attempt, write["session"])
            for attempt, write in self.writes(write_index)
            if attempt.outcome == "ok"
        ]

    def _read_back_rows(self, write_index: int) -> Iterator[StoredRow]:
        """Read this action's records back, and yield a row for each stored copy: none if lost, two if duplicated."""
        writes, started_at = self.writes(write_index), SYSTEM_CLOCK.now()
        results = self.records[write_index].count_copies([write["session"] for _, write in writes])
        for (attempt, write), (count, is_correct) in zip(writes, results, strict=True):
            self._read_back_at[write_index, _record_id(write["session"])] = started_at if count else -inf
            checksum = _STORED if is_correct or count > 1 or write["outcome"] != "ok" else "otherwise"
            yield from [StoredRow(attempt.probe, attempt.seq, checksum)] * count

    def probe_ingress_nodes(self, ingresses: Mapping[str, str]) -> None:
        """Repeat the journey at each of these ingress addresses too."""
        assert self.customer is not None
        assert self.probe is not None
        journey = self.probe.journey
        scheme = journey["site"]["base"].partition(":")[0]
        rate = min(self.probe.rate, _INGRESS_RATE)
        probes = []
        for number, (name, address) in enumerate(ingresses.items()):
            site = journey["site"] | {"base": f"{scheme}://{address}"}
            at_ingress = {**journey, "site": site, "steps": _with_attempt_label(journey["steps"], f"{SEQ}e{number}")}
            probes.append(JourneyProbe(f"{THROUGH}-{name}", rate, self.probe.within, at_ingress))
        if probes:
            self._ingress_rate += rate * len(probes)
            plan = ProbePlan(probes, MAX_PROBE_RUN_S, yields=True, most=self.allowed)
            self.running_probes.extra_runs.append(self.customer.system.observer.start(plan))


def start(customer: Customer, template: Script, title: str, rate: float) -> JourneyTraffic:
    """Run the script once as a trial, then have the observer repeat it `rate` times per second.

    Raises Refusal if nothing would remove its writes, and Unknown if the trial fails or a write cannot be read back.
    """
    system = customer.system
    require_writes_are_removed(system.profile, system.profile.site, template)
    leftover_counters = [
        system.left_data.track(describe_leftover_records(customer, write)) for write in template.writes
    ]
    trials: list[ActionResult] = []
    started_at = SYSTEM_CLOCK.now()
    journey = _choose_id_variant(customer, template, trials)
    trial = trials[-1]
    # The traffic has a copy of the customer, because a later step may sign out, or in to another account.
    repeater = replace(customer, values=dict(customer.values))
    records = [Records(repeater, journey, write) for write in journey.writes]
    cleanup = _Cleanup(records, leftover_counters, trials, started_at)
    cleanup.register(system)  # before anything raises: a failed trial may have written too
    _require_success(trial, journey.steps, title)
    unique_ids.reject_constant_idempotency_key(journey.steps)

    readable = {}
    for write_index, write in enumerate(journey.writes):
        if write.read:
            before = _try_up_to_write(records[write_index], write_index, trial, trials, title)
            readable[write_index] = records[write_index].calibrated(trial.writes[str(write_index)]["session"], before)
    for write_index, calibrated in readable.items():
        cleanup.records[write_index] = calibrated

    probe = JourneyProbe(WRITES, rate, _attempt_timeout(journey.steps), repeater.build_payload(journey.steps))
    limit = system.profile.most_journeys
    allowed = 0  # no limit for a journey that changes nothing
    if journey.writes or any(unique_ids.modifies_data(step) for step in journey.steps):
        allowed = max(1, limit - len(trials) - _PAGINATION_CHECK_ATTEMPTS * len(readable))
    for counter in leftover_counters:
        counter.count = lambda: (1, limit)
    system.left_data.record()
    plan = ProbePlan([probe], MAX_PROBE_RUN_S, yields=True, most=allowed, fixed_rate=rate <= system.fixed_rate)
    run = system.observer.start(plan)
    spec = TrafficSpec(
        titles={WRITES: title},
        max_rate=_MAX_REQUEST_RATE / script.count_requests(journey.steps),
        target=describe_website(system),
        min_requests_in_release=_MIN_RELEASE_SAMPLE,
    )
    traffic = JourneyTraffic(
        run,
        repeater.shared.prefix,
        WRITES,
        specification=spec,
        customer=repeater,
        probe=probe,
        records=readable,
        trials=trials,
        allowed=allowed,
    )
    cleanup.traffic = traffic
    repeater.share_session_with(traffic)
    customer.traffic = traffic
    for counter in leftover_counters:
        counter.count = partial(traffic.estimate_attempts, SYSTEM_CLOCK.now())
    return traffic


def _require_success(trial: ActionResult, steps: Sequence[script.Step], title: str) -> None:
    """Raise Unknown if the trial run of a journey has failed."""
    if trial.step >= 0:
        raise Unknown(explain_wrong_answer(f"the journey fails before any fault is injected: {title}", trial, steps))


def _try_up_to_write(
    records: Records, write_index: int, trial: ActionResult, trials: list[ActionResult], title: str
) -> Session | None:
    """Perform the steps before this write, add the attempt to `trials`, and return its session.

    That is needed only if an earlier write has the same {id}, and so could be mistaken for this one. Else return None.
    """
    ids = {int(key): write["session"]["values"].get("id") for key, write in trial.writes.items()}
    steps = list(takewhile(lambda step: write_index not in step["writes"], records.source_script.steps))
    earlier_ids: list[object] = []
    for step in steps:
        earlier_ids.extend(ids[earlier] for earlier in step["confirms"])
    if ids[write_index] not in earlier_ids:
        return None
    result = records.customer.perform(steps, f"part{write_index:02d}")
    trials.append(result)
    _require_success(result, steps, title)
    return {"values": result.values, "cookies": result.cookies, "headers": result.headers}


@dataclass(slots=True)
class _Cleanup:
    """Counts and removes what the trials and the traffic of a journey have written."""

    # Both lists have an item for each write of the script.
    records: list[Records]
    leftover_counters: Sequence[LeftoverCounter]
    trials: Sequence[ActionResult]
    started_at: float
    traffic: JourneyTraffic | None = None  # None until it has started

    def register(self, system: Installation) -> None:
        """Register the clean-ups, which run in reverse order.

        So the records are counted before their removal, which may fail or be left out.
        """
        writes = [records.write for records in self.records]
        for write_index, write in enumerate(writes):
            system.clean_up(
                f'report leftover records of "{write.phrase}"', partial(self._report_lost_sessions, write_index)
            )
        for write_index, write in enumerate(writes):
            if write.undo:
                system.clean_up(f'remove what "{write.phrase}" has written', partial(self._remove, write_index))
        for write_index, write in enumerate(writes):
            system.clean_up(f'count what "{write.phrase}" has written', partial(self._count, write_index))

    def _count(self, write_index: int) -> None:
        """Update the count of leftover test data with the records that this action has written."""
        writes = self._sent_writes(write_index)
        confirmed, unknown = count_outcomes(written.write for written in writes if not written.lost)
        lost_count = sum(written.lost for written in writes)  # not shown any more, but possibly still stored
        self.leftover_counters[write_index].set_remaining(confirmed, unknown + lost_count)

    def _remove(self, write_index: int) -> None:
        """Delete this action's records, and add a warning to the report for any that are skipped."""
        writes = self._sent_writes(write_index)
        records = self.records[write_index]
        if self.traffic and self.traffic.still_fails_after_change():
            records = replace(records, absence_proves_removal=False)
        removal = RecordRemoval(records, writes, self.leftover_counters[write_index])
        try:
            for caveat in removal.run():
                attach_caveat(caveat)
        finally:
            lost_count = sum(written.lost for written in writes)
            self._report_records_in_a_former_store(write_index, lost_count, removal.skipped_lost_count)

    def _report_records_in_a_former_store(self, write_index: int, lost_count: int, already_counted: int) -> None:
        """Count lost records as possible leftovers if the team's change may have moved the website to another store."""
        records, counter = self.records[write_index], self.leftover_counters[write_index]
        if not lost_count or not has_team_change(records.customer.system):
            return
        least, most = counter.count()
        counter.set_remaining(least, most - least + lost_count - already_counted)
        attach_caveat(
            f"If the change has connected the website to another store, the {counted(lost_count, 'missing record')} "
            f"may still be in the previous one. Their names begin with {records.customer.shared.prefix}."
        )

    def _report_lost_sessions(self, write_index: int) -> None:
        """Count the records whose sessions the observer has lost. Raises Unknown if they were to be removed."""
        records = self.records[write_index]
        needed_names = script.used_placeholders(records.write.undo)
        if "prefix" in needed_names and "id" not in needed_names:
            return  # an action that removes by {prefix} alone has removed them too
        lost_sessions = self.traffic.count_lost_sessions(write_index) if self.traffic else 0
        if not lost_sessions:
            return
        least, most = self.leftover_counters[write_index].count()
        self.leftover_counters[write_index].set_remaining(least, most - least + lost_sessions)
        if records.write.undo:
            prefix = records.customer.shared.prefix
            headline = f"{lost_sessions} written records could not be deleted; their names begin with {prefix}"
            raise Unknown(Explanation(headline, details=[Detail("", f"{_SESSIONS_LOST.capitalize()}.")]))

    def _sent_writes(self, write_index: int) -> list[SentWrite]:
        """Return all writes of this action, from both the trial runs and the traffic."""
        sent = []
        for trial in self.trials:
            if write := trial.writes.get(str(write_index)):
                was_read_back = write["session"] is self.records[write_index].reference_session
                sent.append(
                    SentWrite(write, self.started_at, last_visible_at=self.started_at if was_read_back else -inf)
                )
        if self.traffic:
            sent.extend(self.traffic.sent_writes(write_index))
            sent.extend(self.traffic.unrecorded_writes(write_index))
        return sent


def _choose_id_variant(customer: Customer, template: Script, trials: list[ActionResult]) -> Script:
    """Try the script with new ids first and reused ids last, and return the first version that is not rejected.

    If the website rejects all versions, return the last. The result of each try is appended to `trials`.
    """
    for steps in unique_ids.id_variants(template.steps, partial(customer.shared.generate_id, SEQ)):
        result = customer.perform(steps, f"tried{len(trials) + 1}")
        trials.append(result)
        rejected = result.step >= 0 and 0 < result.status < 500
        if not rejected:
            break
    return replace(template, steps=steps)


def start_default_journey(
    system: Installation, actions: Mapping[str, Action], journey: Journey, rate: float, min_timeout_s: float = 0.0
) -> JourneyTraffic:
    """Start the profile's journey as traffic, with request timeouts of at least `min_timeout_s` seconds.

    Raises Unknown if its setup or its trial run fails, or if a write cannot be read back.
    """
    customer = Customer(system, actions)
    for phrase in journey.first:
        try:
            perform(
                customer,
                customer.script().add(script.parse_action_call(actions, phrase), _DEFAULT_CUSTOMER),
                f"a customer {phrase}",
            )
        except Broken as broken:
            explanation = explanation_of(broken).prefixed("the journey fails before any fault is injected. ")
            raise Unknown(explanation) from broken
    repeated = customer.script(repeated=True)
    for phrase in journey.again:
        repeated.add(script.parse_action_call(actions, phrase), _DEFAULT_CUSTOMER)
    if min_timeout_s:
        for step in repeated.steps:
            step["timeout_s"] = max(step["timeout_s"], min_timeout_s)
            step["connect_s"] = min_timeout_s
    require_space_for_writes(customer, repeated)
    return start(customer, repeated, " and ".join(journey.again), rate)


def require_space_for_writes(customer: Customer, journey: Script) -> None:
    """Raise Refusal if the journey writes data, and a store that its website uses is nearly full."""
    if any(step["method"] not in ("GET", "HEAD") for step in journey.steps):
        require_free_space_in_stores(customer.system)


def _record_id(session: Session) -> str:
    return str(session["values"].get("id"))


def _with_attempt_label(steps: Sequence[script.Step], attempt: str) -> list[script.Step]:
    """Return copies of the steps in which `attempt` replaces the attempt number in each {id} and {uuid}."""
    labelled = []
    for step in steps:
        ids = {key: step.get(key, "").replace(SEQ, attempt) for key in ("id", "uuid")}
        labelled.append(step | ids)
    return labelled


def _attempt_timeout(steps: Sequence[script.Step]) -> float:
    """Return the timeout in seconds for one run of the steps. It allows for all waits, but only one slow request."""
    longest_timeout_s = max(step["timeout_s"] for step in steps)
    total_wait_s = sum(step["wait_s"] for step in steps)
    return min(_MAX_ATTEMPT_S, float(longest_timeout_s + total_wait_s) + _ATTEMPT_MARGIN_S)
