"""The targets that a feature can name, and the faults behind its words."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from holdfast.base.waiting import Unknown
from holdfast.faults import means
from holdfast.scenario.injection import disturbances
from holdfast.scenario.injection.disturbances import CUT_OFF, Aim, Maker
from holdfast.scenario.injection.hits import Description, Hit, Hits, hits_of
from holdfast.scenario.world import World

Loss = Callable[[World], None]
Trouble = Callable[[World, float], None]
# The kinds of loss that the components know, by the words of the features. What crashes is started again in its place;
# what is killed without warning is gone, and another one has to be made.
CRASHES, REMOVED, SHUT_DOWN = "crashes", "is killed without warning", "is shut down"

IN_THE_NETWORK = "loses or delays packets"  # stands for the steps that say by how much
_OF_PODS = (f"{CUT_OFF}...", "loses ... % of its packets", "sends its packets ... late")

LOSSES = {CRASHES: "killed", REMOVED: "deleted", SHUT_DOWN: "deleted gently"}
LOSS_BY = {means.CRASH: LOSSES[CRASHES], means.KILL: LOSSES[REMOVED], means.DELETE: LOSSES[SHUT_DOWN]}


@dataclass(frozen=True, slots=True)
class VictimAction:
    """What a word does: it calls `function` with the world, these arguments and those of the sentence."""

    function: Callable[..., Any]
    arguments: tuple[Any, ...] = ()
    record: Callable[[World, Any], None] | None = None  # where the scenario holds the result
    hits: Description | None = None

    def __call__(self, world: World, *more: Any) -> Any:
        result = self.function(world, *self.arguments, *more)
        if self.record:
            self.record(world, result)
        return result

    def hitting(self, *hits: Hit) -> VictimAction:
        """The action with the records of its faults; none if it only mends. 0 seconds: as the sentence says."""
        return replace(self, hits=hits)


def run(function: Callable[..., Any], *arguments: Any) -> VictimAction:
    """An action whose result is not needed later."""
    return VictimAction(function, arguments)


def strike(make: Callable[..., Any], *words: Any) -> VictimAction:
    """An action whose result becomes the scenario's incident."""
    return VictimAction(make, words, lambda world, incident: setattr(world, "incident", incident))


def remember(make: Callable[..., Any], *words: Any) -> VictimAction:
    """An action whose result later steps find in `world.things`."""
    return VictimAction(make, words, lambda world, result: world.things.put(result))


@dataclass(frozen=True, slots=True)
class Victim:
    """Something that can be hit on purpose: what may happen to it at once, and what may last for some time."""

    name: str
    losses: Mapping[str, Loss] = field(default_factory=dict)
    troubles: Mapping[str, Trouble] = field(default_factory=dict)
    aim: Aim | None = None  # where it is some pods: their packets can be dropped and delayed, too
    yields: bool = False  # set for a name that a release adds: a team's pattern that covers its sentences goes first

    def lose(self, world: World, loss: str) -> None:
        """Lets it happen once. Raises Unknown with what is possible when this is not."""
        if why := self.impossible(loss=loss):
            raise Unknown(why)
        self.losses[loss](world)

    def suffer(self, world: World, trouble: str, seconds: float) -> None:
        """Lets it last for so long. Raises Unknown with what is possible when this is not."""
        if why := self.impossible(trouble=trouble):
            raise Unknown(why)
        if trouble in self.troubles:
            self.troubles[trouble](world, seconds)
        else:
            self.disturb(world, disturbances.cut_off(trouble.removeprefix(CUT_OFF), seconds))

    def disturb(self, world: World, make: Maker) -> None:
        """By the node agent. Raises Skipped where that may not run, and Unknown unless this is some pods."""
        if self.aim is None:
            raise Unknown(self.impossible(trouble=IN_THE_NETWORK))
        disturbances.job_settings(world.installation)
        self.aim(world, make)

    def impossible(self, loss: str = "", trouble: str = "") -> str:
        """Why this loss or trouble cannot happen to it; empty when it can."""
        if loss and loss not in self.losses:
            return self._possible(loss)
        if self.aim and (trouble.startswith(CUT_OFF) or trouble == IN_THE_NETWORK):
            return ""
        return self._possible(f"{trouble} for some time") if trouble and trouble not in self.troubles else ""

    def fates(self) -> list[str]:
        """Everything that can happen to it."""
        return list(self.actions())

    def actions(self) -> dict[str, Callable[..., None]]:
        """Everything that can happen to it, each with the function that does it."""
        troubles: dict[str, Callable[..., None]] = dict(self.troubles)
        troubles |= dict.fromkeys(_OF_PODS, self.aim) if self.aim else {}
        return {**self.losses, **{f"{trouble} for ... seconds": action for trouble, action in troubles.items()}}

    def _possible(self, refused: str) -> str:
        return f"no step can make sure that {self.name} {refused}; possible is that it {' or '.join(self.fates())}"


def hits_of_words(world: World, /, **arguments: Any) -> Hits:
    """Describes a step that does what its words mean: a victim with what happens to it, or an action.

    Raises Unknown when that cannot happen to the victim.
    """
    if not isinstance(victim := arguments.get("victim"), Victim):
        return next((hits_of(word, world) for word in arguments.values() if isinstance(word, VictimAction)), None)
    loss, trouble = fate_in(arguments)
    if why := victim.impossible(loss, trouble):
        raise Unknown(why)
    if loss:
        return hits_of(victim.losses[loss], world)
    hits = hits_of(victim.troubles.get(trouble, victim.aim), world)
    if hits and "late" in arguments:
        hits = [replace(hit, means=means.DELAY) for hit in hits]
    return hits and [replace(hit, seconds=hit.seconds or float(arguments.get("span", 0.0))) for hit in hits]


def fate_in(arguments: Mapping[str, Any]) -> tuple[str, str]:
    """The loss and the trouble that the arguments of a step name; one of them is empty."""
    of_packets = {"share", "late"} & arguments.keys()
    return arguments.get("loss", ""), arguments.get("trouble", IN_THE_NETWORK if of_packets else "")


def merged(victims: Iterable[Victim]) -> list[Victim]:
    """One victim for each name, with everything that any of that name can suffer; the later one wins."""
    found: dict[str, Victim] = {}
    for one in victims:
        known = found.get(one.name, one)
        losses, troubles = {**known.losses, **one.losses}, {**known.troubles, **one.troubles}
        found[one.name] = replace(one, losses=losses, troubles=troubles, aim=one.aim or known.aim)
    return list(found.values())
