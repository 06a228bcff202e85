"""Soak test: detects leaks of memory, file descriptors and threads under steady traffic."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from holdfast.base.errors import Broken, Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.web.metrics import scrape_totals
from holdfast.checks.workloads.replacement import SampleStart
from holdfast.facts.attach import attach_table
from holdfast.scenario.incident import wait_until
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.traffic import traffic_guard
from holdfast.scenario.traffic.traffic_guard import guard_of
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import EmergencyStop

_MEGABYTE = 2**20
# Prometheus process metrics: title, divisor, unit and slack. A value may grow by 10 %, or by the slack, which covers
# a few more concurrent requests.
MEMORY, _GROWTH = "process_resident_memory_bytes", 0.1
_RESOURCES = {
    MEMORY: ("memory", _MEGABYTE, " MB", 8),
    "process_open_fds": ("connections and files", 1, "", 20),
    "process_threads": ("threads", 1, "", 8),
}
_START_TIME = "process_start_time_seconds"
_WARM_UP_SHARE = 0.1  # share of the duration after which the pods count as warmed up
_POLL_INTERVAL_S = 5.0  # between two checks that the traffic still runs
_LONGEST_S = 780.0  # probes stop by themselves after 900 s, which includes their start and end

MetricsByPod = Mapping[str, Mapping[str, float]]  # pod -> metric name -> value


@dataclass(frozen=True, slots=True)
class SoakMetrics:
    """Metrics of each pod that exports its memory use, after warm-up and at the end."""

    early: MetricsByPod
    late: MetricsByPod


def run_soak_test(world: World, traffic_kind: str, seconds: float) -> SoakMetrics:
    """Send traffic for `seconds` after its warm-up, and return the pods' resource usage early on and at the end.

    `traffic_kind` is a step's phrase, such as "looking at pages". Raise Unknown if `seconds` exceeds the longest
    supported test. If most requests fail, the test ends early. In the first tenth of the time that is inconclusive
    (Refusal), because the request rate may be too high. Later it breaks the promise (Broken).
    """
    if seconds > _LONGEST_S:
        raise Unknown(
            f"the traffic runs for {_LONGEST_S / 60:g} minutes at most: repeat the scenario for a longer soak test"
        )
    system = world.installation
    traffic = system.customers(traffic_kind)
    traffic_guard.start_traffic(world, traffic)
    traffic.warm_up(world.suite.limits.warm_up)
    traffic.run.keep_rate()
    started_at = SYSTEM_CLOCK.now()
    rates = traffic.run.journal.rates
    needed = int(seconds * sum(rates[name] for name in traffic.specification.groups or rates))
    world.things.put(SampleStart(traffic.run.mark("watched"), needed))
    guard_of(world).arm()  # that mark is not the start of a fault
    _keep_traffic_until(world, started_at + _WARM_UP_SHARE * seconds)
    guard_of(world).require_running()
    early_usage = _scrape_all_pods(system)
    if emergency_stop := _keep_traffic_until(world, started_at + seconds):
        guard_of(world).allow_failures()  # this is no overload, because the system has handled the same rate until now
        elapsed = SYSTEM_CLOCK.now() - started_at
        headline = f"The system stopped serving after {elapsed:.0f} s of a load that it had handled at first."
        observation = (
            f"{emergency_stop.failed} of the last {emergency_stop.of} attempts failed or hung: {emergency_stop.error}"
        )
        raise Broken(Explanation(headline, observations=[observation]))
    metrics = SoakMetrics(early_usage, _scrape_all_pods(system))
    rows = []
    for pod, resource, unit, first, last, _ in _resource_changes(metrics):
        rows.append((pod, resource, f"{first:.0f}{unit}", f"{last:.0f}{unit}"))
    attach_table(f"Resources of each pod over {seconds:g} s", ["pod", "resource", "first", "last"], rows)
    return metrics


def _keep_traffic_until(world: World, until: float) -> EmergencyStop | None:
    """Wait until the given time. If the observer aborts the traffic because most requests fail, return its report."""
    while not (emergency_stop := guard_of(world).read_emergency_stop()) and (now := SYSTEM_CLOCK.now()) < until:
        wait_until(world, min(until, now + _POLL_INTERVAL_S), "The wait during the soak test timed out")
    return emergency_stop


def _scrape_all_pods(system: Installation) -> MetricsByPod:
    """Return the Prometheus metrics of each ready pod that exports its memory usage."""
    pods = {workload: system.parts.ready_pods(workload) for workload in system.profile.workloads}
    metrics_by_pod = {}
    for workload, ready_pods in pods.items():
        for pod in ready_pods:
            metrics_by_pod[pod.name] = scrape_totals(system, workload, pod)
    return {name: metrics for name, metrics in metrics_by_pod.items() if MEMORY in metrics}


def _resource_changes(metrics: SoakMetrics) -> Iterator[tuple[str, str, str, float, float, int]]:
    """Yield pod, resource, unit, first value, last value and slack for each metric that is in both readings."""
    for name in sorted(metrics.early.keys() & metrics.late.keys()):
        for metric, (resource, divisor, unit, slack) in _RESOURCES.items():
            if metric in metrics.early[name] and metric in metrics.late[name]:
                first = metrics.early[name][metric] / divisor
                last = metrics.late[name][metric] / divisor
                yield name, resource, unit, first, last, slack


def has_no_leak() -> ComplaintMatcher[SoakMetrics]:
    """Match if no pod restarted or leaked. Raise Unknown if no pod exports its memory use."""

    def complaints(metrics: SoakMetrics) -> list[str]:
        if not metrics.early:
            raise Unknown(f"no pod exports its memory use ({MEMORY})")
        same_process = {
            name
            for name, late in metrics.late.items()
            if late.get(_START_TIME) == metrics.early.get(name, {}).get(_START_TIME)
        }
        problems = [f"{name} was restarted or replaced" for name in sorted(metrics.early.keys() - same_process)]
        for name, resource, unit, first, last, slack in _resource_changes(metrics):
            if last - first > max(slack, _GROWTH * first):
                problems.append(
                    f"{name} needs more {resource} with every request: {first:.0f}{unit}, then {last:.0f}{unit}"
                )
        return problems

    return without_complaints("no growth of memory, file descriptors or threads after warm-up", complaints)
