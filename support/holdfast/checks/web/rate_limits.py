"""An HTTP client for a website with a rate limit: it waits and retries after HTTP 429."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.observer.clients.http import HttpRequest, HttpResponse
from holdfast.scenario.platform.installation import RESPONSE_TIMEOUT_S, HttpClient

_TOO_MANY_REQUESTS = 429
_PAUSE_S = 0.5  # if the response has no Retry-After in seconds
_MAX_WAIT_S = 65.0  # rate limits are often counted per minute


class RateLimitedClient(HttpClient):
    """An HTTP client that retries after a 429. It raises Unknown if it gets nothing else for a minute."""

    def send(
        self, method: str, path: str, body: Any = None, headers: Any = None, within: float = RESPONSE_TIMEOUT_S
    ) -> HttpResponse:
        waited = 0.0
        while (response := super().send(method, path, body, headers, within)).status == _TOO_MANY_REQUESTS:
            waited = _sleep_for_retry(response, waited)
        return response

    def send_all(
        self, calls: Sequence[HttpRequest], at_once: int = 0, within: float = RESPONSE_TIMEOUT_S
    ) -> list[HttpResponse]:
        """Send all requests, and retry the rate-limited ones in batches that grow while they succeed."""
        responses = super().send_all(calls, at_once, within)
        pending = [index for index, response in enumerate(responses) if response.status == _TOO_MANY_REQUESTS]
        waited = 0.0
        batch_size = 1  # retrying all at once would keep the limit exceeded
        while pending:
            batch = pending[:batch_size]
            retried = super().send_all([calls[index] for index in batch], 1, within)
            for index, response in zip(batch, retried, strict=True):
                responses[index] = response
            refused = [index for index in batch if responses[index].status == _TOO_MANY_REQUESTS]
            pending = [*refused, *pending[batch_size:]]
            if refused != batch:
                waited = 0.0
            batch_size = 1 if refused else 2 * batch_size
            if refused:
                waited = _sleep_for_retry(responses[refused[0]], waited)
        return responses


def _sleep_for_retry(response: HttpResponse, waited: float) -> float:
    """Sleep as long as Retry-After says, and return the total seconds waited. Raise Unknown if that is too long."""
    retry_after = response.headers.get("retry-after", "").strip()
    pause = max(_PAUSE_S, float(retry_after) if retry_after.isdecimal() else 0.0)
    if waited + pause > _MAX_WAIT_S:
        raise Unknown(
            f"the website answers {response.path} with 429 for longer than a minute: "
            "raise its rate limit, or exempt the observer's pods from it"
        )
    SYSTEM_CLOCK.sleep(pause)
    return waited + pause
