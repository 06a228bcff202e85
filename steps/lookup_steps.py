"""Read-only steps: inspect the platform, and check its configuration, service calls and replication."""

from __future__ import annotations

from holdfast.checks.calls import backoff, call_counts, order, traces
from holdfast.checks.inspections import (
    LookUp,
    assert_no_differences,
    store_with_primary,
    store_with_servers,
)
from holdfast.language.grammar import then, when
from holdfast.language.vocabulary import Duration
from holdfast.scenario.inspections.results import Inspection
from holdfast.scenario.world import Context
from holdfast.stores.common import health_checks
from holdfast.stores.common.external import store as external_store


@when("{subject:Subject} is looked up")
@when("{subject:Subjects} are looked up")
def subject_is_looked_up(context: Context, subject: LookUp) -> None:
    """Read the named part of the system, such as its health check, and keep the result for later steps."""
    context.world.things.put(subject(context.world))


@then("they are exactly as agreed")
def they_are_as_agreed(context: Context) -> None:
    """The inspected objects match the profile: nothing is missing, different or extra."""
    assert_no_differences(context.world.things.latest(Inspection))


@then("every answer comes within {limit:Duration}")
def every_answer_comes(context: Context, limit: Duration) -> None:
    """Every request got the expected response within the limit."""
    order.assert_responses_in_time(context.world, limit)


@then("the {service:Part} was called {times:Times} for each request")
def service_was_called(context: Context, service: str, times: int) -> None:
    """The service received exactly this many calls per request, including retries, even for a batch request."""
    call_counts.assert_call_count(context.world, service, times)


@then("the {service:Part} was not called for any request")
def service_was_left_alone(context: Context, service: str) -> None:
    """The requests were served without any call to this service."""
    call_counts.assert_call_count(context.world, service, 0)


@then("only the first {number:Count} requests reach the {service:Part}")
def only_first_requests_arrive(context: Context, number: int, service: str) -> None:
    """The first requests each cause one call to the service, and later ones none, as when a circuit breaker opens."""
    call_counts.assert_called_for_first_only(context.world, service, number)


@then("the {service:Part} is given at most {limit:Duration} to answer")
def service_is_given_at_most(context: Context, service: str, limit: Duration) -> None:
    """Each call to the service carries a deadline that is no longer than the limit."""
    call_counts.assert_grpc_deadline(context.world, service, limit)


@then("the {service:Part} is tried again every {pause:Duration} until it works")
def service_is_tried_again(context: Context, service: str, pause: Duration) -> None:
    """The failing service is called only once per interval, and is used normally again as soon as it recovers."""
    backoff.assert_backoff(context.world, service, pause)


@then("the trace shows within {limit:Duration} how long each service took")
def trace_shows_each_service(context: Context, limit: Duration) -> None:
    """Each service that handled a request has reported a span, and the spans form one connected trace."""
    traces.assert_traced(context.world, limit)


@then("the {store:Store} has exactly one primary")
def store_has_one_primary(context: Context, store: str) -> None:
    """All members of the store, and all records of its leadership, name the same primary."""
    health_checks.require_one_primary(context.world, store_with_primary(context.world, store))


@then("the address of the {store:Store} always leads to its primary")
def address_leads_to_primary(context: Context, store: str) -> None:
    """Each of several new connections to an external database or cache reaches a writable primary."""
    external_store.require_primary_at_address(store_with_primary(context.world, store))


@then("every replica of the {store:Store} follows the primary")
def every_replica_follows(context: Context, store: str) -> None:
    """No replica is missing or lagging, and the failover manager knows every member."""
    health_checks.require_replicas_follow(context.world, store_with_primary(context.world, store))


@then("the {store:Store} is configured to keep all confirmed data when its primary fails")
def store_keeps_data_when_primary_fails(context: Context, store: str) -> None:
    """The settings ensure that every write which the primary confirms is also on a replica or on disk."""
    health_checks.require_safe_settings(context.world, store_with_primary(context.world, store))


@then("the cache is configured to keep its data on disk")
def cache_keeps_data_on_disk(context: Context) -> None:
    """No setting makes a cache server restart without its data. The most recent writes can still be lost."""
    health_checks.require_safe_settings(context.world, store_with_primary(context.world, "cache"))


@then("every server of the {store:Store} is running and up to date")
def servers_are_there(context: Context, store: str) -> None:
    """No member of the store is missing, unresponsive or lagging."""
    health_checks.require_all_members_healthy(context.world, store_with_servers(context.world, store))


@then("the {store:Store} is configured to keep all confirmed data when one server fails")
def store_keeps_data_when_one_server_fails(context: Context, store: str) -> None:
    """The settings ensure that every confirmed write is on a second member, or on disk if there is only one."""
    health_checks.require_safe_settings(context.world, store_with_servers(context.world, store), "one server")


@then("the {store:Store} has {copies:Count} replicas that follow the primary")
def store_has_replicas(context: Context, copies: int, store: str) -> None:
    """This many replicas are in sync with the primary, so that each could take over."""
    inspected = store_with_primary(context.world, store)
    timeout = context.suite.limits.at_rest
    matcher = health_checks.has_replica_count(copies)
    context.world.eventually(inspected.leadership, matcher, timeout, "A replica is missing or lagging")
