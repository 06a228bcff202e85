"""A store has only the abilities that it implements, and plugins of earlier releases keep their defaults."""

from __future__ import annotations

from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Skipped, Unknown
from holdfast.failover import base_store, led_store
from holdfast.failover.store import Store
from holdfast.findings import rules
from holdfast.findings.finding import Stops
from holdfast.scenario.platform import store_abilities
from holdfast.scenario.platform.store_abilities import ReportsPartitionRisks, SwitchesOver
from holdfast.scenario.platform.store_compat import Ability
from holdfast.scenario.traffic import Traffic
from holdfast.verdicts.recovery_budget import NOT_DERIVED
from support.tests.explained import raises_explained

ABILITIES = [member for member in vars(store_abilities).values() if Ability in getattr(member, "__bases__", ())]


class Minimal(Store):
    leadership = risks = write = None
    manifest_findings = ()


def make(store_class):
    system = MagicMock()
    system.profile.kind_of.return_value = ""
    return store_class(system, "orders")


def abilities_of(store):
    return [ability for ability in ABILITIES if isinstance(store, ability)]


@pytest.mark.parametrize("ability", ABILITIES)
def test_a_store_has_exactly_the_ability_whose_methods_it_defines(ability):
    able = type("Able", (Minimal,), dict.fromkeys(ability.__abstractmethods__, lambda self: None))
    assert abilities_of(make(able)) == [ability]
    assert issubclass(able, ability)
    assert not issubclass(Minimal, ability)


def test_a_store_may_list_its_abilities():
    class Listed(Minimal, SwitchesOver):
        def switchover(self, leader, candidate, *, awaited):
            return (leader, candidate, awaited)

    store = make(Listed)
    assert abilities_of(store) == [SwitchesOver]
    assert led_store.switchover_fault(store, "db-0", "db-1", awaited=True) == ("db-0", "db-1", True)
    assert isinstance(store, Listed)
    assert not isinstance(make(Minimal), Listed)


def test_listing_an_ability_does_not_provide_it():
    class Listed(Minimal, SwitchesOver):
        pass

    with raises_explained(Unknown, headline="switchover"):
        led_store.switchover_fault(make(Listed), "db-0", "", awaited=False)


def test_an_override_written_for_an_earlier_release_is_called_and_may_call_super():
    class Released(Minimal):
        def split_risks(self):
            return [*super().split_risks(), "no quorum"]

    store = make(Released)
    assert abilities_of(store) == [ReportsPartitionRisks]
    (finding,) = store.findings(None, Stops.PARTITION)
    assert (finding.code, finding.text) == (rules.SPLIT_BRAIN.code, "no quorum")
    assert make(Minimal).findings(None, Stops.PARTITION) == []


@pytest.mark.parametrize(
    ("method", "arguments", "result"),
    [
        ("await_worst_moment", [], None),
        ("demand_evictable", [[]], None),
        ("demand_restartable", [], None),
        ("demand_switchable", [], None),
        ("failover_blocked", [], ""),
        ("failover_report", [30], ((), ())),
        ("missed_ways", [], []),
        ("other_risks", [], ()),
        ("read_places", [None], ()),
        ("remove_own_data", [], ""),
        ("synchronous", [], []),
        ("takeover", [], NOT_DERIVED),
        ("why_down", [], ()),
        ("why_lost", [[]], ()),
    ],
)
def test_a_default_method_of_an_earlier_release_can_still_be_called(method, arguments, result):
    store = make(Minimal)
    assert getattr(store, method)(*arguments) == result
    assert getattr(Store, method)(store, *arguments) == result


def test_default_methods_of_earlier_releases_still_raise():
    store = make(Minimal)
    with pytest.raises(Skipped):
        store.write_beside(None, None)
    with pytest.raises(Skipped):
        store.read_beside(None)
    with pytest.raises(Unknown):
        store.switchover(leader=None, candidate="", awaited=True)
    with pytest.raises(NotImplementedError):
        store.stored(MagicMock(), MagicMock())


def test_an_override_of_a_former_method_replaces_the_function():
    class Released(Minimal):
        def data_folders(self, pod):
            return ["/data"]

        def data_folder(self, pod):
            return super().data_folder(pod) + "/main"

    assert base_store.main_data_folder(make(Released), MagicMock()) == "/data/main"
    assert base_store.main_data_folder(make(Minimal), MagicMock()) == ""


def test_the_former_methods_still_start_probes():
    store = make(Minimal)
    traffic = Traffic(MagicMock(), "ledger", "direct")
    writer = store.start_beside(traffic, pod=MagicMock(), probe=MagicMock())
    consumer = store.start_reader(traffic, MagicMock())
    assert writer in traffic.writers
    assert list(traffic.specification.consumers) == [consumer]
    assert len(traffic.running_probes.extra_runs) == 2
