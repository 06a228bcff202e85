"""A measurement that is invalid gives no figure to the report's table or to the history."""

from dataclasses import replace

import pytest

from holdfast.report.outages import Outage
from holdfast.scenario.outages import outages_of
from holdfast.scenario.traffic import DIRECT
from holdfast_examples.jewelry_shop.binding.customers import SALES
from support.tests.components.test_incident import seen_by
from support.tests.controls.customers import attempts, failover


@pytest.mark.parametrize(("first", "verdict", "figures"), [("ok", "broken", 1), ("fail", "invalid", 0)])
def test_only_a_valid_outage_is_published(monkeypatch, first, verdict, figures):
    published, sales = [], attempts(SALES, 44.0)
    monkeypatch.setattr(Outage, "attach", lambda one: published.append(one))
    incident = seen_by(failover([replace(sales[0], outcome=first), *sales[1:], *attempts(DIRECT, 15.0)]))
    incident.traffic.journal.marks["fault"] = incident.fault
    assert incident.judge(30).verdict.kind == verdict
    assert (len(published), len(outages_of(incident.traffic))) == (figures, figures)
