"""A website may be served by several Deployments, a StatefulSet, a DaemonSet, or whatever owns ReplicaSets or pods."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from pydantic import ValidationError

from holdfast.base.errors import Broken, Skipped
from holdfast.checks.autoscaler.autoscaler import requested_cores
from holdfast.checks.workloads import rollout
from holdfast.clusters.existing import ExistingProvider
from holdfast.kube import Json
from holdfast.observer.observer import HttpAnswer
from holdfast.profiles.workload import WorkloadSection
from holdfast.runner.needs import NeedsChecker
from holdfast.runner.tags import find
from holdfast.scenario.platform.workloads import Workload
from holdfast.scenario.world import World
from support.tests.checks.web.test_any_website import SPACE, Home, watch, world_of
from support.tests.explained import raises_explained
from support.tests.fakes.faults_fakes import waiting_pod

SITE = """
promises: [web]
cluster: {namespace: home}
workloads:
  server: {%s, port: 8000, service: notes}
web:
  notes: {url: "http://notes:8000", workloads: [server]}
"""
BOTH = "deployment: [notes, front], replicas: 4"
ON_NODES = ("desiredNumberScheduled", "currentNumberScheduled", "updatedNumberScheduled", "numberAvailable")


@pytest.fixture
def home() -> Home:
    return Home()


def served_by(folder: Path, home: Home, entry: str) -> World:
    return world_of(folder, home, SITE % entry)


def release_without_image(world: World, home: Home) -> rollout.Release:
    home.put(
        "pods", waiting_pod("new", {"app": "notes"}, {"name": "server", "image": rollout.missing_image("")}), SPACE
    )
    return rollout.release_defect(world, "a program that cannot be downloaded")


def owned_by(home: Home, kind: str, *, directly: bool) -> Json:
    """Another kind takes the place of the Deployment notes; gives what that was."""
    body, owners = home.objects.pop(("deployments", SPACE, "notes")), [{"kind": kind, "name": "notes"}]
    if directly:
        del home.objects["replicasets", SPACE, "notes"]
        for number in range(2):
            pod = home.objects["pods", SPACE, f"notes-{number}"]
            pod["metadata"]["ownerReferences"] = owners
            pod["spec"] |= body["spec"]["template"]["spec"]
    else:
        home.objects["replicasets", SPACE, "notes"] |= {"spec": body["spec"]}
        home.objects["replicasets", SPACE, "notes"]["metadata"]["ownerReferences"] = owners
    return body


def in_place(home: Home, kind: str) -> Json:
    body = owned_by(home, kind, directly=True)
    body["spec"]["updateStrategy"] = {"type": "RollingUpdate"}
    del body["status"]["conditions"]
    if kind == "DaemonSet":
        del body["spec"]["replicas"]
        body["status"] = dict.fromkeys(ON_NODES, 2) | {"observedGeneration": 1}
    home.put(f"{kind.lower()}s", body, SPACE)
    return body


def lacking(world: World) -> str:
    tag = find("needs.rollout")
    assert tag
    return NeedsChecker(world.installation.cluster, ExistingProvider([], ""), world.installation.profile).why_unmet(
        [tag]
    )


def pods(world: World) -> list[str]:
    return sorted(pod.name for pod in world.installation.parts.pods("server"))


@pytest.mark.parametrize(
    ("entry", "told"),
    [
        ({"deployment": []}, "name one of"),
        ({"deployment": "a", "owner": "Rollout/a"}, "name one of"),
        ({"owner": "site"}, "pattern"),
        ({"deployment": ["a", "Not a name"]}, "deployment"),
        ({"statefulset": ["a", "b"], "autoscaler": {"name": "a", "min": 1, "max": 2, "cpu_percent": 80}}, "several"),
    ],
)
def test_an_ambiguous_entry_is_rejected(entry: Json, told: str) -> None:
    with pytest.raises(ValidationError, match=told):
        WorkloadSection.model_validate(entry)


def test_a_list_of_one_name_is_that_name() -> None:
    assert WorkloadSection.model_validate({"deployment": ["a", "a"]}).deployment == "a"


def test_several_deployments_are_one_workload(tmp_path: Path, home: Home) -> None:
    world = served_by(tmp_path, home, BOTH)
    assert pods(world) == ["front-0", "front-1", "notes-0", "notes-1"]
    state = world.installation.parts.state("server")
    assert (state.name, state.desired, state.complaints()) == ("notes + front", 4, [])
    del home.objects["pods", SPACE, "front-1"]
    assert world.installation.parts.state("server").complaints()


def test_a_missing_deployment_among_several_is_reported(tmp_path: Path, home: Home) -> None:
    state = served_by(tmp_path, home, BOTH.replace("front", "canary")).installation.parts.state("server")
    assert not state.exists
    assert "canary" in str(state.complaints()[0])


def test_a_release_of_several_is_complete_only_with_the_last(tmp_path: Path, home: Home) -> None:
    world = served_by(tmp_path, home, BOTH)
    watch(world)
    world.things.put(rollout.release(world))
    changed = [bool(body["spec"]["template"]["metadata"]) for body in home.list("deployments", SPACE)]
    assert (changed, rollout.unfinished_rollouts(world)) == ([True, True, False], [])
    home.objects["deployments", SPACE, "front"]["status"]["updatedReplicas"] = 1
    assert rollout.unfinished_rollouts(world)


@pytest.mark.parametrize(("kind", "count"), [("StatefulSet", "updatedReplicas"), ("DaemonSet", "numberAvailable")])
def test_a_release_without_conditions_is_complete_by_its_counts(
    tmp_path: Path, home: Home, kind: str, count: str
) -> None:
    status = in_place(home, kind)["status"]
    world = served_by(tmp_path, home, f"{kind.lower()}: notes, replicas: 2")
    assert (lacking(world), world.installation.parts.state("server").complaints()) == ("", [])
    watch(world)
    world.things.put(rollout.release(world))
    rollout.assert_rollout_complete(world, 1)
    home.objects[f"{kind.lower()}s", SPACE, "notes"]["status"] = status | {count: 1}
    with raises_explained(Broken, headline="release.*not complete"):
        rollout.assert_rollout_complete(world, 0)


@pytest.mark.parametrize(("entry", "told"), [(BOTH, "3 of 4"), ("daemonset: notes, replicas: 2", "1 of 2")])
def test_every_old_pod_counts_while_a_version_cannot_start(tmp_path: Path, home: Home, entry: str, told: str) -> None:
    if entry != BOTH:
        in_place(home, "DaemonSet")
    home.objects["endpointslices", SPACE, "notes-x"]["endpoints"] += [
        {"addresses": [f"10.0.1.{n}"], "conditions": {"ready": True}} for n in range(2)
    ]
    world = served_by(tmp_path, home, entry)
    watch(world)
    world.things.put(release_without_image(world, home))
    del home.objects["pods", SPACE, "notes-1"]
    with raises_explained(Broken, detail=f"{told} old pods serve"):
        rollout.assert_rollout_stuck(world, 1)


def test_a_version_that_cannot_start_adds_nothing_that_a_self_heal_would_leave(tmp_path: Path, home: Home) -> None:
    in_place(home, "StatefulSet")
    world = served_by(tmp_path, home, "statefulset: notes, replicas: 2")
    watch(world)
    release = release_without_image(world, home)
    assert not home.get("statefulsets", "notes", SPACE)["spec"]["template"].get("metadata")
    home.mutations.clear()
    rollout.injector(world).end(release.injection)
    assert [mutation for mutation in home.mutations if "pods" in mutation] == ["delete pods new"]


@pytest.mark.parametrize("directly", [False, True], ids=["through a ReplicaSet", "directly"])
def test_an_unknown_kind_is_known_by_what_it_owns(tmp_path: Path, home: Home, directly: bool) -> None:
    owned_by(home, "Rollout", directly=directly)
    world = served_by(tmp_path, home, "owner: Rollout/notes, replicas: 2")
    assert (pods(world), world.installation.profile.entry("server").container) == (["notes-0", "notes-1"], "server")
    assert world.installation.parts.state("server").complaints() == []
    del home.objects["pods", SPACE, "notes-1"]
    assert world.installation.parts.state("server").complaints()


def test_the_next_replica_set_of_an_unknown_kind_is_found_too(tmp_path: Path, home: Home) -> None:
    owned_by(home, "Rollout", directly=False)["spec"]["selector"] = {
        "matchLabels": {"app": "notes", "rollouts-pod-template-hash": "6b8c"}
    }
    world = served_by(tmp_path, home, "owner: Rollout/notes, replicas: 2")
    assert world.installation.profile.entry("server").selector == "app=notes"


def test_a_workload_without_pods_is_not_given_foreign_ones(tmp_path: Path, home: Home) -> None:
    world = served_by(tmp_path, home, "owner: Rollout/notes")
    assert (pods(world), world.installation.parts.state("server").exists) == ([], False)


def test_an_unknown_kind_is_not_released(tmp_path: Path, home: Home) -> None:
    assert lacking(served_by(tmp_path, home, BOTH)) == ""
    owned_by(home, "Rollout", directly=False)
    world = served_by(tmp_path, home, "owner: Rollout/notes, replicas: 2")
    assert lacking(world).startswith("holdfast cannot release Rollout/notes")
    watch(world)
    with pytest.raises(Skipped, match="cannot release Rollout/notes"):
        rollout.release(world)
    assert home.mutations == []


@pytest.mark.parametrize("entry", [BOTH, "owner: Rollout/notes"])
def test_only_a_single_known_workload_is_scaled_down(tmp_path: Path, home: Home, entry: str) -> None:
    with pytest.raises(Skipped, match="cannot be scaled down"):
        served_by(tmp_path, home, entry).the(Workload, "server").scale_down_fault([], 10)


@pytest.mark.parametrize(
    ("ip", "more", "url"),
    [
        ("10.0.0.1", "", "http://10.0.0.1:8000/ready"),
        ("10.0.0.1", ", health_port: 9000", "http://10.0.0.1:9000/ready"),
        ("fd00::1", ", health_port: 9000", "http://[fd00::1]:9000/ready"),
    ],
)
def test_health_is_checked_at_its_own_port(tmp_path: Path, home: Home, ip: str, more: str, url: str) -> None:
    world = served_by(tmp_path, home, f"deployment: notes, health: /ready{more}")
    observer: Any = world.installation.observer
    observer.ask_http = lambda asked, **_: HttpAnswer(200 if asked == url else 404, {}, "", 0.0, "")
    assert world.the(Workload, "server").health_check_error(ip, 1, 8000) == ""
    assert world.the(Workload, "server").health_check_error("10.0.0.2", 1, 8000) == "fails its health check: 404"


def asking(cpu: str, **more: str) -> Json:
    return {"name": "any", "resources": {"requests": {"cpu": cpu}}, **more}


@pytest.mark.parametrize(
    ("spec", "cores"),
    [
        ({"containers": [asking("100m"), {"name": "modest"}]}, 0.1),
        ({"containers": [asking("100m"), asking("100m")]}, 0.2),
        (
            {"containers": [asking("100m")], "initContainers": [asking("50m", restartPolicy="Always"), asking("1")]},
            0.15,
        ),
        ({"containers": [asking("100m")], "resources": {"requests": {"cpu": "500m"}}}, 0.5),
    ],
    ids=["alone", "injected sidecar", "native sidecar", "request of the pod"],
)
def test_autoscaling_uses_the_cpu_requests_of_the_real_pod(
    tmp_path: Path, home: Home, spec: Json, cores: float
) -> None:
    home.objects["deployments", SPACE, "notes"]["spec"]["template"]["spec"]["containers"][1] |= asking("100m")
    for number in range(2):
        home.objects["pods", SPACE, f"notes-{number}"]["spec"] |= spec
    scaled = "deployment: notes, autoscaler: {name: notes, min: 2, max: 4, cpu_percent: 70}"
    assert requested_cores(served_by(tmp_path, home, scaled).installation) == pytest.approx(cores)
