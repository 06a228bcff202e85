"""Reads a HAR file, as the developer tools of browsers, Playwright and proxies write it."""

from __future__ import annotations

import base64
import json
import re
from contextlib import suppress
from pathlib import Path
from typing import Any
from urllib.parse import unquote_plus

from holdfast.base.yaml_files import Unreadable
from holdfast.journeys.drafting.draft import Object, Unusable, listed, mapping, text
from holdfast.journeys.drafting.recording import redactions
from holdfast.journeys.drafting.recording.exchange import FORM, Exchange, Recording
from holdfast.journeys.drafting.recording.files import text_of

WANTED = "Save the network tab of the browser's developer tools as HAR."
NO_ANSWER = -1

_MOST_MEGABYTES = 100
_SURROGATE = re.compile("[\ud800-\udfff]")
_ENCODED = re.compile(r"(?:[\w*.~+!'()\[\]-]|%[0-9A-Fa-f]{2})*", re.ASCII)
_OF_SAFARI = "a form of which Safari has recorded only where it led: record with Chromium or Firefox"


def read(file: Path) -> Recording:
    """Raises Unreadable."""
    content = text_of(file, _MOST_MEGABYTES)
    try:
        top = mapping(json.loads(content, strict=False))
    except (ValueError, RecursionError) as error:
        if re.match(r"\W*curl\b", content):
            raise Unreadable("it has curl commands, which --curl reads") from error
        broken = isinstance(error, json.JSONDecodeError) and re.match(r'\s*\{\s*"log"', content)
        where = f"its JSON is damaged or cut off in line {getattr(error, 'lineno', 1)}"
        raise Unreadable(where if broken else "it is no HAR recording, as it is not JSON") from error
    if not isinstance(entries := mapping(top.get("log")).get("entries"), list):
        other = "openapi" in top or "swagger" in top
        raise Unreadable("it is a document for --openapi" if other else "it is no HAR recording: it lacks log.entries")
    found, entries = [], list(map(mapping, entries))
    is_safari = "WebKit" in text(mapping(top["log"].get("creator")).get("name"))
    left_out = _mend_redirects(entries) if is_safari else []
    for entry in sorted(entries, key=lambda one: text(one.get("startedDateTime"))):
        with suppress(Unusable):  # data:, blob:, WebSockets and the browser's extensions
            found.append(_exchange(entry, mapping(entry.get("request")), mapping(entry.get("response"))))
    redactions.restore(found)
    return Recording(found, left_out)


def _mend_redirects(entries: list[Object]) -> list[str]:
    """Safari puts a form's body on the page to which it has led. Returns what must be left out for that.

    Where it records the redirects, they stand before that page, and have no true time.
    """
    left_out, hops = [], list[Object]()
    for entry in entries:
        request, response = mapping(entry.get("request")), mapping(entry.get("response"))
        if response.get("redirectURL") and str(response.get("status")).startswith("3"):
            hops.append(entry)
            continue
        for hop in hops:
            hop["startedDateTime"] = entry.get("startedDateTime")
        if request.get("postData") and (request.get("method") == "GET" or "content-type" not in _headers(request)):
            request["method"], sent = "GET", request.pop("postData")
            writes = [one for hop in hops if (one := mapping(hop.get("request"))).get("method") != "GET"]
            for write in writes:
                write["postData"] = sent
            left_out += [_OF_SAFARI] * (not writes)
        hops = []
    return left_out


def _exchange(entry: Object, request: Object, response: Object) -> Exchange:
    one = Exchange(_text(request.get("method")).upper() or "GET", _text(request.get("url")))
    one.headers, one.answer_headers = _headers(request), _headers(response)
    if cookies := _pairs(request.get("cookies")):
        one.headers.setdefault("cookie", "; ".join(map("=".join, cookies)))
    one.kind = text(entry.get("_resourceType")) or one.headers.get("sec-fetch-dest", "")
    status = str(response.get("status")).removesuffix(".0")
    one.status = int(status) if re.fullmatch("[1-5][0-9][0-9]", status) else NO_ANSWER
    if moved := _text(response.get("redirectURL")):
        one.answer_headers.setdefault("location", moved)
    lines = (line.partition(";")[0].partition("=") for line in one.answer_headers.pop("set-cookie", "").split("\n"))
    one.set_cookies = dict(_pairs(response.get("cookies"))) | {name.strip(): got for name, _, got in lines if got}
    content, sent = mapping(response.get("content")), mapping(request.get("postData"))
    media = one.answer_headers.setdefault("content-type", _text(content.get("mimeType")))
    if not re.search("image|font|video|audio|css", media):
        one.answer = _content(content)
    _take_body(one, sent)
    is_empty = not (one.form or one.files or one.text or one.unusable) and one.json is None
    if is_empty and one.writes and one.headers.get("content-length", "0") != "0":
        one.unusable = "the recording lacks its body"
    return one


def _take_body(one: Exchange, sent: Object) -> None:
    media = one.headers.get("content-type") or _text(sent.get("mimeType"))
    if body := _content(sent):
        one.sends(body, media)
        return
    pairs = _pairs(sent.get("params"))
    whole = "".join(map("".join, pairs))
    is_encoded = media.startswith(FORM) and "%" in whole and _ENCODED.fullmatch(whole)  # some tools decode them
    for given, (name, value) in zip(map(mapping, listed(sent.get("params"))), pairs, strict=True):
        if (file := _text(given.get("fileName"))) or value == "(binary)":  # Chromium's word for a file
            one.files.setdefault(name, []).append(file)
        elif is_encoded:
            one.form.setdefault(unquote_plus(name), []).append(unquote_plus(value))
        else:
            one.form.setdefault(name, []).append(value)


def _content(part: Object) -> str:
    if part.get("encoding") != "base64":
        return _text(part.get("text"))
    try:
        return base64.b64decode(text(part.get("text"))).decode(errors="replace")
    except ValueError:
        return ""


def _headers(part: Object) -> dict[str, str]:
    found: dict[str, str] = {}
    for name, value in ((name.lower(), value) for name, value in _pairs(part.get("headers"))):
        between = {"cookie": "; ", "set-cookie": "\n"}.get(name, ", ")
        found[name] = f"{found[name]}{between}{value}" if name in found else value
    return found


def _pairs(part: Any) -> list[tuple[str, str]]:
    return [(_text(one.get("name")), _text(one.get("value"))) for one in map(mapping, listed(part))]


def _text(part: Any) -> str:
    """Browsers write binary bodies as text, with halves of surrogate pairs."""
    return _SURROGATE.sub("\ufffd", text(part))
