"""Queries to MongoDB members. They run in the observer, each on a new connection."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Awaitable, Callable, Mapping
from typing import Any

from bson import Timestamp
from pymongo import AsyncMongoClient, ReadPreference
from pymongo.errors import OperationFailure, PyMongoError

from holdfast.plugin.probe import certificate_file

Json = dict[str, Any]
DirectMongoClient = AsyncMongoClient[Json]
_BATCH_SIZE = 500  # decoding a batch blocks the probes of other runs
_DRIVER_TIMEOUT_MARGIN_S = 0.3  # the driver should time out first, because its error is more informative
_NAMESPACE_NOT_FOUND = 26  # dropping a missing collection is an error before MongoDB 7.0
_AUTHENTICATION_FAILED = 18
_closing_tasks: set[asyncio.Task[None]] = set()


def create_direct_client(host: str, login: Mapping[str, Any], within: float, **options: Any) -> DirectMongoClient:
    """Return a client that connects lazily and directly to the member at "<host>:<port>", and never retries."""
    if login.get("user"):
        options |= {"username": login["user"], "password": login["password"], "authSource": login["source"]}
    if (tls := login.get("tls")) is not None:  # pods are reached by their addresses, which no certificate names
        options |= {"tls": True, "tlsInsecure": True, "tlsCertificateKeyFile": certificate_file(tls) or None}
    timeouts = dict.fromkeys(("serverSelectionTimeoutMS", "connectTimeoutMS", "socketTimeoutMS"), int(within * 1000))
    no_retries = {"retryWrites": False, "retryReads": False}
    return AsyncMongoClient(host, directConnection=True, appname="holdfast", **{**timeouts, **no_retries, **options})


def close_in_background(client: DirectMongoClient) -> None:
    """Close a client in the background, because closing sends a command that a hung member would not respond to."""
    task = asyncio.get_running_loop().create_task(client.close())
    _closing_tasks.add(task)
    task.add_done_callback(_closing_tasks.discard)


def format_driver_error(error: BaseException) -> str:
    """Return an error's message without the full reply and the topology description that PyMongo appends."""
    text = str(error).partition(", full error:")[0].partition(" (configured timeouts")[0].partition(", Timeout:")[0]
    return text or "timed out"


async def commands(request: Mapping[str, Any], within: float) -> Json:
    """Run the request's `commands` on all its `hosts` concurrently.

    Return one result per host under "members". It has the "replies", including failed ones, or else an "error".
    """

    async def run_commands(client: DirectMongoClient) -> Json:
        database = client[request["database"]]
        replies = [await database.command(dict(command), check=False) for command in request["commands"]]
        return {"replies": json.loads(json.dumps(replies, default=_bson_to_json))}

    async def query_member(host: str) -> Json:
        response = await _run_on_member(host, request["login"], within, run_commands)
        # An arbiter has no users, nor has a member before its initial sync. `hello` shows their role without a login.
        if response.get("code"):
            hello = await _run_on_member(host, {"tls": request["login"].get("tls")}, within, _run_hello)
            return {**response, **hello}
        return response

    return {"members": await asyncio.gather(*map(query_member, request["hosts"]))}


async def notes(request: Mapping[str, Any], within: float) -> Json:
    """Read a test collection from one member, whatever its role. Return [writer, seq, note] lists under "notes"."""

    async def read_documents(client: DirectMongoClient) -> Json:
        database = client.get_database(request["database"], read_preference=ReadPreference.NEAREST)
        cursor = database[request["collection"]].find({}, {"_id": False}, batch_size=_BATCH_SIZE)
        return {
            "notes": [[document.get("writer"), document.get("seq"), document.get("note")] async for document in cursor]
        }

    return await _run_on_member(request["host"], request["login"], within, read_documents)


async def drop(request: Mapping[str, Any], within: float) -> Json:
    """Drop a test collection on whichever of the `hosts` is the primary. Return an "error" unless it is gone."""
    concern = {"w": "majority", "wtimeout": int(within * 1000 / 2)}
    response = await commands(
        {**request, "commands": [{"drop": request["collection"], "writeConcern": concern}]}, within
    )
    replies: list[Json] = []
    for member in response["members"]:
        reply = member["replies"][0] if "replies" in member else {"errmsg": member["error"]}
        replies.append(reply.get("writeConcernError", reply))
    if any(reply.get("ok") or reply.get("code") == _NAMESPACE_NOT_FOUND for reply in replies):
        return {}
    return {"error": "; ".join(str(reply.get("errmsg")) for reply in replies) or "there is no member"}


async def _run_hello(client: DirectMongoClient) -> Json:
    """Run MongoDB's `hello` command, which reports the member's role, and return its reply under "hello"."""
    return {"hello": json.loads(json.dumps(await client.admin.command("hello"), default=_bson_to_json))}


async def _run_on_member(
    host: str, login: Mapping[str, Any], within: float, query: Callable[[DirectMongoClient], Awaitable[Json]]
) -> Json:
    """Run `query` with a new client for `host`. Return its result, or the "error" and its "code" if it fails."""
    client = create_direct_client(host, login, within - _DRIVER_TIMEOUT_MARGIN_S, serverMonitoringMode="poll")
    try:
        return await asyncio.wait_for(query(client), within)
    except (PyMongoError, OSError) as error:  # TimeoutError is an OSError
        # The driver keeps trying to connect, and only its monitor knows what happened to the last try.
        causes = (server.error for server in client.topology_description.server_descriptions().values() if server.error)
        return {
            "error": format_driver_error(next(causes, error)),
            "code": error.code if isinstance(error, OperationFailure) else 0,
        }
    except ValueError as error:  # SASLprep, which does not quote the password
        return {
            "error": f"{error}; does the password in the Secret end with a newline?",
            "code": _AUTHENTICATION_FAILED,
        }
    finally:
        close_in_background(client)


def _bson_to_json(value: object) -> object:
    """Convert a BSON value that JSON lacks: a Timestamp to [seconds, increment], and anything else to a string."""
    return [value.time, value.inc] if isinstance(value, Timestamp) else str(value)


QUERIES = {"commands": commands, "notes": notes, "drop": drop}
