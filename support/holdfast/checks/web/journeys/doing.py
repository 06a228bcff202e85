"""The sentences of a scenario in which somebody does what the profile calls an action."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from holdfast.base.waiting import Unknown
from holdfast.checks.web import outside, visitors
from holdfast.checks.web.generic_system import GenericSystem
from holdfast.checks.web.journeys import repeated
from holdfast.checks.web.journeys.customer import Customer, Shared
from holdfast.checks.web.journeys.once import perform
from holdfast.checks.web.journeys.script import Given, Script
from holdfast.checks.web.observer_blocked import refuse_if_blocked
from holdfast.profiles import Profile, sentences
from holdfast.profiles.actions import Action, placeholders
from holdfast.profiles.sentences import Said
from holdfast.scenario.traffic import guard as traffic_guard
from holdfast.scenario.traffic.guard import guard_of
from holdfast.scenario.world import World

# "a customer" and "the customer" are one; "another customer" and "the other customer" a second; "Alice" is herself.
WHO = r"(?:[Aa]nother|[Tt]he other|[Aa]n?|[Tt]he) [^\W\d]+|[A-Z][^\W\d]+"


@dataclass(slots=True)
class Customers:
    """Those of one scenario, by name and website."""

    shared: Shared = field(default_factory=Shared)
    systems: dict[str, GenericSystem] = field(default_factory=dict)
    known: dict[tuple[str, str], Customer] = field(default_factory=dict)


def pattern(profiles: Iterable[Profile]) -> str:
    """The regular expression of one action of these profiles, or of several that are joined by commas and "and"."""
    one = "|".join(map(sentences.pattern, names(profiles))) or "(?!)"
    return f"(?:{one})(?:{sentences.AND}(?:{one}))*"


def names(profiles: Iterable[Profile]) -> list[str]:
    return list(dict.fromkeys(name for one in profiles for site in one.web.values() for name in site.actions))


def name_of(who: str) -> str:
    """What {customer} stands for: customer, othercustomer or alice."""
    return re.sub(r"^(?:an?|the) | ", "", who.lower().replace("another ", "other "))


def understood(profile: Profile, text: str) -> tuple[str, list[Said]]:
    """The first website that has all of these actions, and these. Raises Unknown when none has."""
    for name, site in profile.web.items():
        if said := sentences.all_said(text, list(site.actions)):
            return name, said
    raise Unknown(f'"{text}" is not among the actions of one website of the profile')


def rows_of(table: Any, actions: Mapping[str, Action], said: Sequence[Said]) -> list[Given]:
    """The values of each row of a step's table; one empty row without it. Raises Unknown for an unused column."""
    if table is None:
        return [()]
    columns = [heading.replace(" ", "_") for heading in table.headings]
    parts = [action.model_dump() for one in said for action in sentences.within(actions, one.name)]
    used = {name for name in placeholders(parts) if ":" not in name} - set(sentences.BUILT_IN)
    if unused := [one for one in columns if one not in used]:
        raise Unknown(
            f'the table has the column "{unused[0]}", which the action does not use{sentences.hint(unused[0], used)}'
        )
    if twice := [one for one in columns if any(one in each.values for each in said)]:
        raise Unknown(f'the table has the column "{twice[0]}", but the sentence gives that value already')
    if not table.rows:
        raise Unknown("the table has no row below its headings, so nothing would be done")
    texts = {name for part in parts for name, usual in part["values"].items() if isinstance(usual, str)}
    return [
        [(name, _cell(cell, text=name in texts)) for name, cell in zip(columns, row.cells, strict=True)]
        for row in table.rows
    ]


def _cell(cell: str, *, text: bool) -> Any:
    value = sentences.value_of(cell)
    return cell if text and not isinstance(value, str) else value


def filled(made: Script, said: Sequence[Said], rows: Sequence[Given], name: str) -> Script:
    """With these actions, once for each row."""
    for row in rows:
        for one in said:
            made.add(one, [("customer", name), *row])
    return made


def demand_done(world: World, who: str, text: str, table: Any = None, within: float = 0.0) -> None:
    """Raises Broken when an answer is not as its action expects. `within`: seconds for which the last one may take."""
    customer, said = _customer(world, who, text)
    for row in rows_of(table, customer.actions, said):
        made = filled(customer.script(), said, [row], customer.name)
        if within:
            refuse_waiting(made)
            made.steps[-1]["wait_s"] = float(within)
        perform(customer, made, f"{who} {text}")


def refuse_waiting(made: Script) -> None:
    """Raises Unknown when asking again would create something again."""
    if made.steps[-1]["writes"]:
        raise Unknown(f'"{made.steps[-1]["sentence"]}" writes, so it cannot be repeated until some time is over')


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
