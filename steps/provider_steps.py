"""Steps about a managed database or cache outside the cluster, whose provider performs the failover."""

from __future__ import annotations

from holdfast.checks import dependencies
from holdfast.language.grammar import then, when
from holdfast.scenario.injection.hits import Hits
from holdfast.scenario.world import Context, World
from holdfast.stores.common.external import provider


def _hits_of_failover(world: World, store: str) -> Hits:
    """Describe the fault of the step that has the cloud provider fail over a managed database or cache.

    This injects nothing. holdfast uses the description to reject any fault that goes beyond it.
    """
    return [provider.declare_provider_failover(world.installation, world.installation.store(store).name)]


def _hits_of_used_store(world: World, store: str, name: str) -> Hits:
    """Describe the fault of the step that has the cloud provider fail over one of the website's data stores.

    `store` is its type, such as "database", and `name` is its name in the profile.

    This injects nothing. holdfast uses the description to reject any fault that goes beyond it.
    """
    return [dependencies.declare_failover(world.installation, name, store)]


@when("the {store:Store} is failed over by its provider", hits=_hits_of_failover)
def store_is_failed_over(context: Context, store: str) -> None:
    """Run the profile's `fail_over` command, and wait until another server responds. This cannot be undone."""
    context.world.incident = provider.fail_over(context.world, store)


@when('the {store:Store} "{name}" that it uses is failed over by its provider', hits=_hits_of_used_store)
def used_store_is_failed_over(context: Context, store: str, name: str) -> None:
    """Have the provider fail over a store that the profile lists under the website's `uses`. Traffic continues."""
    dependencies.fail_over(context.world, name, store)


@then("the {store:Store} accepts writes again within the time that the profile allows")
def store_accepts_writes_in_time(context: Context, store: str) -> None:
    """The downtime during the provider's failover was no longer than `back_within_s` in the profile."""
    provider.require_writes_resume_in_time(context.world, store)


@then("the {store:Store} is not empty and has no wrong data")
def loss_is_counted(context: Context, store: str) -> None:
    """The store is not empty and has no wrong data. Lost writes are reported, but do not fail the step."""
    provider.require_no_corruption(context.world, store)
