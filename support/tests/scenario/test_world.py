"""The state of a scenario, and its clean-ups."""

from __future__ import annotations

from pathlib import Path
from unittest import mock

import pytest

from holdfast.base.cleaning import CleanUpFailed, CleanUps, raise_cleanup_errors
from holdfast.base.errors import Broken, Unknown
from holdfast.language import vocabulary
from holdfast.language.vocabulary import Duration
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import Things, World
from holdfast_examples.jewelry_shop.binding.shops import SlugGenerator
from support.tests.explained import raises_explained
from support.tests.fakes.shop_profile import SHOP


class BrassRing:
    """A thing that steps may name."""


def test_a_thing_is_found_by_kind_and_name() -> None:
    things, first, second = Things(), BrassRing(), BrassRing()
    things.put(first, "mine")
    things.put(second, "yours")
    assert things.get(BrassRing, "mine") is first
    assert things.get(BrassRing) is second
    assert things.named(BrassRing) == [first, second]


class CopperRing(BrassRing):
    """One of another kind."""


def test_the_latest_of_several_kinds_is_found() -> None:
    things, brass, copper = Things(), BrassRing(), CopperRing()
    for thing in (brass, copper):
        things.put(thing)
        assert things.latest(BrassRing) is thing
    things.put(brass)
    assert things.latest(BrassRing) is brass
    with raises_explained(Unknown, headline="needs the brass ring"):
        Things().latest(BrassRing)


def test_a_missing_object_is_named_in_the_error() -> None:
    with raises_explained(Unknown, headline="needs the brass ring"):
        Things().get(BrassRing)
    with raises_explained(Unknown, headline='needs "mine"'):
        Things().get(BrassRing, "mine")


def fail(error: Exception) -> None:
    raise error


def test_clean_ups_run_in_reverse_order_and_continue_after_a_failure() -> None:
    order: list[str] = []
    clean_ups = CleanUps()
    clean_ups.add("first", lambda: order.append("first"))
    clean_ups.add("second", lambda: fail(OSError("stuck")))
    clean_ups.add("third", lambda: order.append("third"))
    done = clean_ups.run()
    assert order == ["third", "first"]
    assert [entry.name for entry in done] == ["third", "second", "first"]
    with pytest.raises(CleanUpFailed, match="could not second: stuck"):
        raise_cleanup_errors(done)
    assert clean_ups.run() == []


def test_a_renewed_clean_up_runs_first() -> None:
    order: list[str] = []
    clean_ups = CleanUps()
    clean_ups.add_or_replace("end the fault", lambda: order.append("old"))
    clean_ups.add("remove the shop", lambda: order.append("shop"))
    clean_ups.add_or_replace("end the fault", lambda: order.append("new"))
    clean_ups.run()
    assert order == ["new", "shop"]


def test_a_promise_broken_during_clean_up_is_raised_unchanged() -> None:
    clean_ups = CleanUps()
    clean_ups.add("close", lambda: fail(OSError("stuck")))
    clean_ups.add("read the books", lambda: fail(Broken("stock is off")))
    with raises_explained(Broken, headline="stock is off"):
        raise_cleanup_errors(clean_ups.run())


def test_keeping_test_data_still_ends_the_faults() -> None:
    order: list[str] = []
    clean_ups = CleanUps()
    clean_ups.add("remove the shop", lambda: order.append("shop"), keepable=True)
    clean_ups.add("end the fault", lambda: order.append("fault"))
    assert [entry.kept for entry in clean_ups.run(keep=True)] == [False, True]
    assert order == ["fault"]


def test_shop_names_are_short_and_unique() -> None:
    names = {SlugGenerator("run123", "js205").slug() for _ in range(50)}
    assert all(name.startswith("e2e-run123-js205-") and len(name) <= 60 for name in names)
    assert len(names) > 45


def test_a_duration_prints_as_it_was_written() -> None:
    assert f"{Duration(120, '2 minutes')}" == "2 minutes"
    assert float(Duration(120, "2 minutes")) == 120.0


def test_features_and_profiles_use_the_same_names(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    assert {"application", "front", "cache sentinel"} <= set(SHOP.entries) <= set(vocabulary.parts())
    file = tmp_path / "own.yaml"
    web, workloads = '{site: {url: "http://site"}}', "{kitchen: {deployment: kitchen}}"
    file.write_text(f"{{promises: [web], cluster: {{namespace: site}}, web: {web}, workloads: {workloads}}}")
    monkeypatch.setenv("HOLDFAST_PROFILE", str(file))
    assert vocabulary.parts()["kitchen"] == "kitchen"


def test_keep_skips_only_the_removal_of_test_data() -> None:
    world = World(mock.Mock(profile=SHOP), "test")
    world.register("remove the fence", mock.Mock())
    world.register("delete the notes", mock.Mock(), keepable=True)
    Installation(world).clean_up("remove the shop", mock.Mock())
    Installation(world).clean_up("close the line", mock.Mock())
    kept = [done.name for done in world.clean_ups.run(keep=True) if done.kept]
    assert kept == ["remove the shop", "delete the notes"]
