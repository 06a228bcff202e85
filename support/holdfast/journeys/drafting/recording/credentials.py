"""Tells credentials by their names and their looks, and gives each an environment variable."""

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
# Names that a credential may have as well as something harmless, and paths at which they are meant as the former.
_VAGUE = re.compile(
    r"(x )?(code|p|k|t|tk|tok|ticket|access|invite|hmac|hash|sas|magic)|.*\b(invite|login|sms|reset) code"
)
_PROVING = re.compile(
    r"(?i)auth(?!or\b|ors)|log_?in|sign[-_]?in|verif|confirm|activat|callback|redeem|unlock|reset|invit|[2m]fa|otp|sso"
)
_PLAIN = re.compile(
    r"\d{1,3}|1\d{9}(\d{3})?|[A-Z]{2,3}|[a-z]{2}([-_][A-Z]{2})?|/.*|.* .*|true|false|"
)  # a page, a time
_ABOUT_ONE = ("type", "name", "url", "uri", "method", "count", "size", "length", "limit", "endpoint", "file")
_CSRF = re.compile(r"[cx]srf|authenticity.token|^_token$|verification.?token|nonce|^__(viewstate|event)", re.IGNORECASE)
# name=value, "name": "value" and <name>value in a longer text, such as a URL, XML or GraphQL
_INSIDE = re.compile(
    r"""\b([\w-]{1,40})(?:\\?["']?\s{0,3}[:=]\s{0,3}|>)(?:\\?"([^"\\]+)|'([^']+)|([^\s"'&<>,;$(){}\[\]]+))"""
)
_IN_A_QUERY = re.compile(r"[?&#](\w+)=([^\s&#\"'<>]+)")
_IN_A_URL = re.compile(r"://[^/\s:@]*:([^/\s@]+)@")
_JWT = re.compile(r"eyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*")
_PEM = re.compile(r"(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?:-----END [A-Z ]*-----|\Z)")


def is_password(name: str, value: str) -> bool:
    return is_credential(name, value) and bool(_PASSWORD.search(" ".join(wording.words(name))))


def is_credential(name: str, value: str) -> bool:
    """By its name; not so a switch such as remember_password=on."""
    words = wording.words(name)
    if value.lower() in ("", "true", "false", "on", "off", "0", "1") or not words or words[-1] in _ABOUT_ONE:
        return False
    return bool(_PASSWORD.search(said := " ".join(words)) or _SECRET.search(said) or is_csrf(name))


def may_be_credential(name: str, value: str, path: str, *, in_body: bool = False) -> bool:
    """By a name such as `code`. In a body that is more often a record's field, and a number more often names one."""
    proves = bool(_PROVING.search(path))
    if not _VAGUE.fullmatch(" ".join(wording.words(name))) or _PLAIN.fullmatch(value) or (in_body and not proves):
        return False
    return proves or name != "p" or not value.isdecimal()


def is_csrf(name: str) -> bool:
    return bool(_CSRF.search(name))


def is_random(value: str) -> bool:
    """Whether it looks like a token. A UUID and an ObjectId of MongoDB more often name a record."""
    if not re.fullmatch(r"[\w+=|.~:-][\w+/=|.~:%-]{19,}", value, re.ASCII) or "://" in value:
        return False
    runs = re.findall("[A-Za-z0-9]{12,}", "" if re.fullmatch("[0-9a-f]{24}", value) else UUID.sub("", value))
    return any(len(re.findall(r"[A-Za-z]\d|\d[A-Za-z]|[a-z][A-Z]{2}", one)) > 1 for one in runs)


def inside(text: str) -> Iterator[tuple[str, str]]:
    """Name and value of the credentials that are a part of a text."""
    place = 0
    while found := _INSIDE.search(text, place):
        place, value = found.end(1), found[2] or found[3] or found[4]
        if is_credential(found[1], value) and not text.endswith("$", 0, found.start()):  # GraphQL's variable
            yield found[1], value
    yield from ((name, value) for name, value in _IN_A_QUERY.findall(text) if may_be_credential(name, value, ""))
    yield from (("password", one) for one in _IN_A_URL.findall(text))
    yield from (("private key", one) for one in _PEM.findall(text))
    yield from (("token", one) for one in _JWT.findall(text))


@dataclass(slots=True)
class Variables:
    """One for each credential."""

    site: str
    known: dict[str, str] = field(default_factory=dict)  # a value -> its placeholder

    def of(self, name: str, value: str) -> str:
        if value not in self.known:
            words = [one for one in wording.words(name) if one != "x"]
            wanted = "{env:" + wording.identifier(" ".join([self.site, *(words or ["secret"])])).upper()
            self.known[value] = wording.unused([wanted], [one[:-1] for one in self.known.values()]) + "}"
        return self.known[value]
