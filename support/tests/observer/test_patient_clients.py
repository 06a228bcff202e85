"""A plan can raise the connect timeout, for clients that wait as long for a connection as for a page."""

from __future__ import annotations

import asyncio
import socket
import time

import pytest

from holdfast.observer.agent import probes
from holdfast.observer.plan import HttpProbe


@pytest.mark.parametrize(("connect_s", "least"), [(0.0, 0.1), (0.8, 0.8)])
def test_a_connection_is_waited_for_as_long_as_the_plan_says(monkeypatch, connect_s, least):
    monkeypatch.setattr(probes, "CONNECT_S", 0.1)
    with socket.create_server(("127.0.0.1", 0), backlog=0) as full, socket.create_connection(full.getsockname()):
        plan = HttpProbe("looks", 1, [f"http://127.0.0.1:{full.getsockname()[1]}/"], within=20, connect_s=connect_s)
        begun = time.monotonic()
        result = asyncio.run(probes.HttpProbe(plan.spec()).attempt(0))
    assert result.error.startswith("not connected")
    assert time.monotonic() - begun >= least
