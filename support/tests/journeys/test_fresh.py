"""Attempts do not share the {id} or {uuid} of an earlier step, unless it says which record is meant."""

import pytest

from holdfast.base.errors import Unknown
from support.tests.journeys.shop import ShopResponse

KEY = {"Idempotency-Key": "{uuid}"}


def payments(lab, **pays):
    """Those that were accepted after the account was opened, and its name."""

    def bank(asked):
        opened = lab.shop.request_lines("POST /accounts") and lab.shop.last("POST /accounts").json
        return ShopResponse(201 if "account" not in asked.body.decode() or asked.json["account"] == opened else 422)

    lab.shop.hook = lambda asked: bank(asked) if asked.method == "POST" else None
    scenario = lab.scenario({"opens": {"post": "/accounts", "json": "{id}"}, "pays": pays})
    scenario.does("Ann", "opens")
    scenario.repeats("Ann", "pays")
    scenario.wait_for_successes()
    assert scenario.errors() == set()
    return [request for request in lab.shop.received if request.path.endswith("/pay")][-5:], lab.shop.last(
        "POST /accounts"
    ).json


def test_each_attempt_sends_a_new_reference(lab):
    sent, account = payments(lab, post="/pay", json={"reference": "{id}"})
    assert len({account, *(request.json["reference"] for request in sent)}) == 6


@pytest.mark.parametrize("pays", [{"post": "/{id}/pay"}, {"post": "/pay", "json": {"account": "{id}"}}])
def test_the_account_is_reused_but_the_idempotency_key_is_new(lab, pays):
    sent, account = payments(lab, **pays, headers=KEY)
    assert all(account in request.path + request.body.decode() for request in sent)
    assert len({request.headers["Idempotency-Key"] for request in sent}) == 5


@pytest.mark.parametrize("key", ["{id}", "from-a-recording"])
def test_a_constant_idempotency_key_is_rejected(lab, key):
    with pytest.raises(Unknown) as raised:
        payments(lab, post="/{id}/pay", headers={"Idempotency-Key": key})
    explanation = raised.value.explanation
    assert "Idempotency-Key" in explanation.headline
    assert "{uuid}" in explanation.remedies[0]
