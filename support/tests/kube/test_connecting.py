"""Connecting to a cluster from a kubeconfig, and reporting the root cause when that fails."""

from __future__ import annotations

import base64
import os
import socket
import ssl
import tempfile
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
import urllib3
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from kubernetes.client import Configuration
from kubernetes.config import load_kube_config

from holdfast.base.errors import ExitCode, Refusal
from holdfast.kube import Cluster, Unreachable
from holdfast.kube.causes import START_CLUSTER_REMEDY
from support.tests.fakes.small_api import SmallApi, make_certificate, small_api

GOOD = {"token": "good"}
NAMED = {"tls-server-name": "localhost"}


@pytest.fixture(scope="module")
def certificate(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return make_certificate(tmp_path_factory.mktemp("server"))


@pytest.fixture
def api(certificate: Path) -> Iterator[SmallApi]:
    with small_api(certificate) as served:
        yield served


def refusal(kubeconfig: Path, within: float = 4.0) -> Refusal:
    with pytest.raises(Refusal) as raised:
        Cluster.connect(kubeconfig, None, within)
    return raised.value


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as line:
        return int(line.getsockname()[1])


def test_a_team_can_load_the_same_kubeconfig_with_the_kubernetes_package(api, certificate, tmp_path):
    trust = {"certificate-authority-data": base64.b64encode(certificate.read_bytes()).decode()}
    kubeconfig = api.write_kubeconfig(tmp_path, GOOD, **trust, **NAMED)
    Cluster.connect(kubeconfig, None)
    configuration = Configuration()
    load_kube_config(str(kubeconfig), client_configuration=configuration)
    assert Path(configuration.ssl_ca_cert).read_bytes() == certificate.read_bytes()


def test_localhost_bypasses_the_proxy(api: SmallApi, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HTTPS_PROXY", f"http://127.0.0.1:{free_port()}")
    Cluster.connect(api.write_kubeconfig(tmp_path, GOOD, **{"insecure-skip-tls-verify": True}), None)


@pytest.mark.parametrize("scheme", ["http", "socks5"])
def test_an_unreachable_proxy_is_reported(api: SmallApi, tmp_path: Path, scheme: str) -> None:
    address = {"proxy-url": f"{scheme}://127.0.0.1:{free_port()}"}
    error = refusal(api.write_kubeconfig(tmp_path, GOOD, **address))
    assert error.problem.startswith("The cluster at ")
    assert "cannot be reached through the proxy" in error.problem
    assert "refused" in error.problem
    assert "proxy-url" in error.remedy


def test_a_certificate_from_another_ca_is_reported(api: SmallApi, tmp_path: Path) -> None:
    other = make_certificate(tmp_path, "other")
    error = refusal(api.write_kubeconfig(tmp_path, GOOD, **{"certificate-authority": str(other)}))
    assert "is not signed by the expected CA" in error.problem
    assert error.exit_code == ExitCode.NO_PLATFORM


def test_an_authority_without_key_identifiers_is_trusted(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """As those of older EKS and GKE clusters, which the default of Python 3.13 refuses."""

    def as_on_python_313(*words: Any, make: Any = urllib3.util.create_urllib3_context, **named: Any) -> ssl.SSLContext:
        context: ssl.SSLContext = make(*words, **named)
        context.verify_flags |= ssl.VERIFY_X509_STRICT
        return context

    for module in (urllib3.util, urllib3.connection):
        monkeypatch.setattr(module, "create_urllib3_context", as_on_python_313)
    key = ec.generate_private_key(ec.SECP256R1())

    def issued(name: str, extension: x509.ExtensionType) -> bytes:
        issuer, subject = (x509.Name.from_rfc4514_string(f"CN={each}") for each in ("authority", name))
        begin, end = datetime(2020, 1, 1), datetime(2120, 1, 1)
        builder = x509.CertificateBuilder(issuer, subject, key.public_key(), x509.random_serial_number(), begin, end)
        return builder.add_extension(extension, critical=False).sign(key, SHA256()).public_bytes(Encoding.PEM)

    (authority := tmp_path / "ca").write_bytes(issued("authority", x509.BasicConstraints(True, None)))
    served = issued("server", x509.SubjectAlternativeName([x509.DNSName("localhost")]))
    (server := tmp_path / "crt").write_bytes(
        served + key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    )
    with small_api(server) as api:
        trust = {"certificate-authority": str(authority), "tls-server-name": "localhost"}
        cluster = Cluster.connect(api.write_kubeconfig(tmp_path, GOOD, **trust), None)
        assert cluster.exec("shop", "pod", ["tell"]).code == 0


def test_a_private_key_is_left_in_no_file(certificate: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (folder := tmp_path / "temporary").mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(folder))
    data = base64.b64encode(certificate.read_bytes()).decode()
    with small_api(certificate, clients=certificate) as api:
        user, trust = {"client-certificate-data": data, "client-key-data": data}, {"certificate-authority-data": data}
        for _ in range(2):
            cluster = Cluster.connect(api.write_kubeconfig(tmp_path, user, **trust, **NAMED), None)
            assert (list(folder.iterdir()), cluster.exec("shop", "pod", ["tell"]).code) == ([], 0)


def test_a_rotated_client_certificate_is_read_again(certificate: Path, tmp_path: Path) -> None:
    client = make_certificate(tmp_path, "client")
    with small_api(certificate, clients=client) as api:
        user, trust = (
            {"client-certificate": client.name, "client-key": client.name},
            {"certificate-authority": str(certificate)},
        )
        cluster = Cluster.connect(api.write_kubeconfig(tmp_path, user, **trust, **NAMED), None)
        client.write_text("")  # it is being written
        os.utime(client, (1, 1))
        cluster.list("pods", "shop")
        make_certificate(tmp_path, "client")
        with pytest.raises(Unreachable):  # the server knows the first one only
            cluster.list("pods", "shop")


def test_an_error_never_shows_the_proxys_password(api: SmallApi, tmp_path: Path) -> None:
    error = refusal(api.write_kubeconfig(tmp_path, GOOD, **{"proxy-url": "http://ann:hunter22@localhost:port"}))
    assert "cannot be used" in error.problem
    assert "hunter22" not in error.problem


def test_a_certificate_for_another_name_is_reported(api: SmallApi, certificate: Path, tmp_path: Path) -> None:
    error = refusal(api.write_kubeconfig(tmp_path, GOOD, **{"certificate-authority": str(certificate)}))
    assert "was issued for another name" in error.problem
    assert "tls-server-name" in error.remedy


def test_a_refused_connection_suggests_starting_a_cluster(tmp_path: Path) -> None:
    with small_api() as api:
        api.url = f"http://127.0.0.1:{free_port()}"
        error = refusal(api.write_kubeconfig(tmp_path, GOOD))
    assert (error.remedy, error.exit_code) == (START_CLUSTER_REMEDY, ExitCode.NO_PLATFORM)
    assert error.problem.startswith("No cluster responds at")


def test_an_unresolvable_host_name_is_reported(api: SmallApi, tmp_path: Path) -> None:
    api.url = "https://nowhere.invalid:6443"
    assert refusal(api.write_kubeconfig(tmp_path, GOOD)).problem.startswith("The host name nowhere.invalid cannot")


def test_a_timeout_is_reported(api: SmallApi, tmp_path: Path) -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        api.url = f"http://127.0.0.1:{silent.getsockname()[1]}"
        error = refusal(api.write_kubeconfig(tmp_path, GOOD), within=0.3)
    assert "did not respond in time" in error.problem


@pytest.mark.parametrize(
    ("user", "cause"),
    [
        ({"token": "old"}, "does not accept the credentials of the context"),
        ({}, "has no credentials for the cluster"),
    ],
)
def test_missing_or_rejected_credentials_are_reported(
    api: SmallApi, tmp_path: Path, user: dict[str, Any], cause: str
) -> None:
    error = refusal(api.write_kubeconfig(tmp_path, user, **{"insecure-skip-tls-verify": True}))
    assert cause in error.problem
    assert error.exit_code == ExitCode.MISSING_RIGHT


def test_an_invalid_context_causes_no_stack_trace(api: SmallApi, tmp_path: Path) -> None:
    error = refusal(api.write_kubeconfig(tmp_path, GOOD, **{"certificate-authority": "/not/there"}))
    assert 'The context "shop" has settings that cannot be used (File does not exist' in error.problem


@pytest.mark.parametrize(
    ("content", "why"),
    [
        (b"a: [", "while parsing"),
        (b"\xff", "save the file as UTF-8"),
        (b"", "it is empty or has the wrong structure"),
        (b"- a", "it is empty or has the wrong structure"),
        (b"users: [{user: {}}]", "an entry has no name"),
        (b"users: {name: me}", "it is empty or has the wrong structure"),
        (b"users: [{name: me, user: secret}]", "no settings below it"),
        (None, "Is a directory"),
    ],
)
def test_an_invalid_kubeconfig_is_reported_in_one_line(tmp_path: Path, content: bytes | None, why: str) -> None:
    file = tmp_path
    if content is not None:
        (file := tmp_path / "config").write_bytes(content)
    error = refusal(file)
    (line,) = error.problem.splitlines()
    assert line.startswith(f"{file} is not a valid kubeconfig (")
    assert why in line
    assert error.exit_code == ExitCode.NO_PLATFORM


def test_the_clusters_time_comes_from_its_last_response(tmp_path: Path) -> None:
    with small_api() as api:
        cluster = Cluster.connect(api.write_kubeconfig(tmp_path, GOOD), None)
        for api.ahead in (0.0, 600.0):
            cluster.get("nodes", "one")
            assert abs((cluster.now() - datetime.now(UTC)).total_seconds() - api.ahead) < 5
