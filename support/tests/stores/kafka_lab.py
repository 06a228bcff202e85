"""Real Kafka nodes on loopback addresses, and holdfast's store before them."""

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

from holdfast.base.cleaning import raise_first
from holdfast.observer.plan import ProbePlan
from holdfast.stores.kafka import brokers, probe
from holdfast.stores.kafka.queries import Line
from holdfast.verdicts.attempts import Attempt
from holdfast_lab.embedded.system_images import packages_of
from support.tests.profiles.test_settings import written
from support.tests.stores.lab import SPACE, Namespace, NearObserver, SteppedRun, address, until
from support.tests.stores.programs import from_debian
from support.tests.stores.test_one_database import over

OPEN, CONTROLLER = 19092, 19093  # ports without TLS and SASL
NOBODY = {"user": "", "tls": None}
_SMALL = {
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
    own = os.environ.get("HOLDFAST_TEST_SERVERS")
    jars = Path(own, "kafka", "libs") if own else packages_of("kafka")
    light = ["-Xmx192m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"]
    return [str(from_debian("java")), *light, "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", f"{jars}/*"]


@contextmanager
def node(folder: Path, number: int, settings: Mapping[str, object], *formatting: str) -> Iterator[Any]:
    """The process of a node at `address(number)`, which may not listen yet."""
    own = {**_SMALL, "node.id": number, "log.dirs": folder / f"data-{number}", **settings}
    file = folder / f"{number}.properties"
    file.write_text("".join(f"{key}={value}\n" for key, value in own.items()))
    storage = ["kafka.tools.StorageTool", "format", "-g", "-t", "A" * 21 + "Q", "-c", str(file), *formatting]
    subprocess.run([*_java(), *storage], check=True)
    with subprocess.Popen([*_java(), "kafka.Kafka", str(file)]) as process:
        try:
            yield process
        finally:
            process.kill()


def roles(number: int, names: str, voter: int, **more: int) -> dict[str, object]:
    """The settings for these roles, with listeners on these further ports."""
    ports = {"OPEN": OPEN} if "broker" in names else {}
    ports |= {**({"CONTROLLER": CONTROLLER} if "controller" in names else {}), **more}
    return {
        "process.roles": names,
        "controller.quorum.voters": f"{voter}@{address(voter)}:{CONTROLLER}",
        "listeners": ",".join(f"{name}://{address(number)}:{port}" for name, port in ports.items()),
    }


def asked(number: int, request: Any) -> Any:
    """A broker's response to its administrator."""

    async def ask() -> Any:
        with closing(Line(NOBODY, address(number), OPEN)) as line:
            return await asyncio.wait_for(line.ask(request), 30)

    return asyncio.run(ask())


class KeptRun(SteppedRun):
    """Probes whose connections outlive an attempt, on one event loop."""

    def __init__(self, loop: asyncio.AbstractEventLoop, *specs: Mapping[str, Any]) -> None:
        super().__init__(*specs)
        self._loop, self.clock = loop, SimpleNamespace(uncertainty=0.0)

    def attempt(self, name: str = "") -> Attempt:
        """The next one."""
        del name
        return self.overlapping(1)[0]

    def overlapping(self, count: int) -> list[Attempt]:
        """So many attempts that begin at once."""
        made, first, start = self._probe, len(self._made), time.monotonic()

        async def one(seq: int) -> Attempt:
            told = {**made.intent(seq), **(await made.attempt(seq)).line()}
            return Attempt(made.name, seq, start, start=start, end=time.monotonic(), **told)

        async def each() -> list[Attempt]:
            return await asyncio.gather(*map(one, range(first, first + count)))

        self._made += self._loop.run_until_complete(each())
        return self._made[first:]

    def next_ok(self) -> Attempt:
        """The first that succeeds: a new topic, group or leader takes a moment."""
        until(lambda: self.attempt().ok, "an attempt succeeds")
        return self._made[-1]

    def close(self) -> None:
        """Drops its connections."""
        self._probe.close()


class KeepingObserver(NearObserver):
    """Starts such probes."""

    def __init__(self, behind_service: str) -> None:
        super().__init__({"kafka": behind_service})
        self.loop, self.runs = asyncio.new_event_loop(), list[KeptRun]()

    def start(self, plan: ProbePlan, node: str | None = None) -> KeptRun:
        """Its probe, which waits for the test."""
        (spec,) = json.loads(json.dumps(plan.body("run")))["probes"]
        spec["brokers"] = [(self._resolved(host), port) for host, port in spec["brokers"]]
        self.runs.append(KeptRun(self.loop, spec))
        return self.runs[-1]

    def close(self) -> None:
        """Ends all runs."""
        for run in self.runs:
            run.close()
        self.loop.run_until_complete(asyncio.sleep(0))
        self.loop.close()


@contextmanager
def stores(folder: Path, numbers: Sequence[int]) -> Iterator[Any]:
    """A function from the keys of an entry to its store, whose pods are these nodes."""
    cluster = Namespace()
    cluster.run("kafka", [address(number) for number in numbers])
    for (kind, _, _), body in cluster.objects.items():
        if kind == "pods":
            body["spec"]["containers"][0]["volumeMounts"] = [{"name": "data", "mountPath": "/"}]

    patient = patch.multiple(probe, _FIND_S=30, _CONNECT_S=30, _ANSWER_S=30)  # a busy machine is no outage
    with (
        closing(KeepingObserver(address(numbers[0]))) as observer,
        patient,
        patch.multiple(brokers, _ASK_S=30, _SLOW_S=30),
    ):

        def store(**keys: object) -> Any:
            entry = {"statefulset": "kafka", "replicas": len(numbers), "service": "kafka", "port": OPEN, **keys}
            profile = {"promises": ["queue"], "cluster": {"namespace": SPACE}, "kafka": {"events": entry}}
            profile["observer"] = {"image": "holdfast/observer:1"}
            return over(cluster, observer, written(folder, yaml.safe_dump(profile))).installation.store("queue")

        store.cluster = cluster  # type: ignore[attr-defined]
        yield store


def reader(kafka: Any, traffic: Any) -> KeptRun:
    """Starts the store's consumer."""
    kafka.read_beside(traffic)
    return traffic.running_probes.extra_runs.pop()  # type: ignore[no-any-return]


def end(kafka: Any) -> None:
    """The scenario's clean-up."""
    raise_first(kafka.system.left_data.world.clean_ups.run())
