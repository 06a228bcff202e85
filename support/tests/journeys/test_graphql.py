"""A GraphQL request succeeds only if it gets a GraphQL response."""

from __future__ import annotations

from typing import Any

import pytest

from holdfast.base.errors import Broken
from support.tests.explained import raises_explained
from support.tests.journeys.lab import Lab
from support.tests.journeys.shop import ShopResponse
from support.tests.journeys.test_requests import once


@pytest.mark.parametrize(
    "body",
    ["<div id=app></div>", {"message": "no upstream"}, {"data": None, "errors": []}],
    ids=["page", "gateway", "nothing"],
)
def test_status_200_without_data_is_a_failure(lab: Lab, body: Any) -> None:
    lab.shop.pages["POST /graphql"] = ShopResponse(200, body)
    for document in ("{notes{id}}", "mutation { pay }"):
        with raises_explained(Broken, context="GraphQL.*`data`"):
            once(lab, post="/graphql", graphql=document)


def test_a_query_in_another_language_needs_no_data(lab: Lab) -> None:
    lab.shop.pages["POST /search"] = ShopResponse(200, {"rows": []})
    once(lab, post="/search", json={"query": "{ size: 52 }"})
    assert lab.shop.request_lines("POST") == ["POST /search"]


def test_the_fields_of_a_batch_are_not_mistaken_for_placeholders(lab: Lab) -> None:
    lab.shop.pages["POST /graphql"] = ShopResponse(200, [{"data": {"notes": []}}])
    once(lab, post="/graphql", json=[{"query": "{notes{id}}"}])
    assert lab.shop.last("POST /graphql").json == [{"query": "{notes{id}}"}]
