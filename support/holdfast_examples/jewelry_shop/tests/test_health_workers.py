"""The health page must list the Celery workers even after a Redis failover or a slow reconnect."""

from __future__ import annotations

import importlib.util
import sys
import threading
from pathlib import Path
from types import SimpleNamespace

import pytest

from support.tests.patience import HUNG_S

_CODE = Path(__file__).parents[1] / "app/shop/health/workers.py"
TWO = [{"celery@a": {"ok": "pong"}}, {"celery@b": {"ok": "pong"}}]


class QueueBroken(Exception):
    """Stands in for the error that kombu raises on a connection whose server is gone."""


class Control:
    """A fake of Celery's control API. Each ping replays one list of replies, and raises any exception in it."""

    def __init__(self) -> None:
        self.pings = []

    def ping(self, timeout, callback):
        assert timeout > 0
        for reply in self.pings.pop(0):
            if isinstance(reply, Exception):
                raise reply
            callback(reply)


@pytest.fixture
def control():
    return Control()


@pytest.fixture
def workers(monkeypatch, control):
    """The module, with stand-ins for the queue's library."""
    for name, parts in {
        "kombu.exceptions": {"OperationalError": QueueBroken},
        "shop.jobs.app": {"app": SimpleNamespace(control=control)},
    }.items():
        monkeypatch.setitem(sys.modules, name, SimpleNamespace(**parts))
    spec = importlib.util.spec_from_file_location("workers_alone", _CODE)
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    module._PING_LIMIT_S = HUNG_S
    yield module
    module._ping_executor.shutdown()


@pytest.mark.parametrize(
    ("pings", "expected"),
    [
        ([TWO], ["a", "b"]),
        ([[QueueBroken()], TWO], ["a", "b"]),  # a connection from before a Redis failover
        ([[OSError()], TWO], ["a", "b"]),
        ([[TWO[0], QueueBroken()], TWO], ["a", "b"]),
        ([[QueueBroken()], [QueueBroken()]], None),
        ([[]], []),
        ([[QueueBroken()], []], []),
    ],
)
def test_the_ping_is_retried_once_after_a_connection_error(workers, control, pings, expected):
    control.pings = list(pings)
    assert workers.responding_workers() == expected
    assert not control.pings, "not all expected pings were sent"


@pytest.mark.parametrize(("replies", "expected"), [(TWO, ["a", "b"]), ([], None)])
def test_replies_count_even_if_the_ping_is_still_listening_at_the_timeout(
    workers, control, monkeypatch, replies, expected
):
    listening, over = threading.Event(), threading.Event()

    def ping(timeout, callback):
        for reply in replies:
            callback(reply)
        listening.set()
        over.wait(HUNG_S)

    def submit(*call, real=workers._ping_executor.submit):
        future = real(*call)
        assert listening.wait(HUNG_S)
        return future

    control.ping, workers._PING_LIMIT_S = ping, 0
    monkeypatch.setattr(workers._ping_executor, "submit", submit)
    assert workers.responding_workers() == expected
    over.set()
