"""The state of the HTTP request that the current thread is handling."""

import time
from contextvars import ContextVar
from dataclasses import dataclass, field
from uuid import uuid4

from shop.config import config


def new_request_id() -> str:
    """Generate an id for a request that has none."""
    return uuid4().hex


@dataclass
class RequestState:
    """Facts about one request, which logging, error responses and the database connection use."""

    request_id: str
    kubelet: bool = False  # the request had no id, so it bypassed the proxy, as the kubelet's probes do
    trace_id: str = ""
    started: float = field(default_factory=time.monotonic)
    commit_sent: bool = False
    user_id: int | None = None
    tenant_id: str = ""
    error: str = ""

    @property
    def deadline(self) -> float:
        """The monotonic time after which this request must not wait for the database any longer."""
        return self.started + config.db_deadline_s


_current_state: ContextVar[RequestState | None] = ContextVar("request", default=None)


def current_request() -> RequestState | None:
    """Return the state of this thread's HTTP request, or None in Celery workers and background threads."""
    return _current_state.get()


def set_current_request(state: RequestState) -> None:
    """Make this the state of the current thread's request, until the thread's next request replaces it.

    It is deliberately not reset, because a streamed response still needs it after the view has returned.
    """
    _current_state.set(state)
