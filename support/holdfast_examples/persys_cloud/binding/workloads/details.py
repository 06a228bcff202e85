"""A workload's settings in the order, in the record, at the engine, and as the container itself tells them."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from holdfast import HttpResponse, World, format_value
from holdfast_examples.persys_cloud.binding.checks import Check
from holdfast_examples.persys_cloud.binding.cloud import Cloud, Order, cloud_of
from holdfast_examples.persys_cloud.binding.records import WORKLOADS, Record
from holdfast_examples.persys_cloud.binding.settings import AGENT
from holdfast_examples.persys_cloud.binding.tls_requests import TlsEndpoint
from holdfast_examples.persys_cloud.binding.workloads.kinds import VARIABLES, VOLUME
from holdfast_examples.persys_cloud.binding.workloads.ordering import container_of

_GIVEN = {"PATH", "HOME", "HOSTNAME", "TERM", "container"}  # variables that an engine gives every container
_MEGABYTE, _NANO = 2**20, 10**9
_SAME = Check(
    "the same in order, record and container, and nothing beside", "A workload does not have the ordered settings"
)
_KEPT = Check("what was written before", "The volume of a workload has lost its content")


@dataclass(frozen=True, slots=True)
class Details:
    """What the witnesses say of one workload."""

    ordered: Record = field(repr=False)
    record: Record = field(repr=False)
    engine: Any = field(repr=False)
    variables: Mapping[str, str] = field(repr=False)  # as the container tells them
    server_labels: Mapping[str, str]

    def complaints(self) -> Iterator[str]:
        """Each setting that differs; values of variables are never told."""
        ordered, host, config = self.ordered, self.engine["HostConfig"], self.engine["Config"]
        yield from (
            f"the record has another {name}" for name, value in ordered.items() if self.record.get(name) != value
        )
        ports = [
            f"{one['HostPort']}:{port.split('/')[0]}" for port, all_ in host["PortBindings"].items() for one in all_
        ]
        mounts = [
            f"{one.get('Name', '').removeprefix(ordered['id'] + '_')}:{one['Destination']}"
            for one in self.engine["Mounts"]
        ]
        cores = host["NanoCpus"] / _NANO or host["CpuQuota"] / (host["CpuPeriod"] or 1)
        pairs = {
            "image": (config["Image"], ordered["image"]),
            "command": (config["Cmd"], ordered["command"]),
            "ports": (ports, ordered["ports"]),
            "volumes": (mounts, ordered["volumes"]),
            "limits": ({"cpu_usage": cores, "memory_usage": host["Memory"] / _MEGABYTE}, ordered["resources"]),
            "further rights": ([*(host["CapAdd"] or ()), *(["all"] if host["Privileged"] else ())], []),
        }
        yield from (
            f"the container has the {name} {format_value(has)}, not {format_value(wanted)}"
            for name, (has, wanted) in pairs.items()
            if has != wanted
        )
        own = {name: value for name, value in self.variables.items() if name not in _GIVEN}
        yield from (
            f"the variable {name} is not as ordered" for name in sorted(dict(own.items() ^ ordered["envVars"].items()))
        )
        if host["NetworkMode"] == "host":
            yield "the container has the network of its server"
        if not ordered["labels"].items() <= self.server_labels.items():
            yield "its server lacks the ordered labels"


def page_of(cloud: Cloud, order: Order, path: str) -> HttpResponse:
    """A page of a web server, wherever it runs."""
    server = container_of(cloud, order).server
    (address,) = (pod.ip for pod in cloud.parts.pods(AGENT) if pod.name == server)
    return cloud.aside(TlsEndpoint(f"http://{address}:{order.pages[0][0]}").to("GET", path))


def look(world: World) -> Details:
    """Of the web server with settings of every kind."""
    cloud = cloud_of(world)
    order = cloud.it
    container, lines = container_of(cloud, order), page_of(cloud, order, VARIABLES).text.splitlines()
    return Details(
        order.body,
        cloud.records.read(WORKLOADS + order.id).get(order.id, {}),
        cloud.engines.inspect(container),
        {name: value for name, _, value in (line.partition("=") for line in lines)},
        cloud.servers()[container.server]["labels"],
    )


def demand_as_ordered(world: World) -> None:
    """Raises Broken when a setting differs anywhere, or the container has one more."""
    _SAME.now(look(world).complaints())


def write_into_volume(world: World) -> None:
    """The web server writes its own id there. Raises Broken when it cannot."""
    cloud = cloud_of(world)
    page_of(cloud, cloud.it, f"{VOLUME}?{cloud.it.id}")
    demand_volume_kept(world)


def read_volume(world: World) -> tuple[str, str]:
    """What is in the volume, and what was written there."""
    cloud = cloud_of(world)
    return page_of(cloud, cloud.it, VOLUME).text.strip(), cloud.it.id


def demand_volume_kept(world: World) -> None:
    """Raises Broken unless the web server finds what it has written."""
    found, written = read_volume(world)
    _KEPT.now([] if found == written else [f"it holds {found!r}"])
