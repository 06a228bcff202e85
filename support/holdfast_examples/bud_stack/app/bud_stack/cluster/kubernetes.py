"""One namespace of a cluster, as its access file opens it."""

import ssl
from typing import Any, Self

import httpx

from bud_stack.access import AccessFile
from bud_stack.web import Json

GROUPS = {"deployments": "apps"}  # all other kinds are of the core
OBJECTS = ("deployments", "services", "configmaps")  # of a deployed model
RIGHTS = [
    *((verb, kind) for kind in OBJECTS for verb in ("get", "create", "patch", "delete")),
    *(("list", kind) for kind in ("deployments", "pods", "resourcequotas", "nodes")),
]
PRICE = "bud.dev/price-per-core-hour"  # annotation of the quota
UNITS = {"m": 1e-3, "k": 1e3, "M": 1e6, "G": 1e9, "T": 1e12, "Ki": 2**10, "Mi": 2**20, "Gi": 2**30, "Ti": 2**40}
# What a quota calls it -> what the platform calls it, and how much of the first is one of the second.
ROOM = {"requests.cpu": ("cpu_m", UNITS["m"]), "requests.memory": ("memory_mi", UNITS["Mi"]), "pods": ("pods", 1)}


class Failed(Exception):
    """Something could not be done; its text tells people why."""


def amount(quantity: str, unit: float) -> int:
    """How many whole units a quantity such as 512Mi is."""
    number = quantity.rstrip("mkKMGTi")
    return int(round(float(number) * UNITS.get(quantity[len(number) :], 1) / unit, 3))  # 3 digits: no float's dust


class Kubernetes:
    """Every call raises Failed with the reason."""

    def __init__(self, access: AccessFile, timeout_s: float) -> None:
        self.access = access
        try:
            trusted = ssl.create_default_context(cadata=access.authority or None)
            signed = {"authorization": f"Bearer {access.token}"}
            self._client = httpx.Client(
                base_url=access.server, headers=signed, verify=trusted, timeout=timeout_s, trust_env=False
            )
        except (OSError, ValueError, httpx.InvalidURL) as error:
            raise Failed("The cluster is not reachable with this access file") from error

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._client.close()

    def call(self, method: str, path: str, **content: Any) -> Json:
        """What is not there is empty."""
        try:
            answer = self._client.request(method, path, **content)
            told: Json = answer.json()
        except (httpx.HTTPError, ValueError) as error:
            raise Failed("The cluster is not reachable") from error
        if answer.status_code == httpx.codes.UNAUTHORIZED:
            raise Failed("The platform is not authorized: the cluster refuses the access file")
        if answer.status_code == httpx.codes.NOT_FOUND and method in ("GET", "DELETE"):
            return {}
        if not answer.is_success:
            raise Failed(f"The cluster has refused: {told.get('message', answer.status_code)}")
        return told

    def _path(self, kind: str, name: str = "") -> str:
        root = f"/apis/{GROUPS[kind]}/v1" if kind in GROUPS else "/api/v1"
        home = "" if kind == "nodes" else f"/namespaces/{self.access.namespace}"
        return f"{root}{home}/{kind}/{name}".removesuffix("/")

    def get(self, kind: str, name: str) -> Json:
        """One object."""
        return self.call("GET", self._path(kind, name))

    def listed(self, kind: str, labels: str = "") -> list[Json]:
        """All of a kind, or those with these labels."""
        return self.call("GET", self._path(kind), params={"labelSelector": labels}).get("items") or []

    def apply(self, body: Json) -> Json:
        """Makes it so, however often this is done."""
        path = self._path(f"{body['kind'].lower()}s", body["metadata"]["name"])
        whole = {"content-type": "application/apply-patch+yaml"}
        return self.call("PATCH", path, json=body, headers=whole, params={"fieldManager": "budcluster", "force": True})

    def delete(self, kind: str, name: str) -> None:
        """With what belongs to it."""
        self.call("DELETE", self._path(kind, name), params={"propagationPolicy": "Background"})

    def may(self, verb: str, kind: str) -> bool:
        """Whether the cluster would let the platform do this."""
        asked = {"verb": verb, "resource": kind, "group": GROUPS.get(kind, "")}
        asked |= {} if kind == "nodes" else {"namespace": self.access.namespace}
        review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectAccessReview"}
        path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"
        return bool(self.call("POST", path, json=review | {"spec": {"resourceAttributes": asked}})["status"]["allowed"])

    def machines(self) -> list[Json]:
        """Each with what it has for programs."""
        return [
            {
                "name": one["metadata"]["name"],
                "status": "Ready" if _is_ready(one) else "NotReady",
                "cpu_m": amount(one["status"]["allocatable"]["cpu"], UNITS["m"]),
                "memory_mi": amount(one["status"]["allocatable"]["memory"], UNITS["Mi"]),
            }
            for one in self.listed("nodes")
        ]

    def room(self) -> Json:
        """What the quota of the namespace allows, what is left of it, and its price."""
        quota = next((one for one in self.listed("resourcequotas") if ROOM.keys() <= one["spec"]["hard"].keys()), None)
        if quota is None:
            raise Failed("The cluster has no quota on processors, memory and pods")
        used = quota.get("status", {}).get("used", {})
        whole = {name: amount(quota["spec"]["hard"][key], unit) for key, (name, unit) in ROOM.items()}
        free = {name: whole[name] - amount(used.get(key, "0"), unit) for key, (name, unit) in ROOM.items()}
        price = float(quota["metadata"].get("annotations", {}).get(PRICE, 1))
        return {"whole": whole, "free": free, "price_per_core_hour": price}


def _is_ready(node: Json) -> bool:
    return any((one["type"], one["status"]) == ("Ready", "True") for one in node["status"].get("conditions", []))
