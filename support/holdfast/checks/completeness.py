"""What "complete again" means: of the whole system, a website, a database, a cache, or anything with instances."""

from __future__ import annotations

from holdfast.base.expect import expect
from holdfast.checks import cold_start
from holdfast.profiles import model
from holdfast.scenario import fault_injection
from holdfast.scenario.incident import Incident
from holdfast.scenario.world import World
from holdfast.stores.postgres import rejoin
from holdfast.stores.redis import cluster, durability, roles
from holdfast.stores.redis import failover as master_failover
from holdfast.workloads import hung_instance, liveness, replacement

WHOLE_SYSTEM, WEBSITE = "whole system", "website"


def demand_complete(world: World, name: str, limit: float) -> None:
    """Raises Broken unless it is whole in time, and what was lost of it is back in its place.

    The time counts from the loss, or from the end of a fault that lasts.
    """
    if name == WHOLE_SYSTEM:
        _demand_system(world, limit)
        return
    if name == WEBSITE:
        hung = world.things.find(hung_instance.Hanging)
        for part in [world.installation.application] if hung else world.installation.serving:
            _demand_instances(world, part, limit)
        return
    entry = world.installation.profile.entry(name)
    if isinstance(entry, model.Postgres):
        _demand_database(world, limit)
    elif isinstance(entry, model.Redis):
        _demand_cache(world, limit)
    else:
        _demand_instances(world, name, limit)


def _demand_system(world: World, limit: float) -> None:
    """After a total outage it must also store something new, and nothing may restart again and again."""
    if world.find_incident(cold_start.ColdStart):
        cold_start.demand_whole(world, limit)
    else:
        fault_injection.after_a_loss(world).demand_full_strength(limit)


def _demand_database(world: World, limit: float) -> None:
    """A former leader that has stored something alone must also have given it up."""
    incident = world.find_incident(Incident)
    if incident:
        incident.await_end()
    if world.things.find(rejoin.Divergence):
        rejoin.demand_return(world, limit)
    else:
        rejoin.await_rejoin(world, limit)


def _demand_cache(world: World, limit: float) -> None:
    """A server that was restarted, or replaced as the leader, must also have its new role.

    After the loss of one server after the other each must have been back in time, with everything that it had kept.
    """
    losses = world.things.find(durability.ServerLosses)
    if losses:
        reason = "A cache server did not come back with what it had kept"
        expect(losses, durability.come_back_with_the_value(limit), reason)
    if world.things.find(roles.RestartedServer):
        roles.demand_its_place(world)
    incident = world.find_incident(master_failover.MasterFailover)
    if incident:
        incident.await_end()
    if incident and incident.replaced:
        master_failover.demand_former_master_follows(world, limit)
    cluster.demand_followers(world, limit)


def _demand_instances(world: World, name: str, limit: float) -> None:
    """Another instance must have taken the place of a lost one; one that hung must have been restarted."""
    hanging, deletion = world.things.find(hung_instance.Hanging), world.things.find(replacement.Deletion)
    process = world.things.find(liveness.HungProcess)
    if hanging:
        hung_instance.demand_back(world, limit)
    elif process and process.part == name:
        liveness.demand_revival(world, process, limit)
    elif deletion and deletion.part == name:
        replacement.demand_replacement(world, name, limit)
        replacement.demand_full_number(world, name)
    else:
        replacement.await_full_number(world, name, limit)
