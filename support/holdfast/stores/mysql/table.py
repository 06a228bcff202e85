"""holdfast's test table: one for each scenario, created before its fault and dropped after the recovery.

Galera pauses all commits during any DDL, and a replica stops permanently at a row whose table it lacks. So the table is
created only in a healthy store, and all DDL is replicated. The client generates each row's key, so that keys cannot
collide after a failover.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence

from holdfast.plugin.ownership import COMMENT, NotOwned
from holdfast.plugin.store import (
    MAX_PROBE_RUN_S,
    Leftover,
    StoredRow,
    StoreProbe,
    Unknown,
    attach_caveat,
    new_ledger,
    row_of_note,
    unsafe_target,
)
from holdfast.stores.mysql.client import QUERY_TIMEOUT_S, Json, MysqlClient, MysqlQueryFailed
from holdfast.stores.mysql.member import MysqlMember

_HOLDFAST_DATABASE = "holdfast"  # the only database that holdfast ever creates
_LEFTOVER_KIND = "tables of holdfast"
_OWNERSHIP_COMMENTS = (COMMENT, f"{COMMENT}, in a database that holdfast created")
_CREATE_TABLE_SQL = """CREATE TABLE IF NOT EXISTS `{}` (
  client VARCHAR(40) NOT NULL, seq BIGINT NOT NULL, note VARCHAR(255) NOT NULL, PRIMARY KEY (client, seq)
) ENGINE = InnoDB DEFAULT CHARSET = ascii COMMENT = '{}'"""
_LISTING = """SELECT TABLE_NAME AS name, TABLE_COMMENT AS comment, TIMESTAMPDIFF(SECOND, CREATE_TIME, NOW()) AS age
  FROM information_schema.TABLES WHERE TABLE_SCHEMA = '{}'"""
_IN_USE_S = MAX_PROBE_RUN_S + 300  # the longest that a scenario may write to its table and then read it
_NOT_FOUND_CODES = (1049, 1146)  # no such database, no such table


class MysqlTestTable:
    """The table that holds one scenario's test writes."""

    def __init__(self, client: MysqlClient, members: Sequence[MysqlMember]) -> None:
        """Check that the table can safely be created on these members, or raise AccessDenied or Refusal.

        Nothing is written yet.
        """
        self._client = client
        self.ledger = new_ledger(client.store.system)
        self._marker_seq = 0
        self.name = "holdfast_" + re.sub("[^a-z0-9]", "_", self.ledger.lower())[-50:]
        self._galera = members[0].in_galera
        self._use_database_sql = f"USE `{client.database}`"
        self._may_be_replica = any(member.may_replicate for member in members)
        for member in members:
            client.require_write_privileges(member)
            if not member.has_database and client.database != _HOLDFAST_DATABASE:
                problem = f"{member.name} has no database {client.database}, so holdfast cannot create its test table."
                raise unsafe_target(problem, "Nothing was written. Correct `account.database` in the profile.")
            if member.in_galera and member["wsrep_osu_method"] != "TOI":
                problem = (
                    f"{member.name} has wsrep_OSU_method = {member['wsrep_osu_method']}: the other members would "
                    "receive rows for a table that they do not have, and stop."
                )
                raise unsafe_target(problem, "Nothing was written. Set wsrep_OSU_method to TOI.")

    def create_table(self, host: str, cleanup_hosts: Callable[[], Sequence[str]]) -> None:
        """Create the table on `host`, and register its removal from `cleanup_hosts()` at the end of the scenario.

        Raise NotOwned if holdfast did not create an existing table of this name, and `MysqlQueryFailed` if SQL fails.
        """
        store = self._client.store
        same_name_sql = f"{_LISTING.format(self._client.database)} AND TABLE_NAME = '{self.name}'"
        for row in self._client.run_sql(host, same_name_sql):
            if row["comment"] not in _OWNERSHIP_COMMENTS:
                raise NotOwned(f"The table {self._client.database}.{self.name}", "Run the scenario again.")
        if self._may_be_replica:
            attach_caveat(
                f'The store "{store.name}" accepts writes, so holdfast treats it as a primary. To rule out that it is '
                "a replica, the account needs SLAVE MONITOR (MariaDB) or REPLICATION CLIENT."
            )
        leftover = Leftover(
            f'the store "{store.name}"', _LEFTOVER_KIND, self.name, "`holdfast uninstall` removes them."
        )
        store.system.left_data.register_removal("drop the test table", lambda: self._drop(cleanup_hosts()), leftover)
        statements = ["SET SESSION lock_wait_timeout = 5"]
        if self._client.database == _HOLDFAST_DATABASE:
            # Even if the database exists here, a replica that is not in the profile may lack it.
            statements.append(f"CREATE DATABASE IF NOT EXISTS {_HOLDFAST_DATABASE}")
        statements += [self._use_database_sql, _CREATE_TABLE_SQL.format(self.name, COMMENT)]
        self._client.run_sql(host, *statements, writes=True)

    def _drop(self, hosts: Sequence[str]) -> None:
        """Drop the test table on each of these hosts."""
        for host in hosts:
            self._client.run_query("drop", host, 5 * QUERY_TIMEOUT_S, **self._drop_arguments)

    @property
    def _drop_arguments(self) -> Json:
        """The arguments of the observer's query that drops this table."""
        return {"tables": [self.name], "marks": _OWNERSHIP_COMMENTS, "galera": self._galera}

    def cleanup_request(self, host: str, port: int) -> Json:
        """Return the request with which the observer drops the table if the holdfast process dies."""
        request = self._client.build_request(host, port=port, **self._drop_arguments)
        return {**request, "kind": f"{__package__}.queries:drop", "within": 5 * QUERY_TIMEOUT_S}

    def writer_spec(self, name: str, rate: float, host: str, port: int, *, keeps: bool = False) -> StoreProbe:
        """Return the specification of a writer to this table, for the observer to run.

        With `keeps`, it reuses its connections. Otherwise each write connects anew, and so follows the Service.
        """
        settings = self._client.build_request(host, port=port, table=self.name, keeps=keeps)
        return StoreProbe(f"{__package__}.probe", name, rate, self.ledger, settings)

    def write_marker(self, host: str) -> bool:
        """Insert a marker row, and return False if the table does not exist.

        A replica that has the marker also has all earlier writes.
        """
        self._marker_seq += 1
        insertion = f"INSERT INTO `{self.name}` (client, seq, note) VALUES ('', {self._marker_seq}, '')"
        return self._run_if_table_exists(host, insertion, writes=True) is not None

    def has_marker(self, host: str) -> bool:
        """Return whether the latest marker row has reached this server."""
        query = f"SELECT 1 FROM `{self.name}` WHERE client = '' AND seq = {self._marker_seq}"
        return bool(self._run_if_table_exists(host, query))

    def read_rows(self, host: str, *, of_primary: bool = False) -> list[StoredRow]:
        """Read all test rows from `host`, or none if it has lost the table. Raise `MysqlQueryFailed` on other errors.

        With `of_primary`, it is also an error if the server is not a primary.
        """
        query = f"SELECT client, seq, note FROM `{self.name}` WHERE client > '' ORDER BY client, seq"
        rows = self._run_if_table_exists(host, query, writes=of_primary) or ()
        return [row_of_note(self.ledger, row["client"], row["seq"], row["note"]) for row in rows]

    def _run_if_table_exists(self, host: str, statement: str, *, writes: bool = False) -> list[Json] | None:
        """Run a statement on the test table and return its rows, or None if the table or its database is missing."""
        try:
            return self._client.run_sql(host, self._use_database_sql, statement, writes=writes, galera=self._galera)
        except MysqlQueryFailed as failed:
            if failed.code not in _NOT_FOUND_CODES:
                raise
        return None


def remove_all_test_tables(client: MysqlClient, host: str) -> str:
    """Drop the test tables of all runs. Return a description of them, or an empty string."""
    database = client.database
    all_tables = client.run_sql(host, _LISTING.format(database))
    test_tables = [
        row
        for row in all_tables
        if row["comment"] in _OWNERSHIP_COMMENTS and re.fullmatch(r"holdfast_\w+", row["name"])
    ]
    if not client.entry.has_pods:
        for row in test_tables:
            if (row["age"] or 0) < _IN_USE_S:
                reason = f"a run in another cluster may use it until it is {_IN_USE_S / 60:g} minutes old"
                raise Unknown(f"{database}.{row['name']} was not dropped: {reason}")
    tables = [row["name"] for row in test_tables]
    if tables:
        client.run_query("drop", host, 5 * QUERY_TIMEOUT_S, tables=tables, marks=_OWNERSHIP_COMMENTS)
    if database == _HOLDFAST_DATABASE and client.run_sql(host, f"SHOW DATABASES LIKE '{database}'"):
        reason = "it may hold objects that holdfast's account cannot see. Drop it if nothing in it is yours"
        client.store.system.left_data.record_kept(f"the database {database}", reason)
    client.store.system.left_data.forget_removed(_LEFTOVER_KIND, 0.0)
    return ", ".join(f"the table {database}.{name}" for name in tables)
