"""A Then step reads what it checks, unless a When step has chosen the moment."""

from types import SimpleNamespace

from holdfast.checks.inspections import inspect
from holdfast.scenario.world import Things


def test_each_then_step_reads_afresh_and_leaves_its_result():
    world = SimpleNamespace(things=Things())
    assert inspect(world, str, lambda _: "before the fault") == "before the fault"
    assert inspect(world, str, lambda _: "after the fault") == "after the fault"
    assert world.things.latest(str) == "after the fault"


def test_the_result_of_a_when_step_is_used():
    world = SimpleNamespace(things=Things())
    inspect(world, str, lambda _: "first")
    world.things.put("looked up")
    assert inspect(world, str, lambda _: "later") == "looked up"
