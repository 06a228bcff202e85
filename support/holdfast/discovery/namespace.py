"""A snapshot of a namespace: all kinds are listed in parallel, each with a timeout of seconds."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cache, cached_property, partial
from typing import Any

from holdfast.base.limits import api_timeout_s
from holdfast.base.waiting import Deadline
from holdfast.discovery.hints import is_role_label
from holdfast.kube import ApiError, Cluster, Forbidden, Json, NotFound, Unreachable
from holdfast.kube.kinds import kind_of
from holdfast.kube.lookups import try_list
from holdfast.kube.snapshot import LabelIndex, SelectorIndex
from holdfast.profiles.stores import KINDS
from holdfast.profiles.website import Web
from holdfast.scenario.platform.installation import is_ingress_pod
lazy from holdfast.kube.routes import Route, routes_in

_WORKLOADS = ("deployments", "statefulsets", "daemonsets")
_KINDS = (
    *(*_WORKLOADS, "pods", "services", "configmaps", "endpoints"),
    *("ingresses", "horizontalpodautoscalers", "poddisruptionbudgets", "replicasets", "networkpolicies"),
)
_STORE_KINDS = (*_WORKLOADS, "replicasets", "pods", "services", "configmaps", "endpoints", "poddisruptionbudgets")
_ROUTES = ("httproutes", "ingressroutes", "routes")  # custom resources
_INGRESS_PODS, _CLASSES = "entrance", "ingressclasses"


@dataclass(frozen=True)
class Namespace:
    """A snapshot of the Kubernetes objects in one namespace."""

    name: str
    objects: Mapping[str, Sequence[Json]]  # by kind, as the cluster client calls it
    unread: Sequence[str] = ()  # which kinds could not be read, and why
    has_ingress_controller: bool = False  # whether the cluster has an ingress controller that holdfast finds by itself
    controllers: Sequence[Json] = ()  # the pods in the namespace of that controller
    classes: Sequence[Json] | None = None  # the cluster's IngressClasses; None when they could not be read
    cluster: Cluster | None = None  # for the little that is read only when it is needed

    def all(self, kind: str) -> Sequence[Json]:
        """Return the objects of a kind, such as "pods". The result is empty if they could not be read."""
        return self.objects.get(kind, ())

    def is_read(self, kind: str) -> bool:
        """Return False if listing the objects of this kind failed."""
        return not any(problem.startswith(f"{kind}: ") for problem in self.unread)

    def index(self, kind: str) -> LabelIndex:
        """Return a cached index for looking up objects of this kind by name or label."""
        if kind not in self._indexes:
            self._indexes[kind] = LabelIndex(self.all(kind))
        return self._indexes[kind]

    @cached_property
    def _indexes(self) -> dict[str, LabelIndex]:
        """The cache of `index`, by kind."""
        return {}

    @cached_property
    def discovered(self) -> dict[str, Mapping[str, Any]]:
        """A cache of discovery results, keyed by the kind of store and then by the workload's name."""
        return {}

    @cached_property
    def secret_keys(self) -> Mapping[str, Sequence[str]]:
        """The keys of each Secret, without their values. It is empty if Secrets cannot be listed."""
        try:
            secrets = self.cluster.list("secrets", self.name, fields="type!=helm.sh/release.v1") if self.cluster else []
        except Forbidden, NotFound:
            return {}
        return {body["metadata"]["name"]: list(body.get("data") or {}) for body in secrets}

    @cached_property
    def controller_namespace(self) -> str:
        """The namespace of any ingress controller that listens on host ports, or "" if none is found.

        This lists the pods of the whole cluster, so it is meant only for small, local ones.
        """
        pods = try_list(self.cluster, "pods") if self.cluster else None
        return next((pod["metadata"]["namespace"] for pod in pods or () if is_ingress_pod(pod)), "")

    @cached_property
    def routes(self) -> list[Route]:
        """The HTTP routes of the namespace's Ingresses, HTTPRoutes and similar objects."""
        return routes_in(self.objects, cache(self._gateway))

    def selecting(self, kind: str, labels: Sequence[Mapping[str, str]]) -> list[Json]:
        """Return the "services" or "poddisruptionbudgets" that select any of these sets of labels."""
        return self._selectors[kind].selecting(labels)

    @cached_property
    def _selectors(self) -> Mapping[str, SelectorIndex]:
        """The label selectors of the Services and PodDisruptionBudgets, by kind.

        A role label in a Service's selector is ignored unless a pod template has it, because it is set at run time.
        """
        template_labels: list[Json | None] = []
        for kind in _WORKLOADS:
            template_labels.extend(
                body["spec"]["template"].get("metadata", {}).get("labels") for body in self.all(kind)
            )
        templates = LabelIndex(
            {"metadata": {"name": number, "labels": labels}} for number, labels in enumerate(template_labels)
        )
        services: list[tuple[Json, Json]] = []
        for service in self.all("services"):
            selector = service["spec"].get("selector") or {}
            if any(map(is_role_label, selector)) and not templates.selected({"matchLabels": selector}):
                selector = {key: value for key, value in selector.items() if not is_role_label(key)}
            if selector:
                services.append((service, {"matchLabels": selector}))
        budgets = [(budget, budget["spec"].get("selector") or {}) for budget in self.all("poddisruptionbudgets")]
        return {"services": SelectorIndex(services), "poddisruptionbudgets": SelectorIndex(budgets)}

    def _gateway(self, namespace: str, name: str, resource: str) -> Json | None:
        """Fetch the Gateway that a route refers to, or return None if it cannot be read."""
        try:
            return self.cluster.get(resource, name, namespace or self.name) if self.cluster else None
        except Forbidden, NotFound:  # it often belongs to another team
            return None


def read_namespace(cluster: Cluster, name: str) -> Namespace:
    """Take a snapshot of everything that discovery needs from the namespace `name`.

    Kinds that the account may not list are noted in it. Any other ApiError is raised.
    """
    custom: dict[str, str] = {}  # custom resource -> the label on its pods
    for store in KINDS.values():
        custom.update(store.resources())
    requests: dict[str, Callable[[], Sequence[Json]]]
    requests = {kind: partial(list_objects, cluster, kind, name) for kind in (*_KINDS, *_ROUTES, *custom)}
    requests[_INGRESS_PODS] = partial(cluster.list, "pods", Web.model_fields["entrance"].default)
    requests[_CLASSES] = partial(cluster.list, _CLASSES)
    responses = call_concurrently(requests)
    raise_failed_reads(responses)
    objects = {kind: response for kind, response in responses.items() if not isinstance(response, ApiError)}
    controllers, classes = objects.pop(_INGRESS_PODS, ()), objects.pop(_CLASSES, None)
    labels: set[str] = set()
    for pod in objects.get("pods", ()):
        labels.update(pod["metadata"].get("labels") or {})
    unread: list[str] = []
    for kind, response in responses.items():
        if not isinstance(response, ApiError) or isinstance(response, NotFound) or kind in (_INGRESS_PODS, _CLASSES):
            continue
        # An account without permission gets 403 even for a kind that is not installed. Report only those in use.
        if kind in custom and custom[kind] not in labels:
            continue
        if kind in _ROUTES and not cluster.serves(kind_of(kind).api):
            continue
        unread.append(f"{kind}: {response.reason}")
    return Namespace(
        name,
        objects,
        unread,
        has_ingress_controller=any(map(is_ingress_pod, controllers)),
        controllers=controllers,
        classes=classes,
        cluster=cluster,
    )


def read_stores(cluster: Cluster, name: str, keys: Iterable[str] = KINDS) -> Namespace:
    """Take a snapshot of the objects that configure the stores in the namespace `name`. `keys` are kinds of stores.

    Safety checks depend on the result, so any ApiError other than Forbidden and NotFound is raised.
    """
    kinds = list(_STORE_KINDS)
    for key in keys:
        kinds.extend(KINDS[key].resources())
    responses = call_concurrently(
        {kind: partial(list_objects, cluster, kind, name) for kind in kinds}, 2 * api_timeout_s()
    )
    raise_failed_reads(responses)
    unread = [f"{kind}: {response.reason}" for kind, response in responses.items() if isinstance(response, Forbidden)]
    return Namespace(
        name, {kind: response for kind, response in responses.items() if not isinstance(response, ApiError)}, unread
    )


def raise_failed_reads(responses: Mapping[str, object]) -> None:
    """Raise the first ApiError that means neither "not allowed" nor "not installed"."""
    for response in responses.values():
        if isinstance(response, ApiError) and not isinstance(response, Forbidden | NotFound):
            raise response


def list_objects(cluster: Cluster, kind: str, namespace: str) -> list[Json]:
    """List the objects of a kind without their managedFields, which make up half of their size."""
    objects = cluster.list(kind, namespace)
    for body in objects:
        body["metadata"].pop("managedFields", None)
    return objects


def call_concurrently[T](
    calls: Mapping[str, Callable[[], T]], within: float | None = None
) -> Mapping[str, T | ApiError]:
    """Run the calls concurrently, and return each one's result or ApiError by name. Other exceptions are raised.

    A call that takes longer than `within` seconds is abandoned, and its result is an Unreachable error.
    """
    finished: dict[str, Any] = {}
    within = within or api_timeout_s()

    def record_result(name: str, call: Callable[[], T]) -> None:
        try:
            finished[name] = call()
        except Exception as error:  # returned to the caller
            finished[name] = error

    # Daemon threads, because those of a pool would keep the program from exiting.
    threads = [threading.Thread(target=record_result, args=item, daemon=True) for item in calls.items()]
    deadline = Deadline(within)
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(deadline.left())
    timeout_error = Unreachable(0, f"no response within {within:g} s", "")
    results = {name: finished.get(name, timeout_error) for name in calls}
    for result in results.values():
        if isinstance(result, Exception) and not isinstance(result, ApiError):
            raise result
    return results
