"""A draft neither repeats nor removes what a team already has, and shows no credential."""

import pytest

from support.tests.init.recordings import HOME, draft_from_curl, draft_from_har, entry

ORDERS = entry("GET /api/orders", answer=[{"id": 41}])


def created(path, name="milk", **more):
    record = {"id": 5, "name": name}
    return [
        entry(f"POST {path}", 201, record, json_body={"name": name, **more}),
        entry(f"GET {path}?q={name}", answer=[record]),
    ]


@pytest.mark.parametrize("line", ["DELETE /api/orders/41", "POST /api/orders/41/cancel", "PATCH /api/orders/41"])
def test_no_action_changes_whichever_record_a_list_shows_first(tmp_path, line):
    draft = draft_from_har(tmp_path, [ORDERS, entry(line, 204, json_body={})])
    assert "$[0]" not in draft.text
    assert "a record that the recording did not create" in draft.text


@pytest.mark.parametrize(
    "entries",
    [
        created("/api/transfers"),
        created("/api/invitations"),
        [entry("POST /checkout/pay", 200, {}, json_body={"amount": 3}), *created("/api/orders")],
    ],
    ids=["transfer", "invitation", "payment"],
)
def test_a_journey_that_pays_sends_or_removes_is_only_proposed(tmp_path, entries):
    draft = draft_from_har(tmp_path, entries)
    assert draft.journey is None
    assert "# journey: {again: " in draft.text
    assert "The `journey` is commented out" in draft.output


def removed(path):
    return entry(f"DELETE {path}/5", 204)


def test_a_journey_whose_records_nothing_removes_is_only_proposed(tmp_path):
    draft = draft_from_har(tmp_path, created("/api/notes"))
    assert (draft.journey, "# journey: {again: creates a note}" in draft.text) == (None, True)
    assert 'nothing removes what "creates a note" writes' in draft.output


@pytest.mark.parametrize(
    ("path", "fields", "key"),
    [
        ("/api/products", {"sku": "R-100"}, "sku"),
        ("/api/coupons", {"code": "SUMMER"}, "code"),
        ("/api/notes", {"colour": "red"}, ""),
    ],
)
def test_a_creation_that_may_overwrite_a_record_by_its_key_is_commented_out(tmp_path, path, fields, key):
    draft = draft_from_har(tmp_path, [*created(path, **fields), removed(path)])
    assert (f"may overwrite an existing record with the same {key}" in draft.text) == bool(key)
    assert ("\n        post:" in draft.text, "\n        delete:" in draft.text) == (not key, not key)


def test_a_harmless_write_is_preferred_and_needs_no_cart(tmp_path):
    cart = entry("POST /cart/add", 200, {}, json_body={"sku": 3})
    entries = [cart, *created("/api/payments", "rent"), *created("/api/reviews"), removed("/api/reviews")]
    assert draft_from_har(tmp_path, entries).journey == {"again": "creates a review"}


@pytest.mark.parametrize("link", ["/orders.php?action=delete&id=4", "/deleteOrder/4"])
def test_a_link_that_deletes_is_not_the_journey(tmp_path, link):
    draft = draft_from_har(tmp_path, [entry("GET /orders", answer="<p>"), entry(f"GET {link}", answer="<p>")])
    assert draft.journey == {"again": "gets the orders"}


def test_a_record_that_a_write_only_names_is_not_removed(tmp_path):
    member = {"id": 41, "note": "hello there"}
    entries = [
        entry("POST /api/members", 200, member, json_body={"member_id": 41, "note": "hello there"}),
        entry("GET /api/members/41", answer=member),
        entry("DELETE /api/members/41", 204),
    ]
    assert "undone_by" not in draft_from_har(tmp_path, entries).text


@pytest.mark.parametrize("between", ["--next", "-:"])
def test_options_after_next_are_not_those_of_the_first_url(tmp_path, between):
    actions = draft_from_curl(tmp_path, f"curl {HOME}/a {between} -X DELETE {HOME}/b/3").all_actions
    assert list(actions.values()) == [{"get": "/a"}, {"delete": "/b/3"}]


@pytest.mark.parametrize(
    "rest",
    [
        "/a -H 'X-Key: hunter2'",
        "/a -H 'X-App-Key: hunter2'",
        "/a -H 'DD-APPLICATION-KEY: hunter2'",
        "/a -H 'Authentication: hunter2'",
        "/a?sessionKey=hunter2",
        "/login -d 'u=me&p=hunter2'",
        "/users/sign_in -d 'csrf=abc&usuario=me&senha=hunter2'",
        """/a --json '{"password": {"first": "hunter2", "second": "hunter2"}}'""",
        """/a --json '{"secrets": {"db": "hunter2"}}'""",
        r"""/a --json '{"name": "x", "a": "-----BEGIN EC PRIVATE KEY-----\nhunter2\n-----END EC PRIVATE KEY-----"}'""",
    ],
)
def test_no_credential_reaches_the_draft(tmp_path, rest):
    draft = draft_from_curl(tmp_path, f"curl {HOME}{rest}")
    assert "hunter2" not in draft.text
    assert "{env:" in draft.text


@pytest.mark.parametrize(
    "rest",
    [
        "/a?code=abc",
        "/a?p=abc",
        "/a -H 'X-Code: abc'",
        "/a?next=/b%3Fcode%3Dabc",
        "/verify -d code=abc",
        "/a?ticket=abc",
    ],
)
def test_a_credential_with_a_harmless_name_does_not_reach_the_draft(tmp_path, rest):
    draft = draft_from_curl(tmp_path, f"curl {HOME}{rest}")
    assert ("abc" in draft.text, "{env:" in draft.text) == (False, True)


@pytest.mark.parametrize(
    "rest", ["/a?p=2", "/a?p=12345", "/a?code=DE", "/a?t=1700000000000", "/a?q=abc&zip_code=10115", "/a -d code=sku-7"]
)
def test_an_ordinary_value_with_a_credential_like_name_needs_no_variable(tmp_path, rest):
    assert "{env:" not in draft_from_curl(tmp_path, f"curl '{HOME}{rest}'".replace(" -d ", "' -d '")).text


def test_a_value_chosen_from_a_list_needs_no_variable(tmp_path):
    entries = [entry("GET /api/colours", answer=[{"code": "gold"}]), entry("GET /api/rings?code=gold", answer=[])]
    assert "{env:" not in draft_from_har(tmp_path, entries).text


@pytest.mark.parametrize(
    "tasks", [created("/api/projects/41/tasks"), created("/api/tasks", project_id=41)], ids=["path", "body"]
)
@pytest.mark.parametrize("other", ["Live", "Sandbox"])
def test_a_write_stays_under_the_parent_that_was_chosen(tmp_path, tasks, other):
    projects = entry("GET /api/projects", answer={"items": [{"id": 41, "name": "Sandbox"}, {"id": 7, "name": other}]})
    draft = draft_from_har(tmp_path, [projects, *tasks])
    assert "[0]" not in draft.text
    assert "a record that the recording did not create" in draft.text
    if other == "Live":
        assert draft.actions["gets the projects"]["keep"] == {"project": "$.items[?@.name == 'Sandbox'].id"}
        assert "41" not in draft.text
    else:
        assert draft.journey == {"again": "gets the projects"}
        assert "creates a task" not in draft.actions


def test_new_and_read_only_rows_are_selected_by_position(tmp_path):
    board = {"id": 5, "name": "Plan", "columns": [{"id": 9}]}
    new = [entry("POST /api/boards", 201, board, json_body={"name": "Plan"}), *created("/api/columns/9/cards")]
    assert "$.columns[0].id" in draft_from_har(tmp_path, new).text
    assert "$[0].id" in draft_from_har(tmp_path, [ORDERS, entry("GET /api/orders/41", answer={})]).text


def test_a_deletion_reaches_no_further_than_its_record(tmp_path):
    query = "all=true&scope=all&purge_rest=yes&force=true&cascade=false&tenant=north&note_id=41"
    draft = draft_from_har(tmp_path, [*created("/api/notes"), entry(f"DELETE /api/notes/5?{query}", 204)])
    assert draft.actions[draft.actions["creates a note"]["undone_by"]]["query"] == {
        "force": "true",
        "cascade": "false",
        "tenant": "north",
    }
    assert "may remove other records too: all, scope, purge_rest, note_id" in draft.text
    assert "although it sends tenant" in draft.text


def test_a_json_deletion_reaches_no_further_than_its_record(tmp_path):
    sent = {"id": 5, "options": {"deleteAll": True}, "confirm": True}
    draft = draft_from_har(tmp_path, [*created("/api/notes"), entry("POST /api/notes/delete", 200, {}, json_body=sent)])
    assert draft.actions[draft.actions["creates a note"]["undone_by"]]["json"] == sent | {
        "id": "{note}",
        "options": {"deleteAll": False},
    }
