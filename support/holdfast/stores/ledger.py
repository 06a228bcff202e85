"""Reads the ledger back: the confirmed writes against what every member of a store has stored."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from functools import partial

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Unknown, eventually
from holdfast.clients.sql import QuestionFailed
from holdfast.profiles.stores import DATABASE
from holdfast.report.caveats import attach_caveat
from holdfast.scenario import lost_writes
from holdfast.scenario.comparison import Compared
from holdfast.scenario.incident import Incident, incident_of
from holdfast.scenario.traffic import INSTANCES, Traffic
from holdfast.scenario.world import World
from holdfast.stores.failover import Failover
from holdfast.stores.store import Store, store_of
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.ledger import LedgerVerdict, StoredRow, compare
from holdfast.verdicts.verdict import NEEDED

_WHOLE_S = 120.0  # seconds in which a former primary is promised to be back


@dataclass(frozen=True, slots=True)
class ReadBack:
    """The ledger at several places."""

    verdicts: Sequence[LedgerVerdict]
    damage: Sequence[str] = ()  # what is wrong with the stored data itself

    def __str__(self) -> str:
        return "; ".join(map(str, self.verdicts)) or "read nowhere"


def confirmed(noun: str) -> str:
    """What features call the confirmed writes of such a store."""
    return f"data that the {noun} has confirmed"


def read_at_leader(incident: Incident) -> ReadBack:
    """The ledger as the database's primary has it, as soon as enough was confirmed after the last failure."""
    store = store_of(incident.system, DATABASE)
    return _read(incident, [("the leader", lambda: store.stored(store.leading_pod(), incident.traffic))])


def read_at(incident: Incident, place: str, rows: Callable[[], Iterable[StoredRow]]) -> ReadBack:
    """The confirmed writes against what the system itself lists at one place, once enough were confirmed."""
    return _read(incident, [(place, rows)], (incident.traffic.leading, INSTANCES))


def read_stored(incident: Incident) -> ReadBack:
    """The ledger on every member, and as the system itself lists it; and whether the stored data is sound."""
    read, listed = read_everywhere(incident), _listed(incident.traffic)
    own = [] if listed is None else read_at(incident, "the customers' own list", lambda: listed).verdicts
    return ReadBack([*read.verdicts, *own], incident.system.damage())


def _listed(traffic: Traffic) -> Iterable[StoredRow] | None:
    """The first list that can be read: an application is back in service a moment after its database."""
    reason = "The system does not list what it has confirmed"
    whatever: ComplaintMatcher[Iterable[StoredRow] | None] = without_complaints("a list", lambda _: [])
    return eventually(lambda _: traffic.listed(), whatever, _WHOLE_S, reason, retrying=(Unknown,))


def read_everywhere(incident: Incident, noun: str = DATABASE) -> ReadBack:
    """The ledger on the primary, and on every replica once it has replayed the primary's writes.

    Pods of a lost node may be evicted just when it is back: a terminating member is waited for once more, as long as
    full redundancy is promised to take. Raises Broken when it stays away.
    """
    incident.stop_all()
    for probe in incident.traffic.must_write:
        if not any(one.start >= incident.in_effect for one in incident.traffic.attempts(probe)):
            raise Unknown(f"there were no {incident.traffic.all_titles[probe]} after the fault: nothing is known")
    store = store_of(incident.system, noun)
    members = store.holding
    complete: ComplaintMatcher[ReadBack] = without_complaints(
        f"the ledger of {members} members",
        lambda read: [] if len(read.verdicts) >= members else [f"the ledger of {len(read.verdicts)} members: {read}"],
    )
    reason, passing = f"Not every {noun} member is there to be read", (QuestionFailed, Unknown)
    return eventually(lambda _: _read_members(incident, store), complete, _WHOLE_S, reason, retrying=passing)


def _read_members(incident: Incident, store: Store) -> ReadBack:
    leader = store.leading_pod()
    followers = [pod for pod in store.holders() if pod.uid != leader.uid]
    store.await_caught_up(incident.world, leader, followers)
    return _read(incident, [(pod.name, partial(store.stored, pod, incident.traffic)) for pod in (leader, *followers)])


def keeps_every_confirmed_write(
    places: int,
    event: str = "missing after failover",
    causes: Sequence[str] = (),
    needed_after: int = NEEDED,
    what: str = "writes",
    place_lost: Callable[[Sequence[LedgerVerdict]], Sequence[str]] = lambda _: (),
) -> ComplaintMatcher[ReadBack]:
    """Matches when at so many places at least nothing is lost, doubled, altered or unasked for.

    `event` ends the sentence about what is lost, `causes` begin it. Raises Unknown when too few writes were confirmed
    before or after the fault to say anything, or when the ledger was read at too few places.
    """

    def complaints(read: ReadBack) -> list[str]:
        verdicts = [(one, one.judge(needed_after=needed_after)) for one in read.verdicts]
        broken = [one for one, verdict in verdicts if verdict.kind == "broken"]
        lost = [one for one in broken if one.lost]
        if broken or read.damage:
            worst = [f"confirmed {what} {event}: {max(len(one.lost) for one in lost)}"] if lost else []
            return [*causes, *worst, *place_lost(read.verdicts), *map(str, broken), *read.damage]
        for one, verdict in verdicts:
            if not verdict.kept:
                raise Unknown(f"{one.place}: {verdict}")
        if len(read.verdicts) < places:
            raise Unknown(f"the ledger was read at {len(read.verdicts)} places instead of {places}")
        return []

    return without_complaints("every confirmed write stored exactly once, as confirmed, and nothing else", complaints)


def keeps_what_was_confirmed(incident: Incident, noun: str = DATABASE) -> ComplaintMatcher[ReadBack]:
    """The same on every member, with this incident's wording and causes for missing writes.

    An observer that was lost with its node has confirmed nothing after the fault, and need not have.
    """
    members, needed_after = store_of(incident.system, noun).holding, 0 if incident.traffic.abandoned else NEEDED
    told = (incident.missing, incident.why_missing(), needed_after, incident.traffic.written)
    return keeps_every_confirmed_write(members, *told, partial(lost_writes.of_store, incident))


def confirmed_data(world: World, noun: str = DATABASE) -> Compared:
    """Everything that was confirmed, beside what every member has."""
    incident = incident_of(world)
    read = read_stored(incident) if noun == DATABASE else read_everywhere(incident, noun)
    found = keeps_what_was_confirmed(incident, noun).complaints(read)
    causes = store_of(world.installation, noun).why_lost(read.verdicts) if found else ()
    return Compared(confirmed(noun), [*causes, *found, *(_lost_by_way(incident, read) if found else ())])


def _lost_by_way(incident: Incident, read: ReadBack) -> list[str]:
    lost = Counter(name.rpartition("-")[0] for name in {name for one in read.verdicts for name in one.lost})
    ways = incident.ways if isinstance(incident, Failover) and lost else ()
    return [f"lost {incident.traffic.all_titles[probe]}: {lost[probe]}" for probe in ways]


Place = tuple[str, Callable[[], Iterable[StoredRow]]]


def _read(incident: Incident, places: Sequence[Place], probes: Sequence[str] = ()) -> ReadBack:
    traffic = incident.traffic
    incident.stop_all()
    attempts = traffic.attempts(*(probes or traffic.writers))
    attempts = list(incident.promised(attempts)) if isinstance(incident, Failover) else attempts
    rows_at = [(place, traffic.known(rows())) for place, rows in places]
    for _, rows in rows_at[:1]:
        _tell_uncopied(traffic, attempts, rows)
    return ReadBack([incident.tolerated(compare(attempts, rows, place, incident.fault)) for place, rows in rows_at])


def _tell_uncopied(traffic: Traffic, attempts: Sequence[Attempt], rows: Sequence[StoredRow]) -> None:
    """Writes that no replica had break no promise when they are gone. But their clients were told OK."""
    if uncopied := {(one.probe, one.seq) for one in attempts if one.outcome == "uncopied"}:
        for probe, count in Counter(probe for probe, _ in uncopied - {row.key for row in rows}).items():
            way = traffic.all_titles.get(probe, probe)
            attach_caveat(f"{count} writes ({way}) were accepted before a replica had them, and are gone.")
