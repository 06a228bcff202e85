"""Example systems: how they are selected, which are deployed, and how their images are built."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from unittest.mock import MagicMock

import pytest
import yaml

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.progress import ProgressReporter
from holdfast.profiles import load_profile
from holdfast_lab import delivery, programs, systems
from holdfast_lab.embedded import system_images
from holdfast_lab.recipes import Recipe
from holdfast_lab.systems import ExampleSystem
from support.tests.acceptance.conftest import SYSTEMS


def test_a_system_is_chosen_by_its_name_or_all_are() -> None:
    assert systems.named("jewelry-shop") == [ExampleSystem("jewelry-shop")]
    assert systems.named("all", SYSTEMS) == [ExampleSystem("two-rooms", SYSTEMS)]
    with pytest.raises(Refusal, match="Choose one of: two-rooms, all") as refused:
        systems.named("jewelry-shop", SYSTEMS)
    assert refused.value.exit_code == ExitCode.UNKNOWN_SYSTEM


def test_variants_are_put_on_top_of_the_manifests() -> None:
    with ExampleSystem("jewelry-shop").as_variant("JS-H-05", "JS-H-06", "JS-H-12").with_variants() as folder:
        made = yaml.safe_load((folder / "kustomization.yaml").read_text())
        (manifests,), layers = made["resources"], [(folder / layer).resolve().name for layer in made["components"]]
        assert (folder / manifests / "kustomization.yaml").exists()
    assert (made["namespace"], layers) == ("jewelry-shop-b", ["JS-H-05", "JS-H-06", "JS-H-12"])
    assert not folder.exists()


def test_a_profile_merges_the_overrides_of_all_variants(tmp_path: Path) -> None:
    shop = ExampleSystem("jewelry-shop")
    assert shop.as_variant("JS-H-12").profile(tmp_path) == "jewelry-shop"
    usual, changed = load_profile(shop.name), load_profile(shop.as_variant("JS-H-05", "JS-H-14").profile(tmp_path))
    assert (changed.cluster.namespace, changed.own["served_by_header"]) == ("jewelry-shop-b", False)
    assert (changed.workloads, changed.own["drafts"]) == (usual.workloads, usual.own["drafts"])
    restores = [loaded.stores["database"].restore for loaded in (usual, changed)]
    assert restores[1] == restores[0].model_copy(update={"namespace": "jewelry-shop-b-restore"})


def test_only_example_systems_are_deployed() -> None:
    assert systems.find_by_names(["orders", "jewelry-shop", "all", "/home/me/orders.yaml"]) == [
        ExampleSystem("jewelry-shop")
    ]


def test_deployed_systems_are_read_from_the_cluster() -> None:
    cluster = MagicMock()
    cluster.list.return_value = [{"metadata": {"name": "rooms-b", "labels": {systems.LABEL: "two-rooms"}}}]
    assert systems.deployed_namespaces(cluster) == {"two-rooms": "rooms-b"}
    cluster.list.assert_called_once_with("namespaces", labels=systems.LABEL)


def test_common_images_are_sets_of_their_own() -> None:
    found = delivery.images([ExampleSystem("jewelry-shop")] * 2, ProgressReporter())
    assert [image_set.name for image_set in found] == ["observer", "common-postgres", "common-redis", "jewelry-shop"]
    assert system_images.of_system(ExampleSystem("two-rooms", SYSTEMS).folder, ProgressReporter()) == []


def test_an_image_is_rebuilt_when_its_common_base_changes(tmp_path: Path) -> None:
    (tmp_path / "Containerfile").write_text("# Ours.\nFROM localhost/holdfast/services:1\nCOPY app /app\n")
    made = system_images.recipe(tmp_path, {"names": ["ours:1"], "containerfile": "Containerfile"})
    assert made.base is not None
    assert made.base.names == ["localhost/holdfast/services:1"]
    assert made.base.base is None, "below it is only the platform's own"
    changed = replace(made, base=replace(made.base, containerfile="FROM scratch"))
    assert changed.key() != made.key()


def test_an_image_is_rebuilt_when_it_gets_another_tag() -> None:
    one_tag = Recipe(["ours:1"], "FROM scratch")
    assert one_tag.key() != replace(one_tag, names=["ours:1", "ours:blue"]).key()


def test_an_image_may_bring_a_program_of_the_platform() -> None:
    entry = {"names": [], "containerfile": "images/jaeger/Containerfile", "program": "jaeger"}
    made = system_images.recipe(system_images.COMMON, entry)
    assert made.program == programs.JAEGER
    assert made.key() != replace(made, program=None).key()
