"""Finds what a recording creates: the field that takes {id}, and the requests that read and remove it."""

from __future__ import annotations

import html
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import urlencode

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import ID, NAMES, TEXTS, Object, literal
from holdfast.journeys.drafting.recording import answers, credentials
from holdfast.journeys.drafting.recording.exchange import EDITING, VERBS, Exchange, Leaf, json_path, looks_like_id

_NO_RECORD = re.compile(r"\b(setting|profile|preference|account|me|search|query|validate|preview|check|refresh|token)$")
_SEARCHES = ("q", "search", "query", "s", "keyword", "term")
_ROW = r"(?s)<{0}\b(?=(?:(?!</?{0}\b).)*>[^<>]*{{id}})(?:(?!</?{0}\b).)*?"


@dataclass(eq=False)
class Record:
    write: Exchange
    marks: dict[str, str]  # what was typed -> what is sent in its place
    key: str = ""  # its id in the recording
    kept: tuple[Exchange, Any] | None = None  # the answer that tells its id, and the `keep` for that
    read: Exchange | None = None
    expect: Object = field(default_factory=dict)
    undo: Exchange | None = None
    notes: list[str] = field(default_factory=list)

    @property
    def noun(self) -> str:
        return self.write.nouns[-1]

    def is_named_by(self, one: Exchange, leaf: Leaf) -> bool:
        return leaf.value == self.key and (answers.is_unique(self.key) or self.fits(one, leaf))

    def fits(self, one: Exchange, leaf: Leaf) -> bool:
        nouns = self.write.nouns if self.write.operation[1] else self.noun.split()
        return not answers.nouns_of(one, leaf).isdisjoint(nouns)


def records_in(exchanges: list[Exchange], sign_in: Exchange | None) -> list[Record]:
    """A search that the recording does not have, but its list offers, is added to `exchanges`."""
    found = []
    for write in [one for one in exchanges if one is not sign_in and _creates(one)]:
        place = exchanges.index(write)
        later = exchanges[place + 1 :]
        record = Record(write, _marks(write, exchanges[:place]))
        _find_key(record, later)
        _find_read(record, later)
        if record.read and record.read not in exchanges:
            exchanges.insert(place + 1, record.read)
        if record.read and not record.kept:
            _look_up_key(record, record.read, later)
        record.undo = next((one for one in later if _removes_only(record, one)), None)
        found.append(record)
    return found


def _creates(one: Exchange) -> bool:
    if not one.writes or one.removes or one.method != "POST" or "_method" in one.form:
        return one.method == "PUT" and one.status == 201
    last = "".join(one.segments[-1:])
    edits = not {last, *wording.words(one.operation[1])}.isdisjoint(EDITING)
    return one.status == 201 or not (edits or looks_like_id(last) or _NO_RECORD.search(one.nouns[-1]))


def _marks(write: Exchange, earlier: list[Exchange]) -> dict[str, str]:
    """Every field that may have to be unique, or else one free text. What was chosen from a list stays."""
    offered = {leaf.value for one in earlier if one.path != write.path for leaf in one.answered}
    typed = [one for one in write.leaves if one.place == "body" and one.value not in offered and _is_text(write, one)]
    own = {write.segments[-1]: ID} if write.method == "PUT" and write.segments else {}
    named = [one for one in typed if _last_word(one) in (*NAMES, "slug", "url", "email")]
    named = [one for one in named if len(one.steps) == min(len(each.steps) for each in named)]
    free = [one for one in typed if _last_word(one) in (*TEXTS, "message", "content", "body")]
    chosen = named or (free or [one for one in typed if " " in one.value and not _is_button(one)])[:1]
    return own | {one.value: _in_the_shape_of(one.value) for one in chosen}


def _last_word(leaf: Leaf) -> str:
    words = wording.words(leaf.key)
    return "reference" if words[-1:] == ["ref"] else "".join(words[-1:])


def _is_button(leaf: Leaf) -> bool:
    return leaf.key.startswith("_") or leaf.key in ("commit", "submit", "action")


def _is_text(write: Exchange, leaf: Leaf) -> bool:
    if write.operation[1] and leaf.steps[:1] != ("variables",):
        return False
    return bool(re.search(r"[^\W\d_]", leaf.value)) and not credentials.is_credential(leaf.key, leaf.value)


def _in_the_shape_of(value: str) -> str:
    if re.fullmatch(r"\S+@\S+", value):
        return f"{ID}@example.org"
    if re.match("https?://", value):
        return f"https://example.org/{ID}"
    return f"/{ID}{'/' * value.endswith('/')}" if value.startswith("/") else ID


def _ids(record: Record, later: list[Exchange]) -> Iterator[tuple[Exchange, Leaf]]:
    """The values of later requests that could be its id."""
    sent = {one.value for one in record.write.leaves if one.place == "path"} | record.marks.keys()
    named = (one for one in record.write.leaves if one.place != "path" and record.fits(record.write, one))
    sent |= {one.value for one in named if not credentials.UUID.fullmatch(one.value)}  # it was there before
    for one in later:
        for leaf in one.leaves:
            if leaf.value not in (*sent, "", *VERBS) and (record.fits(one, leaf) or answers.is_unique(leaf.value)):
                yield one, leaf


def _find_key(record: Record, later: list[Exchange]) -> None:
    write, guess = record.write, ""
    for one, leaf in _ids(record, later):
        fits, nouns = record.fits(one, leaf), {*" ".join(write.nouns).split()}
        where = write.gives[leaf.value][1] if leaf.value in write.gives else None
        if where := where or answers.place_in(write, leaf.value, nouns):
            record.key, record.kept = leaf.value, (write, where)
            return
        guess = guess or (leaf.value if fits and looks_like_id(leaf.value) else "")
    if guess and not (write.answer or write.location or write.is_page):
        where = f"$.data.{write.operation[1]}..id" if write.operation[1] else "$.id"
        record.key, record.kept = guess, (write, where)
        record.notes.append("check `keep`: it is not known where the answer has the id")


def _find_read(record: Record, later: list[Exchange]) -> None:
    """A search is best, since it also finds a second copy. A list without one may have several pages."""
    reads = [one for one in later if not one.writes and one.method != "HEAD" and not 300 <= one.status < 400]
    silent = [one for one in reads if not one.answer and _is_about(record, one)]
    shown = [one for one in reads if one in silent or _shown(record, one)]
    items = [one for one in reads if any(_names(record, one, leaf) for leaf in one.leaves)]
    items = [one for one in items if _is_about(record, one) and not one.may_remove]
    lists = [one for one in shown if one not in items and not any(map(looks_like_id, one.segments[-2:][::-1][:1]))]
    lists = [one for one in lists if not set(one.segments[-1:]) & set(VERBS)]
    lists.sort(key=lambda one: not _is_about(record, one))
    for one in lists:
        if term := _term(record, one):
            record.read, record.expect = one, _expected(record, one, echoed=True)
            record.marks.setdefault(term, ID)
            return
    for one in lists:
        if name := _search_field(record, one):
            record.expect, value = _expected(record, one, echoed=True), next(iter(record.marks))
            record.marks[term := f"{value} "] = ID
            record.read = Exchange("GET", f"{one.origin}{one.path}?{urlencode({name: term})}", one.headers)
            record.read.answer, record.read.kind = one.answer, one.kind
            return
    items.sort(key=lambda one: one not in shown)
    if found := next(iter(items or lists * bool(record.marks)), None):
        record.read, record.expect = found, _expected(record, found, echoed=False) if found in shown else {}
        if not items:
            record.notes.append("it is read back from a whole list: let that action search for {id}")


def _names(record: Record, one: Exchange, leaf: Leaf) -> bool:
    return record.is_named_by(one, leaf) or (leaf.place == "path" and leaf.value in record.marks)


def _is_about(record: Record, one: Exchange) -> bool:
    if one.operation[1]:
        return not set(one.nouns).isdisjoint(record.write.nouns)
    nouns = [one.nouns[-2]] if one.nouns[1:] and one.segments[-1] in (*record.marks, record.key) else []
    at_location = one.path == record.write.location and bool(one.segments)
    return record.noun in (one.nouns[-1], *nouns) or at_location or (one.nouns[-1] == "search" and bool(one.query))


def _shown(record: Record, one: Exchange) -> list[str]:
    """The typed values that its answer has; first those that become {id} alone."""
    texts = {leaf.value for leaf in one.answered}
    found = [each for each in record.marks if each in texts or (not texts and each in html.unescape(one.answer))]
    return sorted(found, key=lambda each: record.marks[each] != ID)


def _term(record: Record, one: Exchange) -> str:
    asked = (leaf.value for leaf in one.leaves if leaf.place != "path" and len(leaf.value) > 1)
    return next((each for each in asked if any(each.casefold() in mark.casefold() for mark in record.marks)), "")


def _search_field(record: Record, one: Exchange) -> str:
    if not record.marks or not _is_about(record, one):
        return ""
    if not one.answer:  # Django's admin has `q` on every list
        return "q" * ("csrfmiddlewaretoken" in record.write.form and record.write.path == f"{one.path}add/")
    forms = (
        form for form in one.page.forms if (sent := form.filled({})).method == "GET" and sent.action in ("", one.path)
    )
    return next((name for form in forms for name in _SEARCHES if name in form.names), "")


def _expected(record: Record, one: Exchange, *, echoed: bool) -> Object:
    """A page may repeat what was searched for, so {id} must be the text of an element."""
    if not record.marks:
        return {}
    value = next(iter(_shown(record, one) or sorted(record.marks, key=lambda each: record.marks[each] != ID)))
    mark = record.marks[value]
    if place := _in_json(record, one):
        rows, rest = place[:2]
        return {"json": {rows: {"count": 1}} if rows else {rest: mark}}
    if f">{value}<" in html.unescape(one.answer):
        return {"contains": f">{mark}<"}
    return {"contains": f"{mark}<" if echoed and not one.answer and one.is_page else mark}


def _in_json(record: Record, one: Exchange) -> tuple[str, str, tuple[str | int, ...]] | None:
    """The JSONPath of its row if it is in a list, that of its value, and the way to the row."""
    value = next(iter(_shown(record, one)), None)
    leaves = [leaf for leaf in one.answered if leaf.value == value]
    if not leaves:
        return None
    steps = max(leaves, key=lambda leaf: any(isinstance(each, int) for each in leaf.steps)).steps
    row = max((place for place, each in enumerate(steps) if isinstance(each, int)), default=-1)
    if row < 0:
        return "", literal(json_path(steps)), ()
    above = re.sub(r"\[\d+\]", "[*]", literal(json_path(steps[:row])))
    return (
        f"{above}[?{literal(json_path(steps[row + 1 :], '@'))} == '{record.marks[leaves[0].value]}']",
        "",
        steps[: row + 1],
    )


def _look_up_key(record: Record, read: Exchange, later: list[Exchange]) -> None:
    """Always beside {id}: the first row of a list may be somebody's record, which would then be removed."""
    place, shown = _in_json(record, read), _shown(record, read)
    for one, leaf in _ids(record, later):
        if not (record.marks and record.fits(one, leaf) and looks_like_id(leaf.value)):
            continue
        found: list[Any] = []
        if place and place[0]:
            rows, _, row = place
            same = (each.steps for each in read.answered if each.value == leaf.value and answers.is_id(each.key))
            found = [rows + literal(json_path(each[len(row) :], "")) for each in same if each[: len(row)] == row]
        elif read.is_page or read.answer.lstrip().startswith("<"):
            link = rf"/{answers.escaped(leaf.key if leaf.place == 'path' else ''.join(read.segments[-1:]))}/([\w-]+)"
            tried = [rf"{link}[^<>]*>[^<>]*{ID}", *(_ROW.format(tag) + link for tag in ("tr", "li"))]
            page = re.sub("|".join(re.escape(html.escape(each)) for each in shown) or "$^", "\0", read.answer)
            hits = ((regex, re.search(regex.replace(ID, "\0"), page)) for regex in tried)
            found = [{"regex": regex} for regex, hit in hits if not read.answer or (hit and hit[1] == leaf.value)]
        if found:
            record.key, record.kept = leaf.value, (read, found[0])
            return


def _removes_only(record: Record, one: Exchange) -> bool:
    """Neither a part of the record, nor others along with it."""
    named = [leaf for leaf in one.leaves if _names(record, one, leaf)] if one.removes else []
    if named and named[-1].place == "path":
        return set(one.segments[one.segments.index(named[-1].value) + 1 :]) <= set(VERBS)
    return bool(named) and all(each.value == record.key for each in one.leaves if each.key == named[-1].key)
