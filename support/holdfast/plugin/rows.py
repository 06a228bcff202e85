"""The API for a store that can compare a team's `existing_data`.

Such a store has the ability `SummarizesRows`, and its section sets `runs_sql`. Its server counts and hashes the rows,
so that none reaches holdfast.
"""

from holdfast.scenario.platform.row_queries import (
    COUNT_DIGITS,
    HASH_DIGITS,
    PAGE_ENTRIES,
    RowQuery,
    RowsGone,
    RowsTimedOut,
    RowSummary,
    RowsUnavailable,
    RowsUnreadable,
)
from holdfast.scenario.platform.store_abilities import SummarizesRows

__all__ = [
    "COUNT_DIGITS",
    "HASH_DIGITS",
    "PAGE_ENTRIES",
    "RowQuery",
    "RowSummary",
    "RowsGone",
    "RowsTimedOut",
    "RowsUnavailable",
    "RowsUnreadable",
    "SummarizesRows",
]
