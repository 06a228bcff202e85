"""Finds Redis among the services of a Compose project, with its replicas and Sentinels."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Any

from holdfast.plugin.discovery import DeclaredService, DiscoveredComponent
from holdfast.stores.redis import hints

_PORT = 6379
_SENTINEL_PORT = 26379
_REPLICA = re.compile(r"\b(replicaof|slaveof)\b|REPLICATION_MODE=(slave|replica)")
_SERVER_COMMAND = re.compile(r"^(\S*(entrypoint\S*|/))? ?(redis|valkey)-server\b(?!.*sentinel)")  # under any image name
_MONITOR = re.compile(r"sentinel monitor\s+([\w.-]+)")


def discover_services(services: Sequence[DeclaredService]) -> Iterator[DiscoveredComponent]:
    """Yield each master, together with the replicas and Sentinels that refer to it."""
    sentinels = [service for service in services if service.runs(hints.SENTINELS)]
    servers = [service for service in services if _is_server(service)]
    if shards := [server for server in servers if hints.CLUSTER_MODE.search(server.text)]:
        entry = {**_entry(shards[0], shards[1:], _PORT, hints.PASSWORD_VARIABLES), "cluster": True}
        yield DiscoveredComponent("redis", shards[0].name, "a Redis Cluster", entry)
    followers = [server for server in servers if _REPLICA.search(server.text) and any(map(server.refers_to, servers))]
    for master in servers:
        if master in followers or master in shards:
            continue
        replicas = [follower for follower in followers if follower.refers_to(master)]
        entry = _entry(master, replicas, _PORT, hints.PASSWORD_VARIABLES)
        what = "a Redis with replicas and no failover" if replicas else "a single Redis, without failover"
        if monitors := [sentinel for sentinel in sentinels if sentinel.refers_to(master)]:
            entry["sentinel"] = _entry(monitors[0], monitors[1:], _SENTINEL_PORT, hints.SENTINEL_PASSWORD_VARIABLES[:1])
            if name := _MONITOR.search(monitors[0].text):
                entry["sentinel"]["master"] = name[1]
            what = "a Redis with failover by Sentinel"
        yield DiscoveredComponent("redis", master.name, what, entry)


def _is_server(service: DeclaredService) -> bool:
    is_client = "-cli" in service.command and "-server" not in service.command
    return (service.runs(hints.SERVERS) or bool(_SERVER_COMMAND.search(service.command))) and not is_client


def _entry(
    first: DeclaredService, others: Sequence[DeclaredService], usual_port: int, variables: Sequence[str]
) -> dict[str, Any]:
    entry = first.entry(others)
    port = re.search(r"(?m)(?:--|^)port[ =]+(\d+)|^REDIS_PORT_NUMBER=(\d+)", first.text)
    if port and (number := int(port[1] or port[2])) not in (0, usual_port):
        entry["port"] = number
    # The official image ignores these variables, unless its command uses them.
    is_official = "GOSU_VERSION" in first.settings or re.match(r"(redis|valkey)(:|$)", first.body.get("image", ""))
    if re.search(r"(?m)(--|^\s*)requirepass\b", first.text):
        entry["password"] = f"{first.name}/--requirepass"
    elif not is_official and (reference := first.credential(variables)[0]):
        entry["password"] = reference
    return entry
