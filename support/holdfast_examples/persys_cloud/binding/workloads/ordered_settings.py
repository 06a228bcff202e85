"""Compares a workload's ordered settings with its record, the container engine, and the container's environment."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from holdfast import HttpResponse, World, format_value
from holdfast_examples.persys_cloud.binding.checks import CloudCheck
from holdfast_examples.persys_cloud.binding.cloud import Cloud, Order, cloud_of
from holdfast_examples.persys_cloud.binding.records import WORKLOADS, Record
from holdfast_examples.persys_cloud.binding.settings import AGENT
from holdfast_examples.persys_cloud.binding.tls_requests import TlsEndpoint
from holdfast_examples.persys_cloud.binding.workloads.kinds import ENV_PAGE, VOLUME_PAGE
from holdfast_examples.persys_cloud.binding.workloads.ordering import find_running_container

_DEFAULT_VARIABLES = {"PATH", "HOME", "HOSTNAME", "TERM", "container"}  # the engine sets these in every container
_MEGABYTE, _NANO = 2**20, 10**9
_AS_ORDERED = CloudCheck(
    "exactly the ordered settings in the record and the container", "A workload does not have the ordered settings"
)
_VOLUME_KEPT = CloudCheck("the content that was written earlier", "The volume of a workload has lost its content")


@dataclass(frozen=True, slots=True)
class WorkloadSettings:
    """A workload's settings according to the order, the database, the container engine and the container itself."""

    ordered: Record = field(repr=False)
    record: Record = field(repr=False)
    engine: Any = field(repr=False)
    variables: Mapping[str, str] = field(repr=False)  # as read inside the container
    server_labels: Mapping[str, str]

    def complaints(self) -> Iterator[str]:
        """Yield a problem for each setting that differs from the order. Values of variables are never included."""
        ordered, host, config = self.ordered, self.engine["HostConfig"], self.engine["Config"]
        for name, value in ordered.items():
            if self.record.get(name) != value:
                yield f"the record's field {name} differs from the order"
        ports = []
        for port_and_protocol, bindings in host["PortBindings"].items():
            container_port = port_and_protocol.split("/")[0]
            ports += [f"{binding['HostPort']}:{container_port}" for binding in bindings]
        mounts = []
        for mount in self.engine["Mounts"]:
            volume = mount.get("Name", "").removeprefix(ordered["id"] + "_")
            mounts.append(f"{volume}:{mount['Destination']}")
        cores = host["NanoCpus"] / _NANO
        if not cores:
            cores = host["CpuQuota"] / (host["CpuPeriod"] or 1)
        capabilities = list(host["CapAdd"] or ())
        if host["Privileged"]:
            capabilities.append("all")
        comparisons = {
            "image": (config["Image"], ordered["image"]),
            "command": (config["Cmd"], shlex.split(ordered["command"])),
            "ports": (ports, ordered["ports"]),
            "volumes": (mounts, ordered["volumes"]),
            "limits": ({"cpu_usage": cores, "memory_usage": host["Memory"] / _MEGABYTE}, ordered["resources"]),
            "added capabilities": (capabilities, []),
        }
        for name, (actual, expected) in comparisons.items():
            if actual != expected:
                yield f"the container has the {name} {format_value(actual)} instead of {format_value(expected)}"
        variables = {name: value for name, value in self.variables.items() if name not in _DEFAULT_VARIABLES}
        differing = {name for name, _ in variables.items() ^ ordered["envVars"].items()}
        for name in sorted(differing):
            yield f"the variable {name} is not as ordered"
        if host["NetworkMode"] == "host":
            yield "the container uses the host network"
        if not ordered["labels"].items() <= self.server_labels.items():
            yield "the workload's server lacks the labels that the order requires"


def fetch_workload_page(cloud: Cloud, order: Order, path: str) -> HttpResponse:
    """GET a path from a web server workload, on whichever server it is running."""
    server = find_running_container(cloud, order).server
    (address,) = (pod.ip for pod in cloud.parts.pods(AGENT) if pod.name == server)
    return cloud.send_unrecorded(TlsEndpoint(f"http://{address}:{order.pages[0][0]}").build_request("GET", path))


def read_workload_settings(world: World) -> WorkloadSettings:
    """Read the current workload's settings from the database, the container engine and the container itself."""
    cloud = cloud_of(world)
    order = cloud.current_order
    container, lines = (
        find_running_container(cloud, order),
        fetch_workload_page(cloud, order, ENV_PAGE).text.splitlines(),
    )
    variables = {}
    for line in lines:
        name, _, value = line.partition("=")
        variables[name] = value
    return WorkloadSettings(
        order.body,
        cloud.records.read(WORKLOADS + order.id).get(order.id, {}),
        cloud.engines.inspect(container),
        variables,
        cloud.servers()[container.server]["labels"],
    )


def assert_settings_as_ordered(world: World) -> None:
    """Raise Broken if the workload's settings differ from its order, or its container has additional ones."""
    _AS_ORDERED.assert_now(read_workload_settings(world).complaints())


def write_into_volume(world: World) -> None:
    """Make the current web server write its id to its volume. Raise Broken if it cannot be read back."""
    cloud = cloud_of(world)
    fetch_workload_page(cloud, cloud.current_order, f"{VOLUME_PAGE}?{cloud.current_order.id}")
    assert_volume_kept(world)


def read_volume(world: World) -> tuple[str, str]:
    """Return the actual and the expected content of the test file in the current workload's volume."""
    cloud = cloud_of(world)
    return fetch_workload_page(cloud, cloud.current_order, VOLUME_PAGE).text.strip(), cloud.current_order.id


def assert_volume_kept(world: World) -> None:
    """Raise Broken unless the web server's volume still contains what was written to it."""
    actual, expected = read_volume(world)
    _VOLUME_KEPT.assert_now([] if actual == expected else [f"the volume contains {actual!r} instead of {expected!r}"])
