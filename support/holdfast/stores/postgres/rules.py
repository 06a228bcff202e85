"""The kinds of finding of a PostgreSQL."""

from __future__ import annotations

from holdfast.findings.finding import Rule, Stops
from holdfast.findings.rules import COPY_FIRST

_DURABLE = "Set `fsync = on` and `synchronous_commit = on`"

ASYNCHRONOUS = Rule(
    "postgres-async-replicas",
    "Make a replica synchronous: in the settings of its failover manager, or, if that has none for it, by "
    "`synchronous_standby_names`. Run two replicas or more: with one, writes may stop whenever it is away.",
    Stops.PRIMARY,
    explains="PG-104, PG-108, PG-113",
)
EARLY_COMMIT = Rule("postgres-early-commit", f"{_DURABLE}, for the server and every database and role.", Stops.PRIMARY)
UNSAFE_AT_START = Rule(
    "postgres-unsafe-at-start", "Correct its configuration files: a restart reads them anew.", Stops.PRIMARY
)
NO_VOLUME = Rule("postgres-not-on-volume", f"{COPY_FIRST} Put `PGDATA` on one.", Stops.PRIMARY)
UNLOGGED = Rule(
    "postgres-unlogged-tables",
    "Run `ALTER TABLE ... SET LOGGED` for each; it locks and rewrites the table.",
    Stops.PRIMARY,
)
WRITES_REACH_REPLICAS = Rule(
    "postgres-writes-reach-replicas",
    "Name a Service that selects only the primary as the first `service`. "
    "If clients list several hosts instead, put that list into `writes_to`.",
)
UNBOUNDED_SLOT = Rule("postgres-unbounded-slot", "Set `max_slot_wal_keep_size` well below the size of the volume.")
SLOW_REPLICA_DROP = Rule("postgres-slow-replica-drop", "Set `wal_sender_timeout` to 5 s.")
