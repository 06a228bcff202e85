"""The readiness endpoint, under the path that the real marketplace's programs have."""

from collections.abc import Awaitable, Callable

from starlette.requests import Request
from starlette.responses import JSONResponse
from starlette.routing import Route


def health_route(find_problem: Callable[[], Awaitable[str]]) -> Route:
    """Return the route /health/ready. `find_problem` returns why the program is not ready, or an empty string."""

    async def ready(_request: Request) -> JSONResponse:
        problem = await find_problem()
        return JSONResponse({"status": problem or "ok"}, 503 if problem else 200)

    return Route("/health/ready", ready)
