"""Reads the connection limit of a Redis server."""

from __future__ import annotations

from collections.abc import Mapping

from holdfast.scenario.platform.store_abilities import ConnectionLimit


def limits_from_info(server: str, info: Mapping[str, str]) -> list[ConnectionLimit]:
    """Return `maxclients` if INFO reports it. Replicas and the cluster bus count towards it, too."""
    if "maxclients" not in info:
        return []
    used = sum(int(info.get(key, 0)) for key in ("connected_clients", "connected_slaves", "cluster_connections"))
    return [ConnectionLimit(server, "maxclients", int(info["maxclients"]), used - 1)]
