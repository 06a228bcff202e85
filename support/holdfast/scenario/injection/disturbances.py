"""What the node agent can do to any pods of a profile, and the addresses behind the words of the features."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from typing import cast

from holdfast.base.english import the
from holdfast.base.errors import Skipped
from holdfast.base.waiting import Unknown
from holdfast.faults.base import Fault
from holdfast.faults.guards import LONGEST_S
from holdfast.faults.node_agent.effects import (
    ANYWHERE,
    PacketsDelayed,
    PodsCutOff,
    VolumesFilled,
    Witness,
    addresses_of,
    both_ways,
)
from holdfast.faults.node_agent.fault import JobSettings, why_no_agent
from holdfast.faults.node_agent.program.network import API, DNS
from holdfast.faults.volumes import VolumeFull
from holdfast.kube import Json
from holdfast.kube.workloads import claims_of, is_ready
from holdfast.observer.install import NAMESPACE
from holdfast.profiles.external import External
from holdfast.report.caveats import attach_caveat
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Parts, Pod, Target, Workload, read_pod
from holdfast.scenario.world import World

Maker = Callable[[Workload, Sequence[Pod]], Fault]  # the fault for these pods of this workload
Aim = Callable[[World, Maker], None]  # chooses the pods, and injects the fault under the scenario's traffic

CUT_OFF = "is cut off from the "  # and then one of the next three, or a workload
OTHERS, NETWORK, NAME_SERVICE = "others", "network", "name service"
_DNS_PORT = 53
_WITNESSES = 3  # places that are tried for a proof
_LOOKUPS = 4  # a name may give another part of its addresses each time
_SHOWN = 5  # pods in one sentence
_LATEST_S = 5.0  # of a delay: the proof of a longer one would keep the agent from ending it in time
_NO_IP = (None, "", "None")
_SERVICE = "kubernetes.io/service-name"


def job_settings(system: Target) -> JobSettings:
    """The settings for the Jobs of the node agent. Raises Skipped where that may not run."""
    if why := why_no_agent(system.cluster, system.profile):
        raise Skipped(why)
    return JobSettings(system.run, system.profile.observer)


def cut_off(whom: str, seconds: float) -> Maker:
    """From the network, from the name service, from the others of their kind, or from the entry of this name."""

    def make(workload: Workload, pods: Sequence[Pod]) -> Fault:
        system = workload.system
        if whom == NETWORK:
            return isolated(system, pods, seconds)
        if whom == NAME_SERVICE:  # only the answers: a query that is dropped on its way out fails at once
            rules, witnesses = [{"way": "in", "share": 1, "other_ports": [_DNS_PORT]}], list[Witness]([DNS])
        elif outside := system.profile.outside.get(whom):
            assert outside.external
            places = _places_of(system, outside.external)
            rules = [rule for at, port in places for rule in both_ways(1, addresses=[at], other_ports=[port])]
            witnesses = [*places[:_WITNESSES]]
        elif whom == OTHERS and workload.name in system.profile.stores:
            rules, witnesses = _but_clients(workload, pods), [*_ports(workload, pods), API]
        else:
            other = workload if whom == OTHERS else cast(Installation, system).the(Workload, whom)
            rules, witnesses = both_ways(1, addresses=_addresses(other, pods)), _ports(other, pods)
        what = f"cut off from the {whom}"
        return PodsCutOff(
            job_settings(system),
            system.namespace,
            _names(pods),
            seconds,
            what,
            rules,
            witnesses,
            isolating=whom == OTHERS,
        )

    return make


def isolated(system: Target, pods: Sequence[Pod], seconds: float, spared: Collection[str] = ()) -> PodsCutOff:
    """From everything, the kubelet's probes too, but from the `spared` addresses."""
    rules = [*both_ways(0, addresses=sorted(spared)), *both_ways(1)]
    what = f"cut off from the {NETWORK}"
    return PodsCutOff(
        job_settings(system),
        system.namespace,
        _names(pods),
        seconds,
        what,
        rules,
        ANYWHERE,
        probed=False,
        isolating=True,
    )


def out_of_range(percent: float = 100.0, late: float = 0.0, seconds: float = 0.0) -> str:
    """Why no fault has these figures; empty when one can."""
    if not percent:
        return "a loss of 0 % is no fault: name a share above it"
    if late > _LATEST_S:
        return f"packets can be {_LATEST_S:g} seconds late at most: for more, cut it off from the network"
    return f"a fault lasts {LONGEST_S / 60:g} minutes at most" if seconds > LONGEST_S else ""


def losing(percent: float, seconds: float) -> Maker:
    """Of the packets that come in: the sender of one that is dropped on its way out would know it at once."""
    if why := out_of_range(percent=percent):
        raise Unknown(why)

    def make(workload: Workload, pods: Sequence[Pod]) -> Fault:
        system, rules = workload.system, [{"way": "in", "share": percent / 100}]
        return PodsCutOff(job_settings(system), system.namespace, _names(pods), seconds, f"{percent:g} % lost", rules)

    return make


def delayed(late: float, seconds: float) -> Maker:
    if why := out_of_range(late=late):
        raise Unknown(why)

    def make(workload: Workload, pods: Sequence[Pod]) -> Fault:
        return PacketsDelayed(job_settings(workload.system), workload.system.namespace, _names(pods), seconds, late)

    return make


def full(seconds: float) -> Maker:
    """The volume of the first pod: by the node agent where that is allowed, else by a shell in the container."""

    def make(workload: Workload, pods: Sequence[Pod]) -> Fault:
        system, place, folder = workload.system, workload.place(pods[0]), _folder(workload, pods[0])
        if why_no_agent(system.cluster, system.profile):
            return VolumeFull(place, folder, seconds)
        return VolumesFilled(job_settings(system), system.namespace, [place.pod], seconds, place.container, folder)

    return make


def _folder(workload: Workload, pod: Pod) -> str:
    """That of the profile, else where the container mounts its only claim."""
    if workload.entry.volume:
        return workload.entry.volume.path
    body = workload.system.cluster.get("pods", pod.name, workload.system.namespace)
    own = (one for one in body["spec"]["containers"] if one["name"] == workload.entry.container)
    mounts = [mount for one in own for mount in one.get("volumeMounts", []) if mount["name"] in claims_of(body)]
    if len({one["name"] for one in mounts}) != 1:
        raise Unknown(f"the profile does not say where a member of {the(workload.name)} has its volume (key `volume`)")
    return str(mounts[0]["mountPath"])


def pods_on(parts: Parts, names: Collection[str], nodes: Collection[str]) -> list[Pod]:
    """The running pods of these workloads on these nodes, each once: a Sentinel may share its server's."""
    bodies = (body for name in names for body in parts.bodies(name) if body["status"].get("phase") == "Running")
    found = {pod.name: pod for pod in map(read_pod, bodies) if pod.node in nodes and not pod.leaving}
    return [found[name] for name in sorted(found)]


def system_on(world: World, nodes: Collection[str]) -> list[Pod]:
    """Those of the whole profile, whatever the scenario's subject is."""
    profile = world.suite.profile
    return pods_on(Parts(world.installation.cluster, profile), profile.entries, nodes)


def tell_spared(system: Installation, nodes: Collection[str], hit: Sequence[Pod]) -> None:
    """Names the namespace's other pods on these nodes: one may be a proxy without which nothing works."""
    pods = (pod for pod in system.cluster.list("pods", system.namespace) if pod["spec"].get("nodeName") in nodes)
    spared = sorted({pod["metadata"]["name"] for pod in pods if is_ready(pod)} - {*_names(hit)})
    if spared:
        shown = ", ".join(spared[:_SHOWN]) + (f" and {len(spared) - _SHOWN} more" if spared[_SHOWN:] else "")
        attach_caveat(f"The fault spared pods on {', '.join(sorted(nodes))} that the profile does not name: {shown}.")


def observers_on(system: Target, nodes: Collection[str]) -> list[str]:
    """Their addresses."""
    pods = system.cluster.list("pods", NAMESPACE, "holdfast.dev/role=observer")
    return [address for pod in pods if pod["spec"].get("nodeName") in nodes for address in addresses_of(pod)]


def _but_clients(store: Workload, pods: Sequence[Pod]) -> list[Json]:
    """Whatever fails a store over need not be in the profile: so all is cut off but its clients and the names."""
    system, own = store.system, _family(store)
    peers = {address for body in _bodies(store) for address in addresses_of(body)}
    clients = (body for name in system.profile.entries if name not in own for body in system.parts.bodies(name))
    spared = {address for body in clients for address in addresses_of(body)} - peers
    spared |= {*observers_on(system, {pod.node for pod in pods})}
    return [*both_ways(0, addresses=sorted(spared)), *both_ways(0, other_ports=[_DNS_PORT]), *both_ways(1)]


def _family(workload: Workload) -> list[str]:
    """A store counts with its companions."""
    store = workload.system.profile.stores.get(workload.name)
    return [workload.name, *(store.companions(workload.name) if store else ())]


def _bodies(workload: Workload) -> list[Json]:
    return [body for name in _family(workload) for body in workload.system.parts.bodies(name)]


def _addresses(workload: Workload, but: Sequence[Pod]) -> list[str]:
    """Its pods, the Services before them or before its pooler, and their endpoints: some CNIs translate in the pod."""
    system, bodies = workload.system, _bodies(workload)
    found = {address for body in bodies for address in addresses_of(body)}
    behind: dict[str, set[str]] = {}
    for one in system.cluster.list("endpointslices", system.namespace):
        ends = {address for end in one.get("endpoints") or [] for address in end["addresses"]}
        behind.setdefault(one["metadata"].get("labels", {}).get(_SERVICE, ""), set()).update(ends)
    ways = (way.name for way in getattr(workload.entry, "ways", ()))
    named = {*workload.entry.services, getattr(workload.entry, "way_in", ""), *ways} - {""}
    services = named | {name for name, ends in behind.items() if ends & found}
    found |= {address for name in named for address in behind.get(name, ())}
    for body in (
        one for one in system.cluster.list("services", system.namespace) if one["metadata"]["name"] in services
    ):
        found |= {*(body["spec"].get("clusterIPs") or [body["spec"].get("clusterIP", "")])} - {"", "None"}
    own = (body for body in bodies if body["metadata"]["name"] in _names(but))
    return sorted(found - {address for body in own for address in addresses_of(body)})


def _places_of(system: Target, store: External) -> list[tuple[str, int]]:
    """Its addresses now, each with its port: other services may share them. Raises Unknown when it has none.

    A Service without selector counts with its endpoints, whichever of them the profile names.
    """
    named = {(address, store.port) for _ in range(_LOOKUPS) for address in system.observer.ask_dns(store.host)}
    if not named:
        raise Unknown(f"the name {store.host} does not resolve in the cluster, so nothing can be cut off from it")
    found, slices = set(named), system.cluster.list("endpointslices", system.namespace)
    for service in system.cluster.list("services", system.namespace):
        spec, name = service["spec"], service["metadata"]["name"]
        own = [one for one in slices if (one["metadata"].get("labels") or {}).get(_SERVICE) == name]
        for port in spec.get("ports") or []:
            way = {
                (one, port["port"]) for one in spec.get("clusterIPs") or [spec.get("clusterIP")] if one not in _NO_IP
            }
            way |= {place for one in own for place in _ends(one, port.get("name", ""))}
            found |= way if way & named else set()
    return [*sorted(named), *sorted(found - named)]


def _ends(body: Json, port_name: str) -> list[tuple[str, int]]:
    """Of an EndpointSlice."""
    ports = [one["port"] for one in body.get("ports") or [] if one.get("name", "") == port_name and one.get("port")]
    ends = body.get("endpoints") or [] if body.get("addressType") != "FQDN" else []
    return [(address, port) for end in ends for address in end["addresses"] for port in ports]


def _ports(workload: Workload, but: Sequence[Pod]) -> list[Witness]:
    """A port that is closed will do: its refusal is an answer. Raises Unknown when there is no other pod."""
    others = [pod for pod in workload.ready_pods() if pod.name not in _names(but)]
    if not others:
        raise Unknown(
            f"{the(workload.name)} has no other ready pod from which {', '.join(_names(but))} could be cut off"
        )
    return [(pod.ip, workload.entry.port or 1) for pod in others[:_WITNESSES]]


def _names(pods: Sequence[Pod]) -> list[str]:
    return [pod.name for pod in pods]


def troubles(parts: Collection[str]) -> list[str]:
    """Every way to be cut off, as the features say it. `parts`: the nouns of stores and the names of workloads."""
    return [CUT_OFF + whom for whom in dict.fromkeys((OTHERS, NETWORK, NAME_SERVICE, *parts))]
