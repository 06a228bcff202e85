"""Reads the connection limits of a PostgreSQL server, and of the writers' role and database."""

from __future__ import annotations

from holdfast.plugin.store import ConnectionLimit, SqlClient

_TIMEOUT_S = 5.0
# Every role sees the database and the role of all sessions, but only a privileged one sees their type.
# A session that is older than this query belongs to a pooler, whose clients share the connections that it holds.
_LIMITS_SQL = f"""/*NO LOAD BALANCE*/
WITH clients AS (
  SELECT datid, usesysid FROM pg_stat_activity
  WHERE pid <> pg_backend_pid() AND datid IS NOT NULL AND usesysid IS NOT NULL
    AND coalesce(backend_type, 'client backend') = 'client backend'
), limits AS (
  SELECT 'max_connections' AS setting, current_setting('max_connections')::int AS most,
    (SELECT count(*) FROM clients) AS used,
    current_setting('superuser_reserved_connections')::int
      + coalesce(current_setting('reserved_connections', true)::int, 0) AS reserved
  UNION ALL
  SELECT 'CONNECTION LIMIT for the role ' || rolname, rolconnlimit,
    (SELECT count(*) FROM clients WHERE usesysid = pg_roles.oid), 0
  FROM pg_roles WHERE rolname = session_user AND NOT rolsuper
  UNION ALL
  SELECT 'CONNECTION LIMIT for the database ' || datname, datconnlimit,
    (SELECT count(*) FROM clients WHERE datid = pg_database.oid), 0
  FROM pg_database WHERE datname = current_database()
)
SELECT * FROM limits WHERE most >= 0 AND NOT EXISTS (
  SELECT FROM pg_stat_activity WHERE pid = pg_backend_pid() AND backend_start < now() - interval '{2 * _TIMEOUT_S} s'
)"""  # noqa: S608


def read_limits(sql: SqlClient, address: str) -> list[ConnectionLimit]:
    """Return the connection limits that apply to this client, with their current use. Raise SqlError on failure."""
    return [
        ConnectionLimit(address, str(row["setting"]), int(row["most"]), int(row["used"]), int(row["reserved"]))
        for row in sql.ask(address, _LIMITS_SQL, within=_TIMEOUT_S)
    ]
