"""Sample states of a cloud that keeps its promises. Each test and control changes one detail of them."""

from __future__ import annotations

import json
from dataclasses import replace
from typing import Any

from holdfast.observer.clients.http import HttpResponse
from holdfast.scenario.platform.workloads import Pod
from holdfast.verdicts.attempts import Attempt, AttemptOutcome
from holdfast_examples.persys_cloud.binding import dns
from holdfast_examples.persys_cloud.binding.access.signatures import ReceivedCommands, compute_signature
from holdfast_examples.persys_cloud.binding.cloud import Order
from holdfast_examples.persys_cloud.binding.engines import Container, ContainerEvent
from holdfast_examples.persys_cloud.binding.operating.leaks import FILES, MEMORY, THREADS, ResourceUsage, UsageSample
from holdfast_examples.persys_cloud.binding.operating.metric_checks import MetricsComparison, MetricsSnapshot
from holdfast_examples.persys_cloud.binding.operating.order_consistency import OrderAudit
from holdfast_examples.persys_cloud.binding.operating.order_logs import OrderLog
from holdfast_examples.persys_cloud.binding.operating.service_discovery import GatewayDiscovery, SchedulerListing
from holdfast_examples.persys_cloud.binding.workloads.bystanders import Bystanders
from holdfast_examples.persys_cloud.binding.workloads.container_repairs import (
    RepairEvidence,
    RepairStatistics,
    StatisticsComparison,
)
from holdfast_examples.persys_cloud.binding.workloads.job_output import JobOutput
from holdfast_examples.persys_cloud.binding.workloads.ordered_settings import WorkloadSettings
from holdfast_examples.persys_cloud.binding.workloads.status_history import StatusChange, StatusHistory
from holdfast_examples.persys_cloud.binding.workloads.workload_state import WorkloadState


def make_response(status: int = 200, headers: dict[str, str] | None = None, **body: Any) -> HttpResponse:
    """Build a response to an order, with the keyword arguments as its JSON body."""
    return HttpResponse("POST", "/workloads/schedule", status, json.dumps(body), headers or {}, 0.01)


def make_attempt(
    start: float, outcome: AttemptOutcome = "ok", took: float = 0.01, status: int = 200, error: str = ""
) -> Attempt:
    """Build a probe's attempt that began at `start` and lasted `took` seconds."""
    return Attempt("page", round(start * 10), start, start, start + took, outcome, error, status)


def pod(name: str, *, ready: bool) -> Pod:
    return Pod(name, name, "10.0.0.1", "machine", ready, "1", {}, 0, False, "")


ACCEPTED = make_response(workloadId="w", node_id="a", repeated=False)
ORDER = Order({"id": "w"}, first_server="a", responses=[ACCEPTED])
ON_A, ON_B = Container("a", "c1", "w", "w", True), Container("b", "c2", "w", "w", True)
RECORD = {"status": "Running", "statusReason": "it runs", "nodeId": "a"}
RUNNING_STATE = WorkloadState(ORDER, RECORD, "Running", [ON_A])
MOVED = WorkloadState(ORDER, RECORD | {"nodeId": "b"}, "Running", [ON_A, ON_B])
JOB = Order({"id": "w", "envVars": {"PRINT_LINES": "2"}}, "Failed", exit_code=3, expected_reason="exit code 3")
ENDED = {"status": "Failed", "statusReason": "it has ended with exit code 3", "exitCode": 3}
FAILED = WorkloadState(JOB, ENDED, "Failed", [replace(ON_A, running=False, exit_code=3)])
OUTPUT = JobOutput(JOB, make_response(logs=["line 1", "warn", "line 2"], truncated=False), 900)

START, END = ContainerEvent("w", "c1", "start", 1.0), ContainerEvent("w", "c1", "die", 10.0)


def make_history(
    *changes: tuple[str, float], order: Order = ORDER, events: tuple[ContainerEvent, ...] = (START,)
) -> StatusHistory:
    """Build a status history that begins with Scheduled, followed by these (status, time) pairs."""
    return StatusHistory(
        order, [StatusChange(status, "because", at) for status, at in (("Scheduled", 0.0), *changes)], events
    )


_ORDERED = {
    "id": "w",
    "image": "web",
    "command": "/bin/web",
    "envVars": {"A": "b"},
    "ports": ["20080:80"],
    "volumes": ["data:/data"],
    "labels": {"node": "a"},
    "resources": {"cpu_usage": 0.25, "memory_usage": 48},
}
_HOST = {
    "PortBindings": {"80/tcp": [{"HostPort": "20080"}]},
    "NanoCpus": 250_000_000,
    "Memory": 48 * 2**20,
    "CapAdd": [],
    "Privileged": False,
    "NetworkMode": "bridge",
}


def make_settings(variables: dict[str, str] | None = None, **host: Any) -> WorkloadSettings:
    """Build a workload's settings as ordered, optionally with other variables or HostConfig fields."""
    engine = {
        "Config": {"Image": "web", "Cmd": ["/bin/web"]},
        "HostConfig": _HOST | host,
        "Mounts": [{"Name": "w_data", "Destination": "/data"}],
    }
    return WorkloadSettings(
        _ORDERED, _ORDERED, engine, variables or {"A": "b", "PATH": "/bin"}, {"node": "a", "disk": "ssd"}
    )


REPAIRED = RepairEvidence(
    "Restart", {"repairCount": 1, "lastAction": "Restart", "lastActionSuccess": True}, 2, False, ["s1"]
)
REPAIR_STATISTICS = StatisticsComparison(
    RepairStatistics({"Restart": 4, "Move": 1}, 2, {"Restart": 10.0}),
    RepairStatistics({"Restart": 6, "Move": 1}, 2, {"Restart": 14.0}),
    {"Restart": [1.5, 3.0]},
)
UNDISTURBED = Bystanders(
    [ORDER], [ON_A, Container("a", "c9", "w-backup", "", True)], [START], {"w": RECORD}, {}, "w-backup"
)
ORDER_AUDIT = OrderAudit(["w"], ["x"], ["w"], [ON_A])
LISTED = SchedulerListing({"s1": "10.0.0.1:8085"}, {"s1": "10.0.0.1:8085"}, ["s1"], ["s1"], [], dns.NXDOMAIN)


def make_discovery(source: str = "discovery", address: str = "10.0.0.1:8085") -> GatewayDiscovery:
    """Build the state of a gateway that found the scheduler at `address` through `source`."""
    page = make_response(source=source, prow_scheduler=address, schedulers=[{"address": address, "instance": "s1"}])
    return GatewayDiscovery({"g1": page}, {"g1": make_response(headers={"x-instance": "s1"})}, LISTED.in_dns, ["g1"])


def commands(key: bytes = b"key") -> ReceivedCommands:
    """Build a run command that is signed with `key`. Only the default key is valid."""
    stamp = {"x-persys-sender": "s1", "x-persys-timestamp": "1", "x-persys-nonce": "n"}
    headers = stamp | {
        "x-persys-signature": compute_signature(key, "POST", "/docker/run", "t-1", list(stamp.values()), "{}")
    }
    return ReceivedCommands([{"line": "POST /docker/run HTTP/1.1", "headers": headers, "body": "{}"}], "t-1", b"key")


def comparison(label: str = "accepted", counted: float = 3) -> MetricsComparison:
    """Build metrics in which the count of accepted orders should rise from 1 to 3, and `label` is now at `counted`."""

    def figures(label: str, orders: float) -> MetricsSnapshot:
        others = {"database": "etcd_server_has_leader", "DNS server": "coredns_dns_requests_total"}
        pages = {(part, "one"): {(name, ""): 1.0} for part, name in others.items()}
        return MetricsSnapshot(pages | {("scheduler", "s1"): {("orders_total", f'outcome="{label}"'): orders}})

    rises: dict[tuple[str, ...], int] = {("scheduler", "orders_total", "accepted"): 2}
    return MetricsComparison(figures("accepted", 1), figures(label, counted), rises, {}, "hf-")


def make_usage(megabytes: int = 70, files: int = 12, records: int = 0, at: float = 0.0) -> ResourceUsage:
    """Build the resource usage of a platform with one scheduler and one server."""
    return ResourceUsage(
        UsageSample(at, {"s1": {MEMORY: megabytes * 2**20, FILES: files, THREADS: 5}}), {"a": 4000}, records
    )


def make_order_log(placed_at: int = 1, severity: str = "INFO") -> OrderLog:
    """Build the log lines of a repaired order, whose event "placed" is logged at second `placed_at`."""

    def line(event: str, second: int) -> dict[str, str]:
        return {
            "event": event,
            "request_id": "r1",
            "ts": f"2026-01-01T00:00:0{second}Z",
            "level": severity,
            "msg": event,
        }

    scheduler = [line("placed", placed_at), line("handover", 2), line("repair", 5)]
    return OrderLog({"scheduler": scheduler, "agent": [line("task_started", 3), line("task_finished", 4)]}, "r1")


def counted_orders(by_scheduler: int) -> MetricsComparison:
    """Build the published product's metrics after three orders, of which the scheduler has counted this many."""
    idle = {(part, "one"): {("up", ""): 1.0} for part in ("agent", "database", "DNS server")}
    labels = 'code="200",url="/workloads/schedule"'
    counters = {
        ("gateway", "g1"): {("api_gateway_requests_total", labels): 3.0},
        ("scheduler", "s1"): {("prow_scheduler_requests_total", labels): float(by_scheduler)},
    }
    rises: dict[tuple[str, ...], int] = {("gateway", "http_requests_total", "/workloads/schedule"): 3}
    return MetricsComparison(MetricsSnapshot(idle), MetricsSnapshot(idle | counters), rises, {}, "hf-")
