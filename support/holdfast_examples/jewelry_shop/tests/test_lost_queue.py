"""A lost broker connection must not crash or block the worker. These tests use the pinned kombu and a real Redis."""

from __future__ import annotations

import socket
import subprocess
from pathlib import Path

import pytest
from ref_testing import LOOPBACK_IP, PYTHON, free_port, image_environment, until

pytestmark = pytest.mark.servers

HOME = Path(__file__).parents[1]
_PACKAGES = ("amqp==", "async-timeout==", "kombu==", "packaging==", "redis==", "vine==")
_WORKER = """
import runpy, sys
from kombu import Connection

code, address, answer, loss = sys.argv[1:]
runpy.run_path(code)["install"]()
connection = Connection(address)
queue = connection.SimpleQueue(answer + loss)
queue.put("a job")
job = queue.get(timeout=10)
if loss == "collected":
    job.channel.do_restore = False  # as if the broker were down, so nothing is requeued
    connection.collect()
getattr(job, answer)()
with Connection(address) as other:
    print(other.default_channel.client.hexists("unacked", job.delivery_tag))
"""
_DROPPING = """
import os, runpy, sys
from kombu import Connection, Exchange, Queue
from kombu.asynchronous import Hub

code, address, client = sys.argv[1:]
runpy.run_path(code)["install"]()
connection, hub = Connection(address), Hub()
connection.Consumer([Queue("jobs"), Queue("control", Exchange("control", "fanout"))]).consume()
connection.register_with_event_loop(hub)
for tick in hub.on_tick:
    tick()
stale = getattr(connection.default_channel, client).connection
descriptor = stale._sock.fileno()
os.dup(descriptor)  # as a fork does
stale.disconnect()
print(descriptor in dict(hub.poller.poll(0)))
"""


def _listens(port: int) -> bool:
    with socket.socket() as caller:
        return caller.connect_ex((LOOPBACK_IP, port)) == 0


@pytest.fixture(scope="module")
def worker(tmp_path_factory):
    """Yield a function that runs a script against Redis, and returns the boolean that it printed last."""
    folder, port = tmp_path_factory.mktemp("queue"), free_port()
    pinned = (HOME / "requirements" / "shop.txt").read_text().splitlines()
    (folder / "packages.txt").write_text("\n".join(line for line in pinned if line.startswith(_PACKAGES)))
    settings = image_environment(folder / "packages.txt")

    def run(script: str, *arguments: str) -> bool:
        command = [
            PYTHON,
            "-c",
            script,
            HOME / "app/shop/jobs/kombu_patches.py",
            f"redis://{LOOPBACK_IP}:{port}",
            *arguments,
        ]
        result = subprocess.run(command, env=settings, capture_output=True, text=True, check=False)
        assert result.returncode == 0, result.stderr
        return result.stdout.split()[-1] == "True"

    arguments = ["redis-server", "--bind", LOOPBACK_IP, "--port", str(port), "--save", ""]
    with subprocess.Popen(arguments, cwd=folder, stdout=subprocess.DEVNULL) as server:
        try:
            until(lambda: _listens(port))
            yield run
        finally:
            server.kill()


@pytest.mark.parametrize("answer", ["ack", "reject"])
def test_ack_and_reject_reach_a_connected_broker(worker, answer):
    assert not worker(_WORKER, answer, "none")


@pytest.mark.parametrize("answer", ["ack", "reject"])
def test_a_job_stays_unacknowledged_after_the_connection_is_lost(worker, answer):
    assert worker(_WORKER, answer, "collected")


@pytest.mark.parametrize("client", ["client", "subclient"])
def test_a_dropped_socket_that_a_pool_process_has_inherited_is_no_longer_polled(worker, client):
    assert not worker(_DROPPING, client)
