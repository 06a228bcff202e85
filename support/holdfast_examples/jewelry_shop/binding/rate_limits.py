"""Clients that wait out the shop's rate limits, so that a refusal by one of them is never judged.

Uses holdfast's internal modules to derive from its HTTP clients.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial
from typing import Any

from holdfast import HttpResponse, Skipped
from holdfast.clients.http import IngressClient
from holdfast.scenario.platform.installation import ANSWER_S, PodClient
from holdfast_examples.common.binding.waiting import REAL_CLOCK, Clock
from holdfast_examples.jewelry_shop.binding.reasons import SIGN_IN

TOO_MANY = 429
_PATIENCE_S = 65.0  # sign-ins are counted by the minute
_PAUSE_S, _SIGN_IN_PAUSE_S = 1.0, 13.0  # five sign-ins a minute, and refused ones count, too


def is_limited(answer: HttpResponse) -> bool:
    """Django's middleware answers 429, its limit on sign-ins 403, and nginx's limit_req 503 with a page of HTML."""
    by_nginx = answer.status == 503 and answer.path.startswith("/api/") and "<html" in answer.text.lower()
    return answer.status == TOO_MANY or by_nginx or (answer.status, answer.path) == (403, SIGN_IN)


@dataclass(slots=True)
class Patience:
    """Repeats what a rate limit has refused."""

    clock: Clock = REAL_CLOCK
    waited: float = 0.0  # seconds in all, which are not the shop's slowness

    def ask(self, send: Callable[[], HttpResponse]) -> HttpResponse:
        """The first answer that is no rate limit's. Raises Skipped when the limit lasts longer than a minute."""
        waited = 0.0
        while is_limited(answer := send()):
            pause = _SIGN_IN_PAUSE_S if answer.path == SIGN_IN else _PAUSE_S
            if waited + pause > _PATIENCE_S or str(answer.json_field("rate_limit")).endswith("/h"):
                raise Skipped(
                    f"a rate limit of the shop keeps answering {answer.method} {answer.path} with {answer.status}: "
                    "raise it for the tests (profile key own.unlimited_requests)"
                )
            self.clock.sleep(pause)
            waited += pause
            self.waited += pause
        return answer


class Entrance(IngressClient):
    """The Ingress."""

    patience: Patience | None = None

    def send(
        self, method: str, path: str, body: Any = None, headers: Mapping[str, str] | None = None, within: float = 12.0
    ) -> HttpResponse:
        once = partial(super().send, method, path, body, headers, within)
        return self.patience.ask(once) if self.patience else once()


class AtInstance(PodClient):
    """One pod, asked with the headers that the front would add."""

    patience: Patience | None = None
    forwarded: Mapping[str, str] = {}

    def send(
        self, method: str, path: str, body: Any = None, headers: Any = None, within: float = ANSWER_S
    ) -> HttpResponse:
        once = partial(super().send, method, path, body, {**self.forwarded, **(headers or {})}, within)
        return self.patience.ask(once) if self.patience else once()
