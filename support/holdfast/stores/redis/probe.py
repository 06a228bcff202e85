"""The Redis write probe, which runs in the observer's pod."""

from __future__ import annotations

import asyncio
import contextlib
import re
import time
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import replace
from http import HTTPStatus
from typing import Any

from holdfast.plugin.probe import LedgerProbe, Result, describe_network_error, short_name
from holdfast.stores.redis.queries import ErrorReply, Login, RedisConnection

HostPort = tuple[str, int]

_HEAD_START_S = 0.1  # the wait before the next server is queried in parallel; a healthy one responds from memory
_LOOKUP_TIMEOUT_S = 1.0
_DEFAULT_TTL_S = 3600
_MEMORY_CHECK_INTERVAL = 100  # writes between two memory checks, which add up to about 20 kB
# The ledgers whose probes have stopped because memory is nearly full. One probe detects that for all the others,
# since a proxy may not forward INFO.
_STOPPED_LEDGERS = set[str]()


class CacheProbe(LedgerProbe):
    """A probe that finds the master, connects, runs SET, and then runs WAIT for one replica, for each attempt.

    The master is the spec's `host` if there is one. Otherwise it is looked up from the addresses in `watchers`, which
    are Sentinels, or Redis Cluster nodes if the spec has a `slot`.
    """

    def __init__(self, spec: Mapping[str, Any]) -> None:
        super().__init__(spec, 3.0)  # the timeout allows 1 s to find the master, 0.5 s for WAIT, and time to connect
        self._host = parse_host_port(spec["host"], 6379) if spec.get("host") else None
        self._lookup_pods = [parse_host_port(address, 26379) for address in spec.get("watchers", ())]
        # The Services are a fallback for when all the pods have new addresses.
        self._lookup_services = [parse_host_port(address, 26379) for address in spec.get("services", ())]
        self._master_name = str(spec.get("master", ""))
        self._slot = spec.get("slot")
        self._login = Login.from_spec(spec)
        self._lookup_login = self._login if self._slot is not None else Login.from_spec(spec.get("watcher_login", {}))
        self._prefix = str(spec.get("prefix", "hf:"))
        self._waits_for_replica = bool(spec.get("waits", True))
        self._reuses_connections = bool(spec.get("keeps"))
        self._idle: list[RedisConnection] = []
        self._ttl_s = int(spec.get("ttl_s", _DEFAULT_TTL_S))
        self._reserve_bytes = int(spec.get("reserve", 0))  # how much of `maxmemory` to leave free
        # An external host is resolved for each connection, and passed by name so that TLS can verify it.
        self._is_external = bool(spec.get("outside"))

    async def attempt(self, seq: int) -> Result:
        """Write key number `seq`, and return the outcome. Send nothing once memory is nearly full."""
        if self.ledger in _STOPPED_LEDGERS:
            return Result("unsent")
        deadline = asyncio.get_running_loop().time() + self.within
        try:
            async with asyncio.timeout_at(deadline):
                host, port = await self._find_master(seq)
                connection = self._idle.pop() if self._idle else await RedisConnection.connect(host, port, self._login)
        except (OSError, EOFError, ErrorReply) as error:
            return Result("fail", f"not connected: {describe_network_error(error)}")
        reusable = full = False
        try:
            result = await self._write(connection, seq, deadline, "" if self._host else short_name(host))
            reusable = result.outcome != "info"
            if self._reserve_bytes and result.outcome in ("ok", "uncopied") and (seq + 1) % _MEMORY_CHECK_INTERVAL == 0:
                result = replace(result, end=result.end or time.monotonic())  # the memory check is not timed
                reusable = False
                with contextlib.suppress(OSError, EOFError, ErrorReply):
                    if full := await self._is_memory_nearly_full(connection, deadline):
                        _STOPPED_LEDGERS.add(self.ledger)
                    reusable = True
        finally:
            if self._reuses_connections and reusable:
                self._idle.append(connection)
            else:
                connection.close()
        return replace(result, status=HTTPStatus.INSUFFICIENT_STORAGE.value) if full else result

    def close(self) -> None:
        """Close the connections that were kept open for reuse."""
        while self._idle:
            self._idle.pop().close()

    async def _find_master(self, seq: int) -> HostPort:
        """Return the master's host and port. `seq` rotates which Sentinel or cluster node is queried first."""
        if self._host:
            return self._host if self._is_external else (self.names.address(self._host[0]), self._host[1])
        first = seq % len(self._lookup_pods)
        servers = [*self._lookup_pods[first:], *self._lookup_pods[:first], *self._lookup_services]
        if self._slot is None:
            return await look_up_master(
                servers, self._lookup_login, self._query_sentinel, "no Sentinel reports a master"
            )
        return await look_up_master(servers, self._lookup_login, self._query_slot_owner, "no server reports a master")

    async def _query_sentinel(self, connection: RedisConnection, _: str) -> HostPort:
        """Return the master's host and port as a Sentinel reports them. Raise OSError if it does not monitor it."""
        reply = await connection.execute("SENTINEL", "get-master-addr-by-name", self._master_name)
        if not reply:
            raise OSError(f"does not monitor a master named {self._master_name}")
        return str(reply[0]), int(reply[1])

    async def _query_slot_owner(self, connection: RedisConnection, queried_host: str) -> HostPort:
        """Return the address of the master that owns the test keys' hash slot. Raise OSError if there is none."""
        for first, last, (host, port, *_), *_ in await connection.execute("CLUSTER", "SLOTS"):
            if first <= self._slot <= last:
                return str(host or queried_host), int(port)
        raise OSError(f"reports no master for slot {self._slot}")

    async def _write(self, connection: RedisConnection, seq: int, deadline: float, master: str) -> Result:
        """Run SET and, if required, WAIT. `master` names the server in the result, and is queried if it is empty.

        The outcome is "fail" if SET was rejected, and "info" if it got no reply. After its OK the write is confirmed,
        whatever happens next: the outcome is "ok", or "uncopied" if no replica has acknowledged it.
        """
        key = f"{self._prefix}{self.ledger}:{self.name}:{seq:06d}"
        accepted_at = 0.0
        replicated = False
        try:
            async with asyncio.timeout_at(deadline):
                await connection.execute("SET", key, str(self.note(seq)), "EX", str(self._ttl_s))
                accepted_at = time.monotonic()
                if not master:
                    identify_server = _read_run_id if self._is_external else _read_server_address
                    master = await identify_server(connection)
                replicated = not self._waits_for_replica or await self._wait_for_replica(connection)
        except ErrorReply as error:
            if not accepted_at:
                return Result("fail", str(error), answered_by=master)
        except (OSError, EOFError) as error:
            if not accepted_at:
                return Result("info", describe_network_error(error), answered_by=master)
        if replicated:
            return Result("ok", answered_by=master)
        return Result("uncopied", answered_by=master, end=accepted_at)

    async def _is_memory_nearly_full(self, connection: RedisConnection, deadline: float) -> bool:
        """Return whether less than the reserve is left of `maxmemory`. Other clients may have used up the space."""
        async with asyncio.timeout_at(deadline):
            info = dict(re.findall(r"(\w+):(\d+)", str(await connection.execute("INFO", "memory"))))
        return 0 < int(info.get("maxmemory", 0)) < int(info.get("used_memory", 0)) + self._reserve_bytes

    async def _wait_for_replica(self, connection: RedisConnection) -> bool:
        """Wait up to 500 ms for one replica to acknowledge this connection's writes, and return whether one did."""
        try:
            return int(await connection.execute("WAIT", "1", "500")) > 0
        except ErrorReply as error:
            if "unknown command" not in str(error):
                raise
            return True  # a server without WAIT has no stronger confirmation than its OK


async def _read_server_address(connection: RedisConnection) -> str:
    """Return the IP address of the server behind a Service or proxy, or "" if it reports no usable one."""
    try:
        match = re.search(r"\bladdr=\[?([^\s\]]+)\]?:\d+", str(await connection.execute("CLIENT", "INFO")))
    except ErrorReply:
        return ""
    return match[1] if match and not match[1].startswith(("127.0.0.", "::1")) else ""


async def _read_run_id(connection: RedisConnection) -> str:
    """Return the server's `run_id`, or an empty string if it reports none.

    This identifies an external server, whose address may be that of a load balancer.
    """
    try:
        match = re.search(r"\brun_id:(\w+)", str(await connection.execute("INFO", "server")))
    except ErrorReply:
        return ""
    return match[1] if match else ""


def parse_host_port(text: str, default_port: int) -> tuple[str, int]:
    """Split `host` or `host:port` into host and port. An IPv6 address must be in brackets."""
    host, colon, port = text.rpartition(":")
    if not colon or "]" in port or not port.isdigit():
        return text.strip("[]"), default_port
    return host.strip("[]"), int(port)


async def look_up_master(
    servers: Sequence[HostPort],
    login: Login,
    query: Callable[[RedisConnection, str], Awaitable[HostPort]],
    error_prefix: str,
) -> HostPort:
    """Run `query` on these servers in order, and return the first master address that any of them reports.

    If all fail, raise an OSError that starts with `error_prefix`. An unresponsive server delays the next query only
    briefly, so that a client's timeout is not counted as the platform's downtime.
    """

    async def query_server(host: str, port: int) -> HostPort:
        async with asyncio.timeout(_LOOKUP_TIMEOUT_S):
            connection = await RedisConnection.connect(host, port, login)
            try:
                return await query(connection, host)
            finally:
                connection.close()

    remaining = list(servers)
    errors: list[str] = []
    pending: dict[asyncio.Task[HostPort], str] = {}
    try:
        while remaining or pending:
            if remaining:
                host, port = remaining.pop(0)
                pending[asyncio.create_task(query_server(host, port))] = host
            timeout = _HEAD_START_S if remaining else None
            done, _ = await asyncio.wait(pending, timeout=timeout, return_when=asyncio.FIRST_COMPLETED)
            for task in done:
                host = pending.pop(task)
                try:
                    return task.result()
                except (OSError, EOFError, ErrorReply) as error:
                    errors.append(f"{host}: {describe_network_error(error)}")
    finally:
        for task in pending:
            if not task.cancel():
                task.exception()  # otherwise asyncio logs that the exception was never retrieved
    raise OSError(f"{error_prefix}: {'; '.join(errors)}")


PROBE = CacheProbe
