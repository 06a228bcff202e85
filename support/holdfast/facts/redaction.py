"""Masks secrets in texts before they are written anywhere.

There are two mechanisms. Registered values are masked in every encoding: verbatim, in Base64, and escaped for URLs,
JSON, HTML or a shell. Patterns match text that is always secret, such as tokens, passwords and private keys.

Redaction is idempotent. It errs on the side of masking too much: a hidden harmless word is an inconvenience, but a
leaked password has to be rotated. The one exception is a quotation of a feature or a path: see `base/public_text.py`.
"""

from __future__ import annotations

import json
import re
import threading
from collections.abc import Callable, Iterator
from functools import cached_property
from typing import Any
from urllib.parse import quote, quote_plus

from holdfast.base.public_text import PUBLIC_TEXT, PublicText
from holdfast.observer.agent.masking import MASK as MASK
from holdfast.observer.agent.masking import SHORTEST_BASE64 as SHORTEST_BASE64
from holdfast.observer.agent.masking import base64_forms, find_occurrences, mask_spans, unescape_fully

UNREADABLE = "\N{REPLACEMENT CHARACTER}"
_SURROGATES = re.compile("[\ud800-\udfff]")  # they cannot be encoded for a file or a console
_CONTROL_CHARS = re.compile(r"[\x00-\x08\x0b\x0c\x0e-\x1f\x7f\ufffe\uffff]")  # not for XML; tabs and line ends stay

# Shorter values are ordinary words by accident ("test", "user"): masking them would make every text unreadable.
SHORTEST_SECRET = 5
# A line of a longer secret (a key file) is masked on its own from this length: enough to be unlike any other line.
SHORTEST_LINE = 16
_PHP_ARGUMENT_CHARS = 15  # a stack trace shows this much of each string argument
_CONTEXT_CHARS = 120  # on each side of a match, to recognise a quotation
_COLOUR_CODE = re.compile(r"\x1b\[[0-9;]*m")
_NAME_KEYS = ("namespace", "profile", "subject", "who")  # their values name a part of the platform

# The name of a secret ends in one of these words ("DB_PASSWORD", "client-secret"); "secretName" and "tokenTtl" do not.
_NAME = (
    r"(?:password|passwd|passphrase|pwd|secret|token|credentials?|api[_.-]?key|access[_.-]?key|secret[_.-]?key"
    r"|private[_.-]?key|requirepass|masterauth|sentinelauth|auth-pass|sessionid|session[_.-]?id|csrftoken|pgpassword)"
)
# Words with which a sentence goes on after a colon, as in "without SECRET_KEY: each pod generates its own".
_PROSE = (
    r"(?<=: )(?:an?|the|each|every|all|any|one|its?|this|these|that|they|their|we|you|your|nobody|nothing|not|only"
    r"|is|are|was|has|must|cannot) [a-z]"
)
# Values that stay visible: those that mean "no secret" in a configuration, "${A-$B}" in a command to copy, and prose.
_HARMLESS = rf"""(?!(?:true|false|null|none|yes|no)\b|(?-i:"\$\{{[A-Z_]+-\$[A-Z_]+\}}")|{_PROSE})"""
# Horizontal space only: the value of "password:" at the end of a line is not the first word of the next.
_GAP = r"[^\S\r\n]*"
_QUOTED = r"""(?P<quote>\\?["'])(?:(?!(?P=quote)).)+(?P=quote)"""
_BARE = r"[^\s\"'&<\\]+"

# Replacement templates: the mask, inside the text that surrounded the secret.
_KEEP_HEAD = rf"\g<head>{MASK}"
_KEEP_TAIL = rf"\g<head>{MASK}\g<tail>"
_KEEP_QUOTES = rf"\g<head>\g<quote>{MASK}\g<quote>"


class _Rule:
    """A case-insensitive substitution. For speed, its pattern is tried only where a cheaper prefix pattern matches."""

    def __init__(self, prefix: str, pattern: str, replacement: str) -> None:
        """`prefix` is a lower-case regex that matches the start of every match of `pattern`."""
        self.prefix = re.compile(prefix)
        self._pattern_text = pattern
        self.replacement = replacement

    @cached_property
    def pattern(self) -> re.Pattern[str]:
        return re.compile(self._pattern_text, re.IGNORECASE)

    def matches(
        self, text: str, lowered: str, is_public: Callable[[str, int, int], bool] | None = None
    ) -> Iterator[re.Match[str]]:
        """Yield every match, like `pattern.finditer`.

        `lowered` is the text in lower case, with the same length. `is_public` exempts a span of the text.
        """
        search_from = 0
        while candidate := self.prefix.search(lowered, search_from):
            search_from = candidate.start() + 1
            match = self.pattern.match(text, candidate.start())
            if match and not (is_public and is_public(text, *match.span())):
                yield match
                search_from = match.end()

    def apply(self, text: str, lowered: str, is_public: Callable[[str, int, int], bool] | None = None) -> str:
        """Replace every match, like `pattern.sub`. Return the same string object if there is none."""
        parts: list[str] = []
        copied_until = 0
        for match in self.matches(text, lowered, is_public):
            parts += [text[copied_until : match.start()], match.expand(self.replacement)]
            copied_until = match.end()
        return "".join([*parts, text[copied_until:]]) if parts else text


def _lowered(text: str) -> str:
    """Convert text to lower case without changing its length.

    Characters that `re.IGNORECASE` treats as an ASCII letter become that letter.
    """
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
_ANY_PREFIX = re.compile("|".join(dict.fromkeys(rule.prefix.pattern for rule in _RULES)))


def find_credentials(text: str) -> Iterator[str]:
    """Yield the values that the patterns for secrets would mask in a text."""
    lowered = _lowered(text)
    for rule in _RULES:
        for match in rule.matches(text, lowered):
            before, _, after = match.expand(rule.replacement).partition(MASK)
            yield match[0].removeprefix(before).removesuffix(after)


def encoded_forms(secret: str) -> set[str]:
    """Return the forms in which a secret may appear: verbatim, escaped, in Base64, and its long lines on their own."""
    forms = {secret, secret.strip()}
    forms |= {quote(secret, safe=""), quote(secret), quote_plus(secret)}
    forms.add(re.sub(r"%[0-9A-F]{2}", lambda code: code.group().lower(), quote(secret, safe="")))
    in_json = json.dumps(secret)[1:-1]
    forms |= {in_json, json.dumps(secret, ensure_ascii=False)[1:-1], json.dumps(in_json)[1:-1]}
    forms |= {repr(secret)[1:-1], secret.replace("'", "'\\''"), secret.replace("'", "''")}
    forms |= {line.strip() for line in secret.splitlines() if len(line.strip()) >= SHORTEST_LINE}
    if len(secret) > _PHP_ARGUMENT_CHARS:
        forms.add(f"{secret[:_PHP_ARGUMENT_CHARS]}...")
    forms |= base64_forms(secret.encode("utf-8", "surrogateescape"))
    return {form for form in forms if len(form) >= SHORTEST_SECRET}


def _as_displayed(text: str) -> str:
    """Return a text without colour codes and escapes."""
    return unescape_fully(f"|{_COLOUR_CODE.sub('', text)}|")[1:-1]  # the bars keep the spaces at its ends


class Redactor:
    """Holds the secrets of a run, and masks them in texts. It is thread-safe."""

    def __init__(self, public: PublicText | None = None) -> None:
        self._public = public or PublicText()
        self._lock = threading.Lock()
        self._forms: frozenset[str] = frozenset()  # every encoding of every registered secret
        self._normalised_forms: frozenset[str] = frozenset()  # the same after `unescape_fully`

    def register(self, *secrets: str | bytes | None) -> None:
        """Mask these values wherever they appear from now on. Values under five characters are ignored."""
        with self._lock:
            forms: set[str] = set()
            for secret in secrets:
                text = secret.decode("utf-8", "surrogateescape") if isinstance(secret, bytes) else secret
                if text and len(text.strip()) >= SHORTEST_SECRET:
                    forms |= encoded_forms(text)
            forms.discard(MASK)
            self._forms |= forms
            self._normalised_forms |= {form for form in map(unescape_fully, forms) if len(form) >= SHORTEST_SECRET}

    def redact(self, text: str) -> str:
        """Return the text with secrets masked, and with a placeholder for each character that cannot be encoded."""
        return _SURROGATES.sub(UNREADABLE, self._mask(text)) if text else text

    def _find_secret_spans(self, normalised_text: str) -> Iterator[tuple[int, int]]:
        """Yield the start and end of each registered secret in a text that `unescape_fully` has normalised."""
        for form in self._normalised_forms:
            if form in normalised_text:
                for start, end in find_occurrences(form, normalised_text):
                    if not self._is_public(normalised_text, start, end):
                        yield start, end

    def _is_public(self, text: str, start: int, end: int) -> bool:
        """Return whether this span of the text is part of a quotation of public text, such as a step."""
        part = text[start:end]
        if not self._public.mentions(part):
            return False
        before = _as_displayed(text[max(0, start - _CONTEXT_CHARS) : start])
        after = _as_displayed(text[end : end + _CONTEXT_CHARS])
        return self._public.is_quoted(before, part, after)

    def _mask_unless_public(self, match: re.Match[str]) -> str:
        return match[0] if self._is_public(match.string, *match.span()) else MASK

    def mask_registered(self, text: str) -> str:
        """Return the text with only the registered secrets masked."""
        if self._normalised_forms:
            text = mask_spans(text, self._find_secret_spans)
        # One regex for all forms would take seconds to compile after each new secret, so use only those that occur.
        if present := [form for form in self._forms if form in text]:
            present.sort(key=lambda form: (-len(form), form))  # a secret that contains another one is masked as a whole
            text = re.sub("|".join(map(re.escape, present)), self._mask_unless_public, text)
        return text

    def _mask(self, text: str) -> str:
        """Mask the registered secrets, and then everything that matches a pattern for secrets."""
        text = self.mask_registered(text)
        lowered = _lowered(text)
        if not _ANY_PREFIX.search(lowered):
            return text
        for rule in _RULES:
            if (changed := rule.apply(text, lowered, self._is_public)) is not text:
                text, lowered = changed, _lowered(changed)
        return text

    def redact_bytes(self, body: bytes) -> bytes:
        """Mask secrets in bytes. Bytes that are not valid UTF-8 are preserved."""
        return self._mask(body.decode("utf-8", "surrogateescape")).encode("utf-8", "surrogateescape")

    def redact_tree(self, value: Any) -> Any:
        """Return a copy of a JSON-like value with secrets masked. A Kubernetes Secret's data keeps only its keys."""
        if isinstance(value, str):
            return self.redact(value)
        if isinstance(value, dict):
            return {key: self._redact_entry(value, key, entry) for key, entry in value.items()}
        if isinstance(value, list | tuple):
            return [self.redact_tree(entry) for entry in value]
        return value

    def _redact_entry(self, parent: dict[Any, Any], key: Any, entry: Any) -> Any:
        """Redact one value of a dict. Mask it entirely if it is a Secret's data, or if its name suggests a secret."""
        if parent.get("kind") == "Secret" and key in ("data", "stringData") and isinstance(entry, dict):
            return dict.fromkeys(entry, MASK)
        if key in _NAME_KEYS and isinstance(entry, str) and entry in self._public:
            return entry
        name = parent.get("name") if key == "value" else key
        if isinstance(entry, str) and entry and isinstance(name, str) and _SECRET_KEY.search(name):
            return MASK
        return self.redact_tree(entry)


_SECRET_KEY = re.compile(rf"{_NAME}$|^(?:proxy-)?authorization$|^(?:set-)?cookie$", re.IGNORECASE)
_CREDENTIAL_NAME = re.compile(rf"(?:{_NAME}|api key|(?<![a-z])(?:pass|pw|salt)|[_.-]key|key.?base)$", re.IGNORECASE)


def is_credential_name(name: str) -> bool:
    """Return whether a setting or a column with this name holds a password, a token or a key."""
    return bool(_CREDENTIAL_NAME.search(name))


def replace_control_characters(text: str) -> str:
    """Replace control characters that would make an XML file invalid, such as those in terminal colour codes."""
    return _CONTROL_CHARS.sub(UNREADABLE, text)


REDACTOR = Redactor(PUBLIC_TEXT)
redact = REDACTOR.redact
redact_bytes = REDACTOR.redact_bytes
redact_tree = REDACTOR.redact_tree


def mask_secrets(*secrets: str | bytes | None) -> None:
    """Mask these values in all further output and in the report. Values under five characters are not masked."""
    REDACTOR.register(*secrets)
