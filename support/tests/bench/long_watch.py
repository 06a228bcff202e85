"""Memory during a long watch, and the time to its result: `python -m support.tests.bench.long_watch [MINUTES] [KIND]`.

It runs the real observer agent and the runner's real traffic code against a local website, each in its own process.
It needs Linux, but no cluster. KIND is "journey" or "pages". Halfway through, the website is down for five seconds.
"""

from __future__ import annotations

import contextlib
import json
import multiprocessing
import os
import sys
import tempfile
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.checks import served
from holdfast.checks.endurance.measuring import keep_measuring
from holdfast.faults.base import Injection
from holdfast.observer.on_host import HostAgent
from holdfast.scenario.judging.outages import unreported_outages
from holdfast.scenario.judging.timeline import build_timeline
from holdfast.watch import judging
from holdfast.watch.change import ChangeIncident, TeamChange
from support.tests.controls.control import fake
from support.tests.journeys.lab import Cluster, Lab, Scenario

_KINDS = {"journey": "using the website", "pages": "looking at pages"}
_WRITE = {"path": "/notes", "body": {"text": "{id}"}, "read": "/notes/{id}", "remove": "/notes/{id}"}
_OUTAGE_S = 5.0
_SAMPLES = 12
_FORK = multiprocessing.get_context("fork")
_IS_DOWN, _STORED = _FORK.Event(), _FORK.Value("i")
_NOTES: set[str] = set()


class _Notes(BaseHTTPRequestHandler):
    def answer(self) -> None:
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        name = self.path.removeprefix("/notes/")
        status = 200
        if _IS_DOWN.is_set():
            status = 503
        elif self.command == "POST":
            _NOTES.add(json.loads(body)["text"])
        elif self.command == "DELETE":
            _NOTES.discard(name)
        elif name != "/" and name not in _NOTES:
            status = 404
        _STORED.value = len(_NOTES)
        self.send_response(status)
        self.end_headers()
        self.wfile.write(name.encode() if status == 200 else b"no")

    do_GET = do_POST = do_DELETE = answer  # noqa: N815

    def log_message(self, *_: object) -> None:
        """Suppress the access log."""


class _Website(ThreadingHTTPServer):
    request_queue_size = 256


class _LocalCluster(Cluster):
    """A fake cluster whose only observer is a local process."""

    def __init__(self, agent: HostAgent) -> None:
        super().__init__(0)
        self._agent = agent

    def proxy(self, *call: Any) -> tuple[int, bytes]:
        return 200, self._agent._send(*call[3:7])


def _memory_mib(pid: int, field: str = "VmRSS") -> float:
    return int(Path(f"/proc/{pid}/status").read_text().partition(f"{field}:")[2].split()[0]) / 1024


def _watch(scenario: Scenario, seconds: float, observer_pid: int, folder: Path) -> Iterator[str]:
    """Keep the traffic running, and yield lines about the resources in use."""
    began = time.monotonic()
    with keep_measuring(scenario.world):
        scenario.world.traffic.run.mark("now")
        for sample in range(_SAMPLES + 1):
            time.sleep(max(0.0, began + seconds * sample / _SAMPLES - time.monotonic()))
            disk_mib = sum(path.stat().st_blocks for path in folder.rglob("*.ndjson")) / 2048
            yield (
                f"{(time.monotonic() - began) / 60:5.1f} min: runner {_memory_mib(os.getpid()):.1f} MiB, "
                f"observer {_memory_mib(observer_pid):.1f} MiB, its journal {disk_mib:.1f} MiB, {_STORED.value} records"
            )
            if sample == _SAMPLES // 2:
                _IS_DOWN.set()
                time.sleep(_OUTAGE_S)
                _IS_DOWN.clear()


def _judge(scenario: Scenario) -> Iterator[str]:
    """Do what a watch does after its command, and yield each result."""
    world, traffic = scenario.world, scenario.world.traffic
    world.suite.limits = fake(settle=120.0)
    world.incident = ChangeIncident(world, traffic, None)
    world.incident.injection = Injection(TeamChange("the benchmark"), "", "", "", "now", "now", "now")
    judging.end_traffic(world, 120.0)
    yield f"traffic stopped: {traffic.stop().count} requests, {len(traffic.stop().unobserved)} gaps"
    if traffic.ledger:
        judging.assert_no_lost_writes(world)
        yield f"{len(traffic.writes_to_compare())} writes read back, none lost"
    try:
        judging.assert_failed_requests(world, "50%")
        judging.assert_downtime(world, 60.0)
    except Unknown as error:
        yield f"inconclusive: {error}"
    statistics = served.collect_statistics(world)
    (outage,) = statistics.unserved.values()
    yield f"judged: {statistics.all_requests}"
    yield f"down for {outage.lower:.2f} to {outage.upper:.2f} s, in truth {_OUTAGE_S:g} s"
    errors = scenario.run_clean_ups()
    yield f"cleaned up: {_STORED.value} records left, errors: {errors}"
    timeline = build_timeline([], [traffic])
    yield f"{len(unreported_outages(traffic))} outages, and a timeline of {len(timeline.lanes[0].buckets)} buckets"


def run(minutes: str = "60", kind: str = "journey") -> Iterator[str]:
    """Run the benchmark, and yield its output."""
    website = _Website(("127.0.0.1", 0), _Notes)
    _FORK.Process(target=website.serve_forever, daemon=True).start()
    with tempfile.TemporaryDirectory() as folder:
        os.environ["TMPDIR"] = folder  # for the observer's journal
        with contextlib.closing(HostAgent()) as agent:
            lab = Lab(fake(port=website.server_port), _LocalCluster(agent), Path(folder), [])
            scenario = lab.scenario(write=_WRITE)
            scenario.start_default_traffic(_KINDS[kind]).warm_up(120.0)
            yield from _watch(scenario, 60 * float(minutes), agent._process.pid, Path(folder))
            ended, cpu_before = time.monotonic(), time.process_time()
            for result in _judge(scenario):
                cpu_s = time.process_time() - cpu_before
                yield f"+{time.monotonic() - ended:5.1f} s, {cpu_s:.1f} CPU seconds: {result}"
            runner, observer = (_memory_mib(pid, "VmHWM") for pid in (os.getpid(), agent._process.pid))
            yield f"peak memory: runner {runner:.1f} MiB, observer {observer:.1f} MiB"


if __name__ == "__main__":
    for line in run(*sys.argv[1:]):
        print(line, flush=True)  # noqa: T201
