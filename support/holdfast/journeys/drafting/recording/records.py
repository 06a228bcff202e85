"""Finds the records that a recording creates: which field gets {id}, and which requests read and delete them."""

from __future__ import annotations

import html
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cached_property
from itertools import takewhile
from typing import Any, NamedTuple
from urllib.parse import unquote, urlencode

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import ID, NAME_FIELDS, TEXT_FIELDS, Object, escape_placeholders
from holdfast.journeys.drafting.recording import credentials, value_sources
from holdfast.journeys.drafting.recording.exchange import (
    CREATE_VERBS,
    EDIT_VERBS,
    STATE_VERBS,
    VERBS,
    Exchange,
    JsonSteps,
    Leaf,
    is_plural,
    json_path,
    looks_like_id,
)
from holdfast.journeys.drafting.recording.selection import find_source_page

_NOT_A_RECORD = re.compile(
    r"\b(setting|profile|preference|account|me|search|query|validate|preview|check|refresh|token)$"
)
_OWN_LINKS = (("url",), ("href",), ("self",), ("@id",), ("links", "self"), ("_links", "self", "href"))
_AMOUNT_FIELDS = ("quantity", "qty", "count", "amount", "price")
_SEARCH_FIELDS = ("q", "search", "query", "s", "keyword", "term")
# Matches the start of an HTML element, with the tag {0}, whose text contains {id}.
_HTML_ROW_WITH_ID = r"(?s)<{0}\b(?=(?:(?!</?{0}\b).)*>[^<>]*{{id}})(?:(?!</?{0}\b).)*?"


@dataclass(eq=False)
class CreatedRecord:
    """A record that was created during the recording, with the requests that create, read and delete it."""

    write: Exchange
    id_substitutions: dict[str, str]  # a value that the user typed -> the template with {id} that replaces it
    key: str = ""  # its server-assigned id in the recording
    key_source: tuple[Exchange, Any] | None = None  # the exchange whose response has the key, and the selector for it
    read: Exchange | None = None
    expect: Object = field(default_factory=dict)
    undo: Exchange | None = None
    notes: list[str] = field(default_factory=list)
    older_keys: set[str] = field(default_factory=set)  # of the records of this kind that existed before it
    completions: list[Exchange] = field(default_factory=list)  # the later writes that give it its text or publish it

    @property
    def noun(self) -> str:
        """The kind of record, such as "order"."""
        return self.write.nouns[-1]

    @cached_property
    def kinds(self) -> list[str]:
        """The words by which a field or a path may name this kind of record."""
        return self.write.nouns if self.write.graphql_operation[1] else self.noun.split()

    @property
    def spellings(self) -> set[str]:
        """The values by which a request may refer to the record: its key, what was typed, and the slugs of that."""
        return {self.key, *self.id_substitutions, *map(_slug, self.id_substitutions)}

    def is_identified_by(self, exchange: Exchange, leaf: Leaf) -> bool:
        """Return whether a value in a request is this record's key, and not just equal to it by coincidence."""
        return (
            bool(self.key)
            and leaf.value == self.key
            and (value_sources.is_unique(self.key) or self.is_id_of_same_kind(exchange, leaf))
        )

    def template_for_segment(self, exchange: Exchange, leaf: Leaf) -> str:
        """Return the template for a path segment that is the record's name or the slug of that name, or else ""."""
        is_last = self.noun in exchange.nouns and leaf.value == exchange.segments[-1]
        is_distinctive = "-" in leaf.value and leaf.value not in self.write.segments
        if not (is_last or is_distinctive or self.is_id_of_same_kind(exchange, leaf)):
            return ""
        for typed, template in self.id_substitutions.items():
            is_slug = template == ID and leaf.value == _slug(typed)
            if leaf.value == typed or (is_slug and leaf.value not in (*self.write.segments, *VERBS)):
                return template
        return ""

    def is_id_of_same_kind(self, exchange: Exchange, leaf: Leaf) -> bool:
        """Return whether a value in a request is an id for this kind of record, judging by its field name or path."""
        return not value_sources.identified_resources(exchange, leaf).isdisjoint(self.kinds)


def _slug(text: str) -> str:
    return "-".join(re.findall(r"\w+", text.lower()))


class _JsonLocation(NamedTuple):
    """Where a JSON response shows a record: in a row of a list, or else as a single value."""

    row_filter: str = ""  # the JSONPath that selects the row by its {id}
    row_steps: JsonSteps = ()  # the keys and indexes of the row in the recorded response
    value_path: str = ""  # the JSONPath of the value, if it is not in a list


def find_created_records(exchanges: list[Exchange], sign_in: Exchange | None) -> list[CreatedRecord]:
    """Return the records that the exchanges create, each with the requests that read and delete it.

    If a list page has a search form that the user did not use, a search request is inserted into `exchanges`.
    """
    records: list[CreatedRecord] = []
    creations = [exchange for exchange in exchanges if exchange is not sign_in and _creates_record(exchange)]
    for write in creations:
        index = exchanges.index(write)
        later = exchanges[index + 1 :]
        record = CreatedRecord(write, _choose_id_substitutions(write, exchanges[:index]))
        if _overwrites_text(record, exchanges[:index]):
            continue
        record.older_keys = _find_older_keys(record, exchanges[:index])
        _set_key_from_write(record, later)
        while_it_exists = list(takewhile(lambda exchange: not exchange.removes, later))
        _choose_read_back(record, while_it_exists)
        _add_completions(record, while_it_exists)
        if not record.read:
            _choose_read_back(record, later)
        if record.read and record.read not in exchanges:
            exchanges.insert(index + 1, record.read)
        # A redirect may lead to the record's parent, so the row of a recorded list overrules it.
        if record.read and (not record.key_source or (write.location and record.read.response_body)):
            _set_key_from_read(record, record.read, later)
        record.undo = next((exchange for exchange in later if _deletes_exactly(record, exchange)), None)
        records.append(record)
    return records


def _creates_record(exchange: Exchange) -> bool:
    """Return whether a request seems to create a record, rather than edit, delete or search for one."""
    if not exchange.writes or exchange.removes or exchange.method != "POST" or "_method" in exchange.form:
        return exchange.method == "PUT" and exchange.status == 201
    if "_method" in exchange.query or any(name.startswith("x-http-method") for name in exchange.headers):
        return False
    edits = not exchange.verbs.isdisjoint((*EDIT_VERBS, *STATE_VERBS))
    ends_with_id = looks_like_id(_last_path_segment(exchange)) and exchange.verbs.isdisjoint(CREATE_VERBS)
    if edits or ends_with_id:  # whatever the status: NestJS answers every POST with 201
        return False
    if exchange.status == 201 and is_plural(_last_path_segment(exchange)):  # such as /accounts
        return exchange.nouns[-1] not in ("setting", "preference")
    return not _NOT_A_RECORD.search(exchange.nouns[-1])


def _overwrites_text(record: CreatedRecord, earlier: list[Exchange]) -> bool:
    """Return whether a write's URL or form showed a value for a typed field before, which makes it an edit."""
    write = record.write
    if write.status == 201 or not write.verbs.isdisjoint(CREATE_VERBS):
        return False
    typed_fields = {leaf.key for leaf in write.leaves if leaf.value in record.id_substitutions}
    form_page = find_source_page(write, earlier) if write.form else None
    for read in earlier:
        if read.method != "GET" or (read.path != write.path and read is not form_page):
            continue
        shown = {leaf.key for leaf in read.response_leaves if len(leaf.steps) == 1}
        if form := read.page.form_with(write.form):
            shown.update(name for name, value in form.submission_with({}).fields if value and value.strip())
        if shown & typed_fields:
            return True
    return False


def _find_older_keys(record: CreatedRecord, earlier: list[Exchange]) -> set[str]:
    """Return the keys of this kind of record that earlier requests, JSON responses and links contain."""
    keys: set[str] = set()
    link = re.compile(rf"/{re.escape(record.noun)}s?/([\w-]+)")
    for exchange in earlier:
        ids = value_sources.ids_by_resource(exchange)
        change = keys.difference_update if exchange.removes else keys.update  # a database may use a key again
        for kind in record.kinds:
            change(ids.get(kind, ()))
        if not exchange.removes:
            keys.update(link.findall(exchange.response_body))
    return keys


def _add_completions(record: CreatedRecord, later: list[Exchange]) -> None:
    """Find the writes that finish a record before it is read, as after an autosave of a half-typed title."""
    is_shown = record.read and record.expect
    until = later.index(record.read) if is_shown and record.read in later else len(later)
    for write in later[:until]:
        if not write.writes or _creates_record(write):
            continue
        if any(record.is_identified_by(write, leaf) for leaf in write.leaves):
            substitutions = _choose_id_substitutions(write, [])
            if substitutions or any("publish" in leaf.value for leaf in write.leaves):
                record.id_substitutions |= substitutions
                record.completions.append(write)
    if record.completions:
        _choose_read_back(record, later[later.index(record.completions[-1]) :])


def _last_path_segment(exchange: Exchange) -> str:
    return exchange.segments[-1] if exchange.segments else ""


def _choose_id_substitutions(write: Exchange, earlier: list[Exchange]) -> dict[str, str]:
    """Choose the values of a write to replace with {id}, and return a mapping from each value to its template.

    They are all fields that may have to be unique, or else one free-text field. Values picked from a list are kept.
    """
    sent = {leaf.value for leaf in write.leaves}
    offered: set[str] = set()
    for exchange in earlier:
        if exchange.path != write.path:
            offered |= sent & exchange.response_values
    typed = [
        leaf
        for leaf in write.leaves
        if leaf.place == "body" and leaf.value not in offered and _is_user_text(write, leaf)
    ]
    name_fields = [leaf for leaf in typed if _last_word_of_key(leaf) in (*NAME_FIELDS, "slug", "url", "email")]
    text_fields = [leaf for leaf in typed if _last_word_of_key(leaf) in (*TEXT_FIELDS, "message", "content", "body")]
    if name_fields:
        min_depth = min(len(leaf.steps) for leaf in name_fields)
        chosen = [leaf for leaf in name_fields if len(leaf.steps) == min_depth]
    elif text_fields:
        chosen = text_fields[:1]
    else:
        chosen = [leaf for leaf in typed if " " in leaf.value and not _is_submit_button(leaf)][:1]
    in_path = {write.segments[-1]: ID} if write.method == "PUT" and write.status == 201 and write.segments else {}
    return in_path | {leaf.value: _id_template_like(leaf.value) for leaf in chosen}


def _last_word_of_key(leaf: Leaf) -> str:
    """Return the last word of a field's name, such as "name" for firstName. "ref" is expanded to "reference"."""
    words = wording.split_words(leaf.key)
    return "reference" if words[-1:] == ["ref"] else "".join(words[-1:])


def _is_submit_button(leaf: Leaf) -> bool:
    """Return whether a form field's name is typical of a submit button, such as _save or commit."""
    return leaf.key.startswith("_") or leaf.key in ("commit", "submit", "action")


def _is_user_text(write: Exchange, leaf: Leaf) -> bool:
    """Return whether a value could be text that the user typed: it has letters, and is not a credential or GraphQL."""
    if write.graphql_operation[1] and leaf.steps[:1] != ("variables",):
        return False
    return bool(re.search(r"[^\W\d_]", leaf.value)) and not credentials.is_credential(leaf.key, leaf.value)


def _id_template_like(value: str) -> str:
    """Return a template with {id} in the same format as the value: an email address, URL, path or plain text."""
    if re.fullmatch(r"\S+@\S+", value):
        return f"{ID}@example.org"
    if re.match("https?://", value):
        return f"https://example.org/{ID}"
    if value.startswith("/"):
        return f"/{ID}/" if value.endswith("/") else f"/{ID}"
    return ID


def _key_candidates(record: CreatedRecord, later: list[Exchange]) -> Iterator[tuple[Exchange, Leaf]]:
    """Yield each value in a later request that could be the record's server-assigned key, with its exchange."""
    excluded = {"", *VERBS, *record.id_substitutions, *record.older_keys}
    for leaf in record.write.leaves:
        # An id that the write itself sends existed before, unless it is a UUID, which the client may have generated.
        if (
            leaf.place == "path"
            or "parent" in leaf.key.lower()
            or (record.is_id_of_same_kind(record.write, leaf) and not credentials.UUID.fullmatch(leaf.value))
        ):
            excluded.add(leaf.value)
    for exchange in sorted(later, key=lambda exchange: not exchange.removes):
        for leaf in exchange.leaves:
            if leaf.value not in excluded and (
                record.is_id_of_same_kind(exchange, leaf) or value_sources.is_unique(leaf.value)
            ):
                yield exchange, leaf


def _set_key_from_write(record: CreatedRecord, later: list[Exchange]) -> None:
    """Set the record's key to the value in the write's response that a later request uses, if there is one.

    If the response was not recorded, guess the key's JSONPath and add a note for the user.
    """
    write = record.write
    guess = ""
    for exchange, leaf in _key_candidates(record, later):
        selector = None if _may_be_echo(record, leaf.value) else _key_selector_in_response(record, leaf.value)
        if not selector and write.response_body.lstrip().startswith("<") and record.is_id_of_same_kind(exchange, leaf):
            selector = _html_key_selector(record, write, leaf)
        if selector:
            record.key, record.key_source = leaf.value, (write, selector)
            return
        if leaf.value in write.script_variables:
            continue
        if not guess and record.is_id_of_same_kind(exchange, leaf) and looks_like_id(leaf.value):
            guess = leaf.value
    if guess and not (write.response_body or write.location or write.is_page):
        selector = f"$.data.{write.graphql_operation[1]}..id" if write.graphql_operation[1] else "$.id"
        record.key, record.key_source = guess, (write, selector)
        record.notes.append("check `keep`: the recording does not show where the id is in the response")


def _may_be_echo(record: CreatedRecord, key: str) -> bool:
    """Return whether a response may only repeat an id that the write sent, as a redirect to the parent does."""
    write = record.write
    sent = [leaf for leaf in write.leaves if leaf.value == key and _last_word_of_key(leaf) not in _AMOUNT_FIELDS]
    if all(record.is_id_of_same_kind(write, leaf) for leaf in sent):  # not sent, or a UUID that the client generated
        return False
    objects_with_key = {leaf.steps[:-1] for leaf in write.response_leaves if leaf.value == key}
    objects_with_text = {leaf.steps[:-1] for leaf in write.response_leaves if leaf.value in record.id_substitutions}
    return objects_with_key.isdisjoint(objects_with_text)


def _key_selector_in_response(record: CreatedRecord, key: str) -> Any:
    """Return the selector for a key if the response to the write shows it as that of the new record, or else None."""
    write = record.write
    if key in write.script_variables:
        path = write.script_variables[key][1]
        steps = tuple(re.findall(r"\w+", path))
        return path if value_sources.is_own_id(write, Leaf("body", "id", key, steps)) else None
    link = rf"/{value_sources.escape_regex(record.noun)}s?/([^/?#]+)"
    for leaf in sorted(write.response_leaves, key=lambda leaf: (leaf.value != key, len(leaf.steps))):
        if any(isinstance(step, int) for step in leaf.steps):
            continue
        if leaf.value == key and value_sources.is_own_id(write, leaf):
            return escape_placeholders(json_path(leaf.steps))
        if leaf.steps in _OWN_LINKS and re.findall(link, unquote(leaf.value))[:1] == [key]:
            return {"json": json_path(leaf.steps), "regex": link}
    if (location := _locate_in_json(record, write)) and location.row_filter:
        return _json_key_selector(write, write, location, key)
    if selector := value_sources.find_location_selector(write, key, set(record.noun.split())):
        return selector
    if in_query := re.search(rf"[?&](id|pk)={re.escape(key)}(&|$)", write.response_headers.get("location", "")):
        return {"header": "Location", "regex": f"[?&]{in_query[1]}=([^&#]+)"}
    return None


def _choose_read_back(record: CreatedRecord, later: list[Exchange]) -> None:
    """Set `record.read` and `record.expect` to the later request that best verifies that the record exists.

    A search is best, because it also finds duplicates. Next is the record's detail page. A plain list comes last,
    because it may be paginated.
    """
    showing: list[Exchange] = []
    details: list[Exchange] = []
    lists: list[Exchange] = []
    for read in later:
        if read.writes or read.method == "HEAD" or 300 <= read.status < 400:
            continue
        same_resource = _is_same_resource(record, read)
        if (same_resource and not read.response_body) or _typed_values_in_response(record, read):
            showing.append(read)
        if (
            same_resource
            and not read.may_remove
            and any(_identifies_record(record, read, leaf) for leaf in read.leaves)
        ):
            details.append(read)
        elif read in showing and _may_be_list(record, read):
            lists.append(read)
    lists.sort(key=lambda read: not _is_same_resource(record, read))
    if _use_search_as_read_back(record, lists):
        return
    if details:
        best = min(details, key=lambda read: read not in showing)
    elif lists and record.id_substitutions:
        best = lists[0]
        record.notes.append(
            "it is read back from a whole list, which may be paginated: make that action search for {id}"
        )
    else:
        return
    record.read = best
    record.expect = _build_expectation(record, best, is_search=False) if best in showing else {}


def _may_be_list(record: CreatedRecord, read: Exchange) -> bool:
    """Return whether a page may list the record: it is no form, and names no record other than the parent."""
    last_segment = _last_path_segment(read)
    is_other_record = looks_like_id(last_segment) and last_segment not in record.write.segments
    return not (is_other_record or read.may_remove or last_segment in VERBS)


def _use_search_as_read_back(record: CreatedRecord, lists: list[Exchange]) -> bool:
    """Set `record.read` to a recorded search, or to one built from a list's search form. Return whether it was set."""
    for read in lists:
        if term := _find_search_term(record, read):
            record.read = read
            record.expect = _build_expectation(record, read, is_search=True)
            record.id_substitutions.setdefault(term, ID)
            return True
    for read in lists:
        if name := _find_search_field(record, read):
            record.expect = _build_expectation(record, read, is_search=True)
            # The space distinguishes the search term from the typed value, which has its own template.
            term = next(iter(record.id_substitutions)) + " "
            record.id_substitutions[term] = ID
            record.read = Exchange("GET", f"{read.origin}{read.path}?{urlencode({name: term})}", read.headers)
            record.read.response_body, record.read.kind = read.response_body, read.kind
            return True
    return False


def _identifies_record(record: CreatedRecord, exchange: Exchange, leaf: Leaf) -> bool:
    """Return whether a value in a request is the record's key, or its user-chosen name in a path or a deletion."""
    if record.is_identified_by(exchange, leaf):
        return True
    if leaf.place == "path":
        return bool(record.template_for_segment(exchange, leaf))
    is_name = leaf.value in record.id_substitutions and _last_word_of_key(leaf) in (*NAME_FIELDS, "slug")
    return is_name and exchange.removes and exchange.nouns[-1] == record.noun


def _is_same_resource(record: CreatedRecord, exchange: Exchange) -> bool:
    """Return whether a request is for this kind of record, follows the write's Location, or is a general search."""
    if exchange.graphql_operation[1]:
        return not set(exchange.nouns).isdisjoint(record.write.nouns)
    nouns = [exchange.nouns[-1]]
    if len(exchange.nouns) > 1 and _identifies_record(record, exchange, exchange.leaves[len(exchange.segments) - 1]):
        nouns.append(exchange.nouns[-2])
    at_location = exchange.path == record.write.location and bool(exchange.segments)
    return record.noun in nouns or at_location or (exchange.nouns[-1] == "search" and bool(exchange.query))


def _typed_values_in_response(record: CreatedRecord, exchange: Exchange) -> list[str]:
    """Return the values typed into the record that this response contains. Those replaced by a bare {id} come first."""
    if json_values := exchange.response_values:
        values = [value for value in record.id_substitutions if value in json_values]
    else:
        values = [value for value in record.id_substitutions if value in html.unescape(exchange.response_body)]
    return sorted(values, key=lambda value: record.id_substitutions[value] != ID)


def _find_search_term(record: CreatedRecord, exchange: Exchange) -> str:
    """Return the query or body value with which a request searches for text typed into the record, or ""."""
    terms = [leaf.value for leaf in exchange.leaves if leaf.place != "path" and len(leaf.value) > 1]
    for term in terms:
        if any(term.casefold() in typed.casefold() for typed in record.id_substitutions):
            return term
    return ""


def _find_search_field(record: CreatedRecord, list_page: Exchange) -> str:
    """Return the name of the search box, such as "q", on a page that lists this kind of record, or ""."""
    if not record.id_substitutions or not _is_same_resource(record, list_page):
        return ""
    if not list_page.response_body:
        is_django_admin = "csrfmiddlewaretoken" in record.write.form and record.write.path == f"{list_page.path}add/"
        return "q" if is_django_admin else ""  # Django's admin accepts `q` on every list
    for form in list_page.page.forms:
        submission = form.submission_with({})
        if submission.method == "GET" and submission.action in ("", list_page.path, f"{list_page.path}results/"):
            for name in _SEARCH_FIELDS:
                if name in form.names:
                    return name
    return ""


def _build_expectation(record: CreatedRecord, read: Exchange, *, is_search: bool) -> Object:
    """Return the `expect` entry that checks that the response to `read` shows the record's {id}.

    A search page may echo the search term, so in HTML the {id} should be the text of an element.
    """
    if not record.id_substitutions:
        return {}
    shown = _typed_values_in_response(record, read)
    value = min(shown or list(record.id_substitutions), key=lambda typed: record.id_substitutions[typed] != ID)
    template = record.id_substitutions[value]
    if location := _locate_in_json(record, read):
        if location.row_filter:
            return {"json": {location.row_filter: {"count": 1}}}
        return {"json": {location.value_path: template}}
    if f">{value}<" in html.unescape(read.response_body):
        return {"contains": f">{template}<"}
    return {"contains": f"{template}<" if is_search and not read.response_body and read.is_page else template}


def _locate_in_json(record: CreatedRecord, read: Exchange) -> _JsonLocation | None:
    """Return where a JSON response shows the record, preferring a row of a list, or None if it does not show it."""
    value = next(iter(_typed_values_in_response(record, read)), None)
    leaves = [leaf for leaf in read.response_leaves if leaf.value == value]
    if not leaves:
        return None
    steps = max(leaves, key=lambda leaf: any(isinstance(step, int) for step in leaf.steps)).steps
    row_depth = max((depth for depth, step in enumerate(steps) if isinstance(step, int)), default=-1)
    if row_depth < 0:
        return _JsonLocation(value_path=escape_placeholders(json_path(steps)))
    list_path = re.sub(r"\[\d+\]", "[*]", escape_placeholders(json_path(steps[:row_depth])))
    field_path = escape_placeholders(json_path(steps[row_depth + 1 :], "@"))
    template = record.id_substitutions[leaves[0].value]
    return _JsonLocation(row_filter=f"{list_path}[?{field_path} == '{template}']", row_steps=steps[: row_depth + 1])


def _set_key_from_read(record: CreatedRecord, read: Exchange, later: list[Exchange]) -> None:
    """Set the record's key, and the selector for it, from the row of a list that contains the record's {id}.

    The row is never chosen by position: the first row may be a real user's record, which clean-up would then delete.
    """
    location = _locate_in_json(record, read)
    for exchange, leaf in _key_candidates(record, later):
        may_be_key = looks_like_id(leaf.value) or (exchange.removes and read.response_body)
        if leaf.value == record.key and not read.is_page:
            return
        if not (record.id_substitutions and record.is_id_of_same_kind(exchange, leaf) and may_be_key):
            continue
        selector: str | Object | None = None
        if location and location.row_filter:
            selector = _json_key_selector(record.write, read, location, leaf.value)
        elif read.is_page or read.response_body.lstrip().startswith("<"):
            selector = _html_key_selector(record, read, leaf)
        if selector:
            if leaf.value != record.key:
                record.key, record.key_source = leaf.value, (read, selector)
            if not read.response_body:  # the selector already requires {id} in a link, whatever markup follows it
                record.expect = {"contains": ID}
                record.notes.append("check `keep` of the action that finds it: the recording lacks that page's HTML")
            return


def _json_key_selector(write: Exchange, read: Exchange, location: _JsonLocation, key: str) -> str | None:
    """Return the JSONPath of the key within the record's row of a JSON list, or None if the row lacks it."""
    depth = len(location.row_steps)
    for leaf in read.response_leaves:
        in_row = Leaf(leaf.place, leaf.key, leaf.value, leaf.steps[depth:])
        if leaf.value == key and leaf.steps[:depth] == location.row_steps and value_sources.is_own_id(write, in_row):
            return location.row_filter + str(escape_placeholders(json_path(leaf.steps[depth:], "")))
    return None


def _html_key_selector(record: CreatedRecord, read: Exchange, key: Leaf) -> Object | None:
    """Return a regex selector that extracts the key from a link next to the record's {id} in HTML, or None."""
    collection = key.key if key.place == "path" else _last_path_segment(read)
    key_pattern = r"(\d+)(?![\w-])" if key.value.isdecimal() else r"([\w-]+)"
    segments = record.write.segments
    if collection in segments:  # in a tree, the parent's links look like the record's
        for parent in filter(str.isdecimal, segments[segments.index(collection) :]):
            key_pattern = rf"(?!{parent}\b){key_pattern}"
    link = f"/{value_sources.escape_regex(collection)}/{key_pattern}"
    candidates = [
        rf"{link}[^<>]*>(?:\s*<(?:span|b|strong|h\d)\b[^<>]*>)*[^<>]*{ID}",
        *(_HTML_ROW_WITH_ID.format(tag) + link for tag in ("tr", "li")),
    ]
    # Try each candidate on the recorded page, with NUL in place of both {id} and the typed values.
    typed_pattern = "|".join(re.escape(html.escape(value)) for value in _typed_values_in_response(record, read))
    page = re.sub(typed_pattern or "$^", "\0", read.response_body)
    for regex in candidates:
        match = re.search(regex.replace(ID, "\0"), page)
        if not read.response_body or (match and match[1] == key.value):
            return {"regex": regex}
    return None


def _deletes_exactly(record: CreatedRecord, exchange: Exchange) -> bool:
    """Return whether a request deletes this record: not just a part of it, and no other records with it."""
    if not exchange.removes:
        return False
    references = [leaf for leaf in exchange.leaves if _identifies_record(record, exchange, leaf)]
    if not references:
        return False
    reference = max(reversed(references), key=lambda leaf: leaf.place == "path")
    if reference.place == "path":
        trailing_segments = exchange.segments[exchange.segments.index(reference.value) + 1 :]
        return set(trailing_segments) <= set(VERBS) - set(STATE_VERBS)
    return all(leaf.value == reference.value for leaf in exchange.leaves if leaf.key == reference.key)
