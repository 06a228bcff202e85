"""Stops, kills or deletes containers directly in their engine, and checks that the platform repairs and reports it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from statistics import mean

from holdfast import Unknown, World, attach_table
from holdfast.plugin.traffic import Attempt, HttpProbe, ProbePlan
from holdfast_examples.persys_cloud.binding import figures
from holdfast_examples.persys_cloud.binding.checks import Check, count_from_now, count_from_the_end
from holdfast_examples.persys_cloud.binding.cloud import Cloud, Order, cloud_of
from holdfast_examples.persys_cloud.binding.engines import Container, Engines
from holdfast_examples.persys_cloud.binding.operating import counts
from holdfast_examples.persys_cloud.binding.records import WORKLOADS, Record
from holdfast_examples.persys_cloud.binding.settings import AGENT, SCHEDULER
from holdfast_examples.persys_cloud.binding.workloads.ordering import container_of

# Step text -> (function that disrupts the container, expected repair action).
MISHAPS: Mapping[str, tuple[Callable[[Engines, Container], None], str]] = {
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
_REPAIRED_ONCE = Check(
    "one repair by the platform, shown in the record and the log", "A workload was not repaired exactly once"
)
_COUNTED = Check("the actual number and duration of the repairs", "The repair statistics are wrong")


@dataclass(frozen=True, slots=True)
class Mishap:
    """A disrupted workload, its expected repair, and the requests that probe its port. `at` is on the
    probe's clock.
    """

    order: Order
    repair: str
    attempts: Callable[[], Sequence[Attempt]]
    at: float


def happen(world: World, disruption: str, order: Order | None = None) -> None:
    """Start probing a workload's port, and then disrupt its container. The default is the current workload.

    `disruption` is "stopped", "killed" or "deleted".
    """
    cloud = cloud_of(world)
    order, (disrupt, repair) = order or cloud.it, MISHAPS[disruption]
    container = container_of(cloud, order)
    (address,) = (pod.ip for pod in cloud.parts.pods(AGENT) if pod.name == container.server)
    port, path, expected_text = order.pages[0]
    probe = HttpProbe(
        "port", _PROBE_RATE, [f"http://{address}:{port}{path}"], expect_words=expected_text, within=_PROBE_TIMEOUT_S
    )
    run = cloud.observer.start(ProbePlan([probe], _PROBE_DURATION_S))

    def stop_probe() -> None:
        run.stop()

    world.clean_ups.add("stop probing the workload's port", stop_probe)
    order.hit, mishap = True, Mishap(order, repair, run.attempts, run.mark("lost"))
    count_from_now(world)
    disrupt(cloud.engines, container)
    world.things.put(mishap, order.id)
    counts.done(world).repairs[repair] += 1


def look_at_port(world: World) -> tuple[Sequence[Attempt], float]:
    """Return the requests to the workload's port since its container was disrupted, and the time of the disruption."""
    mishap = world.things.get(Mishap)
    return [attempt for attempt in mishap.attempts() if attempt.start >= mishap.at], mishap.at


def demand_port_back(world: World, limit: float) -> None:
    """Raise Broken unless the workload's port responds steadily within `limit` seconds of the disruption.

    Raise Unknown if no request to it ever failed.
    """

    def complaints() -> list[str]:
        attempts, _ = look_at_port(world)
        return [] if figures.stable_for(attempts) >= _STABLE_S else ["the port does not respond steadily yet"]

    check = Check(
        f"steady responses {limit:g} s after the disruption", "The port of a workload did not respond again in time"
    )
    check.within(world, limit + 2 * _STABLE_S, complaints)
    attempts, disrupted_at = look_at_port(world)
    failures = [attempt.start for attempt in attempts if attempt.outcome == "fail"]
    stable_since = figures.recovered_at(attempts)
    if not failures:
        raise Unknown("no request to the port failed, so there is no evidence that the workload was down")
    recovered_at = min(attempt.start for attempt in attempts if attempt.ok and attempt.start >= stable_since)
    downtime_s = recovered_at - disrupted_at
    figures.report_outage("pages of a workload", failures[-1] - failures[0], downtime_s, float(limit), len(attempts))
    check.now([] if downtime_s <= limit else [f"the port responded again after {downtime_s:.1f} s"])


@dataclass(frozen=True, slots=True)
class Repaired:
    """What the database, the container engine and the log show about the repair of one workload."""

    needed: str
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
        if (count, action, success) != (1, self.needed, True):
            yield (
                f"the record has repairCount={count}, lastAction={action!r} and lastActionSuccess={success}; "
                f"expected one successful {self.needed}"
            )
        if self.starts != 2:  # when it was ordered, and when it was repaired
            yield f"the engine started the container {self.starts} times instead of twice"
        if self.engine_restarts:
            yield "the container has a restart policy, so the engine may have restarted it instead of the platform"


def look_at_repair(world: World) -> Repaired:
    """Read the record, engine events and log lines about the repair of the most recently disrupted workload."""
    cloud, mishap = cloud_of(world), world.things.get(Mishap)
    name = mishap.order.id
    policy = cloud.engines.inspect(container_of(cloud, mishap.order))["HostConfig"]["RestartPolicy"]["Name"]
    return Repaired(
        mishap.repair,
        cloud.records.read(WORKLOADS + name).get(name, {}),
        sum((event.workload, event.action) == (name, "start") for event in cloud.engines.events(cloud.started)),
        policy not in ("", "no"),
        [str(line["pod"]) for line in cloud.lines(SCHEDULER, event="repair", workload_id=name)],
    )


def demand_repaired_once(world: World) -> None:
    """Wait until the record, the log and the container engine each show exactly one repair, or raise Broken."""
    _REPAIRED_ONCE.soon(world, lambda: look_at_repair(world).complaints())


def demand_no_second_repair(world: World) -> None:
    """Wait for the fault to end. Raise Broken if the workload is repaired again within two reconciliation cycles."""
    count_from_the_end(world)
    _REPAIRED_ONCE.during(_TWO_CYCLES_S, lambda: look_at_repair(world).complaints())


@dataclass(frozen=True, slots=True)
class Statistics:
    """The platform's cumulative repair statistics."""

    actions: Mapping[str, int]
    errors: int
    seconds: Mapping[str, float]  # total duration of the repairs of each kind


def _read_statistics(cloud: Cloud) -> Statistics:
    """Read the repair counts from the gateway, and the repair durations from the schedulers' metrics."""
    stats, snapshot = cloud.shown("/reconciliation/stats", "stats"), counts.read(cloud, [SCHEDULER])
    seconds = {
        kind: snapshot.total(SCHEDULER, "prow_scheduler_repair_seconds_sum", kind) for _, kind in MISHAPS.values()
    }
    return Statistics(stats["actions"], stats["reconciliationErrors"], seconds)


def happen_in_every_way(world: World) -> None:
    """Store the current repair statistics, and then stop, kill and delete the containers of one workload each."""
    cloud = cloud_of(world)
    world.things.put(_read_statistics(cloud))
    for disruption, order in zip(MISHAPS, cloud.orders, strict=False):
        happen(world, disruption, order)


@dataclass(frozen=True, slots=True)
class Counted:
    """The repair statistics before and after, and the actual downtimes for each kind of repair, from the engines."""

    before: Statistics
    after: Statistics
    down: Mapping[str, Sequence[float]]

    def complaints(self) -> Iterator[str]:
        """Yield a problem for each count or duration in the statistics that differs from the actual repairs."""
        happened = Counter({kind: len(times) for kind, times in self.down.items()})
        for kind in sorted(self.after.actions.keys() | happened.keys()):
            increase = self.after.actions.get(kind, 0) - self.before.actions.get(kind, 0)
            if increase != happened[kind]:
                yield f"the count of {kind} repairs rose by {increase} instead of {happened[kind]}"
        if errors := self.after.errors - self.before.errors:
            yield f"the statistics show {errors} new reconciliation errors"
        for kind, times in self.down.items():
            stated = (self.after.seconds[kind] - self.before.seconds[kind]) / len(times)
            if not stated or abs(stated - mean(times)) > _DURATION_TOLERANCE_S:
                yield f"{kind} repairs are reported to take {stated:.1f} s, but took {mean(times):.1f} s on average"


def look_at_statistics(world: World) -> Counted:
    """Read the repair statistics and each disrupted workload's downtime. Raise Unknown while one is not repaired."""
    cloud = cloud_of(world)
    downtimes: dict[str, list[float]] = {}
    events = cloud.engines.events(cloud.started)
    for mishap in world.things.named(Mishap):
        history = [event for event in events if event.workload == mishap.order.id]
        if [event.action for event in history[-2:]] != ["die", "start"]:
            raise Unknown(f"the engine's events do not show that {mishap.order.id} exited and started again")
        downtimes.setdefault(mishap.repair, []).append(history[-1].at - history[-2].at)
    attach_table(
        "Time to repair", ["repair", "took"], [(kind, f"{mean(times):.1f} s") for kind, times in downtimes.items()]
    )
    return Counted(world.things.get(Statistics), _read_statistics(cloud), downtimes)


def demand_counted(world: World) -> None:
    """Wait until the repair statistics show exactly the scenario's repairs, or raise Broken."""
    _COUNTED.soon(world, lambda: look_at_statistics(world).complaints())
