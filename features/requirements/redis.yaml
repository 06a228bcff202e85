# The promises of any Redis or Redis fork. They need only a profile: holdfast writes with its own clients, to its own
# keys. In Cluster mode those keys are all in one shard, and the faults target that shard.
# A server without an append-only file restarts from a crash empty or with its last snapshot, and its replicas then sync
# from it. In that case no server is stopped unless the profile allows data loss (`allow`).
# postgres.yaml explains the keys of this file.

requirements:

# ------------------------------------------------------------------ Normal operation
- id: RD-101
  capability: Normal operation
  title: The cache has exactly one primary, all other servers are its replicas, and every Sentinel agrees.
  priority: P0
  evidence: the role of every server; the primary that each Sentinel reports, and whether the Sentinels have a quorum
  limit: none
  harm: none
- id: RD-107
  capability: Normal operation
  title: In normal operation the cache never discards data to free memory.
  priority: P1
  evidence: each server's eviction counters, memory limit and eviction policy, read after a new write
  limit: no key, and a megabyte of room
  limit_in_words: No key has been evicted, and each server has at least 1 MB free below its memory limit.
  harm: none

# ------------------------------------------------------------------ Failover
- id: RD-102
  capability: Failover
  title: The cache accepts writes again within 30 seconds after its primary is killed.
  priority: P0
  evidence: >-
    clients inside the cluster look up the primary before each write, as applications do; the limit applies to accepted
    writes, and the report says how many of them had reached no replica
  limit: 30 s, seen by the writers as a lower and an upper bound; what the settings allow stands beside it
  limit_in_words: >-
    Writes succeed again within 30 s. The report also shows the recovery time that your failover settings allow.
  harm: disruptive
  judged_by: [accepts writes again]
- id: RD-103
  capability: Failover
  title: When the cache primary stops responding, a replica takes over, and the old primary later rejoins as a replica.
  priority: P0
  evidence: as RD-102; every Sentinel reports the same new primary
  limit: 30 s, and 60 s until everybody copies the new leader
  limit_in_words: Writes succeed again within 30 s. Within 60 s, all other servers replicate from the new primary.
  harm: disruptive
  judged_by: [accepts writes again, is elected, is healthy again]
- id: RD-104
  capability: Failover
  title: Every write that a replica has confirmed is still in the cache, even after the old primary has rejoined.
  priority: P0
  evidence: >-
    every server has an append-only file; every write is read back from every server afterwards; the loss of one that
    no replica had acknowledged is counted, but allowed
  limit: none lost
  limit_in_words: No replicated write is lost.
  harm: disruptive
  judged_by: [is healthy again, is still there]
- id: RD-105
  capability: Failover
  title: A cached value survives a restart of the server that holds it.
  priority: P0
  evidence: the value and its remaining TTL are read from every server, after each server has failed in turn
  limit: 60 s for each server
  limit_in_words: The cache is healthy again within 60 s after the loss of each server.
  harm: disruptive
- id: RD-106
  capability: Failover
  title: The cache still fails over to a replica while one Sentinel is down.
  priority: P1
  evidence: as RD-103, while one Sentinel is down
  limit: 30 s
  limit_in_words: A new primary accepts writes within 30 s.
  harm: disruptive
- id: RD-109
  capability: Failover
  title: After all cache servers and Sentinels fail at once, the cache recovers with one primary and its replicated data.
  priority: P0
  evidence: all servers and Sentinels get SIGKILL together; then checked as in RD-101 and RD-104
  limit: 120 s
  limit_in_words: The cache is healthy and accepts writes within 120 s.
  harm: destructive
- id: RD-110
  capability: Failover
  title: A primary that is cut off from the other cache servers stops confirming writes.
  priority: P1
  evidence: packets from the primary's pod to its peers are dropped; a client on the same node stays connected to it
  limit: 15 s
  limit_in_words: The isolated primary stops confirming writes within 15 s.
  harm: disruptive
- id: RD-111
  capability: Failover
  title: When the cache primary's node is drained for maintenance, writes resume within 30 seconds.
  priority: P1
  evidence: the node is cordoned and pods are evicted; measured as in RD-102 and RD-104
  limit: 30 s; empty in 5 min
  limit_in_words: Writes succeed again within 30 s. The drain takes at most 5 min.
  harm: disruptive

# ------------------------------------------------------------------ Outside the cluster
- id: RD-113
  capability: Outside the cluster
  title: The address of an external cache points to its primary, whose data is also on a replica or on disk.
  priority: P0
  evidence: >-
    the role of the server behind each of eight new connections from inside the cluster; INFO shows an in-sync replica
    or an append-only file; holdfast cannot see whether the provider would promote that replica
  limit: none
  harm: none

# ------------------------------------------------------------------ Without failover
- id: RD-108
  capability: Without failover
  title: A cache without failover responds again within 30 seconds after a crash, and keeps the data on its disk.
  priority: P0
  evidence: >-
    there is an append-only file on a volume; the only server, or the primary, gets SIGKILL; clients write as in RD-102
  limit: 30 s; none lost, or without `appendfsync always` those of the last 2 s, which the report then says
  limit_in_words: >-
    Writes succeed again within 30 s. With `appendfsync always`, no confirmed write is lost. With any other setting, the
    writes of the last 2 s may be lost, and the report says so.
  harm: disruptive

# ------------------------------------------------------------------ Provider's failover
- id: RD-112
  capability: Provider's failover
  title: After a failover by its provider, the cache accepts writes again within the profile's time limit.
  priority: P0
  evidence: >-
    after the team's `fail_over` command, the server at the same address has a different run_id or role; clients write
    as in RD-102, and their writes are read back at that address
  limit: the profile's `back_within_s`; what was lost is counted, and it must not come back empty
  limit_in_words: >-
    Writes succeed again within the profile's `back_within_s`. The cache may lose writes, and the report counts them. It
    must not come back empty.
  harm: disruptive
