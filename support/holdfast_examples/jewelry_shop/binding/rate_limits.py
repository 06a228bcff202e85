"""HTTP clients that wait out the shop's rate limits, so that a rate-limited request never counts as a failure.

Uses holdfast's internal modules to derive from its HTTP clients.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial
from typing import Any

from holdfast import HttpResponse, Skipped
from holdfast.scenario.platform.installation import RESPONSE_TIMEOUT_S, IngressClient, PodClient
from holdfast_examples.common.binding.waiting import REAL_CLOCK, Clock
from holdfast_examples.jewelry_shop.binding.reasons import SIGN_IN_PATH

TOO_MANY_REQUESTS = 429
_MAX_WAIT_S = 65.0  # sign-ins are counted by the minute
_PAUSE_S, _SIGN_IN_PAUSE_S = 1.0, 13.0  # the limit is five sign-ins a minute, including rejected ones


def is_rate_limited(response: HttpResponse) -> bool:
    """Return whether a rate limit rejected the request.

    Django's middleware responds with 429, its sign-in limit with 403, and nginx's limit_req with a 503 in HTML.
    """
    by_nginx = response.status == 503 and response.path.startswith("/api/") and "<html" in response.text.lower()
    return response.status == TOO_MANY_REQUESTS or by_nginx or (response.status, response.path) == (403, SIGN_IN_PATH)


@dataclass(slots=True)
class RateLimitRetrier:
    """Retries requests that a rate limit has rejected."""

    clock: Clock = REAL_CLOCK
    waited: float = 0.0  # total seconds, which measured durations must exclude

    def send_with_retries(self, send: Callable[[], HttpResponse]) -> HttpResponse:
        """Call `send` until its response is not rate-limited, and return that response.

        Raise Skipped if the limit is hourly, or lasts longer than about a minute.
        """
        waited = 0.0
        while is_rate_limited(response := send()):
            pause = _SIGN_IN_PAUSE_S if response.path == SIGN_IN_PATH else _PAUSE_S
            if waited + pause > _MAX_WAIT_S or str(response.json_field("rate_limit")).endswith("/h"):
                raise Skipped(
                    f"the shop's rate limit rejects {response.method} {response.path} with {response.status}: "
                    "raise the limit for the tests (profile key own.unlimited_requests)"
                )
            self.clock.sleep(pause)
            waited += pause
            self.waited += pause
        return response


class RetryingIngressClient(IngressClient):
    """An HTTP client for the ingress that can retry rate-limited requests."""

    retrier: RateLimitRetrier | None = None

    def send(
        self, method: str, path: str, body: Any = None, headers: Mapping[str, str] | None = None, within: float = 12.0
    ) -> HttpResponse:
        """Send a request through the ingress, waiting out rate limits if retries are enabled."""
        send_once = partial(super().send, method, path, body, headers, within)
        return self.retrier.send_with_retries(send_once) if self.retrier else send_once()


class RetryingPodClient(PodClient):
    """An HTTP client for one pod that adds the proxy's headers, and can retry rate-limited requests."""

    retrier: RateLimitRetrier | None = None
    forwarded_headers: Mapping[str, str] = {}

    def send(
        self, method: str, path: str, body: Any = None, headers: Any = None, within: float = RESPONSE_TIMEOUT_S
    ) -> HttpResponse:
        """Send a request directly to the pod, waiting out rate limits if retries are enabled."""
        send_once = partial(super().send, method, path, body, {**self.forwarded_headers, **(headers or {})}, within)
        return self.retrier.send_with_retries(send_once) if self.retrier else send_once()
