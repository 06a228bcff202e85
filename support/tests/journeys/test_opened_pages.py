"""The steps that open a page and check it, against the fake shop and the real observer."""

from __future__ import annotations

import pytest

from holdfast.base.errors import Broken, Unknown
from holdfast.base.limits import Limits
from holdfast.checks import part_health
from holdfast.checks.web import customers, opened_page
from support.tests.journeys.lab import API, FORMS, Lab, Scenario
from support.tests.journeys.shop import ShopResponse, redirect_to, running_shop


def visit(scenario: Scenario, path: str = "", who: str = "a customer") -> opened_page.OpenedPage:
    customers.visit_page(scenario.world, who, path)
    return opened_page.latest(scenario.world)


def test_a_page_is_checked_after_its_redirects(lab: Lab) -> None:
    lab.shop.pages |= {"GET /old": redirect_to("/new"), "GET /new": ShopResponse(200, "<p>Rings &amp; <b>more</b></p>")}
    page = visit(lab.scenario(page="/old"))
    opened_page.assert_status(page, 200)
    opened_page.assert_loaded_within(page, 60)
    opened_page.assert_contains(page, "Rings & more")
    opened_page.assert_lacks(page, "Sorry")
    with pytest.raises(Broken, match=r'(?s)"/old" does not contain "Hats".*Expected.*/new, then status 200: Rings'):
        opened_page.assert_contains(page, "Hats")
    with pytest.raises(Broken, match="s to load"):
        opened_page.assert_loaded_within(page, 0)


def test_an_error_page_passes_only_the_steps_that_expect_it(lab: Lab) -> None:
    lab.shop.pages["GET /gone"] = ShopResponse(404, "No such ring")
    page = visit(lab.scenario(), "/gone")
    with pytest.raises(Broken, match="did not load"):
        opened_page.assert_contains(page, "ring")
    opened_page.assert_status(page, 404)
    opened_page.assert_contains(page, "ring")
    with pytest.raises(Broken, match="did not load"):
        opened_page.assert_lacks(page, "Sorry")
    with pytest.raises(Broken, match="did not load"):
        opened_page.assert_loaded_within(page, 60)


def test_no_other_host_is_requested_even_if_an_action_names_it(lab: Lab) -> None:
    with running_shop() as other:
        url = f"http://127.0.0.1:{other.port}/"
        lab.shop.pages["GET /away"] = redirect_to(url)
        scenario = lab.scenario({"pays": {"get": url}})
        with pytest.raises(Broken, match="does not follow"):
            opened_page.assert_loaded(visit(scenario, "/away"))
        for path in (url, url.removeprefix("http:")):
            with pytest.raises(Unknown, match="path on the website"):
                visit(scenario, path)
        assert other.received == []


def test_a_page_is_opened_in_the_customers_session(lab: Lab) -> None:
    scenario = lab.scenario(FORMS)
    opened_page.assert_loaded(visit(scenario, "/login/"))
    scenario.does("Alice", "signs in")
    opened_page.assert_loaded(visit(scenario, "/orders", "Alice"))
    with pytest.raises(Broken, match="redirected to a sign-in page"):
        opened_page.assert_status(visit(scenario, "/orders", "Bob"), 200)
    with pytest.raises(Unknown, match="no earlier step has set"):
        visit(scenario, "/orders/{order}")


def test_an_unreadable_page_does_not_pass_for_lacking_a_text(lab: Lab) -> None:
    lab.shop.pages["GET /packed"] = ShopResponse(200, "Sorry", [("Content-Encoding", "br")])
    with pytest.raises(Unknown, match="compressed"):
        opened_page.assert_lacks(visit(lab.scenario(), "/packed"), "Sorry")


def test_the_response_to_an_action_is_checked_without_showing_its_token(lab: Lab) -> None:
    scenario = lab.scenario(API)
    scenario.world.things.put(opened_page.PagesAreChecked())
    scenario.does("a customer", "signs in")
    with pytest.raises(Broken, match='The response to "signs in"') as failure:
        opened_page.assert_contains(opened_page.latest(scenario.world), "Welcome")
    assert not any(token in str(failure.value) for token in lab.shop.issued)
    scenario.does("a customer", "orders 2 rings")
    opened_page.assert_status(opened_page.latest(scenario.world), 201)
    assert scenario.run_clean_ups() == []


def test_a_website_is_healthy_only_while_it_serves_its_page(lab: Lab) -> None:
    world = lab.scenario().world
    world.suite.limits = Limits()
    part_health.assert_healthy(world, "website")
    world.suite.limits = Limits(at_rest=0)
    lab.shop.pages["GET /"] = ShopResponse(500)
    with pytest.raises(Unknown, match=r"(?s)cannot start.*not healthy.*500"):
        part_health.require_healthy(world, "website")
