"""The registry of store plugins, typed with the members that discovery uses."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from typing import Protocol, cast

from holdfast.base.plugins import Plugins
from holdfast.discovery.compose.services import DeclaredService
from holdfast.discovery.namespace import Namespace
from holdfast.discovery.workload import DeclaredWorkload, DiscoveredComponent
from holdfast.profiles import stores


class DiscoveringKind(stores.SectionKind, Protocol):
    """The members of a store plugin that discovery uses. `holdfast.stores.common.store_kind.Kind` explains them."""

    promises: str
    runs: Callable[[DeclaredWorkload], object]
    discover: Callable[[Namespace, Sequence[DeclaredWorkload]], Iterable[DiscoveredComponent]]
    discover_services: Callable[[Sequence[DeclaredService]], Iterable[DiscoveredComponent]]


KINDS = cast(Plugins[DiscoveringKind], stores.KINDS)
