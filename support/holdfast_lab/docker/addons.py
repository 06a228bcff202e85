"""Adds to a kind or k3d cluster what the examples need: an ingress controller, zones and, optionally, metrics."""

from __future__ import annotations

import json
from collections.abc import Sequence
from contextlib import suppress

from holdfast.programs.commands import CommandFailed
from holdfast_lab import kubectl
from holdfast_lab.addons import METRICS, TRAEFIK, has_metrics, optional_images
from holdfast_lab.folders import Folders
from holdfast_lab.provider import LabProvider
from holdfast_lab.recipes import PREFIX, ImageSet, Recipe

PUBLIC_TRAEFIK_IMAGE = "traefik:v3.7"
# Built, so that Docker pulls it once and with the user's mirrors, and not each node by itself.
_TRAEFIK = Recipe([f"{PREFIX}/traefik:1"], f'FROM {PUBLIC_TRAEFIK_IMAGE}\nENTRYPOINT ["traefik"]\n')
_IS_CONTROL_PLANE = {"key": "node-role.kubernetes.io/control-plane", "operator": "Exists"}
_ON_CONTROL_PLANE = {
    "nodeAffinity": {
        "requiredDuringSchedulingIgnoredDuringExecution": {
            "nodeSelectorTerms": [{"matchExpressions": [_IS_CONTROL_PLANE]}]
        }
    }
}


def image_sets() -> list[ImageSet]:
    """Return the images of the add-ons."""
    return [ImageSet("traefik", [_TRAEFIK]), *optional_images(Folders.for_current_user())]


def install(platform: LabProvider) -> None:
    """Apply the ingress controller, and metrics-server if it has been built. Raises CommandFailed."""
    files = [TRAEFIK]
    if has_metrics(Folders.for_current_user()):
        files.append(METRICS)
    manifests = "\n---\n".join(file.read_text() for file in files)
    kubectl.run(platform, ["apply", "--server-side", "--force-conflicts", "-f", "-"], stdin=manifests)


def configure_new_cluster(platform: LabProvider, nodes: Sequence[str]) -> None:
    """Make each node a zone, and keep the cluster's own DNS and network from causing outages. Raises CommandFailed."""
    for number, node in enumerate(nodes, 1):
        kubectl.run(platform, ["label", "--overwrite", "node", node, f"topology.kubernetes.io/zone=zone-{number}"])
    # No fault of a single node hits the control plane. Queries to a DNS pod on a lost node would time out.
    _patch_pods(platform, "deployment/coredns", {"affinity": _ON_CONTROL_PLANE})
    if platform.name == "kind":
        # Up to kind 0.32, kindnet checks every new connection against the NetworkPolicies with a tenth of a core.
        unlimited = {"name": "kindnet-cni", "resources": {"limits": None}}
        _patch_pods(platform, "daemonset/kindnet", {"containers": [unlimited]})


def raise_provisioner_rate_limit(platform: LabProvider) -> None:
    """Let kind's volume provisioner send more than five API requests a second, which it needs to poll its helper pods.

    Do nothing if it is too old to have the flags, or is not running: volumes are then only created more slowly.
    """
    if platform.name != "kind":
        return
    name, namespace = "local-path-provisioner", "local-path-storage"
    show_help = ["exec", f"deployment/{name}", "--pod-running-timeout=1s", "--", name, "start", "--help"]
    with suppress(CommandFailed):
        if "--kube-client-qps" in kubectl.run(platform, [f"--namespace={namespace}", *show_help]):
            container = {"name": name, "args": ["--kube-client-qps=50", "--kube-client-burst=100"]}
            _patch_pods(platform, f"deployment/{name}", {"containers": [container]}, namespace)


def _patch_pods(
    platform: LabProvider, workload: str, pod_spec: dict[str, object], namespace: str = "kube-system"
) -> None:
    patch = json.dumps({"spec": {"template": {"spec": pod_spec}}})
    kubectl.run(platform, [f"--namespace={namespace}", "patch", workload, f"--patch={patch}"])
