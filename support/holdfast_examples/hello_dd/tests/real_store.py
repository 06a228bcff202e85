"""The whole store as local processes: PostgreSQL, the four services, and proxies that can drop their calls.

A test file that needs it lists this module in `pytest_plugins`, so that all files share one store.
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
from ref_processes import HTTP_CLIENT, LossyProxy, Postgres, Program
from ref_testing import LOOPBACK_IP, free_port, image_environment, until

from support.tests.marks import marks_tests

HOME = Path(__file__).parents[1]
PASSWORDS = {f"{role}_PASSWORD": f"{role.lower()}-word" for role in ("INVENTORY", "PRICING", "ORDERS", "ACCEPTANCE_RO")}
STAFF = "staff-only"  # the token for simulating failures


class Store:
    """A running store, with its processes, proxies, an HTTP client and a read-only database connection.

    Everything that it starts is stopped when `cleanup` closes.
    """

    def __init__(self, folder: Path, postgres: Postgres, cleanup: ExitStack, **overrides: str) -> None:
        deployed_settings = next(
            document["data"]
            for document in yaml.safe_load_all((HOME / "manifests" / "settings.yaml").read_text())
            if document["kind"] == "ConfigMap"
        )
        ports = {name: free_port() for name in ("gateway", "inventory", "pricing", "worker")}
        self.inventory_line, self.pricing_line = LossyProxy(ports["inventory"]), LossyProxy(ports["pricing"])
        for line in (self.inventory_line, self.pricing_line):
            cleanup.callback(line.server_close)
            cleanup.callback(line.shutdown)
        image = image_environment(HOME / "requirements.txt")
        common = {name: value for name, value in deployed_settings.items() if not name.startswith("OTEL_")} | {
            **image,
            "PYTHONPATH": f"{image['PYTHONPATH']}:{HOME / 'app'}",
            "POSTGRES_HOST": LOOPBACK_IP,
            "PGPORT": str(postgres.port),
            "INVENTORY_SERVICE_URL": f"http://{LOOPBACK_IP}:{self.inventory_line.port}",
            "PRICING_SERVICE_URL": f"http://{LOOPBACK_IP}:{self.pricing_line.port}",
            "FAILURE_MODE_TOKEN": STAFF,
            "BREAKER_PAUSE_S": "1",
            "ORDER_ABANDONED_S": "5",  # longer than an order may take, shorter than delivered
            "DRAIN_S": "0",
            **overrides,
        }
        roles = {"gateway": "ORDERS", "inventory": "INVENTORY", "pricing": "PRICING", "worker": "ORDERS"}
        self.programs: dict[str, Program] = {}
        for name, role in roles.items():
            settings = common | {"POSTGRES_PASSWORD": PASSWORDS[f"{role}_PASSWORD"], "PORT": str(ports[name])}
            self.programs[name] = Program(f"hello_dd.{name}", folder, settings)
            cleanup.callback(self.programs[name].kill)
            until(self.programs[name].ready)  # one after the other: the next one finds the packages compiled
        self.customer = httpx.Client(base_url=self.programs["gateway"].url, trust_env=False, timeout=10)
        libpq_parameters = {"host": LOOPBACK_IP, "port": postgres.port, "dbname": "inventory", "user": "acceptance_ro"}
        password = PASSWORDS["ACCEPTANCE_RO_PASSWORD"]
        self._reader = psycopg.connect(**libpq_parameters, password=password, autocommit=True, row_factory=dict_row)
        cleanup.callback(self._reader.close)

    @contextmanager
    def gateway_with(self, **overrides: str) -> Iterator[None]:
        """Restart the gateway with these settings for the duration of the block."""
        gateway = self.programs["gateway"]

        def restart(settings: dict[str, str]) -> None:
            gateway.kill()
            gateway.settings = settings
            gateway.start()
            until(gateway.ready)

        original_settings = gateway.settings
        restart(original_settings | overrides)
        try:
            until(self.whole)
            yield
        finally:
            restart(original_settings)

    def whole(self) -> bool:
        """Return whether pages are complete and every circuit breaker is closed."""
        return self.page("123").get("degraded") is False and self.customer.get("/health").json()["status"] == "healthy"

    def rows(self, query: str, *values: Any) -> list[DictRow]:
        """Run a read-only query, and return its rows."""
        return self._reader.execute(query, values).fetchall()

    def page(self, product_id: str) -> Any:
        """Return the JSON body of a product's page, whatever the HTTP status."""
        return self.customer.get(f"/api/v1/products/{product_id}").json()

    def product(self, stock: int, price: str | None = "12.50") -> str:
        """Create a product, and return its ID."""
        product_id = f"acc-{uuid4()}"
        body = {"productId": product_id, "sku": product_id, "name": "Ring", "stockLevel": stock}
        HTTP_CLIENT.post(f"{self.programs['inventory'].url}/api/v1/products", json=body).raise_for_status()
        if price:
            prices = f"{self.programs['pricing'].url}/api/v1/prices/{product_id}"
            HTTP_CLIENT.put(prices, json={"basePrice": price, "currency": "USD"}).raise_for_status()
        return product_id

    def reserved(self, product_id: str) -> int:
        """Return a product's reserved stock from the database."""
        (row,) = self.rows("SELECT reserved_stock FROM inventory.products WHERE product_id = %s", product_id)
        return int(row["reserved_stock"])

    def order(self, basket: dict[str, int], key: str | None = None) -> httpx.Response:
        """Place an order. `basket` maps product IDs to quantities, and `key` is the idempotency key."""
        items = [{"productId": product_id, "quantity": quantity} for product_id, quantity in basket.items()]
        headers = {"Idempotency-Key": key} if key else {}
        return self.customer.post("/api/v1/orders", json={"items": items, "customerId": "c-1"}, headers=headers)


@pytest.fixture(scope="session")
@marks_tests("servers")
def running(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Store]:
    """Start one store for all tests. Each test creates its own products."""
    # The database's user cannot access pytest's temporary folder.
    with tempfile.TemporaryDirectory(prefix="hello-dd-") as folder, ExitStack() as cleanup:
        postgres = Postgres(Path(folder), HOME / "manifests" / "store.sql", PASSWORDS)
        cleanup.callback(postgres.stop)
        yield Store(tmp_path_factory.mktemp("store"), postgres, cleanup)


@pytest.fixture
def store(running: Store) -> Store:
    """Return the shared store, once it has recovered from the previous test's faults."""
    running.inventory_line.to_cut = running.pricing_line.to_cut = 0
    until(running.whole)
    return running
