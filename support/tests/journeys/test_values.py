"""Numbers keep their type and digits, GraphQL's errors fail an action, and kept cookies and headers arrive as meant."""

from __future__ import annotations

import textwrap
from collections.abc import Iterator
from typing import Any

import pytest

from holdfast.base.errors import Broken, Refusal
from holdfast.facts.redaction import redact
from holdfast.journeys.customer import EXPECTED
from holdfast.profiles import load_profile
from holdfast.runner.installations import installation_for
from support.tests.journeys.lab import Lab, Scenario, laboratory
from support.tests.journeys.shop import ShopRequest, ShopResponse

ROWS = """[{"id": 1234567890123456789, "sum": 0.12345678901234567891, "price": 19.90, "name": "a b", "ref": "7"},
{"id": 1234567890123456788, "sum": 0.12345678901234567892, "price": 19.949999999999999, "small": 1e-7}]"""
REFUSED = {"errors": [{"message": "not allowed", "extensions": {"code": "FORBIDDEN"}}], "data": {"me": None}}


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lab]:
    with laboratory(tmp_path_factory.mktemp("agent")) as found:
        yield found


def scenario(lab: Lab, actions: str, answer: Any = "{}", *headers: tuple[str, str]) -> Scenario:
    """From a file, since only its reader sees how a number is written."""
    lab.shop.hook = lambda _: ShopResponse(200, answer, headers)
    top = "promises: [web]\ncluster: {namespace: x}\nvariables: {VERSION: 1.10}\nweb:\n  shop:\n"
    site = f"url: http://127.0.0.1:{lab.shop.port}\nactions:\n{textwrap.indent(actions, '  ')}"
    (file := lab.folder / "holdfast.yaml").write_text(top + textwrap.indent(site, "    "), encoding="utf-8")
    return lab.scenario_of(load_profile(str(file)))


def sent(lab: Lab, action: str, answer: Any = "{}") -> ShopRequest:
    scenario(lab, f"acts: {action}", answer).does("Ann", "acts")
    return lab.shop.received[-1]


@pytest.mark.parametrize("word", ["19.90", "20.00", "1234567890123456789", "0.12345678901234567891", "-0.0000001"])
def test_a_number_in_a_step_or_table_keeps_its_type_and_digits(lab: Lab, word: str) -> None:
    actions = 'pays: &it {post: "/{n}", json: ["{n}", "x{n}"], values: {n: 1.50}}\npays {n}: *it'
    for step in ((f"pays {word}",), ("pays", ["n"], [word])):
        scenario(lab, actions).does("Ann", *step)
        assert (lab.shop.received[-1].path, lab.shop.received[-1].body.decode()) == (f"/{word}", f'[{word}, "x{word}"]')


def test_numbers_in_a_profile_keep_their_digits(lab: Lab) -> None:
    asked = sent(
        lab,
        '{post: /, query: {v: 1.10, w: "${VERSION}", x: 0x10}, headers: {X-V: 2.0}, timeout_s: 30.50, '
        'json: [19.90, {a: 0.12345678901234567891}, "1.10", .5, "{n}"], values: {n: 3.00}, expect: {status: "200"}}',
    )
    assert (asked.target, asked.headers["X-V"]) == ("/?v=1.10&w=1.10&x=0x10", "2.0")
    assert asked.body == b'[19.90, {"a": 0.12345678901234567891}, "1.10", 0.5, 3.00]'


@pytest.mark.parametrize(
    ("path", "text"),
    [("[0].id", "1234567890123456789"), ("[0].price", "19.90"), ("[1].small", "1e-7"), ("[0].ref", '"7"')],
)
def test_a_number_from_a_response_is_sent_unchanged(lab: Lab, path: str, text: str) -> None:
    actions = (
        f'looks: {{get: /, keep: {{it: "${path}", row: "$[1]"}}}}\ntells: {{post: /, json: ["{{it}}", "{{row}}"]}}'
    )
    scenario(lab, actions, ROWS).does("Ann", "looks and tells")
    assert lab.shop.received[-1].body.decode() == f"[{text}, {ROWS.splitlines()[1]}"


@pytest.mark.parametrize(
    ("answer", "path", "right", "wrong"),
    [
        (ROWS, "$[?@.id == 1234567890123456789].name", "a b", "{exists: false}"),
        (ROWS, "$[?@.id > 1234567890123456788]", "{count: 1}", "{count: 0}"),
        (ROWS, "$[?@.sum == 0.12345678901234567891]", "{count: 1}", "{count: 2}"),
        (ROWS, "$[?@.price == {price}]", '{count: "1"}', "{count: 0}"),
        (ROWS, "$[?@.id == {digits}]", "{count: 1}", "{count: 0}"),
        (ROWS, "$[?@.ref == {seven}]", "{count: 1}", "{count: 0}"),
        (ROWS, "$[?{words} == @.name]", "{count: 1}", "{count: 0}"),
        (ROWS, "$[?@.ref == 7]", "{count: 0}", "{count: 1}"),
        (ROWS, "$[0].sum", "0.12345678901234567891", "0.12345678901234567892"),
        (ROWS, "$[0].sum", "{at_most: 0.12345678901234567891}", "{at_least: 0.12345678901234567892}"),
        (ROWS, "$[0].price", "19.9", "{not: 19.900}"),
        (ROWS, "$[1].price", "19.95", "19.94"),
        ("[[19.90]]", "$[0]", "[19.9]", "[19.91]"),
        ("5", "$", "5", "6"),
        ('"[5"', "$", '"[5"', "5"),
        ("false", "$", "false", "true"),
        ("null", "$", "null", "{exists: false}"),
    ],
)
def test_numbers_are_compared_exactly(lab: Lab, answer: str, path: str, right: str, wrong: str) -> None:
    values = 'values: {price: 19.900, digits: "1234567890123456789", seven: "7", words: a b}'
    sent(lab, f'{{get: /, {values}, expect: {{json: {{"{path}": {right}}}}}}}', answer)
    with pytest.raises(Broken) as raised:
        sent(lab, f'{{get: /, {values}, expect: {{json: {{"{path}": {wrong}}}}}}}', answer)
    assert raised.value.explanation.texts(EXPECTED)[0].startswith("$")


@pytest.mark.parametrize(("answer", "path"), [('"OK"', "$.errors"), (ROWS, "$[{words}]"), ("[" * 9000, "$")], ids=len)
def test_a_json_path_that_cannot_be_evaluated_proves_no_absence(lab: Lab, answer: str, path: str) -> None:
    with pytest.raises(Broken):
        sent(lab, f'{{get: /, values: {{words: a b}}, expect: {{json: {{"{path}": {{count: 0}}}}}}}}', answer)


def test_a_bare_value_is_kept(lab: Lab) -> None:
    scenario(lab, 'adds: {post: /, keep: {bill: $}}\nsees: {get: "/{bill}"}', "41").does("Ann", "adds and sees")
    assert lab.shop.received[-1].path == "/41"


@pytest.mark.parametrize(
    ("body", "json"),
    [
        ('graphql: "{me{id}}"', {"query": "{me{id}}"}),
        ('graphql: "{n}", variables: {a: "{n}"}', {"query": "{n}", "variables": {"a": 3}}),
        ("""graphql: '{ a(b: {n}, c: ")x{n}") {n} }'""", {"query": '{ a(b: 3, c: ")x3") {n} }'}),
        ('graphql: "{ a(b: {env: PROD}) {name} }"', {"query": "{ a(b: { env: PROD}) {name} }"}),
        ('json: {query: "query { me {id} you {{id}} a{n} }"}', {"query": "query { me {id} you {id} a3 }"}),
    ],
)
def test_graphql_braces_are_distinguished_from_placeholders(lab: Lab, body: str, json: Any) -> None:
    assert sent(lab, f"{{post: /, values: {{n: 3}}, {body}}}", {"data": {}}).json == json


def test_a_search_query_is_not_mistaken_for_graphql(lab: Lab) -> None:
    assert sent(lab, '{post: /, json: {query: "{id}"}}', REFUSED).json["query"].startswith("hf")


@pytest.mark.parametrize(
    "action",
    [
        'post: /, graphql: "{ me { id } }"',
        'post: /, graphql: "{ me { id } }", expect: {status: 200, contains: me, json: {$.data.me.errors: {count: 0}}}',
        'post: /, json: [{query: "# mine\\nmutation Pay { pay }"}]',
        "post: /, json: {extensions: {persistedQuery: {sha256Hash: abc}}}",
        'post: /, text: \'{"query": "{ me }"}\'',
        'post: /, text: "{ me }"',
        'get: /, query: {query: "{ me }"}',
        'get: "/?query=%7Bme%7D"',
    ],
)
def test_the_errors_of_graphql_fail_an_action(lab: Lab, action: str) -> None:
    sent(lab, f"{{{action}}}", {"errors": [], "data": {"me": {}}})
    with pytest.raises(Broken) as raised:
        sent(lab, f"{{{action}}}", REFUSED)
    explanation = raised.value.explanation
    assert "GraphQL" in explanation.texts(EXPECTED)[0]
    assert "200: not allowed" in explanation.observations[0]


@pytest.mark.parametrize("expect", ["contains: not allowed", 'json: {"$.errors[0].extensions.code": FORBIDDEN}'])
def test_errors_may_be_expected(lab: Lab, expect: str) -> None:
    sent(lab, action := f'{{post: /, graphql: "{{ me }}", expect: {{{expect}}}}}', REFUSED)
    with pytest.raises(Broken):
        sent(lab, action, {"errors": [{"message": "the database is down"}]})


@pytest.mark.parametrize(
    ("action", "told"),
    [
        ('{get: /, graphql: "{ me }"}', "graphql is sent with post"),
        ("{post: /, graphql: {query: me}}", "write a query or mutation under graphql"),
        ("{post: /, variables: {a: 1}}", "write a query or mutation under graphql"),
        ('{post: /, json: {query: "{ me {name} }"}}', "a GraphQL query goes under `graphql`"),
        ('{get: /, expect: {status: "2xx"}}', "status"),
    ],
)
def test_an_invalid_action_is_rejected(lab: Lab, action: str, told: str) -> None:
    with pytest.raises(Refusal, match=told):
        sent(lab, action)


@pytest.mark.parametrize(
    ("more", "header", "value"),
    [
        ("", "X-Token", "s:a+b=="),
        (', regex: "s%3A(.*)"', "X-Token", "a+b=="),
        (', regex: "s:(.*)"', "X-Token", "a+b=="),
        (", raw: true", "X-Token", "s%3Aa+b%3D%3D"),
        ("", "Cookie", "s%3Aa+b%3D%3D"),
    ],
)
def test_a_kept_cookie_and_a_no_break_space_arrive_intact(lab: Lab, more: str, header: str, value: str) -> None:
    actions = f"opens: {{get: /, keep: {{it: {{cookie: t{more}}}}}}}\n"
    actions += f'acts: {{get: /, headers: {{{header}: "a=\u00a0{{it}}"}}}}'
    scenario(lab, actions, "", ("Set-Cookie", "t=s%3Aa+b%3D%3D")).does("Ann", "opens and acts")
    assert lab.shop.received[-1].headers[header] == f"a= {value}"


def test_a_variable_is_masked_before_its_action_is_performed(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("TEAM_KEY", "never-sent-4711")
    world = lab.scenario({"looks": {"get": "/", "headers": {"X-Key": "{env:TEAM_KEY}"}}}).world
    assert "never-sent-4711" in redact("it said never-sent-4711")
    installation_for(world)
    assert "never-sent-4711" not in redact("it said never-sent-4711")
