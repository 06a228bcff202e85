"""The probes, labels and annotations that holdfast's own pods need for admission policies and service meshes."""

from __future__ import annotations

from holdfast.kube import Json

_NEVER = 1_000_000  # a failure threshold that is never reached
# Policies such as AKS's safeguards require both probes on every container. These never trigger, even on an overloaded
# node: a restart would lose what the container has recorded, or end its fault.
LIVENESS: Json = {
    "livenessProbe": {
        "exec": {"command": ["python3", "--version"]},
        "initialDelaySeconds": 3600,
        "periodSeconds": 3600,
        "failureThreshold": _NEVER,
    }
}
PROBES: Json = LIVENESS | {
    "readinessProbe": {
        "exec": {"command": ["python3", "-V"]},
        "periodSeconds": 10,
        "timeoutSeconds": 10,
        "failureThreshold": _NEVER,
    }
}
_OUTSIDE_MESH = {
    "labels": {
        "sidecar.istio.io/inject": "false",
        "istio.io/dataplane-mode": "none",
        "kuma.io/sidecar-injection": "disabled",
    },
    "annotations": {"linkerd.io/inject": "disabled", "consul.hashicorp.com/connect-inject": "false"},
}
# For a pod that sends traffic from its first moment. Linkerd waits by default.
AFTER_SIDECAR = {"proxy.istio.io/config": '{"holdApplicationUntilProxyStarts": true}'}


def outside_mesh(metadata: Json) -> Json:
    """Return a pod's metadata with sidecar injection switched off."""
    return metadata | {key: {**defaults, **metadata.get(key, {})} for key, defaults in _OUTSIDE_MESH.items()}


def container_status(pod: Json, name: str) -> Json:
    """Return the status of the pod's container with this name, or {} if it has none yet.

    It is looked up by name because an injected sidecar may come first in the list.
    """
    statuses = pod.get("status", {}).get("containerStatuses") or []
    return next((status for status in statuses if status["name"] == name), {})
