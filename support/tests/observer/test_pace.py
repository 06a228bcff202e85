"""Traffic runs as fast as its target can handle, and obeys rate limits."""

import asyncio
import heapq
import math
import os
import socket
import threading
import time
from dataclasses import replace
from http.server import BaseHTTPRequestHandler
from types import SimpleNamespace

import pytest

from holdfast.base.errors import Unknown
from holdfast.checks import sample
from holdfast.checks import served as judged
from holdfast.checks.web import rate_limits
from holdfast.checks.workloads import fault_window, rollout
from holdfast.facts.folders import RUN_DIR_VARIABLE
from holdfast.observer.agent import runs
from holdfast.observer.agent.names import DnsCache
from holdfast.observer.agent.pace import RateController
from holdfast.observer.clients.http import HttpRequest
from holdfast.observer.in_cluster import ClusterObserver
from holdfast.observer.plan import MAX_PROBE_RUN_S, ProbePlan
from holdfast.scenario import traffic
from holdfast.scenario.traffic import traffic_guard
from holdfast.verdicts.attempts import Attempt, Journal
from support.tests.checks.web.test_any_website import PROFILE, world_of
from support.tests.checks.web.test_release_watched import Watched
from support.tests.controls.customers import specified
from support.tests.explained import raises_explained
from support.tests.fakes.certificates import running_http_server
from support.tests.journeys.closed_loop import closed_loop
from support.tests.observer.test_settling import SALES, Run

PAGE = ("page", False)


def paces(latency, most=300, usual=50, seconds=5):
    """The pace after so long at a target whose latency depends on the rate, and the highest rate on the way."""
    pace, now, highest = RateController(usual), 0.0, 0.0
    pace.set_max_rate(most, now, dense=False)
    while now < seconds:
        rate = usual * (pace.steady_factor + pace.extra_factor)
        now, highest = now + 1 / rate, max(highest, rate)
        pace.record_response(PAGE, now, now + latency(rate))
    return pace, highest


def test_a_quick_target_gets_the_cap_and_no_more():
    pace, highest = paces(lambda _: 0.002)
    assert (highest, pace.extra_factor) == (300, 5)


def test_a_distant_target_is_not_mistaken_for_an_overloaded_one():
    assert paces(lambda _: 0.08)[1] == 300


def test_the_rate_during_a_fault_never_exceeds_the_proven_rate():
    pace, highest = paces(lambda rate: 0.01 if rate <= 120 else 0.2)
    pace.set_max_rate(300, 6.0, dense=True)
    assert highest <= 240
    assert 100 <= 50 * (1 + pace.extra_factor) <= 120


@pytest.mark.parametrize(("latency", "thinned"), [(0.002, False), (0.2, True), (2, False)], ids=str)
def test_during_a_fault_slow_errors_lower_the_rate_but_timeouts_do_not(latency, thinned):
    pace, _ = paces(lambda _: 0.002)
    pace.set_max_rate(300, 6.0, dense=True)
    for moment in range(7, 40):
        pace.record_failure(PAGE, moment, moment + latency)
    assert pace.extra_factor == (0 if thinned else 5)
    for moment in range(50, 80):
        pace.record_response(PAGE, moment, moment + 0.002)
    assert pace.extra_factor == 5


def longest_wait_after_losing_capacity(before, after):
    """The highest latency at a server with one queue, whose capacity a fault lowers after four seconds."""
    pace, events = RateController(50), [(0.0, "steady", 0.0), (0.0, "extra", 0.0), (4.0, "fault", 0.0)]
    pace.set_max_rate(300, 0.0, dense=False)
    free_at = last_extra = longest = extras = 0
    while events[0][0] < 12:
        now, event, planned = heapq.heappop(events)
        if event == "fault":
            pace.set_max_rate(300, now, dense=True)
        elif planned:
            extras -= event == "extra"
            pace.record_response(("page", event == "extra"), planned, now)
            longest = max(longest, now - planned)
        else:
            rate = 50 if event == "steady" else 50 * pace.extra_factor
            heapq.heappush(events, (now + 1 / (rate or 20), event, 0.0))
            if event == "extra":
                if not (rate and pace.may_start_extra("page", 50, extras, now - last_extra, now)):
                    continue
                extras, last_extra = extras + 1, now
            free_at = max(free_at, now) + 1 / (after if pace.dense else before)
            heapq.heappush(events, (free_at, event, now or 1e-9))
    return longest


@pytest.mark.parametrize(("before", "after"), [(300, 60), (250, 55)])
def test_extra_requests_build_no_long_queue_at_the_pod_that_survives(before, after):
    """The latency counts towards the upper bound of a gap, which WB-103 limits to one second."""
    assert longest_wait_after_losing_capacity(before, after) < 0.5


def test_extra_requests_continue_while_others_hang_but_not_while_they_queue():
    pace, _ = paces(lambda _: 0.002)
    pace.set_max_rate(300, 6.0, dense=True)
    assert pace.may_start_extra("page", 50, 100, 0.02, 6.0)
    pace.record_response(PAGE, 6.0, 6.3)
    assert not pace.may_start_extra("page", 50, 100, 0.02, 6.4)
    pace.record_failure(PAGE, 6.0, 6.4)
    assert pace.may_start_extra("page", 50, 100, 0.02, 6.4)


def test_one_slow_response_does_not_hide_the_end_of_a_hang():
    pace, _ = paces(lambda _: 0.002)
    pace.set_max_rate(300, 6.0, dense=True)
    pace.record_response(PAGE, 6.0, 6.04)
    assert pace.may_start_extra("page", 50, 100, 0.02, 6.1)


def test_a_queue_is_seen_for_each_probe_alone():
    pace, _ = paces(lambda _: 0.002)
    pace.set_max_rate(300, 6.0, dense=True)
    pace.record_response(PAGE, 6.0, 6.3)
    pace.record_response(("other", False), 6.3, 6.302)
    assert not pace.may_start_extra("page", 50, 100, 0.02, 6.31)
    assert pace.may_start_extra("other", 50, 100, 0.02, 6.31)


def test_an_error_without_a_fault_halves_the_peak_rate_but_not_the_steady_rate():
    pace, _ = paces(lambda _: 0.002)
    pace.record_failure(PAGE, 6.0, 6.0)
    pace.set_max_rate(300, 7.0, dense=True)
    assert (pace.steady_factor, pace.extra_factor) == (1, 2)
    for moment in range(8, 20):
        pace.set_max_rate(300, moment, dense=False)
        pace.record_failure(PAGE, moment, moment)
    assert (pace.steady_factor, pace.extra_factor) == (1, 0)


def test_one_conflict_ends_the_extra_requests():
    pace, _ = paces(lambda _: 0.002)
    pace.record_failure(PAGE, 6.0, 6.0, is_conflict=True)
    for dense in (True, False):
        pace.set_max_rate(300, 7.0, dense=dense)
        assert (pace.steady_factor, pace.extra_factor) == (1, 0)


def test_429_lowers_the_steady_rate_once_for_each_burst_and_not_below_five():
    pace = RateController(50)
    for _ in range(10):
        pace.record_throttling(1.0, 1.1)
    assert pace.steady_factor == 0.6
    for moment in range(2, 20):
        pace.record_throttling(moment, moment)
    assert 50 * pace.steady_factor == 5


def quick_row(seconds):
    """Ten steady attempts a second, and ninety between them."""
    times = [number / 100 for number in range(int(seconds * 100))]
    attempts = [Attempt(SALES, number, at, at, at + 0.005, "ok") for number, at in enumerate(times)]
    return [replace(attempt, extra="dense") if attempt.seq % 10 else attempt for attempt in attempts]


@pytest.mark.parametrize(
    ("seconds", "spent", "settled"), [(4, True, False), (6, True, True), (19, False, False), (21, False, True)]
)
def test_extra_attempts_shorten_the_observation_only_once_the_fault_is_over(seconds, spent, settled):
    writers = traffic.Traffic(Run(quick_row(seconds)), "ledger", SALES)
    assert (writers.fault_watch.poll_recovery(0.0, lambda: spent) >= writers.specification.min_successes) is settled


class Limited(BaseHTTPRequestHandler):
    """A token bucket. It gains nothing from requests of `runs` that a slow host makes later than planned."""

    runs = list
    rate, tokens, filled, refused, lock = 0.0, 0.0, 0.0, 0, threading.Lock()

    def do_GET(self):
        with Limited.lock:
            now = time.monotonic()
            passed = min([max(0.0, now - Limited.filled), *(1 / run._rates()["looks"] for run in Limited.runs())])
            Limited.tokens, Limited.filled = min(5, Limited.tokens + passed * Limited.rate), now
            allowed = Limited.tokens >= 1
            Limited.tokens, Limited.refused = Limited.tokens - allowed, Limited.refused + (not allowed)
        self.send_response(200 if allowed else 429)
        self.send_header("Content-Length", "5")
        self.end_headers()
        self.wfile.write(b"Notes")

    def log_message(self, *_):
        pass


@pytest.fixture
def limited(tmp_path, monkeypatch):
    """Makes the world of a real server with this rate limit, which the real observer watches."""
    monkeypatch.setattr(fault_window, "_PROXY_UPDATE_S", 1.5)
    monkeypatch.setattr(sample, "longest_pause", lambda _: 0.0)  # this machine may be busy
    monkeypatch.setenv(RUN_DIR_VARIABLE, str(tmp_path / "run"))
    home = Watched(tmp_path)
    monkeypatch.setattr(Limited, "runs", lambda: [run for run in list(home.runs._live.values()) if run.running])
    with closed_loop(), running_http_server(Limited, None) as port:

        def make(rate, more=""):
            Limited.rate, Limited.refused, Limited.filled, Limited.tokens = rate, 0, 0.0, 0.0
            text = PROFILE.replace("notes:8000", f"127.0.0.1:{port}").replace("[front, server]", "[server]")
            world = world_of(tmp_path, home, f"{text}\n{more}")
            world.installation._observer = lambda: ClusterObserver(home.as_cluster())
            return world

        yield make
        home.loop.call_soon_threadsafe(home.runs.close)
    home.loop.call_soon_threadsafe(home.loop.stop)


def look(world, needed):
    looking = world.installation.customers("looking at pages")
    specified(looking, min_successes=needed, min_requests_in_release=needed, min_requests_during_fault=5)
    traffic_guard.start_traffic(world, looking)
    return world.traffic


def test_a_rate_limit_does_not_fail_a_website(limited):
    world = limited(20)
    visitors = look(world, 40)
    world.things.put(rollout.release(world))
    statistics = judged.collect_statistics(world)
    assert Limited.refused
    assert statistics.all_requests.failed == 0
    assert statistics.requests >= 40
    assert visitors.run.journal.rates["looks"] <= 20
    assert "most_per_second" in visitors.rate_limit()[0]


def test_the_profile_caps_the_steady_rate_too(limited):
    visitors = look(limited(1000, "most_per_second: 20"), 30)
    visitors.warm_up(20)
    attempts = visitors.stop().attempts()
    assert not any(attempt.extra for attempt in attempts)
    assert attempts[20].planned - attempts[0].planned == pytest.approx(1.0, abs=0.001)


def test_single_requests_wait_for_a_rate_limit(limited):
    website = limited(20).installation.website
    Limited.filled = math.inf  # the first request finds the bucket empty, however slowly the others follow
    answers = website.send_all([HttpRequest("GET", "/")] * 20, 8)
    assert Limited.refused
    assert [answer.status for answer in answers] == [200] * 20


def test_a_website_that_returns_only_429_is_inconclusive(limited, monkeypatch):
    monkeypatch.setattr(rate_limits, "_MAX_WAIT_S", 0.6)
    with raises_explained(Unknown, headline=r"with 429 .*exempt the observer"):
        limited(0).installation.customers("looking at pages")


def test_extra_attempts_never_wait_for_dns_and_cache_only_a_single_address(monkeypatch):
    known = {"service": ["10.0.0.1"], "headless": ["10.0.0.2", "10.0.0.3"]}
    monkeypatch.setattr(
        socket, "getaddrinfo", lambda host, *_: [(0, 0, 0, "", (address, 0)) for address in known[host]]
    )

    async def story():
        names = DnsCache()
        first = [names.address(name) for name in known]
        await asyncio.gather(*names._lookups)
        return first, [names.address(name) for name in known]

    assert asyncio.run(story()) == (["service", "headless"], ["10.0.0.1", "headless"])


def test_old_journals_make_room_oldest_first(tmp_path, monkeypatch):
    monkeypatch.setattr(runs, "_KEPT_BYTES", 40)
    for age in range(3):
        (file := tmp_path / f"run-{age}.ndjson").write_text('{"event":"end"}\n')
        os.utime(file, (time.time() - age, time.time() - age))
    runs.AgentRuns(tmp_path)._delete_old_journals()
    assert sorted(file.stem for file in tmp_path.iterdir()) == ["run-0", "run-1"]


def after_a_slow_ramp(latency, *, dense):
    """The requests a second that follow a ramp which has found a capacity of two a second."""
    pace, now = RateController(50), 0.0
    pace.start_after(SimpleNamespace(factor=0.8 / 50, concurrency=1), now)
    pace.set_max_rate(300, now, dense=False)
    for _ in range(100):
        now += 1
        pace.record_response(PAGE, now, now + latency)
    pace.set_max_rate(300, now, dense=dense)
    return 0.8 * (1 + pace.extra_factor)


@pytest.mark.parametrize(
    ("latency", "dense", "rate"), [(0.5, False, 1.4), (0.5, True, 0.8), (0.05, False, 14), (0.05, True, 8)]
)
def test_a_slow_moment_during_the_ramp_does_not_fix_the_rate(latency, dense, rate):
    assert after_a_slow_ramp(latency, dense=dense) == pytest.approx(rate)


def test_a_low_fixed_rate_gets_the_time_for_its_sample():
    body = ProbePlan([], MAX_PROBE_RUN_S, yields=True, fixed_rate=True).body("run")
    assert (body["yields"], body["slow_start"]) == (False, False)
    assert body["longest_s"] > MAX_PROBE_RUN_S
    journal = Journal()
    journal.feed(b'{"event": "begin", "at": 0, "rates": {"page": 0.5}, "fixed_rate": true}')
    assert journal.is_slow
