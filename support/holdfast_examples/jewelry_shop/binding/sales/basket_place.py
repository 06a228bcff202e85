"""Checks that a parked basket is on the Redis master."""

from __future__ import annotations

from dataclasses import dataclass

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Unknown
from holdfast.observer.observer import ObserverError, RespError
from holdfast.scenario.platform.installation import Installation
from holdfast.stores.redis.cluster import redis_of
from holdfast.stores.redis.durability import Value, master_of


@dataclass(frozen=True, slots=True)
class ValuePlace:
    """Where a value was found, and what the master's host name resolves to."""

    master: str  # the pod that the Sentinels name
    name: str  # the host name by which they name it
    same_server: bool  # whether name and pod are the same server process
    has_value: bool

    def __str__(self) -> str:
        return f"{self.name} -> {self.master or 'nobody'}"


def find_on_master(system: Installation, value: Value) -> ValuePlace:
    """Looks for the value on the server behind the master's host name. Raises Unknown when there is no master."""
    view = redis_of(system).view()
    pod, name = master_of(view), view.watchers[0].master
    try:
        by_name, by_address = redis_of(system).process_at(name), redis_of(system).process_at(pod.ip)
    except (ObserverError, RespError) as error:
        raise Unknown(f"the master {name} could not be asked: {error}") from error
    return ValuePlace(pod.name, name, by_name == by_address, bool(redis_of(system).keys_of(pod, f"*{value.name}*")))


def lies_on_the_master(word: str) -> ComplaintMatcher[ValuePlace]:
    """Matches when the name of the master leads to it, and the value is there; `word`: what it is to its owner."""

    def complaints(where: ValuePlace) -> list[str]:
        found = [] if where.same_server else [f"the name {where.name} does not lead to {where.master}"]
        return found if where.has_value else [*found, f"the {word} is not on {where.master}"]

    return without_complaints(f"the {word} on the server that the master's name leads to", complaints)
