"""The released member names of public classes work as attributes, keywords and overrides."""

from __future__ import annotations

from abc import ABC, abstractmethod
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import ClassVar
from unittest import mock

import pytest

from holdfast import HttpResponse
from holdfast.old_names import add_old_members
from holdfast.plugin.checks import Comparison, Inspection, RejectionReason, TimedResponses
from holdfast.plugin.traffic import HttpProbe, ResponsePattern, WriteProbe
from holdfast.scenario.suite import OncePerRun
from holdfast_examples.common.binding.rejections import RequestBatch


def test_old_keywords_reach_the_observer_under_the_same_keys() -> None:
    pattern = {"least": 500, "most": 503, "place": "error.code", "text": "busy"}
    keywords = {"told": {"id": "order"}, "turns": {"item": ["rye"]}, "wrote": {"item": "{item}"}, "done": (200,)}
    probe = WriteProbe("orders", 1, [], {}, {}, **keywords, refused=[], open=[ResponsePattern(**pattern)])
    assert probe.spec().items() >= {**keywords, "refused": [], "open": [pattern]}.items()
    assert HttpProbe("pages", 1, [], kept=True).spec()["kept"] is True


def test_an_old_field_can_be_read_and_replaced() -> None:
    comparison = replace(Comparison(what="order", found=[]), found=["no total"])
    assert comparison == Comparison("order", ["no total"])
    assert (comparison.what, comparison.found, comparison.changed) == ("order", ["no total"], comparison.headline)


def test_a_reason_with_old_keywords_matches() -> None:
    response = HttpResponse("GET", "/a", 400, '{"code": "gone"}')
    reason = RejectionReason("it is gone", 404, told={"code": response.told("code")}, elsewhere={"/a": 400})
    assert RejectionReason("it is gone", 410, also=[reason]).fits(response)
    assert not replace(reason, told={"code": "other"}).fits(response)


def test_old_overrides_are_used_under_the_new_names() -> None:
    class Slow:
        def trouble(self, limit: float) -> list[str]:
            return [f"over {limit}"]

    @dataclass(frozen=True, slots=True)
    class Ovens(Slow, TimedResponses, Inspection):
        unserved: ClassVar[str] = "Late"
        broken: ClassVar[str] = "Cold"

    assert (Ovens().late_or_failed(2), Ovens.late_headline, Ovens.mismatch_headline) == (["over 2"], "Late", "Cold")


def test_an_old_override_can_extend_a_shipped_class() -> None:
    class Stricter(RequestBatch):
        def trouble(self, limit: float) -> list[str]:
            return [*super().trouble(limit), "more"]

    assert Stricter("orders", []).late_or_failed(1) == [*RequestBatch("orders", []).late_or_failed(1), "more"]


class Oven(ABC):
    max_degrees = 250

    @classmethod
    def create(cls):
        return cls()

    @cached_property
    def trays(self):
        return ["top"]

    @abstractmethod
    def problems(self): ...


add_old_members(Oven, {"most": "max_degrees", "of": "create", "wrong": "problems", "held": "trays"})


class GasOven(Oven):
    def problems(self):
        return ["gas"]


def test_a_member_of_the_table_is_read_and_set_under_its_old_name():
    oven = GasOven.of()
    assert (oven.wrong(), oven.most, GasOven.most) == (["gas"], 250, 250)
    oven.most = 180
    assert (oven.max_degrees, GasOven.max_degrees) == (180, 250)
    del oven.most
    assert oven.max_degrees == 250


def test_an_old_name_implements_an_abstract_method_and_changes_a_default():
    class WoodOven(Oven):
        most = 400

        def wrong(self):
            return ["wood"]

    oven = WoodOven()
    assert (oven.problems(), oven.max_degrees) == (["wood"], 400)
    oven.most = 300
    assert oven.max_degrees == 300


def test_old_overrides_and_mixins_reach_the_current_method_through_super():
    class Dirty:
        def wrong(self):
            return [*super().wrong(), "dirty"]

    class Cold(GasOven):
        def wrong(self):
            return [*GasOven.wrong(self), "cold"]

    class DirtyAndCold(Dirty, Cold): ...

    class OnlyDirty(Dirty, GasOven): ...

    assert DirtyAndCold().problems() == DirtyAndCold().wrong() == ["gas", "cold", "dirty"]
    assert OnlyDirty().problems() == ["gas", "dirty"]


def test_an_old_cached_property_can_extend_the_current_one():
    class TallOven(GasOven):
        @cached_property
        def held(self):
            return [*super().held, "bottom"]

    oven = TallOven()
    assert oven.held == ["top", "bottom"]
    assert oven.trays is oven.held
    oven.trays = []
    assert oven.held == []


def test_a_method_of_an_instance_can_be_patched_under_its_old_name():
    oven = GasOven()
    with mock.patch.object(oven, "wrong", return_value=["patched"]):
        assert oven.problems() == ["patched"]
    assert oven.problems() == ["gas"]


def test_a_method_takes_an_old_keyword():
    once = OncePerRun()
    assert (once.first(what="note"), once.first("note")) == (True, False)


@dataclass(frozen=True, slots=True)
class Loaf:
    name: str
    toppings: tuple[str, ...] = ()


add_old_members(Loaf, {"what": "name", "beside": "toppings"})


def test_a_dataclass_of_the_table_takes_its_old_fields_as_keywords():
    assert replace(Loaf(what="rye"), beside=("salt",)) == Loaf("rye", ("salt",))


@pytest.mark.parametrize("slots", [False, True])
def test_a_subclass_inherits_old_keywords_and_sets_a_frozen_field(slots):
    @dataclass(frozen=True, slots=slots)
    class Roll(Loaf):
        grams: int = 50

        def __post_init__(self):
            object.__setattr__(self, "what", self.what.lower())

    assert Roll(what="Rye", grams=60).name == "rye"


@pytest.mark.parametrize("slots", [False, True])
def test_a_subclass_redeclares_fields_under_their_old_names(slots):
    @dataclass(frozen=True, slots=slots)
    class Pretzel(Loaf):
        what: str
        beside: tuple[str, ...] = field(default_factory=lambda: ("salt",))

    assert Pretzel("plain").toppings == Pretzel(what="plain").beside == ("salt",)
    assert replace(Pretzel("plain"), toppings=()) == Pretzel("plain", beside=()) == Pretzel("plain", ())
