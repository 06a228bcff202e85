"""`Victim`: a target that a feature can name, with a table from the feature's words to actions.

In "one database crashes", the victim is "one database", and "crashes" is a key of its `one_off_faults`. Looking up
that key is the only use of the words. The action behind it already holds typed arguments, such as `PodLoss.CRASH`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.faults import means
from holdfast.profiles import Profile
from holdfast.profiles.stores import StoreSection
from holdfast.scenario.injection import disturbances
from holdfast.scenario.injection.disturbances import CUT_OFF, FaultFactory, NetworkFaultInjector
from holdfast.scenario.injection.hits import Hit, HitDeclaration, Hits, hits_of
from holdfast.scenario.platform.workloads import PodLoss
from holdfast.scenario.world import World

type OneOffFaultAction = Callable[[World], None]  # injects a fault that happens once, such as a crash
type TimedFaultAction = Callable[[World, float], None]  # injects a fault that lasts for some seconds, such as a freeze

# The features' words for the members of `PodLoss`.
CRASHES = "crashes"
KILLED_WITHOUT_WARNING = "is killed without warning"
SHUT_DOWN = "is shut down"
RESTARTED = "is restarted"
POD_LOSSES = {
    CRASHES: PodLoss.CRASH,
    KILLED_WITHOUT_WARNING: PodLoss.KILL,
    RESTARTED: PodLoss.SHUTDOWN,
    SHUT_DOWN: PodLoss.SHUTDOWN,
}

HANGS = "hangs"
STOPPED = "is stopped"
PACKET_FAULT_TEXT = "loses or delays packets"  # stands for the steps that give a percentage or a delay
_NETWORK_FAULTS = (f"{CUT_OFF}...", "loses ... % of its packets", "sends its packets ... late")


@dataclass(frozen=True, slots=True)
class Victim:
    """A target of faults. The keys of `one_off_faults` and `timed_faults` are a step's words."""

    name: str
    one_off_faults: Mapping[str, OneOffFaultAction] = field(default_factory=dict)
    timed_faults: Mapping[str, TimedFaultAction] = field(default_factory=dict)
    # Injects any network fault into the victim's pods. None if the victim is not a set of pods.
    aim: NetworkFaultInjector | None = None
    # For a part of a store: what steps call that store, and its name in the profile if the victim's name includes it.
    store_noun: str = ""
    store_name: str = ""
    # Returns why a store has no such part, given the store's name and entry, and the fault's words.
    why_not_in_store: Callable[[str, StoreSection, str], str] | None = None

    def why_not_in(self, profile: Profile, fault_text: str) -> str:
        """Return why this target is missing or ambiguous in a profile, or an empty string if it is neither."""
        if self.why_not_in_store is None:
            return ""
        if self.store_name:  # the steps that the reason offers must hit the same store
            fault_text = f'"{self.store_name}" {fault_text}'
        reasons = [
            self.why_not_in_store(name, entry, fault_text)
            for name, entry in profile.stores.items()
            if entry.noun == self.store_noun and self.store_name in ("", name)
        ]
        return reasons[0] if reasons and all(reasons) else ""

    def inject_one_off(self, world: World, one_off: str) -> None:
        """Inject the one-off fault that a step text such as "crashes" names. Raise Unknown if it is not supported."""
        if reason := self.why_unsupported(one_off=one_off):
            raise Unknown(reason)
        action = self.one_off_faults[one_off]
        action(world)

    def inject_timed(self, world: World, timed: str, seconds: float) -> None:
        """Inject the timed fault that a step text such as "hangs" names. Raise Unknown if it is not supported."""
        if reason := self.why_unsupported(timed=timed):
            raise Unknown(reason)
        if timed in self.timed_faults:
            action = self.timed_faults[timed]
            action(world, seconds)
        else:
            peer = timed.removeprefix(CUT_OFF)
            self.inject_network_fault(world, disturbances.cut_off(peer, seconds))

    def inject_network_fault(self, world: World, make: FaultFactory) -> None:
        """Inject the network fault that `make` builds.

        Raise Skipped if the platform can inject none, and Unknown if this victim is not a set of pods.
        """
        if self.aim is None:
            raise Unknown(self.why_unsupported(timed=PACKET_FAULT_TEXT))
        disturbances.network_of(world.installation)  # skips the scenario before any traffic is warmed up
        self.aim(world, make)

    def why_unsupported(self, one_off: str = "", timed: str = "") -> str:
        """Return an error message if this target does not support a fault, or an empty string if it does.

        `one_off` is the step text of a one-off fault, such as "crashes", and `timed` that of a timed one.
        """
        if one_off and one_off not in self.one_off_faults:
            return self._describe_unsupported(one_off)
        is_network_fault = timed.startswith(CUT_OFF) or timed == PACKET_FAULT_TEXT
        if self.aim and is_network_fault:
            return ""
        if timed and timed not in self.timed_faults:
            return self._describe_unsupported(f"{timed} for ... seconds")
        return ""

    def supported_faults(self) -> list[str]:
        """Return the step texts of all faults that this target supports."""
        return list(self.actions())

    def actions(self) -> dict[str, Callable[..., None]]:
        """Map the step text of each supported fault, as `holdfast steps` lists it, to the function that injects it."""
        actions: dict[str, Callable[..., None]] = dict(self.one_off_faults)
        for step_text, action in self.timed_faults.items():
            actions[f"{step_text} for ... seconds"] = action
        if self.aim:
            for step_text in _NETWORK_FAULTS:
                actions[f"{step_text} for ... seconds"] = self.aim
        return actions

    def _describe_unsupported(self, step_text: str) -> str:
        """Return the error message for a fault that this target does not support, with the alternatives."""
        supported = " or ".join(f'"{text}"' for text in self.supported_faults())
        return f'"{step_text}" is not supported for {self.name}. Use {supported}'


@dataclass(frozen=True, slots=True)
class VictimAction:
    """A call of `function` with the world, then `arguments`, then the step's own arguments, such as a duration.

    Make one with `run`, `incident_action` or `stored_action`.
    """

    function: Callable[..., Any]
    arguments: tuple[Any, ...] = ()
    record: Callable[[World, Any], None] | None = None  # stores the result for later steps
    hits: HitDeclaration | None = None

    def __call__(self, world: World, *step_arguments: Any) -> Any:
        result = self.function(world, *self.arguments, *step_arguments)
        if self.record:
            self.record(world, result)
        return result

    @property
    def needs_traffic(self) -> bool:
        """Whether this fault always becomes an incident, and so cannot be injected without traffic."""
        return self.record is _store_as_incident

    def hitting(self, *hits: Hit) -> VictimAction:
        """Return a copy of this callable, annotated with the faults it may inject. Any other fault is rejected.

        Pass none if it only repairs something. A `Hit` without `seconds` takes its duration from the step.
        """
        return replace(self, hits=hits)


def run(function: Callable[..., Any], *arguments: Any) -> VictimAction:
    """Return a callable that injects a step's fault by calling `function(world, *arguments)`.

    The result is dropped.
    """
    return VictimAction(function, arguments)


def incident_action(make: Callable[..., Any], *arguments: Any) -> VictimAction:
    """Return a callable that injects a step's fault by calling `make(world, *arguments)`.

    It stores the result as `world.incident`, from which the Then steps measure downtime and data loss.
    """
    return VictimAction(make, arguments, record=_store_as_incident)


def stored_action(make: Callable[..., Any], *arguments: Any) -> VictimAction:
    """Return a callable that injects a step's fault by calling `make(world, *arguments)`.

    It stores the result in `world.things`, where later steps look it up by its class.
    """
    return VictimAction(make, arguments, record=_store_in_things)


def _store_as_incident(world: World, incident: Any) -> None:
    """Keep the record of an injected fault as `world.incident`, for the Then steps to check."""
    world.incident = incident


def _store_in_things(world: World, result: Any) -> None:
    """Keep a step's result in the scenario's state, where later steps look it up by its class."""
    world.things.put(result)


def hits_of_step_arguments(world: World, /, **arguments: Any) -> Hits:
    """Work out from a step's parsed arguments which faults it may inject. Return None if they do not say.

    Raise Unknown if the target that the step names does not support the fault.
    """
    victim = arguments.get("victim")
    if not isinstance(victim, Victim):
        for argument in arguments.values():
            if isinstance(argument, VictimAction):
                return hits_of(argument, world)
        return None

    one_off, timed = fault_words_in(arguments)
    if reason := victim.why_unsupported(one_off, timed):
        raise Unknown(reason)
    if one_off:
        return hits_of(victim.one_off_faults[one_off], world)

    hits = hits_of(victim.timed_faults.get(timed, victim.aim), world)
    if not hits:
        return hits
    if "late" in arguments:  # `aim` declares dropped packets, but this step delays them
        hits = [replace(hit, means=means.DELAY) for hit in hits]
    return [replace(hit, seconds=hit.seconds or float(arguments.get("span", 0.0))) for hit in hits]


def fault_words_in(arguments: Mapping[str, Any]) -> tuple[str, str]:
    """Return the phrase that names the fault in a step's parsed arguments, as (instantaneous fault, timed fault).

    Examples are `("crashes", "")` and `("", "hangs")`. Both are empty if the step names no fault.
    """
    affects_packets = "share" in arguments or "late" in arguments
    implied_fault = PACKET_FAULT_TEXT if affects_packets else ""
    return arguments.get("one_off", ""), arguments.get("timed", implied_fault)


def merge_victims(victims: Iterable[Victim]) -> list[Victim]:
    """Merge fault targets that have the same name. If two define the same step text, the later one wins."""
    by_name: dict[str, Victim] = {}
    for victim in victims:
        earlier = by_name.get(victim.name, victim)
        by_name[victim.name] = replace(
            victim,
            one_off_faults={**earlier.one_off_faults, **victim.one_off_faults},
            timed_faults={**earlier.timed_faults, **victim.timed_faults},
            aim=victim.aim or earlier.aim,
            store_noun=victim.store_noun or earlier.store_noun,
        )
    return list(by_name.values())
