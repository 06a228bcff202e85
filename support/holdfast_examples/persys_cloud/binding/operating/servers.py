"""The servers as the platform lists them: those that are there, one that joins, and one that falls silent."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import ClassVar

from holdfast import ScenarioFaults, Unknown, World, format_value
from holdfast.plugin.checks import Inspection
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.persys_cloud.binding import dns
from holdfast_examples.persys_cloud.binding.access.signatures import started_at
from holdfast_examples.persys_cloud.binding.checks import Check, moment_of
from holdfast_examples.persys_cloud.binding.cloud import RUNNING, STAND_IN, Cloud, cloud_of
from holdfast_examples.persys_cloud.binding.operating import announced
from holdfast_examples.persys_cloud.binding.records import WORKLOADS, Record
from holdfast_examples.persys_cloud.binding.settings import AGENT, SCHEDULER
from holdfast_examples.persys_cloud.binding.workloads import kinds, ordering, sights
from holdfast_examples.persys_cloud.binding.workloads.sights import Sight

_FRESH_S = 6.0  # three heartbeats
_SETTINGS = ("NODE_CPU", "NODE_MEMORY_MB", "NODE_LABELS")
_EACH = 2  # web servers for each server, so that every one gets some when nothing else runs
# Of a busy server: workloads that run, that do not yet, and seconds of a clone.
_RUNNING, _FETCHED, _FETCH_S = 3, 11, 4
_SILENT = Check("inactive, and its workloads unknown", "A server that is silent is not shown as such")
_MOVED = Check(
    "each running on another server, or waiting with the reason", "The workloads of a lost server do not move"
)


@dataclass(frozen=True, slots=True)
class Servers(Inspection):
    """The platform's list, beside what each agent was told and the address to which its name leads."""

    mismatch_headline: ClassVar[str] = "The servers are not listed as they are"
    listed: Sequence[Record]
    told: Mapping[str, Record]  # server -> fields that the list must have
    found: Mapping[str, str]  # server -> address in DNS
    now: float

    def differences(self) -> Sequence[str]:
        """See Inspection. One that is gone may be listed as inactive for a while."""
        strange = [one["nodeId"] for one in self.listed if one["nodeId"] not in self.told and one["status"] == "active"]
        found = [f"{name} is listed and is not there" for name in strange if not name.startswith(STAND_IN)]
        return found + [f"{name}: {text}" for name in self.told for text in self.against(name)]

    def against(self, name: str) -> Iterator[str]:
        """What is wrong with one server."""
        entries, told = [one for one in self.listed if one["nodeId"] == name], self.told[name]
        if len(entries) != 1:
            yield f"it is listed {len(entries)} times"
            return
        yield from (
            f"{key} is {entries[0].get(key)}, not {value}"
            for key, value in told.items()
            if entries[0].get(key) != value
        )
        if (age := self.now - moment_of(entries[0]["lastHeartbeat"])) > _FRESH_S:
            yield f"its last heartbeat is {age:.0f} s old"
        if self.found[name] != told["ipAddress"]:
            yield f"its name leads to {self.found[name] or 'no address'}"

    def __str__(self) -> str:
        return "\n".join(f"{name}: {format_value(told)}" for name, told in self.told.items())


def _told(cloud: Cloud, name: str, address: str) -> Record:
    ran = cloud.cluster.exec(
        cloud.namespace, name, ["printenv", *_SETTINGS], container=cloud.profile.entry(AGENT).container
    )
    if ran.code:
        raise Unknown(f"the agent of {name} lacks one of the settings {', '.join(_SETTINGS)}")
    cpu, memory, text = ran.stdout.split("\n", len(_SETTINGS) - 1)
    labels = json.loads(text).get(name, json.loads(text).get("*", {})) | kinds.only_on(name)
    return {
        "status": "active",
        "ipAddress": address,
        "totalCpu": float(cpu),
        "totalMemory": int(memory),
        "labels": labels,
    }


def look_up(world: World) -> Servers:
    """All that are ready."""
    demand_open(world.installation.profile, "example_servers")
    cloud = cloud_of(world)
    told = {pod.name: _told(cloud, pod.name, pod.ip) for pod in cloud.parts.ready_pods(AGENT)}
    found = {name: "".join(announced.ask(cloud, name, dns.ADDRESS).addresses.values()) for name in told}
    return Servers(cloud.shown("/nodes", "nodes"), told, found, cloud.now())


@dataclass(frozen=True, slots=True)
class Joined:
    """A new server: seconds from the start of its agent until it was registered, and until a workload ran there."""

    wrong: Sequence[str]
    registered_s: float | None
    working_s: float | None


def look_at_new(world: World) -> Joined:
    """This server. Raises Unknown while it is not ready."""
    cloud, servers = cloud_of(world), look_up(world)
    name = cloud.server
    if name not in servers.told:
        raise Unknown(f"{name} is not ready")
    start, own = (
        started_at(cloud, name),
        {one.id for one in cloud.engines.containers(cloud.prefix) if one.server == name},
    )
    registered = [moment_of(line["ts"]) for line in cloud.lines(SCHEDULER, event="node_registered", node_id=name)]
    starts = [one.at for one in cloud.engines.events(cloud.started) if one.container in own and one.action == "start"]
    return Joined(list(servers.against(name)), *(min(some) - start if some else None for some in (registered, starts)))


def _late(seconds: float | None, limit: float) -> list[str]:
    if seconds is None:
        return ["not yet"]
    return [f"only after {seconds:.1f} s"] if seconds > limit + 1 else []  # the start is known to a second


def demand_registered(world: World, limit: float) -> None:
    """Raises Broken unless the new server is listed as it is, and was registered in time."""
    check = Check(
        f"listed as it is, {limit:g} s after the start of its agent", "A new server has not registered in time"
    )
    check.soon(world, lambda: [*(seen := look_at_new(world)).wrong, *_late(seen.registered_s, limit)], limit)


def demand_working(world: World, limit: float) -> None:
    """Raises Broken unless a workload has started on the new server in time."""
    check = Check(f"a workload there, {limit:g} s after the start of its agent", "A new server gets no workloads")
    check.soon(world, lambda: _late(look_at_new(world).working_s, limit), limit)


def fill_every_server(world: World) -> None:
    """Web servers that may run anywhere, and for each server one that fits no other. "This server" is the last one."""
    cloud = cloud_of(world)
    servers = cloud.engines.servers()
    free = [kinds.web_server(cloud) for _ in range(_EACH * len(servers))]
    bound = [kinds.web_server(cloud, labels=kinds.only_on(name)) for name in reversed(servers)]
    ordering.have(world, [*bound, *free], at_once=1)


def keep_busy(world: World) -> None:
    """This server gets more workloads that fit no other, most of which do not run yet when this returns."""
    cloud = cloud_of(world)
    for order in cloud.orders:
        order.hit = order.server == cloud.server
    running = [kinds.web_server(cloud) for _ in range(_RUNNING)]
    fetched = [kinds.repository(cloud, seconds=_FETCH_S) for _ in range(_FETCHED)]
    for order in (*running, *fetched):
        order.body["labels"], order.hit = kinds.only_on(cloud.server), True
    ordering.have(world, running)
    ScenarioFaults(world).prepare()  # now, or its checks would use up the seconds in which they are being fetched
    ordering.place(world, fetched)


def look_at_silent(world: World) -> tuple[str, list[str]]:
    """The status of this server, and those of its workloads that were never shown as unknown."""
    cloud = cloud_of(world)
    status, own = (
        cloud.servers()[cloud.server]["status"],
        [one.id for one in cloud.orders if one.server == cloud.server],
    )
    return status, [
        name for name in own if all(one["status"] != "Unknown" for one in cloud.records.history(WORKLOADS + name))
    ]


def demand_inactive(world: World, limit: float) -> None:
    """Raises Broken unless this server is shown as inactive in time, and its workloads as unknown."""

    def complaints() -> list[str]:
        status, known = look_at_silent(world)
        return [f"{name} is not shown as unknown" for name in known] if status == "Inactive" else [f"it is {status}"]

    _SILENT.within(world, limit, complaints)


def unmoved(seen: Sight) -> list[str]:
    """Why a workload of a lost server is not as promised. What that server still runs, nobody can stop."""
    lost, record = seen.order.server, seen.record or {}
    if seen.order.body.get("labels") == kinds.only_on(lost):
        waits = (
            record.get("status") == "Unknown" and record.get("nodeId") == lost and "no other" in record["statusReason"]
        )
        return [] if waits else [f"what fits only the lost server does not say that it waits ({seen.order.id})"]
    if record.get("nodeId") == lost:
        return [f"it stays on the lost server ({seen.order.id})"]
    return sights.against(replace(seen, containers=[one for one in seen.containers if one.server != lost]), RUNNING)


def look_at_lost(world: World) -> list[Sight]:
    """The workloads that were placed on this server. Raises Unknown when none of them fits another one."""
    cloud = cloud_of(world)
    placed = [one for one in cloud.orders if one.server == cloud.server]
    if all("labels" in one.body for one in placed):
        raise Unknown(f"{cloud.server} has got no workload that could move")
    return sights.read(cloud, placed)


def demand_moved(world: World, limit: float) -> None:
    """Raises Broken unless each of them runs and answers elsewhere in time, or says why it cannot."""
    _MOVED.within(world, limit, lambda: (text for one in look_at_lost(world) for text in unmoved(one)))
