"""What customers notice of a listings service that fails: as little as can be, and never a second listing."""

from __future__ import annotations

import re
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor
from uuid import uuid4

import psycopg
import pytest
from market_customers import INVITED, ORDINARY, STAFF
from ref_processes import Line
from ref_testing import HERE, PYTHON, free_port, until

pytest_plugins = ["real_market"]
UNITS = {"S": 1000, "m": 1}  # of time left, in milliseconds
CREATE = "match=/listings.v1.ListingsService/CreateListing"


def told(answer) -> tuple[int, str, str | None]:
    """Status, who has served, and why not the service."""
    return answer.status_code, answer.headers["x-served-side"], answer.headers.get("x-fallback")


def breaker(monolith) -> dict[str, float]:
    """Its figures."""
    names = ("state", "trips_total", "recoveries_total", "rejected_requests_total")
    return {name: monolith.figures(f"marketplace_circuit_breaker_{name}")[""] for name in names}


def closed(market) -> bool:
    """Whether two good trials have brought the customers back."""
    market.monolith.listing(1, INVITED)
    return breaker(market.monolith)["state"] == 0


@pytest.fixture(autouse=True)
def _closed(market):
    """Whatever the test before has done to the breaker is over."""
    until(market.equal)
    until(lambda: closed(market))


def copies(market, title: str) -> list[int]:
    """Ids of listings of this title, on both sides."""
    until(market.equal)
    rows = market.rows("monolith", "SELECT id FROM marketplace_listings WHERE title = %s", title)
    return [row["id"] for row in rows]


@pytest.mark.parametrize(
    ("plan", "reason"),
    [("kind=status,arg=14", "unavailable"), ("kind=status,arg=13", "error"), ("kind=hang,arg=9000", "timeout")],
)
def test_the_monolith_answers_in_place_of_the_service(market, plan, reason):
    wanted = market.monolith.listing(3, INVITED).json()
    before = market.monolith.figures("marketplace_fallback_total").get(f'{{reason="{reason}"}}', 0)
    market.proxy.plan("listings", plan)
    answer = market.monolith.listing(3, INVITED)
    assert (told(answer), answer.json()) == ((200, "monolith", reason), wanted)
    assert market.monolith.figures("marketplace_fallback_total")[f'{{reason="{reason}"}}'] == before + 1
    missing = market.monolith.listing(999_999, INVITED)
    assert told(missing) == (503, "monolith", reason), "it may be there, on the side that is away"
    assert (missing.json()["error"]["code"], missing.headers["retry-after"]) == ("temporarily_unavailable", "1")


def test_a_failed_read_is_tried_three_times_and_a_change_once(market):
    listing_id = market.monolith.publish(INVITED).json()["id"]
    until(market.equal)
    market.proxy.plan("listings", "kind=status,arg=14,count=2")
    answer = market.monolith.listing(listing_id, INVITED, headers={"x-request-id": "r-thrice"})
    assert told(answer) == (200, "microservice", None)
    attempts = until(lambda: calls if len(calls := market.proxy.calls(request_id="r-thrice")) == 3 else None)
    assert [call["attempt"] for call in attempts] == [1, 2, 3]
    first, _, last = (int(call["deadline"][:-1]) * UNITS[call["deadline"][-1]] for call in attempts)
    assert first > last > 0, "one patience for all attempts"
    market.proxy.plan("listings", "kind=status,arg=14")
    change = {"json": {"title": "Changed"}, "headers": {"x-request-id": "r-once"}}
    assert told(market.monolith.ask("PUT", f"/listings/{listing_id}", INVITED, **change)) == (
        200,
        "monolith",
        "unavailable",
    )
    assert len(until(lambda: market.proxy.calls(request_id="r-once"))) == 1


def test_after_five_failures_the_service_is_left_alone(market):
    monolith = market.start("monolith", MARKETPLACE_CB_TIMEOUT="3600s")  # no host is slow enough for a trial
    until(lambda: told(monolith.listing(1, INVITED))[2] is None)
    before = breaker(monolith)
    market.proxy.plan("listings", "kind=status,arg=13")
    for _ in range(4):
        assert told(monolith.listing(1, INVITED))[2] == "error"
    market.proxy.set("listings", "none")
    assert told(monolith.listing(1, INVITED))[2] is None
    assert breaker(monolith) == before, "four failures and a success do not open it"
    fault = market.proxy.plan("listings", "kind=status,arg=13")
    for _ in range(5):
        monolith.listing(1, INVITED)
    assert told(monolith.listing(1, INVITED)) == (200, "monolith", "breaker_open")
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
    assert [one["to"] for one in market.monolith.events("breaker")[-3:]] == ["open", "half-open", "closed"]


def test_a_refusal_is_no_failure(market):
    before = breaker(market.monolith)
    for _ in range(10):
        assert told(market.monolith.listing(999_999, INVITED)) == (404, "microservice", None)
        assert told(market.monolith.publish(INVITED, title="x")) == (400, "microservice", None)
        assert told(market.monolith.ask("DELETE", "/listings/9", INVITED)) == (403, "microservice", None)
    assert breaker(market.monolith) == before


def test_a_publication_whose_answer_is_lost_is_made_once(market):
    title, key = f"Ring {uuid4()}", str(uuid4())
    market.proxy.plan("listings", f"kind=lost,{CREATE}")
    for _ in range(2):
        answer = market.monolith.publish(INVITED, key, title=title)
        assert (told(answer), answer.json()["error"]["code"]) == ((503, "microservice", None), "outcome_unknown")
    market.proxy.set("listings", "none")
    again = market.monolith.publish(INVITED, key, title=title)
    assert (again.status_code, again.headers["idempotent-replay"]) == (201, "true")
    assert copies(market, title) == [again.json()["id"]]


def test_a_publication_that_an_ending_instance_has_cancelled_is_sent_again(market):
    title = f"Ring {uuid4()}"
    market.proxy.plan("listings", f"kind=status,arg=1,count=1,{CREATE}")
    answer = market.monolith.publish(INVITED, title=title)
    assert told(answer) == (201, "microservice", None)
    assert copies(market, title) == [answer.json()["id"]]


def test_without_a_connection_a_publication_is_the_monolith_s(market):
    """Nothing was sent, so nothing can be doubled; afterwards the same key finds it again."""
    title, key, port = f"Ring {uuid4()}", str(uuid4()), free_port()
    cut_off = market.start("monolith", LISTINGS_GRPC_URL=f"{HERE}:{port}")
    answer = cut_off.publish(INVITED, key, title=title)
    assert told(answer) == (201, "monolith", "unavailable")
    assert cut_off.figures("marketplace_microservice_connected")[""] == 0
    service = market.start("listings", RPC_PORT=str(port))
    until(lambda: cut_off.figures("marketplace_microservice_connected")[""] == 1)
    assert told(cut_off.publish(INVITED, key, title=title)) == (201, "monolith", None)
    assert copies(market, title) == [answer.json()["id"]]
    service.kill()
    cut_off.kill()


def test_a_release_of_the_service_costs_nobody_a_publication(market):
    """The old instance ends in good order while the next one takes over, as behind a Service."""
    ports = [free_port(), free_port()]
    old, new = (market.start("listings", RPC_PORT=str(port), DRAIN_S="1") for port in ports)
    with Line(ports[0]) as line:
        seller = market.start("monolith", LISTINGS_GRPC_URL=f"{HERE}:{line.port}")
        assert told(seller.publish(INVITED)) == (201, "microservice", None)
        line.target = ports[1]
        old.process.send_signal(signal.SIGTERM)
        answers = []
        while old.process.poll() is None:
            answers.append(seller.publish(INVITED).status_code)
        assert (set(answers), old.process.returncode) == ({201}, 0)
        assert told(seller.publish(INVITED)) == (201, "microservice", None)
        line.shutdown()
    for program in (seller, new):
        program.kill()


def test_without_the_fallback_customers_are_told_to_come_back(market):
    strict = market.start("monolith", MARKETPLACE_FALLBACK_TO_MONOLITH="false")
    market.proxy.plan("listings", "kind=status,arg=14")
    for answer in (strict.listing(1, INVITED), strict.ask("DELETE", "/listings/1", STAFF)):
        assert told(answer) == (503, "microservice", None)
        assert answer.json()["error"]["code"] == "temporarily_unavailable"
    strict.kill()


def test_a_busy_database_turns_nobody_away(market):
    """More customers than connections, held up for longer than anybody waits for a database that is away."""
    listing = market.monolith.publish(ORDINARY).json()["id"]
    with ThreadPoolExecutor(15) as crowd:
        with psycopg.connect(f"{market.databases['monolith'].url}?password=app-word") as owner:
            owner.execute("LOCK TABLE marketplace_listings")
            answers = [crowd.submit(market.monolith.listing, listing, ORDINARY) for _ in range(15)]
            owner.execute("SELECT pg_sleep(0.6)")
        assert [one.result().status_code for one in answers] == [200] * 15


def test_without_both_databases_nobody_is_told_that_a_listing_does_not_exist(market):
    for database in market.databases.values():
        database.stop()
    try:
        for customer in (INVITED, ORDINARY):
            for answer in (market.monolith.listing(1, customer), market.monolith.publish(customer)):
                assert (answer.status_code, answer.json()["error"]["code"]) == (503, "temporarily_unavailable")
    finally:
        for database in market.databases.values():
            database.start()
    until(market.monolith.ready)
    until(market.listings.ready)


def test_one_tour_runs_more_than_80_percent_of_what_connects_the_two_sides(market):
    """The roll-out at 50 %, all kinds of customers, each failure, the breaker open and closed again."""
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
    until(lambda: told(measured.listing(1, INVITED))[2] is None)
    measured.process.send_signal(signal.SIGUSR1)
    shares = until(lambda: _shares(measured))
    assert sorted(shares) == ["client", "metrics", "router"]
    assert min(map(int, shares.values())) > 80, shares
    measured.kill()


def _shares(measured) -> dict[str, str]:
    """Per cent of the three modules that have run; empty until `coverage` has written them down."""
    modules = ",".join(f"*/monolith/{name}.py" for name in ("client", "metrics", "router"))
    command = [PYTHON, "-m", "coverage", "report", f"--include={modules}"]
    report = subprocess.run(command, env=measured.settings, capture_output=True, text=True, check=False).stdout
    return dict(re.findall(r"(\w+)\.py .* (\d+)%", report))
