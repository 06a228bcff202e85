"""Parses a response body once, and indexes it when many test records are looked up in the same list."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Mapping
from functools import cached_property
from typing import Any

from .. import reading
from ..web import Reply
from . import exact, graphql, json_paths, occurrences
from .pages import HtmlPage

NO_JSON = object()
_SMALL_BODY_BYTES = 2048  # such a body is cheap to parse again, and must not evict a long list


class ParsedBody:
    """A lazily parsed response body. If `shared` is set, it is searched for many records, so lookups use indexes."""

    def __init__(self, reply: Reply) -> None:
        self.reply, self.shared = reply, False
        self._paths, self._unreadable_reasons = json_paths.JsonPathCache(), dict[tuple[bool, ...], str]()

    @cached_property
    def text(self) -> str:
        """The response body, decoded to a string."""
        return reading.decode_body(self.reply)

    @cached_property
    def json(self) -> Any:
        """The parsed body, with exact numbers, or `NO_JSON` if it is not JSON (None stands for JSON's null)."""
        try:
            return exact.parse_json(reading.json_text(self.reply))
        except ValueError:
            return NO_JSON

    @cached_property
    def page(self) -> HtmlPage:
        """The body, parsed as HTML."""
        return HtmlPage(reading.decode_prefix(self.reply, reading.LONGEST_PAGE))

    @cached_property
    def mentions_errors(self) -> bool:
        """Whether the body may have GraphQL errors. This is a quick check that avoids parsing it."""
        return b'"errors"' in self.reply.body

    @cached_property
    def errors(self) -> list[Any]:
        """The GraphQL errors in the body."""
        return graphql.errors_in(self.json) if self.mentions_errors else []

    def unreadable_reason(self, *, as_text: bool, as_json: bool, as_page: bool) -> str:
        """Return why the body cannot be processed (too large, or unsupported compression), or "" if it can.

        The flags say how the caller wants to load it: as plain text, as JSON or as an HTML page.
        """
        if (formats := (as_text, as_json, as_page)) not in self._unreadable_reasons:
            self._unreadable_reasons[formats] = reading.unreadable_reason(
                self.reply, as_text=as_text, as_json=as_json, as_page=as_page
            )
        return self._unreadable_reasons[formats]

    def find_json(self, path: str, values: Mapping[str, Any]) -> list[Any] | None:
        """Return the matches of a JSONPath, or None if it cannot be evaluated on this body.

        `values` fill the path's placeholders. Raises `NoValue` if one is missing.
        """
        if self.json is NO_JSON:
            return None
        return json_paths.find(path, self.json, values, self._paths if self.shared else None)

    def count(self, record_id: str) -> int:
        """Return how many times this ID of a test record occurs in the response body."""
        return (
            len(self._offsets_by_id.get(record_id, ())) if self._uses_index(record_id) else self.text.count(record_id)
        )

    def contains_text(self, phrase: str) -> bool:
        """Return whether the body contains the phrase, ignoring HTML tags, escapes and differences in white space."""
        if self.shared and phrase.isascii() and (record_id := occurrences.RECORD_ID.search(phrase)):
            starts = (start - record_id.start() for start in self._offsets_by_id.get(record_id[0], ()))
            if any(start >= 0 and self.text.startswith(phrase, start) for start in starts):
                return True
        return reading.body_contains(self.reply, phrase)

    def locations_of(self, record_id: str) -> list[str]:
        """Describe where a test record's ID occurs in the body, with one label per occurrence.

        A label names the JSON key or HTML tag, and is empty in plain text. Callers count equal labels to detect a
        record that was stored twice.
        """
        if isinstance(self.json, dict | list):
            texts = (
                self._json_strings_by_id.get(record_id, ())
                if self._uses_index(record_id)
                else occurrences.json_strings(self.json)
            )
            return list(occurrences.json_locations(texts, record_id))
        if not re.match(r"\s*<", self.text):
            return [""] * self.count(record_id)
        matches = re.finditer(re.escape(record_id), self.text)
        starts = (
            self._offsets_by_id.get(record_id, ())
            if self._uses_index(record_id)
            else (match.start() for match in matches)
        )
        return [occurrences.html_location(self.text, record_id, start) for start in starts]

    def _uses_index(self, record_id: str) -> bool:
        """Return whether this id can be looked up in an index, without scanning the body."""
        return self.shared and bool(occurrences.RECORD_ID.fullmatch(record_id))

    @cached_property
    def _offsets_by_id(self) -> dict[str, list[int]]:
        """The offsets in the body's text at which each test record's id occurs."""
        index = dict[str, list[int]]()
        for record_id, start in occurrences.find_record_ids(self.text):
            index.setdefault(record_id, []).append(start)
        return index

    @cached_property
    def _json_strings_by_id(self) -> dict[str, list[occurrences.JsonString]]:
        """An index from each test record's ID to the strings in the JSON body that contain it."""
        index = dict[str, list[occurrences.JsonString]]()
        for entry in occurrences.json_strings(self.json):
            for record_id in {record_id for record_id, _ in occurrences.find_record_ids(entry[0])}:
                index.setdefault(record_id, []).append(entry)
        return index


class ReplyCache(dict[str, asyncio.Task[Reply]]):
    """GET replies that customers share, keyed by request. Only the latest stays parsed, to save memory."""

    _latest: ParsedBody | None = None

    def document_of(self, reply: Reply) -> ParsedBody:
        """Return a lazily parsed view of the reply's body.

        The view of the most recent large reply is cached, so that searching it for many records parses it only once.
        """
        if self._latest and self._latest.reply is reply:
            self._latest.shared = True
        elif len(reply.body) > _SMALL_BODY_BYTES:
            self._latest = ParsedBody(reply)
        else:
            return ParsedBody(reply)
        return self._latest
