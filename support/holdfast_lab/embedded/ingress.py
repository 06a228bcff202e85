"""The Ingress controller of the compiled route: Contour's stock manifests, with a few changes."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

from holdfast_lab import programs
from holdfast_lab.folders import Folders

# Envoy logs only 5xx responses: applications write their own access logs.
_ACCESS_LOG_SETTING = "\naccesslog-level: critical\n"
# Probe readiness every second, to recover quickly after a power cut. Upstream waits 15 s, then probes every 10 or 4 s.
_PROBE_TIMING = {"initialDelaySeconds": 0, "periodSeconds": 1}
# Ingress classes, the default one first. The second proves that no check depends on the name of a class.
_CLASSES = ("contour", "public")


def upstream_manifests(folders: Folders) -> Path:
    """Return the folder of Contour's upstream manifests."""
    return programs.manifests_of(programs.CONTOUR, programs.CONTOUR_MODULE, "examples/contour", folders)


def manifests(folders: Folders, control_plane: str = "") -> Iterator[dict[str, Any]]:
    """Yield Contour's Kubernetes objects. If `control_plane` gives that node's IP address, pin Contour to it."""
    for path in sorted(upstream_manifests(folders).glob("0*.yaml")):
        for document in yaml.safe_load_all(path.read_text()):
            if document:
                manifest = adapt_manifest(document)
                yield pin_to_control_plane(control_plane, manifest) if control_plane else manifest
    for name in _CLASSES:
        annotations = {"ingressclass.kubernetes.io/is-default-class": str(name == _CLASSES[0]).lower()}
        yield {
            "apiVersion": "networking.k8s.io/v1",
            "kind": "IngressClass",
            "metadata": {"name": name, "annotations": annotations},
            "spec": {"controller": "projectcontour.io/ingress-controller"},
        }


def adapt_manifest(document: dict[str, Any]) -> dict[str, Any]:
    """Adapt one of Contour's upstream manifests, in place, to a cluster without a registry or a load balancer."""
    if document["kind"] == "Service":
        # No load balancer here; Envoy listens on ports 80 and 443 of every node.
        document["spec"].pop("externalTrafficPolicy", None)
        document["spec"]["type"] = "ClusterIP"
    if document["kind"] == "ConfigMap" and "contour.yaml" in document.get("data", {}):
        document["data"]["contour.yaml"] += _ACCESS_LOG_SETTING
    template = document.get("spec", {}).get("template")
    if template and "spec" in template:
        pod = template["spec"]
        if document["kind"] == "DaemonSet":
            # With the upstream 300 s, the old Envoy would hold its port for that long in every rollout.
            pod["terminationGracePeriodSeconds"] = 5
        for container in [*pod.get("initContainers", []), *pod["containers"]]:
            name = "envoy" if "envoy" in container["image"] else "contour"
            container |= {"image": f"localhost/holdfast/{name}:1", "imagePullPolicy": "Never"}
            if "serve" in container.get("args", ()):
                # There is only one replica (see `pin_to_control_plane`), so it needs no leader election.
                container["args"] += [f"--ingress-class-name={','.join(_CLASSES)}", "--disable-leader-election"]
            if "readinessProbe" in container:
                container["readinessProbe"] |= _PROBE_TIMING
            container["resources"] = {"requests": {"cpu": "10m", "memory": "30Mi"}}
    return document


def pin_to_control_plane(address: str, document: dict[str, Any]) -> dict[str, Any]:
    """Edit a manifest to pin Contour to the control plane node, and to point Envoy at that node's address.

    No single-node fault hits that node. With the upstream settings, both replicas sooner or later end up on one node,
    and losing it stops Envoy's endpoint updates: an outage of 63 s instead of 24 s. The address is used because DNS and
    Services come up late after a power cut, and Envoy backs off meanwhile: 58 s instead of 25 s.
    """
    template = document.get("spec", {}).get("template")
    if not template or "spec" not in template:
        return document
    pod = template["spec"]
    if document["kind"] == "Deployment":
        # A second replica could not bind the same host ports.
        document["spec"] |= {"replicas": 1, "strategy": {"type": "Recreate"}}
        pod |= {"nodeSelector": {"node-role.kubernetes.io/control-plane": ""}, "hostNetwork": True}
    for container in pod.get("initContainers", []):
        args = container.get("args", [])
        container["args"] = [arg.replace("--xds-address=contour", f"--xds-address={address}") for arg in args]
    return document
