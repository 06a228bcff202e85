"""A removal that looks its record up in a list does not fetch that list for each record."""

import pytest

from support.tests.init.recordings import TOKEN, draft_from_har, entry
from support.tests.journeys.lab import API, ORDERS, with_action_keys
from support.tests.journeys.shop import ShopResponse
from support.tests.journeys.test_proof import PAGES, shown_as, stopped


def looked_up(where="$[?@.reference == '{id}'].id"):
    finds = {"get": "/api/orders", "keep": {"order": where}}
    actions = API | {"finds it": finds, "removes it": {"steps": ["finds it", "cancels the order"]}}
    return with_action_keys(actions, ORDERS, keep=None, confirmed_by=None, undone_by="removes it")


def test_the_list_is_fetched_once_for_all_removals(lab):
    assert (stopped(lab, looked_up(), 10).run_clean_ups(), lab.shop.orders) == ([], [])
    assert len(lab.shop.request_lines("GET /api/orders")) == 1


def test_a_page_is_fetched_afresh_for_a_record_that_it_lacks(lab):
    shown_as(lab, lambda rows: PAGES["oldest first"](rows) + rows[4:8])
    assert (stopped(lab, looked_up(), 15).run_clean_ups(), lab.shop.orders) == ([], [])


def test_the_page_is_fetched_per_record_after_a_rejected_removal(lab, monkeypatch):
    monkeypatch.setattr("holdfast.journeys.customer._BATCH_CUTOFF_S", 60.0)  # each batch begins with a shared page
    scenario, tokens, rejected = stopped(lab, looked_up(), 10), [], set()

    def each_page_allows_one(request):
        if request.line == "GET /api/orders":
            tokens.append(1)
        # A retry has its own page. It must not fail because a parallel removal has taken the token first.
        if request.method != "DELETE" or request.line in rejected or (tokens and tokens.pop()):
            return None
        rejected.add(request.line)
        return ShopResponse(409)

    lab.shop.hook, records = each_page_allows_one, len(lab.shop.orders)
    assert (scenario.run_clean_ups(), lab.shop.orders) == ([], [])
    assert len(lab.shop.request_lines("DELETE")) <= records + 8


def test_a_row_selected_by_position_is_looked_up_each_time(lab):
    scenario = stopped(lab, with_action_keys(looked_up("$[0].id"), "finds it", query={"reference": "{id}"}))
    records = len(lab.shop.orders)
    assert (scenario.run_clean_ups(), lab.shop.orders, len(lab.shop.request_lines("GET /api/orders"))) == (
        [],
        [],
        records,
    )


@pytest.mark.parametrize("again", [1, 2])
def test_a_draft_keeps_the_number_and_the_token_from_one_request(tmp_path, again):
    page = f'<html><input type="hidden" name="csrf" value="{TOKEN}"><a href="/notes/4">Milk</a></html>'
    entries = [
        entry("POST /notes", 302, "", form={"title": "Milk"}, got={"Location": "/notes"}),
        *[entry("GET /notes", answer=page)] * again,
        entry("DELETE /notes/4", 204, sent={"X-Csrf-Token": TOKEN}),
    ]
    actions = draft_from_har(tmp_path, entries).actions
    assert actions["finds the note"]["keep"].keys() == {"note", "csrf"}
    assert len(actions["removes the note"]["steps"]) == 2
