"""A store has only the abilities that it implements."""

from __future__ import annotations

from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Unknown
from holdfast.findings import rules
from holdfast.findings.finding import Stops
from holdfast.scenario.platform import store_abilities
from holdfast.scenario.platform.store_abilities import ReportsPartitionRisks, SwitchesOver
from holdfast.scenario.traffic import Traffic
from holdfast.stores.common.base_store import start_consumer, start_member_writer
from holdfast.stores.common.store import Store, switchover_fault
from support.tests.explained import raises_explained

ABILITIES = [member for member in vars(store_abilities).values() if getattr(member, "_is_runtime_protocol", False)]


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
    assert switchover_fault(store, "db-0", "db-1", awaited=True) == ("db-0", "db-1", True)
    assert isinstance(store, Listed)
    assert not isinstance(make(Minimal), Listed)


def test_listing_an_ability_does_not_provide_it():
    class Listed(Minimal, SwitchesOver):
        pass

    with pytest.raises(TypeError, match="switchover"):
        make(Listed)
    with raises_explained(Unknown, headline="switchover"):
        switchover_fault(make(Minimal), "db-0", "", awaited=False)


def test_an_ability_is_used_although_the_store_does_not_list_it():
    class Unlisted(Minimal):
        def split_risks(self):
            return ["no quorum"]

    store = make(Unlisted)
    assert abilities_of(store) == [ReportsPartitionRisks]
    (finding,) = store.findings(None, Stops.PARTITION)
    assert (finding.code, finding.text) == (rules.SPLIT_BRAIN.code, "no quorum")
    assert make(Minimal).findings(None, Stops.PARTITION) == []


def test_further_clients_join_the_running_traffic():
    store = make(Minimal)
    traffic = Traffic(MagicMock(), "ledger", "direct")
    writer = start_member_writer(store, traffic, pod=MagicMock(), probe=MagicMock())
    consumer = start_consumer(store, traffic, MagicMock())
    assert writer in traffic.writers
    assert list(traffic.specification.consumers) == [consumer]
    assert len(traffic.running_probes.extra_runs) == 2
