"""The parts of a system, how long they have been running, and the addresses under which they find each other."""

from __future__ import annotations

from holdfast.base.expect import expect
from holdfast.base.waiting import throughout
from holdfast.checks import volumes
from holdfast.checks.web import request_logs
from holdfast.checks.workloads import readiness, restarts
from holdfast.runner.grammar import then, when
from holdfast.runner.vocabulary import Duration
from holdfast.scenario.platform import services, workloads
from holdfast.scenario.world import BehaveContext


@then("every part was running within {limit:Duration} after the installation")
def every_part_is_running(context: BehaveContext, limit: Duration) -> None:
    """Every part is there in the agreed number, ready, and of the present revision."""
    left = context.world.things.get(readiness.WorkloadsReadiness).left(limit)
    observe = readiness.observer_of(context.world.installation)
    context.world.eventually(observe, workloads.are_complete(), left, "Not every part of the system is running")


@then("no part has crashed since the installation")
def no_part_has_crashed(context: BehaveContext) -> None:
    """Nothing ran out of memory, ended with an error, or is kept from starting."""
    seen = context.world.things.get(restarts.Lives)
    expect(seen, restarts.have_not_failed(), "A part of the system keeps crashing")


@then("during the next {span:Duration} no part restarts")
def no_part_restarts(context: BehaveContext, span: Duration) -> None:
    """All that time nothing is restarted, replaced or kept from running."""
    system, matcher = context.world.installation, restarts.go_on_undisturbed(context.world.things.get(restarts.Lives))
    throughout(lambda _: restarts.read_lives(system), matcher, span, "A part of the system restarts", every=2.0)


@then("each address leads to exactly the instances that work")
def each_address_leads_to_working_instances(context: BehaveContext) -> None:
    """No address leads to something dead, and none leaves out something living."""
    found = context.world.things.get(readiness.InternalAddresses).addresses
    expect(found, services.have_ready_endpoints(), "An internal address leads to the wrong place")


@then("every database and cache server keeps its data on a disk of its own")
def data_lies_on_own_disks(context: BehaveContext) -> None:
    """Each disk is there in the agreed size, and the data of one running server really lies on it."""
    seen = context.world.things.get(volumes.Claims)
    expect(seen, volumes.hold_the_data(), "The data of a database or cache server is not where it survives")


@when("the front calls the application at its internal address")
def front_opens_shop(context: BehaveContext) -> None:
    """An instance of the front asks the application, on every agreed port."""
    context.world.things.put(request_logs.ask_from_the_front(context.world.installation))


@then("the answers come from the installed version")
def answers_come_from_installed_version(context: BehaveContext) -> None:
    """Whoever answered tells the version that was installed."""
    matcher = request_logs.come_from(context.world.installation.versions())
    expect(context.world.things.get(request_logs.CustomerRequests), matcher, "Another version answers than expected")
