"""The store's promises on its fixed products, against real processes that lack the example's own routes."""

from __future__ import annotations

import tempfile
import threading
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack
from decimal import Decimal
from pathlib import Path
from typing import Any

import pytest
from ref_processes import HTTP_CLIENT, Postgres
from ref_testing import until

from holdfast.base.errors import Broken, Skipped, Unknown
from holdfast.base.expect import expect
from holdfast.observer.clients.http import HttpRequest, HttpResponse
from holdfast.profiles import load_profile
from holdfast.scenario.world import World
from holdfast_examples.common.binding.rejections import is_rejected_because
from holdfast_examples.common.binding.sales import costs
from holdfast_examples.common.tests.scenario_coverage import promises_by_coverage, published, scenarios
from holdfast_examples.hello_dd.binding import (
    api,
    calls,
    customers,
    health,
    mixed_traffic,
    orders,
    pages,
    products,
    reasons,
    reports,
    request_numbers,
)
from holdfast_examples.hello_dd.binding.installation import HelloDD
from holdfast_examples.hello_dd.binding.store import PRICE, STOCK, Product, store_of
from holdfast_examples.hello_dd.binding.victims import OWN
from holdfast_examples.hello_dd.tests.real_store import HOME, PASSWORDS, Store
from support.tests.controls.control import fake
from support.tests.fakes.platforms import on_cluster
from support.tests.marks import marks_tests

PUBLISHED = published("hello-dd")
Begin = Callable[..., World]


class DirectClient:
    """An HTTP client for one service, in place of the observer."""

    def __init__(self, url: str) -> None:
        self.base = url

    def ask(self, call: HttpRequest) -> HttpResponse:
        headers = {name: value for name, value in call.headers.items() if value}
        response = HTTP_CLIENT.request(call.method, self.base + call.path, json=call.body, headers=headers)
        return HttpResponse(call.method, call.path, response.status_code, response.text, dict(response.headers), 0.0)

    def send_all(self, calls: Sequence[HttpRequest], at_once: int = 0) -> list[HttpResponse]:
        return [self.ask(call) for call in calls]


@pytest.fixture(scope="module")
@marks_tests("servers")
def documented(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Store]:
    with tempfile.TemporaryDirectory(prefix="hello-dd-") as folder, ExitStack() as cleanup:
        postgres = Postgres(Path(folder), HOME / "manifests" / "store.sql", PASSWORDS)
        cleanup.callback(postgres.stop)
        store = Store(tmp_path_factory.mktemp("store"), postgres, cleanup, DOCUMENTED_ONLY="true")
        until(store.whole)
        yield store


@pytest.fixture
def begin(documented: Store) -> Iterator[Begin]:
    """Yield a function that creates a world with the published profile. Its keywords override keys of `own`."""
    programs, worlds = documented.programs, []
    clients = {STOCK: DirectClient(programs["inventory"].url), PRICE: DirectClient(programs["pricing"].url)}

    def scenario(**own: Any) -> World:
        profile = PUBLISHED.model_copy(update={"own": PUBLISHED.own | own})
        world = World(
            fake(
                profile=profile,
                cluster=None,
                platform=on_cluster(None),
                run="r1",
                observer=None,
                check_lease=lambda: None,
            ),
            "hd",
        )
        system: Any = HelloDD(world)
        system.service, system.website = clients.__getitem__, DirectClient(programs["gateway"].url)
        world.installation = system
        worlds.append(world)
        return world

    yield scenario
    for world in worlds:
        world.clean_ups.run()


def with_product(world: World) -> World:
    world.things.put(store_of(world).in_stock())
    return world


def test_documented_only_removes_the_extra_routes(documented: Store) -> None:
    stock, price = (DirectClient(documented.programs[name].url) for name in ("inventory", "pricing"))
    assert stock.ask(api.add_product("acc-1", 1)).status == price.ask(api.set_price("123", "1.00")).status == 405
    assert stock.ask(api.set_stock("123", 1)).status == 405
    assert (
        documented.customer.get(f"/api/v1/orders/{documented.order({'505': 1}).json()['orderId']}").status_code == 404
    )


def test_each_scenario_counts_from_the_stock_that_it_finds(begin: Begin) -> None:
    for _ in range(2):
        world = with_product(begin())
        expect(orders.buy(world, 2), costs(Decimal("2599.98")), "The sale")
        orders.require_stock_reduced(world, 2)
        with pytest.raises(Broken, match="There should be"):
            orders.require_stock_reduced(world, 0)
        left = world.things.get(Product).left - 2
        expect(orders.buy(world, left + 1), is_rejected_because(reasons.insufficient_stock(left)), "The order")
        world.clean_ups.run()


def test_pages_are_compared_with_what_the_services_say(begin: Begin, documented: Store) -> None:
    world = with_product(begin())
    for opened in (pages.open_page(world, known=True), pages.check_products(world, 8, with_unknown=True)):
        world.things.put(opened)
        expect(pages.pages_with_stored_rows(world), pages.show_correct_values(pages.SECTIONS), "The page")
    documented.order({"456": 1}).raise_for_status()  # now the page is stale
    with pytest.raises(Broken, match="reservedStock is 0 instead of 1"):
        expect(pages.pages_with_stored_rows(world), pages.show_correct_values(pages.SECTIONS), "The page")
    assert [pages.check_products(world, number).answers[0].status for number in (0, 101)] == [422, 422]


def test_a_change_of_the_stock_is_seen_without_the_tables(begin: Begin, documented: Store) -> None:
    attempt = orders.place_invalid_orders(with_product(begin(products=["789"])), [{"mistake": "a quantity of zero"}])
    assert not attempt.changes()
    documented.order({"789": 1}).raise_for_status()
    assert attempt.changes() == ["the reserved stock is 1 instead of 0"]


def test_a_product_that_runs_out_is_passed_over_and_too_little_stock_skips(begin: Begin, documented: Store) -> None:
    documented.order({"101": 16}).raise_for_status()
    system = store_of(begin(products=[101, 202]))
    assert system.in_stock().id == "202"
    with pytest.raises(Skipped, match=r"10 pieces left: 101 has 9\. Restock one"):
        system.in_stock()
    with pytest.raises(Skipped, match="20000 pieces left"):
        customers.start_customer_traffic(fake(in_plenty=system.in_plenty, pace=float), "buying")
    with pytest.raises(Skipped, match="needs 8 products, and the profile names 2"):
        system.read_only_products(8)


def test_a_nonexistent_product_is_reported_as_a_profile_error(begin: Begin) -> None:
    with pytest.raises(Unknown, match=r"(?s)the product 999 could not be read from.*own\.products"):
        store_of(begin(products=["999"])).in_stock()


def test_a_service_that_does_not_respond_is_not_blamed_on_the_listed_products() -> None:
    with pytest.raises(Unknown) as unknown:
        products.require_product_field(PRICE, "123", HttpResponse("GET", "/", 0, "", {}, 0.0), "basePrice")
    assert "Start the price service" in str(unknown.value)
    assert "own.products" not in str(unknown.value)


def test_the_stock_is_read_where_the_real_service_tells_the_reserved_pieces(documented: Store) -> None:
    response = DirectClient(documented.programs["inventory"].url).ask(api.get_stock("404"))
    assert response.path == "/api/v1/products/404/stock"
    assert [response.json_field(name) for name in ("stockLevel", "reservedStock")] == [30, 0]


@pytest.mark.parametrize(("has_proxy", "called"), [(False, PRICE), (True, "fault-proxy:8002")])
def test_a_call_is_cut_off_at_the_address_that_the_gateway_calls(
    monkeypatch: pytest.MonkeyPatch, has_proxy: bool, called: str
) -> None:
    injected = []
    network = fake(
        destination=lambda _, name: name,
        disturb_calls=lambda _, pods, *arguments, cuts_one: (pods, arguments[2], cuts_one),
    )
    monkeypatch.setattr(calls, "network_of", lambda _: network)
    monkeypatch.setattr(calls, "inject_timed_fault", lambda _, begin: begin())
    monkeypatch.setattr(calls, "inject", lambda _, fault, __: injected.append(fault))
    profile = load_profile("hello-dd") if has_proxy else PUBLISHED
    system = fake(profile=profile, run="r1", parts=fake(ready_pods=lambda part: [fake(name=f"{part}-1")]))
    calls.cut_one_call(fake(installation=system, find_traffic=fake), PRICE)
    assert injected == [(["gateway-1"], called, True)]
    with pytest.raises(Unknown, match="needs traffic"):
        calls.cut_one_call(fake(installation=system, find_traffic=lambda: None), PRICE)


def test_scenarios_take_turns_with_the_fixed_products(begin: Begin) -> None:
    first, second = with_product(begin()), threading.Thread(target=with_product, args=[begin()])
    second.start()
    second.join(1)
    assert second.is_alive()
    first.clean_ups.run()
    second.join(10)
    assert not second.is_alive()


@pytest.mark.parametrize(
    ("door", "use"),
    [
        ("new_products", lambda world: store_of(world).create_product(1, Decimal(1))),
        ("new_products", lambda world: store_of(world).update_product(Product("123", 1, Decimal(1)), 2, Decimal(1))),
        ("store_tables", lambda world: store_of(world).stored("SELECT 1")),
        ("store_tables", lambda world: list(customers.Customers(fake(), "", "", system=store_of(world)).stored(""))),
        ("order_look_up", lambda world: store_of(world).look_up("ORD-1")),
        ("order_keys", lambda world: orders.buy_twice(world, 1, 1)),
        ("stock_release", lambda world: OWN[0].timed_faults["fails"](world, 1)),
        ("report_worker", reports.start_slow_report),
        ("store_telemetry", mixed_traffic.send_mixed_requests),
        ("failure_token", lambda world: health.simulate(world, staff=False)),
    ],
)
def test_a_disabled_capability_skips_even_an_untagged_scenario(
    begin: Begin, door: str, use: Callable[[World], object]
) -> None:
    with pytest.raises(Skipped) as skipped:
        use(begin())
    assert str(skipped.value) == PUBLISHED.unmet_need(f"own.{door}")


def test_a_request_id_is_found_in_logs_of_any_format() -> None:
    logs = {"gateway": "GET / r1", STOCK: '{"id": "r1"}', PRICE: "GET / r2"}
    system = fake(profile=PUBLISHED, namespace="", parts=fake(ready_pods=lambda part: [fake(name=part)]))
    system.platform = fake(logs=lambda _, pod, *__, **___: logs[pod])
    world = fake(installation=system, things=fake(latest=lambda _: fake(answers=[fake(sent_id="r1")])))
    assert request_numbers._not_logged(world) == ["1 of 1 requests are not in the log of the price service"]


def test_scenarios_that_parse_json_logs_are_tagged() -> None:
    reading = [
        tags for scenario, tags in scenarios("hello-dd") if any(" log of " in step.name for step in scenario.steps)
    ]
    assert reading
    assert all("needs.own.store_telemetry" in tags for tags in reading)


@pytest.mark.parametrize("platform", ["compose", "auto"])
def test_the_template_has_no_token_on_any_platform(monkeypatch: pytest.MonkeyPatch, platform: str) -> None:
    monkeypatch.setenv("HOLDFAST_PLATFORM", platform)
    assert published("hello-dd").unmet_need("own.failure_token")
    assert not load_profile("hello-dd").unmet_need("own.failure_token")


def test_the_number_of_promises_that_run_with_each_profile() -> None:
    example = load_profile("hello-dd")
    assert tuple(map(len, promises_by_coverage(example))) == (32, 0, 0)
    assert tuple(map(len, promises_by_coverage(PUBLISHED))) == (5, 18, 9)
    with_proxy = PUBLISHED.model_copy(update={"fault_proxy": example.fault_proxy, "traces": example.traces})
    assert tuple(map(len, promises_by_coverage(with_proxy))) == (16, 12, 4)
