"""Nine smoke checks that tell an operator whether the marketplace is ready."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any

from holdfast import ComplaintMatcher, SqlError, Unknown, World, attach_table, without_complaints
from holdfast_examples.common.binding import stores
from holdfast_examples.svetu.binding import rollout
from holdfast_examples.svetu.binding.api import LIST, LISTINGS, SERVICE
from holdfast_examples.svetu.binding.grpc import health_problem
from holdfast_examples.svetu.binding.market import DATABASES, DIRECT, FEATURE_FLAG, INVITED, market_of
from holdfast_examples.svetu.binding.visits import are_served_by, perform_action, use_search_index

_CHECK_TIMEOUT_S = 3.0
_LIST_ACTION, _SEARCH_ACTION = "ask for the listings of a seller", "search for a listing"
_CONCURRENT_READERS = 10
_FORWARDING_CHECK = "the monolith passes a request on to the listings service"


def _build_request_check(user_kind: str, action: str, user_count: int = 1) -> Callable[[World], Sequence[str]]:
    """Build a check in which users perform an action, and the listings service must serve them.

    While the rollout is switched off, the service has no listings or customers, so a request for the list only has
    to return 200. For invited users, only `client_errors` is checked then.
    """

    def check(world: World) -> Sequence[str]:
        system = market_of(world)
        switched_on = system.rollout.get(FEATURE_FLAG) == "true"
        if user_kind == INVITED and not switched_on:
            return system.client_errors()
        visits = perform_action(
            world, system.people(user_kind, user_count), action if switched_on else _LIST_ACTION, at_once=user_count
        )
        if not switched_on:
            return [str(response) for response in visits.answers if response.status != 200]
        if not system.own.side_headers and not all(visit.served_by for visit in visits.visits):
            raise Unknown("the calls to the listings service could not be counted while the request was made")
        problems = list(are_served_by(LISTINGS).complaints(visits))
        if action == _SEARCH_ACTION and system.own.search_index:
            problems.extend(use_search_index(system).complaints(visits))
        return problems

    return check


def _check_pod_health(world: World) -> Sequence[str]:
    """Return a message for each pod of the listings service that is not ready or fails its health check.

    The gRPC health check is made both for the whole server and for ListingsService by name.
    """
    system = market_of(world)
    pods = [pod for pod in system.parts.pods(LISTINGS) if not pod.leaving]
    if not pods:
        return ["the listings service has no pods"]
    problems = [f"{pod.name} is not ready" for pod in pods if not pod.ready]
    _, _, short_name = SERVICE.rpartition(".")
    for pod in pods:
        if system.own.grpc_health:
            check = partial(health_problem, system, f"{pod.ip}:{system.grpc_port}", _CHECK_TIMEOUT_S)
            problem = check() or check(f"{system.own.grpc_package}.{short_name}")
        else:
            problem = system.health_checks[LISTINGS](pod.ip, _CHECK_TIMEOUT_S)
        if problem:
            problems.append(problem)
    return problems


def _check_schema(database: str, world: World) -> Sequence[str]:
    """Return a message for each table or foreign key that the database lacks."""
    return list(stores.schema_problems(stores.postgres(world.installation, database)))


def _check_grpc_port(world: World) -> Sequence[str]:
    """Call the listings service through its Service, and return a message if that fails.

    The call is the gRPC health check, or a request for a list if the service has none.
    """
    system, entry = market_of(world), world.installation.profile.entry(LISTINGS)
    if not system.own.grpc_health:
        (caller,) = system.people(DIRECT, 1)
        responses = system.send_as_users([(caller, caller.build_request(LIST, system.new_listing(caller)))])
        return [str(response) for response in responses if response.status != 200]
    service = next(iter(entry.services))
    address = f"{system.platform.host_of(system.namespace, service)}:{entry.grpc}"
    problem = health_problem(system, address, _CHECK_TIMEOUT_S)
    return [f"{address}: {problem}"] if problem else []


# The nine smoke checks of svetu's test document, by their names in the feature. Each returns its problems.
CHECKS: Mapping[str, Callable[[World], Sequence[str]]] = {
    "every pod of the listings service reports that it is ready": _check_pod_health,
    "the listings service can be reached at its internal address": _check_grpc_port,
    "the listings service answers a first call": _build_request_check(DIRECT, _LIST_ACTION),
    **{f"the {name} has all its tables": partial(_check_schema, name) for name in DATABASES.values()},
    "a search finds a listing": _build_request_check(DIRECT, _SEARCH_ACTION),
    _FORWARDING_CHECK: _build_request_check(INVITED, "open a listing"),
    "the monolith uses the chosen roll-out settings": lambda world: rollout.inspect_rollout_settings(
        world
    ).differences(),
    "ten readers get a listing at the same moment": _build_request_check(DIRECT, "open a listing", _CONCURRENT_READERS),
}
HEALTH_CHECKS = (
    "every pod of the listings service reports that it is ready",
    "the listings service answers a first call",
)


@dataclass(frozen=True, slots=True)
class SmokeCheckResults:
    """The results of the smoke checks: for each check's name, its problems and its duration in seconds."""

    checks: Mapping[str, tuple[Sequence[str], float]]

    def complaints(self, limit: float) -> Sequence[str]:
        """Return a message for each check that failed or was slow, and one if together they took over
        `limit` seconds.
        """
        failures: list[str] = []
        delays: list[str] = []
        for name, (problems, seconds) in self.checks.items():
            failures.extend(f"{name}: {problem}" for problem in problems)
            if seconds > _CHECK_TIMEOUT_S:
                delays.append(f"{name}: the check took {seconds:.1f} s, and the limit is {_CHECK_TIMEOUT_S:g} s")
        total_s = sum(seconds for _, seconds in self.checks.values())
        if total_s > limit:
            delays.append(f"all checks together took {total_s:.1f} s, and the limit is {limit:g} s")
        return [*failures, *delays]


def pass_within(limit: float) -> ComplaintMatcher[SmokeCheckResults]:
    """Match if every smoke check passed, and together they took at most `limit` seconds."""
    return without_complaints(f"every check passed, all within {limit:g} s", lambda results: results.complaints(limit))


def read_check_names(table: Any) -> list[str]:
    """Return the column `check` of a step's table. Raise Unknown if it is missing, or names an unknown check."""
    names = [str(row.get("check")) for row in table or ()]
    if not names or set(names) - CHECKS.keys():
        raise Unknown(f"the step needs a table with the column `check`, and values from this list: {'; '.join(CHECKS)}")
    return names


def run_smoke_checks(world: World, names: Iterable[str] = CHECKS) -> SmokeCheckResults:
    """Run the named smoke checks (by default all) in order, and attach a table of the results to the report."""
    _ = world.installation.observer  # start it now, so that its start-up is not timed as part of a check
    checks: dict[str, tuple[Sequence[str], float]] = {}
    system = market_of(world)
    for name in names:
        if name == _FORWARDING_CHECK and not (
            system.rollout.get(FEATURE_FLAG) == "true" or system.own.market_telemetry
        ):
            world.remarks.append(f"The feature flag is off, so holdfast did not check that {name}.")
            continue
        started = time.monotonic()
        try:
            problems = CHECKS[name](world)
        except SqlError as error:
            problems = [str(error)]
        checks[name] = (problems, time.monotonic() - started)
    others_fail = any(problems for name, (problems, _) in checks.items() if name != _FORWARDING_CHECK)
    if _FORWARDING_CHECK in checks and not (others_fail or system.own.side_headers):
        system.require_reliable_counter()
    rows = [(name, "; ".join(problems) or "works", f"{seconds:.2f} s") for name, (problems, seconds) in checks.items()]
    attach_table("Is the marketplace ready?", ["check", "result", "took"], rows)
    return SmokeCheckResults(checks)


def count_database_connections(world: World) -> Mapping[str, int]:
    """Return the number of database connections of each ready pod of the listings service, by pod name.

    Raises Unknown if the database shows none from any of them.
    """
    system = market_of(world)
    rows = system.stored(LISTINGS, "SELECT host(client_addr) AS ip FROM pg_stat_activity")
    client_ips = [row["ip"] for row in rows]
    counts = {pod.name: client_ips.count(pod.ip) for pod in system.parts.ready_pods(LISTINGS)}
    if not any(counts.values()):
        raise Unknown("the listings database shows no connection from the IP address of any listings service pod")
    return counts


def are_at_most(limit: int) -> ComplaintMatcher[Mapping[str, int]]:
    """Match if no pod has more than `limit` database connections."""

    def complaints(counts: Mapping[str, int]) -> list[str]:
        return [f"{pod} has {count} database connections" for pod, count in counts.items() if count > limit]

    return without_complaints(f"at most {limit} database connections per pod", complaints)
