"""holdfast's own keys in a Redis, wherever that runs: their names, reading them back, and their removal."""

from __future__ import annotations

import re
import secrets
from collections.abc import Callable, Sequence
from typing import Any

from holdfast.base.english import the
from holdfast.base.errors import Unknown, explanation_of
from holdfast.base.ownership import owns_value, run_of
from holdfast.failover.writers import PEER_PROBE_PATTERN
from holdfast.kube import ApiError
from holdfast.observer.agent.ledger_ids import KEY_LIFE_S
from holdfast.observer.leftovers import Leftover, Share
from holdfast.observer.observer import ObserverError, RespError
from holdfast.observer.plan import LONGEST_S
from holdfast.report.caveats import attach_caveat
from holdfast.scenario.guards.safety import LOOK_S
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.traffic import DIRECT
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.ledger import StoredRow, row_of_note

Ask = Callable[..., list[Any]]  # commands, and `within`, to one server on one connection

_KEYS = "keys of holdfast's writers"
_OWN_KEY = re.compile(
    rf"-[0-9a-f]{{6}}:(copied|beside|kept|{DIRECT}|{PEER_PROBE_PATTERN}):\d{{6}}$"
)  # ledger, probe and number
_IN_USE_S = LONGEST_S + 300  # for so long after a write, its scenario may still read the key back
_SCANNED = 10_000  # keys in one step, which takes the server some milliseconds
_AT_ONCE = 500  # keys in one command


def key_of(prefix: str, ledger: str, attempt: Attempt) -> str:
    return f"{prefix}{ledger}:{attempt.probe}:{attempt.seq:06d}"


def unused_name() -> str:
    """Return a name for trying a command out. It is random, so that the command cannot hit a team's key."""
    return f"tried-{secrets.token_hex(16)}"


def note(system: Installation, store: str, prefix: str) -> Share:
    """Records that this run's keys may stay. Call it before the first is written."""
    remedy = "They expire within an hour; `holdfast uninstall` removes them at once."
    keys = Leftover(f'the store "{store}"', _KEYS, f"{prefix}{system.run}-", remedy, expires_s=LONGEST_S + KEY_LIFE_S)
    return system.left_data.expect(keys, counted=False)


def read(ask: Ask, prefix: str, ledger: str, attempts: Sequence[Attempt]) -> list[StoredRow]:
    """Each attempt's own key: a SCAN would have to go through an unknown number of other keys."""
    rows = []
    for start in range(0, len(attempts), _AT_ONCE):
        some = attempts[start : start + _AT_ONCE]
        found = zip(some, ask(["MGET", *(key_of(prefix, ledger, one) for one in some)])[0], strict=True)
        rows += [row_of_note(ledger, one.probe, one.seq, value) for one, value in found if value is not None]
    return rows


def matching(ask: Ask, pattern: str) -> list[str]:
    """In steps that keep no client of the team's waiting."""
    cursor, found = "0", list[str]()
    while True:
        cursor, keys = ask(["SCAN", cursor, "MATCH", pattern, "COUNT", str(_SCANNED)])[0]
        found += map(str, keys)
        if str(cursor) == "0":
            return list(dict.fromkeys(found))


def delete(ask: Ask, keys: Sequence[str]) -> None:
    for start in range(0, len(keys), _AT_ONCE):
        some = keys[start : start + _AT_ONCE]
        try:
            ask(["DEL", *some])
        except RespError:  # an account that may only SET lets them expire at once
            ask(*(["SET", key, "", "XX", "PX", "1"] for key in some), within=LOOK_S)


def clean_up(remove: Callable[[], None], store: str, prefix: str, noted: Share) -> None:
    """Remove the keys. A failure changes no verdict, because they expire by themselves."""
    try:
        remove()
        noted.stays(0)
    except (ApiError, ObserverError, RespError, Unknown) as error:
        reason = explanation_of(error).headline
        attach_caveat(f"Keys that begin with {prefix} stay in {the(store)} for up to an hour: {reason}")


def sweep(system: Installation, ask: Ask, prefix: str) -> str:
    """Remove the keys of runs that have ended, and return what was removed.

    Two clusters may share a Redis. A run in the other one would report the removal of its keys as lost writes,
    so the keys of a run that this cluster has no record of stay until they are too old to be read back.
    """
    recorded_runs = system.left_data.recorded_runs()
    removed = 0
    for ledger, keys in _marked_keys(ask, prefix).items():
        if run_of(ledger) in recorded_runs or _are_abandoned(ask, keys):
            delete(ask, keys)
            removed += len(keys)
        else:
            why = "a run in another cluster may be using them. They expire within an hour"
            system.left_data.spare(f"{len(keys)} keys {prefix}{ledger}:*", why)
    system.left_data.swept(_KEYS, 0.0, prefix=prefix)
    return f"{removed} keys {prefix}*" if removed else ""


def _marked_keys(ask: Ask, prefix: str) -> dict[str, list[str]]:
    """Return, by ledger, the keys whose values prove that holdfast wrote them."""
    candidates = list(filter(_OWN_KEY.search, matching(ask, f"{prefix}*-*:*:*")))
    by_ledger: dict[str, list[str]] = {}
    for start in range(0, len(candidates), _AT_ONCE):
        batch = candidates[start : start + _AT_ONCE]
        for key, value in zip(batch, ask(["MGET", *batch])[0], strict=True):
            ledger = key.removeprefix(prefix).rsplit(":", 2)[0]
            if owns_value(value, ledger) or value == f"kept {key}":
                by_ledger.setdefault(ledger, []).append(key)
    return by_ledger


def _are_abandoned(ask: Ask, keys: Sequence[str]) -> bool:
    """Return whether the scenario that wrote these keys must be over. The TTL of a writer's key shows its age."""
    if ":kept:" in keys[0]:  # it starts with another TTL
        return False
    try:
        seconds_left = int(ask(["TTL", max(keys)])[0])
    except RespError:  # the account needs no permission for TTL
        return False
    return 0 <= seconds_left < KEY_LIFE_S - _IN_USE_S
