"""The cause that is named when requests still fail after the store that a website uses is back."""

from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Broken, Unknown
from holdfast.checks import dependencies
from holdfast.scenario.judging.judgement import ExplainedVerdict
from holdfast.scenario.traffic import DIRECT, OUTSIDE, Traffic, Writers
from holdfast.scenario.traffic.spec import TrafficSpec
from holdfast.stores.common.external.provider import ProviderFailover
from holdfast.stores.common.external.store import Identity
from holdfast.verdicts.downtime import Moment
from holdfast.verdicts.verdict import Verdict
from support.tests.controls.control import fake
from support.tests.controls.customers import attempts, ended, finished, happened


@pytest.mark.parametrize(
    ("inside", "outside", "cause"),
    [
        ("broken", "broken", "the website keeps failing although its database is back"),
        ("broken", "kept", "the website keeps failing although its database is back"),
        ("kept", "broken", "requests from outside the cluster go on failing, while those from inside are served"),
        ("inconclusive", "broken", "requests from outside the cluster go on failing"),
    ],
)
def test_the_website_is_not_blamed_for_failures_only_from_outside(inside, outside, cause, monkeypatch):
    monkeypatch.setattr(dependencies, "_await_store_recovery", lambda *_: Moment(1.0, 2.0))
    monkeypatch.setattr(dependencies, "_describe_restarts", lambda _: [])
    world, kinds = MagicMock(), {"looks": inside, OUTSIDE: outside}
    world.things.get.return_value.noun = "database"
    incident = world.incident
    incident.fault_started_at = 0.0
    incident.traffic = Traffic(ended([]), "", "looks", specification=TrafficSpec(peer_probes=[OUTSIDE]))
    incident.judge.return_value = ExplainedVerdict(Verdict("broken", "away"), ["told"])
    incident.measure_endpoint = lambda probe, *_: SimpleNamespace(verdict=Verdict(kinds[probe], ""))
    incident.measure.return_value.evidence.relapses.count = 0
    assert dependencies.judge_after_store_recovery(world, 5).causes == [cause, "told"]


@pytest.mark.parametrize(("promised", "result"), [(600, Unknown), (30, Broken)])
def test_a_store_is_not_blamed_when_the_writer_ends_before_its_promised_time(promised, result):
    run = ended(attempts(DIRECT, away=1000))
    writer, store = finished(Writers(run, "ledger", DIRECT)), fake(identity=lambda: Identity("new", primary=True))
    world, asked = fake(suite=fake(limits=fake(settle=60))), fake(host="db.test", back_within=promised)
    with pytest.raises(result, match="time to recover" if result is Unknown else "did not come back"):
        dependencies._await_store_recovery(
            happened(ProviderFailover(world, writer, None, store, asked)), dependencies.Dependency("database", writer)
        )
