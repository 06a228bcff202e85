"""The whole marketplace as real processes: two PostgreSQL servers, three programs, and a line between two of them.

A test file that needs it names this module in `pytest_plugins`: then all files share one marketplace.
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
from market_customers import INVITED, PUBLIC, token
from psycopg.rows import DictRow, dict_row
from ref_processes import ANYBODY, FaultProxy, Postgres, Program, own_address
from ref_testing import HERE, PYTHON, free_port, surroundings, until
from svetu import listings_pb2 as rpc

from support.tests.marks import marks_tests

HOME = Path(__file__).parents[1]
PATH = "/api/v1/marketplace"
PASSWORDS = {f"{who}-password": f"{who}-word" for who in ("app", "sync", "auditor")}


def delivered() -> dict[str, str]:
    """All settings as they are delivered."""
    documents = yaml.safe_load_all((HOME / "manifests" / "settings.yaml").read_text())
    return {name: value for one in documents for name, value in one.get("data", {}).items()}


class Database(Postgres):
    """One side's server, and what an auditor reads there."""

    def __init__(self, folder: Path, name: str, owner: str) -> None:
        super().__init__(folder, HOME / "manifests" / "database.sql", PASSWORDS | {"DATABASE": name, "OWNER": owner})
        self.url, self._name = f"postgresql://{owner}@{HERE}:{self.port}/{name}", name

    def rows(self, query: str, *values: Any) -> list[DictRow]:
        """What the database says."""
        place = {"host": HERE, "port": self.port, "dbname": self._name, "user": "auditor", "password": "auditor-word"}
        with psycopg.connect(**place, row_factory=dict_row) as connection:
            return connection.execute(query, values).fetchall()


class Monolith(Program):
    """A monolith, and its customers."""

    def ask(self, method: str, path: str, customer: int = 0, headers: Any = None, **options: Any) -> httpx.Response:
        """A customer's request below the marketplace's address; 0 is a visitor."""
        signed = token(customer) if customer else {}
        return ANYBODY.request(f"{method}", f"{self.url}{PATH}{path}", headers=signed | (headers or {}), **options)

    def listing(self, listing_id: int, customer: int = 0, **options: Any) -> httpx.Response:
        """The page of a private seller's listing."""
        return self.ask("GET", f"/listings/{listing_id}", customer, **options)

    def publish(self, customer: int, key: str | None = None, **changes: Any) -> httpx.Response:
        """Publish a listing of a private seller."""
        body = {"source_type": "c2c", "title": "Red ring", "price": 12.5, "category_id": 1} | changes
        return self.ask("POST", "/listings", customer, {"idempotency-key": key} if key else {}, json=body)


class Market:
    """Both databases, the listings service behind a fault proxy, the copier and a monolith. All ends with `ending`."""

    def __init__(self, folder: Path, logs: Path, ending: ExitStack) -> None:
        self._logs, self._ending = logs, ending
        self.databases: dict[str, Database] = {}
        for side, name, owner in (("monolith", "svetubd", "svetu_app"), ("listings", "listings", "listings_app")):
            place = folder / side
            place.mkdir()
            self.databases[side] = Database(place, name, owner)
            ending.callback(self.databases[side].stop)
        image = surroundings(HOME / "requirements.txt")
        self._told = delivered() | {
            **image,
            "PYTHONPATH": f"{image['PYTHONPATH']}:{HOME / 'app'}",
            "MONOLITH_DATABASE": self.databases["monolith"].url,
            "LISTINGS_DATABASE": self.databases["listings"].url,
            "DATABASE_PASSWORD": "app-word",
            "MONOLITH_PASSWORD": "sync-word",
            "LISTINGS_PASSWORD": "sync-word",
            "JWT_PUBLIC_KEY": PUBLIC.decode(),
            "MARKETPLACE_MICROSERVICE_TIMEOUT": "3s",  # longer than delivered: the tests' machine may be busy
            "MARKETPLACE_CB_TIMEOUT": "1s",
            "DRAIN_S": "0",
            "COVERAGE_FILE": str(logs / ".coverage"),
        }
        for side in self.databases:
            subprocess.run([PYTHON, "-m", "svetu.migrate", side], env=self._told, check=True, stdout=subprocess.DEVNULL)
        rpc_port, routed = free_port(), free_port()
        self.proxy = FaultProxy(logs, own_address(), f"listings grpc {routed} {HERE}:{rpc_port}")
        ending.callback(self.proxy.kill)
        self.direct, self._told["LISTINGS_GRPC_URL"] = f"{HERE}:{rpc_port}", f"{self.proxy.address}:{routed}"
        self.listings = self.start("listings", RPC_PORT=str(rpc_port))
        self.copier = self.start("sync")
        self.monolith = self.start("monolith")

    def start(self, name: str, **settings: str) -> Any:
        """One more instance of a program, with settings of its own; ready when it is returned."""
        kind = Monolith if name == "monolith" else Program
        program = kind(f"svetu.{name}", self._logs, self._told | {"PORT": str(free_port())} | settings)
        self._ending.callback(program.kill)
        until(program.ready)
        return program

    def rows(self, side: str, query: str, *values: Any) -> list[DictRow]:
        """What one side's database says."""
        return self.databases[side].rows(query, *values)

    def call(self, method: str, message: Any, headers: dict[str, str] | None = None) -> tuple[Any, dict[str, str]]:
        """The listings service's reply, and what comes beside it. Raises RpcError."""
        reply = rpc.DESCRIPTOR.services_by_name["ListingsService"].methods_by_name[method].output_type.name
        with grpc.insecure_channel(self.direct) as channel:
            work = channel.unary_unary(
                f"/listings.v1.ListingsService/{method}",
                type(message).SerializeToString,
                getattr(rpc, reply).FromString,
            )
            answer, call = work.with_call(message, timeout=30, metadata=tuple((headers or {}).items()))  # seconds
            return answer, dict(call.trailing_metadata())

    def equal(self) -> bool:
        """Whether both databases have the same private listings, with pictures and attributes in order."""
        monolith, listings = (self._content(side) for side in self.databases)
        return monolith == listings

    def _content(self, side: str) -> list[DictRow]:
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
    """One marketplace for all tests: each has listings of its own."""
    # Not in pytest's own folder: it is closed to the database's user.
    with tempfile.TemporaryDirectory(prefix="svetu-") as folder, ExitStack() as ending:
        Path(folder).chmod(0o755)
        yield Market(Path(folder), tmp_path_factory.mktemp("market"), ending)


@pytest.fixture
def market(running: Market) -> Market:
    """The marketplace, whole: what the test before has broken is used again."""
    running.proxy.set("listings", "none")
    until(lambda: running.monolith.listing(1, INVITED).headers["x-served-side"] == "microservice")
    return running
