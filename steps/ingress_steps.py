"""Steps about network access: the ingress, its TLS certificates, and NetworkPolicies inside the cluster."""

from __future__ import annotations

from holdfast.base.expect import expect
from holdfast.checks import network_policies
from holdfast.checks.web import certificates, ingress_nodes, outside, request_logs
from holdfast.language.grammar import then, when
from holdfast.scenario.world import Context


@when("{number:Count} customers visit the shop under {name:Name}")
def customers_open_shop(context: Context, number: int, name: str) -> None:
    """Send this many requests to the ingress, one after another, with this host name."""
    context.world.things.put(request_logs.request_through_ingress(context.world.installation, number, name))


@when("customers visit the website through every ingress address")
def customers_visit_website(context: Context) -> None:
    """Request the website through each ingress node, ten times per pod. Expect the page of its public address."""
    visits = ingress_nodes.request_at_every_address(context.world.installation)
    context.world.things.put(visits)
    outside.require_reachable_from_outside(context.world.installation, visits.pages.values())


@when("browsers check the certificate of the website at every ingress address")
def browsers_check_certificate(context: Context) -> None:
    """Verify the TLS certificate at each ingress against the public CAs, and the profile's private CA if any."""
    context.world.things.put(certificates.read_certificates(context.world.installation))


@then("browsers trust the website for at least {days:Count} days")
def browsers_trust_website(context: Context, days: int) -> None:
    """The certificate matches the host name, has a trusted issuer, and nothing in its chain expires that soon."""
    presented = context.world.things.get(certificates.Certificates)
    expect(presented, certificates.are_trusted(), "Browsers do not trust the website's TLS certificate")
    expect(
        presented,
        certificates.are_trusted(days),
        f"The website's TLS certificate, or one in its chain, expires within {days} days",
    )


@then("every request reaches the application")
def every_request_reaches_the_application(context: Context) -> None:
    """Each request is in the application's log and, if it came from outside the cluster, in the proxy's log."""
    request_logs.assert_requests_logged(context.world)


@then("every running pod has served at least one request")
def every_pod_has_served(context: Context) -> None:
    """Every pod of the proxy and of the application has received at least one of the requests."""
    request_logs.assert_every_pod_served(context.world)


@then("the customers are told that there is no such shop")
def they_are_told_that_there_is_no_shop(context: Context) -> None:
    """The ingress rejects the requests, because it has no route for their host name."""
    requests = context.world.things.get(request_logs.CustomerRequests)
    expect(requests, request_logs.are_all_404(), "Requests for an unknown host name were not rejected")


@then("no request reaches the shop")
def no_request_reaches_the_shop(context: Context) -> None:
    """None of the requests appears in the logs of the proxy or the application."""
    request_logs.assert_requests_not_logged(context.world)


@when("{callers:Callers} try to reach {targets:Targets}")
def somebody_tries_to_reach(context: Context, callers: str, targets: str) -> None:
    """Open new connections from each caller to each target pod, by IP address and by DNS name."""
    context.world.things.put(network_policies.try_to_reach(context.world.installation, callers, targets))


@then("every attempt is blocked")
def every_attempt_is_blocked(context: Context) -> None:
    """Every connection attempt timed out or was refused."""
    attempts = context.world.things.get(network_policies.ConnectionAttempts)
    reason = "An unauthorised caller can connect to an internal part of the system"
    expect(attempts, network_policies.are_all_blocked(), reason)
