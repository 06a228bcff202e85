"""Starts the application."""

from functools import partial
from typing import Any

from ref_common.background import run_periodically
from ref_common.pages import application
from ref_common.web import Service
from starlette.requests import Request

from bud_stack import direct, sidecar, web
from bud_stack.app import accounts, clusters, deployments, job_requests, models, progress, tables  # noqa: F401, for their routes
from bud_stack.app.clients import HANDLERS, AppSettings, Clients, Handler, RequestContext


def main() -> None:
    """Serve until SIGTERM."""
    settings = AppSettings.load()
    clients = Clients(settings)
    started = False

    async def why_not_ready() -> str:
        """Return why the pod is not ready, or "".

        Only startup needs the database. Afterwards the pod stays ready, so that it can tell customers of an outage.
        """
        nonlocal started
        reason = "" if started else await clients.store.ready()
        started = not reason
        return reason

    async def call_handler(handler: Handler, request: Request) -> Any:
        return await handler(RequestContext(clients, request))

    async def write_tables() -> None:
        async with clients.store.rows() as rows:
            await tables.write(clients, rows)

    async def repeat_orders() -> None:
        await job_requests.retry_unacknowledged(clients)

    async def take_over_models() -> None:
        await models.sync_catalogue(clients)

    service = Service(settings, why_not_ready)
    periodic_tasks = [
        run_periodically(task, settings.reconcile_s) for task in (write_tables, repeat_orders, take_over_models)
    ]
    receive = partial(progress.receive, clients)
    subscriptions = [] if settings.dapr_url else [direct.subscription(settings, sidecar.PROGRESS, receive)]
    routes = [web.route(route, partial(call_handler, handler)) for route, handler in HANDLERS.items()]
    web.serve(service, settings, application(routes, clients.store, *periodic_tasks, *subscriptions))


if __name__ == "__main__":
    main()
