"""Replaces what discovery has guessed about a Redis with the settings of the running servers."""

from __future__ import annotations

from holdfast.plugin.store import Finding, ObserverError, RespError, Unknown
from holdfast.plugin.store import rules as general
from holdfast.stores.redis import rules
from holdfast.stores.redis.cluster import Redis


def verify(redis: Redis, guess: Finding) -> list[Finding]:
    """Check a finding that was guessed from the manifests against the servers. Return the findings that hold.

    If the live setting cannot be read, return the guess unchanged.
    """
    try:
        if guess.rule is general.SLOW_FAILOVER and redis.entry.sentinel:
            return rules.detect_slow_failover(redis.sentinels.down_after())
        if guess.rule is rules.EVICTS:
            master = redis.leading_pod()
            policy = redis.setting(master, "maxmemory-policy")
            limit = redis.setting(master, "maxmemory")
            if policy is not None and limit is not None:
                return rules.detect_eviction(policy, limit)
    except ObserverError, RespError, Unknown:
        return [guess]
    return [guess]
