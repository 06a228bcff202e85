"""The whole store as real processes: PostgreSQL, the four programs, and lines between them that can be cut.

A test file that needs it names this module in `pytest_plugins`: then all files share one store.
"""

from __future__ import annotations

import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any
from uuid import uuid4

import httpx
import psycopg
import pytest
import yaml
from psycopg.rows import DictRow, dict_row
from ref_processes import ANYBODY, Line, Postgres, Program
from ref_testing import HERE, free_port, surroundings, until

from support.tests.marks import marks_tests

HOME = Path(__file__).parents[1]
PASSWORDS = {f"{role}_PASSWORD": f"{role.lower()}-word" for role in ("INVENTORY", "PRICING", "ORDERS", "ACCEPTANCE_RO")}
STAFF = "staff-only"  # what staff say to simulate a failure


class Store:
    """What a test needs of the store: programs, lines, requests of customers, and the database's own word.

    Whatever is started ends with `ending`.
    """

    def __init__(self, folder: Path, postgres: Postgres, ending: ExitStack, **other: str) -> None:
        delivered = next(
            document["data"]
            for document in yaml.safe_load_all((HOME / "manifests" / "settings.yaml").read_text())
            if document["kind"] == "ConfigMap"
        )
        ports = {name: free_port() for name in ("gateway", "inventory", "pricing", "worker")}
        self.inventory_line, self.pricing_line = Line(ports["inventory"]), Line(ports["pricing"])
        for line in (self.inventory_line, self.pricing_line):
            ending.callback(line.server_close)
            ending.callback(line.shutdown)
        image = surroundings(HOME / "requirements.txt")
        common = {name: value for name, value in delivered.items() if not name.startswith("OTEL_")} | {
            **image,
            "PYTHONPATH": f"{image['PYTHONPATH']}:{HOME / 'app'}",
            "POSTGRES_HOST": HERE,
            "PGPORT": str(postgres.port),
            "INVENTORY_SERVICE_URL": f"http://{HERE}:{self.inventory_line.port}",
            "PRICING_SERVICE_URL": f"http://{HERE}:{self.pricing_line.port}",
            "FAILURE_MODE_TOKEN": STAFF,
            "BREAKER_PAUSE_S": "1",
            "ORDER_ABANDONED_S": "5",  # longer than an order may take, shorter than delivered
            "DRAIN_S": "0",
            **other,
        }
        roles = {"gateway": "ORDERS", "inventory": "INVENTORY", "pricing": "PRICING", "worker": "ORDERS"}
        self.programs: dict[str, Program] = {}
        for name, role in roles.items():
            settings = common | {"POSTGRES_PASSWORD": PASSWORDS[f"{role}_PASSWORD"], "PORT": str(ports[name])}
            self.programs[name] = Program(f"hello_dd.{name}", folder, settings)
            ending.callback(self.programs[name].kill)
            until(self.programs[name].ready)  # one after the other: the next one finds the packages compiled
        self.customer = httpx.Client(base_url=self.programs["gateway"].url, trust_env=False, timeout=10)
        place = {"host": HERE, "port": postgres.port, "dbname": "inventory", "user": "acceptance_ro"}
        password = PASSWORDS["ACCEPTANCE_RO_PASSWORD"]
        self._reader = psycopg.connect(**place, password=password, autocommit=True, row_factory=dict_row)
        ending.callback(self._reader.close)

    @contextmanager
    def gateway_with(self, **other: str) -> Iterator[None]:
        """The gateway runs with these settings meanwhile."""
        gateway = self.programs["gateway"]

        def restart(settings: dict[str, str]) -> None:
            gateway.kill()
            gateway.settings = settings
            gateway.start()
            until(gateway.ready)

        usual = gateway.settings
        restart(usual | other)
        try:
            until(self.whole)
            yield
        finally:
            restart(usual)

    def whole(self) -> bool:
        """Whether pages are complete, and no service is left alone."""
        return self.page("123").get("degraded") is False and self.customer.get("/health").json()["status"] == "healthy"

    def rows(self, query: str, *values: Any) -> list[DictRow]:
        """What the database says to a reader."""
        return self._reader.execute(query, values).fetchall()

    def page(self, product_id: str) -> Any:
        """The page of a product, whatever its status."""
        return self.customer.get(f"/api/v1/products/{product_id}").json()

    def product(self, stock: int, price: str | None = "12.50") -> str:
        """The id of a new product of the test's own."""
        product_id = f"acc-{uuid4()}"
        body = {"productId": product_id, "sku": product_id, "name": "Ring", "stockLevel": stock}
        ANYBODY.post(f"{self.programs['inventory'].url}/api/v1/products", json=body).raise_for_status()
        if price:
            prices = f"{self.programs['pricing'].url}/api/v1/prices/{product_id}"
            ANYBODY.put(prices, json={"basePrice": price, "currency": "USD"}).raise_for_status()
        return product_id

    def reserved(self, product_id: str) -> int:
        """Pieces that are set aside."""
        (row,) = self.rows("SELECT reserved_stock FROM inventory.products WHERE product_id = %s", product_id)
        return int(row["reserved_stock"])

    def order(self, basket: dict[str, int], key: str | None = None) -> httpx.Response:
        """Order so many pieces of each product."""
        items = [{"productId": product_id, "quantity": quantity} for product_id, quantity in basket.items()]
        headers = {"Idempotency-Key": key} if key else {}
        return self.customer.post("/api/v1/orders", json={"items": items, "customerId": "c-1"}, headers=headers)


@pytest.fixture(scope="session")
@marks_tests("servers")
def running(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Store]:
    """One store for all tests: each has products of its own."""
    # Not in pytest's own folder: it is closed to the database's user.
    with tempfile.TemporaryDirectory(prefix="hello-dd-") as folder, ExitStack() as ending:
        postgres = Postgres(Path(folder), HOME / "manifests" / "store.sql", PASSWORDS)
        ending.callback(postgres.stop)
        yield Store(tmp_path_factory.mktemp("store"), postgres, ending)


@pytest.fixture
def store(running: Store) -> Store:
    """The store, whole: what the test before has broken is used again."""
    running.inventory_line.to_cut = running.pricing_line.to_cut = 0
    until(running.whole)
    return running
