"""Runs real Kafka nodes on loopback addresses, and builds holdfast's store for them."""

from __future__ import annotations

import asyncio
import json
import os
import subprocess
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing, contextmanager
from functools import cache
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import patch

import yaml

from holdfast.base.cleaning import raise_cleanup_errors
from holdfast.observer.plan import ProbePlan
from holdfast.stores.kafka import brokers, probe
from holdfast.stores.kafka.queries import BrokerConnection
from holdfast.verdicts.attempts import Attempt
from holdfast_lab.embedded.system_images import packages_of
from support.tests.profiles.test_settings import written
from support.tests.stores.lab import (
    STORES_NAMESPACE,
    FakeStoreCluster,
    InProcessObserver,
    SteppedRun,
    address,
    wait_until,
)
from support.tests.stores.programs import from_debian
from support.tests.stores.test_one_database import build_world

OPEN, CONTROLLER = 19092, 19093  # ports without TLS and SASL
ANONYMOUS_LOGIN = {"user": "", "tls": None}
_BASE_SETTINGS = {
    "controller.listener.names": "CONTROLLER",
    "inter.broker.listener.name": "OPEN",
    "listener.security.protocol.map": "OPEN:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_PLAINTEXT,TLS:SSL,LOCAL:PLAINTEXT",
    "offsets.topic.num.partitions": 4,
    "log.cleaner.dedupe.buffer.size": 2**21,
    "log.index.size.max.bytes": 2**18,
    "num.network.threads": 1,
    "num.io.threads": 2,
    "background.threads": 2,
}


@cache
def _java() -> list[str]:
    """Return the command that starts a small JVM with Kafka on its class path."""
    servers_folder = os.environ.get("HOLDFAST_TEST_SERVERS")
    jars = Path(servers_folder, "kafka", "libs") if servers_folder else packages_of("kafka")
    jvm_options = ["-Xmx192m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"]
    return [str(from_debian("java")), *jvm_options, "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", f"{jars}/*"]


@contextmanager
def running_node(folder: Path, number: int, settings: Mapping[str, object], *format_options: str) -> Iterator[Any]:
    """Format and start a Kafka node at `address(number)`. Yield its process, which may not be listening yet."""
    properties = {**_BASE_SETTINGS, "node.id": number, "log.dirs": folder / f"data-{number}", **settings}
    file = folder / f"{number}.properties"
    file.write_text("".join(f"{key}={value}\n" for key, value in properties.items()))
    storage = ["kafka.tools.StorageTool", "format", "-g", "-t", "A" * 21 + "Q", "-c", str(file), *format_options]
    subprocess.run([*_java(), *storage], check=True)
    with subprocess.Popen([*_java(), "kafka.Kafka", str(file)]) as process:
        try:
            yield process
        finally:
            process.kill()


def role_settings(number: int, process_roles: str, voter: int, **extra_listeners: int) -> dict[str, object]:
    """Return a node's settings for these comma-separated roles, with `voter` as the only controller."""
    ports = {"OPEN": OPEN} if "broker" in process_roles else {}
    if "controller" in process_roles:
        ports["CONTROLLER"] = CONTROLLER
    ports |= extra_listeners
    return {
        "process.roles": process_roles,
        "controller.quorum.voters": f"{voter}@{address(voter)}:{CONTROLLER}",
        "listeners": ",".join(f"{name}://{address(number)}:{port}" for name, port in ports.items()),
    }


def admin_request(number: int, request: Any) -> Any:
    """Send a request to broker `number` as a superuser, and return the response."""

    async def send() -> Any:
        with closing(BrokerConnection(ANONYMOUS_LOGIN, address(number), OPEN)) as connection:
            return await asyncio.wait_for(connection.send_request(request), 30)

    return asyncio.run(send())


class PersistentConnectionRun(SteppedRun):
    """A run whose attempts share one event loop, so that the probe's connections stay open between them."""

    def __init__(self, loop: asyncio.AbstractEventLoop, *specs: Mapping[str, Any]) -> None:
        super().__init__(*specs)
        self._loop, self.clock = loop, SimpleNamespace(uncertainty=0.0)

    def attempt(self, name: str = "") -> Attempt:
        """Make the next attempt, and return it."""
        del name
        return self.overlapping(1)[0]

    def overlapping(self, count: int) -> list[Attempt]:
        """Make `count` attempts concurrently, and return them."""
        kafka_probe, first, start = self._probe, len(self._attempts), time.monotonic()

        async def make_attempt(seq: int) -> Attempt:
            fields = {**kafka_probe.intent(seq), **(await kafka_probe.attempt(seq)).line()}
            return Attempt(kafka_probe.name, seq, start, start=start, end=time.monotonic(), **fields)

        async def make_all() -> list[Attempt]:
            return await asyncio.gather(*map(make_attempt, range(first, first + count)))

        self._attempts += self._loop.run_until_complete(make_all())
        return self._attempts[first:]

    def next_ok(self) -> Attempt:
        """Repeat attempts until one succeeds, and return it. A new topic, group or leader takes a moment."""
        wait_until(lambda: self.attempt().ok, "an attempt succeeds")
        return self._attempts[-1]

    def close(self) -> None:
        """Close the probe's connections."""
        self._probe.close()


class PersistentConnectionObserver(InProcessObserver):
    """An in-process observer whose probes keep their connections between attempts."""

    def __init__(self, behind_service: str) -> None:
        super().__init__({"kafka": behind_service})
        self.loop, self.runs = asyncio.new_event_loop(), list[PersistentConnectionRun]()

    def start(self, plan: ProbePlan, node: str | None = None) -> PersistentConnectionRun:
        """Create a run for the plan's only probe. It makes attempts only when the test asks for them."""
        (spec,) = json.loads(json.dumps(plan.body("run")))["probes"]
        spec["brokers"] = [(self._resolved(host), port) for host, port in spec["brokers"]]
        self.runs.append(PersistentConnectionRun(self.loop, spec))
        return self.runs[-1]

    def close(self) -> None:
        """Close all runs and the event loop."""
        for run in self.runs:
            run.close()
        self.loop.run_until_complete(asyncio.sleep(0))
        self.loop.close()


@contextmanager
def store_factory(folder: Path, numbers: Sequence[int]) -> Iterator[Any]:
    """Yield a factory that takes profile keys, and returns a Kafka store whose pods are these nodes."""
    cluster = FakeStoreCluster()
    cluster.add_statefulset("kafka", [address(number) for number in numbers])
    for (kind, _, _), body in cluster.objects.items():
        if kind == "pods":
            body["spec"]["containers"][0]["volumeMounts"] = [{"name": "data", "mountPath": "/"}]

    long_timeouts = patch.multiple(
        probe, _FIND_LEADER_TIMEOUT_S=30, _CONNECT_TIMEOUT_S=30, _RESPONSE_TIMEOUT_S=30
    )  # a busy machine is no outage
    with (
        closing(PersistentConnectionObserver(address(numbers[0]))) as observer,
        long_timeouts,
        patch.multiple(brokers, _QUERY_TIMEOUT_S=30, _SLOW_QUERY_TIMEOUT_S=30),
    ):

        def store(**keys: object) -> Any:
            entry = {"statefulset": "kafka", "replicas": len(numbers), "service": "kafka", "port": OPEN, **keys}
            profile = {"promises": ["queue"], "cluster": {"namespace": STORES_NAMESPACE}, "kafka": {"events": entry}}
            profile["observer"] = {"image": "localhost/holdfast/observer:1"}
            return build_world(cluster, observer, written(folder, yaml.safe_dump(profile))).installation.store("queue")

        store.cluster = cluster  # type: ignore[attr-defined]
        yield store


def start_test_consumer(kafka: Any, traffic: Any) -> PersistentConnectionRun:
    """Start the store's consumer, and return its run."""
    kafka.read_beside(traffic)
    return traffic.running_probes.extra_runs.pop()  # type: ignore[no-any-return]


def run_clean_ups(kafka: Any) -> None:
    """Run the scenario's clean-ups, and raise the first error."""
    raise_cleanup_errors(kafka.system.left_data.world.clean_ups.run())
