"""Converts one recorded request to an action."""

from __future__ import annotations

import base64
import re
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import PurePosixPath
from typing import Any

from holdfast.journeys.drafting.draft import Draft, Object, UnsupportedRequest, dict_or_empty, escape_placeholders
from holdfast.journeys.drafting.recording import credentials, graphql, value_sources
from holdfast.journeys.drafting.recording.exchange import (
    DELETE_VERBS,
    FORM,
    Exchange,
    Fields,
    Leaf,
    looks_like_id,
    map_json_leaves,
    unwrap_single_values,
)
from holdfast.journeys.drafting.recording.selection import find_source_page
from holdfast.journeys.drafting.recording.values import ValueTemplater
from holdfast.observer.agent.journeys.forms import MULTIPART
from holdfast.profiles.actions import VERBS

_BROWSER_HEADERS = re.compile(
    r""":.*|sec-.*|if-.*|accept-(encoding|language|charset)|host|origin|referer|user-agent|connection|keep-alive|te|dnt
    |content-(length|encoding)|transfer-encoding|expect|upgrade.*|cache-control|pragma|priority|range|alt-used|purpose
    |proxy-.*|x-forwarded-.*|trace(parent|state)|baggage|sentry-trace|newrelic|x-(b3|datadog|client-data|turbo).*
    |x-(request|correlation)-id|viewport-width|device-memory""",
    re.VERBOSE,
)


@dataclass(frozen=True, slots=True)
class RequestDrafter:
    """Converts the requests of a recording to draft actions."""

    origin: str
    exchanges: Sequence[Exchange]
    sign_in: Exchange | None
    values: ValueTemplater

    def draft(self, exchange: Exchange) -> Draft:
        """Convert a recorded request to an action with placeholders.

        Raises UnsupportedRequest if that is not possible.
        """
        page = self.form_page(exchange)
        verb = "submit" if page else exchange.method.lower()
        action: Object = {verb if verb in VERBS else "get": self._url_template(page or exchange, exchange)}
        if verb not in VERBS:
            action["method"] = exchange.method
        draft = Draft(action)
        parts = {
            "query": self._field_templates(page or exchange, "query", (page or exchange).query, exchange),
            "headers": self._draft_headers(exchange, action, submits=bool(page)),
            "form": self._field_templates(
                exchange, "body", _user_entered_fields(exchange, page) if page else exchange.form, exchange
            ),
            "files": self._draft_uploads(exchange, draft),
            "text": self.values.replace_embedded_values(exchange, exchange.text),
            "follow": exchange.follow,
        }
        action |= {key: part for key, part in parts.items() if part}
        if exchange.json is not None:
            action["json"] = self._mask_json_keys(
                exchange,
                map_json_leaves(
                    exchange.json, lambda leaf, original: self._json_value_template(exchange, leaf, original)
                ),
            )
        if graphql.is_persisted(exchange.json):
            draft.notes.append("if the server forgets persisted queries on restart, put the full query under `graphql`")
        if graphql.is_single_operation(exchange.json) and exchange.method == "POST":
            body = action.pop("json")
            action["graphql"] = body["query"]
            if body.get("variables"):
                action["variables"] = body["variables"]
        if statuses := self._expected_statuses(exchange, draft, submits=bool(page)):
            action["expect"] = {"status": statuses if len(statuses) > 1 else statuses[0]}
        return draft

    def form_page(self, exchange: Exchange) -> Exchange | None:
        """Return the page whose form this request submits, if the form has a hidden token. Otherwise return None.

        Also return None for a list with one form per row, where `submit` would send the form of the wrong row.
        """
        if exchange.method != "POST" or not exchange.form:
            return None
        page = find_source_page(exchange, self.exchanges[: self.exchanges.index(exchange)])
        ids_in_path = {segment for segment in exchange.segments if looks_like_id(segment)}
        if exchange.removes and exchange.segments[2:] and exchange.segments[-1] in DELETE_VERBS:
            ids_in_path.add(exchange.segments[-2])  # it may be a slug
        if not page or not ids_in_path <= set(page.segments):
            return None
        if not page.response_body:
            has_token = any(map(credentials.is_csrf, exchange.form))
            is_plausible_source = page.path == exchange.path or (exchange.is_page and not exchange.removes)
            return page if has_token and is_plausible_source else None
        typed = _user_entered_fields(exchange, page)
        form = page.page.form_with(typed)
        if not form or page.path_of(form.submission_with(typed).action) != exchange.path:
            return None
        has_token = any(_is_hidden_token(name, values) and name in form.names for name, values in exchange.form.items())
        return page if has_token else None

    def _url_template(self, exchange: Exchange, consumer: Exchange) -> str:
        """Return the request's path with placeholders, for use in the action of `consumer`.

        Other hosts get a full URL.
        """
        segments = iter(
            self.values.template_for(exchange, leaf, consumer) for leaf in exchange.leaves if leaf.place == "path"
        )
        path = re.sub("[^/]+", lambda _: next(segments), exchange.path)
        return path if exchange.origin == self.origin else exchange.origin + path

    def _field_templates(self, exchange: Exchange, place: str, recorded: Fields, consumer: Exchange) -> Object:
        """Return query or form fields with placeholders for ids and credentials, for the action of `consumer`."""
        templates: Fields = {}
        for name, values in recorded.items():
            key = self._mask_field_name(consumer, name)
            templates[key] = [
                self.values.template_for(exchange, Leaf(place, name, value), consumer) for value in values
            ]
        return unwrap_single_values(templates)

    def _mask_field_name(self, exchange: Exchange, name: str) -> str:
        """Return a field's name with any credential in the name itself replaced by a placeholder."""
        if re.fullmatch(r"[A-Za-z_\[\]]{1,19}\d?", name):
            return name
        if credentials.is_random(name) and not credentials.is_csrf(name):
            return self.values.variables.placeholder_for("token", name)
        return self.values.replace_embedded_values(exchange, name)

    def _mask_json_keys(self, exchange: Exchange, node: Any) -> Any:
        """Return a copy of JSON data with placeholders for credentials in its keys. NaN and infinity become 0."""
        if isinstance(node, dict):
            return {
                self._mask_field_name(exchange, name): self._mask_json_keys(exchange, child)
                for name, child in node.items()
            }
        if isinstance(node, list):
            return [self._mask_json_keys(exchange, child) for child in node]
        return escape_placeholders(node) if isinstance(node, float) else node

    def _json_value_template(self, exchange: Exchange, leaf: Leaf, original: Any) -> Any:
        """Return the template for one JSON value, or the original value with its type if it needs no placeholder."""
        template = (
            escape_placeholders(leaf.value)
            if "persistedQuery" in leaf.steps
            else self.values.template_for(exchange, leaf)
        )
        return original if template == leaf.value else template

    def _draft_headers(self, exchange: Exchange, action: Object, *, submits: bool) -> Object:
        """Return the headers that the action must set explicitly. Basic authentication is stored in `action` instead.

        `submits` says whether the action uses `submit`, which handles CSRF tokens itself.
        """
        headers = {}
        for name, value in exchange.headers.items():
            scheme, _, credential = value.rpartition(" ") if name == "authorization" else ("", "", value)
            if _is_automatic_header(exchange, name, value) or (
                submits and (credentials.is_csrf(name) or name == "accept")
            ):
                continue
            if scheme.lower() == "basic" and (account := self._basic_auth_template(credential)):
                action["basic"] = account
            elif name == "cookie" or not re.fullmatch(r"[A-Za-z]*", scheme):
                headers[name.title()] = self.values.variables.placeholder_for(name, value)
            else:
                headers[name.title()] = (
                    f"{scheme} {self.values.template_for(exchange, Leaf('header', name, credential))}".lstrip()
                )
        if (
            exchange.form
            and not (exchange.files or submits)
            and exchange.headers.get("content-type", "").startswith(MULTIPART)
        ):
            headers["Content-Type"] = MULTIPART
        if (
            exchange.origin.startswith("https")
            and not submits
            and any(map(credentials.is_csrf, (*exchange.headers, *exchange.form)))
        ):
            headers["Origin"] = exchange.origin  # CSRF checks require it over TLS
        return headers

    def _basic_auth_template(self, credential: str) -> str:
        """Convert base64 Basic credentials to user:{env:...}, or return "" if they are invalid."""
        try:
            user, _, password = base64.b64decode(credential, validate=True).decode().partition(":")
        except ValueError:
            return ""
        variables = self.values.variables
        user_is_key = password.lower() in ("", "x", "x-oauth-basic", "api_token", user.lower())
        is_plain = credentials.is_plain_user_name(user) and not user_is_key
        name = escape_placeholders(user) if is_plain else variables.placeholder_for("user", user)
        return f"{name}:{variables.placeholder_for('password', password or ':')}"

    def _draft_uploads(self, exchange: Exchange, draft: Draft) -> Object:
        """Return the action's `files` entry, with a dummy file of the same extension for each recorded upload."""
        if exchange.files:
            draft.notes.append("this uploads dummy content: set `path` to upload a real file")
        uploads: Object = {}
        for name, files in exchange.files.items():
            dummies = []
            for index, file in enumerate(files):
                number = str(index) if index else ""
                extension = re.sub(r"[^\w.]", "", PurePosixPath(file).suffix)
                dummies.append({"name": f"{{id}}{number}{extension}", "text": "{id}"})
            uploads[escape_placeholders(name)] = dummies if len(dummies) > 1 else dummies[0]
        return uploads

    def _expected_statuses(self, exchange: Exchange, draft: Draft, *, submits: bool) -> list[int]:
        """Return the HTTP statuses that the action should expect, or [] if the default expectation is right."""
        status = exchange.status
        if exchange.follow or (not status and (submits or not exchange.form)):
            return []
        if not status:
            if exchange.is_page:
                return [302, 303]
            is_api = (
                "grant_type" in exchange.form or exchange.script_variables or dict_or_empty(draft.action.get("headers"))
            )
            return [] if is_api else [200, 201, 204, 302, 303]
        if status == 200 and exchange.form and exchange.is_page:
            draft.notes.append("a rejected form often gets status 200 too: add `contains` to `expect`")
        is_default = status >= 300 if submits else status < 300 and status != 201
        return [] if is_default or status == 304 else [status]


def _is_automatic_header(exchange: Exchange, name: str, value: str) -> bool:
    """Return whether a header can be omitted, because browsers or holdfast add it.

    Raises UnsupportedRequest for an invalid name.
    """
    if name == "accept":
        return "vnd." not in value or "text/html" in value
    if name == "content-type":
        return not exchange.text and (exchange.json is None or value.startswith(("application/json", FORM)))
    if not re.fullmatch(r":?[\w-]+", name, re.ASCII):
        raise UnsupportedRequest("one of its headers has no valid name")
    return not value or bool(_BROWSER_HEADERS.fullmatch(name))


def _is_hidden_token(name: str, values: Sequence[str]) -> bool:
    """Return whether a form field holds a token that the page generated, such as a CSRF token."""
    return credentials.is_csrf(name) or (any(map(credentials.is_random, values)) and not _is_password_or_id(name))


def _is_password_or_id(name: str) -> bool:
    """Return whether a field's name marks it as a password or id, which the user supplies even if it looks random."""
    return credentials.is_password(name, "any") or value_sources.is_id_field(name)


def _user_entered_fields(exchange: Exchange, page: Exchange) -> Fields:
    """Return the form fields that the user filled in, omitting hidden tokens and the page's default values.

    Ids are kept, because they may select one of several forms. If nothing else remains, the defaults are kept too.
    """
    candidates = {name: values for name, values in exchange.form.items() if not _is_hidden_token(name, values)}
    defaults: Fields = {}
    if form := page.page.form_with(exchange.form):
        for name, value in form.submission_with({}).fields:
            defaults.setdefault(name, []).append(value or "")
    # A field that was empty on the page was typed, even if its value looks random.
    candidates |= {name: values for name, values in exchange.form.items() if defaults.get(name) == [""]}
    typed = {
        name: values
        for name, values in candidates.items()
        if values != defaults.get(name, [""]) or value_sources.is_id_field(name)
    }
    return {name: values for name, values in typed.items() if not credentials.is_csrf(name)} or candidates
