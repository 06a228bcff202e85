"""One customer's client: builds the request of an action, follows redirects, and keeps cookies and lasting headers."""

from __future__ import annotations

import asyncio
import base64
import contextlib
import re
import time
from collections.abc import Collection, Mapping, MutableMapping
from dataclasses import dataclass, replace
from functools import lru_cache, partial
from typing import Any
from urllib.parse import quote, urljoin, urlsplit

import httpx

from .. import reading
from ..failure import NetworkFailure
from ..web import CONNECT_S, TOO_MANY, Reply, exchange, unread
from . import exact, forms, graphql, links, sign_in_pages, templates
from .cookies import Cookies, cookie_header, store_cookie
from .documents import Cache
from .expectations import MOVED, Answer, Values
from .links import IN_A_URL
from .pages import Form

_REDIRECTS = 10
_PARSED = 64  # URLs that stay parsed: traffic asks for the same ones again and again
_NAMES = 120  # characters of a form's fields in a message
_PAUSE_S = 0.5  # after a 429 without Retry-After in seconds
_CACHED = 16 * reading.MIB  # bytes of shared replies, beside the latest
_OF_A_BODY = ("content-type", "content-encoding", "content-language")  # the headers that go where the body goes
_PAGES, _ANYTHING = "text/html, */*;q=0.8", "application/json, */*;q=0.8"


class Wrong(Exception):
    """An answer with which the action cannot go on."""

    def __init__(self, expected: str, came: str, answer: Answer | None = None) -> None:
        super().__init__(expected, came)
        self.expected, self.came, self.answer = expected, came, answer


@dataclass(frozen=True, slots=True)
class _Request:
    """For a public URL, with the action's own headers, whose names are in lower case."""

    method: str
    url: httpx.URL
    headers: Mapping[str, str]
    body: bytes | None = None


@dataclass(slots=True)
class Browser:
    """`site` has its public `url`, the `base` at which the observer reaches it, and other `hosts` that actions name.

    Also the names of values that are `links`, the `files` to upload, and the `trust` in certificates.
    """

    site: Mapping[str, Any]
    cookies: Cookies
    headers: dict[str, str]  # for the website alone
    until: float  # when it gives up, on the monotonic clock
    patient: bool = True  # whether it asks again after a 429
    wrote: bool = False  # whether a request that may change something has been sent, and not been refused
    remark: str = ""  # about the last request, for the case that its answer is wrong
    cache: Cache | None = None

    async def ask(self, step: Mapping[str, Any], values: Values) -> Answer:
        """The answer to one step's request. Raises Wrong and NoValue."""
        self.remark = ""
        try:
            request = await self._request(step, values)
            answer = await self._fetch(request, step, follow=step["follow"], until=step["expect"]["status"])
            answer.asked = str(request.url)
            if self.cache is not None:
                answer.document = self.cache.document_of(answer.reply)
            if url := sign_in_pages.to_look_at(answer, step):
                with contextlib.suppress(Wrong):  # a host that no action names
                    page = await self._fetch(_Request("GET", _url(url), {"accept": _PAGES}), step, follow=True)
                    answer.behind = page.reply if 200 <= page.status < 500 else None
        except (httpx.InvalidURL, ValueError) as error:  # their texts may quote a token
            raise Wrong("a valid URL, also in a redirect", "one that is not") from error
        if why := _obstacle(answer, step, values):
            return Answer(answer.url, unread(why))
        return answer

    def linked(self, name: str, value: Any, answer: Answer, where: Mapping[str, Any]) -> Any:
        """A value to keep. One with which an action's target begins is a link, and relative to this answer."""
        if name not in self.site.get("links", ()) or not isinstance(value, str):
            return value
        in_body = not (where["header"] or where["cookie"] or where["json"])
        is_page = in_body and "html" in answer.reply.headers.get("content-type", "")
        try:
            base = urljoin(answer.url, answer.page.base) if is_page else answer.url
            return links.resolved(value, base, self.site["url"], in_html=is_page and not where["field"])
        except ValueError:  # the action that uses it tells that it is no URL
            return value

    async def _request(self, step: Mapping[str, Any], values: Values) -> _Request:
        target = links.filled(step["target"], values, forms.query(_fields(_filled(step["query"], values))))
        url = _url(urljoin(self.site["url"], target) if target[:1] != "/" else self.site["url"] + target)
        own = {name.lower(): templates.text(one, values) for name, one in step["headers"].items()}
        if step["basic"]:
            basic = base64.b64encode(templates.text(step["basic"], values).encode()).decode()
            (self.headers if self._is_home(url) else own)["authorization"] = f"Basic {basic}"
        files = forms.files_of(step, values, self.site.get("files", {}))
        if step["verb"] == "submit":
            return await self._filled_in(_Request("GET", url, {"accept": _PAGES, **own}), step, values, files)
        if files or (step["form"] and _is_multipart(own)):
            kind, parts = forms.body([*_fields(_filled(step["form"], values)), *files], forms.MULTIPART)
            return _Request(step["method"], url, {**own, "content-type": kind}, parts)  # it names the boundary
        kind, body = _content(step, values)
        return _Request(step["method"], url, {"content-type": kind, **own}, body)

    async def _filled_in(
        self, request: _Request, step: Mapping[str, Any], values: Values, files: forms.Fields
    ) -> _Request:
        page, given = await self._fetch(request, step, follow=True), _filled(step["form"], values)
        named: dict[str, list[str]] = {name: [] for name, _ in files} | given
        form = self._form_in(page, named, signs_in=step["signs_in"])
        sent, origin = form.filled(named), "://".join(urlsplit(page.url)[:2])
        enctype = forms.MULTIPART if _is_multipart(request.headers) else sent.enctype
        if files and (sent.method, enctype) != ("POST", forms.MULTIPART):
            raise Wrong(f"a form that posts {forms.MULTIPART}", "one that sends only the name of a file", page)
        url = (urljoin(urljoin(page.url, page.page.base), sent.action) if sent.action else page.url).partition("#")[0]
        fields = [(name, forms.File() if text is None else forms.as_typed(text)) for name, text in sent.fields]
        charset = reading.codec(form.charset.split()[0]) if form.charset.strip() else reading.charset_of(page.reply)
        charset = "utf-8" if charset.startswith("utf") else charset
        own = request.headers if _url(url).netloc == request.url.netloc else {"accept": _PAGES}
        headers = {"referer": quote(page.url, IN_A_URL) if url.startswith(f"{origin}/") else f"{origin}/", **own}
        if sent.method != "POST":
            return _Request("GET", _url(f"{url.partition('?')[0]}?{forms.query(fields, charset)}"), headers)
        kind, body = forms.body([*fields, *files], enctype, charset)
        return _Request("POST", _url(url), {"origin": origin, **headers, "content-type": kind}, body)

    def _form_in(self, page: Answer, given: Mapping[str, list[str]], *, signs_in: bool) -> Form:
        shown = page.status == 200 and (signs_in or not page.led_to_sign_in)
        if shown and (why := reading.obstacle(page.reply, as_page=True)):
            page, shown = Answer(page.url, unread(why)), False
        if not (form := page.page.form_with(given) if shown and (given or not page.led_away) else None):
            has = "; ".join(", ".join(sorted(one.names)) for one in page.page.forms if one.names)
            came = f"{urlsplit(page.url).path} with forms of {has}" if page.status == 200 and has else str(page)
            raise Wrong(f"a page with a form{' of ' if given else ''}{', '.join(given)}", came, page)
        if odd := [name for name in given if name not in form.names]:  # a script of the page may add it
            self.remark = f"the form has no field {', '.join(odd)}, only {', '.join(sorted(form.names))[:_NAMES]}; "
        return form

    async def _fetch(
        self, request: _Request, step: Mapping[str, Any], *, follow: bool, until: Collection[int] = ()
    ) -> Answer:
        first_path, led_to_sign_in = request.url.path.rstrip("/"), False
        for _ in range(1 + _REDIRECTS):
            answer = Answer(str(request.url), await self._deliver(step, request), private=step["signs_in"])
            answer.led_to_sign_in, answer.led_away = led_to_sign_in, request.url.path.rstrip("/") != first_path
            if not (follow and answer.status in MOVED and answer.location) or answer.status in until:
                break
            led_to_sign_in |= answer.asks_to_sign_in
            request, answer.reply = _redirected(request, answer), replace(answer.reply, body=b"")
        return answer

    def _is_home(self, url: httpx.URL) -> bool:
        home = _url(self.site["url"])
        return url.netloc == home.netloc or (url.scheme, url.host, url.port) == ("https", home.host, None)

    async def _deliver(self, step: Mapping[str, Any], request: _Request) -> Reply:
        """Adds the session to a request for a public URL, and sends it to where the observer reaches that host."""
        url, host, home = request.url, request.url.netloc.decode(), self._is_home(request.url)
        named = {host, host if url.port else f"{host}:{443 if url.scheme == 'https' else 80}"}
        if not home and named.isdisjoint(map(str.lower, self.site["hosts"])):
            raise Wrong("an address of the website, or of a host that an action names", f"one of {host}")
        headers = {"host": host, "accept": _ANYTHING, **(self.headers if home else {})}
        headers["cookie"] = _merged(headers.get("cookie", ""), cookie_header(self.cookies, str(url)))
        headers = {name: _in_a_header(value) for name, value in {**headers, **request.headers}.items() if value}
        if request.body is None and request.method in ("POST", "PUT", "PATCH"):
            headers["content-length"] = "0"
        base = self.site["base"] if home else f"{url.scheme}://{host}"
        sent = (base + quote(url.raw_path, IN_A_URL), request.method, headers, request.body)
        wrote, self.wrote = self.wrote, self.wrote or request.method not in ("GET", "HEAD")
        if self.cache is None or request.method != "GET" or step["verb"] == "submit":
            reply = await self._exchange(step, *sent, home=home)
        else:
            if (key := repr(sent)) not in self.cache:
                self.cache[key] = asyncio.create_task(self._exchange(step, *sent, home=home))
                self.cache[key].add_done_callback(partial(_trim, self.cache))
            reply = await self.cache[key]
        if not reply.sent:
            reply = replace(reply, error=f"{reply.error} ({urlsplit(base).netloc})")
        if not reply.sent or 400 <= reply.status < 500:
            self.wrote = wrote
        for line in filter(None, reply.headers.get("set-cookie", "").split("\n")):
            store_cookie(self.cookies, str(url), line)
        return reply

    async def _exchange(
        self,
        step: Mapping[str, Any],
        url: str,
        method: str,
        headers: Mapping[str, str],
        body: bytes | None,
        *,
        home: bool,
    ) -> Reply:
        within, connect_s = step["timeout_s"], step.get("connect_s") or CONNECT_S
        trust = self.site.get("trust") or {"home": {}, "others": {}, "names": []}
        names = list(trust["names"]) if home and trust["names"][1:] else [""]  # those of a Service
        while True:
            left = max(0.001, min(within, self.until - time.monotonic()))
            tls = {**trust["home" if home else "others"], "name": names[0]}
            reply = await exchange(url, method, headers, body, left, connect_s, tls=tls)
            if reply.failure == NetworkFailure.UNTRUSTED and (names := names[1:]):
                continue
            if reply.status and tls["name"]:
                trust["names"].sort(key=tls["name"].__ne__)  # it comes first from now on
            asked = reply.headers.get("retry-after", "").strip()
            pause = max(_PAUSE_S, float(asked) if asked.isdecimal() else 0.0)
            if reply.status != TOO_MANY or not self.patient or time.monotonic() + pause + 1 > self.until:
                return reply
            await asyncio.sleep(pause)


@lru_cache(_PARSED)
def _url(text: str) -> httpx.URL:
    return httpx.URL(quote(text, IN_A_URL))


def _redirected(request: _Request, answer: Answer) -> _Request:
    """Any header of an action may hold a credential, so all stay with its host."""
    method, there = links.redirected(request.method, answer.url, answer.status, answer.location)
    if (url := _url(there)).scheme not in ("http", "https") or not url.host:
        raise httpx.InvalidURL("it is not for HTTP")
    same, headers = method == request.method, request.headers
    if url.netloc != request.url.netloc:
        headers = {"accept": _PAGES, **{name: headers[name] for name in _OF_A_BODY if name in headers}}
    headers = {name: value for name, value in headers.items() if same or name not in _OF_A_BODY}
    return _Request(method, url, headers, request.body if same else None)


def _obstacle(answer: Answer, step: Mapping[str, Any], values: Values) -> str:
    """Why the body cannot be read as the step needs it; empty if it can, or if the status says enough."""
    expect, keeps = step["expect"], [one for one in step["keep"].values() if not (one["header"] or one["cookie"])]
    may_have_errors = (answer.reply.coding or answer.document.mentions_errors) and graphql.is_sent_by(step, values)
    as_json = bool(expect["json"] or may_have_errors or any(one["json"] for one in keeps))
    is_read = as_json or keeps or expect["contains"] or expect["lacks"]
    if not (is_read and (answer.status in expect["status"] or answer.status < 400)):
        return ""
    as_page, as_text = any(one["field"] for one in keeps), any(not one["json"] for one in keeps)
    return answer.document.obstacle(as_text=as_text, as_json=as_json, as_page=as_page)


def _trim(cache: MutableMapping[str, asyncio.Task[Reply]], latest: asyncio.Task[Reply]) -> None:
    """Forgets the oldest replies that take too much memory."""
    room = _CACHED
    for key, task in reversed(list(cache.items())):
        if task is not latest and task.done() and not task.cancelled() and not task.exception():
            room -= len(task.result().body)
            if room < 0:
                del cache[key]


def _merged(lasting: str, jar: str) -> str:
    """The cookies of a lasting Cookie header and of the jar; the jar's replace those of the same name."""
    names = {pair.partition("=")[0] for pair in jar.split("; ")}
    pairs = [pair for pair in map(str.strip, lasting.split(";")) if pair.partition("=")[0] not in names]
    return "; ".join(filter(None, (*pairs, jar)))


def _in_a_header(text: str) -> str:
    """One line of UTF-8, as the characters that stand for its bytes."""
    return re.sub(r"[\r\n]", "", text if max(text, default="") <= "\xff" else text.encode().decode("latin-1"))


def _filled(fields: Mapping[str, list[str]], values: Values) -> dict[str, list[str]]:
    return {
        templates.text(name, values): [templates.text(one, values) for one in many] for name, many in fields.items()
    }


def _is_multipart(headers: Mapping[str, str]) -> bool:
    return headers.get("content-type", "").lower().startswith(forms.MULTIPART)


def _fields(filled: Mapping[str, list[str]]) -> forms.Fields:
    return [(name, one) for name, many in filled.items() for one in many]


def _content(step: Mapping[str, Any], values: Values) -> tuple[str, bytes | None]:
    """Returns the content type of a step's body, and that body."""
    if step["json"] is not None:
        return "application/json", exact.dumps(templates.tree(step["json"], values)).encode()
    if step["text"] is not None:
        return "text/plain; charset=utf-8", templates.text(step["text"], values).encode()
    return forms.body(_fields(_filled(step["form"], values)), forms.URL_ENCODED) if step["form"] else ("", None)
