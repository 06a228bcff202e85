"""Maps the phrases in feature files to the faults that are specific to Redis."""

from __future__ import annotations

from holdfast.faults import means
from holdfast.profiles.stores import CACHE
from holdfast.scenario.injection.hits import Hit, Whom, store, store_with_companions
from holdfast.scenario.injection.victim import KILLED_WITHOUT_WARNING, Victim, incident_action, stored_action
from holdfast.stores.redis import durability, outage, roles

_SERVERS = store(CACHE)
_WITH_SENTINELS = store_with_companions(CACHE)
_REPLICA_LOST = stored_action(roles.restart_first_pod_as_replica).hitting(
    Hit(means.SWITCHOVER, Whom.PRIMARY, _WITH_SENTINELS, only="it is the first pod"),  # a Sentinel is asked to do it
    Hit(means.KILL, Whom.REPLICA, _SERVERS),
)
_ALL_LOST = incident_action(outage.kill_all_redis_pods).hitting(Hit(means.KILL, Whom.ALL, _WITH_SENTINELS))
_LOST_IN_TURN = stored_action(durability.lose_every_server).hitting(
    Hit(means.CRASH, Whom.PRIMARY, _SERVERS), Hit(means.KILL, Whom.IN_TURN, _SERVERS)
)
VICTIMS = [
    Victim("a former primary of the cache", {KILLED_WITHOUT_WARNING: _REPLICA_LOST}),
    Victim("every part of the cache", {KILLED_WITHOUT_WARNING: _ALL_LOST}),
    Victim("every cache server", {"is lost, one after the other": _LOST_IN_TURN}),
]
