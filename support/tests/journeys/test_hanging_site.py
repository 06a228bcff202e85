"""Reading back and cleaning up give up soon on a website that hangs for good, and sooner after Ctrl-C."""

from types import SimpleNamespace

import pytest

from holdfast.base import interrupts
from holdfast.base.errors import ExitCode, Refusal, Unknown
from holdfast.base.waiting import Deadline
from holdfast.scenario.cleanup import interrupted
from holdfast.scenario.cleanup.recovery import SystemHealth
from support.tests.explained import raises_explained
from support.tests.journeys.lab import API
from support.tests.journeys.shop import ShopResponse
from support.tests.journeys.test_clean_up import left, signed_in

WRITTEN = 30


def has_written(lab):
    scenario = signed_in(lab, API)
    scenario.repeats("Ann", "orders 1 ring")
    scenario.wait_for_successes(WRITTEN)
    scenario.world.traffic.stop()
    return scenario


def queries(scenario, monkeypatch):
    """Those of the observer from now on; before a website that hangs each takes a timeout."""
    observer, asked = scenario.world.installation.observer, []
    ask = observer.ask
    monkeypatch.setattr(
        observer, "ask", lambda query, within: (query["sessions"] and asked.append(query)) or ask(query, within)
    )
    return asked


@pytest.mark.parametrize("silence", [ShopResponse(0), ShopResponse(504)])
def test_a_hang_is_detected_after_a_few_requests_and_leftovers_are_reported(lab, monkeypatch, silence):
    scenario = has_written(lab)
    asked, lab.shop.hook = queries(scenario, monkeypatch), lambda _: silence
    with raises_explained(Unknown, headline="could not be read"):
        scenario.ledger()
    assert len(asked) == 2
    (told,) = scenario.run_clean_ups()
    assert told.startswith(f"{len(left(lab)) - 1} written records could not be deleted; their names begin with hf")
    assert len(asked) == 4
    assert len(lab.shop.request_lines("DELETE")) < WRITTEN / 2


def test_a_website_that_hangs_only_under_concurrent_removals_is_cleaned_up(lab, monkeypatch):
    scenario = has_written(lab)
    asked = queries(scenario, monkeypatch)
    lab.shop.hook = lambda request: (
        ShopResponse(504) if request.method == "DELETE" and asked[-1]["at_once"] > 1 else None
    )
    assert (scenario.run_clean_ups(), left(lab)) == ([], ["old"])


def test_after_ctrl_c_requests_have_little_time_and_a_healthy_website_is_cleaned_up(lab, monkeypatch):
    scenario = has_written(lab)
    asked = queries(scenario, monkeypatch)
    monkeypatch.setattr(interrupts, "is_stopping", lambda: True)
    monkeypatch.setattr("holdfast.journeys.customer._INTERRUPTED_TIMEOUT_S", 9.0)  # the host may be slow
    assert (scenario.run_clean_ups(), left(lab)) == ([], ["old"])
    assert {step["timeout_s"] for query in asked for step in query["steps"]} == {9.0}


@pytest.mark.parametrize(("stopping", "store", "ends"), [(True, [], True), (False, [], False), (True, ["down"], False)])
def test_after_ctrl_c_a_store_is_waited_for_and_a_website_is_not(monkeypatch, stopping, store, ends):
    monkeypatch.setattr(interrupts, "is_stopping", lambda: stopping)
    monkeypatch.setattr(interrupted, "SYSTEM_CLOCK", SimpleNamespace(now=iter((0, 60)).__next__))
    database = SimpleNamespace(name="orders", problems=lambda _: store)
    system = SimpleNamespace(is_website=True, workloads=[database], profile=SimpleNamespace(kind_of=bool))
    waiting, health = interrupted.InterruptedWait(system), SystemHealth(["the website does not serve"])
    assert waiting.check(health, Deadline(1)) is health
    if ends:
        with pytest.raises(Refusal, match="does not serve") as refusal:
            waiting.check(health, Deadline(1))
        assert refusal.value.exit_code == ExitCode.INTERRUPTED
    else:
        assert waiting.check(health, Deadline(1)) is health


def test_a_website_that_fails_now_and_then_is_read_and_cleaned_up(lab):
    scenario = has_written(lab)
    failures = {
        (method, reference): times for method in ("GET", "DELETE") for times, reference in enumerate(left(lab)[-3:], 1)
    }
    references = {f"/api/orders/{order['id']}": order["reference"] for order in lab.shop.orders}

    def flaky(request):
        which = request.method, request.query.get("reference") or references.get(request.path)
        failures[which] = failures.get(which, 0) - 1
        return ShopResponse(500) if failures[which] >= 0 else None

    lab.shop.hook = flaky
    assert not scenario.ledger().lost
    assert (scenario.run_clean_ups(), left(lab)) == ([], ["old"])
