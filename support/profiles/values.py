"""Kinds of values that several sections of a profile have."""

from __future__ import annotations

import re
from typing import Annotated

from pydantic import AfterValidator, BeforeValidator

_NAME = re.compile(r"[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?")  # RFC 1123, as the API server demands it
_KEY = re.compile(r"[-\w.]{1,253}", re.ASCII)
_QUANTITY = re.compile(r"\+?(\d+\.?\d*|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][-+]?\d+)?")
# Words that answer "may it?" and not "why?".
_SWITCH = re.compile(
    r"y|n|yes|no|yep|yeah|nope|true|false|on|off|ok|okay|none|null|nil|na|never|always|not|do|don|dont|t|please|thanks"
    r"|way|(dis)?allow(ed)?|(en|dis)abled?|deny|denied|forbid(den)?|refused?|permitted|ja|nein|oui|non|s[ií]"
)


def reason(given: object) -> object:
    """A reason counts as a yes whatever it says, so one that is itself a yes or a no is refused."""
    words = re.findall(r"[^\W\d_]+", given.lower().replace("n/a", "")) if isinstance(given, str) else []
    if all(map(_SWITCH.fullmatch, words)):
        raise ValueError("this takes a reason in words, not a yes or a no; for no, leave it out")
    return given


def name(text: str) -> str:
    """The name of a Kubernetes object, or nothing."""
    if text and not _NAME.fullmatch(text):
        raise ValueError(f"{text[:80]!r} is no Kubernetes name, which has small letters, digits, - and . only")
    return text


def _needed(text: str) -> str:
    if not text:
        raise ValueError("it is empty")
    return text


def _secret_key(text: str) -> str:
    secret, _, key = text.partition("/")
    if text and not (_NAME.fullmatch(secret) and _KEY.fullmatch(key)):
        raise ValueError("it is not written in the right form")  # never what was given: it may be the password itself
    return text


def _quantity(text: str) -> str:
    if text and not _QUANTITY.fullmatch(text[:80]):
        raise ValueError(f"{text[:80]!r} is no Kubernetes quantity, such as 512Mi or 1Gi")
    return text


Reason = Annotated[str, BeforeValidator(reason)]
NameOrEmpty = Annotated[str, AfterValidator(name)]
Name = Annotated[NameOrEmpty, AfterValidator(_needed)]
SecretKeyOrEmpty = Annotated[str, AfterValidator(_secret_key)]
SecretKey = Annotated[SecretKeyOrEmpty, AfterValidator(_needed)]
Quantity = Annotated[str, AfterValidator(_quantity)]
