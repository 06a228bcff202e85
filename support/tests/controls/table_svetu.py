"""Controls of the marketplace: whom each side serves, two stores in step, and the roll-out."""

from __future__ import annotations

from holdfast_examples.svetu.binding.breaker import Trials
from holdfast_examples.svetu.binding.market import BREAKER
from holdfast_examples.svetu.binding.readiness import Readiness
from holdfast_examples.svetu.binding.searches import Offers
from holdfast_examples.svetu.tests.test_market_promises import (
    APART,
    BACK,
    BY_MONOLITH,
    GROWING,
    HELPED,
    NOBODY,
    OTHERS,
    RIGHT,
    SAME,
    logged,
    searched,
    step,
    steps,
)
from support.tests.controls.control import Control, fake, looked_at, thing

_MARKET = {"consistency.market_of": fake(stored=lambda *_: [], made={5: None})}
_HAS_LEFT = fake(stored=lambda *_: [{"id": 5}], made={5: None})
_TOKEN = "token"
# The first digits of the digest of "Bearer token".
_SEEN = {"request_id": "r1", "token": "b22ac30e61f624d5"}
_OPEN = {BREAKER: 2, "marketplace_circuit_breaker_trips_total": 1}


def _logged(times: int) -> object:
    return fake(events=lambda *_: [{"request_id": "r1"}] * times)


CONTROLS: dict[str, Control] = {
    "side that serves": thing(RIGHT, BY_MONOLITH, **{"request_ids.demand_logged": None}),
    "listing that was meant": thing(RIGHT, OTHERS),
    "log of each request": looked_at("routing_logs.read", logged(), logged(reason="rollout_percent")),
    "sign-in on its way": looked_at(
        "shared_faults.proxy_of",
        fake(calls=lambda _: [_SEEN]),
        fake(calls=lambda _: [_SEEN | {"token": "-"}]),
        RIGHT,
        **{"signed_in.market_of": fake(sign_in=lambda _: _TOKEN)},
    ),
    "two stores": looked_at("consistency.look", SAME, APART, **_MARKET),
    "two stores after a failure": looked_at(
        "consistency.look", SAME, APART, **_MARKET, **{"fault_control.end_failures": None}
    ),
    "roll-out that is off": looked_at("consistency.market_of", _MARKET["consistency.market_of"], _HAS_LEFT),
    "changes that move nobody": thing(NOBODY, GROWING),
    "mistyped shares in the log": thing(NOBODY, steps(step("invalid", 0))),
    "growing roll-out": thing(GROWING, steps(step("10", 7))),
    "customers who were moved": thing(GROWING, BACK),
    "searches on both sides": looked_at(
        "searches.wrong",
        [],
        ["the monolith finds [] instead of [5]"],
        Offers("x", []),
        **{"searches.market_of": None},
    ),
    "quick checks": thing(Readiness({"one": ([], 0.1)}), Readiness({"one": (["nobody listens"], 0.1)})),
    "source of a search": thing(searched("index"), searched("table")),
    "connections of the listings service": looked_at("readiness.connections", {"a": 10}, {"a": 11}),
    "refusals of the listings service": thing(RIGHT, HELPED, **{"visits.market_of": _logged(1)}),
    "calls for a refusal": looked_at("visits.market_of", _logged(1), _logged(3), RIGHT),
    "answers during an outage": looked_at(
        "customers.since_fault", [fake(status=503, error="away")], [fake(status=404, error="not found")]
    ),
    "figures of the circuit breaker": looked_at("breaker.figures", _OPEN, _OPEN | {BREAKER: 0}),
    "trials of the circuit breaker": thing(Trials(2, 0), Trials(1, 0)),
}
