"""A recording together with a discovered namespace, and one of a website that withholds the Referer."""

import json
from pathlib import Path

import pytest
import yaml

from holdfast.commands.init import init
from holdfast.profiles import load_profile
from support.tests.init.recordings import HOME, TOKEN, draft_from_har, entry, sanitized
from support.tests.init.test_har import API, form

HEAD = "promises: [web]\ncluster: {namespace: till}\n"
DATABASE = "postgres:\n  db: {statefulset: db, service: db, account: {secret: db/password, user: app, database: app}}\n"
BLOCK = "  till:\n    url: 'http://till:8000'  # a remark\n    page: /\n"
OTHER = "  other: {url: 'http://other'}\n"


def made(discovered):
    Path("a.har").write_text(json.dumps({"log": {"entries": API}}))
    return "\n".join(init(lambda: discovered, har="a.har"))


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize(
    "sites",
    [
        BLOCK,
        "  till: {url: 'http://till:8000', page: /}\n",
        f"  till:\n    url: {HOME}\n    page: /  # a remark\n{OTHER}",
        f"{OTHER}  till: {{url: '{HOME}'}}\n",
    ],
    ids=["the only one", "on one line", "first of two", "last of two"],
)
def test_the_journey_goes_below_the_discovered_website(sites):
    told = made(discovered := f"{HEAD}{DATABASE}web:\n{sites}")
    whole = yaml.safe_load(Path("holdfast.yaml").read_text())
    journey, actions = whole["web"]["till"].pop("journey"), whole["web"]["till"].pop("actions")
    assert (whole, journey["first"] in actions) == (yaml.safe_load(discovered), True)
    assert load_profile("holdfast.yaml").web["till"].journey
    assert "When the primary database crashes\n" in Path("features/journey.feature").read_text()
    assert ("holdfast test features/journey.feature" in told, "comes from the recording" in told) == (True, False)
    assert not Path("holdfast.har.yaml").exists()


def test_without_a_database_no_scenario_crashes_one():
    assert "journey.feature" not in made(f"{HEAD}web:\n{BLOCK}")
    assert load_profile("holdfast.yaml").web["till"].journey


def test_no_website_is_guessed_among_several():
    told = made(discovered := f"{HEAD}web:\n{BLOCK}{OTHER}")
    assert "Copy `journey` and `actions` from holdfast.har.yaml" in told
    assert Path("holdfast.yaml").read_text() == discovered


@pytest.mark.parametrize("as_exported", [list, sanitized])
@pytest.mark.parametrize("sent", [{}, {"Referer": f"{HOME}/"}], ids=["no-referrer", "strict-origin"])
def test_submit_names_the_page_of_a_form_that_is_sent_elsewhere(tmp_path, sent, as_exported):
    entries = [
        entry("GET /", answer="<h1>Till</h1>"),
        entry("GET /orders/new", answer=form('<input name="reference">', "/orders/save")),
        entry("POST /orders/save", 302, form={"csrf": TOKEN, "reference": "Ring"}, sent=sent, got={"Location": "/"}),
    ]
    actions = draft_from_har(tmp_path, as_exported(entries)).actions
    assert [action["submit"] for action in actions.values() if "submit" in action] == ["/orders/new"]


@pytest.mark.parametrize(("platform", "pulls"), [("existing", True), ("kind", False), ("embedded", False)])
def test_the_pull_of_the_observer_is_mentioned_only_where_it_happens(monkeypatch, platform, pulls):
    monkeypatch.setenv("HOLDFAST_PLATFORM", platform)
    assert ("Docker Hub" in made(f"{HEAD}web:\n{BLOCK}")) == pulls
