"""One-off queries with a timeout: HTTP, a customer's actions, gRPC, TCP, UDP, TLS, DNS, and those of the stores."""

from __future__ import annotations

import asyncio
import base64
import inspect
import json
import socket
import time
from collections.abc import Awaitable, Callable, Mapping
from functools import partial
from typing import Any

from . import certificates, decoy, grpc, reading, store_modules
from .blocking import Threads
from .failure import words_of
from .journeys import performer
from .runs import now
from .web import Reply, exchange, unread

Answer = dict[str, Any]
Query = Callable[[Mapping[str, Any], float], Awaitable[Answer]]
# Short names of stores' queries, which the agents of earlier releases understand too.
_SHORT_NAMES = {"sql": "holdfast.stores.postgres.queries:sql", "redis": "holdfast.stores.redis.queries:redis"}
_THREADS, _MOST_THREADS = Threads(), 256  # not those of the lookups, which the probes need
_LATEST_S = 20.0  # seconds for which a question can be put off
_LONGEST_DATAGRAM = 65535  # bytes
_LONGEST_TOLD = 16 * reading.MIB  # bytes of JSON for the texts in one answer to the suite, which is copied on its way
_ESCAPE = 5  # more bytes for one that JSON writes as \uXXXX
_UNESCAPED = bytes(range(32, 127)) + b"\n\r\t"  # or nearly so


async def ask(question: Mapping[str, Any]) -> Answer:
    """Runs one query; the result has `seconds` and `error`. Raises KeyError if a field is missing."""
    name = str(question.get("kind"))
    kind = _KINDS.get(name) or _of_store(_SHORT_NAMES.get(name, name))
    within = float(question.get("within", 5.0))  # seconds
    if "at" in question:  # a moment of the wall clock before which it is not asked
        await asyncio.sleep(min(_LATEST_S, float(question["at"]) - time.time()))
    begin = now()
    answer = await kind(question, within)
    return {"error": "", **answer, "seconds": round(now() - begin, 6)}


def _of_store(name: str) -> Query:
    """The function that `<module>:<key>` names in the QUERIES of a store's `queries.py`. Raises ValueError."""
    module, _, key = name.partition(":")
    queries = store_modules.exported(module, "QUERIES") or {}
    if key not in queries:
        raise ValueError(f"cannot ask {name!r}; only {', '.join(queries or [*_KINDS, *_SHORT_NAMES])}")
    query: Query = queries[key]
    return query if inspect.iscoroutinefunction(query) else partial(_in_thread, queries[key])


async def _in_thread(query: Callable[..., Answer], question: Mapping[str, Any], within: float) -> Answer:
    """Keeps a blocking client off the event loop, which starts the probes' attempts on schedule."""
    if _THREADS.busy >= _MOST_THREADS:  # as an answer's `error`, it would be held against the server
        raise RuntimeError(f"{_THREADS.busy} earlier queries still hang: a store's client has no timeout")
    try:
        return await asyncio.wait_for(asyncio.shield(_THREADS.start(partial(query, question, within))), within)
    except TimeoutError:
        return {"error": "time is over"}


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
    told = len(reply.body) + _ESCAPE * len(reply.body.translate(None, _UNESCAPED))
    why = reading.obstacle(reply, as_text=True) or (reading.too_large(len(reply.body)) if told > _LONGEST_TOLD else "")
    return _textless(_told(reply, ""), why) if why else _told(reply, reading.text_of(reply))


def _textless(answer: Answer, why: str) -> Answer:
    """Its status and headers stay, for whom they are enough."""
    return {**answer, "text": "", "error": (instead := unread(why)).error, "failure": instead.failure}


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
        "failure": reply.failure,
        "timed_out": reply.timed_out,
        "sent": reply.sent,
    }


async def _several(question: Mapping[str, Any], within: float) -> Answer:
    """Runs queries in order, `at_once` of them concurrently, each with the full timeout."""
    turn, told = asyncio.Semaphore(int(question["at_once"])), 0

    async def one(each: Mapping[str, Any]) -> Answer:
        nonlocal told
        async with turn:
            answer = await ask({**each, "within": within})
        if text := answer.get("text"):
            told += len(json.dumps(text))
        return _textless(answer, reading.too_large(told)) if text and told > _LONGEST_TOLD else answer

    return {"answers": await asyncio.gather(*map(one, question["questions"]))}


async def _tcp(question: Mapping[str, Any], within: float) -> Answer:
    try:
        async with asyncio.timeout(within):
            _, writer = await asyncio.open_connection(str(question["host"]), int(question["port"]))
    except (OSError, TimeoutError) as error:
        return {"refused": isinstance(error, ConnectionRefusedError), "error": words_of(error)}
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


_KINDS: dict[str, Query] = {
    "http": _http,
    "actions": performer.once,
    "actions_for_each": performer.for_each,
    "grpc": _grpc,
    "certificates": certificates.shown,
    "several": _several,
    "tcp": _tcp,
    "udp": _udp,
    "dns": _dns,
    "listen": decoy.listen,
    "heard": decoy.heard,
}
