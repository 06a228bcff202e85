"""The roll-out: which share of the customers the listings service answers, as it is set, and as customers find it."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, ClassVar

from hamcrest import equal_to

from holdfast import Broken, ComplaintMatcher, Deadline, Unknown, World, attach_table, expect, without_complaints
from holdfast.plugin.checks import Inspection
from holdfast_examples.common.binding import telemetry
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.overrides import change, change_of
from holdfast_examples.common.binding.rows import differences
from holdfast_examples.svetu.binding.api import COPIER, LISTINGS, MONOLITH
from holdfast_examples.svetu.binding.market import MIXED, SWITCH, Person, market_of
from holdfast_examples.svetu.binding.visits import Visit, Visits, are_right, are_served_by, come

_SHARE = "MARKETPLACE_ROLLOUT_PERCENT"
NEW_SETTINGS = [change_of(MONOLITH)]
NEW_STAGE = [
    *NEW_SETTINGS,
    change_of(lambda system: [COPIER] if COPIER in system.profile.entries else [], only="the switch changes"),
]
# How far the roll-out is, in the words of the features: the main switch, and the share of customers.
STAGES: Mapping[str, tuple[str, str]] = {
    "switched off": ("false", "0"),
    **{f"switched on at {share} %": ("true", f"{share}") for share in (0, 100)},
}
_NEAR = 0.1  # of the announced share by which the number of moved customers may differ
_WRITTEN_S = 10.0  # seconds until a line is in the log that the cluster shows; usually well below one
_AT_ONCE = 8  # customers who come at the same moment
_REGULAR, _OFTEN = Person(12345), 100  # the customer of the owner's document who comes again and again, and how often


def set_stage(world: World, stage: tuple[str, str]) -> None:
    """The marketplace works with this switch and share until the scenario ends."""
    switch, share = stage
    market_of(world).set(world, {SWITCH: switch, _SHARE: share}, f"the switch {switch}, a share of {share} %")


def set_pause(world: World, seconds: float) -> None:
    """The monolith leaves a failing listings service alone for so long, until the scenario ends."""
    market_of(world).set(world, {"MARKETPLACE_CB_TIMEOUT": f"{seconds:g}s"}, f"a pause of {seconds:g} s after failures")


@dataclass(frozen=True, slots=True)
class Step:
    """What became of customers after one change of the roll-out."""

    switch: str
    share: str  # as it was typed
    people: Collection[Person]
    moved: Collection[Person]  # who were answered by the listings service
    arrived: int  # requests that it has in its log
    refused: bool  # whether the monolith's log names the share as one that it cannot use
    wavering: bool = False  # whether one who came again and again was answered by both sides
    shops_moved: bool = False  # whether the listings service was to answer for the listing of a shop

    @property
    def mistyped(self) -> bool:
        """Whether the share is no whole number from 0 to 100: then it counts as 0."""
        return not (self.share.isdecimal() and int(self.share) <= 100)

    @property
    def announced(self) -> float:
        """How many are to be moved."""
        return len(self.people) * int(self.share) / 100 if self.switch == "true" and not self.mistyped else 0.0

    def __str__(self) -> str:
        return (
            f"switch {self.switch or 'empty'}, share {self.share or 'empty'}: {len(self.moved)} of {len(self.people)}"
        )


@dataclass(frozen=True, slots=True)
class Steps:
    """One change after the other; the same people come each time."""

    steps: Sequence[Step]


def grow(world: World, kind: str, number: int, table: Any) -> Steps:
    """So many people of a kind open a listing each after every change that the table names.

    Only the monolith is changed: what is copied meanwhile does not matter. Raises Broken when somebody gets no listing.
    """
    if table is None or set(table.headings) != {"switch", "share"}:
        raise Unknown("the sentence needs a table with the columns switch and share")
    system, steps = market_of(world), []
    demand_open(system.profile, "side_headers", "market_telemetry", "copier")
    for row in table:
        switch, share = row["switch"], row["share"]
        what, system.only_at = f"the switch {switch}, a share of {share} %", 0
        change(world, MONOLITH, {SWITCH: switch, _SHARE: share}, what, at_once=True)
        seen = come(world, system.people(kind, number), "open a listing", _AT_ONCE)
        expect(seen, are_right(), f"Customers did not get their listing at a share of {share} %")
        moved = [one.who for one in seen.visits if one.side == LISTINGS]
        regular: list[Visit] = []
        for instance in range(len(system.monoliths)):
            system.only_at = instance
            regular += come(world, [_REGULAR] * _OFTEN, "open a listing", _AT_ONCE).visits
        shop = come(world, system.people(MIXED, 3), "open a listing of a shop")  # one of each kind
        refused = [one for one in system.events(MONOLITH, "setting_rejected") if one.get("name") == _SHARE]
        steps.append(
            Step(
                *(switch, share, [one.who for one in seen.visits], moved, _arrived(world, seen, len(moved))),
                refused=any(str(one.get("value")) == share for one in refused),
                wavering=len({one.side for one in regular}) > 1,
                shops_moved=not are_served_by(MONOLITH).matches(shop),
            )
        )
    system.only_at = 0  # old instances may still be behind the Service
    attach_table("Who was moved", ["change"], [(str(one),) for one in steps])
    return Steps(steps)


def _arrived(world: World, seen: Visits, expected: int) -> int:
    """How many of these requests the listings service has in its log, which may take a moment to have them all."""

    def look(_: Deadline) -> int:
        return len(telemetry.logged_ids(world.installation, seen, LISTINGS))

    with contextlib.suppress(Broken):
        world.eventually(look, equal_to(expected), _WRITTEN_S, "The log must have every request")
        return expected
    return look(Deadline(_WRITTEN_S))


def _of_all(promise: str, judge: Callable[[Step], list[str]]) -> ComplaintMatcher[Steps]:
    def complaints(seen: Steps) -> list[str]:
        found = [f"{text} ({step})" for step in seen.steps for text in judge(step)]
        return found if seen.steps and all(step.people for step in seen.steps) else ["nobody was answered"]

    return without_complaints(promise, complaints)


def move_nobody() -> ComplaintMatcher[Steps]:
    """Matches when the monolith has answered everybody after each change."""

    def judge(step: Step) -> list[str]:
        why = ": a mistyped share moved customers" if step.mistyped else " although the roll-out does not allow it"
        return [f"requests reached the listings service{why}"] if step.moved or step.arrived else []

    return _of_all("everybody served by the monolith each time", judge)


def are_refused() -> ComplaintMatcher[Steps]:
    """Matches when the monolith has named each share that it cannot use, and no other."""

    def judge(step: Step) -> list[str]:
        return [] if step.refused == step.mistyped else ["the log names a right share, or not a mistyped one"]

    return _of_all("exactly the mistyped shares named in the log", judge)


def move_the_announced_share() -> ComplaintMatcher[Steps]:
    """Matches when about as many customers were moved as announced, but exactly nobody at 0 %, everybody at 100 %."""

    def judge(step: Step) -> list[str]:
        wanted, moved, all_ = step.announced, len(step.moved), len(step.people)
        allowed = 0 if wanted in (0, all_) else wanted * _NEAR
        if step.shops_moved:
            return ["the listing of a shop was not served by the monolith"]
        if abs(moved - wanted) > allowed:
            return [f"{'fewer' if moved < wanted else 'more'} customers were moved than announced: {wanted:.0f}"]
        return [] if step.arrived == moved else [f"the listings service itself has counted {step.arrived}"]

    return _of_all("the announced share of customers each time", judge)


def keep_who_was_moved() -> ComplaintMatcher[Steps]:
    """Matches when nobody changed sides but those whom a larger share moved, whatever was restarted."""

    def complaints(seen: Steps) -> list[str]:
        pairs = [(a, b) for a, b in zip(seen.steps, seen.steps[1:], strict=False) if a.announced <= b.announced]
        back = [len({*a.moved} ^ {*b.moved} if a.share == b.share else {*a.moved} - {*b.moved}) for a, b in pairs]
        if not any(a.moved for a, _ in pairs):
            raise Unknown("nobody was moved who could have gone back")
        both = [f"one customer was served by both sides in turn ({step})" for step in seen.steps if step.wavering]
        return [*([f"customers changed sides after a restart: {max(back)}"] if max(back) else []), *both]

    return without_complaints("whoever was moved stays moved", complaints)


# What the monolith says is in force, and the figure that tells it.
_IN_FORCE = {
    "the main switch": "marketplace_feature_flag_enabled",
    "the share": "marketplace_rollout_percent",
    "the number of invited customers": "marketplace_canary_users",
}


@dataclass(frozen=True, slots=True)
class Settings(Inspection):
    """The roll-out as its operator has set it, beside what each instance of the monolith says is in force."""

    mismatch_headline: ClassVar[str] = "The marketplace does not run with the roll-out that its operator chose"
    wanted: Mapping[str, float]
    told: Sequence[Mapping[str, float]]
    unread: float  # settings that no program reads

    def differences(self) -> Sequence[str]:
        """See Inspection."""
        found = [text for told in self.told for text in differences(self.wanted, told, list(_IN_FORCE))]
        nobody = self.unread and not all(told["the number of invited customers"] for told in self.told)
        cause = "nobody is invited, and a setting has a name that no program reads"
        strange = [f"{self.unread:g} settings have a name that no program reads"] if self.unread else []
        return [*([cause] if nobody else []), *found, *strange]


def settings(world: World) -> Settings:
    """What was chosen, and what is in force."""
    system = market_of(world)
    share = system.rollout.get(_SHARE, "")
    wanted = (system.rollout.get(SWITCH) == "true", int(share) if share.isdecimal() else 0, len(system.own.invited))
    told = [system.figures(pod) for pod in system.monoliths]
    in_force = [{what: one.get(figure, 0) for what, figure in _IN_FORCE.items()} for one in told]
    unread = max((one.get("settings_unread", 0) for one in told), default=0)
    return Settings(dict(zip(_IN_FORCE, map(float, wanted), strict=True)), in_force, unread)
