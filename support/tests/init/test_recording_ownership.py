"""A draft follows the ids that its recording created, and changes no other record."""

import re

import pytest

from support.tests.init.recordings import HOME, TOKEN, draft_from_curl, draft_from_har, entry, sanitized

UUID = "0b9f6c1e-52d7-4c1a-9a55-3f2e8d7c6b5a"
NOTE = {"id": 5, "title": "Buy milk", "project_id": 41, "parent": {"id": 3}, "tags": [{"id": 8}]}
OWN_NOTE = [
    entry("POST /api/notes", 201, NOTE, json_body={"title": "Buy milk"}),
    entry("GET /api/notes/5", answer=NOTE),
]


def sends(line, body=None, status=200, answer=None):
    return entry(line, status, answer or {}, json_body=body)


def form(action, fields=""):
    return f'<form method=post action="{action}"><input type=hidden name=csrf value={TOKEN}>{fields}</form>'


def writes_of(draft):
    return [name for name, action in draft.actions.items() if "get" not in action]


def editor_recording():
    """Return a session in a CMS: an autosave creates page 7 below page 3, which is published, viewed and deleted."""
    add, edit, delete = "/admin/pages/add/blog/article/3/", "/admin/pages/7/edit/", "/admin/pages/7/delete/"
    typed = {"csrf": TOKEN, "title": "Spring hours", "slug": "spring-hours", "revision_id": "1"}
    row = f'<a href="/admin/pages/3/">Home</a><a href="{edit}">\n <span>\n Spring hours </span></a>'
    to_parent = {"Location": "/admin/pages/3/"}
    return [
        entry(f"GET {add}", answer=form(add, "<input name=title><input name=slug><button>Save</button>")),
        entry(f"POST {add}", answer={"pk": 7, "url": edit}, form={"csrf": TOKEN, "title": "Spr", "slug": "spr"}),
        entry("POST /admin/ping/page/7/1/", answer={"session_id": 1}, form={"revision_id": "1"}),
        entry(f"POST {edit}", answer={"pk": 7}, form=typed),
        entry(f"POST {edit}", 302, form=typed | {"publish": "yes"}, got=to_parent, sent={"Referer": HOME + edit}),
        entry("GET /admin/pages/3/", answer=row),
        entry("GET /admin/pages/search/?q=Spring", answer=row),
        entry("GET /spring-hours/", answer="<h1>Spring hours</h1>"),
        entry(f"GET {delete}", answer=form(delete)),
        entry(f"POST {delete}", 302, form={"csrf": TOKEN}, got=to_parent),
    ]


@pytest.mark.parametrize("export", [list, sanitized, lambda entries: entries[1:]], ids=["full", "sanitized", "late"])
def test_a_page_that_an_autosave_created_is_followed_to_its_deletion(tmp_path, export):
    draft = draft_from_har(tmp_path, export(editor_recording()))
    write = draft.actions[draft.journey["again"]]
    assert write["submit"] == "/admin/pages/add/blog/article/3/"
    assert write["form"] == {"title": "{id}", "slug": "{id}", "publish": "yes"}
    assert draft.actions[write["undone_by"]] == {"steps": ["finds the page", "deletes a page"]}
    assert draft.actions["deletes a page"]["submit"] == "/admin/pages/{page}/delete/"
    assert not re.search("(?i)7|spring|/ping", draft.text)
    regex = draft.actions["finds the page"]["keep"]["page"]["regex"].replace("{id}", "hf1")
    links = '<a href="/pages/3/">Search: hf1</a><a href="/pages/7/"></a> hf1 <a href="/pages/12/"> <span>hf1</span></a>'
    assert re.findall(regex, links) == ["12"]


def test_without_its_creation_a_page_is_neither_changed_nor_read_repeatedly(tmp_path):
    draft = draft_from_har(tmp_path, editor_recording()[2:])
    assert (writes_of(draft), draft.journey) == ([], {"again": "gets the search"})
    assert "did not create (pages/7)" in draft.text
    assert "Actions commented out" in draft.output


@pytest.mark.parametrize(
    "request_",
    [
        sends("DELETE /api/notes/6"),
        sends("DELETE /api/notes/3"),
        sends(f"DELETE /api/notes/{UUID}"),
        sends("DELETE /api/notes/shopping"),
        sends("DELETE /api/notes"),
        sends("DELETE /api/notes?id=6"),
        sends("DELETE /api/notes/5?also=6"),
        sends("DELETE /api/projects/41"),
        sends("DELETE /api/tags/8"),
        sends("DELETE /api/users/5"),
        sends("PUT /api/teams/core/notes/5", {}),
        sends("PUT /api/settings", {"note_id": 5}),
        sends("PUT /api/accounts/6", {"password": "typed-in"}),
        sends("PATCH /api/notes/6", {"title": "Buy milk", "note_id": 5}),
        sends("POST /api/notes", {"id": 6, "title": "Other"}),
        sends("POST /api/notes", {"6": {"title": "Other"}}),
        sends("POST /api/notes/shopping", {"title": "Other"}),
        sends("POST /api/notes/shopping/archive", {}),
        sends("POST /api/notes/delete", {"ids": [5, 6]}),
        sends("POST /api/archive", {"notes": ["shopping"]}),
        sends("POST /api/likes", {"subject_link": "/api/notes/6"}),
        sends("POST /api/orders/41/refunds", {"name": "Late"}, 201),
        sends("POST /api/reset", {}),
        sends("POST /wiki/opening-hours", {"text": "Closed today"}),
        sends("POST /graphql", {"query": "mutation { deleteNote(id: 6) }"}),
        sends("POST /graphql", {"query": "mutation { addStar(noteId: 6) }"}),
        sends("POST /graphql", {"query": "mutation($n: ID) { archiveNote(id: $n) }", "variables": {"n": "abc"}}),
        entry("POST /post.php", 302, form={"post_ID": "6", "title": "Other"}),
        entry("POST /index.php?p=6", 302, form={"title": "Other"}),
        sends("POST /api/notes/6", {"title": "Other"}, 201),
        sends("POST /api/settings", {"name": "Other"}, 201),
        sends("POST /api/profile/update", {"name": "Other"}, 201),
        sends("POST /api/projects/41/transitions", {"to": "closed"}, 201, {"id": 9}),
        sends("PUT /api/notes", [{"id": 5}]),
        sends("POST /api/tags?_method=PUT", {"name": "Other"}),
        entry("POST /api/tags", json_body={}, sent={"X-HTTP-Method-Override": "DELETE"}),
        sends("POST /api/stock", {"sku": "AB-12", "quantity": 0}),
        sends("POST /api/posts", {"postid": 6, "title": "Other"}),
        sends("POST /api/users/6/cart", {"product_id": 3}),
        sends("POST /api/query", {"sql": "DELETE FROM notes"}),
        sends("POST /rpc", {"method": "note.delete", "params": [6]}),
        sends("POST /graphql", {"query": "mutation { createTag deleteAllNotes }"}),
        entry("POST /wiki/News", 302, form={"text": "Closed today"}),
        entry("POST /index.php?title=Main", 302, form={"text": "Closed today"}),
        entry("GET /post.php?post=6&action=trash"),
        entry("GET /done/6", 302, got={"Location": "/", "Set-Cookie": "flash=done"}),
        entry("GET /notes/6/toggle"),
        entry("GET /notes.php?action=delete&id=6"),
    ],
    ids=lambda request_: request_["request"]["url"].removeprefix(HOME),
)
def test_a_change_to_another_record_is_commented_out(tmp_path, request_):
    draft = draft_from_har(tmp_path, [*OWN_NOTE, request_])
    assert list(draft.actions) == ["creates a note", "finds the note"]
    assert "undone_by" not in draft.actions["creates a note"]
    assert "Not safe to run" in draft.text


def test_what_needs_an_unsafe_action_is_commented_out_too(tmp_path):
    cancel = sends("POST /api/orders/41/cancel", {}, answer={"ticket": TOKEN})
    draft = draft_from_har(tmp_path, [cancel, sends("POST /api/notes", {"ticket": TOKEN}, 201, NOTE), OWN_NOTE[1]])
    assert (draft.actions, draft.journey) == ({}, None)


@pytest.mark.parametrize(
    ("response", "key", "selector"),
    [
        ({"answer": {"data": {"uuid": UUID}}}, UUID, "$.data.uuid"),
        ({"answer": {"slug": "milk"}}, "milk", "$.slug"),
        ({"answer": [{"id": 5, "title": "Buy milk"}]}, "5", "$[?@.title == '{id}'].id"),
        ({"answer": {"url": "/notes/5/edit"}}, "5", {"json": "$.url", "regex": "/notes?/([^/?#]+)"}),
        ({"got": {"Location": "/notes/5"}}, "5", {"header": "Location", "regex": "/notes/([^/?#]+)"}),
        ({"got": {"Location": "/show?id=5"}}, "5", {"header": "Location", "regex": "[?&]id=([^&#]+)"}),
    ],
)
def test_a_key_is_kept_from_the_response_to_the_creation(tmp_path, response, key, selector):
    creation = entry("POST /notes", json_body={"title": "Buy milk"}, **response)
    actions = draft_from_har(tmp_path, [creation, sends(f"DELETE /notes/{key}")]).actions
    assert actions["creates a note"]["keep"] == {"note": selector}
    assert actions[actions["creates a note"]["undone_by"]] == {"delete": "/notes/{note}"}


@pytest.mark.parametrize(
    "entries",
    [
        [entry("GET /notes/5"), entry("POST /notes", 302, form={"title": "Milk"}, got={"Location": "/notes/5"})],
        [sends("POST /notes", {"day": "monday"}, answer={"id": 5})],
    ],
    ids=["redirect to an older record", "get or create"],
)
def test_not_every_returned_id_is_new(tmp_path, entries):
    assert writes_of(draft_from_har(tmp_path, [*entries, sends("DELETE /notes/5")])) == ["creates a note"]


def test_a_form_that_shows_text_is_an_edit(tmp_path):
    page = entry("GET /about", answer=form("/about", "<textarea name=text>Ours</textarea>"))
    assert not writes_of(
        draft_from_har(tmp_path, [page, entry("POST /about", 302, form={"csrf": TOKEN, "text": "Hi"})])
    )


@pytest.mark.parametrize("source", ["| jq .[0].id", "-d title=Milk | jq .parent.id"])
def test_a_script_deletes_only_what_it_created(tmp_path, source):
    draft = draft_from_curl(tmp_path, f"ID=$(curl {HOME}/notes {source})\ncurl -X DELETE {HOME}/notes/$ID")
    assert draft.all_actions.keys() - draft.actions.keys() == {"deletes a note"}


def test_a_record_is_created_and_deleted_under_the_same_parent(tmp_path):
    entries = [sends("POST /projects/41/notes", {"title": "Buy milk"}, 201, NOTE), sends("DELETE /projects/41/notes/5")]
    assert draft_from_har(tmp_path, entries).actions["deletes a note"] == {"delete": "/projects/41/notes/{note}"}
    assert not draft_from_har(tmp_path, entries[:1]).actions


@pytest.mark.parametrize(
    ("creation", "deletion"),
    [
        (entry("POST /pages/add?under=3", 302, form={"title": "Milk"}, got={"Location": "/pages/3"}), "/pages/3"),
        (sends("POST /comments", {"text": "Hi", "note_id": UUID}, 201, {"id": UUID}), f"/notes/{UUID}"),
        (sends("POST /notes/shopping/comments", {"text": "Hi"}, 201, {"id": UUID}), f"/notes/{UUID}"),
        (sends("POST /teams/41/users", {"who": "ann"}, 201, {"id": 7}), "/users/7"),
        (sends("POST /projects/41/notes", {"title": "Buy milk"}, 201, NOTE), "/notes/5/projects/41"),
        (sends("POST /blog/notes", {"title": "Buy milk"}, 201, NOTE), "/crm/notes/5"),
        (sends("POST /notes", {"title": "Buy milk", "project_attributes": {"id": 41}}, 201, NOTE), "/notes/5"),
    ],
    ids=["redirect", "echo", "parent's key", "link", "parent last", "same number", "nested update"],
)
def test_a_creation_does_not_make_an_existing_record_the_journeys_own(tmp_path, creation, deletion):
    actions = draft_from_har(tmp_path, [creation, sends(f"DELETE {deletion}")]).actions
    assert not [action for action in actions.values() if "delete" in action]


def test_a_record_may_have_the_same_number_as_its_parent(tmp_path):
    creation = sends("POST /notes", {"title": "Buy milk", "project_id": 5}, 201, NOTE)
    actions = draft_from_har(tmp_path, [creation, sends("DELETE /notes/5")]).actions
    assert actions["deletes a note"] == {"delete": "/notes/{note}"}


def test_a_form_that_shows_text_is_an_edit_wherever_it_is_sent(tmp_path):
    page = entry("GET /board", answer=form("/notes", "<input type=hidden name=n value=6><input name=title value=Ours>"))
    edit = entry("POST /notes", 302, form={"csrf": TOKEN, "n": "6", "title": "Hi"}, sent={"Referer": f"{HOME}/board"})
    assert not writes_of(draft_from_har(tmp_path, [page, edit]))


def test_a_record_that_autosaves_complete_is_written_as_a_whole(tmp_path):
    entries = [
        sends("POST /api/notes/autosave", {"title": "B"}, answer={"id": 5}),
        *(sends("PATCH /api/notes/5", {"title": title}) for title in ("Buy", "Buy m", "Buy milk")),
        entry("GET /api/notes?q=milk", answer=[NOTE]),
        sends("DELETE /api/notes/5"),
    ]
    draft = draft_from_har(tmp_path, entries)
    assert draft.actions[draft.journey["again"]] == {
        "steps": ["creates a note", "updates a note"],
        "confirmed_by": "finds the note",
        "undone_by": "deletes a note",
    }
    assert draft.actions["updates a note"] == {"patch": "/api/notes/{note}", "json": {"title": "{id}"}}


@pytest.mark.parametrize("removed", [{"id": "9"}, {"title": "Emma"}])
def test_a_verb_in_a_path_is_not_part_of_the_noun(tmp_path, removed):
    entries = [
        entry("POST /library/add_book", 302, form={"title": "Emma"}),
        entry("GET /library/books?title=Emma", answer='<tr><td><a href="/library/books/9">9</a><td>Emma</td></tr>'),
        entry("POST /library/remove_book", 302, form=removed),
    ]
    actions = draft_from_har(tmp_path, entries).actions
    assert list(actions)[:3] == ["adds a book", "finds the book", "removes a book"]
    assert "undone_by" in actions["adds a book"]


@pytest.mark.parametrize(
    "noise",
    [
        [sends("POST /api/heartbeat", {"name": "tab one"})],
        [sends("POST /api/seen", {"at": 1700000000 + second}) for second in range(3)],
        [sends(f"GET /api/unread?_={number}") for number in range(600)],
        [sends("GET https://live.example.org/unread")] * 9,
        [sends("POST https://stats.example.org/api/event", {"name": "view"})],
        [sends("POST https://stats.example.org/i", {"name": "view"}, 204)],
        [sends("OPTIONS https://api.example.org/notes")] * 9,
        [entry(f"POST https://blocked.example.org/{path}", 0, json_body={}) for path in "abc"],
        [entry(f"GET https://ads.example.net/{path}", 0) for path in "abc"],
    ],
    ids=["ping", "timer", "polling", "polled host", "analytics", "reports", "preflight", "no answer", "blocked frame"],
)
def test_noise_decides_neither_the_website_nor_the_journey(tmp_path, noise):
    draft = draft_from_har(tmp_path, [entry("GET /prices", answer="<p>"), *noise])
    assert (draft.site["url"], draft.journey, writes_of(draft)) == (HOME, {"again": "gets the prices"}, [])
