"""Checks of service discovery: which schedulers are in DNS, and which ones the gateways use."""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from urllib.parse import urlsplit

from holdfast import Deadline, HttpResponse, ScenarioFaults, Unknown, Workload, World, format_value
from holdfast_examples.persys_cloud.binding import dns
from holdfast_examples.persys_cloud.binding.checks import CloudCheck, start_limit_timer
from holdfast_examples.persys_cloud.binding.cloud import STALE_SCHEDULER, Cloud, cloud_of
from holdfast_examples.persys_cloud.binding.operating.order_traffic import ORDER_PATH
from holdfast_examples.persys_cloud.binding.settings import DNS, GATEWAY, SCHEDULER
from holdfast_examples.persys_cloud.binding.workloads import kinds

DISCOVERED, CONFIGURED = "discovery", "fallback"  # values of `source` on a gateway's status page
SOURCES = {"the schedulers from service discovery": DISCOVERED, "the configured address": CONFIGURED}
_TIMEOUT_S = 2.0  # for a response from the DNS server or a scheduler
_LISTED = CloudCheck("exactly the healthy schedulers in DNS", "Service discovery does not list the right schedulers")


@dataclass(frozen=True, slots=True)
class FrozenScheduler:
    """A scheduler that the scenario has frozen. Kubernetes may still report it as ready."""

    name: str


class DnsUnavailable(Unknown):
    """The DNS server does not respond. Checks that promise a response catch this and report a broken promise."""


def scheduler_dns_prefix(cloud: Cloud) -> str:
    """Return the etcd key prefix under which the schedulers register their DNS entries."""
    return "/".join(["/skydns", *reversed(cloud.own.domain.split(".")), "_prow-scheduler/_tcp/"])


def query_dns(cloud: Cloud, name: str, record_type: int) -> dns.DnsResponse:
    """Query the platform's DNS server for a name in its domain. Raise `DnsUnavailable` if it does not respond."""
    message = base64.b64encode(dns.encode_query(f"{name}.{cloud.own.domain}", record_type)).decode()
    address = {"host": urlsplit(cloud.http_endpoint(DNS).base).hostname, "port": cloud.own.dns_port}
    (result,) = cloud.observer.ask_several([{"kind": "udp", "message": message, **address}], 1, _TIMEOUT_S)
    if result["error"]:
        raise DnsUnavailable(f"the DNS server does not respond: {result['error']}")
    return dns.decode_response(base64.b64decode(result["message"]))


def resolve_schedulers(cloud: Cloud) -> dict[str, str]:
    """Return the schedulers that are in DNS, as a mapping from name to "address:port".

    The name is that of the pod at the address, or else the one in DNS.
    """
    response = query_dns(cloud, "_prow-scheduler", dns.TYPE_SRV)
    pod_names = {pod.ip: pod.name for pod in cloud.parts.pods(SCHEDULER)}
    schedulers = {}
    for target, port in response.services:
        address = response.addresses.get(target, "")
        schedulers[pod_names.get(address, target.partition(".")[0])] = f"{address}:{port}"
    return schedulers


@dataclass(frozen=True, slots=True)
class SchedulerListing:
    """The schedulers according to DNS, Kubernetes and the database. Both mappings go from name to address."""

    in_dns: Mapping[str, str]
    alive: Mapping[str, str]
    ready: Collection[str]
    stored: Collection[str]  # those with an entry in the database
    unverified: Collection[str]  # those to which a verified TLS connection failed
    unknown_name_rcode: int  # the RCODE for a name that does not exist

    def complaints(self) -> Iterator[str]:
        """Yield a problem for each DNS entry that is stale, missing or wrong, and for each unreachable scheduler."""
        for name, address in self.in_dns.items():
            if name not in self.alive:
                yield f"a scheduler that is down is still listed in DNS: {name}"
            elif address != self.alive[name]:
                yield f"DNS lists {name} at {address}, but its address is {self.alive[name]}"
        for name in self.ready:
            if name not in self.in_dns or name not in self.stored:
                yield f"{name} is not listed in service discovery"
        for name in self.unverified:
            yield f"a verified TLS connection to {name} failed"
        if not self.ready:
            yield "no scheduler is ready"
        if self.unknown_name_rcode != dns.NXDOMAIN:
            yield f"a DNS query for an unknown name returned RCODE {self.unknown_name_rcode} instead of NXDOMAIN"


def read_scheduler_listing(world: World) -> SchedulerListing:
    """Read the list of schedulers from DNS, Kubernetes and the database.

    DNS is read first, so that it is compared with a state that is at least as recent.
    """
    cloud, frozen = cloud_of(world), world.things.find(FrozenScheduler)
    listed, port = resolve_schedulers(cloud), urlsplit(cloud.schedulers.base).port
    pods = [pod for pod in cloud.parts.pods(SCHEDULER) if not pod.leaving and FrozenScheduler(pod.name) != frozen]
    ready = [pod for pod in pods if pod.ready]
    responses = cloud.send_all(
        [cloud.secure(SCHEDULER, pod.ip).build_request("GET", "/nodes") for pod in ready], within=_TIMEOUT_S
    )
    entries = cloud.records.read_raw(scheduler_dns_prefix(cloud).removesuffix("/"))  # the published product's only key
    stored_addresses = {json.loads(text).get("host") for text in entries.values()}
    return SchedulerListing(
        listed,
        {pod.name: f"{pod.ip}:{port}" for pod in pods},
        [pod.name for pod in ready],
        [pod.name for pod in pods if pod.ip in stored_addresses],
        [pod.name for pod, response in zip(ready, responses, strict=True) if response.error],
        query_dns(cloud, "nobody", dns.TYPE_A).code,
    )


def assert_schedulers_listed(world: World, limit: float) -> None:
    """Raise Broken unless DNS lists exactly the healthy schedulers within `limit` seconds."""

    def complaints() -> list[str]:
        try:
            return list(read_scheduler_listing(world).complaints())
        except DnsUnavailable as error:
            return [f"{error}; check its Service and its pods"]

    _LISTED.assert_within(world, limit, complaints)


@dataclass(frozen=True, slots=True)
class GatewayDiscovery:
    """Each gateway's status page and response to an order, the schedulers in DNS, and the gateways that
    queried DNS.
    """

    status_pages: Mapping[str, HttpResponse]
    orders: Mapping[str, HttpResponse]
    in_dns: Mapping[str, str]
    dns_clients: Collection[str]

    def complaints(self, source: str) -> Iterator[str]:
        """Yield a problem for each gateway that does not reach a scheduler through `source` (DNS or the fallback)."""
        for name, page in self.status_pages.items():
            if page.json_field("source") is None:
                yield from self._address_problems(name, str(page.json_field("prow_scheduler") or ""), source)
                continue
            listed, order = (
                {scheduler["address"] for scheduler in page.json_field("schedulers") or ()},
                self.orders[name],
            )
            instances = {scheduler.get("instance") for scheduler in page.json_field("schedulers") or ()}
            if page.json_field("source") != source:
                error = page.json_field("discoveryError") or "no error"
                yield f"{name} finds its scheduler by {page.json_field('source')} instead of {source}: {error}"
            elif order.status != 200:
                gone = source == DISCOVERED and page.json_field("prow_scheduler") not in ("", *self.in_dns.values())
                problem = STALE_SCHEDULER if gone else "an order has failed"
                yield f"{problem} ({name}: {order.json_field('error.code') or order})"
            elif source != DISCOVERED:
                continue
            elif listed != set(self.in_dns.values()) or page.json_field("prow_scheduler") not in listed:
                in_use = f"{page.json_field('prow_scheduler')} out of {format_value(sorted(listed))}"
                yield f"{name} uses the scheduler {in_use}, but DNS lists {format_value(self.in_dns)}"
            elif order.headers.get("x-instance") not in instances:
                yield f"{name} forwarded an order to {order.headers.get('x-instance')}, which is not listed in DNS"
            elif name not in self.dns_clients:
                yield f"the DNS server's log has no query from {name}"
        if not self.status_pages:
            yield "no gateway is ready"

    def _address_problems(self, name: str, address: str, source: str) -> Iterator[str]:
        """Check a gateway whose status page shows only the address in use. Discovery always gives an IP address."""
        actual = DISCOVERED if re.fullmatch(r"[\d.]+:\d+", address) else CONFIGURED
        if actual != source:
            yield f"{name} finds its scheduler by {actual} instead of {source}: it uses {address or 'none'}"
        elif source == DISCOVERED and address not in self.in_dns.values():
            yield f"{name} uses the scheduler {address}, but DNS lists {format_value(self.in_dns)}"
        elif self.orders[name].status != 200:
            yield f"an order has failed ({name}: {self.orders[name].describe_error()})"


def read_gateway_discovery(world: World, source: str, order: Mapping[str, object]) -> GatewayDiscovery:
    """Read each gateway's status page and send it the order, to see which scheduler it uses."""
    cloud = cloud_of(world)
    pods, pages = cloud.parts.ready_pods(GATEWAY), cloud.status_pages(GATEWAY)
    responses = cloud.send_all([cloud.secure(GATEWAY, pod.ip).build_request("POST", ORDER_PATH, order) for pod in pods])
    orders = {pod.name: response for pod, response in zip(pods, responses, strict=True)}
    if pages.keys() != orders.keys():
        raise Unknown("the set of ready gateways changed during the check")
    if source != DISCOVERED:
        return GatewayDiscovery(pages, orders, {}, ())
    queries = [line for line in cloud.read_component_log(DNS).splitlines() if "_prow-scheduler" in line]
    dns_clients = []
    for pod in pods:
        if any(f" {pod.ip}:" in query for query in queries):
            dns_clients.append(pod.name)
    return GatewayDiscovery(pages, orders, resolve_schedulers(cloud), dns_clients)


def new_order(world: World) -> Mapping[str, object]:
    """Return the body of a new order, to be sent to every gateway."""
    return kinds.order_body(cloud_of(world))


def assert_discovery_source(world: World, source: str, limit: float) -> None:
    """Raise Broken unless every gateway finds a scheduler through `source` and accepts an order in time."""
    order = new_order(world)
    check = CloudCheck(
        f"every gateway finding its scheduler by {source}", "A gateway does not find the schedulers as promised"
    )
    check.assert_within(world, limit, lambda: read_gateway_discovery(world, source, order).complaints(source))


def restore_dns(world: World) -> None:
    """Revert all faults and wait until the DNS server is ready. Later time limits are measured from then."""
    faults = ScenarioFaults(world)
    faults.require_injected()
    faults.end_all()
    check = CloudCheck("the DNS server restored and ready", "The DNS server did not recover")
    check.assert_eventually(
        world, lambda: world.the(Workload, DNS).problems(Deadline(_TIMEOUT_S)), world.suite.limits.settle
    )
    start_limit_timer(world)
