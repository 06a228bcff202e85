"""Reserves the local cluster for one command at a time. Runs on an existing cluster use a Lease instead."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.locks import UNKNOWN_HOLDER, exclusive_lock
from holdfast.base.paths import state_dir
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.kube import ApiError, Cluster
from holdfast.observer import presence
from holdfast.profiles.examples import wants_compose
from holdfast_lab.provider import LabProvider

UP = "holdfast up"
DOWN = "holdfast down"
_CONNECT_TIMEOUT_S = 5.0
_CLOCK_TOLERANCE_S = 2.0  # the API server reports its time in whole seconds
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
            raise _in_use_error(holder, activity)
        report(f"waiting for {holder} to finish")

    creates_folder = not state_dir().exists()
    try:
        with exclusive_lock(state_dir() / "in-use.lock", activity, on_contention):
            os.environ[HELD_VARIABLE] = "1"
            try:
                yield
            finally:
                os.environ.pop(HELD_VARIABLE, None)
    finally:
        if creates_folder:
            with suppress(OSError):  # not empty
                state_dir().rmdir()  # a refused command leaves no folder behind


def require_no_live_run(platform: LabProvider, namespace: str = "") -> None:
    """Raise Refusal if a run sends heartbeats to the cluster; with `namespace`, only one that tests that namespace.

    This finds plain `behave` and `holdfast watch`, which do not reserve the cluster. After a run has been killed, it
    waits until that run's last heartbeat has expired.
    """
    began = SYSTEM_CLOCK.now()
    while runs := _runs_with_heartbeat(platform, namespace):
        for run in runs:
            if run.heartbeat_age_s + _CLOCK_TOLERANCE_S < SYSTEM_CLOCK.now() - began:
                raise _in_use_error(f"the run {run.run}", DOWN)
        SYSTEM_CLOCK.sleep(1.0)  # poll interval


def _runs_with_heartbeat(platform: LabProvider, namespace: str) -> list[presence.HeartbeatEntry]:
    try:
        entries = presence.entries(Cluster.connect(platform.kubeconfig, None, _CONNECT_TIMEOUT_S))
    except Refusal, ApiError:  # a broken cluster must still be removable
        return []
    return [entry for entry in entries if entry.alive and (not namespace or namespace in entry.namespaces)]


def _in_use_error(holder: str, activity: str) -> Refusal:
    reserved = "An example" if wants_compose() else "The cluster"
    return Refusal(
        f"{reserved} is in use by {holder}, and {activity} would interfere with it.",
        "Wait for it to finish, or stop it with Ctrl-C.",
        ExitCode.CONFLICT,
    )
