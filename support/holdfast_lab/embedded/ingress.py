"""The Ingress controller of the compiled route: Contour's stock manifests, with a few changes."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

from holdfast_lab.embedded import programs
from holdfast_lab.embedded.layout import Folders

# Envoy logs only 5xx responses: applications write their own access logs.
_LOGGED = "\naccesslog-level: critical\n"
# Readiness is probed every second (stock: every 10 and 4 s, after 15), for a quick return after a power cut.
_PROBE_TIMING = {"initialDelaySeconds": 0, "periodSeconds": 1}
# Ingress classes, the default one first. The second proves that no check depends on the name of a class.
_CLASSES = ("contour", "public")


def stock(folders: Folders) -> Path:
    """The folder of manifests that comes with Contour."""
    return programs.manifests_of(programs.CONTOUR, programs.CONTOUR_MODULE, "examples/contour", folders)


def manifests(folders: Folders, control_plane: str = "") -> Iterator[dict[str, Any]]:
    """All of Contour's objects; with `control_plane`, that node's address, Contour is pinned to it."""
    for path in sorted(stock(folders).glob("0*.yaml")):
        for document in yaml.safe_load_all(path.read_text()):
            if document:
                found = adapted(document)
                yield beside(control_plane, found) if control_plane else found
    for name in _CLASSES:
        default = {"ingressclass.kubernetes.io/is-default-class": str(name == _CLASSES[0]).lower()}
        yield {
            "apiVersion": "networking.k8s.io/v1",
            "kind": "IngressClass",
            "metadata": {"name": name, "annotations": default},
            "spec": {"controller": "projectcontour.io/ingress-controller"},
        }


def adapted(document: dict[str, Any]) -> dict[str, Any]:
    """A stock object, adapted to a cluster without a registry or a load balancer."""
    if document["kind"] == "Service":
        # No load balancer here; Envoy listens on ports 80 and 443 of every node.
        document["spec"].pop("externalTrafficPolicy", None)
        document["spec"]["type"] = "ClusterIP"
    if document["kind"] == "ConfigMap" and "contour.yaml" in document.get("data", {}):
        document["data"]["contour.yaml"] += _LOGGED
    template = document.get("spec", {}).get("template")
    if template and "spec" in template:
        pod = template["spec"]
        if document["kind"] == "DaemonSet":
            # The stock figure of 300 s keeps an old Envoy on its port that long at every change.
            pod["terminationGracePeriodSeconds"] = 5
        for container in [*pod.get("initContainers", []), *pod["containers"]]:
            name = "envoy" if "envoy" in container["image"] else "contour"
            container |= {"image": f"localhost/holdfast/{name}:1", "imagePullPolicy": "Never"}
            if "serve" in container.get("args", ()):
                # There is one, see `beside`.
                container["args"] += [f"--ingress-class-name={','.join(_CLASSES)}", "--disable-leader-election"]
            if "readinessProbe" in container:
                container["readinessProbe"] |= _PROBE_TIMING
            container["resources"] = {"requests": {"cpu": "10m", "memory": "30Mi"}}
    return document


def beside(address: str, document: dict[str, Any]) -> dict[str, Any]:
    """Pins Contour to the control plane node, which no single-node fault hits, and points Envoy at its address.

    With the stock spreading both replicas end up on one node sooner or later, and losing it stops Envoy's endpoint
    updates: an outage of 63 s instead of 24. DNS and Services come up late after a power cut, and Envoy backs off
    meanwhile: 58 s instead of 25.
    """
    template = document.get("spec", {}).get("template")
    if not template or "spec" not in template:
        return document
    pod = template["spec"]
    if document["kind"] == "Deployment":
        # A second one would find its ports taken.
        document["spec"] |= {"replicas": 1, "strategy": {"type": "Recreate"}}
        pod |= {"nodeSelector": {"node-role.kubernetes.io/control-plane": ""}, "hostNetwork": True}
    for container in pod.get("initContainers", []):
        words = container.get("args", [])
        container["args"] = [word.replace("--xds-address=contour", f"--xds-address={address}") for word in words]
    return document
