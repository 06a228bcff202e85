"""A client for a website with a rate limit: it waits and asks again after HTTP 429."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.clients.http import HttpRequest, HttpResponse
from holdfast.scenario.platform.installation import ANSWER_S, HttpClient

_TOO_MANY = 429
_PAUSE_S = 0.5  # where the answer has no Retry-After in seconds
_PATIENCE_S = 65.0  # of waiting without any other answer: limits are often counted by the minute


class YieldingClient(HttpClient):
    """Never returns a 429. Raises Unknown when the website answers nothing else for a minute."""

    def send(
        self, method: str, path: str, body: Any = None, headers: Any = None, within: float = ANSWER_S
    ) -> HttpResponse:
        waited = 0.0
        while (answer := super().send(method, path, body, headers, within)).status == _TOO_MANY:
            waited = _wait(answer, waited)
        return answer

    def send_all(self, calls: Sequence[HttpRequest], at_once: int = 0, within: float = ANSWER_S) -> list[HttpResponse]:
        answers, waited = super().send_all(calls, at_once, within), 0.0
        places = [place for place, one in enumerate(answers) if one.status == _TOO_MANY]
        few = 1  # asking for all again would keep the limit exceeded
        while places:
            some = places[:few]
            for place, answer in zip(some, super().send_all([calls[one] for one in some], 1, within), strict=True):
                answers[place] = answer
            refused = [place for place in some if answers[place].status == _TOO_MANY]
            places, waited = [*refused, *places[few:]], waited if refused == some else 0.0
            few = 1 if refused else 2 * few
            if refused:
                waited = _wait(answers[refused[0]], waited)
        return answers


def _wait(answer: HttpResponse, waited: float) -> float:
    """Waits as long as the answer asks for; returns the seconds waited so far."""
    asked = answer.headers.get("retry-after", "").strip()
    pause = max(_PAUSE_S, float(asked) if asked.isdecimal() else 0.0)
    if waited + pause > _PATIENCE_S:
        raise Unknown(
            f"the website answers {answer.path} with 429 for longer than a minute: "
            "raise its rate limit, or exempt the observer's pods from it"
        )
    SYSTEM_CLOCK.sleep(pause)
    return waited + pause
