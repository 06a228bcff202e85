"""A small shop on loopback: an API and HTML forms, three ways to sign in, and a hook by which a test breaks it."""

from __future__ import annotations

import base64
import html
import itertools
import json
import re
import secrets
import threading
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from email.message import Message
from http.cookies import SimpleCookie
from http.server import BaseHTTPRequestHandler
from typing import Any
from urllib.parse import parse_qs, parse_qsl, unquote, urlsplit

from support.tests.fakes.certificates import served

PASSWORDS = {"clerk": 'n0t&"so" <plain>', "alice": "alice-in-chains", "bob": "bob-builds-it"}
_SIGN_OUT = '<form method="post" action="/logout"><input type="hidden" name="csrf" value="{csrf}"></form>'
_FIELDS = {
    "/login/": '<input name="user"><input type="password" name="password">',
    "/orders/new": '<input name="reference"><input name="quantity" value="1">',
}


@dataclass(frozen=True)
class Asked:
    method: str
    target: str
    headers: Message
    body: bytes

    @property
    def path(self) -> str:
        return urlsplit(self.target).path

    @property
    def line(self) -> str:
        return f"{self.method} {self.path}"

    @property
    def query(self) -> dict[str, str]:
        return dict(parse_qsl(urlsplit(self.target).query))

    @property
    def form(self) -> dict[str, list[str]]:
        return parse_qs(self.body.decode(), keep_blank_values=True)

    @property
    def json(self) -> Any:
        return json.loads(self.body)

    @property
    def cookies(self) -> dict[str, str]:
        return {name: one.value for name, one in SimpleCookie(self.headers.get("cookie", "")).items()}


@dataclass(frozen=True)
class Told:
    """Status 0 hangs up. A body that is no text is sent as JSON."""

    status: int = 200
    body: Any = ""
    headers: Sequence[tuple[str, str]] = ()


def moved(where: str, status: int = 302, *cookies: str) -> Told:
    return Told(status, "", [("Location", where), *(("Set-Cookie", one) for one in cookies)])


@dataclass
class Shop:
    port: int = 0
    asked: list[Asked] = field(default_factory=list)
    orders: list[dict[str, Any]] = field(default_factory=list)
    sessions: dict[str, str] = field(default_factory=dict)  # token or cookie -> user
    issued: list[str] = field(default_factory=list)  # every token and cookie
    pages: dict[str, Told] = field(default_factory=dict)  # by "METHOD /path", before all else
    hook: Callable[[Asked], Told | None] = lambda _: None  # before that; it may call `answer`
    public: bool = False  # whether anybody may order
    way_back: bool = True  # whether a redirect to the sign-in has ?next=
    numbers: Iterator[int] = field(default_factory=lambda: itertools.count(1))

    def lines(self, start: str = "") -> list[str]:
        """The requests that begin so, as "METHOD /path"."""
        return [one.line for one in self.asked if one.line.startswith(start)]

    def last(self, line: str) -> Asked:
        return [one for one in self.asked if one.line == line][-1]

    def order(self, reference: str, quantity: Any = 1, user: str = "somebody") -> dict[str, Any]:
        self.orders.append({"id": next(self.numbers), "reference": reference, "quantity": quantity, "user": user})
        return self.orders[-1]

    def answer(self, asked: Asked) -> Told:
        if asked.line in self.pages:
            return self.pages[asked.line]
        if asked.path in ("/", "/api/login", "/api/session", "/login/", "/logout"):
            return self._door(asked)
        user = self._user(asked) or ("guest" if self.public else "")
        if asked.path.startswith("/api/"):
            return self._api(asked, user) if user else Told(401, {"error": "who are you?"})
        if not user:
            return moved(f"/login/?next={asked.path}" if self.way_back else "/login/")
        return self._pages(asked, user)

    def _user(self, asked: Asked) -> str:
        kind, _, proof = asked.headers.get("authorization", "").partition(" ")
        if kind == "Basic":
            user, _, password = base64.b64decode(proof).decode().partition(":")
            return user if PASSWORDS.get(user) == password else ""
        return self.sessions.get(proof or asked.headers.get("x-key") or asked.cookies.get("visit", ""), "")

    def _issue(self, user: str = "") -> str:
        self.issued.append(token := secrets.token_hex(12))
        self.sessions[token] = user
        return token

    def _door(self, asked: Asked) -> Told:
        if asked.path == "/":
            return Told(200, "<h1>Shop</h1>")
        if asked.path == "/logout":
            self.sessions.clear()
            return Told(204, "", [("Set-Cookie", "visit=; Max-Age=0; Path=/")])
        if asked.path == "/login/":
            if asked.method == "GET" or not self._has_csrf(asked):
                return self._form(asked)
            (user,), (password,) = asked.form["user"], asked.form["password"]
            if PASSWORDS.get(user) != password:
                return Told(200, f'<h1>Sign in</h1><p class="errornote">{html.escape(password)} is wrong</p>')
            return moved("/orders", 302, f"visit={self._issue(user)}; HttpOnly; Path=/")
        user, password = asked.json["user"], asked.json["password"]
        if PASSWORDS.get(user) != password:
            return Told(401, {"error": f"{password} is wrong"})
        if asked.path == "/api/login":
            return Told(200, {"access": self._issue(user)})
        return Told(204, "", [("Set-Cookie", f"visit={self._issue(user)}; Path=/"), ("Set-Cookie", "lang=en")])

    def _has_csrf(self, asked: Asked) -> bool:
        return asked.form.get("csrf") == [asked.cookies.get("csrf")]

    def _form(self, asked: Asked) -> Told:
        if asked.method != "GET":
            return Told(403, "<p>CSRF verification failed</p>")
        csrf = asked.cookies.get("csrf") or self._issue()
        own = f'<form method="post"><input type="hidden" name="csrf" value="{csrf}">{_FIELDS[asked.path]}</form>'
        return Told(200, f"<html>{_SIGN_OUT.format(csrf=csrf)}{own}</html>", [("Set-Cookie", f"csrf={csrf}; Path=/")])

    def _pages(self, asked: Asked, user: str) -> Told:
        if asked.path == "/orders/new":
            if asked.method == "GET" or not self._has_csrf(asked):
                return self._form(asked)
            if any(one["reference"] == asked.form["reference"][0] for one in self.orders):
                return Told(200, '<ul class="errorlist"><li>That exists already</li></ul>')
            return moved(f"/orders/{self.order(asked.form['reference'][0], asked.form['quantity'][0], user)['id']}")
        if asked.path != "/orders":
            return Told(404, "<h1>Not found</h1>")
        words = asked.query.get("q", "")
        rows = [f'<a href="/orders/{one["id"]}">{one["reference"]}</a>' for one in self.orders]
        return Told(200, f'<input name="q" value="{words}">{"".join(one for one in rows if words in one)}')

    def _api(self, asked: Asked, user: str) -> Told:
        if not (route := re.fullmatch(r"/api/orders(?:/(.*))?", asked.path)):
            return Told(404, {"error": "no such route"})
        if asked.method == "POST":
            return Told(201, self.order(asked.json["reference"], asked.json.get("quantity", 1), user))
        name, begin = unquote(route[1] or ""), asked.query.get("reference", "")
        meant = [one for one in self.orders if one["reference"].startswith(begin)]
        meant = [one for one in meant if not name or name in (str(one["id"]), one["reference"])]
        if name and not meant:
            return Told(404, {"error": f"no order {name}"})
        if asked.method == "DELETE":
            self.orders[:] = [one for one in self.orders if one not in meant]
            return Told(204)
        meant = [one for one in meant if one["user"] == user]
        return Told(200, meant) if not name else Told(200, meant[0]) if meant else Told(404, {"error": "not yours"})


@contextmanager
def opened() -> Iterator[Shop]:
    """It answers one request at a time."""
    shop, turn = Shop(), threading.Lock()

    class Handler(BaseHTTPRequestHandler):
        def answer(self) -> None:
            body = self.rfile.read(int(self.headers.get("content-length", 0)))
            with turn:
                shop.asked.append(asked := Asked(self.command, self.path, self.headers, body))
                told = shop.hook(asked) or shop.answer(asked)
                text = (told.body if isinstance(told.body, str) else json.dumps(told.body)).encode()
            if told.status:
                self.send_response(told.status)
                for name, value in (("Content-Length", str(len(text))), *told.headers):
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(text)

        do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = do_HEAD = answer  # noqa: N815

        def log_message(self, *_: object) -> None:
            """Nothing."""

    with served(Handler, None) as shop.port:
        yield shop
