"""No fault while the traffic fails, and no traffic that takes a website down: the real observer, a real server."""

import threading
import time
from contextlib import ExitStack, closing
from dataclasses import replace
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler

import pytest

from holdfast.base.errors import Broken
from holdfast.base.limits import Limits
from holdfast.base.stops import StopMarker
from holdfast.checks.web import soak_test
from holdfast.checks.workloads import replacement, rollout
from holdfast.facts.folders import RUN_DIR_VARIABLE, results_dir
from holdfast.faults.pods import PodDeleted
from holdfast.faults.releases import RolloutFault
from holdfast.observer.agent import ramp, runs
from holdfast.observer.in_cluster import ClusterObserver
from holdfast.observer.plan import HttpProbe, ProbePlan
from holdfast.runner import lifecycle
from holdfast.scenario import traffic
from holdfast.scenario.injection.injector import injector, warm_up
from holdfast.scenario.judging.outages import unreported_outages
from holdfast.scenario.platform.workloads import PodLoss
from holdfast.scenario.traffic import traffic_guard
from holdfast.scenario.traffic.traffic_guard import TrafficFails
from support.tests.checks.web.test_any_website import PROFILE, world_of
from support.tests.checks.web.test_release_watched import Watched
from support.tests.controls.control import fake
from support.tests.controls.customers import specified
from support.tests.fakes.certificates import running_http_server

WITHIN_S = 120.0  # never waited for, unless a test fails
NEEDED = 20
FAULTS = {
    "a release": rollout.release,
    "a lost pod": lambda world: replacement.take_down_pod(world, "server", PodLoss.SHUTDOWN),
}


class Site:
    """`status` gives the answer to each request of the probes, by probe and number; all others get 200."""

    def __init__(self, folder, port_of):
        self.status = lambda probe, seq: 200
        self.worker = None  # a lock, while the site serves ten requests a second, and sheds what waits for too long
        self.asked, self.has_shed = [], False
        self.folder, self.home, self.worlds = folder, Watched(folder), []
        site = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(site.answer(self.headers.get("x-request-id", "")))
                self.send_header("Content-Length", "5")
                self.end_headers()
                self.wfile.write(b"Notes")

            def log_message(self, *_):
                pass

        self.port = port_of(Handler)

    def answer(self, asked):
        probe, _, seq = asked.rpartition("-")
        ours = probe in ("looks", "beside")
        self.asked += [asked] * ours
        if worker := self.worker:
            if not worker.acquire(timeout=0.5):
                self.has_shed = True
                return 503
            time.sleep(0.1)
            worker.release()
        return self.status(probe, int(seq)) if ours else 200

    def world(self):
        text = PROFILE.replace("notes:8000", f"127.0.0.1:{self.port}").replace("[front, server]", "[server]")
        world = world_of(self.folder, self.home, text)
        world.suite.limits = Limits(at_rest=5.0, warm_up=WITHIN_S)
        world.installation._observer = lambda: ClusterObserver(self.home.as_cluster())
        self.worlds.append(world)
        return world

    def visited(self):
        world = self.world()
        traffic_guard.start_traffic(
            world, specified(world.installation.customers("looking at pages"), min_successes=NEEDED)
        )
        return world

    def get(self):
        """One request that is none of holdfast's."""
        with closing(HTTPConnection("127.0.0.1", self.port, timeout=WITHIN_S)) as line:
            line.request("GET", "/")
            return line.getresponse().status

    def broken(self):
        """What was done to its pods and their template."""
        template = self.home.get("deployments", "notes", "home")["spec"]["template"]
        return [
            *(mutation for mutation in self.home.mutations if mutation.startswith("delete pods")),
            *template["metadata"],
        ]


@pytest.fixture
def site(tmp_path, monkeypatch):
    monkeypatch.setenv(RUN_DIR_VARIABLE, str(tmp_path / "run"))
    monkeypatch.setattr("holdfast.scenario.traffic.watch._MAX_FAILING_SECONDS", 2)
    monkeypatch.setattr(runs, "_AFTER_BAD_S", 0.1)
    monkeypatch.setattr(runs, "_AFTER_GOOD_S", 0.0)
    monkeypatch.setattr(runs, "_TRIED_S", 0.5)
    monkeypatch.setattr(ramp, "PEAK_SHARE", float("inf"))  # the ramp allows the planned rate, on a host of any speed
    with ExitStack() as stack:
        website = Site(tmp_path, lambda handler: stack.enter_context(running_http_server(handler, None)))
        yield website
        for going in filter(None, (world.find_traffic() for world in website.worlds)):
            going.stop_all()
    website.home.loop.call_soon_threadsafe(website.home.loop.stop)


def until(condition):
    end = time.monotonic() + WITHIN_S
    while not condition():
        assert time.monotonic() < end
        time.sleep(0.02)


def fail_once(site, world, name="looks"):
    """Returns when the observer has noted it."""
    once = iter([500])
    site.status = lambda probe, _: next(once, 200) if probe == name else 200
    until(lambda: any(attempt.status == 500 for run in world.traffic.runs for attempt in run.attempts(name)))


def refused(site, world, begin):
    """Check that `begin` is rejected before it breaks anything, and return the error."""
    with pytest.raises(TrafficFails) as caught:
        begin(world)
    assert site.broken() == []
    assert not injector(world).has_injected
    assert site.home.list("configmaps", "holdfast", "holdfast.dev/intent=true") == []
    world.traffic.stop_all()
    assert unreported_outages(world.traffic) == []
    return caught.value


@pytest.mark.parametrize("fault", FAULTS)
def test_no_fault_while_some_requests_keep_failing(site, fault):
    site.status = lambda _, seq: 500 if seq % 8 == 7 else 200
    world = site.visited()
    error = refused(site, world, FAULTS[fault])
    assert not error.caused_by_own_load
    assert '"notes"' in error.problem
    assert "status 500: Notes" in error.problem
    assert "status 500: Notes" in error.explanation.observations[0]
    assert len(site.asked) < 50 * WITHIN_S / 4, "it has not waited for the warm-up's limit"


def test_no_fault_after_a_failure_during_the_safety_checks(site, monkeypatch):
    world, precheck = site.visited(), RolloutFault.precheck
    monkeypatch.setattr(RolloutFault, "precheck", lambda *told: fail_once(site, world) or precheck(*told))
    assert not refused(site, world, rollout.release).caused_by_own_load


def test_no_fault_after_a_failure_of_a_probe_beside_the_leading_one(site):
    world = site.visited()
    probe = HttpProbe("beside", 20, [f"http://127.0.0.1:{site.port}/"])
    world.traffic.running_probes.extra_runs.append(world.installation.observer.start(ProbePlan([probe], WITHIN_S)))
    replacement.start_counting_requests(world)
    fail_once(site, world, "beside")
    assert not refused(site, world, rollout.release).caused_by_own_load


def test_a_probe_whose_failure_is_a_finding_neither_ends_its_run_nor_refuses_the_fault(site, monkeypatch):
    monkeypatch.setattr(runs, "TICK_S", 0.1)
    site.status = lambda probe, _: 500 if probe == "beside" else 200
    world, probe = site.world(), HttpProbe("beside", 50, [f"http://127.0.0.1:{site.port}/"])
    plan = ProbePlan([replace(probe, name="looks"), probe], WITHIN_S, unguarded=["beside"])
    traffic_guard.start_traffic(
        world, specified(traffic.Traffic(world.installation.observer.start(plan), "", "looks"), min_successes=60)
    )
    rollout.release(world)
    assert site.broken()


def test_a_fault_without_a_warm_up_or_marks_is_refused_too(site):
    site.status = lambda _, seq: 500 if seq % 4 == 0 else 200

    def inject(world):
        (pod, _) = world.installation.parts.ready_pods("server")
        injector(world).inject(PodDeleted("home", pod.name, by_force=True), [], [pod])

    assert "no fault was injected" in refused(site, site.visited(), inject).problem


@pytest.mark.parametrize("fault", FAULTS)
def test_an_early_failure_followed_by_successes_allows_the_fault(site, fault):
    world = site.visited()
    fail_once(site, world)
    FAULTS[fault](world)
    assert site.broken()


def test_failures_during_a_fault_stop_neither_traffic_nor_the_next_fault(site, monkeypatch):
    monkeypatch.setattr(runs, "TICK_S", 0.05)
    world = site.visited()
    FAULTS["a lost pod"](world)
    site.status = lambda *_: 503
    until(lambda: sum(attempt.status == 503 and not attempt.extra for attempt in world.traffic.run.attempts()) > 50)
    rollout.release(world)
    assert len(site.broken()) > 1
    assert world.traffic.stop().end_reason == "over"


def test_traffic_that_overloads_a_website_ends_without_the_run_and_is_not_repeated(site, monkeypatch):
    monkeypatch.setattr(runs, "_TRIED_S", WITHIN_S)
    site.worker = threading.Lock()
    assert [site.get() for _ in range(3)] == [200] * 3
    world = site.visited()
    until(lambda: site.has_shed)
    until(lambda: not site.home.runs.running)  # and nobody has called the observer
    assert [site.get() for _ in range(3)] == [200] * 3
    assert len(site.asked) < 50 * WITHIN_S / 8

    step = fake(exception=Broken("The pod notes-0 is not ready already."), error_message="")
    with pytest.raises(TrafficFails) as caught:
        lifecycle.validate_traffic(world, step)
    assert step.exception is None
    overload = caught.value
    assert overload.caused_by_own_load
    assert "overloaded" in overload.problem
    assert '"notes"' in overload.problem
    assert "most_per_second" in overload.remedy
    assert refused(site, world, rollout.release).problem == overload.problem

    site.worker = None
    with pytest.raises(TrafficFails) as later:
        site.visited()
    assert later.value.remedy.splitlines()[0] == overload.remedy.splitlines()[0]
    assert overload.explanation.observations[1] in later.value.explanation.observations[0]
    assert not site.home.runs.running
    StopMarker(results_dir()).remove()  # as the next run does
    warm_up(site.visited())


def test_a_website_that_fails_from_the_start_is_not_called_overloaded(site):
    site.status = lambda *_: 500
    world = site.visited()
    assert not refused(site, world, rollout.release).caused_by_own_load
    site.status = lambda *_: 200
    warm_up(site.visited())


def test_a_soak_test_ends_when_the_website_goes_down_under_it(site, monkeypatch):
    monkeypatch.setattr(soak_test, "_POLL_INTERVAL_S", 0.1)
    world = site.world()
    site.status = lambda *_: 503 if world.things.find(replacement.SampleStart) else 200
    with pytest.raises(TrafficFails) as caught:
        soak_test.run_soak_test(world, "looking at pages", 600)
    assert caught.value.caused_by_own_load
    assert "overloaded" not in caught.value.problem
    assert "most_per_second" in caught.value.remedy


def test_a_soak_test_fails_if_the_website_goes_down_after_warm_up(site, monkeypatch):
    def read(_):
        site.status = lambda *_: 503
        return {}

    monkeypatch.setattr(soak_test, "_POLL_INTERVAL_S", 0.1)
    monkeypatch.setattr(soak_test, "_WARM_UP_SHARE", 0.0)
    monkeypatch.setattr(soak_test, "_scrape_all_pods", read)
    world = site.world()
    with pytest.raises(Broken, match="stopped serving after") as caught:
        soak_test.run_soak_test(world, "looking at pages", 600)
    lifecycle.validate_traffic(world, step := fake(exception=caught.value))
    assert step.exception is caught.value
    until(lambda: not site.home.runs.running)
