"""Steps about a system's workloads: readiness, restarts, Services and volumes."""

from __future__ import annotations

from holdfast.base.expect import expect
from holdfast.base.waiting import throughout
from holdfast.checks import volumes
from holdfast.checks.inspections import inspect_system
from holdfast.checks.web import request_logs
from holdfast.checks.workloads import readiness, restarts
from holdfast.language.grammar import then, when
from holdfast.language.vocabulary import Duration
from holdfast.scenario.platform import services, workloads
from holdfast.scenario.world import Context


@then("every part was running within {limit:Duration} after the installation")
def every_part_is_running(context: Context, limit: Duration) -> None:
    """Every workload has the profile's number of pods, all ready and at the current revision."""
    seconds_left = inspect_system(context.world, readiness.WorkloadsReadiness, readiness.read).left(limit)
    observe = readiness.state_poller(context.world.installation)
    context.world.eventually(
        observe,
        workloads.have_all_pods_ready(),
        seconds_left,
        "A component of the system does not have all of its pods ready",
    )


@then("no part has crashed since the installation")
def no_part_has_crashed(context: Context) -> None:
    """No container has run out of memory, exited with an error, or is unable to start."""
    pod_states = inspect_system(context.world, restarts.ContainerSnapshot, restarts.read_container_snapshot)
    restarts.note_restarts_of_unknown_cause(pod_states)
    expect(pod_states, restarts.have_not_failed(), "A container of the system has crashed or cannot start")


@then("during the next {span:Duration} no part restarts")
def no_part_restarts(context: Context, span: Duration) -> None:
    """During this time, no pod is restarted, replaced or unable to run."""
    system = context.world.installation
    before = inspect_system(context.world, restarts.ContainerSnapshot, restarts.read_container_snapshot)
    matcher = restarts.kept_running_since(before)
    throughout(
        lambda _: restarts.read_container_snapshot(system),
        matcher,
        span,
        "A pod restarted, was replaced or cannot run",
        every=2.0,
    )


@then("each internal address leads to all of its ready pods, and to no others")
def each_address_leads_to_ready_pods(context: Context) -> None:
    """The endpoints of each Service are exactly its ready pods."""
    addresses = inspect_system(context.world, readiness.InternalAddresses, readiness.read_service_endpoints).addresses
    expect(addresses, services.have_ready_endpoints(), "A Service does not route to exactly the pods that are ready")


@then("every database and cache server keeps its data on a disk of its own")
def data_lies_on_own_disks(context: Context) -> None:
    """Each persistent volume has the profile's size, and really holds the data of one running server."""
    claims = inspect_system(context.world, volumes.ClaimInventory, volumes.read_claims)
    expect(
        claims,
        volumes.persist_all_data(),
        "A database or cache server does not keep its data on a persistent volume of the expected size",
    )


@when("the proxy calls the application at its internal address")
def proxy_calls_application(context: Context) -> None:
    """Send requests from a proxy pod to the application's Service, on every port in the profile."""
    context.world.things.put(request_logs.request_from_front_pod(context.world.installation))


@then("the answers come from the installed version")
def answers_come_from_installed_version(context: Context) -> None:
    """Every response reports the version that was installed."""
    matcher = request_logs.report_installed_version(context.world.installation.versions())
    expect(
        context.world.things.get(request_logs.CustomerRequests),
        matcher,
        "A response did not come from the installed version",
    )
