"""Clean-up removes no record that has been given the key of a lost one, whether or not the ledger was judged."""

import itertools
import uuid
from dataclasses import replace
from math import inf
from unittest import mock

import pytest

from holdfast.base.errors import Broken, Refusal
from holdfast.faults.releases import RolloutFault
from holdfast.journeys import data_loss_window, once, repeated
from holdfast.observer import leftovers
from holdfast.profiles import Profile
from holdfast.scenario.injection import injector as fault_injection
from holdfast.scenario.injection.injector import InjectedFault, Injector
from support.tests.controls.control import fake
from support.tests.journeys.lab import API, ORDERS, with_action_keys
from support.tests.journeys.shop import ShopResponse
from support.tests.journeys.test_clean_up import BY_ID, left
from support.tests.journeys.test_proof import LISTED, NAMELESS, PAGES, shown_as, stopped
from support.tests.journeys.test_traffic import BY_NUMBER, of

UNREAD = with_action_keys(API, ORDERS, confirmed_by=None)
THEIRS = "of a real customer"


@pytest.fixture
def caveats(monkeypatch):
    attached = []
    for module in (once, repeated):
        monkeypatch.setattr(module, "attach_caveat", attached.append)
    return attached


def struck(scenario, over=inf):
    """By the loss of a node."""
    faults = [InjectedFault(fake(namespace=""), [], over)]
    scenario.world.things.put(Injector(scenario.world, None, None, {}, {}, has_injected=True, injected=faults))
    return scenario


def ordered(lab, actions, sentence="orders 2 rings"):
    scenario = lab.scenario(actions)
    scenario.does("Ann", f"signs in and {sentence}")
    return scenario


@pytest.mark.parametrize("actions", [API, BY_NUMBER, LISTED], ids=["search", "number", "list"])
def test_a_reused_key_is_not_deleted_even_without_a_ledger_check(lab, actions, caveats):
    scenario = stopped(lab, actions)
    of(lab, 1)[0]["reference"] = THEIRS
    assert (scenario.run_clean_ups(), [order["reference"] for order in lab.shop.orders]) == ([], [THEIRS])
    assert caveats[0].startswith("Clean-up skipped 1 record that the website no longer shows")


@pytest.mark.parametrize("actions", [API, with_action_keys(API, ORDERS, undone_by=None)], ids=["undone", "not undone"])
def test_lost_records_that_are_not_deleted_count_as_leftovers(lab, actions):
    scenario = stopped(lab, actions)
    traffic = scenario.world.traffic
    for seq in (1, 2, 3):
        of(lab, seq)[0]["reference"] = "stored, but no longer found"
    traffic.gone.update(scenario.ledger().lost)
    assert (len(traffic.gone), scenario.run_clean_ups()) == (3, [])
    (notice,) = leftovers.notices(lab.cluster.config_maps, "x")
    if actions is API:
        assert (len(lab.shop.orders), "up to 3 records" in notice) == (3, True)
    else:
        assert f"about {len(lab.shop.orders) - 3} records" in notice
        assert "Whether 3 more writes are stored is unknown" in notice


def test_nothing_is_deleted_after_all_keys_were_reused(lab):
    scenario = stopped(lab, API)
    for order in lab.shop.orders:
        order["reference"] = THEIRS
    assert (scenario.run_clean_ups(), lab.shop.request_lines("DELETE")) == ([], [])


def test_a_late_record_is_waited_for(lab, monkeypatch):
    scenario, looks = stopped(lab, API), itertools.count()
    monkeypatch.setattr("holdfast.journeys.records.VISIBILITY_TIMEOUT_S", 60.0)
    late = of(lab, 1)[0]["reference"]
    lab.shop.hook = lambda request: ShopResponse(200, []) if late in repr(request) and not next(looks) else None
    assert (scenario.run_clean_ups(), lab.shop.orders) == ([], [])
    assert next(looks) > 1


def test_nothing_is_removed_by_its_number_while_it_cannot_be_read(lab):
    scenario = stopped(lab, API)
    lab.shop.hook = lambda request: ShopResponse(503, "") if request.line.startswith("GET") else None
    (complaint,) = scenario.run_clean_ups()
    assert "written records could not be deleted; their names begin with" in complaint
    assert lab.shop.request_lines("DELETE") == []


TELLING = {"search": API, "number": BY_NUMBER, "list": LISTED}
BLIND = {"unread": UNREAD, "nameless": NAMELESS}


@pytest.mark.parametrize("kind", [*TELLING, *BLIND])
def test_the_key_of_a_lost_single_write_is_not_deleted(lab, kind, caveats):
    scenario = struck(ordered(lab, (TELLING | BLIND)[kind]))
    lab.shop.orders[0]["reference"] = THEIRS
    assert (scenario.run_clean_ups(), left(lab)) == ([], [THEIRS])
    assert 'of "orders 2 rings" was not deleted' in caveats[0]
    assert "keys (1) may now belong to other users' records. Send {id} in that action" in caveats[0]


@pytest.mark.parametrize("kind", TELLING)
def test_a_single_write_that_has_survived_is_removed(lab, kind, caveats):
    assert (struck(ordered(lab, TELLING[kind])).run_clean_ups(), left(lab), caveats) == ([], [], [])


@pytest.mark.parametrize("kind", BLIND)
@pytest.mark.parametrize("begin", [ordered, stopped])
@pytest.mark.parametrize("why", ["no fault", "an earlier fault", "random keys"])
def test_all_records_are_removed_if_no_key_can_have_been_reused(lab, kind, begin, why, caveats):
    if why == "random keys":
        lab.shop.numbers = (str(uuid.uuid4()) for _ in itertools.count())
    scenario = begin(lab, BLIND[kind])
    if why != "no fault":
        struck(scenario, inf if why == "random keys" else -1e9)
    assert (scenario.run_clean_ups(), left(lab), caveats) == ([], [], [])


def test_all_records_are_removed_if_deletion_uses_the_generated_id(lab):
    assert (struck(stopped(lab, with_action_keys(BY_ID, ORDERS, confirmed_by=None))).run_clean_ups(), left(lab)) == (
        [],
        [],
    )


@pytest.mark.parametrize(
    "more", [{"headers": {"Idempotency-Key": "{uuid}"}}, {"query": {"reason": "{id}"}}], ids=["header", "query"]
)
def test_deleting_by_a_reusable_key_is_unsafe_even_if_the_id_is_sent_too(lab, more):
    scenario = struck(ordered(lab, with_action_keys(UNREAD, "cancels the order", **more)))
    assert (scenario.run_clean_ups(), lab.shop.request_lines("DELETE")) == ([], [])


def test_what_a_step_has_removed_is_not_removed_again(lab, caveats):
    scenario = ordered(lab, API, "orders 1 ring and cancels the order")
    lab.shop.numbers = itertools.count(1)
    lab.shop.order(THEIRS)
    assert (scenario.run_clean_ups(), left(lab), caveats) == ([], [THEIRS], [])


def test_what_a_step_has_renamed_is_removed(lab):
    lab.shop.pages["PUT /api/orders/1"] = ShopResponse(200)
    scenario = ordered(lab, API | {"renames it": {"put": "/api/orders/{order}"}}, "orders 1 ring and renames it")
    lab.shop.orders[0]["reference"] = "renamed"
    assert (scenario.run_clean_ups(), left(lab)) == ([], [])


def test_the_first_row_of_a_list_is_not_mistaken_for_a_write_whose_response_was_lost(lab):
    lab.shop.order(THEIRS, user="clerk")
    actions = with_action_keys(
        with_action_keys(LISTED, ORDERS, expect={"status": 200}), "sees the order", keep={"order": "$[0].id"}
    )
    with pytest.raises(Broken):
        ordered(lab, actions)
    assert (lab.scenarios[0].run_clean_ups(), lab.shop.request_lines("DELETE")) == ([], [])


@pytest.mark.parametrize("kind", BLIND)
def test_records_with_unverifiable_ownership_are_left_and_counted(lab, kind, caveats):
    scenario = struck(stopped(lab, BLIND[kind]))
    assert (scenario.run_clean_ups(), lab.shop.request_lines("DELETE")) == ([], [])
    assert caveats[0].startswith(f'{len(left(lab))} records of "orders 2 rings" were not deleted')


@pytest.mark.parametrize("judged_lost", [False, True], ids=["missing", "judged lost"])
@pytest.mark.parametrize("head_start_s", [0, 1.5], ids=["in order", "overtaken"])
def test_a_missing_record_shows_a_loss_without_a_fault(lab, monkeypatch, head_start_s, judged_lost):
    """Order 4 is lost, so order 3 may be too, even if its request was sent later and overtook that of order 4."""
    scenario = stopped(lab, NAMELESS)
    sent = list(scenario.world.traffic.sent_writes(0))
    assert all(write.ended_at > write.started_at for write in sent)
    timed = []
    for write in sent:
        number = int(write.session["values"]["order"])
        stored_at = sent[0].started_at + number
        write = replace(write, started_at=stored_at, ended_at=stored_at + 0.5)
        timed.append(replace(write, started_at=stored_at - head_start_s, lost=judged_lost) if number == 4 else write)
    monkeypatch.setattr(repeated.JourneyTraffic, "sent_writes", lambda *_: timed)
    lab.shop.orders[2]["reference"] = THEIRS
    del lab.shop.orders[3]
    assert (scenario.run_clean_ups(), left(lab)) == ([], ["the same", "the same", THEIRS])


@pytest.mark.parametrize("order", PAGES)
def test_a_paged_list_is_emptied_page_by_page(lab, order, caveats):
    shown_as(lab, PAGES[order])
    scenario = struck(stopped(lab, LISTED, 10))
    of(lab, 5)[0]["reference"] = THEIRS
    assert (scenario.run_clean_ups(), left(lab)) == ([], [THEIRS])
    assert caveats[0].startswith("1 record of")


@pytest.mark.parametrize(("fault", "done", "stays"), [(False, False, 0), (False, True, 1), (True, False, 1)])
def test_a_job_without_a_result_is_removed_unless_it_may_be_lost(lab, fault, done, stays):
    scenario = stopped(lab, API)
    name, of(lab, 1)[0]["reference"] = of(lab, 1)[0]["reference"], "not shown"
    scenario.world.traffic.finished = lambda: {name} if done else set()
    assert ((struck(scenario) if fault else scenario).run_clean_ups(), len(left(lab))) == ([], stays)


def pod(name):
    return fake(name=name, labels={"pod-template-hash": "5d"} if name.count("-") > 1 else {})


FAULTS = {
    "a pod of the website": (fake(namespace="x"), [pod("app-5d-x1")], False),
    "a worker": (fake(namespace="x"), [pod("worker-5d-x1")], False),
    "a release": (RolloutFault("x", "app", {}, "version 2", 60), [], False),
    "another workload": (fake(namespace="x"), [pod("app-db-5d-x1")], True),
    "its release": (RolloutFault("x", "app-db", {}, "version 2", 60), [], True),
    "a StatefulSet": (fake(namespace="x"), [pod("app-0")], True),
    "a node": (fake(namespace=""), [pod("app-5d-x1")], True),
    "a switchover": (fake(namespace="x"), [], True),
}


@pytest.mark.parametrize("name", FAULTS)
def test_which_faults_may_lose_a_write(lab, name):
    fault, hit, may = FAULTS[name]
    site = {"url": "http://shop", "workloads": ["app"], "background": {"workers": ["worker"]}}
    workloads = {name: {"deployment": name, "port": 80} for name in ("app", "worker", "app-db")}
    document = {"promises": ["web"], "cluster": {"namespace": "x"}, "web": {"shop": site}, "workloads": workloads}
    world = lab.scenario_of(Profile.model_validate(document)).world
    world.things.put(
        Injector(world, None, None, {}, {}, has_injected=True, injected=[InjectedFault(fault, hit, 100.0)])
    )
    assert data_loss_window.data_at_risk_until(world.installation) == (130.0 if may else -inf)
    world.things.put(data_loss_window.UnknownChange())
    assert data_loss_window.data_at_risk_until(world.installation) == inf


def test_the_injector_notes_when_each_fault_was_over(monkeypatch):
    for name in ("safety", "guard_of", "attach_text"):
        monkeypatch.setattr(fault_injection, name, mock.MagicMock())
    runner = mock.Mock(**{"inject.side_effect": lambda fault, *_, **__: fake(fault=fault, remedies=(), proof="")})
    injector = Injector(mock.MagicMock(), runner, mock.Mock(hit_pods=set()), {}, {})
    injector.inject(fake(kind="test", seconds=0, target=""), [], [], calm=1)
    lasting = injector.inject(fake(kind="test", seconds=60, target=""), [], [], calm=1)
    assert [injected.ended_at < inf for injected in injector.injected] == [True, False]
    injector.end(lasting)
    runner.inject.side_effect = Refusal("No.", "Wait.", 2)
    with pytest.raises(Refusal):
        injector.inject(fake(kind="test", seconds=0, target=""), [], [], calm=1)
    assert [injected.ended_at < inf for injected in injector.injected] == [True, True]
