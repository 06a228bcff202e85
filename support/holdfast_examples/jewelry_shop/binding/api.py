"""Clients for the shop's REST API, as the platform administrator and the staff of a shop use it."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Protocol

from holdfast import HttpResponse, Unknown

Body = dict[str, Any]

_MAX_PAGES = 200  # the longest run makes 20 sales a second for seven minutes, which fill 168 pages of 50


class Sender(Protocol):
    """A client for the shop: through the Ingress, or directly to one pod."""

    def send(
        self, method: str, path: str, body: Any = None, headers: Mapping[str, str] | None = None, within: float = 12.0
    ) -> HttpResponse: ...


@dataclass(frozen=True, slots=True)
class Person:
    """The credentials and role of a user."""

    username: str
    password: str
    role: str

    def __repr__(self) -> str:
        return f"Person({self.username}, {self.role})"  # never the password


@dataclass(frozen=True, slots=True)
class OpenShop:
    """A shop (tenant) that a scenario uses, with the ids of its branch and till, and its two users."""

    tenant_id: str
    slug: str
    company_name: str
    branch_id: str
    terminal_id: str
    owner: Person
    employee: Person
    creation_response: HttpResponse
    existing: bool = False  # whether it was there before the scenario, with goods and sales of its own


class AnonymousClient:
    """An API client that is not signed in yet."""

    def __init__(self, client: Sender) -> None:
        self.http_client = client

    def sign_in(self, username: str, password: str) -> HttpResponse:
        """Send one sign-in request, and return the response, whatever its status."""
        return self.http_client.send("POST", "/api/auth/login/", {"username": username, "password": password})

    def session(self, person: Person) -> Session:
        """Sign the user in, and return an authenticated client. Raise Unknown if the sign-in fails."""
        response = self.sign_in(person.username, person.password)
        token = response.json_field("access")
        if response.status != 200 or not token:
            raise Unknown(f"{person.username} could not sign in: {response}")
        return Session(self.http_client, str(token))


class Session:
    """An API client with a user's access token.

    Its request methods return the response without checking the status.
    """

    def __init__(self, client: Sender, token: str) -> None:
        self.http_client = client
        self._token = token

    def with_client(self, client: Sender) -> Session:
        """Return a session that sends the same token through another HTTP client, such as one for a single pod."""
        return Session(client, self._token)

    @property
    def authorization(self) -> Mapping[str, str]:
        """The Authorization header with the access token."""
        return {"Authorization": f"Bearer {self._token}"}

    def send(self, method: str, path: str, body: Any = None, within: float = 12.0) -> HttpResponse:
        """Send an authenticated request with a timeout of `within` seconds."""
        return self.http_client.send(method, path, body, self.authorization, within)

    def profile(self) -> HttpResponse:
        """Request the profile of the signed-in user."""
        return self.send("GET", "/api/user/profile/")

    def list_all(self, path: str) -> list[Body]:
        """Return all rows of a paginated list. Raise Unknown if a page cannot be read."""
        return list(self.iter_list(path))

    def iter_list(self, path: str) -> Iterator[Body]:
        """Yield the rows of a paginated list, fetching pages lazily. Raise Unknown if a page cannot be read."""
        separator = "&" if "?" in path else "?"
        for page in range(1, _MAX_PAGES + 1):
            response = self.send("GET", path if page == 1 else f"{path}{separator}page={page}")
            if response.status != 200:
                raise Unknown(f"a page of a list could not be fetched from the shop's API: {response}")
            body = response.body
            if isinstance(body, list):
                yield from body
                return
            yield from body["terminals" if "terminals" in body else "results"]
            if not body.get("next"):
                return
        raise Unknown(f"the list at {path} has more than {_MAX_PAGES} pages")

    def add_branch(self, name: str) -> HttpResponse:
        """Create a branch in the user's shop."""
        return self.send("POST", "/api/branches/", {"name": name, "address": "Market 1", "phone": "0100"})

    def add_till(self, code: str, branch: str) -> HttpResponse:
        """Create a till (a point-of-sale terminal) in the branch with this id."""
        return self.send("POST", "/api/terminals/", {"terminal_id": code, "branch": branch})

    def add_category(self, name: str, tenant: str) -> HttpResponse:
        """Create an inventory category in the tenant with this id."""
        return self.send("POST", "/api/inventory/categories/create/", {"name": name, "parent": None, "tenant": tenant})

    def add_item(self, body: Body) -> HttpResponse:
        """Create an inventory item with its initial stock."""
        return self.send("POST", "/api/inventory/items/create/", body)

    def item(self, item: str) -> HttpResponse:
        """Request the inventory item with this id."""
        return self.send("GET", f"/api/inventory/items/{item}/")

    def adjust_stock(self, item: str, kind: str, quantity: int) -> HttpResponse:
        """Change the stock of the item with this id. `kind` is ADD, DEDUCT or SET."""
        body = {"adjustment_type": kind, "quantity": quantity, "reason": "stocktaking"}
        return self.send("POST", f"/api/inventory/items/{item}/adjust-stock/", body)

    def sell(self, terminal: str, lines: Sequence[tuple[str, int]], tax: str = "10.00", note: str = "") -> HttpResponse:
        """Make a cash sale at a till. Each line is (item id, quantity), and the shop computes the amounts."""
        items = [{"inventory_item_id": item, "quantity": quantity, "notes": note} for item, quantity in lines]
        return self.submit_sale(sale_body(terminal, items, tax_rate=tax))

    def submit_sale(self, body: Body) -> HttpResponse:
        """Make a sale from a complete request body."""
        return self.send("POST", "/api/pos/sales/create/", body)

    def preview(self, body: Body) -> HttpResponse:
        """Request the totals of a sale without making it."""
        return self.send("POST", "/api/pos/calculate-totals/", body)

    def sale(self, sale: str) -> HttpResponse:
        """Request the sale with this id."""
        return self.send("GET", f"/api/sales/{sale}/")

    def request_valuation(self, pace_ms: int = 0) -> HttpResponse:
        """Queue a background job that computes the value of the stock, pausing `pace_ms` after each item."""
        return self.send("POST", "/api/jobs/valuations/", {"pace_ms": pace_ms})

    def job(self, job: str) -> HttpResponse:
        """Request the status and progress of the background job with this id."""
        return self.send("GET", f"/api/jobs/{job}/")

    def gold_price(self) -> HttpResponse:
        """Request the latest gold price and its age."""
        return self.send("GET", "/api/pricing/gold/")

    def daily_report(self, day: str) -> HttpResponse:
        """Request the sales report for a date, such as 2026-03-02."""
        return self.send("GET", f"/api/reports/day/?date={day}")

    def park_basket(self, name: str, content: str, ttl_s: int) -> HttpResponse:
        """Save a basket in the cache for `ttl_s` seconds. The response says how many replicas have it."""
        return self.send("PUT", f"/api/pos/drafts/{name}/", {"content": content, "ttl_s": ttl_s})

    def basket(self, name: str) -> HttpResponse:
        """Request a saved basket and its remaining TTL."""
        return self.send("GET", f"/api/pos/drafts/{name}/")


def sale_body(terminal: str, items: Sequence[Body], **overrides: Any) -> Body:
    """Build the request body of a sale. The defaults are cash payment, 10% tax and no discount."""
    defaults: Body = {"payment_method": "CASH", "tax_rate": "10.00", "discount_value": "0.00"}
    given = {name: value for name, value in overrides.items() if value is not None}  # the published shop rejects null
    return {"terminal_id": terminal, "items": list(items), **defaults, **given}


def with_field_aliases(record: Mapping[str, Any], **aliases: str) -> Body:
    """Return a copy of a response body or row, with missing fields filled in from their aliases.

    The published (upstream) shop names some fields differently from the example. `tenant_id="tenant"` copies the field
    `tenant` to `tenant_id`, unless that is already present.
    """
    aliased = {name: record[alias] for name, alias in aliases.items() if alias in record}
    return {**aliased, **record}
