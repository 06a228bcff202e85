"""Keeps the store plugins of earlier releases working. A new store needs nothing from here.

In those releases a store inherited a default for every optional method. Plugins still call the defaults, directly or
through `super()`, so they are added to the base classes at run time. They do not count as abilities. A type checker
does not see them either, which keeps holdfast's own code from relying on them.
"""

from __future__ import annotations

import inspect
from collections.abc import Callable, Sequence
from functools import wraps
from typing import TYPE_CHECKING, Any, NoReturn, Protocol, TypeVar, cast

from holdfast.base.english import the
from holdfast.base.errors import Skipped, Unknown
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.traffic import Traffic
from holdfast.verdicts.ledger import LedgerVerdict
from holdfast.verdicts.recovery_budget import NOT_DERIVED, RecoveryBudget

if TYPE_CHECKING:
    from abc import ABCMeta as ProtocolMeta
else:
    ProtocolMeta = type(Protocol)

Function = TypeVar("Function", bound=Callable[..., object])

_RELEASED_DEFAULTS: list[object] = []


def defines(store: object, name: str) -> bool:
    """Return whether a store implements this method itself, and does not just inherit the compatibility default."""
    member = getattr(store, name, None)
    function = getattr(member, "__func__", member)
    return member is not None and function not in _RELEASED_DEFAULTS


class _AbilityMeta(ProtocolMeta):
    """Checks a protocol by its methods. A store that lists a protocol inherits this metaclass, but not that check."""

    def __instancecheck__(self, instance: object) -> bool:
        if Ability in self.__bases__:
            return all(defines(instance, name) for name in self.__abstractmethods__)
        return super().__instancecheck__(instance)

    def __subclasscheck__(self, subclass: type) -> bool:
        if Ability in self.__bases__:
            return all(defines(subclass, name) for name in self.__abstractmethods__)
        return super().__subclasscheck__(subclass)


class Ability(Protocol, metaclass=_AbilityMeta):
    """A protocol for which `isinstance` and `issubclass` ignore the released defaults."""


def add_released_defaults(store_class: type, defaults: type) -> None:
    """Copy the methods of `defaults` to `store_class`, so that plugins written for earlier releases can call them."""
    for name, function in inspect.getmembers(defaults, inspect.isfunction):
        _add_default(store_class, name, function)


def former_method(store_class: type, name: str) -> Callable[[Function], Function]:
    """Return a decorator for a function that was the method `name` of `store_class` in an earlier release.

    The decorator adds that method back for old plugins. If a store overrides it, the function calls the override.
    """

    def decorate(function: Function) -> Function:
        _add_default(store_class, name, function)

        @wraps(function)
        def call(store: object, *args: Any, **kwargs: Any) -> object:
            if defines(store, name):
                return getattr(store, name)(*args, **kwargs)
            return function(store, *args, **kwargs)

        return cast(Function, call)

    return decorate


def _add_default(store_class: type, name: str, function: object) -> None:
    """Add a method to the class, and remember that it is only a compatibility default."""
    _RELEASED_DEFAULTS.append(function)
    setattr(store_class, name, function)


class BaseStoreDefaults:
    """The optional methods of `BaseStore` in release 92e8eda2."""

    name: str

    def stored(self, pod: Pod, traffic: Traffic) -> NoReturn:
        """Raise NotImplementedError. A store overrides this to read the test writes back from one of its pods."""
        raise NotImplementedError(f"{type(self).__name__} cannot read {traffic.ledger} from {pod.name}")

    def read_places(self, traffic: Traffic) -> tuple[()]:
        """Return no queues or topics to read the test writes from, so they are read from each store member instead."""
        del traffic
        return ()

    def write_beside(self, traffic: Traffic, pod: Pod, /) -> NoReturn:
        """Raise Skipped. A store overrides this to start a test writer that stays connected to one pod."""
        del traffic, pod
        raise Skipped(f"holdfast has no writer that keeps its connection to {the(self.name)}")

    def read_beside(self, traffic: Traffic, /) -> NoReturn:
        """Raise Skipped. A message broker overrides this to start a consumer of the test messages."""
        del traffic
        raise Skipped(f"holdfast has no consumer for {the(self.name)}")

    def remove_own_data(self) -> str:
        """Remove nothing and return an empty string.

        A store overrides this to delete test data left by killed runs.
        """
        return ""

    def split_risks(self) -> Sequence[str]:
        """Return the settings that would lose acknowledged writes in a network partition. By default, none."""
        return ()

    def other_risks(self) -> Sequence[str]:
        """Return the risky settings that are only reported and block no fault. By default, none."""
        return ()

    def failover_blocked(self) -> str:
        """Describe the setting that prevents a failover.

        The default is an empty string, which means that none does.
        """
        return ""

    def why_down(self) -> Sequence[str]:
        """Return the settings that block all writes while one store member is down. By default, none."""
        return ()

    def why_lost(self, verdicts: Sequence[LedgerVerdict]) -> Sequence[str]:
        """Return the likely causes of data loss, given which writes each store member lacks. By default, none."""
        del verdicts
        return ()

    def failover_report(self, limit: float) -> tuple[Sequence[str], Sequence[str]]:
        """Return two empty sequences. A store overrides this to explain a failover that exceeds `limit` seconds.

        The first then describes the failover's settings and history, and the second the settings that make it slow.
        """
        del limit
        return (), ()

    def demand_switchable(self) -> None:
        """Do nothing.

        A store overrides this to raise Skipped if holdfast cannot request a planned change of primary.
        """

    def demand_evictable(self, pods: Sequence[Pod], /) -> None:
        """Do nothing. A store overrides this to raise Refusal if these pods would not terminate when evicted."""

    def demand_restartable(self) -> None:
        """Do nothing. A store overrides this to raise Skipped if it could not recover after all its members stop."""


class LedStoreDefaults:
    """The optional methods that `LedStore` added in release 92e8eda2."""

    name: str

    def switchover(self, leader: Pod, candidate: str, *, awaited: bool) -> NoReturn:
        """Raise Unknown. A store overrides this to return a fault that requests a planned change of primary."""
        del leader, candidate, awaited
        raise Unknown(f"holdfast cannot ask {the(self.name)} for a switchover")

    def synchronous(self) -> list[str]:
        """Return the pod names of the synchronous replicas.

        The default is empty: any replica may become the primary.
        """
        return []

    def takeover(self) -> RecoveryBudget:
        """Return `NOT_DERIVED`, meaning no estimate.

        A store overrides this to predict its failover time from settings.
        """
        return NOT_DERIVED

    def await_worst_moment(self) -> None:
        """Return at once. A store overrides this to wait until losing the primary would cause the slowest failover."""
