"""Starts the gateway: workloads on a port for the holders of certificates, signing in on one for browsers."""

import asyncio
import contextlib
import itertools
import json
import secrets

from ref_common import request as numbers
from ref_common.background import again_and_again
from ref_common.pages import application
from ref_common.sabotage import sabotaged
from ref_common.web import Service
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from persys_cloud import tls
from persys_cloud.gateway.schedulers import Schedulers
from persys_cloud.gateway.sign_in import SignIn
from persys_cloud.settings import Gateway
from persys_cloud.store import Store
from persys_cloud.web import body_of, target_of

_ORDER = "/workloads/schedule"
_PASSED_ON = {
    _ORDER: ["POST"],
    "/workloads": ["GET"],
    "/workloads/{id}": ["GET", "DELETE"],
    "/workloads/{id}/logs": ["GET"],
    "/workloads/{id}/desired-state": ["PUT"],
    "/nodes": ["GET"],
    "/reconciliation/stats": ["GET"],
}
_SLOW_EVERY, _SLOW_S = 50, 6.0  # of a deliberate defect


def _with_id(body: bytes) -> bytes:
    """An order without an id gets one, so that a second attempt is the same order. Its mistakes are not ours."""
    with contextlib.suppress(ValueError, RecursionError):
        if isinstance(order := json.loads(body), dict) and "id" not in order:
            return json.dumps({"id": f"w-{secrets.token_hex(6)}", **order}).encode()  # 48 bits
    return body


class Door:
    """The pages behind which the schedulers are."""

    def __init__(self, settings: Gateway, schedulers: Schedulers) -> None:
        self._settings, self._schedulers, self._count = settings, schedulers, itertools.count(1)

    async def health(self, _request: Request) -> Response:
        """Which schedulers are used, and why these."""
        return JSONResponse(self._schedulers.told() | {"settings": self._settings.told()})

    async def pass_on(self, request: Request) -> Response:
        """Of the customer's headers only the numbers go on; who the customer is, the certificate says."""
        body, own = await body_of(request), numbers.present.get()
        numbers.note(client=tls.peer_of(request))
        if next(self._count) % _SLOW_EVERY == 0 and sabotaged("slow-fiftieth"):
            await asyncio.sleep(_SLOW_S)
        headers = {"x-persys-client": tls.peer_of(request), "content-type": "application/json"}
        body = _with_id(body) if request.url.path == _ORDER else body
        if sabotaged("drop-request-id"):
            numbers.present.set(None)
        try:
            answer = await self._schedulers.ask(request.method, target_of(request), body, headers)
        finally:
            numbers.present.set(own)
        told = {name: answer.headers[name] for name in ("content-type", "x-instance") if name in answer.headers}
        return Response(answer.content, answer.status_code, told)


def main() -> None:
    """Serve until SIGTERM."""
    settings = Gateway.load()
    schedulers = Schedulers(settings)

    async def ready() -> str:
        return "" if schedulers.found else "no scheduler has been found yet"

    service = Service(settings, ready)
    door, sign_in = Door(settings, schedulers), SignIn(settings, Store(settings))
    secure = [Route(path, door.pass_on, methods=methods) for path, methods in _PASSED_ON.items()]
    secure += [Route("/health", door.health), Route("/github/list/repos", sign_in.repositories)]
    plain = [Route("/auth/login", sign_in.begin), Route("/auth/", sign_in.finish)]
    discovery = again_and_again(schedulers.discover, settings.discovery_interval_s)
    certified = tls.serving(settings.certificates, settings.gateway_client_cert)
    service.run(
        (service.wrap(application(secure)), settings.secure_port, certified),
        (service.wrap(application(plain, discovery)), settings.port),
        host=settings.listen_address,
    )


if __name__ == "__main__":
    main()
