"""One scenario's view of the marketplace: its two sides, its people, and the listings that they have published."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta
from decimal import Decimal
from functools import cached_property, partial
from typing import Any

from hamcrest import equal_to

from holdfast import (
    Broken,
    Deadline,
    HttpClient,
    HttpRequest,
    HttpResponse,
    Installation,
    Pod,
    SqlError,
    Unknown,
    World,
    eventually,
    expect,
)
from holdfast.plugin.checks import RejectionReason
from holdfast.plugin.traffic import LONGEST_S, Leftover
from holdfast_examples.common.binding import jwt, stores, telemetry
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.overrides import change, changes_settings
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.common.binding.rows import Row
from holdfast_examples.svetu.binding import api
from holdfast_examples.svetu.binding.api import COPIER, DESCRIPTION, LISTINGS, MONOLITH, PUBLISH, REMOVE, TITLE, Listing
from holdfast_examples.svetu.binding.grpc import GrpcService
from holdfast_examples.svetu.binding.reasons import REASONS
from holdfast_examples.svetu.binding.settings import Own

DATABASES = {MONOLITH: "monolith database", LISTINGS: "listings database"}
TABLES = {MONOLITH: "marketplace_listings", LISTINGS: "listings"}
MAIN = {MONOLITH: "is_main", LISTINGS: "is_primary"}  # what each side calls the mark of the main picture
# Kinds of people.
ORDINARY, INVITED, STAFF, SIMILAR, DIRECT = "ordinary", "invited", "staff", "similar", "direct"
VISITOR, MIXED = "visitor", "mixed"
SWITCH = "USE_MARKETPLACE_MICROSERVICE"
BREAKER = "marketplace_circuit_breaker_state"  # a figure of each instance of the monolith; 0: closed
_STAFF = 900_000  # numbers of staff begin above those of all customers
_AT_ONCE = 8  # requests at the same time where nobody waits for them
_COPIED_S = 5.0  # seconds in which either side is promised to have what the other one has
_RECENT_S = 120  # seconds of log that are read: the requests of a scenario are younger
_SIGNED_IN = timedelta(hours=2)  # longer than any scenario
# Not what scenarios have published beside this one: they will change and remove it.
_FOR_SALE = """
SELECT id, title, price, user_id, description, storefront_id,
  (SELECT array_agg(url ORDER BY display_order) FROM listing_images WHERE listing_id = l.id) AS pictures,
  (SELECT array_agg({main} ORDER BY display_order) FROM listing_images WHERE listing_id = l.id) AS main
FROM {table} l
WHERE (storefront_id IS NOT NULL) = %s AND status = 'active' AND NOT is_deleted AND title NOT LIKE %s
  AND (NOT %s OR EXISTS (SELECT FROM listing_images WHERE listing_id = l.id)) ORDER BY id LIMIT 100
"""
# By title and description the suite's own, and older than any scenario lasts. Customers write a mark of their ledger.
_LEFT = """
SELECT id, user_id FROM marketplace_listings WHERE NOT is_deleted AND title LIKE %s
  AND (description = %s OR starts_with(description, 'lg:')) AND created_at < now() - make_interval(secs => %s)
"""
LISTINGS_LEFT = Leftover(
    "the marketplace", "listings", TITLE, "Delete them; with a copier, a later run does once they are 15 minutes old."
)


@dataclass(frozen=True, slots=True)
class Person:
    """Somebody at the marketplace, by the number of the account; 0 is a visitor, who is not signed in."""

    number: int
    staff: bool = False
    direct: bool = False  # calls the listings service without the monolith

    def call(self, deed: str, listing: Listing) -> HttpRequest:
        """How this one asks for something."""
        return (api.OVER_GRPC if self.direct else api.OVER_HTTP)[deed](listing)


class Marketplace(Installation):
    """The system under test as one scenario uses it."""

    reasons = {**Installation.reasons, **REASONS}  # noqa: RUF012 (as in its base)
    version_setting = "SERVICE_VERSION"

    def __init__(self, world: World) -> None:
        super().__init__(world)
        listings = self.profile.workloads.get(LISTINGS)
        self.grpc_port = listings.grpc if listings else 0
        if listings and not self.own.grpc_health:  # the general checks ask grpc.health.v1 wherever `grpc` is set
            by_page = listings.model_copy(update={"grpc": 0, "health_port": listings.health_port or listings.port})
            self.profile = self.profile.model_copy(update={"workloads": {**self.profile.workloads, LISTINGS: by_page}})
        self.published: dict[Person, Listing] = {}  # the latest of each, as it must be now
        self.made: dict[int, Listing] = {}  # all of them
        self.settings: dict[str, str] = {}  # of the monolith, as far as this scenario has changed them
        # Which instance of the monolith everybody asks, counted from 0: each has a circuit breaker of its own.
        self.only_at: int | None = None
        self._eventually, self._sign_ins, self._sellers = world.eventually, dict[Person, str](), dict[int, Person]()

    def people(self, kind: str, number: int) -> list[Person]:
        """So many people of a kind; the same ones each time, and one of them several times when there are too few."""
        if kind == MIXED:
            each = [self.people(one, number) for one in (INVITED, STAFF, ORDINARY)]
            return [each[one % len(each)][one // len(each)] for one in range(number)]
        invited = self.own.invited
        ordinary = [one for one in range(1, 1001 + len(invited)) if one not in invited]
        known = {
            INVITED: [Person(one) for one in invited],
            STAFF: [Person(_STAFF + one, staff=True) for one in range(number)],
            SIMILAR: [Person(int(f"1{one}")) for one in invited],
            VISITOR: [Person(0)],
            DIRECT: [Person(one, direct=True) for one in ordinary],
        }.get(kind) or [Person(one) for one in ordinary]
        return [known[one % len(known)] for one in range(number)]

    def keep(self, who: Person, listing: Listing) -> None:
        """Somebody's latest listing as it must be now; it is removed after the scenario."""
        if not self.made:
            self.left_data.removed_by("remove what customers have published", self._remove_made, LISTINGS_LEFT)
        self.published[who] = self.made[listing.id] = listing
        self._sellers[listing.id] = who

    def _remove_made(self) -> None:
        """Also what runs have left that were killed."""
        self.remove([(self._sellers[one.id], one) for one in self.made.values() if not one.removed])
        left = self.stored(MONOLITH, _LEFT, f"{TITLE} %", DESCRIPTION, LONGEST_S) if self.own.copier else []
        self.remove([(Person(row["user_id"]), Listing(row["id"], "", Decimal(0), row["user_id"])) for row in left])
        if self.own.copier:
            self.left_data.swept(LISTINGS_LEFT.what, LONGEST_S)

    def publish(self, who: Person, one: Listing) -> Listing:
        """The same listing with its number. Raises Broken when it is not confirmed."""
        (answer,) = self.ask([(who, who.call(PUBLISH, one))])
        expect(answer, answered(200, 201), "A listing was not published, and nothing was broken on purpose")
        self.keep(who, one := replace(one, id=int(api.shown(answer)[0]["id"])))
        return one

    def settled_listing(self, who: Person) -> Listing:
        """A new listing that both sides know, and the search, too. Raises Broken when one of them does not get it.

        Without a copier, only the side of its seller knows it.
        """
        one = self.publish(who, api.new_listing(who.number))
        places = [(side, f"{table} WHERE id") for side, table in TABLES.items() if self.own.copier]
        searched = [(LISTINGS, "search_documents WHERE listing_id")] if self.own.search_index else []
        for side, place in [*places, *searched]:
            whence = MONOLITH if side == LISTINGS else LISTINGS
            reason = f"What is published in the {whence} does not arrive in the {side}, or cannot be found there"
            look = partial(self._number_of, side, f"SELECT 1 FROM {place} = {one.id}")  # noqa: S608
            self._eventually(look, equal_to(1), _COPIED_S, reason)
        return one

    def _number_of(self, side: str, statement: str, _: Deadline) -> int:
        return len(self.stored(side, statement))

    def remove(self, listings: Iterable[tuple[Person, Listing]]) -> None:
        """Their sellers take them away. Raises Broken when that is refused.

        One that their side does not know may still be on its way there; one that never arrives is left alone.
        """
        left = list(listings)

        def unknown(_: Deadline) -> int:
            for direct in (False, True):
                some = [(who, one) for who, one in left if who.direct is direct]
                answers = self.ask([(who, who.call(REMOVE, one)) for who, one in some], _AT_ONCE)
                for pair, answer in zip(some, answers, strict=True):
                    if answer.status == 200:  # the only status of a removal
                        left.remove(pair)
                    elif answer.status != 404:
                        refused.append(answer)
            return 0 if refused else len(left)

        refused: list[HttpResponse] = []
        with contextlib.suppress(Broken):
            eventually(unknown, equal_to(0), _COPIED_S, "Every listing must be removed")
        for answer in refused:
            expect(answer, answered(200), "A listing cannot be removed")

    @cached_property
    def own(self) -> Own:
        """What the profile says of the marketplace alone."""
        return Own.model_validate(self.profile.own)

    @property
    def ready_page(self) -> str:  # type: ignore[override]
        """See Installation."""
        return self.profile.entry(self.application).health or "/readyz"

    def reason(self, text: str) -> RejectionReason:
        """See Installation. The codes of gRPC are the same everywhere."""
        known = super().reason(text)
        return known if self.own.error_codes else replace(known, json_fields={})

    @cached_property
    def rollout(self) -> Mapping[str, str]:
        """The settings of the roll-out, as the operator has chosen them."""
        return dict(self.cluster.get("configmaps", self.own.rollout, self.namespace).get("data", {}))

    def set(self, world: World, settings: Mapping[str, str], what: str) -> None:
        """The monolith works with these settings, too, until the scenario ends; whoever copies, with its switch."""
        before = {**self.rollout, **self.settings}.get(SWITCH) == "true"
        self.settings |= settings
        change(world, MONOLITH, self.settings, what, at_once=self.only_at is not None)
        if self.own.copier and SWITCH in settings and before != (settings[SWITCH] == "true"):
            change(world, COPIER, {SWITCH: settings[SWITCH]}, what)

    @property
    def door(self) -> HttpClient:
        """Where customers find the monolith."""
        return self.website if self.only_at is None else self.instance(self.monoliths[self.only_at], MONOLITH)

    @property
    def monoliths(self) -> Sequence[Pod]:
        """The instances that are in service, always in the same order. Raises Unknown when there is none."""
        if pods := sorted(self.parts.ready_pods(MONOLITH), key=lambda pod: pod.name):
            return pods
        raise Unknown("no instance of the monolith is ready")

    def way_to(self, side: str) -> GrpcService | HttpClient:
        """Through its Service; without its database it is out of service, and only asked at its own address."""
        away = not self.parts.ready_pods(DATABASES[side])
        alone = next((pod for pod in self.parts.pods(side) if away and not pod.leaving), None)
        if side == MONOLITH:
            return self.instance(alone, side) if alone else self.door
        service = next(iter(self.profile.entry(side).services))
        base = f"http://{alone.ip if alone else f'{service}.{self.namespace}'}:{self.grpc_port}"
        return GrpcService(self.observer, base, api.DESCRIPTIONS, api.SERVICE, self.run, self.own.grpc_package)

    def sign_in(self, person: Person, **otherwise: object) -> str:
        """A genuine sign-in, or one that says something else; none for a visitor."""
        if not person.number:
            return ""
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

    def ask(
        self, asked: Sequence[tuple[Person, HttpRequest]], at_once: int = 0, token: str | None = None
    ) -> Sequence[HttpResponse]:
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
        if side == MONOLITH:
            demand_open(self.profile, "copier")
        database = stores.postgres(self, DATABASES[side])
        return database.sql.ask(database.leader_address, statement, list(params))

    def events(self, part: str, event: str) -> list[Mapping[str, Any]]:
        """The lines of one kind that the instances of a part have written into their logs lately."""
        demand_open(self.profile, "market_telemetry")
        container, pods = self.profile.entry(part).container, self.parts.ready_pods(part)
        logs = [self.cluster.logs(self.namespace, pod.name, container, since_s=_RECENT_S) for pod in pods]
        lines = telemetry.json_lines("\n".join(logs), containing=f'"{event}"')
        return [line for line in lines if line.get("event") == event]

    def figures(self, pod: Pod) -> Mapping[str, float]:
        """The metrics of an instance of the monolith."""
        demand_open(self.profile, "market_telemetry")
        return telemetry.metric_totals(self, MONOLITH, pod)

    def for_sale(self, *, with_pictures: bool = False, of_shops: bool = False, direct: bool = False) -> list[Listing]:
        """Listings of others, private ones unless those of shops are meant. Raises Unknown when there are none."""
        side = LISTINGS if direct and not self.own.copier else MONOLITH
        rows = self.stored(
            side, _FOR_SALE.format(table=TABLES[side], main=MAIN[side]), of_shops, f"{TITLE} %", with_pictures
        )
        if not rows:
            raise Unknown("no such listing is for sale")
        return [
            Listing(
                *(row["id"], row["title"], Decimal(row["price"]), row["user_id"], row["description"]),
                pictures=list(zip(row["pictures"] or (), row["main"] or (), strict=True)),
                of_shop=of_shops,
            )
            for row in rows
        ]

    def unserved(self) -> list[str]:
        """See Installation: an instance of the monolith that does not call the listings service.

        A circuit breaker closes only by requests, so one is made.
        """
        found = []
        for pod in self.parts.ready_pods(MONOLITH) if self.own.market_telemetry else ():
            figures = self.figures(pod)
            if not figures.get("marketplace_microservice_connected"):
                ready = " again although it is ready" if self.parts.ready_pods(LISTINGS) else ""
                found.append(f"the monolith did not connect to the listings service{ready} ({pod.name})")
            elif figures.get(BREAKER):
                found.append(f"the circuit breaker of {pod.name} is not closed")
                signed = {"Authorization": f"Bearer {self.sign_in(self.people(INVITED, 1)[0])}"}
                self.instance(pod, MONOLITH).ask(replace(api.search(query=TITLE), headers=signed))
        return found

    def damage(self) -> Sequence[str]:
        """See Installation: of those databases that answer."""
        found: list[str] = []
        for name in DATABASES.values():
            with contextlib.suppress(SqlError):
                found += stores.schema_problems(stores.postgres(self, name))
        return found

    @changes_settings(MONOLITH)
    def lead_through_proxy(self, world: World, service: str) -> None:
        """See Installation: the monolith calls the listings service directly, and judges it by that connection."""
        proxy = self.profile.fault_proxy
        if proxy is None:
            raise Unknown("the profile names no fault proxy")
        self.only_at = 0
        self.set(world, {"LISTINGS_GRPC_URL": f"{proxy.service}:{proxy.routes[service]}"}, "calls through the proxy")


def market_of(world: World) -> Marketplace:
    """The marketplace as this scenario uses it."""
    if not isinstance(world.installation, Marketplace):
        raise Unknown(f"{world.installation.profile.title} is no marketplace")
    return world.installation
