"""Sends a heartbeat for each probe run of this process. Without it, the observer pauses the run's traffic."""

from __future__ import annotations

import contextlib
import threading
import weakref

from holdfast.base.waiting import Deadline
from holdfast.observer.plan import MAX_PROBE_RUN_S
from holdfast.observer.run import AgentConnection

_INTERVAL_S = 3.0
_TIMEOUT_S = 5.0
_stop_requests: set[threading.Event] = set()  # one for each running probe run


def keep_alive(agent: AgentConnection, run: str) -> None:
    """Send heartbeats in the background until the named probe run ends, or nothing refers to `agent` any more."""
    stop_request = threading.Event()
    _stop_requests.add(stop_request)
    arguments = (weakref.ref(agent), run, stop_request)
    threading.Thread(target=_beat_until_ended, args=arguments, name="probe heartbeat", daemon=True).start()


def stop_all_traffic() -> None:
    """Stop every probe run of this process, without waiting."""
    for stop_request in list(_stop_requests):
        stop_request.set()


def _beat_until_ended(agent: weakref.ref[AgentConnection], run: str, stop_request: threading.Event) -> None:
    unreachable = Deadline(MAX_PROBE_RUN_S)
    while not stop_request.wait(_INTERVAL_S) and not unreachable.over:
        with contextlib.suppress(Exception):  # not only ObserverError: a gateway may answer with a page that is no JSON
            if not _beat(agent(), run):
                break
            unreachable = Deadline(MAX_PROBE_RUN_S)
    _stop_requests.discard(stop_request)
    if stop_request.is_set() and (client := agent()):
        with contextlib.suppress(Exception):  # then the missing heartbeats stop it
            client.call("POST", f"runs/{run}/stop", {}, _TIMEOUT_S)


def _beat(agent: AgentConnection | None, run: str) -> bool:
    """Send one heartbeat, and return whether another is needed. Raises `ObserverError`."""
    return agent is not None and bool(agent.call("POST", "heartbeat", {"run": run}, _TIMEOUT_S).get("running"))
