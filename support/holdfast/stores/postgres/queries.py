"""The PostgreSQL query, which runs in the observer's pod."""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Any

import psycopg

from holdfast.observer.agent.sql import Account, Connection, Late

_CONNECT_SHARE = 0.5  # of a query's timeout that connecting may use


async def sql(question: Mapping[str, Any], within: float) -> dict[str, Any]:
    """Runs one statement on a new connection."""
    account, end = Account.of(question), time.monotonic() + within
    try:
        connection = await Connection.open(account, within * _CONNECT_SHARE, within)
    except (psycopg.Error, OSError) as error:
        return {"error": f"not connected: {' '.join(str(error).split()) or 'time is over'}", "sqlstate": _state(error)}
    try:
        statement, params = str(question["statement"]), question.get("params", [])
        columns, rows = await connection.ask(statement, params, end - time.monotonic())
    except (psycopg.Error, Late) as error:
        return {"error": str(error).strip(), "sqlstate": _state(error)}
    finally:
        connection.close()
    return {"columns": columns, "rows": rows}


def _state(error: Exception) -> str:
    return (error.sqlstate or "") if isinstance(error, psycopg.Error) else ""


QUERIES = {"sql": sql}
