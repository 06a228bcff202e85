"""Reads one entry of `existing_data`: through the store that runs its query, or the website that has its action."""

from __future__ import annotations

import hashlib
import json
from collections import Counter
from dataclasses import dataclass
from http import HTTPStatus
from typing import Any

from holdfast.base.waiting import Deadline
from holdfast.checks.existing_data.row_hashes import RowHashes
from holdfast.profiles.existing_data import ExistingData
from holdfast.scenario.platform.row_queries import (
    COUNT_DIGITS,
    ENTRY_LENGTH,
    HASH_DIGITS,
    PAGE_ENTRIES,
    RowQuery,
    RowsGone,
    RowsTimedOut,
    RowsUnavailable,
    RowsUnreadable,
)
from holdfast.scenario.platform.store_abilities import SummarizesRows
from holdfast.scenario.platform.workloads import Workload
from holdfast.scenario.world import World
lazy from holdfast.checks.web.generic_system import GenericSystem
lazy from holdfast.journeys import lasting_writes, step_text
lazy from holdfast.journeys.customer import Customer, describe_request
lazy from holdfast.observer.agent.journeys import exact, json_paths
lazy from holdfast.observer.agent.journeys.performer import PageSnapshot

_TRY_THE_ACTION = "To see the response, perform the action in a scenario."


@dataclass(frozen=True, slots=True)
class Fingerprint:
    """What is kept of an entry's rows: as much as its comparison needs, and none of their content."""

    rows: int
    checksum: str = ""
    hashes: RowHashes | None = None

    def close(self) -> None:
        """Release the file of the hashes."""
        if self.hashes:
            self.hashes.close()


def read_fingerprint(world: World, entry: ExistingData) -> Fingerprint:
    """Read the entry's rows as they are now. Raise RowsUnreadable."""
    return _read_query(world, entry) if entry.query else _read_action(world, entry)


def _fresh_system(world: World, subject: str = "") -> GenericSystem:
    """Return a new `GenericSystem` with empty caches, because a change may have replaced a password or an address."""
    return GenericSystem(World(world.suite, world.scenario, subject, clean_ups=world.clean_ups))


def _read_query(world: World, entry: ExistingData) -> Fingerprint:
    store = _fresh_system(world).the(Workload, entry.store_in(world.suite.profile.stores))
    if not isinstance(store, SummarizesRows):
        raise RowsUnreadable(f'the store "{store.name}" cannot run queries', "Read its data with an `action`.")
    if entry.compare == "nothing_missing":
        return _read_all_pages(store, entry)
    summary = store.summarize_rows(RowQuery(entry.query, entry.database, entry.compare), entry.timeout_s)
    return Fingerprint(summary.rows, summary.digest)


def _read_all_pages(store: SummarizesRows, entry: ExistingData) -> Fingerprint:
    """Fetch the hash of every row. The pages need no common snapshot, because a row's hash decides its page."""
    deadline = Deadline(entry.timeout_s)
    hashes, rows, last_hash = RowHashes(), 0, -1
    try:
        while not deadline.over:
            query = RowQuery(entry.query, entry.database, "page", last_hash)
            page = store.summarize_rows(query, deadline.left())
            hashes.append(page.digest)
            rows += page.rows
            if len(page.digest) < PAGE_ENTRIES * ENTRY_LENGTH:
                _require_complete(hashes, rows)
                return Fingerprint(rows, hashes=hashes)
            last_hash = int(page.digest[-ENTRY_LENGTH:][:HASH_DIGITS], 16)
        raise RowsTimedOut
    except BaseException:
        hashes.close()
        raise


def _require_complete(hashes: RowHashes, rows: int) -> None:
    """Raise RowsUnreadable if the server has cut a page short, which would pass for the last one."""
    if hashes.length % ENTRY_LENGTH or sum(copies for _, copies in hashes) != rows:
        raise RowsUnreadable("the server has truncated its response", "Raise its `max_allowed_packet` to 16M.")


def _read_action(world: World, entry: ExistingData) -> Fingerprint:
    body = _fetch_response(world, entry)
    if not entry.rows:
        return Fingerprint(1, _hash_of(body))
    try:
        rows = json_paths.find(entry.rows, exact.parse_json(body), {})
    except ValueError:
        rows = None
    if rows is None:
        raise RowsUnreadable("the response is no JSON object or list, so `rows` selects nothing", _TRY_THE_ACTION)
    if rows and isinstance(rows[0], list) and json_paths.is_singular(entry.rows):  # $.orders means $.orders[*]
        rows = rows[0]
    elif entry.compare == "count" and any(isinstance(row, list) for row in rows):
        raise RowsUnreadable("`rows` selects lists, which would still count if they were emptied", "Append [*] to it.")
    copies_by_hash = Counter(_hash_of(_canonical_json(row)) for row in rows)
    page = "".join(f"{row_hash}{copies:0{COUNT_DIGITS}x}" for row_hash, copies in sorted(copies_by_hash.items()))
    if entry.compare != "nothing_missing":
        return Fingerprint(len(rows), _hash_of(page) if entry.compare == "checksum" else "")
    hashes = RowHashes()
    hashes.append(page)
    return Fingerprint(len(rows), hashes=hashes)


def _fetch_response(world: World, entry: ExistingData) -> str:
    """Perform the actions in a new session, and return the last response's body. No error quotes a response."""
    system = _fresh_system(world, entry.website_in(world.suite.profile.web))
    customer = Customer(system, system.profile.site.actions)
    _, calls = step_text.parse_actions(system.profile, entry.action)
    script = step_text.add_actions(customer.script(), calls, [()], customer.name)
    if writes := lasting_writes.modifying_actions(script):
        raise RowsUnreadable(f'"{writes[0]}" may change data', "Name only a sign-in and actions that read.")
    steps = [*script.steps[:-1], {**script.steps[-1], "keeps_page": True}]
    result = customer.send(steps)
    if result.no_value:
        raise RowsUnreadable(
            f"{{{result.no_value}}} has no value", "Set it in `action`, or under the action's `values`."
        )
    if result.step >= 0:
        raise _explain_failed_request(describe_request(steps[result.step]), result.status, result.failure)
    page = PageSnapshot(**result.page)
    if page.why_unreadable:
        raise RowsUnreadable(f"the response cannot be read: {page.why_unreadable}")
    return page.text


def _explain_failed_request(request: str, status: int, network_failure: str) -> RowsUnreadable:
    if not status:
        return RowsUnavailable(f"{request} got no usable response ({network_failure or 'timed out'})", _TRY_THE_ACTION)
    reason = f"the response to {request} was not as expected (status {status})"
    if status in (HTTPStatus.NOT_FOUND, HTTPStatus.GONE):
        return RowsGone(reason, _TRY_THE_ACTION)
    if status >= HTTPStatus.INTERNAL_SERVER_ERROR:
        return RowsUnavailable(reason, _TRY_THE_ACTION)
    return RowsUnreadable(reason, _TRY_THE_ACTION)


def _canonical_json(row: Any) -> str:
    return json.dumps(exact.to_wire_format(row), sort_keys=True)


def _hash_of(text: str) -> str:
    return hashlib.sha256(text.encode(errors="surrogatepass")).hexdigest()[:HASH_DIGITS]
