"""Checks for resource leaks by running and removing many workloads."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import pairwise
from statistics import median

from holdfast import Unknown, World, attach_table
from holdfast_examples.persys_cloud.binding.checks import CloudCheck, start_limit_timer
from holdfast_examples.persys_cloud.binding.cloud import RUNNING, Order, cloud_of
from holdfast_examples.persys_cloud.binding.operating import metric_checks
from holdfast_examples.persys_cloud.binding.records import WORKLOADS, Record
from holdfast_examples.persys_cloud.binding.settings import DATABASE, PROGRAMS
from holdfast_examples.persys_cloud.binding.workloads import kinds, ordering

MEMORY, FILES, THREADS = "process_resident_memory_bytes", "process_open_fds", "process_threads"
_DATABASE_SIZE = "etcd_mvcc_db_total_size_in_bytes"
_SAMPLED_METRICS = (MEMORY, "process_cpu_seconds_total", FILES, THREADS, _DATABASE_SIZE)
_BATCH_SIZE = 25
_WARM_UP_WORKLOADS = 25
_COMPARED_ORDERS = 50  # at the start and at the end
_JOB_OUTPUT_BYTES = 200_000
_JOB_DURATION_S = 600  # each job is removed long before that
_TAIL_LINES = 200
_READ_CONCURRENCY = 3  # each request for output holds a whole response in the memory of three processes
_MAX_MEMORY_GROWTH = 0.2  # the promised limit, relative to the usage after the warm-up
# Usage varies even when idle, because of keep-alive connections, helper threads and the engine's own files.
_SPARE_FILES, _SPARE_THREADS, _SPARE_KILOBYTES = 8, 2, 8 * 1024
_MAX_SAMPLE_GAP_S = 10.0  # as promised
_NEGLIGIBLE_S = 0.05  # a slowdown of this size is always tolerated
_SAMPLE_INTERVAL_S = 2.0  # scraping all components costs as much as starting a workload
_MEGABYTE = 2**20
_BATCH_DONE = CloudCheck(
    "every workload of the batch started, read and removed",
    "A workload could not be run and removed, although no fault was injected",
)
_NO_LEAK = CloudCheck("the same resource usage as after the warm-up", "The platform's resource usage keeps growing")


@dataclass(frozen=True, slots=True)
class UsageSample:
    """Process metrics (pod -> metric -> value), and the `time.monotonic()` at which they were read."""

    at: float
    metrics: Mapping[str, Mapping[str, float]]


@dataclass(frozen=True, slots=True)
class ResourceUsage:
    """The platform's resource usage: process metrics, each engine's disk usage in kB, and the number of records."""

    sample: UsageSample
    disks: Mapping[str, int]
    records: int

    def find_leaks(self, baseline: ResourceUsage) -> Iterator[str]:
        """Yield a problem for each resource whose usage has not returned to the baseline."""
        # This leaves out etcd, which keeps its history in memory. Its metrics only appear in the report.
        measured = {pod: values for pod, values in baseline.sample.metrics.items() if MEMORY in values}
        checked = {pod: values for pod, values in measured.items() if _DATABASE_SIZE not in values}
        for pod, before in checked.items():
            now = self.sample.metrics.get(pod)
            if now is None:
                yield f"{pod} was gone or not ready at the end of the test"
                continue
            if now[MEMORY] > (1 + _MAX_MEMORY_GROWTH) * before[MEMORY]:
                before_mb = before[MEMORY] / _MEGABYTE
                now_mb = now[MEMORY] / _MEGABYTE
                yield f"the memory usage of {pod} grew from {before_mb:.0f} MB to {now_mb:.0f} MB"
            for metric, tolerance, noun in ((FILES, _SPARE_FILES, "open files"), (THREADS, _SPARE_THREADS, "threads")):
                if metric in before and now[metric] > before[metric] + tolerance:
                    yield f"{pod} has {now[metric]:g} {noun}, up from {before[metric]:g}"
        for server, kilobytes in self.disks.items():
            growth = kilobytes - baseline.disks.get(server, 0)
            if growth > _SPARE_KILOBYTES:
                yield f"the disk usage of {server} grew by {growth} kB"
        if self.records > baseline.records:
            yield f"{self.records - baseline.records} records are left in the database"
        if not checked:
            yield f"no component exports {MEMORY}, so memory, files and threads cannot be checked"


@dataclass(slots=True)
class LeakMeasurements:
    """The measurements of a leak test: the usage after the warm-up, later samples, and each order's duration."""

    baseline: ResourceUsage
    samples: list[UsageSample] = field(default_factory=list)
    order_durations: list[float] = field(default_factory=list)


def _take_sample(world: World) -> UsageSample:
    """Scrape the process metrics of the gateways, schedulers, agents and database."""
    pages = metric_checks.scrape_metrics(cloud_of(world), [*PROGRAMS, DATABASE]).by_pod
    by_pod = {}
    for (_, pod), page in pages.items():
        by_pod[pod] = {name: page[name, ""] for name in _SAMPLED_METRICS if (name, "") in page}
        if ("go_threads", "") in page:
            by_pod[pod].setdefault(THREADS, page["go_threads", ""])
    return UsageSample(time.monotonic(), by_pod)


def measure_usage(world: World) -> ResourceUsage:
    """Measure the platform's current resource usage."""
    cloud = cloud_of(world)
    return ResourceUsage(_take_sample(world), cloud.engines.disk_usage_kb(), len(cloud.records.read_raw(WORKLOADS)))


def _run_batch(world: World, samples: list[UsageSample]) -> list[Order]:
    """Order a batch of jobs, read their output and remove them. Append usage samples to `samples` meanwhile."""
    cloud = cloud_of(world)
    orders = [kinds.job(cloud, PRINT_BYTES=_JOB_OUTPUT_BYTES, RUN_SECONDS=_JOB_DURATION_S) for _ in range(_BATCH_SIZE)]

    def sample_if_due() -> None:
        if not samples or time.monotonic() - samples[-1].at > _SAMPLE_INTERVAL_S:
            samples.append(_take_sample(world))

    def find_unstarted_ids() -> list[str]:
        sample_if_due()
        running = {container.workload for container in cloud.engines.containers(cloud.prefix) if container.running}
        return [order.id for order in orders if order.id not in running]

    def wait_while(is_pending: Callable[[Record | None], bool]) -> None:
        """Wait until `is_pending` is false for every job's record, and keep sampling the resource usage."""

        def find_pending_ids() -> list[str]:
            sample_if_due()
            records = cloud.records.read(WORKLOADS + cloud.prefix)
            return [order.id for order in orders if is_pending(records.get(order.id))]

        _BATCH_DONE.assert_eventually(world, find_pending_ids, world.suite.limits.at_rest)

    ordering.place_orders(world, orders, concurrency=1)
    if not (cloud.own.workload_routes and cloud.own.output):  # then holdfast removes them as an administrator would
        _BATCH_DONE.assert_eventually(world, find_unstarted_ids, world.suite.limits.at_rest)
        cloud.records.delete(WORKLOADS + cloud.prefix)
        for container in cloud.engines.containers(cloud.prefix):
            cloud.engines.delete(container)
            sample_if_due()
        cloud.responses.clear()
        return orders
    wait_while(lambda record: not record or record["status"] != RUNNING)
    log_requests = [
        cloud.gateway.build_request("GET", f"/workloads/{order.id}/logs?tail={_TAIL_LINES}") for order in orders
    ]
    outputs = cloud.send_all(log_requests, _READ_CONCURRENCY)
    removals = cloud.send_all([cloud.gateway.build_request("DELETE", f"/workloads/{order.id}") for order in orders], 1)
    _BATCH_DONE.assert_now(str(response) for response in (*outputs, *removals) if response.status not in (200, 202))
    wait_while(lambda record: record is not None)
    cloud.responses.clear()  # hundreds of responses with output and metrics, which no step needs
    return orders


def run_leak_test(world: World, count: int) -> LeakMeasurements:
    """After a warm-up, run and remove at least `count` workloads in batches, and return the measurements."""
    for _ in range(_WARM_UP_WORKLOADS // _BATCH_SIZE):
        _run_batch(world, [])
    measurements = LeakMeasurements(measure_usage(world))
    for pod, values in measurements.baseline.sample.metrics.items():
        if MEMORY not in values:
            world.remarks.append(f"{pod} exports no {MEMORY}, so its memory, files and threads were not checked.")
    own = cloud_of(world).own
    if not (own.workload_routes and own.output):
        world.remarks.append("holdfast deleted the workloads' records itself, so leftover records were not checked.")
    while len(measurements.order_durations) < count:
        measurements.order_durations += [
            order.responses[0].seconds for order in _run_batch(world, measurements.samples)
        ]
    start_limit_timer(world)
    return measurements


def _attach_usage_table(measurements: LeakMeasurements, last: UsageSample) -> None:
    """Attach a table to the report with each pod's resource usage before, at its peak and after the test."""
    rows = []
    for pod, values in measurements.baseline.sample.metrics.items():
        for metric, before in values.items():
            peak = max(sample.metrics.get(pod, {}).get(metric, 0) for sample in measurements.samples)
            after = last.metrics.get(pod, {}).get(metric, 0)
            rows.append((pod, metric, f"{before:g}", f"{peak:g}", f"{after:g}"))
    attach_table(
        f"Resource usage ({len(measurements.samples)} samples)", ["pod", "metric", "before", "peak", "after"], rows
    )


def assert_resources_released(world: World, limit: float) -> None:
    """Raise Broken unless resource usage returns to its baseline in time. Raise Unknown if the samples have a gap."""
    measurements = world.things.get(LeakMeasurements)
    _attach_usage_table(measurements, measure_usage(world).sample)
    _NO_LEAK.assert_within(world, limit, lambda: measure_usage(world).find_leaks(measurements.baseline))
    gaps = [later.at - earlier.at for earlier, later in pairwise(measurements.samples)]
    longest_gap = max(gaps, default=float("inf"))
    if longest_gap > _MAX_SAMPLE_GAP_S:
        raise Unknown(f"resource usage was not sampled for {longest_gap:.0f} s; the limit is {_MAX_SAMPLE_GAP_S:g} s")


def slowdown_problems(durations: Sequence[float], percent: float) -> list[str]:
    """Return a problem if the median of the last durations exceeds that of the first by more than `percent`."""
    first = median(durations[:_COMPARED_ORDERS])
    last = median(durations[-_COMPARED_ORDERS:])
    if last > max(first * (1 + percent / 100), first + _NEGLIGIBLE_S):
        return [f"the median response time of orders rose from {first * 1000:.0f} ms to {last * 1000:.0f} ms"]
    return []


def assert_no_slowdown(world: World, percent: float) -> None:
    """Raise Broken if the last orders of the leak test took more than `percent` longer than the first."""
    check = CloudCheck(f"at most {percent:g} % slower", "The platform becomes slower with every workload")
    check.assert_now(slowdown_problems(world.things.get(LeakMeasurements).order_durations, percent))
