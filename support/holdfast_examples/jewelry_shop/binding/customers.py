"""The shop's customers: they buy, look, order valuations and open dashboards while something breaks."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import takewhile
from typing import Literal

from holdfast import Pod, Unknown
from holdfast.plugin.traffic import (
    LONGEST_S,
    HttpProbe,
    ProbePlan,
    ResponsePattern,
    StoredRow,
    Traffic,
    TrafficSpec,
    WriteProbe,
    new_ledger,
)
from holdfast_examples.common.binding import stores
from holdfast_examples.common.binding.rows import Row, row_of_item
from holdfast_examples.jewelry_shop.binding.shop import Shop
from holdfast_examples.jewelry_shop.binding.store import Store

SALES, LOOKS, WORK, JOBS, PAGES, READY, ALIVE = "sales", "looks", "work", "jobs", "page", "ready", "alive"
INSTANCES, THROUGH = "instances", "through"  # shared steps look for these probe names

_INSTANCE_RATE = 3.0  # sales per second at the instances in turn: one per second for each of three
_WORK_RATE = 2.0  # valuations per second: every worker gets some within a few seconds
_WORK_BESIDE_RATE = 1.0  # of a whole shop, at a commit for each kind of goods: two saturate two slow processors
_ENTRANCE_RATE = 10.0  # looks per second at each entrance
_BUYERS = 0.2  # of the customers buy, the others look
_HURRY = 3  # multiple of their rate at most, before a fault and after it
_FEW_LOOKS = 20  # at one instance before the fault
_FEW_JOBS = 20  # accepted before the fault: ten seconds of two a second
_FEW_PAGES = 5  # seconds of one a second
_VALUED = 5  # kinds of goods to be valued: a job of five steps takes the background a fraction of a second
_HEALTH_RATE = 1.0  # questions per second at each instance, for each of its pages
_HEALTH_S = 3.0  # seconds for an answer: the pages promise one within 2
_COMPANY = "Goldregen"  # whose shop they come to
_GOODS = 20  # kinds of goods: sales of one piece wait for each other
_PAGE = 50  # goods on one page of the list
_PLENTY = 100_000  # pieces of each: no run can sell them
_TILLS = 4  # further tills: different tills compete for goods only
_READ_S = 15.0  # seconds for one reading of a few thousand rows on a busy machine
_TITLES: Mapping[str, str] = {
    SALES: "sales at the entrance",
    INSTANCES: "sales at each instance",
    LOOKS: "looks at goods",
}
_SPEC = TrafficSpec(writes_noun="sales")
_TITLED_SPEC = replace(_SPEC, titles=_TITLES)
# A sale or job that surely was not done: refused for a reason, or given up before anything was stored.
_REFUSED = (ResponsePattern(400, 499), ResponsePattern(503, 503, "outcome", "not_done"))
_SALES = """
SELECT l.notes AS note, s.id AS id, s.sale_number AS sale_number, s.total AS total,
       l.inventory_item_id AS item, l.quantity AS quantity
FROM sale_items l JOIN sales s ON s.id = l.sale_id WHERE l.notes LIKE %s
"""


@dataclass(slots=True)
class Customers(Traffic):
    """Traffic of people who have a shop to buy in."""

    specification: TrafficSpec = field(default=_SPEC, kw_only=True)
    system: Shop | None = None
    store: Store | None = None
    earlier: str = ""  # id of the newest sale that an existing shop had before they came

    def stored(self, host: str) -> Iterable[StoredRow]:
        """The sales of this ledger as one database member has them. Raises SqlError."""
        assert self.system is not None
        found = self.system.sql.ask(host, _SALES, [f"lg:{self.ledger}:%"], within=_READ_S)
        rows = [
            row_of_item(str(row["note"]), self.ledger, str(row["item"]), int(row["quantity"]), _facts(row))
            for row in found
        ]
        return [row for row in rows if row]

    def listed(self) -> Iterable[StoredRow]:
        """The sales as the shop itself lists them through the public entrance."""
        return _listed(self)

    def request(self) -> tuple[str, Mapping[str, str]]:
        """The list of goods of the customers' shop, through the public entrance.

        The shop gets a full page of goods first: the more of the work is the application's, the less of the machine
        goes into asking.
        """
        store = store_of(self)
        assert self.system is not None
        for number in range(len(store.pieces), _PAGE):
            store.stock(f"GOODS{number:02}", "750.00", 10)
        return f"{_entrance(self.system)}/api/inventory/items/", _headers(self.system, store)

    def look_through(self, entrances: Mapping[str, str]) -> None:
        """Others look at the same goods through each of these entrances, by the machine's name."""
        store, system = store_of(self), self.system
        assert system is not None
        scheme, item, headers = system.profile.site.scheme, store.pieces[0].id, _headers(system, store)
        probes = [
            read_probe(f"{THROUGH}-{name}", _ENTRANCE_RATE, f"{scheme}://{address}", item, headers)
            for name, address in entrances.items()
        ]
        self.running_probes.extra_runs.append(system.observer.start(_plan(system, probes)))


def buy(system: Shop, rate: float) -> Customers:
    """Customers of a new shop buy at the public entrance, and somebody writes to the leader by its own name.

    Both together, because only new connections to the leader can show two members that confirm at once.
    """
    store, tills = _stocked(system)
    name = new_ledger(system)
    # Before the first row can be written; undone after the probes have ended and the shop is whole again.
    system.clean_up("remove the rows of the probes", lambda: system.database.own_table.forget(name))
    system.database.own_table.make(name)  # refused with its remedy where the profile names no table
    sales = _selling(SALES, rate, [_entrance(system)], _headers(system, store), name, store, tills)
    direct, earlier = stores.primary_writer(system, name), _newest_sale(store)
    left = [direct.asking(statement) for statement in system.database.own_table.left(name)]
    run = system.observer.start(replace(_plan(system, []), probes=[sales, direct], left=left))
    members = None if system.database.entry.account.table_schema else system.database  # known by their addresses
    return Customers(
        run, name, SALES, specification=_TITLED_SPEC, members=members, system=system, store=store, earlier=earlier
    )


def buy_at_instances(system: Shop, traffic: Traffic, pods: Sequence[Pod]) -> None:
    """Beside the customers, somebody buys at each of these instances in turn, past entrance and front."""
    store = store_of(traffic)
    bases = [f"http://{pod.ip}:{system.profile.entry('application').port}" for pod in pods]
    probe = _selling(INSTANCES, _INSTANCE_RATE, bases, _headers(system, store), traffic.ledger, store)
    traffic.running_probes.extra_runs.append(system.observer.start(_plan(system, [probe])))
    traffic.running_probes.addressed_pods = [pod.name for pod in pods]


def ask_how_it_is(system: Shop, traffic: Traffic, pods: Sequence[Pod]) -> None:
    """Beside the customers, somebody asks each of these instances in turn whether it is ready, and alive."""
    port, headers = system.profile.entry("application").port, {"Host": system.profile.site.host}

    def asking(name: str, page: str) -> HttpProbe:
        urls = [f"http://{pod.ip}:{port}{page}" for pod in pods]
        return HttpProbe(name, _HEALTH_RATE * len(pods), urls, headers, within=_HEALTH_S)

    plan = ProbePlan([asking(READY, "/health/ready/"), asking(ALIVE, "/health/live/")], LONGEST_S)
    traffic.running_probes.extra_runs.append(system.observer.start(plan))


def work_for_workers(system: Shop, traffic: Traffic) -> None:
    """Beside the customers, the shop's owner has the stock valued again and again in the background."""
    headers = {**store_of(traffic).owner.authorization, "Host": system.profile.site.host}
    url = f"{_entrance(system)}/api/jobs/valuations/"
    probe = HttpProbe(WORK, _WORK_BESIDE_RATE, [url], headers, "POST", {"pace_ms": 0}, (202,))
    traffic.running_probes.extra_runs.append(system.observer.start(_plan(system, [probe])))


def look(system: Shop, rate: float) -> Customers:
    """Customers of a new shop look at its goods through the public entrance."""
    store = system.open_store(_COMPANY)
    piece = store.stock("RING", "750.00", 10)
    probe = read_probe(LOOKS, rate, _entrance(system), piece.id, _headers(system, store))
    run = system.observer.start(_plan(system, [probe], spares="always"))
    return Customers(run, "", LOOKS, specification=_TITLED_SPEC, system=system, store=store)


def trade(system: Shop, rate: float) -> Customers:
    """Customers of a new shop look at its goods, and every fifth of them buys, through the public entrance."""
    store, tills = _stocked(system)
    headers, ledger = _headers(system, store), new_ledger(system)
    looking = read_probe(LOOKS, rate * (1 - _BUYERS), _entrance(system), store.pieces[0].id, headers)
    buying = _selling(SALES, rate * _BUYERS, [_entrance(system)], headers, ledger, store, tills)
    earlier = _newest_sale(store)
    run = system.observer.start(_plan(system, [looking, buying], spares="always"))
    return Customers(run, ledger, LOOKS, specification=_TITLED_SPEC, system=system, store=store, earlier=earlier)


def look_at_instances(system: Shop, rate: float) -> Customers:
    """Customers of a new shop look at its goods at every instance of the application, past entrance and front."""
    store, pods = system.open_store(_COMPANY), system.parts.ready_pods("application")
    piece, port = store.stock("RING", "750.00", 10), system.profile.entry("application").port
    probes = [
        read_probe(f"{LOOKS}-{number}", rate, f"http://{pod.ip}:{port}", piece.id, _headers(system, store))
        for number, pod in enumerate(pods)
    ]
    if not probes:
        raise Unknown("no instance of the application is ready")
    run = system.observer.start(_plan(system, probes))
    spec = replace(_SPEC, min_successes=_FEW_LOOKS)
    customers = Customers(run, "", probes[0].name, system=system, store=store, specification=spec)
    customers.running_probes.addressed_pods = [pod.name for pod in pods]
    return customers


def order_valuations(system: Shop, company: str) -> Customers:
    """The owner of a new shop hands the valuation of its stock to the background, again and again."""
    store = system.open_store(company)
    for number in range(_VALUED):
        store.stock(f"RING{number:02}", "750.00", _PLENTY)
    headers = {**store.owner.authorization, "Host": system.profile.site.host}
    url, told = f"{_entrance(system)}/api/jobs/valuations/", {"id": "id"}
    probe = WriteProbe(JOBS, _WORK_RATE, [url], headers, {"pace_ms": 0}, told, expect_status=(202,), rejected=_REFUSED)
    run = system.observer.start(_plan(system, [probe]))
    return Customers(run, "", JOBS, system=system, store=store, specification=replace(_SPEC, min_successes=_FEW_JOBS))


def open_dashboards(system: Shop, pods: Sequence[Pod], cookie: str, username: str) -> Customers:
    """One visitor opens the dashboard at each of these instances once a second, always with the same cookie."""
    port, host = system.profile.entry("application").port, system.profile.site.host
    probes = [
        HttpProbe(
            f"{PAGES}-{number}",
            1.0,
            [f"http://{pod.ip}:{port}/dashboard/"],
            {"Host": host, "Cookie": cookie, "Accept": "application/json"},
            expect_fields={"user": username},
        )
        for number, pod in enumerate(pods)
    ]
    run = system.observer.start(_plan(system, probes))
    spec = replace(_SPEC, min_successes=_FEW_PAGES)
    customers = Customers(run, "", probes[0].name, specification=spec)
    customers.running_probes.addressed_pods = [pod.name for pod in pods]
    return customers


def _selling(
    name: str,
    rate: float,
    bases: Sequence[str],
    headers: Mapping[str, str],
    ledger: str,
    store: Store,
    tills: Sequence[str] = (),
) -> WriteProbe:
    """Sells one piece per attempt, of the shop's goods in turn: sales of the same kind wait for each other."""
    line = {"inventory_item_id": "{item}", "quantity": 1, "notes": "{note}"}
    sale = {"terminal_id": "{till}", "items": [line], "payment_method": "CASH", "tax_rate": "10.00"}
    return WriteProbe(
        name,
        rate,
        [f"{base}/api/pos/sales/create/" for base in bases],
        headers,
        {**sale, "discount_value": "0.00"},
        {"id": "id", "sale_number": "sale_number", "total": "total"},
        ledger,
        {"till": [store.shop.terminal_id, *tills], "item": [piece.id for piece in store.pieces]},
        {"item": "{item}", "quantity": "1"},
        rejected=_REFUSED,
    )


def _stocked(system: Shop) -> tuple[Store, list[str]]:
    store = system.open_store(_COMPANY)
    for number in range(_GOODS):
        store.stock(f"RING{number:02}", "750.00", _PLENTY)
    return store, store.open_tills(_TILLS)


def store_of(traffic: Traffic) -> Store:
    """The shop of these customers. Raises Unknown when they have none."""
    if not isinstance(traffic, Customers) or traffic.store is None:
        raise Unknown("these customers have no shop to buy in")
    return traffic.store


def _entrance(system: Shop) -> str:
    return f"{system.profile.site.scheme}://{system.entrance_addresses[0]}"


def _headers(system: Shop, store: Store) -> Mapping[str, str]:
    return {**store.till.authorization, **system.forwarded, "Host": system.profile.site.host}


def _plan(
    system: Shop, probes: Sequence[HttpProbe | WriteProbe], spares: Literal["until_fault", "always"] = "until_fault"
) -> ProbePlan:
    """Under a rate limit a 429 slows the probes down, and counts as no attempt.

    During a fault, writes keep their rate: a lost one, or a second leader, shows only where one was made.
    """
    return ProbePlan(probes, LONGEST_S, yields=not system.own.unlimited_requests, spares=spares)


def _newest_sale(store: Store) -> str:
    return str(next(store.owner.each_row("/api/sales/"), {"id": ""})["id"]) if store.shop.existing else ""


def _listed(traffic: Customers) -> list[StoredRow]:
    """The published shop lists sales without their lines: those come from the database, the rest from the list."""
    assert traffic.system is not None
    newest_first = store_of(traffic).owner.each_row("/api/sales/")
    sales = list(takewhile(lambda sale: sale["id"] != traffic.earlier, newest_first))
    lines: dict[str, list[Row]] = defaultdict(list)
    if any("items" not in sale for sale in sales):
        leader = traffic.system.database.leader_address
        for row in traffic.system.sql.ask(leader, _SALES, [f"lg:{traffic.ledger}:%"], within=_READ_S):
            lines[str(row["id"])].append({**row, "inventory_item": row["item"], "notes": row["note"]})
    rows = []
    for sale in sales:
        for line in sale.get("items", lines[str(sale["id"])]):
            facts = {"id": str(sale["id"]), "sale_number": str(sale["sale_number"]), "total": str(sale["total"])}
            item, quantity = str(line["inventory_item"]), int(line["quantity"])
            rows.append(row_of_item(str(line["notes"]), traffic.ledger, item, quantity, facts))
    return [row for row in rows if row]


def _facts(row: Row) -> dict[str, str]:
    return {name: str(row[name]) for name in ("id", "sale_number", "total")}


def give_work_to_all(system: Shop, traffic: Traffic) -> None:
    """Beside the customers, every instance of the application sells and the workers have jobs to do."""
    buy_at_instances(system, traffic, system.parts.ready_pods("application"))
    if system.own.jobs:
        work_for_workers(system, traffic)


# What customers do, and how often in a second. Buying shows by the tenth of a second how long the shop is away; who
# looks comes more often, so that two minutes give the 3,000 requests of a verdict; before a rush only as usual.
# During a fault, twenty sales or fifty looks a second overload two slow processors: JS-503, 507 and 802 then turn red
# for a healthy shop.
DOING: Mapping[str, tuple[Callable[[Shop, float], Customers], float]] = {
    "buying": (buy, 10.0),
    "looking and buying": (trade, 25.0),
    "looking at goods": (look, 25.0),
    "looking at goods as usual": (look, 10.0),
    "looking at goods at every instance": (look_at_instances, 5.0),
}


def come(system: Shop, doing: str) -> Customers:
    """Customers of a new shop who do this all the time, whatever the shop does."""
    begin, rate = DOING[doing]
    customers = begin(system, system.pace(rate))
    if begin in (buy, trade, look):
        customers.specification = replace(customers.specification, max_rate=_HURRY * rate)
    return customers


def read_probe(name: str, rate: float, base: str, item: str, headers: Mapping[str, str]) -> HttpProbe:
    """Reads one item of a shop: ok with 200 and the right item."""
    url = f"{base.rstrip('/')}/api/inventory/items/{item}/"
    return HttpProbe(name, rate, [url], headers, expect_fields={"id": item})
