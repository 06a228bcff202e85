"""Converts the entries that earlier releases have stored in outcomes.json. An entry is one run of one scenario."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any


def convert_outcome(entry: dict[str, Any], endpoints_by_key: Mapping[str, str | None]) -> dict[str, Any]:
    """Return an entry in today's form.

    Earlier entries have only the scenario's first outage on each endpoint, without its key. `endpoints_by_key` has the
    keys of those outages in the current run, each with its endpoint, or with None if only one endpoint was measured.
    """
    if "ways" not in entry:  # 16cc32e4 also stored the invalid measurement of an inconclusive scenario
        is_valid = "broken" not in entry["promises"].values()
        entry = entry | {"ways": {}, "outage": entry["outage"] if is_valid else None}
    if entry.get("outages"):
        return entry
    measured = entry["ways"] or {None: entry["outage"]}
    outages = {key: measured[endpoint] for key, endpoint in endpoints_by_key.items() if measured.get(endpoint)}
    return entry | {"outages": outages}
