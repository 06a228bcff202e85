"""Runs the marketplace as local processes: two PostgreSQL servers, three programs and a fault proxy.

A test file that needs it names this module in `pytest_plugins`, so that all files share one marketplace.
"""

from __future__ import annotations

import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import grpc
import httpx
import psycopg
import pytest
import yaml
from psycopg.rows import DictRow, dict_row
from ref_processes import HTTP_CLIENT, FaultProxy, Postgres, Program, unique_loopback_address
from ref_testing import LOOPBACK_IP, PYTHON, free_port, image_environment, until
from svetu import listings_pb2 as rpc

from holdfast_examples.svetu.tests.market_customers import INVITED, PUBLIC, token
from support.tests.marks import marks_tests

HOME = Path(__file__).parents[1]
PATH = "/api/v1/marketplace"
PASSWORDS = {f"{role}-password": f"{role}-word" for role in ("app", "sync", "auditor")}


def _deployed_settings() -> dict[str, str]:
    """Return the settings of all ConfigMaps in manifests/settings.yaml."""
    settings: dict[str, str] = {}
    for document in yaml.safe_load_all((HOME / "manifests" / "settings.yaml").read_text()):
        settings.update(document.get("data", {}))
    return settings


class Database(Postgres):
    """The PostgreSQL server of one backend."""

    def __init__(self, folder: Path, name: str, owner: str) -> None:
        super().__init__(folder, HOME / "manifests" / "database.sql", PASSWORDS | {"DATABASE": name, "OWNER": owner})
        self.url, self._name = f"postgresql://{owner}@{LOOPBACK_IP}:{self.port}/{name}", name

    def rows(self, query: str, *values: Any) -> list[DictRow]:
        """Run a query as the read-only user `auditor`, and return the rows."""
        params = {
            "host": LOOPBACK_IP,
            "port": self.port,
            "dbname": self._name,
            "user": "auditor",
            "password": "auditor-word",
        }
        with psycopg.connect(**params, row_factory=dict_row) as connection:
            return connection.execute(query, values).fetchall()


class Monolith(Program):
    """A monolith process, with methods that send it customers' requests."""

    def ask(self, method: str, path: str, customer: int = 0, headers: Any = None, **options: Any) -> httpx.Response:
        """Send a request to the marketplace's API as the user with the id `customer`. 0 is a visitor."""
        auth = token(customer) if customer else {}
        return HTTP_CLIENT.request(f"{method}", f"{self.url}{PATH}{path}", headers=auth | (headers or {}), **options)

    def listing(self, listing_id: int, customer: int = 0, **options: Any) -> httpx.Response:
        """Request a private seller's listing."""
        return self.ask("GET", f"/listings/{listing_id}", customer, **options)

    def publish(self, customer: int, key: str | None = None, **changes: Any) -> httpx.Response:
        """Publish a listing of a private seller."""
        body = {"source_type": "c2c", "title": "Red ring", "price": 12.5, "category_id": 1} | changes
        return self.ask("POST", "/listings", customer, {"idempotency-key": key} if key else {}, json=body)


class Market:
    """Both databases, the listings service behind a fault proxy, the copier and a monolith. `cleanup` stops them."""

    def __init__(self, folder: Path, logs: Path, cleanup: ExitStack) -> None:
        self._logs, self._cleanup = logs, cleanup
        self.databases: dict[str, Database] = {}
        for side, name, owner in (("monolith", "svetubd", "svetu_app"), ("listings", "listings", "listings_app")):
            data_folder = folder / side
            data_folder.mkdir()
            self.databases[side] = Database(data_folder, name, owner)
            cleanup.callback(self.databases[side].stop)
        image_env = image_environment(HOME / "requirements.txt")
        self._env = _deployed_settings() | {
            **image_env,
            "PYTHONPATH": f"{image_env['PYTHONPATH']}:{HOME / 'app'}",
            "MONOLITH_DATABASE": self.databases["monolith"].url,
            "LISTINGS_DATABASE": self.databases["listings"].url,
            "DATABASE_PASSWORD": "app-word",
            "MONOLITH_PASSWORD": "sync-word",
            "LISTINGS_PASSWORD": "sync-word",
            "JWT_PUBLIC_KEY": PUBLIC.decode(),
            "MARKETPLACE_MICROSERVICE_TIMEOUT": "3s",  # longer than in the manifests, as the test machine may be busy
            "MARKETPLACE_CB_TIMEOUT": "1s",
            "DRAIN_S": "0",
            "COVERAGE_FILE": str(logs / ".coverage"),
        }
        for side in self.databases:
            subprocess.run([PYTHON, "-m", "svetu.migrate", side], env=self._env, check=True, stdout=subprocess.DEVNULL)
        rpc_port, proxy_port = free_port(), free_port()
        self.proxy = FaultProxy(logs, unique_loopback_address(), f"listings grpc {proxy_port} {LOOPBACK_IP}:{rpc_port}")
        cleanup.callback(self.proxy.kill)
        self.direct = f"{LOOPBACK_IP}:{rpc_port}"
        self._env["LISTINGS_GRPC_URL"] = f"{self.proxy.address}:{proxy_port}"
        self.listings = self.start("listings", RPC_PORT=str(rpc_port))
        self.copier = self.start("sync")
        self.monolith = self.start("monolith")

    def start(self, name: str, **settings: str) -> Any:
        """Start another process of a program with these settings overridden, and return it once it is ready."""
        program_class = Monolith if name == "monolith" else Program
        program = program_class(f"svetu.{name}", self._logs, self._env | {"PORT": str(free_port())} | settings)
        self._cleanup.callback(program.kill)
        until(program.ready)
        return program

    def rows(self, side: str, query: str, *values: Any) -> list[DictRow]:
        """Run a query in the database of a backend, "monolith" or "listings", and return the rows."""
        return self.databases[side].rows(query, *values)

    def call(self, method: str, message: Any, headers: dict[str, str] | None = None) -> tuple[Any, dict[str, str]]:
        """Call the listings service directly, and return its reply and trailing metadata.

        Raises RpcError on failure.
        """
        reply_type = rpc.DESCRIPTOR.services_by_name["ListingsService"].methods_by_name[method].output_type.name
        with grpc.insecure_channel(self.direct) as channel:
            stub = channel.unary_unary(
                f"/listings.v1.ListingsService/{method}",
                type(message).SerializeToString,
                getattr(rpc, reply_type).FromString,
            )
            reply, call = stub.with_call(message, timeout=30, metadata=tuple((headers or {}).items()))  # seconds
            return reply, dict(call.trailing_metadata())

    def equal(self) -> bool:
        """Return whether both databases have the same private listings, with the same pictures and attributes."""
        monolith, listings = (self._private_listings(side) for side in self.databases)
        return monolith == listings

    def _private_listings(self, side: str) -> list[DictRow]:
        """Return a backend's private listings with their pictures and attributes, ordered by id."""
        table, main = ("marketplace_listings", "is_main") if side == "monolith" else ("listings", "is_primary")
        return self.rows(
            side,
            f"""SELECT one.*,
              ARRAY(SELECT (url, thumbnail_url, display_order, {main})::text FROM listing_images
                    WHERE listing_id = one.id ORDER BY display_order) AS images,
              ARRAY(SELECT (attribute_key, attribute_value)::text FROM listing_attributes
                    WHERE listing_id = one.id ORDER BY attribute_key) AS attributes
            FROM {table} AS one WHERE source_type = 'c2c' ORDER BY id""",
        )


@pytest.fixture(scope="session")
@marks_tests("servers")
def running(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Market]:
    """Start one marketplace for the whole session. Each test publishes its own listings."""
    # The database's system user cannot access pytest's own temporary folder.
    with tempfile.TemporaryDirectory(prefix="svetu-") as folder, ExitStack() as cleanup:
        Path(folder).chmod(0o755)
        yield Market(Path(folder), tmp_path_factory.mktemp("market"), cleanup)


@pytest.fixture
def market(running: Market) -> Market:
    """Return the shared marketplace, once it has recovered from the previous test's faults."""
    running.proxy.set("listings", "none")
    until(lambda: running.monolith.listing(1, INVITED).headers["x-served-side"] == "microservice")
    return running
