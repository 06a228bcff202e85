"""Connections and queries to MySQL or MariaDB, which run in the observer's pod."""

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
MysqlRequest = Mapping[str, Any]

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
_ACCESS_DENIED_CODES = (1044, 1142, 1227)
_AUTH_PLUGIN_ERROR_CODE = 2059
_SYNC_BINLOG_ORIGIN = """SELECT GLOBAL_VALUE_ORIGIN AS origin FROM information_schema.SYSTEM_VARIABLES
  WHERE VARIABLE_NAME = 'SYNC_BINLOG'"""


class MysqlConnection(pymysql.Connection):  # type: ignore[misc]
    """Uses TLS where the server offers it. With `requires_tls`, rejects a server that does not.

    PyMySQL's options cannot express this. Given a TLS context, 1.1 signs in to a server without TLS in plain text.
    Given none, 1.1 never uses TLS, and 1.2 loads the system's certificate authorities for each connection.
    """

    def __init__(self, *, requires_tls: bool, **options: Any) -> None:
        self._requires_tls = requires_tls
        super().__init__(**options)

    def _request_authentication(self) -> None:
        """Fall back to plain text, or fail, if the server offers no TLS. Then let PyMySQL log in."""
        if not self.server_capabilities & CLIENT.SSL:
            if self._requires_tls:
                message = "SSL is required but the server doesn't support it"
                raise pymysql.OperationalError(CR.CR_SSL_CONNECTION_ERROR, message)
            self.ssl = False
            self.client_flag &= ~CLIENT.SSL
        super()._request_authentication()


def connect(request: MysqlRequest, within: float) -> MysqlConnection:
    """Connect and log in, with timeouts of `within` seconds. Select no database, because a member may lack it."""
    tls: Json = {"ssl": tls_context(request["tls"] or {}), "requires_tls": request["tls"] is not None}
    account = {"user": request["user"], "password": request["password"].encode(), "program_name": "holdfast"}
    timeouts: Json = {"connect_timeout": within, "read_timeout": within, "write_timeout": within}
    # The init command makes the session independent of the server's defaults.
    session = {"init_command": _SESSION, "autocommit": None, "cursorclass": DictCursor}
    try:
        return MysqlConnection(host=request["host"], port=request["port"], **tls, **account, **timeouts, **session)
    except RuntimeError as error:  # ed25519 and the like need native packages
        raise pymysql.OperationalError(_AUTH_PLUGIN_ERROR_CODE, str(error)) from error


def execute_sql(connection: MysqlConnection, statement: str, *values: object) -> list[Json]:
    """Execute one SQL statement with these parameters, and return its rows."""
    with connection.cursor() as cursor:
        cursor.execute(statement, values or None)
        return list(cursor.fetchall())


def begin_and_identify(connection: MysqlConnection, request: MysqlRequest) -> Json:
    """Begin a transaction, which makes a proxy stay on the primary. Return the "server" name and if it is "primary".

    The request may have `version` if the account can read the replication status, `fixed` if even a stopped channel
    marks a replica, and `outside` for an external server, whose name then includes its start time.
    """
    connection.begin()
    started = f", ' (started at ', {_STARTED}, ')'" if request.get("outside") else ""
    name = f"CONCAT(@@hostname, ':', @@port{started})"
    (status,) = execute_sql(connection, f"SELECT {name} AS server, @@read_only AS locked, @@innodb_read_only AS frozen")
    channels = _read_replication_channels(connection, request["version"]) if request.get("version") else []
    is_replica = any(request.get("fixed") or channel["io"] != "No" or channel["sql"] != "No" for channel in channels)
    if request.get("outside") and not request.get("version"):  # MariaDB shows this counter to any account
        is_replica = any(
            row["Value"] != "0" for row in execute_sql(connection, "SHOW GLOBAL STATUS LIKE 'Slaves_running'")
        )
    read_only = not {str(status["locked"]), str(status["frozen"])} <= {"0", "OFF"}
    return {"server": status["server"], "primary": not (read_only or is_replica)}


def format_mysql_error(error: Exception) -> str:
    """Return a PyMySQL error as "<code> <message>", or its class name if it has neither."""
    return " ".join(map(str, error.args)) or type(error).__name__


def _read_replication_channels(connection: MysqlConnection, version: str) -> list[Json]:
    """Return the source, thread states, lag and error number of each of the server's replication channels."""
    version_numbers = tuple(int(part) for part in version.partition("-")[0].split(".")[:3])
    if "MariaDB" in version:
        statement = "SHOW ALL SLAVES STATUS"
    elif version_numbers < (8, 0, 22):
        statement = "SHOW SLAVE STATUS"
    else:
        statement = "SHOW REPLICA STATUS"
    channels: list[Json] = []
    for raw_row in execute_sql(connection, statement):
        row = {_legacy_column_name(name): value for name, value in raw_row.items()}
        channel = {
            "source": str(row["master_server_id"]),
            "io": row["slave_io_running"],
            "sql": row["slave_sql_running"],
            "behind": row["seconds_behind_master"] or 0,
            "errno": row["last_sql_errno"] or row["last_io_errno"],  # not its text, which may quote the team's data
        }
        channels.append(channel)
    return channels


def _legacy_column_name(name: str) -> str:
    """Return a replication status column's name in lowercase, as it was before MySQL 8.0.22 renamed it."""
    return name.lower().replace("replica_", "slave_").replace("source", "master")


def _read_if_allowed(read: Callable[[], list[Json]]) -> list[Json] | None:
    """Return the rows from `read`, or None if the account lacks the privilege for it."""
    try:
        return read()
    except pymysql.Error as error:
        if error.args[0] not in _ACCESS_DENIED_CODES:
            raise
    return None


def _read_server_state(connection: MysqlConnection, request: MysqlRequest) -> Json:
    """Return the server's variables and replication status, and the account's grants, as fields for `MysqlMember`."""
    variables = [*execute_sql(connection, _VARIABLES), *execute_sql(connection, _STATUS)]
    values = {row["Variable_name"].lower(): row["Value"] for row in variables}
    grants: list[str] = []
    for row in execute_sql(connection, "SHOW GRANTS"):
        grants.extend(str(grant).partition(" TO ")[0] for grant in row.values())
    group_name = values.get("group_replication_group_name")
    schemas = execute_sql(connection, "SHOW DATABASES")
    account = _read_if_allowed(lambda: execute_sql(connection, "SHOW CREATE USER CURRENT_USER()"))
    values |= {name.lower(): limit for name, limit in re.findall(r"\b(MAX_\w+_PER_HOUR) (\d+)", str(account))}
    values["max_user_connections"] = str(execute_sql(connection, "SELECT @@max_user_connections AS most")[0]["most"])
    if "MariaDB" in values["version"] and values["log_bin"] == "ON":
        values["sync_binlog_origin"] = execute_sql(connection, _SYNC_BINLOG_ORIGIN)[0]["origin"]
    return {
        "values": values,
        "grants": grants,  # without the hash of the password
        "has_database": any(request["database"] in row.values() for row in schemas),
        "channels": _read_if_allowed(lambda: _read_replication_channels(connection, values["version"])),
        "group": _read_if_allowed(lambda: execute_sql(connection, _GROUP)) if group_name else [],
    }


def _run_statements(connection: MysqlConnection, request: MysqlRequest) -> Json:
    """Run the request's `statements`, and return the "rows" of the last one.

    With `writes`, commit them, or return an "error" without running them if the server is not a primary.
    """
    if request.get("galera"):  # a member first applies what the others have confirmed
        execute_sql(connection, "SET SESSION wsrep_sync_wait = 1")
    if request["writes"] and not begin_and_identify(connection, request)["primary"]:
        return {"error": "the server is read-only, or a replica"}
    rows = [execute_sql(connection, statement) for statement in request["statements"]]
    if request["writes"]:
        connection.commit()
    return {"rows": rows[-1]}


def _read_only(connection: MysqlConnection, request: MysqlRequest) -> Json:
    """Run the request's `statement` in its `database`, so that it cannot write. Return its "columns" and "rows"."""
    within = float(request["within"])
    # Only MariaDB runs the first comment, and only MySQL the second.
    timeout = f"/*M! max_statement_time = {within:.3f} */ /*!50700 max_execution_time = {int(1000 * within)} */"
    execute_sql(connection, f"SET SESSION time_zone = '+00:00', group_concat_max_len = {2**24}, {timeout}")
    if request["galera"]:
        execute_sql(connection, "SET SESSION wsrep_sync_wait = 1")
    connection.select_db(request["database"])
    execute_sql(connection, "START TRANSACTION READ ONLY")
    with connection.cursor() as cursor:
        cursor.execute(request["statement"])  # the connection accepts only one statement at a time
        return {"columns": [column[0] for column in cursor.description or ()], "rows": list(cursor.fetchall())}


def _drop_test_tables(connection: MysqlConnection, request: MysqlRequest) -> Json:
    """Drop those of the request's `tables` whose comment is one of `marks`, which proves that holdfast created them.

    The database stays: DROP DATABASE would also remove whatever this account cannot see in it. No DDL is sent for
    tables that do not exist.
    """
    database = request["database"]
    listing = f"""
        SELECT TABLE_NAME AS name, TABLE_COMMENT AS comment FROM information_schema.TABLES
        WHERE TABLE_SCHEMA = '{database}'"""
    result = _run_statements(connection, {**request, "writes": True, "statements": [listing]})
    if "error" in result:
        return result
    marked = [
        row["name"] for row in result["rows"] if row["name"] in request["tables"] and row["comment"] in request["marks"]
    ]
    execute_sql(connection, "SET SESSION lock_wait_timeout = 5")
    for table in sorted(marked):
        connection.select_db(database)  # replication filters go by the default database
        execute_sql(connection, f"DROP TABLE IF EXISTS `{table}`")
    return {}


def _with_new_connection(
    query: Callable[[MysqlConnection, MysqlRequest], Json],
) -> Callable[[MysqlRequest, float], Json]:
    """Wrap a query so that it opens its own connection, and returns any MySQL error as "error" and "code"."""

    def connect_and_query(request: MysqlRequest, within: float) -> Json:
        try:
            with contextlib.closing(connect(request, within)) as connection:
                return query(connection, request)
        except pymysql.Error as error:
            return {"error": format_mysql_error(error), "code": next(iter(error.args), 0)}

    return connect_and_query


def _read_all_server_states(request: MysqlRequest, within: float) -> Json:
    """Read the state of all `hosts` concurrently. Each has a shorter timeout, so a hung one cannot fail them all."""
    read_state = _with_new_connection(_read_server_state)
    with ThreadPoolExecutor(len(request["hosts"])) as threads:
        states = threads.map(lambda host: read_state({**request, "host": host}, within / 3), request["hosts"])
        return {"members": list(states)}


def _encrypt_password(password: bytes, salt: bytes, public_key: bytes) -> bytes:
    """Encrypt a password by RSA-OAEP with SHA-1 (RFC 8017), as `caching_sha2_password` requires without TLS."""
    der = base64.b64decode(b"".join(line for line in public_key.splitlines() if not line.startswith(b"-")))
    _, bits = _split_der(_split_der(der)[0])
    modulus, exponent = (int.from_bytes(number) for number in _split_der(_split_der(bits[1:])[0]))
    size = (modulus.bit_length() + 7) // 8
    seed = secrets.token_bytes(20)
    message = bytes(byte ^ salt[index % 20] for index, byte in enumerate(password + b"\0"))
    block = _apply_mgf1_mask(_sha1(b"") + (b"\1" + message).rjust(size - 41, b"\0"), seed)
    return pow(int.from_bytes(_apply_mgf1_mask(seed, block) + block), exponent, modulus).to_bytes(size)


def _split_der(der: bytes) -> list[bytes]:
    """Split consecutive DER elements, and return their contents without tags and lengths."""
    if not der:
        return []
    if der[1] > 127:  # the long form, in which this byte counts the bytes of the length
        start = 2 + (der[1] & 127)
        length = int.from_bytes(der[2:start])
    else:
        start = 2
        length = der[1]
    end = start + length
    return [der[start:end], *_split_der(der[end:])]


def _apply_mgf1_mask(data: bytes, seed: bytes) -> bytes:
    """XOR the data with the MGF1 mask that SHA-1 generates from `seed` (RFC 8017)."""
    mask = b"".join(_sha1(seed + count.to_bytes(4)) for count in range(len(data) // 20 + 1))
    return bytes(byte ^ mask_byte for byte, mask_byte in zip(data, mask, strict=False))


def _sha1(text: bytes) -> bytes:
    return hashlib.sha1(text).digest()  # noqa: S324 (the protocol's choice)


_auth.sha2_rsa_encrypt = _encrypt_password  # PyMySQL's own needs `cryptography`, which is native

QUERIES = {
    "members": _read_all_server_states,
    "who": _with_new_connection(begin_and_identify),
    "sql": _with_new_connection(_run_statements),
    "read": _with_new_connection(_read_only),
    "drop": _with_new_connection(_drop_test_tables),
}
