"""Writers of the suite's own: straight to a database member, into a table that nobody else uses."""

from __future__ import annotations

from support.clients.sql import place_of
from support.components.installation import Installation
from support.components.traffic import DIRECT, LONGEST_S, MINORITY, Traffic, new_ledger
from support.components.workloads.workloads import Pod
from support.observers.plan import DirectProbe, ProbePlan

_RATE = 10.0  # writes per second: new connections, each costs the leader a process
# Beside other writers, who tell the time more finely. Ten took a seventh of two slow processors, which then were full.
_BESIDE_RATE = 5.0


def direct_probe(system: Installation, name: str, host: str, ledger: str, rate: float = _BESIDE_RATE) -> DirectProbe:
    """Writes into the suite's own table, on a new connection each time."""
    database = system.database
    account, password = database.entry.account, system.secret(database.entry.account.secret)
    address, port = place_of(host, database.entry.port)
    where = (address, account.user, password, account.database, ledger)
    return DirectProbe(name, rate, *where, table=database.table, port=port)


def write(system: Installation) -> Traffic:
    """Somebody writes to whoever leads, each time on a new connection to the address for writes."""
    database, ledger = system.database, new_ledger(system)
    database.demand_access()
    # Before there is anything to remove; undone after the writers have ended and the database is whole again.
    system.clean_up("remove the rows of the writers", lambda: database.own_table.forget(ledger))
    database.own_table.make(ledger)
    probe = direct_probe(system, DIRECT, database.leader_address, ledger, _RATE)
    left = [probe.asking(statement) for statement in database.own_table.left(ledger)]
    run = system.observer.start(ProbePlan([probe], LONGEST_S, left))
    return Traffic(run, ledger, DIRECT, who="programs", written="writes", members=database)


def write_beside(system: Installation, traffic: Traffic, pod: Pod) -> None:
    """Somebody on a member's own machine writes straight to that member."""
    probe = direct_probe(system, MINORITY, pod.ip, traffic.ledger)
    traffic.must_write.append(MINORITY)
    traffic.others.append(system.observer.start(ProbePlan([probe], LONGEST_S), node=pod.node))
