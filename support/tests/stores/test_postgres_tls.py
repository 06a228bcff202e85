"""TLS connections to a real PostgreSQL: required by the profile, and with a client certificate."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import AccessDenied
from support.tests.explained import raises_explained
from support.tests.stores.lab import ADDRESSES, certificate, write
from support.tests.stores.postgres_lab import USER, PostgresServers, namespace, writing

CERTIFIED = {"user": "certified", "secret": ""}  # whom pg_hba.conf lets in by a certificate alone
SHOWN = {"certificate": "client/pem", "key": "client/pem"}


@pytest.fixture
def file(members: PostgresServers) -> Iterator[str]:
    """The primary offers TLS with this certificate, and trusts it as a client's."""
    pem_file = certificate(members.folder)
    Path(pem_file).chmod(0o600)
    if USER:
        shutil.chown(pem_file, USER)
    members.execute("CREATE ROLE certified LOGIN IN ROLE pg_monitor, holdfast")
    members.execute(*(f"ALTER SYSTEM SET ssl_{which}_file = '{pem_file}'" for which in ("cert", "key", "ca")))
    members.configure("ssl", "on")
    yield pem_file
    members.configure("ssl", "off")
    members.execute("DROP ROLE certified")


def alone(members: PostgresServers, folder: Path, shown: str = "", account: Any = (), **entry: Any) -> Any:
    cluster = namespace(1)
    cluster.secret("client", pem=shown and Path(shown).read_text())
    return members.scenario_in(cluster, folder, account, replicas=1, **entry).installation.database


def test_tls_that_the_server_does_not_offer(members: PostgresServers, tmp_path: Path) -> None:
    with raises_explained(AccessDenied, observation="does not support SSL", remedy="set `tls: false`"):
        alone(members, tmp_path, tls=True).try_out()


@pytest.mark.usefixtures("file")
def test_tls_is_used_where_it_is_offered(members: PostgresServers, tmp_path: Path) -> None:
    for demanded in (True, False):
        database = alone(members, tmp_path, tls=demanded)
        assert database.sql.value(ADDRESSES[0], "SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()") is True


def test_a_client_certificate_signs_in_and_writes(members: PostgresServers, file: str, tmp_path: Path) -> None:
    database = alone(members, tmp_path, file, CERTIFIED, tls=SHOWN)
    assert database.try_out() == []
    with writing(database) as traffic:
        assert write(traffic) == ("ok", "db-0")


@pytest.mark.usefixtures("file")
@pytest.mark.parametrize("tls", [False, True, SHOWN], ids=["no key", "no certificate", "a stranger's"])
def test_a_client_certificate_that_is_missing_or_not_trusted(
    members: PostgresServers, tmp_path: Path, tls: Any
) -> None:
    with raises_explained(AccessDenied, remedy=r"client certificate.*`tls: \{certificate"):
        alone(members, tmp_path, certificate(tmp_path), CERTIFIED, tls=tls).try_out()
