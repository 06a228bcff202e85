"""A command that meets a failing API server names it, and blames neither permissions nor the selection."""

import os
import sys

import pytest

from holdfast.base.errors import ExitCode
from support.tests import forked
from support.tests.fakes.small_api import small_api

pytestmark = pytest.mark.process

PROFILE = "promises: []\ncluster: {namespace: shop}\nworkloads: {web: {deployment: web, replicas: 2}}\n"
FEATURE = "Feature: Shop\n  Scenario: It runs\n    Then the web has 2 ready pods\n"
COMMANDS = ["discover --namespace shop", "profile check --read-only", "test --no-report --jobs 1"]


def server_error(handler):
    handler._answer(500, {"kind": "Status", "reason": "InternalError", "message": "etcdserver: request timed out"})


def login_page(handler):
    handler.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\n<html>")


@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize(("fail", "cause"), [(server_error, "request timed out"), (login_page, "proxy")])
def test_the_cause_is_named(tmp_path, command, fail, cause):
    def fail_reads(handler):
        if handler.command == "POST":  # the sign-in works
            handler._answer(201, {"status": {"allowed": True}})
        else:
            fail(handler)

    (tmp_path / "holdfast.yaml").write_text(PROFILE)
    (tmp_path / "features").mkdir()
    (tmp_path / "features/shop.feature").write_text(FEATURE)
    environment = {name: value for name, value in os.environ.items() if not name.startswith("HOLDFAST_")}
    with small_api() as api:
        api.handler_overrides += [fail_reads] * 1000
        environment["KUBECONFIG"] = str(api.write_kubeconfig(tmp_path, {"token": "good"}))
        environment["HOLDFAST_STATE"] = str(tmp_path / "state")
        ran = forked.run([sys.executable, "-m", "holdfast.cli", *command.split()], tmp_path, environment)
    output = ran.stdout + ran.stderr
    assert ran.returncode == ExitCode.NO_PLATFORM, output
    assert cause in output
    assert [text for text in ("Traceback", "permission", "selection", "ABORTED") if text in output] == []
