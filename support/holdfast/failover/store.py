"""A kind of store, and `Store`: the combination for one primary with replicas."""

from __future__ import annotations

import inspect
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import cast

from holdfast.base.english import the
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.plugins import Plugins
from holdfast.base.waiting import Deadline, Unknown
from holdfast.discovery import namespace, workload
from holdfast.failover import split_brain
from holdfast.failover.base import BaseStore
from holdfast.failover.failover import Failover
from holdfast.failover.led import Leadership as Leadership
from holdfast.failover.led import LedStore
from holdfast.failover.led import store_of as store_of
from holdfast.failover.outside import OutsideStore
from holdfast.kube import Cluster
from holdfast.profiles import Profile, stores
from holdfast.profiles.section import Section
from holdfast.profiles.stores import StoreSection
from holdfast.scenario.guards.safety import LOOK_S as LOOK_S
from holdfast.scenario.injection.victim import Victim
from holdfast.scenario.platform.workloads import Workload
from holdfast.scenario.world import World


class Store(LedStore):
    """A store with one primary. A subclass has `leadership`, `risks`, `write` and `stored`; the rest has defaults."""

    def incident(self, world: World) -> Failover:
        """Its state just before a fault. Raises Unknown when there is no primary."""
        state = self.leadership(Deadline(LOOK_S))
        if state.leader is None:
            raise Unknown(f"{the(self.name)} has no primary before the fault: {state}")
        made = Failover(world, world.traffic, state.leader, state, noun=self.entry.noun, partition=state.partition)
        if not self.entry.failover:
            made.missing = "missing after the restart"
        return made

    def second_leaders(self, world: World) -> Sequence[str]:
        """By confirmations, by timelines, and by polling for a while."""
        return split_brain.signs(world)


@dataclass(frozen=True, slots=True)
class Kind:
    """One technology. Its name, the key in a profile, is that of its folder or of its entry point `holdfast.stores`."""

    title: str  # such as "PostgreSQL"
    section: type[StoreSection]
    store: type[BaseStore]
    # For `holdfast discover`: whether a workload is of this technology, and the profile's entries for a namespace.
    runs: Callable[[workload.DeclaredWorkload], object] = lambda _: False
    discover: Callable[[namespace.Namespace, Sequence[workload.DeclaredWorkload]], Iterable[workload.Found]] = (
        lambda *_: ()
    )
    # Custom resources that `discover` reads -> a pod label without which failing to read them is not worth telling.
    resources: Callable[[], Mapping[str, str]] = dict
    promises: str = ""  # the folder of general features that `discover` proposes; empty: the noun
    host_variable: str = ""  # the env variable by which applications usually find this database; a release breaks it
    companions: Mapping[type[Section], type[Workload]] = field(default_factory=dict)
    needs: Mapping[str, str] = field(default_factory=dict)  # attribute of the section -> meaning of @needs.<key>.<it>
    # Those of the needs that only the cluster can answer -> why it is lacking, or nothing.
    asks: Mapping[str, Callable[[Cluster, Profile], str]] = field(default_factory=dict)
    steps: Sequence[Path] = ()  # files with sentences of its own
    victims: Sequence[Victim] = ()  # beside those that every store has
    words: Mapping[str, Mapping[str, object]] = field(default_factory=dict)  # parameter type -> word -> meaning
    # The distributions that its `probe.py` and `queries.py` import in the observer, such as "pymongo>=4".
    requires: Sequence[str] = ()
    outside: type[OutsideStore] | None = None  # for an entry with `external`; its section must set `outside_keys`
    # For the entries without a leader, where `has_leader` is a property of the section; `store` is for the others.
    leaderless: type[BaseStore] | None = None

    def __post_init__(self) -> None:
        """Raises Refusal for a kind whose parts do not fit, before any fault finds that out."""
        noun, store, section = self.section.noun, self.store.__name__, self.section.__name__
        varies = isinstance(inspect.getattr_static(self.section, "has_leader"), property)
        unread = [one.__name__ for one in (self.store, self.leaderless) if one and not _reads_back(one)]
        if not re.fullmatch("[a-z]+", noun) or noun in Profile.model_fields.keys() - KINDS.keys():
            remedy = f'Set {section}.noun to one word in small letters that is no key of a profile, such as "queue".'
        elif varies != (self.leaderless is not None) or issubclass(self.leaderless or BaseStore, LedStore):
            remedy = f"For both shapes, make {section}.has_leader a property, and name a BaseStore as `leaderless`."
        elif (varies or self.section.has_leader) != issubclass(self.store, LedStore):
            remedy = f"With a leader, derive {store} from Store; without, from BaseStore, and set has_leader = False."
        elif unread:
            remedy = f"Give {unread[0]} the method `stored` or `read_places`."
        elif (self.outside is None) != (self.section.outside_keys is None):
            remedy = f"For a store outside the cluster, set both {section}.outside_keys and `outside` of the Kind."
        else:
            return
        raise Refusal(f"The plugin for {self.title} cannot be used.", remedy, ExitCode.USAGE)


def _reads_back(store: type[BaseStore]) -> bool:
    return store.stored is not BaseStore.stored or store.read_places is not BaseStore.read_places


KINDS = cast(Plugins[Kind], stores.KINDS)
