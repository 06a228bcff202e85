"""A journey as traffic: begun again and again by the observer, with a ledger of what its writes had confirmed."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import takewhile
from math import inf
from typing import Any

from holdfast.base.errors import Broken, Unknown, explanation_of
from holdfast.base.explanation import Detail, Explanation
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.journeys import fresh, proof, script
from holdfast.journeys.customer import Customer, Session, explain_wrong_answer, target_of
from holdfast.journeys.once import perform
from holdfast.journeys.records import SHOWN_S, Records, count_outcomes, leftover_of, stored
from holdfast.journeys.removal import Removal, Written
from holdfast.journeys.script import Script
from holdfast.observer.agent.journeys.performer import SEQ, ActionResult
from holdfast.observer.leftovers import Share
from holdfast.observer.plan import LONGEST_S, JourneyProbe, ProbePlan
from holdfast.profiles.actions import Action
from holdfast.profiles.website import Journey
from holdfast.report.caveats import attach_caveat
from holdfast.scenario.guards.safety import demand_room_behind
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.traffic import OUTSIDE, THROUGH, Traffic
from holdfast.scenario.traffic.spec import IN_RELEASE, TrafficSpec
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.ledger import StoredRow, name_of

WRITES = "writes"  # the name of the probe
RATE = 10.0  # journeys per second
_MOST_REQUESTS = 100.0  # per second: what they write is read back and removed one by one
_ENTRANCE_RATE = 5.0  # journeys per second at each ingress address
_WHO = [("customer", "customer")]
_SAMPLE = 300  # attempts from a release on, as long as none fails: half a minute of steady ones
_FOR_PROOF = 3  # attempts that `demand_proof` may make for one write, with those that are refused
_SPARE = 100  # attempts that a sample leaves of the limit: more are made until the traffic has stopped
_TRAVEL_S, _LONGEST_S = 2.0, 25.0  # of one attempt: beside its timeouts; and at most, as the traffic ends within 30 s
_ORPHANED_S = 45.0  # for which traffic outlives a killed run, once the janitor watches that run
_FORGOTTEN = "the observer has lost their sessions, as it does when it is restarted"
_STORED = "stored"  # in the place of a checksum: the reading action's expectations say whether a record is right


@dataclass(slots=True)
class Journeys(Traffic):
    """Customers who do the same actions again and again."""

    customer: Customer | None = None
    probe: JourneyProbe | None = None
    records: Mapping[int, Records] = field(default_factory=dict)  # by the number of the write, if it can be read
    trials: list[ActionResult] = field(default_factory=list)  # attempts that the suite has made itself
    allowed: int = 0  # attempts at which the observer ends a run; 0: any number, since it writes nothing
    gone: set[str] = field(default_factory=set)  # the writes that a verdict has called lost
    finished: Callable[[], Collection[str]] | None = None  # of jobs: each {id} whose result was seen
    _shown: dict[tuple[int, str], float] = field(default_factory=dict)  # by number and {id}: when it was read back
    _lists: dict[int, Unknown | None] = field(default_factory=dict)  # by write: why its list proves no loss

    @property
    def shown_s(self) -> float:
        """Seconds until everything that was confirmed must be visible."""
        return max([SHOWN_S, *(one.shown_s for one in self.records.values())])

    def estimate(self, since: float) -> tuple[int, int]:
        """Estimate how many attempts were made since then, and how many there will be if the run is killed now."""
        assert self.customer is not None
        assert self.probe is not None
        runs = self.running_probes.own_runs
        journalled = sum(run.journal.count_without(OUTSIDE) for run in runs)
        if self.running_probes.stopped:
            return journalled + 1, journalled + 1  # with the trial
        elapsed = SYSTEM_CLOCK.now() - since
        so_far = max(journalled, int(self.probe.rate * elapsed)) + 1  # the journal is not read all the time
        remaining_s = _ORPHANED_S if self.customer.system.left_data.has_janitor else max(0.0, LONGEST_S - elapsed)
        limit = len(self.trials) + self.allowed * len(runs) if self.allowed else inf
        return int(min(limit, so_far)), int(min(limit, so_far + self.probe.rate * remaining_s))

    def largest_sample(self, made: int) -> int:
        """As that of pages, as far as `most_journeys` allows."""
        left = self.allowed - self.run.journal.count_without(OUTSIDE) - len(self.run.journal.throttled) - _SPARE
        return min(IN_RELEASE, made + max(0, left)) if self.allowed else IN_RELEASE

    def writes(self, number: int) -> list[tuple[Attempt, dict[str, Any]]]:
        """Each attempt that has sent this write, as the ledger knows it, and what the agent has noted of it."""
        found = []
        for one, write in self._noted(number):
            if write:
                client = f"{one.probe}-{number + 1}" if number else one.probe
                found.append((replace(one, probe=client, outcome=write["outcome"], checksum=_STORED, facts={}), write))
        return found

    def forgotten(self, number: int) -> int:
        """How many of these writes may be stored, but cannot be found: their sessions were not fetched in time."""
        return sum(not write and one.facts[str(number)] != "fail" for one, write in self._noted(number))

    def _noted(self, number: int) -> Iterator[tuple[Attempt, dict[str, Any]]]:
        """Yield each attempt that has sent this write, with the agent's private note of it, which may be empty."""
        extra_facts_by_probe = {}
        for run in self.running_probes.extra_runs:
            for probe_name in run.journal.rates:
                extra_facts_by_probe[probe_name] = run.private
        key = str(number)
        for attempt in self.attempts(self.leading, *extra_facts_by_probe):
            private_facts = extra_facts_by_probe.get(attempt.probe, self.run.private)
            if key in attempt.facts and private_facts:
                yield attempt, private_facts.of(attempt).get(key, {})

    def ids_of(self, names: Sequence[str]) -> str:
        """The {id} of each write that the ledger calls so."""
        writes = (pair for number in self.records for pair in self.writes(number))
        ids = {f"{one.probe}-{one.seq:06d}": write["session"]["values"].get("id") for one, write in writes}
        return ", ".join(str(ids[name]) for name in names)

    def to_be_listed(self) -> list[Attempt]:
        return [attempt for number in self.records for attempt, _ in self.writes(number)]

    def listed(self) -> list[StoredRow] | None:
        """The writes, as the website shows them. Raises Unknown when some cannot be looked for."""
        if not self.records:
            return None
        if forgotten := sum(map(self.forgotten, self.records)):
            raise Unknown(f"{forgotten} written records cannot be looked for: {_FORGOTTEN}")
        confirmed = [one for number in self.records for one in self._confirmed(number)]
        fault = min(self.run.marks.values(), default=inf)
        overwritten = {(one.probe, one.seq) for one in proof.overwritten(confirmed, fault)}
        return [row for number in self.records for row in self._rows(number) if row.key not in overwritten]

    def demand_proof(self, missing: Collection[str]) -> None:
        """Raises Unknown when these writes may be missing only from one page of a list. It may write one more."""
        names = set(missing)
        for number, records in self.records.items():
            writes = self._confirmed(number) if records.is_list else []
            if not any(one.name in names for one in writes):
                continue
            if number not in self._lists:
                write_one = partial(self._write_one, number)
                self._lists[number] = proof.doubt_about_list(records, [one.session for one in writes], write_one)
            if doubt := self._lists[number]:
                raise doubt

    def sent(self, number: int) -> Iterator[Written]:
        """Each write of this number, with what the ledger knows of it."""
        finished = self.finished() if self.finished else None
        for attempt, write in self.writes(number):
            name, begun = _id(write["session"]), self.run.to_suite_time(attempt.start)
            lost = name_of(attempt.probe, attempt.seq) in self.gone
            hidden = not attempt.ok or (finished is not None and name not in finished)
            yield Written(write, begun, self._shown.get((number, name), -inf), lost, hidden)

    def _write_one(self, number: int) -> Session | None:
        customer, steps = self.records[number].customer, self.records[number].made_by.steps
        done = customer.perform(steps, f"test{number:02d}")
        if done.signed_out and not stored(done.writes.values()):  # `for_each` signs in again
            told = customer.told(_named(steps, f"anew{number:02d}"))
            (done,) = customer.for_each(told, [{"values": {}}], 1, look=False)
        self.trials.append(done)
        write = done.writes.get(str(number))
        return write["session"] if write and write["outcome"] == "ok" else None

    def _confirmed(self, number: int) -> list[proof.Confirmed]:
        writes = (pair for pair in self.writes(number) if pair[0].outcome == "ok")
        return [proof.Confirmed(self.records[number], attempt, write["session"]) for attempt, write in writes]

    def _rows(self, number: int) -> Iterator[StoredRow]:
        writes, begun = self.writes(number), SYSTEM_CLOCK.now()
        found = self.records[number].found([write["session"] for _, write in writes])
        for (attempt, write), (times, right) in zip(writes, found, strict=True):
            self._shown[number, _id(write["session"])] = begun if times else -inf
            checksum = _STORED if right or times > 1 or write["outcome"] != "ok" else "otherwise"
            yield from [StoredRow(attempt.probe, attempt.seq, checksum)] * times

    def look_through(self, entrances: Mapping[str, str]) -> None:
        """Repeat the journey at each of these ingress addresses too."""
        assert self.customer is not None
        assert self.probe is not None
        journey = self.probe.journey
        scheme = journey["site"]["base"].partition(":")[0]
        rate = min(self.probe.rate, _ENTRANCE_RATE)
        probes = []
        for number, (name, address) in enumerate(entrances.items()):
            site = journey["site"] | {"base": f"{scheme}://{address}"}
            at_ingress = {**journey, "site": site, "steps": _named(journey["steps"], f"{SEQ}e{number}")}
            probes.append(JourneyProbe(f"{THROUGH}-{name}", rate, self.probe.within, at_ingress))
        if probes:
            plan = ProbePlan(probes, LONGEST_S, yields=True, most=self.allowed)
            self.running_probes.extra_runs.append(self.customer.system.observer.start(plan))


def start(customer: Customer, made: Script, title: str, rate: float) -> Journeys:
    """Try the journey once, then start it. Raises Unknown if it fails, or if a write cannot be read back."""
    system = customer.system
    shares = [system.left_data.expect(leftover_of(customer, write)) for write in made.writes]
    trials: list[ActionResult] = []
    started_at = SYSTEM_CLOCK.now()
    journey = _with_own_names(customer, made, trials)
    trial = trials[-1]
    # The traffic has a copy of the customer, because a later step may sign out, or in to another account.
    repeater = replace(customer, values=dict(customer.values))
    records = [Records(repeater, journey, write) for write in journey.writes]
    cleanup = _Cleanup(records, shares, trials, started_at)
    cleanup.register(system)  # before anything raises: a failed trial may have written too
    _require_success(trial, journey.steps, title)
    fresh.refuse_one_key(journey.steps)

    readable = {}
    for number, write in enumerate(journey.writes):
        if write.read:
            before = _try_up_to_write(records[number], number, trial, trials, title)
            readable[number] = records[number].calibrated(trial.writes[str(number)]["session"], before)
    for number, calibrated in readable.items():
        cleanup.records[number] = calibrated

    probe = JourneyProbe(WRITES, rate, _within(journey.steps), repeater.told(journey.steps))
    limit = system.profile.most_journeys
    allowed = 0  # no limit for a journey that changes nothing
    if journey.writes or any(fresh.changes(step) for step in journey.steps):
        allowed = max(1, limit - len(trials) - _FOR_PROOF * len(readable))
    for share in shares:
        share.count = lambda: (1, limit)
    system.left_data.record()
    run = system.observer.start(ProbePlan([probe], LONGEST_S, yields=True, most=allowed))
    spec = TrafficSpec(
        titles={WRITES: title},
        max_rate=_MOST_REQUESTS / script.requests(journey.steps),
        target=target_of(system),
        min_requests_in_release=_SAMPLE,
    )
    traffic = Journeys(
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
    repeater.follow(traffic)
    customer.traffic = traffic
    for share in shares:
        share.count = partial(traffic.estimate, SYSTEM_CLOCK.now())
    return traffic


def _require_success(trial: ActionResult, steps: Sequence[script.Step], title: str) -> None:
    if trial.step >= 0:
        raise Unknown(explain_wrong_answer(f"the journey fails before any fault is injected: {title}", trial, steps))


def _try_up_to_write(
    records: Records, number: int, trial: ActionResult, trials: list[ActionResult], title: str
) -> Session | None:
    """Perform the steps before this write, add the attempt to `trials`, and return its session.

    That is needed only if an earlier write has the same {id}, and so could be mistaken for this one. Else return None.
    """
    ids = {int(key): write["session"]["values"].get("id") for key, write in trial.writes.items()}
    steps = list(takewhile(lambda step: number not in step["writes"], records.made_by.steps))
    earlier_ids: list[object] = []
    for step in steps:
        earlier_ids.extend(ids[earlier] for earlier in step["confirms"])
    if ids[number] not in earlier_ids:
        return None
    result = records.customer.perform(steps, f"part{number:02d}")
    trials.append(result)
    _require_success(result, steps, title)
    return {"values": result.values, "cookies": result.cookies, "headers": result.headers}


@dataclass(slots=True)
class _Cleanup:
    """Counts and removes what the trials and the traffic of a journey have written."""

    # Both lists have an item for each write of the script.
    records: list[Records]
    shares: Sequence[Share]
    trials: Sequence[ActionResult]
    started_at: float
    traffic: Journeys | None = None  # None until it has started

    def register(self, system: Installation) -> None:
        """Register the clean-ups, which run in reverse order.

        So the records are counted before their removal, which may fail or be left out.
        """
        writes = [records.write for records in self.records]
        for number, write in enumerate(writes):
            system.clean_up(f'tell what is left of "{write.sentence}"', partial(self._report_forgotten, number))
        for number, write in enumerate(writes):
            if write.undo:
                system.clean_up(f'remove what "{write.sentence}" has written', partial(self._remove, number))
        for number, write in enumerate(writes):
            system.clean_up(f'count what "{write.sentence}" has written', partial(self._count, number))

    def _count(self, number: int) -> None:
        writes = [written.write for written in self._sent(number) if not written.lost]
        self.shares[number].stays(*count_outcomes(writes))

    def _remove(self, number: int) -> None:
        for caveat in Removal(self.records[number], self._sent(number), self.shares[number]).run():
            attach_caveat(caveat)

    def _report_forgotten(self, number: int) -> None:
        """Count the records whose sessions the observer has lost. Raises Unknown if they were to be removed."""
        records = self.records[number]
        needed_names = script.used(records.write.undo)
        if "prefix" in needed_names and "id" not in needed_names:
            return  # an action that removes by {prefix} alone has removed them too
        forgotten = self.traffic.forgotten(number) if self.traffic else 0
        if not forgotten:
            return
        least, most = self.shares[number].count()
        self.shares[number].stays(least, most - least + forgotten)
        if records.write.undo:
            prefix = records.customer.shared.prefix
            headline = f"{forgotten} written records could not be deleted; their names begin with {prefix}"
            raise Unknown(Explanation(headline, details=[Detail("", f"{_FORGOTTEN.capitalize()}.")]))

    def _sent(self, number: int) -> list[Written]:
        sent = []
        for trial in self.trials:
            if write := trial.writes.get(str(number)):
                was_read_back = write["session"] is self.records[number].trial
                sent.append(Written(write, self.started_at, shown=self.started_at if was_read_back else -inf))
        if self.traffic:
            sent.extend(self.traffic.sent(number))
        return sent


def _with_own_names(customer: Customer, made: Script, trials: list[ActionResult]) -> Script:
    """The first of the `fresh.variants` that the website does not refuse, or the last. Adds each try to `trials`."""
    for steps in fresh.variants(made.steps, partial(customer.shared.name, SEQ)):
        trials.append(tried := customer.perform(steps, f"tried{len(trials) + 1}"))
        if tried.step < 0 or not 0 < tried.status < 500:
            break
    return replace(made, steps=steps)


def start_usual(
    system: Installation, actions: Mapping[str, Action], journey: Journey, rate: float, patience: float = 0.0
) -> Journeys:
    """Start the profile's journey, with timeouts of at least `patience` seconds. Raises Unknown as `start` does."""
    customer = Customer(system, actions)
    for sentence in journey.first:
        try:
            perform(customer, customer.script().add(script.said_in(actions, sentence), _WHO), f"a customer {sentence}")
        except Broken as broken:
            explanation = explanation_of(broken).prefixed("the journey fails before any fault is injected. ")
            raise Unknown(explanation) from broken
    repeated = customer.script(repeated=True)
    for sentence in journey.again:
        repeated.add(script.said_in(actions, sentence), _WHO)
    if patience:
        for step in repeated.steps:
            step["timeout_s"] = max(step["timeout_s"], patience)
            step["connect_s"] = patience
    demand_room(customer, repeated)
    return start(customer, repeated, " and ".join(journey.again), rate)


def demand_room(customer: Customer, made: Script) -> None:
    """Raises Refusal if the journey writes, and a store that its website uses is nearly full."""
    if any(step["method"] not in ("GET", "HEAD") for step in made.steps):
        demand_room_behind(customer.system)


def _id(session: Session) -> str:
    return str(session["values"].get("id"))


def _named(steps: Sequence[script.Step], attempt: str) -> list[script.Step]:
    return [one | {key: one.get(key, "").replace(SEQ, attempt) for key in ("id", "uuid")} for one in steps]


def _within(steps: Sequence[script.Step]) -> float:
    """One answer may take its whole timeout, not each of them."""
    return min(
        _LONGEST_S, float(max(one["timeout_s"] for one in steps) + sum(one["wait_s"] for one in steps)) + _TRAVEL_S
    )
