"""The script that tries connections from a container, run by a real bash against real sockets."""

import os
import shutil
import socket
import socketserver
import subprocess
import threading
import time
from types import SimpleNamespace

import pytest

from holdfast.kube.execution import ExecResult
from holdfast.observer.clients.reachability import ConnectionOutcome, ConnectionTarget, try_targets

pytestmark = pytest.mark.servers

HOME = "127.0.0.1"
ANSWERS = {b"P": b"+PONG\r\n", b"\0": b"N", b"G": b"HTTP/1.0 200 OK\r\n\r\n"}


class Answering(socketserver.BaseRequestHandler):
    def handle(self):
        asked = self.request.recv(1024)
        time.sleep(self.server.delay)
        self.request.sendall(ANSWERS[asked[:1]])


@pytest.fixture
def server():
    with socketserver.ThreadingTCPServer((HOME, 0), Answering) as made:
        made.delay, made.port = 0, made.server_address[1]
        threading.Thread(target=made.serve_forever, args=(0.01,), daemon=True).start()
        yield made
        made.shutdown()


def tried(port, *hows, within=10, path=os.environ["PATH"]):
    def execute(_namespace, _pod, command, **how):
        done = subprocess.run(
            command, executable=shutil.which("bash"), env={"PATH": path}, capture_output=True, timeout=how["within"]
        )
        return ExecResult(done.stdout.decode(), done.stderr.decode(), done.returncode)

    return try_targets(
        SimpleNamespace(exec=execute), "n", "p", None, [ConnectionTarget(how, HOME, port, how) for how in hows], within
    )


def test_each_protocol_reports_its_response_and_latency(server):
    server.delay = 0.2
    attempts = tried(server.port, *["resp", "sql", "http"] * 3)
    assert [attempt.output for attempt in attempts] == ["+PONG", "N", "200"] * 3
    assert all(attempt.outcome is ConnectionOutcome.ANSWERED and 0.2 <= attempt.seconds < 10 for attempt in attempts)


def test_a_store_of_another_protocol_is_only_connected_to(server):
    assert tried(server.port, "tcp")[0].outcome is ConnectionOutcome.ANSWERED


def test_a_dns_lookup_returns_the_address():
    assert tried(53, "name")[0].output.startswith(HOME)


def test_store_protocols_need_no_external_program(server, tmp_path):
    attempts = tried(server.port, "resp", "sql", "http", path=str(tmp_path))
    assert [attempt.outcome for attempt in attempts] == [
        ConnectionOutcome.ANSWERED,
        ConnectionOutcome.ANSWERED,
        ConnectionOutcome.INVALID,
    ]


def test_the_start_of_curl_is_not_the_delay_of_the_target(server, tmp_path):
    (tmp_path / "curl").write_text(f'#!/bin/sh\nsleep 1\nexec {shutil.which("curl")} "$@"\n')
    (tmp_path / "curl").chmod(0o755)
    began = time.monotonic()
    (attempt,) = tried(server.port, "http", path=f"{tmp_path}:{os.environ['PATH']}")
    assert attempt.output == "200"
    assert attempt.seconds < time.monotonic() - began - 1


def test_a_closed_port_is_refused():
    with socket.socket() as bound:
        bound.bind((HOME, 0))
        attempts = tried(bound.getsockname()[1], "resp", "sql", "http", "tcp")
    assert {(attempt.outcome, attempt.output) for attempt in attempts} == {(ConnectionOutcome.BLOCKED, "refused")}


def test_the_timeout_applies_before_and_after_connecting():
    """The listener has room for one connection; the packets of the others vanish."""
    with socket.create_server((HOME, 0), backlog=0) as silent:
        attempts = tried(silent.getsockname()[1], "resp", "sql", "resp", "http", "sql", within=0.3)
    assert {(attempt.outcome, attempt.output) for attempt in attempts} == {(ConnectionOutcome.BLOCKED, "timed out")}


def test_no_result_is_lost_among_many_quick_attempts(server):
    """bash now and then loses the exit status of a process substitution."""
    server.socket.listen(64)
    assert {(attempt.outcome, attempt.output) for attempt in tried(server.port, *["resp"] * 1000)} == {
        (ConnectionOutcome.ANSWERED, "+PONG")
    }
