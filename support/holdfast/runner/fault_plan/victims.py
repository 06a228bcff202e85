"""The hits of the sentences about a victim, by its name and by what happens to it."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace

from holdfast.base.waiting import Unknown
from holdfast.checks import cold_start, maintenance, nodes
from holdfast.checks.autoscaler.autoscaler import growing
from holdfast.checks.calls import proxy_faults
from holdfast.checks.completeness import WEBSITE
from holdfast.checks.workloads import hung_instance
from holdfast.profiles.stores import CACHE, DATABASE
from holdfast.scenario.disturbances import CUT_OFF
from holdfast.scenario.hits import PLACES, Hit, Means, Whom
from holdfast.scenario.installation import Installation
from holdfast.scenario.victim import CRASHES, REMOVED, SHUT_DOWN, Victim
from holdfast.scenario.workloads import Workload
from holdfast.scenario.world import World
from holdfast.stores import failures
from holdfast.stores.failover import MEMBERS

Entries = Callable[[Installation, str], Sequence[str]]  # gets what the victim's pattern has captured

_NOUNS = {member: noun for noun, member in MEMBERS.items()}
_MEMBER, _NOUN = f"({'|'.join(_NOUNS)})", f"({DATABASE}|{CACHE})"
_STOPPED, _HANGS, _POWER = "is stopped", "hangs", "loses its power"
SILENT, DROPPING, DELAYING = "is silent", "loses packets", "delays packets"


@dataclass(frozen=True, slots=True)
class Carrying:
    """What an earlier step has said that "this machine" carries."""

    words: str


def _store(system: Installation, word: str) -> Sequence[str]:
    return [system.store(_NOUNS.get(word, word)).name]


def _with_companions(system: Installation, noun: str) -> Sequence[str]:
    store = system.store(noun)
    return [store.name, *store.entry.companions(store.name)]


def _part(system: Installation, word: str) -> Sequence[str]:
    return system.serving if word == WEBSITE else [system.the(Workload, word).name]


def _website(system: Installation, _: str) -> Sequence[str]:
    return system.serving


def _everything(system: Installation, _: str) -> Sequence[str]:
    return list(system.profile.entries)


def used(system: Installation, name: str = "") -> Sequence[str]:
    """The store that the website uses. Later sentences mean it by its noun, as they do after the step itself."""
    uses = system.profile.site.uses
    if (name := name or (uses[0] if len(uses) == 1 else "")) not in uses:
        raise Unknown("it names none of the stores that the website `uses`")
    system.stores_meant[system.profile.stores[name].noun] = name
    return [name]


_TARGETS: Mapping[str, tuple[Whom, Entries]] = {
    f"the (?:disk of the |watchdog of the )?leading {_MEMBER}": (Whom.PRIMARY, _store),
    f"the new leading {_MEMBER}": (Whom.SUCCESSOR, _store),
    "the former leader": (Whom.FORMER, lambda system, _: _store(system, DATABASE)),
    f"the ({DATABASE})": (Whom.ONE, _store),
    f"(?:a|the first|the second) copy of the {_NOUN}": (Whom.REPLICA, _store),
    f"every copy of the {_NOUN}": (Whom.REPLICAS, _store),
    f"every {_MEMBER}": (Whom.ALL, _store),
    f"every part of the {_NOUN}": (Whom.ALL, _with_companions),
    "every part of the system": (Whom.ALL, _everything),
    "the database or cache that it uses": (Whom.PRIMARY, used),
    "the disk of an instance of the (.+)": (Whom.ONE, lambda system, word: [system.the(Workload, word).name]),
    "an instance of the (.+)": (Whom.ONE, _part),
    "every instance of the (.+)": (Whom.ALL, _part),
    "the application": (Whom.ALL, lambda system, _: [system.application]),
    f"the machine of the leading {_MEMBER}": (Whom.NODE_OF_PRIMARY, _store),
    f"a machine with an instance of the {WEBSITE}": (Whom.NODE_OF_WEBSITE, _website),
    f"a zone with an instance of the {WEBSITE}": (Whom.ZONE_OF_WEBSITE, _website),
    "this machine": (Whom.NODE, _everything),
    "every machine": (Whom.ALL_NODES, _everything),
}
_MEANS = {
    CRASHES: Means.CRASH,
    REMOVED: Means.KILL,
    SHUT_DOWN: Means.DELETE,
    "is restarted": Means.DELETE,
    "is lost, one after the other": Means.KILL,
    _HANGS: Means.FREEZE,
    "freezes": Means.FREEZE,
    "stops answering": Means.FREEZE,
    _STOPPED: Means.SCALE_DOWN,
    "is full": Means.FILL,
    "hands over to a copy": Means.SWITCHOVER,
    "stores something that no customer is told about": Means.WRITE,
    DROPPING: Means.DROP,
    DELAYING: Means.DELAY,
    maintenance.EMPTIED: Means.DRAIN,
    _POWER: Means.POWER,
    "is without power": Means.POWER,
    "is set to one instance too few": Means.RESIZE,
    "is set to one instance too many": Means.RESIZE,
}
_SILENT = ("the database or cache that it uses", "the name service")
_MENDING = {("the release", "is withdrawn"), ("this machine", "gets its power back")}


def hits_of(world: World, victim: Victim, verb: str, seconds: float) -> Sequence[Hit] | None:
    """None for words that are not described here. Raises Unknown or ValueError when the profile lacks the victim."""
    system = world.installation
    if (victim.name, verb) in _MENDING:
        return []
    if verb == SILENT:
        return [silenced(system, seconds)] if victim.name in _SILENT else None
    if service := _called(system, victim.name, verb):
        return [Hit(Means.PROXY, Whom.CALLS, (service,), seconds or proxy_faults.NEXT_S)]
    means = Means.DROP if verb.startswith(CUT_OFF) else _MEANS.get(verb)
    for pattern, (whom, entries) in _TARGETS.items():
        if means and (found := re.fullmatch(pattern, victim.name)):
            hit = Hit(means, whom, tuple(entries(system, "".join(found.groups()))), seconds)
            return [_of_place(world, hit)] if whom in PLACES else _of_pods(system, hit, victim, verb)
    return None


def silenced(system: Installation, seconds: float) -> Hit:
    """What is silent runs on: the packets are dropped in the website's pods."""
    return Hit(Means.DROP, Whom.ALL, tuple(system.serving), seconds)


def _called(system: Installation, victim: str, verb: str) -> str:
    """The service whose calls the fault proxy disturbs in this sentence, if it is one of those."""
    for service in system.profile.fault_proxy.routes if system.profile.fault_proxy else ():
        if any(one.name == victim and verb in (*one.losses, *one.troubles) for one in proxy_faults.victims([service])):
            return service
    return ""


def _of_place(world: World, hit: Hit) -> Hit:
    """Where the platform cannot make a node fail, the system's pods on it are cut off instead."""
    system = world.installation
    if hit.means is Means.DRAIN:
        return replace(hit, seconds=maintenance.LONGEST_S)
    if hit.whom is Whom.ALL_NODES:
        return replace(hit, seconds=cold_start.POWER_BACK_S)
    if hit.means is Means.POWER:
        hit = replace(hit, seconds=nodes.NODE_BACK_S if hit.whom is Whom.NODE else failures.NODE_BACK_S)
    if world.suite.platform.node_faults and hit.whom is not Whom.ZONE_OF_WEBSITE:
        return hit if hit.means is Means.POWER else replace(hit, means=Means.CUT_NODE)
    if hit.whom is Whom.NODE and world.things.find(Carrying) == Carrying(f"an instance of the {WEBSITE}"):
        hit = replace(hit, whom=Whom.NODE_OF_WEBSITE, entries=tuple(system.serving))
    return replace(hit, means=Means.DROP)


def _of_pods(system: Installation, hit: Hit, victim: Victim, verb: str) -> Sequence[Hit]:
    """Where a sentence does more, less or longer than its words say. Of a website, some hit only its last workload."""
    if verb == _HANGS:
        return [replace(hit, entries=hit.entries[-1:], seconds=hung_instance.HANGS_S)]
    if hit.means is Means.DROP and verb in victim.troubles:  # a store's own way
        return [replace(hit, means=Means.PARTITION)]
    if hit.means in (Means.DROP, Means.DELAY) or (hit.means, hit.whom) == (Means.FREEZE, Whom.ONE):
        return [replace(hit, entries=hit.entries[-1:])]
    if hit.means is Means.RESIZE:
        return [replace(hit, entries=(growing(system.profile),))]
    if (verb, hit.whom) == (_STOPPED, Whom.ONE):
        name = system.the(
            Workload, victim.name.removeprefix("an instance of the ")
        ).name  # also one that is called website
        return [replace(hit, means=Means.STOP_ONE, entries=(name,))]
    if victim.name.startswith("the watchdog"):
        return [replace(hit, means=Means.FREEZE_MANAGER)]
    if verb.endswith("one after the other"):
        return [replace(hit, means=Means.CRASH, whom=Whom.PRIMARY), replace(hit, whom=Whom.IN_TURN)]
    if (verb, hit.whom) == (REMOVED, Whom.REPLICA):  # the first server; its companion is asked to move the role away
        first = Hit(Means.SWITCHOVER, Whom.PRIMARY, tuple(_with_companions(system, CACHE)), only="it is the first pod")
        return [first, hit]
    return [hit]
