"""A journey whose password is an ordinary word keeps that word in its own texts, and hides it in responses."""

from __future__ import annotations

import pytest

from holdfast.base.errors import Broken
from holdfast.facts.redaction import MASK, REDACTOR
from holdfast.journeys.customer import ACTION, EXPECTED
from support.tests.journeys.lab import Lab
from support.tests.journeys.shop import ShopResponse


@pytest.mark.parametrize("word", ["admin", "shop"])
@pytest.mark.parametrize("expects_password", [False, True])
def test_only_the_password_is_masked(lab: Lab, monkeypatch, word: str, expects_password: bool) -> None:
    for name in ("_forms", "_normalised_forms"):  # later tests must not have this word masked
        monkeypatch.setattr(REDACTOR, name, frozenset())
    monkeypatch.setenv("CMS_PASSWORD", word)
    lab.shop.hook = lambda _: ShopResponse(200, f"{word} was sent")
    text = "Hello {env:CMS_PASSWORD}" if expects_password else f"Hello {word}"
    action = {"get": f"/{word}/", "headers": {"X-Key": "{env:CMS_PASSWORD}"}, "expect": {"contains": text}}
    with pytest.raises(Broken) as raised:
        lab.scenario({f"opens the {word} page": action}).does("a customer", f"opens the {word} page")
    explanation = raised.value.explanation
    assert explanation.texts(ACTION) == [f"opens the {word} page (GET /{word}/)"]
    assert explanation.texts(EXPECTED) == [f'a response with "Hello {MASK if expects_password else word}"']
    assert explanation.observations == (f"status 200: {MASK} was sent",)
