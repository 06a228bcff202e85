"""Recognises the requests that a page sends by itself: pings, analytics, polling and autosaves."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import replace

from holdfast.journeys.drafting.draft import CART, LOGIN
from holdfast.journeys.drafting.recording import value_sources
from holdfast.journeys.drafting.recording.exchange import CREATE_VERBS, Exchange, looks_like_id

_BACKGROUND_PATH = re.compile(
    r"(?i)/_*(ping|heart[-_]?beat|keep[-_]?alive|auto[-_]?saves?|editing-sessions|csp[-_]?reports?)(/|\.\w+$|$)"
    r"|/_*((long[-_]?)?poll(ing)?|presence|typing|healthz?)/?$"
)
_ANALYTICS_PATH = re.compile(
    r"(?i)/_*(analytics|track(ing)?|metrics|stats|(web-)?vitals|page[-_]?views?|events?|logs?|matomo\.php)/?$"
)
_TIMESTAMP = re.compile(r"\d{4}-\d\d-\d\dT.*|\d{10,13}")
_CURSOR_FIELDS = ("_", "t", "ts", "since", "after", "cursor")
_MIN_REPEATS = 3  # this many equal requests probably come from a timer, not from a user


def without_noise(exchanges: Sequence[Exchange]) -> list[Exchange]:
    """Return the exchanges without pings and analytics. Polling is reduced to its first and last request."""
    repeats = Counter(map(_signature, exchanges))
    read_paths = {(exchange.origin, exchange.path) for exchange in exchanges if not exchange.writes}
    suspects = {
        exchange for exchange in exchanges if _seems_automatic(exchange, repeats[_signature(exchange)], read_paths)
    }
    used_values: set[str] = set()
    for exchange in set(exchanges) - suspects:
        used_values.update(leaf.value for leaf in exchange.leaves)
    kept = [exchange for exchange in exchanges if exchange not in suspects or _new_ids(exchange) & used_values]
    return _thin_out_polling(kept)


def _is_from_script(exchange: Exchange) -> bool:
    """Return whether a page's script may have sent a request. A curl command that somebody wrote does not count."""
    return not exchange.is_page and bool(exchange.kind or exchange.status)


def _signature(exchange: Exchange) -> str:
    """Return a text that is equal for requests which differ at most in a time or a cursor."""
    values = [
        leaf
        for leaf in exchange.leaves
        if leaf.place != "path" and leaf.key not in _CURSOR_FIELDS and not _TIMESTAMP.fullmatch(leaf.value)
    ]
    return repr([exchange.method, exchange.origin, exchange.path, values, exchange.text])


def _seems_automatic(exchange: Exchange, repeats: int, read_paths: set[tuple[str, str]]) -> bool:
    """Return whether a request looks like a ping or like analytics. `read_paths` holds pairs of origin and path."""
    if not _is_from_script(exchange) or exchange.removes:
        return False
    if _BACKGROUND_PATH.search(exchange.path) or exchange.form.get("action") == ["heartbeat"]:
        return True
    if not exchange.writes or exchange.location or (exchange.origin, exchange.path) in read_paths:
        return False
    is_repeated = repeats >= _MIN_REPEATS and exchange.status != 201 and not CART.search(exchange.path)
    return bool(_ANALYTICS_PATH.search(exchange.path)) or (is_repeated and not LOGIN.search(exchange.path))


def _new_ids(exchange: Exchange) -> set[str]:
    """Return the ids of the records that a request may have created, as the first autosave of an editor does."""
    ids = {leaf.value for leaf in exchange.response_leaves if value_sources.is_own_id(exchange, leaf)}
    ids.update(filter(looks_like_id, exchange.location.split("/")))
    return ids - {leaf.value for leaf in exchange.leaves} if exchange.writes else set()


def _thin_out_polling(exchanges: list[Exchange]) -> list[Exchange]:
    """Mark the reads that are repeated with no write between them, and keep the first and the last of each series."""
    series = defaultdict[tuple[int, str], list[Exchange]](list)
    write_count = 0
    for exchange in exchanges:
        if exchange.writes:
            write_count += 1
        elif _is_from_script(exchange):
            series[write_count, _signature(exchange)].append(exchange)
    polled = {signature for (_, signature), reads in series.items() if len(reads) >= _MIN_REPEATS}
    dropped: set[Exchange] = set()
    for (_, signature), reads in series.items():
        dropped.update(reads[1:-1])
        for read in reads:
            read.is_polled = signature in polled
    return [exchange for exchange in exchanges if exchange not in dropped]


def merge_autosaves(exchanges: Sequence[Exchange]) -> list[Exchange]:
    """Return the exchanges with each series of saves reduced to the last one."""
    merged: list[Exchange] = []
    for exchange in exchanges:
        page = next((earlier for earlier in reversed(merged) if earlier.is_page), None)
        on_page = merged[merged.index(page) + 1 :] if page else merged
        saves = [earlier for earlier in on_page if _is_earlier_save(earlier, exchange)]
        if saves and _is_form_of_new_record(page or saves[0], saves[0]) and exchange.is_page:
            superseded = [earlier for earlier in on_page if earlier.path in (saves[0].path, exchange.path)]
            last_save = _as_first_save(exchange, saves[0])
        else:
            is_update = exchange.method in ("PUT", "PATCH") or exchange.is_page or "edit" in exchange.verbs
            superseded = [save for save in saves if is_update and save.url == exchange.url and save.status != 201]
            last_save = exchange
        merged = [*(earlier for earlier in merged if earlier not in superseded), last_save]
    return merged


def _is_earlier_save(earlier: Exchange, write: Exchange) -> bool:
    """Return whether a script sent most of a write's fields before, with the same method."""
    if not (write.writes and earlier.method == write.method and _is_from_script(earlier)) or write.removes:
        return False
    earlier_fields = {leaf.key for leaf in earlier.leaves if leaf.place == "body"}
    fields = {leaf.key for leaf in write.leaves if leaf.place == "body"}
    return len(earlier_fields & fields) > len(earlier_fields - fields)


def _is_form_of_new_record(page: Exchange, save: Exchange) -> bool:
    """Return whether an autosave sent the form of a page such as /pages/add to that form's own target.

    If the page was opened before the recording began, the autosave stands in for it.
    """
    if not save.form or page.verbs.isdisjoint(CREATE_VERBS):
        return False
    form = page.page.form_with(save.form)
    return save.path == (page.path_of(form.submission_with({}).action) if form else page.path)


def _as_first_save(submission: Exchange, autosave: Exchange) -> Exchange:
    """Return a form's submission as it would have been without the autosave that created its record.

    After that autosave, the editor points the form at the new record, and adds fields such as its revision.
    """
    form = {}
    for name, values in submission.form.items():
        is_bookkeeping = name == "_method" or value_sources.is_id_field(name) or _TIMESTAMP.fullmatch(values[0])
        if name in ("id", "pk") and autosave.form.get(name) == [""]:
            continue
        if name in autosave.form or not is_bookkeeping:
            form[name] = values
    headers = submission.headers | {"referer": autosave.headers.get("referer", "")}
    return replace(submission, url=autosave.url, form=form, headers=headers)
