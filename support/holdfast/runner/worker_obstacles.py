"""Decides whether a team's behave project can be spread over parallel workers."""

from __future__ import annotations

import threading
from typing import Any

from holdfast.base.terminal import HEARTBEAT_THREAD
from holdfast.kube.authentication import RENEWAL
from holdfast.runner.formatter_setup import single_process_formatters
from holdfast.runner.order import DEFAULT_JOBS
from holdfast.runner.team_hooks import SHARED_SETUP


def obstacle_to_workers(config: Any, team_hooks: set[str]) -> str:
    """Return why the scenarios must run in one process, or an empty string."""
    if formatters := single_process_formatters(config):
        return f'workers cannot share the output of the formatter "{formatters[0]}"'
    for thread in threading.enumerate():
        if thread is not threading.main_thread() and thread.name not in (RENEWAL, HEARTBEAT_THREAD):
            return f'your steps or hooks have started the thread "{thread.name}", which workers would not have'
    shared_hooks = ", ".join(sorted(team_hooks & SHARED_SETUP))
    if shared_hooks and DEFAULT_JOBS in config.userdata:
        return f"workers would repeat your {shared_hooks}. If that does no harm, pass --jobs 2"
    return ""
