"""Service discovery: whom the DNS server names, and whom the gateways use."""

from __future__ import annotations

import base64
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from urllib.parse import urlsplit

from holdfast import Deadline, HttpResponse, ScenarioFaults, Unknown, Workload, World, format_value
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.persys_cloud.binding import dns
from holdfast_examples.persys_cloud.binding.checks import Check, count_from_now
from holdfast_examples.persys_cloud.binding.cloud import GONE_ASTRAY, Cloud, cloud_of
from holdfast_examples.persys_cloud.binding.operating.order_flow import ORDER
from holdfast_examples.persys_cloud.binding.settings import DNS, GATEWAY, SCHEDULER
from holdfast_examples.persys_cloud.binding.workloads import kinds

DISCOVERED, CONFIGURED = "discovery", "fallback"  # as a gateway tells them
SOURCES = {"the announced schedulers": DISCOVERED, "the configured address": CONFIGURED}
_ASK_S = 2.0  # seconds for an answer of the DNS server, or of a scheduler
_LISTED = Check("exactly the schedulers that work", "Service discovery does not name the right schedulers")


@dataclass(frozen=True, slots=True)
class Out:
    """A scheduler that does not work, although Kubernetes may not know it yet."""

    name: str


class Silent(Unknown):
    """The DNS server does not answer. Where it is promised to, that is a broken promise."""


def entries_of(cloud: Cloud) -> str:
    """Where the schedulers announce themselves in the database."""
    return "/".join(["/skydns", *reversed(cloud.own.domain.split(".")), "_prow-scheduler/_tcp/"])


def ask(cloud: Cloud, name: str, kind: int) -> dns.Names:
    """What the DNS server says of a name in the domain. Raises Silent."""
    message = base64.b64encode(dns.question(f"{name}.{cloud.own.domain}", kind)).decode()
    place = {"host": urlsplit(cloud.plain(DNS).base).hostname, "port": cloud.own.dns_port}
    (told,) = cloud.observer.ask_several([{"kind": "udp", "message": message, **place}], 1, _ASK_S)
    if told["error"]:
        raise Silent(f"the DNS server does not answer: {told['error']}")
    return dns.read(base64.b64decode(told["message"]))


def named(cloud: Cloud) -> dict[str, str]:
    """Scheduler -> address and port, as the DNS server has them."""
    found = ask(cloud, "_prow-scheduler", dns.SERVICE)
    return {name.partition(".")[0]: f"{found.addresses.get(name)}:{port}" for name, port in found.services}


@dataclass(frozen=True, slots=True)
class Listed:
    """Scheduler -> address: as DNS names them, of those that are alive, and which of these must be named."""

    named: Mapping[str, str]
    alive: Mapping[str, str]
    ready: Collection[str]
    stored: Collection[str]  # that have an entry in the database
    unproven: Collection[str]  # at whose address nobody proves to be a scheduler
    of_unknown_name: int  # the code of the answer

    def complaints(self) -> Iterator[str]:
        """Who is too many, missing or elsewhere."""
        for name, address in self.named.items():
            if name not in self.alive:
                yield f"a scheduler that is gone is still listed: {name}"
            elif address != self.alive[name]:
                yield f"{name} is listed at {address}, and is at {self.alive[name]}"
        yield from (f"{name} is not listed" for name in self.ready if name not in self.named or name not in self.stored)
        yield from (f"{name} accepts no verified connection" for name in self.unproven)
        if not self.ready:
            yield "no scheduler works"
        if self.of_unknown_name != dns.NO_SUCH_NAME:
            yield f"an unknown name is answered with the code {self.of_unknown_name}"


def look_at_list(world: World) -> Listed:
    """DNS first: what is looked at later may only have become truer."""
    demand_open(world.installation.profile, "status_pages")
    cloud, out = cloud_of(world), world.things.find(Out)
    listed, port = named(cloud), urlsplit(cloud.schedulers.base).port
    pods = [pod for pod in cloud.parts.pods(SCHEDULER) if not pod.leaving and Out(pod.name) != out]
    ready = [pod for pod in pods if pod.ready]
    answers = cloud.ask_all([cloud.secure(SCHEDULER, pod.ip).to("GET", "/nodes") for pod in ready], within=_ASK_S)
    return Listed(
        listed,
        {pod.name: f"{pod.ip}:{port}" for pod in pods},
        [pod.name for pod in ready],
        cloud.records.texts(entries_of(cloud)),
        [pod.name for pod, answer in zip(ready, answers, strict=True) if answer.error],
        ask(cloud, "nobody", dns.ADDRESS).code,
    )


def demand_listed(world: World, limit: float) -> None:
    """Raises Broken unless DNS names exactly the schedulers that work, in time."""

    def complaints() -> list[str]:
        try:
            return list(look_at_list(world).complaints())
        except Silent as silent:
            return [f"{silent}; look at its Service and its instances"]

    _LISTED.within(world, limit, complaints)


@dataclass(frozen=True, slots=True)
class InUse:
    """What each gateway says and was answered; with service discovery also whom that names, and who has asked it."""

    pages: Mapping[str, HttpResponse]
    orders: Mapping[str, HttpResponse]
    named: Mapping[str, str]
    have_asked: Collection[str]

    def complaints(self, source: str) -> Iterator[str]:
        """Which gateway does not use this source, or not with success."""
        for name, page in self.pages.items():
            listed, order = {one["address"] for one in page.json_field("schedulers") or ()}, self.orders[name]
            if page.json_field("source") != source:
                error = page.json_field("discoveryError") or "no error"
                yield f"{name} uses the source {page.json_field('source')}: {error}"
            elif order.status != 200:
                gone = source == DISCOVERED and page.json_field("prow_scheduler") not in ("", *self.named.values())
                problem = GONE_ASTRAY if gone else "an order has failed"
                yield f"{problem} ({name}: {order.json_field('error.code') or order})"
            elif source != DISCOVERED:
                continue
            elif listed != set(self.named.values()) or page.json_field("prow_scheduler") not in listed:
                uses = f"{page.json_field('prow_scheduler')} of {format_value(sorted(listed))}"
                yield f"{name} uses {uses}, announced are {format_value(self.named)}"
            elif order.headers.get("x-instance") not in self.named:
                yield f"an order at {name} was answered by {order.headers.get('x-instance')}, who is not announced"
            elif name not in self.have_asked:
                yield f"the log of the DNS server has no question of {name}"
        if not self.pages:
            yield "no gateway is ready"


def look_at_gateways(world: World, source: str, order: Mapping[str, object]) -> InUse:
    """Each gateway is asked how it is, and sent this order."""
    demand_open(world.installation.profile, "status_pages")
    cloud = cloud_of(world)
    pods, pages = cloud.parts.ready_pods(GATEWAY), cloud.status_pages(GATEWAY)
    answers = cloud.ask_all([cloud.secure(GATEWAY, pod.ip).to("POST", ORDER, order) for pod in pods])
    orders = {pod.name: answer for pod, answer in zip(pods, answers, strict=True)}
    if pages.keys() != orders.keys():
        raise Unknown("gateways come and go")
    if source != DISCOVERED:
        return InUse(pages, orders, {}, ())
    questions = [line for line in cloud.log_of(DNS).splitlines() if "_prow-scheduler" in line]
    return InUse(
        pages, orders, named(cloud), [pod.name for pod in pods if any(f" {pod.ip}:" in one for one in questions)]
    )


def new_order(world: World) -> Mapping[str, object]:
    """One that every gateway is sent."""
    return kinds.plain(cloud_of(world))


def demand_source(world: World, source: str, limit: float) -> None:
    """Raises Broken unless every gateway says in time that it uses this source, and takes an order."""
    order = new_order(world)
    check = Check(f"every gateway with the source {source}", "A gateway does not find the schedulers as promised")
    check.within(world, limit, lambda: look_at_gateways(world, source, order).complaints(source))


def restore_dns(world: World) -> None:
    """Ends the failure; the next limits count from the moment at which the DNS server is there again."""
    faults = ScenarioFaults(world)
    faults.require_injected()
    faults.end_all()
    back = Check("the DNS server as it was, ready", "The DNS server does not come back")
    back.soon(world, lambda: world.the(Workload, DNS).problems(Deadline(_ASK_S)), world.suite.limits.settle)
    count_from_now(world)
