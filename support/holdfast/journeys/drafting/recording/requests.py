"""Writes one recorded request as an action."""

from __future__ import annotations

import base64
import re
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import PurePosixPath
from typing import Any

from holdfast.journeys.drafting.draft import Draft, Object, Unusable, literal, mapping
from holdfast.journeys.drafting.recording import answers, credentials, graphql
from holdfast.journeys.drafting.recording.exchange import FORM, Exchange, Fields, Leaf, changed, fields, looks_like_id
from holdfast.journeys.drafting.recording.selection import page_of
from holdfast.journeys.drafting.recording.values import Values
from holdfast.observer.agent.journeys.forms import MULTIPART
from holdfast.profiles.actions import VERBS

_OF_THE_BROWSER = re.compile(
    r""":.*|sec-.*|if-.*|accept-(encoding|language|charset)|host|origin|referer|user-agent|connection|keep-alive|te|dnt
    |content-(length|encoding)|transfer-encoding|expect|upgrade.*|cache-control|pragma|priority|range|alt-used|purpose
    |proxy-.*|x-forwarded-.*|trace(parent|state)|baggage|sentry-trace|newrelic|x-(b3|datadog|client-data|turbo).*
    |x-(request|correlation)-id|viewport-width|device-memory""",
    re.VERBOSE,
)


@dataclass(frozen=True, slots=True)
class Requests:
    origin: str
    exchanges: Sequence[Exchange]
    sign_in: Exchange | None
    values: Values

    def draft(self, one: Exchange) -> Draft:
        """Raises Unusable."""
        page = self.form_page(one)
        verb = "submit" if page else one.method.lower()
        action: Object = {verb if verb in VERBS else "get": self._target(page or one, one)}
        action |= {} if verb in VERBS else {"method": one.method}
        draft = Draft(action)
        parts = {
            "query": self._fields(page or one, "query", (page or one).query, one),
            "headers": self._headers(one, action, submits=bool(page)),
            "form": self._fields(one, "body", _typed(one, page) if page else one.form, one),
            "files": self._uploads(one, draft),
            "text": self.values.swept(one, one.text),
            "follow": one.follow,
        }
        action |= {key: part for key, part in parts.items() if part}
        if one.json is not None:
            action["json"] = self._keys(one, changed(one.json, lambda leaf, was: self._in_json(one, leaf, was)))
        if graphql.is_persisted(one.json):
            draft.notes.append("if the server forgets this hash when it restarts, write the document under `graphql`")
        if graphql.is_plain(one.json) and one.method == "POST":
            sent = action.pop("json")
            action |= {"graphql": sent["query"]} | ({"variables": sent["variables"]} if sent.get("variables") else {})
        if statuses := self._statuses(one, draft, submits=bool(page)):
            action["expect"] = {"status": statuses if statuses[1:] else statuses[0]}
        return draft

    def form_page(self, one: Exchange) -> Exchange | None:
        """The page whose form with a hidden token it is. Of one form in each row, `submit` would send another's."""
        page = page_of(one, self.exchanges[: self.exchanges.index(one)]) if one.method == "POST" and one.form else None
        if not page or not {each for each in one.segments if looks_like_id(each)} <= set(page.segments):
            return None
        if not page.answer:
            has_token = any(map(credentials.is_csrf, one.form))
            return page if has_token and (page.path == one.path or (one.is_page and not one.removes)) else None
        form = page.page.form_with(typed := _typed(one, page))
        if not form or page.path_of(form.filled(typed).action) != one.path:
            return None
        return page if any(_is_token(name, many) and name in form.names for name, many in one.form.items()) else None

    def _target(self, one: Exchange, user: Exchange) -> str:
        segments = iter(self.values.filled(one, leaf, user) for leaf in one.leaves if leaf.place == "path")
        path = re.sub("[^/]+", lambda _: next(segments), one.path)
        return path if one.origin == self.origin else one.origin + path

    def _fields(self, one: Exchange, place: str, given: Fields, user: Exchange) -> Object:
        filled = self.values.filled
        return fields({
            self._key(user, name): [filled(one, Leaf(place, name, each), user) for each in many]
            for name, many in given.items()
        })  # fmt: skip

    def _key(self, one: Exchange, name: str) -> str:
        if re.fullmatch(r"[A-Za-z_\[\]]{1,19}\d?", name):
            return name
        is_secret = credentials.is_random(name) and not credentials.is_csrf(name)
        return self.values.variables.of("token", name) if is_secret else self.values.swept(one, name)

    def _keys(self, one: Exchange, part: Any) -> Any:
        if isinstance(part, dict):
            return {self._key(one, name): self._keys(one, each) for name, each in part.items()}
        if isinstance(part, list):
            return [self._keys(one, each) for each in part]
        return literal(part) if isinstance(part, float) else part

    def _in_json(self, one: Exchange, leaf: Leaf, was: Any) -> Any:
        filled = literal(leaf.value) if "persistedQuery" in leaf.steps else self.values.filled(one, leaf)
        return was if filled == leaf.value else filled

    def _headers(self, one: Exchange, action: Object, *, submits: bool) -> Object:
        """Those that a script has set. Basic authentication goes into the action."""
        found = {}
        for name, value in one.headers.items():
            scheme, _, proof = value.rpartition(" ") if name == "authorization" else ("", "", value)
            if _is_usual(one, name, value) or (submits and (credentials.is_csrf(name) or name == "accept")):
                continue
            if scheme.lower() == "basic" and (account := self._basic(proof)):
                action["basic"] = account
            elif name == "cookie" or not re.fullmatch(r"[A-Za-z]*", scheme):
                found[name.title()] = self.values.variables.of(name, value)
            else:
                found[name.title()] = f"{scheme} {self.values.filled(one, Leaf('header', name, proof))}".lstrip()
        if one.form and not (one.files or submits) and one.headers.get("content-type", "").startswith(MULTIPART):
            found["Content-Type"] = MULTIPART
        if one.origin.startswith("https") and not submits and any(map(credentials.is_csrf, (*one.headers, *one.form))):
            found["Origin"] = one.origin  # a check of CSRF demands it over TLS
        return found

    def _basic(self, proof: str) -> str:
        try:
            user, _, password = base64.b64decode(proof, validate=True).decode().partition(":")
        except ValueError:
            return ""
        variables = self.values.variables
        return f"{variables.of('user', user)}:{variables.of('password', password or ':')}"

    def _uploads(self, one: Exchange, draft: Draft) -> Object:
        draft.notes += ["the file's content is a stand-in: name a real one with `path`"] * bool(one.files)
        found: Object = {}
        for name, files in one.files.items():
            endings = (re.sub(r"[^\w.]", "", PurePosixPath(file).suffix) for file in files)
            many = [{"name": f"{{id}}{place or ''}{ending}", "text": "{id}"} for place, ending in enumerate(endings)]
            found[literal(name)] = many if many[1:] else many[0]
        return found

    def _statuses(self, one: Exchange, draft: Draft, *, submits: bool) -> list[int]:
        if one.follow or (not one.status and (submits or not one.form)):
            return []
        if not one.status:
            is_api = "grant_type" in one.form or one.gives or mapping(draft.action.get("headers"))
            return [302, 303] if one.is_page else [] if is_api else [200, 201, 204, 302, 303]
        if one.status == 200 and one.form and one.is_page:
            draft.notes.append("a refused form is often answered with 200, too: add `contains` to `expect`")
        usual = one.status >= 300 if submits else one.status < 300 and one.status != 201
        return [] if usual or one.status == 304 else [one.status]


def _is_usual(one: Exchange, name: str, value: str) -> bool:
    """Whether the browser adds it, or an action does."""
    if name == "accept":
        return "vnd." not in value or "text/html" in value
    if name == "content-type":
        return not one.text and (one.json is None or value.startswith(("application/json", FORM)))
    if not re.fullmatch(r":?[\w-]+", name, re.ASCII):
        raise Unusable("one of its headers has no valid name")
    return not value or bool(_OF_THE_BROWSER.fullmatch(name))


def _is_token(name: str, values: Sequence[str]) -> bool:
    return credentials.is_csrf(name) or (any(map(credentials.is_random, values)) and not _is_typed(name))


def _is_typed(name: str) -> bool:
    return credentials.is_password(name, "any") or answers.is_id(name)


def _typed(one: Exchange, page: Exchange) -> Fields:
    """Without what the page fills in by itself. An id stays: it may choose one of many forms."""
    given = {name: many for name, many in one.form.items() if not _is_token(name, many)}
    form = page.page.form_with(one.form)
    usual: Fields = {}
    for name, value in form.filled({}).fields if form else ():
        usual.setdefault(name, []).append(value or "")
    given |= {name: many for name, many in one.form.items() if usual.get(name) == [""]}  # typed, though it looks random
    typed = {name: many for name, many in given.items() if many != usual.get(name, [""]) or answers.is_id(name)}
    return {name: many for name, many in typed.items() if not credentials.is_csrf(name)} or given
