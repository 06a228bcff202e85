"""Recovery after a failure: what works again, how soon, and whether any data was lost."""

from __future__ import annotations

from collections.abc import Callable

from holdfast.base.expect import expect
from holdfast.checks import dependencies, full_recovery, maintenance, nodes, rolling_drain, served
from holdfast.checks.web import read_back
from holdfast.checks.workloads import hung_pod
from holdfast.language.grammar import then
from holdfast.language.vocabulary import Duration
from holdfast.scenario.incident import incident_of
from holdfast.scenario.injection.injector import require_fault_injected
from holdfast.scenario.inspections.comparison import Comparison, has_no_differences
from holdfast.scenario.judging.judgement import keeps_the_promise
from holdfast.scenario.world import Context, World
from holdfast.stores.common import failover, isolated_member, ledger, split_brain


@then("customers {are_back:Back} again within {limit:Duration}")
def customers_are_back(context: Context, are_back: str, limit: Duration) -> None:
    """The downtime that customers saw is within the limit, even at the upper bound of the measurement."""
    judged = incident_of(context.world).judge(limit)
    headline = f"Customers {are_back} again within {limit}: {judged.verdict.reason}"
    expect(judged, keeps_the_promise(f"customers served within {limit}", value_in_headline=True), headline)


@then("customers {are_back:Back} again within {limit:Duration} {moment:Moment}")
def customers_are_back_after(context: Context, are_back: str, limit: Duration, moment: str) -> None:
    """Customers are served again in time, counted from a later moment such as the end of the failure."""
    judged = dependencies.MOMENTS[moment](context.world, limit)
    headline = f"Customers {are_back} again within {limit} {moment}: {judged.verdict.reason}"
    expect(judged, keeps_the_promise(f"customers served within {limit}", value_in_headline=True), headline)


@then("a new primary {store:Member} is elected")
def new_primary_is_elected(context: Context, store: str) -> None:
    """A replica has taken over and has confirmed new data."""
    failover.require_promotion(context.world, None, store)


@then("a new primary {store:Member} is elected within {limit:Duration}")
def new_primary_is_elected_in_time(context: Context, store: str, limit: Duration) -> None:
    """A replica has taken over and has confirmed new data, within the limit after the failure."""
    failover.require_promotion(context.world, limit, store)


@then("the {store:Store} accepts writes again within {limit:Duration}")
def store_accepts_writes_again(context: Context, store: str, limit: Duration) -> None:
    """Writes succeed again in time after the fault. If a cache lost its replicas, the time starts at their return."""
    failover.require_writes_resume(context.world, store, limit)


@then("the {store:Member} that is cut off stops confirming writes within {limit:Duration}")
def cut_off_member_stops_confirming(context: Context, store: str, limit: Duration) -> None:
    """The isolated member confirms no more writes, even to a client that still has a connection to it."""
    isolated_member.require_confirmations_stop(context.world, store, limit)


@then("the node is empty within {limit:Duration}")
def node_is_empty(context: Context, limit: Duration) -> None:
    """Every pod of the system has left the node, so nothing blocks its maintenance."""
    maintenance.assert_node_drained(context.world, limit)


@then("customers are served throughout, except for up to {limit:Duration} when a primary moves")
def customers_are_served_throughout(context: Context, limit: Duration) -> None:
    """No request fails while the nodes are drained in turn, but the drain of a primary's node may cost this long."""
    rolling_drain.assert_served_throughout(context.world, limit)


@then("there was never more than one {role:Role}")
def there_was_one_at_most(context: Context, role: str) -> None:
    """No two members have had this role at the same time since the failure."""
    role_holders = split_brain.collect_signs(context.world, role)
    headline = f"There was more than one {role} at the same time"
    expect(role_holders, split_brain.show_no_split_brain(), headline)


@then("the {part:Complete} is healthy again within {limit:Duration}")
def part_is_healthy_again(context: Context, part: str, limit: Duration) -> None:
    """All of the part's pods are there and work, also those that the failure hit. Running test writes succeed."""
    full_recovery.assert_fully_recovered(context.world, part, limit)


@then("every confirmed sale is stored exactly once")
def every_confirmed_sale_is_stored(context: Context) -> None:
    """Every confirmed sale is on every database member and in the shop's own list, and no stored data is damaged."""
    incident = incident_of(context.world)
    stored = ledger.read_stored(incident)
    expect(stored, ledger.keeps_what_was_confirmed(incident), "A confirmed sale is not stored as it was confirmed")


@then("everything that was confirmed to customers is stored exactly once")
def confirmed_things_are_there(context: Context) -> None:
    """Every confirmed record is read back through the application, as a customer would read it."""
    read_back.assert_every_write_once(context.world)


@then("the {kept:Keepsake} is still there")
def keepsake_is_still_there(context: Context, kept: Callable[[World], Comparison]) -> None:
    """Data that an earlier step saved is unchanged. A data store's other guarantees, such as order, also hold."""
    comparison = kept(context.world)
    expect(comparison, has_no_differences(), comparison.headline)


@then("no pod of the {part:Part} has restarted")
def no_pod_has_restarted(context: Context, part: str) -> None:
    """No pod that was ready before the fault has been removed, replaced or restarted."""
    pods = served.find_restarted_pods(incident_of(context.world), part)
    expect(pods, served.were_not_restarted(), f"A pod of the {part} did not keep running")


@then("no pod of the website was restarted during the outage")
def website_was_not_restarted(context: Context) -> None:
    """Until customers were served again, every pod of every workload behind the website kept running."""
    dependencies.assert_website_not_restarted(context.world)


@then("no pod of the application was taken out of service")
def no_pod_was_taken_out(context: Context) -> None:
    """The number of pods that receive requests was never lower than before the failure."""
    removals = served.find_pods_out_of_service(incident_of(context.world))
    expect(
        removals,
        served.stayed_in_service(),
        "Pods were taken out of service although they could still serve customers",
    )


@then("the {part:Part} is taken out of service within {limit:Duration}")
def part_is_taken_out(context: Context, part: str, limit: Duration) -> None:
    """Kubernetes stops routing requests to this workload's pods in time, since none of them can work."""
    hung_pod.assert_all_out_of_service(context.world, part, limit)


@then("every part that stores no data runs on another node")
def parts_have_moved(context: Context) -> None:
    """The failed node's stateless pods were rescheduled in time. Pods tied to that node are only listed."""
    nodes.assert_rescheduled(context.world)


@then("every setting is as it was before the first failure")
def settings_are_as_before(context: Context) -> None:
    """No label, setting or size was added, removed or changed, whether by holdfast or by anyone else."""
    require_fault_injected(context.world).require_no_drift()
