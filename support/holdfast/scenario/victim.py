"""The targets that a feature can name, and the faults behind its words."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

from holdfast.base.waiting import Unknown
from holdfast.scenario import disturbances
from holdfast.scenario.disturbances import CUT_OFF, Aim, Maker
from holdfast.scenario.world import World

Loss = Callable[[World], None]
Trouble = Callable[[World, float], None]
# The kinds of loss that the components know, by the words of the features. What crashes is started again in its place;
# what is killed without warning is gone, and another one has to be made.
CRASHES, REMOVED, SHUT_DOWN = "crashes", "is killed without warning", "is shut down"

IN_THE_NETWORK = "loses or delays packets"  # stands for the steps that say by how much
_OF_PODS = (f"{CUT_OFF}...", "loses ... % of its packets", "sends its packets ... late")

LOSSES = {CRASHES: "killed", REMOVED: "deleted", SHUT_DOWN: "deleted gently"}


@dataclass(frozen=True, slots=True)
class Victim:
    """Something that can be hit on purpose: what may happen to it at once, and what may last for some time."""

    name: str
    losses: Mapping[str, Loss] = field(default_factory=dict)
    troubles: Mapping[str, Trouble] = field(default_factory=dict)
    aim: Aim | None = None  # where it is some pods: their packets can be dropped and delayed, too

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
        disturbances.hands(world.installation)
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
        troubles = [*self.troubles, *(_OF_PODS if self.aim else [])]
        return [*self.losses, *(f"{trouble} for ... seconds" for trouble in troubles)]

    def _possible(self, refused: str) -> str:
        return f"no step can make sure that {self.name} {refused}; possible is that it {' or '.join(self.fates())}"


def strike(make: Callable[..., Any], *words: Any) -> Callable[..., None]:
    """What is broken becomes the scenario's incident."""

    def hit(world: World, *seconds: float) -> None:
        world.incident = make(world, *words, *seconds)

    return hit


def keep(make: Callable[..., Any], *words: Any) -> Callable[..., None]:
    """What is known of it is kept beside the incident, if there is one."""

    def hit(world: World, *seconds: float) -> None:
        world.things.put(make(world, *words, *seconds))

    return hit


def merged(victims: Iterable[Victim]) -> list[Victim]:
    """One victim for each name, with everything that any of that name can suffer; the later one wins."""
    found: dict[str, Victim] = {}
    for one in victims:
        known = found.get(one.name, one)
        losses, troubles = {**known.losses, **one.losses}, {**known.troubles, **one.troubles}
        found[one.name] = Victim(one.name, losses, troubles, one.aim or known.aim)
    return list(found.values())
