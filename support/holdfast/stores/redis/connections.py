"""Reads the connection limit of a Redis server."""

from __future__ import annotations

from collections.abc import Mapping

from holdfast.plugin.store import ConnectionLimit


def limits_from_info(server: str, info: Mapping[str, str]) -> list[ConnectionLimit]:
    """Return the server's `maxclients` limit with its current usage, or an empty list if INFO does not report it.

    Replicas and the cluster bus count towards the limit. The connection that asked for INFO is not counted.
    """
    if "maxclients" not in info:
        return []
    used = sum(int(info.get(key, 0)) for key in ("connected_clients", "connected_slaves", "cluster_connections"))
    return [ConnectionLimit(server, "maxclients", int(info["maxclients"]), used - 1)]
