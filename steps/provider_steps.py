"""A database or cache outside the cluster, which its provider fails over."""

from __future__ import annotations

from holdfast.checks import dependencies
from holdfast.failover.external import provider
from holdfast.runner.grammar import then, when
from holdfast.scenario.injection.hits import Hits
from holdfast.scenario.world import BehaveContext, World


def _hits(world: World, store: str) -> Hits:
    return [provider.hit_of(world.installation, world.installation.store(store).name)]


def _hits_of_used_store(world: World, store: str, name: str) -> Hits:
    return [dependencies.failover_of(world.installation, name, store)]


@when("the {store:Store} is failed over by its provider", hits=_hits)
def store_is_failed_over(context: BehaveContext, store: str) -> None:
    """The profile's command `fail_over` is run, until another server answers. That cannot be taken back."""
    context.world.incident = provider.fail_over(context.world, store)


@when('the {store:Store} "{name}" that it uses is failed over by its provider', hits=_hits_of_used_store)
def used_store_is_failed_over(context: BehaveContext, store: str, name: str) -> None:
    """One of those that the profile names under `uses` of the website, while customers go on."""
    dependencies.fail_over(context.world, name, store)


@then("the {store:Store} accepts new data again in the promised time")
def store_accepts_data_in_time(context: BehaveContext, store: str) -> None:
    """After its provider's failover: the interruption was no longer than `back_within_s` in the profile."""
    provider.demand_writes_in_time(context.world, store)


@then("the {store:Store} has no wrong data, and what it has lost is counted")
def loss_is_counted(context: BehaveContext, store: str) -> None:
    """After its provider's failover. The result says how many confirmed writes are gone; coming back empty fails."""
    provider.demand_nothing_wrong(context.world, store)
