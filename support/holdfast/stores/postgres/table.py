"""The suite's own table in a PostgreSQL: made for those who write in a scenario, and removed after it.

Where the account may make none there is one already, in a schema that the profile names.
Logical replication sends no DDL, so a subscriber stops for good at the first row of a table that it does not have:
nothing is ever written to a table that it would be sent.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.ownership import COMMENT, NotOwned
from holdfast.clients.sql import SqlClient, SqlError
from holdfast.failover.access import access_denied
from holdfast.profiles.model import Account
from holdfast.stores.postgres import authentication
from holdfast.stores.postgres.members import STARTED
from holdfast.stores.postgres.ownership import (
    OWNS_ROW,
    OWNS_SCHEMA,
    OWNS_TABLE,
    SCHEMA_IS_CLOSED,
    TABLE_COMMENT,
    TABLE_IS_FOREIGN,
)

_OWN = "holdfast"  # the schema that is made
# Raises an error that names whatever would stream the table. Plug-ins other than pgoutput decode every table.
_UNPUBLISHED = """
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
_PUBLISHED = "HF001"  # the SQLSTATE of that error
_FOREIGN = "HF002"  # the SQLSTATE for a table of that name which is somebody else's
# No unique key: a doubled write must be visible. Address and timeline are those of the member that stores the row.
# Through a pooler in its own pod every member has the same address, and is known by the moment of its start.
_MAKE = """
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
            NULL; -- somebody else keeps something there, which is as it should be
        END;
    END IF;
END $$
"""
_OF_LEDGER = "WITH gone AS (DELETE FROM {table} WHERE ledger_id = %s RETURNING 1) SELECT count(*) FROM gone"
# A ledger's name is its run and six hex digits. Rows older than a day belong to no live run.
_ORPHANED = """
WITH gone AS (
    DELETE FROM {table}
    WHERE {owns_row} AND (at < now() - interval '1 day' OR regexp_replace(ledger_id, '-[0-9a-f]{{6}}$', '') = ANY(%s))
    RETURNING 1
) SELECT count(*) FROM gone
"""
_OF_ANY_RUN = "WITH gone AS (DELETE FROM {table} WHERE {owns_row} RETURNING 1) SELECT count(*) FROM gone"
_MADE_FOR = f"SELECT CASE WHEN {OWNS_TABLE} THEN {TABLE_COMMENT} ELSE '' END"
_FORGOTTEN_S = 10.0  # seconds; some thousand rows without an index go in far less than one
_USE_OWN_DATABASE = "Give holdfast a database of its own, and name it as `database` in the profile's `account`."
_FORBIDDEN = "42501"  # SQLSTATE insufficient_privilege


def table_in(schema: str) -> str:
    """The table as statements name it; an empty schema is the suite's own."""
    return f"{schema or _OWN}.ledger"


def _removal(ledger: str | None = None) -> str:
    """Return the statement that drops holdfast's table, and its schema if holdfast created that and it is empty.

    With a ledger it drops only the table of that ledger, because a later run may have created its own meanwhile.
    """
    owns_table = OWNS_TABLE if ledger is None else f"{OWNS_TABLE} AND {TABLE_COMMENT} = '{ledger}'"
    return _REMOVE.format(owns_table=owns_table, owns_schema=OWNS_SCHEMA)


def _foreign_table() -> NotOwned:
    return NotOwned("The table holdfast.ledger", _USE_OWN_DATABASE)


class OwnTable:
    """The table at the primary, asked under the account that owns it."""

    def __init__(self, sql: SqlClient, leader: str, schema: str = "") -> None:
        self._sql, self._leader, self._schema = sql, leader, schema

    def demand_right(self, store: str, account: Account) -> None:
        """Raises AccessDenied when the account may not make it, and NotOwned when its name is taken; writes nothing."""
        if not (self._schema or self._sql.value(self._leader, _MAY_CREATE)):
            remedy = authentication.filled("GRANT CREATE ON DATABASE {database} TO {user};", account)
            raise access_denied(store, f"{account.user} may not make a table of its own", remedy)
        if not self._schema and self._sql.value(self._leader, f"SELECT {TABLE_IS_FOREIGN}"):
            raise _foreign_table()
        self._require_open_schema()

    def _require_open_schema(self) -> None:
        """Raise Refusal if the schema `holdfast` belongs to another role, and the account cannot create in it."""
        if not self._schema and self._sql.value(self._leader, f"SELECT {SCHEMA_IS_CLOSED}"):
            sentence = "The schema holdfast already exists, and the profile's account may not create a table in it."
            raise Refusal(sentence, _USE_OWN_DATABASE, ExitCode.MISSING_RIGHT)

    def made_for(self) -> str:
        """The ledger for which a run has made it; empty when there is none. Raises SqlError."""
        return "" if self._schema else str(self._sql.value(self._leader, _MADE_FOR, within=_FORGOTTEN_S))

    def make(self, ledger: str, timeline: str = TIMELINE) -> None:
        """Makes it anew, unless it is there already. `timeline`: the SQL by which the server tells its own.

        Raises Refusal when the account may not, when a team's table has its name, or when logical replication would
        take it in; else SqlError.
        """
        # One transaction: the check sees what an event trigger has done with the new table, and undoes it all.
        made = _MAKE.format(
            ledger=ledger,
            started=STARTED,
            timeline=timeline,
            table_is_foreign=TABLE_IS_FOREIGN,
            code=_FOREIGN,
            mark=COMMENT,
        )
        statements = self._unpublished if self._schema else f"{_removal()};{made};{self._unpublished}"
        try:
            self._sql.ask(self._leader, statements, within=_FORGOTTEN_S)
        except SqlError as error:
            if error.sqlstate == _FOREIGN:
                raise _foreign_table() from error
            if error.sqlstate == _PUBLISHED:
                raise Refusal(
                    f"The suite's table {table_in(self._schema)} would be replicated by {error.error.splitlines()[0]}, "
                    "and a subscriber without that table would stop.",
                    "Nothing was written. Give the suite a database of its own: CREATE DATABASE holdfast OWNER <its "
                    "user>; and in the profile's `account`: `database: holdfast`, without `table_schema`.",
                    ExitCode.UNSAFE_TARGET,
                ) from error
            if error.sqlstate != _FORBIDDEN:
                raise
            self._require_open_schema()
            raise Refusal(
                f"The account of the profile may not make a table of its own at {self._leader}.",
                "Let it: GRANT CREATE ON DATABASE ... TO ...; or make one for it (`table_schema` of `account`).",
                ExitCode.MISSING_RIGHT,
            ) from error

    def forget(self, ledger: str) -> None:
        """Removes the rows of a ledger, or the table that was made for it. Raises SqlError."""
        if self._schema:
            self._ask(_OF_LEDGER, ledger)
            return
        self._sql.ask(self._leader, _removal(ledger), within=_FORGOTTEN_S)

    def left(self, ledger: str) -> Sequence[str]:
        """The statements that remove what was made for a ledger; the observer runs them if holdfast has died."""
        return [] if self._schema else [_removal(ledger)]

    def forget_left_overs(self, dead: Collection[str]) -> int:
        """Removes holdfast's rows older than a day, and those of dead runs; their number. Raises SqlError."""
        return self._ask(_ORPHANED, sorted(dead))

    def remove_all(self) -> str:
        """Removes the table that any run has made, or the rows in the owner's; says which. Raises SqlError."""
        if self._schema:
            count = self._ask(_OF_ANY_RUN)
            return f"{count} rows of {table_in(self._schema)}" if count else ""
        if not (ledger := self.made_for()):
            return ""
        self.forget(ledger)
        return f"the table {table_in('')}"

    @property
    def _unpublished(self) -> str:
        return _UNPUBLISHED.format(schema=self._schema or _OWN, code=_PUBLISHED)

    def _ask(self, statement: str, *parameters: object) -> int:
        """Deletes rows, unless a subscriber would be sent that."""
        if self._sql.code(self._leader, self._unpublished, within=_FORGOTTEN_S) == _PUBLISHED:
            return 0
        whole = statement.format(table=table_in(self._schema), owns_row=OWNS_ROW)
        return int(self._sql.value(self._leader, whole, list(parameters), within=_FORGOTTEN_S))
