"""A value that is kept from a URL is percent-encoded once when it is sent again."""

import pytest

from holdfast.observer.agent.journeys.expectations import extract_value
from holdfast.observer.agent.journeys.links import render_url
from holdfast.profiles.actions import Action
from holdfast.profiles.sentences import with_raw_cookies
from support.tests.controls.control import fake


def kept_value(text, source, use):
    """Return the value that `source` keeps from a response, in a profile that also has the action `use`."""
    actions = {"registers": {"post": "/users", "keep": {"user": source}}, "goes on": use}
    prepared = with_raw_cookies({name: Action.model_validate(action) for name, action in actions.items()})
    response = fake(text=text, reply=fake(headers={"location": text}))
    return extract_value(response, prepared["registers"].keep["user"].model_dump(), {}, {})


@pytest.mark.parametrize(
    ("text", "source", "sent"),
    [
        ("/users/a%40b%2Fc%2541", {"header": "Location", "regex": "/users/(.+)"}, "a%40b%2Fc%2541"),
        ("users?name=a+b%2B", {"header": "Location", "regex": "name=(.+)"}, "a%20b%2B"),
        ('<a href="/users/j%C3%BC+x">', {"regex": '/users/([^"]+)'}, "j%C3%BC%2Bx"),
        ("<b>Code</b> 10%25", {"regex": r" (\S+)"}, "10%2525"),
    ],
    ids=["path", "query", "link", "no URL"],
)
def test_a_kept_value_is_encoded_once(text, source, sent):
    value = kept_value(text, source, {"get": "/users/{user}"})
    assert render_url("/users/{user}", {"user": value}, "") == f"/users/{sent}"


@pytest.mark.parametrize(
    "use", [{"get": "{user}"}, {"post": "/a", "text": "u={user}"}, {"post": "/a", "json": {"owner": "/users/{user}"}}]
)
def test_it_stays_encoded_where_nothing_would_encode_it_again(use):
    assert kept_value("/users/a%2Fb", {"header": "Location", "regex": "/users/(.+)"}, use) == "a%2Fb"


@pytest.mark.parametrize(
    "use",
    [
        {"post": "/a", "json": {"cursor": "{user}"}},
        {"get": "/a", "expect": {"contains": "{user}"}},
        {"get": "/a", "headers": {"X-User": "{user}"}},
        {"get": "/a", "basic": "{user}:x"},
        {"get": "/login?next=/users/{user}"},
        {"steps": ['opens "{user}"']},
    ],
)
def test_a_use_that_was_never_encoded_too_often_gets_the_value_as_it_was(use):
    assert kept_value("/users/a%3D", {"header": "Location", "regex": "/users/(.+)"}, use) == "a%3D"


@pytest.mark.parametrize(("written", "kept"), [("ab+cd==", "ab+cd=="), ("ab%2Bcd%3D%3D", "ab+cd==")])
def test_a_token_keeps_its_plus_sign(written, kept):
    use = {"post": "/confirm", "form": {"token": "{user}"}}
    assert kept_value(f"/confirm?token={written}", {"header": "Location", "regex": "token=(.+)"}, use) == kept
