"""What features can say of any store, by its noun."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from functools import partial

from holdfast.profiles.stores import CACHE, DATABASE
from holdfast.scenario.victim import CRASHES, LOSSES, REMOVED, Victim, keep, strike
from holdfast.stores import failures, ledger
from holdfast.stores.failover import MEMBERS

_STOPS: Mapping[str, str] = {DATABASE: "freezes", CACHE: "stops answering"}
ROLES: Mapping[str, str] = {f"leading {member}": noun for noun, member in MEMBERS.items()}


def words(noun: str) -> Mapping[str, Mapping[str, object] | Iterable[str]]:
    """Parameter type -> the words that such a store brings."""
    return {
        "Store": [noun],
        "Member": {MEMBERS[noun]: noun},
        "Role": [f"leading {MEMBERS[noun]}"],
        "Keepsake": {ledger.confirmed(noun): partial(ledger.confirmed_data, noun=noun)},
    }


def victims(noun: str) -> list[Victim]:
    """The faults of such a store, by role."""
    member, stops = MEMBERS[noun], _STOPS[noun]

    def hit(fault: Callable[..., object], *how: str) -> Callable[..., None]:
        return strike(fault, noun, *how)

    def copy(name: str, role: str) -> Victim:
        return Victim(f"the {name} copy of the {noun}", troubles={stops: hit(failures.freeze_follower, role)})

    killed = {word: LOSSES[word] for word in (CRASHES, REMOVED)}
    lost = {word: hit(failures.lose_leader, loss) for word, loss in killed.items()}
    frozen = {whom: {stops: hit(failures.freeze, whom)} for whom in ("primary", "replicas", "all")}
    every = [
        Victim(f"the leading {member}", lost, frozen["primary"], hit(failures.disturb_leader)),
        Victim(f"the disk of the leading {member}", troubles={"is full": hit(failures.fill_volume)}),
        Victim(
            f"the machine of the leading {member}",
            {"loses its power": hit(failures.cut_power)},
            {"is cut off from the network": hit(failures.cut_off)},
        ),
        Victim(f"every copy of the {noun}", troubles=frozen["replicas"]),
        Victim(f"every {member}", troubles=frozen["all"]),
    ]
    if noun == CACHE:
        return every
    return [
        *every,
        Victim(f"the {noun}", {CRASHES: partial(failures.crash, noun=noun)}),
        Victim(f"the leading {member}", {"hands over to a copy": hit(failures.ask_for_handover)}),
        Victim(f"the new leading {member}", {word: keep(failures.lose_successor, how) for word, how in killed.items()}),
        copy("first", "synchronous"),
        copy("second", "other"),
        Victim(
            f"every {member}",
            {"is restarted": partial(failures.restart_all_members, noun=noun), REMOVED: hit(failures.lose_all)},
        ),
    ]
