"""A minimal service for testing `ref_common`: two applications in one process."""

import os

from fastapi import FastAPI
from pydantic import BaseModel, Field, SecretStr
from ref_common import calls, log
from ref_common.errors import ServiceError
from ref_common.sabotage import sabotaged
from ref_common.settings import Settings
from ref_common.web import Service
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import JSONResponse
from starlette.routing import Route


class Small(Settings):
    """The service's settings. EXPECTED stands for a variable that only another service reads."""

    words = frozenset({"in-capitals", "slow"})
    also_known = frozenset({"EXPECTED"})
    service_name: str = "small"
    port: int
    other_port: int
    password: SecretStr = SecretStr("")


class Thing(BaseModel):
    """The body of POST /things."""

    name: str = Field(min_length=1)


async def ready() -> str:
    """Return "" once the test has created the file `ready`, and until then a reason."""
    return "" if os.path.exists("ready") else "no file"


settings = Small.load()
service = Service(settings, ready)
app = FastAPI(telemetry={"tracing": False, "metrics": False, "logs": False})
second_app_client = calls.client(f"http://127.0.0.1:{settings.other_port}", timeout_s=5)


@app.get("/things/{name}")
async def thing(name: str) -> dict[str, str]:
    """Echo the name, in upper case if the sabotage in-capitals is on."""
    return {"name": name.upper() if sabotaged("in-capitals") else name}


@app.post("/things")
async def make(body: Thing) -> Thing:
    """Log an event, and echo the body."""
    log.event("made", "a thing was made", thing=body.name)
    return body


@app.get("/taken")
async def taken() -> None:
    """Reject the request with 409."""
    raise ServiceError(409, "taken", "Somebody was faster.", {"retry-after": "1"}, left=3)


@app.get("/defect")
async def defect() -> None:
    """Raise an unexpected exception."""
    raise ZeroDivisionError("a defect")


@app.get("/asked")
async def forwarded_headers() -> dict[str, str]:
    """Call the second application, and return the headers that it received."""
    headers: dict[str, str] = (await second_app_client.get("/headers")).json()
    return headers


async def headers(request: Request) -> JSONResponse:
    """Echo the request's headers."""
    return JSONResponse(dict(request.headers))


second_app = Starlette(routes=[Route("/headers", headers), Route("/headers/{name}", headers)])
service.run((service.wrap(app), settings.port), (service.wrap(second_app), settings.other_port), host="127.0.0.1")
