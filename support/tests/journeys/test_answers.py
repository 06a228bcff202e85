"""Every form of `expect` and `keep` passes for a correct response and fails for a wrong one."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

import pytest

from holdfast.base.errors import Broken
from holdfast.journeys.customer import EXPECTED
from support.tests.journeys.lab import Lab, laboratory
from support.tests.journeys.shop import ShopResponse

LINES = [{"name": 'O\'Neill "jr" \\', "price": 5}, {"name": "b", "price": 30}]
ORDER = {"id": 7, "status": "confirmed", "total": "19.90", "paid": True, "note": None, "city": "Köln", "none": ""}
JSON = ShopResponse(201, {**ORDER, "tags": ["a", 2], "lines": LINES}, [("Content-Type", "application/json")])
HTML = ShopResponse(
    200,
    '<meta name="csrf-token" content="m1"><input name=csrf value="f&amp;1"><input name=next>'
    '<a href="/rows/3">a+b</a><a href="/rows/4">aab</a> Fish &amp; chips',
    [("Location", "/pages/12?x=1"), ("Set-Cookie", "one=1"), ("Set-Cookie", "two=2; Path=/")],
)
VALUES = {"n": 7, "odd": LINES[0]["name"], "sum": "a+b", "yes": "true"}


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lab]:
    with laboratory(tmp_path_factory.mktemp("agent")) as found:
        found.shop.pages = {"GET /json": JSON, "GET /html": HTML, "POST /kept": ShopResponse()}
        yield found


def looks(lab: Lab, path: str, **more: Any) -> None:
    lab.scenario({"looks": {"get": path, "values": VALUES, **more}}).does("Ann", "looks")


@pytest.mark.parametrize(
    ("path", "key", "right", "wrong", "expected", "observed"),
    [
        ("/json", "status", [200, 201], 200, "status 200", "status 201"),
        ("/api/orders", "status", 401, [], "a status from 200 to 299", "401"),
        ("/json", "contains", ["Köln", "{odd}"], ["Köln", "Bonn"], 'a response with "Bonn"', '"city"'),
        ("/json", "lacks", "Bonn", "Köln", 'a response without "Köln"', '"city"'),
        ("/html", "contains", "Fish & chips", "Fish and chips", "Fish and chips", "a+b aab Fish & chips"),
        ("/html", "lacks", ["x{n}"], ["x{n}", "Fish & chips"], "without", "Fish & chips"),
        ("/json", "headers", {"content-type": "json"}, {"Content-Type": "html"}, "html", "application/json"),
        ("/html", "headers", {"Set-Cookie": "one="}, {"X-Cache": ""}, "X-Cache", "no such header"),
        ("/html", "json", {}, {"$.errors": {"exists": False}}, "$.errors", "nothing at that path"),
        ("/html", "json", {}, {"$[*]": {"count": 0}}, "$[*]", "nothing at that path"),
    ],
)
def test_an_expectation_accepts_only_a_matching_response(
    lab: Lab, path: str, key: str, right: Any, wrong: Any, expected: str, observed: str
) -> None:
    looks(lab, path, expect={key: right})
    with pytest.raises(Broken) as broken:
        looks(lab, path, expect={key: wrong})
    explanation = broken.value.explanation
    assert expected in explanation.texts(EXPECTED)[0]
    assert observed in explanation.observations[0]


@pytest.mark.parametrize(
    ("path", "right", "wrong"),
    [
        ("$.status", "confirmed", "confirm"),
        ("$.id", "{n}", 8),
        ("$.id", "7", "seven"),
        ("$.total", 19.9, 19),
        ("$.paid", True, 1),
        ("$.paid", "{yes}", "false"),
        ("$.note", None, ""),
        ("$.note", {"equals": None}, {"not": None}),
        ("$.note", {"count": 0}, {"count": 1}),
        ("$.tags", ["a", 2], ["a"]),
        ("$.lines[1]", {"equals": LINES[1]}, {"equals": {"name": "b"}}),
        ("$.status", {"not": "failed"}, {"not": "confirmed"}),
        ("$.status", {"contains": "firm"}, {"contains": "fail"}),
        ("$.tags", {"contains": 2}, {"contains": ","}),
        ("$.status", {"matches": "^con.*d$"}, {"matches": "^firm"}),
        ("$.total", {"at_least": 19.9, "at_most": 20}, {"at_least": 10, "at_most": 19}),
        ("$.id", {"at_least": "{n}"}, {"at_least": 8}),
        ("$.status", {"exists": True}, {"at_most": 1}),
        ("$.lines", {"count": 2}, {"count": 1}),
        ("$.lines[*].price", 30, {"not": 30}),
        ("$.lines[*].price", {"at_most": 30}, {"at_most": 20}),
        ("$.lines[*].price", {"at_least": 5}, {"at_least": 10}),
        ("$.lines[?@.name == '{odd}']", {"count": 1}, {"count": 0}),
        ('$.lines[?@.name == "{odd}"]', {"count": 1}, {"exists": False}),
        ("$.lines[?@.price > {n}].name", "b", "{odd}"),
        ("$.typo", {"exists": False}, {"exists": True}),
        ("$.typo", {"count": 0}, {"not": "failed"}),
        ("$.typo", {"count": 0}, None),
    ],
)
def test_a_comparison_accepts_only_a_matching_value(lab: Lab, path: str, right: Any, wrong: Any) -> None:
    looks(lab, "/json", expect={"json": {path: right}})
    with pytest.raises(Broken) as raised:
        looks(lab, "/json", expect={"json": {path: wrong}})
    assert raised.value.explanation.texts(EXPECTED)[0].startswith("$")


@pytest.mark.parametrize(
    ("path", "right", "value", "wrong"),
    [
        ("/json", "$.id", 7, "$.order.id"),
        ("/json", "$.lines[1]", LINES[1], "$.note"),
        ("/json", "$.lines[?@.name == '{odd}'].price", 5, "$.none"),
        ("/json", {"json": "$.total", "regex": r"\.(\d+)"}, "90", {"json": "$.total", "regex": ","}),
        ("/html", {"header": "location"}, "/pages/12?x=1", {"header": "ETag"}),
        ("/html", {"header": "Location", "regex": r"/pages/(\d+)"}, "12", {"header": "Location", "regex": r"s(\d*)"}),
        ("/html", {"cookie": "one"}, "1", {"cookie": "three"}),
        ("/html", {"field": "csrf"}, "f&1", {"field": "token"}),
        ("/html", {"field": "next"}, "", "$.id"),
        ("/html", {"field": "csrf-token"}, "m1", {"field": "csrf-token", "regex": "x"}),
        ("/html", {"regex": r'rows/(\d+)">{sum}<'}, "3", {"regex": r'rows/(\d+)">{n}<'}),
        ("/html", {"regex": r"rows/\d{1,2}"}, "rows/3", {"regex": "(x)?rows"}),
    ],
)
def test_keep_extracts_a_value_from_the_response(lab: Lab, path: str, right: Any, value: Any, wrong: Any) -> None:
    actions = {
        "looks": {"get": path, "values": VALUES, "keep": {"it": right}},
        "tells": {"post": "/kept", "json": ["{it}"]},
    }
    lab.scenario(actions).does("Ann", "looks and tells")
    assert lab.shop.received[-1].body.decode() == json.dumps([value])
    with pytest.raises(Broken) as raised:
        looks(lab, path, keep={"it": wrong})
    assert "a value for it" in raised.value.explanation.texts(EXPECTED)[0]
