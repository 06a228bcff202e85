"""Names, reads back and deletes holdfast's test keys, in both in-cluster and external Redis servers."""

from __future__ import annotations

import re
import secrets
from collections.abc import Callable, Sequence
from typing import Any

from holdfast.plugin.faults import ApiError
from holdfast.plugin.ownership import owns_value, run_of
from holdfast.plugin.store import (
    DIRECT,
    MAX_PROBE_RUN_S,
    MEMBER_QUERY_TIMEOUT_S,
    EndpointWriters,
    Installation,
    Leftover,
    LeftoverCounter,
    ObserverError,
    RespError,
    StoredRow,
    Traffic,
    Unknown,
    attach_caveat,
    explanation_of,
    is_watch_run,
    row_of_note,
    the,
)
from holdfast.plugin.traffic import Attempt

# Sends commands to one server over one connection, and returns their replies. It accepts a timeout as `within`.
SendCommands = Callable[..., list[Any]]

KEY_TTL_S = 3600
_WATCH_KEY_TTL_S = 4 * 3600
_LEFTOVER_KIND = "keys of holdfast's writers"
# A test key ends with the ledger's id, the probe's name and a sequence number.
_TEST_KEY = re.compile(rf"-[0-9a-f]{{6}}:(copied|beside|kept|{DIRECT}|{EndpointWriters.PEER_NAME_PATTERN}):\d{{6}}$")
_IN_USE_S = MAX_PROBE_RUN_S + 300  # how long after a write its scenario may still read the key back
_READ_BACK_S = 300  # the writers stop this long before their first key expires
_SCAN_COUNT = 10_000  # one SCAN of this many keys takes the server a few milliseconds
_BATCH_SIZE = 500  # keys per MGET or DEL


def key_of(prefix: str, ledger: str, attempt: Attempt) -> str:
    """Return the Redis key that a write attempt used."""
    return _key(prefix, ledger, attempt.probe, attempt.seq)


def _key(prefix: str, ledger: str, probe: str, seq: int) -> str:
    return f"{prefix}{ledger}:{probe}:{seq:06d}"


def written_keys(prefix: str, traffic: Traffic, *probes: str) -> list[str]:
    """Return every key that these probes may have written, including those of an observer that was lost."""
    journal = traffic.run.journal
    keys = [key_of(prefix, traffic.ledger, attempt) for attempt in (*traffic.attempts(*probes), *journal.set_aside)]
    for numbers in journal.unrecorded:
        for probe in journal.rates:
            keys.extend(_key(prefix, traffic.ledger, probe, seq) for seq in numbers)
    return keys


def _key_ttl_s() -> int:
    return _WATCH_KEY_TTL_S if is_watch_run() else KEY_TTL_S


def lifetime_settings() -> dict[str, int]:
    """Return the probe settings for its keys' time to live, and for how long it may therefore run."""
    return {"ttl_s": _key_ttl_s(), "longest_run_s": _key_ttl_s() - _READ_BACK_S}


def unused_name() -> str:
    """Return a random key name for testing a command, so that the command cannot touch an application's key."""
    return f"tried-{secrets.token_hex(16)}"


def record_leftover_keys(system: Installation, store: str, prefix: str) -> LeftoverCounter:
    """Record that this run may leave test keys behind, and return that record. Call this before the first write."""
    lifetime = "an hour" if _key_ttl_s() == KEY_TTL_S else f"{_key_ttl_s() // 3600} hours"
    remedy = f"They expire within {lifetime}; `holdfast uninstall` removes them at once."
    writing_s = MAX_PROBE_RUN_S if _key_ttl_s() == KEY_TTL_S else _key_ttl_s()
    keys = Leftover(
        f'the store "{store}"', _LEFTOVER_KIND, f"{prefix}{system.run}-", remedy, expires_s=writing_s + _key_ttl_s()
    )
    return system.left_data.track(keys, counted=False)


def read(send: SendCommands, prefix: str, ledger: str, attempts: Sequence[Attempt]) -> list[StoredRow]:
    """Read back the keys of these write attempts, and return a row for each key that exists.

    The keys are fetched by name, because a SCAN would have to go through an unknown number of other keys.
    """
    rows: list[StoredRow] = []
    for start in range(0, len(attempts), _BATCH_SIZE):
        batch = attempts[start : start + _BATCH_SIZE]
        keys = [key_of(prefix, ledger, attempt) for attempt in batch]
        for attempt, value in zip(batch, send(["MGET", *keys])[0], strict=True):
            if value is not None:
                rows.append(row_of_note(ledger, attempt.probe, attempt.seq, value))
    return rows


def scan_keys(send: SendCommands, pattern: str) -> list[str]:
    """Return the keys that match a glob pattern. This uses SCAN, so that other clients are not blocked."""
    cursor = "0"
    matches: list[str] = []
    while True:
        cursor, keys = send(["SCAN", cursor, "MATCH", pattern, "COUNT", str(_SCAN_COUNT)])[0]
        matches += map(str, keys)
        if str(cursor) == "0":
            return list(dict.fromkeys(matches))


def delete(send: SendCommands, keys: Sequence[str]) -> None:
    """Delete keys in batches. If the user may not run DEL, use SET to make them expire after a millisecond."""
    for start in range(0, len(keys), _BATCH_SIZE):
        batch = keys[start : start + _BATCH_SIZE]
        try:
            send(["DEL", *batch])
        except RespError:
            send(*(["SET", key, "", "XX", "PX", "1"] for key in batch), within=MEMBER_QUERY_TIMEOUT_S)


def clean_up(remove: Callable[[], None], store: str, prefix: str, leftover_record: LeftoverCounter) -> None:
    """Call `remove` to delete the test keys, and record that none are left.

    A failure only adds a note to the report. It changes no verdict, because the keys expire by themselves.
    """
    try:
        remove()
        leftover_record.set_remaining(0)
    except (ApiError, ObserverError, RespError, Unknown) as error:
        reason = explanation_of(error).headline
        attach_caveat(
            f"The test keys that begin with {prefix} could not be deleted, "
            f"and stay in {the(store)} until they expire: {reason}"
        )


def remove_leftover_keys(system: Installation, send: SendCommands, prefix: str) -> str:
    """Delete the test keys of runs that have ended. Return a summary, or an empty string if none were deleted.

    Two clusters may share a Redis. A run in the other one would report the removal of its keys as lost writes,
    so the keys of a run that this cluster has no record of stay until they are too old to be read back.
    """
    recorded_runs = system.left_data.recorded_runs()
    removed = 0
    for ledger, keys in _find_test_keys(send, prefix).items():
        if run_of(ledger) in recorded_runs or _are_abandoned(send, keys):
            delete(send, keys)
            removed += len(keys)
        else:
            reason = "a run in another cluster may be using them. They expire by themselves"
            system.left_data.record_kept(f"{len(keys)} keys {prefix}{ledger}:*", reason)
    system.left_data.forget_removed(_LEFTOVER_KIND, 0.0, prefix=prefix)
    return f"{removed} keys {prefix}*" if removed else ""


def _find_test_keys(send: SendCommands, prefix: str) -> dict[str, list[str]]:
    """Return, by ledger, the keys whose values prove that holdfast wrote them."""
    candidates = list(filter(_TEST_KEY.search, scan_keys(send, f"{prefix}*-*:*:*")))
    by_ledger: dict[str, list[str]] = {}
    for start in range(0, len(candidates), _BATCH_SIZE):
        batch = candidates[start : start + _BATCH_SIZE]
        for key, value in zip(batch, send(["MGET", *batch])[0], strict=True):
            ledger = key.removeprefix(prefix).rsplit(":", 2)[0]
            if owns_value(value, ledger) or value == f"kept {key}":
                by_ledger.setdefault(ledger, []).append(key)
    return by_ledger


def _are_abandoned(send: SendCommands, keys: Sequence[str]) -> bool:
    """Return whether these test keys are so old that their scenario must have ended, judging by their TTL."""
    if ":kept:" in keys[0]:  # the durability check's key starts with a different TTL, so its age is unknown
        return False
    try:
        seconds_left = int(send(["TTL", max(keys)])[0])
    except RespError:  # holdfast does not require permission to run TTL
        return False
    return 0 <= seconds_left < KEY_TTL_S - _IN_USE_S
