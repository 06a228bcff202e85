"""A minimal Kubernetes client for the one namespace that a kubeconfig names."""

import ssl
from itertools import product
from typing import Any, Self

import httpx

from bud_stack.access import Kubeconfig
from bud_stack.web import Json

GROUPS = {"deployments": "apps"}  # all other kinds are in the core API group
OBJECTS = ("deployments", "services", "configmaps")  # of a deployed model
REQUIRED_PERMISSIONS = [
    *((verb, kind) for kind, verb in product(OBJECTS, ("get", "create", "patch", "delete"))),
    *(("list", kind) for kind in ("deployments", "pods", "resourcequotas", "nodes")),
]
PRICE = "bud.dev/price-per-core-hour"  # annotation of the quota
UNITS = {"m": 1e-3, "k": 1e3, "M": 1e6, "G": 1e9, "T": 1e12, "Ki": 2**10, "Mi": 2**20, "Gi": 2**30, "Ti": 2**40}
# A ResourceQuota's key -> the platform's name for it, and the unit in which the platform counts it.
QUOTA_RESOURCES = {
    "requests.cpu": ("cpu_m", UNITS["m"]),
    "requests.memory": ("memory_mi", UNITS["Mi"]),
    "pods": ("pods", 1),
}


class ClusterError(Exception):
    """An operation on a cluster has failed. The message is shown to users."""


def parse_quantity(quantity: str, unit: float) -> int:
    """Convert a Kubernetes quantity such as "512Mi" to a whole number of `unit`, rounding down."""
    number = quantity.rstrip("mkKMGTi")
    suffix = quantity[len(number) :]
    return int(round(float(number) * UNITS.get(suffix, 1) / unit, 3))  # round() removes floating-point error


class Kubernetes:
    """A client for one namespace.

    Its methods raise ClusterError if the API server is unreachable or rejects a request.
    """

    def __init__(self, kubeconfig: Kubeconfig, timeout_s: float) -> None:
        self.access = kubeconfig
        try:
            tls_context = ssl.create_default_context(cadata=kubeconfig.ca_certificate or None)
            headers = {"authorization": f"Bearer {kubeconfig.token}"}
            self._client = httpx.Client(
                base_url=kubeconfig.server, headers=headers, verify=tls_context, timeout=timeout_s, trust_env=False
            )
        except (OSError, ValueError, httpx.InvalidURL) as error:
            raise ClusterError("The cluster is not reachable with this access file") from error

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._client.close()

    def call(self, method: str, path: str, **options: Any) -> Json:
        """Send a request to the API server, and return its JSON body.

        Reading or deleting a missing object returns {}.
        """
        try:
            response = self._client.request(method, path, **options)
            body: Json = response.json()
        except (httpx.HTTPError, ValueError) as error:
            raise ClusterError("The cluster is not reachable") from error
        if response.status_code == httpx.codes.UNAUTHORIZED:
            raise ClusterError("The platform is not authorized: the cluster refuses the access file")
        if response.status_code == httpx.codes.NOT_FOUND and method in ("GET", "DELETE"):
            return {}
        if not response.is_success:
            raise ClusterError(f"The cluster has refused: {body.get('message', response.status_code)}")
        return body

    def _path(self, kind: str, name: str = "") -> str:
        """Return the API path of one object, or of the collection if `name` is empty."""
        root = f"/apis/{GROUPS[kind]}/v1" if kind in GROUPS else "/api/v1"
        scope = "" if kind == "nodes" else f"/namespaces/{self.access.namespace}"
        return f"{root}{scope}/{kind}/{name}".removesuffix("/")

    def get(self, kind: str, name: str) -> Json:
        """Return an object, or {} if it does not exist."""
        return self.call("GET", self._path(kind, name))

    def list_objects(self, kind: str, labels: str = "") -> list[Json]:
        """List the objects of a kind, optionally filtered by a label selector."""
        return self.call("GET", self._path(kind), params={"labelSelector": labels}).get("items") or []

    def apply(self, body: Json) -> Json:
        """Create or update an object with server-side apply, which is safe to repeat."""
        path = self._path(f"{body['kind'].lower()}s", body["metadata"]["name"])
        headers = {"content-type": "application/apply-patch+yaml"}
        return self.call(
            "PATCH", path, json=body, headers=headers, params={"fieldManager": "budcluster", "force": True}
        )

    def delete(self, kind: str, name: str) -> None:
        """Delete an object, and its dependents in the background."""
        self.call("DELETE", self._path(kind, name), params={"propagationPolicy": "Background"})

    def is_allowed(self, verb: str, kind: str) -> bool:
        """Return whether RBAC allows the platform this verb on this kind of resource."""
        attributes = {"verb": verb, "resource": kind, "group": GROUPS.get(kind, "")}
        if kind != "nodes":
            attributes["namespace"] = self.access.namespace
        review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectAccessReview"}
        path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"
        return bool(
            self.call("POST", path, json=review | {"spec": {"resourceAttributes": attributes}})["status"]["allowed"]
        )

    def nodes(self) -> list[Json]:
        """Return each node's name, readiness, and allocatable CPU and memory."""
        return [
            {
                "name": node["metadata"]["name"],
                "status": "Ready" if _is_ready(node) else "NotReady",
                "cpu_m": parse_quantity(node["status"]["allocatable"]["cpu"], UNITS["m"]),
                "memory_mi": parse_quantity(node["status"]["allocatable"]["memory"], UNITS["Mi"]),
            }
            for node in self.list_objects("nodes")
        ]

    def capacity(self) -> Json:
        """Return the namespace's total ("whole") and free capacity, and its price, from its ResourceQuota."""
        quotas = self.list_objects("resourcequotas")
        quota = next(
            (candidate for candidate in quotas if QUOTA_RESOURCES.keys() <= candidate["spec"]["hard"].keys()), None
        )
        if quota is None:
            raise ClusterError("The cluster has no quota on processors, memory and pods")
        used = quota.get("status", {}).get("used", {})
        total = {
            name: parse_quantity(quota["spec"]["hard"][key], unit) for key, (name, unit) in QUOTA_RESOURCES.items()
        }
        free = {
            name: total[name] - parse_quantity(used.get(key, "0"), unit)
            for key, (name, unit) in QUOTA_RESOURCES.items()
        }
        price = float(quota["metadata"].get("annotations", {}).get(PRICE, 1))
        return {"whole": total, "free": free, "price_per_core_hour": price}


def _is_ready(node: Json) -> bool:
    conditions = node["status"].get("conditions", [])
    return any(condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions)
