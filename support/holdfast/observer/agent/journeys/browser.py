"""A simulated customer's HTTP client: builds requests, follows redirects, and keeps cookies and session headers."""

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
from ..tls import REQUIRED
from ..web import CONNECT_S, TOO_MANY_REQUESTS, Reply, exchange, unreadable_reply
from . import exact, forms, graphql, links, sign_in_pages, templates
from .cookies import Cookies, cookie_header, store_cookie
from .documents import ReplyCache
from .expectations import MOVED, StepResponse, Values
from .links import URL_SAFE_CHARACTERS
from .pages import Form

_MAX_REDIRECTS = 10
_URL_CACHE_SIZE = 64  # traffic requests the same URLs repeatedly
_FIELD_LIST_CHARS = 120  # limit for the list of a form's fields in a message
_PAUSE_S = 0.5  # minimum wait after HTTP 429
_CACHE_BYTES = 16 * reading.MIB  # for shared replies, not counting the newest
_BODY_HEADERS = ("content-type", "content-encoding", "content-language")  # a redirect keeps them only with the body
_ACCEPT_HTML, _ACCEPT_JSON = "text/html, */*;q=0.8", "application/json, */*;q=0.8"


class UnexpectedResponse(Exception):
    """A response is not what the action expects. It carries descriptions of the expected and the actual response."""

    def __init__(self, expected: str, actual: str, response: StepResponse | None = None) -> None:
        super().__init__(expected, actual)
        self.expected, self.actual, self.response = expected, actual, response


@dataclass(frozen=True, slots=True)
class _Request:
    """A request for a public URL, with the action's headers (in lower case) but not yet those of the session."""

    method: str
    url: httpx.URL
    headers: Mapping[str, str]
    body: bytes | None = None


@dataclass(slots=True)
class Browser:
    """The HTTP client of one simulated customer.

    `site` describes the website: its public `url`, the `base` URL at which the observer reaches it, other allowed
    `hosts`, the names of kept values that are `links`, the `files` to upload, and the TLS settings in `trust`.
    """

    site: Mapping[str, Any]
    cookies: Cookies
    headers: dict[str, str]  # never sent to other hosts
    deadline: float  # on the monotonic clock
    retries_after_429: bool = True
    wrote: bool = False  # whether a request that may change data was sent and not rejected
    remark: str = ""  # a hint about the last request, shown if its response is wrong
    cache: ReplyCache | None = None

    async def send_step(self, step: Mapping[str, Any], values: Values) -> StepResponse:
        """Send the HTTP request of one journey step, with placeholders filled from `values`, and return the response.

        Raises `NoValue` if a placeholder has no value, and `UnexpectedResponse` for a missing form or an unusable URL.
        """
        self.remark = ""
        try:
            request = await self._build_request(step, values)
            response = await self._fetch(request, step, follow=step["follow"], until=step["expect"]["status"])
            response.requested_url = str(request.url)
            if self.cache is not None:
                response.document = self.cache.document_of(response.reply)
            if url := sign_in_pages.redirect_to_inspect(response, step):
                with contextlib.suppress(UnexpectedResponse):  # a host that no action names
                    page = await self._fetch(
                        _Request("GET", _parse_url(url), {"accept": _ACCEPT_HTML}), step, follow=True
                    )
                    response.redirect_target = page.reply if 200 <= page.status < 500 else None
        except (httpx.InvalidURL, ValueError) as error:  # their texts may quote a token
            raise UnexpectedResponse("a valid URL in the request and its redirects", "an invalid URL") from error
        if reason := _unreadable_reason(response, step, values):
            return StepResponse(response.url, unreadable_reply(reason))
        return response

    def resolve_if_link(self, name: str, value: Any, response: StepResponse, source: Mapping[str, Any]) -> Any:
        """Resolve a relative link that was extracted from a response, as a browser would.

        This applies only if a later request uses the placeholder `name` as its URL. Otherwise `value` is returned
        unchanged. `source` says where it was extracted: from a header, a cookie, JSON or the page.
        """
        if name not in self.site.get("links", ()) or not isinstance(value, str):
            return value
        in_body = not (source["header"] or source["cookie"] or source["json"])
        is_page = in_body and "html" in response.reply.headers.get("content-type", "")
        try:
            base = urljoin(response.url, response.page.base) if is_page else response.url
            return links.resolve_link(value, base, self.site["url"], in_html=is_page and not source["field"])
        except ValueError:  # the action that uses the link will report it as invalid
            return value

    async def _build_request(self, step: Mapping[str, Any], values: Values) -> _Request:
        """Build a step's request, with its placeholders filled in. For `submit`, this first fetches the form's page."""
        query = forms.encode_query(_flatten_fields(_render_fields(step["query"], values)))
        target = links.render_url(step["target"], values, query)
        url = _parse_url(urljoin(self.site["url"], target) if target[:1] != "/" else self.site["url"] + target)
        action_headers = {
            name.lower(): templates.render_text(template, values) for name, template in step["headers"].items()
        }
        if step["basic"]:
            basic = base64.b64encode(templates.render_text(step["basic"], values).encode()).decode()
            destination = self.headers if self._is_own_site(url) else action_headers
            destination["authorization"] = f"Basic {basic}"
        files = forms.uploads_of(step, values, self.site.get("files", {}))
        if step["verb"] == "submit":
            return await self._build_form_request(
                _Request("GET", url, {"accept": _ACCEPT_HTML, **action_headers}), step, values, files
            )
        if files or (step["form"] and _is_multipart(action_headers)):
            content_type, parts = forms.encode_body(
                [*_flatten_fields(_render_fields(step["form"], values)), *files], forms.MULTIPART
            )
            # This Content-Type overrides the action's, because it has the multipart boundary.
            return _Request(step["method"], url, {**action_headers, "content-type": content_type}, parts)
        content_type, body = _encode_body(step, values)
        return _Request(step["method"], url, {"content-type": content_type, **action_headers}, body)

    async def _build_form_request(
        self, request: _Request, step: Mapping[str, Any], values: Values, files: forms.Fields
    ) -> _Request:
        """Fetch the page at `request`, fill in its form, and return the request that a browser would submit."""
        page, given = await self._fetch(request, step, follow=True), _render_fields(step["form"], values)
        inputs: dict[str, list[str]] = {name: [] for name, _ in files} | given
        form = self._find_form(page, inputs, signs_in=step["signs_in"])
        submission, origin = form.submission_with(inputs), "://".join(urlsplit(page.url)[:2])
        enctype = forms.MULTIPART if _is_multipart(request.headers) else submission.enctype
        if files and (submission.method, enctype) != ("POST", forms.MULTIPART):
            raise UnexpectedResponse(
                f"a form that posts {forms.MULTIPART}", "a form that sends only the name of a file", page
            )
        url = page.url
        if submission.action:
            url = urljoin(urljoin(page.url, page.page.base), submission.action)
        url = url.partition("#")[0]
        fields = [(name, forms.File() if text is None else forms.with_crlf(text)) for name, text in submission.fields]
        labels = form.charset.split()
        encoding = reading.charset_named(labels[0]) if labels else reading.charset_of(page.reply)
        # Browsers send no form in UTF-16, and Python has no codec with the other two names.
        is_utf8 = encoding.name.startswith("utf") or encoding.name in ("replacement", "x-user-defined")
        charset = "utf-8" if is_utf8 else encoding.codec_info.name
        action_headers = request.headers if _parse_url(url).netloc == request.url.netloc else {"accept": _ACCEPT_HTML}
        headers = {
            "referer": quote(page.url, URL_SAFE_CHARACTERS) if url.startswith(f"{origin}/") else f"{origin}/",
            **action_headers,
        }
        if submission.method != "POST":
            return _Request(
                "GET", _parse_url(f"{url.partition('?')[0]}?{forms.encode_query(fields, charset)}"), headers
            )
        content_type, body = forms.encode_body([*fields, *files], enctype, charset)
        return _Request("POST", _parse_url(url), {"origin": origin, **headers, "content-type": content_type}, body)

    def _find_form(self, page: StepResponse, given: Mapping[str, list[str]], *, signs_in: bool) -> Form:
        """Return the form on the page that best matches the given fields, or raise `UnexpectedResponse`.

        A sign-in page to which the customer was redirected is accepted only if the step is meant to sign in
        (`signs_in`).
        """
        is_usable = page.status == 200 and (signs_in or not page.led_to_sign_in)
        if is_usable and (reason := reading.unreadable_reason(page.reply, as_page=True)):
            page, is_usable = StepResponse(page.url, unreadable_reply(reason)), False
        form = page.page.form_with(given) if is_usable and (given or not page.was_redirected) else None
        if not form:
            present = "; ".join(", ".join(sorted(other.names)) for other in page.page.forms if other.names)
            if page.status == 200 and present:
                actual = f"{urlsplit(page.url).path}, whose forms have the fields {present}"
            else:
                actual = str(page)
            expected = "a page with a form"
            if given:
                expected += f" that has the fields {', '.join(given)}"
            raise UnexpectedResponse(expected, actual, page)
        if missing := [name for name in given if name not in form.names]:  # a script on the page may add them
            present = ", ".join(sorted(form.names))[:_FIELD_LIST_CHARS]
            self.remark = f"the form has no field {', '.join(missing)}, only {present}; "
        return form

    async def _fetch(
        self, request: _Request, step: Mapping[str, Any], *, follow: bool, until: Collection[int] = ()
    ) -> StepResponse:
        """Send a request, and return the response.

        With `follow`, follow up to ten redirects and return the last response. A redirect whose status code is in
        `until` is returned instead of followed.
        """
        first_path, led_to_sign_in = request.url.path.rstrip("/"), False
        for _ in range(1 + _MAX_REDIRECTS):
            response = StepResponse(
                str(request.url), await self._send_with_session(step, request), private=step["signs_in"]
            )
            response.led_to_sign_in = led_to_sign_in
            response.was_redirected = request.url.path.rstrip("/") != first_path
            if not (follow and response.status in MOVED and response.location) or response.status in until:
                break
            led_to_sign_in |= response.asks_to_sign_in
            request, response.reply = _build_redirect_request(request, response), replace(response.reply, body=b"")
        return response

    def _is_own_site(self, url: httpx.URL) -> bool:
        """Return whether the URL belongs to the website under test, including its HTTPS variant."""
        home = _parse_url(self.site["url"])
        return url.netloc == home.netloc or (url.scheme, url.host, url.port) == ("https", home.host, None)

    async def _send_with_session(self, step: Mapping[str, Any], request: _Request) -> Reply:
        """Send one request with the session's cookies and headers, and store the cookies that the reply sets.

        A request for the website's public URL goes to the address at which the observer reaches it.
        """
        url, host, home = request.url, request.url.netloc.decode(), self._is_own_site(request.url)
        default_port = 443 if url.scheme == "https" else 80
        spellings = {host, host if url.port else f"{host}:{default_port}"}
        if not home and step.get("stays_on_site"):
            raise UnexpectedResponse("a page of the website", f"a redirect to {host}, which holdfast does not follow")
        if not home and spellings.isdisjoint(map(str.lower, self.site["hosts"])):
            raise UnexpectedResponse("a URL on the website, or on a host that an action names", f"a URL on {host}")
        headers = {"host": host, "accept": _ACCEPT_JSON, **(self.headers if home else {})}
        headers["cookie"] = _merge_cookies(headers.get("cookie", ""), cookie_header(self.cookies, str(url)))
        headers = {name: _encode_header_value(value) for name, value in {**headers, **request.headers}.items() if value}
        if request.body is None and request.method in ("POST", "PUT", "PATCH"):
            headers["content-length"] = "0"
        base = self.site["base"] if home else f"{url.scheme}://{host}"
        arguments = (base + quote(url.raw_path, URL_SAFE_CHARACTERS), request.method, headers, request.body)
        wrote_before = self.wrote
        self.wrote = wrote_before or request.method not in ("GET", "HEAD")
        if self.cache is None or request.method != "GET" or step["verb"] == "submit":
            reply = await self._exchange_with_retries(step, *arguments, home=home)
        else:
            if (key := repr(arguments)) not in self.cache:
                self.cache[key] = asyncio.create_task(self._exchange_with_retries(step, *arguments, home=home))
                self.cache[key].add_done_callback(partial(_trim_cache, self.cache))
            reply = await self.cache[key]
        if not reply.sent:
            reply = replace(reply, error=f"{reply.error} ({urlsplit(base).netloc})")
        if not reply.sent or 400 <= reply.status < 500:
            self.wrote = wrote_before
        for line in filter(None, reply.headers.get("set-cookie", "").split("\n")):
            store_cookie(self.cookies, str(url), line)
        return reply

    async def _exchange_with_retries(
        self,
        step: Mapping[str, Any],
        url: str,
        method: str,
        headers: Mapping[str, str],
        body: bytes | None,
        *,
        home: bool,
    ) -> Reply:
        """Send a request and return the reply. After HTTP 429, retry if that is enabled and time remains.

        `home` means that the request goes to the website under test. Its Service has several DNS names, so if TLS
        verification fails, the request is retried with the next name.
        """
        within, connect_s = step["timeout_s"], step.get("connect_s") or CONNECT_S
        trust = self.site.get("trust") or {"home": {}, "others": {}, "names": []}
        names = list(trust["names"]) if home and len(trust["names"]) > 1 else [""]  # a Service has several DNS names
        settings = trust["home"] if home else trust["others"].get(urlsplit(url).hostname, {})
        if REQUIRED in settings and not url.startswith("https://"):
            error = "not sent: credentials would leave the cluster without TLS"
            return Reply(0, sent=False, error=error, failure=NetworkFailure.UNTRUSTED)
        while True:
            timeout = max(0.001, min(within, self.deadline - time.monotonic()))
            tls = {**settings, "name": names[0]}
            reply = await exchange(url, method, headers, body, timeout, connect_s, tls=tls)
            if reply.failure == NetworkFailure.UNTRUSTED and (names := names[1:]):
                continue
            if reply.status and tls["name"]:
                trust["names"].sort(key=tls["name"].__ne__)  # try the working name first from now on
            retry_after = reply.headers.get("retry-after", "").strip()
            pause = max(_PAUSE_S, float(retry_after) if retry_after.isdecimal() else 0.0)
            if (
                reply.status != TOO_MANY_REQUESTS
                or not self.retries_after_429
                or time.monotonic() + pause + 1 > self.deadline
            ):
                return reply
            await asyncio.sleep(pause)


@lru_cache(_URL_CACHE_SIZE)
def _parse_url(text: str) -> httpx.URL:
    """Percent-encode the characters that a URL may not contain, and parse it. Results are cached."""
    return httpx.URL(quote(text, URL_SAFE_CHARACTERS))


def _build_redirect_request(request: _Request, response: StepResponse) -> _Request:
    """Return the request that follows a redirect. Custom headers may be credentials, so other hosts get none."""
    method, location = links.redirect_request(request.method, response.url, response.status, response.location)
    if (url := _parse_url(location)).scheme not in ("http", "https") or not url.host:
        raise httpx.InvalidURL("the redirect's target is not an HTTP or HTTPS URL")
    same_method, headers = method == request.method, request.headers
    if url.netloc != request.url.netloc:
        headers = {"accept": _ACCEPT_HTML, **{name: headers[name] for name in _BODY_HEADERS if name in headers}}
    headers = {name: value for name, value in headers.items() if same_method or name not in _BODY_HEADERS}
    return _Request(method, url, headers, request.body if same_method else None)


def _unreadable_reason(response: StepResponse, step: Mapping[str, Any], values: Values) -> str:
    """Return why the response body cannot be checked: it is too large, or its compression is unsupported.

    Return an empty string if the body is readable, or if this journey step does not look at it.
    """
    expect = step["expect"]
    body_sources = [source for source in step["keep"].values() if not (source["header"] or source["cookie"])]
    needs_error_check = response.reply.coding or response.document.mentions_errors
    may_have_errors = needs_error_check and graphql.is_graphql_step(step, values)
    as_json = bool(expect["json"] or may_have_errors or any(source["json"] for source in body_sources))
    is_read = as_json or body_sources or expect["contains"] or expect["lacks"]
    if not (is_read and (response.status in expect["status"] or response.status < 400)):
        return ""
    as_page = any(source["field"] for source in body_sources)
    as_text = any(not source["json"] for source in body_sources)
    return response.document.unreadable_reason(as_text=as_text, as_json=as_json, as_page=as_page)


def _trim_cache(cache: MutableMapping[str, asyncio.Task[Reply]], latest: asyncio.Task[Reply]) -> None:
    """Evict the oldest replies until the cache is within its memory budget. `latest` is always kept."""
    bytes_left = _CACHE_BYTES
    for key, task in reversed(list(cache.items())):
        if task is not latest and task.done() and not task.cancelled() and not task.exception():
            bytes_left -= len(task.result().body)
            if bytes_left < 0:
                del cache[key]


def _merge_cookies(session_header: str, jar: str) -> str:
    """Merge two Cookie header values. The jar's cookies override those of the same name in the session's header."""
    names = {pair.partition("=")[0] for pair in jar.split("; ")}
    pairs = [pair for pair in map(str.strip, session_header.split(";")) if pair.partition("=")[0] not in names]
    return "; ".join(filter(None, (*pairs, jar)))


def _encode_header_value(text: str) -> str:
    """Make text safe for a header: drop line breaks, and send it as UTF-8 bytes if it does not fit into Latin-1."""
    return re.sub(r"[\r\n]", "", text if max(text, default="") <= "\xff" else text.encode().decode("latin-1"))


def _render_fields(fields: Mapping[str, list[str]], values: Values) -> dict[str, list[str]]:
    """Fill the placeholders in the names and values of form or query fields."""
    rendered: dict[str, list[str]] = {}
    for name_template, value_templates in fields.items():
        name = templates.render_text(name_template, values)
        rendered[name] = [templates.render_text(template, values) for template in value_templates]
    return rendered


def _is_multipart(headers: Mapping[str, str]) -> bool:
    """Return whether the Content-Type header is multipart/form-data."""
    return headers.get("content-type", "").lower().startswith(forms.MULTIPART)


def _flatten_fields(fields: Mapping[str, list[str]]) -> forms.Fields:
    """Return one (name, value) pair for each value of each field."""
    pairs: list[tuple[str, str]] = []
    for name, values in fields.items():
        pairs += [(name, value) for value in values]
    return pairs


def _encode_body(step: Mapping[str, Any], values: Values) -> tuple[str, bytes | None]:
    """Return the content type and body of a step's request, or `("", None)` if it has no body."""
    if step["json"] is not None:
        return "application/json", exact.dumps(templates.render_json(step["json"], values)).encode()
    if step["text"] is not None:
        return "text/plain; charset=utf-8", templates.render_text(step["text"], values).encode()
    if step["form"]:
        return forms.encode_body(_flatten_fields(_render_fields(step["form"], values)), forms.URL_ENCODED)
    return "", None
