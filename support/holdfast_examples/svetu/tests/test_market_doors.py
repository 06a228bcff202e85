"""Runs the non-disruptive scenarios against real processes, with the example-only features (`own`) on and off."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Any

import pytest
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from ref_testing import LOOPBACK_IP, free_port

from holdfast.base.errors import Skipped
from holdfast.profiles import load_profile
from holdfast.scenario.world import World
from holdfast_examples.common.tests.local_system import PASSED, Json, LocalSystem
from holdfast_examples.common.tests.local_system import shipped_steps as shipped_steps
from holdfast_examples.common.tests.scenario_coverage import promises_by_coverage, published, scenarios, unmet_needs
from holdfast_examples.svetu.binding import breaker, rollout, routing_logs, visits
from holdfast_examples.svetu.binding.market import market_of
from holdfast_examples.svetu.tests.market_customers import KEY

pytest_plugins = ["holdfast_examples.svetu.tests.real_market"]

EXAMPLE, PUBLISHED = load_profile("svetu"), published("svetu")
# These scenarios need Kubernetes objects, pod IP addresses, or the settings of the other programs.
_NEED_A_CLUSTER = ("Each internal address", "Fifty readers at", "Nine quick checks", "The marketplace runs with")
HARMLESS = [
    pytest.param(scenario, tags, id=scenario.name)
    for scenario, tags in scenarios("svetu")
    if "disruptive" not in tags and not scenario.name.startswith(_NEED_A_CLUSTER)
]


def local_system(market: Any, monolith: Any, listings: Any) -> LocalSystem:
    """Return an adapter that runs scenarios against these local processes instead of a cluster."""
    ports = {
        "monolith:3000": int(monolith.settings["PORT"]),
        "listings:8086": int(listings.settings["PORT"]),
        "listings:50051": int(listings.settings["RPC_PORT"]),
        "opensearch:9200": int(listings.settings.get("INDEX_API_PORT", 0)),
        "svetu-postgres:5432": market.databases["monolith"].port,
        "listings-postgres:5433": market.databases["listings"].port,
    }
    secrets = {f"{name}-postgres-credentials/auditor-password": "auditor-word" for name in ("svetu", "listings")}
    key = KEY.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode()
    programs = {"monolith": monolith, "listings": listings}
    return LocalSystem(ports, programs, secrets | {"svetu-jwt-signing/private.pem": key}, monolith.settings)


@pytest.fixture
def example(market: Any) -> LocalSystem:
    """Return the example with all its extras."""
    return local_system(market, market.monolith, market.listings)


@pytest.fixture(scope="module")
def near(running: Any) -> Iterator[LocalSystem]:
    """Start a second monolith and listings service on the same databases, with the example's extras switched off."""
    rpc_port = free_port()
    settings = {"DOCUMENTED_ONLY": "true", "LISTINGS_GRPC_URL": f"{LOOPBACK_IP}:{rpc_port}"}
    listings = running.start("listings", RPC_PORT=str(rpc_port), INDEX_API_PORT=str(free_port()), **settings)
    monolith = running.start("monolith", **settings)
    yield local_system(running, monolith, listings)
    monolith.kill()
    listings.kill()


def as_published(request: Json, response: Json) -> Json:
    """Fail on the routes, tables, columns and headers that the real marketplace lacks."""
    target = request.get("url", "") + request.get("statement", "")
    for example_only in ("/readyz", "grpc.health", "search_documents", "l.version"):
        if example_only in target:
            pytest.fail(f"{example_only} was used")
    assert not {"x-served-side", "x-fallback", "x-search-source"} & response.get("headers", {}).keys()
    if "//opensearch:" in target:
        assert "X-Request-ID" not in request["headers"]  # the real server rejects holdfast's form of it
    return response


@pytest.mark.parametrize(("scenario", "tags"), HARMLESS)
def test_a_scenario_passes_on_the_example_and_passes_or_skips_with_the_published_profile(
    example: LocalSystem, near: LocalSystem, scenario: Any, tags: set[str]
) -> None:
    assert example.play(scenario, EXAMPLE) == PASSED
    outcome = near.play(scenario, PUBLISHED, as_published)
    assert outcome in {PASSED, *map(PUBLISHED.unmet_need, unmet_needs(PUBLISHED, tags))}


def test_every_scenario_that_relies_on_the_counter_of_calls_runs_alone() -> None:
    counting = ("everybody is served by", "the metrics count every request", "the marketplace passes every check")
    found = [
        tags for scenario, tags in scenarios("svetu") if any(step.name.startswith(counting) for step in scenario.steps)
    ]
    assert found
    assert all(tags & {"serial", "disruptive"} for tags in found)


def test_the_checks_after_each_scenario_use_no_disabled_feature(near: LocalSystem) -> None:
    system = market_of(near.begin(PUBLISHED, as_published))
    assert [*system.client_errors(), *system.find_corruption()] == []
    assert system.health_checks["listings service"]("listings", 5) == ""
    assert system.ready_page == PUBLISHED.entry("monolith").health


@pytest.mark.parametrize(
    ("door", "use"),
    [
        ("side_headers", breaker.try_until_closed),
        ("side_headers", routing_logs.read_routing_logs),
        ("market_telemetry", breaker.read_monolith_metrics),
        ("market_telemetry", rollout.assert_invalid_percentages_logged),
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
    assert tuple(map(len, promises_by_coverage(PUBLISHED))) == (21, 11, 6)
