"""Queries MySQL or MariaDB through the observer, and checks that holdfast's account is suitable."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cached_property
from typing import Any

from holdfast.plugin.store import (
    AccessDenied,
    BaseStore,
    ConnectionLimit,
    Finding,
    Unknown,
    access_denied,
    attach_caveat,
    password_of,
    read_unmasked_secret,
    tls_of,
)
from holdfast.stores.mysql import rules
from holdfast.stores.mysql.member import MysqlMember
from holdfast.stores.mysql.section import MysqlSection

Json = dict[str, Any]

QUERY_TIMEOUT_S = 3.0  # a healthy member responds in milliseconds
_REQUIRED_PRIVILEGES = ("CREATE", "DROP", "INSERT", "SELECT")
_LIST_TABLES_GRANT = "REFERENCES ON *.*"
_TLS_REMEDY = (
    "Set `tls` in the profile to match what the server and the account require, including any client certificate."
)
_LIMITS_REMEDY = "Give holdfast an account of its own, without resource limits."
_MIN_USER_CONNECTIONS = 100  # hanging writers may hold half of them
_AUTH_PLUGIN_REMEDY = "Switch the account to the authentication plugin mysql_native_password or caching_sha2_password."
_REMEDY_BY_ERROR_CODE = {
    1045: "Correct `account` in the profile, and set `tls` if the account requires it.",
    1130: "Create the account for the host '%': holdfast connects from a pod of its own.",
    1129: "Flush the server's host cache, and raise `max_connect_errors` or set `skip_name_resolve`.",
    **dict.fromkeys((1820, 1862), "Give the account a new password: this one has expired."),
    **dict.fromkeys((3118, 4151), "Unlock the account."),
    **dict.fromkeys((1203, 1226), _LIMITS_REMEDY),
    **dict.fromkeys((2026, 3159), _TLS_REMEDY),
    **dict.fromkeys((1251, 2059), _AUTH_PLUGIN_REMEDY),
}
_NOT_SYSTEM = "NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema', 'holdfast')"
_ANY_SCHEMA_SQL = f"SELECT 1 FROM information_schema.SCHEMATA WHERE SCHEMA_NAME {_NOT_SYSTEM} LIMIT 1"
_NOT_INNODB = f"""SELECT CONCAT(TABLE_SCHEMA, '.', TABLE_NAME, ' (', ENGINE, ')') AS told FROM information_schema.TABLES
  WHERE TABLE_SCHEMA {_NOT_SYSTEM} AND ENGINE IN ('MyISAM', 'MEMORY'{{}}) ORDER BY 1 LIMIT 5"""


class MysqlQueryFailed(Unknown):
    """A server did not respond, or returned an error."""

    def __init__(self, server: str, response: Mapping[str, Any]) -> None:
        super().__init__(f"{server} does not respond: {response['error']}")
        self.error = str(response["error"])
        self.code = response.get("code", 0)


class MysqlClient:
    """A client for the servers of one MySQL or MariaDB store, for the duration of one scenario."""

    def __init__(self, store: BaseStore, entry: MysqlSection) -> None:
        self.store = store
        self.entry = entry
        self.database = entry.account.database
        self.replica_detection: Json = {}  # how the observer recognises a replica; see `queries.begin_and_identify`
        self._unsafe_table_rows: list[Json] | None = None

    @cached_property
    def login(self) -> Json:
        """The credentials, TLS settings, database and port to connect with."""
        account, store = self.entry.account, self.store
        return {
            "user": read_unmasked_secret(store, account.user_from) if account.user_from else account.user,
            "password": password_of(store, account.secret) if account.secret else "",
            "tls": tls_of(store, self.entry.tls),
            "database": self.database,
            "port": self.entry.external.port if self.entry.external else self.entry.port,
        }

    def build_request(self, host: str, **arguments: object) -> Json:
        """Return the settings that a query or a writer needs to connect to `host`, plus the given arguments."""
        return {**self.login, **self.replica_detection, "host": host, **arguments}

    def run_query(self, query: str, host: str, within: float = QUERY_TIMEOUT_S, **arguments: object) -> Json:
        """Run a named query from queries.py on `host`, and return its result. Raise `MysqlQueryFailed` on an error."""
        response = self.store.system.observer.ask_store(
            "mysql", query, self.build_request(host, **arguments), within=within
        )
        if response["error"]:
            raise MysqlQueryFailed(host, response)
        return response

    def run_sql(self, host: str, *statements: str, writes: bool = False, galera: bool = False) -> list[Json]:
        """Run SQL statements on `host`, and return the rows of the last one. Raise `MysqlQueryFailed` on an error.

        With `writes`, they run only on a primary, and are committed. With `galera`, the member first catches up.
        """
        result = self.run_query("sql", host, 5 * QUERY_TIMEOUT_S, statements=statements, writes=writes, galera=galera)
        return list(result["rows"])

    def fetch_members(self, hosts: Mapping[str, str]) -> tuple[list[MysqlMember], dict[str, MysqlQueryFailed]]:
        """Fetch the state of each server in `hosts`, which maps names to addresses.

        Return the members that responded, and the errors of the others by name.
        """
        if not hosts:
            return [], {}
        responses = self.run_query("members", "", 3 * QUERY_TIMEOUT_S, hosts=list(hosts.values()))["members"]
        members: list[MysqlMember] = []
        failures: dict[str, MysqlQueryFailed] = {}
        for name, response in zip(hosts, responses, strict=True):
            if "error" in response:
                failures[name] = MysqlQueryFailed(name, response)
            else:
                members.append(MysqlMember(name, **response))
        return members, failures

    def connection_limit(self, server: str, host: str) -> ConnectionLimit:
        """Read the server's `max_connections` and how many are in use. This needs no privilege."""
        (setting,) = self.run_sql(host, "SELECT @@max_connections AS most")
        status = self.run_sql(host, "SHOW GLOBAL STATUS LIKE 'Threads_connected'")
        used = int(status[0]["Value"]) - 1 if status else 0
        return ConnectionLimit(server, "max_connections", int(setting["most"]), used)

    def as_access_error(self, server: str, failed: MysqlQueryFailed) -> AccessDenied | None:
        """Convert a login, TLS or quota error to AccessDenied with a remedy. Return None for any other error."""
        remedy = _TLS_REMEDY if "[SSL" in failed.error else _REMEDY_BY_ERROR_CODE.get(failed.code)
        if "CERTIFICATE_VERIFY_FAILED" in failed.error:
            remedy = "Set `tls.authority` to the server's CA, and `external.host` to a name in its certificate."
            remedy += " To send the password without verifying the server, set `tls.verify` to false."
        elif "SSL is required but" in failed.error:
            remedy = "Enable TLS on the server. To send the password without TLS, set `tls: false` in the profile."
        return access_denied(self.store.name, f"{server} responded with {failed.error}", remedy) if remedy else None

    def require_safe_account(self, member: MysqlMember) -> None:
        """Raise AccessDenied if the account can bypass `read_only`, or has a quota that the application may need."""
        quotas = [f"{name.upper()} {limit}" for name, limit in member.values.items() if name.endswith("_per_hour")]
        if quotas:
            observation = f"{self.login['user']} has {', '.join(quotas)}, which holdfast would use up"
            raise access_denied(self.store.name, observation, _LIMITS_REMEDY)
        if member.read_only_bypass_privileges:
            privileges = ", ".join(member.read_only_bypass_privileges)
            observation = (
                f"{self.login['user']} has {privileges} on {member.name}, so it can bypass "
                "`read_only`: a replica would accept its writes, and a failover would look shorter than it is"
            )
            grants = [f"{', '.join(_REQUIRED_PRIVILEGES)} ON holdfast.*", _LIST_TABLES_GRANT]
            if self.entry.copies:
                grants += self._monitoring_grants(member)
            sql = " ".join(f"GRANT {grant} TO holdfast@'%';" for grant in grants)
            remedy = "Set `account` to the application's user and database, or create a user for holdfast: "
            remedy += f"CREATE USER holdfast@'%' IDENTIFIED BY '...'; {sql}"
            raise access_denied(self.store.name, observation, remedy)

    def require_replication_visible(self, member: MysqlMember) -> None:
        """Raise AccessDenied if the account may not read this member's replication status."""
        if member.channels is None or member.group is None:
            raise self._missing_grants_error(
                f"read the replication status of {member.name}", self._monitoring_grants(member)
            )

    def require_write_privileges(self, member: MysqlMember) -> None:
        """Raise AccessDenied unless the account has enough connections, and may create, use and drop a test table."""
        limit = int(member["max_user_connections"])
        if 0 < limit < _MIN_USER_CONNECTIONS:
            user = self.login["user"]
            observation = f"{user} is limited to {limit} connections to {member.name}, and holdfast could use them all"
            remedy = f"Raise the account's `max_user_connections` to {_MIN_USER_CONNECTIONS}."
            raise access_denied(self.store.name, observation, remedy)
        if missing := member.missing_privileges(self.database, _REQUIRED_PRIVILEGES):
            action = f"create, use and drop a table in the database {self.database}"
            raise self._missing_grants_error(action, [f"{', '.join(missing)} ON `{self.database}`.*"])

    def _monitoring_grants(self, member: MysqlMember) -> list[str]:
        """Return the privileges that are needed to read this member's replication status. Galera needs none."""
        monitor = "SLAVE MONITOR" if "MariaDB" in member["version"] else "REPLICATION CLIENT"
        group = ["SELECT ON performance_schema.replication_group_members"] if member.in_group else []
        return [] if member.in_galera else [f"{monitor} ON *.*", *group]

    def _missing_grants_error(self, action: str, grants: Sequence[str]) -> AccessDenied:
        """Build the error for an action that the account may not perform, with the SQL that would allow it."""
        remedy = f"Run as the database administrator: {self._grant_statements(grants)}"
        return access_denied(self.store.name, f"{self.login['user']} may not {action}", remedy)

    def _grant_statements(self, grants: Sequence[str]) -> str:
        """Return the SQL that gives these privileges to holdfast's account."""
        return " ".join(f"GRANT {grant} TO '{self.login['user']}'@'%';" for grant in grants)

    def unsafe_tables(self, host: str, member: MysqlMember, promises: Sequence[str]) -> list[Finding]:
        """Report the application tables whose storage engine can lose writes, among those that the account can see.

        Aria counts only under Galera: it survives a crash, but is not replicated.
        """
        if self._unsafe_table_rows is None:  # cached, because the query may make the server open every table
            if not self.run_sql(host, _ANY_SCHEMA_SQL):
                grant = self._grant_statements([_LIST_TABLES_GRANT])
                attach_caveat(
                    f'The account sees no database of the store "{self.store.name}", so holdfast cannot check that its '
                    f"tables use InnoDB. To let it list tables without reading rows: {grant}"
                )
            self._unsafe_table_rows = self.run_sql(host, _NOT_INNODB.format(", 'Aria'" if member.in_galera else ""))
        return rules.detect_unsafe_tables([row["told"] for row in self._unsafe_table_rows], promises)
