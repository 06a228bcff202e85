"""One customer's client: builds the request of an action with httpx, and keeps cookies and lasting headers."""

from __future__ import annotations

import asyncio
import base64
import json
import re
import time
from collections.abc import Collection, Mapping, MutableMapping
from dataclasses import dataclass, replace
from functools import lru_cache
from typing import Any
from urllib.parse import quote, urlencode, urljoin, urlsplit

import httpx

from . import templates
from .cookies import Cookies, cookie_header, store_cookie
from .expectations import MOVED, Answer, Values
from .web import CONNECT_S, TOO_MANY, Reply, exchange

_REDIRECTS = 10
_PARSED = 64  # URLs that stay parsed: traffic asks for the same ones again and again
_NAMES = 120  # characters of a form's fields in a message
_PAUSE_S = 0.5  # after a 429 without Retry-After in seconds
_IN_A_URL = "%/:?#[]@!$&'()*+,;=~"
_FORM = "application/x-www-form-urlencoded"
_OF_ANY_HOST = ("host", "content-type", "content-length")  # the headers that go along with a redirect to another host
_PAGES, _ANYTHING = "text/html, */*;q=0.8", "application/json, */*;q=0.8"


class Wrong(Exception):
    """An answer with which the action cannot go on."""

    def __init__(self, expected: str, came: str, answer: Answer | None = None) -> None:
        super().__init__(expected, came)
        self.expected, self.came, self.answer = expected, came, answer


class _Redirect(httpx.AsyncBaseTransport):
    """Shows httpx the redirect that a request has already got, in its extension `reply`, and sends nothing."""

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        reply: Reply = request.extensions["reply"]
        return httpx.Response(reply.status, headers={b"location": reply.headers["location"].encode("latin-1")})


# It makes the request that follows a redirect; for other answers it would only cost time. All customers share it,
# so it is shown no cookie: each one's are part of a session, which is handed on as JSON.
_CLIENT = httpx.AsyncClient(transport=_Redirect(), trust_env=False)


@dataclass(slots=True)
class Browser:
    """`site`: its public `url`, the `base` at which the observer reaches it, and other `hosts` that actions name."""

    site: Mapping[str, Any]
    cookies: Cookies
    headers: dict[str, str]  # for the website alone
    until: float  # when it gives up, on the monotonic clock
    patient: bool = True  # whether it asks again after a 429
    wrote: bool = False  # whether a request that may change something has been sent, and not been refused
    remark: str = ""  # about the last request, for the case that its answer is wrong
    cache: MutableMapping[str, asyncio.Task[Reply]] | None = None  # GETs, shared by many customers

    async def ask(self, step: Mapping[str, Any], values: Values) -> Answer:
        """The answer to one step's request. Raises Wrong and NoValue."""
        self.remark = ""
        try:
            request = await self._request(step, values)
            return await self._fetch(request, step, follow=step["follow"], until=step["expect"]["status"])
        except (httpx.InvalidURL, httpx.RemoteProtocolError, UnicodeError) as error:  # their texts may quote a token
            raise Wrong("a valid URL, also in a redirect", "one that is not") from error

    async def _request(self, step: Mapping[str, Any], values: Values) -> httpx.Request:
        target = templates.text(step["target"], values, str if step["target"][0] == "{" else _quoted)
        url = urljoin(self.site["url"], target) if target[:1] != "/" else self.site["url"] + target
        if query := urlencode(_filled(step["query"], values), doseq=True):
            url += f"{'&' if '?' in url else '?'}{query}"
        own = {name.lower(): templates.text(one, values) for name, one in step["headers"].items()}
        if step["basic"]:
            basic = base64.b64encode(templates.text(step["basic"], values).encode()).decode()
            (self.headers if self._is_home(_url(url)) else own)["authorization"] = f"Basic {basic}"
        if step["verb"] == "submit":
            return await self._filled_in(url, {"accept": _PAGES, **own}, step, values)
        kind, content = _content(step, values)
        return _new_request(step["method"], url, ({"content-type": kind} if kind else {}) | own, **content)

    async def _filled_in(
        self, url: str, own: Mapping[str, str], step: Mapping[str, Any], values: Values
    ) -> httpx.Request:
        page, given = await self._fetch(_new_request("GET", url, own), step, follow=True), _filled(step["form"], values)
        shown = page.status == 200 and (step["signs_in"] or not page.led_to_sign_in)
        if not (form := page.page.form_with(given) if shown and (given or not page.led_away) else None):
            has = "; ".join(", ".join(sorted(one.names)) for one in page.page.forms if one.names)
            came = f"{urlsplit(page.url).path} with forms of {has}" if page.status == 200 and has else str(page)
            raise Wrong(f"a page with a form{' of ' if given else ''}{', '.join(given)}", came, page)
        if odd := [name for name in given if name not in form.names]:  # a script of the page may add it
            self.remark = f"the form has no field {', '.join(odd)}, only {', '.join(sorted(form.names))[:_NAMES]}; "
        fields, url = form.filled(given), urljoin(page.url, form.action).partition("#")[0]
        origin = "://".join(urlsplit(page.url)[:2])
        headers = {"origin": origin, "referer": quote(page.url, _IN_A_URL), **own}
        if form.method != "POST":
            return _new_request("GET", f"{url.partition('?')[0]}?{urlencode(fields, doseq=True)}", headers)
        if form.multipart and (parts := [(name, (None, text)) for name, texts in fields.items() for text in texts]):
            return _new_request("POST", url, headers, files=parts)
        return _new_request("POST", url, {"content-type": _FORM, **headers}, data=fields)

    async def _fetch(
        self, request: httpx.Request, step: Mapping[str, Any], *, follow: bool, until: Collection[int] = ()
    ) -> Answer:
        first_path, led_to_sign_in = request.url.path.rstrip("/"), False
        for _ in range(1 + _REDIRECTS):
            answer = Answer(str(request.url), await self._deliver(step, request), private=step["signs_in"])
            answer.led_to_sign_in, answer.led_away = led_to_sign_in, request.url.path.rstrip("/") != first_path
            if not (follow and answer.status in MOVED and answer.location) or answer.status in until:
                break
            led_to_sign_in |= answer.asks_to_sign_in
            request = await _redirected(request, answer.reply)
        return answer

    def _is_home(self, url: httpx.URL) -> bool:
        home = _url(self.site["url"])
        return url.netloc == home.netloc or (url.scheme, url.host, url.port) == ("https", home.host, None)

    async def _deliver(self, step: Mapping[str, Any], request: httpx.Request) -> Reply:
        """Adds the session to a request for a public URL, and sends it to where the observer reaches that host."""
        url, host, home = request.url, request.url.netloc.decode(), self._is_home(request.url)
        named = {host, host if url.port else f"{host}:{443 if url.scheme == 'https' else 80}"}
        if not home and named.isdisjoint(map(str.lower, self.site["hosts"])):
            raise Wrong("an address of the website, or of a host that an action names", f"one of {host}")
        headers = {"accept": _ANYTHING, **(self.headers if home else {})}
        headers |= {"cookie": cookie} if (cookie := cookie_header(self.cookies, str(url))) else {}
        headers |= {name.decode().lower(): value.decode("latin-1") for name, value in request.headers.raw}
        headers = {name: _in_a_header(value) for name, value in headers.items() if value}
        base = self.site["base"] if home else f"{url.scheme}://{host}"
        sent = (base + quote(url.raw_path, _IN_A_URL), request.method, headers, await request.aread() or None)
        wrote, self.wrote = self.wrote, self.wrote or request.method not in ("GET", "HEAD")
        if self.cache is None or request.method != "GET" or step["verb"] == "submit":
            reply = await self._exchange(step, *sent)
        else:
            if (key := repr(sent)) not in self.cache:
                self.cache[key] = asyncio.create_task(self._exchange(step, *sent))
            reply = await self.cache[key]
        if not reply.sent:
            reply = replace(reply, error=f"{reply.error} ({urlsplit(base).netloc})")
        if not reply.sent or 400 <= reply.status < 500:
            self.wrote = wrote
        for line in filter(None, reply.headers.get("set-cookie", "").split("\n")):
            store_cookie(self.cookies, str(url), line)
        return reply

    async def _exchange(
        self, step: Mapping[str, Any], url: str, method: str, headers: Mapping[str, str], body: bytes | None
    ) -> Reply:
        within, connect_s = step["timeout_s"], step.get("connect_s") or CONNECT_S
        while True:
            left = max(0.001, min(within, self.until - time.monotonic()))
            reply = await exchange(url, method, headers, body, left, connect_s)
            asked = reply.headers.get("retry-after", "").strip()
            pause = max(_PAUSE_S, float(asked) if asked.isdecimal() else 0.0)
            if reply.status != TOO_MANY or not self.patient or time.monotonic() + pause + 1 > self.until:
                return reply
            await asyncio.sleep(pause)


@lru_cache(_PARSED)
def _url(text: str) -> httpx.URL:
    return httpx.URL(quote(text, _IN_A_URL))


def _new_request(method: str, url: str, headers: Mapping[str, str], **content: Any) -> httpx.Request:
    encoded = [(name.encode(), _in_a_header(value).encode("latin-1")) for name, value in headers.items()]
    return httpx.Request(method, _url(url), headers=encoded, **content)


async def _redirected(request: httpx.Request, reply: Reply) -> httpx.Request:
    """Any header of an action may hold a credential, so all stay with its host; httpx holds back only two."""
    request.extensions = {"reply": reply}
    following = (await _CLIENT.send(request)).next_request
    assert following
    if following.url.netloc != request.url.netloc:
        needed = {name: following.headers[name] for name in _OF_ANY_HOST if name in following.headers}
        following.headers = httpx.Headers({"accept": _PAGES, **needed})
    else:
        cookie = [(name, value) for name, value in request.headers.raw if name == b"cookie"]
        following.headers = httpx.Headers([*following.headers.raw, *cookie])
    if following.method != request.method:
        following.headers.pop("content-type", None)
    return following


def _quoted(text: str) -> str:
    return quote(text, safe="")


def _in_a_header(text: str) -> str:
    """One line of UTF-8, as the characters that stand for its bytes."""
    return re.sub(r"[\r\n]", "", text if max(text, default="") <= "\xff" else text.encode().decode("latin-1"))


def _filled(fields: Mapping[str, list[str]], values: Values) -> dict[str, list[str]]:
    return {
        templates.text(name, values): [templates.text(one, values) for one in many] for name, many in fields.items()
    }


def _content(step: Mapping[str, Any], values: Values) -> tuple[str, dict[str, Any]]:
    """Returns the content type of a step's body, and the arguments from which httpx makes that body."""
    if step["json"] is not None:
        return "application/json", {"content": json.dumps(templates.tree(step["json"], values))}
    if step["text"] is not None:
        return "text/plain; charset=utf-8", {"content": templates.text(step["text"], values)}
    return (_FORM, {"data": _filled(step["form"], values)}) if step["form"] else ("", {})
