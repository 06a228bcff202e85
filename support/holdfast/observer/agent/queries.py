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
from .blocking import DaemonThreads
from .failure import describe_network_error
from .journeys import performer
from .runs import now
from .web import Reply, exchange, unreadable_reply

QueryResult = dict[str, Any]
Query = Callable[[Mapping[str, Any], float], Awaitable[QueryResult]]
# Short names of stores' queries.
_SHORT_NAMES = {"sql": "holdfast.stores.postgres.queries:sql", "redis": "holdfast.stores.redis.queries:redis"}
_THREADS, _MOST_THREADS = DaemonThreads(), 256  # separate from the DNS threads, which the probes need
_MAX_DELAY_S = 20.0  # for a query that is scheduled with `at`
_LONGEST_DATAGRAM = 65535  # bytes
_MAX_MESSAGE_LENGTH = 16 * reading.MIB  # of JSON-encoded bodies in one result, which is copied while it is sent
_ESCAPE_OVERHEAD = 5  # additional bytes when JSON writes one byte as \uXXXX
_UNESCAPED = bytes(range(32, 127)) + b"\n\r\t"  # or nearly so


async def run_query(arguments: Mapping[str, Any]) -> QueryResult:
    """Run one network query from the observer. `arguments["kind"]` selects it, such as "http", "dns" or "sql".

    Return its result, with the duration in `seconds` and an `error` that is empty on success. Raises KeyError if a
    required argument is missing.
    """
    name = str(arguments.get("kind"))
    handler = _KINDS.get(name) or _find_store_query(_SHORT_NAMES.get(name, name))
    within = float(arguments.get("within", 5.0))  # seconds
    if "at" in arguments:  # the earliest start, on the wall clock
        await asyncio.sleep(min(_MAX_DELAY_S, float(arguments["at"]) - time.time()))
    begin = now()
    result = await handler(arguments, within)
    return {"error": "", **result, "seconds": round(now() - begin, 6)}


def _find_store_query(name: str) -> Query:
    """Look up a data store's query function by a name such as "holdfast.stores.redis.queries:redis".

    The part after the colon is a key in that module's dict `QUERIES`. A blocking function is wrapped to run in a
    thread. Raises ValueError if there is no such query.
    """
    module, _, key = name.partition(":")
    queries = store_modules.module_attribute(module, "QUERIES") or {}
    if key not in queries:
        available = ", ".join(queries or [*_KINDS, *_SHORT_NAMES])
        raise ValueError(f"unknown query {name!r}; available queries: {available}")
    query: Query = queries[key]
    return query if inspect.iscoroutinefunction(query) else partial(_in_thread, queries[key])


async def _in_thread(query: Callable[..., QueryResult], arguments: Mapping[str, Any], within: float) -> QueryResult:
    """Run a blocking query in a thread, with a timeout, so that it cannot delay the probes on the event loop."""
    if _THREADS.busy >= _MOST_THREADS:  # raised, because a returned `error` would be blamed on the server
        raise RuntimeError(f"{_THREADS.busy} earlier queries still hang: a store's client has no timeout")
    try:
        return await asyncio.wait_for(asyncio.shield(_THREADS.start(partial(query, arguments, within))), within)
    except TimeoutError:
        return {"error": "timed out"}


async def _query_http(arguments: Mapping[str, Any], within: float) -> QueryResult:
    """Send one HTTP request, and return its status, headers and text, or the network error."""
    headers: dict[str, str] = dict(arguments.get("headers", {}))
    body, has_content_type = None, "content-type" in map(str.lower, headers)
    if "text" in arguments:
        body = str(arguments["text"]).encode()
    elif has_content_type and isinstance(arguments.get("json"), str):
        body = arguments["json"].encode()  # already encoded in that type, such as a multipart form
    elif arguments.get("json") is not None:
        body = json.dumps(arguments["json"]).encode()
        headers.setdefault("content-type", "application/json")
    method = str(arguments.get("method", "GET"))
    reply = await exchange(
        str(arguments["url"]), method, headers, body, within, connect_within=within, tls=arguments.get("tls")
    )
    json_bytes = len(reply.body) + _ESCAPE_OVERHEAD * len(reply.body.translate(None, _UNESCAPED))
    reason = reading.unreadable_reason(reply, as_text=True)
    if not reason and json_bytes > _MAX_MESSAGE_LENGTH:
        reason = reading.too_large_message(len(reply.body))
    if reason:
        return _without_body(_reply_to_result(reply, ""), reason)
    return _reply_to_result(reply, reading.decode_body(reply))


def _without_body(result: QueryResult, reason: str) -> QueryResult:
    """Return the result with its body marked unreadable. Status and headers stay, since some callers need no more."""
    unreadable = unreadable_reply(reason)
    return {**result, "text": "", "error": unreadable.error, "failure": unreadable.failure}


async def _query_grpc(arguments: Mapping[str, Any], within: float) -> QueryResult:
    """Make one gRPC call. Messages are in base64, since only the caller can decode them; an error is JSON."""
    message = base64.b64decode(arguments["message"])
    reply = await grpc.call(str(arguments["url"]), arguments.get("headers", {}), message, within)
    return _reply_to_result(reply, (base64.b64encode(reply.body) if reply.status == 200 else reply.body).decode())


def _reply_to_result(reply: Reply, text: str) -> QueryResult:
    """Convert an HTTP reply to a JSON-serialisable query result, with `text` as its body."""
    return {
        "status": reply.status,
        "headers": dict(reply.headers),
        "text": text,
        "error": reply.error,
        "failure": reply.failure,
        "timed_out": reply.timed_out,
        "sent": reply.sent,
    }


async def _query_batch(arguments: Mapping[str, Any], within: float) -> QueryResult:
    """Run a list of queries, `at_once` at a time and each with the full timeout. Return the results in order."""
    slots, total_bytes = asyncio.Semaphore(int(arguments["at_once"])), 0

    async def run_batched_query(query: Mapping[str, Any]) -> QueryResult:
        nonlocal total_bytes
        async with slots:
            result = await run_query({**query, "within": within})
        if text := result.get("text"):
            total_bytes += len(json.dumps(text))
            if total_bytes > _MAX_MESSAGE_LENGTH:
                return _without_body(result, reading.too_large_message(total_bytes))
        return result

    return {"answers": await asyncio.gather(*map(run_batched_query, arguments["questions"]))}


async def _query_tcp(arguments: Mapping[str, Any], within: float) -> QueryResult:
    """Try a TCP connection to `host` and `port`, and return whether it was refused, with any error."""
    try:
        async with asyncio.timeout(within):
            _, writer = await asyncio.open_connection(str(arguments["host"]), int(arguments["port"]))
    except (OSError, TimeoutError) as error:
        return {"refused": isinstance(error, ConnectionRefusedError), "error": describe_network_error(error)}
    writer.transport.abort()
    return {"refused": False}


async def _query_udp(arguments: Mapping[str, Any], within: float) -> QueryResult:
    """Send one UDP datagram, and return the response. Both are in base64."""
    loop = asyncio.get_running_loop()
    try:
        async with asyncio.timeout(within):
            records = await loop.getaddrinfo(arguments["host"], arguments["port"], type=socket.SOCK_DGRAM)
            family, kind, *_, address = records[0]
            with socket.socket(family, kind) as sock:
                sock.setblocking(False)
                sock.connect(address)
                sock.send(base64.b64decode(arguments["message"]))
                return {"message": base64.b64encode(await loop.sock_recv(sock, _LONGEST_DATAGRAM)).decode()}
    except (OSError, TimeoutError) as error:
        return {"message": "", "error": str(error) or "timed out"}


async def _query_dns(arguments: Mapping[str, Any], within: float) -> QueryResult:
    """Resolve `host`, and return its sorted IP addresses or the error."""
    loop = asyncio.get_running_loop()
    try:
        async with asyncio.timeout(within):
            records = await loop.getaddrinfo(str(arguments["host"]), None, type=socket.SOCK_STREAM)
    except (OSError, TimeoutError) as error:
        return {"addresses": [], "error": str(error) or "timed out"}
    return {"addresses": sorted({str(entry[4][0]) for entry in records})}


_KINDS: dict[str, Query] = {
    "http": _query_http,
    "actions": performer.perform_once,
    "actions_for_each": performer.perform_for_each,
    "grpc": _query_grpc,
    "certificates": certificates.fetch_certificates,
    "several": _query_batch,
    "tcp": _query_tcp,
    "udp": _query_udp,
    "dns": _query_dns,
    "listen": decoy.start_decoy,
    "heard": decoy.received_requests,
}
