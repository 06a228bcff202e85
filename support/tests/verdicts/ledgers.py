"""A test helper that judges the writes that were read back from one member."""

from holdfast.verdicts.checkers import EXACTLY_ONCE, run_checkers
from holdfast.verdicts.history import ReadBack


def verdict_of(ledger, *needed):
    """Return the default checkers' verdict. `needed` is the number of writes required before and after the fault."""
    return run_checkers(ReadBack([ledger]), EXACTLY_ONCE, *needed)[0][1]
