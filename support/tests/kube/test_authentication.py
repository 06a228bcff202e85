"""Tokens, rotated token files and exec plugins: credentials are always current, with no needless plugin run."""

from __future__ import annotations

import json
import os
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import patch

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.kube import ApiError, Cluster, authentication
from holdfast.kube.authentication import CredentialProvider
from holdfast.kube.kubeconfig import KubeContext
from support.tests.fakes.small_api import make_certificate, small_api

HOUR = 3600.0


def program(folder: Path, *lines: str) -> dict[str, Any]:
    """A user who signs in by a shell script; each call of it adds a line to the file `calls`."""
    script = folder / "login"
    script.write_text("\n".join(["#!/bin/sh", f"echo call >> {folder}/calls", *lines, ""]))
    script.chmod(0o755)
    words = ["--region", "eu", "get-token", "--secret=word"]
    return {"exec": {"apiVersion": "client.authentication.k8s.io/v1", "command": str(script), "args": words}}


def answer(seconds: float | None = None, **status: str) -> str:
    """The line of a script that answers; its credentials end in so many seconds."""
    if seconds is not None:
        status["expirationTimestamp"] = (datetime.now(UTC) + timedelta(seconds=seconds)).isoformat()
    return f"cat <<'END'\n{json.dumps({'kind': 'ExecCredential', 'status': status})}\nEND"


def an_hour_later(less: float = 0.0) -> Any:
    return patch.object(
        authentication, "time", SimpleNamespace(time=lambda: time.time() + HOUR - less, monotonic=time.monotonic)
    )


def calls(folder: Path) -> int:
    return len((folder / "calls").read_text().splitlines())


def sign_in(user: dict[str, Any], **limits: float) -> CredentialProvider:
    return CredentialProvider(KubeContext("shop", {"server": "https://nowhere.example"}, user), **limits)


@pytest.mark.process
def test_concurrent_requests_share_one_plugin_run(tmp_path: Path) -> None:
    who = sign_in(program(tmp_path, "sleep 0.1", answer(120, token="good")))
    with ThreadPoolExecutor(8) as pool:
        shown = {credential.token for credential in pool.map(lambda _: who.credential(), range(50))}
    assert (shown, calls(tmp_path)) == ({"good"}, 1)


@pytest.mark.process
def test_the_plugin_runs_again_when_its_credential_has_expired(tmp_path: Path) -> None:
    who = sign_in(program(tmp_path, answer(HOUR, token="first")))
    assert who.credential().token == "first"
    program(tmp_path, answer(2 * HOUR, token="second"))
    assert who.credential().token == "first"
    with an_hour_later():
        assert who.credential().token == "second"


def renewed() -> None:
    for thread in threading.enumerate():
        if thread.name == authentication.RENEWAL_THREAD:
            thread.join()


@pytest.mark.process
def test_no_call_waits_for_a_renewal_in_the_last_minute(tmp_path: Path) -> None:
    who = sign_in(program(tmp_path, answer(HOUR, token="first")))
    who.credential()
    os.mkfifo(gate := tmp_path / "gate")
    program(tmp_path, f"cat {gate}", answer(2 * HOUR, token="second"))
    with an_hour_later(less=50):
        assert {who.credential().token for _ in range(20)} == {"first"}
        gate.write_text("")  # the plugin may answer
        renewed()
        assert (who.credential().token, calls(tmp_path)) == ("second", 2)


@pytest.mark.process
@pytest.mark.parametrize("fails", [True, False], ids=["fails", "repeats itself"])
def test_a_useless_renewal_keeps_the_token_and_is_tried_again_later(tmp_path: Path, fails: bool) -> None:
    who = sign_in(program(tmp_path, answer(HOUR, token="first")))
    who.credential()
    if fails:
        program(tmp_path, "exit 1")
    for left, asked in [(200, 1), (50, 2), (45, 2), (20, 3)]:
        with an_hour_later(less=left):
            assert who.credential().token == "first"
            renewed()
        assert calls(tmp_path) == asked


@pytest.mark.process
def test_after_a_401_the_plugin_runs_and_the_request_is_retried(tmp_path: Path) -> None:
    with small_api() as api:
        cluster = Cluster.connect(api.write_kubeconfig(tmp_path, program(tmp_path, answer(token="good"))), None)
        api.accepts = {"Bearer newer"}
        program(tmp_path, answer(token="newer"))
        cluster.list("pods", "shop")
    assert (api.seen[-2:], calls(tmp_path)) == (["Bearer good", "Bearer newer"], 2)


@pytest.mark.process
def test_a_plugin_with_an_unchanged_result_does_not_run_for_every_request(tmp_path: Path) -> None:
    with small_api() as api:
        cluster = Cluster.connect(api.write_kubeconfig(tmp_path, program(tmp_path, answer(token="good"))), None)
        api.accepts = set()
        for _ in range(5):
            with pytest.raises(ApiError, match="401"):
                cluster.list("pods", "shop")
    assert calls(tmp_path) == 2


@pytest.mark.process
def test_a_slow_plugin_is_announced_and_then_times_out(tmp_path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    user = program(tmp_path, "echo 'Enter the code AB-12' >&2", "exec sleep 30")
    with pytest.raises(
        Refusal, match=r'`login get-token` did not sign in to the context "shop" within 1\.5 s'
    ) as raised:
        sign_in(user, announce_after=0.5, within=1.5).credential()
    assert raised.value.exit_code == ExitCode.MISSING_RIGHT
    stderr = capfd.readouterr().err
    assert "Enter the code AB-12" in stderr
    assert 'waiting for `login get-token` to sign in to the context "shop"' in stderr


@pytest.mark.process
@pytest.mark.parametrize(
    ("lines", "cause"),
    [
        (["echo trace >&2", "echo 'SSO session ended.' >&2", "exit 1"], 'to the context "shop": SSO session ended. '),
        (["exit 3"], "exit code 3"),
        (["echo welcome"], "did not return valid credentials"),
        ([answer()], "did not return valid credentials"),
        ([answer(token="two\nlines")], "did not return valid credentials"),
    ],
)
def test_a_plugin_that_returns_no_credentials_is_reported(tmp_path: Path, lines: list[str], cause: str) -> None:
    who = sign_in(program(tmp_path, *lines))
    for _ in range(2):
        with pytest.raises(Refusal, match=cause):
            who.credential()
    assert calls(tmp_path) == 1


@pytest.mark.process
def test_a_missing_plugin_is_reported_with_its_install_hint() -> None:
    hint = "Install it\nfrom the shelf."
    with pytest.raises(Refusal, match=r"The program aws-not-there, .* is not installed\. Install it from the shelf\."):
        sign_in({"exec": {"command": "aws-not-there", "installHint": hint}}).credential()


@pytest.mark.process
def test_a_plugin_receives_the_cluster_info(tmp_path: Path) -> None:
    user = program(tmp_path, f'echo "$KUBERNETES_EXEC_INFO $COLOUR" > {tmp_path}/told', answer(token="good"))
    user["exec"] |= {"provideClusterInfo": True, "env": [{"name": "COLOUR", "value": "red"}]}
    sign_in(user).credential()
    told, _, colour = (tmp_path / "told").read_text().strip().rpartition(" ")
    assert json.loads(told)["spec"] == {"interactive": False, "cluster": {"server": "https://nowhere.example"}}
    assert colour == "red"


@pytest.mark.process
def test_a_plugins_client_certificate_is_used_and_renewed(tmp_path: Path) -> None:
    server, client, newer = (make_certificate(tmp_path, name) for name in ("localhost", "client", "newer"))
    pairs = [{"clientCertificateData": pem.read_text(), "clientKeyData": pem.read_text()} for pem in (client, newer)]
    with small_api(server, clients=client) as api:
        user = program(tmp_path, answer(HOUR, **pairs[0]))
        trust = {"certificate-authority": str(server), "tls-server-name": "localhost"}
        cluster = Cluster.connect(api.write_kubeconfig(tmp_path, user, **trust), None)
        program(tmp_path, answer(2 * HOUR, **pairs[1]))
        with an_hour_later(), pytest.raises(ApiError, match="did not respond"):  # the server knows the first one only
            cluster.list("pods", "shop")


def test_a_token_file_is_read_again_when_it_is_renewed(tmp_path: Path) -> None:
    file = tmp_path / "token"
    file.write_text("first\n")
    who = sign_in({"tokenFile": str(file)})
    assert who.credential().token == "first"
    file.write_text("second\n")
    assert who.credential().token == "second"
    file.write_text("")  # it is being written
    assert who.credential().token == "second"


@pytest.mark.parametrize(
    ("user", "shown"),
    [
        ({}, ""),
        ({"token": "good\n"}, "Bearer good"),
        ({"username": "ann", "password": "x"}, "Basic YW5uOng="),
        ({"auth-provider": {"name": "oidc", "config": {"id-token": "good"}}}, "Bearer good"),
    ],
)
def test_credentials_in_the_kubeconfig_are_sent(user: dict[str, Any], shown: str, tmp_path: Path) -> None:
    with small_api() as api:
        api.accepts = {shown}
        Cluster.connect(api.write_kubeconfig(tmp_path, user), None)
    assert api.seen == [shown]


@pytest.mark.parametrize(
    ("user", "cause"),
    [
        ({"token": "two\nlines"}, "is empty or has invalid characters"),
        ({"tokenFile": "/not/there"}, "cannot be read"),
        ({"auth-provider": {"name": "gcp"}}, "by gke-gcloud-auth-plugin"),
        ({"auth-provider": {"name": "azure"}}, "by kubelogin"),
        ({"auth-provider": {"name": "openstack"}}, "by an exec plugin"),
    ],
)
def test_unusable_credentials_are_reported(user: dict[str, Any], cause: str) -> None:
    with pytest.raises(Refusal, match=cause) as raised:
        sign_in(user).credential()
    assert raised.value.exit_code == ExitCode.MISSING_RIGHT
