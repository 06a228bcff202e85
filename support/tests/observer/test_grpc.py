"""The observer's gRPC client works with a real server, and maps its statuses to HTTP."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import grpc
import pytest
from grpc_health.v1 import health, health_pb2_grpc

from holdfast.observer.agent.grpc import call
from holdfast.observer.agent.web import Reply

HEALTH = "/grpc.health.v1.Health/Check"


class Echo(grpc.GenericRpcHandler):
    """Sends a message back as often as its first byte says, with metadata before and after."""

    def service(self, handler_call_details: Any) -> Any:
        if handler_call_details.method != "/echo/Echo":
            return None

        def answer(message: bytes, context: Any) -> bytes:
            given = dict(context.invocation_metadata())
            context.send_initial_metadata((("x-request-id", given["x-request-id"]),))
            context.set_trailing_metadata((("x-left", f"{context.time_remaining():.0f}"),))
            return message * message[0]

        return grpc.unary_unary_rpc_method_handler(answer)


@pytest.fixture(scope="module")
def server() -> Iterator[str]:
    """The address of a server."""
    served = grpc.server(ThreadPoolExecutor(2))
    health_pb2_grpc.add_HealthServicer_to_server(health.HealthServicer(), served)
    served.add_generic_rpc_handlers((Echo(),))
    port = served.add_insecure_port("127.0.0.1:0")
    served.start()
    yield f"http://127.0.0.1:{port}"
    served.stop(0)


def ask(url: str, message: bytes = b"", within: float = 5.0) -> Reply:
    return asyncio.run(call(url, {"X-Request-ID": "r-1", "Host": "x"}, message, within))


def test_a_call_is_answered_with_its_message_and_all_metadata(server: str) -> None:
    reply = ask(f"{server}/echo/Echo", b"\x03ab")
    assert (reply.status, reply.body, reply.error) == (200, b"\x03ab" * 3, "")
    assert (reply.headers["x-request-id"], reply.headers["x-left"]) == ("r-1", "5")


def test_a_long_response_arrives_intact(server: str) -> None:
    message = b"\xc8" + b"x" * 999  # 200 times 1000 bytes: more than a server sends without being told to go on
    assert ask(f"{server}/echo/Echo", message).body == message * 200


@pytest.mark.parametrize(
    ("path", "message", "status", "code"),
    [(HEALTH, b"\n\x07unknown", 404, "NOT_FOUND"), ("/echo/Nothing", b"", 501, "UNIMPLEMENTED")],
)
def test_an_error_has_the_status_that_stands_for_its_code(
    server: str, path: str, message: bytes, status: int, code: str
) -> None:
    reply = ask(server + path, message)
    assert (reply.status, json.loads(reply.body)["error"]["code"]) == (status, code)


def test_a_closed_port_gives_status_0() -> None:
    reply = ask("http://127.0.0.1:9/echo/Echo")
    assert (reply.status, reply.sent) == (0, False)
    assert "not connected" in reply.error


def test_a_timeout_or_another_protocol_gives_status_0() -> None:
    async def story(answer: bytes) -> Reply:
        async def talk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            await reader.read(1)
            writer.write(answer)
            await reader.read()  # keeps the connection open

        listening = await asyncio.start_server(talk, "127.0.0.1", 0)
        port = listening.sockets[0].getsockname()[1]
        return await call(f"http://127.0.0.1:{port}/x/Y", {}, b"", 0.3)

    assert asyncio.run(story(b"")).error == "no answer: timed out"
    wrong = asyncio.run(story(b"HTTP/1.1 400 Bad Request\r\n\r\n"))
    assert (wrong.status, wrong.sent) == (0, True)
    assert wrong.error.startswith("no answer: ")
