"""What the platform puts into a cluster."""

from bud_stack.web import Json

MARK = "bud-cluster-config"  # the ConfigMap by which a cluster is known as one of the platform
DEPLOYMENT_ID = "bud.dev/deployment-id"
MANAGED = {"app.kubernetes.io/managed-by": "budcluster"}
PORT, USER = 8000, 10001  # of the program `engine`, and of its image
LABEL = 63  # characters at most


def name_of(deployment: str) -> str:
    """What the objects of a deployment are called; the name that people gave it may be too long."""
    return f"bud-{deployment}"


def mark(cluster: str) -> Json:
    """For a cluster with this id."""
    metadata = {"name": MARK, "labels": MANAGED}
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"cluster_id": cluster}}


def _metadata(job: Json) -> Json:
    labels = MANAGED | {"bud.dev/endpoint": job["endpoint_name"][:LABEL].strip("-"), DEPLOYMENT_ID: job["id"]}
    return {"name": name_of(job["id"]), "labels": labels}


def card(job: Json, text: str) -> Json:
    """The model itself, as the settings of its instances."""
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": _metadata(job), "data": {"CARD": text}}


def service(job: Json) -> Json:
    """The address of its instances."""
    spec = {"selector": {DEPLOYMENT_ID: job["id"]}, "ports": [{"name": "http", "port": PORT}]}
    return {"apiVersion": "v1", "kind": "Service", "metadata": _metadata(job), "spec": spec}


def deployment(job: Json, image: str) -> Json:
    """Its instances."""
    processor, memory = job["need_cpu_m"], job["need_memory_mi"]
    container = {
        "name": "engine",
        "image": image,
        "imagePullPolicy": "IfNotPresent",
        "args": ["bud_stack.engine"],
        "ports": [{"name": "http", "containerPort": PORT}],
        "env": [{"name": "DRAIN_S", "value": "2"}],  # seconds until every machine knows that an instance goes
        "envFrom": [{"configMapRef": {"name": name_of(job["id"])}}],
        "resources": {
            "requests": {"cpu": f"{processor}m", "memory": f"{memory}Mi"},
            "limits": {"memory": f"{2 * memory}Mi"},
        },
        # Often, so that a start is seen soon; five misses, so that a busy machine takes nothing out of service.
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
        "terminationGracePeriodSeconds": 8,  # those 2, and 5 for answers under way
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
