"""The marketplace's harmless scenarios against its real processes, with the example's doors open and shut."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from market_customers import KEY

from holdfast.base.errors import Skipped
from holdfast.profiles import load_profile
from holdfast.scenario.world import World
from holdfast_examples.common.tests.near_system import PASSED, Json, NearSystem
from holdfast_examples.common.tests.near_system import shipped_steps as shipped_steps
from holdfast_examples.common.tests.shut_doors import promises_by_reach, published, scenarios, shut_for
from holdfast_examples.svetu.binding import breaker, customers, rollout, routing_logs, visits
from holdfast_examples.svetu.binding.market import market_of

pytest_plugins = ["real_market"]

EXAMPLE, PUBLISHED = load_profile("svetu"), published("svetu")
# The example's page for it has another path than the real one's.
_PAGES = {name: one.model_copy(update={"health": "/livez"}) for name, one in PUBLISHED.workloads.items()}
PUBLISHED = PUBLISHED.model_copy(update={"workloads": _PAGES})
# These look at Kubernetes' own objects or at the addresses of pods, or mind the settings of the other programs.
_ELSEWHERE = ("Each internal address", "Fifty readers", "Nine quick checks", "The marketplace runs with")
HARMLESS = [
    pytest.param(one, tags, id=one.name)
    for one, tags in scenarios("svetu")
    if "disruptive" not in tags and not one.name.startswith(_ELSEWHERE)
]


@pytest.fixture
def near(market: Any) -> NearSystem:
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
    return NearSystem(ports, programs, secrets | {"svetu-jwt-signing/private.pem": key}, market.monolith.settings)


def as_published(question: Json, answer: Json) -> Json:
    """Fails the test at a route or table of the example's own, and takes its headers and codes out of answers."""
    asked = question.get("url", "") + question.get("statement", "")
    for door in ("/readyz", "/metrics", "grpc.health", "marketplace_listings", "search_documents", "l.version"):
        if door in asked:
            pytest.fail(f"{door} was used")
    if question["kind"] == "http" and answer["status"] >= 400:
        answer["text"] = '{"error": "marketplace.refused"}'
    own = ("x-served-side", "x-fallback", "x-search-source")
    return answer | {"headers": {name: one for name, one in answer.get("headers", {}).items() if name not in own}}


@pytest.mark.parametrize(("scenario", "tags"), HARMLESS)
def test_with_open_doors_it_passes_and_with_shut_ones_it_is_never_red(
    near: NearSystem, scenario: Any, tags: set[str]
) -> None:
    assert near.play(scenario, EXAMPLE) == PASSED
    ended = near.play(scenario, PUBLISHED, as_published)
    assert ended in {PASSED, *map(PUBLISHED.lacking, shut_for(PUBLISHED, tags))}


def test_the_checks_after_each_scenario_use_no_shut_door(near: NearSystem) -> None:
    system = market_of(near.begin(PUBLISHED, as_published))
    assert [*system.unserved(), *system.damage()] == []
    assert system.exchanges["listings service"]("listings", 5) == ""
    assert system.ready_page == PUBLISHED.entry("monolith").health


@pytest.mark.parametrize(
    ("door", "use"),
    [
        ("side_headers", lambda world: customers.come(market_of(world), "using the marketplace")),
        ("side_headers", breaker.try_until_closed),
        ("side_headers", routing_logs.come_all),
        ("market_telemetry", breaker.figures),
        ("market_telemetry", rollout.settings),
        ("publish_keys", visits.again),
    ],
)
def test_a_shut_door_skips_a_disruptive_scenario_too(near: NearSystem, door: str, use: Callable[[World], Any]) -> None:
    with pytest.raises(Skipped, match=rf"\(profile key own\.{door}\)"):
        use(near.begin(PUBLISHED, as_published))


def test_the_service_is_called_under_the_package_of_the_profile(near: NearSystem) -> None:
    (listing,) = (
        one for one, _ in scenarios("svetu") if one.name == "The listings service carries out every operation"
    )
    renamed = PUBLISHED.model_copy(update={"own": PUBLISHED.own | {"grpc_package": "listingssvc.v1"}})
    called: list[str] = []

    def noting(question: Json, answer: Json) -> Json:
        called.append(question.get("url", ""))
        return answer

    with pytest.raises(AssertionError, match="UNIMPLEMENTED"):  # the example has only listings.v1
        near.play(listing, renamed, noting)
    assert called[0].endswith("/listingssvc.v1.ListingsService/CreateListing")


def test_general_sentences_that_read_the_json_of_logs_are_tagged() -> None:
    reading = [tags for one, tags in scenarios("svetu") if any("is in the log of" in step.name for step in one.steps)]
    assert reading
    assert all("needs.own.market_telemetry" in tags for tags in reading)


def test_so_many_promises_need_what_only_the_example_has() -> None:
    assert tuple(map(len, promises_by_reach(EXAMPLE))) == (38, 0, 0)  # SV-803 has no scenario
    assert tuple(map(len, promises_by_reach(PUBLISHED))) == (5, 4, 29)
