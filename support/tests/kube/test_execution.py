"""Commands in containers, over a real stream: all output is read, and the timeout is respected."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from pathlib import Path

import pytest
from websocket import ABNF, frame_buffer

from holdfast.kube import ApiError, Cluster, ExecResult, Unreachable
from support.tests.fakes.small_api import FOREVER, SUCCESS, Frame, SmallApi, small_api

FAILED = (3, b'{"status": "Failure", "details": {"causes": [{"reason": "ExitCode", "message": "3"}]}}')


@pytest.fixture
def api() -> Iterator[SmallApi]:
    with small_api() as served:
        yield served


def run(api: SmallApi, folder: Path, stdin: bytes | None = None, within: float = 5.0) -> ExecResult:
    cluster = Cluster.connect(api.write_kubeconfig(folder, {"token": "good"}), None)
    return cluster.exec("shop", "pod", ["tell"], stdin=stdin, within=within)


@pytest.mark.parametrize(
    "frames",
    [
        [(1, b"all"), (2, b"noise"), SUCCESS],
        [(2, b"noi"), (1, b"a"), (2, b"se"), (1, b"ll"), SUCCESS],
    ],
    ids=["in one piece", "in turns"],
)
def test_all_output_is_read(api: SmallApi, tmp_path: Path, frames: list[Frame]) -> None:
    api.command = frames
    assert run(api, tmp_path) == ExecResult("all", "noise", 0)


def test_the_exit_code_is_returned(api: SmallApi, tmp_path: Path) -> None:
    api.command = [(1, b"no"), FAILED]
    assert run(api, tmp_path, stdin=b"text") == ExecResult("no", "", 3)


def test_a_stream_that_ends_without_a_result_is_a_server_error(api: SmallApi, tmp_path: Path) -> None:
    api.command = [(1, b"half")]
    with pytest.raises(ApiError, match="without an exit code"):
        run(api, tmp_path)


def test_a_command_that_times_out_is_reported_as_still_running(api: SmallApi, tmp_path: Path) -> None:
    api.command = [(1, b"a"), FOREVER]
    with pytest.raises(Unreachable, match=r"still running after 0\.2 s"):
        run(api, tmp_path, within=0.2)


def test_a_rejected_command_reports_the_servers_reason(api: SmallApi, tmp_path: Path) -> None:
    cluster = Cluster.connect(api.write_kubeconfig(tmp_path, {"token": "good"}), None)
    api.accepts = set()
    with pytest.raises(ApiError, match="Unauthorized"):
        cluster.exec("shop", "pod", ["tell"])


MUCH = b"x" * 16_000_000  # more than the buffers of both sockets hold


@pytest.mark.parametrize("closes", [True, False])
def test_a_command_that_ignores_its_input_is_not_waited_for(api, tmp_path, closes):
    cluster, over = Cluster.connect(api.write_kubeconfig(tmp_path, {"token": "good"}), None), threading.Event()

    def deaf(handler):
        handler._upgrade()
        handler.wfile.write(bytes([0x82, 1 + len(FAILED[1]), FAILED[0]]) + FAILED[1] + b"\x88\x00" * closes)
        timed_out.append(not over.wait(20))

    timed_out = []
    api.handler_overrides.append(deaf)
    assert cluster.exec("shop", "pod", ["tell"], stdin=MUCH, within=60).code == 3
    assert timed_out == []
    over.set()


def test_output_is_read_while_the_input_is_written(api, tmp_path):
    cluster = Cluster.connect(api.write_kubeconfig(tmp_path, {"token": "good"}), None)

    def cat(handler):
        handler._upgrade()
        frames = frame_buffer(handler.rfile.read, skip_utf8_validation=True)
        while (data := frames.recv_frame().data)[0] == 0:
            handler.wfile.write(ABNF(1, 0, 0, 0, ABNF.OPCODE_BINARY, 0, b"\1" + data[1:]).format())
        handler._tell([SUCCESS])

    api.handler_overrides.append(cat)
    assert len(cluster.exec("shop", "pod", ["cat"], stdin=MUCH, within=60).stdout) == len(MUCH)


def test_the_token_follows_no_redirect(api, tmp_path):
    cluster = Cluster.connect(api.write_kubeconfig(tmp_path, {"token": "good"}), None)
    with small_api() as other:
        answer = f"HTTP/1.1 302 Found\r\nLocation: ws://127.0.0.1:{other.port}/exec\r\nContent-Length: 0\r\n\r\n"
        api.handler_overrides.append(lambda handler: handler.wfile.write(answer.encode()))
        with pytest.raises(ApiError, match="could not open a stream"):
            cluster.exec("shop", "pod", ["tell"])
        assert other.seen == []
