"""Reads the settings that let PostgreSQL confirm a write which a crash or a failover can then lose."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, Protocol

from holdfast.plugin.store import AccessDenied, Account, Finding, SqlClient, SqlError, access_denied
from holdfast.stores.postgres import authentication, rules
from holdfast.stores.postgres.rules import Setting

_QUERY_TIMEOUT_S = 3.0  # catalog queries take milliseconds
_COMMIT = "synchronous_commit"
# Every value that is in effect for at least one login role and database. A higher rank overrides a lower one.
# The server-wide value is NULL if this session overrides it, because pg_settings then hides it.
# Two cases are ignored: RDS sets `local` for its admin role, and Neon relies on its safekeepers instead of fsync.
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
# The server-wide value, which only a superuser can read this way. The command line overrides the files.
_CONFIGURED = """
SELECT pg_read_file('postmaster.opts') AS options, coalesce(
  (SELECT setting FROM pg_file_settings WHERE lower(name) = 'synchronous_commit' ORDER BY seqno DESC LIMIT 1), 'on'
) AS value
"""
# Checked first, because a denied query logs an ERROR on the server, which may page its team.
_MAY_READ_FILES = """
SELECT has_table_privilege('pg_file_settings', 'SELECT')
  AND has_function_privilege('pg_show_all_file_settings()', 'EXECUTE')
"""
# The values of fsync and synchronous_commit that a restart would read. This needs a superuser.
_IN_FILES = """
SELECT s.name,
  (SELECT lower(f.setting) FROM pg_file_settings f WHERE lower(f.name) = s.name ORDER BY seqno DESC LIMIT 1) AS value
FROM pg_settings s WHERE s.name IN ('fsync', 'synchronous_commit') AND s.source <> 'command line' ORDER BY 1
"""
RESET_OVERRIDE_REMEDY = (
    "ALTER ROLE {user} RESET synchronous_commit; ALTER ROLE {user} IN DATABASE {database} RESET synchronous_commit; "
    "or name a database without this setting (key `account.database`)."
)
_OPTION = re.compile(r"synchronous[_-]commit=(\w+)")


class ServerAddress(Protocol):
    """The name and address of a PostgreSQL server, which is a pod or an external host."""

    @property
    def name(self) -> str: ...

    @property
    def ip(self) -> str: ...


def find_durability_risks(
    client_for: Callable[[str], SqlClient],
    primary: ServerAddress,
    replicas: Sequence[ServerAddress],
    declared: Sequence[Finding] = (),
    *,
    replicated: bool,
    promise: str = "",
) -> tuple[list[Finding], bool]:
    """Return findings about settings and tables that can lose writes, and whether a setting could not be seen.

    `client_for` returns the client for a database, or for the default one if the name is empty. `declared` has the
    findings about configuration files in the manifests, which are used if the account may not read the files.
    """
    default_promise = "PG-104" if replicated else "PG-111"
    promises = (promise or default_promise,)
    sql = client_for("")
    databases = list_databases(sql, primary.ip)
    settings: list[Setting] = []
    after_restart: list[Finding] = []
    for pod in (primary, *replicas):
        server = "the server" if pod is primary else f"the server {pod.name}, a replica"
        for setting in read_settings(sql, pod.ip, server):
            is_hidden = setting.value is None
            settings.append(
                resolve_hidden_setting(setting, sql, pod.ip, map(client_for, databases)) if is_hidden else setting
            )
        in_files = _read_file_settings(sql, pod.ip, server)
        if in_files is None:
            after_restart.extend(declared)
        else:
            after_restart.extend(rules.detect_unsafe_files(in_files, promises, replicated=replicated))
    live = list(rules.detect_early_commits(settings, primary.name, promises, replicated=replicated))
    # Replicas repeat the settings of roles and databases.
    distinct = {finding.text: finding for finding in live or after_restart}
    findings = [*distinct.values(), *find_unlogged_tables(client_for, primary.ip, databases, promises)]
    return findings, any(setting.value is None for setting in settings)


def _read_file_settings(sql: SqlClient, host: str, server: str) -> list[Setting] | None:
    """Return the settings that a restart would read, or None if the account cannot see them."""
    try:
        if not sql.value(host, _MAY_READ_FILES, within=_QUERY_TIMEOUT_S):
            return None
        rows = sql.ask(host, _IN_FILES, within=_QUERY_TIMEOUT_S)
    except SqlError:
        return None
    return [Setting(row["name"], row["value"], server) for row in rows]


def hidden_setting_error(store: str, account: Account) -> AccessDenied:
    """Return the error to raise when an override hides the server's `synchronous_commit` from this account."""
    observation = f"the server's synchronous_commit is hidden by an override for {account.user} or its database"
    return access_denied(store, observation, authentication.format_remedy(RESET_OVERRIDE_REMEDY, account))


def read_settings(sql: SqlClient, host: str, server: str = "the server") -> list[Setting]:
    """Return a server's `fsync`, and each server, database or role value of `synchronous_commit` other than `on`.

    `server` names the server in messages. Raise SqlError if the query fails.
    """
    settings = []
    for row in sql.ask(host, _SETTINGS, within=_QUERY_TIMEOUT_S):
        if row["server"]:
            settings.append(Setting(row["name"], row["value"], server))
        else:
            settings.append(Setting(row["name"], row["value"], _describe_scope(row), _alter_target(row)))
    return settings


def _alter_target(row: Mapping[str, Any]) -> str:
    """Return the target of the ALTER statement that changes this row's setting, such as `ROLE "app"`."""
    role, database = ('"' + str(row[key]).replace('"', '""') + '"' for key in ("role", "db"))
    if row["role"]:
        return f"ROLE {role}" + (f" IN DATABASE {database}" if row["db"] else "")
    return f"DATABASE {database}" if row["db"] else "ROLE ALL"


def _describe_scope(row: Mapping[str, Any]) -> str:
    """Describe the role or database to which this row's setting applies."""
    if row["role"]:
        return f"the role {row['role']}" + (f" in the database {row['db']}" if row["db"] else "")
    return f"the database {row['db']}" if row["db"] else "every role"


def list_databases(sql: SqlClient, host: str) -> list[str]:
    """Return the databases that the account may connect to. Raise SqlError if the query fails."""
    return [str(row["datname"]) for row in sql.ask(host, _DATABASES, within=_QUERY_TIMEOUT_S)]


def resolve_hidden_setting(hidden: Setting, sql: SqlClient, host: str, other_clients: Iterable[SqlClient]) -> Setting:
    """Find the server-wide `synchronous_commit` that an override hides, or return `hidden` if that is impossible.

    Try sessions in other databases first, and then the server's configuration files and command line.
    """
    for client in other_clients:
        with contextlib.suppress(SqlError):
            settings = [setting for setting in read_settings(client, host, hidden.scope) if setting.name == _COMMIT]
            value = next((setting.value for setting in settings if setting.scope == hidden.scope), "on")
            if value is not None:
                return Setting(_COMMIT, value, hidden.scope)
    with contextlib.suppress(SqlError):
        (row,) = sql.ask(host, _CONFIGURED, within=_QUERY_TIMEOUT_S)
        return Setting(_COMMIT, [row["value"], *_OPTION.findall(row["options"])][-1].lower(), hidden.scope)
    return hidden


def find_unlogged_tables(
    client_for: Callable[[str], SqlClient], host: str, databases: Sequence[str], promises: Sequence[str] = ()
) -> Iterator[Finding]:
    """Yield a finding for each database with unlogged tables. Skip databases that pg_hba.conf denies access to."""
    for database in databases:
        with contextlib.suppress(SqlError):
            rows = client_for(database).ask(host, _UNLOGGED, within=_QUERY_TIMEOUT_S)
            yield from rules.detect_unlogged_tables(database, [str(row["name"]) for row in rows], promises)
