"""The words that every store adds to the steps' parameter types. Its faults are in `failures.py`."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from functools import partial

from holdfast.profiles.stores import member_of
from holdfast.stores.common import ledger


def vocabulary_for(noun: str) -> Mapping[str, Mapping[str, object] | Iterable[str]]:
    """Return the phrases that steps accept for a kind of store, such as "database", by step parameter type."""
    member = member_of(noun)
    return {
        "Store": [noun],
        "Member": {member: noun, f"{noun} server": noun},
        "Role": [f"primary {member}"],
        "Keepsake": {ledger.confirmed_data_phrase(noun): partial(ledger.check_confirmed_data, noun=noun)},
    }
