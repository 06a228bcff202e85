"""The kinds of finding of a MySQL or a MariaDB, and the settings that show them."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from holdfast.plugin.store import Finding, Rule, Stops
from holdfast.stores.mysql.member import Member

FOR_GOOD_MS = 3_600_000  # a source that waits for an hour outlasts every failover
IGNORING = {  # Galera's option -> its effect; three members split in halves once one of them is away
    "pc.ignore_sb": "both sides confirm writes when the cluster splits in halves",
    "pc.ignore_quorum": "both sides confirm writes when the cluster splits",
}

_AT_START = "in the server's option file or on its command line. `SET GLOBAL` lasts only until the next restart."
NOT_FLUSHED = Rule("mysql-commits-not-flushed", f"Set `innodb_flush_log_at_trx_commit = 1` {_AT_START}", Stops.PRIMARY)
BINLOG_NOT_FLUSHED = Rule("mysql-binlog-not-flushed", f"Set `sync_binlog = 1` {_AT_START}", Stops.PRIMARY)
NOT_TRANSACTIONAL = Rule(
    "mysql-tables-not-innodb",
    "Convert each to the engine InnoDB; that locks and rewrites the table.",
    Stops.PRIMARY,
)
ASYNCHRONOUS = Rule(
    "mysql-async-replicas",
    "Switch semi-synchronous replication on, and run two replicas: with one, writes stop whenever it is away.",
    Stops.PRIMARY,
)
GIVES_UP = Rule(
    "mysql-semi-sync-gives-up",
    "Semi-synchronous replication can lose writes once it stops waiting for a replica. If you cannot accept that, use "
    "Galera or Group Replication. Do not just raise the timeout: some failover managers, such as mariadb-operator, "
    "write to the new primary before any replica follows it, so every failover would hang for that long.",
    Stops.PRIMARY,
)
SPLIT_BRAIN = Rule(
    "mysql-ignores-quorum",
    "Remove `pc.ignore_sb` and `pc.ignore_quorum` from `wsrep_provider_options`, and run three members.",
    Stops.PRIMARY,
)
AFTER_COMMIT = Rule("mysql-semi-sync-after-commit", "Set the wait point of semi-synchronous replication to AFTER_SYNC.")
WRITABLE_REPLICA = Rule("mysql-writable-replica", "Set `read_only = ON` on every replica.")
NO_QUORUM = Rule("mysql-two-members", "Run three members, or two and the arbitrator `garbd`.")


def _found(rule: Rule, member: Member, setting: str, safe: str, effect: str, promises: str) -> Finding:
    seen = f"{effect}: {member.name} has {setting} = {member[setting] or 'OFF'}"
    return rule.found(seen, promises).of(pod=member.name, setting=setting, value=safe)


def together(findings: Iterable[Finding]) -> list[Finding]:
    """One for all members that have the same setting, so that a result has room for what was lost."""
    alike: dict[tuple[str, str], list[Finding]] = {}
    for one in findings:
        effect, _, setting = one.partition(f": {one.facts['pod']} has ")
        alike.setdefault((effect, setting), []).append(one)
    return [
        first.rule.found(
            f"{effect}: {', '.join(one.facts['pod'] for one in (first, *more))} have {setting}",
            ", ".join(first.promises),
        ).of(**first.facts)
        if more
        else first
        for (effect, setting), (first, *more) in alike.items()
    ]


def of_disk(member: Member, promises: str) -> Iterator[Finding]:
    """What a crash of this member, or of its machine, would lose."""
    flush = "innodb_flush_log_at_trx_commit"
    if member[flush] in ("0", "2"):
        effect = f"commits are not flushed, so a crash{' of the machine' * (member[flush] == '2')} loses the last"
        yield _found(NOT_FLUSHED, member, flush, "1", effect, promises)
    if member["log_bin"] == "ON" and member["sync_binlog"] != "1":
        effect = "the binary log is not flushed, so a crash of the machine loses the last commits"
        yield _found(BINLOG_NOT_FLUSHED, member, "sync_binlog", "1", effect, promises)


def binlog_after_restart(member: Member, configured: str, promises: str) -> Iterator[Finding]:
    """Report a `sync_binlog` that is safe only until a restart. `configured` is its value in the manifests, if any."""
    if member["log_bin"] != "ON" or member["sync_binlog"] != "1" or configured == "1":
        return
    if configured.isdigit():
        reason = f"its manifests set sync_binlog = {configured}"
    elif member["sync_binlog_origin"] == "SQL" and not configured:
        reason = "sync_binlog = 1 comes from SET GLOBAL, its manifests do not set it, and MariaDB's default is 0"
    else:
        return
    yield BINLOG_NOT_FLUSHED.found(f"{member.name} may not flush its binary log after a restart: {reason}", promises)


def of_source(member: Member, promises: str) -> Iterator[Finding]:
    """What a replica that takes over from this member could lack."""
    (switch, enabled), (timeout, ms) = member.semi_sync("enabled"), member.semi_sync("timeout")
    if enabled != "ON":
        yield _found(ASYNCHRONOUS, member, switch, "ON", "writes are confirmed before a replica has them", promises)
        return
    if int(ms) < FOR_GOOD_MS:
        effect = f"writes are confirmed without a copy once no replica has answered for {int(ms) / 1000:g} s"
        yield _found(GIVES_UP, member, timeout, str(FOR_GOOD_MS), effect, promises)
    if (alone := member.semi_sync("wait_no_slave"))[1] == "OFF":
        effect = "writes are confirmed without a copy while no replica is connected"
        yield _found(GIVES_UP, member, alone[0], "ON", effect, promises)
    if member.semi_sync("status")[1] == "OFF":
        yield GIVES_UP.found(f"{member.name} has given up waiting for a replica", promises, passing=True)


def of_wait_point(member: Member) -> Iterator[Finding]:
    setting, point = member.semi_sync("wait_point")
    if member.semi_sync("enabled")[1] == "ON" and point == "AFTER_COMMIT":
        yield _found(AFTER_COMMIT, member, setting, "AFTER_SYNC", "others can read writes that a failover loses", "")


def of_replica(member: Member) -> Iterator[Finding]:
    if member.writable:
        yield _found(WRITABLE_REPLICA, member, "read_only", "ON", "a replica takes writes that no other gets", "")


def of_quorum(member: Member, promises: str) -> Iterator[Finding]:
    for option, effect in IGNORING.items():
        if member.galera_option(option) in ("true", "yes", "on", "1"):
            seen = f"{effect}: {member.name} has {option} = true"
            yield SPLIT_BRAIN.found(seen, promises).of(pod=member.name, setting=option, value="false")
