"""Runs the non-disruptive scenarios against real processes, with the example-only features (`own`) on and off."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from holdfast.base.errors import Skipped
from holdfast.profiles import load_profile
from holdfast.scenario.world import World
from holdfast_examples.common.tests.local_system import PASSED, Json, LocalSystem
from holdfast_examples.common.tests.local_system import shipped_steps as shipped_steps
from holdfast_examples.common.tests.scenario_coverage import promises_by_coverage, published, scenarios, unmet_needs
from holdfast_examples.svetu.binding import breaker, customers, rollout, routing_logs, visits
from holdfast_examples.svetu.binding.market import market_of
from holdfast_examples.svetu.tests.market_customers import KEY

pytest_plugins = ["holdfast_examples.svetu.tests.real_market"]

EXAMPLE, PUBLISHED = load_profile("svetu"), published("svetu")
# The example's health endpoint has a different path from the real marketplace's.
_WORKLOADS = {name: workload.model_copy(update={"health": "/livez"}) for name, workload in PUBLISHED.workloads.items()}
PUBLISHED = PUBLISHED.model_copy(update={"workloads": _WORKLOADS})
# These scenarios need Kubernetes objects, pod IP addresses, or the settings of the other programs.
_NEED_A_CLUSTER = ("Each internal address", "Fifty readers", "Nine quick checks", "The marketplace runs with")
HARMLESS = [
    pytest.param(scenario, tags, id=scenario.name)
    for scenario, tags in scenarios("svetu")
    if "disruptive" not in tags and not scenario.name.startswith(_NEED_A_CLUSTER)
]


@pytest.fixture
def near(market: Any) -> LocalSystem:
    """Return an adapter that runs scenarios against the local processes instead of a cluster."""
    ports = {
        "monolith:3000": int(market.monolith.settings["PORT"]),
        "listings:8086": int(market.listings.settings["PORT"]),
        "listings:50051": int(market.listings.settings["RPC_PORT"]),
        "svetu-postgres:5432": market.databases["monolith"].port,
        "listings-postgres:5433": market.databases["listings"].port,
    }
    secrets = {f"{name}-postgres-credentials/auditor-password": "auditor-word" for name in ("svetu", "listings")}
    key = KEY.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode()
    programs = {"monolith": market.monolith, "listings": market.listings}
    return LocalSystem(ports, programs, secrets | {"svetu-jwt-signing/private.pem": key}, market.monolith.settings)


def as_published(request: Json, response: Json) -> Json:
    """Imitate the real marketplace: strip the example's headers and error codes, and fail on its routes and tables."""
    target = request.get("url", "") + request.get("statement", "")
    for example_only in ("/readyz", "/metrics", "grpc.health", "marketplace_listings", "search_documents", "l.version"):
        if example_only in target:
            pytest.fail(f"{example_only} was used")
    if request["kind"] == "http" and response["status"] >= 400:
        response["text"] = '{"error": "marketplace.refused"}'
    example_headers = ("x-served-side", "x-fallback", "x-search-source")
    return response | {
        "headers": {name: value for name, value in response.get("headers", {}).items() if name not in example_headers}
    }


@pytest.mark.parametrize(("scenario", "tags"), HARMLESS)
def test_a_scenario_passes_on_the_example_and_passes_or_skips_with_the_published_profile(
    near: LocalSystem, scenario: Any, tags: set[str]
) -> None:
    assert near.play(scenario, EXAMPLE) == PASSED
    outcome = near.play(scenario, PUBLISHED, as_published)
    assert outcome in {PASSED, *map(PUBLISHED.unmet_need, unmet_needs(PUBLISHED, tags))}


def test_the_checks_after_each_scenario_use_no_disabled_feature(near: LocalSystem) -> None:
    system = market_of(near.begin(PUBLISHED, as_published))
    assert [*system.client_errors(), *system.find_corruption()] == []
    assert system.health_checks["listings service"]("listings", 5) == ""
    assert system.ready_page == PUBLISHED.entry("monolith").health


@pytest.mark.parametrize(
    ("door", "use"),
    [
        ("side_headers", lambda world: customers.start_traffic(market_of(world), "using the marketplace")),
        ("side_headers", breaker.try_until_closed),
        ("side_headers", routing_logs.visit_as_every_user_kind),
        ("market_telemetry", breaker.read_monolith_metrics),
        ("market_telemetry", rollout.inspect_rollout_settings),
        ("publish_keys", visits.repeat_last_requests),
    ],
)
def test_a_disabled_feature_skips_a_disruptive_scenario_too(
    near: LocalSystem, door: str, use: Callable[[World], Any]
) -> None:
    with pytest.raises(Skipped, match=rf"\(profile key own\.{door}\)"):
        use(near.begin(PUBLISHED, as_published))


def test_the_service_is_called_under_the_package_of_the_profile(near: LocalSystem) -> None:
    (every_operation,) = (
        scenario
        for scenario, _ in scenarios("svetu")
        if scenario.name == "The listings service carries out every operation"
    )
    renamed = PUBLISHED.model_copy(update={"own": PUBLISHED.own | {"grpc_package": "listingssvc.v1"}})
    called: list[str] = []

    def record_url(request: Json, response: Json) -> Json:
        called.append(request.get("url", ""))
        return response

    with pytest.raises(AssertionError, match="UNIMPLEMENTED"):  # the example has only listings.v1
        near.play(every_operation, renamed, record_url)
    assert called[0].endswith("/listingssvc.v1.ListingsService/CreateListing")


def test_scenarios_with_shared_steps_that_read_json_logs_are_tagged() -> None:
    reading = [
        tags for scenario, tags in scenarios("svetu") if any("is in the log of" in step.name for step in scenario.steps)
    ]
    assert reading
    assert all("needs.own.market_telemetry" in tags for tags in reading)


def test_number_of_promises_that_need_example_only_features() -> None:
    assert tuple(map(len, promises_by_coverage(EXAMPLE))) == (38, 0, 0)  # SV-803 has no scenario
    assert tuple(map(len, promises_by_coverage(PUBLISHED))) == (5, 4, 29)
