"""Validated value types that several sections of a profile use."""

from __future__ import annotations

import re
from contextvars import ContextVar
from typing import Annotated

from pydantic import AfterValidator

KUBERNETES, COMPOSE, REMOTE = "kubernetes", "compose", "remote"
# The platform of the profile that is being validated. Plugins' sections are validated without pydantic's context.
VALIDATED_PLATFORM = ContextVar("validated_platform", default=KUBERNETES)

_VARIABLE = re.compile(r"env:[A-Za-z_]\w*")
_COMPOSE_NAME = re.compile(r"[\w.-]{1,253}", re.ASCII)
_NAME = re.compile(r"[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?")  # RFC 1123, as the API server demands it
_KEY = re.compile(r"[-\w.]{1,253}", re.ASCII)
_QUANTITY = re.compile(r"\+?(\d+\.?\d*|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][-+]?\d+)?")
_YES_OR_NO = re.compile(r"[yn01]|yes|no|yep|yeah|nope|true|false|on|off|ok|okay|none|null|nil|ja|nein|oui|non|s[ií]")
# A text means "not allowed" if it has at least one denial, and otherwise only filler words.
_DENIAL = re.compile(
    r"no|false|off|none|never|not|don|dont|disallow(ed)?|disabled?|deny|denied|forbid(den)?|refused?|prohibited"
    r"|unacceptable"
)
_FILLER = re.compile(r"do|t|please|thanks|way|it|is|at|all|here|ok|allow(ed)?|enabled|permitted|accept(ed|able)?")
_BEGINS_WITH_NO = re.compile(r"\W*(no|false|off|never)\s*([,;:.!(#\u2013\u2014]|-\s)")
_PLACEHOLDER = re.compile(r"\$[{(]|\{\{|^\s*(\$\w+|%\w+%|<[^<>]*>|(?i:todo|tbd|fixme)\W*|\.\.\.)\s*$")
_NO_REASON = "write a reason in words, not a yes or a no; to switch it off, leave it out"


def validate_reason(value: object) -> object:
    """Validate a key whose value is a reason. Any text switches the key on, so a bare yes or no is rejected."""
    if not isinstance(value, str) or (value and all(map(_YES_OR_NO.fullmatch, re.findall(r"\w+", value.lower())))):
        raise ValueError(_NO_REASON)
    return value


def validate_opt_in(value: object) -> object:
    """Validate the reason for an opt-in. Reject yes, no, texts like "not allowed", and unfilled placeholders."""
    if _PLACEHOLDER.search(str(value)):
        raise ValueError("this is a placeholder that was not filled in; write the reason, or leave it out")
    text = re.sub(r"data[ _-]?loss", " ", str(validate_reason(value)).lower().replace("n/a", "none"))
    words = [word for word in re.findall(r"\w+", text) if not _FILLER.fullmatch(word)]
    if _BEGINS_WITH_NO.match(text) or (words and all(map(_DENIAL.fullmatch, words))):
        raise ValueError(_NO_REASON)
    return value


def validate_name(text: str) -> str:
    """Validate the name of a Kubernetes object or a Compose service. An empty string is accepted."""
    if VALIDATED_PLATFORM.get() == COMPOSE:
        if text and not _COMPOSE_NAME.fullmatch(text):
            raise ValueError(f"{text[:80]!r} is not a valid Compose name: use only letters, digits, _, - and .")
    elif text and not _NAME.fullmatch(text):
        rule = "use up to 253 lower-case letters, digits, - and ., with a letter or digit at each end"
        raise ValueError(f"{text[:80]!r} is not a valid Kubernetes name: {rule}")
    return text


def _validate_namespace(text: str) -> str:
    if not _NAME.fullmatch(text) or "." in text:
        raise ValueError(f"{text[:80]!r} is not a valid namespace name: use only lower-case letters, digits and -")
    return text


def _require_non_empty(text: str) -> str:
    if not text:
        raise ValueError("it is empty")
    return text


def validate_secret_key(text: str) -> str:
    """Require `<secret>/<key>` or an empty string."""
    if VALIDATED_PLATFORM.get() == REMOTE:
        if text and not _VARIABLE.fullmatch(text):
            raise ValueError("without `cluster` or `compose`, write env:<VARIABLE>, a variable on this machine")
        return text
    secret, _, key = text.partition("/")
    names = _COMPOSE_NAME if VALIDATED_PLATFORM.get() == COMPOSE else _NAME
    if text and not (names.fullmatch(secret) and _KEY.fullmatch(key)):
        raise ValueError("the value has the wrong format")  # never repeat it: it may be the password itself
    return text


def _validate_credential(text: str) -> str:
    """Require `env:<VARIABLE>`, `<secret>/<key>` or an empty string."""
    return text if _VARIABLE.fullmatch(text) else validate_secret_key(text)


def _validate_quantity(text: str) -> str:
    if text and not _QUANTITY.fullmatch(text[:80]):
        raise ValueError(f"{text[:80]!r} is not a Kubernetes quantity, such as 512Mi or 1Gi")
    return text


NamespaceName = Annotated[str, AfterValidator(_validate_namespace)]
NamespaceOrEmpty = Annotated[str, AfterValidator(lambda text: text and _validate_namespace(text))]
NameOrEmpty = Annotated[str, AfterValidator(validate_name)]
Name = Annotated[NameOrEmpty, AfterValidator(_require_non_empty)]
SecretKeyOrEmpty = Annotated[str, AfterValidator(validate_secret_key)]
SecretKey = Annotated[SecretKeyOrEmpty, AfterValidator(_require_non_empty)]
Credential = Annotated[str, AfterValidator(_validate_credential)]  # also env:<VARIABLE> of a container, or nothing
Quantity = Annotated[str, AfterValidator(_validate_quantity)]
