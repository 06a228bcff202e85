"""Checks of replicas without a fault: they have each write a moment later, and they are read-only."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.clients.sql import SqlClient, SqlError
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.world import World
from holdfast.stores.postgres.cluster import postgres_of
from holdfast.verdicts.attempts import Attempt

_READ_ONLY = "25006"  # the database's code for a write in a read-only transaction
_NO_TABLE = "42P01"  # and for a table that it does not know
_WRITE = "INSERT INTO {table} (ledger_id, client, seq, payload, checksum) VALUES (%s, 'refusal', 0, '', '')"
_TEMPORARY = "CREATE TEMPORARY TABLE refusal ()"  # for when no traffic has made the suite's table
_NEWEST = "SELECT 1 AS found FROM {table} WHERE ledger_id = %s AND client = %s AND seq >= %s LIMIT 1"
_DELAY = "SELECT setting::float / 1000 AS seconds FROM pg_settings WHERE name = 'recovery_min_apply_delay'"


def finds(system: Installation, pod: Pod, query: str, *parameters: object) -> bool:
    """A replica that lags far does not even have the table yet."""
    try:
        return bool(system.sql.ask(pod.ip, query, list(parameters)))
    except SqlError as error:
        if error.sqlstate != _NO_TABLE:
            raise
        return False


@dataclass(frozen=True, slots=True)
class WriteAttempts:
    """Name and SQLSTATE of each replica that a write was sent to; the SQLSTATE is empty if it accepted."""

    answers: Sequence[tuple[str, str]]


def try_to_write_to_followers(system: Installation) -> WriteAttempts:
    """One write straight to each replica, under the suite's own account and in its own table."""
    client: SqlClient = system.direct_sql
    ledger, write = f"hf:{system.run}:refusal", _WRITE.format(table=postgres_of(system).table)

    def code_at(pod: Pod) -> str:
        code = client.code(pod.ip, write, [ledger])
        return client.code(pod.ip, _TEMPORARY) if code == _NO_TABLE else code

    answers = [(pod.name, code_at(pod)) for pod in postgres_of(system).followers()]
    if not answers:
        raise Unknown("there is no replica to write to")
    return WriteAttempts(answers)


def are_refused_as_read_only() -> ComplaintMatcher[WriteAttempts]:
    def complaints(attempts: WriteAttempts) -> list[str]:
        wrong = [(name, code) for name, code in attempts.answers if code != _READ_ONLY]
        return [f"{name} {'accepted a write' if not code else f'refused with {code}'}" for name, code in wrong]

    return without_complaints("every replica refuses to be written to", complaints)


def behind(system: Installation, ledger: str, newest: Attempt) -> list[str]:
    """The replicas that are missing or lack a confirmed write, with their apply delay if they have one."""
    question, pods = _NEWEST.format(table=postgres_of(system).table), postgres_of(system).followers()
    least = postgres_of(system).entry.least - 1
    found = [] if len(pods) >= least else [f"{len(pods)} replicas instead of {least}"]
    for pod in pods:
        if not finds(system, pod, question, ledger, newest.probe, newest.seq):
            delay = float(system.sql.value(pod.ip, _DELAY))
            found.append(f"{pod.name} is {delay:g} s behind, as it is set" if delay else f"{pod.name} is behind")
    return found


def newest_write(world: World) -> Attempt:
    """What was confirmed a moment ago, as soon as writes are confirmed one after the other."""
    world.traffic.warm_up(world.suite.limits.warm_up)
    return next(one for one in reversed(world.traffic.attempts(world.traffic.leading)) if one.ok)


def demand_fresh_copies(world: World, limit: float) -> None:
    """Raises Broken unless every replica has what was confirmed last `limit` seconds later."""
    system, newest = world.installation, newest_write(world)
    everywhere: ComplaintMatcher[list[str]] = without_complaints("the newest write on every replica", lambda seen: seen)
    reason = f"A copy of the database is more than {limit:g} s behind"
    world.eventually(lambda _: behind(system, world.traffic.ledger, newest), everywhere, limit, reason)
