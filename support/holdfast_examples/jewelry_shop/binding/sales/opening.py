"""Checks that the application is ready, and that it creates and stores a new shop correctly."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast import HttpResponse, Unknown, World, expect, format_value
from holdfast.plugin.checks import Comparison
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.common.binding.rows import differences
from holdfast_examples.jewelry_shop.binding.api import OpenShop
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of

_MIGRATIONS_SQL = "SELECT app || '.' || name AS name FROM django_migrations"


@dataclass(frozen=True, slots=True)
class ShopCreation:
    """The response to a request for a new shop, and the shop if it was created."""

    response: HttpResponse
    opened: OpenShop | None

    @property
    def shop(self) -> OpenShop:
        """The new shop. Raises Unknown if it was not created, because another step checks that."""
        if self.opened is None:
            raise Unknown(f"there is no shop to check, because its creation failed: {self.response.describe_error()}")
        return self.opened

    def beside_stored(self, world: World) -> Comparison:
        """Compare the new shop, its branch and its till with the database. Raise Broken if it was not created."""
        expect(self.response, has_http_status(201), "The shop could not be opened")
        return compare_stored_shop(shop_of(world), self.shop)


def create(world: World, company: str) -> None:
    """Request a new shop with a unique slug, and keep the result for later steps."""
    world.things.put(ShopCreation(*shop_of(world).request_shop(company)))


def open_duplicate_shop(system: Shop, company: str, first: OpenShop) -> InvalidRequests:
    """Try to create a shop with the same slug as the `first`, which the platform must reject."""
    response, _ = system.shops.request(company, first.slug)
    request = InvalidRequest("a second shop under the same short name", response)
    return InvalidRequests(
        "Opening a shop under a name that is taken", [request], lambda: find_traces_of_duplicate(system, first)
    )


def compare_stored_shop(system: Shop, shop: OpenShop) -> Comparison:
    """Compare a new shop with the database, which must have exactly its tenant, its branch and its till."""
    rows = system.stored_data.shops(shop.slug)
    if len(rows) != 1:
        return Comparison("the shop", [f"{len(rows)} shops are stored with its slug instead of one"])
    expected = {"id": shop.tenant_id, "company_name": shop.company_name, "status": "ACTIVE"}
    problems = differences(expected, rows[0], list(expected))
    for table, expected_id in (("branches", shop.branch_id), ("sales_terminals", shop.terminal_id)):
        stored = system.stored_data.ids(table, shop.tenant_id)
        if stored != {expected_id}:
            problems.append(f"the table {table} has the ids {format_value(sorted(stored))} instead of {expected_id}")
    return Comparison("the shop", problems)


def compare_owner_lists(system: Shop, shop: OpenShop) -> Comparison:
    """Check that the API shows the owner of a new shop exactly its one branch and its one till."""
    session = system.shops.session(shop.owner)
    problems = []
    for path, expected_id in (("/api/branches/", shop.branch_id), ("/api/terminals/", shop.terminal_id)):
        listed = [str(row["id"]) for row in session.list_all(path)]
        if listed != [expected_id]:
            problems.append(f"{path} lists {format_value(listed)} instead of {expected_id}")
    return Comparison("what the owner sees", problems)


def find_traces_of_duplicate(system: Shop, first: OpenShop) -> list[str]:
    """Return a message for each kind of row that a rejected duplicate of the shop `first` has left in the database."""
    problems = []
    if len(system.stored_data.shops(first.slug)) != 1:
        problems.append("a second shop is stored with the same slug")
    row_counts = system.stored_data.row_counts(first.tenant_id)
    expected = {"tenants": 1, "branches": 1, "sales_terminals": 1, "users": 2}
    for table, count in expected.items():
        if row_counts[table] != count:
            problems.append(f"{table}: {row_counts[table]} rows instead of {count}")
    user_count = system.stored_data.count_users_with_prefix(f"{first.slug}.")
    if user_count != expected["users"]:
        problems.append(f"{user_count} users are stored instead of {expected['users']}")
    return problems


def check_readiness(system: Shop) -> Comparison:
    """Check that the application's pods pass their readiness check, and that all database migrations are applied."""
    pods = system.parts.ready_pods("application")
    problems = [] if pods else ["no pod of the application is ready"]
    for pod in pods:
        response = system.pod_client(pod).send("GET", "/health/ready/")
        if response.status != 200 or response.json_field("status") != "ready":
            problems.append(f"{pod.name}: {response.describe_error()}")
    return Comparison("the application", problems or check_migrations(system))


def check_migrations(system: Shop) -> list[str]:
    """Return the differences between the application's Django migrations and those applied to the database.

    This applies nothing. Raise Unknown if no pod can list its migrations.
    """
    pod = next(iter(system.parts.ready_pods("application")), None)
    if pod is None:
        raise Unknown("the migrations cannot be listed, because no pod of the application is ready")
    command = [*system.own.manage.split(), "showmigrations", "--plan"]
    container = system.profile.entry("application").container
    result = system.cluster.exec(system.namespace, pod.name, command, container=container, within=20.0)
    shipped = [line.split("]")[1].split()[0] for line in result.stdout.splitlines() if "]" in line]
    if result.code or not shipped:
        raise Unknown(f"`showmigrations --plan` did not list the application's migrations: {result.stderr[-300:]}")
    planned = [line.split("]")[1].split()[0] for line in result.stdout.splitlines() if line.strip().startswith("[ ]")]
    applied = {str(row["name"]) for row in system.stored_data.query(_MIGRATIONS_SQL)}
    return compare_migrations(shipped, planned, applied)


def compare_migrations(shipped: Sequence[str], planned: Sequence[str], applied: set[str]) -> list[str]:
    """Return messages about migrations that are not applied, and applied ones that the application does not have.

    `shipped` are all of the application's migrations, and `planned` those that Django reports as still pending.
    """
    missing = [name for name in shipped if name not in applied or name in planned]
    unknown = sorted(applied - set(shipped))
    problems = []
    if missing:
        noun = "migrations" if len(missing) > 1 else "migration"
        problems.append(f"{len(missing)} unapplied {noun}: {', '.join(missing)}")
    if unknown:
        problems.append(f"the database has migrations that the application does not ship: {', '.join(unknown)}")
    return problems
