"""A fake notes website, as reached through the observer. Tests can make it lose, duplicate or echo notes."""

from __future__ import annotations

import json
from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any
from urllib.parse import urlsplit

from holdfast.observer.clients.http import HttpRequest
from holdfast.observer.observer import HttpAnswer

PAGE = "<h1>Notes</h1>"


class Notes:
    """Replaces the observer's HTTP methods, and responds as the notes website."""

    def __init__(self) -> None:
        self.notes: list[str] = []
        self.asked: list[tuple[str, str, str]] = []  # method, address and Host of each request
        self.echo = ""  # what a page says of a name that nobody has written; empty: there is no such page
        self.broken: Callable[[str], bool] = lambda _: False  # addresses that do not answer
        self.silent: set[tuple[str, int]] = set()  # addresses and ports where nobody listens

    def ask_http(
        self, url: str, *, method: str = "GET", headers: Mapping[str, str], json: Any = None, within: float = 5.0
    ) -> HttpAnswer:
        """Record one request and return the website's response."""
        self.asked.append((method, url, headers["Host"]))
        if self.broken(url):
            return _answer(503, "upstream connect error")
        return self._answer(method, urlsplit(url).path, json)

    def ask_http_often(
        self, base: str, calls: Sequence[HttpRequest], at_once: int, within: float = 5.0
    ) -> list[HttpAnswer]:
        """Send the requests one after another, and return their responses."""
        return [
            self.ask_http(base + call.path, method=call.method, headers=call.headers, json=call.body, within=within)
            for call in calls
        ]

    def refusing(self, places: Collection[tuple[str, int]]) -> set[tuple[str, int]]:
        """Return the (host, port) pairs among `places` that refuse connections."""
        return self.silent.intersection(places)

    def _answer(self, method: str, path: str, body: Any) -> HttpAnswer:
        name = path.removeprefix("/notes").strip("/")
        if method == "POST":
            self.notes.append(body["key"])
            return _answer(201, json.dumps({"note": {"number": len(self.notes)}}))
        if method == "DELETE":
            self.notes = [note for note in self.notes if note != name]
            return _answer(204)
        if path == "/":
            return HttpAnswer(302, {"location": "/start"}, "", 0.01, "")
        if path == "/start":
            return _answer(200, PAGE)
        if path == "/notes":
            return _answer(200, json.dumps([{"key": note} for note in self.notes]))
        if path.startswith("/numbers/"):
            number = path.removeprefix("/numbers/")
            return _answer(200 if number.isdigit() and int(number) <= len(self.notes) else 404, "7 of 7")
        matches = [note for note in self.notes if note == name]
        if not matches and not self.echo:
            return _answer(404, f"no note {name}")
        return _answer(200, f"{self.echo.format(name)} {matches}")


def _answer(status: int, text: str = "") -> HttpAnswer:
    return HttpAnswer(status, {}, text, 0.01, "")
