"""Runs the steps in which a customer performs actions of the profile, once or as the scenario's traffic."""

from __future__ import annotations

from dataclasses import dataclass, field
from functools import partial
from typing import Any

from holdfast.base.waiting import Unknown
from holdfast.checks.web import outside, visitors
from holdfast.checks.web.generic_system import GenericSystem
from holdfast.checks.web.observer_blocked import refuse_if_blocked
from holdfast.journeys import repeated
from holdfast.journeys.customer import Customer, Shared
from holdfast.journeys.once import perform
from holdfast.journeys.step_text import filled, name_of, refuse_waiting, rows_of, understood
from holdfast.profiles.sentences import Said
from holdfast.scenario.traffic import guard as traffic_guard
from holdfast.scenario.traffic.guard import guard_of
from holdfast.scenario.world import World


@dataclass(slots=True)
class Customers:
    """Those of one scenario, by name and website."""

    shared: Shared = field(default_factory=Shared)
    systems: dict[str, GenericSystem] = field(default_factory=dict)
    known: dict[tuple[str, str], Customer] = field(default_factory=dict)


def demand_done(world: World, who: str, text: str, table: Any = None, within: float = 0.0) -> None:
    """Raises Broken when an answer is not as its action expects. `within`: seconds for which the last one may take."""
    customer, said = _customer(world, who, text)
    for row in rows_of(table, customer.actions, said):
        made = filled(customer.script(), said, [row], customer.name)
        if within:
            refuse_waiting(made)
            made.steps[-1]["wait_s"] = float(within)
        perform(customer, made, f"{who} {text}")


def repeat(world: World, who: str, text: str, table: Any = None) -> None:
    """Makes these actions the scenario's traffic; with a table, each attempt goes through all its rows."""
    if world.find_traffic():
        raise Unknown('the scenario has its traffic already: name all actions in one step, joined by "and"')
    customer, said = _customer(world, who, text)
    made = filled(customer.script(repeated=True), said, rows_of(table, customer.actions, said), customer.name)
    if not guard_of(world).struck:
        repeated.demand_room(customer, made)
    system, begin = customer.system, partial(repeated.start, customer, made, text)
    traffic_guard.begin(world, outside.beside(system, begin, system.pace(repeated.RATE)))


def _customer(world: World, who: str, text: str) -> tuple[Customer, list[Said]]:
    site, said = understood(world.installation.profile, text)
    if not (all_of := world.things.find(Customers)):
        world.things.put(all_of := Customers())
    if site not in all_of.systems:
        system = all_of.systems[site] = GenericSystem(
            World(world.suite, world.scenario, site, things=world.things, clean_ups=world.clean_ups)
        )
        refuse_if_blocked(system, [visitors.open_page(system.website, system.profile.site)])
    system, name = all_of.systems[site], name_of(who)
    new = Customer(system, system.profile.site.actions, name, all_of.shared)
    return all_of.known.setdefault((name, site), new), said
