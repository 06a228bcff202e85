"""Runs single SQL statements from the observer's pod."""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Any

import psycopg

from holdfast.observer.agent.sql import PostgresConnection, PostgresLogin, StatementTimedOut

_CONNECT_SHARE = 0.5  # of a query's timeout that connecting may use


async def sql(request: Mapping[str, Any], within: float) -> dict[str, Any]:
    """Run one statement on a new connection. Return its `columns` and `rows`, or its `error` and `sqlstate`."""
    account, deadline = PostgresLogin.from_settings(request), time.monotonic() + within
    try:
        connection = await PostgresConnection.open(account, within * _CONNECT_SHARE, within)
    except (psycopg.Error, OSError) as error:
        message = " ".join(str(error).split()) or "timed out"
        return {"error": f"not connected: {message}", "sqlstate": _sqlstate_of(error)}
    try:
        statement, params = str(request["statement"]), request.get("params", [])
        columns, rows = await connection.ask(statement, params, deadline - time.monotonic())
    except (psycopg.Error, StatementTimedOut) as error:
        return {"error": str(error).strip(), "sqlstate": _sqlstate_of(error)}
    finally:
        connection.close()
    return {"columns": columns, "rows": rows}


def _sqlstate_of(error: Exception) -> str:
    return (error.sqlstate or "") if isinstance(error, psycopg.Error) else ""


QUERIES = {"sql": sql}
