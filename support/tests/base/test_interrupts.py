"""Signals: a cleanup finishes first, a second signal aborts it, and a child process gets each signal once."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from types import SimpleNamespace

import pytest

from holdfast.base import interrupts


@pytest.fixture(autouse=True)
def _hears_ctrl_c() -> Iterator[None]:
    """Who was started in the background ignores it from the start."""
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    yield
    signal.signal(signal.SIGINT, before)


@pytest.mark.parametrize("number", interrupts.SIGNALS)
def test_a_signal_is_deferred_until_the_cleanup_has_finished(number: signal.Signals) -> None:
    received: list[str] = []
    before = signal.getsignal(number)
    with interrupts.defer_signals(received.append):
        os.kill(os.getpid(), number)
        received.append("cleaned up")
    assert received == ["cleaned up", number.name]
    assert signal.getsignal(number) is before


def test_a_deferred_signal_is_handled_even_if_the_cleanup_fails() -> None:
    received: list[str] = []

    def clean_up() -> None:
        with interrupts.defer_signals(received.append):
            os.kill(os.getpid(), signal.SIGTERM)
            raise ValueError("left behind")

    with pytest.raises(ValueError, match="left behind"):
        clean_up()
    assert received == ["SIGTERM"]


def test_the_callback_is_not_called_without_a_signal() -> None:
    received: list[str] = []
    with interrupts.defer_signals(received.append):
        pass
    assert received == []


def test_a_second_signal_aborts_the_cleanup_but_a_duplicate_does_not(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(interrupts, "time", SimpleNamespace(monotonic=iter((0.0, 0.02, 2.0)).__next__))
    received: list[str] = []
    with interrupts.defer_signals(received.append):
        os.kill(os.getpid(), signal.SIGTERM)
        os.kill(os.getpid(), signal.SIGINT)
        assert interrupts.is_stopping()
        with pytest.raises(KeyboardInterrupt):
            os.kill(os.getpid(), signal.SIGTERM)
    assert not interrupts.is_stopping()


def test_an_ignored_signal_stays_ignored_in_a_clean_up() -> None:
    before = signal.signal(signal.SIGINT, signal.SIG_IGN)
    try:
        received: list[str] = []
        with interrupts.defer_signals(received.append):
            os.kill(os.getpid(), signal.SIGINT)
        assert received == []
    finally:
        signal.signal(signal.SIGINT, before)


# Ends in good order, as behave does. It tells that it listens from inside `try`: the signal may follow at once.
CHILD = """
import signal, sys, time
def end(*_): raise KeyboardInterrupt
signal.signal(signal.SIGTERM, end)
try: print("listening", flush=True); time.sleep(30)
except KeyboardInterrupt: sys.exit(5)
"""


@pytest.mark.process
@pytest.mark.parametrize("number", interrupts.SIGNALS)
def test_a_signal_to_the_parent_stops_the_child_gracefully(number: signal.Signals) -> None:
    child = subprocess.Popen([sys.executable, "-c", CHILD], stdout=subprocess.PIPE, process_group=0)
    assert child.stdout is not None
    child.stdout.readline()
    before = signal.getsignal(number)

    def send() -> None:
        while signal.getsignal(number) is before:  # until the caller waits
            time.sleep(0.01)
        os.kill(os.getpid(), number)

    sender = threading.Thread(target=send)
    sender.start()
    assert interrupts.wait_forwarding_signals(child) == (5, True)
    sender.join()


@pytest.mark.process
def test_a_child_that_is_left_alone_ends_by_itself() -> None:
    assert interrupts.wait_forwarding_signals(subprocess.Popen([sys.executable, "-c", "raise SystemExit(3)"])) == (
        3,
        False,
    )


@pytest.mark.process
@pytest.mark.parametrize("platform", sorted({sys.platform, "darwin"}))
def test_a_run_stops_gracefully_when_its_parent_is_killed(platform: str) -> None:
    setup = f"sys.platform = {platform!r}; interrupts.terminate_with_parent(); assert not interrupts.has_caller_died()"
    child = CHILD.replace('print("listening"', f'{setup}; print("listening"')
    child = "from holdfast.base import interrupts" + child.replace("sys.exit(5)", "print(interrupts.has_caller_died())")
    script = f'{interrupts.CALLER_VARIABLE}=$$ "$0" -c "$1" & wait'
    with subprocess.Popen(["sh", "-c", script, sys.executable, child], stdout=subprocess.PIPE) as caller:
        assert caller.stdout is not None
        assert caller.stdout.readline() == b"listening\n"
        caller.kill()
        assert caller.stdout.read() == b"True\n"
