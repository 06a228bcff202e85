"""If a team's change leaves the journey failing, a record that is not found counts as neither lost nor removed."""

import pytest

from holdfast.base.errors import Broken, Unknown
from holdfast.checks.web import read_back
from holdfast.journeys.data_loss_window import UnknownChange
from support.tests.checks.web.test_read_back import BY_NAME, Notes
from support.tests.controls.control import fake
from support.tests.explained import raises_explained
from support.tests.journeys.lab import API, ORDERS, with_action_keys
from support.tests.journeys.shop import ShopResponse
from support.tests.journeys.test_clean_up import left, signed_in
from support.tests.journeys.test_leftovers import notices


@pytest.fixture
def notes(lab, monkeypatch):
    def incident(world):
        return fake(traffic=world.traffic, stop_all=world.traffic.stop_all, fault_started_at=0.0, impact_ended_at=0.0)

    monkeypatch.setattr(read_back, "_LAGGING_S", 0.0)
    monkeypatch.setattr(read_back, "_incident_or_change", incident)
    lab.shop.hook = Notes(lab)
    return lab.shop.hook


def end_with(lab, scenario, hook, *, team_change=True):
    """Let the hook answer the last requests of the traffic, and all later ones."""
    if team_change:
        scenario.world.things.put(UnknownChange())
    lab.shop.hook = hook
    scenario.wait_for_attempts()
    scenario.world.traffic.stop_all()


def not_found(_):
    return ShopResponse(404)


def test_hidden_records_are_not_lost_and_are_named_as_leftovers(lab, notes):
    scenario = notes.written(BY_NAME)
    end_with(lab, scenario, not_found)

    with raises_explained(Unknown, headline="could not be read back, because the journey is still failing"):
        read_back.assert_every_write_once(scenario.world)
    traffic = scenario.world.traffic
    assert all(traffic.as_client_sees(attempt).ok == attempt.ok for attempt in traffic.attempts(traffic.leading))

    (error,) = scenario.run_clean_ups()
    assert error.startswith(f"{len(notes.notes)} written records could not be deleted")
    assert f"about {len(notes.notes)} records" in notices(lab)[0]


@pytest.mark.parametrize("actions", [API, with_action_keys(API, ORDERS, confirmed_by=None)])
def test_hidden_records_with_server_assigned_keys_are_named_too(lab, actions):
    scenario = signed_in(lab, actions)
    scenario.repeats("Ann", "orders 1 ring")
    scenario.wait_for_successes()
    end_with(lab, scenario, not_found)

    scenario.run_clean_ups()
    assert f" {len(left(lab)) - 1} records" in notices(lab)[0]


def test_a_loss_with_a_working_journey_is_broken(lab, notes):
    scenario = notes.written(BY_NAME)
    notes.notes.clear()
    end_with(lab, scenario, notes)

    with raises_explained(Broken, headline="after the change"):
        read_back.assert_every_write_once(scenario.world)
    assert scenario.run_clean_ups() == []
    assert "are stored is unknown" in notices(lab)[0]  # the website may have been moved to an empty store


def test_without_a_teams_change_missing_records_are_lost(lab, notes):
    scenario = notes.written(BY_NAME)
    end_with(lab, scenario, not_found, team_change=False)

    with raises_explained(Broken, headline="are missing"):
        read_back.assert_every_write_once(scenario.world)


def test_a_website_that_only_rejects_writes_is_read_back_and_cleaned_up(lab, notes):
    scenario = notes.written(BY_NAME)
    end_with(lab, scenario, lambda request: ShopResponse(503) if request.method == "POST" else notes(request))

    assert scenario.ledger().clean
    assert (scenario.run_clean_ups(), notes.notes, notices(lab)) == ([], [], [])
