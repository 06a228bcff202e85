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

from holdfast.clients.reachability import ConnectionTarget, Outcome, try_targets
from holdfast.kube.execution import ExecResult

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


def test_each_protocol_gets_its_answer_and_a_slow_target_its_delay(server):
    server.delay = 0.2
    found = tried(server.port, *["resp", "sql", "http"] * 3)
    assert [one.said for one in found] == ["+PONG", "N", "200"] * 3
    assert all(one.outcome is Outcome.ANSWERED and 0.2 <= one.seconds < 10 for one in found)


def test_a_store_of_another_protocol_is_only_connected_to(server):
    assert tried(server.port, "tcp")[0].outcome is Outcome.ANSWERED


def test_a_name_is_answered_with_its_address():
    assert tried(53, "name")[0].said.startswith(HOME)


def test_stores_are_asked_without_starting_a_program(server, tmp_path):
    found = tried(server.port, "resp", "sql", "http", path=str(tmp_path))
    assert [one.outcome for one in found] == [Outcome.ANSWERED, Outcome.ANSWERED, Outcome.INVALID]


def test_the_start_of_curl_is_not_the_delay_of_the_target(server, tmp_path):
    (tmp_path / "curl").write_text(f'#!/bin/sh\nsleep 1\nexec {shutil.which("curl")} "$@"\n')
    (tmp_path / "curl").chmod(0o755)
    began = time.monotonic()
    (one,) = tried(server.port, "http", path=f"{tmp_path}:{os.environ['PATH']}")
    assert one.said == "200"
    assert one.seconds < time.monotonic() - began - 1


def test_a_closed_port_is_refused():
    with socket.socket() as bound:
        bound.bind((HOME, 0))
        found = tried(bound.getsockname()[1], "resp", "sql", "http", "tcp")
    assert {(one.outcome, one.said) for one in found} == {(Outcome.BLOCKED, "refused")}


def test_silence_ends_at_the_limit_before_and_after_connecting():
    """The listener has room for one connection; the packets of the others vanish."""
    with socket.create_server((HOME, 0), backlog=0) as silent:
        found = tried(silent.getsockname()[1], "resp", "sql", "resp", "http", "sql", within=0.3)
    assert {(one.outcome, one.said) for one in found} == {(Outcome.BLOCKED, "no answer in time")}


def test_no_answer_is_lost_among_many_quick_ones(server):
    """bash now and then loses the exit status of a process substitution."""
    server.socket.listen(64)
    assert {(one.outcome, one.said) for one in tried(server.port, *["resp"] * 1000)} == {(Outcome.ANSWERED, "+PONG")}
