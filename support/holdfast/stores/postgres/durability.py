"""Reads the settings by which a PostgreSQL confirms a write that a crash or a failover can lose."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Protocol

from holdfast.base.errors import AccessDenied
from holdfast.clients.sql import Row, SqlClient, SqlError
from holdfast.failover.access import access_denied
from holdfast.findings.finding import Finding, PromiseIds
from holdfast.profiles.model import Account
from holdfast.stores.postgres import authentication, rules
from holdfast.stores.postgres.rules import Setting

_ASK_S = 3.0  # seconds; catalogues answer in milliseconds
_COMMIT = "synchronous_commit"
# Every setting that is in force for some role that may log in to some database; one of a higher rank overrides it.
# The server's value is NULL where this session has one of its own, which hides it.
# Two are a provider's own business: RDS gives its role `local`, and Neon has WAL on its safekeepers instead of fsync.
_SETTINGS = """
WITH said AS (
  SELECT 0::oid AS db, 0::oid AS role, -1 AS rank,
    CASE WHEN source NOT IN ('global', 'database', 'user', 'database user', 'client') THEN setting END AS value
  FROM pg_settings WHERE name = 'synchronous_commit'
  UNION ALL
  SELECT setdatabase, setrole, 2 * (setrole <> 0)::int + (setdatabase <> 0)::int, lower(split_part(pair, '=', 2))
  FROM pg_db_role_setting, unnest(setconfig) AS pair WHERE lower(split_part(pair, '=', 1)) = 'synchronous_commit')
SELECT 'synchronous_commit' AS name, value, rank < 0 AS server,
  (SELECT datname FROM pg_database WHERE oid = s.db) AS db, (SELECT rolname FROM pg_roles WHERE oid = s.role) AS role
FROM said s
WHERE value IS DISTINCT FROM 'on' AND EXISTS (
  SELECT FROM pg_database d, pg_roles r
  WHERE s.db IN (0, d.oid) AND s.role IN (0, r.oid) AND d.datallowconn AND r.rolcanlogin AND r.rolname <> 'rdsadmin'
    AND has_database_privilege(r.oid, d.oid, 'CONNECT')
    AND NOT EXISTS (SELECT FROM said o WHERE o.rank > s.rank AND o.db IN (0, d.oid) AND o.role IN (0, r.oid)))
UNION ALL
SELECT name, setting, true, NULL, NULL FROM pg_settings
WHERE name = 'fsync' AND current_setting('synchronous_standby_names') <> 'walproposer'
ORDER BY 1, 4, 5
"""
_DATABASES = "SELECT datname FROM pg_database WHERE datallowconn AND has_database_privilege(oid, 'CONNECT') ORDER BY 1"
_UNLOGGED = """
SELECT oid::regclass::text AS name FROM pg_class WHERE relpersistence = 'u' AND relkind = 'r' ORDER BY 1
"""
# The server's own value, for a superuser: its command line overrides its files.
_CONFIGURED = """
SELECT pg_read_file('postmaster.opts') AS options, coalesce(
  (SELECT setting FROM pg_file_settings WHERE lower(name) = 'synchronous_commit' ORDER BY seqno DESC LIMIT 1), 'on'
) AS value
"""
# Asked first: a denied query is an ERROR in the server's log, which may page its team.
_MAY_READ_FILES = """
SELECT has_table_privilege('pg_file_settings', 'SELECT')
  AND has_function_privilege('pg_show_all_file_settings()', 'EXECUTE')
"""
# The same two as a restart would read them, for a superuser.
_IN_FILES = """
SELECT s.name,
  (SELECT lower(f.setting) FROM pg_file_settings f WHERE lower(f.name) = s.name ORDER BY seqno DESC LIMIT 1) AS value
FROM pg_settings s WHERE s.name IN ('fsync', 'synchronous_commit') AND s.source <> 'command line' ORDER BY 1
"""
UNHIDE = (
    "ALTER ROLE {user} RESET synchronous_commit; ALTER ROLE {user} IN DATABASE {database} RESET synchronous_commit; "
    "or name a database without this setting (key `account.database`)."
)
_OPTION = re.compile(r"synchronous[_-]commit=(\w+)")


class Server(Protocol):
    """A pod, or the address of a server without one."""

    @property
    def name(self) -> str: ...

    @property
    def ip(self) -> str: ...


def risks_of(
    sql_in: Callable[[str], SqlClient],
    leader: Server,
    replicas: Sequence[Server],
    declared: Sequence[Finding] = (),
    *,
    replicated: bool,
    promise: str = "",
) -> tuple[list[Finding], bool]:
    """Return the findings of the servers' settings and tables, and whether a setting is hidden.

    `sql_in` returns the client for a database, or for the usual one if the name is empty. `declared` has the findings
    about configuration files in the manifests, which count if the account may not read the files.
    """
    default_promise = "PG-104" if replicated else "PG-111"
    promises = (promise or default_promise,)
    sql = sql_in("")
    databases = databases_of(sql, leader.ip)
    settings: list[Setting] = []
    after_restart: list[Finding] = []
    for pod in (leader, *replicas):
        server = "the server" if pod is leader else f"the server {pod.name}, a replica"
        for setting in read_settings(sql, pod.ip, server):
            is_hidden = setting.value is None
            settings.append(revealed(setting, sql, pod.ip, map(sql_in, databases)) if is_hidden else setting)
        in_files = _read_file_settings(sql, pod.ip, server)
        if in_files is None:
            after_restart.extend(declared)
        else:
            after_restart.extend(rules.detect_unsafe_files(in_files, promises, replicated=replicated))
    live = list(rules.detect_early_commits(settings, leader.name, promises, replicated=replicated))
    # Replicas repeat the settings of roles and databases.
    distinct = {finding.text: finding for finding in live or after_restart}
    findings = [*distinct.values(), *unlogged(sql_in, leader.ip, databases, promises)]
    return findings, any(setting.value is None for setting in settings)


def _read_file_settings(sql: SqlClient, host: str, server: str) -> list[Setting] | None:
    """Return the settings that a restart would read, or None if the account cannot see them."""
    try:
        if not sql.value(host, _MAY_READ_FILES, within=_ASK_S):
            return None
        rows = sql.ask(host, _IN_FILES, within=_ASK_S)
    except SqlError:
        return None
    return [Setting(row["name"], row["value"], server) for row in rows]


def kept_hidden(store: str, account: Account) -> AccessDenied:
    """The error for a server whose own synchronous_commit this account cannot see."""
    seen = f"a synchronous_commit that is set for {account.user} or its database hides the server's"
    return access_denied(store, seen, authentication.filled(UNHIDE, account))


def read_settings(sql: SqlClient, host: str, server: str = "the server") -> list[Setting]:
    """Those of one member, for all its databases and roles. Raises SqlError."""
    rows = sql.ask(host, _SETTINGS, within=_ASK_S)
    return [
        Setting(row["name"], row["value"], *((server,) if row["server"] else (_scope(row), _holder(row))))
        for row in rows
    ]


def _holder(row: Row) -> str:
    role, database = ('"' + str(row[key]).replace('"', '""') + '"' for key in ("role", "db"))
    if row["role"]:
        return f"ROLE {role}" + (f" IN DATABASE {database}" if row["db"] else "")
    return f"DATABASE {database}" if row["db"] else "ROLE ALL"


def _scope(row: Row) -> str:
    if row["role"]:
        return f"the role {row['role']}" + (f" in the database {row['db']}" if row["db"] else "")
    return f"the database {row['db']}" if row["db"] else "every role"


def databases_of(sql: SqlClient, host: str) -> list[str]:
    """Those that the account may open. Raises SqlError."""
    return [str(row["datname"]) for row in sql.ask(host, _DATABASES, within=_ASK_S)]


def revealed(hidden: Setting, sql: SqlClient, host: str, elsewhere: Iterable[SqlClient]) -> Setting:
    """The server's own value, from a session in another database or from its configuration, if either shows it."""
    for other in elsewhere:
        with contextlib.suppress(SqlError):
            found = [one for one in read_settings(other, host, hidden.scope) if one.name == _COMMIT]
            value = next((one.value for one in found if one.scope == hidden.scope), "on")
            if value is not None:
                return Setting(_COMMIT, value, hidden.scope)
    with contextlib.suppress(SqlError):
        (row,) = sql.ask(host, _CONFIGURED, within=_ASK_S)
        return Setting(_COMMIT, [row["value"], *_OPTION.findall(row["options"])][-1].lower(), hidden.scope)
    return hidden


def unlogged(
    sql_in: Callable[[str], SqlClient], host: str, databases: Sequence[str], promises: PromiseIds = ()
) -> Iterator[Finding]:
    """Look for unlogged tables. A database that pg_hba.conf closes is skipped."""
    for database in databases:
        with contextlib.suppress(SqlError):
            rows = sql_in(database).ask(host, _UNLOGGED, within=_ASK_S)
            yield from rules.detect_unlogged_tables(database, [str(row["name"]) for row in rows], promises)
