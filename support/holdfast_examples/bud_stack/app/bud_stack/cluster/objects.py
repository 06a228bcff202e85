"""The manifests of the Kubernetes objects that the platform creates in a cluster."""

from bud_stack.web import Json

MARKER_NAME = "bud-cluster-config"  # the ConfigMap that marks a cluster as managed by the platform
DEPLOYMENT_ID = "bud.dev/deployment-id"
MANAGED = {"app.kubernetes.io/managed-by": "budcluster"}
PORT, USER = 8000, 10001  # the port of the program `engine`, and the user id of its image
MAX_LABEL_LENGTH = 63  # the maximum length of a label's value


def name_of(deployment_id: str) -> str:
    """Return the name of a deployment's Kubernetes objects.

    It uses the id, because the user's name may be too long.
    """
    return f"bud-{deployment_id}"


def marker_config_map(cluster_id: str) -> Json:
    """Return the ConfigMap that marks a cluster as managed by the platform."""
    metadata = {"name": MARKER_NAME, "labels": MANAGED}
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"cluster_id": cluster_id}}


def _metadata(job: Json) -> Json:
    """Return the name and labels that all Kubernetes objects of a deployed model share."""
    labels = MANAGED | {
        "bud.dev/endpoint": job["endpoint_name"][:MAX_LABEL_LENGTH].strip("-"),
        DEPLOYMENT_ID: job["id"],
    }
    return {"name": name_of(job["id"]), "labels": labels}


def card_config_map(job: Json, text: str) -> Json:
    """Return the ConfigMap that passes the model card, which stands in for real weights, to the model's pods."""
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": _metadata(job), "data": {"CARD": text}}


def service(job: Json) -> Json:
    """Return the Service for a deployed model."""
    spec = {"selector": {DEPLOYMENT_ID: job["id"]}, "ports": [{"name": "http", "port": PORT}]}
    return {"apiVersion": "v1", "kind": "Service", "metadata": _metadata(job), "spec": spec}


def deployment(job: Json, image: str) -> Json:
    """Return the Deployment for a deployed model."""
    millicores, memory = job["need_cpu_m"], job["need_memory_mi"]
    container = {
        "name": "engine",
        "image": image,
        "imagePullPolicy": "IfNotPresent",
        "args": ["bud_stack.engine"],
        "ports": [{"name": "http", "containerPort": PORT}],
        "env": [{"name": "DRAIN_S", "value": "2"}],  # until every node has stopped routing to a terminating pod
        "envFrom": [{"configMapRef": {"name": name_of(job["id"])}}],
        "resources": {
            "requests": {"cpu": f"{millicores}m", "memory": f"{memory}Mi"},
            "limits": {"memory": f"{2 * memory}Mi"},
        },
        # Probe often to notice the start quickly, and allow five failures so that a busy node causes no outage.
        "readinessProbe": {"httpGet": {"path": "/readyz", "port": PORT}, "periodSeconds": 1, "failureThreshold": 5},
        "securityContext": {
            "readOnlyRootFilesystem": True,
            "allowPrivilegeEscalation": False,
            "capabilities": {"drop": ["ALL"]},
        },
        "volumeMounts": [{"name": "run", "mountPath": "/run/service"}],
    }
    pod = {
        "enableServiceLinks": False,
        "automountServiceAccountToken": False,
        "terminationGracePeriodSeconds": 8,  # covers DRAIN_S, and 5 s for in-flight requests
        "securityContext": {"runAsUser": USER, "runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}},
        "volumes": [{"name": "run", "emptyDir": {"medium": "Memory", "sizeLimit": "1Mi"}}],
        "containers": [container],
    }
    metadata = _metadata(job)
    spec = {
        "replicas": job["replicas"],
        "selector": {"matchLabels": {DEPLOYMENT_ID: job["id"]}},
        "template": {"metadata": {"labels": metadata["labels"]}, "spec": pod},
    }
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec}
