"""Who gets in: customers at the public entrances, and inside the network the system's own parts and no stranger."""

from __future__ import annotations

from holdfast.base.expect import expect
from holdfast.checks import network_policies
from holdfast.checks.web import certificates, ingress_nodes, outside, request_logs
from holdfast.runner.grammar import then, when
from holdfast.scenario.world import BehaveContext


@when("{number:Count} customers visit the shop under {name:Name}")
def customers_open_shop(context: BehaveContext, number: int, name: str) -> None:
    """So many customers come to the entrance, one after the other, and ask for this name."""
    context.world.things.put(request_logs.open_as_customers(context.world.installation, number, name))


@when("customers visit the website through every entrance")
def customers_visit_website(context: BehaveContext) -> None:
    """At each machine that lets customers in, ten for each instance; all must get the page of the public address."""
    context.world.things.put(visits := ingress_nodes.visit(context.world.installation))
    outside.demand_reached(context.world.installation, visits.pages.values())


@when("browsers check the certificate of the website at every entrance")
def browsers_check_certificate(context: BehaveContext) -> None:
    """They know the public authorities, and a private one if the profile names it."""
    context.world.things.put(certificates.look(context.world.installation))


@then("browsers trust the website for at least {days:Count} days")
def browsers_trust_website(context: BehaveContext, days: int) -> None:
    """Its certificate has its name, comes from a known authority, and nothing in its chain expires so soon."""
    seen = context.world.things.get(certificates.Certificates)
    expect(seen, certificates.are_trusted(), "Browsers do not trust the website")
    expect(seen, certificates.are_trusted(days), f"Browsers will stop trusting the website within {days} days")


@then("every request reaches the application")
def every_request_reaches_the_application(context: BehaveContext) -> None:
    """It is in the log of the application and, where the customers came from outside, in that of the front."""
    request_logs.demand_known(context.world)


@then("every running instance has served at least one of them")
def every_instance_has_served(context: BehaveContext) -> None:
    """No instance of the front or of the application stands idle while customers come."""
    request_logs.demand_spread(context.world)


@then("they are told that there is no such shop")
def they_are_told_that_there_is_no_shop(context: BehaveContext) -> None:
    """The entrance knows no such name."""
    asked = context.world.things.get(request_logs.CustomerRequests)
    expect(asked, request_logs.find_nobody(), "An unknown name leads somewhere")


@then("no request reaches the shop")
def no_request_reaches_the_shop(context: BehaveContext) -> None:
    """Neither the front nor the application has noted one."""
    request_logs.demand_unknown(context.world)


@when("{callers:Callers} try to reach {targets:Targets}")
def somebody_tries_to_reach(context: BehaveContext, callers: str, targets: str) -> None:
    """Each of them calls each instance on new connections, by its address and by its name."""
    context.world.things.put(network_policies.try_to_reach(context.world.installation, callers, targets))


@then("every attempt is blocked")
def every_attempt_is_blocked(context: BehaveContext) -> None:
    """Silence or a refusal, whoever was called."""
    attempts = context.world.things.get(network_policies.ConnectionAttempts)
    reason = "Somebody who has no business there reaches an inner part of the system"
    expect(attempts, network_policies.are_closed(), reason)
