"""What a command refuses without a cluster to ask: tried first, while nothing else uses the machine."""

from __future__ import annotations

import socket
from pathlib import Path

import pytest
import yaml

from holdfast.base.errors import ExitCode
from support.tests.acceptance.conftest import BEHAVE, HOLDFAST, Run, assert_refused

pytestmark = [pytest.mark.acceptance, pytest.mark.every_time]


def _kubeconfig(tmp_path: Path, server: str) -> str:
    path = tmp_path / "kubeconfig"
    config = {
        "current-context": "nowhere",
        "contexts": [{"name": "nowhere", "context": {"cluster": "nowhere", "user": "nobody"}}],
        "clusters": [{"name": "nowhere", "cluster": {"server": server}}],
        "users": [{"name": "nobody", "user": {"token": "none"}}],
    }
    path.write_text(yaml.safe_dump(config))
    return str(path)


def test_no_kubeconfig(run: Run, tmp_path: Path) -> None:
    ran = run(BEHAVE, "--tags", "@smoke", env={"HOLDFAST_KUBECONFIG": str(tmp_path / "none")})
    assert_refused(ran, ExitCode.NO_PLATFORM, "holdfast up")


def test_wrong_context(run: Run, tmp_path: Path) -> None:
    named = {"HOLDFAST_KUBECONFIG": _kubeconfig(tmp_path, "https://127.0.0.1:9"), "HOLDFAST_CONTEXT": "moon"}
    assert_refused(run(BEHAVE, "--tags", "@smoke", env=named), ExitCode.WRONG_CONTEXT, "moon", "nowhere")


def test_unreachable_cluster(run: Run, tmp_path: Path) -> None:
    # Port 9 of this machine: nobody listens there.
    named = {"HOLDFAST_KUBECONFIG": _kubeconfig(tmp_path, "https://127.0.0.1:9")}
    assert_refused(run(BEHAVE, "--tags", "@smoke", env=named), ExitCode.NO_PLATFORM, "127.0.0.1:9")


def test_silent_cluster(run: Run, tmp_path: Path) -> None:
    """Packets vanish, as behind a firewall: one waiting connection is all that this listener has room for."""
    with socket.create_server(("127.0.0.1", 0), backlog=0) as listener:
        address = listener.getsockname()
        with socket.create_connection(address):
            named = {"HOLDFAST_KUBECONFIG": _kubeconfig(tmp_path, f"https://127.0.0.1:{address[1]}")}
            ran = run(BEHAVE, "--tags", "@smoke", env=named | {"HOLDFAST_PATIENCE": "0.1"})  # 1.5 s instead of 15
    assert_refused(ran, ExitCode.NO_PLATFORM, f"127.0.0.1:{address[1]} did not respond in time")


def test_unknown_tag(run: Run) -> None:
    assert_refused(run(BEHAVE, "--tags", "@smok"), ExitCode.UNKNOWN_TAG, "@smok", "@smoke")


def test_unknown_system(run: Run) -> None:
    assert_refused(run(HOLDFAST, "up", "--system", "jewellery"), ExitCode.UNKNOWN_SYSTEM, "jewelry-shop")


def test_unknown_profile(run: Run) -> None:
    ran = run(BEHAVE, "--tags", "@smoke", env={"HOLDFAST_PROFILE": "jewellery"})
    assert_refused(ran, ExitCode.UNKNOWN_SYSTEM, "jewelry-shop")
