"""The Kubernetes resource types that holdfast knows, with their API version, plural name and scope."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any
from urllib.parse import quote

Json = dict[str, Any]


@dataclass(frozen=True, slots=True)
class ResourceKind:
    """A Kubernetes resource type, with what is needed to build its API paths."""

    api: str  # "v1" or "<group>/<version>"
    name: str  # as in an object's `kind`
    plural: str  # as in the API path
    namespaced: bool = True

    def register(self) -> None:
        """Register a custom resource type, so that clients can refer to it by its plural name."""
        _KINDS[self.plural] = self

    @property
    def group(self) -> str:
        """The API group, empty for the core group."""
        return self.api.rpartition("/")[0]

    def path(self, namespace: str | None, name: str = "", subresource: str = "") -> str:
        """Return the API path of the collection (without a name), of one object, or of its subresource.

        Raises ValueError if a namespaced object is given no namespace, or if a name is "." or "..".
        """
        if {namespace, name} & {".", ".."}:
            raise ValueError(f'"." and ".." are not valid names for {self.plural} or namespaces')
        name, namespace = quote(name, safe=":"), quote(namespace or "", safe="")
        root = f"/api/{self.api}" if "/" not in self.api else f"/apis/{self.api}"
        if namespace and self.namespaced:
            root += f"/namespaces/{namespace}"
        elif name and self.namespaced:
            raise ValueError(f'{self.plural} "{name}" cannot be addressed without a namespace')
        return "/".join(part for part in (root, self.plural, name, subresource) if part)


_CLUSTER_WIDE = False

# The key is the word that callers use: the plural, or another word where two groups share a plural.
_KINDS: dict[str, ResourceKind] = {
    "pods": ResourceKind("v1", "Pod", "pods"),
    "services": ResourceKind("v1", "Service", "services"),
    "endpoints": ResourceKind("v1", "Endpoints", "endpoints"),
    "configmaps": ResourceKind("v1", "ConfigMap", "configmaps"),
    "secrets": ResourceKind("v1", "Secret", "secrets"),
    "events": ResourceKind("v1", "Event", "events"),
    "serviceaccounts": ResourceKind("v1", "ServiceAccount", "serviceaccounts"),
    "persistentvolumeclaims": ResourceKind("v1", "PersistentVolumeClaim", "persistentvolumeclaims"),
    "resourcequotas": ResourceKind("v1", "ResourceQuota", "resourcequotas"),
    "limitranges": ResourceKind("v1", "LimitRange", "limitranges"),
    "nodes": ResourceKind("v1", "Node", "nodes", _CLUSTER_WIDE),
    "namespaces": ResourceKind("v1", "Namespace", "namespaces", _CLUSTER_WIDE),
    "persistentvolumes": ResourceKind("v1", "PersistentVolume", "persistentvolumes", _CLUSTER_WIDE),
    "deployments": ResourceKind("apps/v1", "Deployment", "deployments"),
    "statefulsets": ResourceKind("apps/v1", "StatefulSet", "statefulsets"),
    "daemonsets": ResourceKind("apps/v1", "DaemonSet", "daemonsets"),
    "replicasets": ResourceKind("apps/v1", "ReplicaSet", "replicasets"),
    "controllerrevisions": ResourceKind("apps/v1", "ControllerRevision", "controllerrevisions"),
    "jobs": ResourceKind("batch/v1", "Job", "jobs"),
    "cronjobs": ResourceKind("batch/v1", "CronJob", "cronjobs"),
    "horizontalpodautoscalers": ResourceKind("autoscaling/v2", "HorizontalPodAutoscaler", "horizontalpodautoscalers"),
    "poddisruptionbudgets": ResourceKind("policy/v1", "PodDisruptionBudget", "poddisruptionbudgets"),
    "networkpolicies": ResourceKind("networking.k8s.io/v1", "NetworkPolicy", "networkpolicies"),
    "ingresses": ResourceKind("networking.k8s.io/v1", "Ingress", "ingresses"),
    "ingressclasses": ResourceKind("networking.k8s.io/v1", "IngressClass", "ingressclasses", _CLUSTER_WIDE),
    "httproutes": ResourceKind("gateway.networking.k8s.io/v1", "HTTPRoute", "httproutes"),
    "gateways": ResourceKind("gateway.networking.k8s.io/v1", "Gateway", "gateways"),
    "listenersets": ResourceKind("gateway.networking.k8s.io/v1", "ListenerSet", "listenersets"),
    "xlistenersets": ResourceKind("gateway.networking.x-k8s.io/v1alpha1", "XListenerSet", "xlistenersets"),
    "ingressroutes": ResourceKind("traefik.io/v1alpha1", "IngressRoute", "ingressroutes"),
    "routes": ResourceKind("route.openshift.io/v1", "Route", "routes"),
    "rollouts": ResourceKind("argoproj.io/v1alpha1", "Rollout", "rollouts"),
    "leases": ResourceKind("coordination.k8s.io/v1", "Lease", "leases"),
    "endpointslices": ResourceKind("discovery.k8s.io/v1", "EndpointSlice", "endpointslices"),
    "roles": ResourceKind("rbac.authorization.k8s.io/v1", "Role", "roles"),
    "rolebindings": ResourceKind("rbac.authorization.k8s.io/v1", "RoleBinding", "rolebindings"),
    "clusterroles": ResourceKind("rbac.authorization.k8s.io/v1", "ClusterRole", "clusterroles", _CLUSTER_WIDE),
    "clusterrolebindings": ResourceKind(
        "rbac.authorization.k8s.io/v1", "ClusterRoleBinding", "clusterrolebindings", _CLUSTER_WIDE
    ),
    "storageclasses": ResourceKind("storage.k8s.io/v1", "StorageClass", "storageclasses", _CLUSTER_WIDE),
    "priorityclasses": ResourceKind("scheduling.k8s.io/v1", "PriorityClass", "priorityclasses", _CLUSTER_WIDE),
    "apiservices": ResourceKind("apiregistration.k8s.io/v1", "APIService", "apiservices", _CLUSTER_WIDE),
    "customresourcedefinitions": ResourceKind(
        "apiextensions.k8s.io/v1", "CustomResourceDefinition", "customresourcedefinitions", _CLUSTER_WIDE
    ),
    "selfsubjectaccessreviews": ResourceKind(
        "authorization.k8s.io/v1", "SelfSubjectAccessReview", "selfsubjectaccessreviews", _CLUSTER_WIDE
    ),
    "podmetrics": ResourceKind("metrics.k8s.io/v1beta1", "PodMetrics", "pods"),
    "nodemetrics": ResourceKind("metrics.k8s.io/v1beta1", "NodeMetrics", "nodes", _CLUSTER_WIDE),
    "*": ResourceKind("*/*", "", "*", _CLUSTER_WIDE),  # every kind of every group, as in an RBAC rule
}


def kind_of(name: str) -> ResourceKind:
    """Return the resource type for a plural such as "pods", or for "<group>/<version>/<plural>" if it is unlisted."""
    known = _KINDS.get(name)
    if known:
        return known
    api, _, plural = name.rpartition("/")
    if not api:
        raise ValueError(f'unknown kind "{name}"; write "<group>/<version>/<plural>" for a kind that is not listed')
    return ResourceKind(api, "", plural)


def kind_of_object(body: Json) -> ResourceKind:
    """Return the resource type of a manifest. For an unlisted kind, the plural is guessed by adding "s"."""
    api, name = str(body["apiVersion"]), str(body["kind"])
    for known in _KINDS.values():
        if known.api == api and known.name == name:
            return known
    namespaced = bool(body.get("metadata", {}).get("namespace"))
    return ResourceKind(api, name, name.lower() + "s", namespaced)
