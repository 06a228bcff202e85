"""Drafts from the shapes in which browsers, proxies and sanitizers export a request."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from holdfast.journeys.drafting.recording import from_har
from holdfast.journeys.drafting.recording.exchange import FORM
from support.tests.init.recordings import HOME, TOKEN, Draft, draft_from_curl, draft_from_har, entry

PARTS = "multipart/form-data; boundary=--cut"
HASH = {"persistedQuery": {"version": 1, "sha256Hash": "5e0c7a19" * 8}}
FILE = {"name": "{id}.png", "text": "{id}"}


def posted(media: str, **data: Any) -> Any:
    har_entry = entry("POST /a", answer={}, sent={"Content-Type": media, "Content-Length": "90"})
    har_entry["request"]["postData"] = {"mimeType": media, **data}
    return har_entry


def params(**fields: str) -> list[dict[str, str]]:
    return [{"name": name, "value": value} for name, value in fields.items()]


def parts(*heads: str) -> str:
    return (
        "".join(f"----cut\r\nContent-Disposition: form-data; {head}\r\n\r\n1\r\n" for head in heads) + "----cut--\r\n"
    )


def asks(sent: Any, answer: Any = None) -> Any:
    return entry("POST /graphql", answer=answer or {"data": {}}, json_body=sent)


def of_safari(folder: Path, entries: list[Any]) -> Draft:
    log = {"creator": {"name": "WebKit Web Inspector"}, "entries": entries}
    return Draft(from_har, folder / "till.har", json.dumps({"log": log}))


@pytest.mark.parametrize(
    ("request_", "expected"),
    [
        (posted(FORM, text="a=1%402&b=", params=params(a="1@2", b="")), {"form": {"a": "1@2", "b": ""}}),
        (posted(FORM, params=params(a="1%402", b="3+4", c="5%2f6")), {"form": {"a": "1@2", "b": "3 4", "c": "5/6"}}),
        (posted(FORM, params=params(a="1@2", b="3+4", c="5%25")), {"form": {"a": "1@2", "b": "3+4", "c": "5%25"}}),
        (posted(PARTS, text=parts("name=a")), {"headers": {"Content-Type": "multipart/form-data"}, "form": {"a": "1"}}),
        (
            posted(PARTS, text=parts("name=a; filename=b.png", "name=a; filename=c.png")),
            {"files": {"a": [FILE, FILE | {"name": "{id}1.png"}]}},
        ),
        (posted(PARTS, params=params(a="(binary)")), {"files": {"a": FILE | {"name": "{id}"}}}),
    ],
    ids=["both", "encoded", "decoded", "multipart", "two files", "unnamed file"],
)
def test_a_form_is_sent_as_it_was_recorded(request_: Any, expected: Any, tmp_path: Path) -> None:
    assert list(draft_from_har(tmp_path, [request_]).all_actions.values()) == [{"post": "/a", **expected}]


def test_a_request_whose_body_was_not_exported_is_not_sent_without_it(tmp_path: Path) -> None:
    draft = draft_from_har(tmp_path, [entry("GET /b"), posted(PARTS, text="", params=[])])
    assert list(draft.actions.values()) == [{"get": "/b"}]
    assert "POST /a: the recording lacks its body" in draft.text


def test_a_field_may_come_from_a_file(tmp_path: Path) -> None:
    (tmp_path / "count.txt").write_text("12")
    (action,) = draft_from_curl(tmp_path, f"curl {HOME}/orders -F 'n=<count.txt'").actions.values()
    assert action["form"] == {"n": "12"}


def sign_in_with_safari(method: str = "GET") -> list[Any]:
    page = f"<form method=post><input type=hidden name=csrf value={TOKEN}><input name=user><input name=password></form>"
    hop = entry("POST /login", 302, sent={"Content-Type": FORM}, got={"Location": "/home"})
    hop["response"]["redirectURL"] = "/home"
    led = entry(f"{method} /home", form={"csrf": TOKEN, "user": "clerk", "password": "typed-in"})
    led["request"]["postData"]["mimeType"] = ""
    times = ("2030-01-01T00:00:00Z", "1970-01-01T00:00:09Z", "2030-01-01T00:00:09Z")
    entries = (entry("GET /login", answer=page), hop, led)
    return [har_entry | {"startedDateTime": time} for har_entry, time in zip(entries, times, strict=True)]


def test_safari_has_the_body_of_a_form_on_the_page_to_which_it_led(tmp_path: Path) -> None:
    actions = of_safari(tmp_path, sign_in_with_safari()).actions
    assert (actions["signs in"]["submit"], set(actions["signs in"]["form"])) == ("/login", {"user", "password"})
    assert actions["gets the home"] == {"get": "/home"}


@pytest.mark.parametrize("method", ["GET", "POST"])
def test_without_the_redirect_that_form_is_not_sent_to_the_wrong_page(method: str, tmp_path: Path) -> None:
    draft = of_safari(tmp_path, sign_in_with_safari(method)[::2])
    assert list(draft.actions.values()) == [{"get": "/login"}, {"get": "/home"}]
    assert "Safari recorded only the redirect's target" in draft.text


@pytest.mark.parametrize("word", ["REDACTED", "[value redacted]", "<redacted>"])
def test_a_sanitizers_placeholder_is_not_treated_as_one_shared_credential(word: str, tmp_path: Path) -> None:
    signed = {"Authorization": word, "Cookie": word}
    login = entry("POST /api/login", answer={"token": word}, json_body={"email": word, "password": word})
    notes = entry("GET /api/notes", answer=[], sent=signed)
    action = draft_from_har(tmp_path, [login, notes]).actions["signs in"]
    assert action["json"] == {"email": "{env:TILL_USER}", "password": "{env:TILL_PASSWORD}"}
    assert (action["keep"], action["then_send"]) == ({"token": "$.token"}, {"Authorization": "Bearer {token}"})
    notes = entry("GET /api/notes", answer=[], sent={"Authorization": f"Token {word}"})
    assert "Token {env:TILL_TOKEN}" in draft_from_har(tmp_path, [notes]).text


@pytest.mark.parametrize(
    "command",
    [
        rf'curl "{HOME}/a?b=1^%^2C2^&c=3" --data-binary "^{{^\^"d^\^":^\^"5^$x^\^",^\^"e^\^":^\^"^ü^\^"^}}"',
        f'curl "{HOME}/a?b=1"%"2C2&c=3" ^\n -X POST --data-raw "{{""d"":""5$x"",""e"":""ü""}}"',
        f'curl.exe ^"{HOME}/a?b=1^%^2C2&c=3^" ^\n  --data-raw ' r'^"{\"d\":\"5\$x\",\"e\":\"^ü\"}^"',
        rf"""curl '{HOME}/a?b=1%2C2&c=3' --data-raw $'{{"d":"5$x","e":"\xfc"}}'""",
        rf"""curl '{HOME}/a?b=1%2C2&c=3' --data-raw $'{{"d":"5$x","e":"\xc3\xbc"}}'""",
    ],
    ids=["Chromium in one line", "Firefox with doubled quotes", "Firefox with carets", "Firefox for bash", "bytes"],
)
def test_copied_commands(command: str, tmp_path: Path) -> None:
    (action,) = draft_from_curl(tmp_path, command).all_actions.values()
    assert action == {"post": "/a", "query": {"b": "1,2", "c": "3"}, "json": {"d": "5$x", "e": "ü"}}


@pytest.mark.parametrize(
    ("sent", "key"),
    [
        ({"query": "query A { notes { id } } mutation B { deleteNotes { id } }", "operationName": "B"}, "json"),
        ({"query": "fragment F on Note { by { id } }\nmutation { deleteNotes { ...F } }"}, "graphql"),
        ({"query": 'mutation($how: How = {why: "a)"}) { gone: deleteNotes(how: $how) }'}, "graphql"),
        ([{"query": "{ notes { id } }"}, {"query": "mutation { deleteNotes }"}], "json"),
        ({"operationName": "deleteNotes", "extensions": HASH}, "json"),
    ],
    ids=["chosen", "fragment", "default", "batch", "persisted"],
)
def test_a_mutation_is_recognised_and_sent_unchanged(sent: Any, key: str, tmp_path: Path) -> None:
    draft = draft_from_har(tmp_path, [asks(sent)])
    assert draft.all_actions == {"deletes notes": {"post": "/graphql", key: sent if key == "json" else sent["query"]}}
    assert draft.journey is None


def test_a_persisted_query_is_only_proposed_as_the_journey_because_it_may_write(tmp_path: Path) -> None:
    draft = draft_from_har(tmp_path, [asks({"operationName": "GetNotes", "extensions": HASH})])
    ((name, action),) = draft.actions.items()
    assert (action["json"]["extensions"], f"# journey: {{again: {name}}}" in draft.text) == (HASH, True)


def test_a_sign_in_that_graphql_has_refused_is_left_out(tmp_path: Path) -> None:
    query = "mutation($password: String) { login(password: $password) }"
    entries = [
        asks({"query": query, "variables": {"password": "mistyped"}}, {"errors": [{"message": "no"}]}),
        asks({"query": query, "variables": json.dumps({"password": "typed-in"})}),
    ]
    (action,) = draft_from_har(tmp_path, entries).actions.values()
    assert (action["sign_in"], action["variables"]) == (True, {"password": "{env:TILL_PASSWORD}"})
