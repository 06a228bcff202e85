"""The traffic that runs during a fault: sales, item reads, stock valuation jobs and dashboard requests."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import takewhile
from typing import Literal

from holdfast import Pod, Unknown
from holdfast.plugin.traffic import (
    MAX_PROBE_RUN_S,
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
from holdfast_examples.jewelry_shop.binding.store import TenantShop

SALES, ITEM_READS, WORK, JOBS, PAGES, READY, ALIVE = "sales", "looks", "work", "jobs", "page", "ready", "alive"
INSTANCES, THROUGH = "instances", "through"  # shared steps look for these probe names

_POD_SALES_RATE = 3.0  # sales per second, sent to the pods in turn: one per second for each of three
_JOB_RATE = 2.0  # valuations per second, so that every worker gets some within a few seconds
_EXTRA_JOB_RATE = 1.0  # for a fully stocked shop, at one commit per item; two per second saturate two slow CPUs
_INGRESS_RATE = 10.0  # reads per second through each ingress node
_SALES_SHARE = 0.2  # of mixed traffic; the rest are reads
_MAX_RATE_FACTOR = 3  # how far the rate may be raised just before and after a fault
_MIN_READS = 20  # at one pod before the fault
_MIN_JOBS = 20  # accepted before the fault: ten seconds at two per second
_MIN_PAGES = 5  # before the fault: five seconds at one per second
_ITEMS_TO_VALUE = 5  # a job of five steps takes a fraction of a second
_HEALTH_RATE = 1.0  # requests per second to each health endpoint of each pod
_HEALTH_TIMEOUT_S = 3.0  # the endpoints should respond within 2 s
_COMPANY = "Goldregen"
_ITEMS_TO_SELL = 20  # several, because sales of the same item wait for its row lock
_PAGE_SIZE = 50  # of the inventory list
_LARGE_QUANTITY = 100_000  # more than any run can sell
_EXTRA_TILLS = 4  # sales at different tills contend only for items
_READ_TIMEOUT_S = 15.0  # for a few thousand rows on a busy node
_TITLES: Mapping[str, str] = {
    SALES: "sales at the entrance",
    INSTANCES: "sales at each instance",
    ITEM_READS: "looks at goods",
}
_SPEC = TrafficSpec(writes_noun="sales")
_TITLED_SPEC = replace(_SPEC, titles=_TITLES)
# These responses prove that a sale or job was not stored: it was rejected, or aborted before the commit.
_REJECTED = (ResponsePattern(400, 499), ResponsePattern(503, 503, "outcome", "not_done"))
_SALES_SQL = """
SELECT l.notes AS note, s.id AS id, s.sale_number AS sale_number, s.total AS total,
       l.inventory_item_id AS item, l.quantity AS quantity
FROM sale_items l JOIN sales s ON s.id = l.sale_id WHERE l.notes LIKE %s
"""


@dataclass(slots=True)
class Customers(Traffic):
    """The running probes that act as the customers of one shop."""

    specification: TrafficSpec = field(default=_SPEC, kw_only=True)
    system: Shop | None = None
    store: TenantShop | None = None
    earlier: str = ""  # the id of an existing shop's newest sale before the traffic started

    def stored(self, host: str) -> Iterable[StoredRow]:
        """Read this traffic's sales from the database server at `host`. Raise SqlError if the query fails."""
        assert self.system is not None
        sale_lines = self.system.sql.ask(host, _SALES_SQL, [f"lg:{self.ledger}:%"], within=_READ_TIMEOUT_S)
        rows = [
            row_of_item(str(row["note"]), self.ledger, str(row["item"]), int(row["quantity"]), _sale_fields(row))
            for row in sale_lines
        ]
        return [row for row in rows if row]

    def listed(self) -> Iterable[StoredRow]:
        """Read this traffic's sales from the shop's API, through the ingress."""
        return _list_sales_from_api(self)

    def request(self) -> tuple[str, Mapping[str, str]]:
        """Return the URL and headers for a load test: the shop's inventory list, through the ingress.

        This first fills one page of the list. The more work a request is for the application, the less CPU goes into
        generating the load.
        """
        store = store_of(self)
        assert self.system is not None
        for number in range(len(store.stock_items), _PAGE_SIZE):
            store.stock(f"GOODS{number:02}", "750.00", 10)
        return f"{_ingress_url(self.system)}/api/inventory/items/", _salesperson_headers(self.system, store)

    def probe_ingress_nodes(self, ingresses: Mapping[str, str]) -> None:
        """Start one more read probe through each ingress address. `ingresses` maps node names to addresses."""
        store, system = store_of(self), self.system
        assert system is not None
        scheme, item, headers = system.profile.site.scheme, store.stock_items[0].id, _salesperson_headers(system, store)
        probes = [
            read_probe(f"{THROUGH}-{name}", _INGRESS_RATE, f"{scheme}://{address}", item, headers)
            for name, address in ingresses.items()
        ]
        self.running_probes.extra_runs.append(system.observer.start(_probe_plan(system, probes)))


def start_sales(system: Shop, rate: float) -> Customers:
    """Create a shop, and start `rate` sales per second through the ingress, plus direct writes to the database.

    The direct writes are needed because only new connections to the primary can reveal a split brain.
    """
    system.database.require_unused_test_table()
    store, tills = _open_stocked_store(system)
    ledger = new_ledger(system)
    # Registered before any row is written. It runs after the probes have stopped and the shop has recovered.
    system.clean_up("remove the rows that the probes wrote", lambda: system.database.ledger_table.remove_ledger(ledger))
    system.database.ledger_table.create(ledger)  # raises with a remedy if the profile names no table
    sales = _sales_probe(SALES, rate, [_ingress_url(system)], _salesperson_headers(system, store), ledger, store, tills)
    direct, previous_id = stores.primary_writer(system, ledger), _newest_sale_id(store)
    clean_up_requests = [
        direct.query_spec(statement) for statement in system.database.ledger_table.clean_up_statements(ledger)
    ]
    run = system.observer.start(replace(_probe_plan(system, []), probes=[sales, direct], left=clean_up_requests))
    members = None if system.database.entry.account.table_schema else system.database  # identified by address
    return Customers(
        run, ledger, SALES, specification=_TITLED_SPEC, members=members, system=system, store=store, earlier=previous_id
    )


def add_sales_at_pods(system: Shop, traffic: Traffic, pods: Sequence[Pod]) -> None:
    """Add a probe to the traffic that makes sales directly at these pods in turn, bypassing ingress and proxy."""
    store = store_of(traffic)
    base_urls = [f"http://{pod.ip}:{system.profile.entry('application').port}" for pod in pods]
    probe = _sales_probe(
        INSTANCES, _POD_SALES_RATE, base_urls, _salesperson_headers(system, store), traffic.ledger, store
    )
    traffic.running_probes.extra_runs.append(system.observer.start(_probe_plan(system, [probe])))
    traffic.running_probes.addressed_pods = [pod.name for pod in pods]


def add_health_probes(system: Shop, traffic: Traffic, pods: Sequence[Pod]) -> None:
    """Add probes to the traffic that poll the readiness and liveness endpoints of these pods in turn."""
    port, headers = system.profile.entry("application").port, {"Host": system.profile.site.host}

    def health_probe(name: str, path: str) -> HttpProbe:
        urls = [f"http://{pod.ip}:{port}{path}" for pod in pods]
        return HttpProbe(name, _HEALTH_RATE * len(pods), urls, headers, within=_HEALTH_TIMEOUT_S)

    plan = ProbePlan([health_probe(READY, "/health/ready/"), health_probe(ALIVE, "/health/live/")], MAX_PROBE_RUN_S)
    traffic.running_probes.extra_runs.append(system.observer.start(plan))


def add_valuation_requests(system: Shop, traffic: Traffic) -> None:
    """Add a probe to the traffic that keeps requesting stock valuation jobs, so that the workers are busy."""
    headers = {**store_of(traffic).owner.authorization, "Host": system.profile.site.host}
    url = f"{_ingress_url(system)}/api/jobs/valuations/"
    probe = HttpProbe(WORK, _EXTRA_JOB_RATE, [url], headers, "POST", {"pace_ms": 0}, (202,))
    traffic.running_probes.extra_runs.append(system.observer.start(_probe_plan(system, [probe])))


def start_browsing(system: Shop, rate: float) -> Customers:
    """Create a shop, and start reading one of its items through the ingress, `rate` times per second."""
    store = system.open_store(_COMPANY)
    piece = store.stock("RING", "750.00", 10)
    probe = read_probe(ITEM_READS, rate, _ingress_url(system), piece.id, _salesperson_headers(system, store))
    run = system.observer.start(_probe_plan(system, [probe], spares="always"))
    return Customers(run, "", ITEM_READS, specification=_TITLED_SPEC, system=system, store=store)


def start_browsing_and_sales(system: Shop, rate: float) -> Customers:
    """Create a shop, and start `rate` requests per second through the ingress: 80% item reads and 20% sales."""
    store, tills = _open_stocked_store(system)
    headers, ledger = _salesperson_headers(system, store), new_ledger(system)
    reads = read_probe(ITEM_READS, rate * (1 - _SALES_SHARE), _ingress_url(system), store.stock_items[0].id, headers)
    sales = _sales_probe(SALES, rate * _SALES_SHARE, [_ingress_url(system)], headers, ledger, store, tills)
    previous_id = _newest_sale_id(store)
    run = system.observer.start(_probe_plan(system, [reads, sales], spares="always"))
    return Customers(
        run, ledger, ITEM_READS, specification=_TITLED_SPEC, system=system, store=store, earlier=previous_id
    )


def start_browsing_at_pods(system: Shop, rate: float) -> Customers:
    """Create a shop, and start `rate` item reads per second directly at each ready application pod."""
    store, pods = system.open_store(_COMPANY), system.parts.ready_pods("application")
    piece, port = store.stock("RING", "750.00", 10), system.profile.entry("application").port
    probes = [
        read_probe(
            f"{ITEM_READS}-{number}", rate, f"http://{pod.ip}:{port}", piece.id, _salesperson_headers(system, store)
        )
        for number, pod in enumerate(pods)
    ]
    if not probes:
        raise Unknown("no pod of the application is ready")
    run = system.observer.start(_probe_plan(system, probes))
    spec = replace(_SPEC, min_successes=_MIN_READS)
    customers = Customers(run, "", probes[0].name, system=system, store=store, specification=spec)
    customers.running_probes.addressed_pods = [pod.name for pod in pods]
    return customers


def start_valuation_requests(system: Shop, company: str) -> Customers:
    """Create a shop, and start a probe that keeps requesting stock valuation jobs as its owner."""
    store = system.open_store(company)
    for number in range(_ITEMS_TO_VALUE):
        store.stock(f"RING{number:02}", "750.00", _LARGE_QUANTITY)
    headers = {**store.owner.authorization, "Host": system.profile.site.host}
    url, response_fields = f"{_ingress_url(system)}/api/jobs/valuations/", {"id": "id"}
    probe = WriteProbe(
        JOBS, _JOB_RATE, [url], headers, {"pace_ms": 0}, response_fields, expect_status=(202,), rejected=_REJECTED
    )
    run = system.observer.start(_probe_plan(system, [probe]))
    return Customers(run, "", JOBS, system=system, store=store, specification=replace(_SPEC, min_successes=_MIN_JOBS))


def start_dashboard_requests(system: Shop, pods: Sequence[Pod], cookie: str, username: str) -> Customers:
    """Start requesting the dashboard from each pod once a second with a session cookie, expecting `username`."""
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
    run = system.observer.start(_probe_plan(system, probes))
    spec = replace(_SPEC, min_successes=_MIN_PAGES)
    customers = Customers(run, "", probes[0].name, specification=spec)
    customers.running_probes.addressed_pods = [pod.name for pod in pods]
    return customers


def _sales_probe(
    name: str,
    rate: float,
    base_urls: Sequence[str],
    headers: Mapping[str, str],
    ledger: str,
    store: TenantShop,
    tills: Sequence[str] = (),
) -> WriteProbe:
    """Build a probe that sells one unit per request. It rotates through the items to avoid lock contention."""
    line = {"inventory_item_id": "{item}", "quantity": 1, "notes": "{note}"}
    sale = {"terminal_id": "{till}", "items": [line], "payment_method": "CASH", "tax_rate": "10.00"}
    return WriteProbe(
        name,
        rate,
        [f"{base}/api/pos/sales/create/" for base in base_urls],
        headers,
        {**sale, "discount_value": "0.00"},
        {"id": "id", "sale_number": "sale_number", "total": "total"},
        ledger,
        {"till": [store.shop.terminal_id, *tills], "item": [piece.id for piece in store.stock_items]},
        {"item": "{item}", "quantity": "1"},
        rejected=_REJECTED,
    )


def _open_stocked_store(system: Shop) -> tuple[TenantShop, list[str]]:
    """Create a shop with plenty of stock and extra tills. Return it with the ids of those tills."""
    store = system.open_store(_COMPANY)
    for number in range(_ITEMS_TO_SELL):
        store.stock(f"RING{number:02}", "750.00", _LARGE_QUANTITY)
    return store, store.open_tills(_EXTRA_TILLS)


def store_of(traffic: Traffic) -> TenantShop:
    """Return the shop that the traffic uses. Raise Unknown if it has none."""
    if not isinstance(traffic, Customers) or traffic.store is None:
        raise Unknown("this step needs traffic that uses a shop, but the scenario's traffic has none")
    return traffic.store


def _ingress_url(system: Shop) -> str:
    return f"{system.profile.site.scheme}://{system.ingress_addresses[0]}"


def _salesperson_headers(system: Shop, store: TenantShop) -> Mapping[str, str]:
    return {**store.till.authorization, **system.forwarded_headers, "Host": system.profile.site.host}


def _probe_plan(
    system: Shop, probes: Sequence[HttpProbe | WriteProbe], spares: Literal["until_fault", "always"] = "until_fault"
) -> ProbePlan:
    """Build the observer's plan for these probes.

    If the shop has a rate limit, a 429 slows the probes down and does not count as an attempt. By default (`spares`),
    they keep their rate during a fault, because a lost write or a second primary only shows if a write was sent.
    """
    return ProbePlan(probes, MAX_PROBE_RUN_S, yields=not system.own.unlimited_requests, spares=spares)


def _newest_sale_id(store: TenantShop) -> str:
    """Return the id of the newest sale of a pre-existing shop, or an empty string if the shop is new or has none."""
    if not store.shop.existing:
        return ""
    newest = next(store.owner.iter_list("/api/sales/"), {"id": ""})
    return str(newest["id"])


def _list_sales_from_api(traffic: Customers) -> list[StoredRow]:
    """Read the traffic's sales from the shop's API, as one row for each line of a sale.

    The published shop lists sales without their lines, so those are then read from the database.
    """
    assert traffic.system is not None
    newest_first = store_of(traffic).owner.iter_list("/api/sales/")
    sales = list(takewhile(lambda sale: sale["id"] != traffic.earlier, newest_first))
    lines: dict[str, list[Row]] = defaultdict(list)
    if any("items" not in sale for sale in sales):
        primary = traffic.system.database.primary_address
        for row in traffic.system.sql.ask(primary, _SALES_SQL, [f"lg:{traffic.ledger}:%"], within=_READ_TIMEOUT_S):
            lines[str(row["id"])].append({**row, "inventory_item": row["item"], "notes": row["note"]})
    rows = []
    for sale in sales:
        for line in sale.get("items", lines[str(sale["id"])]):
            facts = {"id": str(sale["id"]), "sale_number": str(sale["sale_number"]), "total": str(sale["total"])}
            item, quantity = str(line["inventory_item"]), int(line["quantity"])
            rows.append(row_of_item(str(line["notes"]), traffic.ledger, item, quantity, facts))
    return [row for row in rows if row]


def _sale_fields(row: Row) -> dict[str, str]:
    """Return the fields of a stored sale that are compared with its confirmation."""
    return {name: str(row[name]) for name in ("id", "sale_number", "total")}


def add_load_on_every_pod(system: Shop, traffic: Traffic) -> None:
    """Add probes to the traffic that make sales at every application pod, and queue jobs for the workers."""
    add_sales_at_pods(system, traffic, system.parts.ready_pods("application"))
    if system.own.jobs:
        add_valuation_requests(system, traffic)


# For each activity that a feature can name: the function that starts it, and its requests per second.
# Ten sales a second measure downtime to 0.1 s. Reads are more frequent, so that two minutes give the 3,000 requests
# that a verdict needs. "As usual" is the lower rate before a load spike. During a fault, twenty sales or fifty reads a
# second overload two slow CPUs, and JS-503, 507 and 802 then fail for a healthy shop.
TRAFFIC_BY_ACTIVITY: Mapping[str, tuple[Callable[[Shop, float], Customers], float]] = {
    "buying": (start_sales, 10.0),
    "looking and buying": (start_browsing_and_sales, 25.0),
    "looking at goods": (start_browsing, 25.0),
    "looking at goods as usual": (start_browsing, 10.0),
    "looking at goods at every pod": (start_browsing_at_pods, 5.0),
}


def start_customers(system: Shop, activity: str) -> Customers:
    """Create a shop, and start continuous traffic for an activity that a feature names, such as "buying"."""
    start, rate = TRAFFIC_BY_ACTIVITY[activity]
    customers = start(system, system.pace(rate))
    if start in (start_sales, start_browsing_and_sales, start_browsing):
        customers.specification = replace(customers.specification, max_rate=_MAX_RATE_FACTOR * rate)
    return customers


def read_probe(name: str, rate: float, base: str, item: str, headers: Mapping[str, str]) -> HttpProbe:
    """Build a probe that reads one inventory item from the `base` URL, and expects a 200 with that item's id."""
    url = f"{base.rstrip('/')}/api/inventory/items/{item}/"
    return HttpProbe(name, rate, [url], headers, expect_fields={"id": item})
