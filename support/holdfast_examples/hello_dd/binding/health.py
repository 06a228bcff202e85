"""The store's own health check: which services work, and failures that staff may simulate."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass

from holdfast import ComplaintMatcher, HttpResponse, World, without_complaints
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.rejections import RequestBatch
from holdfast_examples.hello_dd.binding import api
from holdfast_examples.hello_dd.binding.store import STOCK, store_of

# Whether somebody has the token of the staff, by the words of the features.
STAFF = {"with": True, "without": False}


@dataclass(frozen=True, slots=True)
class HealthCheck(RequestBatch):
    """Looks at the health of everything behind the gateway."""


def look_up(world: World) -> HealthCheck:
    """As anybody may."""
    return HealthCheck("The health check", [store_of(world).website.ask(api.health())])


def simulate(world: World, *, staff: bool) -> HealthCheck:
    """A failure of the stock service; whoever is not staff tries it at that service itself, too."""
    system = store_of(world)
    demand_open(system.profile, "failure_token")
    token = system.secret(system.own.failure_token or "") if staff else "guessed"
    answers = [system.website.ask(api.health("inventory", token))]
    answers += [] if staff else [system.service(STOCK).ask(api.simulate(token))]
    return HealthCheck("A simulated failure", answers)


def names_as_broken(services: Collection[str]) -> ComplaintMatcher[HealthCheck]:
    """Matches when exactly these services are said not to work, and every other one to work."""

    def complaints(check: HealthCheck) -> list[str]:
        return [text for answer in check.answers for text in _wrong(answer, services)]

    but = f" but the {' and the '.join(services)}" if services else ""
    return without_complaints(f"every service healthy{but}", complaints)


def _wrong(answer: HttpResponse, broken: Collection[str]) -> list[str]:
    told = answer.json_field("services" if answer.status == 200 else "error.details.services")
    status = [f"the health check was answered {answer.status or 'not at all'}: {answer.describe_error()}"]
    if not isinstance(told, dict):
        return status
    states = {service: told.get(name, {}).get("status") for service, name in api.BEHIND.items()}
    named = [
        f"the {service} is called {state or 'nothing at all'}"
        for service, state in states.items()
        if not state or (state == "healthy") == (service in broken)
    ]
    return named if answer.status == (503 if broken else 200) else [*named, *status]
