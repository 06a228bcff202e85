"""What `holdfast init --openapi` makes of a document: names, requests, sign-ins and records."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml

from holdfast.journeys.drafting.openapi import from_openapi
from holdfast.observer.agent.journeys import templates
from holdfast.profiles.actions import placeholders
from support.tests.journeys.lab import Lab
from support.tests.journeys.shop import PASSWORDS

Object = dict[str, Any]
Draft = Callable[..., Object]
TEXT, NUMBER = {"type": "string"}, {"type": "integer"}
USER, PASSWORD = "{env:API_USER}", "{env:API_PASSWORD}"


def fields(*required: str, **properties: Any) -> Object:
    return {"type": "object", "required": list(required), "properties": properties}


def takes(schema: Any, media: str = "application/json", **more: Any) -> Object:
    return {"requestBody": {"content": {media: {"schema": schema, **more}}}}


def gives(schema: Any, status: str = "201") -> Object:
    return {"responses": {status: {"content": {"application/json": {"schema": schema}}}}}


def ref(name: str) -> Object:
    return {"$ref": f"#/components/schemas/{name}"}


@pytest.fixture
def site(tmp_path: Path) -> Draft:
    """The website that is drafted for these paths; the whole text is under `text`."""

    def draft(paths: Object, **top: Any) -> Object:
        version = {} if "swagger" in top else {"openapi": "3.1.0"}
        (file := tmp_path / "api.json").write_text(json.dumps({**version, "paths": paths, **top}))
        profile = from_openapi(str(file)).profile
        (found,) = yaml.safe_load(profile)["web"].values()
        return {**found, "text": profile}

    return draft


def test_a_draft_signs_in_writes_reads_back_and_cleans_up(site: Draft, lab: Lab, monkeypatch: Any) -> None:
    order = fields("reference", "quantity", reference=TEXT, quantity=NUMBER | {"minimum": 2})
    paths = {
        "/login": {"post": takes(fields(user=TEXT, password=TEXT)) | gives(fields(access=TEXT), "200")},
        "/orders": {"post": {"summary": "Place order"} | takes(order) | gives(fields(id=NUMBER))},
        "/orders/{orderId}": {"get": {}, "delete": {"operationId": "cancelOrder"}},
    }
    schemes = {"securitySchemes": {"jwt": {"type": "http", "scheme": "bearer"}}}
    actions = site(paths, servers=[{"url": "/api"}], components=schemes, security=[{"jwt": []}])["actions"]
    monkeypatch.setenv("API_USER", "clerk")
    monkeypatch.setenv("API_PASSWORD", PASSWORDS["clerk"])
    scenario = lab.scenario(actions)
    scenario.does("a customer", "signs in, places an order and gets an order")
    assert lab.shop.last("POST /api/orders").json["quantity"] == 2
    assert scenario.run_clean_ups() == []
    assert len(lab.shop.request_lines("DELETE /api/orders/")) == 1


@pytest.mark.parametrize(
    ("line", "told", "name"),
    [
        ("post /orders", {"summary": "Create Order"}, "creates an order"),
        ("post /users", {"summary": "Add a new user. Only for admins."}, "adds a new user"),
        ("get /users", {"summary": "Returns all users (paged)"}, "gets all users"),
        ("put /files", {"summary": "Copy or move user file"}, "copies or moves a user file"),
        ("get /tags", {"summary": "Tags of a repository", "operationId": "repoSearchTags"}, "searches tags"),
        ("get /orders", {"operationId": "orders_list"}, "lists orders"),
        ("get /orders", {"summary": "Orders List"}, "lists orders"),
        ("post /api/v2/categories", {}, "creates a category"),
        ("get /health", {"summary": '{"{[/*'}, "gets the health"),
        ("delete /addresses/{id}", {}, "deletes an address for address id {address_id}"),
        ("get /a/{ownerName}/{x}.json", {"summary": "Get files"}, "gets files for owner name {owner_name} and x {x}"),
    ],
)
def test_a_name_is_a_sentence_in_the_third_person(site: Draft, line: str, told: Object, name: str) -> None:
    method, path = line.split()
    assert list(site({path: {method: told}})["actions"]) == [name]


def test_no_two_operations_share_a_name(site: Draft) -> None:
    same = {"get": {"summary": "List keys"}}
    actions = site(dict.fromkeys(("/keys", "/v1/keys", "/teams/keys", "/v2/keys"), same))["actions"]
    assert list(actions) == ["lists keys", "gets the keys", "gets the keys of the team", "gets the keys variant 2"]


@pytest.mark.parametrize(
    ("top", "url", "path"),
    [
        ({"servers": [{"url": "https://u:pw@example.org/v1/"}]}, "https://example.org", "/v1/a"),
        ({"servers": [{"url": "http://{h}:81", "variables": {"h": {"default": "b"}}}]}, "http://b:81", "/a"),
        ({"servers": [{"url": "http://localhost:8000/v1"}], "info": {"title": "Till"}}, "http://till", "/v1/a"),
        (
            {"swagger": "2.0", "host": "example.org", "basePath": "/v2", "schemes": ["http"]},
            "http://example.org",
            "/v2/a",
        ),
        ({"swagger": "2.0"}, "http://site", "/a"),
    ],
)
def test_the_server_gives_url_and_paths(site: Draft, top: Object, url: str, path: str) -> None:
    found = site({"/a": {"get": {"summary": "Get all"}}}, **top)
    assert (found["url"], found["page"], found["actions"]) == (url, path, {"gets all": {"get": path}})


def test_required_parameters_have_their_example_or_stand_in_the_sentence(site: Draft) -> None:
    needed = {"in": "query", "required": True}
    shared = [{"name": "sort", "schema": {"default": "old"}, **needed}, {"name": "page", "in": "query"}]
    own = [
        {"name": "sort", "schema": {"enum": ["new"]}, **needed},
        {"name": "q", **needed},
        {"name": "tag", "example": ["a", "b"], "explode": False, **needed},
        {"name": "X-Dry", "examples": {"one": {"value": True}}, **needed, "in": "header"},
    ]
    assert site({"/rings": {"parameters": shared, "get": {"parameters": own}}})["actions"] == {
        "gets the rings for q {q}": {
            "get": "/rings",
            "query": {"sort": "new", "q": "{q}", "tag": "a,b"},
            "headers": {"X-Dry": "true"},
        }
    }


@pytest.mark.parametrize(
    ("schema", "sent"),
    [
        (fields("a", "b", a=TEXT | {"default": "no"}, b={"type": "boolean"}, c=TEXT), {"a": "no", "b": False}),
        (fields("a", "b", a=TEXT | {"format": "email"}, b=TEXT | {"readOnly": True}), {"a": "{id}@example.org"}),
        (fields("a", a={"type": ["null", "integer"], "exclusiveMinimum": 5}), {"a": 6}),
        (fields("a", a={"type": "number", "minimum": 0, "maximum": 1, "exclusiveMaximum": True}), {"a": 0.5}),
        (fields("a", a=TEXT | {"minLength": 2, "maxLength": 3}), {"a": "xx"}),
        (fields(id=NUMBER | {"example": 7}, name=TEXT, size=NUMBER | {"examples": [3]}), {"size": 3, "name": "{id}"}),
        ({"example": {"id": 7, "title": "Ring", "note": None}}, {"title": "{id}"}),
        ({"allOf": [fields("a", a=NUMBER), {"oneOf": [fields("b", b={"const": "x"})]}]}, {"a": 1, "b": "x"}),
        (fields("a", a={"type": "array", "minItems": 2, "items": NUMBER}), {"a": [1, 1]}),
        (fields("a", "b", a=NUMBER | {"minimum": "18"}, b=NUMBER | {"example": "7"}), {"a": 18, "b": 7}),
        (ref("Chain"), {"size": 1, "next": None}),
        (ref("Itself"), {"a": 1}),
    ],
)
def test_a_body_is_the_least_that_the_schema_allows(site: Draft, schema: Object, sent: Any) -> None:
    schemas = {
        "Chain": fields("size", "next", size=NUMBER, next={"anyOf": [ref("Chain"), {"type": "null"}]}),
        "Itself": {"allOf": [ref("Itself"), fields("a", a=NUMBER)]},
    }
    actions = site({"/rings": {"post": takes(schema)}}, components={"schemas": schemas})["actions"]
    assert actions["creates a ring"]["json"] == sent


def test_drafting_a_recursive_schema_terminates(site: Draft) -> None:
    tree = fields(*"abcdefgh", **dict.fromkeys("abcdefgh", ref("Tree")))
    found = site({"/trees": {"post": takes(ref("Tree"))}}, components={"schemas": {"Tree": tree}})
    assert list(found["actions"]["creates a tree"]["json"]) == list("abcdefgh")
    assert len(found["text"]) < 20_000


def test_forms_and_bodies_of_swagger_2(site: Draft) -> None:
    form = [{"in": "formData", "name": "size", "type": "integer", "required": True, "default": 52}]
    whole = [{"in": "body", "name": "body", "schema": {"$ref": "#/definitions/a~1b"}}]
    paths = {"/rings": {"post": {"parameters": form, "responses": {"302": {}}}, "put": {"parameters": whole}}}
    assert list(site(paths, swagger="2.0", definitions={"a/b": fields("a", a=NUMBER)})["actions"].values()) == [
        {"post": "/rings", "form": {"size": 52}, "expect": {"status": [302]}},
        {"put": "/rings", "json": {"a": 1}},
    ]


def test_an_example_is_sent_as_it_stands_and_can_name_no_secret(site: Draft) -> None:
    example = {"a": "Dear {name}", "b": "no", "c": "007", "d": "x: #\n\u201cy\u201d", "e": 1e-7, "f": "{env:HOME}"}
    sent = site({"/mails": {"put": takes({}, example=example)}})["actions"]["replaces the mails"]["json"]
    assert list(placeholders(sent)) == []
    assert templates.render_json(sent, {}) == example | {"f": "{ env:HOME}"}


def _records(key: str, post: Object) -> Object:
    return {"/rings": {"post": post}, f"/rings/{{{key}}}": {"get": {}, "delete": {}}}


@pytest.mark.parametrize(
    ("key", "post", "keep", "path"),
    [
        ("ringId", gives(fields(id=NUMBER)), "$.id", "/rings/{ring}"),
        ("slug", gives(fields(data=fields(id=NUMBER, slug=TEXT))), "$.data.slug", "/rings/{ring}"),
        ("id", {}, "$.id", "/rings/{ring}"),
        ("key", {"responses": {"201": {"headers": {"Location": {}}}}}, "Location", "/rings/{ring}"),
        ("code", takes(fields("code", code=TEXT | {"example": "gold"})), "", "/rings/{id}"),
    ],
)
def test_a_creation_is_paired_with_its_item(site: Draft, key: str, post: Object, keep: str, path: str) -> None:
    actions = site(_records(key, post))["actions"]
    created = actions["creates a ring"]
    kept = created.get("keep", {}).get("ring", "")
    assert (kept["header"] if isinstance(kept, dict) else kept) == keep
    assert (actions[created["confirmed_by"]], actions[created["undone_by"]]) == ({"get": path}, {"delete": path})
    assert keep or created["json"] == {"code": "{id}"}


@pytest.mark.parametrize(
    ("key", "post"),
    [("index", gives(fields(id=NUMBER))), ("id", takes(fields("id", id=NUMBER)) | gives(fields(id=NUMBER)))],
    ids=["the id is not the key", "the key is fixed"],
)
def test_no_clean_up_is_drafted_that_could_hit_a_real_record(site: Draft, key: str, post: Object) -> None:
    assert not {"confirmed_by", "undone_by"} & site(_records(key, post))["actions"]["creates a ring"].keys()


def test_a_nested_resource_uses_the_id_kept_from_its_parent(site: Draft) -> None:
    found = site(_records("id", {}) | {"/rings/{r}/stones": {"post": {}}, "/rings/{ring_id}/stones/{id}": {"get": {}}})
    assert found["actions"]["gets a stone"] == {"get": "/rings/{ring}/stones/{stone}"}
    assert "# nothing removes what this creates" in found["text"]
    assert "# journey: {again: creates a ring}" in found["text"]


def _sending(name: str, value: str) -> Object:
    return {"get": "/v1/me", "headers": {name: value}, "then_send": {name: value}}


def _asking(url: str, **more: str) -> Object:
    form = {"grant_type": "password", "username": USER, "password": PASSWORD, **more}
    kept = {"keep": {"token": "$.access_token"}, "then_send": {"Authorization": "Bearer {token}"}}
    return {"post": url, "form": form, **kept}


@pytest.mark.parametrize(
    ("scheme", "action"),
    [
        ({"type": "http", "scheme": "Basic"}, {"get": "/v1/me", "basic": f"{USER}:{PASSWORD}"}),
        ({"type": "basic"}, {"get": "/v1/me", "basic": f"{USER}:{PASSWORD}"}),
        ({"type": "http", "scheme": "bearer"}, _sending("Authorization", "Bearer {env:API_TOKEN}")),
        ({"type": "apiKey", "in": "header", "name": "X-Key"}, _sending("X-Key", "{env:API_KEY}")),
        ({"type": "apiKey", "in": "cookie", "name": "sid"}, _sending("Cookie", "sid={env:API_KEY}")),
        ({"type": "oauth2", "flows": {"password": {"tokenUrl": "token"}}}, _asking("/v1/token")),
        (
            {"type": "oauth2", "flow": "password", "tokenUrl": "https://id.example.org/t", "scopes": {"read": ""}},
            _asking("https://id.example.org/t", scope="read"),
        ),
    ],
)
def test_a_security_scheme_becomes_a_sign_in(site: Draft, scheme: Object, action: Object) -> None:
    top = {"servers": [{"url": "/v1"}], "components": {"securitySchemes": {"key": scheme}}, "security": [{"key": []}]}
    assert site({"/rings": {"get": {}}, "/me": {"get": {}}}, **top)["actions"]["signs in"] == action


@pytest.mark.parametrize(
    "failing",
    [{"/demo": {"get": {"summary": "Always fails"}}}, {"/status": {"get": gives(TEXT, "503")}}, {"/oops": {"get": {}}}],
)
def test_the_page_is_not_one_that_is_meant_to_fail(site: Draft, failing: Object) -> None:
    found = site(failing | {"/rings": {"get": {}}, "/shipping": {"get": {}}})
    assert found["page"] == "/rings"
    assert "page: /rings   # a guess" in found["text"]


def test_a_key_in_the_query_goes_with_each_request_that_needs_it(site: Draft) -> None:
    schemes = {"securitySchemes": {"key": {"type": "apiKey", "in": "query", "name": "k"}}}
    found = site({"/a": {"get": {}}, "/b": {"get": {"security": []}}}, components=schemes, security=[{"key": []}])
    assert list(found["actions"].values()) == [{"get": "/a", "query": {"k": "{env:API_KEY}"}}, {"get": "/b"}]
    assert found["page"] == "/b"


@pytest.mark.parametrize(
    ("post", "why"),
    [
        ({"deprecated": True}, "it is deprecated"),
        (takes({}, "multipart/form-data"), "it takes multipart/form-data, which cannot be drafted from OpenAPI"),
        (takes(ref("Gone")), "it refers to #/components/schemas/Gone, which does not exist"),
        (takes(ref("Loop")), "its `$ref` references are circular"),
        (takes({"$ref": "https://example.org/a.json"}), "it refers to a URL"),
        (takes({"$ref": "../a.json"}), "it refers to ../a.json, outside the document's folder"),
    ],
)
def test_unsupported_operations_are_listed_with_the_reason(site: Draft, post: Object, why: str) -> None:
    found = site({"/rings": {"get": {}, "post": post}}, components={"schemas": {"Loop": ref("Loop")}})
    assert list(found["actions"]) == ["gets the rings"]
    assert f"#   POST /rings: {why}" in found["text"]


def test_references_lead_through_files_in_its_folder(site: Draft, tmp_path: Path) -> None:
    (tmp_path / "parts").mkdir()
    (tmp_path / "parts/rings.yaml").write_text(yaml.safe_dump({"post": takes({"$ref": "models.yaml#/Ring"})}))
    models = {"Ring": fields("size", size={"$ref": "#/Size"}), "Size": {"default": 52}}
    (tmp_path / "parts/models.yaml").write_text(yaml.safe_dump(models))
    assert site({"/rings": {"$ref": "parts/rings.yaml"}})["actions"]["creates a ring"]["json"] == {"size": 52}
