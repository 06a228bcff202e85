"""A fake shop on loopback, with an API, HTML forms, three sign-in methods, and a hook for injecting failures."""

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

from support.tests.fakes.certificates import running_http_server

PASSWORDS = {"clerk": 'n0t&"so" <plain>', "alice": "alice-in-chains", "bob": "bob-builds-it"}
_SIGN_OUT = '<form method="post" action="/logout"><input type="hidden" name="csrf" value="{csrf}"></form>'
_FIELDS = {
    "/login/": '<input name="user"><input type="password" name="password">',
    "/orders/new": '<input name="reference"><input name="quantity" value="1">',
}


@dataclass(frozen=True)
class ShopRequest:
    """A request that the shop has received."""

    method: str
    target: str
    headers: Message
    body: bytes

    @property
    def path(self) -> str:
        return urlsplit(self.target).path

    @property
    def line(self) -> str:
        """The method and path, such as "GET /orders"."""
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
        return {name: cookie.value for name, cookie in SimpleCookie(self.headers.get("cookie", "")).items()}


@dataclass(frozen=True)
class ShopResponse:
    """A response for the shop to send. Status 0 closes the connection. A body that is not a string is sent as JSON."""

    status: int = 200
    body: Any = ""
    headers: Sequence[tuple[str, str]] = ()


def redirect_to(location: str, status: int = 302, *cookies: str) -> ShopResponse:
    """Return a redirect response that also sets these cookies."""
    return ShopResponse(status, "", [("Location", location), *(("Set-Cookie", cookie) for cookie in cookies)])


@dataclass
class Shop:
    """The state and the request handlers of the fake shop."""

    port: int = 0
    received: list[ShopRequest] = field(default_factory=list)
    orders: list[dict[str, Any]] = field(default_factory=list)
    sessions: dict[str, str] = field(default_factory=dict)  # token or cookie -> user
    issued: list[str] = field(default_factory=list)  # every token and cookie
    pages: dict[str, ShopResponse] = field(
        default_factory=dict
    )  # fixed responses by "METHOD /path"; they override the routes
    hook: Callable[[ShopRequest], ShopResponse | None] = lambda _: None  # overrides `pages` too; it may call `answer`
    public: bool = False  # whether anybody may order
    redirects_with_next: bool = True  # whether a redirect to the sign-in has ?next=
    numbers: Iterator[int] = field(default_factory=lambda: itertools.count(1))

    def request_lines(self, start: str = "") -> list[str]:
        """Return each received request as "METHOD /path", if that begins with `start`."""
        return [request.line for request in self.received if request.line.startswith(start)]

    def last(self, line: str) -> ShopRequest:
        """Return the latest request with this "METHOD /path"."""
        return [request for request in self.received if request.line == line][-1]

    def order(self, reference: str, quantity: Any = 1, user: str = "somebody") -> dict[str, Any]:
        """Store a new order, and return it."""
        self.orders.append({"id": next(self.numbers), "reference": reference, "quantity": quantity, "user": user})
        return self.orders[-1]

    def respond(self, request: ShopRequest) -> ShopResponse:
        """Return the shop's normal response to a request, ignoring the hook."""
        if request.line in self.pages:
            return self.pages[request.line]
        if request.path in ("/", "/api/login", "/api/session", "/login/", "/logout"):
            return self._handle_public_route(request)
        user = self._authenticate(request) or ("guest" if self.public else "")
        if request.path.startswith("/api/"):
            return self._handle_api(request, user) if user else ShopResponse(401, {"error": "who are you?"})
        if not user:
            return redirect_to(f"/login/?next={request.path}" if self.redirects_with_next else "/login/")
        return self._handle_page(request, user)

    def _authenticate(self, request: ShopRequest) -> str:
        """Return the user that the request's credentials belong to, or "" if they are missing or invalid."""
        kind, _, credential = request.headers.get("authorization", "").partition(" ")
        if kind == "Basic":
            user, _, password = base64.b64decode(credential).decode().partition(":")
            return user if PASSWORDS.get(user) == password else ""
        return self.sessions.get(credential or request.headers.get("x-key") or request.cookies.get("visit", ""), "")

    def _issue_token(self, user: str = "") -> str:
        self.issued.append(token := secrets.token_hex(12))
        self.sessions[token] = user
        return token

    def _handle_public_route(self, request: ShopRequest) -> ShopResponse:
        if request.path == "/":
            return ShopResponse(200, "<h1>Shop</h1>")
        if request.path == "/logout":
            self.sessions.clear()
            return ShopResponse(204, "", [("Set-Cookie", "visit=; Max-Age=0; Path=/")])
        if request.path == "/login/":
            if request.method == "GET" or not self._has_csrf(request):
                return self._render_form(request)
            (user,), (password,) = request.form["user"], request.form["password"]
            if PASSWORDS.get(user) != password:
                return ShopResponse(200, f'<h1>Sign in</h1><p class="errornote">{html.escape(password)} is wrong</p>')
            return redirect_to("/orders", 302, f"visit={self._issue_token(user)}; HttpOnly; Path=/")
        user, password = request.json["user"], request.json["password"]
        if PASSWORDS.get(user) != password:
            return ShopResponse(401, {"error": f"{password} is wrong"})
        if request.path == "/api/login":
            return ShopResponse(200, {"access": self._issue_token(user)})
        return ShopResponse(
            204, "", [("Set-Cookie", f"visit={self._issue_token(user)}; Path=/"), ("Set-Cookie", "lang=en")]
        )

    def _has_csrf(self, request: ShopRequest) -> bool:
        return request.form.get("csrf") == [request.cookies.get("csrf")]

    def _render_form(self, request: ShopRequest) -> ShopResponse:
        if request.method != "GET":
            return ShopResponse(403, "<p>CSRF verification failed</p>")
        csrf = request.cookies.get("csrf") or self._issue_token()
        form = f'<form method="post"><input type="hidden" name="csrf" value="{csrf}">{_FIELDS[request.path]}</form>'
        return ShopResponse(
            200, f"<html>{_SIGN_OUT.format(csrf=csrf)}{form}</html>", [("Set-Cookie", f"csrf={csrf}; Path=/")]
        )

    def _handle_page(self, request: ShopRequest, user: str) -> ShopResponse:
        if request.path == "/orders/new":
            if request.method == "GET" or not self._has_csrf(request):
                return self._render_form(request)
            if any(order["reference"] == request.form["reference"][0] for order in self.orders):
                return ShopResponse(200, '<ul class="errorlist"><li>That exists already</li></ul>')
            return redirect_to(
                f"/orders/{self.order(request.form['reference'][0], request.form['quantity'][0], user)['id']}"
            )
        if request.path != "/orders":
            return ShopResponse(404, "<h1>Not found</h1>")
        search_term = request.query.get("q", "")
        rows = [f'<a href="/orders/{order["id"]}">{order["reference"]}</a>' for order in self.orders]
        return ShopResponse(
            200, f'<input name="q" value="{search_term}">{"".join(row for row in rows if search_term in row)}'
        )

    def _handle_api(self, request: ShopRequest, user: str) -> ShopResponse:
        if not (route := re.fullmatch(r"/api/orders(?:/(.*))?", request.path)):
            return ShopResponse(404, {"error": "no such route"})
        if request.method == "POST":
            return ShopResponse(201, self.order(request.json["reference"], request.json.get("quantity", 1), user))
        name, prefix = unquote(route[1] or ""), request.query.get("reference", "")
        matches = [order for order in self.orders if order["reference"].startswith(prefix)]
        matches = [order for order in matches if not name or name in (str(order["id"]), order["reference"])]
        if name and not matches:
            return ShopResponse(404, {"error": f"no order {name}"})
        if request.method == "DELETE":
            self.orders[:] = [order for order in self.orders if order not in matches]
            return ShopResponse(204)
        matches = [order for order in matches if order["user"] == user]
        if not name:
            return ShopResponse(200, matches)
        return ShopResponse(200, matches[0]) if matches else ShopResponse(404, {"error": "not yours"})


@contextmanager
def running_shop() -> Iterator[Shop]:
    """Serve a new shop on a free loopback port. It handles one request at a time."""
    shop, lock = Shop(), threading.Lock()

    class Handler(BaseHTTPRequestHandler):
        def answer(self) -> None:
            body = self.rfile.read(int(self.headers.get("content-length", 0)))
            with lock:
                shop.received.append(request := ShopRequest(self.command, self.path, self.headers, body))
                response = shop.hook(request) or shop.respond(request)
                text = (response.body if isinstance(response.body, str) else json.dumps(response.body)).encode()
            if response.status:
                self.send_response(response.status)
                for name, value in (("Content-Length", str(len(text))), *response.headers):
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(text)

        do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = do_HEAD = answer  # noqa: N815

        def log_message(self, *_: object) -> None:
            """Suppress the access log."""

    with running_http_server(Handler, None) as shop.port:
        yield shop
