"""Reserves the local cluster for one command at a time. Runs on an existing cluster use a Lease instead."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.locks import UNKNOWN_HOLDER, exclusive_lock
from holdfast.base.paths import state_dir

UP = "holdfast up"
HELD_VARIABLE = "HOLDFAST_CLUSTER_HELD"  # tells a child process that its parent holds the cluster for it


@contextmanager
def reserved_for(activity: str, report: Callable[[str], object]) -> Iterator[None]:
    """Reserve the cluster for this process and its children. `activity` describes the command in messages.

    Waits if `holdfast up` holds the cluster. Raises Refusal if a test run or a proof holds it, because changing the
    cluster would distort their results.
    """

    def on_contention(holder: str) -> None:
        """Report that we are waiting for the lock's holder, or raise Refusal if it is not one to wait for."""
        if not holder.startswith((UP, UNKNOWN_HOLDER)):
            raise Refusal(
                f"The cluster is in use by {holder}, and {activity} would interfere with it.",
                "Wait for it to finish, or stop it with Ctrl-C.",
                ExitCode.IN_THE_WAY,
            )
        report(f"waiting for {holder} to finish")

    try:
        with exclusive_lock(state_dir() / "in-use.lock", activity, on_contention):
            os.environ[HELD_VARIABLE] = "1"
            try:
                yield
            finally:
                os.environ.pop(HELD_VARIABLE, None)
    finally:
        with suppress(OSError):  # not empty, or already removed
            state_dir().rmdir()  # a refused command leaves no folder behind
