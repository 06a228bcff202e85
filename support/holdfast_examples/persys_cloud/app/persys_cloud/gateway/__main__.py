"""Starts the gateway. It serves the workload API with mutual TLS, and the sign-in on a plain port too, for browsers."""

import asyncio
import contextlib
import itertools
import json
import secrets

from ref_common import request as request_context
from ref_common.background import run_periodically
from ref_common.pages import application
from ref_common.sabotage import sabotaged
from ref_common.web import Service
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from persys_cloud import tls
from persys_cloud.documented import as_documented
from persys_cloud.gateway.schedulers import SchedulerPool
from persys_cloud.gateway.sign_in import SignIn
from persys_cloud.settings import Gateway
from persys_cloud.store import Store
from persys_cloud.web import read_body, request_target

_ORDER_PATH = "/workloads/schedule"
_FORWARDED_ROUTES = {
    _ORDER_PATH: ["POST"],
    "/workloads": ["GET"],
    "/workloads/{id}": ["GET", "DELETE"],
    "/workloads/{id}/logs": ["GET"],
    "/workloads/{id}/desired-state": ["PUT"],
    "/nodes": ["GET"],
    "/reconciliation/stats": ["GET"],
}
_SLOW_EVERY, _SLOW_S = 50, 6.0  # for the sabotage slow-fiftieth


def _ensure_order_id(body: bytes) -> bytes:
    """Add an id to an order that has none, so that retries are idempotent. Leave validation to the scheduler."""
    with contextlib.suppress(ValueError, RecursionError):
        order = json.loads(body)
        if isinstance(order, dict) and "id" not in order:
            return json.dumps({"id": f"w-{secrets.token_hex(6)}", **order}).encode()  # 48 bits
    return body


class SchedulerProxy:
    """The gateway's handlers that forward requests to the schedulers and report on them."""

    def __init__(self, settings: Gateway, schedulers: SchedulerPool) -> None:
        self._settings, self._schedulers, self._count = settings, schedulers, itertools.count(1)

    async def health(self, _request: Request) -> Response:
        """Report which schedulers are in use and how they were found, with the gateway's settings."""
        return JSONResponse(self._schedulers.status_json() | {"settings": self._settings.masked_values()})

    async def forward(self, request: Request) -> Response:
        """Forward a request to a scheduler, with the customer's name from the client certificate.

        Of the customer's headers, only the request and correlation IDs are forwarded.
        """
        body, request_ids = await read_body(request), request_context.current_request_ids.get()
        request_context.add_log_fields(client=tls.peer_name(request))
        if next(self._count) % _SLOW_EVERY == 0 and sabotaged("slow-fiftieth"):
            await asyncio.sleep(_SLOW_S)
        headers = {"x-persys-client": tls.peer_name(request), "content-type": "application/json"}
        body = _ensure_order_id(body) if request.url.path == _ORDER_PATH else body
        if sabotaged("drop-request-id"):
            request_context.current_request_ids.set(None)
        try:
            response = await self._schedulers.send_with_failover(request.method, request_target(request), body, headers)
        finally:
            request_context.current_request_ids.set(request_ids)
        response_headers = {
            name: response.headers[name] for name in ("content-type", "x-instance") if name in response.headers
        }
        return Response(response.body, response.status, response_headers)


def main() -> None:
    """Serve until SIGTERM."""
    settings = Gateway.load()
    schedulers = SchedulerPool(settings)

    async def ready() -> str:
        """Return why the gateway is not ready, or "" if it is."""
        return "" if schedulers.ever_reached else "no scheduler has been found yet"

    service = Service(settings, ready)
    proxy, sign_in = SchedulerProxy(settings, schedulers), SignIn(settings, Store(settings))
    secure = [Route(path, proxy.forward, methods=methods) for path, methods in _FORWARDED_ROUTES.items()]
    secure += [Route("/health", proxy.health), Route("/github/list/repos", sign_in.repositories)]
    plain = [Route("/auth/login", sign_in.begin), Route("/auth/", sign_in.finish)]
    discovery = run_periodically(schedulers.discover, settings.discovery_interval_s)
    tls_options = tls.server_options(settings.certificates, settings.gateway_client_cert)
    service.run(
        (as_documented(service.wrap(application([*secure, *plain])), settings), settings.secure_port, tls_options),
        (service.wrap(application(plain, discovery)), settings.port),
        host=settings.listen_address,
    )


if __name__ == "__main__":
    main()
