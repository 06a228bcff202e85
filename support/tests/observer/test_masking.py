"""A secret is found in every spelling, by the agent and by the redactor."""

from __future__ import annotations

import base64
import html
import json
from collections.abc import Callable
from urllib.parse import quote, quote_plus

import pytest

from holdfast.facts.redaction import Redactor
from holdfast.observer.agent.masking import MASK, redacted_excerpt

SECRETS = ['k3y/&<ü>+ "it\'s"\N{GRINNING FACE}z', "50%41\\n&amp;\\x=y", "a/b&c"]
SPELLINGS: list[Callable[[str], str]] = [
    str,
    lambda secret: json.dumps(secret)[1:-1].replace("/", "\\/").replace("&", "\\u0026").replace("<", "\\u003C"),
    lambda secret: json.dumps(json.dumps(secret)[1:-1])[1:-1],
    lambda secret: quote(secret, safe="&").replace("%2F", "%2f"),
    lambda secret: quote(quote_plus(secret)),
    html.escape,
    lambda secret: "".join(f"&#{ord(letter)};" for letter in secret),
    lambda secret: html.escape(quote(json.dumps(secret)[1:-1], safe="&")),
    lambda secret: repr(secret.encode())[2:-1],
]


@pytest.mark.parametrize("secret", SECRETS)
@pytest.mark.parametrize("spelt", SPELLINGS)
def test_only_the_secret_is_redacted(secret: str, spelt: Callable[[str], str]) -> None:
    (redactor := Redactor()).register(secret)
    text = '\\"a%20b\\":  &lt;{} is\\nunknown'
    assert redacted_excerpt(text.format(spelt(secret)), [secret]) == text.format(MASK)
    assert redactor.redact(text.format(spelt(secret))) == text.format(MASK)


@pytest.mark.parametrize("part", [slice(8), slice(-13, None), slice(5, 17)])
def test_a_truncated_secret_is_redacted(part: slice) -> None:
    secret = "made/up&only-for-this-test"
    assert redacted_excerpt(f"no key {quote(secret[part])}...", [secret]) == f"no key {MASK}..."


@pytest.mark.parametrize("user", ["a", "ab", "abc"])
def test_a_secret_inside_base64_is_redacted(user: str) -> None:
    coded = base64.b64encode(f"{user}:~~~~~~~~~~~~~~~~~~".encode()).decode()
    assert len(redacted_excerpt(quote(coded), ["~" * 18]).replace(MASK, "")) < 14


def test_a_secret_is_redacted_if_its_start_forms_an_escape_with_the_preceding_text() -> None:
    assert redacted_excerpt("100%abcdef", ["abcdef"]) == f"100%{MASK}"
