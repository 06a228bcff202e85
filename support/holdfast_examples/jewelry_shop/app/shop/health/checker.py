"""Background threads that check the database and the cache every second, so that health pages respond at once.

Each has its own thread, so that an unresponsive cache cannot make the database's result stale.
"""

import logging
import threading
import time
from dataclasses import dataclass
from typing import Any

import psycopg
from django_redis import get_redis_connection
from redis import Redis
from redis.backoff import NoBackoff
from redis.exceptions import RedisError
from redis.retry import Retry
from redis.sentinel import Sentinel

from shop import metrics
from shop.config import config
from shop.database.connection import DeadlineConnection
from shop.health import workers
from shop.logs import log_event

CHECK_INTERVAL_S = 1.0
_OUTAGE_INTERVAL_S = 0.25  # while the database is down, to notice its recovery quickly
STALE_AFTER_S = 3.0  # a result older than this counts as failed
_CHECK_TIMEOUT_S = 2.0  # below STALE_AFTER_S, so that the real error is known before the result goes stale


class MissingTablesError(Exception):
    """The database responds, but its tables have not been created yet."""


@dataclass
class CheckResult:
    """The result of one health check. It is replaced and never modified, so readers need no lock."""

    ok: bool
    at: float  # time.monotonic()
    reason: str = ""
    writable: bool = False


_NOT_CHECKED_YET = "not looked at yet"
_last_success_at = {"database": 0.0, "cache": 0.0}
_latest_results = {
    "database": CheckResult(False, 0.0, _NOT_CHECKED_YET),
    "cache": CheckResult(False, 0.0, _NOT_CHECKED_YET),
}


class _DatabaseChecker:
    """Checks the database over a dedicated connection, outside the pool that requests use."""

    def __init__(self) -> None:
        self._connection: DeadlineConnection | None = None
        self._has_tables = False  # once the tables exist, they stay

    def check(self) -> CheckResult:
        """Check the database once. After a failure, close the connection, so that the next check reconnects."""
        try:
            return self._query_state()
        except (psycopg.Error, OSError, MissingTablesError) as error:
            if self._connection is not None:
                self._connection.close()
            self._connection = None
            return CheckResult(False, time.monotonic(), _first_line(error))

    def _query_state(self) -> CheckResult:
        """Query whether the database is writable, connecting if necessary. Raise an error if it has no tables yet."""
        if self._connection is None or self._connection.closed:
            self._connection = self._connect()
        row = self._connection.execute("SELECT pg_is_in_recovery(), to_regclass('public.sales') IS NOT NULL").fetchone()
        self._has_tables = self._has_tables or row[1]
        if not self._has_tables:
            raise MissingTablesError("the tables are not there yet")
        return CheckResult(True, time.monotonic(), writable=not row[0])

    @staticmethod
    def _connect() -> DeadlineConnection:
        """Open the health checker's database connection, with short timeouts."""
        connection = DeadlineConnection.connect(
            host=config.postgres_host,
            port=config.postgres_port,
            dbname=config.postgres_db,
            user=config.postgres_user,
            password=config.postgres_password,
            application_name=f"{config.pod_name} checker",
            connect_timeout=2,
            tcp_user_timeout=3000,
            autocommit=True,
        )
        connection.wait_limit_s = _CHECK_TIMEOUT_S
        return connection


class _CacheChecker:
    """Checks the Redis primary, which it finds through Sentinel if that is enabled."""

    def __init__(self) -> None:
        # Trying three unresponsive Sentinels must fit into the time for one check.
        timeouts: dict[str, Any] = {
            "socket_timeout": 0.5,
            "socket_connect_timeout": 0.5,
            "retry": Retry(NoBackoff(), 0),
        }
        if config.redis_use_sentinel:
            sentinel = Sentinel(
                config.sentinel_addresses, sentinel_kwargs=timeouts, password=config.redis_password, **timeouts
            )
            self._primary = sentinel.master_for(config.redis_master_name)
        else:
            self._primary = Redis(host=config.redis_first_host, password=config.redis_password, **timeouts)

    def check(self) -> CheckResult:
        """Ping the Redis primary, and return the result."""
        try:
            self._primary.ping()
        except (RedisError, OSError) as error:
            return CheckResult(False, time.monotonic(), _first_line(error))
        return CheckResult(True, time.monotonic())


def start_checkers() -> None:
    """Start the daemon threads that check the database and the cache for this process."""
    for name, checker in (("database", _DatabaseChecker()), ("cache", _CacheChecker())):
        threading.Thread(target=_check_forever, args=(name, checker), name=f"checker-{name}", daemon=True).start()


def dependency_state(name: str) -> CheckResult:
    """Return the latest health check result for "database" or "cache". A stale result counts as a failure."""
    result = _latest_results[name]
    if not result.ok:
        return CheckResult(False, result.at, _with_time_since_success(result.reason, name))
    age = time.monotonic() - result.at
    if age > STALE_AFTER_S:
        return CheckResult(False, result.at, f"last answer {age:.0f} s ago")
    return result


def database_is_down() -> bool:
    """Return whether the last database check failed. A check that is only overdue does not count."""
    result = _latest_results["database"]
    return not result.ok and result.reason != _NOT_CHECKED_YET


def database_outage_reason() -> str:
    """Return why the database is unavailable, or an empty string if it is healthy."""
    result = dependency_state("database")
    return "" if result.ok else result.reason


def _check_forever(name: str, checker: _DatabaseChecker | _CacheChecker) -> None:
    """Check one dependency in an endless loop, storing each result and logging changes of state."""
    while True:
        started = time.monotonic()
        previous = _latest_results[name]
        result = checker.check()
        _latest_results[name] = result
        if result.ok:
            _last_success_at[name] = result.at
        if (result.ok, result.writable) != (previous.ok, previous.writable):
            level = logging.INFO if result.ok else logging.WARNING
            log_event(f"{name}_state", _describe_result(name, result), level, ok=result.ok, reason=result.reason)
        if name == "database":
            _update_pool_metrics()
        elif result.ok and not previous.ok:
            if previous.reason != _NOT_CHECKED_YET:
                _drop_idle_cache_connections()
            workers.connect_in_background()
        interval = _OUTAGE_INTERVAL_S if name == "database" and not result.ok else CHECK_INTERVAL_S
        time.sleep(max(0.0, interval - (time.monotonic() - started)))


def _drop_idle_cache_connections() -> None:
    """Close the idle Redis connections after an outage.

    A server whose node was lost never closed them, so the next request on each would fail.
    """
    get_redis_connection("default").connection_pool.disconnect(inuse_connections=False)


def _update_pool_metrics() -> None:
    """Set the Prometheus gauges for the size and the free connections of the database pool."""
    from django.db import connections

    # Django's `pool` property would create a pool if no request has opened one yet.
    pool = type(connections["default"])._connection_pools.get("default")
    if pool is not None:
        stats = pool.get_stats()
        metrics.POOL.labels("size").set(stats.get("pool_size", 0))
        metrics.POOL.labels("free").set(stats.get("pool_available", 0))


def _describe_result(name: str, result: CheckResult) -> str:
    """Return the log message for a health check result of "database" or "cache"."""
    if not result.ok:
        return f"the {name} does not answer: {result.reason}"
    is_replica = name == "database" and not result.writable
    return f"the {name} answers" + (" (a follower: nothing can be written)" if is_replica else "")


def _with_time_since_success(reason: str, name: str) -> str:
    """Append to a failure reason how long ago the dependency last responded, if it ever has."""
    last_success = _last_success_at[name]
    return f"{reason}; last answer {time.monotonic() - last_success:.0f} s ago" if last_success else reason


def _first_line(error: Exception) -> str:
    """Return the first line of the error's message, or its class name if the message is empty."""
    lines = str(error).strip().splitlines()
    return lines[0] if lines else type(error).__name__
