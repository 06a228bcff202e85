"""`Kind`: how a store plugin declares its technology."""

from __future__ import annotations

import inspect
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import cast

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.plugins import Plugins
from holdfast.kube import Cluster
from holdfast.profiles import Profile, stores
from holdfast.profiles.section import Section
from holdfast.profiles.stores import StoreSection
from holdfast.scenario.injection.victim import Victim
from holdfast.scenario.platform.workloads import Workload
lazy from holdfast.discovery import namespace, workload
lazy from holdfast.discovery.compose.services import DeclaredService
lazy from holdfast.scenario.platform.store_abilities import ReadsMembers, ReadsPlaces
lazy from holdfast.stores.common.base_store import BaseStore
lazy from holdfast.stores.common.external.store import OutsideStore
lazy from holdfast.stores.common.store import Store


@dataclass(frozen=True, slots=True)
class Kind:
    """Declares one technology.

    Its key in a profile is the name of its folder, or of its entry point in the group `holdfast.stores`.
    """

    title: str  # such as "PostgreSQL"
    section: type[StoreSection]
    store: type[BaseStore]
    # For `holdfast discover`: whether a workload is of this technology, and the profile's entries for a namespace.
    runs: Callable[[workload.DeclaredWorkload], object] = lambda _: False
    discover: Callable[
        [namespace.Namespace, Sequence[workload.DeclaredWorkload]], Iterable[workload.DiscoveredComponent]
    ] = lambda *_: ()
    # Custom resources that `discover` reads -> a pod label. A failed read is reported only if a pod has that label.
    resources: Callable[[], Mapping[str, str]] = dict
    promises: str = ""  # the folder of general features that `discover` proposes; empty: the noun
    host_variable: str = ""  # the env variable by which applications usually find this database; a release breaks it
    companions: Mapping[type[Section], type[Workload]] = field(default_factory=dict)
    needs: Mapping[str, str] = field(default_factory=dict)  # attribute of the section -> meaning of @needs.<key>.<it>
    # The needs that depend on the cluster -> a function that returns why the need is not met, or an empty string.
    asks: Mapping[str, Callable[[Cluster, Profile], str]] = field(default_factory=dict)
    steps: Sequence[Path] = ()  # files with steps for this technology
    victims: Sequence[Victim] = ()  # targets of faults, in addition to those that every store has
    words: Mapping[str, Mapping[str, object]] = field(default_factory=dict)  # parameter type -> word -> meaning
    # The distributions that its `probe.py` and `queries.py` import in the observer, such as "pymongo>=4".
    requires: Sequence[str] = ()
    outside: type[OutsideStore] | None = None  # for an entry with `external`; its section must set `outside_keys`
    # For the entries without a leader, where `has_leader` is a property of the section; `store` is for the others.
    leaderless: type[BaseStore] | None = None
    # For `holdfast init --compose`: the profile's entries for the services of a Compose project.
    discover_services: Callable[[Sequence[DeclaredService]], Iterable[workload.DiscoveredComponent]] = lambda _: ()

    def __post_init__(self) -> None:
        """Raise Refusal if the plugin's classes are inconsistent, which would otherwise fail during a fault."""
        if remedy := self._remedy_for_mismatch():
            raise Refusal(f"The plugin for {self.title} cannot be used.", remedy, ExitCode.USAGE)

    def _remedy_for_mismatch(self) -> str:
        """Return what the plugin's author must change, or an empty string if the plugin's classes are consistent."""
        store = self.store.__name__
        section = self.section.__name__

        reserved_nouns = Profile.model_fields.keys() - KINDS.keys()
        if not re.fullmatch("[a-z]+", self.section.noun) or self.section.noun in reserved_nouns:
            return f'Set {section}.noun to one lowercase word that is not a profile key, such as "queue".'

        leader_is_optional = isinstance(inspect.getattr_static(self.section, "has_leader"), property)
        leaderless_has_leader = self.leaderless is not None and issubclass(self.leaderless, Store)
        if leader_is_optional != (self.leaderless is not None) or leaderless_has_leader:
            return (
                "To support stores with and without a leader, "
                f"make {section}.has_leader a property, and set `leaderless` to a BaseStore."
            )
        if (leader_is_optional or self.section.has_leader) != issubclass(self.store, Store):
            return (
                f"If the store has a leader, derive {store} from Store. "
                "Otherwise derive it from BaseStore, and set has_leader = False."
            )

        for store_class in (self.store, self.leaderless):
            if store_class and not issubclass(store_class, (ReadsMembers, ReadsPlaces)):
                return f"Give {store_class.__name__} the method `stored` or `read_places`."

        if (self.outside is None) != (self.section.outside_keys is None):
            return f"For a store outside the cluster, set both {section}.outside_keys and `outside` of the Kind."
        return ""


KINDS = cast(Plugins[Kind], stores.KINDS)
