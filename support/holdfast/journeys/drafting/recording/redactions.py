"""Repairs a recording in which a sanitizer has replaced many different values with one word, such as REDACTED."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Sequence

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import TOKEN_FIELDS, UnsupportedRequest
from holdfast.journeys.drafting.recording.exchange import Exchange, map_json_leaves

_REDACTION_MARKER = r"(?:\[[\w/ -]{1,40} redacted\]|[\[<_*]*(?:redacted|obfuscated)[\]>_*]*)"
_REDACTED_VALUE = re.compile(rf"(?i)(\w+ )?{_REDACTION_MARKER}")  # also after the scheme of a header
_REDACTED_JSON_FIELD = re.compile(rf'(?i)("([^"]{{1,40}})"\s*:\s*"){_REDACTION_MARKER}(?=")')


def replace_redacted_values(exchanges: Sequence[Exchange]) -> None:
    """Replace each redacted value, in place, with a dummy credential that is the same for fields of the same name."""
    for exchange in exchanges:
        exchange.response_body = _REDACTED_JSON_FIELD.sub(
            lambda match: match[1] + _dummy_credential(match[2]), exchange.response_body
        )
    auth_is_redacted = any(
        _REDACTED_VALUE.fullmatch(exchange.headers.get("authorization", "")) for exchange in exchanges
    )
    if auth_is_redacted and any(exchange.writes and _returns_token(exchange) for exchange in exchanges):
        # Make it look like Chromium's sanitized export, for which `restore_session` puts the sign-in's token back.
        for exchange in exchanges:
            exchange.set_cookies = {}
            exchange.headers = {
                name: value for name, value in exchange.headers.items() if name not in ("authorization", "cookie")
            }
    for exchange in exchanges:
        exchange.headers = {name: _replace_if_redacted(name, value) for name, value in exchange.headers.items()}
        for fields in (exchange.query, exchange.form):
            fields |= {name: [_replace_if_redacted(name, value) for value in values] for name, values in fields.items()}
        try:
            exchange.json = map_json_leaves(
                exchange.json,
                lambda leaf, original: (
                    _replace_if_redacted(leaf.key, original) if isinstance(original, str) else original
                ),
            )
        except UnsupportedRequest as error:
            exchange.skip_reason = str(error)


def _returns_token(exchange: Exchange) -> bool:
    """Return whether the JSON response has a field such as access_token."""
    return any("".join(wording.split_words(leaf.key)) in TOKEN_FIELDS for leaf in exchange.response_leaves)


def _replace_if_redacted(name: str, value: str) -> str:
    """Return a dummy credential if the value is redacted, or else the value. An Authorization scheme is preserved."""
    match = _REDACTED_VALUE.fullmatch(value)
    if not match:
        return value
    scheme = match[1] or ""
    if scheme and name != "authorization":
        return value
    return scheme + _dummy_credential(name)


def _dummy_credential(name: str) -> str:
    """Return a random-looking value that depends only on the field's name."""
    return hashlib.sha256(name.encode(errors="replace")).hexdigest()
