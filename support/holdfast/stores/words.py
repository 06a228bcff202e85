"""What features can say of any store, by its noun."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from functools import partial

from holdfast.base.waiting import Unknown
from holdfast.faults import means
from holdfast.faults.means import Means
from holdfast.profiles.stores import CACHE, member_of
from holdfast.scenario.hits import Hit, Select, Whom
from holdfast.scenario.installation import Installation
from holdfast.scenario.victim import CRASHES, LOSS_BY, REMOVED, Action, Victim, remember, run, strike
from holdfast.stores import failures, ledger

_KILLS = {CRASHES: means.CRASH, REMOVED: means.KILL}


def words(noun: str) -> Mapping[str, Mapping[str, object] | Iterable[str]]:
    """Parameter type -> the words that such a store brings."""
    return {
        "Store": [noun],
        "Member": {member_of(noun): noun},
        "Role": [f"leading {member_of(noun)}"],
        "Keepsake": {ledger.confirmed(noun): partial(ledger.confirmed_data, noun=noun)},
    }


def victims(noun: str) -> list[Victim]:
    """The faults of a store with this noun, by role. `_injections` has the function behind each record."""
    member, injections = member_of(noun), _injections(noun)
    stops = "stops answering" if noun == CACHE else "freezes"

    def does(by: Means, whom: Whom, seconds: float = 0.0) -> Action:
        return injections[by, whom].hitting(Hit(by, whom, _store(noun, whom), seconds))

    def killed(whom: Whom) -> dict[str, Action]:
        return {word: does(by, whom) for word, by in _KILLS.items()}

    def frozen(whom: Whom) -> dict[str, Action]:
        return {stops: does(means.FREEZE, whom)}

    def copy(name: str, role: str) -> Victim:
        hit = Hit(means.FREEZE, Whom.REPLICA, _store(noun, Whom.REPLICA))
        return Victim(
            f"the {name} copy of the {noun}", {}, {stops: strike(failures.freeze_follower, noun, role).hitting(hit)}
        )

    of_any_store = [
        Victim(f"the leading {member}", killed(Whom.PRIMARY), frozen(Whom.PRIMARY), does(means.DROP, Whom.PRIMARY)),
        Victim(f"the disk of the leading {member}", troubles={"is full": does(means.FILL, Whom.PRIMARY)}),
        Victim(
            f"the machine of the leading {member}",
            {"loses its power": does(means.POWER, Whom.NODE_OF_PRIMARY, failures.NODE_BACK_S)},
            {"is cut off from the network": does(means.CUT_NODE, Whom.NODE_OF_PRIMARY)},
        ),
        Victim(f"every copy of the {noun}", troubles=frozen(Whom.REPLICAS)),
        Victim(f"every {member}", troubles=frozen(Whom.ALL)),
        Victim(f"one {member}", killed(Whom.ONE), frozen(Whom.ONE), yields=True),
    ]
    if noun == CACHE:  # teams have steps such as "the cache crashes", which a victim of that name would make ambiguous
        return of_any_store
    return [
        *of_any_store,
        Victim(
            f"the {noun}",
            {CRASHES: run(failures.crash, noun).hitting(Hit(means.CRASH, Whom.ONE, _store(noun, Whom.ONE)))},
        ),
        Victim(f"the leading {member}", {"hands over to a copy": does(means.SWITCHOVER, Whom.PRIMARY)}),
        Victim(f"the new leading {member}", killed(Whom.SUCCESSOR)),
        copy("first", "synchronous"),
        copy("second", "other"),
        Victim(f"every {member}", {"is restarted": does(means.DELETE, Whom.ALL), REMOVED: does(means.KILL, Whom.ALL)}),
    ]


def _injections(noun: str) -> Mapping[tuple[Means, Whom], Action]:
    """By what means and whom -> the action that injects this fault in a store with this noun."""
    kills = _KILLS.values()
    return {
        **{(by, Whom.PRIMARY): strike(failures.lose_leader, noun, LOSS_BY[by]) for by in kills},
        **{(by, Whom.SUCCESSOR): remember(failures.lose_successor, LOSS_BY[by]) for by in kills},
        **{(means.FREEZE, whom): strike(failures.freeze, noun, whom) for whom in (Whom.PRIMARY, Whom.REPLICAS)},
        **{(means.FREEZE, whom): strike(failures.freeze_members, noun, whom) for whom in (Whom.ONE, Whom.ALL)},
        **{(by, Whom.ONE): strike(failures.lose_member, noun, LOSS_BY[by]) for by in kills},
        (means.DROP, Whom.PRIMARY): strike(failures.disturb_leader, noun),
        (means.FILL, Whom.PRIMARY): strike(failures.fill_volume, noun),
        (means.SWITCHOVER, Whom.PRIMARY): strike(failures.ask_for_handover, noun),
        (means.POWER, Whom.NODE_OF_PRIMARY): strike(failures.cut_power, noun),
        (means.CUT_NODE, Whom.NODE_OF_PRIMARY): strike(failures.cut_off, noun),
        (means.DELETE, Whom.ALL): run(failures.restart_all_members, noun),
        (means.KILL, Whom.ALL): strike(failures.lose_all, noun),
    }


def _store(noun: str, whom: Whom) -> Select:
    """Chooses the store. One without a leader has no pod in a role, so no such fault is listed or let through."""

    def select(system: Installation) -> Sequence[str]:
        store = system.store(noun)
        if whom not in (Whom.ONE, Whom.ALL) and not store.entry.has_leader:
            raise Unknown(f"the {noun} has no leader")
        return [store.name]

    return select
