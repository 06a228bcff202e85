"""The platform under load: how many workloads it starts, and how quickly each page of the gateway answers."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import cycle, islice
from math import ceil

from holdfast import Unknown, World, attach_table
from holdfast.plugin.traffic import Attempt, HttpProbe, ProbePlan
from holdfast_examples.persys_cloud.binding import figures
from holdfast_examples.persys_cloud.binding.access import github
from holdfast_examples.persys_cloud.binding.checks import Check, count_from_now
from holdfast_examples.persys_cloud.binding.cloud import RUNNING, Cloud, Order, cloud_of
from holdfast_examples.persys_cloud.binding.operating.order_flow import ORDER
from holdfast_examples.persys_cloud.binding.settings import GATEWAY
from holdfast_examples.persys_cloud.binding.tls_requests import Request
from holdfast_examples.persys_cloud.binding.workloads import kinds, ordering, sights

_MINUTE_S = 60
_TOGETHER = 5  # orders that the observer is given at once, each with its moment
_AHEAD_S = 1.0  # seconds in which the first of them reaches the observer
_RATE, _LONGEST_S = 5.0, 12.0  # requests a second to each page; seconds for one, so that a late answer is seen as such
# Pages asked for on a new connection each time. With all of them, the handshakes alone take a slow core.
_ON_NEW = ("status", "order", "sign-in")
_UNDER_LOAD = "under load"


@dataclass(frozen=True, slots=True)
class Stream:
    """All orders that were sent, accepted or not, and when the first one was, on the cluster's wall clock."""

    orders: Sequence[Order]
    begun: float
    ran: set[str] = field(default_factory=set)  # those that were seen to run, and have been removed since


def order_steadily(world: World, each_minute: int, seconds: float) -> Stream:
    """Of every kind in turn, each at its planned time."""
    cloud = cloud_of(world)
    number = round(each_minute * seconds / _MINUTE_S)
    orders, begun = [kind(cloud) for kind in islice(cycle(kinds.EVERY_KIND), number)], cloud.now()
    stream, start = Stream(orders, begun), cloud.now() + _AHEAD_S
    planned = [
        replace(cloud.gateway.to("POST", ORDER, one.body), at=start + place * _MINUTE_S / each_minute)
        for place, one in enumerate(orders)
    ]
    for place in range(0, len(orders), _TOGETHER):
        ordering.send(cloud, orders[place : place + _TOGETHER], planned[place : place + _TOGETHER])
        _make_room(cloud, stream)
    count_from_now(world)
    lengths = (one.answers[0].seconds if one in cloud.orders else None for one in orders)
    figures.report_durations("orders of every kind", _UNDER_LOAD, cloud.now() - begun, lengths)
    return stream


def _make_room(cloud: Cloud, stream: Stream) -> None:
    """What runs is counted and removed. All at once in the end, that would hold up the scenarios beside this one."""
    with contextlib.suppress(Unknown):  # then they are counted later
        sent = [one for one in cloud.orders if one.id not in stream.ran]
        running = [seen.order.id for seen in sights.read(cloud, sent) if not sights.against(seen, RUNNING)]
        stream.ran.update(running)
        cloud.ask_all([cloud.gateway.to("DELETE", f"/workloads/{name}") for name in running])


@dataclass(frozen=True, slots=True)
class Started:
    """Kind -> for each order of it why it does not run, empty when it does; and the minutes since the first one."""

    kinds: Mapping[str, Sequence[str]]
    minutes: float

    @property
    def each_minute(self) -> float:
        """How many workloads were started in a minute."""
        return sum(not why for orders in self.kinds.values() for why in orders) / self.minutes

    def too_few(self, percent: float) -> Iterator[str]:
        """Each kind of which no more than this share runs."""
        for kind, orders in self.kinds.items():
            wrong = [why for why in orders if why]
            if (len(orders) - len(wrong)) * 100 <= percent * len(orders):
                yield f"{len(wrong)} of {len(orders)} orders of the kind {kind} do not run, such as: {wrong[0]}"


def look_at_started(world: World) -> Started:
    """Of the stream of orders."""
    cloud, stream, found = cloud_of(world), world.things.get(Stream), dict[str, list[str]]()
    for seen in sights.read(cloud, stream.orders):
        why = sights.against(seen, RUNNING) if seen.order in cloud.orders else [f"refused: {seen.order.answers[0]}"]
        found.setdefault(seen.order.body["type"], []).append("" if seen.order.id in stream.ran else "; ".join(why))
    return Started(found, (cloud.now() - stream.begun) / _MINUTE_S)


def demand_share_running(world: World, percent: float, limit: float) -> None:
    """Raises Broken unless more than this share of each kind runs, `limit` seconds after the last order."""
    check = Check(f"more than {percent:g} % of each kind running", "Too many orders are not carried out")
    check.within(world, limit, lambda: look_at_started(world).too_few(percent))


def demand_throughput(world: World, least: int) -> None:
    """Raises Broken unless more than so many workloads a minute have come to run."""
    seen = look_at_started(world)
    rows = [(kind, len(orders), sum(not why for why in orders)) for kind, orders in seen.kinds.items()]
    attach_table(f"{seen.each_minute:.1f} workloads a minute", ["kind", "ordered", "running"], rows)
    check = Check(f"more than {least} a minute", "The platform starts too few workloads")
    check.now([] if seen.each_minute > least else [f"{seen.each_minute:.1f} a minute"])


@dataclass(frozen=True, slots=True)
class Pages:
    """Page -> its requests; each counts from the moment at which it was planned."""

    attempts: Mapping[str, Sequence[Attempt]]

    def too_slow(self, percent: float, limit: float) -> Iterator[str]:
        """Each page of which a smaller share was answered well in time, with the number of its slowest request."""
        for page, attempts in self.attempts.items():
            if not attempts:
                raise Unknown(f"nobody has asked for the page {page}")
            bad = [one for one in attempts if not one.ok or one.end - one.planned > limit]
            if (len(attempts) - len(bad)) * 100 < percent * len(attempts):
                worst = max(bad, key=lambda one: one.end - one.planned)
                took = f"request {page}-{worst.seq:08d} took {worst.end - worst.planned:.1f} s {worst.error}".strip()
                yield f"{len(bad)} of {len(attempts)} answers failed or took longer than {limit:g} s: {took}"


def _every_page(world: World, cloud: Cloud) -> Mapping[str, tuple[Request, int]]:
    """A request for each page of the gateway that changes nothing, and the status of its answer."""
    ordering.have(world, [order := Order(kinds.plain(cloud))])
    way, own = cloud.gateway, f"/workloads/{order.id}"
    pages = {
        "status": way.to("GET", "/health"),
        "order": way.to("POST", ORDER, order.body),
        "workloads": way.to("GET", "/workloads"),
        "workload": way.to("GET", own),
        "servers": way.to("GET", "/nodes"),
    }
    if cloud.own.output:
        pages["output"] = way.to("GET", f"{own}/logs")
    if cloud.own.stop_and_start:
        pages["start"] = way.to("PUT", f"{own}/desired-state", {"desiredState": RUNNING})
    if cloud.own.repair_statistics:
        pages["statistics"] = way.to("GET", "/reconciliation/stats")
    if cloud.own.github_standin:
        signed_in = {"Authorization": f"Bearer {github.sign_in(cloud).token}"}
        pages["sign-in"] = cloud.plain(GATEWAY).to("GET", "/auth/login")
        pages["repositories"] = way.to("GET", github.REPOSITORIES, headers=signed_in)
    if not cloud.own.workload_routes:
        return {name: (one, 200) for name, one in pages.items() if name != "workload"}
    return {name: (one, 200) for name, one in pages.items()} | {"removal": (way.to("DELETE", f"{own}-x"), 404)}


def ask_every_page(world: World, number: int) -> Pages:
    """At least so many requests, as many to each page, each at its planned time."""
    cloud = cloud_of(world)
    probes = [
        HttpProbe(
            name,
            _RATE,
            [one.way.base + one.call.path],
            one.call.headers,
            one.call.method,
            one.call.body,
            (status,),
            within=_LONGEST_S,
            tls=one.way.tls,
            keep_alive=name not in _ON_NEW,
        )
        for name, (one, status) in _every_page(world, cloud).items()
    ]
    seconds = ceil(number / len(probes) + 1) / _RATE  # one more for each page: the last one may come too late
    journal = cloud.observer.start(ProbePlan(probes, seconds)).wait_end(seconds + world.suite.limits.journal)
    if journal.interrupted or len(journal.attempts()) < number:
        raise Unknown(f"only {len(journal.attempts())} of {number} requests were made")
    for probe in probes:
        figures.report_attempts(f"page {probe.name}", _UNDER_LOAD, journal.attempts(probe.name))
    return Pages({probe.name: journal.attempts(probe.name) for probe in probes})


def demand_quick(world: World, percent: float, limit: float) -> None:
    """Raises Broken unless this share of the requests to each page was answered well in time."""
    check = Check(f"{percent:g} % of each page within {limit:g} s", "The gateway answers too slowly")
    check.now(world.things.get(Pages).too_slow(percent, limit))
