"""Finds MySQL and MariaDB among the services of a Compose project."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from holdfast.plugin.discovery import DeclaredService, DiscoveredComponent
from holdfast.stores.mysql.discovery import SERVER_IMAGES

_ACCOUNT_NEEDED = "an account other than root: set MYSQL_USER, MYSQL_PASSWORD and MYSQL_DATABASE, or correct `account`"


def discover_services(services: Sequence[DeclaredService]) -> Iterator[DiscoveredComponent]:
    """Yield each server as a database of its own."""
    for server in services:
        if not server.runs(SERVER_IMAGES):
            continue
        secret, _ = server.credential(["(MYSQL|MARIADB)_PASSWORD"])
        account = {
            "secret": secret or f"{server.name}/MYSQL_PASSWORD",
            **server.user_keys("(MYSQL|MARIADB)_USER", "holdfast"),
            "database": server.setting("(MYSQL|MARIADB)_DATABASE") or "holdfast",
        }
        what = f"a single {'MariaDB' if 'maria' in server.program else 'MySQL'}, without failover"
        entry = {**server.entry(), "account": account}
        yield DiscoveredComponent("mysql", server.name, what, entry, unseen=[] if secret else [_ACCOUNT_NEEDED])
