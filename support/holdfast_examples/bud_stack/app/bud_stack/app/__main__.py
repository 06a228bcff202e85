"""Starts the application."""

from functools import partial
from typing import Any

from ref_common.background import again_and_again
from ref_common.pages import application
from ref_common.web import Service
from starlette.requests import Request

from bud_stack import direct, sidecar, web
from bud_stack.app import accounts, clusters, deployments, models, orders, progress, tables  # noqa: F401, for their pages
from bud_stack.app.means import PAGES, Application, Means, Page, Visit


def main() -> None:
    """Serve until SIGTERM."""
    settings = Application.load()
    means, started = Means(settings), False

    async def why_not_ready() -> str:
        """Only the start needs the database: later, customers are to be told that it is away."""
        nonlocal started
        why = "" if started else await means.store.ready()
        started = not why
        return why

    async def visited(page: Page, request: Request) -> Any:
        return await page(Visit(means, request))

    async def write_tables() -> None:
        async with means.store.rows() as rows:
            await tables.write(means, rows)

    async def repeat_orders() -> None:
        await orders.repeat(means)

    async def take_over_models() -> None:
        await models.take_over(means)

    service = Service(settings, why_not_ready)
    regular = [again_and_again(one, settings.reconcile_s) for one in (write_tables, repeat_orders, take_over_models)]
    receive = partial(progress.receive, means)
    reading = [] if settings.dapr_url else [direct.subscription(settings, sidecar.PROGRESS, receive)]
    routes = [web.route(asked, partial(visited, page)) for asked, page in PAGES.items()]
    web.serve(service, settings, application(routes, means.store, *regular, *reading))


if __name__ == "__main__":
    main()
