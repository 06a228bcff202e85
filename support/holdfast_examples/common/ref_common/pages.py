"""For services in plain Starlette: what is read, and how it is answered."""

from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager, AsyncExitStack, asynccontextmanager
from typing import Any, TypeVar

from pydantic import BaseModel, ValidationError
from ref_common.errors import Refusal
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import BaseRoute

S = TypeVar("S", bound=BaseModel)


def application(routes: Sequence[BaseRoute], *needs: AbstractAsyncContextManager[Any]) -> Starlette:
    """An application whose `needs` are open while it serves."""

    @asynccontextmanager
    async def lifespan(_app: Starlette) -> AsyncIterator[None]:
        async with AsyncExitStack() as opened:
            for need in needs:
                await opened.enter_async_context(need)
            yield

    return Starlette(routes=routes, lifespan=lifespan)


async def read(request: Request, shape: type[S]) -> S:
    """The request's body. Raises Refusal 422 that names every field that is wrong."""
    return taken(shape, await request.body())


def taken(shape: type[S], given: bytes | Mapping[str, Any], status: int = 422) -> S:
    """What was given, as JSON or piece by piece, in its shape. Raises Refusal that names every field that is wrong."""
    try:
        return shape.model_validate_json(given) if isinstance(given, bytes) else shape.model_validate(given)
    except ValidationError as error:
        fields = [{"field": ".".join(map(str, one["loc"])) or "body", "reason": one["msg"]} for one in error.errors()]
        raise invalid(*fields, status=status) from None


def invalid(*fields: dict[str, str], status: int = 422) -> Refusal:
    """For a request that is wrong whatever the data are."""
    return Refusal(status, "invalid_request", "The request cannot be accepted as sent.", fields=list(fields))


def answer(shape: BaseModel, status: int = 200, headers: dict[str, str] | None = None) -> Response:
    """The shape as JSON."""
    return Response(shape.model_dump_json(), status, headers, "application/json")
