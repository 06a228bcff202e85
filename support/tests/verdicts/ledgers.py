"""A test helper that judges the writes that were read back from one member."""

from holdfast.verdicts.checkers import EXACTLY_ONCE, run_checkers
from holdfast.verdicts.history import ReadBack


def verdict_of(ledger, *needed):
    """Return the verdict of the default checkers. `needed` is the confirmed writes required before and
    after a fault.
    """
    return run_checkers(ReadBack([ledger]), EXACTLY_ONCE, *needed)[0][1]
