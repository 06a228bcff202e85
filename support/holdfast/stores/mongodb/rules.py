"""The findings of a MongoDB: each rule, with its fix, and the functions that detect it.

discovery.py passes in the manifests; store.py and view.py pass in what they have read from the members.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from holdfast.plugin.discovery import DeclaredWorkload, Finding, PromisesAtRisk, Rule, Stops
from holdfast.plugin.discovery import rules as general
from holdfast.stores.mongodb.durability import Durability
from holdfast.stores.mongodb.member import Json, MongoMember, replication_delay_s

_REPLICA_SET_AT_RISK = PromisesAtRisk(
    spare=(), readiness=("DB-109",), budget=("DB-109",), machines=("DB-103",), volume=("DB-104",)
)
_STANDALONE_AT_RISK = PromisesAtRisk(spare=(), readiness=("DB-110",), budget=(), machines=(), volume=("DB-110",))
_REMOVE_ARBITER = (
    "If you replace an arbiter, add the new member first, and remove the arbiter from the replica set with "
    "`rs.remove()` before you delete its pod. A Helm chart leaves its vote behind."
)


def check_manifests(
    workload: DeclaredWorkload, server: Json, arbiters: int, application: str, concern: Json
) -> Iterator[Finding]:
    """Yield the findings in the manifests. `concern` is the weakest write concern, which `application` uses."""
    is_replicated = workload.size > 1
    yield from workload.risks(dict(server), _REPLICA_SET_AT_RISK if is_replicated else _STANDALONE_AT_RISK)
    yield from _detect_too_few_members(workload.size, arbiters)
    if is_replicated and concern.get("w") == 1:
        yield WEAK_CONCERN.found(
            f"{application} has its writes confirmed by the primary alone (w=1 or 0), "
            "and a failover can roll back the latest ones"
        )
    if flag := re.search(r"--nojournal\b|--storageEngine[ =]inMemory", workload.text(dict(server))):
        yield NO_JOURNAL.found(f"journaling is off ({flag[0]})", _data_promises(workload.size))


def _data_promises(members_with_data: int) -> tuple[str, ...]:
    """Return the ids of the promises that data loss would break, for a replica set or for a single server."""
    return ("DB-104",) if members_with_data > 1 else ("DB-110",)


# --- Confirmed writes that can be lost ---

WEAK_CONCERN = Rule(
    "mongodb-weak-write-concern",
    summary="`w` is below a majority, or custom; with an arbiter the default is 1",
    fix="Write with `w=majority`: in the application's connection string and in the profile (`write_concern`), or as "
    "the default, with the command `setDefaultRWConcern`. "
    "If the set has an arbiter, first replace it with a data-bearing member, or writes will stop whenever one is down. "
    f"{_REMOVE_ARBITER}",
    promises=("DB-104", "DB-108"),
    explains=("DB-104", "DB-108"),
    stops=Stops.PRIMARY,
)
WEAK_DEFAULT = Rule(
    "mongodb-weak-default",
    summary="your write concern is safe, but the default for other applications is not",
    fix=WEAK_CONCERN.fix,
    promises=("DB-104", "DB-108"),
    explains=(),
)
NOT_JOURNALED = Rule(
    "mongodb-not-journaled",
    summary="writes are confirmed before the journal has them, as by default without a replica set",
    fix="Write with `w=majority&journal=true`: in the application, and in the profile (`write_concern`).",
    explains=("DB-104", "DB-110"),
    stops=Stops.PRIMARY,
)
NO_JOURNAL = Rule(
    "mongodb-no-journal",
    summary="`inMemory` or `--nojournal`",
    fix="Start every member with the storage engine `wiredTiger`, and without `--nojournal`.",
    explains=("DB-104", "DB-110"),
    stops=Stops.PRIMARY,
)


def detect_write_loss(durability: Durability) -> Iterator[Finding]:
    """Check whether a write that the write concern confirms can be lost."""
    concern = durability.concern
    w = concern["w"]
    members = durability.members_with_data
    if len(members) > 1 and w != "majority":
        voteless = sum(not member.get("votes", 1) for member in members)
        if isinstance(w, str):
            text = f"{durability.title} is a custom one, and holdfast cannot verify that it includes a majority"
            yield WEAK_CONCERN.found(text)
        elif w - voteless < min(durability.majority, len(members) - voteless):
            text = f"{durability.title} confirms writes before a majority has them, so a failover can roll them back"
            yield WEAK_CONCERN.found(text)
            return  # the fix, `majority`, implies the journal
    journal_is_implied = w == "majority" and durability.config.get("writeConcernMajorityJournalDefault", True)
    if not concern.get("j", journal_is_implied):
        text = f"{durability.title} confirms writes before they are on disk"
        if w == "majority" and "j" not in concern:
            text += ", since writeConcernMajorityJournalDefault is false"
        yield NOT_JOURNALED.found(text, _data_promises(len(members)))


def detect_weak_default(durability: Durability) -> Iterator[Finding]:
    """Report an unsafe default write concern when the profile's is safe, since other applications may rely on it."""
    if not durability.profile_concern or not durability.default.get("ok") or list(detect_write_loss(durability)):
        return
    for finding in detect_write_loss(replace(durability, profile_concern={})):
        if finding.rule is WEAK_CONCERN:
            yield WEAK_DEFAULT.found(f"for an application that sets no write concern, {finding.text}")


def detect_no_journal(pod: str, storage: Json, promises: Sequence[str]) -> Iterator[Finding]:
    """Report a running member whose `storage` options turn off journaling."""
    if storage.get("engine") == "inMemory" or storage.get("journal", {}).get("enabled") is False:
        yield NO_JOURNAL.found(f"journaling is off on {pod}", promises)


# --- Writes that stop when one member is down ---

NEEDS_EVERY_MEMBER = Rule(
    "mongodb-writes-need-every-member",
    summary="writes wait for every data-bearing member, as with `majority`, two members and an arbiter",
    fix="Run three voting members with data, none of them delayed, instead of using an arbiter; "
    f"write with `w=majority`. {_REMOVE_ARBITER}",
    explains=("DB-107", "DB-102", "DB-103", "DB-108", "DB-109"),
    chart_values={
        "mongodb-community-operator": {"spec": {"members": 3, "arbiters": 0}},
    },
)
NO_ELECTION = Rule(
    "mongodb-no-election",
    summary="fewer than three votes, or one electable member",
    fix=f"Run three voting members with data, at least two of them with a `priority` above 0. {_REMOVE_ARBITER}",
    explains=("DB-103", "DB-102", "DB-106", "DB-108", "DB-109"),
    chart_values={
        "mongodb-community-operator": {"spec": {"members": 3, "arbiters": 0}},
    },
)


def detect_stalls(durability: Durability) -> Iterator[Finding]:
    """Check whether the loss of one member of the running set would stop all writes."""
    members = durability.members_with_data
    voters = durability.voters
    if len(members) < 2:
        return
    needed = durability.concern["w"]
    confirming = [member for member in members if not replication_delay_s(member)]
    if needed == "majority":
        confirming = [member for member in confirming if member in voters]
        needed = min(durability.majority, sum(member in voters for member in members))
    if isinstance(needed, int) and needed >= max(2, len(confirming)):
        text = (
            "writes stop when one data-bearing member is lost: "
            f"{durability.title} waits for {needed} members, and {len(confirming)} can confirm"
        )
        if len(durability.config["members"]) > len(members):
            text += "; an arbiter has no data"
        yield NEEDS_EVERY_MEMBER.found(text, ("DB-102", "DB-103", "DB-107"))
    if len(voters) - 1 < durability.majority:
        text = f"the replica set has only {len(voters)} votes, so it cannot elect a primary if one voter is down"
        yield NO_ELECTION.found(text, ("DB-102", "DB-103"))
    elif sum(member.get("priority", 1) > 0 for member in members) < 2:
        yield NO_ELECTION.found("only one member has a priority above 0, so no other can take over", ("DB-103",))


def _detect_too_few_members(with_data: int, arbiters: int) -> Iterator[Finding]:
    """Report if these numbers of data-bearing members and arbiters cannot accept writes while one member is down."""
    if with_data == 1:
        yield general.NO_FAILOVER.found("there is no automatic failover: writes stop until it is back", ("DB-102",))
    elif with_data + arbiters == 2:
        yield NO_ELECTION.found("two members cannot elect a primary when one is down", ("DB-102", "DB-103"))
    elif with_data - 1 <= (with_data + arbiters) // 2:
        text = f"majority writes need all {with_data} data-bearing members, because an arbiter stores no data"
        yield NEEDS_EVERY_MEMBER.found(text, ("DB-102", "DB-107"))


# --- The topology of the running set ---

SECOND_SET = Rule(
    "mongodb-second-replica-set",
    summary="a pod has initiated a separate replica set",
    fix="Save the data of each side first. Then empty the data directory of the stray member and add it with "
    "`rs.add()`; change its start script so that it runs `rs.initiate()` only when no other member has a "
    "replica set.",
    promises=("DB-101", "DB-104"),
    explains=("DB-101", "DB-104"),
    stops=Stops.PRIMARY,
)
VOTER_WITHOUT_POD = Rule(
    "mongodb-voter-without-pod",
    summary="an unreachable member still has a vote, such as an arbiter whose pod was deleted; the set counts as "
    "unhealthy",
    fix="If that member is gone for good, remove it with `rs.remove()` on the primary. Otherwise start it again.",
    promises=("DB-101", "DB-102", "DB-103"),
    explains=("DB-101", "DB-102", "DB-103"),
)
CHAINED = Rule(
    "mongodb-chained-replication",
    summary="a secondary replicates from another secondary",
    fix="Set `settings.chainingAllowed` to false with `rs.reconfig()`, so that all secondaries sync from the primary.",
    promises=("DB-107",),
)


def detect_second_set(members: Sequence[MongoMember]) -> Iterator[Finding]:
    """Check that all pods belong to one replica set."""
    pods_by_set: dict[str, list[str]] = {}
    for member in members:
        if member.set_id:
            title = f"the replica set {member.hello.get('setName')} ({member.set_id})"
            pods_by_set.setdefault(title, []).append(member.pod.name)
        elif member.is_primary:
            pods_by_set.setdefault("no replica set", []).append(member.pod.name)
    if len(pods_by_set) > 1:
        sets = "; ".join(f"{', '.join(pods)} in {title}" for title, pods in pods_by_set.items())
        yield SECOND_SET.found(f"the members have formed a second replica set, with data of its own: {sets}")


def detect_voters_without_pod(members: Sequence[MongoMember], reporter: MongoMember) -> Iterator[Finding]:
    """Report each voting member that `reporter` cannot reach and that has no running pod."""
    pod_hosts = {member.host for member in members}
    voters = {entry["host"] for entry in reporter.config.get("members", ()) if entry.get("votes", 1)}
    for entry in reporter.status.get("members", ()):
        host = entry["name"]
        if host in voters and host not in pod_hosts and entry.get("health") == 0:
            text = f"{host} has one of {len(voters)} votes, but is unreachable and has no running pod"
            yield VOTER_WITHOUT_POD.found(text, passing=True)


def detect_chains(members: Sequence[MongoMember], primary: MongoMember) -> Iterator[Finding]:
    """Report each voter that replicates from another secondary: when that one hangs, neither confirms a write."""
    pods_by_host = {member.host: member.pod.name for member in members}
    for member in members:
        source = member.status.get("syncSourceHost")
        if member.config_entry.get("votes") and source in pods_by_host and source != primary.host:
            text = f"{member.pod.name} syncs from the secondary {pods_by_host[source]}, and stalls if that one hangs"
            yield CHAINED.found(text)
