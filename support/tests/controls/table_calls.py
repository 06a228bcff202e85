"""Controls of what is said about calls between services: how many there were, and how long each service took."""

from __future__ import annotations

from typing import Any

from holdfast.checks.calls.backoff import CallPauses
from holdfast.checks.web.request_logs import CustomerRequests
from holdfast_examples.jewelry_shop.tests.test_shop_matchers import OK as ANSWER
from support.tests.checks.test_calls import CALL, LOOK, PAGE, trace
from support.tests.controls.control import Control, Later, fake, looked_at

_ASKED = CustomerRequests([ANSWER])


def _called(times: int, later: int = 0, deadline: str = "-") -> Any:
    """Return a fake proxy that reports `times` calls on the first poll, and `later` more afterwards."""
    call = {"request_id": ANSWER.request_id, "deadline": deadline}
    seen = Later([call] * times, [call] * (times + later))
    return fake(calls=lambda *_: seen())


CONTROLS: dict[str, Control] = {
    "number of calls": looked_at("call_counts.find_proxy", _called(2), _called(3), _ASKED),
    "number of calls a little later": looked_at("call_counts.find_proxy", _called(1), _called(1, later=1), _ASKED),
    "service that is left alone": looked_at("call_counts.find_proxy", _called(0), _called(1), _ASKED),
    "calls for the first requests": looked_at("call_counts.find_proxy", _called(1), _called(0), _ASKED),
    "time for a call": looked_at("call_counts.find_proxy", _called(1, 0, "498m"), _called(1, 0, "30S"), _ASKED),
    "tries of a failing service": looked_at(
        "calls/backoff.read_call_pauses",
        CallPauses([30.5, 30.1], 50),
        CallPauses([], 900),
        **{"incident.seconds_left": 0.05},
    ),
    "trace of a request": looked_at("traces.find_spans", trace(PAGE, CALL, LOOK), trace(PAGE, CALL), _ASKED),
}
