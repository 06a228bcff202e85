"""A gRPC echo service for testing `ref_common`. Its HTTP endpoint calls the gRPC service at TARGET."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import grpc
from fastapi import FastAPI
from ref_common import calls, request
from ref_common.errors import ServiceError
from ref_common.rpc import GrpcServer
from ref_common.settings import Settings
from ref_common.web import Service


class Echo(Settings):
    """The echo service's settings."""

    service_name: str = "echo"
    port: int
    other_port: int
    target: str


async def say(message: bytes, _context: grpc.aio.ServicerContext) -> bytes:
    """Echo the message. The messages "refused", "away" and "defect" raise an error instead."""
    request.add_log_fields(letters=len(message))
    if message == b"refused":
        raise ServiceError(404, "nothing", "There is none.")
    if message == b"away":
        raise ServiceError(503, "away", "Come back later.")
    if message == b"defect":
        raise ZeroDivisionError("a defect")
    return message


settings = Echo.load()
service = Service(settings)
methods = {"Say": grpc.unary_unary_rpc_method_handler(say)}
server = GrpcServer(settings, f"127.0.0.1:{settings.other_port}", "small.Echo", methods)
RETRIES = """{"methodConfig": [{"name": [{"service": "small.Echo"}], "retryPolicy": {
    "maxAttempts": 3, "initialBackoff": "0.01s", "maxBackoff": "0.01s", "backoffMultiplier": 1,
    "retryableStatusCodes": ["UNAVAILABLE"]}}]}"""


@asynccontextmanager
async def connected(app: FastAPI) -> AsyncIterator[None]:
    """Keep a channel to TARGET open while the application runs."""
    async with grpc.aio.insecure_channel(settings.target, options=[("grpc.service_config", RETRIES)]) as channel:
        app.state.channel = channel
        yield


app = FastAPI(telemetry={"tracing": False, "metrics": False, "logs": False}, lifespan=connected)


@app.get("/say/{word}")
async def call_target(word: str) -> dict[str, str]:
    """Send a word to TARGET, and return its status, reply and response metadata."""
    call = app.state.channel.unary_unary("/small.Echo/Say")(
        word.encode(),
        timeout=5,  # seconds
        metadata=tuple(calls.headers().items()),
    )
    try:
        reply = await call
    except grpc.aio.AioRpcError as error:
        return {"code": error.code().name, "details": error.details() or ""}
    return {"code": "OK", "said": reply.decode(), **dict(await call.initial_metadata())}


service.run((service.wrap(app), settings.port), rpc=server, host="127.0.0.1")
