"""What can go wrong between the suite and the API server."""

from __future__ import annotations

from collections.abc import Mapping

from holdfast.base.waiting import OwnTrouble


class ApiError(Exception):
    """The API server refused a call, or something between it and the target did."""

    def __init__(self, status: int, reason: str, message: str, causes: Mapping[str, str] | None = None) -> None:
        super().__init__(f"{reason} ({status}): {message}" if status else f"{reason}: {message}")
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


class Unreachable(ApiError, OwnTrouble):
    """No answer in time; status is 0. The call may or may not have taken effect."""


class Overloaded(ApiError, OwnTrouble):
    """The API server refuses the call for now (429), or has given it up (504)."""


_BY_STATUS: dict[int, type[ApiError]] = {403: Forbidden, 404: NotFound, 409: Conflict, 429: Overloaded, 504: Overloaded}


def error_for(status: int, reason: str, message: str, causes: Mapping[str, str] | None = None) -> ApiError:
    """The exception for an HTTP status: the narrow class where there is one, else plain ApiError."""
    return _BY_STATUS.get(status, ApiError)(status, reason, message, causes)


class CutShort(Unreachable):
    """The answer began, and its connection ended before it was whole."""
