"""Stops, kills or deletes containers directly in their engine, and checks that the platform repairs and reports it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from statistics import mean

from holdfast import Unknown, World, attach_table
from holdfast.plugin.traffic import Attempt, HttpProbe, ProbePlan
from holdfast_examples.persys_cloud.binding import reporting
from holdfast_examples.persys_cloud.binding.checks import CloudCheck, start_limit_timer, start_limit_timer_after_fault
from holdfast_examples.persys_cloud.binding.cloud import Cloud, Order, cloud_of
from holdfast_examples.persys_cloud.binding.engines import Container, Engines
from holdfast_examples.persys_cloud.binding.operating import metric_checks
from holdfast_examples.persys_cloud.binding.records import WORKLOADS, Record
from holdfast_examples.persys_cloud.binding.settings import AGENT, SCHEDULER
from holdfast_examples.persys_cloud.binding.workloads.ordering import find_running_container

# Step text -> (function that disrupts the container, expected repair action).
DISRUPTIONS: Mapping[str, tuple[Callable[[Engines, Container], None], str]] = {
    "stopped": (Engines.stop, "Restart"),
    "killed": (Engines.kill, "Restart"),
    "deleted": (Engines.delete, "Recreate"),
}
_PROBE_RATE = 10.0  # requests per second to the workload's port
_PROBE_TIMEOUT_S = 1.0
_PROBE_DURATION_S = 120.0
_STABLE_S = 1.0  # the port counts as recovered after responding for this long without a failure
_DURATION_TOLERANCE_S = 2.0  # the promised agreement between the platform's and the engine's repair times
_TWO_CYCLES_S = 4.0  # time in which a resumed scheduler would repair a workload that it wrongly believes is lost
_REPAIRED_ONCE = CloudCheck(
    "one repair by the platform, shown in the record and the log", "A workload was not repaired exactly once"
)
_COUNTED = CloudCheck("the actual number and duration of the repairs", "The repair statistics are wrong")


@dataclass(frozen=True, slots=True)
class ContainerDisruption:
    """A disrupted workload, its expected repair, and the requests that probe its port.

    `at` is on the probe's clock.
    """

    order: Order
    repair: str
    attempts: Callable[[], Sequence[Attempt]]
    at: float


def disrupt_container(world: World, disruption: str, order: Order | None = None) -> None:
    """Start probing a workload's port, and then disrupt its container. The default is the current workload.

    `disruption` is "stopped", "killed" or "deleted".
    """
    cloud = cloud_of(world)
    order, (disrupt, repair) = order or cloud.current_order, DISRUPTIONS[disruption]
    container = find_running_container(cloud, order)
    (address,) = (pod.ip for pod in cloud.parts.pods(AGENT) if pod.name == container.server)
    port, path, expected_text = order.pages[0]
    probe = HttpProbe(
        "port", _PROBE_RATE, [f"http://{address}:{port}{path}"], expect_words=expected_text, within=_PROBE_TIMEOUT_S
    )
    run = cloud.observer.start(ProbePlan([probe], _PROBE_DURATION_S))

    def stop_probe() -> None:
        run.stop()

    world.clean_ups.add("stop probing the workload's port", stop_probe)
    order.disrupted, mishap = True, ContainerDisruption(order, repair, run.attempts, run.mark("lost"))
    start_limit_timer(world)
    disrupt(cloud.engines, container)
    world.things.put(mishap, order.id)
    metric_checks.get_baseline(world).repairs[repair] += 1


def read_port_attempts(world: World) -> tuple[Sequence[Attempt], float]:
    """Return the requests to the workload's port since its container was disrupted, and the time of the disruption."""
    mishap = world.things.get(ContainerDisruption)
    return [attempt for attempt in mishap.attempts() if attempt.start >= mishap.at], mishap.at


def assert_port_recovers(world: World, limit: float) -> None:
    """Raise Broken unless the workload's port responds steadily within `limit` seconds of the disruption.

    Raise Unknown if no request to it ever failed.
    """

    def complaints() -> list[str]:
        attempts, _ = read_port_attempts(world)
        return [] if reporting.stable_for(attempts) >= _STABLE_S else ["the port does not respond steadily yet"]

    check = CloudCheck(
        f"steady responses {limit:g} s after the disruption", "The port of a workload did not respond again in time"
    )
    check.assert_within(world, limit + 2 * _STABLE_S, complaints)
    attempts, disrupted_at = read_port_attempts(world)
    failures = [attempt.start for attempt in attempts if attempt.outcome == "fail"]
    stable_since = reporting.recovered_at(attempts)
    if not failures:
        raise Unknown("no request to the port failed, so there is no evidence that the workload was down")
    recovered_at = min(attempt.start for attempt in attempts if attempt.ok and attempt.start >= stable_since)
    downtime_s = recovered_at - disrupted_at
    reporting.report_outage("pages of a workload", failures[-1] - failures[0], downtime_s, float(limit), len(attempts))
    check.assert_now([] if downtime_s <= limit else [f"the port responded again after {downtime_s:.1f} s"])


@dataclass(frozen=True, slots=True)
class RepairEvidence:
    """What the database, the container engine and the log show about the repair of one workload."""

    expected_action: str
    record: Record
    starts: int
    engine_restarts: bool  # whether the engine would have started it again by itself
    logged_by: Sequence[str]  # the scheduler pod of each log line about a repair

    def complaints(self) -> Iterator[str]:
        """Yield problems unless the workload was repaired exactly once, by the platform rather than the engine."""
        count = self.record.get("repairCount")
        action = self.record.get("lastAction")
        success = self.record.get("lastActionSuccess")
        if len(self.logged_by) != 1:
            schedulers = ", ".join(sorted(set(self.logged_by))) or "any scheduler"
            yield f"{len(self.logged_by)} repairs were logged by {schedulers}"
        if (count, action, success) != (1, self.expected_action, True):
            yield (
                f"the record has repairCount={count}, lastAction={action!r} and lastActionSuccess={success}; "
                f"expected one successful {self.expected_action}"
            )
        if self.starts != 2:  # when it was ordered, and when it was repaired
            yield f"the engine started the container {self.starts} times instead of twice"
        if self.engine_restarts:
            yield "the container has a restart policy, so the engine may have restarted it instead of the platform"


def read_repair_evidence(world: World) -> RepairEvidence:
    """Read the record, engine events and log lines about the repair of the most recently disrupted workload."""
    cloud, mishap = cloud_of(world), world.things.get(ContainerDisruption)
    name = mishap.order.id
    policy = cloud.engines.inspect(find_running_container(cloud, mishap.order))["HostConfig"]["RestartPolicy"]["Name"]
    return RepairEvidence(
        mishap.repair,
        cloud.records.read(WORKLOADS + name).get(name, {}),
        sum(
            (event.workload, event.action) == (name, "start")
            for event in cloud.engines.events(cloud.scenario_started_at)
        ),
        policy not in ("", "no"),
        [str(line["pod"]) for line in cloud.read_log_events(SCHEDULER, event="repair", workload_id=name)],
    )


def assert_repaired_once(world: World) -> None:
    """Wait until the record, the log and the container engine each show exactly one repair, or raise Broken."""
    _REPAIRED_ONCE.assert_eventually(world, lambda: read_repair_evidence(world).complaints())


def assert_no_second_repair(world: World) -> None:
    """Wait for the fault to end. Raise Broken if the workload is repaired again within two reconciliation cycles."""
    start_limit_timer_after_fault(world)
    _REPAIRED_ONCE.assert_throughout(_TWO_CYCLES_S, lambda: read_repair_evidence(world).complaints())


@dataclass(frozen=True, slots=True)
class RepairStatistics:
    """The platform's cumulative repair statistics."""

    actions: Mapping[str, int]
    errors: int
    seconds: Mapping[str, float]  # total duration of the repairs of each kind


def _read_statistics(cloud: Cloud) -> RepairStatistics:
    """Read the repair counts from the gateway, and the repair durations from the schedulers' metrics."""
    stats, snapshot = (
        cloud.get_json_field("/reconciliation/stats", "stats"),
        metric_checks.scrape_metrics(cloud, [SCHEDULER]),
    )
    seconds = {
        kind: snapshot.total(SCHEDULER, "prow_scheduler_repair_seconds_sum", kind) for _, kind in DISRUPTIONS.values()
    }
    return RepairStatistics(stats["actions"], stats["reconciliationErrors"], seconds)


def apply_every_disruption(world: World) -> None:
    """Store the current repair statistics, and then stop, kill and delete the containers of one workload each."""
    cloud = cloud_of(world)
    world.things.put(_read_statistics(cloud))
    for disruption, order in zip(DISRUPTIONS, cloud.orders, strict=False):
        disrupt_container(world, disruption, order)


@dataclass(frozen=True, slots=True)
class StatisticsComparison:
    """The repair statistics before and after, and the actual downtimes for each kind of repair, from the engines."""

    before: RepairStatistics
    after: RepairStatistics
    downtimes: Mapping[str, Sequence[float]]

    def complaints(self) -> Iterator[str]:
        """Yield a problem for each count or duration in the statistics that differs from the actual repairs."""
        happened = Counter({kind: len(times) for kind, times in self.downtimes.items()})
        for kind in sorted(self.after.actions.keys() | happened.keys()):
            increase = self.after.actions.get(kind, 0) - self.before.actions.get(kind, 0)
            if increase != happened[kind]:
                yield f"the count of {kind} repairs rose by {increase} instead of {happened[kind]}"
        if errors := self.after.errors - self.before.errors:
            yield f"the statistics show {errors} new reconciliation errors"
        for kind, times in self.downtimes.items():
            stated = (self.after.seconds[kind] - self.before.seconds[kind]) / len(times)
            if not stated or abs(stated - mean(times)) > _DURATION_TOLERANCE_S:
                yield f"{kind} repairs are reported to take {stated:.1f} s, but took {mean(times):.1f} s on average"


def compare_statistics(world: World) -> StatisticsComparison:
    """Read the repair statistics and each disrupted workload's downtime. Raise Unknown while one is not repaired."""
    cloud = cloud_of(world)
    downtimes: dict[str, list[float]] = {}
    events = cloud.engines.events(cloud.scenario_started_at)
    for mishap in world.things.named(ContainerDisruption):
        history = [event for event in events if event.workload == mishap.order.id]
        if [event.action for event in history[-2:]] != ["die", "start"]:
            raise Unknown(f"the engine's events do not show that {mishap.order.id} exited and started again")
        downtimes.setdefault(mishap.repair, []).append(history[-1].at - history[-2].at)
    attach_table(
        "Time to repair", ["repair", "took"], [(kind, f"{mean(times):.1f} s") for kind, times in downtimes.items()]
    )
    return StatisticsComparison(world.things.get(RepairStatistics), _read_statistics(cloud), downtimes)


def assert_repairs_counted(world: World) -> None:
    """Wait until the repair statistics show exactly the scenario's repairs, or raise Broken."""
    _COUNTED.assert_eventually(world, lambda: compare_statistics(world).complaints())
