"""Recognises credentials by their field names and formats, and assigns each an environment variable."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

from holdfast.journeys.drafting import wording

UUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", re.IGNORECASE)

_PASSWORD = re.compile(r"passw(or)?[dt]|pass ?(phrase|code)|kennwort|\b(pwd?|pass|psw)\d?\b")
_SECRET = re.compile(
    r"secret|token|credential|signature|(api|access|private|license|subscription|auth) ?key|card ?(no|num)"
    r"|(\bapp|application|session|client|master|admin|account|signing|encryption|^x) ?key$|authentication$"
    r"|sess(ion)? ?id|(security|verification|recovery|auth|access) ?code|\b(auth|session|cookie|refresh|bearer|card)$"
    r"|\b(t?otp|mfa|cv[vc]2?|pin|jwt|sig|sid|iban|ssn|authorization)\b"
)
# Field names that may or may not hold a credential, and the URL paths on which they probably do.
_AMBIGUOUS_NAME = re.compile(
    r"(x )?(code|p|k|t|tk|tok|ticket|access|invite|hmac|hash|sas|magic)|.*\b(invite|login|sms|reset) code"
)
_AUTH_PATH = re.compile(
    r"(?i)auth(?!or\b|ors)|log_?in|sign[-_]?in|verif|confirm|activat|callback|redeem|unlock|reset|invit|[2m]fa|otp|sso"
)
# For example a page number, a timestamp, a currency, a locale or a path.
_HARMLESS_VALUE = re.compile(r"\d{1,3}|1\d{9}(\d{3})?|[A-Z]{2,3}|[a-z]{2}([-_][A-Z]{2})?|/.*|.* .*|true|false|")
_METADATA_SUFFIXES = ("type", "name", "url", "uri", "method", "count", "size", "length", "limit", "endpoint", "file")
_CSRF = re.compile(r"[cx]srf|authenticity.token|^_token$|verification.?token|nonce|^__(viewstate|event)", re.IGNORECASE)
# name=value, "name": "value" and <name>value in a longer text, such as a URL, XML or GraphQL
_EMBEDDED_PAIR = re.compile(
    r"""\b([\w-]{1,40})(?:\\?["']?\s{0,3}[:=]\s{0,3}|>)(?:\\?"([^"\\]+)|'([^']+)|([^\s"'&<>,;$(){}\[\]]+))"""
)
_QUERY_PARAMETER = re.compile(r"[?&#](\w+)=([^\s&#\"'<>]+)")
_URL_PASSWORD = re.compile(r"://[^/\s:@]*:([^/\s@]+)@")
_JWT = re.compile(r"eyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*")
_PEM = re.compile(r"(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?:-----END [A-Z ]*-----|\Z)")


def is_password(name: str, value: str) -> bool:
    """Return whether a field holds a password, judging by its name."""
    return is_credential(name, value) and bool(_PASSWORD.search(" ".join(wording.split_words(name))))


def is_credential(name: str, value: str) -> bool:
    """Return whether a field holds a credential, judging by its name. A flag such as remember_password=on does not."""
    words = wording.split_words(name)
    if value.lower() in ("", "true", "false", "on", "off", "0", "1") or not words or words[-1] in _METADATA_SUFFIXES:
        return False
    phrase = " ".join(words)
    return bool(_PASSWORD.search(phrase) or _SECRET.search(phrase) or is_csrf(name))


def may_be_credential(name: str, value: str, path: str, *, in_body: bool = False) -> bool:
    """Return whether a field with an ambiguous name, such as `code`, may hold a credential.

    Unless the URL path is about authentication, a body field is taken for ordinary data, and p=1234 for a record's id.
    """
    is_auth_path = bool(_AUTH_PATH.search(path))
    if (
        not _AMBIGUOUS_NAME.fullmatch(" ".join(wording.split_words(name)))
        or _HARMLESS_VALUE.fullmatch(value)
        or (in_body and not is_auth_path)
    ):
        return False
    return is_auth_path or name != "p" or not value.isdecimal()


def is_plain_user_name(value: str) -> bool:
    """Return whether a user name may be written into a profile. Some APIs take a key in its place."""
    return bool(re.fullmatch(r"[^\W\d][^\d]{0,19}\d{0,4}|[\w.+-]+@[\w.-]+", value))


def is_csrf(name: str) -> bool:
    """Return whether a field or header name is that of a CSRF token."""
    return bool(_CSRF.search(name))


def is_random(value: str) -> bool:
    """Return whether a value looks like a random token.

    UUIDs and MongoDB ObjectIds do not count: they are usually ids.
    """
    if not re.fullmatch(r"[\w+=|.~:-][\w+/=|.~:%-]{19,}", value, re.ASCII) or "://" in value:
        return False
    runs = re.findall("[A-Za-z0-9]{12,}", "" if re.fullmatch("[0-9a-f]{24}", value) else UUID.sub("", value))
    return any(len(re.findall(r"[A-Za-z]\d|\d[A-Za-z]|[a-z][A-Z]{2}", run)) > 1 for run in runs)


def find_embedded_credentials(text: str) -> Iterator[tuple[str, str]]:
    """Yield (name, value) for each credential embedded in a longer text, such as a URL, XML or a GraphQL query."""
    position = 0
    while match := _EMBEDDED_PAIR.search(text, position):
        position = match.end(1)
        value = match[2] or match[3] or match[4]
        is_graphql_variable = text.endswith("$", 0, match.start())
        if is_credential(match[1], value) and not is_graphql_variable:
            yield match[1], value
    for name, value in _QUERY_PARAMETER.findall(text):
        if may_be_credential(name, value, ""):
            yield name, value
    for name, pattern in (("password", _URL_PASSWORD), ("private key", _PEM), ("token", _JWT)):
        for value in pattern.findall(text):
            yield name, value


@dataclass(slots=True)
class CredentialVariables:
    """Assigns an environment variable to each credential of a recording."""

    site: str
    placeholder_by_value: dict[str, str] = field(default_factory=dict)

    def placeholder_for(self, name: str, value: str) -> str:
        """Return the placeholder for a credential, such as {env:BLOG_PASSWORD}. Equal values share a placeholder."""
        if value not in self.placeholder_by_value:
            words = [word for word in wording.split_words(name) if word != "x"] or ["secret"]
            # The closing brace is added last, because a number may be appended to make the name unique.
            candidate = "{env:" + wording.identifier(" ".join([self.site, *words])).upper()
            taken = [placeholder[:-1] for placeholder in self.placeholder_by_value.values()]
            self.placeholder_by_value[value] = wording.first_unused_name([candidate], taken) + "}"
        return self.placeholder_by_value[value]
