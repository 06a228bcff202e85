"""What is there again after a failure, when, and with nothing lost."""

from __future__ import annotations

from collections.abc import Callable

from holdfast.base.expect import expect
from holdfast.checks import completeness, dependencies, maintenance, nodes, served
from holdfast.checks.web import read_back
from holdfast.checks.workloads import hung_instance
from holdfast.failover import failover, isolation, ledger, split_brain
from holdfast.runner.grammar import then
from holdfast.runner.vocabulary import Duration
from holdfast.scenario.incident import incident_of, keeps_the_promise
from holdfast.scenario.injection import injector as fault_injection
from holdfast.scenario.judging.comparison import Compared, has_no_differences
from holdfast.scenario.world import BehaveContext, World


@then("customers {are_back:Back} again within {limit:Duration}")
def customers_are_back(context: BehaveContext, are_back: str, limit: Duration) -> None:
    """The interruption that customers saw was not longer; it is known between two bounds, and both must say so."""
    judged = incident_of(context.world).judge(limit)
    reason = f"Customers {are_back} again within {limit}: {judged.verdict.reason}"
    expect(judged, keeps_the_promise(f"customers served within {limit}", figure_told=True), reason)


@then("customers {are_back:Back} again within {limit:Duration} {moment:Moment}")
def customers_are_back_after(context: BehaveContext, are_back: str, limit: Duration, moment: str) -> None:
    """The same, but the time counts from a later moment."""
    judged = dependencies.MOMENTS[moment](context.world, limit)
    reason = f"Customers {are_back} again within {limit} {moment}: {judged.verdict.reason}"
    expect(judged, keeps_the_promise(f"customers served within {limit}", figure_told=True), reason)


@then("another {store:Member} leads")
def another_member_leads(context: BehaveContext, store: str) -> None:
    """One of the copies has taken over, and has confirmed new data."""
    failover.demand_promotion(context.world, None, store)


@then("another {store:Member} leads within {limit:Duration}")
def another_member_leads_in_time(context: BehaveContext, store: str, limit: Duration) -> None:
    """The same, in time after the failure."""
    failover.demand_promotion(context.world, limit, store)


@then("the {store:Store} accepts new data again within {limit:Duration}")
def store_accepts_data_again(context: BehaveContext, store: str, limit: Duration) -> None:
    """Data is confirmed again in time after the loss, or after the copies of a cache are back."""
    failover.demand_writes_again(context.world, store, limit)


@then("the {store:Member} that is cut off stops confirming data within {limit:Duration}")
def cut_off_leader_stops(context: BehaveContext, store: str, limit: Duration) -> None:
    """Also to a program that still reaches it, on a connection from before."""
    isolation.demand_stopped(context.world, store, limit)


@then("the machine is empty within {limit:Duration}")
def machine_is_empty(context: BehaveContext, limit: Duration) -> None:
    """Every instance of the system has left it: nothing keeps maintenance from going on."""
    maintenance.demand_empty(context.world, limit)


@then("there was never more than one {role:Role}")
def there_was_one_at_most(context: BehaveContext, role: str) -> None:
    """At no moment since the failure have two of them led at the same time."""
    seen = split_brain.look(context.world, role)
    expect(seen, split_brain.were_held_by_one(), f"There was more than one {role} at the same time")


@then("the {part:Complete} is complete again within {limit:Duration}")
def part_is_complete_again(context: BehaveContext, part: str, limit: Duration) -> None:
    """Everything that belongs to it is there and works, and what was lost is back in its place."""
    completeness.demand_complete(context.world, part, limit)


@then("every confirmed sale is stored exactly once")
def every_confirmed_sale_is_stored(context: BehaveContext) -> None:
    """What customers were told is in every database and in the shop's own list; no stored data is damaged."""
    incident = incident_of(context.world)
    read = ledger.read_stored(incident)
    expect(read, ledger.keeps_what_was_confirmed(incident), "A confirmed sale is not stored as it was confirmed")


@then("everything that was confirmed to them is there exactly once")
def confirmed_things_are_there(context: BehaveContext) -> None:
    """Customers look for each thing again, in the same way in which anybody would."""
    read_back.demand_all_there(context.world)


@then("the {kept:Keepsake} is still there")
def keepsake_is_still_there(context: BehaveContext, kept: Callable[[World], Compared]) -> None:
    """Whoever has left it finds it as it was. Of a store's data, whatever else its kind promises is checked, too."""
    found = kept(context.world)
    expect(found, has_no_differences(), found.changed)


@then("no instance of the {part:Part} has restarted")
def no_instance_has_restarted(context: BehaveContext, part: str) -> None:
    """Every instance from before the failure is still running."""
    seen = served.lives(incident_of(context.world), part)
    expect(seen, served.are_the_same(), f"An instance of the {part} did not keep running")


@then("no instance of the website was restarted meanwhile")
def website_was_not_restarted(context: BehaveContext) -> None:
    """Until customers were served again, every instance of every program that serves it kept running."""
    dependencies.demand_no_restart(context.world)


@then("no instance of the application was taken out of service")
def no_instance_was_taken_out(context: BehaveContext) -> None:
    """The number of instances that receive requests was never lower than before the failure."""
    seen = served.taken_out(incident_of(context.world))
    expect(seen, served.never_taken_out(), "Instances were taken out of service although they could sell")


@then("the {part:Part} is taken out of service within {limit:Duration}")
def part_is_taken_out(context: BehaveContext, part: str, limit: Duration) -> None:
    """None of its instances can work, so none receives requests any more."""
    hung_instance.demand_all_out(context.world, part, limit)


@then("every part that stores no data runs on another machine")
def parts_have_moved(context: BehaveContext) -> None:
    """In the time that the settings allow; what stores something waits for its machine, and is named."""
    nodes.demand_moved(context.world)


@then("every setting is as it was before the first failure")
def settings_are_as_before(context: BehaveContext) -> None:
    """No label, setting or size was added, removed or changed, by whomever."""
    fault_injection.after_a_loss(context.world).demand_arrangement()
