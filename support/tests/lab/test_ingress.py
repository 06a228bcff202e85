"""Contour is pinned to the control plane on the embedded platform, and keeps its upstream placement elsewhere."""

from __future__ import annotations

import copy
from typing import Any

from holdfast_lab.embedded import ingress

CONTOUR: dict[str, Any] = {
    "kind": "Deployment",
    "spec": {
        "replicas": 2,
        "strategy": {"type": "RollingUpdate"},
        "template": {
            "spec": {"containers": [{"image": "x/projectcontour/contour:1", "readinessProbe": {"periodSeconds": 10}}]}
        },
    },
}
ENVOY: dict[str, Any] = {
    "kind": "DaemonSet",
    "spec": {
        "template": {
            "spec": {
                "initContainers": [
                    {"image": "x/contour:1", "args": ["bootstrap", "--xds-address=contour", "--xds-port=1"]}
                ],
                "containers": [{"image": "x/envoyproxy/envoy:1"}],
            }
        }
    },
}


def made(stock: dict[str, Any]) -> dict[str, Any]:
    return ingress.adapt_manifest(copy.deepcopy(stock))


def test_contour_runs_on_the_control_plane_and_envoy_uses_that_nodes_address() -> None:
    contour = ingress.pin_to_control_plane("10.0.0.1", made(CONTOUR))["spec"]
    assert contour["replicas"] == 1
    assert contour["strategy"] == {"type": "Recreate"}, "a second one on the machine would find its ports taken"
    assert contour["template"]["spec"]["hostNetwork"]
    envoy = ingress.pin_to_control_plane("10.0.0.1", made(ENVOY))["spec"]["template"]["spec"]
    assert envoy["initContainers"][0]["args"] == ["bootstrap", "--xds-address=10.0.0.1", "--xds-port=1"]
    assert "hostNetwork" not in envoy


def test_other_platforms_keep_the_upstream_placement() -> None:
    contour, envoy = made(CONTOUR)["spec"], made(ENVOY)["spec"]["template"]["spec"]
    assert contour["replicas"] == 2
    assert "hostNetwork" not in contour["template"]["spec"]
    assert envoy["initContainers"][0]["args"][1] == "--xds-address=contour"
    images = [container["image"] for container in (*envoy["initContainers"], *envoy["containers"])]
    assert images == ["localhost/holdfast/contour:1", "localhost/holdfast/envoy:1"]


def test_objects_without_pods_stay_as_they_are() -> None:
    assert ingress.pin_to_control_plane("10.0.0.1", {"kind": "ConfigMap"}) == {"kind": "ConfigMap"}
