"""What only the cloud has that can be hit on purpose.

Uses holdfast's internal modules to aim holdfast's own kinds of fault at the cloud's servers.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial

from hamcrest import equal_to, greater_than

from holdfast import Cluster, Pod, PodDeleted, ScenarioFaults, Unknown, Workload, World, inject
from holdfast.checks.workloads.replacement import await_full_number, stop_all
from holdfast.faults.base import Injection
from holdfast.faults.crashes import ProcessesKilled
from holdfast.faults.node_agent.effects import PodsCutOff
from holdfast.faults.node_agent.fault import why_no_agent
from holdfast.faults.processes import Place, ProcessesFrozen
from holdfast.faults.proof import seen
from holdfast.faults.releases import Released
from holdfast.faults.scripts import Processes
from holdfast.plugin.faults import Fault, Hit, Means, PodLoss, Victim, Whom, means, run
from holdfast.plugin.traffic import Incident
from holdfast.scenario.injection.disturbances import job_settings
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.injection.victim import VictimAction
from holdfast.scenario.traffic.watch import FULL_STRENGTH_S
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.overrides import change, change_of
from holdfast_examples.persys_cloud.binding.access import decoys
from holdfast_examples.persys_cloud.binding.checks import count_from_now
from holdfast_examples.persys_cloud.binding.cloud import Cloud, cloud_of
from holdfast_examples.persys_cloud.binding.operating import announced, leading
from holdfast_examples.persys_cloud.binding.operating.announced import Out
from holdfast_examples.persys_cloud.binding.operating.parts_at_work import Before
from holdfast_examples.persys_cloud.binding.packet_drop import PacketsDropped
from holdfast_examples.persys_cloud.binding.scaled_up import ScaledUp
from holdfast_examples.persys_cloud.binding.settings import AGENT, DNS, GATEWAY, SCHEDULER

_LONGEST_S = 150.0  # after which the janitor ends what a later sentence is to end, also when the suite has died
_REPLACED, _CUT_OFF = "is replaced", "is cut off from the schedulers"


@dataclass(slots=True)
class _AskedToEnd(PodDeleted):
    """A pod is deleted, and the scenario goes on while it ends: what it does meanwhile is what is promised."""

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """It is on its way out, or gone."""

        def stays() -> bool:
            pods = (pod["metadata"] for pod in cluster.list("pods", self.namespace))
            return any(one["name"] == self.pod and "deletionTimestamp" not in one for one in pods)

        seen(lambda _: stays(), equal_to(False), within, f"The pod {self.pod} must be asked to end")
        return f"pod {self.pod} was asked to end"


def _strike(world: World, fault: Fault, hit: Sequence[Pod]) -> Injection:
    """The first fault under the eyes of customers is the incident: they are judged from then on."""
    ready = injector(world)
    if world.find_incident(Incident):
        injection = ready.inject(fault, [], hit, alongside=True)
    else:
        injection = inject(world, fault, hit, alongside=ready.struck)
    count_from_now(world)
    return injection


def _lose(world: World, fault: Fault, pod: Pod) -> None:
    """Returns when its container runs again, or the pod is gone; the next limits count from then."""
    injection = _strike(world, fault, [pod])
    injector(world).end(injection, [traffic.run] if (traffic := world.find_traffic()) else [])
    count_from_now(world)


def _leader(world: World) -> tuple[Workload, Pod]:
    ScenarioFaults(world).prepare()  # first, because the leader may change during its checks
    return world.the(Workload, SCHEDULER), leading.leader(cloud_of(world))


def _crash_leader(world: World) -> None:
    schedulers, pod = _leader(world)
    _lose(world, schedulers.lost(pod, PodLoss.CRASH), pod)


def _shut_leader_down(world: World) -> None:
    _, pod = _leader(world)
    _strike(world, _AskedToEnd(world.installation.namespace, pod.name), [pod])


def _freeze_leader(world: World, seconds: float) -> None:
    schedulers, pod = _leader(world)
    world.things.put(Out(pod.name))
    _strike(world, schedulers.frozen([pod], seconds), [pod])


def _replace_one(world: World) -> None:
    schedulers = world.the(Workload, SCHEDULER)
    pod = schedulers.ready_pods()[0]
    uids: set[str] = set()
    for workload in world.installation.workloads:
        uids.update(existing.uid for existing in workload.pods())
    world.things.put(Before(frozenset(uids)))
    _lose(world, PodDeleted(world.installation.namespace, pod.name, by_force=True), pod)


def _replace_all(world: World) -> None:
    schedulers = world.the(Workload, SCHEDULER)
    for pod in schedulers.ready_pods():
        _lose(world, schedulers.lost(pod), pod)
        await_full_number(world, SCHEDULER)
    count_from_now(world)


def _replace_together(world: World) -> None:
    schedulers = world.the(Workload, SCHEDULER)
    for pod in schedulers.ready_pods():
        _lose(world, PodDeleted(world.installation.namespace, pod.name, by_force=True), pod)
    await_full_number(world, SCHEDULER)
    count_from_now(world)


def _delete_entry(world: World) -> None:
    """The scheduler itself is to mend it."""
    cloud, (_, pod) = cloud_of(world), _leader(world)
    if not cloud.records.delete(announced.entries_of(cloud) + pod.name):
        raise Unknown(f"{pod.name} has no entry that could be deleted")
    count_from_now(world)


def _this_server(world: World) -> tuple[Cloud, Pod]:
    demand_open(world.installation.profile, "example_servers")
    cloud = cloud_of(world)
    found = [pod for pod in cloud.parts.pods(AGENT) if pod.name == cloud.server]
    if not found:
        raise Unknown("no step has named a server yet")
    return cloud, found[0]


def _engine(cloud: Cloud, pod: Pod) -> Place:
    return Place(cloud.namespace, pod.name, cloud.own.engine)


def _lose_server(how: Callable[[Cloud, Pod], Fault], world: World) -> None:
    cloud, pod = _this_server(world)
    _lose(world, how(cloud, pod), pod)
    await_full_number(world, AGENT)


def _crash_agent(world: World) -> None:
    """Waits for the restart in the pod's status: until the kubelet reports it, the pod is Ready from before."""
    before = _this_server(world)[1].restarts
    _lose_server(_agent_killed, world)
    world.eventually(
        lambda _: _this_server(world)[1].restarts, greater_than(before), FULL_STRENGTH_S, "The agent is not back"
    )
    await_full_number(world, AGENT)


def _freeze_engine(world: World, seconds: float) -> None:
    cloud, pod = _this_server(world)
    _strike(world, ProcessesFrozen([_engine(cloud, pod)], [Processes.MAIN], seconds), [pod])


def _cut(world: World, seconds: float, *, both_ways: bool) -> None:
    cloud, pod = _this_server(world)
    schedulers, port = [one.ip for one in cloud.parts.ready_pods(SCHEDULER)], cloud.profile.entry(AGENT).port
    outward = [cloud.profile.entry(SCHEDULER).port] if both_ways else []
    if why_no_agent(cloud.cluster, cloud.profile):
        _strike(world, PacketsDropped(_engine(cloud, pod), [(one, port) for one in schedulers], outward, seconds), [])
        return
    rules = [
        {"way": "in", "share": 1, "addresses": schedulers, "own_ports": [port]},
        {"way": "out", "share": 1, "other_ports": outward},
    ]
    what, witnesses = "cut off from the schedulers", [(one, there) for one in schedulers for there in outward]
    _strike(world, PodsCutOff(job_settings(cloud), cloud.namespace, [pod.name], seconds, what, rules, witnesses), [])


def _add_server(world: World) -> None:
    demand_open(world.installation.profile, "example_servers")
    cloud = cloud_of(world)
    _strike(world, fault := ScaledUp(cloud.namespace, cloud.profile.entry(AGENT).name, _LONGEST_S), [])
    cloud.server = fault.added


def _empty_dns(world: World) -> None:
    """It is started anew with other settings, and answers every question with: no such name."""
    cloud = cloud_of(world)
    entry = cloud.profile.entry(DNS)
    changed = {"spec": {"containers": [{"name": entry.container, "args": cloud.own.empty_dns}]}}
    _strike(world, Released(cloud.namespace, entry.name, changed, "settings without names", _LONGEST_S), [])


def _take_address_away(world: World) -> None:
    change(world, GATEWAY, {"PROW_SCHEDULER_ADDR": ""}, "no configured address")


def _announce(world: World, certificate: Callable[[Cloud], Mapping[str, str]]) -> None:
    decoys.announce(world, certificate(cloud_of(world)))


def _false(certificate: Callable[[Cloud], Mapping[str, str]]) -> dict[str, VictimAction]:
    hit = Hit(Means("store command (put)"), Whom.OTHER, seconds=decoys.ANNOUNCED_S, target="one more scheduler entry")
    return {"is announced": run(_announce, certificate).hitting(hit)}


def _agent_killed(cloud: Cloud, pod: Pod) -> Fault:
    return cloud.the(Workload, AGENT).lost(pod, PodLoss.CRASH)


def _engine_killed(cloud: Cloud, pod: Pod) -> Fault:
    return ProcessesKilled(_engine(cloud, pod), [Processes.APPLICATION])


def _pod_deleted(cloud: Cloud, pod: Pod) -> Fault:
    return PodDeleted(cloud.namespace, pod.name, by_force=True)


_FORCE = Means("API (forced delete)", ("pod-deleted",))
_CUT = Means(means.DROP.mechanism, (*means.DROP.kinds, "ways-cut"), means.NODE_AGENT, "exec (iptables)")
_ENTRY = Hit(Means("store command (delete)"), Whom.OTHER, target="the entry of the leading scheduler")
_ADDED = Hit(Means("API (one more replica)", ("instance-added",)), Whom.WORKLOAD, AGENT, _LONGEST_S)


def _scheduler(function: Callable[..., None], by: Means, whom: Whom = Whom.ONE) -> VictimAction:
    return run(function).hitting(Hit(by, whom, SCHEDULER))


def _server(function: Callable[..., None], by: Means, seconds: float = 0.0) -> VictimAction:
    return run(function).hitting(Hit(by, Whom.ONE, AGENT, seconds))


OWN = [
    Victim(
        "the leading scheduler",
        {
            "crashes": _scheduler(_crash_leader, means.CRASH),
            "is shut down": _scheduler(_shut_leader_down, means.DELETE),
        },
        {"freezes": _scheduler(_freeze_leader, means.FREEZE)},
    ),
    Victim("one scheduler", {_REPLACED: _scheduler(_replace_one, _FORCE)}),
    Victim(
        "every scheduler",
        {
            f"{_REPLACED}, one after the other": _scheduler(_replace_all, means.DELETE, Whom.IN_TURN),
            f"{_REPLACED} at once": _scheduler(_replace_together, _FORCE, Whom.ALL),
        },
    ),
    Victim("the entry of a scheduler", {"is deleted from the database": run(_delete_entry).hitting(_ENTRY)}),
    Victim("a false scheduler with a certificate of another authority", _false(decoys.of_another_authority)),
    Victim("a false scheduler with a certificate for another name", _false(decoys.for_another_name)),
    Victim("the gateway", {"loses its configured address": run(_take_address_away).hitting(change_of(GATEWAY))}),
    Victim("the agent of this server", {"crashes": _server(_crash_agent, means.CRASH)}),
    Victim(
        "the engine of this server",
        {"crashes": _server(partial(_lose_server, _engine_killed), means.CRASH)},
        {"freezes": _server(_freeze_engine, means.FREEZE_PROCESS)},
    ),
    Victim("this server", {_REPLACED: _server(partial(_lose_server, _pod_deleted), _FORCE)}),
    Victim(
        "one of the servers",  # which is "this server" from then on
        {_CUT_OFF: _server(partial(_cut, seconds=_LONGEST_S, both_ways=True), _CUT, _LONGEST_S)},
        {_CUT_OFF: _server(partial(_cut, both_ways=True), _CUT)},
    ),
    Victim("the way to this server", troubles={"is cut": _server(partial(_cut, both_ways=False), _CUT)}),
    Victim("a new server", {"joins": run(_add_server).hitting(_ADDED)}),
    Victim(
        "the DNS server",
        {
            "is stopped": run(stop_all, DNS, _LONGEST_S).hitting(Hit(means.SCALE_DOWN, Whom.ALL, DNS, _LONGEST_S)),
            "forgets every name": run(_empty_dns).hitting(Hit(means.RELEASE, Whom.WORKLOAD, DNS, _LONGEST_S)),
            "is as before": run(announced.restore_dns).hitting(),
        },
    ),
]
