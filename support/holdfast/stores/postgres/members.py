"""What each member of a PostgreSQL says of itself, and what its primary says of them."""

from __future__ import annotations

from collections.abc import Sequence

from holdfast.clients.sql import Row
from holdfast.scenario.platform.workloads import Pod

# Tells one server from another, however a connection has got there.
STARTED = "extract(epoch FROM pg_postmaster_start_time())::text"
# The comment and the volatile function make Pgpool send it to the primary.
WHO = f"/*NO LOAD BALANCE*/ SELECT {STARTED} AS started, random() AS volatile"
# A replica that does not stream reports the timeline of its last checkpoint.
OWN_VIEW = f"""
SELECT pg_is_in_recovery() AS follows, (SELECT status FROM pg_stat_wal_receiver) AS receiver, {STARTED} AS started,
  CASE WHEN pg_is_in_recovery()
    THEN coalesce((SELECT received_tli FROM pg_stat_wal_receiver), (SELECT timeline_id FROM pg_control_checkpoint()))
    ELSE ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int
  END AS timeline
"""  # noqa: S608 (a constant of this file)
REPLICATION = """
SELECT application_name AS name, host(client_addr) AS address, state, sync_state,
  pg_wal_lsn_diff(pg_current_wal_lsn(), replay_lsn)::bigint AS lag
FROM pg_stat_replication
"""


def by_pod(rows: Sequence[Row], replicas: Sequence[Pod]) -> list[Row]:
    """The rows of pg_stat_replication under the names of their pods.

    Replicas often share one application_name, and are then known by address. Behind a mesh they come from loopback.
    """
    names, at = {pod.name for pod in replicas}, {pod.ip: pod.name for pod in replicas}
    found = [row["name"] if row["name"] in names else at.get(row.get("address", "")) for row in rows]
    left = sorted(names.difference(found))
    for place, row in enumerate(rows):
        if found[place] is None and left and str(row.get("address")).startswith(("127.0.0.", "::")):
            found[place] = left.pop(0)
    return [{**row, "name": name or row["name"]} for row, name in zip(rows, found, strict=True)]
