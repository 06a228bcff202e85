# The promises of any PostgreSQL. They need only a profile: holdfast writes with its own clients, to its own table.
# If acknowledged writes are not replicated, no fault is injected unless the profile allows data loss (`allow`).
#
# Keys:
#   evidence  the independent observations that prove the promise
#   limit     the default; a profile may override it (`limits`) with a reason, which the report shows
#   limit_in_words  optional: the limit in plain sentences, for the manual. `limit` never changes its words, because
#             results.json exports it. Change both together.
#   harm      none | disruptive (runs alone, and is reverted) | destructive (data is lost if the promise is broken)
#   judged_by if a scenario tests several promises: phrases from the Then steps that check this one. A step that matches
#             several promises checks only the one with the lowest id, and a step that matches none checks them all.

requirements:

# ------------------------------------------------------------------ Normal operation
- id: PG-101
  capability: Normal operation
  title: The database has exactly one primary, all other servers are its replicas, and all agree on which is the primary.
  priority: P0
  evidence: >-
    each member reports its own role and its peers; the write endpoint reaches only the primary, also through a pooler;
    pod labels and the failover manager's record, where they exist, name the same primary
  limit: none
  harm: none
- id: PG-110
  capability: Normal operation
  title: In normal operation no replica is more than ten seconds behind, and a recent backup exists.
  priority: P2
  evidence: >-
    a newly acknowledged write is read from every replica; the time of the last successful backup is checked if the
    profile says what makes the backups
  limit: 10 s; the age of a backup as the profile has it
  limit_in_words: Every replica has a new write within 10 s. The latest backup is no older than the profile allows.
  harm: none
- id: PG-112
  capability: Normal operation
  title: A replica that stays down cannot cause the primary's disk to fill up.
  priority: P1
  evidence: >-
    replication slots, active or not, that would never be dropped or expire; max_slot_wal_keep_size and wal_keep_size
    compared with the size of the WAL volume
  limit: none
  harm: none

# ------------------------------------------------------------------ Failover
- id: PG-102
  capability: Failover
  title: The database accepts writes again within 30 seconds after its primary is killed.
  priority: P0
  evidence: >-
    clients inside the cluster start each write on schedule, on a new connection to the write endpoint; the report says
    whether a replica was promoted or the primary restarted
  limit: 30 s, seen by the writers as a lower and an upper bound; what the settings allow stands beside it
  limit_in_words: >-
    Writes succeed again within 30 s. The report also shows the recovery time that your failover settings allow.
  harm: disruptive
  judged_by: [accepts writes again]
- id: PG-103
  capability: Failover
  title: When the database primary stops responding, a replica takes over.
  priority: P0
  evidence: as PG-102; the old primary rejoins as a replica of the new one
  limit: 30 s
  limit_in_words: Writes succeed again within 30 s.
  harm: disruptive
  judged_by: [accepts writes again, is elected, is healthy again]
- id: PG-119
  capability: Failover
  title: When the database primary is stopped and stays down, a replica takes over.
  priority: P1
  evidence: as PG-103, PG-104 and PG-105; the primary cannot start until a replica has taken over
  limit: 30 s; none lost
  limit_in_words: Writes succeed again within 30 s. No confirmed write is lost.
  harm: disruptive
- id: PG-104
  capability: Failover
  title: Every confirmed write is stored exactly once on every database server, even after the old primary has rejoined.
  priority: P0
  evidence: >-
    the commit settings of every database and login role are checked, and no table is unlogged; acknowledged writes are
    compared with each member's rows once all have recovered, and again after a final restart of all members
  limit: none lost, doubled or altered
  limit_in_words: >-
    No confirmed write is lost, duplicated or altered.
  harm: disruptive
  judged_by: [is healthy again, is still there]
- id: PG-105
  capability: Failover
  title: The database never has two primaries that accept writes at the same time.
  priority: P0
  evidence: each write records which member acknowledged it, and on which timeline
  limit: not for a moment
  limit_in_words: Two servers never confirm writes at the same time.
  harm: disruptive
  judged_by: [never more than one]
- id: PG-106
  capability: Failover
  title: A planned switchover to a new primary interrupts writes for at most five seconds.
  priority: P1
  evidence: as PG-102, during a switchover by Patroni or CloudNativePG
  limit: 5 s
  limit_in_words: Writes succeed again within 5 s.
  harm: disruptive
- id: PG-107
  capability: Failover
  title: Losing a replica interrupts writes for at most ten seconds.
  priority: P1
  evidence: as PG-102; the fault hits the synchronous replica, if there is one
  limit: 10 s
  limit_in_words: Writes succeed again within 10 s.
  harm: disruptive

# ------------------------------------------------------------------ Outages
- id: PG-108
  capability: Outages
  title: When the primary's node loses power or network, writes resume within 45 seconds, and no confirmed write is lost.
  priority: P0
  evidence: >-
    as PG-102 and PG-104, with clients on the lost node too; where holdfast does not control the nodes, it isolates the
    system's pods on that node instead
  limit: 45 s
  limit_in_words: Writes succeed again within 45 s.
  harm: destructive
- id: PG-109
  capability: Outages
  title: Every database server has its own disk, and keeps its data when all servers restart at once.
  priority: P0
  evidence: >-
    the data directory is on a PersistentVolumeClaim that no other member uses; writes are read back as in PG-104 after
    all members are killed at once
  limit: 180 s
  limit_in_words: Writes succeed again within 180 s.
  harm: destructive
- id: PG-113
  capability: Outages
  title: A primary that is cut off from the other database servers stops confirming writes, and no confirmed write is lost.
  priority: P0
  evidence: >-
    packets from the primary's pod to its peers and the API server are dropped; a client on the same node stays
    connected to it; writes are read back as in PG-104
  limit: 45 s; none lost
  limit_in_words: The isolated server stops confirming writes within 45 s. No confirmed write is lost.
  harm: disruptive
- id: PG-118
  capability: Outages
  title: The database keeps accepting writes while its pods cannot reach the Kubernetes API.
  priority: P1
  evidence: >-
    packets between all members and the API are dropped for 60 s, and Patroni's leader lease is not renewed meanwhile;
    writes continue until 20 s later, and are read back as in PG-104
  limit: 5 s of downtime; none lost
  limit_in_words: The downtime is at most 5 s. No confirmed write is lost.
  harm: disruptive
- id: PG-114
  capability: Outages
  title: The primary's node can be drained for maintenance, and writes resume within 30 seconds.
  priority: P0
  evidence: the node is cordoned and pods are evicted; measured as in PG-102 and PG-104
  limit: 30 s; empty in 5 min
  limit_in_words: Writes succeed again within 30 s. The drain takes at most 5 min.
  harm: disruptive

# ------------------------------------------------------------------ Outside the cluster
- id: PG-117
  capability: Outside the cluster
  title: The address of an external database points to its primary, which is configured not to lose confirmed writes.
  priority: P0
  evidence: >-
    the role of the server behind each of twelve new connections from inside the cluster; fsync and synchronous_commit
    for every database and login role; no unlogged table in any database that the account can open; holdfast cannot see
    how the provider replicates the data
  limit: none
  harm: none

# ------------------------------------------------------------------ Without failover
- id: PG-111
  capability: Without failover
  title: A database without failover accepts writes again within 60 seconds after a crash, and loses no confirmed write.
  priority: P0
  evidence: >-
    the settings and the volume are checked as in PG-104 and PG-109; the only server, or the primary, gets SIGKILL;
    clients write as in PG-102
  limit: 60 s; none lost
  limit_in_words: >-
    Writes succeed again within 60 s, and no confirmed write is lost.
  harm: disruptive

# ------------------------------------------------------------------ Provider's failover
- id: PG-115
  capability: Provider's failover
  title: After a failover by its provider, the database accepts writes again within the profile's time limit, and loses no confirmed write.
  priority: P0
  evidence: >-
    after the team's `fail_over` command, a different server responds at the same address; clients write as in PG-102,
    and their writes are read back at that address
  limit: the profile's `back_within_s`; none lost
  limit_in_words: >-
    Writes succeed again within the profile's `back_within_s`, and no confirmed write is lost.
  harm: disruptive

# ------------------------------------------------------------------ Backups
- id: PG-116
  capability: Backups
  title: The backup can be restored within the profile's limits for time and data loss.
  priority: P0
  evidence: >-
    the archive, as of one moment, is restored into an isolated server, which must accept a write; its rows are compared
    with the acknowledged writes; the backup schedule or archive_timeout is checked
  limit: the profile's RTO and RPO
  limit_in_words: >-
    The restored database accepts writes within the profile's `rto_s`. It has lost at most the last `rpo_s` seconds of
    data.
  harm: disruptive
