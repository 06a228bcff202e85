"""The body of a reply, parsed once. Where many records are looked for in one list, an index finds each of them."""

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
_SMALL = 2048  # bytes that are parsed quickly, and must not displace a list


class Document:
    """`shared`: whether it is asked about several records, so that an index is worth its making."""

    def __init__(self, reply: Reply) -> None:
        self.reply, self.shared = reply, False
        self._paths, self._obstacles = json_paths.Memory(), dict[tuple[bool, ...], str]()

    @cached_property
    def text(self) -> str:
        return reading.text_of(self.reply)

    @cached_property
    def json(self) -> Any:
        """With exact numbers; `NO_JSON` when it has none, since null is JSON."""
        try:
            return exact.parsed(reading.json_text(self.reply))
        except ValueError:
            return NO_JSON

    @cached_property
    def page(self) -> Page:
        return Page(reading.beginning(self.reply, reading.LONGEST_PAGE))

    @cached_property
    def mentions_errors(self) -> bool:
        return b'"errors"' in self.reply.body

    @cached_property
    def errors(self) -> list[Any]:
        """In the manner of GraphQL."""
        return graphql.errors_in(self.json) if self.mentions_errors else []

    def obstacle(self, *, as_text: bool, as_json: bool, as_page: bool) -> str:
        """See reading.obstacle."""
        if (ways := (as_text, as_json, as_page)) not in self._obstacles:
            self._obstacles[ways] = reading.obstacle(self.reply, as_text=as_text, as_json=as_json, as_page=as_page)
        return self._obstacles[ways]

    def at(self, path: str, values: Mapping[str, Any]) -> list[Any] | None:
        """What a JSONPath finds; None when it cannot be asked of this body. Raises NoValue."""
        if self.json is NO_JSON:
            return None
        return json_paths.find(path, self.json, values, self._paths if self.shared else None)

    def count(self, name: str) -> int:
        """How often the text has this {id} or {uuid}."""
        return len(self._starts.get(name, ())) if self._indexes(name) else self.text.count(name)

    def has(self, words: str) -> bool:
        """See reading.shows."""
        if self.shared and words.isascii() and (name := occurrences.NAME.search(words)):
            starts = (start - name.start() for start in self._starts.get(name[0], ()))
            if any(start >= 0 and self.text.startswith(words, start) for start in starts):
                return True
        return reading.has(self.reply, words)

    def places(self, name: str) -> list[str]:
        """See occurrences.py."""
        if isinstance(self.json, dict | list):
            texts = self._texts.get(name, ()) if self._indexes(name) else occurrences.texts_of(self.json)
            return list(occurrences.in_json(texts, name))
        if not re.match(r"\s*<", self.text):
            return [""] * self.count(name)
        found = re.finditer(re.escape(name), self.text)
        starts = self._starts.get(name, ()) if self._indexes(name) else (one.start() for one in found)
        return [occurrences.in_page(self.text, name, start) for start in starts]

    def _indexes(self, name: str) -> bool:
        return self.shared and bool(occurrences.NAME.fullmatch(name))

    @cached_property
    def _starts(self) -> dict[str, list[int]]:
        found = dict[str, list[int]]()
        for name, start in occurrences.names_in(self.text):
            found.setdefault(name, []).append(start)
        return found

    @cached_property
    def _texts(self) -> dict[str, list[occurrences.Text]]:
        found = dict[str, list[occurrences.Text]]()
        for one in occurrences.texts_of(self.json):
            for name in {name for name, _ in occurrences.names_in(one[0])}:
                found.setdefault(name, []).append(one)
        return found


class Cache(dict[str, asyncio.Task[Reply]]):
    """The GETs that many customers share, by request. Only the latest stays parsed: that takes much memory."""

    _latest: Document | None = None

    def document_of(self, reply: Reply) -> Document:
        if self._latest and self._latest.reply is reply:
            self._latest.shared = True
        elif len(reply.body) > _SMALL:
            self._latest = Document(reply)
        else:
            return Document(reply)
        return self._latest
