"""The SQL that reads a member's identity and role, and the primary's list of replicas."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from holdfast.plugin.store import Pod

# The start time identifies a server, even through a proxy.
START_TIME_SQL = "extract(epoch FROM pg_postmaster_start_time())::text"
# The comment and the volatile function make Pgpool send it to the primary.
IDENTITY_SQL = f"/*NO LOAD BALANCE*/ SELECT {START_TIME_SQL} AS started, random() AS volatile"
# A replica that does not stream reports the timeline of its last checkpoint.
MEMBER_STATE_SQL = f"""
SELECT pg_is_in_recovery() AS follows, (SELECT status FROM pg_stat_wal_receiver) AS receiver,
  {START_TIME_SQL} AS started,
  CASE WHEN pg_is_in_recovery()
    THEN coalesce((SELECT received_tli FROM pg_stat_wal_receiver), (SELECT timeline_id FROM pg_control_checkpoint()))
    ELSE ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int
  END AS timeline
"""  # noqa: S608 (a constant of this file)
REPLICATION_SQL = """
SELECT application_name AS name, host(client_addr) AS address, state, sync_state,
  pg_wal_lsn_diff(pg_current_wal_lsn(), replay_lsn)::bigint AS lag
FROM pg_stat_replication
"""


def with_pod_names(rows: Sequence[Mapping[str, Any]], replicas: Sequence[Pod]) -> list[Mapping[str, Any]]:
    """Return the rows of pg_stat_replication, with each `name` replaced by the name of the replica's pod.

    Replicas often share one application_name, and are then matched by IP address. Behind a service mesh they connect
    from loopback, and get the remaining pod names in order.
    """
    pod_names = {pod.name for pod in replicas}
    name_by_ip = {pod.ip: pod.name for pod in replicas}
    matched = [row["name"] if row["name"] in pod_names else name_by_ip.get(row.get("address", "")) for row in rows]
    unmatched = sorted(pod_names.difference(matched))
    for index, row in enumerate(rows):
        if matched[index] is None and unmatched and str(row.get("address")).startswith(("127.0.0.", "::")):
            matched[index] = unmatched.pop(0)
    return [{**row, "name": name or row["name"]} for row, name in zip(rows, matched, strict=True)]
