"""Runs the steps in which a customer opens a page, or performs actions of the profile once or as traffic."""

from __future__ import annotations

from dataclasses import dataclass, field
from functools import partial
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.checks.web import outside, visitors
from holdfast.checks.web.generic_system import GenericSystem
from holdfast.checks.web.observer_blocked import require_observer_not_blocked
from holdfast.checks.web.opened_page import OpenedPage, PagesAreChecked, why_cannot_open
from holdfast.checks.web.pages import BROWSER_HEADERS, open_page
from holdfast.facts.attach import attach_table
from holdfast.journeys import repeated
from holdfast.journeys.customer import Customer, SharedCustomerState
from holdfast.journeys.once import perform
from holdfast.journeys.script import Script
from holdfast.journeys.step_text import (
    add_actions,
    parse_actions,
    parse_customer_name,
    parse_table_rows,
    require_safe_to_poll,
)
from holdfast.observer.agent.journeys.performer import ActionResult, PageSnapshot
from holdfast.profiles.actions import Action
from holdfast.profiles.sentences import ActionMatch
from holdfast.scenario.traffic import traffic_guard
from holdfast.scenario.traffic.traffic_guard import guard_of
from holdfast.scenario.world import World

_PAGE_TIMEOUT_S = 30.0


@dataclass(slots=True)
class Customers:
    """The customers of one scenario, by name and website."""

    shared: SharedCustomerState = field(default_factory=SharedCustomerState)
    systems: dict[str, GenericSystem] = field(default_factory=dict)
    known: dict[tuple[str, str], Customer] = field(default_factory=dict)


def assert_actions_succeed(world: World, who: str, text: str, table: Any = None, within: float = 0.0) -> None:
    """Have the customer `who` perform the actions that a step's `text` names, once for each row of the table.

    Raise Broken for an unexpected response. The last request is retried for up to `within` seconds.
    """
    customer, actions = _resolve_customer_and_actions(world, who, text)
    for row in parse_table_rows(table, customer.actions, actions):
        script = add_actions(customer.script(), actions, [row], customer.name)
        if within:
            require_safe_to_poll(script)
            script.steps[-1]["wait_s"] = float(within)
        if world.things.find(PagesAreChecked):
            script.steps[-1] = {**script.steps[-1], "keeps_page": True}
        result = perform(customer, script, f"{who} {text}")
        if result.page:
            world.things.put(OpenedPage(f'The response to "{text}"', _snapshot_in(result), is_status_expected=True))


def visit_page(world: World, who: str, path: str = "") -> None:
    """Have the customer `who` request a path, by default the profile's page. Keep any response for later steps."""
    profile = world.installation.profile
    if reason := why_cannot_open(profile, path):
        raise Unknown(f"this step {reason}")
    customer = _find_or_create_customer(world, who, next(iter(profile.web)))
    target = path or profile.site.page
    name = "opens the page"
    action = Action(get=target, headers=BROWSER_HEADERS, follow=True, timeout_s=_PAGE_TIMEOUT_S)
    (request,) = Script({name: action}).add(ActionMatch(name, name, {})).steps
    result = customer.perform([{**request, "keeps_page": True, "stays_on_site": True}])
    customer.cookies = result.cookies
    response = _snapshot_in(result)
    if not path:  # many websites begin with their sign-in page
        response.led_to_sign_in = False
    world.things.put(OpenedPage(f'The page "{target}"', response))
    row = (f"GET {target}", response.summary, f"{response.seconds:.3f} s")
    attach_table("Requests", ["request", "response", "time"], [row])


def _snapshot_in(result: ActionResult) -> PageSnapshot:
    """Return the response that the observer has kept, or else why it has none."""
    return PageSnapshot(**result.page) if result.page else PageSnapshot(status=0, summary=result.came)


def repeat_actions(world: World, who: str, text: str, table: Any = None) -> None:
    """Repeat the actions that a step's `text` names as the scenario's continuous traffic.

    With a table, each attempt goes through all its rows.
    """
    if world.find_traffic():
        raise Unknown('the scenario has its traffic already: name all actions in one step, joined by "and"')
    customer, actions = _resolve_customer_and_actions(world, who, text)
    rows = parse_table_rows(table, customer.actions, actions)
    script = add_actions(customer.script(repeated=True), actions, rows, customer.name)
    if not guard_of(world).has_injected:
        repeated.require_space_for_writes(customer, script)
    customer.system.rate_of_step = world.installation.rate_of_step
    start_at_rate = partial(repeated.start, customer, script, text)
    rate = customer.system.pace(visitors.JOURNEY_RATE)
    traffic = outside.start_with_outside_traffic(customer.system, start_at_rate, rate)
    traffic_guard.start_traffic(world, traffic)


def _resolve_customer_and_actions(world: World, who: str, text: str) -> tuple[Customer, list[ActionMatch]]:
    """Return the customer and the actions that a step names. A customer is created on first mention."""
    site, actions = parse_actions(world.installation.profile, text)
    return _find_or_create_customer(world, who, site), actions


def _find_or_create_customer(world: World, who: str, site: str) -> Customer:
    customers = world.things.find(Customers)
    if customers is None:
        customers = Customers()
        world.things.put(customers)
    system = customers.systems.get(site)
    if system is None:
        site_world = World(world.suite, world.scenario, site, things=world.things, clean_ups=world.clean_ups)
        system = customers.systems[site] = GenericSystem(site_world)
        require_observer_not_blocked(system, [open_page(system.website, system.profile.site)])
    name = parse_customer_name(who)
    if (name, site) not in customers.known:
        customers.known[name, site] = Customer(system, system.profile.site.actions, name, customers.shared)
    return customers.known[name, site]
