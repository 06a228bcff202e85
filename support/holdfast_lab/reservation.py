"""Reserves the lab's cluster for one command at a time. An existing cluster has its Lease instead."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.locks import UNNAMED, alone
from holdfast.base.paths import state_dir

UP = "holdfast up"
HELD_VARIABLE = "HOLDFAST_CLUSTER_HELD"  # tells a child process that its parent holds the cluster for it


@contextmanager
def reserved_for(doing: str, say: Callable[[str], object]) -> Iterator[None]:
    """Reserves the cluster for `up`, a run or a proof, and for the processes that these start.

    Waits for a running `up`. Raises Refusal during a run or proof, whose results a change would falsify.
    """

    def met(holder: str) -> None:
        if not holder.startswith((UP, UNNAMED)):
            raise Refusal(
                f"The cluster is in use: {holder} is at work, and {doing} would change what it finds.",
                "Wait until it has ended, or end it with Ctrl-C.",
                ExitCode.IN_THE_WAY,
            )
        say(f"{holder} is at work; waiting for it")

    try:
        with alone(state_dir() / "in-use.lock", doing, met):
            os.environ[HELD_VARIABLE] = "1"
            try:
                yield
            finally:
                os.environ.pop(HELD_VARIABLE, None)
    finally:
        with suppress(OSError):  # not empty, or already removed
            state_dir().rmdir()  # a refused command leaves no folder behind
