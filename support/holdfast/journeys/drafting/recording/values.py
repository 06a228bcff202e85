"""Puts placeholders into a request: for what an answer has given, for what must be fresh, and for credentials."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Any
from urllib.parse import quote, quote_plus

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import CART, TOKENS, Object, literal
from holdfast.journeys.drafting.recording import answers, credentials
from holdfast.journeys.drafting.recording.exchange import Exchange, Leaf, looks_like_id
from holdfast.journeys.drafting.recording.records import Record
from holdfast.journeys.drafting.recording.selection import page_of
from holdfast.profiles.sentences import BUILT_IN

_USER = re.compile("user|mail|login|identi|account|client.?id|^(name|log)$", re.IGNORECASE)
_LOGIN = re.compile(r"(log|sign)[-_]?(in|on)(\.\w+)?/?$", re.IGNORECASE)
_FRESH = re.compile("idempoten|request.?id|^(id|uuid)$", re.IGNORECASE)
_CSRF_COOKIES = {"x-csrftoken": "csrftoken", "x-xsrf-token": "XSRF-TOKEN"}  # Django's; Angular's, Laravel's, Spring's
_USUAL_PLACES = "$..['access_token','accessToken','access','token','jwt']"


class Values:
    """Notes for each request what its answer must keep, and whose answers it needs."""

    def __init__(
        self,
        exchanges: Sequence[Exchange],
        sign_in: Exchange | None,
        records: Sequence[Record],
        variables: credentials.Variables,
    ) -> None:
        self._exchanges, self._sign_in, self._records, self.variables = exchanges, sign_in, records, variables
        self.keeps = defaultdict[Exchange, Object](dict)
        self.needs = defaultdict[Exchange, list[Exchange]](list)
        self.notes = defaultdict[Exchange, list[str]](list)
        self._givers = {stand_in: one for one in exchanges for stand_in in one.gives}
        for one in exchanges:  # first, as a credential may be sent earlier under a harmless name
            for name, value in self._secrets(one):
                variables.of(name, value)

    def _secrets(self, one: Exchange) -> Iterator[tuple[str, str]]:
        for leaf in one.leaves:
            if leaf.place != "path" and credentials.is_password(leaf.key, leaf.value):
                yield "password", leaf.value
            elif one is self._sign_in and leaf.place != "path" and "@" in leaf.value and _USER.search(leaf.key):
                yield "user", leaf.value

    def filled(self, one: Exchange, leaf: Leaf, user: Exchange | None = None) -> str:
        """`user`: the request whose action it becomes a part of, if that is another."""
        user = user or one
        if leaf.key == "grant_type":  # which may be `password`
            return str(literal(leaf.value))
        earlier = self._exchanges[: self._exchanges.index(one)]
        for record in reversed(self._records):
            if record.write is not one and record.write not in earlier:
                continue
            if record.kept and record.write is not one and record.is_named_by(one, leaf):
                return self._kept(user, *record.kept, record.noun)
            is_own = leaf.place != "path" or (record.noun in one.nouns and leaf.value == one.segments[-1])
            if leaf.value in record.marks and is_own and leaf.place != "header":
                return record.marks[leaf.value]
        if giver := self._givers.get(leaf.value):
            return self._kept(user, giver, giver.gives[leaf.value][1], giver.gives[leaf.value][0])
        found = answers.source_of(one, leaf, earlier) or self._guessed(one, leaf, earlier)
        if found and self._hits_any_row(one, leaf, *found):
            found = None
        elif found and self._is_chosen(leaf, *found):
            where = answers.row_by_name(found[0], leaf.value, found[1])
            found = (found[0], where) if where else None
            if one.writes:
                self.notes[user].append("it writes to a record that the recording did not create: use one for tests")
        if found:
            return self._kept(user, *found, _name_for(one, leaf))
        if one.writes and _FRESH.search(leaf.key) and credentials.UUID.fullmatch(leaf.value) and not one.removes:
            return "{uuid}"
        if self._is_secret(one, leaf):
            is_user = one is self._sign_in and _USER.search(leaf.key) and "client" not in leaf.key.lower()
            name = "token" if leaf.place == "path" or leaf.key == "authorization" else leaf.key
            return self.variables.of("user" if is_user else name, leaf.value)
        if one.writes and leaf.place == "path" and looks_like_id(leaf.value) and leaf.value not in self.variables.known:
            self.notes[user].append("its path names a record that the recording did not create")
        return self.swept(user, leaf.value, in_path=leaf.place == "path")

    def _hits_any_row(self, one: Exchange, leaf: Leaf, giver: Exchange, where: Any) -> bool:
        """Whether it would change or remove the record that has a certain place in a list by then."""
        changes = one.writes and leaf.place == "path" and all(each.write is not one for each in self._records)
        aims = changes or (one.may_remove and not credentials.is_credential(leaf.key, leaf.value))
        return aims and not giver.writes and isinstance(where, str) and bool(re.search(r"\[\d+\]", where))

    def _is_chosen(self, leaf: Leaf, giver: Exchange, where: Any) -> bool:
        """Whether it is the id of a row of the team's own, under which or with which some request writes."""
        if not (isinstance(where, str) and re.search(r"\[\d+\]", where)) or credentials.is_credential(
            leaf.key, leaf.value
        ):
            return False
        earlier = self._exchanges[: self._exchanges.index(giver) + 1]
        for record in (each for each in self._records if each.write in earlier):
            if record.write is giver or any(record.is_named_by(giver, each) for each in giver.leaves):
                return False  # a part of what the recording has created, with another id each time
        if CART.search(" ".join(giver.nouns)):  # its lines are of this session
            return False
        return any(each.value == leaf.value for one in self._exchanges if one.writes for each in one.leaves)

    def _is_secret(self, one: Exchange, leaf: Leaf) -> bool:
        if leaf.place == "path" or not leaf.value:
            is_word = leaf.value.isalpha() or not leaf.value
            return not is_word and (credentials.is_random(leaf.value) or leaf.value in self.variables.known)
        is_user = one is self._sign_in and _USER.search(leaf.key)
        named = is_user or credentials.is_credential(leaf.key, leaf.value) or leaf.key == "key"
        if credentials.may_be_credential(leaf.key, leaf.value, one.path, in_body=leaf.place == "body"):
            earlier = self._exchanges[: self._exchanges.index(one)]  # what a list has offered is no secret
            named = named or not any(
                each.value == leaf.value and each.steps[1:] for e in earlier for each in e.answered
            )
        if leaf.place == "body" and _LOGIN.search(one.path):  # its password may have any name
            named = named or not any(credentials.is_password(each.key, each.value) for each in one.leaves)
        is_word = len(leaf.value) < 6 and not named  # such as the user's name
        return bool(named or credentials.is_random(leaf.value) or (leaf.value in self.variables.known and not is_word))

    def swept(self, user: Exchange, text: str, *, in_path: bool = False) -> str:
        """A longer text, with placeholders for the credentials and the shell's variables in it."""
        found = {value: self.variables.of(name, value) for name, value in credentials.inside(text)}
        for value, placeholder in self.variables.known.items():
            if len(value) >= (12 if in_path and value.isalpha() else 8):
                found |= dict.fromkeys((value, quote(value, safe=""), quote_plus(value)), placeholder)
        for value, giver in self._givers.items():
            if value in text:
                found[value] = self._kept(user, giver, giver.gives[value][1], giver.gives[value][0])
        there = sorted((one for one in found if one in text), key=len, reverse=True)
        pieces = re.split(f"({'|'.join(map(re.escape, there))})", text) if there else [text]
        plain = (lambda one: quote(one, safe=":@!$&'()*+,;=")) if in_path else literal
        return "".join(found[one] if odd % 2 else plain(one) for odd, one in enumerate(pieces))

    def _guessed(self, one: Exchange, leaf: Leaf, earlier: Sequence[Exchange]) -> tuple[Exchange, Any] | None:
        """Where such a value usually comes from, when the answer that gave it was not recorded."""
        sign_in = self._sign_in if self._sign_in in earlier else None
        if leaf.key == "authorization" and sign_in and not (sign_in.answer or sign_in.is_page or sign_in.gives):
            self.notes[sign_in].append("check `keep`: it is not known where the answer has the token")
            return sign_in, _USUAL_PLACES
        if not credentials.is_csrf(leaf.key) or not leaf.value:
            return None
        page = page_of(one, earlier) or next((each for each in reversed(earlier) if each.is_page), None)
        cookie = next((name for name, value in one.cookies.items() if value == leaf.value), "")
        if leaf.place == "header" and (cookie := cookie or _CSRF_COOKIES.get(leaf.key, "")):
            giver = sign_in or page or next(reversed(earlier), None)
            return (giver, {"cookie": literal(cookie)}) if giver and "cookie" not in one.headers else None
        name = "csrf-token" if leaf.place == "header" else leaf.key
        if not page or (page.answer and name not in page.page.named):
            return None
        return page, {"field": literal(name)}

    def _kept(self, user: Exchange, giver: Exchange, where: Any, name: str) -> str:
        order = self._exchanges.index
        if isinstance(where, dict) and "cookie" in where and self._sign_in:
            has_it = order(giver) < order(self._sign_in) or where["cookie"] in self._sign_in.set_cookies
            giver = self._sign_in if has_it and order(self._sign_in) < order(user) else giver  # which renews it
        if isinstance(where, dict) and "field" in where and not giver.writes:  # one request for the page is enough
            giver = next((one for one in self.needs[user] if (one.method, one.url) == ("GET", giver.url)), giver)
        keeps = self.keeps[giver]
        if not (found := next((one for one, place in keeps.items() if place == where), "")):
            taken = [*BUILT_IN, *(one for others in self.keeps.values() for one in others)]
            wanted = wording.identifier(name)
            keeps[found := wording.unused([f"record_{wanted}" if wanted in BUILT_IN else wanted], taken)] = where
        if giver not in self.needs[user]:
            self.needs[user].append(giver)
        return f"{{{found}}}"


def _name_for(one: Exchange, leaf: Leaf) -> str:
    if credentials.is_csrf(leaf.key):
        return "csrf"
    if leaf.key == "authorization" or "".join(wording.words(leaf.key)) in TOKENS:
        return "token"
    return " ".join(sorted(answers.nouns_of(one, leaf))) or leaf.key.removeprefix("x-") or "value"
