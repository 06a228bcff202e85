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
from .pages import Page

NO_JSON = object()
_SMALL_BODY_BYTES = 2048  # such a body is cheap to parse again, and must not evict a long list


class Document:
    """A lazily parsed response body. If `shared` is set, it is searched for many records, so lookups use indexes."""

    def __init__(self, reply: Reply) -> None:
        self.reply, self.shared = reply, False
        self._paths, self._unreadable_reasons = json_paths.Memory(), dict[tuple[bool, ...], str]()

    @cached_property
    def text(self) -> str:
        return reading.text_of(self.reply)

    @cached_property
    def json(self) -> Any:
        """The parsed body, with exact numbers, or `NO_JSON` if it is not JSON (None stands for JSON's null)."""
        try:
            return exact.parsed(reading.json_text(self.reply))
        except ValueError:
            return NO_JSON

    @cached_property
    def page(self) -> Page:
        """The body, parsed as HTML."""
        return Page(reading.beginning(self.reply, reading.LONGEST_PAGE))

    @cached_property
    def mentions_errors(self) -> bool:
        """Whether the body may have GraphQL errors. This is a quick check that avoids parsing it."""
        return b'"errors"' in self.reply.body

    @cached_property
    def errors(self) -> list[Any]:
        """The GraphQL errors in the body."""
        return graphql.errors_in(self.json) if self.mentions_errors else []

    def obstacle(self, *, as_text: bool, as_json: bool, as_page: bool) -> str:
        """Return why the body cannot be read as text, JSON or HTML, as the flags require; an empty string
        if it can.
        """
        if (formats := (as_text, as_json, as_page)) not in self._unreadable_reasons:
            self._unreadable_reasons[formats] = reading.obstacle(
                self.reply, as_text=as_text, as_json=as_json, as_page=as_page
            )
        return self._unreadable_reasons[formats]

    def at(self, path: str, values: Mapping[str, Any]) -> list[Any] | None:
        """Return the matches of a JSONPath, or None if it cannot be evaluated on this body.

        `values` fill the path's placeholders. Raises `NoValue` if one is missing.
        """
        if self.json is NO_JSON:
            return None
        return json_paths.find(path, self.json, values, self._paths if self.shared else None)

    def count(self, record_id: str) -> int:
        """Return how often a test record's {id} or {uuid} occurs in the body."""
        return (
            len(self._offsets_by_id.get(record_id, ())) if self._uses_index(record_id) else self.text.count(record_id)
        )

    def has(self, phrase: str) -> bool:
        """Return whether the body contains the phrase, ignoring HTML tags, escapes and differences in white space."""
        if self.shared and phrase.isascii() and (record_id := occurrences.NAME.search(phrase)):
            starts = (start - record_id.start() for start in self._offsets_by_id.get(record_id[0], ()))
            if any(start >= 0 and self.text.startswith(phrase, start) for start in starts):
                return True
        return reading.has(self.reply, phrase)

    def places(self, record_id: str) -> list[str]:
        """Return a label for each occurrence of the id, such as its JSON key or HTML tag, to detect
        duplicate records.
        """
        if isinstance(self.json, dict | list):
            texts = (
                self._json_strings_by_id.get(record_id, ())
                if self._uses_index(record_id)
                else occurrences.texts_of(self.json)
            )
            return list(occurrences.in_json(texts, record_id))
        if not re.match(r"\s*<", self.text):
            return [""] * self.count(record_id)
        matches = re.finditer(re.escape(record_id), self.text)
        starts = (
            self._offsets_by_id.get(record_id, ())
            if self._uses_index(record_id)
            else (match.start() for match in matches)
        )
        return [occurrences.in_page(self.text, record_id, start) for start in starts]

    def _uses_index(self, record_id: str) -> bool:
        """Return whether this id can be looked up in an index, without scanning the body."""
        return self.shared and bool(occurrences.NAME.fullmatch(record_id))

    @cached_property
    def _offsets_by_id(self) -> dict[str, list[int]]:
        """The offsets in the body's text at which each test record's id occurs."""
        index = dict[str, list[int]]()
        for record_id, start in occurrences.names_in(self.text):
            index.setdefault(record_id, []).append(start)
        return index

    @cached_property
    def _json_strings_by_id(self) -> dict[str, list[occurrences.Text]]:
        """The JSON strings in which each test record's id occurs."""
        index = dict[str, list[occurrences.Text]]()
        for entry in occurrences.texts_of(self.json):
            for record_id in {record_id for record_id, _ in occurrences.names_in(entry[0])}:
                index.setdefault(record_id, []).append(entry)
        return index


class Cache(dict[str, asyncio.Task[Reply]]):
    """GET replies that customers share, keyed by request. Only the latest stays parsed, to save memory."""

    _latest: Document | None = None

    def document_of(self, reply: Reply) -> Document:
        """Return the parsed body of a reply, reusing the previous one if it is the same large reply."""
        if self._latest and self._latest.reply is reply:
            self._latest.shared = True
        elif len(reply.body) > _SMALL_BODY_BYTES:
            self._latest = Document(reply)
        else:
            return Document(reply)
        return self._latest
