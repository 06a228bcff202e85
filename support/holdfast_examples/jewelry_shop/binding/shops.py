"""Creates test shops (tenants) for one scenario, and checks and deletes them when it ends."""

from __future__ import annotations

import secrets
import string
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field

from holdfast import HttpResponse, Skipped, Unknown, expect
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.jewelry_shop.binding.api import AnonymousClient, Body, OpenShop, Person, Sender, Session

_SUFFIX_LENGTH = 4  # enough to be unique, because the run and the scenario precede it
_DELETE_ATTEMPTS = 3
_MAX_SLUG_LENGTH = 60
_PASSWORD_BYTES = 18  # 24 characters, too many to guess


@dataclass(frozen=True, slots=True)
class SlugGenerator:
    """Generates unique slugs for the shops of one scenario."""

    run: str
    scenario: str  # unique even among scenarios that run in parallel
    _used_suffixes: set[str] = field(default_factory=set, repr=False)

    def slug(self) -> str:
        """Return a new, unique slug of the form e2e-<run>-<scenario>-<4 letters>."""
        suffix = _random_suffix()
        while suffix in self._used_suffixes:
            suffix = _random_suffix()
        self._used_suffixes.add(suffix)
        prefix = f"e2e-{self.run}-{self.scenario}"[: _MAX_SLUG_LENGTH - _SUFFIX_LENGTH - 1].rstrip("-")
        return f"{prefix}-{suffix}"


def _random_suffix() -> str:
    return "".join(secrets.choice(string.ascii_lowercase) for _ in range(_SUFFIX_LENGTH))


class ShopManager:
    """Opens and removes shops as the platform administrator."""

    def __init__(
        self,
        client: Sender,
        administrator: Callable[[], Person],
        naming: SlugGenerator,
        clean_up: Callable[[str, Callable[[], None]], None],
    ):
        self._visitor = AnonymousClient(client)
        self._administrator = administrator
        self._naming = naming
        self._clean_up = clean_up
        self.opened: list[OpenShop] = []
        self.before_removal: Callable[[OpenShop], None] = lambda _: None
        self.on_administrator_sign_in: Callable[[Session], None] = lambda _: None  # called before each shop is created

    def administrator(self) -> Session:
        """Sign in as the platform administrator, and return the session. Raise Broken if that fails."""
        person = self._administrator()
        response = self._visitor.sign_in(person.username, person.password)
        expect(response, has_http_status(200), "The platform administrator cannot sign in")
        return Session(self._visitor.http_client, str(response.json_field("access")))

    def request(self, company_name: str, slug: str = "") -> tuple[HttpResponse, OpenShop | None]:
        """Try to create a shop with a branch, a till and two users. Return the response, and the shop or None."""
        session = self.administrator()
        self.on_administrator_sign_in(session)
        name = slug or self._naming.slug()
        owner, employee = generate_users(name)
        # Registered before the request, so that the shop is removed even if the response is lost.
        responses: list[HttpResponse] = []
        self._clean_up(
            f"remove the shop {name}", lambda: None if _was_definitely_rejected(responses) else self._remove(name)
        )
        response = session.send("POST", "/api/platform/shops/", new_shop_body(company_name, name, owner, employee))
        responses.append(response)
        if response.status != 201:
            return response, None
        body = response.body
        ids = (
            str(body["tenant_id"]),
            str(body["slug"]),
            company_name,
            str(body["branch_id"]),
            str(body["terminal_id"]),
        )
        shop = OpenShop(*ids, owner, employee, response)
        self.opened.append(shop)
        return response, shop

    def open(self, company_name: str) -> OpenShop:
        """Create a shop, and return it. Raise Broken if the platform rejects the request."""
        response, shop = self.request(company_name)
        expect(response, has_http_status(201), f'The shop "{company_name}" could not be opened')
        if shop is None:
            raise Unknown(f"the response to the shop's creation lacks its ids: {response}")
        return shop

    def session(self, person: Person) -> Session:
        """Sign a shop's user in, and return the session. Raise Broken if that fails."""
        response = self._visitor.sign_in(person.username, person.password)
        expect(response, has_http_status(200), f"{person.role} of a new shop cannot sign in")
        return Session(self._visitor.http_client, str(response.json_field("access")))

    def _remove(self, slug: str) -> None:
        """Check the shop's books, and then delete it with all its rows. It is no error if the shop does not exist."""
        with suppress(Skipped):  # raised for a rate limit; a later run then removes the shop
            session = self._visitor.session(self._administrator())
            rows = [row for row in session.list_all(f"/api/platform/shops/?prefix={slug}") if row["slug"] == slug]
            try:
                self.check_and_release(slug)
            finally:
                for row in rows:
                    _require_deleted(delete(session, row))

    def check_and_release(self, slug: str) -> None:
        """Stop tracking the shop, and call the `before_removal` hook, which checks its books."""
        for shop in [shop for shop in self.opened if shop.slug == slug]:
            self.opened.remove(shop)
            self.before_removal(shop)


def delete(administrator: Session, row: Body) -> HttpResponse:
    """Delete a shop with all its data. `row` is its entry in the platform's list of shops.

    Retry after a 503, because the deletion can deadlock with one of the shop's running jobs.
    """
    for _ in range(_DELETE_ATTEMPTS):
        response = administrator.send("DELETE", f"/api/platform/shops/{row.get('id') or row['tenant_id']}/")
        if response.status != 503:
            break
    return response


def _was_definitely_rejected(responses: list[HttpResponse]) -> bool:
    """Return whether a response proves that the shop was not created, so that there is nothing to remove."""
    return any(400 <= response.status < 500 or response.json_field("outcome") == "not_done" for response in responses)


def _require_deleted(response: HttpResponse) -> None:
    """Raise Unknown unless the response says that the shop was deleted or was already gone."""
    if response.status not in (204, 404):
        raise Unknown(f"a test shop could not be removed: {response}")


def generate_users(slug: str) -> tuple[Person, Person]:
    """Generate credentials for the owner and the employee of a new shop."""
    suffix = secrets.token_hex(2)  # user names must be unique across shops, even if the slug is a duplicate
    return _user_with_random_password(f"{slug}.{suffix}.owner", "TENANT_OWNER"), _user_with_random_password(
        f"{slug}.{suffix}.till1", "TENANT_EMPLOYEE"
    )


def _user_with_random_password(username: str, role: str) -> Person:
    return Person(username, secrets.token_urlsafe(_PASSWORD_BYTES), role)


def new_shop_body(company_name: str, slug: str, owner: Person, employee: Person) -> Body:
    """Build the JSON body that describes a new shop, for the platform's API or the `own.open_shop` command."""
    return {
        "company_name": company_name,
        "slug": slug,
        "owner": _credentials(owner),
        "employee": _credentials(employee),
        "branch": {"name": "Main street"},
        "terminal": {"terminal_id": "till-1"},
    }


def _credentials(person: Person) -> dict[str, str]:
    """Return the user name, email address and password of a new user, as the API expects them."""
    return {"username": person.username, "email": f"{person.username}@example.test", "password": person.password}
