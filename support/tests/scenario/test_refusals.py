"""A request that must be rejected is reported if it succeeds, fails for another reason, or has side effects."""

from __future__ import annotations

import json
from typing import Any

import pytest

from holdfast.base.errors import Broken, Unknown
from holdfast.base.matchers.base import mismatch
from holdfast.checks.web.request_logs import CustomerRequests
from holdfast.observer.clients.http import HttpResponse
from holdfast.scenario.inspections.refusals import RejectionReason
from holdfast_examples.common.binding.mistake_tables import read_mistakes
from holdfast_examples.common.binding.rejections import (
    InvalidRequest,
    InvalidRequests,
    have_clear_error_messages,
    is_rejected_because,
    require_data_unchanged,
)
from support.tests.explained import raises_explained

TAKEN = RejectionReason("the name is taken", 409, {"error": "taken"}, {"/sale": 400})


def attempt(status: int, text: str = '{"error": "taken"}', path: str = "/x", consequence: str = "") -> InvalidRequests:
    return InvalidRequests(
        "Taking a name", [InvalidRequest("a second name", HttpResponse("POST", path, status, text), consequence)]
    )


@pytest.mark.parametrize(
    ("seen", "words"),
    [
        (attempt(201), "a second name was accepted: POST /x"),
        (attempt(201, consequence="two have one name"), "two have one name"),
        (attempt(400), "a second name returned 400, but should have been rejected because the name is taken"),
        (attempt(409, "{}"), "a second name returned 409, but should have been rejected"),
        (attempt(409, path="/sale"), "returned 409"),
        (InvalidRequests("Taking a name", []), "not attempted"),
    ],
)
def test_a_request_that_is_not_rejected_for_the_expected_reason_is_reported(seen: InvalidRequests, words: str) -> None:
    matcher = is_rejected_because(TAKEN)
    assert matcher.matches(attempt(409))
    assert matcher.matches(attempt(400, path="/sale"))
    assert words in mismatch(matcher, seen)


def test_side_effects_are_reported_and_unchecked_ones_are_inconclusive() -> None:
    require_data_unchanged(InvalidRequests("Taking a name", [], list))
    with raises_explained(Broken, headline="Taking a name.*changed"):
        require_data_unchanged(InvalidRequests("Taking a name", [], lambda: ["1 row is new"]))
    with raises_explained(Unknown, headline="no earlier step took a snapshot"):
        require_data_unchanged(attempt(409))


@pytest.mark.parametrize("table", [None, [], [{"mistake": "something else"}]])
def test_a_table_may_list_only_known_mistakes(table: Any) -> None:
    with raises_explained(Unknown, headline="table of mistakes"):
        read_mistakes(table, ["a quantity of zero"])


@pytest.mark.parametrize(
    ("sentence", "words"),
    [
        ("The price service did not answer in time.", ""),
        ("Error 502", "without a clear error message"),
        ("The service at 10.0.0.7:8002 has failed.", "technical details (10.0.0.7:8002)"),
        ("ClientError was raised by the price service.", "technical details (ClientError)"),
        ("The call of get_price() has failed.", "technical details (get_price())"),
    ],
)
def test_a_refusal_is_explained_without_technical_details(sentence: str, words: str) -> None:
    told = {"error": {"code": "pricing_error", "message": sentence}, "requestId": "r1"}
    asked = CustomerRequests([HttpResponse("POST", "/x", 502, json.dumps(told), sent_id="r1")])
    assert words in mismatch(have_clear_error_messages(), asked)
    assert have_clear_error_messages().matches(asked) == (not words)
    nameless = CustomerRequests([HttpResponse("POST", "/x", 502, json.dumps(told), sent_id="r2")])
    assert "without the request ID" in mismatch(have_clear_error_messages(), nameless)
