"""Reads a HAR file, as the developer tools of browsers, Playwright and proxies write it."""

from __future__ import annotations

import base64
import json
import re
from contextlib import suppress
from pathlib import Path
from typing import Any
from urllib.parse import unquote_plus

from holdfast.base.yaml_files import UnreadableYaml
from holdfast.journeys.drafting.draft import Object, UnsupportedRequest, dict_or_empty, list_or_empty, str_or_empty
from holdfast.journeys.drafting.recording import redactions
from holdfast.journeys.drafting.recording.exchange import FORM, Exchange, Recording
from holdfast.journeys.drafting.recording.files import read_text_file

FORMAT_HINT = "Save the network tab of the browser's developer tools as HAR."
NO_RESPONSE = -1

_MOST_MEGABYTES = 100
_SURROGATE = re.compile("[\ud800-\udfff]")
_URL_ENCODED = re.compile(r"(?:[\w*.~+!'()\[\]-]|%[0-9A-Fa-f]{2})*", re.ASCII)
_SAFARI_FORM_MISSING = (
    "a form submission for which Safari recorded only the redirect's target: record with Chromium or Firefox"
)


def read(file: Path) -> Recording:
    """Parse a HAR file into exchanges, in the order in which they started.

    Raises UnreadableYaml if it is not valid HAR.
    """
    content = read_text_file(file, _MOST_MEGABYTES)
    try:
        root = dict_or_empty(json.loads(content, strict=False))
    except (ValueError, RecursionError) as error:
        if re.match(r"\W*curl\b", content):
            raise UnreadableYaml("it has curl commands, which --curl reads") from error
        if isinstance(error, json.JSONDecodeError) and re.match(r'\s*\{\s*"log"', content):
            raise UnreadableYaml(f"its JSON is damaged or cut off in line {error.lineno}") from error
        raise UnreadableYaml("it is not a HAR recording, as it is not JSON") from error
    entries = dict_or_empty(root.get("log")).get("entries")
    if not isinstance(entries, list):
        if "openapi" in root or "swagger" in root:
            raise UnreadableYaml("it is an OpenAPI document, which --openapi reads")
        raise UnreadableYaml("it is not a HAR recording: it lacks log.entries")
    entries = [dict_or_empty(entry) for entry in entries]
    exchanges = []
    is_safari = "WebKit" in str_or_empty(dict_or_empty(root["log"].get("creator")).get("name"))
    left_out = _fix_safari_redirects(entries) if is_safari else []
    for entry in sorted(entries, key=lambda entry: str_or_empty(entry.get("startedDateTime"))):
        with suppress(UnsupportedRequest):  # data:, blob:, WebSockets and the browser's extensions
            exchanges.append(
                _parse_entry(entry, dict_or_empty(entry.get("request")), dict_or_empty(entry.get("response")))
            )
    redactions.replace_redacted_values(exchanges)
    return Recording(exchanges, left_out)


def _fix_safari_redirects(entries: list[Object]) -> list[str]:
    """Move each form's body back to its POST request, because Safari records it on the redirect's target instead.

    Return a message for each form whose POST was not recorded. Redirect entries come before their target and have wrong
    timestamps, so they are given the target's.
    """
    left_out = []
    redirects: list[Object] = []
    for entry in entries:
        request, response = dict_or_empty(entry.get("request")), dict_or_empty(entry.get("response"))
        if response.get("redirectURL") and str(response.get("status")).startswith("3"):
            redirects.append(entry)
            continue
        for redirect in redirects:
            redirect["startedDateTime"] = entry.get("startedDateTime")
        if request.get("postData") and (
            request.get("method") == "GET" or "content-type" not in _parse_headers(request)
        ):
            request["method"] = "GET"
            post_data = request.pop("postData")
            redirected = [dict_or_empty(redirect.get("request")) for redirect in redirects]
            writes = [candidate for candidate in redirected if candidate.get("method") != "GET"]
            for write in writes:
                write["postData"] = post_data
            if not writes:
                left_out.append(_SAFARI_FORM_MISSING)
        redirects = []
    return left_out


def _parse_entry(entry: Object, request: Object, response: Object) -> Exchange:
    """Convert one HAR entry to an exchange. Raises UnsupportedRequest if its URL is not HTTP."""
    exchange = Exchange(_clean_text(request.get("method")).upper() or "GET", _clean_text(request.get("url")))
    exchange.headers, exchange.response_headers = _parse_headers(request), _parse_headers(response)
    if cookies := _name_value_pairs(request.get("cookies")):
        exchange.headers.setdefault("cookie", "; ".join(map("=".join, cookies)))
    exchange.kind = str_or_empty(entry.get("_resourceType")) or exchange.headers.get("sec-fetch-dest", "")
    status = str(response.get("status")).removesuffix(".0")
    exchange.status = int(status) if re.fullmatch("[1-5][0-9][0-9]", status) else NO_RESPONSE
    if redirect_url := _clean_text(response.get("redirectURL")):
        exchange.response_headers.setdefault("location", redirect_url)
    exchange.set_cookies = dict(_name_value_pairs(response.get("cookies")))
    for line in exchange.response_headers.pop("set-cookie", "").split("\n"):
        name, _, value = line.partition(";")[0].partition("=")
        if value:
            exchange.set_cookies[name.strip()] = value
    content, post_data = dict_or_empty(response.get("content")), dict_or_empty(request.get("postData"))
    content_type = exchange.response_headers.setdefault("content-type", _clean_text(content.get("mimeType")))
    if not re.search("image|font|video|audio|css", content_type):
        exchange.response_body = _decode_content(content)
    _set_request_body(exchange, post_data)
    is_empty = not (exchange.form or exchange.files or exchange.text or exchange.skip_reason) and exchange.json is None
    if is_empty and exchange.writes and exchange.headers.get("content-length", "0") != "0":
        exchange.skip_reason = "the recording lacks its body"
    return exchange


def _set_request_body(exchange: Exchange, post_data: Object) -> None:
    """Set the exchange's request body from a HAR `postData` object, using its text or else its list of parameters."""
    content_type = exchange.headers.get("content-type") or _clean_text(post_data.get("mimeType"))
    if body := _decode_content(post_data):
        exchange.set_body(body, content_type)
        return
    pairs = _name_value_pairs(post_data.get("params"))
    all_text = "".join(map("".join, pairs))
    # Some tools record the parameters URL-encoded, and others decode them.
    is_encoded = content_type.startswith(FORM) and "%" in all_text and _URL_ENCODED.fullmatch(all_text)
    for parameter, (name, value) in zip(map(dict_or_empty, list_or_empty(post_data.get("params"))), pairs, strict=True):
        if (file := _clean_text(parameter.get("fileName"))) or value == "(binary)":  # Chromium's word for a file
            exchange.files.setdefault(name, []).append(file)
        elif is_encoded:
            exchange.form.setdefault(unquote_plus(name), []).append(unquote_plus(value))
        else:
            exchange.form.setdefault(name, []).append(value)


def _decode_content(body: Object) -> str:
    """Return the text of a HAR body, decoding base64 if needed. Return "" for invalid base64."""
    if body.get("encoding") != "base64":
        return _clean_text(body.get("text"))
    try:
        return base64.b64decode(str_or_empty(body.get("text"))).decode(errors="replace")
    except ValueError:
        return ""


def _parse_headers(message: Object) -> dict[str, str]:
    """Return the headers of a HAR request or response, with lowercase names and repeated headers joined."""
    headers: dict[str, str] = {}
    for recorded_name, value in _name_value_pairs(message.get("headers")):
        name = recorded_name.lower()
        separator = {"cookie": "; ", "set-cookie": "\n"}.get(name, ", ")
        headers[name] = f"{headers[name]}{separator}{value}" if name in headers else value
    return headers


def _name_value_pairs(items: Any) -> list[tuple[str, str]]:
    """Convert a HAR list of headers, cookies or parameters to (name, value) tuples."""
    return [
        (_clean_text(item.get("name")), _clean_text(item.get("value")))
        for item in map(dict_or_empty, list_or_empty(items))
    ]


def _clean_text(value: Any) -> str:
    """Return a string with lone surrogates replaced, or "" for any other type. Browsers write them in binary bodies."""
    return _SURROGATE.sub("\ufffd", str_or_empty(value))
