"""Signs users in, and checks their identity in the API's responses and in the database."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from holdfast import HttpResponse, Unknown, World, expect
from holdfast.plugin.checks import Comparison
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.common.binding.rows import differences, is_identical
from holdfast_examples.jewelry_shop.binding.api import AnonymousClient, Person, with_field_aliases
from holdfast_examples.jewelry_shop.binding.response_matchers import has_status_within
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of
from holdfast_examples.jewelry_shop.binding.store import TenantShop

ADMINISTRATOR = "administrator"


@dataclass(frozen=True, slots=True)
class SignInAttempt:
    """A user's sign-in request, with its response."""

    shop: str  # the user's tenant id; empty for the platform administrator
    person: Person
    previous_login: str  # the user's stored `last_login` before this request
    response: HttpResponse

    def expected(self) -> Mapping[str, Any]:
        """Return the user name, role and tenant id that the shop should report for this user."""
        return {"username": self.person.username, "role": self.person.role, "tenant_id": self.shop or None}

    def beside_stored(self, world: World) -> Comparison:
        """Compare the signed-in user with their database row. Raise Broken if the sign-in failed."""
        expect(self.response, has_http_status(200), "The sign-in failed")
        return compare_stored_user(shop_of(world), self)


def user_with_role(world: World, role: str) -> Person:
    """Return the credentials of the platform administrator, or of the owner or employee of the scenario's shop."""
    if role == ADMINISTRATOR:
        return shop_of(world).administrator()
    return world.things.get(TenantShop).person(role)


def sign_in(world: World, role: str) -> SignInAttempt:
    """Send one sign-in request with the correct password, as the user with this role."""
    system, person = shop_of(world), user_with_role(world, role)
    shop = "" if role == ADMINISTRATOR else world.things.get(TenantShop).shop.tenant_id
    last_login = last_sign_in(system, person)
    return SignInAttempt(
        shop, person, last_login, AnonymousClient(system.ingress_client).sign_in(person.username, person.password)
    )


def last_sign_in(system: Shop, person: Person) -> str:
    """Return the user's stored `last_login` time, or an empty string if they have never signed in."""
    rows = system.stored_data.person(person.username)
    return str(rows[0]["last_login"] or "") if rows else ""


def assert_recognised(world: World, role: str, limit: float) -> None:
    """Raise Broken unless the earlier sign-in succeeded within `limit` seconds, and identified the right user.

    Raise Unknown if the earlier step signed in a user with another role.
    """
    sign_in = world.things.get(SignInAttempt)
    if sign_in.person != user_with_role(world, role):
        raise Unknown(f"{sign_in.person.username} has signed in, not the {role}")
    expect(sign_in.response, has_status_within(200, limit), "A user with the right password could not sign in")
    expect(
        compare_reported_user(shop_of(world), sign_in), is_identical(), "The shop reports the wrong identity for a user"
    )


def compare_reported_user(system: Shop, sign_in: SignInAttempt) -> Comparison:
    """Compare the user name, role and shop in the sign-in response and the profile page with the expected ones."""
    user = sign_in.response.json_field("user") or {}
    expected = sign_in.expected()
    problems = [f"sign-in: {text}" for text in differences(expected, user, list(expected))]
    profile = system.shops.session(sign_in.person).profile()
    if profile.status != 200 or not isinstance(profile.body, dict):
        return Comparison("the user's identity", [*problems, f"the profile page: {profile.describe_error()}"])
    profile_fields = with_field_aliases(profile.body, tenant_id="tenant", branch_id="branch")
    problems += [f"profile page: {text}" for text in differences(expected, profile_fields, list(expected))]
    problems += [f"profile page: {text}" for text in differences(user, profile_fields, ["branch_id"])]
    return Comparison("the user's identity", problems)


def compare_stored_user(system: Shop, sign_in: SignInAttempt) -> Comparison:
    """Compare the user's database row with the sign-in response, and check that `last_login` was updated."""
    rows = system.stored_data.person(sign_in.person.username)
    if len(rows) != 1:
        return Comparison("the person", [f"{len(rows)} users are stored with that name instead of one"])
    expected, last_login = sign_in.expected(), str(rows[0]["last_login"] or "")
    problems = differences(expected, rows[0], list(expected))
    problems += differences(sign_in.response.json_field("user") or {}, rows[0], ["branch_id"])
    if not last_login or last_login == sign_in.previous_login:
        problems.append(f"the sign-in did not update last_login, which is {last_login or 'empty'}")
    return Comparison("the person", problems)
