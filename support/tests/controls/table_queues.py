"""Controls of the sentences about messages, and about all servers of a store."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from holdfast.findings import rules
from holdfast.findings.finding import as_findings
from holdfast.observer.agent.ledger_ids import make_ledger_id
from holdfast.observer.agent.result import Consumed
from holdfast.scenario.traffic import DIRECT
from holdfast.stores.common.health_checks import InspectedMembers
from holdfast.stores.postgres.failover import PostgresFailover
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.history import History, ObservedAttempts, ReadBack, Reading
from holdfast.verdicts.ledger import StoredRow
from holdfast.verdicts.order import InOrder
from holdfast_examples.jewelry_shop.binding.customers import SALES
from support.tests.controls.control import Control, fake, looked_at, thing
from support.tests.controls.customers import FAULT, attempts, failover, specified
from support.tests.controls.table_disturbances import BESIDE, cut_off

READER = "reader"


def sent(away: float = 5.0) -> list[Attempt]:
    """Return ten writes per second, which fail for `away` seconds after the fault."""
    return [
        replace(attempt, checksum=make_ledger_id("ledger", DIRECT, attempt.seq, "").checksum)
        for attempt in attempts(DIRECT, away)
    ]


def polls(writes: Sequence[Attempt], silent: float = 0.0, since: float = FAULT) -> list[Attempt]:
    """Return a consumer's poll after each write. It receives nothing for `silent` seconds, and then the backlog."""
    found, waiting = [], list[Consumed]()
    for attempt in writes:
        text, at = str(make_ledger_id("ledger", DIRECT, attempt.seq, "")), attempt.end + 0.01
        waiting += [Consumed("deliver", text, "ok", attempt.key, attempt.seq)] if attempt.ok else []
        got, waiting = ([], waiting) if since <= at < since + silent else (waiting, [])
        found.append(Attempt(READER, attempt.seq, at, at, at + 0.01, "ok", consumed=got))
    return found


def read_by(writes: Sequence[Attempt], reads: Sequence[Attempt]) -> PostgresFailover:
    """An incident under these writes and this consumer."""
    made = failover(writes, beside=reads)
    made.traffic.leading = DIRECT
    specified(made.traffic, consumers=[READER])
    return made


def stored(writes: Sequence[Attempt], kept: Sequence[Attempt], reads: Sequence[Attempt] = ()) -> ReadBack:
    """Return a read-back from three servers, which each hold the acknowledged writes of `kept` in order."""
    rows = [StoredRow(attempt.probe, attempt.seq, attempt.checksum) for attempt in kept if attempt.ok]
    history = History([ObservedAttempts([*writes, *reads], 0.0)], FAULT, "ledger")
    return ReadBack.of(history, [Reading(f"db-{number}", rows) for number in range(3)])


def servers(*wrong: str) -> InspectedMembers:
    """Return the servers of a fake store that reports the given texts as both problems and findings."""
    store: Any = fake(
        name="queue",
        entry=fake(noun="queue"),
        system=fake(profile=fake(may_lose_data=lambda _: False)),
        problems=lambda _: [*wrong],
        findings=lambda *_: as_findings(wrong, rules.UNSAFE_SETTING),
    )
    return InspectedMembers(store)


_SENT = sent()
_INCIDENT, _WHOLE = read_by(_SENT, polls(_SENT)), stored(_SENT, _SENT)
_ORDERED: dict[str, Any] = {"readers.find_any_store": fake(checkers=[InOrder()])}
_NO_MORE: dict[str, Any] = {"health_checks._attach_findings": []}

CONTROLS: dict[str, Control] = {
    "presence of all servers": thing(servers(), servers("log-1 does not answer")),
    "safety without one server": thing(servers(), servers("the messages have no copy"), **_NO_MORE),
    "return of the senders": thing(failover(attempts(SALES, 5.0)), failover(attempts(SALES, 40.0))),
    "return of the readers": thing(read_by(_SENT, polls(_SENT, 20.0)), read_by(_SENT, polls(_SENT, 70.0))),
    "server that is cut off": thing(cut_off(20.0), cut_off(50.0), BESIDE),
    "delivery of every message": looked_at("readers._read_back", _WHOLE, stored(_SENT, _SENT[1:]), _INCIDENT),
    "order of the messages": looked_at("readers._read_back", _WHOLE, stored(_SENT, _SENT[::-1]), **_ORDERED),
}
