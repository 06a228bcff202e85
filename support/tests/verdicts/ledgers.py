"""The verdict about a ledger at one place."""

from holdfast.verdicts.checkers import EXACTLY_ONCE, judge
from holdfast.verdicts.history import ReadBack


def verdict_of(ledger, *needed):
    """By the checkers that every shipped store has. `needed`: confirmed writes before and after the fault."""
    return judge(ReadBack([ledger]), EXACTLY_ONCE, *needed)[0][1]
