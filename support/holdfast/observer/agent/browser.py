"""One customer's client: builds the request of an action, and keeps cookies and lasting headers."""

from __future__ import annotations

import asyncio
import base64
import json
import re
import secrets
import time
from collections.abc import Collection, Mapping, MutableMapping
from dataclasses import dataclass, replace
from email.utils import mktime_tz, parsedate_tz
from typing import Any
from urllib.parse import quote, urlencode, urljoin, urlsplit

from . import templates
from .expectations import MOVED, Answer, Values
from .web import CONNECT_S, Reply, exchange

TOO_MANY = 429
_REDIRECTS = 10
_NAMES = 120  # characters of a form's fields in a message
_PAUSE_S = 0.5  # after a 429 without Retry-After in seconds
_IN_A_URL = "%/:?#[]@!$&'()*+,;=~"
_PAGES, _ANYTHING = "text/html, */*;q=0.8", "application/json, */*;q=0.8"


class Wrong(Exception):
    """An answer with which the action cannot go on."""

    def __init__(self, expected: str, came: str, answer: Answer | None = None) -> None:
        super().__init__(expected, came)
        self.expected, self.came, self.answer = expected, came, answer


@dataclass(frozen=True, slots=True)
class Request:
    """`url` is the public one."""

    method: str
    url: str
    headers: Mapping[str, str]
    body: bytes | None = None


@dataclass(slots=True)
class Browser:
    """`site`: its public `url`, the `base` at which the observer reaches it, and other `hosts` that actions name."""

    site: Mapping[str, Any]
    cookies: dict[str, dict[str, str]]  # by host name
    headers: dict[str, str]  # for the website alone
    until: float  # when it gives up, on the monotonic clock
    patient: bool = True  # whether it asks again after a 429
    wrote: bool = False  # whether a request that may change something has been sent, and not been refused
    remark: str = ""  # about the last request, for the case that its answer is wrong
    cache: MutableMapping[str, asyncio.Task[Reply]] | None = None  # GETs, shared by many customers

    async def ask(self, step: Mapping[str, Any], values: Values) -> Answer:
        """The answer to one step's request. Raises Wrong and NoValue."""
        self.remark = ""
        target = templates.text(step["target"], values, str if step["target"][0] == "{" else _quoted)
        url = urljoin(self.site["url"], target) if target[:1] != "/" else self.site["url"] + target
        if query := urlencode(_filled(step["query"], values), doseq=True):
            url += f"{'&' if '?' in url else '?'}{query}"
        own = {name.lower(): templates.text(one, values) for name, one in step["headers"].items()}
        if step["basic"]:
            basic = base64.b64encode(templates.text(step["basic"], values).encode()).decode()
            (self.headers if self._is_home(url) else own)["authorization"] = f"Basic {basic}"
        if step["verb"] == "submit":
            request = await self._filled_in(Request("GET", url, {"accept": _PAGES, **own}), step, values)
        else:
            kind, body = _body(step, values)
            request = Request(step["method"], url, ({"content-type": kind} if kind else {}) | own, body)
        return await self._fetch(request, step, follow=step["follow"], until=step["expect"]["status"])

    def jar(self, url: str) -> dict[str, str]:
        return self.cookies.setdefault(urlsplit(url).hostname or "", {})

    async def _filled_in(self, opening: Request, step: Mapping[str, Any], values: Values) -> Request:
        page, given = await self._fetch(opening, step, follow=True), _filled(step["form"], values)
        shown = page.status == 200 and (step["signs_in"] or not page.led_to_sign_in)
        if not (form := page.page.form_with(given) if shown and (given or not page.led_away) else None):
            has = "; ".join(", ".join(sorted(one.names)) for one in page.page.forms if one.names)
            came = f"{urlsplit(page.url).path} with forms of {has}" if page.status == 200 and has else str(page)
            raise Wrong(f"a page with a form{' of ' if given else ''}{', '.join(given)}", came, page)
        if odd := [name for name in given if name not in form.names]:  # a script of the page may add it
            self.remark = f"the form has no field {', '.join(odd)}, only {', '.join(sorted(form.names))[:_NAMES]}; "
        fields, url = form.filled(given), urljoin(page.url, form.action).partition("#")[0]
        origin = "://".join(urlsplit(page.url)[:2])
        headers = {"origin": origin, "referer": quote(page.url, _IN_A_URL), **opening.headers}
        if form.method != "POST":
            return Request("GET", f"{url.partition('?')[0]}?{urlencode(fields, doseq=True)}", headers)
        kind, body = _multipart(fields) if form.multipart else _form(fields)
        return Request("POST", url, {"content-type": kind, **headers}, body)

    async def _fetch(
        self, request: Request, step: Mapping[str, Any], *, follow: bool, until: Collection[int] = ()
    ) -> Answer:
        answer, first = await self._send(request, step), urlsplit(request.url)
        for _ in range(_REDIRECTS):
            if not (follow and answer.status in MOVED and answer.location) or answer.status in until:
                break
            led, url = answer.led_to_sign_in or answer.asks_to_sign_in, urljoin(answer.url, answer.location)
            headers = request.headers if urlsplit(url).netloc == first.netloc else {"accept": _PAGES}
            if answer.status in (307, 308):
                request = replace(request, url=url, headers=headers)
            else:
                request = Request("GET", url, {name: one for name, one in headers.items() if name != "content-type"})
            answer = await self._send(request, step)
            answer.led_to_sign_in, answer.led_away = led, urlsplit(url).path.rstrip("/") != first.path.rstrip("/")
        return answer

    def _is_home(self, url: str) -> bool:
        there, home = urlsplit(url), urlsplit(self.site["url"])
        return there.netloc == home.netloc or (there.scheme, there.netloc) == ("https", home.hostname)

    async def _send(self, request: Request, step: Mapping[str, Any]) -> Answer:
        there, home = urlsplit(quote(request.url, _IN_A_URL)), self._is_home(request.url)
        if not home and there.netloc not in self.site["hosts"]:
            raise Wrong("an address of the website, or of a host that an action names", f"one of {there.netloc}")
        jar = self.jar(request.url)
        headers = {"accept": _ANYTHING, "host": there.netloc, **(self.headers if home else {})}
        headers |= {"cookie": "; ".join(f"{name}={value}" for name, value in jar.items())} if jar else {}
        headers = {name: _in_a_header(one) for name, one in (headers | dict(request.headers)).items() if one}
        base = self.site["base"] if home else f"{there.scheme}://{there.netloc}"
        sent = Request(
            request.method, f"{base}{there.path}{'?' if there.query else ''}{there.query}", headers, request.body
        )
        wrote, self.wrote = self.wrote, self.wrote or request.method not in ("GET", "HEAD")
        if self.cache is None or request.method != "GET" or step["verb"] == "submit":
            reply = await self._exchange(sent, step)
        else:
            if (key := repr(sent)) not in self.cache:
                self.cache[key] = asyncio.create_task(self._exchange(sent, step))
            reply = await self.cache[key]
        if not reply.sent:
            reply = replace(reply, error=f"{reply.error} ({urlsplit(base).netloc})")
        if not reply.sent or 400 <= reply.status < 500:
            self.wrote = wrote
        for line in reply.headers.get("set-cookie", "").splitlines():
            _set_cookie(jar, line)
        return Answer(request.url, reply, private=step["signs_in"])

    async def _exchange(self, request: Request, step: Mapping[str, Any]) -> Reply:
        within, connect_s = step["timeout_s"], step.get("connect_s") or CONNECT_S
        while True:
            left = max(0.001, min(within, self.until - time.monotonic()))
            reply = await exchange(request.url, request.method, request.headers, request.body, left, connect_s)
            asked = reply.headers.get("retry-after", "").strip()
            pause = max(_PAUSE_S, float(asked) if asked.isdecimal() else 0.0)
            if reply.status != TOO_MANY or not self.patient or time.monotonic() + pause + 1 > self.until:
                return reply
            await asyncio.sleep(pause)


def _quoted(text: str) -> str:
    return quote(text, safe="")


def _in_a_header(text: str) -> str:
    """One line of UTF-8, as the characters that stand for its bytes."""
    return re.sub(r"[\r\n]", "", text if max(text) <= "\xff" else text.encode().decode("latin-1"))


def _filled(fields: Mapping[str, list[str]], values: Values) -> dict[str, list[str]]:
    return {
        templates.text(name, values): [templates.text(one, values) for one in many] for name, many in fields.items()
    }


def _body(step: Mapping[str, Any], values: Values) -> tuple[str, bytes | None]:
    """Its content type and its bytes."""
    if step["json"] is not None:
        return "application/json", json.dumps(templates.tree(step["json"], values)).encode()
    if step["text"] is not None:
        return "text/plain; charset=utf-8", templates.text(step["text"], values).encode()
    if step["form"]:
        return _form(_filled(step["form"], values))
    return "", b"" if step["method"] in ("POST", "PUT", "PATCH") else None


def _form(fields: Mapping[str, list[str]]) -> tuple[str, bytes]:
    return "application/x-www-form-urlencoded", urlencode(fields, doseq=True).encode()


def _multipart(fields: Mapping[str, list[str]]) -> tuple[str, bytes]:
    edge = secrets.token_hex(16)
    parts = (
        f'--{edge}\r\nContent-Disposition: form-data; name="{name.replace(chr(34), "%22")}"\r\n\r\n{one}\r\n'
        for name, many in fields.items()
        for one in many
    )
    return f"multipart/form-data; boundary={edge}", f"{''.join(parts)}--{edge}--\r\n".encode()


def _set_cookie(jar: dict[str, str], line: str) -> None:
    """Path, Domain and Secure are ignored: the observer often reaches a website behind its TLS proxy."""
    first, *rest = (one.strip().partition("=") for one in line.split(";"))
    says = {name.lower(): value for name, _, value in rest}
    until = parsedate_tz(says.get("expires", "")) if "max-age" not in says else None
    if re.fullmatch(r"0+|-\d+", says.get("max-age", "")) or (until and mktime_tz(until) < time.time()):
        jar.pop(first[0], None)
    elif first[0]:
        jar[first[0]] = first[2]
