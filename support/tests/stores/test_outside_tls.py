"""A password reaches a real server outside the cluster only over verified TLS, unless the store's entry opts out."""

from __future__ import annotations

import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from holdfast.base.errors import AccessDenied
from support.tests.explained import raises_explained
from support.tests.fakes.certificates import issue
from support.tests.stores import mysql_lab, test_postgres_outside, test_redis_outside
from support.tests.stores.lab import ADDRESSES, STORES_NAMESPACE
from support.tests.stores.postgres_lab import USER, PostgresServers
from support.tests.stores.redis_lab import LocalRedis

pytestmark = pytest.mark.servers

AUTHORITY = issue("provider")
Connect = Callable[[object], Any]  # takes the value of `tls`, where None leaves it unset, and returns the store


def write_certificate(folder: Path, address: str) -> Path:
    issued, file = issue("server", AUTHORITY, [address]), folder / "server.pem"
    file.write_text(issued.pem + issued.key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode())
    file.chmod(0o600)
    return file


def check_server_without_tls(connect: Connect) -> None:
    with raises_explained(AccessDenied, remedy="`tls: false`"):
        connect(None).identity(1.0)
    assert connect(False).identity().primary


def check_server_with_private_ca(connect: Connect) -> None:
    for tls in (None, True):
        with raises_explained(AccessDenied, remedy="Set `tls.authority` to the server's CA"):
            connect(tls).identity()
    for tls in ({"authority": "ca/crt"}, {"verify": False}):
        assert connect(tls).identity().primary


def test_postgres(members: PostgresServers, tmp_path: Path) -> None:
    rented = test_postgres_outside.Rented(members, tmp_path)
    rented.cluster.secret("ca", crt=AUTHORITY.pem)

    def connect(tls: object) -> Any:
        return rented.store(tls=tls, account={"secret": "passwords/right", "user": "postgres", "database": "postgres"})

    check_server_without_tls(connect)
    file = write_certificate(members.folder, ADDRESSES[0])
    if USER:
        shutil.chown(file, USER)
    members.execute(*(f"ALTER SYSTEM SET ssl_{which}_file = '{file}'" for which in ("cert", "key")))
    members.configure("ssl", "on", 0)
    try:
        check_server_with_private_ca(connect)
    finally:
        members.configure("ssl", "off", 0)


@pytest.mark.parametrize("has_tls", [False, True])
def test_redis(servers: LocalRedis, has_tls: bool) -> None:
    file = write_certificate(servers.folder, ADDRESSES[0])
    settings = f"port 0\ntls-port {servers.port}\ntls-cert-file {file}\ntls-key-file {file}\ntls-auth-clients no"
    test_redis_outside.alone(servers, settings if has_tls else "")

    def connect(tls: object) -> Any:
        rented = test_redis_outside.Rented(servers, tls=tls)
        rented.cluster.secret("ca", crt=AUTHORITY.pem)
        return rented.cache

    (check_server_with_private_ca if has_tls else check_server_without_tls)(connect)


def test_a_redis_without_a_password_needs_no_tls(servers: LocalRedis) -> None:
    servers.start(ADDRESSES[0], servers.port, "protected-mode no")
    assert test_redis_outside.Rented(servers, password="", tls=None).cache.identity().primary


@pytest.mark.stores
def test_mariadb() -> None:
    with mysql_lab.servers(1) as lab:
        lab.cluster.secret("ca", crt=AUTHORITY.pem)
        lab.cluster.services["rented"] = lab.hosts[0]

        def connect(tls: object) -> Any:
            return lab.store(
                {"user": "app"}, external={"host": f"rented.{STORES_NAMESPACE}", "port": lab.port}, tls=tls
            )

        lab.start(0, "--skip-ssl")
        lab.account("app", mysql_lab.TEST_TABLE_GRANT)
        check_server_without_tls(connect)
        lab.kill(0)
        file = write_certificate(lab.folder, lab.hosts[0])
        lab.start(0, f"--ssl-cert={file}", f"--ssl-key={file}")
        check_server_with_private_ca(connect)
