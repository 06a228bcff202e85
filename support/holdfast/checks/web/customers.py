"""Runs the steps in which a customer performs actions of the profile, once or as the scenario's traffic."""

from __future__ import annotations

from dataclasses import dataclass, field
from functools import partial
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.checks.web import outside
from holdfast.checks.web.generic_system import GenericSystem
from holdfast.checks.web.observer_blocked import refuse_if_blocked
from holdfast.checks.web.pages import open_page
from holdfast.journeys import repeated
from holdfast.journeys.customer import Customer, Shared
from holdfast.journeys.once import perform
from holdfast.journeys.step_text import filled, name_of, refuse_waiting, rows_of, understood
from holdfast.profiles.sentences import Said
from holdfast.scenario.traffic import traffic_guard
from holdfast.scenario.traffic.traffic_guard import guard_of
from holdfast.scenario.world import World


@dataclass(slots=True)
class Customers:
    """The customers of one scenario, by name and website."""

    shared: Shared = field(default_factory=Shared)
    systems: dict[str, GenericSystem] = field(default_factory=dict)
    known: dict[tuple[str, str], Customer] = field(default_factory=dict)


def demand_done(world: World, who: str, text: str, table: Any = None, within: float = 0.0) -> None:
    """Have the customer `who` perform the actions that a step's `text` names, once for each row of the table.

    Raise Broken for an unexpected response. The last request is retried for up to `within` seconds.
    """
    customer, actions = _customer(world, who, text)
    for row in rows_of(table, customer.actions, actions):
        script = filled(customer.script(), actions, [row], customer.name)
        if within:
            refuse_waiting(script)
            script.steps[-1]["wait_s"] = float(within)
        perform(customer, script, f"{who} {text}")


def repeat(world: World, who: str, text: str, table: Any = None) -> None:
    """Repeat the actions that a step's `text` names as the scenario's continuous traffic.

    With a table, each attempt goes through all its rows.
    """
    if world.find_traffic():
        raise Unknown('the scenario has its traffic already: name all actions in one step, joined by "and"')
    customer, actions = _customer(world, who, text)
    rows = rows_of(table, customer.actions, actions)
    script = filled(customer.script(repeated=True), actions, rows, customer.name)
    if not guard_of(world).struck:
        repeated.demand_room(customer, script)
    start_at_rate = partial(repeated.start, customer, script, text)
    traffic = outside.beside(customer.system, start_at_rate, customer.system.pace(repeated.RATE))
    traffic_guard.start_traffic(world, traffic)


def _customer(world: World, who: str, text: str) -> tuple[Customer, list[Said]]:
    """Return the customer and the actions that a step names. A customer is created on first mention."""
    site, actions = understood(world.installation.profile, text)
    customers = world.things.find(Customers)
    if customers is None:
        customers = Customers()
        world.things.put(customers)
    system = customers.systems.get(site)
    if system is None:
        site_world = World(world.suite, world.scenario, site, things=world.things, clean_ups=world.clean_ups)
        system = customers.systems[site] = GenericSystem(site_world)
        refuse_if_blocked(system, [open_page(system.website, system.profile.site)])
    name = name_of(who)
    if (name, site) not in customers.known:
        customers.known[name, site] = Customer(system, system.profile.site.actions, name, customers.shared)
    return customers.known[name, site], actions
