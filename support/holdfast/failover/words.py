"""What features can say of any store, by its noun."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial

from holdfast.base.waiting import Unknown
from holdfast.failover import failures, ledger
from holdfast.faults import means
from holdfast.faults.means import Means
from holdfast.profiles.stores import CACHE, member_of
from holdfast.scenario.injection.hits import Hit, Select, Whom
from holdfast.scenario.injection.victim import CRASHES, LOSS_BY, REMOVED, Victim, VictimAction, remember, run, strike
from holdfast.scenario.platform.installation import Installation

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
    """The faults of a store with this noun, by role."""
    member, stops = member_of(noun), "stops answering" if noun == CACHE else "freezes"

    def hit(by: Means, whom: Whom, seconds: float = 0.0) -> Hit:
        return Hit(by, whom, _store(noun, whom), seconds)

    def killed(lose: Callable[..., object], whom: Whom) -> dict[str, VictimAction]:
        return {word: strike(lose, noun, LOSS_BY[by]).hitting(hit(by, whom)) for word, by in _KILLS.items()}

    def frozen(freeze: Callable[..., object], whom: Whom, which: str = "") -> dict[str, VictimAction]:
        return {stops: strike(freeze, noun, which or whom).hitting(hit(means.FREEZE, whom))}

    disturbed = strike(failures.disturb_leader, noun).hitting(hit(means.DROP, Whom.PRIMARY))
    one_disturbed = strike(failures.disturb_member, noun).hitting(hit(means.DROP, Whom.ONE))
    full = strike(failures.fill_volume, noun).hitting(hit(means.FILL, Whom.PRIMARY))
    off = strike(failures.cut_power, noun).hitting(hit(means.POWER, Whom.NODE_OF_PRIMARY, failures.NODE_BACK_S))
    cut_off = strike(failures.cut_off, noun).hitting(hit(means.CUT_NODE, Whom.NODE_OF_PRIMARY))
    leading, one_lost = f"the leading {member}", killed(failures.lose_member, Whom.ONE)
    of_any_store = [
        Victim(leading, killed(failures.lose_leader, Whom.PRIMARY), frozen(failures.freeze, Whom.PRIMARY), disturbed),
        Victim(f"the disk of {leading}", troubles={"is full": full}),
        Victim(f"the machine of {leading}", {"loses its power": off}, {"is cut off from the network": cut_off}),
        Victim(f"every copy of the {noun}", troubles=frozen(failures.freeze, Whom.REPLICAS)),
        Victim(f"every {member}", troubles=frozen(failures.freeze_members, Whom.ALL)),
        Victim(f"one {member}", one_lost, frozen(failures.freeze_members, Whom.ONE), one_disturbed, yields=True),
    ]
    if noun == CACHE:  # a victim "the cache" would take sentences from teams' patterns, such as "the {part} crashes"
        return of_any_store
    switchover = strike(failures.ask_for_handover, noun).hitting(hit(means.SWITCHOVER, Whom.PRIMARY))
    restart = run(failures.restart_all_members, noun).hitting(hit(means.DELETE, Whom.ALL))
    all_lost = strike(failures.lose_all, noun).hitting(hit(means.KILL, Whom.ALL))
    successor = {
        word: remember(failures.lose_successor, LOSS_BY[by]).hitting(hit(by, Whom.SUCCESSOR))
        for word, by in _KILLS.items()
    }
    return [
        *of_any_store,
        Victim(f"the {noun}", {CRASHES: run(failures.crash, noun).hitting(hit(means.CRASH, Whom.ONE))}),
        Victim(leading, {"hands over to a copy": switchover}),
        Victim(f"the new leading {member}", successor),
        Victim(f"the first copy of the {noun}", {}, frozen(failures.freeze_follower, Whom.REPLICA, "synchronous")),
        Victim(f"the second copy of the {noun}", {}, frozen(failures.freeze_follower, Whom.REPLICA, "other")),
        Victim(f"every {member}", {"is restarted": restart, REMOVED: all_lost}),
    ]


def _store(noun: str, whom: Whom) -> Select:
    """Chooses the store. One without a leader has no pod in a role, so no such fault is listed or let through."""

    def select(system: Installation) -> Sequence[str]:
        store = system.store(noun)
        if whom not in (Whom.ONE, Whom.ALL) and not store.entry.has_leader:
            raise Unknown(f"the {noun} has no leader")
        return [store.name]

    return select
