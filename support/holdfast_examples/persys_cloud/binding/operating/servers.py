"""Checks of the server list: existing servers, a server that joins, and one that stops sending heartbeats."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import ClassVar

from holdfast import ScenarioFaults, Unknown, World, format_value
from holdfast.plugin.checks import Inspection
from holdfast_examples.persys_cloud.binding import dns
from holdfast_examples.persys_cloud.binding.access.signatures import agent_start_time
from holdfast_examples.persys_cloud.binding.checks import CloudCheck, parse_timestamp
from holdfast_examples.persys_cloud.binding.cloud import FAKE_SERVER_PREFIX, RUNNING, Cloud, cloud_of
from holdfast_examples.persys_cloud.binding.operating import service_discovery
from holdfast_examples.persys_cloud.binding.records import WORKLOADS, Record
from holdfast_examples.persys_cloud.binding.settings import AGENT, SCHEDULER
from holdfast_examples.persys_cloud.binding.workloads import kinds, ordering, workload_state
from holdfast_examples.persys_cloud.binding.workloads.workload_state import WorkloadState

_MAX_HEARTBEAT_AGE_S = 6.0  # three heartbeats
_PUBLISHED_MAX_HEARTBEAT_AGE_S = 300.0  # its agents send one every four minutes
_LABEL_VARIABLES = {"env": "NODE_ENV", "region": "NODE_REGION", "app": "NODE_APP"}  # of the published product's agent
_SETTINGS = ("NODE_CPU", "NODE_MEMORY_MB", "NODE_LABELS")
_WORKLOADS_PER_SERVER = 2  # enough for every server to get some when nothing else runs
_BUSY_RUNNING, _BUSY_PENDING = 3, 11  # workloads on a busy server
_CLONE_S = 4
_INACTIVE = CloudCheck(
    "the server shown as inactive, and its workloads as unknown", "An unreachable server is not shown as inactive"
)
_MOVED = CloudCheck(
    "each workload running on another server, or waiting with a reason", "The workloads of a lost server were not moved"
)


@dataclass(frozen=True, slots=True)
class ServerListing(Inspection):
    """The platform's server list, with each agent's actual settings and its address in DNS."""

    mismatch_headline: ClassVar[str] = "The server list does not match the real servers"
    listed: Sequence[Record]
    expected: Mapping[str, Record]  # server -> fields that the list must have
    dns_addresses: Mapping[str, str]  # server -> address in DNS
    now: float
    max_heartbeat_age_s: float = _MAX_HEARTBEAT_AGE_S

    def differences(self) -> Sequence[str]:
        """Return the errors in the server list. A removed server may still be listed, but only as inactive."""
        problems = []
        for entry in self.listed:
            name = entry["nodeId"]
            if name not in self.expected and entry["status"] == "active" and not name.startswith(FAKE_SERVER_PREFIX):
                problems.append(f"{name} is listed as active, but has no ready agent")
        for name in self.expected:
            problems += [f"{name}: {problem}" for problem in self.server_problems(name)]
        return problems

    def server_problems(self, name: str) -> Iterator[str]:
        """Yield the problems with one server's list entry, heartbeat and DNS address."""
        entries = [entry for entry in self.listed if entry["nodeId"] == name]
        expected = self.expected[name]
        if len(entries) != 1:
            yield f"the server is listed {len(entries)} times instead of once"
            return
        entry = entries[0]
        for key, value in expected.items():
            field, _, label = key.partition(".")  # "labels.region" names one label
            listed = entry.get(field, {}).get(label) if label else entry.get(field)
            if listed != value:
                yield f"{key} is listed as {listed} instead of {value}"
        age = self.now - parse_timestamp(entry["lastHeartbeat"])
        if age > self.max_heartbeat_age_s:
            yield f"the server's last heartbeat is {age:.0f} s old"
        if self.dns_addresses[name] != expected["ipAddress"]:
            resolved = self.dns_addresses[name] or "no address"
            yield f"the server's name resolves to {resolved} instead of {expected['ipAddress']}"

    def __str__(self) -> str:
        return "\n".join(f"{name}: {format_value(expected)}" for name, expected in self.expected.items())


def _read_expected_entry(cloud: Cloud, name: str, address: str) -> Record:
    """Return the fields that the server list should show: the size that the agent declares, or else its machine's."""

    def run(*command: str) -> str:
        container = cloud.profile.entry(AGENT).container
        return cloud.platform.exec(cloud.namespace, name, command, container=container).stdout.strip()

    entry: dict[str, object] = {"status": "active", "ipAddress": address}
    declared = run("printenv", *_SETTINGS).split("\n", len(_SETTINGS) - 1)
    if len(declared) == len(_SETTINGS):
        cpu, memory, labels_json = declared
        labels_by_server = json.loads(labels_json)
        labels = labels_by_server.get(name, labels_by_server.get("*", {}))
        if cloud.own.example_servers:
            labels |= cloud.pinning_labels(name)
        return entry | {"totalCpu": float(cpu), "totalMemory": int(memory), "labels": labels}
    machine = run("cat", "/proc/cpuinfo", "/proc/meminfo")
    kilobytes = re.search(r"(?m)^MemTotal:\s+(\d+)", machine)
    if not kilobytes:
        raise Unknown(f"the size of {name} cannot be read from /proc in its agent's container")
    for label, variable in _LABEL_VARIABLES.items():
        if value := run("printenv", variable):
            entry[f"labels.{label}"] = value
    return entry | {"totalCpu": len(re.findall(r"(?m)^processor", machine)), "totalMemory": int(kilobytes[1]) // 1024}


def read_server_listing(world: World) -> ServerListing:
    """Read the platform's server list, and the settings and DNS address of every ready agent."""
    cloud = cloud_of(world)
    expected = {pod.name: _read_expected_entry(cloud, pod.name, pod.ip) for pod in cloud.parts.ready_pods(AGENT)}
    listed, addresses = [], {}
    for node in cloud.get_json_field("/nodes", "nodes"):
        name = cloud.server_name(node["nodeId"])
        listed.append(node | {"nodeId": name})
        if name in expected:
            addresses[name] = "".join(service_discovery.query_dns(cloud, node["nodeId"], dns.TYPE_A).addresses.values())
    max_age_s = _MAX_HEARTBEAT_AGE_S if cloud.own.example_servers else _PUBLISHED_MAX_HEARTBEAT_AGE_S
    return ServerListing(listed, expected, addresses, cloud.now(), max_age_s)


@dataclass(frozen=True, slots=True)
class NewServerTimings:
    """A new server's listing problems, and the seconds from its start to its registration and its first workload.

    A time is None if the event has not happened yet.
    """

    listing_problems: Sequence[str]
    registered_s: float | None
    first_workload_s: float | None


def read_new_server_timings(world: World) -> NewServerTimings:
    """Measure how quickly the new server registered and ran a workload. Raise Unknown while it is not ready."""
    cloud, servers = cloud_of(world), read_server_listing(world)
    name = cloud.current_server
    if name not in servers.expected:
        raise Unknown(f"{name} is not ready")
    agent_start = agent_start_time(cloud, name)
    container_ids = {container.id for container in cloud.engines.containers(cloud.prefix) if container.server == name}
    registrations = [
        parse_timestamp(line["ts"]) for line in cloud.read_log_events(SCHEDULER, event="node_registered", node_id=name)
    ]
    events = cloud.engines.events(cloud.scenario_started_at)
    starts = [event.at for event in events if event.container in container_ids and event.action == "start"]
    registered_s = min(registrations) - agent_start if registrations else None
    working_s = min(starts) - agent_start if starts else None
    return NewServerTimings(list(servers.server_problems(name)), registered_s, working_s)


def _check_delay(milestone: str, seconds: float | None, limit: float) -> list[str]:
    """Return a problem if a new server reached a milestone, such as "registered", too late or (None) not at all."""
    if seconds is None:
        return [f"the server has not {milestone} yet"]
    if seconds > limit + 1:  # the agent's start time is only accurate to a second
        return [f"the server {milestone} only after {seconds:.1f} s"]
    return []


def assert_new_server_registered(world: World, limit: float) -> None:
    """Raise Broken unless the new server is listed correctly, and registered within `limit` seconds of its start."""

    def complaints() -> list[str]:
        server = read_new_server_timings(world)
        return [*server.listing_problems, *_check_delay("registered", server.registered_s, limit)]

    check = CloudCheck(
        f"the server listed correctly within {limit:g} s of its start", "A new server has not registered in time"
    )
    check.assert_eventually(world, complaints, limit)


def assert_new_server_used(world: World, limit: float) -> None:
    """Raise Broken unless the new server starts a workload within `limit` seconds of its own start."""
    check = CloudCheck(f"a workload on the server within {limit:g} s of its start", "A new server gets no workloads")
    check.assert_eventually(
        world, lambda: _check_delay("started a workload", read_new_server_timings(world).first_workload_s, limit), limit
    )


def fill_every_server(world: World) -> None:
    """Start one workload pinned to each server, and several that can run anywhere.

    The last server becomes the one that steps call "this server".
    """
    cloud = cloud_of(world)
    servers = cloud.engines.servers()
    movable = [kinds.web_server(cloud) for _ in range(_WORKLOADS_PER_SERVER * len(servers))]
    pinned = [kinds.web_server(cloud, labels=cloud.pinning_labels(name)) for name in reversed(servers)]
    ordering.place_and_wait(world, [*pinned, *movable], concurrency=1)


def keep_busy(world: World) -> None:
    """Pin more workloads to the current server. Most are still cloning their repository when this returns."""
    cloud = cloud_of(world)
    for order in cloud.orders:
        order.disrupted = order.server == cloud.current_server
    running = [kinds.web_server(cloud) for _ in range(_BUSY_RUNNING)]
    pending = [kinds.repository(cloud, seconds=_CLONE_S) for _ in range(_BUSY_PENDING)]
    for order in (*running, *pending):
        order.body["labels"], order.disrupted = cloud.pinning_labels(cloud.current_server), True
    ordering.place_and_wait(world, running)
    ScenarioFaults(world).prepare()  # done now, because the clones would finish while its checks run
    ordering.place_orders(world, pending)


def read_lost_server_status(world: World) -> tuple[str, list[str]]:
    """Return the current server's status, and the ids of its workloads that never had the status Unknown."""
    cloud = cloud_of(world)
    status = cloud.servers()[cloud.current_server]["status"]
    never_unknown = []
    for order in cloud.orders:
        if order.server == cloud.current_server:
            history = cloud.records.history(WORKLOADS + order.id)
            if all(record["status"] != "Unknown" for record in history):
                never_unknown.append(order.id)
    return status, never_unknown


def assert_server_inactive(world: World, limit: float) -> None:
    """Raise Broken unless the current server is shown as Inactive in time, and its workloads as Unknown."""

    def complaints() -> list[str]:
        status, never_unknown = read_lost_server_status(world)
        if status != "Inactive":
            return [f"the server's status is still {status}"]
        return [f"the workload {name} was never shown as Unknown" for name in never_unknown]

    _INACTIVE.assert_within(world, limit, complaints)


def rescheduling_problems(state: WorkloadState) -> list[str]:
    """Return the problems of a lost server's workload, which must run elsewhere or, if pinned, be shown as waiting.

    Containers on the lost server are ignored, because the platform cannot stop them.
    """
    lost_server = state.order.server
    record = state.record or {}
    still_assigned = record.get("nodeId") == lost_server
    if state.order.body.get("labels"):
        if record.get("status") == "Unknown" and still_assigned and "no other" in record["statusReason"]:
            return []
        return [f"a workload that is pinned to the lost server is not shown as waiting ({state.order.id})"]
    if still_assigned:
        return [f"the workload is still assigned to the lost server ({state.order.id})"]
    elsewhere = [container for container in state.containers if container.server != lost_server]
    return workload_state.status_problems(replace(state, containers=elsewhere), RUNNING)


def read_lost_server_workloads(world: World) -> list[WorkloadState]:
    """Return the state of the workloads first placed on the lost server. Raise Unknown if all are pinned to it."""
    cloud = cloud_of(world)
    placed = [order for order in cloud.orders if order.server == cloud.current_server]
    if all("labels" in order.body for order in placed):
        raise Unknown(f"{cloud.current_server} has no workload that could move to another server")
    return workload_state.read_states(cloud, placed)


def assert_workloads_moved(world: World, limit: float) -> None:
    """Raise Broken unless each workload of the lost server runs elsewhere in time, or shows why it cannot."""

    def complaints() -> Iterator[str]:
        for state in read_lost_server_workloads(world):
            yield from rescheduling_problems(state)

    _MOVED.assert_within(world, limit, complaints)
