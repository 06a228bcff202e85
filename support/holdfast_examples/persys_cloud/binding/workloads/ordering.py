"""Customers order workloads, and stop, start and remove them."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import cycle, islice
from typing import ClassVar

from holdfast import HttpResponse, Unknown, World, expect, format_value
from holdfast.plugin.checks import HttpResponses
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.rejections import InvalidRequests
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.persys_cloud.binding.access.turned_down import attempt
from holdfast_examples.persys_cloud.binding.checks import Check, count_from_now
from holdfast_examples.persys_cloud.binding.cloud import GONE, RUNNING, STOPPED, Cloud, Order, cloud_of
from holdfast_examples.persys_cloud.binding.engines import Container
from holdfast_examples.persys_cloud.binding.operating.order_flow import ORDER
from holdfast_examples.persys_cloud.binding.settings import SCHEDULER
from holdfast_examples.persys_cloud.binding.tls_requests import Request
from holdfast_examples.persys_cloud.binding.workloads import kinds, sights
from holdfast_examples.persys_cloud.binding.workloads.kinds import Kind

_TIMES = 10  # that one order is sent
_FELT_S = 2.0  # in which every order is promised its answer
_ONCE = Check(
    "one answer that takes it, one server, one start", "An order that was sent several times was not started once"
)


@dataclass(frozen=True, slots=True)
class Served(HttpResponses):
    """Requests that must all be carried out."""

    late_headline: ClassVar[str] = "A customer was refused, or had to wait"
    answers: Sequence[HttpResponse]

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """See Answers."""
        late = [one for one in self.answers if one.seconds > limit]
        found = [f"the customer had to wait {one.seconds:.2f} s for {one.path} ({one.request_id})" for one in late]
        found += [
            f"{one.method} {one.path}: {one.describe_error()}" for one in self.answers if not 200 <= one.status < 300
        ]
        return found if self.answers else ["nobody asked"]


def send(cloud: Cloud, orders: Sequence[Order], requests: Sequence[Request] = (), at_once: int = 0) -> list[Order]:
    """Sends orders, through the gateway unless a request is given for each; those that were accepted."""
    demand_open(cloud.profile, "answer_fields")
    asked = requests or [cloud.gateway.to("POST", ORDER, one.body) for one in orders]
    for order, answer in zip(orders, cloud.ask_all(asked, at_once), strict=True):
        order.answers.append(answer)
    accepted = {
        one.id: one for one in orders if any(answer.json_field("workloadId") == one.id for answer in one.answers)
    }
    known = {one.id for one in cloud.orders}
    cloud.orders += [one for name, one in accepted.items() if name not in known]
    return list(accepted.values())


def _why_not(answer: HttpResponse) -> str:
    waited = f"the customer had to wait {answer.seconds:.1f} s in vain: " if answer.seconds > _FELT_S else ""
    return (
        waited + ("" if answer.status else "the gateway cannot be reached at its address: ") + answer.describe_error()
    )


def place(world: World, orders: Sequence[Order], at_once: int = 0, *, meant: bool = True) -> None:
    """Customers order these. Raises Broken when one is not accepted: nothing could be said of it afterwards."""
    cloud = cloud_of(world)
    count_from_now(world)
    send(cloud, orders, at_once=at_once)
    world.things.put(Served([one.answers[-1] for one in orders]))
    refused = [f"{one.id}: {_why_not(one.answers[-1])}" for one in orders if one not in cloud.orders]
    Check("every order accepted", "A good order was not accepted").now([*cloud.astray(), *refused] if refused else ())
    if meant:
        cloud.meant = orders


def order_several(world: World, number: int, in_turn: Sequence[Kind], at_once: int) -> None:
    """So many workloads; where some of them are jobs, "they" are those."""
    cloud = cloud_of(world)
    place(world, [kind(cloud) for kind in islice(cycle(in_turn), number)], at_once)
    cloud.meant = [one for one in cloud.meant if one.goal != RUNNING] or cloud.meant


def have(world: World, orders: Sequence[Order], at_once: int = 0, *, meant: bool = True) -> None:
    """These are there when the scenario begins; "this server" is that of the first. Raises Broken when they are not."""
    place(world, orders, at_once, meant=meant)
    sights.await_goals(world, orders)
    if meant:
        cloud_of(world).server = cloud_of(world).it.server


def wish(world: World, order: Order, goal: str) -> None:
    """The customer stops, starts or removes a workload. Raises Broken when that is refused."""
    cloud, path = cloud_of(world), f"/workloads/{order.id}"
    request = cloud.gateway.to("PUT", f"{path}/desired-state", {"desiredState": goal})
    if goal == GONE:
        request, order.stored_at = cloud.gateway.to("DELETE", path), cloud.records.revision()
    count_from_now(world)
    expect(cloud.ask(request), answered(200, 202), "A customer cannot stop, start or remove a workload")
    order.goal, order.restarted = goal, order.restarted or goal == RUNNING


WISHES = {"stops": STOPPED, "starts": RUNNING, "removes": GONE}


def order_again(world: World) -> None:
    """The same port and the same share of the same server, under a new id."""
    cloud = cloud_of(world)
    place(
        world, [replace(cloud.it, body=cloud.it.body | {"id": cloud.new_id()}, goal=RUNNING, answers=[], stored_at=0)]
    )


def send_to_every_scheduler(world: World) -> None:
    """One order many times at the same moment, in turn to each scheduler; once more when it runs."""
    cloud = cloud_of(world)
    order, schedulers = kinds.web_server(cloud), cloud.parts.ready_pods(SCHEDULER)
    ways = islice(cycle(cloud.secure(SCHEDULER, pod.ip) for pod in schedulers), _TIMES)
    send(cloud, [order] * _TIMES, [way.to("POST", ORDER, order.body) for way in ways])
    sights.await_goals(world, [order])
    place(world, [order])


def send_one_after_the_other(world: World) -> None:
    """One order many times, so that every gateway comes to use every scheduler that it knows."""
    cloud = cloud_of(world)
    order = kinds.web_server(cloud)
    count_from_now(world)
    cloud.meant = send(cloud, [order] * _TIMES, at_once=1)
    world.things.put(Served(order.answers))


@dataclass(frozen=True, slots=True)
class Repeated:
    """The answers to one order, and how often an engine has started it."""

    answers: Sequence[HttpResponse]
    starts: int

    def complaints(self) -> Iterator[str]:
        """Why it was not one order."""
        if (new := sum(one.json_field("repeated") is False for one in self.answers)) != 1:
            yield f"the same order was taken as a new one {new} times"
        if (
            len(told := {(one.status, one.json_field("workloadId"), one.json_field("nodeId")) for one in self.answers})
            != 1
        ):
            yield f"the answers differ: {format_value(sorted(map(str, told)))}"
        if self.starts != 1:
            yield f"it was started {self.starts} times"


def look_at_repeated(world: World) -> Repeated:
    """Of the workload that the scenario speaks of."""
    cloud = cloud_of(world)
    events = cloud.engines.events(cloud.started)
    return Repeated(cloud.it.answers, sum((one.workload, one.action) == (cloud.it.id, "start") for one in events))


def demand_started_once(world: World) -> None:
    """Raises Broken unless all answers name one workload, which an engine has started once."""
    _ONCE.now(look_at_repeated(world).complaints())


def _other_content(world: World) -> InvalidRequests:
    cloud = cloud_of(world)
    other = cloud.it.body | {"envVars": {"OTHER": "content"}}
    return attempt(world, "Another order with the same id", [cloud.gateway.to("POST", ORDER, other)], [cloud.it.id])


def _unknown_workload(world: World) -> InvalidRequests:
    """Also one that has been removed."""
    cloud = cloud_of(world)
    names = [cloud.new_id(), *(one.id for one in cloud.orders if one.goal == GONE)]
    deeds = [("GET", "", None), ("DELETE", "", None), ("PUT", "/desired-state", {"desiredState": RUNNING})]
    deeds = deeds if cloud.own.stop_and_start else deeds[:-1]
    requests = [cloud.gateway.to(how, f"/workloads/{name}{page}", body) for name in names for how, page, body in deeds]
    return attempt(world, "A request for a workload that is not there", requests, names)


def container_of(cloud: Cloud, order: Order) -> Container:
    """The one in which a workload runs. Raises Unknown when there is none."""
    found = [one for one in cloud.engines.containers(order.id) if one.workload == order.id and one.running]
    if not found:
        raise Unknown(f"{order.id} does not run")
    return found[0]


ERRANDS: Mapping[str, Callable[[World], object]] = {
    "orders the same port and the same share of the server again": order_again,
    "sends one order ten times at once to all schedulers, and again later": send_to_every_scheduler,
    "sends one order ten times, one after the other": send_one_after_the_other,
    "sends a different order with the same id": _other_content,
    "tries to see, start and remove workloads that are not there": _unknown_workload,
}
