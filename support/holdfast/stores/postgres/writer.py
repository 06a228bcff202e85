"""Starts holdfast's writers, which insert rows directly into the test table."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

from holdfast.plugin.store import (
    DIRECT,
    MAX_PROBE_RUN_S,
    MEMBER_QUERY_TIMEOUT_S,
    MINORITY,
    Deadline,
    EndpointWriters,
    Installation,
    Pod,
    ProbePlan,
    SqlClient,
    SqlError,
    Traffic,
    WriteEndpoint,
    new_ledger,
)
from holdfast.stores.postgres import endpoints, host_lists
from holdfast.stores.postgres.accounts import SLOW_RATE
from holdfast.stores.postgres.cluster import Postgres, postgres_of

_RATE = 10.0  # writes per second; each opens a connection, which costs the primary a process
# The rate when other writers provide the precise timing. Ten a second used a seventh of two slow CPUs, which was enough
# to saturate them.
_SECONDARY_RATE = 5.0
# Under a lower CPU limit the logins, at about 10 ms each, would starve the server and slow down its restart.
_LOW_CPU_LIMIT = 0.3
_GENTLE_RATE = 4.0
_GENTLE_MAX_RATE = 20.0

_PROBE = f"{__package__}.probe"
_CLEAN_UP_TIMEOUT_S = 3.0  # the janitor, which requests the clean-up, waits for 5 s


@dataclass(frozen=True, slots=True)
class DirectProbeSpec:
    """The configuration of a probe that inserts rows into the test table, by default each on a new connection."""

    name: str
    rate: float
    host: str  # the primary Service, or the address of one member
    user: str
    password: str = field(repr=False)
    database: str = ""
    ledger: str = ""
    table: str = "holdfast.ledger"
    port: int = 5432
    connect_s: float = 1.0  # seconds until connected
    statement_s: float = 2.0  # seconds until confirmed
    tls: Mapping[str, str] | None = field(default=None, repr=False)
    keeps: bool = False  # whether it uses a connection for as long as that works
    server: str = "member"  # the SQL expression that identifies the server which confirmed a write

    def spec(self) -> dict[str, Any]:
        """Return the probe's specification for the observer.

        The probe gets its own process, because SCRAM takes milliseconds of CPU that must not delay other probes.
        """
        return {"kind": _PROBE, "own_process": True, **{name: getattr(self, name) for name in self.__slots__}}

    def query_spec(self, statement: str) -> dict[str, Any]:
        """Return an observer query that runs a statement with this probe's host and account."""
        connection = {name: getattr(self, name) for name in ("host", "port", "user", "password", "database", "tls")}
        return {"kind": "sql", **connection, "statement": statement, "within": _CLEAN_UP_TIMEOUT_S}


def direct_probe(
    system: Installation, name: str, host: str, ledger: str, rate: float = _SECONDARY_RATE
) -> DirectProbeSpec:
    """Return the configuration of a probe that inserts test rows at `host`, each on a new connection."""
    database = postgres_of(system)
    account = database.credentials_for(database.account)
    address, port = SqlClient.split_host_port(host, database.port)
    probe = DirectProbeSpec(
        name,
        rate,
        address,
        account.user,
        account.password,
        account.database,
        ledger,
        table=database.table,
        port=port,
        tls=account.tls,
    )
    return replace(probe, connect_s=SqlClient.host_list_timeout(address) or probe.connect_s)


def write(system: Installation) -> Traffic:
    """Start a writer for each endpoint. It opens a new connection for each row."""
    database = postgres_of(system)
    ledger = new_ledger(system)
    host_lists.report_assumed_timeout(database.entry)
    database.require_access()
    # This raises if an endpoint is blocked or leads to another database. The writers measure any other problem.
    endpoints.check_write_endpoints(database)
    database.require_may_write()
    database.require_unused_test_table()
    # Registered first, so that it runs after the writers have ended and the database has recovered.
    system.clean_up("remove the rows of the writers", lambda: database.ledger_table.remove_ledger(ledger))
    try:
        database.ledger_table.create(ledger)
    except SqlError:
        database.view(Deadline(MEMBER_QUERY_TIMEOUT_S))  # raises a clearer error if a pooler rejects holdfast
        raise
    has_little_cpu = _has_little_cpu(database)
    write_endpoints = database.entry.write_endpoints

    def probe(endpoint: WriteEndpoint, name: str, rate: float) -> DirectProbeSpec:
        return direct_probe(system, name, endpoints.address_of(database, endpoint), ledger, rate)

    primary_probe = direct_probe(system, DIRECT, database.primary_address, ledger)
    clean_up_queries = [
        primary_probe.query_spec(statement) for statement in database.ledger_table.clean_up_statements(ledger)
    ]
    start = partial(EndpointWriters.start, database, probe=probe, ledger=ledger, leading=DIRECT, left=clean_up_queries)
    if database.slow_write_seconds:
        writers = start(write_endpoints[:1], rate=SLOW_RATE, seconds=database.slow_write_seconds)
        writers.specification = replace(writers.specification, max_rate=0.0)
    elif has_little_cpu:
        writers = start(write_endpoints, rate=_GENTLE_RATE)
        writers.specification = replace(writers.specification, max_rate=_GENTLE_MAX_RATE, dense_during_fault=False)
    else:
        writers = start(write_endpoints, rate=max(_RATE, _SECONDARY_RATE * len(write_endpoints)))
    return writers


def _has_little_cpu(database: Postgres) -> bool:
    """Return whether any member's CPU limit is too low for the usual rate."""
    return any(0 < spec.cpu_limit < _LOW_CPU_LIMIT for spec in database.system.parts.specs(database.name).values())


def start_member_writer(system: Installation, traffic: Traffic, pod: Pod, *, keeps: bool = False) -> None:
    """Start a writer on a member's node that writes directly to that member. With `keeps`, it reuses its connection."""
    probe = replace(direct_probe(system, MINORITY, pod.ip, traffic.ledger), keeps=keeps)
    traffic.running_probes.required_writers.append(MINORITY)
    traffic.running_probes.extra_runs.append(system.observer.start(ProbePlan([probe], MAX_PROBE_RUN_S), node=pod.node))
