"""Kinds of values that several sections of a profile have."""

from __future__ import annotations

import re
from typing import Annotated

from pydantic import AfterValidator

_NAME = re.compile(r"[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?")  # RFC 1123, as the API server demands it
_KEY = re.compile(r"[-\w.]{1,253}", re.ASCII)
_QUANTITY = re.compile(r"\+?(\d+\.?\d*|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][-+]?\d+)?")
_SWITCH = re.compile(r"[yn01]|yes|no|yep|yeah|nope|true|false|on|off|ok|okay|none|null|nil|ja|nein|oui|non|s[ií]")
# A text of these words alone, with one of the first kind, says "not allowed".
_DENIAL = re.compile(
    r"no|false|off|none|never|not|don|dont|disallow(ed)?|disabled?|deny|denied|forbid(den)?|refused?|prohibited"
    r"|unacceptable"
)
_FILLER = re.compile(r"do|t|please|thanks|way|it|is|at|all|here|ok|allow(ed)?|enabled|permitted|accept(ed|able)?")
_BEGINS_WITH_NO = re.compile(r"\W*(no|false|off|never)\s*([,;:.!(#\u2013\u2014]|-\s)")
_PLACEHOLDER = re.compile(r"\$[{(]|\{\{|^\s*(\$\w+|%\w+%|<[^<>]*>|(?i:todo|tbd|fixme)\W*|\.\.\.)\s*$")
_NO_REASON = "this takes a reason in words, not a yes or a no; for no, leave it out"


def reason(given: object) -> object:
    """A reason counts as a yes whatever it says, so one that is itself a yes or a no is refused."""
    if not isinstance(given, str) or (given and all(map(_SWITCH.fullmatch, re.findall(r"\w+", given.lower())))):
        raise ValueError(_NO_REASON)
    return given


def consent(given: object) -> object:
    """A reason that switches a guard off: whatever reads as "not allowed", or was never filled in, is refused, too."""
    if _PLACEHOLDER.search(str(given)):
        raise ValueError("this is a placeholder that nothing has filled in; write the reason, or leave it out")
    text = re.sub(r"data[ _-]?loss", " ", str(reason(given)).lower().replace("n/a", "none"))
    words = [word for word in re.findall(r"\w+", text) if not _FILLER.fullmatch(word)]
    if _BEGINS_WITH_NO.match(text) or (words and all(map(_DENIAL.fullmatch, words))):
        raise ValueError(_NO_REASON)
    return given


def name(text: str) -> str:
    """The name of a Kubernetes object, or nothing."""
    if text and not _NAME.fullmatch(text):
        rule = "which has up to 253 small letters, digits, - and ., and neither of the last two at an end"
        raise ValueError(f"{text[:80]!r} is no Kubernetes name, {rule}")
    return text


def _namespace(text: str) -> str:
    if not _NAME.fullmatch(text) or "." in text:
        raise ValueError(f"{text[:80]!r} is no name of a namespace, which has small letters, digits and - only")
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


def _credential(text: str) -> str:
    return text if re.fullmatch(r"env:[A-Za-z_]\w*", text) else _secret_key(text)


def _quantity(text: str) -> str:
    if text and not _QUANTITY.fullmatch(text[:80]):
        raise ValueError(f"{text[:80]!r} is no Kubernetes quantity, such as 512Mi or 1Gi")
    return text


Namespace = Annotated[str, AfterValidator(_namespace)]
NameOrEmpty = Annotated[str, AfterValidator(name)]
Name = Annotated[NameOrEmpty, AfterValidator(_needed)]
SecretKeyOrEmpty = Annotated[str, AfterValidator(_secret_key)]
SecretKey = Annotated[SecretKeyOrEmpty, AfterValidator(_needed)]
Credential = Annotated[str, AfterValidator(_credential)]  # also env:<VARIABLE> of a container, or nothing
Quantity = Annotated[str, AfterValidator(_quantity)]
