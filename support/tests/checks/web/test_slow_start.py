"""A slow website gets a longer run, and a refusal names what failed: the real observer and a real server."""

import threading

from holdfast.base.limits import Limits
from holdfast.checks.workloads import replacement, rollout
from holdfast.faults.crashes import PodsKilled, ephemeral, sigkill
from holdfast.journeys import readiness
from holdfast.journeys.customer import Customer
from holdfast.observer.agent import pace, ramp
from holdfast.observer.plan import HttpProbe, ProbePlan
from holdfast.scenario.injection.injector import injector, warm_up
from holdfast.scenario.platform.workloads import WorkloadReader
from holdfast.scenario.traffic import Traffic, traffic_guard
from holdfast.scenario.traffic.traffic_guard import TrafficFails, guard_of
from support.tests.checks.web.test_any_website import PROFILE, world_of
from support.tests.checks.web.test_failing_traffic import WITHIN_S, fail_once, refused, until
from support.tests.checks.web.test_failing_traffic import site as site
from support.tests.controls.control import fake
from support.tests.controls.customers import specified
from support.tests.explained import raises_explained


def test_a_website_with_one_slow_worker_gets_the_time_for_a_full_sample(site, monkeypatch):
    monkeypatch.setattr(ramp, "PEAK_SHARE", pace.PEAK_SHARE)
    monkeypatch.setattr(ramp, "_CONFIRM_S", 0.0)
    monkeypatch.setattr(ramp, "_LARGEST_BATCH", 2)
    monkeypatch.setattr("holdfast.scenario.traffic.watch.STABLE_RECOVERY_S", 0.1)
    site.worker = threading.Lock()
    world = site.world()
    traffic = specified(world.installation.customers("looking at pages"), min_successes=6)
    traffic_guard.start_traffic(world, traffic)
    guard_of(world).warm_up()
    assert traffic.run.journal.planned_rates["looks"] <= 4
    assert not site.has_shed

    fault = traffic.run.mark("fault")
    until(lambda: traffic.run.confirmed(since=fault))
    traffic.settle(fault, within=0.01)
    assert traffic.run.confirmed(since=fault) >= traffic.specification.min_successes


def test_the_profile_may_allow_less_than_one_request_a_second(site):
    world = world_of(site.folder, site.home, f"{PROFILE}\nmost_per_second: 0.5")
    assert world.installation.pace(50) == 0.5


def test_a_failure_of_the_writer_beside_a_website_is_blamed_on_the_store(site):
    world = site.visited()
    plan = ProbePlan([HttpProbe("beside", 20, [f"http://127.0.0.1:{site.port}/"])], WITHIN_S)
    writer = Traffic(world.installation.observer.start(plan), "", "beside")
    guard_of(world).add_companion(writer, 'the store "db"')
    replacement.start_counting_requests(world)
    fail_once(site, world, "beside")
    assert refused(site, world, rollout.release).problem.startswith('holdfast\'s own writes to the store "db" failed')
    writer.stop_all()


def test_a_refused_crash_names_the_ephemeral_container_that_stays(site, monkeypatch):
    world = site.visited()
    warm_up(world)

    def attach(_cluster, place, *_):
        fail_once(site, world)
        return ephemeral.CrashAgent(place, "holdfast-crash-1", "")

    monkeypatch.setattr(sigkill, "why_cannot_signal", lambda *_: "it has no shell")
    monkeypatch.setattr(ephemeral, "attach", attach)
    pod = world.installation.parts.ready_pods("server")[0]
    with raises_explained(TrafficFails, headline="no fault was injected", note=f"holdfast-crash-1 to {pod.name}"):
        injector(world).inject(PodsKilled("home", [pod.name]), [], [pod])


def test_records_are_removed_only_when_the_website_is_ready_again(site, monkeypatch):
    world, polls, polls_at_removal = site.world(), [], []
    world.suite.limits = Limits(rejoin=WITHIN_S)
    monkeypatch.setattr(readiness, "_ROUTING_DELAY_S", 0.0)
    monkeypatch.setattr(WorkloadReader, "ready_pods", lambda *_: polls.append("poll") or polls[2:])
    world.installation.clean_up("remove the records", lambda: polls_at_removal.extend(polls))
    Customer(world.installation, {}).share_session_with(fake(run=fake(journal=fake(attempts=list))))
    world.clean_ups.run()
    assert len(polls_at_removal) >= 3
