"""A system as small as it can be, for the tests of the common package: two applications in one program."""

import os

from fastapi import FastAPI
from pydantic import BaseModel, Field, SecretStr
from ref_common import calls, log
from ref_common.errors import Refusal
from ref_common.sabotage import sabotaged
from ref_common.settings import Settings
from ref_common.web import Service
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import JSONResponse
from starlette.routing import Route


class Small(Settings):
    """Settings of the program; EXPECTED is one of another program."""

    words = frozenset({"in-capitals", "slow"})
    also_known = frozenset({"EXPECTED"})
    service_name: str = "small"
    port: int
    other_port: int
    password: SecretStr = SecretStr("")


class Thing(BaseModel):
    """What can be sent."""

    name: str = Field(min_length=1)


async def ready() -> str:
    """Whether a file stands where the test puts it."""
    return "" if os.path.exists("ready") else "no file"


settings = Small.load()
service = Service(settings, ready)
app = FastAPI(telemetry={"tracing": False, "metrics": False, "logs": False})
other = calls.client(f"http://127.0.0.1:{settings.other_port}", timeout_s=5)


@app.get("/things/{name}")
async def thing(name: str) -> dict[str, str]:
    """The name, in capitals if a sabotage says so."""
    return {"name": name.upper() if sabotaged("in-capitals") else name}


@app.post("/things")
async def make(body: Thing) -> Thing:
    """What was sent."""
    log.event("made", "a thing was made", thing=body.name)
    return body


@app.get("/taken")
async def taken() -> None:
    """Refuses."""
    raise Refusal(409, "taken", "Somebody was faster.", {"retry-after": "1"}, left=3)


@app.get("/defect")
async def defect() -> None:
    """Fails."""
    raise ZeroDivisionError("a defect")


@app.get("/asked")
async def asked() -> dict[str, str]:
    """What the other application was told beside the request."""
    headers: dict[str, str] = (await other.get("/headers")).json()
    return headers


async def headers(request: Request) -> JSONResponse:
    """The headers that came."""
    return JSONResponse(dict(request.headers))


beside = Starlette(routes=[Route("/headers", headers), Route("/headers/{name}", headers)])
service.run((service.wrap(app), settings.port), (service.wrap(beside), settings.other_port), host="127.0.0.1")
