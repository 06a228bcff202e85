"""The one place where secrets are taken out of texts before they are written anywhere.

Two mechanisms: registered values (in every form a value takes on its way: as it is, escaped for URLs, JSON,
HTML or a shell, in Base64), and patterns of text that is always secret (tokens, passwords, private keys).
Redacting a redacted text changes nothing. Better too much than too little: a hidden harmless word costs a look, a shown
password costs its replacement.
"""

from __future__ import annotations

import json
import re
import threading
from typing import Any
from urllib.parse import quote, quote_plus

from holdfast.observer.agent.masking import MASK as MASK
from holdfast.observer.agent.masking import SHORTEST_BASE64 as SHORTEST_BASE64
from holdfast.observer.agent.masking import base64_forms, masked, places, plain

UNREADABLE = "\N{REPLACEMENT CHARACTER}"
_HALVES = re.compile("[\ud800-\udfff]")  # of a character: no file and no console takes one
_CONTROLS = re.compile(r"[\x00-\x08\x0b\x0c\x0e-\x1f\x7f\ufffe\uffff]")  # but tab and line ends: no XML may hold them

# Shorter values are ordinary words by accident ("test", "user"): masking them would make every text unreadable.
SHORTEST_SECRET = 5
# A line of a longer secret (a key file) is masked on its own from this length: enough to be unlike any other line.
SHORTEST_LINE = 16

# The name of a secret ends in one of these words ("DB_PASSWORD", "client-secret"); "secretName" and "tokenTtl" do not.
_NAME = (
    r"(?:password|passwd|passphrase|pwd|secret|token|credentials?|api[_.-]?key|access[_.-]?key|secret[_.-]?key"
    r"|private[_.-]?key|requirepass|masterauth|sentinelauth|auth-pass|sessionid|session[_.-]?id|csrftoken|pgpassword)"
)
# What stands for "no secret here" and is worth reading in a configuration; and "${A-$B}" in a command to copy.
_HARMLESS = r"""(?!(?:true|false|null|none|yes|no)\b|(?-i:"\$\{[A-Z_]+-\$[A-Z_]+\}"))"""
# Horizontal space only: the value of "password:" at the end of a line is not the first word of the next.
_GAP = r"[^\S\r\n]*"
_QUOTED = r"""(?P<quote>\\?["'])(?:(?!(?P=quote)).)+(?P=quote)"""
_BARE = r"[^\s\"'&<\\]+"

# What takes the place of a match: the mask, within what stood around the secret.
_KEEP_HEAD = rf"\g<head>{MASK}"
_KEEP_TAIL = rf"\g<head>{MASK}\g<tail>"
_KEEP_QUOTES = rf"\g<head>\g<quote>{MASK}\g<quote>"


class _Rule:
    """A pattern that ignores case, tried only where its beginning stands: to try it everywhere takes much longer."""

    def __init__(self, beginning: str, pattern: str, replacement: str) -> None:
        """`beginning`: a pattern for how every match begins, in lower case."""
        self._beginning = re.compile(beginning)
        self.pattern, self.replacement = re.compile(pattern, re.IGNORECASE), replacement

    def apply(self, text: str, lowered: str) -> str:
        """As `pattern.sub`; without a match the text itself."""
        parts, done, at = list[str](), 0, 0
        while begun := self._beginning.search(lowered, at):
            at = begun.start() + 1
            if found := self.pattern.match(text, begun.start()):
                parts += [text[done : found.start()], found.expand(self.replacement)]
                done = at = found.end()
        return "".join([*parts, text[done:]]) if parts else text


def _lowered(text: str) -> str:
    """Of the same length, and with each character that a pattern takes for an ASCII letter as that letter."""
    return text.replace("\u0130", "i").replace("\u0131", "i").replace("\u017f", "s").lower()


_RULES = (
    # -----BEGIN ... PRIVATE KEY----- to its end, also when the line breaks are escaped, also when the end is cut off.
    _Rule(
        "-----begin ",
        r"(?s)(?P<head>-----BEGIN [A-Z0-9 ]*PRIVATE KEY-----).*?(?P<tail>-----END [A-Z0-9 ]*PRIVATE KEY-----|\Z)",
        _KEEP_TAIL,
    ),
    # JSON Web Tokens: header and payload are JSON objects, so both begin with eyJ; ServiceAccount tokens are these.
    _Rule("eyj", r"(?-i:eyJ[\w-]{5,}\.eyJ[\w-]{5,}(?:\.[\w-]*)?)", MASK),
    # Authorization: Bearer x; also Proxy-Authorization, in headers, JSON and Python's repr of both.
    _Rule(
        "authorization",
        r"(?P<head>\bauthorization\\?[\"']?\s*[:=,]\s*\\?[\"']?(?:(?:bearer|basic|token|digest|negotiate)\s+)?)"
        r"[^\s\"'\\,;<]+",
        _KEEP_HEAD,
    ),
    _Rule("bearer|basic", r"(?P<head>\b(?:bearer|basic)\s+)(?=[\w+/=.~-]*[\d=])[\w+/=.~-]{8,}", _KEEP_HEAD),
    # Cookies carry sessions: the whole value of the header goes, also of Set-Cookie.
    _Rule("cookie", r"(?P<head>\bcookie\\?[\"']?\s*:\s*\\?[\"']?)[^\r\n\"'<]+", _KEEP_HEAD),
    # user:password@host in any address.
    _Rule("://", r"(?P<head>://[^\s:/@\"']*:)[^\s/@\"']+(?P<tail>@)", _KEEP_TAIL),
    # {"name": "DB_PASSWORD", "value": "x"} and its YAML form, as containers list their environment.
    _Rule(
        _NAME,
        rf"(?P<head>{_NAME}\\?[\"']?\s*,?\s*\\?[\"']?value\\?[\"']?{_GAP}:{_GAP}){_HARMLESS}(?:{_QUOTED}|{_BARE})",
        _KEEP_QUOTES,
    ),
    # password=x, "password": "x", password: x, DB_PASSWORD => x.
    _Rule(
        _NAME,
        rf"(?P<head>{_NAME}(?![a-z0-9_])\\?[\"']?{_GAP}(?:=>|:=|[:=]){_GAP}){_HARMLESS}(?:{_QUOTED}|{_BARE})",
        _KEEP_QUOTES,
    ),
    # --password x, requirepass x; SQL: ALTER ROLE x PASSWORD 'y'.
    _Rule(
        "-(?<!--)-|--pass|requirepass|masterauth",
        rf"(?P<head>(?:(?<![\w-])--[\w-]{{0,40}}?{_NAME}|--pass|\brequirepass|\bmasterauth)\s+)(?:{_QUOTED}|{_BARE})",
        _KEEP_QUOTES,
    ),
    _Rule("password", r"(?P<head>\bpassword\s+)(?P<quote>')(?:[^']|'')*'", _KEEP_QUOTES),
)


def spellings(secret: str) -> set[str]:
    """Every spelling of the secret that may turn up in a text."""
    forms = {secret, secret.strip()}
    forms |= {quote(secret, safe=""), quote(secret), quote_plus(secret)}
    forms.add(re.sub(r"%[0-9A-F]{2}", lambda code: code.group().lower(), quote(secret, safe="")))
    in_json = json.dumps(secret)[1:-1]
    forms |= {in_json, json.dumps(secret, ensure_ascii=False)[1:-1], json.dumps(in_json)[1:-1]}
    forms |= {repr(secret)[1:-1], secret.replace("'", "'\\''"), secret.replace("'", "''")}
    forms |= {line.strip() for line in secret.splitlines() if len(line.strip()) >= SHORTEST_LINE}
    forms |= base64_forms(secret.encode("utf-8", "surrogateescape"))
    return {form for form in forms if len(form) >= SHORTEST_SECRET}


class Redactor:
    """Knows the secrets of a run and takes them out of texts. Safe to use from several threads."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._known = self._plain = frozenset[str]()

    def register(self, *secrets: str | bytes | None) -> None:
        """From now on these values are masked wherever they appear; values under five characters are left alone."""
        texts = (one.decode("utf-8", "surrogateescape") if isinstance(one, bytes) else one or "" for one in secrets)
        with self._lock:
            found = {form for text in texts if len(text.strip()) >= SHORTEST_SECRET for form in spellings(text)}
            self._known |= found - {MASK}
            self._plain |= {one for one in map(plain, found - {MASK}) if len(one) >= SHORTEST_SECRET}

    def redact(self, text: str) -> str:
        """The text without secrets, and such that it can be written; what cannot is seen to be missing."""
        return _HALVES.sub(UNREADABLE, self._mask(text))

    def _mask(self, text: str) -> str:
        if self._plain:
            text = masked(text, lambda it: (span for one in self._plain if one in it for span in places(one, it)))
        # Only of those that are there: one pattern of all would take seconds to make, with every new secret again.
        if there := [form for form in self._known if form in text]:
            there.sort(key=lambda form: (-len(form), form))  # a secret that contains another one is masked as a whole
            text = re.sub("|".join(map(re.escape, there)), MASK, text)
        lowered = _lowered(text)
        for rule in _RULES:
            if (changed := rule.apply(text, lowered)) is not text:
                text, lowered = changed, _lowered(changed)
        return text

    def redact_bytes(self, body: bytes) -> bytes:
        """The same for bytes; what is not UTF-8 in them is kept as it is."""
        return self._mask(body.decode("utf-8", "surrogateescape")).encode("utf-8", "surrogateescape")

    def redact_tree(self, value: Any) -> Any:
        """A copy of a JSON-like value without secrets; of a Kubernetes Secret only the names of its keys are left."""
        if isinstance(value, str):
            return self.redact(value)
        if isinstance(value, dict):
            return {key: self._redact_entry(value, key, entry) for key, entry in value.items()}
        if isinstance(value, list | tuple):
            return [self.redact_tree(entry) for entry in value]
        return value

    def _redact_entry(self, owner: dict[Any, Any], key: Any, entry: Any) -> Any:
        if owner.get("kind") == "Secret" and key in ("data", "stringData") and isinstance(entry, dict):
            return dict.fromkeys(entry, MASK)
        named_by = owner.get("name") if key == "value" else key
        if isinstance(entry, str) and entry and isinstance(named_by, str) and _SECRET_KEY.search(named_by):
            return MASK
        return self.redact_tree(entry)


_SECRET_KEY = re.compile(rf"{_NAME}$|^(?:proxy-)?authorization$|^(?:set-)?cookie$", re.IGNORECASE)


def readable(text: str) -> str:
    """The text without characters that would make an XML file unreadable, such as those that colour a terminal."""
    return _CONTROLS.sub(UNREADABLE, text)


REDACTOR = Redactor()
redact = REDACTOR.redact
redact_bytes = REDACTOR.redact_bytes
redact_tree = REDACTOR.redact_tree


def mask_secrets(*secrets: str | bytes | None) -> None:
    """Mask these values in all further output and in the report. Values under five characters are not masked."""
    REDACTOR.register(*secrets)
