"""Recognises failover managers that have left two primaries after one was killed, whatever their settings."""

from __future__ import annotations

import re
from collections.abc import Iterable

from holdfast.findings.finding import Finding, Rule, Stops

SECOND_PRIMARY = Rule(
    "second-primary",
    "No setting is known to prevent this. Test failovers only on a copy whose data you can lose, and expect to "
    "repair it by hand.",
    Stops.PRIMARY,
    summary="the failover manager is known to leave two primaries: pg_auto_failover, or OT-CONTAINER-KIT's operator",
    fix_keeps_pods=True,
)
_MANAGERS = {
    "pg_auto_failover": re.compile(r"pg[_-]?auto[_-]?(failover|ctl)", re.IGNORECASE),
    "OT-CONTAINER-KIT's redis-operator": re.compile(r"^RedisReplication/|ot-container-kit", re.IGNORECASE),
}


def detect_unsafe_manager(clues: Iterable[str]) -> list[Finding]:
    """Return a finding if a replicated store's `failover_by` or owner (<Kind>/<name>) names such a manager."""
    for clue in clues:
        for manager, pattern in _MANAGERS.items():
            if pattern.search(clue):
                message = f"{manager} can bring a failed primary back as a second one, which loses confirmed writes"
                return [SECOND_PRIMARY.found(message)]
    return []
