"""Finds MongoDB among the services of a Compose project."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from holdfast.plugin.discovery import DeclaredService, DiscoveredComponent
from holdfast.stores.mongodb.discovery import ADMIN_VARIABLES, SERVER_IMAGES, SHARDED

_REPLICA_SET = re.compile(r"(?:--replSet|replSetName:|REPLICA_SET_NAME)[ =]+([\w-]+)")


def discover_services(services: Sequence[DeclaredService]) -> Iterator[DiscoveredComponent]:
    """Yield each standalone server, and each replica set."""
    groups: dict[str, list[DeclaredService]] = {}
    for server in services:
        if server.runs(SERVER_IMAGES) and not SHARDED.search(server.text) and "mongosh" not in server.command:
            replica_set = _REPLICA_SET.search(server.text)
            groups.setdefault(f"set {replica_set[1]}" if replica_set else server.name, []).append(server)
    for first, *others in groups.values():
        entry = first.entry(others)
        for user, password in ADMIN_VARIABLES:
            if secret := first.credential([password])[0]:
                entry.setdefault("account", {"secret": secret, **first.user_keys(user, "root")})
        what = "a MongoDB replica set" if others else "a single MongoDB, without failover"
        yield DiscoveredComponent("mongodb", first.name, what, entry)
