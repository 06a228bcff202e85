"""A fake `World` for the controls. It holds the values that a control provides, and mocks for everything else."""

from __future__ import annotations

import copy
import importlib
from collections.abc import Callable
from functools import partial
from typing import Any, cast
from unittest.mock import MagicMock, patch

from hamcrest.core.matcher import Matcher

from holdfast.base import waiting
from holdfast.base.limits import Limits
from holdfast.base.paths import shipped_dir
from holdfast.base.waiting import Deadline
from holdfast.kube import ApiError
from holdfast.scenario.cleanup.recovery_tracker import RecoveryTracker
from holdfast.scenario.incident import Incident
from holdfast.scenario.injection.injector import Injector
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.traffic.spec import TrafficSpec
from holdfast.stores.common.health_checks import InspectedMembers, InspectedPrimary
from holdfast.stores.postgres.failover import PostgresFailover
from holdfast.stores.postgres.kind import PostgresStore
from holdfast.stores.redis.kind import RedisStore
from holdfast.stores.redis.view import agrees_on_one_master
from holdfast.verdicts.checkers import EXACTLY_ONCE
from holdfast_examples.bud_stack.tests.fake_platform import FakePlatform
from holdfast_examples.jewelry_shop.binding.installation import JewelryShop
from holdfast_examples.jewelry_shop.binding.settings import JewelryShopSettings
from support.tests.controls.control import THING, Later
from support.tests.controls.table import CONTROLS
from support.tests.fakes.shop_profile import SHOP

_FOLDERS = "checks journeys scenario stores"
# Modules by their last name, and by that of their folder where two have the same, such as "redis/failover".
# If several share a name, the first that has the wanted attribute is used. The library comes before the examples.
_MODULES = [
    (name, ".".join(file.relative_to(shipped_dir() / "support").with_suffix("").parts))
    for folder in (*(f"holdfast/{name}" for name in _FOLDERS.split()), "holdfast_examples/*/binding")
    for file in sorted((shipped_dir() / "support").glob(f"{folder}/**/*.py"))
    for name in (file.stem, f"{file.parent.name}/{file.stem}")
]
_REAL_STORE_METHODS = (
    "await_rejoin",
    "await_return",
    "require_all_rejoined",
    "require_no_second_primary",
    "split_brain_evidence",
)
_SHORT_S = 0.05  # for every wait: a fake does not change by itself


class ControlThings:
    """The objects that steps have recorded, by type."""

    def __init__(self) -> None:
        self.known: dict[type, Any] = {}

    def get(self, kind: type, _: str = "") -> Any:
        """Return the recorded object of this type, or a mock if the control provides none."""
        real = {"comeback": RecoveryTracker(MagicMock(suite=MagicMock(limits=Limits())))} if kind is Injector else {}
        return self.known.setdefault(kind, MagicMock(name=kind.__name__, **real))

    def latest(self, kind: type) -> Any:
        """Return a recorded instance of this type or of a subclass, or else a mock."""
        return next((thing for thing in self.known.values() if isinstance(thing, kind)), None) or self.get(kind)

    def find(self, kind: type) -> Any:
        """Return the recorded object of this type, or None."""
        return self.known.get(kind)

    def named(self, _: type) -> list[Any]:
        """Return nothing, because controls record no object under a name."""
        return []

    def put(self, thing: object, _: str = "") -> None:
        """Record an object under its type."""
        self.known[type(thing)] = thing


class ControlWorld:
    """Stands in for holdfast.scenario.world.World."""

    def __init__(self) -> None:
        self.things, self.ending = ControlThings(), False
        self.installation = cast(Any, MagicMock(name="installation"))
        self.installation.__class__ = JewelryShop
        self.installation.profile, self.installation.own = SHOP, JewelryShopSettings(**SHOP.own)
        self.installation.query_every_pod = partial(JewelryShop.query_every_pod, self.installation)
        self.installation.reason = JewelryShop.reasons.__getitem__
        self.installation.application, self.installation.try_write.return_value = "application", ""
        self.installation.website_workloads = ["application"]
        self.installation.platform.is_kubernetes = True
        self._make_store(self.installation.database, PostgresStore, SHOP.postgres["database"])
        self._make_store(self.installation.cache, RedisStore, SHOP.redis["cache"])
        self.installation.cache.healthy_matcher.return_value = agrees_on_one_master(replica_count=2, sentinel_count=3)
        self.suite: Any = MagicMock(name="suite", limits=Limits(at_rest=_SHORT_S), profile=self.installation.profile)
        self.traffic: Any = MagicMock(name="traffic")
        self.incident = cast(Any, MagicMock(name="incident"))
        self.incident.traffic.specification = TrafficSpec()
        self.incident.__class__, self.incident.system = PostgresFailover, self.installation
        self.incident.store, self.incident.world = self.installation.database, self
        self.blamed_findings: list[Any] = []
        self.remarks: list[str] = []
        self.subject = ""
        self._patches: list[Any] = []

    def _make_store(self, dummy: Any, kind: type, entry: Any) -> None:
        """Give the mock `dummy` the real assertions of the store class `kind`. Its observations stay mocked."""
        dummy.__class__, dummy.entry, dummy.system = kind, entry, self.installation
        dummy.data_member_count = entry.min_pods
        dummy.checkers, dummy.read_places = EXACTLY_ONCE, lambda _: ()
        if not hasattr(kind, "split_brain_evidence"):
            del dummy.split_brain_evidence  # a mock would have every optional method
        for name in _REAL_STORE_METHODS:
            if hasattr(kind, name):
                setattr(dummy, name, partial(getattr(kind, name), dummy))

    def the(self, kind: type, name: str = "") -> Any:
        """The store of this name, or of this kind; any other part is a dummy."""
        stores = {"database": self.installation.database, "cache": self.installation.cache}
        return (
            stores.get(name, MagicMock())
            if name
            else next(store for store in stores.values() if isinstance(store, kind))
        )

    def set_up(self, name: str, *, broken: bool) -> None:
        """Install the passing or the failing fakes of the named control."""
        control = CONTROLS[name]
        for thing in control.things:
            self._keep(thing)
        for where, value in control.beside.items():
            self._place(where, value)
        self._place(control.where, control.broken() if broken else control.well())

    def find_incident(self, kind: type) -> Any:
        """The incident that a control gives, when it is one of this kind."""
        real = not isinstance(self.incident, MagicMock) and isinstance(self.incident, kind)
        return self.incident if real else None

    def find_traffic(self) -> Any:
        """The traffic that a control gives, None when none does."""
        return None if isinstance(self.traffic, MagicMock) else self.traffic

    def eventually(
        self, observe: Callable[[Deadline], Any], matcher: Matcher[Any], _: float, reason: str, **__: Any
    ) -> Any:
        """Call the real `eventually` with a very short timeout."""
        return waiting.eventually(observe, matcher, _SHORT_S, reason, retrying=(ApiError,))

    def _keep(self, thing: Any) -> None:
        if isinstance(thing, Incident):  # a copy: another control uses it, too
            self.incident = copy.copy(thing)
            self.incident.world, self.traffic = self, thing.traffic
        elif isinstance(thing, FakePlatform):
            self.installation, thing.world = thing, cast(Any, self)
        elif isinstance(thing, Traffic):
            self.traffic = thing
        elif isinstance(thing, InspectedPrimary | InspectedMembers):
            self.things.put(thing)
            for look_up in ("inspections.primary_of", "inspections.servers_of"):  # for a step that names the store
                self._place(look_up, lambda _: thing)
        else:
            self.things.put(thing)

    def restore(self) -> None:
        """Undo every patch."""
        for each in reversed(self._patches):
            each.stop()

    def _place(self, where: str, value: Any) -> None:
        """Install `value` at `where`: as a recorded object, or in place of a method or of a module's attribute."""
        head, *path, last = where.split(".") if "." in where else [where, where]
        if where == THING:
            self._keep(value)
        elif head in ("installation", "incident"):
            self._stub_method(getattr(self, head), [*path, last], value)
        else:
            candidates = (importlib.import_module(import_path) for name, import_path in _MODULES if name == head)
            module = next(candidate for candidate in candidates if hasattr(candidate, last))
            real = getattr(module, last)
            fake = _stub_returning(value) if callable(real) else value
            self._patches.append(patch.object(module, last, fake))
            self._patches[-1].start()

    def _stub_method(self, holder: Any, path: list[str], value: Any) -> None:
        for part in path[:-1]:
            holder = getattr(holder, part)
        setattr(holder, path[-1], _stub_returning(value))


def _stub_returning(value: Any) -> Callable[..., Any]:
    return lambda *_, **__: value() if isinstance(value, Later) else value
