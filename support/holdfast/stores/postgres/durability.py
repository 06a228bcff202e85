"""The settings by which a PostgreSQL confirms a write that a crash or a failover can lose."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Protocol

from holdfast.base.waiting import AccessDenied
from holdfast.clients.sql import QuestionFailed, Row, SqlClient
from holdfast.failover.access import access_denied
from holdfast.findings.finding import Finding
from holdfast.profiles.model import Account
from holdfast.stores.postgres import authentication, rules

_ASK_S = 3.0  # seconds; catalogues answer in milliseconds
_SHOWN = 3  # unlogged tables of one database
_COMMIT = "synchronous_commit"
_ON = ("on", "true", "yes", "1", "t", "y", "remote_apply")
_ON_OWN_DISK = (*_ON, "local", "remote_write")  # enough where no replica takes over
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


@dataclass(frozen=True, slots=True)
class Setting:
    """One setting with its scope."""

    name: str
    value: str | None  # None: a setting of the suite's own account or database hides it
    scope: str
    holder: str = field(default="", compare=False)  # what ALTER takes to change it; empty: it is the server's

    def risk(self, *, replicated: bool = True) -> str:
        """What it costs; empty when nothing, or when it is hidden."""
        if self.value is None or self.value in (_ON if replicated else _ON_OWN_DISK):
            return ""
        safe = "a second member has it" if replicated and self.name == _COMMIT else "it is"
        return f"a write is confirmed before {safe} on disk: {self.name} is {self.value} for {self.scope}"


def risks_of(
    sql_in: Callable[[str], SqlClient],
    leader: Server,
    replicas: Sequence[Server],
    declared: Sequence[Finding] = (),
    *,
    replicated: bool,
    promise: str = "",
) -> tuple[list[Finding], bool]:
    """The risks of settings and tables, and whether a setting is hidden. `sql_in`: by database, empty for the usual.

    `declared`: what the manifests say of its files. That counts where the account may not read them.
    """
    sql, settings, in_files = sql_in(""), list[Setting](), list[Finding]()
    databases, promise = databases_of(sql, leader.ip), promise or ("PG-104" if replicated else "PG-111")
    for pod in (leader, *replicas):
        server = "the server" if pod is leader else f"the server {pod.name}, a replica"
        for one in read_settings(sql, pod.ip, server):
            settings.append(revealed(one, sql, pod.ip, map(sql_in, databases)) if one.value is None else one)
        try:
            may = sql.value(pod.ip, _MAY_READ_FILES, within=_ASK_S)
            rows = sql.ask(pod.ip, _IN_FILES, within=_ASK_S) if may else []
        except QuestionFailed:
            may, rows = False, []
        in_files += () if may else declared
        risks = (Setting(row["name"], row["value"], server).risk(replicated=replicated) for row in rows)
        in_files += [rules.UNSAFE_AT_START.found(f"after a restart {risk}", promise) for risk in risks if risk]
    live = [
        rules.EARLY_COMMIT.found(risk, promise).of(
            pod=leader.name, sql=one.holder and f"ALTER {one.holder} SET {_COMMIT} = on"
        )
        for one in settings
        if (risk := one.risk(replicated=replicated))
    ]
    tables = [rules.UNLOGGED.found(seen, promise) for seen in unlogged(sql_in, leader.ip, databases)]
    # Replicas repeat the settings of roles and databases.
    return [*dict.fromkeys(live or in_files), *tables], any(one.value is None for one in settings)


def kept_hidden(store: str, account: Account) -> AccessDenied:
    """The error for a server whose own synchronous_commit this account cannot see."""
    seen = f"a synchronous_commit that is set for {account.user} or its database hides the server's"
    return access_denied(store, seen, authentication.filled(UNHIDE, account))


def read_settings(sql: SqlClient, host: str, server: str = "the server") -> list[Setting]:
    """Those of one member, for all its databases and roles. Raises QuestionFailed."""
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
    """Those that the account may open. Raises QuestionFailed."""
    return [str(row["datname"]) for row in sql.ask(host, _DATABASES, within=_ASK_S)]


def revealed(hidden: Setting, sql: SqlClient, host: str, elsewhere: Iterable[SqlClient]) -> Setting:
    """The server's own value, from a session in another database or from its configuration, if either shows it."""
    for other in elsewhere:
        with contextlib.suppress(QuestionFailed):
            found = [one for one in read_settings(other, host, hidden.scope) if one.name == _COMMIT]
            value = next((one.value for one in found if one.scope == hidden.scope), "on")
            if value is not None:
                return Setting(_COMMIT, value, hidden.scope)
    with contextlib.suppress(QuestionFailed):
        (row,) = sql.ask(host, _CONFIGURED, within=_ASK_S)
        return Setting(_COMMIT, [row["value"], *_OPTION.findall(row["options"])][-1].lower(), hidden.scope)
    return hidden


def unlogged(sql_in: Callable[[str], SqlClient], host: str, databases: Sequence[str]) -> Iterator[str]:
    """Tables that a crash empties and that no replica has. A database that pg_hba.conf closes is passed over."""
    for database in databases:
        with contextlib.suppress(QuestionFailed):
            if names := [str(row["name"]) for row in sql_in(database).ask(host, _UNLOGGED, within=_ASK_S)]:
                shown = ", ".join(names[:_SHOWN]) + (f" and {len(names) - _SHOWN} more" if names[_SHOWN:] else "")
                yield f"a crash empties the unlogged tables of the database {database}: {shown}"
