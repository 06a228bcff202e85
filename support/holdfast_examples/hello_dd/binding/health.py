"""Checks the store's health endpoint, which reports on each service and lets staff simulate failures."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass

from holdfast import Broken, ComplaintMatcher, HttpResponse, Unknown, World, without_complaints
from holdfast.plugin.faults import Hit, Means, Whom
from holdfast_examples.common.binding import shared_faults
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.rejections import RequestBatch
from holdfast_examples.common.binding.responses import describe_status
from holdfast_examples.hello_dd.binding import api, pages
from holdfast_examples.hello_dd.binding.store import GATEWAY, STOCK, store_of

# The word in a step -> whether the caller has the staff token.
STAFF = {"with": True, "without": False}
_NEEDS_TOKEN = (401, 403)
SIMULATION_HIT = Hit(Means("requests that simulate a failure"), Whom.OTHER, target="the circuit breaker of the gateway")


@dataclass(frozen=True, slots=True)
class HealthCheck(RequestBatch):
    """Responses from the health check of the services behind the gateway."""


def request_health(world: World) -> HealthCheck:
    """Request the store's health check, without a token."""
    return HealthCheck("The health check", [store_of(world).website.ask(api.health())])


def simulate(world: World, *, staff: bool) -> HealthCheck:
    """Ask the gateway to simulate a failure of the stock service, and return the responses.

    Unless `staff` is set, use a wrong token, and send the request directly to the stock service too.
    """
    system = store_of(world)
    require_capabilities(system.profile, "failure_token")
    token = system.secret(system.own.failure_token or "") if staff else "guessed"
    responses = [system.website.ask(api.health("inventory", token))]
    if not staff:
        responses.append(system.service(STOCK).ask(api.simulate_failure(token)))
    return HealthCheck("A request to simulate a failure", responses)


def simulate_at_every_pod(world: World, count: int) -> None:
    """Have each gateway pod simulate `count` failures of the stock service at once, which opens its circuit breaker.

    Raises Skipped if the store asks for a token, and the profile has none.
    """
    system = store_of(world)
    request = api.health("inventory", system.secret(system.own.failure_token) if system.own.failure_token else "")
    shared_faults.prepare_direct_fault(world)
    system.clean_up("wait until the gateway uses the stock service again", lambda: pages.await_complete(world))
    for pod in system.parts.ready_pods(GATEWAY):
        for response in system.pod_client(pod, GATEWAY).send_all([request] * count, count):
            if response.status in _NEEDS_TOKEN:
                require_capabilities(system.profile, "failure_token")
                raise Unknown("the store rejects the token for simulated failures: correct own.failure_token")
            if not response.status or 400 <= response.status < 500:
                raise Broken(f"The store cannot simulate a failure: the health check {describe_status(response)}.")


def reports_unhealthy(services: Collection[str]) -> ComplaintMatcher[HealthCheck]:
    """Match a health check that reports these services as unhealthy, and all others as healthy."""

    def complaints(check: HealthCheck) -> list[str]:
        problems: list[str] = []
        for response in check.answers:
            problems.extend(_health_problems(response, services))
        return problems

    description = "every service healthy"
    if services:
        description += " except the " + " and the ".join(services)
    return without_complaints(description, complaints)


def _health_problems(response: HttpResponse, unhealthy_services: Collection[str]) -> list[str]:
    """Describe each service whose health the response reports wrongly, and a wrong HTTP status."""
    reported = response.json_field("services" if response.status == 200 else "error.details.services")
    status_problem = f"the health check {describe_status(response)}: {response.describe_error()}"
    if not isinstance(reported, dict):
        return [status_problem]
    problems: list[str] = []
    for service, api_name in api.BACKEND_SERVICES.items():
        state = reported.get(api_name, {}).get("status")
        should_be_healthy = service not in unhealthy_services
        if not state:
            problems.append(f"the health check reports no status for the {service}")
        elif (state == "healthy") != should_be_healthy:
            problems.append(f"the {service} is reported as {state}")
    expected_status = 503 if unhealthy_services else 200
    if response.status != expected_status:
        problems.append(status_problem)
    return problems
