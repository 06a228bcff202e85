"""When the listings service fails, customers notice as little as possible, and no listing is duplicated."""

from __future__ import annotations

import re
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor
from uuid import uuid4

import psycopg
import pytest
from ref_processes import LossyProxy
from ref_testing import LOOPBACK_IP, PYTHON, free_port, until

from holdfast_examples.svetu.tests.market_customers import INVITED, ORDINARY, STAFF

pytest_plugins = ["holdfast_examples.svetu.tests.real_market"]
UNITS = {"S": 1000, "m": 1}  # milliseconds per unit of the grpc-timeout header
CREATE = "match=/listings.v1.ListingsService/CreateListing"


def routing(response) -> tuple[int, str, str | None]:
    """Return a response's status, the backend that served it, and the reason for a fallback, if any."""
    return response.status_code, response.headers["x-served-side"], response.headers.get("x-fallback")


def breaker(monolith) -> dict[str, float]:
    """Return the monolith's circuit breaker metrics."""
    names = ("state", "trips_total", "recoveries_total", "rejected_requests_total")
    return {name: monolith.metric_values(f"marketplace_circuit_breaker_{name}")[""] for name in names}


def closed(market) -> bool:
    """Send one trial request, and return whether the circuit breaker is closed."""
    market.monolith.listing(1, INVITED)
    return breaker(market.monolith)["state"] == 0


@pytest.fixture(autouse=True)
def _wait_for_recovery(market):
    """Wait until the databases are in sync and the circuit breaker has closed after the previous test."""
    until(market.equal)
    until(lambda: closed(market))


def ids_with_title(market, title: str) -> list[int]:
    """Return the ids of the listings with this title, once both databases are in sync."""
    until(market.equal)
    rows = market.rows("monolith", "SELECT id FROM marketplace_listings WHERE title = %s", title)
    return [row["id"] for row in rows]


@pytest.mark.parametrize(
    ("plan", "reason"),
    [("kind=status,arg=14", "unavailable"), ("kind=status,arg=13", "error"), ("kind=hang,arg=9000", "timeout")],
)
def test_the_monolith_falls_back_when_the_service_fails(market, plan, reason):
    expected = market.monolith.listing(3, INVITED).json()
    before = market.monolith.metric_values("marketplace_fallback_total").get(f'{{reason="{reason}"}}', 0)
    market.proxy.plan("listings", plan)
    response = market.monolith.listing(3, INVITED)
    assert (routing(response), response.json()) == ((200, "monolith", reason), expected)
    assert market.monolith.metric_values("marketplace_fallback_total")[f'{{reason="{reason}"}}'] == before + 1
    missing = market.monolith.listing(999_999, INVITED)
    assert routing(missing) == (503, "monolith", reason), "it may exist in the service, which is down"
    assert (missing.json()["error"]["code"], missing.headers["retry-after"]) == ("temporarily_unavailable", "1")


def test_a_failed_read_is_tried_three_times_and_a_change_once(market):
    listing_id = market.monolith.publish(INVITED).json()["id"]
    until(market.equal)
    market.proxy.plan("listings", "kind=status,arg=14,count=2")
    response = market.monolith.listing(listing_id, INVITED, headers={"x-request-id": "r-thrice"})
    assert routing(response) == (200, "microservice", None)
    attempts = until(lambda: calls if len(calls := market.proxy.calls(request_id="r-thrice")) == 3 else None)
    assert [call["attempt"] for call in attempts] == [1, 2, 3]
    first, _, last = (int(call["deadline"][:-1]) * UNITS[call["deadline"][-1]] for call in attempts)
    assert first > last > 0, "all attempts share one deadline"
    market.proxy.plan("listings", "kind=status,arg=14")
    change = {"json": {"title": "Changed"}, "headers": {"x-request-id": "r-once"}}
    assert routing(market.monolith.ask("PUT", f"/listings/{listing_id}", INVITED, **change)) == (
        200,
        "monolith",
        "unavailable",
    )
    assert len(until(lambda: market.proxy.calls(request_id="r-once"))) == 1


def test_five_failures_in_a_row_open_the_breaker(market):
    monolith = market.start("monolith", MARKETPLACE_CB_TIMEOUT="3600s")  # no host is slow enough for a trial
    until(lambda: routing(monolith.listing(1, INVITED))[2] is None)
    before = breaker(monolith)
    market.proxy.plan("listings", "kind=status,arg=13")
    for _ in range(4):
        assert routing(monolith.listing(1, INVITED))[2] == "error"
    market.proxy.set("listings", "none")
    assert routing(monolith.listing(1, INVITED))[2] is None
    assert breaker(monolith) == before, "four failures and a success do not open it"
    fault = market.proxy.plan("listings", "kind=status,arg=13")
    for _ in range(5):
        monolith.listing(1, INVITED)
    assert routing(monolith.listing(1, INVITED)) == (200, "monolith", "breaker_open")
    opened = breaker(monolith)
    assert (opened["state"], opened["trips_total"]) == (2, before["trips_total"] + 1)
    assert opened["rejected_requests_total"] == before["rejected_requests_total"] + 1
    until(lambda: len(market.proxy.calls(fault=fault)) >= 5)
    assert len(market.proxy.calls(fault=fault)) == 5
    monolith.kill()


def test_trials_that_succeed_close_the_breaker(market):
    before = breaker(market.monolith)
    market.proxy.plan("listings", "kind=status,arg=13")
    for _ in range(5):
        market.monolith.listing(1, INVITED)
    market.proxy.set("listings", "none")
    until(lambda: closed(market))
    assert breaker(market.monolith)["recoveries_total"] == before["recoveries_total"] + 1
    assert [event["to"] for event in market.monolith.events("breaker")[-3:]] == ["open", "half-open", "closed"]


def test_rejected_requests_do_not_count_as_breaker_failures(market):
    before = breaker(market.monolith)
    for _ in range(10):
        assert routing(market.monolith.listing(999_999, INVITED)) == (404, "microservice", None)
        assert routing(market.monolith.publish(INVITED, title="x")) == (400, "microservice", None)
        assert routing(market.monolith.ask("DELETE", "/listings/9", INVITED)) == (403, "microservice", None)
    assert breaker(market.monolith) == before


def test_a_listing_is_published_once_if_the_response_is_lost(market):
    title, key = f"Ring {uuid4()}", str(uuid4())
    market.proxy.plan("listings", f"kind=lost,{CREATE}")
    for _ in range(2):
        response = market.monolith.publish(INVITED, key, title=title)
        assert (routing(response), response.json()["error"]["code"]) == ((503, "microservice", None), "outcome_unknown")
    market.proxy.set("listings", "none")
    again = market.monolith.publish(INVITED, key, title=title)
    assert (again.status_code, again.headers["idempotent-replay"]) == (201, "true")
    assert ids_with_title(market, title) == [again.json()["id"]]


def test_a_publish_call_that_a_stopping_server_cancels_is_retried(market):
    title = f"Ring {uuid4()}"
    market.proxy.plan("listings", f"kind=status,arg=1,count=1,{CREATE}")
    response = market.monolith.publish(INVITED, title=title)
    assert routing(response) == (201, "microservice", None)
    assert ids_with_title(market, title) == [response.json()["id"]]


def test_the_monolith_publishes_the_listing_if_it_cannot_connect_to_the_service(market):
    """Nothing was sent, so there can be no duplicate. A retry with the same key finds the same listing."""
    title, key, port = f"Ring {uuid4()}", str(uuid4()), free_port()
    cut_off = market.start("monolith", LISTINGS_GRPC_URL=f"{LOOPBACK_IP}:{port}")
    response = cut_off.publish(INVITED, key, title=title)
    assert routing(response) == (201, "monolith", "unavailable")
    assert cut_off.metric_values("marketplace_microservice_connected")[""] == 0
    service = market.start("listings", RPC_PORT=str(port))
    until(lambda: cut_off.metric_values("marketplace_microservice_connected")[""] == 1)
    assert routing(cut_off.publish(INVITED, key, title=title)) == (201, "monolith", None)
    assert ids_with_title(market, title) == [response.json()["id"]]
    service.kill()
    cut_off.kill()


def test_publishing_never_fails_during_a_rolling_update_of_the_service(market):
    """The old process shuts down gracefully while the new one takes over, as it would behind a Service."""
    ports = [free_port(), free_port()]
    old, new = (market.start("listings", RPC_PORT=str(port), DRAIN_S="1") for port in ports)
    with LossyProxy(ports[0]) as line:
        seller = market.start("monolith", LISTINGS_GRPC_URL=f"{LOOPBACK_IP}:{line.port}")
        assert routing(seller.publish(INVITED)) == (201, "microservice", None)
        line.target = ports[1]
        old.process.send_signal(signal.SIGTERM)
        responses = []
        while old.process.poll() is None:
            responses.append(seller.publish(INVITED).status_code)
        assert (set(responses), old.process.returncode) == ({201}, 0)
        assert routing(seller.publish(INVITED)) == (201, "microservice", None)
        line.shutdown()
    for program in (seller, new):
        program.kill()


def test_without_the_fallback_customers_get_503(market):
    strict = market.start("monolith", MARKETPLACE_FALLBACK_TO_MONOLITH="false")
    market.proxy.plan("listings", "kind=status,arg=14")
    for response in (strict.listing(1, INVITED), strict.ask("DELETE", "/listings/1", STAFF)):
        assert routing(response) == (503, "microservice", None)
        assert response.json()["error"]["code"] == "temporarily_unavailable"
    strict.kill()


def test_requests_wait_for_a_busy_database(market):
    """There are more requests than connections, blocked for longer than the timeout for a database that is down."""
    listing = market.monolith.publish(ORDINARY).json()["id"]
    with ThreadPoolExecutor(15) as crowd:
        with psycopg.connect(f"{market.databases['monolith'].url}?password=app-word") as owner:
            owner.execute("LOCK TABLE marketplace_listings")
            responses = [crowd.submit(market.monolith.listing, listing, ORDINARY) for _ in range(15)]
            owner.execute("SELECT pg_sleep(0.6)")
        assert [future.result().status_code for future in responses] == [200] * 15


def test_with_both_databases_down_requests_get_503_and_not_404(market):
    for database in market.databases.values():
        database.stop()
    try:
        for customer in (INVITED, ORDINARY):
            for response in (market.monolith.listing(1, customer), market.monolith.publish(customer)):
                assert (response.status_code, response.json()["error"]["code"]) == (503, "temporarily_unavailable")
    finally:
        for database in market.databases.values():
            database.start()
    until(market.monolith.ready)
    until(market.listings.ready)


def test_client_router_and_metrics_have_over_80_percent_coverage(market):
    """Exercise a rollout at 50 %, all kinds of customers, each failure, and the breaker opening and closing."""
    measured = market.start("monolith", COVERAGE="true", MARKETPLACE_ROLLOUT_PERCENT="50")
    for customer in (0, 2, 7, INVITED, STAFF):
        measured.listing(1, customer)
        measured.ask("GET", "/search?source_type=c2c", customer)
    measured.publish(INVITED, title="x")
    measured.publish(INVITED)
    for plan in ("kind=status,arg=14", "kind=status,arg=13"):
        market.proxy.plan("listings", plan)
        for _ in range(5):
            measured.listing(1, INVITED)
    assert breaker(measured)["trips_total"] > 0
    market.proxy.set("listings", "none")
    until(lambda: routing(measured.listing(1, INVITED))[2] is None)
    measured.process.send_signal(signal.SIGUSR1)
    shares = until(lambda: _coverage_by_module(measured))
    assert sorted(shares) == ["client", "metrics", "router"]
    assert min(map(int, shares.values())) > 80, shares
    measured.kill()


def _coverage_by_module(measured) -> dict[str, str]:
    """Return the coverage of the three modules in per cent, or nothing until `coverage` has saved its data."""
    modules = ",".join(f"*/monolith/{name}.py" for name in ("client", "metrics", "router"))
    command = [PYTHON, "-m", "coverage", "report", f"--include={modules}"]
    report = subprocess.run(command, env=measured.settings, capture_output=True, text=True, check=False).stdout
    return dict(re.findall(r"(\w+)\.py .* (\d+)%", report))
