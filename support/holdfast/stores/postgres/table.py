"""holdfast's test table in PostgreSQL, which is created for a scenario's writers and dropped afterwards.

If the account may not create tables, the team provides one, in a schema that the profile names.

holdfast never writes to a table that logical replication would stream. DDL is not replicated, so a subscriber would
stop permanently at the first row of a table that it does not have.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence

from holdfast.plugin.ownership import COMMENT, NotOwned
from holdfast.plugin.store import Account, ExitCode, Refusal, SqlClient, SqlError, access_denied
from holdfast.stores.postgres import authentication
from holdfast.stores.postgres.members import START_TIME_SQL
from holdfast.stores.postgres.ownership import (
    OWNS_ROW,
    OWNS_SCHEMA,
    OWNS_TABLE,
    SCHEMA_IS_CLOSED,
    TABLE_COMMENT,
    TABLE_IS_FOREIGN,
)

_DEFAULT_SCHEMA = "holdfast"
# Raises an error that names whatever would stream the table. Plug-ins other than pgoutput decode every table.
_REQUIRE_UNPUBLISHED = """
DO $$ DECLARE takers text; BEGIN
    SELECT string_agg(taker, ', ' ORDER BY taker) INTO takers FROM (
        SELECT format('the publication %I', pubname) AS taker FROM pg_publication WHERE puballtables
        UNION SELECT format('the publication %I', pubname) FROM pg_publication_tables
        WHERE schemaname = '{schema}' AND tablename = 'ledger'
        UNION SELECT format('the logical replication slot %I (%s)', slot_name, plugin) FROM pg_replication_slots
        WHERE database = current_database() AND plugin <> 'pgoutput'
    ) AS found;
    IF takers IS NOT NULL THEN
        RAISE EXCEPTION '% of the database %', takers, quote_ident(current_database()) USING ERRCODE = '{code}';
    END IF;
END $$
"""
TIMELINE = "left(pg_walfile_name(pg_current_wal_lsn()), 8)"
_MAY_CREATE = "SELECT has_database_privilege(current_database(), 'CREATE') AS may"
_PUBLISHED = "HF001"  # the SQLSTATE that _REQUIRE_UNPUBLISHED raises
_FOREIGN = "HF002"  # the SQLSTATE for a table of the same name that holdfast did not create
# There is no unique key, so that duplicate writes are visible. The defaults record which member stored the row.
# Behind a sidecar pooler every member has a loopback address, so its start time identifies it instead.
_CREATE = """
DO $$ BEGIN
    IF {table_is_foreign} THEN
        RAISE EXCEPTION 'holdfast.ledger is not a table of holdfast' USING ERRCODE = '{code}';
    END IF;
    IF to_regnamespace('holdfast') IS NULL THEN
        CREATE SCHEMA holdfast;
        COMMENT ON SCHEMA holdfast IS '{mark}';
    END IF;
END $$;
CREATE TABLE holdfast.ledger (
    ledger_id text NOT NULL,
    client text NOT NULL,
    seq bigint NOT NULL,
    payload text NOT NULL,
    checksum text NOT NULL,
    member text NOT NULL DEFAULT CASE
        WHEN coalesce(inet_server_addr(), '::1') <<= ANY('{{127.0.0.0/24, ::1}}') THEN {started}
        ELSE host(inet_server_addr()) END,
    timeline text NOT NULL DEFAULT {timeline},
    at timestamptz NOT NULL DEFAULT clock_timestamp()
);
COMMENT ON TABLE holdfast.ledger IS '{ledger}'
"""
_REMOVE = """
DO $$ DECLARE owns_schema boolean := {owns_schema}; BEGIN
    IF {owns_table} THEN
        DROP TABLE holdfast.ledger;
    END IF;
    IF owns_schema THEN
        BEGIN
            DROP SCHEMA holdfast;
        EXCEPTION WHEN dependent_objects_still_exist OR insufficient_privilege THEN
            NULL; -- the schema holds somebody else's objects, so leave it
        END;
    END IF;
END $$
"""
_DELETE_LEDGER = "WITH gone AS (DELETE FROM {table} WHERE ledger_id = %s RETURNING 1) SELECT count(*) FROM gone"
# A ledger's name is its run and six hex digits. Rows older than a day belong to no live run.
_DELETE_ORPHANED = """
WITH gone AS (
    DELETE FROM {table}
    WHERE {owns_row} AND (at < now() - interval '1 day' OR regexp_replace(ledger_id, '-[0-9a-f]{{6}}$', '') = ANY(%s))
    RETURNING 1
) SELECT count(*) FROM gone
"""
_DELETE_ALL_RUNS = "WITH gone AS (DELETE FROM {table} WHERE {owns_row} RETURNING 1) SELECT count(*) FROM gone"
_TABLE_LEDGER = f"SELECT CASE WHEN {OWNS_TABLE} THEN {TABLE_COMMENT} ELSE '' END"
_IN_USE = "SELECT EXISTS (SELECT FROM holdfast.ledger WHERE at > now() - interval '30 seconds')"
_TIMEOUT_S = 10.0  # deleting a few thousand rows without an index takes far less than a second
_USE_OWN_DATABASE = "Give holdfast a database of its own, and name it as `database` in the profile's `account`."
_FORBIDDEN = "42501"  # SQLSTATE insufficient_privilege


def qualified_table_name(schema: str) -> str:
    """Return the schema-qualified name of the test table. An empty schema means `holdfast`."""
    return f"{schema or _DEFAULT_SCHEMA}.ledger"


def _drop_statement(ledger: str | None = None) -> str:
    """Return the statement that drops holdfast's table, and its schema if holdfast created that and it is empty.

    With a ledger it drops only the table of that ledger, because a later run may have created its own meanwhile.
    """
    owns_table = OWNS_TABLE if ledger is None else f"{OWNS_TABLE} AND {TABLE_COMMENT} = '{ledger}'"
    return _REMOVE.format(owns_table=owns_table, owns_schema=OWNS_SCHEMA)


def _foreign_table_error() -> NotOwned:
    """Return the error for a table `holdfast.ledger` that holdfast did not create."""
    return NotOwned("The table holdfast.ledger", _USE_OWN_DATABASE)


class PostgresLedgerTable:
    """Creates and cleans up the test table on the primary. With `schema`, it uses the team's existing table there."""

    def __init__(self, sql: SqlClient, primary: str, schema: str = "") -> None:
        self._sql, self._primary_address, self._schema = sql, primary, schema

    def require_create_privilege(self, store: str, account: Account) -> None:
        """Check, without writing, that the account can create the test table.

        Raise AccessDenied if it lacks the privilege, and NotOwned if another table has that name.
        """
        if not (self._schema or self._sql.value(self._primary_address, _MAY_CREATE)):
            remedy = authentication.format_remedy("GRANT CREATE ON DATABASE {database} TO {user};", account)
            raise access_denied(store, f"{account.user} may not create holdfast's test table", remedy)
        if not self._schema and self._sql.value(self._primary_address, f"SELECT {TABLE_IS_FOREIGN}"):
            raise _foreign_table_error()
        self._require_writable_schema()

    def _require_writable_schema(self) -> None:
        """Raise Refusal if the schema `holdfast` belongs to another role, and the account cannot create in it."""
        if not self._schema and self._sql.value(self._primary_address, f"SELECT {SCHEMA_IS_CLOSED}"):
            message = "The schema holdfast already exists, and the profile's account may not create a table in it."
            raise Refusal(message, _USE_OWN_DATABASE, ExitCode.MISSING_RIGHT)

    def current_ledger(self) -> str:
        """Return the ledger id for which a run created the test table, or "" if no run did. Raises SqlError."""
        return "" if self._schema else str(self._sql.value(self._primary_address, _TABLE_LEDGER, within=_TIMEOUT_S))

    def owning_run(self) -> str:
        """Return the id of the run that created the test table, or "" if no run did. Raises SqlError."""
        return self.current_ledger().rpartition("-")[0]

    def other_writing_run(self, own_run: str) -> str:
        """Return the other run that has written to its test table in the last 30 seconds, or "". Raises SqlError."""
        owner_run = self.owning_run()
        is_in_use = owner_run not in ("", own_run) and self._sql.value(self._primary_address, _IN_USE)
        return owner_run if is_in_use else ""

    def create(self, ledger: str, timeline: str = TIMELINE) -> None:
        """Recreate the test table, unless the team provides one. `timeline` is the SQL for the server's timeline.

        Raise Refusal if the account lacks the privilege, if another table has that name, or if logical replication
        would stream the table. Raise SqlError for any other failure.
        """
        # In one transaction, the check sees whether an event trigger has published the table, and rolls back if so.
        create = _CREATE.format(
            ledger=ledger,
            started=START_TIME_SQL,
            timeline=timeline,
            table_is_foreign=TABLE_IS_FOREIGN,
            code=_FOREIGN,
            mark=COMMENT,
        )
        statements = (
            self._publication_check if self._schema else f"{_drop_statement()};{create};{self._publication_check}"
        )
        try:
            self._sql.ask(self._primary_address, statements, within=_TIMEOUT_S)
        except SqlError as error:
            if error.sqlstate == _FOREIGN:
                raise _foreign_table_error() from error
            if error.sqlstate == _PUBLISHED:
                table = qualified_table_name(self._schema)
                raise Refusal(
                    f"The test table {table} would be replicated by {error.error.splitlines()[0]}, "
                    "and a subscriber without that table would stop.",
                    "Nothing was written. Give holdfast a database of its own: CREATE DATABASE holdfast OWNER <its "
                    "user>; and in the profile's `account`: `database: holdfast`, without `table_schema`.",
                    ExitCode.UNSAFE_TARGET,
                ) from error
            if error.sqlstate != _FORBIDDEN:
                raise
            self._require_writable_schema()
            raise Refusal(
                f"The profile's account may not create holdfast's test table at {self._primary_address}.",
                "Run GRANT CREATE ON DATABASE ... TO ...; or create the table yourself and set `account.table_schema`.",
                ExitCode.MISSING_RIGHT,
            ) from error

    def remove_ledger(self, ledger: str) -> None:
        """Delete the test rows with this ledger id, or drop the table that was created for them. Raises SqlError."""
        if self._schema:
            self._delete_rows(_DELETE_LEDGER, ledger)
            return
        self._sql.ask(self._primary_address, _drop_statement(ledger), within=_TIMEOUT_S)

    def clean_up_statements(self, ledger: str) -> Sequence[str]:
        """Return the clean-up statements for this ledger id, which the observer runs if holdfast dies."""
        return [] if self._schema else [_drop_statement(ledger)]

    def remove_orphaned_rows(self, dead_runs: Collection[str]) -> int:
        """Delete the test rows of dead runs and those older than a day, and return how many. Raises SqlError."""
        return self._delete_rows(_DELETE_ORPHANED, sorted(dead_runs))

    def remove_all(self) -> str:
        """Drop the test table of any run, or delete all test rows from the team's table. Raises SqlError.

        Return a description of what was removed, or an empty string if there was nothing.
        """
        if self._schema:
            count = self._delete_rows(_DELETE_ALL_RUNS)
            return f"{count} rows of {qualified_table_name(self._schema)}" if count else ""
        if not (ledger := self.current_ledger()):
            return ""
        self.remove_ledger(ledger)
        return f"the table {qualified_table_name('')}"

    @property
    def _publication_check(self) -> str:
        """The SQL that raises an error if logical replication would stream the test table."""
        return _REQUIRE_UNPUBLISHED.format(schema=self._schema or _DEFAULT_SCHEMA, code=_PUBLISHED)

    def _delete_rows(self, template: str, *parameters: object) -> int:
        """Run a DELETE template and return the row count. Delete nothing if logical replication streams the table."""
        if self._sql.code(self._primary_address, self._publication_check, within=_TIMEOUT_S) == _PUBLISHED:
            return 0
        query = template.format(table=qualified_table_name(self._schema), owns_row=OWNS_ROW)
        return int(self._sql.value(self._primary_address, query, list(parameters), within=_TIMEOUT_S))
