"""Controls of the marketplace: whom each side serves, two stores in step, and the roll-out."""

from __future__ import annotations

from holdfast.stores.postgres.tables import TableCheck
from holdfast_examples.svetu.binding.breaker import BreakerPause, BreakerTrialCalls
from holdfast_examples.svetu.binding.market import BREAKER_STATE_METRIC
from holdfast_examples.svetu.binding.readiness import SmokeCheckResults
from holdfast_examples.svetu.binding.rollout import RolloutSettings
from holdfast_examples.svetu.binding.searches import SearchableListings
from holdfast_examples.svetu.tests.test_market_evidence import opening
from holdfast_examples.svetu.tests.test_market_promises import (
    APART,
    BACK,
    BY_MONOLITH,
    EXAMPLE,
    GROWING,
    HELPED,
    NOBODY,
    OTHERS,
    OWN,
    RIGHT,
    SAME,
    logged,
    searched,
    step,
    steps,
)
from support.tests.controls.control import Control, fake, looked_at, thing

_MARKET = {"consistency.market_of": fake(stored=lambda *_: [], listings_by_id={5: fake(title="Lamp")})}
_HAS_LEFT = fake(stored=lambda *_: [{"id": 5}], listings_by_id={5: fake(title="Lamp")})
_EXAMPLE = fake(own=OWN, profile=EXAMPLE)
_TOKEN = "token"
# The first digits of the digest of "Bearer token".
_SEEN = {"request_id": "r1", "token": "b22ac30e61f624d5"}
_OPEN = {BREAKER_STATE_METRIC: 2, "marketplace_circuit_breaker_trips_total": 1}


def _logged(times: int) -> object:
    return fake(log_events=lambda *_: [{"request_id": "r1"}] * times)


def _settings_in_use(percentage: int) -> RolloutSettings:
    chosen = {"the feature flag": 1, "the rollout percentage": 0, "the number of invited customers": 3}
    return RolloutSettings(chosen, [chosen | {"the rollout percentage": percentage}], 0)


CONTROLS: dict[str, Control] = {
    "side that serves": thing(
        RIGHT, BY_MONOLITH, **{"request_ids.assert_ids_logged": None, "visits.market_of": _EXAMPLE}
    ),
    "listing that was meant": thing(RIGHT, OTHERS),
    "log of each request": looked_at("routing_logs.read_routing_logs", logged(), logged(reason="rollout_percent")),
    "sign-in on its way": looked_at(
        "shared_faults.find_proxy",
        fake(calls=lambda _: [_SEEN]),
        fake(calls=lambda _: [_SEEN | {"token": "-"}]),
        RIGHT,
        **{"access_checks.market_of": fake(token_for=lambda _: _TOKEN)},
    ),
    "two stores": looked_at("consistency.compare_backends", SAME, APART, **_MARKET),
    "two stores after a failure": looked_at(
        "consistency.compare_backends", SAME, APART, **_MARKET, **{"fault_control.end_failures": None}
    ),
    "roll-out that is off": looked_at("consistency.market_of", _MARKET["consistency.market_of"], _HAS_LEFT),
    "changes that move nobody": thing(NOBODY, GROWING),
    "mistyped shares in the log": thing(NOBODY, steps(step("invalid", 0))),
    "growing roll-out": thing(GROWING, steps(step("10", 7))),
    "customers who were moved": thing(GROWING, BACK),
    "searches on both sides": looked_at(
        "searches.find_wrong_results",
        [],
        ["the monolith finds [] instead of [5]"],
        SearchableListings("x", []),
        **{"searches.market_of": None},
    ),
    "quick checks": thing(SmokeCheckResults({"one": ([], 0.1)}), SmokeCheckResults({"one": (["nobody listens"], 0.1)})),
    "roll-out settings in use": looked_at(
        "rollout.inspect_rollout_settings", _settings_in_use(0), _settings_in_use(10)
    ),
    "pictures without a listing": looked_at(
        "tables.check_required_tables", TableCheck([], 0.1), TableCheck(["2 rows have no parent row"], 0.1)
    ),
    "source of a search": thing(searched("index"), searched("table"), **{"visits.market_of": _EXAMPLE}),
    "content of the search index": looked_at(
        "search_index.find_mismatches",
        [],
        [{"id": 5, "found": True, "for_sale": False}],
        **{"search_index.market_of": _EXAMPLE},
    ),
    "calls to a failing service": thing(opening(5), opening(6)),
    "pause of the circuit breaker": thing(BreakerPause(29.5, 31), BreakerPause(4, 6)),
    "connections of the listings service": looked_at("readiness.count_database_connections", {"a": 10}, {"a": 11}),
    "refusals of the listings service": thing(RIGHT, HELPED, **{"visits.market_of": _logged(1)}),
    "calls for a refusal": looked_at("visits.market_of", _logged(1), _logged(3), RIGHT),
    "answers during an outage": looked_at(
        "customers.attempts_since_fault", [fake(status=503, error="away")], [fake(status=404, error="not found")]
    ),
    "figures of the circuit breaker": looked_at(
        "breaker.read_monolith_metrics", _OPEN, _OPEN | {BREAKER_STATE_METRIC: 0}
    ),
    "trials of the circuit breaker": thing(BreakerTrialCalls(2, 0), BreakerTrialCalls(1, 0)),
}
