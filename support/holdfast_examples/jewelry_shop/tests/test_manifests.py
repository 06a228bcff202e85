"""Checks that the manifests are consistent: sizes fit the quota, references resolve, and Secrets exist."""

from __future__ import annotations

from functools import cache
from pathlib import Path
from typing import Any

import yaml

HOME = Path(__file__).parents[1]
WORKLOADS = ("Deployment", "StatefulSet", "Job")
# Factors by unit suffix. Memory is counted in Mi, and CPU in millicores.
MEMORY = {"Mi": 1, "Gi": 1024}
# The share of each quota that must stay free at the largest size, for holdfast's own small pods.
LEFT_AT_LEAST = 0.1
Object = dict[str, Any]


@cache
def _documents() -> list[Object]:
    listed = yaml.safe_load((HOME / "manifests" / "kustomization.yaml").read_text())["resources"]
    return [d for name in listed for d in yaml.safe_load_all((HOME / "manifests" / name).read_text())]


def _of_kind(*kinds: str) -> list[Object]:
    return [document for document in _documents() if document["kind"] in kinds]


def _containers(*workloads: Object) -> list[Object]:
    all_containers = []
    for workload in workloads:
        containers = workload["spec"]["template"]["spec"]["containers"]
        for sidecar in containers[1:]:
            assert {"securityContext", "imagePullPolicy"} <= sidecar.keys(), "the common patches do not reach sidecars"
        all_containers += containers
    return all_containers


def _cpu(text: str) -> int:
    return int(text[:-1]) if text.endswith("m") else int(float(text) * 1000)


def _memory(text: str) -> int:
    return int(text[:-2]) * MEMORY[text[-2:]]


def _max_pods(workload: Object) -> int:
    """Return a workload's largest number of pods, including the surge pod of a rolling update."""
    if workload["kind"] == "Job":
        return 1
    size: int = workload["spec"]["replicas"]
    for autoscaler in _of_kind("HorizontalPodAutoscaler"):
        if autoscaler["spec"]["scaleTargetRef"]["name"] == workload["metadata"]["name"]:
            size = autoscaler["spec"]["maxReplicas"]
    rolling = workload["kind"] == "Deployment" and workload["spec"]["strategy"]["type"] == "RollingUpdate"
    return size + (1 if rolling else 0)


def _total_resources(section: str, resource: str) -> int:
    read = _cpu if resource == "cpu" else _memory
    return sum(
        _max_pods(w) * read(c["resources"][section][resource]) for w in _of_kind(*WORKLOADS) for c in _containers(w)
    )


def test_the_quota_has_room_for_the_largest_size_and_a_tenth_more():
    hard = _of_kind("ResourceQuota")[0]["spec"]["hard"]
    claims = [w for w in _of_kind("StatefulSet") for _ in range(w["spec"]["replicas"])]
    storage = sum(
        _memory(w["spec"]["volumeClaimTemplates"][0]["spec"]["resources"]["requests"]["storage"]) for w in claims
    )
    needs = {
        "pods": (sum(map(_max_pods, _of_kind(*WORKLOADS))), int(hard["pods"])),
        "requests.cpu": (_total_resources("requests", "cpu"), _cpu(hard["requests.cpu"])),
        "limits.cpu": (_total_resources("limits", "cpu"), _cpu(hard["limits.cpu"])),
        "requests.memory": (_total_resources("requests", "memory"), _memory(hard["requests.memory"])),
        "limits.memory": (_total_resources("limits", "memory"), _memory(hard["limits.memory"])),
        "persistentvolumeclaims": (len(claims), int(hard["persistentvolumeclaims"])),
        "requests.storage": (storage, _memory(hard["requests.storage"])),
        "services": (len(_of_kind("Service")), int(hard["services"])),
    }
    assert {line: need for line, (need, allowed) in needs.items() if need > allowed * (1 - LEFT_AT_LEAST)} == {}


def test_every_replicated_workload_is_spread_across_nodes():
    """A soft constraint is not enough: rescheduling can put both proxy pods on the node that is lost next."""
    for workload in _of_kind("Deployment", "StatefulSet"):
        if workload["spec"]["replicas"] > 1:
            (spread,) = workload["spec"]["template"]["spec"]["topologySpreadConstraints"]
            labels = workload["spec"]["template"]["metadata"]["labels"]
            assert spread["labelSelector"]["matchLabels"].items() <= labels.items(), workload["metadata"]["name"]
            constraint = {name: value for name, value in spread.items() if name != "labelSelector"}
            assert constraint == {
                "maxSkew": 1,
                "topologyKey": "kubernetes.io/hostname",
                "whenUnsatisfiable": "DoNotSchedule",
                "nodeTaintsPolicy": "Honor",  # a lost node is tainted, so its pods can move to other nodes
            }, workload["metadata"]["name"]


def test_every_secret_that_a_pod_uses_is_created_at_deployment():
    made = yaml.safe_load((HOME / "secrets.yaml").read_text())
    patches = yaml.safe_load((HOME / "manifests" / "shop-settings.yaml").read_text())
    member = yaml.safe_load((HOME.parent / "common" / "manifests" / "patroni" / "member.yaml").read_text())
    places = [container.get("env", []) for container in _containers(member, *_of_kind(*WORKLOADS))]
    places += [patch["value"] for patch in patches if patch["path"].endswith("/env")]
    taken = {
        (reference["name"], reference["key"])
        for place in places
        for variable in place
        if (reference := variable.get("valueFrom", {}).get("secretKeyRef"))
    }
    backup = yaml.safe_load((HOME / "manifests" / "backup-member.yaml").read_text())
    volumes = [
        volume for w in [backup, *_of_kind(*WORKLOADS)] for volume in w["spec"]["template"]["spec"].get("volumes", [])
    ]
    # The restored copy mounts pgbackrest-restore.
    mounted = {volume["secret"]["secretName"] for volume in volumes if "secret" in volume} | {"pgbackrest-restore"}
    taken |= {(name, key) for name in mounted for key in made[name]}
    assert taken == {(name, key) for name, keys in made.items() for key in keys}


def test_deployment_waits_for_every_workload():
    waited = set(yaml.safe_load((HOME / "delivery.yaml").read_text())["wait_for"])
    assert waited == {f"{w['kind']}/{w['metadata']['name']}" for w in _of_kind(*WORKLOADS)}


def test_every_image_is_built():
    common = yaml.safe_load((HOME.parent / "common" / "images.yaml").read_text())
    entries = yaml.safe_load((HOME / "images.yaml").read_text())
    entries += [common[name] for entry in entries for name in entry.get("common", [])]
    built = {name for entry in entries for name in entry.get("names", [])}
    assert {container["image"] for container in _containers(*_of_kind(*WORKLOADS))} <= built


def test_every_service_policy_and_budget_reaches_a_workload():
    pods = [w["spec"]["template"]["metadata"]["labels"] for w in _of_kind(*WORKLOADS)]
    pods += [
        labels | {"spilo-role": role} for labels in pods if "cluster-name" in labels for role in ("master", "replica")
    ]
    selectors = [s["spec"]["selector"] for s in _of_kind("Service") if "selector" in s["spec"]]
    selectors += [b["spec"]["selector"]["matchLabels"] for b in _of_kind("PodDisruptionBudget")]
    selectors += [n["spec"]["podSelector"].get("matchLabels", {}) for n in _of_kind("NetworkPolicy")]
    for selector in selectors:
        assert any(selector.items() <= labels.items() for labels in pods), selector


def test_every_object_that_a_sabotage_changes_exists():
    existing = {(d["kind"].lower(), d["metadata"]["name"]) for d in _documents()}
    existing |= {("secret", name) for name in yaml.safe_load((HOME / "secrets.yaml").read_text())}
    for entry in yaml.safe_load((HOME / "sabotages" / "catalogue.yaml").read_text()):
        for step in entry.get("steps", []):
            if change := step.get("patch") or step.get("delete"):
                assert (change["kind"], change["name"]) in existing, entry["id"]
        restarted = {tuple(workload.lower().split("/")) for workload in entry.get("restart", [])}
        assert restarted <= existing, entry["id"]


def test_no_manifest_but_the_kustomization_names_the_namespace():
    for document in _documents():
        assert "namespace" not in document["metadata"], document["metadata"]["name"]
