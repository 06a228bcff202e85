"""Connections and questions to a MySQL or a MariaDB. It runs in the observer's pod."""

from __future__ import annotations

import base64
import contextlib
import hashlib
import re
import secrets
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pymysql
from pymysql import _auth
from pymysql.constants import CLIENT, CR
from pymysql.cursors import DictCursor

from holdfast.plugin.probe import tls_context

Json = dict[str, Any]
Told = Mapping[str, Any]

_VARIABLES = """SHOW GLOBAL VARIABLES WHERE Variable_name LIKE 'rpl_semi_sync%' OR Variable_name IN (
  'hostname', 'port', 'version', 'server_id', 'datadir', 'read_only', 'innodb_read_only', 'log_bin', 'sync_binlog',
  'innodb_flush_log_at_trx_commit', 'wsrep_on', 'wsrep_provider', 'wsrep_provider_options', 'wsrep_osu_method',
  'gtid_slave_pos', 'group_replication_group_name', 'group_replication_single_primary_mode')"""
_STATUS = """SHOW GLOBAL STATUS WHERE Variable_name LIKE 'rpl_semi_sync%status' OR Variable_name LIKE 'wsrep_cluster%'
  OR Variable_name IN ('wsrep_local_state_comment', 'slaves_running')"""
_GROUP = """SELECT MEMBER_STATE AS state, MEMBER_ID = @@server_uuid AS own
  FROM performance_schema.replication_group_members"""
# Only MariaDB runs the first comment, and only MySQL the second. Uptime is counted to the start of the statement.
_STARTED = """(SELECT CAST(UNIX_TIMESTAMP() - VARIABLE_VALUE AS UNSIGNED) FROM /*M! information_schema.GLOBAL_STATUS */
  /*!50700 performance_schema.global_status */ WHERE VARIABLE_NAME = 'Uptime')"""
_SESSION = "SET SESSION sql_mode = 'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION', sql_select_limit = 18446744073709551615"
_FORBIDDEN = (1044, 1142, 1227)
_NO_PLUGIN = 2059
_SYNC_BINLOG_ORIGIN = """SELECT GLOBAL_VALUE_ORIGIN AS origin FROM information_schema.SYSTEM_VARIABLES
  WHERE VARIABLE_NAME = 'SYNC_BINLOG'"""


class Connection(pymysql.Connection):  # type: ignore[misc]
    """Uses TLS where the server offers it. With `requires_tls`, rejects a server that does not.

    PyMySQL's options cannot express this. Given a TLS context, 1.1 signs in to a server without TLS in plain text.
    Given none, 1.1 never uses TLS, and 1.2 loads the system's certificate authorities for each connection.
    """

    def __init__(self, *, requires_tls: bool, **options: Any) -> None:
        self._requires_tls = requires_tls
        super().__init__(**options)

    def _request_authentication(self) -> None:
        if not self.server_capabilities & CLIENT.SSL:
            if self._requires_tls:
                message = "SSL is required but the server doesn't support it"
                raise pymysql.OperationalError(CR.CR_SSL_CONNECTION_ERROR, message)
            self.ssl = False
            self.client_flag &= ~CLIENT.SSL
        super()._request_authentication()


def connect(told: Told, within: float) -> Connection:
    """Opens no database: a member may lack it."""
    tls: Json = {"ssl": tls_context(told["tls"] or {}), "requires_tls": told["tls"] is not None}
    account = {"user": told["user"], "password": told["password"].encode(), "program_name": "holdfast"}
    limits: Json = {"connect_timeout": within, "read_timeout": within, "write_timeout": within}
    session = {
        "init_command": _SESSION,
        "autocommit": None,
        "cursorclass": DictCursor,
    }  # whatever the server's defaults
    try:
        return Connection(host=told["host"], port=told["port"], **tls, **account, **limits, **session)
    except RuntimeError as error:  # ed25519 and the like need native packages
        raise pymysql.OperationalError(_NO_PLUGIN, str(error)) from error


def run(connection: Connection, statement: str, *values: object) -> list[Json]:
    with connection.cursor() as cursor:
        cursor.execute(statement, values or None)
        return list(cursor.fetchall())


def begin(connection: Connection, told: Told) -> Json:
    """Opens a transaction, which a proxy keeps on the primary, and tells who answers and whether it is a replica."""
    connection.begin()
    started = f", ' (started at ', {_STARTED}, ')'" if told.get("outside") else ""
    name = f"CONCAT(@@hostname, ':', @@port{started})"
    (who,) = run(connection, f"SELECT {name} AS server, @@read_only AS locked, @@innodb_read_only AS frozen")
    channels = _channels(connection, told["version"]) if told.get("version") else []
    follows = any(told.get("fixed") or one["io"] != "No" or one["sql"] != "No" for one in channels)
    if told.get("outside") and not told.get("version"):  # MariaDB tells this much to any account
        follows = any(row["Value"] != "0" for row in run(connection, "SHOW GLOBAL STATUS LIKE 'Slaves_running'"))
    read_only = not {str(who["locked"]), str(who["frozen"])} <= {"0", "OFF"}
    return {"server": who["server"], "primary": not (read_only or follows)}


def words(error: Exception) -> str:
    return " ".join(map(str, error.args)) or type(error).__name__


def _channels(connection: Connection, version: str) -> list[Json]:
    """Its sources. The statement and its columns were renamed in MySQL 8.0.22."""
    old = tuple(int(part) for part in version.partition("-")[0].split(".")[:3]) < (8, 0, 22)
    rows = run(connection, f"SHOW {'ALL SLAVES' if 'MariaDB' in version else 'SLAVE' if old else 'REPLICA'} STATUS")
    return [
        {
            "source": str(row["master_server_id"]),
            "io": row["slave_io_running"],
            "sql": row["slave_sql_running"],
            "behind": row["seconds_behind_master"] or 0,
            "errno": row["last_sql_errno"] or row["last_io_errno"],  # not its text, which may quote the team's data
        }
        for row in ({_plain(name): value for name, value in one.items()} for one in rows)
    ]


def _plain(name: str) -> str:
    return name.lower().replace("replica_", "slave_").replace("source", "master")


def _if_allowed(read: Callable[[], list[Json]]) -> list[Json] | None:
    try:
        return read()
    except pymysql.Error as error:
        if error.args[0] not in _FORBIDDEN:
            raise
    return None


def _state(connection: Connection, told: Told) -> Json:
    listed = [*run(connection, _VARIABLES), *run(connection, _STATUS)]
    values = {row["Variable_name"].lower(): row["Value"] for row in listed}
    grants = [str(line).partition(" TO ")[0] for row in run(connection, "SHOW GRANTS") for line in row.values()]
    grouped, schemas = values.get("group_replication_group_name"), run(connection, "SHOW DATABASES")
    account = _if_allowed(lambda: run(connection, "SHOW CREATE USER CURRENT_USER()"))
    values |= {name.lower(): most for name, most in re.findall(r"\b(MAX_\w+_PER_HOUR) (\d+)", str(account))}
    values["max_user_connections"] = str(run(connection, "SELECT @@max_user_connections AS most")[0]["most"])
    if "MariaDB" in values["version"] and values["log_bin"] == "ON":
        values["sync_binlog_origin"] = run(connection, _SYNC_BINLOG_ORIGIN)[0]["origin"]
    return {
        "values": values,
        "grants": grants,  # without the hash of the password
        "has_database": any(told["database"] in row.values() for row in schemas),
        "channels": _if_allowed(lambda: _channels(connection, values["version"])),
        "group": _if_allowed(lambda: run(connection, _GROUP)) if grouped else [],
    }


def _sql(connection: Connection, told: Told) -> Json:
    """The rows of the last statement. With `writes`, only a primary gets any."""
    if told.get("galera"):  # a member first applies what the others have confirmed
        run(connection, "SET SESSION wsrep_sync_wait = 1")
    if told["writes"] and not begin(connection, told)["primary"]:
        return {"error": "it is read-only, or a replica"}
    rows = [run(connection, statement) for statement in told["statements"]]
    if told["writes"]:
        connection.commit()
    return {"rows": rows[-1]}


def _drop(connection: Connection, told: Told) -> Json:
    """Drop those of `tables` whose comment is one of `marks`, then the database if it was made for them and is empty.

    Sends no DDL for what is not there.
    """
    database = told["database"]
    listing = f"""
        SELECT TABLE_NAME AS name, TABLE_COMMENT AS comment FROM information_schema.TABLES
        WHERE TABLE_SCHEMA = '{database}'"""
    if "error" in (found := _sql(connection, {**told, "writes": True, "statements": [listing]})):
        return found
    marked = [row["name"] for row in found["rows"] if row["name"] in told["tables"] and row["comment"] in told["marks"]]
    run(connection, "SET SESSION lock_wait_timeout = 5")
    for table in sorted(marked):
        connection.select_db(database)  # replication filters judge DDL by the default database
        run(connection, f"DROP TABLE IF EXISTS `{table}`")
    if not told["with_database"] or len(marked) < len(found["rows"]):
        return {}
    routines = run(connection, "SELECT 1 FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = %s", database)
    events = run(connection, "SELECT 1 FROM information_schema.EVENTS WHERE EVENT_SCHEMA = %s", database)
    if routines or events or not run(connection, "SHOW DATABASES LIKE %s", database):
        return {}
    run(connection, f"DROP DATABASE IF EXISTS `{database}`")
    return {"database_dropped": True}


def _asked(question: Callable[[Connection, Told], Json]) -> Callable[[Told, float], Json]:
    def ask(told: Told, within: float) -> Json:
        try:
            with contextlib.closing(connect(told, within)) as connection:
                return question(connection, told)
        except pymysql.Error as error:
            return {"error": words(error), "code": next(iter(error.args), 0)}

    return ask


def _members(told: Told, within: float) -> Json:
    """All at once, each in a part of the time: one that hangs must not hide the others."""
    ask = _asked(_state)
    with ThreadPoolExecutor(len(told["hosts"])) as threads:
        return {"members": list(threads.map(lambda host: ask({**told, "host": host}, within / 3), told["hosts"]))}


def _encrypted(password: bytes, salt: bytes, public_key: bytes) -> bytes:
    """RSA-OAEP with SHA-1 (RFC 8017), which `caching_sha2_password` asks for without TLS."""
    der = base64.b64decode(b"".join(line for line in public_key.splitlines() if not line.startswith(b"-")))
    _, bits = _parts(_parts(der)[0])
    modulus, exponent = (int.from_bytes(one) for one in _parts(_parts(bits[1:])[0]))
    size, seed = (modulus.bit_length() + 7) // 8, secrets.token_bytes(20)
    message = bytes(byte ^ salt[at % 20] for at, byte in enumerate(password + b"\0"))
    block = _masked(_sha1(b"") + (b"\1" + message).rjust(size - 41, b"\0"), seed)
    return pow(int.from_bytes(_masked(seed, block) + block), exponent, modulus).to_bytes(size)


def _parts(der: bytes) -> list[bytes]:
    """The contents of consecutive DER elements."""
    if not der:
        return []
    start = 2 + (der[1] & 127 if der[1] > 127 else 0)
    end = start + (int.from_bytes(der[2:start]) if der[1] > 127 else der[1])
    return [der[start:end], *_parts(der[end:])]


def _masked(text: bytes, seed: bytes) -> bytes:
    mask = b"".join(_sha1(seed + count.to_bytes(4)) for count in range(len(text) // 20 + 1))
    return bytes(one ^ other for one, other in zip(text, mask, strict=False))


def _sha1(text: bytes) -> bytes:
    return hashlib.sha1(text).digest()  # noqa: S324 (the protocol's choice)


_auth.sha2_rsa_encrypt = _encrypted  # PyMySQL's own needs `cryptography`, which is native

QUERIES = {"members": _members, "who": _asked(begin), "sql": _asked(_sql), "drop": _asked(_drop)}
