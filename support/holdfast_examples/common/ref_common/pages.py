"""Request parsing and JSON responses for services that use plain Starlette."""

from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager, AsyncExitStack, asynccontextmanager
from typing import Any, TypeVar

from pydantic import BaseModel, ValidationError
from ref_common.errors import ServiceError
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import BaseRoute

S = TypeVar("S", bound=BaseModel)


def application(routes: Sequence[BaseRoute], *resources: AbstractAsyncContextManager[Any]) -> Starlette:
    """Create a Starlette application that opens `resources` at startup and closes them at shutdown."""

    @asynccontextmanager
    async def lifespan(_app: Starlette) -> AsyncIterator[None]:
        async with AsyncExitStack() as stack:
            for resource in resources:
                await stack.enter_async_context(resource)
            yield

    return Starlette(routes=routes, lifespan=lifespan)


async def parse_json_body(request: Request, model: type[S]) -> S:
    """Parse the request's JSON body into a model. Raises a 422 `ServiceError` that lists the invalid fields."""
    return validate_input(model, await request.body())


def validate_input(model: type[S], data: bytes | Mapping[str, Any], status: int = 422) -> S:
    """Validate JSON bytes or a mapping against a model. Raises a `ServiceError` that lists the invalid fields."""
    try:
        return model.model_validate_json(data) if isinstance(data, bytes) else model.model_validate(data)
    except ValidationError as error:
        fields: list[dict[str, str]] = []
        for problem in error.errors():
            location = ".".join(map(str, problem["loc"]))
            fields.append({"field": location or "body", "reason": problem["msg"]})
        raise invalid_request_error(*fields, status=status) from None


def invalid_request_error(*fields: dict[str, str], status: int = 422) -> ServiceError:
    """Return the error for a malformed request. Each of `fields` has the keys "field" and "reason"."""
    return ServiceError(status, "invalid_request", "The request cannot be accepted as sent.", fields=list(fields))


def model_response(model: BaseModel, status: int = 200, headers: dict[str, str] | None = None) -> Response:
    """Return a response with the model as its JSON body."""
    return Response(model.model_dump_json(), status, headers, "application/json")
