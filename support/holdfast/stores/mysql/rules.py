"""The findings of a MySQL or a MariaDB: each rule, with its fix, and the functions that detect it.

discovery.py passes in the manifests. The other callers pass a `MysqlMember`, which has a running server's variables.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from holdfast.plugin.discovery import DeclaredWorkload, Finding, Json, PromisesAtRisk, Rule, Stops, as_guess
from holdfast.plugin.discovery import rules as general
from holdfast.stores.mysql.member import MysqlMember

_AT_RISK_BY_TOPOLOGY = {
    "galera": PromisesAtRisk(
        spare=(), readiness=("DB-111",), budget=("DB-109",), machines=("DB-111",), volume=("DB-104",)
    ),
    "failover_by": PromisesAtRisk(
        spare=(), readiness=("DB-102",), budget=("DB-109",), machines=("DB-103",), volume=("DB-104",)
    ),
    "": PromisesAtRisk(spare=(), readiness=("DB-110",), budget=(), machines=(), volume=("DB-110",)),
}


def check_manifests(workload: DeclaredWorkload, server: Json, topology: Mapping[str, Any]) -> Iterator[Finding]:
    """Yield the findings in the manifests. They apply after a restart, even if the running servers are set otherwise.

    `topology` has the profile's key `galera` or `failover_by`, or is empty.
    """
    at_risk = _AT_RISK_BY_TOPOLOGY[next(iter(topology), "")]
    data_promises = at_risk.volume
    manifests = workload.text(server)
    yield from workload.risks(server, at_risk)
    yield from _detect_unflushed_in_manifests(manifests, data_promises)
    if "galera" in topology:
        yield from _detect_ignored_quorum_in_manifests(manifests)
    if topology.get("failover_by") == "mariadb-operator":
        yield from _detect_weak_replication_of_operator(workload.settings(server), data_promises)
    if not topology:
        text = "there is no automatic failover: writes stop until the primary is back"
        yield as_guess(general.NO_FAILOVER.found(text, ("DB-102",)), unless=workload.size == 1)


def _effective_option_value(manifests: str, option: str) -> str:
    """Return the last value that the manifests give an option, in lowercase, or "". `option` is a regex.

    A later file overrides an earlier one, and the command line overrides both.
    """
    without_comments = re.sub(r"(?m)\s#.*", "", manifests)
    values: list[str] = re.findall(rf"(?i){option}[ \t]*=[ \t]*[\"']?(\w+)", without_comments)
    return values[-1].lower() if values else ""


def _report_setting(
    rule: Rule,
    member: MysqlMember,
    setting: str,
    effect: str,
    promises: Sequence[str] = (),
    *,
    safe: str,
    actual: str = "",
) -> Finding:
    """Return the finding for one member's setting, with the facts that `merge_members` needs."""
    actual = actual or member[setting] or "OFF"
    finding = rule.found(f"{effect}: {member.name} has {setting} = {actual}", promises)
    return finding.of(pod=member.name, setting=setting, value=safe, actual=actual, effect=effect)


def merge_members(findings: Iterable[Finding]) -> list[Finding]:
    """Merge the findings of members that have the same setting into one each, to keep failure messages short."""
    groups: dict[tuple[str, str, str], list[Finding]] = {}
    for finding in findings:
        key = (finding.facts["effect"], finding.facts["setting"], finding.facts["actual"])
        groups.setdefault(key, []).append(finding)
    merged = []
    for (effect, setting, actual), group in groups.items():
        pods = ", ".join(finding.facts["pod"] for finding in group)
        verb = "has" if len(group) == 1 else "have"
        merged.append(group[0].with_text(f"{effect}: {pods} {verb} {setting} = {actual}"))
    return merged


# --- Commits that a crash loses ---

_AT_START = "in the server's option file or on its command line. `SET GLOBAL` lasts only until the next restart."
_FLUSH_BOTH_LOGS: dict[str, dict[str, Any]] = {
    "bitnami-mariadb-galera": {"extraFlags": "--innodb-flush-log-at-trx-commit=1 --sync-binlog=1"},
    "bitnami-mariadb": {
        "primary": {"extraFlags": "--innodb-flush-log-at-trx-commit=1 --sync-binlog=1"},
        "secondary": {"extraFlags": "--innodb-flush-log-at-trx-commit=1 --sync-binlog=1"},
    },
    "bitnami-mysql": {
        "primary": {"extraFlags": "--innodb-flush-log-at-trx-commit=1 --sync-binlog=1"},
        "secondary": {"extraFlags": "--innodb-flush-log-at-trx-commit=1 --sync-binlog=1"},
    },
    "percona-xtradb-operator": {
        "spec": {"pxc": {"configuration": "[mysqld]\ninnodb_flush_log_at_trx_commit=1\nsync_binlog=1\n"}}
    },
}
NOT_FLUSHED = Rule(
    "mysql-commits-not-flushed",
    summary="`innodb_flush_log_at_trx_commit` is 0 or 2; only a power cut shows 2",
    fix=f"Set `innodb_flush_log_at_trx_commit = 1` {_AT_START}",
    stops=Stops.PRIMARY,
    chart_values={
        **_FLUSH_BOTH_LOGS,
        "cloudpirates-mariadb": {"galera": {"innodb": {"flushLogAtTrxCommit": 1}}},
        "mariadb-operator": {"spec": {"myCnf": "[mariadb]\ninnodb_flush_log_at_trx_commit=1\n"}},
    },
)
BINLOG_NOT_FLUSHED = Rule(
    "mysql-binlog-not-flushed",
    summary="a binary log, and `sync_binlog` is not 1, or was set to 1 only by `SET GLOBAL`",
    fix=f"Set `sync_binlog = 1` {_AT_START}",
    stops=Stops.PRIMARY,
    chart_values={
        **_FLUSH_BOTH_LOGS,
        "mariadb-operator-replication": {"spec": {"replication": {"syncBinlog": 1}}},
    },
)
NOT_TRANSACTIONAL = Rule(
    "mysql-tables-not-innodb",
    summary="MyISAM or MEMORY tables that the account sees; under Galera also Aria",
    fix="Convert each table to InnoDB. Note that this locks and rewrites the table.",
    stops=Stops.PRIMARY,
)
_FLUSH = "innodb_flush_log_at_trx_commit"
_EFFECT_OF_FLUSH = {
    "0": "commits are not flushed, so a crash loses the latest ones",
    "2": "commits are not flushed, so a node crash loses the latest ones",
}


def detect_unflushed(member: MysqlMember, promises: Sequence[str]) -> Iterator[Finding]:
    """Report the flush settings under which a crash of this member, or of its node, would lose commits."""
    if effect := _EFFECT_OF_FLUSH.get(member[_FLUSH]):
        yield _report_setting(NOT_FLUSHED, member, _FLUSH, effect, promises, safe="1")
    if member["log_bin"] == "ON" and member["sync_binlog"] != "1":
        effect = "the binary log is not flushed, so a node crash loses the latest commits"
        yield _report_setting(BINLOG_NOT_FLUSHED, member, "sync_binlog", effect, promises, safe="1")


def _detect_unflushed_in_manifests(manifests: str, promises: Sequence[str]) -> Iterator[Finding]:
    """Report an unsafe `innodb_flush_log_at_trx_commit` in the manifests."""
    value = _effective_option_value(manifests, "innodb.flush.log.at.trx.commit")
    if effect := _EFFECT_OF_FLUSH.get(value):
        yield NOT_FLUSHED.found(f"{effect}: its manifests set {_FLUSH} = {value}", promises)


def detect_binlog_after_restart(member: MysqlMember, configured: str, promises: Sequence[str]) -> Iterator[Finding]:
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


def detect_unsafe_tables(tables: Sequence[str], promises: Sequence[str]) -> list[Finding]:
    """Report the tables whose engine is not crash-safe or not replicated."""
    if not tables:
        return []
    text = f"writes to these tables can be lost when a member fails: {', '.join(tables)}"
    return [NOT_TRANSACTIONAL.found(text, promises)]


# --- Replication ---

ASYNCHRONOUS = Rule(
    "mysql-async-replicas",
    summary="with `failover_by`: no semi-synchronous replication",
    fix="Switch semi-synchronous replication on, and run two replicas: with one, writes stop whenever it is down.",
    stops=Stops.PRIMARY,
    chart_values={
        "mariadb-operator": {"spec": {"replication": {"semiSyncEnabled": True}}},
    },
)
SEMI_SYNC_FALLBACK = Rule(
    "mysql-semi-sync-gives-up",
    summary="with `failover_by`: semi-sync waits less than an hour, or does not wait without a replica",
    fix="Semi-synchronous replication can lose writes once it stops waiting for a replica. If you cannot accept "
    "that, use Galera or Group Replication. Do not just raise the timeout: some failover managers, such as "
    "mariadb-operator, write to the new primary before any replica follows it, so every failover would hang "
    "for that long.",
    stops=Stops.PRIMARY,
)
AFTER_COMMIT = Rule(
    "mysql-semi-sync-after-commit",
    summary="writes are visible before they are replicated",
    fix="Set the wait point of semi-synchronous replication to AFTER_SYNC.",
    chart_values={
        "mariadb-operator": {"spec": {"replication": {"semiSyncWaitPoint": "AfterSync"}}},
    },
)
WRITABLE_REPLICA = Rule(
    "mysql-writable-replica",
    summary="a replica without `read_only`",
    fix="Set `read_only = ON` on every replica.",
)
SAFE_SEMI_SYNC_TIMEOUT_MS = 3_600_000  # a source that waits for an hour outlasts every failover


def detect_weak_replication(member: MysqlMember, promises: Sequence[str]) -> Iterator[Finding]:
    """Check whether a replica that takes over from this member could lack confirmed writes."""
    setting, enabled = member.semi_sync_setting("enabled")
    if enabled != "ON":
        effect = "writes are confirmed before a replica has them"
        yield _report_setting(ASYNCHRONOUS, member, setting, effect, promises, safe="ON")
        return
    setting, timeout_ms = member.semi_sync_setting("timeout")
    if int(timeout_ms) < SAFE_SEMI_SYNC_TIMEOUT_MS:
        effect = f"writes are confirmed unreplicated once no replica has responded for {int(timeout_ms) / 1000:g} s"
        yield _report_setting(
            SEMI_SYNC_FALLBACK, member, setting, effect, promises, safe=str(SAFE_SEMI_SYNC_TIMEOUT_MS)
        )
    setting, waits_without_replica = member.semi_sync_setting("wait_no_slave")
    if waits_without_replica == "OFF":
        effect = "writes are confirmed unreplicated while no replica is connected"
        yield _report_setting(SEMI_SYNC_FALLBACK, member, setting, effect, promises, safe="ON")
    _, status = member.semi_sync_setting("status")
    if status == "OFF":
        yield SEMI_SYNC_FALLBACK.found(
            f"{member.name} has fallen back to asynchronous replication", promises, passing=True
        )


def _detect_weak_replication_of_operator(variables: Mapping[str, str], promises: Sequence[str]) -> Iterator[Finding]:
    """Report if mariadb-operator's environment variables turn semi-sync off, or give it a short timeout."""
    if "MARIADB_REPL_ENABLED" not in variables:
        return
    switch = "MARIADB_REPL_SEMI_SYNC_ENABLED"
    timeout = "MARIADB_REPL_SEMI_SYNC_MASTER_TIMEOUT"
    timeout_ms = variables.get(timeout, "10000")  # the server's default
    if variables.get(switch) != "true":
        text = "writes are confirmed before a replica has them: semiSyncEnabled is not on"
        yield as_guess(ASYNCHRONOUS.found(text, promises), unless=switch in variables)
    elif timeout_ms.isdigit() and int(timeout_ms) < SAFE_SEMI_SYNC_TIMEOUT_MS:
        text = f"writes are confirmed unreplicated after {int(timeout_ms) / 1000:g} s (semiSyncAckTimeout)"
        yield as_guess(SEMI_SYNC_FALLBACK.found(text, promises), unless=timeout in variables)


def detect_late_wait_point(member: MysqlMember) -> Iterator[Finding]:
    """Check whether a primary shows a write to other sessions before a replica has it."""
    _, enabled = member.semi_sync_setting("enabled")
    setting, wait_point = member.semi_sync_setting("wait_point")
    if enabled == "ON" and wait_point == "AFTER_COMMIT":
        effect = "other sessions can read writes that a failover then loses"
        yield _report_setting(AFTER_COMMIT, member, setting, effect, safe="AFTER_SYNC")


def detect_writable_replica(member: MysqlMember) -> Iterator[Finding]:
    """Check that a replica rejects writes."""
    if member.writable:
        effect = "a replica accepts writes that reach no other member"
        yield _report_setting(WRITABLE_REPLICA, member, "read_only", effect, safe="ON")


# --- Galera's quorum ---

SPLIT_BRAIN = Rule(
    "mysql-ignores-quorum",
    summary="`pc.ignore_quorum`, or `pc.ignore_sb`, which takes effect in an even split",
    fix="Remove `pc.ignore_sb` and `pc.ignore_quorum` from `wsrep_provider_options`, and run three members.",
    promises=("DB-108", "DB-104"),
    stops=Stops.PRIMARY,
)
NO_QUORUM = Rule(
    "mysql-two-members",
    summary="Galera has no majority without one of its two members",
    fix="Run three members, or two and the arbitrator `garbd`.",
    promises=("DB-111",),
)
QUORUM_OVERRIDE_EFFECTS = {  # Galera's option -> its effect; three members split in halves once one of them is down
    "pc.ignore_sb": "both sides confirm writes when the cluster splits in halves",
    "pc.ignore_quorum": "both sides confirm writes when the cluster splits",
}
_TRUE = ("true", "yes", "on", "1")


def detect_ignored_quorum(member: MysqlMember, promises: Sequence[str] = SPLIT_BRAIN.promises) -> Iterator[Finding]:
    """Check whether a member would confirm writes without a majority."""
    for option, effect in QUORUM_OVERRIDE_EFFECTS.items():
        if member.galera_option(option) in _TRUE:
            yield _report_setting(SPLIT_BRAIN, member, option, effect, promises, safe="false", actual="true")


def _detect_ignored_quorum_in_manifests(manifests: str) -> Iterator[Finding]:
    """Report the Galera options in the manifests that allow writes without a quorum."""
    for option, effect in QUORUM_OVERRIDE_EFFECTS.items():
        if _effective_option_value(manifests, re.escape(option)) in _TRUE:
            yield SPLIT_BRAIN.found(f"{effect}: its manifests set {option}")


def detect_two_members(pod_count: int, members: Iterable[MysqlMember]) -> list[Finding]:
    """Report a Galera cluster of two members that has no arbitrator."""
    if pod_count == 2 and {member["wsrep_cluster_size"] for member in members} == {"2"}:
        return [NO_QUORUM.found("the Galera cluster has only two members, so it loses its quorum if one fails")]
    return []
