"""Redacts secrets in text, however they are escaped. Both text and secret are unescaped before they are compared."""

from __future__ import annotations

import base64
import html
import re
from bisect import bisect_right
from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache

MASK = "[redacted]"
SHORTEST_BASE64 = 8  # characters that carry nothing but the secret; fewer would match ordinary words
TextSpan = tuple[int, int]

_MAX_LAYERS = 4  # of escapes, as in JSON within a URL within HTML
_MIN_PREFIX, _MIN_FRAGMENT = 8, 12  # lengths from which a prefix of a secret, or any other part, is redacted
_BLOCK = _MIN_FRAGMENT // 2  # every such fragment contains a whole block
_EXCERPT_CHARS, _SEARCHED_CHARS = 300, 2000
_CACHE_SIZE = 256
_BYTE, _HEX = r"(?:%|\\+x)", "[0-9a-fA-F]"
_ESCAPE = re.compile(
    r"(?=[%\\&+\s])(?:"
    rf"(?P<bytes>{_BYTE}[c-fC-F]{_HEX}(?:{_BYTE}[89abAB]{_HEX}){{1,3}}|{_BYTE}{_HEX}{{2}})"
    rf"|(?P<units>\\+u[dD][89abAB]{_HEX}{{2}}\\+u{_HEX}{{4}}|\\+u{_HEX}{{4}})"
    rf"|(?P<entity>&(?:#[0-9]{{1,7}}|#[xX]{_HEX}{{1,6}}|[A-Za-z0-9]{{2,31}});)"
    r"|(?P<space>[\s+]{2,}|[^\S ]|\+|\\+[nrt])"
    r"|\\+(?P<itself>.?))"
)


def _decode_escape(escape: re.Match[str]) -> str:
    """Return the text that one percent, backslash or HTML escape stands for."""
    if escape["entity"]:
        return html.unescape(escape[0])
    if not (escape["bytes"] or escape["units"]):
        return " " if escape["space"] else escape["itself"]
    coded = bytes.fromhex(re.sub(r"[%\\xu]", "", escape[0]))
    try:
        return coded.decode("utf-8" if escape["bytes"] else "utf-16-be")
    except UnicodeError:
        return coded.decode("latin-1")


def _decode_layers(text: str) -> list[str]:
    """Return the text, followed by the result of each successive round of unescaping it."""
    layers = [text]
    while len(layers) <= _MAX_LAYERS and (decoded := _ESCAPE.sub(_decode_escape, layers[-1])) != layers[-1]:
        layers.append(decoded)
    return layers


def unescape_fully(secret: str) -> str:
    """Decode backslash, percent and HTML escapes, and turn each run of white space or plus signs into one space."""
    return _decode_layers(secret)[-1].strip()


def _map_to_source(text: str, spans: Iterable[TextSpan]) -> list[TextSpan]:
    """Translate (start, end) offsets in the unescaped form of `text` back to offsets in `text` itself.

    For example, the "b" of "a%20b" is at (2, 3) after unescaping, and at (4, 5) in the original.
    """
    decoded, source = [0], [0]  # the end of each escape
    for escape in _ESCAPE.finditer(text):
        decoded.append(decoded[-1] + escape.start() - source[-1] + len(_decode_escape(escape)))
        source.append(escape.end())

    def source_offset(decoded_offset: int) -> int:
        before = bisect_right(decoded, decoded_offset) - 1
        return source[before] + decoded_offset - decoded[before]

    return [(source_offset(start), source_offset(end)) for start, end in spans]


def mask_spans(text: str, find: Callable[[str], Iterable[TextSpan]]) -> str:
    """Return the text with secrets redacted. `find` receives the unescaped text, and returns the spans to hide."""
    *outer, innermost = _decode_layers(text)
    if not (spans := list(find(innermost))):
        return text
    for layer in reversed(outer):
        spans = _map_to_source(layer, spans)
    parts, position = list[str](), 0
    for start, end in sorted(spans):
        if start >= position:
            parts += [text[position:start], MASK]
        position = max(position, end)
    return "".join([*parts, text[position:]])


def find_occurrences(part: str, text: str) -> Iterator[TextSpan]:
    """Yield the (start, end) of each non-overlapping occurrence of `part` in `text`."""
    start = text.find(part) if part else -1
    while start >= 0:
        yield start, start + len(part)
        start = text.find(part, start + len(part))


def base64_forms(secret: bytes) -> set[str]:
    """Return the substrings that reveal the secret inside Base64 data, for each possible byte alignment."""
    forms: set[str] = set()
    for before in range(3):  # Base64 packs 3 bytes into 4 characters, so there are three alignments
        for encode in (base64.b64encode, base64.urlsafe_b64encode):
            coded = encode(b"\0" * before + secret).decode("ascii").rstrip("=")
            # Characters that also carry bits of a neighbour are cut off: 0, 2 or 3 before; the last when it is shared.
            first = (0, 2, 3)[before]
            last = len(coded) - (1 if (before + len(secret)) % 3 else 0)
            core = coded[first:last]
            if len(core) >= SHORTEST_BASE64:
                forms.add(core)
    return forms


@lru_cache(_CACHE_SIZE)
def _secret_forms(secret: str) -> tuple[str, set[str]]:
    """Return the unescaped secret, and the encodings in which a server may echo it: Base64, and Latin-1 mojibake."""
    coded = secret.encode(errors="replace")
    return unescape_fully(secret), set(map(unescape_fully, {*base64_forms(coded), coded.decode("latin-1")}))


def _common_prefix_length(first: str, second: str) -> int:
    """Return how many leading characters the two strings have in common."""
    pairs = enumerate(zip(first, second, strict=False))
    return next((index for index, (left, right) in pairs if left != right), min(len(first), len(second)))


def _find_fragments(secret: str, text: str, starts: Iterable[int]) -> Iterator[TextSpan]:
    """Yield the (start, end) offsets at which `text` contains the secret, or a part long enough to need redaction.

    `starts` are offsets in the secret. The six characters at each are searched for in the text, and every match is
    extended in both directions.
    """
    match_ends = dict[int, int]()  # where a piece ends, by its offset from the secret
    for start in starts:
        for hit, _ in find_occurrences(secret[start : start + _BLOCK], text):
            if match_ends.get(hit - start, 0) > hit:
                continue
            before = _common_prefix_length(secret[:start][::-1], text[:hit][::-1])
            length = before + _common_prefix_length(secret[start:], text[hit:])
            match_ends[hit - start] = hit - before + length
            if length >= min(len(secret), _MIN_PREFIX if before == start else _MIN_FRAGMENT):
                yield hit - before, hit - before + length


def redacted_excerpt(text: str, secrets: Iterable[str]) -> str:
    """Return the first 300 characters of a response with these secrets redacted, even if they are truncated.

    For example, a token of which the server echoes only the first half is still hidden.
    """
    hidden = set(secrets)

    def find_secret_spans(text: str) -> Iterator[TextSpan]:
        for unescaped, encodings in map(_secret_forms, hidden):
            yield from _find_fragments(unescaped, text, range(0, max(1, len(unescaped) - _BLOCK + 1), _BLOCK))
            for encoded in encodings:
                yield from _find_fragments(encoded, text, [0])

    text = text[:_SEARCHED_CHARS]
    for secret in sorted((candidate for candidate in hidden if candidate and candidate in text), key=len, reverse=True):
        # The secret's first or last character may form an escape with the text next to it, and so change when decoded.
        if _secret_forms(secret)[0] not in unescape_fully(text):
            text = text.replace(secret, MASK)
    return mask_spans(text, find_secret_spans)[:_EXCERPT_CHARS]
