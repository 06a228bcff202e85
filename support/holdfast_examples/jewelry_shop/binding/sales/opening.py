"""Opening a shop: is the application ready, is the shop there, and is exactly that stored?"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast import HttpResponse, Unknown, World, expect, format_value
from holdfast.plugin.checks import Comparison
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.common.binding.rows import differences
from holdfast_examples.jewelry_shop.binding.api import OpenShop
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of

_MIGRATIONS = "SELECT app || '.' || name AS name FROM django_migrations"


@dataclass(frozen=True, slots=True)
class Opening:
    """An attempt to open a shop."""

    answer: HttpResponse
    opened: OpenShop | None

    @property
    def shop(self) -> OpenShop:
        """The opened shop. Raises Unknown when it was refused: another step judges that."""
        if self.opened is None:
            raise Unknown(f"there is no shop to look at: {self.answer.describe_error()}")
        return self.opened

    def beside_stored(self, world: World) -> Comparison:
        """Exactly the opened shop with its one branch and till is stored."""
        expect(self.answer, answered(201), "The shop could not be opened")
        return stored_shop(shop_of(world), self.shop)


def create(world: World, company: str) -> None:
    """One attempt to open a shop under a short name of its own."""
    world.things.put(Opening(*shop_of(world).request_shop(company)))


def open_second(system: Shop, company: str, first: OpenShop) -> InvalidRequests:
    """One attempt to open a shop under the short name of the first."""
    answer, _ = system.shops.request(company, first.slug)
    tried = InvalidRequest("a second shop under the same short name", answer)
    return InvalidRequests(
        "Opening a shop under a name that is taken", [tried], lambda: left_of_second_shop(system, first)
    )


def stored_shop(system: Shop, shop: OpenShop) -> Comparison:
    """The ids that were confirmed are the stored ones, and there are no others."""
    rows = system.truth.shops(shop.slug)
    if len(rows) != 1:
        return Comparison("the shop", [f"{len(rows)} shops are stored under the short name"])
    wanted = {"id": shop.tenant_id, "company_name": shop.company_name, "status": "ACTIVE"}
    found = differences(wanted, rows[0], list(wanted))
    for table, id_wanted in (("branches", shop.branch_id), ("sales_terminals", shop.terminal_id)):
        stored = system.truth.ids(table, shop.tenant_id)
        found += (
            [] if stored == {id_wanted} else [f"{table}: stored {format_value(sorted(stored))} instead of {id_wanted}"]
        )
    return Comparison("the shop", found)


def seen_by_owner(system: Shop, shop: OpenShop) -> Comparison:
    """The owner of a new shop lists exactly its one branch and its one till."""
    session = system.shops.session(shop.owner)
    found = []
    for path, id_wanted in (("/api/branches/", shop.branch_id), ("/api/terminals/", shop.terminal_id)):
        listed = [str(row["id"]) for row in session.rows(path)]
        found += [] if listed == [id_wanted] else [f"{path} lists {format_value(listed)} instead of {id_wanted}"]
    return Comparison("what the owner sees", found)


def left_of_second_shop(system: Shop, first: OpenShop) -> list[str]:
    """What a refused second shop has left beside the first with its branch, its till and its two people."""
    found = [] if len(system.truth.shops(first.slug)) == 1 else ["a second shop is stored under the short name"]
    kept = system.truth.belongings(first.tenant_id)
    wanted = {"tenants": 1, "branches": 1, "sales_terminals": 1, "users": 2}
    found += [
        f"{name}: {kept[name]} rows instead of {number}" for name, number in wanted.items() if kept[name] != number
    ]
    people = system.truth.people_named_like(f"{first.slug}.")
    return found + ([] if people == wanted["users"] else [f"{people} people are stored instead of {wanted['users']}"])


def readiness(system: Shop) -> Comparison:
    """Every instance of the application says that it is ready, and its database has the layout that it needs."""
    pods = system.parts.ready_pods("application")
    found = [] if pods else ["no instance of the application is ready"]
    for pod in pods:
        answer = system.instance(pod).send("GET", "/health/ready/")
        if answer.status != 200 or answer.json_field("status") != "ready":
            found.append(f"{pod.name}: {answer.describe_error()}")
    return Comparison("the application", found or migrations(system))


def migrations(system: Shop) -> list[str]:
    """Differences between the layout changes that the running application ships and those applied in the database.

    Only looks: nothing is applied. Raises Unknown when no instance can tell what it ships.
    """
    pod = next(iter(system.parts.ready_pods("application")), None)
    if pod is None:
        raise Unknown("no ready instance of the application can tell which layout changes it ships")
    command = [*system.own.manage.split(), "showmigrations", "--plan"]
    container = system.profile.entry("application").container
    told = system.cluster.exec(system.namespace, pod.name, command, container=container, within=20.0)
    shipped = [line.split("]")[1].split()[0] for line in told.stdout.splitlines() if "]" in line]
    if told.code or not shipped:
        raise Unknown(f"the application did not tell which layout changes it ships: {told.stderr[-300:]}")
    planned = [line.split("]")[1].split()[0] for line in told.stdout.splitlines() if line.strip().startswith("[ ]")]
    applied = {str(row["name"]) for row in system.truth.ask(_MIGRATIONS)}
    return unapplied(shipped, planned, applied)


def unapplied(shipped: Sequence[str], planned: Sequence[str], applied: set[str]) -> list[str]:
    """What is wrong between the shipped list, what the plan still holds, and the list in the database."""
    missing = [name for name in shipped if name not in applied or name in planned]
    unknown = sorted(applied - set(shipped))
    found = (
        [f"{len(missing)} unapplied migration{'s' if len(missing) > 1 else ''}: {', '.join(missing)}"]
        if missing
        else []
    )
    return found + ([f"the database has what the application does not ship: {', '.join(unknown)}"] if unknown else [])
