"""The figures of all parts, beside what a scenario has done."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from holdfast import Unknown, World
from holdfast_examples.common.binding import telemetry
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.persys_cloud.binding.checks import Check
from holdfast_examples.persys_cloud.binding.cloud import RUNNING, Cloud, cloud_of
from holdfast_examples.persys_cloud.binding.operating.order_flow import ORDER
from holdfast_examples.persys_cloud.binding.records import WORKLOADS
from holdfast_examples.persys_cloud.binding.settings import AGENT, DATABASE, DNS, GATEWAY, PROGRAMS, SCHEDULER
from holdfast_examples.persys_cloud.binding.tls_requests import TlsEndpoint

EVERY_PART = (*PROGRAMS, DATABASE, DNS)
_ANSWER_S = 2.0  # for the figures of an instance, as promised
_FIRST_USES = 10  # series that a figure of an instance may gain because a page or an outcome occurs for the first time
_OF_OTHERS = {DATABASE: "etcd_server_has_leader", DNS: "coredns_dns_requests_total"}  # one figure that each must have
_RISEN = Check("figures that have risen by exactly what was done", "The figures do not show what was done")
_BOUNDED = Check("no series for a single workload", "The figures grow with every workload")


@dataclass(frozen=True, slots=True)
class Figures:
    """Part and instance -> its figures; `slowest` is the longest wait for them, in seconds."""

    pages: Mapping[tuple[str, str], telemetry.Series] = field(repr=False)
    slowest: float = 0.0

    def series(self, part: str, name: str, *words: str) -> list[tuple[Mapping[str, str], float]]:
        """Labels and value of each series of a figure that has all these words among its labels."""
        pages = (page for (of, _), page in self.pages.items() if of == part)
        found = telemetry.samples_of(name, pages)
        return [(labels, value) for labels, value in found if set(words) <= set(labels.values())]

    def total(self, part: str, name: str, *words: str) -> float:
        """Their sum over all instances."""
        return sum(value for _, value in self.series(part, name, *words))

    def labels(self, part: str, name: str) -> set[str]:
        """Every word among the labels of a figure."""
        return {word for labels, _ in self.series(part, name) for word in labels.values()}


def read(cloud: Cloud, parts: Sequence[str]) -> Figures:
    """Of every ready instance. Raises Unknown when one does not tell them."""
    demand_open(cloud.profile, "cloud_telemetry")
    pods = [(part, pod) for part in parts for pod in cloud.parts.ready_pods(part)]
    ways = [
        TlsEndpoint(f"http://{pod.ip}:{cloud.own.dns_figures_port}") if part == DNS else cloud.plain(part, pod)
        for part, pod in pods
    ]
    answers = cloud.ask_all([way.to("GET", "/metrics") for way in ways])
    if silent := [f"{pod.name}: {one}" for (_, pod), one in zip(pods, answers, strict=True) if one.status != 200]:
        raise Unknown(f"figures cannot be read: {silent[0]}")
    pages = {(part, pod.name): telemetry.series_in(one) for (part, pod), one in zip(pods, answers, strict=True)}
    return Figures(pages, max((one.seconds for one in answers), default=0.0))


@dataclass(slots=True)
class Done:
    """The figures at some moment, how many answers the scenario had had by then, and the losses that it has caused."""

    before: Figures | None = None
    answers: int = 0
    repairs: Counter[str] = field(default_factory=Counter)


def done(world: World) -> Done:
    """The scenario's own."""
    world.things.put(found := world.things.find(Done) or Done())
    return found


def read_before(world: World) -> None:
    """From now on everything is counted."""
    cloud = cloud_of(world)
    world.things.put(Done(read(cloud, EVERY_PART), len(cloud.answers)))


@dataclass(frozen=True, slots=True)
class Comparison:
    """The figures before and now; part, figure and words -> by how much it must have risen, or what it must be."""

    before: Figures
    now: Figures
    rises: Mapping[tuple[str, ...], int]
    levels: Mapping[tuple[str, ...], int]
    prefix: str  # of the ids of the scenario's workloads

    def complaints(self) -> Iterator[str]:
        """Each figure that is missing or wrong."""
        for which, number in {**self.rises, **self.levels}.items():
            told = self.now.total(*which) - (self.before.total(*which) if which in self.rises else 0)
            if not self.now.series(*which):
                yield f"the {which[0]} lacks the figure {' '.join(which[1:])}"
            elif told != number:
                yield f"the figure {' '.join(which[1:])} of the {which[0]} shows {told:g} instead of {number}"
        yield from (
            f"the {part} lacks the figure {name}"
            for part, name in _OF_OTHERS.items()
            if not self.now.series(part, name)
        )
        if self.now.slowest > _ANSWER_S:
            yield f"figures took {self.now.slowest:.1f} s to come"

    def growth(self) -> Iterator[str]:
        """Each figure of the platform's programs that has series for single workloads."""
        for (part, pod), page in self.now.pages.items():
            new = page.keys() - self.before.pages.get((part, pod), {}).keys() if part in PROGRAMS else set()
            named = {name for name, labels in new if self.prefix in labels}
            grown = Counter(name for name, _ in new if not name.endswith("_bucket"))
            named |= {name for name, number in grown.items() if number > _FIRST_USES}
            yield from (f"every workload adds new series to {name} of {pod}" for name in sorted(named))


def look(world: World) -> Comparison:
    """Raises Unknown when the figures were not read before."""
    cloud, since = cloud_of(world), done(world)
    if since.before is None:
        raise Unknown("nobody has read the figures before")
    orders = [one for one in cloud.answers[since.answers :] if one.path == ORDER]
    outcomes = Counter(
        {True: "repeated", False: "accepted"}.get(one.json_field("repeated"), "refused") for one in orders
    )
    rises: dict[tuple[str, ...], int] = {(GATEWAY, "http_requests_total", ORDER): len(orders)}
    rises |= {
        (SCHEDULER, "prow_scheduler_orders_total", word): outcomes[word] for word in ("accepted", "repeated", "refused")
    }
    rises |= {
        (SCHEDULER, "prow_scheduler_reconciliation_actions_total", kind): number
        for kind, number in since.repairs.items()
    }
    running = sum(one.running for one in cloud.engines.containers() if one.workload)
    shown = sum(one["status"] == RUNNING for one in cloud.records.read(WORKLOADS).values())
    levels: dict[tuple[str, ...], int] = {
        (SCHEDULER, "prow_scheduler_workloads", RUNNING): shown,
        (AGENT, "persys_agent_containers", "running"): running,
    }
    return Comparison(since.before, read(cloud, EVERY_PART), rises, levels, cloud.prefix)


def demand_risen(world: World) -> None:
    """Raises Broken unless the figures come to show exactly the requests, workloads and repairs of the scenario."""
    _RISEN.soon(world, lambda: look(world).complaints())


def demand_no_new_series(world: World) -> None:
    """Raises Broken when the number of series grows with that of the workloads."""
    _BOUNDED.now(look(world).growth())
