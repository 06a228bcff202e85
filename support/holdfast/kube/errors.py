"""The errors that calls to the Kubernetes API raise."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.waiting import ClusterConnectionError


class ApiError(Exception):
    """A Kubernetes API call failed, in the API server or on the way to or from it."""

    refusal: Refusal | None = None  # set by another platform, whose errors need another remedy

    def __init__(self, status: int, reason: str, message: str, causes: Mapping[str, str] | None = None) -> None:
        summary = f"{reason} ({status})" if status else reason
        super().__init__(f"{summary}: {message}" if message else summary)
        self.status = status
        self.reason = reason
        self.message = message
        self.causes = causes or {}  # `details.causes` of the Status: reason -> message
        self.retry_after = 0.0  # seconds, from the header of that name


class NotFound(ApiError):
    """The object does not exist (404)."""


class Conflict(ApiError):
    """The object exists already, or has changed since it was read (409)."""


class Forbidden(ApiError):
    """RBAC denies the call (403)."""


class Unreachable(ApiError, ClusterConnectionError):
    """The connection failed or timed out, so `status` is 0. The call may or may not have taken effect."""


class NotKubernetes(ApiError, ClusterConnectionError):
    """Something on the way to the API server answered in its place, such as a proxy with an HTML page."""


class Overloaded(ApiError, ClusterConnectionError):
    """The API server throttled the call (429) or timed out while handling it (504)."""


_BY_STATUS: dict[int, type[ApiError]] = {403: Forbidden, 404: NotFound, 409: Conflict, 429: Overloaded, 504: Overloaded}


def error_for(status: int, reason: str, message: str, causes: Mapping[str, str] | None = None) -> ApiError:
    """Return the exception for an HTTP error status: a specific subclass if there is one, or else ApiError."""
    return _BY_STATUS.get(status, ApiError)(status, reason, message, causes)


class TruncatedResponse(Unreachable):
    """The connection closed before the response body was complete."""


def refusal_for(error: ApiError) -> Refusal:
    """Return the error that ends a command after a failed API call. Only 401 and 403 are a matter of permissions."""
    if error.refusal:
        return error.refusal
    cause = " ".join(str(error).split()).rstrip(".")
    if isinstance(error, NotKubernetes):
        remedy = "Check the proxy or gateway in front of it, HTTPS_PROXY and NO_PROXY."
        return Refusal(f"The Kubernetes API server was not reached: {cause}.", remedy, ExitCode.NO_PLATFORM)
    if error.status in (401, 403):
        remedy = "Use an account with that permission; `holdfast rights` prints a role that has it."
        if error.status == 401:
            remedy = "Sign in to the cluster again."
        return Refusal(f"The Kubernetes API server refused a call: {cause}.", remedy, ExitCode.MISSING_RIGHT)
    remedy = "Check the cluster's control plane and the connection to it, then run the command again."
    return Refusal(f"A call to the Kubernetes API server failed: {cause}.", remedy, ExitCode.NO_PLATFORM)


@contextmanager
def api_errors_as_refusals() -> Iterator[None]:
    """Turn an ApiError that nothing in the block has handled into a Refusal."""
    try:
        yield
    except ApiError as error:
        raise refusal_for(error) from error
