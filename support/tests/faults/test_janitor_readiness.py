"""The janitor is ready only while it can poll, and it can connect wherever kubectl can."""

from __future__ import annotations

import socket
import ssl
import threading
from collections.abc import Iterator
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

import pytest
import yaml

from holdfast.faults import janitor
from holdfast.faults.janitor_agent.api import HttpApi, api_server
from holdfast.faults.janitor_agent.polling import Janitor
from holdfast.faults.janitor_agent.readiness import FRESH_S, READY_PORT, Readiness
from holdfast.observer.install import NotInstalled
from holdfast.profiles.observer import ObserverSection
from support.tests.controls.control import fake
from support.tests.fakes.certificates import issue, running_http_server
from support.tests.fakes.nodes_fake import Nodes
from support.tests.fakes.small_api import SUCCESS, _Handler
from support.tests.faults.test_janitor import BACK, RESUME, World

AUTHORITY = issue("kubernetes")
TLS = issue("kube-apiserver", AUTHORITY, ["127.0.0.1", "::1"]).context()


class Api(_Handler):
    """Has no objects, and runs every command."""

    def setup(self) -> None:
        super().setup()
        self.server.api = fake(
            seen=[],
            headers=[],
            documents={},
            handler_overrides=[],
            accepts={"Bearer good"},
            ahead=0.0,
            body={},
            lists={},
            command=[SUCCESS],
        )


def has_ipv6() -> bool:
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        return False
    return True


@pytest.fixture
def account(tmp_path: Path) -> Path:
    (tmp_path / "token").write_text("good")
    (tmp_path / "ca.crt").write_text(AUTHORITY.pem)
    return tmp_path


@pytest.fixture
def listening() -> Iterator[socket.socket]:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(0.1)
        yield listener


def readiness_status(listening: socket.socket) -> int:
    connection = HTTPConnection(*listening.getsockname(), timeout=10)
    connection.request("GET", "/")
    with connection.getresponse() as response:
        return response.status


def test_the_janitor_is_ready_only_after_a_recent_successful_poll(account: Path, listening: socket.socket) -> None:
    clock = [0.0]
    readiness = Readiness(lambda: clock[0])
    threading.Thread(target=readiness.serve, args=(listening,), daemon=True).start()
    with running_http_server(Api, TLS) as port:
        polling_janitor = Janitor(HttpApi(f"https://127.0.0.1:{port}", account), "holdfast", name="one")
        assert readiness_status(listening) == 503
        readiness.poll(polling_janitor)
        assert readiness_status(listening) == 200
        clock[0] += FRESH_S
        assert readiness_status(listening) == 503, "a poll that hangs"
        readiness.poll(polling_janitor)
        assert readiness_status(listening) == 200
        (account / "token").write_text("withdrawn")
        readiness.poll(polling_janitor)
        assert readiness_status(listening) == 503


def test_the_manifest_has_the_readiness_probe() -> None:
    *_, deployment = yaml.safe_load_all(janitor.WORKLOAD.manifest.read_text())
    (container,) = deployment["spec"]["template"]["spec"]["containers"]
    assert container["readinessProbe"]["httpGet"]["port"] == READY_PORT
    assert "POD_IP" in [variable["name"] for variable in container["env"]]


@pytest.mark.parametrize(
    "host", ["127.0.0.1", pytest.param("::1", marks=pytest.mark.skipif(not has_ipv6(), reason="IPv6"))]
)
def test_the_janitor_works_with_the_tls_defaults_of_python_3_13(
    account: Path, host: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    usual = ssl.create_default_context

    def strict(**given: Any) -> ssl.SSLContext:
        context = usual(**given)
        context.verify_flags |= ssl.VERIFY_X509_STRICT
        return context

    monkeypatch.setattr(ssl, "create_default_context", strict)
    monkeypatch.setenv("no_proxy", "*")
    with running_http_server(Api, TLS, host) as port:
        api = HttpApi(api_server({"KUBERNETES_SERVICE_HOST": host, "KUBERNETES_SERVICE_PORT": str(port)}), account)
        assert api.list("/api/v1/pods", "")[0] == []
        assert api.command("shop", "db-0", "postgres", ["true"]) == ""


def test_an_api_server_with_an_untrusted_certificate_is_rejected(account: Path) -> None:
    stranger = issue("kube-apiserver", issue("other"), ["127.0.0.1"]).context()
    with running_http_server(Api, stranger) as port, pytest.raises(OSError, match="CERTIFICATE_VERIFY_FAILED"):
        HttpApi(f"https://127.0.0.1:{port}", account).list("/api/v1/pods", "")


def test_a_remedy_that_raises_keeps_no_other_from_being_applied(monkeypatch: pytest.MonkeyPatch) -> None:
    world = World()
    monkeypatch.setattr(world.api, "command", lambda *_: int("no port"))
    world.api.add(BACK, seconds=1)
    world.api.add(RESUME, seconds=1)
    world.let_pass(2)
    assert len(world.api.patches) == 1
    assert list(world.api.intents) == ["intent-a-1"]
    assert "not reverted, will be tried again" in world.log[0]


def test_the_error_says_why_the_janitor_is_not_ready(monkeypatch: pytest.MonkeyPatch) -> None:
    api = Nodes()
    api.status_of, cluster = lambda *_: {}, api.cluster()
    monkeypatch.setattr(cluster, "logs", lambda *_, **__: "could not poll the API server: URLError: timed out\n")
    with pytest.raises(NotInstalled, match=r"could not revert faults \(URLError: timed out\)\. Check that"):
        janitor.ensure(cluster, ObserverSection(), "shop", 0)
