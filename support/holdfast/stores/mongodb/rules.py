"""The kinds of finding of a MongoDB."""

from __future__ import annotations

from holdfast.plugin.store import Rule, Stops

_REMOVE_ARBITER = (
    "If you replace an arbiter, add the new member first, and remove the arbiter from the replica set with "
    "`rs.remove()` before you delete its pod. A Helm chart leaves its vote behind."
)

WEAK_CONCERN = Rule(
    "mongodb-weak-write-concern",
    "Write with `w=majority`: in the application's connection string and in the profile (`write_concern`), or as the "
    "default, by the command `setDefaultRWConcern`. "
    "In a set with an arbiter, replace that by a member with data first: else writes stop whenever one is down. "
    f"{_REMOVE_ARBITER}",
    Stops.PRIMARY,
    explains="DB-104, DB-108",
)
WEAK_DEFAULT = Rule("mongodb-weak-default", WEAK_CONCERN.fix, explains="")
NOT_JOURNALED = Rule(
    "mongodb-not-journaled",
    "Write with `w=majority&journal=true`: in the application, and in the profile (`write_concern`).",
    Stops.PRIMARY,
    explains="DB-104, DB-110",
)
NO_JOURNAL = Rule(
    "mongodb-no-journal",
    "Start every member with the storage engine `wiredTiger`, and without `--nojournal`.",
    Stops.PRIMARY,
    explains="DB-104, DB-110",
)
NEEDS_EVERY_MEMBER = Rule(
    "mongodb-writes-need-every-member",
    "Run three voting members with data, none of them delayed, in the place of an arbiter; write with `w=majority`. "
    f"{_REMOVE_ARBITER}",
    explains="DB-107, DB-102, DB-103, DB-108, DB-109",
)
NO_ELECTION = Rule(
    "mongodb-no-election",
    f"Run three voting members with data, at least two of them with a `priority` above 0. {_REMOVE_ARBITER}",
    explains="DB-103, DB-102, DB-106, DB-108, DB-109",
)
VOTER_WITHOUT_POD = Rule(
    "mongodb-voter-without-pod",
    "If that member is gone for good, remove it with `rs.remove()` on the primary. Otherwise start it again.",
    explains="DB-101, DB-102, DB-103",
)
SECOND_SET = Rule(
    "mongodb-second-replica-set",
    "Save the data of each side first. Then empty the data directory of the stray member and add it with `rs.add()`; "
    "change its start script so that it runs `rs.initiate()` only when no other member has a replica set.",
    Stops.PRIMARY,
    explains="DB-101, DB-104",
)
CHAINED = Rule(
    "mongodb-chained-replication",
    "Set `settings.chainingAllowed` to false by `rs.reconfig()`, so that every secondary copies the primary.",
)
