"""Decodes and searches response bodies, within the memory limit of the observer's pod.

Nothing here makes more than one copy of a large body. A body that would not fit is not read: see `unreadable_reason`.
"""

from __future__ import annotations

import codecs
import gc
import html
import json
import re
import unicodedata
from collections.abc import Iterable, Iterator, Mapping
from typing import Protocol

import webencodings

MIB = 1024 * 1024
ASK_FOR_LESS = "request less data, such as one page of a list or a search"
LONGEST_PAGE = 4 * MIB  # bytes of HTML that are parsed
_LONGEST_TEXT = 12 * MIB  # bytes that are decoded at once, unless all are ASCII: one emoji makes each take four
_PARSED_JSON = 100 * MIB  # bytes of memory, of the pod's 256 Mi
# Bytes that CPython needs for an object, an array, a value, a fraction beyond that, and a key that no other record has.
_OBJECT, _ARRAY, _VALUE, _FRACTION, _KEY = 200, 90, 72, 48, 200
_SHARED_KEYS = 32  # for each object
_CHUNK_SIZE, _OVERLAP = 256 * 1024, 16 * 1024  # bytes that are searched at once; characters that are searched again

_CHARSET = re.compile(r"""charset\s*=\s*["']?([\w-]+)""", re.IGNORECASE)
_DECLARED = re.compile(r"""<(?:meta[^>]+charset|\?xml[^>]+encoding)\s*=\s*["']?([\w-]+)""", re.IGNORECASE)
_DECLARED_WITHIN = 1024  # bytes, by the HTML standard
_JSON_ESCAPES = re.compile(r'(?:\\u[0-9a-fA-F]{4}|\\["\\/bfnrt])+')
_INLINE = "a|abbr|b|bdi|cite|code|data|del|em|font|i|ins|kbd|label|mark|q|s|small|span|strong|sub|sup|time|u|wbr"
_INLINE_MARKUP = re.compile(rf"</?(?:{_INLINE})(?:[\s/][^<>]*)?>|<!--[^<>]*-->", re.IGNORECASE)
_TAG = re.compile(r"</?[a-zA-Z][^<>]*>")
_SPACES = re.compile(r"\s{2,}|[^\S ]")
_INVISIBLE = re.compile("[\u00ad\u200b\u2060]")  # they only say where a line may break


class EncodedResponse(Protocol):
    """The parts of an HTTP response that are needed to decode its body."""

    @property
    def headers(self) -> Mapping[str, str]:
        """The response headers, with lower-case names."""

    @property
    def body(self) -> bytes:
        """The response body as bytes."""

    @property
    def coding(self) -> str:
        """The Content-Encoding that could not be decoded, such as "br", or an empty string."""


def charset_of(reply: EncodedResponse) -> webencodings.Encoding:
    """Return the charset that the Content-Type or the document declares. A byte order mark overrides it."""
    content_type, start = reply.headers.get("content-type", ""), reply.body[:_DECLARED_WITHIN].decode("latin-1")
    if from_header := _CHARSET.search(content_type):
        charset = charset_named(from_header[1])
        # Servlets label JSON as Latin-1 by default.
        is_mislabelled = charset.name == "windows-1252" and "json" in content_type and _is_utf8(reply.body)
        return webencodings.UTF8 if is_mislabelled else charset
    declared = start.lstrip().startswith("<") and _DECLARED.search(start)
    charset = charset_named(declared[1] if declared else "")
    return webencodings.UTF8 if charset.name.startswith("utf") else charset  # what can be read as ASCII is not UTF-16


def _is_utf8(body: bytes) -> bool:
    """Return whether the bytes are valid UTF-8. They are decoded in chunks, to save memory."""
    chunks = (body[start : start + _CHUNK_SIZE] for start in range(0, len(body), _CHUNK_SIZE))
    try:
        for _ in codecs.iterdecode(chunks, "utf-8"):
            pass
    except UnicodeError:
        return False
    return True


def charset_named(label: str) -> webencodings.Encoding:
    """Return the charset that browsers use for this label, or UTF-8 if they know none."""
    return webencodings.lookup(label) or webencodings.UTF8


def decode_prefix(reply: EncodedResponse, length: int) -> str:
    """Decode the first `length` bytes of the body. Return an empty string if the body is still compressed."""
    return "" if reply.coding else str(webencodings.decode(reply.body[:length], charset_of(reply))[0])


def decode_body(reply: EncodedResponse) -> str:
    """Decode the whole body. A very large one is read as Latin-1 to save memory, so only its ASCII is reliable."""
    return decode_prefix(reply, len(reply.body)) if _text_fits(reply.body) else reply.body.decode("latin-1")


def json_text(reply: EncodedResponse) -> str:
    """Decode the body for a JSON parser, trying Unicode before the declared charset.

    Return an empty string if the body is still compressed, or too large to parse.
    """
    if reply.coding or not _json_fits(reply.body):
        return ""
    if len(reply.body) > MIB:
        gc.collect()  # the matches of a JSONPath form cycles, which keep the document before this one alive
    try:
        return reply.body.decode(json.detect_encoding(reply.body))
    except UnicodeError:
        return decode_body(reply)


def unreadable_reason(
    reply: EncodedResponse, *, as_text: bool = False, as_json: bool = False, as_page: bool = False
) -> str:
    """Return an error message if the body is too large or has an unsupported compression, or else "".

    The size limit depends on how the caller wants to load it: as plain text, as JSON or as an HTML page.
    """
    if reply.coding:
        return f"it is compressed with {reply.coding}; send `Accept-Encoding: gzip`, or `identity`"
    body = reply.body
    fits = (not as_text or _text_fits(body)) and (not as_json or _json_fits(body))
    return "" if fits and not (as_page and len(body) > LONGEST_PAGE) else too_large_message(len(body))


def too_large_message(length: int) -> str:
    """Return the error message for a response of `length` bytes that is too large to process."""
    return f"{length / MIB:.1f} MiB of content would not fit into the observer's memory once decoded; {ASK_FOR_LESS}"


def _text_fits(body: bytes) -> bool:
    """Return whether the decoded body would fit into the observer's memory."""
    return len(body) <= _LONGEST_TEXT or body.isascii()


def _json_fits(body: bytes) -> bool:
    """Estimate, without parsing, whether the parsed JSON would fit into the observer's memory."""
    if len(body) * _KEY < _PARSED_JSON:
        return True
    objects = body.count(b"{")
    texts = len(body) * (2 if body.isascii() and b"\\u" not in body else 5)
    keys = max(0, body.count(b":") - _SHARED_KEYS * objects)
    needed = texts + _OBJECT * objects + _ARRAY * body.count(b"[") + _VALUE * body.count(b",") + _KEY * keys
    return needed + _FRACTION * body.count(b".") <= _PARSED_JSON and _text_fits(body)


def body_contains(reply: EncodedResponse, phrase: str) -> bool:
    """Return whether the body contains the phrase, ignoring HTML tags, escapes and differences in white space."""
    if phrase.isascii() and phrase.encode() in reply.body:  # saves decoding a long page
        return True
    body, decoder = reply.body, webencodings.IncrementalDecoder(charset_of(reply))
    chunks = (
        decoder.decode(body[start : start + _CHUNK_SIZE], final=start + _CHUNK_SIZE >= len(body))
        for start in range(0, len(body), _CHUNK_SIZE)
    )
    return not phrase or (not reply.coding and _search_chunks(chunks, phrase))


def text_contains(text: str, phrase: str) -> bool:
    """Return whether the text contains the phrase, ignoring HTML tags, escapes and differences in white space."""
    return not phrase or _search_chunks(
        (text[start : start + _CHUNK_SIZE] for start in range(0, len(text), _CHUNK_SIZE)), phrase
    )


def _search_chunks(chunks: Iterable[str], phrase: str) -> bool:
    """Return whether a text in chunks contains the phrase, even escaped or across a chunk boundary."""
    wanted, text = _normalize_text(phrase) or phrase, ""
    for chunk in chunks:
        text = text[-_OVERLAP - len(phrase) :] + chunk
        if phrase in text or any(wanted in _normalize_text(view) for view in _text_variants(text)):
            return True
    return False


def _text_variants(source: str) -> Iterator[str]:
    """Yield the text as it is, with JSON escapes and HTML entities decoded, and with HTML tags removed."""
    for text in dict.fromkeys((source, _JSON_ESCAPES.sub(lambda run: json.loads(f'"{run[0]}"'), source))):
        yield text
        if "&" in text:
            yield html.unescape(text)
        if "<" in text:
            yield html.unescape(_TAG.sub(" ", _INLINE_MARKUP.sub("", text)))


def _normalize_text(text: str) -> str:
    """Collapse white space, remove invisible characters, and apply Unicode NFC."""
    return _SPACES.sub(" ", text if text.isascii() else unicodedata.normalize("NFC", _INVISIBLE.sub("", text)))
