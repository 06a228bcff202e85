"""Finds PostgreSQL among the services of a Compose project."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Any

from holdfast.plugin.discovery import DeclaredService, DiscoveredComponent
from holdfast.stores.postgres import hints

_PORT = 5432
_REPLICA = re.compile(r"REPLICATION_MODE=(slave|replica)|pg_basebackup|primary_conninfo")
_CLIENT = re.compile(r"\b(psql|pg_dump|pg_dumpall|pg_restore)\b")


def discover_services(services: Sequence[DeclaredService]) -> Iterator[DiscoveredComponent]:
    """Yield each primary, together with the replicas that refer to it."""
    servers = [service for service in services if _is_server(service)]
    followers = [server for server in servers if _REPLICA.search(server.text) and any(map(server.refers_to, servers))]
    for primary in servers:
        if primary in followers:
            continue
        replicas = [follower for follower in followers if follower.refers_to(primary)]
        entry = primary.entry(replicas)
        configured = re.search(r"(?:-p\s+|\bport=)(\d+)", primary.command)
        port = configured[1] if configured else primary.setting("PGPORT|POSTGRESQL_PORT_NUMBER")
        if port.isdecimal() and int(port) != _PORT:
            entry["port"] = int(port)
        entry["account"] = _account(primary)
        needs_no_password = hints.WITHOUT_PASSWORD.items() & primary.settings.items()
        unseen = [] if entry["account"]["secret"] or needs_no_password else ["its password: set `account.secret`"]
        what = "a PostgreSQL with replicas and no failover" if replicas else "a single PostgreSQL, without failover"
        yield DiscoveredComponent("postgres", primary.name, what, entry, unseen=unseen)


def _is_server(service: DeclaredService) -> bool:
    is_built_on_one = "PGDATA" in service.settings and "POSTGRES_PASSWORD" in service.text
    is_client = _CLIENT.search(service.command) and not re.search(r"(^|\s)postgres(\s|$)", service.command)
    return (service.runs(hints.SERVERS) or is_built_on_one) and not is_client


def _account(server: DeclaredService) -> dict[str, Any]:
    secret, variable = server.credential(hints.PASSWORD_VARIABLES)
    user = {"user": "postgres"}
    if not hints.SUPERUSER_VARIABLES.fullmatch(variable):
        user = server.user_keys("POSTGRES(QL)?_USER(NAME)?", "postgres")
    if user == {"user": "postgres"} or "bitnami" not in server.body.get("image", ""):  # it is a superuser
        return {"secret": secret, **user, "database": "postgres"}  # the application's may have a publication
    reference, variable = server.credential([hints.DATABASE_VARIABLES.pattern])
    if reference and variable not in server.settings:
        return {"secret": secret, **user, "database_from": reference}
    return {"secret": secret, **user, "database": server.settings.get(variable, "postgres")}
