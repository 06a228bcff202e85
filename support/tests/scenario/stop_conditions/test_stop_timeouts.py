"""A stop condition that times out names the length of its timeout."""

import socket
from unittest.mock import MagicMock

import pytest

from holdfast.observer.agent.failure import NetworkFailure
from holdfast.observer.observer import HttpAnswer, Observer
from support.tests.scenario.stop_conditions.test_stop_readings import PATIENT_S, read


def test_the_observer_distinguishes_a_timeout_from_a_refusal(observer: Observer) -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        assert observer.ask_http(f"http://127.0.0.1:{silent.getsockname()[1]}/", within=0.05).timed_out
    with socket.socket() as not_listening:
        not_listening.bind(("127.0.0.1", 0))
        assert not observer.ask_http(f"http://127.0.0.1:{not_listening.getsockname()[1]}/", within=PATIENT_S).timed_out


@pytest.mark.parametrize("timed_out", [True, False])
def test_the_timeout_is_stated_whatever_the_observers_error_text(timed_out: bool) -> None:
    agent = MagicMock()
    agent.http.return_value = HttpAnswer(0, {}, "", 0.0, "other words", NetworkFailure.UNANSWERED, timed_out)
    observer = MagicMock()
    observer.agents.return_value = [agent]
    trip = read(observer, url="http://127.0.0.1/")
    assert trip is not None
    assert (f"{PATIENT_S:g} s" if timed_out else "other words") in trip.detail
