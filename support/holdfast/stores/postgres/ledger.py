"""The ledger read back: what customers were told against what every database member has stored."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Deadline, Unknown, eventually
from holdfast.clients.sql import QuestionFailed, Row
from holdfast.observer.ledger import LedgerVerdict, StoredRow, compare, row_of_table
from holdfast.observer.verdicts import NEEDED
from holdfast.scenario.comparison import Compared
from holdfast.scenario.incident import Incident
from holdfast.scenario.installation import Installation
from holdfast.scenario.traffic import INSTANCES, Traffic
from holdfast.scenario.workloads import Pod
from holdfast.scenario.world import World

CONFIRMED = "data that the database has confirmed"  # as the features call it
_READ_S = 15.0  # seconds for one reading of a few thousand rows on a busy machine
_WHOLE_S = 120.0  # seconds in which a former leader is promised to be back (JS-506)
_CATCH_UP_S = 30.0  # seconds until a follower has replayed what the leader had written when it was asked

_DIRECT = "SELECT client, seq, payload, checksum FROM {table} WHERE ledger_id = %s"
_WRITTEN = "SELECT pg_current_wal_lsn()::text AS position"
_REPLAYED = "SELECT pg_is_in_recovery() AND pg_last_wal_replay_lsn() >= %s::pg_lsn AS caught_up"
# Every index of the sales, with its tables: damage shows here before a customer finds it.
_SOUND = """
SELECT count(bt_index_check(i.indexrelid, true)) AS checked FROM pg_index i
JOIN pg_class c ON c.oid = i.indexrelid JOIN pg_am a ON a.oid = c.relam JOIN pg_class t ON t.oid = i.indrelid
JOIN pg_namespace n ON n.oid = t.relnamespace
WHERE n.nspname = 'public' AND a.amname = 'btree' AND i.indisvalid
"""
_TABLES = """
SELECT c.oid::regclass::text AS name FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE n.nspname = 'public' AND c.relkind = 'r'
"""


@dataclass(frozen=True, slots=True)
class ReadBack:
    """The ledger at several places."""

    verdicts: Sequence[LedgerVerdict]
    damage: Sequence[str] = ()  # what is wrong with the stored data itself

    def __str__(self) -> str:
        return "; ".join(map(str, self.verdicts)) or "read nowhere"


def read_at_leader(incident: Incident) -> ReadBack:
    """The ledger as whoever leads now has it, as soon as enough was confirmed after the last failure."""
    system, traffic = incident.system, incident.traffic
    return _read(incident, [("the leader", lambda: _rows(system, system.database.leader_address, traffic))])


def read_at(incident: Incident, place: str, rows: Callable[[], Iterable[StoredRow]]) -> ReadBack:
    """What customers were told against what their system itself shows them at one place, as soon as it was enough."""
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


def read_everywhere(incident: Incident) -> ReadBack:
    """The ledger on the leader, and on every follower as soon as it has replayed what the leader had.

    A machine that was away may find its instances taken from it just when they are back: a member that leaves is waited
    for once more, as long as full redundancy is promised to take. Raises Broken when it stays away.
    """
    incident.stop_all()
    for probe in incident.traffic.must_write:
        if not any(one.start >= incident.in_effect for one in incident.traffic.attempts(probe)):
            raise Unknown(f"nobody has tried {incident.traffic.all_titles[probe]} after the fault: nothing is known")
    members = incident.system.database.entry.least
    complete: ComplaintMatcher[ReadBack] = without_complaints(
        f"the ledger of {members} members",
        lambda read: [] if len(read.verdicts) >= members else [f"the ledger of {len(read.verdicts)} members: {read}"],
    )
    reason = "Not every database member is there to be read"
    return eventually(lambda _: _read_members(incident), complete, _WHOLE_S, reason, retrying=(QuestionFailed, Unknown))


def _read_members(incident: Incident) -> ReadBack:
    system, database = incident.system, incident.system.database
    leader = database.leading_pod()
    position = str(system.sql.value(leader.ip, _WRITTEN))
    followers = [pod for pod in database.pods() if pod.uid != leader.uid and not pod.leaving]
    for pod in followers:
        _catch_up(system, pod, position)
    return _read(incident, [(pod.name, _reader(system, pod, incident.traffic)) for pod in (leader, *followers)])


def keeps_every_confirmed_write(
    places: int,
    event: str = "missing after failover",
    causes: Sequence[str] = (),
    needed_after: int = NEEDED,
    what: str = "sales",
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
            return [*causes, *worst, *map(str, broken), *read.damage]
        for one, verdict in verdicts:
            if not verdict.kept:
                raise Unknown(f"{one.place}: {verdict}")
        if len(read.verdicts) < places:
            raise Unknown(f"the ledger was read at {len(read.verdicts)} places instead of {places}")
        return []

    return without_complaints("every confirmed write stored exactly once, as confirmed, and nothing else", complaints)


def keeps_what_was_confirmed(incident: Incident) -> ComplaintMatcher[ReadBack]:
    """The same on every member, told as this incident tells of what is missing.

    An observer that was lost with its machine has confirmed nothing after the fault, and need not have.
    """
    members, needed_after = incident.system.database.entry.least, 0 if incident.traffic.abandoned else NEEDED
    told = (incident.missing, incident.why_missing(), needed_after, incident.traffic.written)
    return keeps_every_confirmed_write(members, *told)


def confirmed_data(world: World) -> Compared:
    """Everything that was confirmed, beside what every member has."""
    incident = world.incident
    return Compared(CONFIRMED, keeps_what_was_confirmed(incident).complaints(read_stored(incident)))


def soundness(system: Installation) -> Sequence[str]:
    """What is wrong with indexes and tables of the shop on the leader; empty when they are sound."""
    leader, found = system.database.leader_address, []
    try:
        if int(system.sql.value(leader, _SOUND, within=_READ_S)) == 0:
            raise Unknown("no index was checked")
    except QuestionFailed as error:
        found.append(f"an index is not sound: {error.error}")
    for table in [str(row["name"]) for row in system.sql.ask(leader, _TABLES)]:
        rows = system.sql.ask(leader, "SELECT blkno, msg FROM verify_heapam(%s::regclass)", [table], within=_READ_S)
        found += [f"{table}, block {row['blkno']}: {row['msg']}" for row in rows]
    return found


Place = tuple[str, Callable[[], Iterable[StoredRow]]]


def _read(incident: Incident, places: Sequence[Place], probes: Sequence[str] = ()) -> ReadBack:
    traffic = incident.traffic
    incident.stop_all()
    attempts = traffic.attempts(*(probes or traffic.writers))
    rows_at = [(place, traffic.known(rows())) for place, rows in places]
    return ReadBack([compare(attempts, rows, place, incident.fault) for place, rows in rows_at])


def _reader(system: Installation, pod: Pod, traffic: Traffic) -> Callable[[], Iterable[StoredRow]]:
    return lambda: _rows(system, pod.ip, traffic)


def _rows(system: Installation, host: str, traffic: Traffic) -> list[StoredRow]:
    """What customers and the suite's own writers have confirmed, as one member has it. Raises QuestionFailed."""
    question = _DIRECT.format(table=system.database.table)
    direct = system.sql.ask(host, question, [traffic.ledger], within=_READ_S) if traffic.writes_directly else []
    return [*traffic.stored(host), *(_direct(traffic.ledger, row) for row in direct)]


def _direct(ledger: str, row: Row) -> StoredRow:
    return row_of_table(ledger, str(row["client"]), int(row["seq"]), str(row["payload"]), str(row["checksum"]))


def _catch_up(system: Installation, pod: Pod, position: str) -> None:
    def caught_up(_: Deadline) -> bool:
        return bool(system.sql.value(pod.ip, _REPLAYED, [position]))

    matcher: ComplaintMatcher[bool] = without_complaints(
        "caught up", lambda done: [] if done else ["it has not replayed the leader's writes"]
    )
    eventually(caught_up, matcher, _CATCH_UP_S, f"{pod.name} does not catch up", retrying=(QuestionFailed,))
