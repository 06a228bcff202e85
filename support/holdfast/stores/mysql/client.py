"""The suite's account at a MySQL or a MariaDB, and its questions, which the observer asks."""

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
    name_at,
    password_of,
    tls_of,
)
from holdfast.stores.mysql import rules
from holdfast.stores.mysql.member import Member
from holdfast.stores.mysql.section import MysqlSection

Json = dict[str, Any]

ASK_S = 3.0  # seconds; a member that is well answers in milliseconds
_NEEDED = ("CREATE", "DROP", "INSERT", "SELECT")
_TO_LIST = "REFERENCES ON *.*"
_TLS = "Set `tls` in the profile as the server and the account demand it, with a client certificate if they want one."
_UNLIMITED = "Give holdfast an account of its own, without resource limits."
_CONNECTIONS = 100  # that an account must be allowed: hanging writers may hold half of them
_PLUGIN = "Let the account sign in by mysql_native_password or caching_sha2_password."
_REMEDIES = {  # by the number of the error
    1045: "Correct `account` in the profile, and `tls` if the account demands it.",
    1130: "Create the account for the host '%': holdfast connects from a pod of its own.",
    1129: "As its administrator, empty its host cache, and raise `max_connect_errors` or set `skip_name_resolve`.",
    **dict.fromkeys((1820, 1862), "Give the account a new password: this one has expired."),
    **dict.fromkeys((3118, 4151), "Unlock the account."),
    **dict.fromkeys((1203, 1226), _UNLIMITED),
    **dict.fromkeys((2026, 3159), _TLS),
    **dict.fromkeys((1251, 2059), _PLUGIN),
}
_OF_TEAM = "NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema', 'holdfast')"
_SCHEMAS = f"SELECT 1 FROM information_schema.SCHEMATA WHERE SCHEMA_NAME {_OF_TEAM} LIMIT 1"
_NOT_INNODB = f"""SELECT CONCAT(TABLE_SCHEMA, '.', TABLE_NAME, ' (', ENGINE, ')') AS told FROM information_schema.TABLES
  WHERE TABLE_SCHEMA {_OF_TEAM} AND ENGINE IN ('MyISAM', 'MEMORY'{{}}) ORDER BY 1 LIMIT 5"""


class Failed(Unknown):
    """A server gave no answer, or an error."""

    def __init__(self, who: str, answer: Mapping[str, Any]) -> None:
        super().__init__(f"{who} does not answer: {answer['error']}")
        self.error, self.code = str(answer["error"]), answer.get("code", 0)


class Client:
    """Of one store, during one scenario."""

    def __init__(self, store: BaseStore, entry: MysqlSection) -> None:
        self.store, self.entry, self.database = store, entry, entry.account.database
        self.guard: Json = {}  # by which the observer tells a replica: see `queries.begin`
        self._unsafe: list[Json] | None = None

    @cached_property
    def login(self) -> Json:
        account, store = self.entry.account, self.store
        return {
            "user": name_at(store, account.user_from) if account.user_from else account.user,
            "password": password_of(store, account.secret) if account.secret else "",
            "tls": tls_of(store, self.entry.tls),
            "database": self.database,
            "port": self.entry.external.port if self.entry.external else self.entry.port,
        }

    def told(self, host: str, **more: object) -> Json:
        """What a question or a writer needs."""
        return {**self.login, **self.guard, "host": host, **more}

    def ask(self, query: str, host: str, within: float = ASK_S, **more: object) -> Json:
        """Raises Failed."""
        answer = self.store.system.observer.ask_store("mysql", query, self.told(host, **more), within=within)
        if answer["error"]:
            raise Failed(host, answer)
        return answer

    def rows(self, host: str, *statements: str, writes: bool = False, galera: bool = False) -> list[Json]:
        """Those of the last statement. Raises Failed."""
        return list(self.ask("sql", host, 5 * ASK_S, statements=statements, writes=writes, galera=galera)["rows"])

    def members(self, hosts: Mapping[str, str]) -> tuple[list[Member], dict[str, Failed]]:
        """Asks each name at its address. Those that answer, and the others by name."""
        if not hosts:
            return [], {}
        answers = dict(zip(hosts, self.ask("members", "", 3 * ASK_S, hosts=[*hosts.values()])["members"], strict=True))
        failed = {name: Failed(name, one) for name, one in answers.items() if "error" in one}
        return [Member(name, **one) for name, one in answers.items() if name not in failed], failed

    def connection_limit(self, server: str, host: str) -> ConnectionLimit:
        """Read `max_connections` and its use, which needs no privilege. Raise Failed."""
        (setting,) = self.rows(host, "SELECT @@max_connections AS most")
        status = self.rows(host, "SHOW GLOBAL STATUS LIKE 'Threads_connected'")
        used = int(status[0]["Value"]) - 1 if status else 0
        return ConnectionLimit(server, "max_connections", int(setting["most"]), used)

    def refusal(self, who: str, failed: Failed) -> AccessDenied | None:
        """If the server is well, and turns the suite away."""
        remedy = _TLS if "[SSL" in failed.error else _REMEDIES.get(failed.code)
        if "CERTIFICATE_VERIFY_FAILED" in failed.error:
            remedy = "Name the CA of its certificate in `tls.authority`, and a name that it has in `external.host`."
        return access_denied(self.store.name, f"{who} answers {failed.error}", remedy) if remedy else None

    def demand_harmless(self, member: Member) -> None:
        """Raises AccessDenied for an account such as root, or with a quota that the application may need."""
        if quotas := [f"{name.upper()} {most}" for name, most in member.values.items() if name.endswith("_per_hour")]:
            seen = f"{self.login['user']} has {', '.join(quotas)}, which holdfast would use up"
            raise access_denied(self.store.name, seen, _UNLIMITED)
        if member.overrides:
            seen = (
                f"{self.login['user']} has {', '.join(member.overrides)} on {member.name}, so it would write through "
                "`read_only`: a replica would take its rows, and a failover would look shorter than it is"
            )
            grants = [
                f"{', '.join(_NEEDED)} ON holdfast.*",
                _TO_LIST,
                *(self._to_watch(member) if self.entry.copies else ()),
            ]
            sql = " ".join(f"GRANT {one} TO holdfast@'%';" for one in grants)
            remedy = "Name the application's account and database in `account`, or one that is made for holdfast: "
            raise access_denied(self.store.name, seen, f"{remedy}CREATE USER holdfast@'%' IDENTIFIED BY '...'; {sql}")

    def demand_sight(self, member: Member) -> None:
        """Raises AccessDenied if the account cannot see whom this member follows."""
        if member.channels is None or member.group is None:
            raise self._lacking(f"see whom {member.name} follows", self._to_watch(member))

    def demand_right_to_write(self, member: Member) -> None:
        """Raises AccessDenied. Without DROP its table would stay."""
        if 0 < (most := int(member["max_user_connections"])) < _CONNECTIONS:
            seen = (
                f"{self.login['user']} may have {most} connections to {member.name}, and holdfast could take them all"
            )
            raise access_denied(self.store.name, seen, f"Allow it {_CONNECTIONS} (`max_user_connections`).")
        if lacking := member.lacks(self.database, _NEEDED):
            what = f"make, fill and drop a table in the database {self.database}"
            raise self._lacking(what, [f"{', '.join(lacking)} ON `{self.database}`.*"])

    def _to_watch(self, member: Member) -> list[str]:
        monitor = "SLAVE MONITOR" if "MariaDB" in member["version"] else "REPLICATION CLIENT"
        group = ["SELECT ON performance_schema.replication_group_members"] if member.in_group else []
        return [] if member.in_galera else [f"{monitor} ON *.*", *group]

    def _lacking(self, what: str, grants: Sequence[str]) -> AccessDenied:
        remedy = f"Run as its administrator: {self._granting(grants)}"
        return access_denied(self.store.name, f"{self.login['user']} may not {what}", remedy)

    def _granting(self, grants: Sequence[str]) -> str:
        return " ".join(f"GRANT {one} TO '{self.login['user']}'@'%';" for one in grants)

    def unsafe_tables(self, host: str, member: Member, promises: Sequence[str]) -> list[Finding]:
        """The team's, as far as the account sees them. Aria survives a crash, but Galera does not copy it."""
        if self._unsafe is None:  # once: the server may open every table for it
            if not self.rows(host, _SCHEMAS):
                attach_caveat(
                    f'The account sees no database of the store "{self.store.name}", so it is not known whether '
                    f"their tables are InnoDB. This shows it their names, and no row: {self._granting([_TO_LIST])}"
                )
            self._unsafe = self.rows(host, _NOT_INNODB.format(", 'Aria'" if member.in_galera else ""))
        return rules.detect_unsafe_tables([row["told"] for row in self._unsafe], promises)
