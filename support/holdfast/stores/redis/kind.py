"""Redis as a kind of store."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from holdfast.base.expect import expect
from holdfast.base.waiting import Unknown
from holdfast.observer.ledger import LedgerVerdict, StoredRow
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.victim import REMOVED, Victim, keep
from holdfast.scenario.workloads import Pod
from holdfast.scenario.world import World
from holdfast.stores.redis import discovery, durability, failover, roles, writer
from holdfast.stores.redis.cluster import Redis, Sentinels
from holdfast.stores.redis.section import RedisSection, SentinelSection
from holdfast.stores.store import Kind


class RedisStore(Redis):
    """The servers with their writers, their ledger and their failover."""

    def write(self) -> Traffic:
        return writer.write_copied(self.system)

    def stored(self, pod: Pod, traffic: Traffic) -> Iterable[StoredRow]:
        return writer.stored(self, pod, traffic.ledger, traffic.attempts(traffic.leading))

    def why_lost(self, verdicts: Sequence[LedgerVerdict]) -> Sequence[str]:
        """A master without persistence restarts empty, and its replicas copy that."""
        empty = [one for one in verdicts if len(one.lost) >= one.confirmed_before > 0]
        return [f"cache master came back empty: {len(empty[0].lost)} confirmed writes are gone"] if empty else []

    def incident(self, world: World) -> failover.MasterFailover:
        view = self.view()
        if view.master is None:
            raise Unknown(f"the cache has no master before the fault: {view}")
        return failover.MasterFailover(world, world.traffic, view.master.pod, view)

    def demand_complete(self, world: World, within: float) -> None:
        """A server that was restarted or replaced must also have its new role, and everything that it had kept."""
        if losses := world.things.find(durability.ServerLosses):
            reason = "A cache server did not come back with what it had kept"
            expect(losses, durability.come_back_with_the_value(within), reason)
        if world.things.find(roles.RestartedServer):
            roles.demand_its_place(world)
        if incident := world.find_incident(failover.MasterFailover):
            incident.await_end()
            if incident.replaced:
                failover.demand_former_master_follows(world, within)
        self.await_rejoin(world, within)

    def second_leaders(self, world: World) -> Sequence[str]:
        """By the roles that were sampled while a server restarted."""
        return roles.never_two_masters().complaints(world.things.get(roles.RestartedServer))


KIND = Kind(
    "Redis",
    RedisSection,
    RedisStore,
    runs=discovery.is_redis,
    discover=lambda _, workloads: discovery.caches(workloads),
    promises="redis",
    companions={SentinelSection: Sentinels},
    needs={"sentinel": "a Redis that Sentinels watch"},
    victims=[
        Victim("a copy of the cache", {REMOVED: keep(roles.lose_first_follower)}),
        Victim("every cache server", {"is lost, one after the other": keep(durability.lose_every_server)}),
    ],
    words={"Keepsake": {"value": durability.kept_value}},
)
