"""Makes a recording usable in which a sanitizer has put one word, such as REDACTED, in the place of many values."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Sequence

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import TOKENS, Unusable
from holdfast.journeys.drafting.recording.exchange import Exchange, changed

_WORD = r"(?:\[[\w/ -]{1,40} redacted\]|[\[<_*]*(?:redacted|obfuscated)[\]>_*]*)"
_VALUE = re.compile(rf"(?i)(\w+ )?{_WORD}")  # also after the scheme of a header
_IN_JSON = re.compile(rf'(?i)("([^"]{{1,40}})"\s*:\s*"){_WORD}(?=")')


def restore(exchanges: Sequence[Exchange]) -> None:
    """Each such value becomes a credential of its own, the same wherever it has the same name."""
    for one in exchanges:
        one.answer = _IN_JSON.sub(lambda found: found[1] + _stand_in(found[2]), one.answer)
    hidden = [one for one in exchanges if _VALUE.fullmatch(one.headers.get("authorization", ""))]
    given = ("".join(wording.words(leaf.key)) for one in exchanges if one.writes for leaf in one.answered)
    if hidden and any(name in TOKENS for name in given):
        for one in exchanges:  # as in Chromium's sanitized export, where the token of the sign-in is put back
            one.set_cookies = {}
            one.headers = {name: got for name, got in one.headers.items() if name not in ("authorization", "cookie")}
    for one in exchanges:
        one.headers = {name: _own(name, value) for name, value in one.headers.items()}
        for fields in (one.query, one.form):
            fields |= {name: [_own(name, value) for value in many] for name, many in fields.items()}
        try:
            one.json = changed(one.json, lambda leaf, was: _own(leaf.key, was) if isinstance(was, str) else was)
        except Unusable as why:
            one.unusable = str(why)


def _own(name: str, value: str) -> str:
    found = _VALUE.fullmatch(value)
    return (found[1] or "") + _stand_in(name) if found and (name == "authorization" or not found[1]) else value


def _stand_in(name: str) -> str:
    return hashlib.sha256(name.encode(errors="replace")).hexdigest()
