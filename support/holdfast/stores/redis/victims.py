"""Maps the phrases in feature files to the faults that are specific to Redis."""

from __future__ import annotations

from holdfast.plugin.faults import Hit, Victim, Whom, incident_action, means, store, stored_action
from holdfast.plugin.store import Installation
from holdfast.stores.redis import durability, outage, roles
from holdfast.stores.redis.section import CACHE


def _servers_and_sentinels(system: Installation) -> list[str]:
    cache = system.store(CACHE)
    return [cache.name, *cache.entry.companions(cache.name)]


_SERVERS = store(CACHE)
_REPLICA_LOST = stored_action(roles.restart_first_pod_as_replica).hitting(
    # A Sentinel is asked to do the switchover.
    Hit(means.SWITCHOVER, Whom.PRIMARY, _servers_and_sentinels, only="it is the first pod"),
    Hit(means.KILL, Whom.REPLICA, _SERVERS),
)
_ALL_LOST = incident_action(outage.kill_all_redis_pods).hitting(Hit(means.KILL, Whom.ALL, _servers_and_sentinels))
_LOST_IN_TURN = stored_action(durability.lose_every_server).hitting(
    Hit(means.CRASH, Whom.PRIMARY, _SERVERS), Hit(means.KILL, Whom.IN_TURN, _SERVERS)
)
VICTIMS = [
    Victim("a former primary of the cache", {"is killed without warning": _REPLICA_LOST}),
    Victim("every part of the cache", {"is killed without warning": _ALL_LOST}),
    Victim("every cache server", {"is lost, one after the other": _LOST_IN_TURN}),
]
