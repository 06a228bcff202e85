"""A journey as traffic: begun again and again by the observer, with a ledger of what its writes had confirmed."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import takewhile
from math import inf
from typing import Any

from holdfast.base.waiting import SYSTEM_CLOCK, Broken, Unknown
from holdfast.journeys import fresh, proof, script
from holdfast.journeys.customer import Customer, Session, target_of, wrong_answer
from holdfast.journeys.once import perform
from holdfast.journeys.records import SHOWN_S, Records, count_outcomes, leftover_of, stored
from holdfast.journeys.removal import Removal, Written
from holdfast.journeys.script import Script
from holdfast.observer.agent.journeys.performer import SEQ, Done
from holdfast.observer.plan import JourneyProbe, ProbePlan
from holdfast.profiles.actions import Action
from holdfast.profiles.website import Journey
from holdfast.report.caveats import attach_caveat
from holdfast.scenario.guards.safety import demand_room_behind
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.traffic import IN_RELEASE, LONGEST_S, OUTSIDE, THROUGH, Traffic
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
    trials: list[Done] = field(default_factory=list)  # attempts that the suite has made itself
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
        """How many attempts were made since then, and how many there will be if the run is killed now."""
        assert self.customer is not None
        assert self.probe is not None
        made = sum(run.journal.count_without(OUTSIDE) for run in (self.run, *self.others))
        seconds = SYSTEM_CLOCK.now() - since
        if self.journal:
            return made + 1, made + 1  # with the trial
        made = max(made, int(self.probe.rate * seconds)) + 1  # the journal is not read all the time
        goes_on = _ORPHANED_S if self.customer.system.left_data.has_janitor else max(0.0, LONGEST_S - seconds)
        most = len(self.trials) + self.allowed * (1 + len(self.others)) if self.allowed else inf
        return int(min(most, made)), int(min(most, made + self.probe.rate * goes_on))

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
        private = {name: run.private for run in self.others for name in run.journal.rates}
        for one in self.attempts(self.leading, *private):
            if str(number) in one.facts and (facts := private.get(one.probe, self.run.private)):
                yield one, facts.of(one).get(str(number), {})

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
        assert self.customer is not None
        assert self.probe is not None
        journey, probes = self.probe.journey, []
        for number, (name, address) in enumerate(entrances.items()):
            site = journey["site"] | {"base": f"{journey['site']['base'].partition(':')[0]}://{address}"}
            own = {**journey, "site": site, "steps": _named(journey["steps"], f"{SEQ}e{number}")}
            probes.append(
                JourneyProbe(f"{THROUGH}-{name}", min(self.probe.rate, _ENTRANCE_RATE), self.probe.within, own)
            )
        if probes:
            plan = ProbePlan(probes, LONGEST_S, yields=True, most=self.allowed)
            self.others.append(self.customer.system.observer.start(plan))


def start(customer: Customer, made: Script, title: str, rate: float) -> Journeys:
    """Tries the journey once, then starts it. Raises Unknown when it fails, or a write of it cannot be read back."""
    system = customer.system
    shares = [system.left_data.expect(leftover_of(customer, write)) for write in made.writes]
    trials, first = list[Done](), SYSTEM_CLOCK.now()
    made = _with_own_names(customer, made, trials)
    tried, person = trials[-1], customer
    customer = replace(person, values=dict(person.values))  # a later step may sign out, or in to another account
    records = {number: Records(customer, made, write) for number, write in enumerate(made.writes)}
    begun: list[Journeys] = []

    def sent(number: int) -> list[Written]:
        writes = filter(None, (one.writes.get(str(number)) for one in trials))
        own = (Written(one, first, first if one["session"] is records[number].trial else -inf) for one in writes)
        return [*own, *(write for one in begun for write in one.sent(number))]

    def count(number: int) -> None:
        shares[number].stays(*count_outcomes(written.write for written in sent(number) if not written.lost))

    def remove(number: int) -> None:
        for caveat in Removal(records[number], sent(number), shares[number]).run():
            attach_caveat(caveat)

    def before(number: int) -> Session | None:
        """An attempt up to this write, if an earlier one has its {id}: that one must not be taken for it."""
        ids = {key: write["session"]["values"].get("id") for key, write in tried.writes.items()}
        steps = list(takewhile(lambda step: number not in step["writes"], made.steps))
        if ids[str(number)] not in (ids[str(key)] for step in steps for key in step["confirms"]):
            return None
        trials.append(part := customer.perform(steps, f"part{number:02d}"))
        if part.step >= 0:
            raise Unknown(f"the journey fails before any fault is injected: {title}\n{wrong_answer(part, steps)}")
        return {"values": part.values, "cookies": part.cookies, "headers": part.headers}

    def tell_forgotten(number: int) -> None:
        """An action that removes by {prefix} alone has removed them, too."""
        needs = script.used(undo := made.writes[number].undo)
        if begun and ("id" in needs or "prefix" not in needs) and (forgotten := begun[0].forgotten(number)):
            least, most = shares[number].count()
            shares[number].stays(least, most - least + forgotten)
            if undo:
                told = f"their names begin with {customer.shared.prefix}\n{_FORGOTTEN.capitalize()}."
                raise Unknown(f"{forgotten} written records could not be deleted; {told}")

    for number, write in enumerate(made.writes):  # after the removal
        system.clean_up(f'tell what is left of "{write.sentence}"', partial(tell_forgotten, number))
    for number in (number for number, one in records.items() if one.write.undo):
        system.clean_up(f'remove what "{made.writes[number].sentence}" has written', partial(remove, number))
    for number, write in enumerate(made.writes):  # before the removal, which may be left out or fail
        system.clean_up(f'count what "{write.sentence}" has written', partial(count, number))
    if tried.step >= 0:
        raise Unknown(f"the journey fails before any fault is injected: {title}\n{wrong_answer(tried, made.steps)}")
    fresh.refuse_one_key(made.steps)
    readable = {
        key: one.calibrated(tried.writes[str(key)]["session"], before(key))
        for key, one in records.items()
        if one.write.read
    }
    records |= readable
    probe = JourneyProbe(WRITES, rate, _within(made.steps), customer.told(made.steps))
    limit = system.profile.most_journeys
    writes = made.writes or any(map(fresh.changes, made.steps))
    allowed = max(1, limit - len(trials) - _FOR_PROOF * len(readable)) if writes else 0
    for share in shares:
        share.count = lambda: (1, limit)
    system.left_data.record()
    run = system.observer.start(ProbePlan([probe], LONGEST_S, yields=True, most=allowed))
    most = _MOST_REQUESTS / script.requests(made.steps)
    begun.append(
        Journeys(
            run,
            customer.shared.prefix,
            WRITES,
            titles={WRITES: title},
            most=most,
            target=target_of(system),
            customer=customer,
            probe=probe,
            records=readable,
            trials=trials,
            allowed=allowed,
            needed_in_release=_SAMPLE,
        )
    )
    customer.follow(begun[0])
    person.traffic = begun[0]
    for share in shares:
        share.count = partial(begun[0].estimate, SYSTEM_CLOCK.now())
    return begun[0]


def _with_own_names(customer: Customer, made: Script, trials: list[Done]) -> Script:
    """The first of the `fresh.variants` that the website does not refuse, or the last. Adds each try to `trials`."""
    for steps in fresh.variants(made.steps, partial(customer.shared.name, SEQ)):
        trials.append(tried := customer.perform(steps, f"tried{len(trials) + 1}"))
        if tried.step < 0 or not 0 < tried.status < 500:
            break
    return replace(made, steps=steps)


def start_usual(
    system: Installation, actions: Mapping[str, Action], journey: Journey, rate: float, patience: float = 0.0
) -> Journeys:
    """The journey of the profile; no timeout is shorter than `patience` seconds. Raises Unknown as `start` does."""
    customer = Customer(system, actions)
    for sentence in journey.first:
        try:
            perform(customer, customer.script().add(script.said_in(actions, sentence), _WHO), f"a customer {sentence}")
        except Broken as broken:
            raise Unknown(f"the journey fails before any fault is injected. {broken}") from broken
    made = customer.script(repeated=True)
    for sentence in journey.again:
        made.add(script.said_in(actions, sentence), _WHO)
    for step in made.steps if patience else ():
        step["timeout_s"], step["connect_s"] = max(step["timeout_s"], patience), patience
    demand_room(customer, made)
    return start(customer, made, " and ".join(journey.again), rate)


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
