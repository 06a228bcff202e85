"""How the downtime of a store's failover is measured, and when the failover is refused."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from holdfast.base.errors import Broken, ExitCode, Refusal
from holdfast.facts.outages import PublishedOutage
from holdfast.scenario.guards.cordons import reject_if_all_cordoned
from holdfast.scenario.judging.outages import publish
from holdfast.scenario.world import Things
from holdfast.stores.common.failover import prepare_failover, require_writes_resume
from holdfast.stores.redis.failover import MasterFailover
from holdfast.stores.redis.writer import MAIN_PROBE, CacheWriters
from support.tests.checks import test_views as views
from support.tests.controls.customers import FAULT, NO_WORLD, attempts, ended, finished, happened
from support.tests.explained import raises_explained
from support.tests.fakes.faults_fakes import node_object
from support.tests.scenario.test_incident import seen_by
from support.tests.stores.test_one_database import NAMES, SPACE, world  # noqa: F401 (a fixture)


def lost_master(refused: float, uncopied: float) -> Any:
    """Writes fail for so many seconds, and no replica has them for so many more."""
    since = FAULT + refused
    found = attempts(MAIN_PROBE, refused)
    run = ended(
        [replace(write, outcome="uncopied") if since <= write.start < since + uncopied else write for write in found]
    )
    traffic = finished(CacheWriters(run, "l", MAIN_PROBE))
    incident = seen_by(happened(MasterFailover(NO_WORLD, traffic, views.POD, views.CACHE)))
    incident.world.incident, incident.world.find_incident = incident, lambda _: incident
    incident.world.things = Things()
    return incident


def test_cache_downtime_ends_when_a_write_is_accepted(monkeypatch: pytest.MonkeyPatch) -> None:
    shown: list[PublishedOutage] = []
    monkeypatch.setattr(PublishedOutage, "attach", lambda outage: shown.append(outage))
    incident = lost_master(2.2, 5)
    figures = dict(incident.judge(30).figures)
    publish(incident.traffic, fault_injected=True)
    assert [(outage.least, outage.most) for outage in shown] == [pytest.approx((2.2, 2.2), abs=0.2)]
    assert figures["downtime of clients"].startswith("2.")
    assert int(figures["written without a replica"]) > 0


def test_an_unreplicated_write_counts_as_available_but_a_rejected_one_does_not() -> None:
    require_writes_resume(lost_master(2, 40).world, "cache", 30)
    with raises_explained(Broken, headline="The cache did not accept.*data.*in time"):
        require_writes_resume(lost_master(42, 0).world, "cache", 30)


def test_cordoned_nodes_cause_a_refusal_before_the_warm_up(world: Any) -> None:  # noqa: F811
    cluster = world.installation.cluster
    cluster.put("nodes", node_object("one") | {"spec": {"unschedulable": True}})
    with pytest.raises(Refusal, match="kubectl uncordon one") as refusal:
        prepare_failover(world, "database")
    assert refusal.value.exit_code == ExitCode.UNSAFE_TARGET
    cluster.objects["pods", SPACE, NAMES[0]]["spec"]["nodeName"] = "two"
    reject_if_all_cordoned(world.installation)
