"""A health check that runs a real operation on each component, instead of trusting its status page."""

from __future__ import annotations

import secrets
import time
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from holdfast import (
    Broken,
    ComplaintMatcher,
    HttpRequest,
    HttpResponse,
    SqlError,
    World,
    attach_table,
    without_complaints,
)
from holdfast_examples.bud_stack.binding import platform
from holdfast_examples.bud_stack.binding.checks import describe_failures
from holdfast_examples.bud_stack.binding.platform import Platform, bearer_request, platform_of
from holdfast_examples.bud_stack.binding.work.forms import DEFAULT_MODEL
from holdfast_examples.common.binding import stores
from holdfast_examples.common.binding.capabilities import require_capabilities

Check = Callable[[Platform], Sequence[str]]  # returns the problems of one component


def _check_response(response: HttpResponse, field: str) -> Sequence[str]:
    """Return a problem unless the response has status 200 and this JSON field."""
    if problems := describe_failures([response]):
        return problems
    if response.json_field(field) is None:
        return [f"the response of {response.path} has no field `{field}`"]
    return []


def _internal_route_check(service: str, route: str, field: str, body: Any = None) -> Check:
    """Return a check that calls an internal route of the service, and expects this JSON field in the response."""
    method, path = route.split()
    return lambda system: _check_response(
        system.internal_client(service).ask(system.with_service_token(HttpRequest(method, path, body))), field
    )


def _check_application(system: Platform) -> Sequence[str]:
    """Log the operator in, and return the problems with using that session."""
    return _check_response(system.send(system.request_as(system.operator, "GET /users/me")), "user")


def _check_gateway(system: Platform) -> Sequence[str]:
    """List the models through the gateway with a new API key, and return the problems."""
    key = system.new_key(system.customer)["key"]
    return _check_response(system.service(platform.GATEWAY).ask(bearer_request(key, "GET /v1/models")), "data")


def _check_database(system: Platform) -> Sequence[str]:
    """Return the problems with the database schemas, such as a version that differs from the profile's."""
    problems = []
    if system.own.platform_tables:
        for name, expected in system.own.schemas.items():
            actual = system.rows("SELECT max(version) AS version FROM schema_migrations", database=name)[0]["version"]
            if actual != expected:
                problems.append(f"{name} has schema version {actual} instead of {expected}")
    return [*problems, *stores.schema_problems(system.database)]


def _check_cache(system: Platform) -> Sequence[str]:
    """Write a key to Redis and read it back. Return a problem if the value differs."""
    key = f"hf:{system.run}:{secrets.token_hex(4)}"
    value = secrets.token_hex(4)
    read_back = system.run_redis(["SET", key, value, "EX", "60"], ["GETDEL", key])[1]  # it expires if the read fails
    return [] if read_back == value else ["a value that was just written could not be read back"]


_SIMULATION = {
    "pretrained_model_uri": DEFAULT_MODEL,
    "input_tokens": 1,
    "output_tokens": 1,
    "concurrency": 1,
    "debug": True,
}
_USAGE_QUERY = {"from_date": "2100-01-01T00:00:00Z", "metrics": ["total_requests"]}  # an empty period is cheap
CHECKS: Mapping[str, Check] = {  # the stores come first, because their failure causes the others
    "database": _check_database,
    "cache": _check_cache,
    platform.APPLICATION: _check_application,
    platform.GATEWAY: _check_gateway,
    platform.CLUSTER_SERVICE: _internal_route_check(platform.CLUSTER_SERVICE, "GET /cluster/inventory", "clusters"),
    platform.SIMULATOR: _internal_route_check(
        platform.SIMULATOR, "POST /simulator/run", "recommendations", _SIMULATION
    ),
    platform.MODEL_SERVICE: _internal_route_check(platform.MODEL_SERVICE, "GET /model-info/catalogue", "models"),
    platform.USAGE_SERVICE: lambda system: _check_response(
        system.send(system.request_as(system.operator, "POST /metrics/aggregated", _USAGE_QUERY)),
        "summary.total_requests",
    ),
}


@dataclass(frozen=True, slots=True)
class HealthReport:
    """The problems of each component, and how long the whole health check took."""

    problems: Mapping[str, Sequence[str]]
    seconds: float

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """Describe each failing component, and the check's duration if it exceeds `limit` seconds."""
        problems = []
        for component, errors in self.problems.items():
            problems += [f"the {component}: {error}" for error in errors]
        if self.seconds > limit:
            problems.append(f"the health check took {self.seconds:.1f} s")
        return problems


def check_health(world: World) -> HealthReport:
    """Run a real operation on every component."""
    require_capabilities(world.installation.profile, "internal_routes", "example_models")
    return _run_checks(platform_of(world), CHECKS)


def _health_page_check(service: str) -> Check:
    """Return a check that the service's /health responds on the port that the profile gives."""
    return lambda system: describe_failures([system.service(service).ask(HttpRequest("GET", "/health"))])


def check_connections(world: World) -> HealthReport:
    """Check the stores and the profile's services, as far as the published platform's routes allow.

    A service that they cannot put to work is only asked for its health page.
    """
    system = platform_of(world)
    checks = {name: CHECKS[name] for name in ("database", "cache")}
    for service in system.profile.section("workloads"):
        if service in (platform.APPLICATION, platform.USAGE_SERVICE):
            checks[service] = CHECKS[service]
        elif service in CHECKS:
            checks[service] = _health_page_check(service)
    return _run_checks(system, checks)


def _run_checks(system: Platform, checks: Mapping[str, Check]) -> HealthReport:
    """Run every check, even after one has failed, and attach the results to the report."""
    problems: dict[str, Sequence[str]] = {}
    started_at = time.monotonic()
    for component, check in checks.items():
        try:
            problems[component] = check(system)
        except (Broken, SqlError, *stores.REDIS_ERRORS) as error:
            problems[component] = [" ".join(str(error).split())]
    attach_table(
        "Does the platform work?",
        ["component", "result"],
        [(component, "; ".join(errors) or "works") for component, errors in problems.items()],
    )
    return HealthReport(problems, time.monotonic() - started_at)


def finds_all_working(limit: float) -> ComplaintMatcher[HealthReport]:
    """Match a health check that found no problem and took at most `limit` seconds."""
    return without_complaints(
        f"every component works, checked within {limit:g} s", lambda health: health.late_or_failed(limit)
    )


def reports_exactly(components: Collection[str]) -> ComplaintMatcher[HealthReport]:
    """Match a health check that reports exactly these components as failing."""

    def complaints(health: HealthReport) -> list[str]:
        problems = [f"the {name} is reported as healthy" for name in components if not health.problems.get(name)]
        for name, errors in health.problems.items():
            if errors and name not in components:
                problems.append(f"the {name} is also reported as failing: {errors[0]}")
        return problems

    return without_complaints(f"only the {' and the '.join(components)} are reported as failing", complaints)
