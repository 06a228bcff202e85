"""Steps and plugins that were written for the flat `Traffic` of earlier releases reach its parts."""

from __future__ import annotations

import copy
from dataclasses import FrozenInstanceError, dataclass, field, replace
from unittest.mock import MagicMock, patch

import pytest

from holdfast.scenario.traffic import DIRECT, Traffic, Writers
from holdfast.scenario.traffic.compat import MOVED_FIELDS
from holdfast.scenario.traffic.spec import TrafficSpec
from holdfast.scenario.world import BlamedFindings, World
from holdfast.verdicts.attempts import Attempt, Journal


def healthy_run():
    attempts = [Attempt(DIRECT, seq, seq, seq, seq + 0.1, "ok") for seq in range(300)]
    journal = Journal().with_attempts(attempts)
    return MagicMock(journal=journal, attempts=journal.attempts, read=lambda: journal)


@pytest.mark.parametrize("old_name", MOVED_FIELDS)
def test_a_released_field_can_be_passed_read_and_set(old_name):
    part, new_name = MOVED_FIELDS[old_name]
    traffic = Traffic(None, "", DIRECT, **{old_name: "passed"})
    assert getattr(traffic, old_name) == getattr(getattr(traffic, part), new_name) == "passed"
    setattr(traffic, old_name, "set")
    assert getattr(traffic, old_name) == getattr(getattr(traffic, part), new_name) == "set"


def test_positional_arguments_keep_their_order():
    traffic = Traffic("run", "ledger", DIRECT, "journal", ["other"], ["pod"], 5.0, 7)
    assert (traffic.running_probes.final_journal, traffic.running_probes.own_runs) == ("journal", ["run", "other"])
    assert (
        traffic.running_probes.addressed_pods,
        traffic.fault_watch.settled_until,
        traffic.specification.min_successes,
    ) == (["pod"], 5.0, 7)


@pytest.mark.parametrize("slots", [True, False])
def test_a_derived_dataclass_sets_its_own_defaults(slots):
    @dataclass(slots=slots)
    class Buyers(Writers):
        written: str = "sales"
        shop: str = ""

        def __post_init__(self):
            self.target = self.shop

    buyers = Buyers(None, "", DIRECT, shop="corner", most=5.0)
    spec = buyers.specification
    assert (spec.writes_noun, spec.target, spec.max_rate, spec.clients_noun) == ("sales", "corner", 5.0, "programs")
    buyers.specification = replace(spec, writes_noun="orders")
    assert buyers.written == "orders"


def test_a_change_in_place_reaches_only_its_own_traffic():
    changed, untouched = Traffic(None, "", DIRECT), Traffic(None, "", DIRECT)
    changed.others.append("run")
    changed.titles["pages"] = "reads pages"
    assert (changed.running_probes.extra_runs, changed.specification.titles) == (["run"], {"pages": "reads pages"})
    assert (untouched.running_probes.extra_runs, untouched.specification.titles) == ([], {})


@pytest.mark.parametrize("duplicate", [replace, copy.copy])
def test_a_duplicate_has_the_same_values_and_its_own_parts(duplicate):
    original = Writers("run", "", DIRECT, needed=7, settled_until=5.0)
    second = duplicate(original)
    assert second == original
    second.run, second.settled_until = "joined", 6.0
    assert second.fault_watch.traffic is second
    assert (second.running_probes.main_run, original.running_probes.main_run, original.settled_until) == (
        "joined",
        "run",
        5.0,
    )


def test_a_shared_specification_never_changes():
    spec = TrafficSpec(max_rate=9.0)
    traffic = Traffic(None, "", DIRECT, specification=spec, who="guests")
    assert (traffic.most, traffic.who, spec.clients_noun) == (9.0, "guests", "customers")
    with pytest.raises(FrozenInstanceError):
        spec.max_rate = 1.0


@pytest.mark.parametrize("in_mixin", [False, True])
@pytest.mark.parametrize("method", ["hurry", "thicken", "thin_out", "failures", "noticed", "named", "stop"])
def test_an_override_is_called_and_can_call_the_original(method, in_mixin):
    calls = []

    def override(self, *arguments):
        calls.append(method)
        return getattr(Traffic, method)(self, *arguments)

    if in_mixin:
        subclass = type("Plugin", (type("Mixin", (), {method: override}), Traffic), {})
    else:
        subclass = type("Plugin", (Traffic,), {method: override})
    traffic = subclass(healthy_run(), "", DIRECT, most=50.0, dense=True)
    traffic.warm_up(0.0)
    traffic.raise_rate_for_fault()
    traffic.attempts(DIRECT)
    traffic.journal_for_verdict()
    assert calls
    assert [call.args[0] for call in traffic.run.allow.call_args_list] == [50.0, 0.0, 50.0]


def test_blamed_findings_are_also_among_the_things():
    world = World(MagicMock(), "test")
    world.blamed_findings.append("first")
    assert world.things.get(BlamedFindings).findings == ["first"]
    world.things.put(BlamedFindings(["second"]))
    assert world.blamed_findings == ["second"]


@pytest.mark.parametrize("slots", [True, False])
def test_replace_takes_a_new_specification(slots):
    @dataclass(slots=slots)
    class Buyers(Traffic):
        written: str = "sales"

    original = Buyers("run", "", DIRECT, needed=7, settled_until=5.0)
    spec = TrafficSpec(max_rate=9.0)
    second = replace(original, specification=spec)
    assert (second.specification, second.settled_until, original.needed) == (spec, 5.0, 7)
    assert replace(original, specification=spec, who="guests").specification == replace(spec, clients_noun="guests")
    second.needed = 7
    assert second.specification.min_successes == 7
    assert copy.deepcopy(second) == copy.copy(second) == second


@pytest.mark.parametrize("slots", [True, False])
def test_a_default_that_is_no_argument_limits_the_rate(slots):
    @dataclass(slots=slots)
    class Gentle(Writers):
        most: float = field(default=5.0, init=False)

    assert Gentle(None, "", DIRECT).specification.max_rate == 5.0


def test_a_method_that_a_step_replaces_on_one_object_is_called():
    traffic = Writers(healthy_run(), "", DIRECT)
    with patch.object(traffic, "thicken") as thicken:
        traffic.raise_rate_for_fault()
    traffic.run.allow.assert_not_called()
    traffic.raise_rate_for_fault()
    thicken.assert_called_once()
    traffic.run.allow.assert_called_once()
