# The promises of any database that has no feature folder for its own technology (such as MySQL or etcd).
# postgres.yaml explains the keys. To add a technology, see `holdfast docs extending`.

requirements:
- id: DB-101
  capability: Normal operation
  title: Every database server is running and up to date, and all agree on the primary, if there is one.
  priority: P0
  evidence: each member reports which member is the primary, and its own replication position
  limit: none
  harm: none
- id: DB-102
  capability: Failover
  title: The database accepts writes again within 30 seconds after its primary is killed.
  priority: P0
  evidence: clients inside the cluster look up the primary before each write
  limit: 30 s, seen by the writers as a lower and an upper bound
  limit_in_words: Writes succeed again within 30 s.
  harm: disruptive
  judged_by: [accepts writes again]
- id: DB-103
  capability: Failover
  title: When the database primary hangs, a replica takes over, and the old primary later rejoins as a replica.
  priority: P0
  evidence: as DB-102; the members report a new primary, which has acknowledged a write
  limit: 30 s, and 120 s until all copy the new leader
  limit_in_words: Writes succeed again within 30 s. Within 120 s, all other servers replicate from the new primary.
  harm: disruptive
  judged_by: [accepts writes again, is elected, is healthy again]
- id: DB-104
  capability: Failover
  title: Every confirmed write is still on every database server, even after the old primary has rejoined.
  priority: P0
  evidence: the durability settings are checked; afterwards every acknowledged write is read back from every member
  limit: none lost
  limit_in_words: No confirmed write is lost.
  harm: disruptive
  judged_by: [is healthy again, is still there]
- id: DB-105
  capability: Failover
  title: The database never has two primaries that confirm writes at the same time.
  priority: P0
  evidence: each acknowledgement records its member and election term; the members are polled for 20 s afterwards
  limit: none
  limit_in_words: Two servers never confirm writes at the same time.
  harm: disruptive
  judged_by: [never more than one]
- id: DB-106
  capability: Failover
  title: A planned switchover to a new primary interrupts writes for at most five seconds.
  priority: P1
  evidence: as DB-103
  limit: 5 s
  limit_in_words: Writes succeed again within 5 s.
  harm: disruptive
- id: DB-107
  capability: Failover
  title: A replica that hangs interrupts writes for at most ten seconds.
  priority: P1
  evidence: as DB-102
  limit: 10 s
  limit_in_words: Writes succeed again within 10 s.
  harm: disruptive
- id: DB-108
  capability: Outages
  title: A database server that is cut off from the others stops confirming writes, and no confirmed write is lost.
  priority: P0
  evidence: >-
    packets from the primary's pod (one of them, in a multi-primary cluster) to its peers are dropped; a client on the
    same node stays connected to it; writes are read back as in DB-104
  limit: 45 s; none lost
  limit_in_words: The isolated server stops confirming writes within 45 s. No confirmed write is lost.
  harm: disruptive
- id: DB-109
  capability: Outages
  title: The primary's node can be drained for maintenance, and writes resume within 30 seconds.
  priority: P0
  evidence: the node is cordoned and pods are evicted; measured as in DB-102 and DB-104
  limit: 30 s; empty in 5 min
  limit_in_words: Writes succeed again within 30 s. The drain takes at most 5 min.
  harm: disruptive
- id: DB-110
  capability: Without failover
  title: A database without failover accepts writes again within 60 seconds after a crash, and loses no confirmed write.
  priority: P0
  evidence: >-
    the durability settings and the volume are checked; the only server, or the primary, gets SIGKILL; clients write as
    in DB-102
  limit: 60 s; none lost
  limit_in_words: >-
    Writes succeed again within 60 s, and no confirmed write is lost.
  harm: disruptive
- id: DB-111
  capability: Failover
  title: When one of several primaries crashes, is killed or hangs, writes resume within 30 seconds, and no confirmed write is lost.
  priority: P0
  evidence: clients write from inside the cluster; afterwards every acknowledged write is read back from every member
  limit: 30 s, seen by the writers as a lower and an upper bound; none lost
  limit_in_words: Writes succeed again within 30 s. No confirmed write is lost.
  harm: disruptive
- id: DB-112
  capability: Outside the cluster
  title: The address of an external database points to its primary, which is configured not to lose confirmed writes.
  priority: P0
  evidence: >-
    the role of the server behind each of twelve new connections from inside the cluster; the durability settings that
    the account can read
  limit: none
  harm: none
- id: DB-113
  capability: Provider's failover
  title: After a failover by its provider, the database accepts writes again within the profile's time limit, and loses no confirmed write.
  priority: P0
  evidence: >-
    after the team's `fail_over` command, a different server responds at the same address; clients write as in DB-102,
    and their writes are read back at that address
  limit: the profile's `back_within_s`; none lost
  limit_in_words: >-
    Writes succeed again within the profile's `back_within_s`, and no confirmed write is lost.
  harm: disruptive
