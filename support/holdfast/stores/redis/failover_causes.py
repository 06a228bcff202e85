"""What makes a Redis failover slow although its timeouts are short."""

from __future__ import annotations

from collections.abc import Sequence

from holdfast.findings.finding import Finding
from holdfast.stores.redis import rules
from holdfast.stores.redis.section import RedisSection
from holdfast.stores.redis.view import CacheView
from holdfast.verdicts.attempts import Attempt

NO_REPLICAS = "NOREPLICAS"  # the error when min-replicas-to-write is not met


def dead_members(view: CacheView, entry: RedisSection) -> list[Finding]:
    """Report the Sentinels that remember peers or replicas which no longer exist.

    A member that is only down for the moment is not reported, because the profile still counts it.
    """
    if entry.sentinel is None:
        return []
    connected = len(view.master.followers) if view.master else 0
    replicas = max(entry.least - 1, len(view.servers) - 1, connected)
    with_dead_peers, with_dead_replicas = [], []
    for sentinel in view.watchers:
        sentinels = max(entry.sentinel.least, len(view.watchers), sentinel.usable_sentinels)
        if sentinel.others + 1 > sentinels:
            with_dead_peers.append(f"{sentinel.pod.name} counts {sentinel.others + 1} instead of {sentinels}")
        # Dead replicas hold up the living ones only if they can take every slot of parallel-syncs.
        if sentinel.followers - replicas >= sentinel.parallel_syncs:
            with_dead_replicas.append(f"{sentinel.pod.name} counts {sentinel.followers} instead of {replicas}")
    problems = []
    if with_dead_peers:
        problems.append(
            f"dead Sentinels, which count towards the majority for a failover ({', '.join(with_dead_peers)})"
        )
    if with_dead_replicas:
        problems.append(f"dead replicas, for which a failover may wait ({', '.join(with_dead_replicas)})")
    return [rules.DEAD_MEMBERS.found(f"the Sentinels remember {problem}", "RD-102, RD-103") for problem in problems]


def refusals_without_replica(attempts: Sequence[Attempt], since: float) -> list[Finding]:
    """Report the writes that a master refused after `since` because of min-replicas-to-write."""
    refused = [attempt for attempt in attempts if attempt.start >= since and NO_REPLICAS in attempt.error]
    if not refused:
        return []
    first = min(attempt.start for attempt in refused) - since
    last = max(attempt.end for attempt in refused) - since
    message = (
        f"min-replicas-to-write made a master without a replica refuse {len(refused)} of the writes ({NO_REPLICAS}), "
        f"from {first:.1f} to {last:.1f} s after the fault"
    )
    return [rules.WAITS_FOR_REPLICA.found(message)]
