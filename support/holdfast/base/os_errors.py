"""Turns an error of the operating system into a message with a remedy and an exit code."""

from __future__ import annotations

import errno

from holdfast.base.errors import ExitCode, Refusal


def is_disk_full(error: OSError) -> bool:
    """Return whether a write has failed because the disk, or the user's quota on it, is full."""
    return error.errno in (errno.ENOSPC, errno.EDQUOT)


def refusal_for(error: OSError) -> Refusal:
    """Return the Refusal that tells a user about this error."""
    if is_disk_full(error):
        where = f", so {error.filename} could not be written" if error.filename else ""
        return Refusal(f"The disk is full{where}.", "Free some space, then run it again.", ExitCode.NO_DISK_SPACE)
    if error.filename:
        remedy = "Check the path and its permissions. To write results elsewhere, set HOLDFAST_RUN_DIR."
        return Refusal(f"{error.filename}: {error.strerror}.", remedy, ExitCode.USAGE)
    remedy = "Run `holdfast doctor` to check prerequisites."
    return Refusal(f"The operating system reported an error: {error}.", remedy, ExitCode.PLATFORM_FAILED)
