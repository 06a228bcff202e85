"""One-off queries with a timeout: HTTP, a customer's actions, gRPC, SQL, Redis, TCP, UDP, TLS and DNS."""

from __future__ import annotations

import asyncio
import base64
import json
import socket
import time
from collections.abc import Awaitable, Callable, Mapping
from typing import Any

import psycopg

from . import certificates, decoy, grpc, journeys
from .resp import Login, Redis, Refused
from .runs import now
from .sql import Account, Connection, Late
from .web import Reply, exchange

Answer = dict[str, Any]
_CONNECT_SHARE = 0.5  # of a SQL query's timeout that connecting may use
_LATEST_S = 20.0  # seconds for which a question can be put off
_LONGEST_DATAGRAM = 65535  # bytes


async def ask(question: Mapping[str, Any]) -> Answer:
    """Runs one query; the result has `seconds` and `error`. Raises KeyError if a field is missing."""
    kind = _KINDS.get(str(question.get("kind")))
    if kind is None:
        raise ValueError(f"cannot ask {question.get('kind')!r}; only {', '.join(_KINDS)}")
    within = float(question.get("within", 5.0))  # seconds
    if "at" in question:  # a moment of the wall clock before which it is not asked
        await asyncio.sleep(min(_LATEST_S, float(question["at"]) - time.time()))
    begin = now()
    answer = await kind(question, within)
    return {"error": "", **answer, "seconds": round(now() - begin, 6)}


async def _http(question: Mapping[str, Any], within: float) -> Answer:
    headers: dict[str, str] = dict(question.get("headers", {}))
    body, typed = None, "content-type" in map(str.lower, headers)
    if "text" in question:
        body = str(question["text"]).encode()
    elif typed and isinstance(question.get("json"), str):
        body = question["json"].encode()  # a text of a type of its own, such as a form with a file
    elif question.get("json") is not None:
        body = json.dumps(question["json"]).encode()
        headers.setdefault("content-type", "application/json")
    method = str(question.get("method", "GET"))
    reply = await exchange(
        str(question["url"]), method, headers, body, within, connect_within=within, tls=question.get("tls")
    )
    return _told(reply, reply.body.decode(errors="replace"))


async def _grpc(question: Mapping[str, Any], within: float) -> Answer:
    """Messages are base64, since only the caller has the descriptors; an error is JSON, as over HTTP."""
    message = base64.b64decode(question["message"])
    reply = await grpc.call(str(question["url"]), question.get("headers", {}), message, within)
    return _told(reply, (base64.b64encode(reply.body) if reply.status == 200 else reply.body).decode())


def _told(reply: Reply, text: str) -> Answer:
    return {
        "status": reply.status,
        "headers": dict(reply.headers),
        "text": text,
        "error": reply.error,
        "sent": reply.sent,
    }


async def _several(question: Mapping[str, Any], within: float) -> Answer:
    """Runs queries in order, `at_once` of them concurrently, each with the full timeout."""
    turn = asyncio.Semaphore(int(question["at_once"]))

    async def one(each: Mapping[str, Any]) -> Answer:
        async with turn:
            return await ask({**each, "within": within})

    return {"answers": await asyncio.gather(*map(one, question["questions"]))}


async def _sql(question: Mapping[str, Any], within: float) -> Answer:
    account, end = Account.of(question), now() + within
    try:
        connection = await Connection.open(account, within * _CONNECT_SHARE, within)
    except (psycopg.Error, OSError) as error:
        return {"error": f"not connected: {' '.join(str(error).split()) or 'time is over'}", "sqlstate": _state(error)}
    try:
        columns, rows = await connection.ask(str(question["statement"]), question.get("params", []), end - now())
    except (psycopg.Error, Late) as error:
        return {"error": str(error).strip(), "sqlstate": _state(error)}
    finally:
        connection.close()
    return {"columns": columns, "rows": rows}


async def _redis(question: Mapping[str, Any], within: float) -> Answer:
    answers: list[Any] = []
    try:
        async with asyncio.timeout(within):
            connection = await Redis.connect(str(question["host"]), int(question["port"]), Login.of(question))
            try:
                for words in question["commands"]:
                    answers.append(await _one(connection, [str(word) for word in words]))
            finally:
                connection.close()
    except (OSError, EOFError, TimeoutError, Refused) as error:
        return {"error": str(error) or "time is over", "refused": isinstance(error, Refused), "answers": answers}
    return {"answers": answers}


async def _one(connection: Redis, words: list[str]) -> Any:
    try:
        return await connection.ask(*words)
    except Refused as error:
        return {"refused": str(error)}


async def _tcp(question: Mapping[str, Any], within: float) -> Answer:
    try:
        async with asyncio.timeout(within):
            _, writer = await asyncio.open_connection(str(question["host"]), int(question["port"]))
    except (OSError, TimeoutError) as error:
        return {"refused": isinstance(error, ConnectionRefusedError), "error": str(error) or "time is over"}
    writer.transport.abort()
    return {"refused": False}


async def _udp(question: Mapping[str, Any], within: float) -> Answer:
    """One datagram and the one that answers it, both in base64."""
    loop = asyncio.get_running_loop()
    try:
        async with asyncio.timeout(within):
            family, kind, *_, place = (
                await loop.getaddrinfo(question["host"], question["port"], type=socket.SOCK_DGRAM)
            )[0]
            with socket.socket(family, kind) as line:
                line.setblocking(False)
                line.connect(place)
                line.send(base64.b64decode(question["message"]))
                return {"message": base64.b64encode(await loop.sock_recv(line, _LONGEST_DATAGRAM)).decode()}
    except (OSError, TimeoutError) as error:
        return {"message": "", "error": str(error) or "time is over"}


async def _dns(question: Mapping[str, Any], within: float) -> Answer:
    loop = asyncio.get_running_loop()
    try:
        async with asyncio.timeout(within):
            found = await loop.getaddrinfo(str(question["host"]), None, type=socket.SOCK_STREAM)
    except (OSError, TimeoutError) as error:
        return {"addresses": [], "error": str(error) or "time is over"}
    return {"addresses": sorted({str(entry[4][0]) for entry in found})}


def _state(error: Exception) -> str:
    return (error.sqlstate or "") if isinstance(error, psycopg.Error) else ""


_KINDS: dict[str, Callable[[Mapping[str, Any], float], Awaitable[Answer]]] = {
    "http": _http,
    "actions": journeys.once,
    "actions_for_each": journeys.for_each,
    "grpc": _grpc,
    "certificates": certificates.shown,
    "several": _several,
    "sql": _sql,
    "redis": _redis,
    "tcp": _tcp,
    "udp": _udp,
    "dns": _dns,
    "listen": decoy.listen,
    "heard": decoy.heard,
}
