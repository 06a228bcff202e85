"""Recognises pg_auto_failover in manifests. Its monitor promotes a standby without changing any pod label."""

from __future__ import annotations

import re

from holdfast.plugin.discovery import DeclaredWorkload, Json
from holdfast.stores.postgres import hints

NAME = "pg_auto_failover"
MONITOR = "the monitor of pg_auto_failover, which decides on failovers and keeps no application data"
_CREATED_ROLE = re.compile(r"pg_autoctl\s+create\s+(\w+)")
_OUTSIDE_QUORUM = re.compile(r"""replication[-_]quorum[\s="']+(false|off|no|0)\b""", re.IGNORECASE)


def is_monitor(workload: DeclaredWorkload, server: Json) -> bool:
    """Return whether this PostgreSQL is a monitor. The name decides if its scripts create several roles, or none."""
    text = workload.text(server)
    roles = set(_CREATED_ROLE.findall(text)) - {"formation"}
    if len(roles) == 1:
        return roles == {"monitor"}
    has_monitor_name = "monitor" in workload.name.split("-")
    return has_monitor_name and workload.size == 1 and hints.manager_in(text) == NAME


def seems_synchronous(manifest_text: str) -> bool:
    """Return whether the nodes keep the default, by which every standby takes part in the replication quorum."""
    return not _OUTSIDE_QUORUM.search(manifest_text)
