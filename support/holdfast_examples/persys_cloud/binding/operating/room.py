"""Which server gets a workload, and that none gets more than it has room for."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass

from holdfast import HttpResponse, Unknown, World, format_value
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.persys_cloud.binding.access.turned_down import attempt
from holdfast_examples.persys_cloud.binding.checks import Check, count_from_now
from holdfast_examples.persys_cloud.binding.cloud import Cloud, Order, cloud_of
from holdfast_examples.persys_cloud.binding.operating.order_flow import ORDER
from holdfast_examples.persys_cloud.binding.records import WORKLOADS, Record
from holdfast_examples.persys_cloud.binding.settings import SCHEDULER
from holdfast_examples.persys_cloud.binding.workloads import kinds, ordering

_LARGE, _FIT = 20, 4  # orders at once, and how many of them one server has room for
_SHARE = 0.22  # of what is free on a server: four fit, five do not, and a small one still does
_DIGITS = 6  # of cores that count: sums of fractions are not exact
_CHOSEN = Check("the one server that fits, by record, engine and log", "A workload is on a server that does not fit")
_SAID = Check("for each server what it lacks", "A refusal does not say what is missing")
_FULL = Check("as many as there is room for", "The platform has not taken as many orders as it has room for")
_WITHIN = Check("no more than its size on any server, at any change", "A server was overbooked")


@dataclass(frozen=True, slots=True)
class Lacking:
    """Refusals, and server -> what each of them must say that it lacks."""

    answers: Sequence[HttpResponse]
    lacks: Mapping[str, Collection[str]]

    def complaints(self) -> Iterator[str]:
        """Which server is missing in a refusal, or has other reasons."""
        for answer in self.answers:
            told = answer.json_field("error.details.reasons") or {}
            for server, lacks in self.lacks.items():
                if not set(lacks) <= set(told.get(server, ())):
                    yield f"of {server} it says {told.get(server) or 'nothing'} instead of {', '.join(lacks)}"
        if not (self.answers and self.lacks):
            yield "nothing was refused"


def _active(cloud: Cloud) -> dict[str, Record]:
    return {name: one for name, one in sorted(cloud.servers().items()) if one["status"] == "active"}


def order_by_label(world: World) -> None:
    """For a label that only the last server has; one of those that its operator gave it, if there is such."""
    cloud = cloud_of(world)
    *others, (cloud.server, last) = _active(cloud).items()
    own = [pair for pair in last["labels"].items() if all(pair not in one["labels"].items() for _, one in others)]
    ordering.place(world, [kinds.web_server(cloud, labels=dict(own[:1]))])


def order_taken_port(world: World) -> None:
    """For a port that is taken on every server but the last one."""
    cloud = cloud_of(world)
    (*others, cloud.server), port = _active(cloud), cloud.new_port()
    ordering.place(world, [kinds.web_server(cloud, port, labels=kinds.only_on(name)) for name in others], meant=False)
    ordering.place(world, [kinds.web_server(cloud, port)])


def _refused(world: World, labels: Mapping[str, str], lacks: Mapping[str, Collection[str]]) -> InvalidRequests:
    cloud = cloud_of(world)
    body = kinds.plain(cloud, labels=labels)
    made = attempt(world, "An order that no server can take", [cloud.gateway.to("POST", ORDER, body)], [body["id"]])
    world.things.put(Lacking([one.answer for one in made.tried], lacks))
    return made


def order_unknown_label(world: World) -> InvalidRequests:
    """For a label that no server has."""
    return _refused(world, {"region": "nowhere"}, dict.fromkeys(_active(cloud_of(world)), ("label_mismatch",)))


def order_for_this_server(world: World) -> InvalidRequests:
    """For the label of a server that is away."""
    cloud = cloud_of(world)
    lacks = dict.fromkeys(_active(cloud), ("label_mismatch",)) | {cloud.server: ("inactive",)}
    return _refused(world, kinds.only_on(cloud.server), lacks)


def demand_reasons(world: World) -> None:
    """Raises Broken unless each refusal names every server with what it lacks."""
    _SAID.now(world.things.get(Lacking).complaints())


def look_at_choice(world: World) -> tuple[Mapping[str, Sequence[str]], str]:
    """Witness -> the servers that it names for the workload, and the one that fits."""
    cloud = cloud_of(world)
    name = cloud.it.id
    return {
        "the answer": [cloud.it.server],
        "the record": [one["nodeId"] for one in cloud.records.read(WORKLOADS + name).values()],
        "the engines": [one.server for one in cloud.engines.containers(name)],
        "the log": [line["node_id"] for line in cloud.lines(SCHEDULER, event="placed", workload_id=name)],
    }, cloud.server


def demand_fitting(world: World) -> None:
    """Raises Broken unless every witness comes to name the one server that fits."""

    def complaints() -> list[str]:
        named, fits = look_at_choice(world)
        return [
            f"by {who} it is on {format_value(them)}, but only {fits} fits"
            for who, them in named.items()
            if them != [fits]
        ]

    _CHOSEN.soon(world, complaints)


@dataclass(frozen=True, slots=True)
class Rush:
    """Server -> how many of the large orders it has got."""

    got: Mapping[str, int]


def order_large_ones(world: World) -> InvalidRequests:
    """All at the same moment, in turn at each scheduler. Raises Unknown where the servers have not the same room."""
    demand_open(world.installation.profile, "reserved_capacity")
    cloud = cloud_of(world)
    servers, schedulers = _active(cloud), [cloud.secure(SCHEDULER, pod.ip) for pod in cloud.parts.ready_pods(SCHEDULER)]
    free = [
        (one["totalCpu"] - one["reservedCpu"], one["totalMemory"] - one["reservedMemory"]) for one in servers.values()
    ]
    cpu, memory = (_SHARE * min(sizes) for sizes in zip(*free, strict=True))
    if len(servers) * _FIT >= _LARGE or any(
        one >= (_FIT + 1) * cpu or other >= (_FIT + 1) * memory for one, other in free
    ):
        raise Unknown(f"the servers are too many, or have not the same room: {format_value(free)}")
    orders = [
        Order(kinds.plain(cloud, resources={"cpu_usage": round(cpu, 2), "memory_usage": int(memory)}))
        for _ in range(_LARGE)
    ]
    count_from_now(world)
    requests = [schedulers[number % len(schedulers)].to("POST", ORDER, one.body) for number, one in enumerate(orders)]
    cloud.meant = ordering.send(cloud, orders, requests)
    refused = [one.answers[0] for one in orders if one not in cloud.meant]
    world.things.put(Rush({name: sum(one.server == name for one in cloud.meant) for name in servers}))
    world.things.put(Lacking(refused, dict.fromkeys(servers, ("cpu_insufficient", "memory_insufficient"))))
    return InvalidRequests(
        "An order for which there is no room", [InvalidRequest("A large order", one) for one in refused]
    )


def demand_as_many_as_fit(world: World) -> None:
    """Raises Broken unless each server has got exactly as many as it has room for."""
    got = world.things.get(Rush).got
    _FULL.now(f"{name} has got {number} instead of {_FIT}" for name, number in got.items() if number != _FIT)


def overbooked(servers: Mapping[str, Record], workloads: Collection[Record]) -> Iterator[str]:
    """Which server has more ordered than it has, at one moment."""
    for name, server in servers.items():
        own = [one["resources"] for one in workloads if one["nodeId"] == name]
        for ordered, size, unit in (("cpu_usage", "totalCpu", "cores"), ("memory_usage", "totalMemory", "MB")):
            if (total := round(sum(one[ordered] for one in own), _DIGITS)) > server[size]:
                yield f"the same room was given away twice: {total:g} of {server[size]:g} {unit} on {name}"


def look_at_every_change(world: World) -> tuple[Mapping[str, Record], list[Collection[Record]]]:
    """The servers, and all records at each revision that has made one of the scenario's: only so do sums grow."""
    cloud = cloud_of(world)
    revisions = cloud.records.changes(WORKLOADS + cloud.prefix)
    if not revisions:
        raise Unknown("nothing was ordered")
    return cloud.servers(), [cloud.records.read(WORKLOADS, revision).values() for revision in revisions]


def demand_never_overbooked(world: World) -> None:
    """Raises Broken when a server had more ordered than it has, at any change of the database."""
    servers, moments = look_at_every_change(world)
    _WITHIN.now(dict.fromkeys(text for workloads in moments for text in overbooked(servers, workloads)))


def look_at_spread(world: World) -> Mapping[str, int]:
    """Server -> how many of the scenario's containers its engine has."""
    cloud = cloud_of(world)
    counted = Counter(one.server for one in cloud.engines.containers(cloud.prefix))
    return {name: counted[name] for name in cloud.engines.servers()}


def demand_spread(world: World, most: int) -> None:
    """Raises Broken when one server has more than so many workloads more than another."""
    got = look_at_spread(world)
    uneven = max(got.values()) - min(got.values()) > most
    check = Check(f"a difference of {most} at most", "Workloads are not spread over the servers")
    check.now([f"{name} has {number}" for name, number in got.items()] if uneven else ())
