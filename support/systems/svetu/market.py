"""One scenario's view of the marketplace: its two sides, its people, and the listings that they have published."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta
from decimal import Decimal
from functools import cached_property, partial

from hamcrest import equal_to

from support.clients import jwt
from support.clients.answers import answered
from support.clients.grpc import GrpcService
from support.clients.http import Answer, Call
from support.clients.sql import Row
from support.components.configuration.changed import change
from support.components.installation import InsideWay, Installation
from support.components.postgres.cluster import Postgres
from support.components.traffic import Traffic
from support.components.web.metrics import figures_of
from support.expect import expect
from support.systems.svetu import api, customers
from support.systems.svetu.api import LISTINGS, MONOLITH, PUBLISH, REMOVE, Listing
from support.systems.svetu.reasons import REASONS
from support.systems.svetu.settings import Own
from support.waiting import Deadline, Unknown
from support.world import World

DATABASES = {MONOLITH: "monolith database", LISTINGS: "listings database"}
TABLES = {MONOLITH: "marketplace_listings", LISTINGS: "listings"}
ORDINARY, INVITED, STAFF, SIMILAR, DIRECT = "ordinary", "invited", "staff", "similar", "direct"  # kinds of people
_STAFF = 900_000  # numbers of staff begin above those of all customers
_AT_ONCE = 8  # requests at the same time where nobody waits for them
_COPIED_S = 5.0  # seconds in which either side is promised to have what the other one has
# How long a failing service is left alone: as ordered. It is delivered with a shorter pause.
_PATIENCE = {"MARKETPLACE_CB_TIMEOUT": "30s"}
_SIGNED_IN = timedelta(hours=2)  # longer than any scenario
_FOR_SALE = """
SELECT id, title, price, user_id, description FROM marketplace_listings l
WHERE storefront_id IS NULL AND status = 'active' AND NOT is_deleted AND (NOT %s OR EXISTS
  (SELECT FROM listing_images WHERE listing_id = l.id)) ORDER BY id LIMIT 100
"""


@dataclass(frozen=True, slots=True)
class Person:
    """Somebody at the marketplace, by the number of the account."""

    number: int
    staff: bool = False
    direct: bool = False  # calls the listings service without the monolith

    def call(self, deed: str, listing: Listing) -> Call:
        """How this one asks for something."""
        return (api.OVER_GRPC if self.direct else api.OVER_HTTP)[deed](listing)


class Svetu(Installation):
    """The system under test as one scenario uses it."""

    reasons = {**Installation.reasons, **REASONS}  # noqa: RUF012 (as in its base)
    version_setting, ready_page = "SERVICE_VERSION", "/readyz"

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self.published: dict[Person, Listing] = {}  # the latest of each, as it must be now
        self.made: dict[int, Listing] = {}  # all of them
        self._eventually, self._sign_ins = world.eventually, dict[Person, str]()

    def people(self, kind: str, number: int) -> list[Person]:
        """So many people of a kind; the same ones each time, and one of them several times when there are too few."""
        invited = self.own.invited
        ordinary = [one for one in range(1, 1001 + len(invited)) if one not in invited]
        known = {
            INVITED: [Person(one) for one in invited],
            STAFF: [Person(_STAFF + one, staff=True) for one in range(number)],
            SIMILAR: [Person(int(f"1{one}")) for one in invited],
            DIRECT: [Person(one, direct=True) for one in ordinary],
        }.get(kind) or [Person(one) for one in ordinary]
        return [known[one % len(known)] for one in range(number)]

    def keep(self, who: Person, listing: Listing) -> None:
        """Somebody's latest listing as it must be now; it is removed after the scenario."""
        if not self.made:
            self.clean_up("remove what customers have published", lambda: self.remove(self.made.values()))
        self.published[who] = self.made[listing.id] = listing

    def settled_listing(self, who: Person) -> Listing:
        """A new listing that both sides know, and the search, too. Raises Broken when one of them does not get it."""
        one = api.new_listing(who.number)
        (answer,) = self.ask([(who, who.call(PUBLISH, one))])
        expect(answer, answered(200, 201), "A listing was not published before anything was broken")
        self.keep(who, one := replace(one, id=int(api.shown(answer)[0]["id"])))
        places = [(side, f"{table} WHERE id") for side, table in TABLES.items()]
        searched = [(LISTINGS, "search_documents WHERE listing_id")] if self.own.search_index else []
        for side, place in [*places, *searched]:
            reason = f"Nothing was broken on purpose, but what is published does not arrive in the {side}"
            look = partial(self._number_of, side, f"SELECT 1 FROM {place} = {one.id}")  # noqa: S608
            self._eventually(look, equal_to(1), _COPIED_S, reason)
        return one

    def _number_of(self, side: str, statement: str, _: Deadline) -> int:
        return len(self.stored(side, statement))

    def remove(self, listings: Iterable[Listing]) -> None:
        """Their sellers take them away. Raises Broken when one stays."""
        there = [(who := Person(one.seller), who.call(REMOVE, one)) for one in listings if not one.removed]
        for answer in self.ask(there, _AT_ONCE):
            expect(answer, answered(200, 404), "A listing cannot be removed")

    @cached_property
    def own(self) -> Own:
        """What the profile says of the marketplace alone."""
        return Own.model_validate(self.profile.own)

    def way_to(self, side: str) -> GrpcService | InsideWay:
        """Through its Service; without its database it is out of service, and only asked at its own address."""
        away = not self.parts.ready_pods(DATABASES[side])
        alone = next((pod for pod in self.parts.pods(side) if away and not pod.leaving), None)
        if side == MONOLITH:
            return self.instance(alone, side) if alone else self.website
        service = next(iter(self.profile.entry(side).services))
        base = f"http://{alone.ip if alone else f'{service}.{self.namespace}'}:{self.profile.entry(side).grpc}"
        return GrpcService(self.observer, base, api.DESCRIPTIONS, api.SERVICE, self.run)

    def sign_in(self, person: Person, **otherwise: object) -> str:
        """A genuine sign-in, or one that says something else."""
        if otherwise or person not in self._sign_ins:
            claims = {
                "iss": "svetu",
                "sub": str(person.number),
                "user_id": person.number,
                "email": f"customer-{person.number}@example.org",
                "roles": ["admin"] if person.staff else [],
                "exp": int((self.cluster.now() + _SIGNED_IN).timestamp()),
            }
            made = jwt.signed({**claims, **otherwise}, self._key)
            return made if otherwise else self._sign_ins.setdefault(person, made)
        return self._sign_ins[person]

    @cached_property
    def _key(self) -> str:
        return self.secret(self.own.signing_key)

    def ask(self, asked: Sequence[tuple[Person, Call]], at_once: int = 0, token: str | None = None) -> Sequence[Answer]:
        """Each asks, so many at the same time, or all; with a sign-in of their own, unless another one is given."""
        if not asked:
            return ()
        way = self.way_to(LISTINGS if asked[0][0].direct else MONOLITH)
        tokens = [self.sign_in(person) if token is None else token for person, _ in asked]
        given = [f"Bearer {one}" if one else "" for one in tokens]  # an empty header is not sent at all
        signed = [{**call.headers, "Authorization": one} for (_, call), one in zip(asked, given, strict=True)]
        calls = [replace(call, headers=headers) for (_, call), headers in zip(asked, signed, strict=True)]
        return way.send_all(calls, at_once)

    def stored(self, side: str, statement: str, *params: object) -> list[Row]:
        """Rows of the database of one side."""
        database = self.the(Postgres, DATABASES[side])
        return database.sql.ask(database.leader_address, statement, list(params))

    def for_sale(self, *, with_pictures: bool = False) -> Sequence[Listing]:
        """Private listings that were there before. Raises Unknown when there are none."""
        rows = self.stored(MONOLITH, _FOR_SALE, with_pictures)
        if not rows:
            raise Unknown("no private listing is for sale")
        return [
            Listing(row["id"], row["title"], Decimal(row["price"]), row["user_id"], row["description"]) for row in rows
        ]

    def customers(self, doing: str) -> Traffic:
        """See Installation."""
        return customers.come(self, doing)

    def unserved(self) -> list[str]:
        """See Installation: an instance of the monolith that has no connection to the listings service."""
        told = {pod.name: figures_of(self, MONOLITH, pod) for pod in self.parts.ready_pods(MONOLITH)}
        apart = [name for name, figures in told.items() if not figures.get("marketplace_microservice_connected")]
        return [f"{name} is not connected to the listings service" for name in apart]

    def lead_through_proxy(self, world: World, service: str) -> None:
        """See Installation: the monolith calls the listings service directly, and judges it by that connection."""
        proxy = self.profile.fault_proxy
        if proxy is None:
            raise Unknown("the profile names no fault proxy")
        there = {"LISTINGS_GRPC_URL": f"{proxy.service}:{proxy.routes[service]}", **_PATIENCE}
        change(world, MONOLITH, there, "calls through the fault proxy")


def market_of(world: World) -> Svetu:
    """The marketplace as this scenario uses it."""
    if not isinstance(world.installation, Svetu):
        raise Unknown(f"{world.installation.profile.title} is no marketplace")
    return world.installation
