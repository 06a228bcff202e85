"""Deployments and sabotages: which kubectl commands run, in which order, and when a system is recreated."""

from __future__ import annotations

import json
import time
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import MagicMock

import pytest

from holdfast.base.catalogue import promises
from holdfast.base.errors import Refusal
from holdfast.base.paths import shipped_dir
from holdfast.base.progress import ProgressReporter
from holdfast.clusters.base import NodeState
from holdfast.profiles import load_profile
from holdfast.profiles.workload import AtLeast
from holdfast.programs.commands import CommandFailed
from holdfast_lab import delivery, freshness, manifests, ownership, sabotage, secret_values
from holdfast_lab.embedded import system_images
from holdfast_lab.embedded.platform import EmbeddedProvider
from holdfast_lab.freshness import unready_reason
from holdfast_lab.systems import ALL, LABEL, ExampleSystem, all_systems, named
from support.tests.acceptance.conftest import SYSTEMS
from support.tests.lab.cluster_access import fake_cluster_access

SHOP = ExampleSystem("jewelry-shop")
ROOMS = ExampleSystem("two-rooms", SYSTEMS)
PODS = ("hall", "guest")

WHOLE = {"metadata": {"name": "django", "generation": 2}, "kind": "Deployment", "spec": {"replicas": 3}}
STATUS = {"replicas": 3, "readyReplicas": 3, "updatedReplicas": 3, "observedGeneration": 2}


def _workload(**status: int) -> dict[str, Any]:
    return {**WHOLE, "status": {**STATUS, **status}}


@pytest.mark.parametrize(
    ("item", "complaint"),
    [
        (_workload(), ""),
        (_workload(readyReplicas=2), "has 2 of 3 replicas ready"),
        (_workload(updatedReplicas=1), "has 3 of 3 replicas ready"),
        (_workload(replicas=4), "has 3 of 3 replicas ready"),
        (_workload(observedGeneration=1), "has not been reconciled by its controller yet"),
        ({"kind": "Job", "metadata": {}, "status": {}}, "has not finished"),
        ({"kind": "Job", "metadata": {}, "status": {"succeeded": 1}}, ""),
    ],
    ids=["whole", "one lacks", "old revision", "one too many", "not looked at", "job runs", "job done"],
)
def test_the_reason_why_a_workload_is_not_ready_is_reported(item: dict[str, Any], complaint: str) -> None:
    assert unready_reason(item) == complaint


def test_a_pod_status_from_before_a_power_cut_does_not_count_as_ready(monkeypatch: pytest.MonkeyPatch) -> None:
    started = "2026-01-02T10:00:00Z"
    pod = {
        "kind": "Pod",
        "metadata": {"name": "django-1"},
        "spec": {"nodeName": "holdfast-2"},
        "status": {
            "phase": "Running",
            "conditions": [{"type": "Ready", "status": "True"}],
            "containerStatuses": [{"state": {"running": {"startedAt": started}}}],
        },
    }
    others = [{**pod, "metadata": {"name": "stranger-1"}}, {**pod, "spec": {"nodeName": "holdfast-1"}}]
    listed = json.dumps({"items": [_workload(), pod, *others]})
    fake_cluster_access(monkeypatch, lambda *_, **__: listed)
    platform = MagicMock()
    start = freshness.to_unix_time(started)

    def lacking(since: float) -> list[str]:
        platform.nodes.return_value = [NodeState("holdfast-2", powered=True, detail="", since=since)]
        system = ExampleSystem("jewelry-shop")
        monkeypatch.setitem(system.delivery, "wait_for", ["Deployment/django"])
        return delivery._Deployer(system, platform).readiness_problems()

    assert lacking(since=start - 5) == []  # seconds
    assert lacking(since=start + 5) == ["django-1 has not become ready since its node was powered on"]
    assert lacking(since=0.0) == []


@pytest.mark.parametrize(
    ("complaints", "powered_s_ago", "by_itself"),
    [
        (["django-1 has not become ready since its node was powered on"], 5.0, True),
        (["django has 1 of 3 replicas ready"], 5.0, True),
        (["django has 1 of 3 replicas ready"], 3600.0, False),  # nothing has happened for an hour: mend it
        (["django is missing"], 5.0, False),  # nobody brings back what was removed
        (["django-1 has not become ready since its node was powered on", "nginx is missing"], 5.0, False),
        ([], 5.0, False),
    ],
)
def test_a_system_that_is_restarting_is_awaited_and_not_redeployed(
    complaints: list[str], powered_s_ago: float, by_itself: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    platform = MagicMock()
    since = time.time() - powered_s_ago
    platform.nodes.return_value = [NodeState("holdfast-2", powered=True, detail="", since=since)]
    monkeypatch.setattr(delivery._Deployer, "readiness_problems", lambda _: complaints)
    assert delivery._Deployer(SHOP, platform).is_recovering_from_power_cut() is by_itself


def test_no_restart_is_awaited_if_the_power_on_times_are_unknown(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    platform = MagicMock()
    platform.nodes.return_value = [NodeState("moon", powered=True, detail="")]
    monkeypatch.setattr(delivery._Deployer, "readiness_problems", lambda _: ["django has 1 of 3 replicas ready"])
    assert not delivery._Deployer(SHOP, platform).is_recovering_from_power_cut()


class FakeKubectl:
    """Records kubectl commands, and simulates one namespace with the given annotations."""

    def __init__(self, **annotations: str) -> None:
        self.calls: list[str] = []
        self.annotations = annotations
        self.namespace: dict[str, Any] = {"name": "jewelry-shop", "labels": {LABEL: "jewelry-shop"}}
        self.workloads: list[dict[str, Any]] = []
        self.failing = ""
        self.stdin = ""  # the most recent input

    def __call__(self, _: object, arguments: list[str], *, stdin: str | None = None, **__: object) -> str:
        command_line = " ".join(arguments)
        self.calls.append(command_line)
        self.stdin = stdin or self.stdin
        if self.failing and self.failing in command_line:
            raise CommandFailed(["kubectl"], 1, "it does not want to")
        if "get namespaces" in command_line:
            return json.dumps({"items": [{"metadata": {**self.namespace, "annotations": self.annotations}}]})
        if "get deployments,statefulsets" in command_line:
            return json.dumps({"items": self.workloads})
        if "get pods" in command_line:
            return json.dumps({"items": [{"metadata": {"name": f"{app}-1", "labels": {"app": app}}} for app in PODS]})
        settings = {"data": {"bootstrap.yml": "bootstrap: {dcs: {ttl: 20}}"}}
        return json.dumps(settings) if "get configmap " in command_line else '{"items": []}'


@pytest.fixture
def fake_kubectl(monkeypatch: pytest.MonkeyPatch) -> FakeKubectl:
    fake = FakeKubectl()
    fake_cluster_access(monkeypatch, fake)
    monkeypatch.setattr(system_images, "of_system", lambda *_: [SimpleNamespace(key=lambda: "build-2")])
    return fake


def _deployer() -> delivery._Deployer:
    return delivery._Deployer(SHOP, EmbeddedProvider())


def test_a_system_is_recreated_after_an_interrupted_proof(fake_kubectl: FakeKubectl) -> None:
    fake_kubectl.annotations = {delivery.SABOTAGE_ANNOTATION: "JS-S-28"}
    assert "JS-S-28" in _deployer()._reason_to_recreate()


def test_a_system_with_images_from_another_build_is_recreated(fake_kubectl: FakeKubectl) -> None:
    fake_kubectl.annotations = {delivery.MANIFESTS_ANNOTATION: "1", delivery.IMAGES_ANNOTATION: "build-1"}
    assert _deployer()._reason_to_recreate() == "is running images from a different build"


def test_a_system_from_this_build_is_repaired_in_place(
    fake_kubectl: FakeKubectl, monkeypatch: pytest.MonkeyPatch
) -> None:
    fake_kubectl.annotations = {delivery.MANIFESTS_ANNOTATION: "1", delivery.IMAGES_ANNOTATION: "build-2"}
    assert _deployer()._reason_to_recreate() == "has a missing or expiring certificate"
    made = secret_values.generate_missing(SHOP.secrets, {}, SHOP.namespace)
    monkeypatch.setattr(delivery._Deployer, "_read_secrets", lambda _: made)
    assert _deployer()._reason_to_recreate() == ""


def test_the_restore_namespace_is_removed_with_its_system(monkeypatch: pytest.MonkeyPatch) -> None:
    own = {"name": "jewelry-shop", "labels": {LABEL: "jewelry-shop"}}
    made = manifests._restore_namespace(SHOP)["metadata"]
    assert (made["name"], made["labels"]["holdfast.dev/restores"]) == ("jewelry-shop-restore", "jewelry-shop")
    theirs = {"name": "team-restore", "labels": {"holdfast.dev/restores": "jewelry-shop"}}
    run = MagicMock(return_value='{"items": []}')
    fake_cluster_access(monkeypatch, run)
    monkeypatch.setattr(delivery._Deployer, "_all_namespaces", lambda _: [own, made, theirs])
    _deployer().remove()
    assert run.call_args.args[1][:5] == ("delete", "namespace", own["name"], made["name"], "--ignore-not-found")
    ownership.require_no_foreign_namespace([own, made, theirs], SHOP)
    with pytest.raises(Refusal, match="needs the namespace jewelry-shop-restore"):
        ownership.require_no_foreign_namespace([own, theirs | {"name": made["name"]}], SHOP)


def test_a_kubectl_failure_raises_a_refusal_with_its_output(fake_kubectl: FakeKubectl) -> None:
    fake_kubectl.failing = "delete namespace"
    with pytest.raises(Refusal, match="it does not want to"):
        _deployer().remove()


def _broken(kind: str, *steps: dict[str, Any]) -> sabotage.Sabotage:
    return sabotage.Sabotage("JS-S-99", "something", kind, ["JS-101"], "the cause", steps=steps)


@pytest.fixture
def saboteur(fake_kubectl: FakeKubectl, monkeypatch: pytest.MonkeyPatch) -> sabotage.Saboteur:
    monkeypatch.setattr(delivery, "deploy", lambda *_, **__: fake_kubectl.calls.append("(delivered)"))
    return sabotage.Saboteur(SHOP, EmbeddedProvider(), ProgressReporter())


def test_several_variants_are_deployed_and_applied_together(
    fake_kubectl: FakeKubectl, saboteur: sabotage.Saboteur, monkeypatch: pytest.MonkeyPatch
) -> None:
    delivered: list[tuple[ExampleSystem, str]] = []
    monkeypatch.setattr(delivery, "deploy", lambda system, *_, sabotage_id="": delivered.append((system, sabotage_id)))
    known = sabotage.catalogue(SHOP)
    both = sabotage.combine_variants([known["JS-H-04"], known["JS-H-05"], known["JS-H-12"]])
    saboteur.apply(both)
    assert delivered == [(SHOP.as_variant("JS-H-05", "JS-H-12"), "JS-H-04+JS-H-05+JS-H-12")]
    changes = [
        command_line for command_line in fake_kubectl.calls if " patch " in command_line or " restart " in command_line
    ]
    assert len(changes) == 4
    assert all(command_line.startswith("--namespace jewelry-shop-b ") for command_line in changes), "there it lives now"
    fake_kubectl.calls.clear()
    saboteur.remove(both)
    assert any("delete namespace jewelry-shop" in command_line for command_line in fake_kubectl.calls)


def test_a_script_is_piped_to_a_command_in_a_pod_with_a_timeout(
    fake_kubectl: FakeKubectl, saboteur: sabotage.Saboteur
) -> None:
    saboteur.apply(sabotage.catalogue(SHOP)["JS-H-02"])
    (command_line,) = [command_line for command_line in fake_kubectl.calls if " exec " in command_line]
    assert command_line.endswith("exec -i -c sentinel statefulset/redis-sentinel -- timeout 180 bash -s redis-1")
    assert "SENTINEL" in fake_kubectl.stdin


def test_the_namespace_is_annotated_before_a_sabotage_is_applied(
    fake_kubectl: FakeKubectl, saboteur: sabotage.Saboteur
) -> None:
    saboteur.apply(_broken("switch", {"switch": "keep_stock"}))
    assert "annotate" in fake_kubectl.calls[0]
    assert "JS-S-99" in fake_kubectl.calls[0]
    assert any("keep_stock" in command_line for command_line in fake_kubectl.calls)
    assert [command_line for command_line in fake_kubectl.calls if "rollout restart" in command_line]


def test_the_pods_without_probes_are_rolled_out_before_their_startup_is_delayed(
    fake_kubectl: FakeKubectl, saboteur: sabotage.Saboteur
) -> None:
    saboteur.apply(sabotage.catalogue(SHOP)["JS-S-38"])
    changes = [call.split()[2:4] for call in fake_kubectl.calls if " patch " in call or " rollout " in call]
    assert changes == [["patch", "deployment"], ["rollout", "status"], ["patch", "configmap"]]


def test_a_switch_is_turned_off_again(fake_kubectl: FakeKubectl, saboteur: sabotage.Saboteur) -> None:
    saboteur.remove(_broken("switch", {"switch": "keep_stock"}))
    assert any('"SHOP_SWITCH": ""' in command_line for command_line in fake_kubectl.calls)
    assert not any("delete namespace" in command_line for command_line in fake_kubectl.calls)


def test_reverting_restores_a_setting(fake_kubectl: FakeKubectl, saboteur: sabotage.Saboteur) -> None:
    changed = _broken("live", {"settings": {"UNKNOWN_BEFORE": "1"}})
    saboteur.apply(changed)
    saboteur.remove(changed)
    patches = [
        command_line.partition("--patch=")[2] for command_line in fake_kubectl.calls if " patch " in command_line
    ]
    assert patches == ['{"data": {"UNKNOWN_BEFORE": "1"}}', '{"data": {"UNKNOWN_BEFORE": null}}']
    assert not any("delete namespace" in command_line for command_line in fake_kubectl.calls)


def test_reverting_restores_the_deployed_database_settings(
    fake_kubectl: FakeKubectl, saboteur: sabotage.Saboteur
) -> None:
    assert saboteur._original_database_config({"database_config": {"ttl": 80, "pause": True}}) == {
        "ttl": 20,
        "pause": None,
    }
    deep = {"postgresql": {"parameters": {"synchronous_commit": "local"}}}
    assert saboteur._original_database_config({"database_config": deep}) == {
        "postgresql": {"parameters": {"synchronous_commit": None}}
    }


def test_reverting_deletes_created_objects(fake_kubectl: FakeKubectl, saboteur: sabotage.Saboteur) -> None:
    changed = _broken("live", {"create": {"kind": "PodDisruptionBudget", "metadata": {"name": "strict"}}})
    saboteur.apply(changed)
    assert fake_kubectl.calls[-1].endswith("--namespace jewelry-shop create -f -")
    created, fake_kubectl.stdin = fake_kubectl.stdin, ""
    saboteur.remove(changed)
    assert "strict" in created
    assert fake_kubectl.stdin == created
    assert [
        command_line.partition("delete ")[2] for command_line in fake_kubectl.calls if "delete " in command_line
    ] == ["--ignore-not-found -f -"]


def test_reverting_a_patch_removes_the_system(fake_kubectl: FakeKubectl, saboteur: sabotage.Saboteur) -> None:
    saboteur.remove(_broken("live", {"patch": {"kind": "service", "name": "redis", "body": {}}}))
    assert "delete namespace" in fake_kubectl.calls[-1]


@pytest.mark.parametrize("system", all_systems(), ids=lambda system: system.name)
def test_every_sabotage_is_valid_and_names_existing_promises(system: ExampleSystem, tmp_path: Path) -> None:
    for entry in sabotage.catalogue(system).values():
        assert entry.steps or entry.restart or entry.overlays or entry.profile, entry.id
        assert all((system.folder / "sabotages" / overlay).is_dir() for overlay in entry.overlays), entry.id
        harmless = "-H-" in entry.id
        assert bool(entry.must_fail) is bool(entry.named_cause) is not harmless, entry.id
        usual = system.as_variant(*entry.overlays).profile(tmp_path)
        promised = load_profile(str(shipped_dir() / entry.profile) if entry.profile else usual).promises
        assert {promises()[promise_id].system for promise_id in entry.must_fail} <= {*promised, "suite"}, entry.id


def _harmless() -> list[tuple[ExampleSystem, sabotage.Sabotage]]:
    found = [(system, variant) for system in named(ALL) for variant in sabotage.catalogue(system).values()]
    return [(system, variant) for system, variant in found if not variant.must_fail]


def _patches(variant: sabotage.Sabotage) -> list[dict[str, Any]]:
    return [step["patch"] for step in variant.steps if "patch" in step]


def test_a_harmless_settings_change_restarts_every_workload_that_reads_them() -> None:
    for system, variant in _harmless():
        switches = system.delivery["switches"]
        if any((patch["kind"], patch["name"]) == ("configmap", switches["configmap"]) for patch in _patches(variant)):
            assert set(variant.restart) == set(switches["read_by"]), (
                f"{variant.id}: others would work with old settings"
            )


def test_a_harmless_replica_count_is_allowed_by_the_profile() -> None:
    for system, variant in _harmless():
        profile = load_profile(str(shipped_dir() / variant.profile) if variant.profile else system.name)
        for patch in _patches(variant):
            if patch.get("type") != "json" and "replicas" in patch["body"].get("spec", {}):
                parts, number = profile.entries.values(), patch["body"]["spec"]["replicas"]
                (part,) = [part for part in parts if patch["name"] in (part.deployment, part.statefulset)]
                allowed = isinstance(part.replicas, AtLeast) or part.replicas == number
                assert allowed, f"{variant.id}: {part.name} must have {part.replicas}"


def test_a_replica_count_outside_the_system_is_recorded_before_scaling(
    fake_kubectl: FakeKubectl, saboteur: sabotage.Saboteur
) -> None:
    broken = _broken("live", {"scale": {"namespace": "kube-system", "name": "metrics-server", "size": 0}})
    saboteur.apply(broken)
    written = next(
        place
        for place, command_line in enumerate(fake_kubectl.calls)
        if delivery.ORIGINAL_REPLICAS_ANNOTATION in command_line
    )
    changed = next(place for place, command_line in enumerate(fake_kubectl.calls) if "--replicas=0" in command_line)
    assert written < changed
    assert "--namespace kube-system" in fake_kubectl.calls[changed]
    saboteur.remove(broken)
    assert not any("delete namespace" in command_line for command_line in fake_kubectl.calls)


def test_replica_counts_changed_by_a_sabotage_are_restored(monkeypatch: pytest.MonkeyPatch) -> None:
    calls: list[str] = []
    item = {
        "metadata": {
            "name": "m",
            "namespace": "kube-system",
            "annotations": {delivery.ORIGINAL_REPLICAS_ANNOTATION: "2"},
        }
    }
    other = {"metadata": {"name": "n", "namespace": "kube-system"}}

    def answer(_: object, arguments: list[str], **__: object) -> str:
        calls.append(" ".join(arguments))
        return json.dumps({"items": [item, other]}) if arguments[0] == "get" else ""

    fake_cluster_access(monkeypatch, answer)
    delivery.restore_replica_counts(EmbeddedProvider())
    assert calls[1] == "--namespace kube-system scale deployment/m --replicas=2"
    assert not any("deployment/n" in command_line for command_line in calls)


def test_the_namespace_is_labelled_with_its_system(monkeypatch: pytest.MonkeyPatch) -> None:
    rendered = "{kind: Namespace, metadata: {name: two-rooms}}\n---\n{kind: Service, metadata: {name: hall}}"
    fake_cluster_access(monkeypatch, lambda *_, **__: rendered)
    namespace, service = delivery._Deployer(ROOMS, EmbeddedProvider()).rendered()
    assert namespace["metadata"]["labels"] == {LABEL: "two-rooms"}
    assert "labels" not in service["metadata"]


def test_a_variant_in_a_namespace_of_its_own_is_found_and_removed(fake_kubectl: FakeKubectl) -> None:
    variant = ROOMS.as_variant("TR-H-01")
    assert (variant.namespace, ROOMS.namespace) == ("two-rooms-b", "two-rooms")
    assert variant.delivery["kustomization"] == "manifests", "what a variant does not say stays as it is"
    assert (variant.prefixed_name("Deployment/hall"), variant.prefixed_name("settings")) == (
        "Deployment/b-hall",
        "b-settings",
    )
    fake_kubectl.namespace = {"name": "two-rooms-b", "labels": {LABEL: "two-rooms"}}
    fake_kubectl.annotations = {delivery.SABOTAGE_ANNOTATION: "TR-H-01"}
    deployer = delivery._Deployer(ROOMS, EmbeddedProvider())
    assert "TR-H-01" in deployer._reason_to_recreate()
    deployer.remove()
    assert "delete namespace two-rooms-b" in fake_kubectl.calls[-1]


def test_switches_are_written_to_the_configured_configmap(fake_kubectl: FakeKubectl) -> None:
    sabotage.Saboteur(ROOMS, EmbeddedProvider(), ProgressReporter()).apply(_broken("switch", {"switch": "dark"}))
    assert any(
        "patch configmap settings" in command_line and '{"SABOTAGE": "dark"}' in command_line
        for command_line in fake_kubectl.calls
    )
    assert [command_line for command_line in fake_kubectl.calls if "rollout restart" in command_line] == [
        "--namespace two-rooms rollout restart deployment/hall"
    ]
