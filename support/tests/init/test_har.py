"""What `holdfast init --har` makes of a recording, and whether that works against a website."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from holdfast import cli
from holdfast.base.errors import ExitCode
from holdfast.journeys.drafting.recording import har
from holdfast.profiles import load_profile
from support.tests.init.recordings import HOME, TOKEN, draft_from_har, entry, sanitized
from support.tests.journeys.lab import Lab
from support.tests.journeys.shop import PASSWORDS

PASSWORD, BEARER = PASSWORDS["clerk"], {"Authorization": f"Bearer {TOKEN}"}
ORDER = {"id": 7, "reference": "My ring", "quantity": 2}
API = [
    entry("GET /", answer="<h1>Till</h1>"),
    entry("GET /app.js", kind="script"),
    entry("GET /logo", kind="image"),
    entry("POST https://stats.example.net/event", json_body={"page": "/"}),
    entry("POST /api/login", 401, {}, json_body={"user": "clerk", "password": "a typing error"}),
    entry("POST /api/login", answer={"access": TOKEN}, json_body={"user": "clerk", "password": PASSWORD}),
    entry("POST /api/orders", 201, ORDER, json_body={"reference": "My ring", "quantity": 2}, sent=BEARER),
    entry("GET /api/orders?reference=My+ring", answer=[ORDER], sent=BEARER),
    entry("DELETE /api/orders/7", 204, sent=BEARER),
    entry("POST /logout", 204, sent=BEARER),
]


def form(fields: str, action: str = "") -> str:
    return f'<form method="post" action="{action}"><input type="hidden" name="csrf" value="{TOKEN}">{fields}</form>'


FORMS = [
    entry("GET /login/", answer=form('<input name="user"><input type="password" name="password">')),
    entry(
        "POST /login/", 302, form={"csrf": TOKEN, "user": "clerk", "password": PASSWORD}, got={"Location": "/orders"}
    ),
    entry("GET /orders/new", answer=form('<input name="reference"><input name="quantity" value="1">')),
    entry(
        "POST /orders/new",
        302,
        form={"csrf": TOKEN, "reference": "My ring", "quantity": 1},
        got={"Location": "/orders/7"},
    ),
    entry("GET /orders?q=ring", answer='<input name="q" value="ring"><a href="/orders/7">My ring</a>'),
    entry("DELETE /api/orders/7", 204),
]


@pytest.mark.parametrize(
    "entries", [API, sanitized(API), FORMS, sanitized(FORMS)], ids=["api", "api-", "forms", "forms-"]
)
def test_the_journey_finds_a_lost_write_and_removes_only_its_own(
    entries: Any, lab: Lab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    draft = draft_from_har(tmp_path, entries)
    monkeypatch.setenv("TILL_PASSWORD", PASSWORD)
    theirs = lab.shop.order("somebody's", user="clerk")
    scenario = lab.scenario(draft.actions, journey=draft.journey)
    scenario.does("a customer", draft.journey["first"])
    scenario.repeats("the customer", draft.journey["again"])
    scenario.wait_for_successes()
    assert scenario.errors() == set()
    lab.shop.orders.pop()
    assert len(scenario.ledger().lost) == 1
    assert (scenario.run_clean_ups(), lab.shop.orders) == ([], [theirs])


def test_files_other_hosts_failures_and_the_sign_out_are_left_out(tmp_path: Path) -> None:
    draft = draft_from_har(tmp_path, API)
    assert list(draft.actions) == [
        "gets the start page",
        "signs in",
        "creates an order",
        "finds the order",
        "deletes an order",
    ]
    assert draft.site["url"] == HOME
    assert "stats.example.net" in draft.output
    assert "POST /logout: it signs out" in draft.text


def test_a_form_with_a_token_is_submitted_with_what_was_typed(tmp_path: Path) -> None:
    action = draft_from_har(tmp_path, FORMS).actions["creates an order"]
    assert (action["submit"], action["form"]) == ("/orders/new", {"reference": "{id}"})


@pytest.mark.parametrize(
    "request_",
    [
        entry("GET /a?api_key=s3cr3t-of-mine"),
        entry("GET /a?next=/b%3Faccess_token%3Ds3cr3t-of-mine"),
        entry("GET /a", sent={"X-Api-Key": "s3cr3t-of-mine"}),
        entry("GET /a", sent={"Authorization": 'Digest response="s3cr3t-of-mine", nc=1'}),
        entry("GET /a", sent={"Cookie": "visit=s3cr3t-of-mine"}),
        entry(f"GET /hooks/{TOKEN}"),
        entry(f"GET /a?{TOKEN}"),
        entry(f"GET /reset/{TOKEN}", 404),
        entry("POST /a", json_body={"card": {"number": "s3cr3t-of-mine"}}),
        entry("POST /a", json_body=[{"name": "password", "value": "s3cr3t-of-mine"}]),
        entry("POST /a", json_body={"note": "mine is s3cr3t-of-mine", "newPassword": "s3cr3t-of-mine"}),
        entry("POST /a", json_body={"harmless": TOKEN, "database": "postgres://me:s3cr3t-of-mine@db/x"}),
        entry("POST /a", json_body={"query": 'mutation { enter(password: "s3cr3t-of-mine") {id} }'}),
        entry("POST /a", form={"name": "a", "data": '{"secret": "s3cr3t-of-mine"}'}),
    ],
    ids=range(14),
)
def test_no_credential_reaches_the_draft(request_: Any, tmp_path: Path) -> None:
    draft = draft_from_har(tmp_path, [entry("GET /"), request_])
    assert "s3cr3t" not in (draft.text + draft.output).lower()
    assert TOKEN.lower() not in (draft.text + draft.output).lower()
    assert "{env:TILL_" in draft.text or "Left out" in draft.text


def test_a_recording_names_no_variable_or_secret_of_ours(tmp_path: Path) -> None:
    draft = draft_from_har(tmp_path, [entry("PUT /a/{env:HOME}", json_body={"a": "{env:HOME}", "{env:HOME}": "{id}"})])
    assert "{env:HOME}" not in draft.text
    assert "{{id}}" in draft.text


@pytest.mark.parametrize(
    ("giver", "keep"),
    [
        ({"answer": f'<meta name="csrf-token" content="{TOKEN}">'}, {"field": "csrf-token"}),
        ({"got": {"Set-Cookie": f"guard={TOKEN}; Path=/"}}, {"cookie": "guard"}),
        ({"got": {"X-Guard": TOKEN}}, {"header": "x-guard"}),
        ({"answer": {"a": {"b-c": TOKEN}}}, '$.a["b-c"]'),
        ({"answer": f"<script>csrfToken: '{TOKEN}'</script>"}, {"regex": r"csrfToken: '([\w.~%+=-]+)"}),
    ],
)
def test_a_token_is_kept_from_where_it_was_given(giver: Any, keep: Any, tmp_path: Path) -> None:
    actions = draft_from_har(
        tmp_path, [entry("GET /", **giver), entry("PUT /a", sent={"X-CSRF-Token": TOKEN})]
    ).all_actions
    assert actions["gets the start page"]["keep"] == {"csrf": keep}
    assert actions["replaces the a"]["headers"]["X-Csrf-Token"] == "{csrf}"


def test_a_short_id_is_kept_only_for_its_own_kind_and_a_cart_needs_a_session(tmp_path: Path) -> None:
    draft = draft_from_har(
        tmp_path,
        [
            API[5],
            entry("GET /api/products", answer=[{"id": 1}, {"id": 2, "name": "Ring"}]),
            entry("POST /api/cart", answer={}, json_body={"product_id": 2, "quantity": 2, "shelf_id": 2}),
            entry("POST /api/orders", 201, {}, json_body={"note": "Ring twice"}, got={"Location": "/api/orders/2"}),
        ],
    )
    assert draft.actions["creates a cart"]["json"] == {"product_id": "{product}", "quantity": 2, "shelf_id": 2}
    assert draft.actions["gets the products"]["keep"] == {"product": "$[?@.name == 'Ring'].id"}
    assert draft.actions["finds the order"]["get"] == "/api/orders/{order}"
    assert "# journey: {again: [signs in, gets the products, creates a cart, creates an order]}" in draft.text


def test_the_form_in_the_row_with_the_id_is_submitted(tmp_path: Path) -> None:
    rows = "".join(
        f"<li><b>{name}</b>{form('', f'/notes/{key}/delete')}</li>" for key, name in ((3, "Old"), (4, "Milk"))
    )
    back = {"sent": {"Referer": f"{HOME}/notes"}, "got": {"Location": "/notes"}}
    entries = [
        entry("POST /notes", 302, form={"text": "Milk"}, **back),
        entry("GET /notes", answer=rows),
        entry("POST /notes/4/delete", 302, form={"csrf": TOKEN}, **back),
    ]
    actions = draft_from_har(tmp_path, entries).actions
    assert actions["deletes a note"]["post"] == "/notes/{note}/delete"
    assert "{id}" in actions["finds the note"]["keep"]["note"]["regex"]
    assert actions[actions["creates a note"]["undone_by"]] == {"steps": ["finds the note", "deletes a note"]}


@pytest.mark.parametrize(
    "removal",
    [
        entry("DELETE /api/orders/6", 204),
        entry("DELETE /api/orders/7/lines/1", 204),
        entry("POST /api/orders/delete", json_body={"ids": [7, 6]}),
    ],
    ids=["another", "a part", "several"],
)
def test_deleting_another_record_is_not_drafted_as_clean_up(removal: Any, tmp_path: Path) -> None:
    action = draft_from_har(tmp_path, [*API[:8], removal]).actions["creates an order"]
    assert "confirmed_by" in action
    assert "undone_by" not in action


def test_graphql_is_named_and_read_back_by_its_operations(tmp_path: Path) -> None:
    def asks(query: str, variables: Any, data: Any) -> Any:
        return entry("POST /graphql", answer={"data": data}, json_body={"query": query, "variables": variables})

    entries = [
        asks(
            "mutation($title: String) { createNote(title: $title) {id} }", {"title": "Milk"}, {"createNote": {"id": 5}}
        ),
        asks("query($id: ID) { note(id: $id) {title} }", {"id": 5}, {"note": {"title": "Milk"}}),
        asks("mutation($id: ID) { deleteNote(id: $id) }", {"id": 5}, {"deleteNote": True}),
    ]
    actions = draft_from_har(tmp_path, entries).actions
    write = actions["creates a note"]
    assert (write["variables"], write["keep"]) == ({"title": "{id}"}, {"note": "$.data.createNote.id"})
    assert actions[write["confirmed_by"]]["expect"] == {"json": {"$.data.note.title": "{id}"}}
    assert actions[write["undone_by"]]["variables"] == {"id": "{note}"}


def test_the_api_of_a_page_may_have_a_host_of_its_own(tmp_path: Path) -> None:
    elsewhere = [entry(f"POST https://stats.example.net/{path}", json_body={}) for path in "abc"]
    draft = draft_from_har(tmp_path, [API[0], *elsewhere, entry("POST https://api.example.org/orders", json_body={})])
    assert (draft.site["url"], list(draft.actions)) == ("https://api.example.org", ["creates an order"])


def test_the_draft_becomes_the_profile_or_a_separate_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("a.har").write_text(json.dumps({"log": {"entries": API}}), encoding="utf-8-sig")
    assert cli.main(["init", "--har", "a.har"]) == cli.main(["init", "--har", "a.har"]) == ExitCode.OK
    assert load_profile("holdfast.yaml").web == load_profile("holdfast.har.yaml").web


@pytest.mark.parametrize(
    ("option", "content", "told"),
    [
        ("--har", "", "it is empty"),
        ("--har", "<html>", "it is not a HAR recording"),
        ("--har", '{"log": []}', "it lacks log.entries"),
        ("--har", '{"log": {"entries": [\n{', "cut off in line 2"),
        ("--har", "[" * 100_000, "it is not a HAR recording"),
        ("--har", "PK\x03\x04", "it is an archive"),
        ("--har", "curl http://a.example.org", "which --curl reads"),
        ("--har", '{"log": {"entries": [1, {"request": 2}]}}', "it has no request that can be converted to an action"),
        ("--har", json.dumps({"log": {"entries": [API[4]]}}), "POST /api/login: it failed with status 401"),
        ("--har", json.dumps({"log": {"entries": API[:1] * 501}}), "the limit is 500. Record one short journey"),
        ("--har", " " * 2**20 + "{}", "it is larger than 1 MB. Record one short journey"),
        ("--curl", "wget http://a.example.org", "it has no curl command"),
        ("--curl", '{"log": {}}', "a HAR recording, which --har reads"),
        ("--curl", "\ncurl 'http://a.example.org", "the quote in line 2 is never closed"),
        ("--curl", "curl " + "$(" * 50, "nests $(...) more than 10 levels"),
        ("--curl", "curl -s", "the command in line 1: it has no URL"),
        ("--curl", "curl -d @../x http://a.example.org", "a file from outside the folder"),
    ],
    ids=lambda value: value[:20],
)
def test_a_wrong_file_gets_one_line_and_nothing_is_written(
    option: str,
    content: str,
    told: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(har, "_MOST_MEGABYTES", 1)
    Path("given").write_text(content)
    assert cli.main(["init", option, "given"]) == ExitCode.USAGE
    (line,) = capsys.readouterr().err.splitlines()
    assert told in line
    assert [file.name for file in Path().iterdir()] == ["given"]
