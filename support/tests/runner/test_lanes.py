"""Faults overlap only between profiles that share nothing, and only where the cluster has room."""

from types import SimpleNamespace

import pytest

from holdfast.faults import intents
from holdfast.profiles import load_profile
from holdfast.runner.lanes import parallel_capacity, plan_lanes
from holdfast.runner.order import _make_unit

NAMES = ("patroni", "patroni", "sentinel", "notes")


def lanes(width=2, tags=("disruptive",), **changed):
    profiles = {name: load_profile(name).model_copy(update=changed.get(name, {})) for name in NAMES}
    return plan_lanes({_make_unit(0, number, tags): name for number, name in enumerate(NAMES)}, profiles, lambda: width)


def test_each_profile_runs_one_scenario_at_a_time_within_the_capacity():
    found = lanes()
    first = found.pop_next([])
    second = found.pop_next([first])
    assert (first.scenario, second.scenario, found.pop_next([first, second])) == (0, 2, None)
    third = found.pop_next([first])
    assert (third.scenario, found.pop_next([first]), found.pop_next([third]).scenario, len(found)) == (3, None, 1, 0)


def test_a_website_may_use_the_stores_unless_its_profile_says_that_it_does_not():
    assert lanes().profiles == ["patroni", "sentinel", "notes"]
    assert lanes(notes={"shares_nothing": None}).profiles == ["patroni", "sentinel"]
    assert lanes(sentinel={"shares_nothing": False}).profiles == ["patroni", "notes"]


def test_profiles_of_one_namespace_share_it():
    assert not lanes(sentinel={"cluster": load_profile("patroni").cluster})


@pytest.mark.parametrize(
    "how", [{"width": 1}, {"tags": ["destructive"]}, {"tags": ["disruptive", "needs.load_generator"]}]
)
def test_scenarios_run_alone_without_capacity_or_with_cluster_wide_faults(how):
    assert not lanes(**how)


@pytest.mark.parametrize(("machines", "room"), [("aaa", 1), ("abc", 5)])
def test_the_cores_of_a_shared_host_are_counted_once(machines, room):
    ready = [{"type": "Ready", "status": "True"}]
    states = [
        {"allocatable": {"cpu": "3900m"}, "nodeInfo": {"bootID": boot_id}, "conditions": ready} for boot_id in machines
    ]
    cluster = SimpleNamespace(
        list=lambda _: [{"metadata": {"name": "n"}, "spec": {}, "status": status} for status in states]
    )
    assert (
        parallel_capacity(SimpleNamespace(platform=SimpleNamespace(name="existing"), connect=lambda: cluster)) == room
    )


@pytest.mark.parametrize(
    ("run", "namespace", "elsewhere"),
    [("r", "caches", True), ("r", "shop", False), ("r", "", False), ("x", "caches", False)],
)
def test_only_a_fault_of_the_same_run_in_another_namespace_may_overlap(run, namespace, elsewhere):
    intent = SimpleNamespace(run=run, name=intents.intent_name(run, 1, namespace))
    assert intents.is_in_other_namespace(intent, "r", "shop") is elsewhere
