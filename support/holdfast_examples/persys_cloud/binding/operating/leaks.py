"""Many workloads come and go: whatever the platform needed for them must be free again afterwards."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import pairwise
from statistics import median

from holdfast import Unknown, World, attach_table
from holdfast_examples.persys_cloud.binding.checks import Check, count_from_now
from holdfast_examples.persys_cloud.binding.cloud import RUNNING, Order, cloud_of
from holdfast_examples.persys_cloud.binding.operating import counts
from holdfast_examples.persys_cloud.binding.records import WORKLOADS, Record
from holdfast_examples.persys_cloud.binding.settings import DATABASE, PROGRAMS
from holdfast_examples.persys_cloud.binding.workloads import kinds, ordering

MEMORY, FILES, THREADS = "process_resident_memory_bytes", "process_open_fds", "process_threads"
_TOLD = (MEMORY, "process_cpu_seconds_total", FILES, THREADS, "etcd_mvcc_db_total_size_in_bytes")
_TOGETHER, _WARM_UP, _COMPARED = 25, 25, 50  # workloads at the same time, before anything counts, and at either end
_PRINTED, _RUNS_S, _LINES = 200_000, 600, 200  # bytes of each; seconds, longer than it is left; lines that are read
_READERS = 3  # of output at the same time: each holds a whole answer in the memory of three programs
_MORE_MEMORY = 0.2  # of what was needed after the warm-up, as promised
# What is not at rest in a program that waits: kept connections, helper threads, and the files of an engine's own.
_SPARE_FILES, _SPARE_THREADS, _SPARE_KILOBYTES = 8, 2, 8 * 1024
_LONGEST_GAP_S, _UNFELT_S = 10.0, 0.05  # between two samples, as promised; by which a call may be slower in any case
_SAMPLED_S = 2.0  # between two samples: reading the figures of all parts takes as much as starting a workload
_MEGABYTE = 2**20
_STEP = Check("every workload of a round", "Nothing was broken on purpose, but a workload does not come or go")
_FREE = Check("as much as after the warm-up", "The platform needs more and more")


@dataclass(frozen=True, slots=True)
class Sample:
    """Instance -> figure -> value, at a moment of the suite's clock."""

    at: float
    figures: Mapping[str, Mapping[str, float]]


@dataclass(frozen=True, slots=True)
class Level:
    """A sample, with the kilobytes that each engine has on its disk and the number of records."""

    sample: Sample
    disks: Mapping[str, int]
    records: int

    def above(self, warm: Level) -> Iterator[str]:
        """What has not come back. The database keeps its history in memory, so its figures are only shown."""
        for pod, before in ((pod, one) for pod, one in warm.sample.figures.items() if THREADS in one):
            now = self.sample.figures.get(pod)
            if now is None:
                yield f"{pod} did not live to the end"
                continue
            if now[MEMORY] > (1 + _MORE_MEMORY) * before[MEMORY]:
                sizes = f"{before[MEMORY] / _MEGABYTE:.0f} MB, then {now[MEMORY] / _MEGABYTE:.0f} MB"
                yield f"the memory of {pod} grows with every workload: {sizes}"
            for name, spare, what in ((FILES, _SPARE_FILES, "open files"), (THREADS, _SPARE_THREADS, "threads")):
                if now[name] > before[name] + spare:
                    yield f"{pod} has {now[name]:g} {what}, and had {before[name]:g}"
        grown = {name: size - warm.disks.get(name, 0) for name, size in self.disks.items()}
        yield from (
            f"the disk of {name} holds {more} kB more" for name, more in grown.items() if more > _SPARE_KILOBYTES
        )
        if self.records > warm.records:
            yield f"{self.records - warm.records} records are left"
        if not any(THREADS in one for one in warm.sample.figures.values()):
            yield f"no program tells its use of memory, files and threads ({THREADS})"


@dataclass(slots=True)
class Rounds:
    """The level after the warm-up, the samples since, and the seconds that each order took."""

    warm: Level
    samples: list[Sample] = field(default_factory=list)
    calls: list[float] = field(default_factory=list)


def _sample(world: World) -> Sample:
    pages = counts.read(cloud_of(world), [*PROGRAMS, DATABASE]).pages
    told = {pod: {name: page[name, ""] for name in _TOLD if (name, "") in page} for (_, pod), page in pages.items()}
    return Sample(time.monotonic(), told)


def level(world: World) -> Level:
    """Now."""
    cloud = cloud_of(world)
    return Level(_sample(world), cloud.engines.stored_kilobytes(), len(cloud.records.texts(WORKLOADS)))


def _round(world: World, samples: list[Sample]) -> list[Order]:
    """Some jobs are ordered one after the other, their output is read, and they are removed."""
    cloud = cloud_of(world)
    orders = [kinds.job(cloud, PRINT_BYTES=_PRINTED, RUN_SECONDS=_RUNS_S) for _ in range(_TOGETHER)]

    def until(wrong: Callable[[Record | None], bool]) -> None:
        def look() -> list[str]:
            if not samples or time.monotonic() - samples[-1].at > _SAMPLED_S:
                samples.append(_sample(world))
            records = cloud.records.read(WORKLOADS + cloud.prefix)
            return [one.id for one in orders if wrong(records.get(one.id))]

        _STEP.soon(world, look, world.suite.limits.at_rest)

    ordering.place(world, orders, at_once=1)
    until(lambda record: not record or record["status"] != RUNNING)
    pages = [cloud.gateway.to("GET", f"/workloads/{one.id}/logs?tail={_LINES}") for one in orders]
    read = cloud.ask_all(pages, _READERS)
    removed = cloud.ask_all([cloud.gateway.to("DELETE", f"/workloads/{one.id}") for one in orders], 1)
    _STEP.now(str(one) for one in (*read, *removed) if one.status not in (200, 202))
    until(lambda record: record is not None)
    cloud.answers.clear()  # hundreds of pages of output and figures, which no sentence speaks of
    return orders


def go_through(world: World, number: int) -> Rounds:
    """So many workloads, after a warm-up."""
    for _ in range(_WARM_UP // _TOGETHER):
        _round(world, [])
    rounds = Rounds(level(world))
    while len(rounds.calls) < number:
        rounds.calls += [one.answers[0].seconds for one in _round(world, rounds.samples)]
    count_from_now(world)
    return rounds


def _attach(rounds: Rounds, last: Sample) -> None:
    rows = [
        (
            pod,
            name,
            f"{value:g}",
            f"{max(one.figures.get(pod, {}).get(name, 0) for one in rounds.samples):g}",
            f"{last.figures.get(pod, {}).get(name, 0):g}",
        )
        for pod, figures in rounds.warm.sample.figures.items()
        for name, value in figures.items()
    ]
    attach_table(f"Use in {len(rounds.samples)} samples", ["instance", "figure", "before", "at most", "after"], rows)


def demand_free(world: World, limit: float) -> None:
    """Raises Broken unless everything is back in time, Unknown when the samples have a gap."""
    rounds = world.things.get(Rounds)
    _attach(rounds, level(world).sample)
    _FREE.within(world, limit, lambda: level(world).above(rounds.warm))
    gaps = [later.at - earlier.at for earlier, later in pairwise(rounds.samples)]
    if not gaps or max(gaps) > _LONGEST_GAP_S:
        raise Unknown(f"nobody has looked for {max(gaps, default=float('inf')):.0f} s: such a series proves nothing")


def slower(calls: Sequence[float], percent: float) -> list[str]:
    """Whether the last calls took longer than the first, by their medians."""
    first, last = median(calls[:_COMPARED]), median(calls[-_COMPARED:])
    felt = last > max(first * (1 + percent / 100), first + _UNFELT_S)
    return [f"the last took {last * 1000:.0f} ms, the first {first * 1000:.0f} ms"] if felt else []  # milliseconds


def demand_as_quick(world: World, percent: float) -> None:
    """Raises Broken when the platform has become slower by more than this."""
    check = Check(f"at most {percent:g} % slower", "The platform becomes slower with every workload")
    check.now(slower(world.things.get(Rounds).calls, percent))
