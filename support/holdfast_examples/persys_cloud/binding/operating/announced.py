"""Checks of service discovery: which schedulers are in DNS, and which ones the gateways use."""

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

DISCOVERED, CONFIGURED = "discovery", "fallback"  # values of `source` on a gateway's status page
SOURCES = {"the announced schedulers": DISCOVERED, "the configured address": CONFIGURED}
_TIMEOUT_S = 2.0  # for a response from the DNS server or a scheduler
_LISTED = Check("exactly the healthy schedulers in DNS", "Service discovery does not list the right schedulers")


@dataclass(frozen=True, slots=True)
class Out:
    """A scheduler that the scenario has frozen. Kubernetes may still report it as ready."""

    name: str


class Silent(Unknown):
    """The DNS server does not respond. Checks that promise a response catch this and report a broken promise."""


def entries_of(cloud: Cloud) -> str:
    """Return the etcd key prefix under which the schedulers register their DNS entries."""
    return "/".join(["/skydns", *reversed(cloud.own.domain.split(".")), "_prow-scheduler/_tcp/"])


def ask(cloud: Cloud, name: str, record_type: int) -> dns.Names:
    """Query the platform's DNS server for a name in its domain. Raise `Silent` if it does not respond."""
    message = base64.b64encode(dns.question(f"{name}.{cloud.own.domain}", record_type)).decode()
    address = {"host": urlsplit(cloud.plain(DNS).base).hostname, "port": cloud.own.dns_port}
    (result,) = cloud.observer.ask_several([{"kind": "udp", "message": message, **address}], 1, _TIMEOUT_S)
    if result["error"]:
        raise Silent(f"the DNS server does not respond: {result['error']}")
    return dns.read(base64.b64decode(result["message"]))


def named(cloud: Cloud) -> dict[str, str]:
    """Return the schedulers that are in DNS, as a mapping from name to "address:port"."""
    response = ask(cloud, "_prow-scheduler", dns.SERVICE)
    return {name.partition(".")[0]: f"{response.addresses.get(name)}:{port}" for name, port in response.services}


@dataclass(frozen=True, slots=True)
class Listed:
    """The schedulers according to DNS, Kubernetes and the database. Both mappings go from name to address."""

    named: Mapping[str, str]
    alive: Mapping[str, str]
    ready: Collection[str]
    stored: Collection[str]  # those with an entry in the database
    unproven: Collection[str]  # those to which a verified TLS connection failed
    of_unknown_name: int  # the RCODE for a name that does not exist

    def complaints(self) -> Iterator[str]:
        """Yield a problem for each DNS entry that is stale, missing or wrong, and for each unreachable scheduler."""
        for name, address in self.named.items():
            if name not in self.alive:
                yield f"a scheduler that is down is still listed in DNS: {name}"
            elif address != self.alive[name]:
                yield f"DNS lists {name} at {address}, but its address is {self.alive[name]}"
        for name in self.ready:
            if name not in self.named or name not in self.stored:
                yield f"{name} is not listed in service discovery"
        for name in self.unproven:
            yield f"a verified TLS connection to {name} failed"
        if not self.ready:
            yield "no scheduler is ready"
        if self.of_unknown_name != dns.NO_SUCH_NAME:
            yield f"a DNS query for an unknown name returned RCODE {self.of_unknown_name} instead of NXDOMAIN"


def look_at_list(world: World) -> Listed:
    """Read the list of schedulers from DNS, Kubernetes and the database.

    DNS is read first, so that it is compared with a state that is at least as recent.
    """
    demand_open(world.installation.profile, "status_pages")
    cloud, frozen = cloud_of(world), world.things.find(Out)
    listed, port = named(cloud), urlsplit(cloud.schedulers.base).port
    pods = [pod for pod in cloud.parts.pods(SCHEDULER) if not pod.leaving and Out(pod.name) != frozen]
    ready = [pod for pod in pods if pod.ready]
    responses = cloud.ask_all([cloud.secure(SCHEDULER, pod.ip).to("GET", "/nodes") for pod in ready], within=_TIMEOUT_S)
    return Listed(
        listed,
        {pod.name: f"{pod.ip}:{port}" for pod in pods},
        [pod.name for pod in ready],
        cloud.records.texts(entries_of(cloud)),
        [pod.name for pod, response in zip(ready, responses, strict=True) if response.error],
        ask(cloud, "nobody", dns.ADDRESS).code,
    )


def demand_listed(world: World, limit: float) -> None:
    """Raise Broken unless DNS lists exactly the healthy schedulers within `limit` seconds."""

    def complaints() -> list[str]:
        try:
            return list(look_at_list(world).complaints())
        except Silent as error:
            return [f"{error}; check its Service and its pods"]

    _LISTED.within(world, limit, complaints)


@dataclass(frozen=True, slots=True)
class InUse:
    """Each gateway's status page and response to an order, the schedulers in DNS, and the gateways that
    queried DNS.
    """

    pages: Mapping[str, HttpResponse]
    orders: Mapping[str, HttpResponse]
    named: Mapping[str, str]
    have_asked: Collection[str]

    def complaints(self, source: str) -> Iterator[str]:
        """Yield a problem for each gateway that does not reach a scheduler through `source` (DNS or the fallback)."""
        for name, page in self.pages.items():
            listed, order = (
                {scheduler["address"] for scheduler in page.json_field("schedulers") or ()},
                self.orders[name],
            )
            if page.json_field("source") != source:
                error = page.json_field("discoveryError") or "no error"
                yield f"{name} finds its scheduler by {page.json_field('source')} instead of {source}: {error}"
            elif order.status != 200:
                gone = source == DISCOVERED and page.json_field("prow_scheduler") not in ("", *self.named.values())
                problem = GONE_ASTRAY if gone else "an order has failed"
                yield f"{problem} ({name}: {order.json_field('error.code') or order})"
            elif source != DISCOVERED:
                continue
            elif listed != set(self.named.values()) or page.json_field("prow_scheduler") not in listed:
                in_use = f"{page.json_field('prow_scheduler')} out of {format_value(sorted(listed))}"
                yield f"{name} uses the scheduler {in_use}, but DNS lists {format_value(self.named)}"
            elif order.headers.get("x-instance") not in self.named:
                yield f"{name} forwarded an order to {order.headers.get('x-instance')}, which is not listed in DNS"
            elif name not in self.have_asked:
                yield f"the DNS server's log has no query from {name}"
        if not self.pages:
            yield "no gateway is ready"


def look_at_gateways(world: World, source: str, order: Mapping[str, object]) -> InUse:
    """Read each gateway's status page and send it the order, to see which scheduler it uses."""
    demand_open(world.installation.profile, "status_pages")
    cloud = cloud_of(world)
    pods, pages = cloud.parts.ready_pods(GATEWAY), cloud.status_pages(GATEWAY)
    responses = cloud.ask_all([cloud.secure(GATEWAY, pod.ip).to("POST", ORDER, order) for pod in pods])
    orders = {pod.name: response for pod, response in zip(pods, responses, strict=True)}
    if pages.keys() != orders.keys():
        raise Unknown("the set of ready gateways changed during the check")
    if source != DISCOVERED:
        return InUse(pages, orders, {}, ())
    queries = [line for line in cloud.log_of(DNS).splitlines() if "_prow-scheduler" in line]
    dns_clients = []
    for pod in pods:
        if any(f" {pod.ip}:" in query for query in queries):
            dns_clients.append(pod.name)
    return InUse(pages, orders, named(cloud), dns_clients)


def new_order(world: World) -> Mapping[str, object]:
    """Return the body of a new order, to be sent to every gateway."""
    return kinds.plain(cloud_of(world))


def demand_source(world: World, source: str, limit: float) -> None:
    """Raise Broken unless every gateway finds a scheduler through `source` and accepts an order in time."""
    order = new_order(world)
    check = Check(
        f"every gateway finding its scheduler by {source}", "A gateway does not find the schedulers as promised"
    )
    check.within(world, limit, lambda: look_at_gateways(world, source, order).complaints(source))


def restore_dns(world: World) -> None:
    """Revert all faults and wait until the DNS server is ready. Later time limits are measured from then."""
    faults = ScenarioFaults(world)
    faults.require_injected()
    faults.end_all()
    check = Check("the DNS server restored and ready", "The DNS server did not recover")
    check.soon(world, lambda: world.the(Workload, DNS).problems(Deadline(_TIMEOUT_S)), world.suite.limits.settle)
    count_from_now(world)
