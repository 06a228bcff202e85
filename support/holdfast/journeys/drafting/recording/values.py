"""Replaces recorded values with placeholders: values from earlier responses, unique ids, and credentials."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Sequence
from itertools import chain
from typing import Any
from urllib.parse import quote, quote_plus

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import CART, TOKEN_FIELDS, Object, escape_placeholders
from holdfast.journeys.drafting.recording import credentials, value_sources
from holdfast.journeys.drafting.recording.exchange import Exchange, Leaf
from holdfast.journeys.drafting.recording.records import CreatedRecord
from holdfast.journeys.drafting.recording.selection import find_source_page
from holdfast.profiles.sentences import BUILT_IN

_USER_FIELD = re.compile("user|mail|login|identi|account|client.?id|^(name|log)$", re.IGNORECASE)
_USER_NAME_FIELD = re.compile(r"(user(.?id)?|name|mail(.?address)?|login|identi(ty|fier)|account|^log)\]?$", re.I)
_LOGIN_PATH = re.compile(r"(log|sign)[-_]?(in|on)(\.\w+)?/?$", re.IGNORECASE)
_UNIQUE_ID_FIELD = re.compile("idempoten|request.?id|^(id|uuid)$", re.IGNORECASE)
_CSRF_COOKIES = {"x-csrftoken": "csrftoken", "x-xsrf-token": "XSRF-TOKEN"}  # Django's; Angular's, Laravel's, Spring's
_DEFAULT_BEARER_SELECTOR = "$..['access_token','accessToken','access','token','jwt']"


class ValueTemplater:
    """Chooses placeholders for recorded values, and tracks which requests depend on which responses."""

    def __init__(
        self,
        exchanges: Sequence[Exchange],
        sign_in: Exchange | None,
        records: Sequence[CreatedRecord],
        variables: credentials.CredentialVariables,
    ) -> None:
        self._exchanges, self._sign_in, self._records, self.variables = exchanges, sign_in, records, variables
        self.keeps = defaultdict[Exchange, Object](dict)
        self.dependencies = defaultdict[Exchange, list[Exchange]](list)
        self.notes = defaultdict[Exchange, list[str]](list)
        self._records_by_spelling = defaultdict[str, list[CreatedRecord]](list)
        for record in records:
            for spelling in record.spellings:
                self._records_by_spelling[spelling].append(record)
        self._source_by_dummy: dict[str, Exchange] = {}
        for exchange in exchanges:
            self._source_by_dummy.update(dict.fromkeys(exchange.script_variables, exchange))
            # Register credentials up front, because an earlier request may send one under a harmless name.
            for leaf in exchange.leaves:
                if leaf.place != "path" and credentials.is_password(leaf.key, leaf.value):
                    variables.placeholder_for("password", leaf.value)

    def template_for(self, exchange: Exchange, leaf: Leaf, consumer: Exchange | None = None) -> str:
        """Return what an action should send for one recorded value: a placeholder, or else the escaped value.

        `consumer` is the request whose action gets the result, if that is not `exchange`, as for a form and its page.
        """
        consumer = consumer or exchange
        if leaf.key == "grant_type":  # its value may be the word "password"
            return str(escape_placeholders(leaf.value))
        earlier = self._exchanges[: self._exchanges.index(exchange)]
        if placeholder := self._record_placeholder(exchange, leaf, earlier, consumer):
            return placeholder
        if leaf.value in self._source_by_dummy:
            return self._keep_script_variable(consumer, leaf.value)
        if placeholder := self._response_placeholder(exchange, leaf, earlier, consumer):
            return placeholder
        if (
            exchange.writes
            and _UNIQUE_ID_FIELD.search(leaf.key)
            and credentials.UUID.fullmatch(leaf.value)
            and not exchange.removes
        ):
            return "{uuid}"
        if self._is_secret(exchange, leaf):
            is_user = exchange is self._sign_in and _USER_FIELD.search(leaf.key) and "client" not in leaf.key.lower()
            name = "token" if leaf.place == "path" or leaf.key == "authorization" else leaf.key
            return self.variables.placeholder_for("user" if is_user else name, leaf.value)
        return self.replace_embedded_values(consumer, leaf.value, in_path=leaf.place == "path")

    def _record_placeholder(
        self, exchange: Exchange, leaf: Leaf, earlier: Sequence[Exchange], consumer: Exchange
    ) -> str:
        """Return the placeholder for a value that is the key or name of a record created in the recording, or ""."""
        for record in reversed(self._records_by_spelling[leaf.value]):
            if record.write is not exchange and record.write not in earlier:
                continue
            if record.key_source and record.write is not exchange and record.is_identified_by(exchange, leaf):
                return self._keep_from_response(consumer, *record.key_source, record.noun)
            if leaf.place == "path" and (template := record.template_for_segment(exchange, leaf)):
                return template
            if leaf.place in ("query", "body") and leaf.value in record.id_substitutions:
                return record.id_substitutions[leaf.value]
        return ""

    def _response_placeholder(
        self, exchange: Exchange, leaf: Leaf, earlier: Sequence[Exchange], consumer: Exchange
    ) -> str:
        """Return the placeholder for a value that can safely be extracted from an earlier response, or ""."""
        origin = value_sources.find_source(exchange, leaf, earlier) or self._guess_token_source(exchange, leaf, earlier)
        if not origin:
            return ""
        source, selector = origin
        if self._modifies_row_by_index(exchange, leaf, source, selector):
            return ""
        if self._is_existing_row_used_in_write(leaf, source, selector):
            selector = value_sources.select_row_by_name(source, leaf.value, selector)
            if not selector:
                return ""
        return self._keep_from_response(consumer, source, selector, _placeholder_name(exchange, leaf))

    def _modifies_row_by_index(self, exchange: Exchange, leaf: Leaf, source: Exchange, selector: Any) -> bool:
        """Return whether the selector would make the request change or delete whichever record is at a list index."""
        creates = any(record.write is exchange for record in self._records)
        updates = exchange.writes and leaf.place == "path" and not creates
        deletes = exchange.may_remove and not credentials.is_credential(leaf.key, leaf.value)
        return (updates or deletes) and not source.writes and _selects_by_index(selector)

    def _is_existing_row_used_in_write(self, leaf: Leaf, source: Exchange, selector: Any) -> bool:
        """Return whether a value is the id of a pre-existing record that was picked from a list and used in a write."""
        if not _selects_by_index(selector) or credentials.is_credential(leaf.key, leaf.value):
            return False
        earlier = self._exchanges[: self._exchanges.index(source) + 1]
        for record in self._records:
            if record.write not in earlier:
                continue
            if record.write is source or any(record.is_identified_by(source, sent) for sent in source.leaves):
                return False  # it is part of a record that the recording created, so its id differs each time
        if CART.search(" ".join(source.nouns)):  # a cart's items belong to this session
            return False
        sent_by_writes = chain.from_iterable(exchange.leaves for exchange in self._exchanges if exchange.writes)
        return any(sent.value == leaf.value for sent in sent_by_writes)

    def _is_secret(self, exchange: Exchange, leaf: Leaf) -> bool:
        """Return whether a value in a request may be a credential, and so must not be written to the profile."""
        if not leaf.value:
            return False
        is_known_secret = leaf.value in self.variables.placeholder_by_value
        if leaf.place == "path":
            return not leaf.value.isalpha() and (credentials.is_random(leaf.value) or is_known_secret)
        if self._is_secret_field(exchange, leaf) or credentials.is_random(leaf.value):
            return True
        return is_known_secret and len(leaf.value) >= 6  # a shorter value, such as a user name, may be a common word

    def _is_secret_field(self, exchange: Exchange, leaf: Leaf) -> bool:
        """Return whether a field holds a credential, judging by its name and by the request that sends it."""
        is_account_field = exchange is self._sign_in and leaf.value not in ("0", "1") and _USER_FIELD.search(leaf.key)
        if is_account_field and _USER_NAME_FIELD.search(leaf.key) and credentials.is_plain_user_name(leaf.value):
            return False
        if is_account_field or credentials.is_credential(leaf.key, leaf.value) or leaf.key == "key":
            return True
        if credentials.may_be_credential(leaf.key, leaf.value, exchange.path, in_body=leaf.place == "body"):
            # A value that an earlier response offered in a list is not a secret.
            earlier = self._exchanges[: self._exchanges.index(exchange)]
            response_values = chain.from_iterable(previous.response_leaves for previous in earlier)
            if not any(offered.value == leaf.value and len(offered.steps) > 1 for offered in response_values):
                return True
        if leaf.place == "body" and _LOGIN_PATH.search(exchange.path):  # a login's password field may have any name
            return not any(credentials.is_password(sent.key, sent.value) for sent in exchange.leaves)
        return False

    def replace_embedded_values(self, consumer: Exchange, text: str, *, in_path: bool = False) -> str:
        """Replace the credentials and shell variables in a request's text with placeholders, and escape the rest."""
        replacements = {
            value: self.variables.placeholder_for(name, value)
            for name, value in credentials.find_embedded_credentials(text)
        }
        for value, placeholder in self.variables.placeholder_by_value.items():
            min_length = 12 if in_path and value.isalpha() else 8
            if len(value) >= min_length:
                replacements |= dict.fromkeys((value, quote(value, safe=""), quote_plus(value)), placeholder)
        for dummy in self._source_by_dummy:
            if dummy in text:
                replacements[dummy] = self._keep_script_variable(consumer, dummy)
        present = sorted((value for value in replacements if value in text), key=len, reverse=True)
        pattern = "|".join(map(re.escape, present))
        pieces = re.split(f"({pattern})", text) if present else [text]
        template = ""
        for index, piece in enumerate(pieces):
            if index % 2:  # `re.split` puts the matches at odd indexes
                template += replacements[piece]
            elif in_path:
                template += quote(piece, safe=":@!$&'()*+,;=")
            else:
                template += escape_placeholders(piece)
        return template

    def _keep_script_variable(self, consumer: Exchange, dummy: str) -> str:
        """Return the placeholder for a shell variable that the curl script sets from an earlier response."""
        source = self._source_by_dummy[dummy]
        name, selector = source.script_variables[dummy]
        return self._keep_from_response(consumer, source, selector, name)

    def _guess_token_source(
        self, exchange: Exchange, leaf: Leaf, earlier: Sequence[Exchange]
    ) -> tuple[Exchange, Any] | None:
        """Guess which response provided an access or CSRF token, if that was not recorded.

        Return the exchange and a selector for the token, or None.
        """
        sign_in = self._sign_in if self._sign_in in earlier else None
        if (
            leaf.key == "authorization"
            and sign_in
            and not (sign_in.response_body or sign_in.is_page or sign_in.script_variables)
        ):
            self.notes[sign_in].append("check `keep`: the recording does not show where the token is in the response")
            return sign_in, _DEFAULT_BEARER_SELECTOR
        if not credentials.is_csrf(leaf.key) or not leaf.value:
            return None
        page = find_source_page(exchange, earlier) or next(
            (previous for previous in reversed(earlier) if previous.is_page), None
        )
        cookie = next((name for name, value in exchange.cookies.items() if value == leaf.value), "")
        if leaf.place == "header" and (cookie := cookie or _CSRF_COOKIES.get(leaf.key, "")):
            source = sign_in or page or next(reversed(earlier), None)
            if not source or "cookie" in exchange.headers:
                return None
            return source, {"cookie": escape_placeholders(cookie)}
        name = "csrf-token" if leaf.place == "header" else leaf.key
        if not page or (page.response_body and name not in page.page.values_by_name):
            return None
        return page, {"field": escape_placeholders(name)}

    def _keep_from_response(self, consumer: Exchange, source: Exchange, selector: Any, name: str) -> str:
        """Have the `source` action extract a value with `selector`, and return the placeholder for that value.

        Also record that `consumer` depends on `source`. `name` is the preferred name of the placeholder.
        """
        position = self._exchanges.index
        if isinstance(selector, dict) and "cookie" in selector and self._sign_in:
            sign_in_has_cookie = (
                position(source) < position(self._sign_in) or selector["cookie"] in self._sign_in.set_cookies
            )
            if sign_in_has_cookie and position(self._sign_in) < position(consumer):
                source = self._sign_in  # signing in renews the cookie
        if isinstance(selector, dict) and "field" in selector and not source.writes:  # fetch the page only once
            source = next(
                (page for page in self.dependencies[consumer] if (page.method, page.url) == ("GET", source.url)), source
            )
        keeps = self.keeps[source]
        placeholder = next((kept_name for kept_name in keeps if keeps[kept_name] == selector), "")
        if not placeholder:
            preferred = wording.identifier(name)
            if preferred in BUILT_IN:
                preferred = f"record_{preferred}"
            taken = [*BUILT_IN, *chain.from_iterable(self.keeps.values())]
            placeholder = wording.first_unused_name([preferred], taken)
            keeps[placeholder] = selector
        if source not in self.dependencies[consumer]:
            self.dependencies[consumer].append(source)
        return f"{{{placeholder}}}"


def _selects_by_index(selector: Any) -> bool:
    """Return whether a selector is a JSONPath with a list index, such as $.items[0].id."""
    return isinstance(selector, str) and bool(re.search(r"\[\d+\]", selector))


def _placeholder_name(exchange: Exchange, leaf: Leaf) -> str:
    """Suggest a placeholder name for a value in a request, such as "csrf", "token" or "order"."""
    if credentials.is_csrf(leaf.key):
        return "csrf"
    if leaf.key == "authorization" or "".join(wording.split_words(leaf.key)) in TOKEN_FIELDS:
        return "token"
    return (
        " ".join(sorted(value_sources.identified_resources(exchange, leaf))) or leaf.key.removeprefix("x-") or "value"
    )
