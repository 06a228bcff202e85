"""Something happens to a workload on its server, past the platform; the platform is to repair it, and to say so."""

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

# What can happen, and the repair that it needs.
MISHAPS: Mapping[str, tuple[Callable[[Engines, Container], None], str]] = {
    "stopped": (Engines.stop, "Restart"),
    "killed": (Engines.kill, "Restart"),
    "deleted": (Engines.delete, "Recreate"),
}
_RATE, _PAGE_S, _WATCHED_S = 10.0, 1.0, 120.0  # of the questions to its port: a second, and seconds for one and for all
_HOLDS_S = 1.0  # for which it must answer without a gap to count as back
_AGREE_S = 2.0  # by which the platform's durations may differ from the engine's, as promised
_TWO_CYCLES_S = 4.0  # in which a scheduler that has woken would repair what it believes to be lost
_ONCE = Check("one repair by the platform, told in record and log", "A workload was not repaired exactly once")
_COUNTED = Check("the repairs that happened, with their durations", "The repair statistics are not true")


@dataclass(frozen=True, slots=True)
class Mishap:
    """What was done to one workload; its port is asked all the time, and `at` is on the clock of that run."""

    order: Order
    repair: str
    attempts: Callable[[], Sequence[Attempt]]
    at: float


def happen(world: World, what: str, order: Order | None = None) -> None:
    """To this workload, or to the one that the scenario speaks of."""
    cloud = cloud_of(world)
    order, (deed, repair) = order or cloud.it, MISHAPS[what]
    container = container_of(cloud, order)
    (address,) = (pod.ip for pod in cloud.parts.pods(AGENT) if pod.name == container.server)
    port, path, words = order.pages[0]
    probe = HttpProbe("port", _RATE, [f"http://{address}:{port}{path}"], expect_words=words, within=_PAGE_S)
    run = cloud.observer.start(ProbePlan([probe], _WATCHED_S))

    def stop() -> None:
        run.stop()

    world.clean_ups.add("stop asking its port", stop)
    order.hit, mishap = True, Mishap(order, repair, run.attempts, run.mark("lost"))
    count_from_now(world)
    deed(cloud.engines, container)
    world.things.put(mishap, order.id)
    counts.done(world).repairs[repair] += 1


def look_at_port(world: World) -> tuple[Sequence[Attempt], float]:
    """The questions to the port since the loss, and its moment."""
    mishap = world.things.get(Mishap)
    return [one for one in mishap.attempts() if one.start >= mishap.at], mishap.at


def demand_port_back(world: World, limit: float) -> None:
    """Raises Broken unless the port has answered for good in time after the loss, Unknown if it never failed."""

    def silent() -> list[str]:
        attempts, _ = look_at_port(world)
        return [] if figures.stable_for(attempts) >= _HOLDS_S else ["it does not answer yet"]

    check = Check(
        f"answers that hold, {limit:g} s after the loss", "The port of a workload did not answer again in time"
    )
    check.within(world, limit + 2 * _HOLDS_S, silent)
    attempts, lost = look_at_port(world)
    failed, back = [one.start for one in attempts if one.outcome == "fail"], figures.recovered_at(attempts)
    if not failed:
        raise Unknown("the port has answered all the time: nobody has seen the loss")
    back = min(one.start for one in attempts if one.ok and one.start >= back)
    figures.report_outage("pages of a workload", failed[-1] - failed[0], back - lost, float(limit), len(attempts))
    check.now([] if back - lost <= limit else [f"it answered again after {back - lost:.1f} s"])


@dataclass(frozen=True, slots=True)
class Repaired:
    """One workload after its loss."""

    needed: str
    record: Record
    starts: int
    engine_restarts: bool  # whether the engine would have started it again by itself
    logged_by: Sequence[str]  # the scheduler of each line that tells of a repair

    def complaints(self) -> Iterator[str]:
        """Why it was not one repair, and the platform's."""
        told = tuple(self.record.get(name) for name in ("repairCount", "lastAction", "lastActionSuccess"))
        if len(self.logged_by) != 1:
            yield f"{len(self.logged_by)} repairs are logged, by {', '.join(sorted(set(self.logged_by))) or 'nobody'}"
        if told != (1, self.needed, True):
            yield f"the record tells {told[0]} repairs, the last {told[1]!r} with success {told[2]}"
        if self.starts != 2:  # when it was ordered, and when it was repaired
            yield f"the engine has started it {self.starts} times"
        if self.engine_restarts:
            yield "the engine's own restart function is on"


def look_at_repair(world: World) -> Repaired:
    """Of the last loss."""
    cloud, mishap = cloud_of(world), world.things.get(Mishap)
    name = mishap.order.id
    policy = cloud.engines.inspect(container_of(cloud, mishap.order))["HostConfig"]["RestartPolicy"]["Name"]
    return Repaired(
        mishap.repair,
        cloud.records.read(WORKLOADS + name).get(name, {}),
        sum((one.workload, one.action) == (name, "start") for one in cloud.engines.events(cloud.started)),
        policy not in ("", "no"),
        [str(line["pod"]) for line in cloud.lines(SCHEDULER, event="repair", workload_id=name)],
    )


def demand_repaired_once(world: World) -> None:
    """Raises Broken unless record, log and engine tell of one repair."""
    _ONCE.soon(world, lambda: look_at_repair(world).complaints())


def demand_no_second_repair(world: World) -> None:
    """The same when the failure is over, and for some cycles more."""
    count_from_the_end(world)
    _ONCE.during(_TWO_CYCLES_S, lambda: look_at_repair(world).complaints())


@dataclass(frozen=True, slots=True)
class Statistics:
    """What the platform says of all its repairs so far."""

    actions: Mapping[str, int]
    errors: int
    seconds: Mapping[str, float]  # that the repairs of each kind took together


def _statistics(cloud: Cloud) -> Statistics:
    stats, figures = cloud.shown("/reconciliation/stats", "stats"), counts.read(cloud, [SCHEDULER])
    seconds = {
        kind: figures.total(SCHEDULER, "prow_scheduler_repair_seconds_sum", kind) for _, kind in MISHAPS.values()
    }
    return Statistics(stats["actions"], stats["reconciliationErrors"], seconds)


def happen_in_every_way(world: World) -> None:
    """Each mishap to another workload of the scenario; the statistics are read before."""
    cloud = cloud_of(world)
    world.things.put(_statistics(cloud))
    for what, order in zip(MISHAPS, cloud.orders, strict=False):
        happen(world, what, order)


@dataclass(frozen=True, slots=True)
class Counted:
    """The statistics before and after, and how long the workloads of each kind of repair were down by their engine."""

    before: Statistics
    after: Statistics
    down: Mapping[str, Sequence[float]]

    def complaints(self) -> Iterator[str]:
        """Each number that differs."""
        happened = Counter({kind: len(times) for kind, times in self.down.items()})
        for kind in sorted(self.after.actions.keys() | happened.keys()):
            if (rise := self.after.actions.get(kind, 0) - self.before.actions.get(kind, 0)) != happened[kind]:
                yield f"{kind} has risen by {rise} instead of {happened[kind]}"
        if errors := self.after.errors - self.before.errors:
            yield f"{errors} errors are counted"
        for kind, times in self.down.items():
            stated = (self.after.seconds[kind] - self.before.seconds[kind]) / len(times)
            if not stated or abs(stated - mean(times)) > _AGREE_S:
                yield f"{kind} is said to take {stated:.1f} s, and took {mean(times):.1f} s"


def look_at_statistics(world: World) -> Counted:
    """Of all losses of the scenario. Raises Unknown while one is not repaired."""
    cloud, down = cloud_of(world), dict[str, list[float]]()
    events = cloud.engines.events(cloud.started)
    for mishap in world.things.named(Mishap):
        own = [one for one in events if one.workload == mishap.order.id]
        if [one.action for one in own[-2:]] != ["die", "start"]:
            raise Unknown(f"the engine does not tell that {mishap.order.id} has ended and started again")
        down.setdefault(mishap.repair, []).append(own[-1].at - own[-2].at)
    attach_table("Time to repair", ["repair", "took"], [(kind, f"{mean(times):.1f} s") for kind, times in down.items()])
    return Counted(world.things.get(Statistics), _statistics(cloud), down)


def demand_counted(world: World) -> None:
    """Raises Broken unless the statistics come to tell exactly these repairs."""
    _COUNTED.soon(world, lambda: look_at_statistics(world).complaints())
