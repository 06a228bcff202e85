"""Nodes are drained one at a time, the series stops at the first trouble, and every drain is judged."""

from contextlib import nullcontext
from dataclasses import replace

import pytest

from holdfast.base.errors import Broken, Skipped, Unknown
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks import maintenance, rolling_drain, served
from holdfast.checks.workloads.fault_window import FaultWindow
from holdfast.faults import drain
from holdfast.observer.placement import CONTROL_PLANE
from holdfast.scenario.injection.injector import Injector, injector
from holdfast.scenario.judging.outages import longest_gaps
from support.tests.checks.test_disturbances import SITE, cloud, drainable, scenario  # noqa: F401
from support.tests.checks.web.test_any_website import SPACE, watch
from support.tests.controls.customers import attempts, journal
from support.tests.controls.table_disturbances import drained, upgrade
from support.tests.fakes.jobs_fake import BUDGET

# ruff: noqa: F811
PRIMARY = {"moved_stores": ["orders"]}


def cordoned(cloud):
    return [node["metadata"]["name"] for node in cloud.list("nodes") if node["spec"].get("unschedulable")]


@pytest.fixture
def world(scenario, cloud, monkeypatch):
    """A website on the nodes two and three. Evicted pods come back on the node one."""
    monkeypatch.setattr(drain, "_EVICTION_RETRY_S", 0.02)
    watch(world := drainable(scenario))
    traffic, pods = world.traffic, cloud.list("pods", SPACE)
    traffic.run.to_suite_time = lambda _: SYSTEM_CLOCK.now()
    traffic.run.mark = lambda name: traffic.run.marks.setdefault(name, 30.0)
    traffic.run.journal = journal(attempts("looks"))
    traffic.stop = lambda: traffic.run.journal
    traffic.run.attempts = traffic.attempts = lambda *probes: traffic.run.journal.attempts(*probes)
    traffic.cordons_while_waiting = []

    def settle(*_):
        traffic.cordons_while_waiting.append(cordoned(cloud))
        if traffic.run.journal.attempts()[-1].ok:
            traffic.fault_watch.settled_until = 120.0

    def recover(*_):
        for pod in pods:
            if ("pods", SPACE, pod["metadata"]["name"]) not in cloud.objects:
                cloud.put("pods", pod | {"spec": pod["spec"] | {"nodeName": "one"}}, SPACE)

    traffic.settle = settle
    monkeypatch.setattr(Injector, "require_full_recovery", recover)
    yield world
    injector(world).end_all()
    assert cordoned(cloud) == []


def test_each_node_stays_cordoned_until_requests_succeed_and_pods_are_not_followed(world):
    incident = rolling_drain.drain_in_turn(world)
    assert [result.node for result in incident.results] == ["three", "two"]
    assert world.traffic.cordons_while_waiting == [["three"], [], ["two"], []]


def test_nodes_of_the_control_plane_are_never_drained(world, cloud):
    for name in ("two", "three"):
        cloud.objects["nodes", None, name]["metadata"]["labels"][CONTROL_PLANE] = ""
    with pytest.raises(Skipped, match="no worker node"):
        rolling_drain.drain_in_turn(world)
    assert cloud.evicted() == []


def test_it_needs_the_opt_in_for_a_cordon(scenario):
    with pytest.raises(Skipped, match="cordon"):
        rolling_drain.drain_in_turn(scenario(SITE))


@pytest.mark.parametrize("trouble", ["PodDisruptionBudget blocks", "Customers were not served", "not recovered"])
def test_it_stops_at_the_first_node_that_does_not_recover(world, cloud, monkeypatch, trouble):
    def stay_unhealthy(*_):
        raise Broken("The system has not recovered.")

    if trouble == "PodDisruptionBudget blocks":
        monkeypatch.setattr(maintenance, "_REFUSED_EVICTION_WAIT_S", 0.0)
        monkeypatch.setattr(rolling_drain, "_EMPTY_WITHIN_S", 0.0)
        cloud.eviction_errors = {"notes-1": BUDGET}
    elif trouble == "Customers were not served":
        world.traffic.run.journal = journal(attempts("looks", 90.0))
    else:
        monkeypatch.setattr(Injector, "require_full_recovery", stay_unhealthy)
    with pytest.raises(Broken, match=trouble) as raised:
        rolling_drain.drain_in_turn(world)
    assert "It did not drain two." in str(raised.value)
    assert set(cloud.evicted()) == {"front-1", "notes-1"}


def test_an_outage_without_an_end_is_reported_without_an_invented_limit(world):
    world.traffic.run.journal = journal(attempts("looks", 90.0))
    with pytest.raises(Broken, match="no recovery observed") as raised:
        rolling_drain.drain_in_turn(world)
    assert "limit" not in str(raised.value)
    assert world.traffic.step_results.conclusions == []


@pytest.mark.parametrize(
    ("first", "error"),
    [
        (lambda: drained("two"), None),
        (lambda: drained("two", 0.1), Broken),
        (lambda: drained("two", 20.0, **PRIMARY), None),
        (lambda: drained("two", 40.0, **PRIMARY), Broken),
        (lambda: drained("two", 5.0, emptied_website=True, **PRIMARY), Broken),
        (lambda: replace(drained("two"), window=FaultWindow(300, 30.0, 5.0, 30)), Unknown),
    ],
    ids=["no failure", "one failure", "failover", "slow failover", "only pod beside a primary", "unobserved"],
)
def test_a_good_last_drain_does_not_hide_the_first(scenario, first, error):
    world = scenario()
    world.incident = upgrade(first(), drained("three"))
    world.incident.world = world
    with pytest.raises(error) if error else nullcontext():
        rolling_drain.assert_served_throughout(world, 30.0)
    assert world.incident.judge(1.0).verdict.kept is (len(first().failures) <= 1)


@pytest.fixture
def bad_first_drain(world, cloud):
    """The website is down for 10 seconds in the first drain, and not at all in the second."""
    run, waits = world.traffic.run, world.traffic.cordons_while_waiting
    run.journal = journal(attempts("looks", 10.0, since=31.0))
    run.mark = lambda name: run.marks.setdefault(name, 30.0 if len(waits) < 2 else 80.0)
    settle = world.traffic.settle

    def settle_before_next_drain(*arguments):
        settle(*arguments)
        if len(waits) <= 2:
            world.traffic.fault_watch.settled_until = 75.0

    world.traffic.settle = settle_before_next_drain
    return world


def test_an_outage_in_an_earlier_drain_stays_visible_to_other_steps_and_the_report(bad_first_drain):
    incident = rolling_drain.drain_in_turn(bad_first_drain)
    assert not incident.results[1].endpoints[0].measurement.evidence.failed_before
    gap = longest_gaps(incident.traffic, 30.0)["looks"]
    assert (gap.lower, gap.upper) == pytest.approx((10.0, 10.0), abs=0.5)


def test_failures_of_an_earlier_drain_count_after_a_step_has_stopped_the_traffic(bad_first_drain):
    incident = rolling_drain.drain_in_turn(bad_first_drain)
    incident.traffic.running_probes.final_journal = incident.traffic.run.journal
    assert served.collect_statistics(bad_first_drain).failed == len(incident.results[0].failures) > 0


def test_a_later_node_that_may_not_be_drained_does_not_turn_failures_into_a_skip(bad_first_drain, monkeypatch):
    drain_node = maintenance.drain_node

    def drain_only_the_first(incident, node):
        if node == "two":
            raise Skipped("a store would lose its quorum")
        return drain_node(incident, node)

    monkeypatch.setattr(maintenance, "drain_node", drain_only_the_first)
    with pytest.raises(Unknown, match=r"requests failed .* quorum"):
        rolling_drain.drain_in_turn(bad_first_drain)
