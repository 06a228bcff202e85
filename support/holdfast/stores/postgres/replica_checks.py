"""Replica checks that need no fault: replicas receive each write promptly, and they are read-only."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.plugin.store import (
    ComplaintMatcher,
    Installation,
    Pod,
    SqlClient,
    SqlError,
    Unknown,
    World,
    without_complaints,
)
from holdfast.plugin.traffic import Attempt
from holdfast.stores.postgres.cluster import postgres_of

_READ_ONLY = "25006"  # SQLSTATE read_only_sql_transaction
_NO_TABLE = "42P01"  # SQLSTATE undefined_table
_WRITE = "INSERT INTO {table} (ledger_id, client, seq, payload, checksum) VALUES (%s, 'refusal', 0, '', '')"
_TEMPORARY = "CREATE TEMPORARY TABLE refusal ()"  # used if no writer has created the test table
_NEWEST = "SELECT 1 AS found FROM {table} WHERE ledger_id = %s AND client = %s AND seq >= %s LIMIT 1"
_DELAY = "SELECT setting::float / 1000 AS seconds FROM pg_settings WHERE name = 'recovery_min_apply_delay'"


def query_returns_rows(system: Installation, pod: Pod, query: str, *parameters: object) -> bool:
    """Return whether a query returns any row on this pod. A missing table, as on a lagging replica, counts as none."""
    try:
        return bool(system.sql.ask(pod.ip, query, list(parameters)))
    except SqlError as error:
        if error.sqlstate != _NO_TABLE:
            raise
        return False


@dataclass(frozen=True, slots=True)
class WriteAttempts:
    """Name and SQLSTATE of each replica that a write was sent to; the SQLSTATE is empty if it accepted."""

    sqlstates: Sequence[tuple[str, str]]


def try_to_write_to_replicas(system: Installation) -> WriteAttempts:
    """Try one write to the test table directly on each replica, and return the results."""
    postgres_of(system).require_may_write(needs_space=False)
    client: SqlClient = system.direct_sql
    ledger, write = f"hf:{system.run}:refusal", _WRITE.format(table=postgres_of(system).table)

    def try_write(pod: Pod) -> str:
        """Try to write on a pod. Return the error's SQLSTATE, or an empty string if the write succeeded."""
        code = client.code(pod.ip, write, [ledger])
        return client.code(pod.ip, _TEMPORARY) if code == _NO_TABLE else code

    results = [(pod.name, try_write(pod)) for pod in postgres_of(system).followers()]
    if not results:
        raise Unknown("there is no replica to write to")
    return WriteAttempts(results)


def are_refused_as_read_only() -> ComplaintMatcher[WriteAttempts]:
    """Return a matcher that requires every replica to have rejected the write with a read-only error."""

    def complaints(attempts: WriteAttempts) -> list[str]:
        problems = []
        for name, code in attempts.sqlstates:
            if not code:
                problems.append(f"{name} accepted a write")
            elif code != _READ_ONLY:
                problems.append(f"{name} rejected the write with SQLSTATE {code}, which is not the read-only error")
        return problems

    return without_complaints("every replica rejects writes", complaints)


def describe_lagging_replicas(system: Installation, ledger: str, newest: Attempt) -> list[str]:
    """Return a message if replicas are missing, and one for each replica that lacks the `newest` write."""
    query, pods = _NEWEST.format(table=postgres_of(system).table), postgres_of(system).followers()
    expected = postgres_of(system).entry.min_pods - 1
    problems = [] if len(pods) >= expected else [f"{len(pods)} replicas instead of {expected}"]
    for pod in pods:
        if not query_returns_rows(system, pod, query, ledger, newest.probe, newest.seq):
            delay = float(system.sql.value(pod.ip, _DELAY))
            if delay:
                problems.append(f"{pod.name} is {delay:g} s behind because of its recovery_min_apply_delay")
            else:
                problems.append(f"{pod.name} is behind the primary")
    return problems


def newest_write(world: World) -> Attempt:
    """Wait until writes succeed steadily, and return the latest confirmed one."""
    world.traffic.warm_up(world.suite.limits.warm_up)
    return next(attempt for attempt in reversed(world.traffic.attempts(world.traffic.leading)) if attempt.ok)


def require_replicas_current(world: World, limit: float) -> None:
    """Raise Broken unless the latest confirmed write reaches every replica within `limit` seconds."""
    system, newest = world.installation, newest_write(world)
    matcher: ComplaintMatcher[list[str]] = without_complaints(
        "the newest write on every replica", lambda problems: problems
    )
    reason = f"A replica of the database is more than {limit:g} s behind"
    world.eventually(lambda _: describe_lagging_replicas(system, world.traffic.ledger, newest), matcher, limit, reason)
