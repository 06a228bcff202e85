"""Checks a response against an action's `expect`, and extracts the values in its `keep`."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from decimal import Decimal, InvalidOperation
from functools import cached_property
from itertools import chain
from typing import Any
from urllib.parse import parse_qsl, unquote, urlsplit

from .. import reading
from ..web import Reply
from . import exact, graphql, json_paths, links, sign_in_pages, templates
from .documents import ParsedBody
from .pages import HtmlPage

MOVED = sign_in_pages.MOVED
_EXCERPT_SOURCE_BYTES = 256 * 1024
_MOST_SHOWN = 20  # matches or errors in one message
_ALL_MUST_MATCH = ("not", "at_least", "at_most")  # for the other operators, one match of the path is enough
Values = Mapping[str, Any]
Difference = tuple[str, str]  # (expected, actual)


class StepResponse:
    """The response to a journey step. If `private`, it may have credentials that are not yet known for redaction."""

    def __init__(self, url: str, reply: Reply, *, private: bool = False) -> None:
        self.url, self.reply, self.status, self.private = url, reply, reply.status, private
        self.was_redirected = False  # whether redirects have led here from another path
        self.led_to_sign_in = False  # whether one of those redirects asked the customer to sign in
        self.unexpected_sign_in = False  # whether a step has failed because this is the sign-in page
        self.requested_url = url  # before any redirect
        self.redirect_target: Reply | None = None  # the page to which it redirects, if that was fetched

    @cached_property
    def document(self) -> ParsedBody:
        """The lazily parsed body."""
        return ParsedBody(self.reply)

    @property
    def text(self) -> str:
        """The response body, decoded to a string."""
        return self.document.text

    @property
    def json(self) -> Any:
        """The response body parsed as JSON, or the sentinel `NO_JSON` if it is not JSON."""
        return self.document.json

    @cached_property
    def errors(self) -> list[Any]:
        """The GraphQL errors in a 2xx response."""
        return self.document.errors if 200 <= self.status < 300 else []

    @property
    def page(self) -> HtmlPage:
        """The body, parsed as HTML."""
        return self.document.page

    @property
    def location(self) -> str:
        """The Location header, or an empty string."""
        return self.reply.headers.get("location", "")

    @property
    def asks_to_sign_in(self) -> bool:
        """Whether this is a redirect with a return URL to the requested page, as in /login?next=/orders."""
        path, parameters = urlsplit(self.url).path, parse_qsl(urlsplit(self.location).query)
        return self.status in MOVED and any(value.partition("?")[0].endswith(path) for _, value in parameters)

    @property
    def is_sign_in(self) -> bool:
        """Whether the website demands a sign-in instead of serving the request: by page, redirect or GraphQL error."""
        redirected = (
            self.asks_to_sign_in or self.led_to_sign_in or (self.was_redirected and self.page.asks_for_password)
        )
        return redirected or self.unexpected_sign_in or graphql.has_auth_error(self.errors)

    def contains_text(self, text: str) -> bool:
        """Return whether the body contains the text, ignoring HTML tags, escapes and differences in white space."""
        return self.document.contains_text(text)

    def find_json(self, path: str, values: Values) -> list[Any] | None:
        """Return the values that a JSONPath selects in the body, or None if the path or the JSON is invalid.

        Placeholders such as `{id}` in the path are filled from `values`.
        """
        return self.document.find_json(path, values)

    def __str__(self) -> str:
        if not self.status:
            return self.reply.error
        if self.status in MOVED:  # a sign-in puts secrets into the query
            return f"status {self.status}, a redirect to {self.location.partition('?')[0]}"
        start = reading.decode_prefix(self.reply, _EXCERPT_SOURCE_BYTES)
        is_page = start.lstrip().startswith("<")
        summary = self.page.text if is_page else " ".join(start.split())
        if self.private and self.status < 400 and not is_page:
            summary = f"JSON with the keys {', '.join(self.json)}" if isinstance(self.json, dict) else ""
        return f"status {self.status}: {summary}" if summary else f"status {self.status}"


def unmet_expectations(response: StepResponse, step: Mapping[str, Any], values: Values) -> Iterator[Difference]:
    """Yield (expected, actual) for each expectation of the step that the response does not meet.

    Raises `NoValue` if a placeholder has no value.
    """
    expect = step["expect"]
    if statuses := expect["status"]:
        expected, is_met = f"status {' or '.join(map(str, statuses))}", response.status in statuses
    elif step["verb"] == "submit" and not step["follow"]:
        expected = "a redirect, which shows that the form was accepted (set `status` to expect something else)"
        is_met = response.status in MOVED and not response.asks_to_sign_in
    else:
        expected, is_met = "a status from 200 to 299", 200 <= response.status < 300
    if not is_met:
        yield expected, str(response)
    if step["writes"] and response.asks_to_sign_in and not step["signs_in"]:
        yield "a redirect that confirms the write, not one to the sign-in page", str(response)
    if sign_in_pages.is_unexpected_sign_in(response, step):
        response.unexpected_sign_in = True
        yield _describe_sign_in_demand(response)
    if response.errors and graphql.is_graphql_step(step, values) and not _expects_errors(response, step, values):
        errors = response.errors[:_MOST_SHOWN]
        messages = (error.get("message", error) if isinstance(error, dict) else error for error in errors)
        summary = "; ".join(dict.fromkeys(map(templates.as_text, messages)))
        yield "no GraphQL errors; if they are intended, expect them at $.errors", f"status {response.status}: {summary}"
    if (
        response.status == 200
        and not response.reply.coding
        and graphql.lacks_graphql_response(step, values, response.reply.body)
    ):
        yield "a GraphQL response with `data`", str(response)
    yield from _content_differences(response, expect, values)


def _describe_sign_in_demand(response: StepResponse) -> Difference:
    """Return (expected, actual) for a response that unexpectedly asks the customer to sign in."""
    if response.status in MOVED:
        actual = str(response)
        expectation = "`headers: {Location: ...}`"
    else:
        actual = f"{urlsplit(response.url).path}, which asks to sign in"
        if response.was_redirected:
            actual = f"a redirect to {actual}"
        expectation = "the sign-in form: set `contains` to some text from it"
    return f"not to be asked to sign in; if that is intended, expect {expectation}", actual


def _content_differences(response: StepResponse, expect: Mapping[str, Any], values: Values) -> Iterator[Difference]:
    """Yield (expected, actual) for each unmet expectation about the response's text, headers or JSON."""
    for key, must_contain, preposition in (("contains", True, "with"), ("lacks", False, "without")):
        for template in expect[key]:
            text = templates.render_text(template, values)
            if response.contains_text(text) != must_contain:
                yield f'a response {preposition} "{text}"', str(response)
    for name, template in expect["headers"].items():
        text = templates.render_text(template, values)
        header = response.reply.headers.get(name.lower())
        if header is None:
            yield f'the header {name} with "{text}"', "no such header"
        elif text not in header and text.encode().decode("latin-1") not in header:
            # Cookies and query strings may hold secrets.
            actual = "another value" if "cookie" in name.lower() else header.split("?")[0]
            yield f'the header {name} with "{text}"', actual
    for path, template in expect["json"].items():
        yield from _json_path_differences(
            response, path, template if isinstance(template, dict) else {"equals": template}, values
        )


def _expects_errors(response: StepResponse, step: Mapping[str, Any], values: Values) -> bool:
    """Return whether the journey step deliberately expects the GraphQL errors in this response.

    It does if one of its expected JSONPaths points into the errors, or if one of its expected texts occurs in the
    errors but not in the data. A text is not enough for a step whose response acknowledges a write.
    """
    errors = {"errors": response.errors}
    data = response.json.get("data") if isinstance(response.json, dict) else None
    paths = (re.sub(r"^\$\[(\d+|\*)\]", "$", path) for path in step["expect"]["json"])  # drop a batch's index
    if any(json_paths.find(path, errors, values) for path in paths):
        return True
    texts = (
        templates.render_text(text, values)
        for text in step["expect"]["contains"]
        if not templates.is_single_placeholder(text)
    )
    details: list[Any] = []
    for error in response.errors:
        details += [error.get("message"), error.get("extensions")] if isinstance(error, dict) else [error]
    error_text = " ".join(templates.as_text(detail) for detail in details if detail)
    data_text = templates.as_text(data)
    return not step["confirms"] and any(text in error_text and text not in data_text for text in texts)


def _json_path_differences(response: StepResponse, path: str, expected: Values, values: Values) -> Iterator[Difference]:
    """Check the values at a JSONPath in the response. Yield (expected, actual) texts for each failed check.

    `expected` maps operators to operands. For example, `{"at_least": 3}` requires each selected value to be 3 or more.
    Placeholders in the path and the operands are filled from `values`.
    """
    evaluated = response.find_json(path, values)
    matches = evaluated or []
    is_list = len(matches) == 1 and isinstance(matches[0], list | None) and not re.search(r"[*?]|\.\.", path)
    for operator, template in expected.items():
        value: Any
        if operator == "matches":
            value = templates.render_text(str(template), values, re.escape)
        else:
            value = templates.render_json(template, values)
        count = len(matches[0] or ()) if is_list else len(matches)
        if evaluated is None:
            is_met = False
        elif operator in ("count", "exists"):
            is_met = _loosely_equal(count, value) if operator == "count" else bool(matches) == value
        elif operator in ("equals", "contains") and isinstance(matches, json_paths.IndexedMatches):
            likely = matches.likely_equal(value) if not isinstance(value, list) else []
            is_met = any(_COMPARE[operator](match, value) for match in chain(likely, matches))
        else:
            quantifier = all if operator in _ALL_MUST_MATCH else any
            is_met = bool(matches) and quantifier(_COMPARE[operator](match, value) for match in matches)
        if not is_met:
            actual = str(count) if operator == "count" and matches else _describe_matches(response, matches)
            yield f"{path} {operator.replace('_', ' ')} {_format_json(value)}", actual


def _describe_matches(response: StepResponse, matches: list[Any]) -> str:
    """Format a JSONPath's matches for a failure message, hiding them if they may be credentials."""
    if not matches:
        return f"nothing at that path; {response}"
    if response.private:
        return "another value"
    return ", ".join(map(_format_json, matches[:_MOST_SHOWN]))


def extract_value(response: StepResponse, source: Mapping[str, Any], values: Values, cookies: Mapping[str, str]) -> Any:
    """Extract a value for later steps, from the JSONPath, header, cookie, form field or regex that `source` names.

    Return None if the response has no such value. Raises `NoValue` if a placeholder has no value.
    """
    value: Any
    if source["json"]:
        value = exact.to_wire_format(next(iter(response.find_json(source["json"], values) or ()), None))
    elif source["cookie"]:
        value = cookies.get(source["cookie"])
    elif source["header"]:
        value = response.reply.headers.get(source["header"].lower())
    elif source["field"]:
        value = response.page.values_by_name.get(source["field"])
    else:
        value = response.text
    if value is not None and source["regex"]:
        pattern, text = templates.render_text(source["regex"], values, re.escape), templates.as_text(value)
        match = re.search(pattern, text)
        if not match and source["cookie"]:
            match = re.search(pattern, _decode_cookie(text))
        if not match:
            return None
        group = 1 if match.re.groups else 0
        value = match[group]
        if value and not (source["cookie"] or source["raw"]):
            is_url = source["header"].lower() in ("location", "content-location")
            value = links.decode_if_url_part(value, text, match.start(group), is_url=is_url)
    if value and source["cookie"] and not source["raw"]:
        value = _decode_cookie(value)
    return None if value == "" and not source["field"] else value  # or DELETE /orders/{order} would mean all orders


def _decode_cookie(cookie: str) -> str:
    """Percent-decode a cookie's value, as a page's scripts do. Leave it unchanged if the result is not printable."""
    text = unquote(cookie, errors="surrogateescape")
    return text if text.isprintable() else cookie


def _format_json(value: Any) -> str:
    """Format a value as JSON for a message, keeping non-ASCII characters and the exact digits of numbers."""
    return exact.dumps(value, ensure_ascii=False)


def _to_decimal(value: Any) -> Decimal | None:
    """Convert a number or a numeric string, such as the price "19.90". Return None for anything else."""
    try:
        number = None if isinstance(value, bool) else exact.parse_decimal(templates.as_text(value))
    except (InvalidOperation, ValueError):
        return None
    return number if number is not None and number.is_finite() else None


def _loosely_equal(actual: Any, expected: Any) -> bool:
    """Compare two JSON values. A number or boolean equals the string that spells it, but true does not equal 1."""
    if {type(actual), type(expected)} == {bool, str}:
        return templates.as_text(actual) == templates.as_text(expected)
    if exact.number_text(actual) or exact.number_text(expected):
        return _to_decimal(actual) == _to_decimal(expected)
    if isinstance(expected, dict | list):
        return bool(actual == exact.parse_json(exact.dumps(expected)))
    return bool(actual == expected)


def _is_at_most(value: Any, limit: Any) -> bool:
    """Return whether both are numeric and `value <= limit`."""
    low, high = _to_decimal(value), _to_decimal(limit)
    return low is not None and high is not None and low <= high


def _contains(actual: Any, expected: Any) -> bool:
    """Return whether `expected` is an element of a list, or a substring of any other value's text."""
    if isinstance(actual, list):
        return any(_loosely_equal(item, expected) for item in actual)
    return templates.as_text(expected) in templates.as_text(actual)


_COMPARE: Mapping[str, Callable[[Any, Any], bool]] = {
    "equals": _loosely_equal,
    "not": lambda actual, expected: not _loosely_equal(actual, expected),
    "contains": _contains,
    "matches": lambda actual, expected: bool(re.search(expected, templates.as_text(actual))),
    "at_least": lambda actual, expected: _is_at_most(expected, actual),
    "at_most": _is_at_most,
}
