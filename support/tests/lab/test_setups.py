"""Each set-up has a complete and consistent description, and is deployed only when requested."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest
import yaml

from holdfast import cli
from holdfast.base.errors import ExitCode
from holdfast.base.progress import ProgressReporter
from holdfast.clusters.asleep import FORMER_REPLICAS_ANNOTATION
from holdfast.clusters.base import ClusterStatus
from holdfast.profiles import known_profiles, load_profile
from holdfast.profiles.actions import placeholders
from holdfast_lab import delivery, manifests, systems
from holdfast_lab.embedded import system_images
from holdfast_lab.embedded.platform import EmbeddedProvider
from holdfast_lab.systems import ALL, LABEL, SETUPS, ExampleSystem
from support.tests.lab.cluster_access import fake_cluster_access

SETUP = pytest.mark.parametrize("setup", systems.named(ALL, SETUPS), ids=lambda setup: setup.name)
Object = dict[str, Any]


def _files(setup: ExampleSystem) -> Iterator[Object]:
    """Every object of the set-up, and every patch of one."""
    return _in_folder(setup.kustomization)


def _in_folder(folder: Path) -> Iterator[Object]:
    kustomization = yaml.safe_load((folder / "kustomization.yaml").read_text())
    patches = [patch["path"] for patch in kustomization.get("patches", []) if "path" in patch]
    for name in [*(resource for resource in kustomization["resources"] if resource != manifests.MODULE), *patches]:
        file = folder / name
        for document in _in_folder(file) if file.is_dir() else yaml.load_all(file.read_text(), yaml.CSafeLoader):
            yield from document if isinstance(document, list) else [document]
    for made in kustomization.get("configMapGenerator", []):
        yield {"kind": "ConfigMap", "metadata": {"name": made["name"]}}


def _workloads(setup: ExampleSystem) -> dict[str, Object]:
    """Whatever has instances, by kind and name; the kind Cluster is that of an operator, who makes the pods himself."""
    kinds = ("Deployment", "StatefulSet", "Cluster")
    found = [
        manifest
        for manifest in _files(setup)
        if manifest.get("kind") in kinds and manifest["metadata"]["name"] != "any"
    ]
    return {f"{manifest['kind']}/{manifest['metadata']['name']}": manifest for manifest in found}


def _size(workload: Object) -> int:
    spec = workload["spec"]
    return int(spec.get("instances") or spec.get("replicas", 1))


def _named(part: Any, key: str) -> Iterator[Any]:
    """Whatever stands under this key, at any depth."""
    if isinstance(part, list):
        for child in part:
            yield from _named(child, key)
    elif isinstance(part, dict):
        yield from [part[key]] if key in part else []
        for child in part.values():
            yield from _named(child, key)


def _added(files: Iterable[Object], key: str) -> list[Object]:
    """The list that patches put under this key of a pod."""
    return [entry for patch in files if patch.get("path") == f"/spec/template/spec/{key}" for entry in patch["value"]]


def _containers(setup: ExampleSystem, workload: Object) -> list[Object]:
    pod = workload["spec"].get("template", {"spec": {"containers": [workload["spec"]]}})["spec"]
    return pod.get("containers") or _added(_files(setup), "containers")


@SETUP
def test_a_setups_profile_matches_its_manifests(setup: ExampleSystem) -> None:
    profile, workloads = load_profile(setup.name), _workloads(setup)
    assert profile.cluster.namespace == setup.namespace
    services = {manifest["metadata"]["name"] for manifest in _files(setup) if manifest.get("kind") == "Service"}
    for entry in profile.entries.values():
        assert sum(_size(workloads[f"{entry.kind}/{name}"]) for name in entry.names) == entry.min_pods
        assert entry.kind == "Cluster" or services >= set(entry.services)  # an operator makes the Services, too
    whole = profile.model_dump()
    passwords = [
        reference for key in ("secret", "password") for reference in _named(whole, key) if isinstance(reference, str)
    ]
    passwords += [
        reference.removeprefix("secret:") for reference in placeholders(whole) if reference.startswith("secret:")
    ]  # of actions
    made = {f"{name}/{key}" for name, keys in setup.secrets.items() for key in keys}
    assert made >= {place for place in passwords if place}


@SETUP
def test_deploying_waits_for_every_workload(setup: ExampleSystem) -> None:
    made = {
        f"Pod/{manifest['metadata']['name']}-{number}": name
        for name, manifest in _workloads(setup).items()
        if manifest["kind"] == "Cluster"
        for number in range(1, _size(manifest) + 1)
    }
    backups = {
        f"Backup/{manifest['metadata']['name']}" for manifest in _files(setup) if manifest.get("kind") == "Backup"
    }
    assert set(setup.delivery["wait_for"]) == (set(_workloads(setup)) - set(made.values())) | set(made) | backups


@SETUP
def test_every_referenced_secret_and_configmap_exists(setup: ExampleSystem) -> None:
    files = list(_files(setup))
    taken = {(item["name"], item["key"]) for item in _named(files, "secretKeyRef") if not item.get("optional")}
    whole = [item["name"] for item in _named(files, "secret") if "name" in item]  # an operator takes all of it
    taken |= {(name, key) for name in whole for key in setup.secrets[name]}
    made = {(name, key) for name, keys in setup.secrets.items() for key in keys}
    taken |= made if "outside" in setup.delivery else set()  # servers beside the cluster get every Secret
    leaves = {name for name, key in made if key == "leaf"}  # for an Ingress, as it is or sabotaged
    assert taken == {(name, key) for name, key in made if name not in leaves and key != "ca.crt"}
    shown = {item["secretName"] for entries in _named(files, "tls") if isinstance(entries, list) for item in entries}
    assert shown | {item["name"] for entries in _named(files, "certificateRefs") for item in entries} <= leaves
    settings = {item["metadata"]["name"] for item in files if item.get("kind") == "ConfigMap"}
    lists = (*_named(files, "volumes"), _added(files, "volumes"))
    volumes = [item["configMap"] for some in lists for item in some if "configMap" in item]
    assert {item["name"] for item in (*_named(files, "configMapRef"), *volumes)} == settings
    common = system_images.read_images_yaml(system_images.COMMON)
    entries = system_images.read_images_yaml(setup.folder)
    built = [*entries, *(common[name] for entry in entries for name in entry.get("common", []))]
    names = {name for entry in built for name in entry.get("names", [])}
    on_every_node = {f"localhost/holdfast/{name}:1" for name in ("observer", "etcd", "traefik")}
    assert set(_named(files, "image")) <= names | on_every_node


@SETUP
def test_a_setup_is_small_enough_to_run_next_to_an_example_system(setup: ExampleSystem) -> None:
    asked = [
        int(container["resources"]["requests"]["cpu"].removesuffix("m")) * _size(workload)
        for workload in _workloads(setup).values()
        for container in _containers(setup, workload)
    ]
    assert 0 < sum(asked) <= 100  # thousandths of a processor; some 200 are free beside all reference systems


def test_setups_are_not_selected_unless_named() -> None:
    setups = set(systems.system_names(SETUPS))
    assert setups
    assert setups.isdisjoint([*systems.system_names(), *known_profiles()])


def test_a_setup_is_found_by_name_and_by_namespace() -> None:
    patroni = ExampleSystem("patroni", SETUPS)
    assert systems.find_by_names(["patroni", "postgres", "jewelry-shop"]) == [patroni, ExampleSystem("jewelry-shop")]
    assert systems.find_by_namespace("databases") == patroni
    assert patroni.up_option == "--with patroni"
    assert systems.find_by_namespace("jewelry-shop") == ExampleSystem("jewelry-shop")
    assert systems.find_by_namespace("somebody-elses") is None


def test_an_unknown_setup_is_rejected_with_the_valid_names(capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["up", "--with", "patrony"]) == ExitCode.UNKNOWN_SYSTEM
    told = capsys.readouterr().err
    assert "There is no set-up called 'patrony'. Choose one of: " in told
    assert "patroni" in told


@pytest.mark.parametrize(
    ("words", "names"),
    [
        ("", "jewelry-shop"),
        ("--system none", ""),
        ("--with patroni", "patroni"),
        ("--with patroni --with sentinel", "patroni sentinel"),
        ("--system hello-dd --with patroni", "hello-dd patroni"),
    ],
)
def test_only_what_is_named_is_built(words: str, names: str, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    built: list[ExampleSystem] = []
    monkeypatch.setenv("HOLDFAST_STATE", str(tmp_path / "state"))
    monkeypatch.setenv("HOLDFAST_PLATFORM", "embedded")
    monkeypatch.setattr(delivery, "images", lambda wanted, *_: built.extend(wanted))
    monkeypatch.setattr(delivery, "deploy_all", lambda *_: None)
    monkeypatch.setattr(EmbeddedProvider, "up", lambda _, __, image_sets: image_sets())
    assert cli.main(["up", *words.split()]) == ExitCode.OK
    assert [example.name for example in built] == names.split()


def test_a_setup_is_removed_without_its_cluster(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    removed: list[ExampleSystem] = []
    monkeypatch.setenv("HOLDFAST_STATE", str(tmp_path / "state"))
    monkeypatch.setattr(delivery, "remove", lambda example, _: removed.append(example))
    monkeypatch.setattr(EmbeddedProvider, "down", lambda *_, **__: pytest.fail("the cluster is to stay"))
    assert cli.main(["down", "--with", "patroni"]) == ExitCode.OK
    assert removed == [ExampleSystem("patroni", SETUPS)]


def test_status_lists_deployed_and_scaled_down_systems(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    where = MagicMock()
    where.platform.status.return_value = ClusterStatus("embedded", running=True, summary="ready")
    sleeping = {"metadata": {"annotations": {FORMER_REPLICAS_ANNOTATION: "3"}}}
    where.connect().list = lambda kind, namespace: [sleeping] if namespace == "databases" else []
    monkeypatch.setattr("holdfast.observer.agents.unversioned_observer_warnings", lambda _: [])
    monkeypatch.setattr("holdfast.commands.run_status.describe_runs", lambda _: ["run r1 in shop: active"])
    monkeypatch.setattr("holdfast.faults.intents.read_all", lambda _: [MagicMock(run="r1", target="db-0")])
    monkeypatch.setattr("holdfast.runner.platform_choice.choose_and_export", lambda _: MagicMock(cluster=where))
    monkeypatch.setattr(
        systems, "deployed_namespaces", lambda _: {"jewelry-shop": "jewelry-shop", "patroni": "databases"}
    )
    assert cli.main(["status"]) == ExitCode.OK
    shop, patroni, run, fault = capsys.readouterr().out.splitlines()[1:]
    assert run == "  run r1 in shop: active"
    assert "active fault of run r1: db-0" in fault
    assert "jewelry-shop  awake" in shop
    assert "patroni  asleep" in patroni


def test_setups_that_are_not_requested_are_scaled_to_zero(monkeypatch: pytest.MonkeyPatch) -> None:
    done: list[str] = []
    monkeypatch.setattr(
        delivery, "scale_to_zero", lambda of, *_: done.extend(f"sleep {example.name}" for example in of)
    )
    monkeypatch.setattr(delivery, "deploy", lambda example, *_: done.append(f"deliver {example.name}"))
    monkeypatch.setattr(delivery._Deployer, "is_up_to_date", lambda _: False)
    patroni, others = (
        ExampleSystem("patroni", SETUPS),
        [name for name in systems.system_names(SETUPS) if name != "patroni"],
    )
    delivery.deploy_all([ExampleSystem("jewelry-shop"), patroni], EmbeddedProvider(), ProgressReporter())
    assert done == [*(f"sleep {name}" for name in others), "deliver jewelry-shop", "deliver patroni"]


def test_an_operator_is_stopped_before_the_pods_that_it_would_recreate(monkeypatch: pytest.MonkeyPatch) -> None:
    asked: list[str] = []
    operator = {
        "kind": "Deployment",
        "metadata": {"name": "operator", "namespace": "orders", "labels": {LABEL: "cnpg"}},
    }
    operator["spec"] = {"replicas": 1, "selector": {"matchLabels": {LABEL: "cnpg"}}}

    def answer(_: object, arguments: list[str], **__: object) -> str:
        asked.append(" ".join(arguments))
        return json.dumps({"items": [operator]})

    fake_cluster_access(monkeypatch, answer)
    delivery.scale_to_zero([ExampleSystem("cnpg", SETUPS)], EmbeddedProvider(), ProgressReporter())
    first, then = asked[-2:]
    assert "wait --for=delete pods operator --timeout" in first
    assert "delete pods --ignore-not-found orders-1 orders-2 orders-3" in then


def test_custom_resources_are_separated_from_other_objects() -> None:
    named: Object = {"kind": "CustomResourceDefinition", "metadata": {}, "spec": {"names": {"kind": "Cluster"}}}
    cluster, space = {"kind": "Cluster", "metadata": {"namespace": "a"}}, {"kind": "Namespace", "metadata": {}}
    assert manifests.find_custom_resources([named, cluster, space]) == [cluster]
    assert manifests.find_cluster_scoped([named, cluster, space]) == [named]
