"""People who sign in: does the shop know who they are, and is that what it has stored?"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from holdfast import HttpResponse, Unknown, World, expect
from holdfast.plugin.checks import Comparison
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.common.binding.rows import differences, is_identical
from holdfast_examples.jewelry_shop.binding.answers import answered_within
from holdfast_examples.jewelry_shop.binding.api import Person, Visitor, spelt_alike
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of
from holdfast_examples.jewelry_shop.binding.store import Store

ADMINISTRATOR = "administrator"


@dataclass(frozen=True, slots=True)
class SignIn:
    """An attempt of a person to sign in."""

    shop: str  # id of the shop that the person belongs to; empty: to none
    person: Person
    noted_before: str  # when the person was last noted to have signed in, before this
    answer: HttpResponse

    def expected(self) -> Mapping[str, Any]:
        """Who the person is, as the shop was opened."""
        return {"username": self.person.username, "role": self.person.role, "tenant_id": self.shop or None}

    def beside_stored(self, world: World) -> Comparison:
        """The person's row is the same as who signed in."""
        expect(self.answer, answered(200), "Nobody has signed in")
        return stored_person(shop_of(world), self)


def person_of(world: World, role: str) -> Person:
    """The platform administrator, who is there without a shop, or somebody of the scenario's shop."""
    if role == ADMINISTRATOR:
        return shop_of(world).administrator()
    return world.things.get(Store).person(role)


def sign_in(world: World, role: str) -> SignIn:
    """One attempt of somebody to sign in, with the right password."""
    system, person = shop_of(world), person_of(world, role)
    shop = "" if role == ADMINISTRATOR else world.things.get(Store).shop.tenant_id
    noted = last_sign_in(system, person)
    return SignIn(shop, person, noted, Visitor(system.way).sign_in(person.username, person.password))


def last_sign_in(system: Shop, person: Person) -> str:
    """When a person was last noted to have signed in; empty: never."""
    rows = system.truth.person(person.username)
    return str(rows[0]["last_login"] or "") if rows else ""


def demand_recognised(world: World, role: str, limit: float) -> None:
    """Raises Broken unless the shop answered in time and says who this is: in its answer and on the profile page.

    Raises Unknown when somebody else has signed in.
    """
    sign_in = world.things.get(SignIn)
    if sign_in.person != person_of(world, role):
        raise Unknown(f"{sign_in.person.username} has signed in, not the {role}")
    expect(sign_in.answer, answered_within(200, limit), "Somebody with the right password could not sign in")
    expect(recognised(shop_of(world), sign_in), is_identical(), "Somebody is taken for somebody else")


def recognised(system: Shop, sign_in: SignIn) -> Comparison:
    """The answer to the sign-in and the profile page name the person, the role and the shop."""
    user = sign_in.answer.json_field("user") or {}
    wanted = sign_in.expected()
    found = [f"sign-in: {text}" for text in differences(wanted, user, list(wanted))]
    profile = system.shops.session(sign_in.person).profile()
    if profile.status != 200 or not isinstance(profile.body, dict):
        return Comparison("who was recognised", [*found, f"the profile page: {profile.describe_error()}"])
    shown = spelt_alike(profile.body, tenant_id="tenant", branch_id="branch")
    found += [f"profile page: {text}" for text in differences(wanted, shown, list(wanted))]
    found += [f"profile page: {text}" for text in differences(user, shown, ["branch_id"])]
    return Comparison("who was recognised", found)


def stored_person(system: Shop, sign_in: SignIn) -> Comparison:
    """Name, role, shop and branch are stored as they were told, and the time of this sign-in is noted."""
    rows = system.truth.person(sign_in.person.username)
    if len(rows) != 1:
        return Comparison("the person", [f"{len(rows)} people are stored under that name"])
    wanted, noted = sign_in.expected(), str(rows[0]["last_login"] or "")
    found = differences(wanted, rows[0], list(wanted))
    found += differences(sign_in.answer.json_field("user") or {}, rows[0], ["branch_id"])
    if not noted or noted == sign_in.noted_before:
        found.append(f"the sign-in was not noted: the last one is of {noted or 'never'}")
    return Comparison("the person", found)
