"""Every call respects its timeout, whether the server sends nothing or never stops sending."""

from __future__ import annotations

import itertools
import socket
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from holdfast.faults.janitor_agent import api as janitor_api
from holdfast.kube import Cluster, Unreachable
from support.tests.fakes.small_api import SmallApi, small_api


@pytest.fixture
def api() -> Iterator[SmallApi]:
    with small_api() as served:
        yield served


@contextmanager
def soon() -> Iterator[None]:
    """Without its limit each of these calls takes a minute or for ever."""
    began = time.monotonic()
    yield
    assert time.monotonic() - began < 6  # seconds; a polite end alone may take 3


def test_a_server_that_accepts_the_connection_and_sends_nothing_times_out(api: SmallApi, tmp_path: Path) -> None:
    cluster = Cluster.connect(api.write_kubeconfig(tmp_path, {"token": "good"}), None)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        cluster._transport.server = f"http://127.0.0.1:{silent.getsockname()[1]}"  # type: ignore[attr-defined]
        with soon(), pytest.raises(Unreachable, match="could not open a stream"):
            cluster.exec("shop", "pod", ["tell"], within=0.3)


def test_an_endless_api_response_times_out(api: SmallApi, tmp_path: Path) -> None:
    cluster = Cluster.connect(api.write_kubeconfig(tmp_path, {"token": "good"}), None)
    with soon(), pytest.raises(Unreachable, match="response was incomplete"):
        cluster.proxy("shop", "pod", 80, "GET", "drip", within=0.3)


def test_the_janitor_times_out_a_command_with_endless_output(
    api: SmallApi, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(janitor_api, "COMMAND_TIMEOUT_S", 0.3)
    (tmp_path / "token").write_text("good")
    api.command = (time.sleep(0.01) or frame for frame in itertools.repeat((1, b"still here")))  # type: ignore[func-returns-value]
    with soon():
        error = janitor_api.HttpApi(api.url, tmp_path).command("shop", "db-0", "postgres", ["sh"])
    assert error == "db-0: the command did not end within 0.3 s"
