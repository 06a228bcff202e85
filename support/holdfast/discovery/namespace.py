"""A snapshot of a namespace: all kinds are listed in parallel, each with a timeout of seconds."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cache, cached_property, partial
from typing import Any, TypeVar

from holdfast.base.limits import api_call_s
from holdfast.base.waiting import Deadline
from holdfast.discovery.hints import is_role
from holdfast.kube import ApiError, Cluster, Json, NotFound, Unreachable
from holdfast.kube.errors import Forbidden
from holdfast.kube.kinds import kind_of
from holdfast.kube.routes import Route, routes_in
from holdfast.kube.snapshot import Index, Selectors
from holdfast.profiles.stores import KINDS
from holdfast.profiles.website import Web
from holdfast.scenario.platform.installation import is_ingress_pod

T = TypeVar("T")

_WORKLOADS = ("deployments", "statefulsets", "daemonsets")
_KINDS = (
    *(*_WORKLOADS, "pods", "services", "configmaps", "endpoints"),
    *("ingresses", "horizontalpodautoscalers", "poddisruptionbudgets", "replicasets", "networkpolicies"),
)
_OF_STORES = (*_WORKLOADS, "replicasets", "pods", "services", "configmaps", "endpoints", "poddisruptionbudgets")
_ROUTES = ("httproutes", "ingressroutes", "routes")  # custom resources
_ENTRANCE, _CLASSES = "entrance", "ingressclasses"


@dataclass(frozen=True)
class Namespace:
    """The objects of one namespace."""

    name: str
    objects: Mapping[str, Sequence[Json]]  # by kind, as the cluster client calls it
    unread: Sequence[str] = ()  # which kinds could not be read, and why
    entrance: bool = False  # whether the cluster has an ingress controller that holdfast finds by itself
    controllers: Sequence[Json] = ()  # the pods in the namespace of that controller
    classes: Sequence[Json] | None = None  # the cluster's IngressClasses; None when they could not be read
    cluster: Cluster | None = None  # for the little that is read only when it is needed
    silent: bool = False  # whether a kind is unread because the API server did not answer

    def all(self, kind: str) -> Sequence[Json]:
        """The objects of a kind; none when it could not be read."""
        return self.objects.get(kind, ())

    def is_read(self, kind: str) -> bool:
        return not any(one.startswith(f"{kind}: ") for one in self.unread)

    def index(self, kind: str) -> Index:
        if kind not in self._indexes:
            self._indexes[kind] = Index(self.all(kind))
        return self._indexes[kind]

    @cached_property
    def _indexes(self) -> dict[str, Index]:
        return {}

    @cached_property
    def discovered(self) -> dict[str, Mapping[str, Any]]:
        """Kind of store -> workload -> what `discover` has found of it, as far as that was asked for."""
        return {}

    @cached_property
    def secret_keys(self) -> Mapping[str, Sequence[str]]:
        """The keys of each Secret, never their values; none when they may not be listed."""
        try:
            found = self.cluster.list("secrets", self.name, fields="type!=helm.sh/release.v1") if self.cluster else []
        except ApiError:
            return {}
        return {body["metadata"]["name"]: list(body.get("data") or {}) for body in found}

    @cached_property
    def routes(self) -> list[Route]:
        return routes_in(self.objects, cache(self._gateway))

    def selecting(self, kind: str, labels: Sequence[Mapping[str, str]]) -> list[Json]:
        """The "services" or "poddisruptionbudgets" that select any of these sets of labels."""
        return self._selectors[kind].selecting(labels)

    @cached_property
    def _selectors(self) -> Mapping[str, Selectors]:
        """A role in the selector of a Service is set at run time, unless a pod template has it."""
        bodies = (body for kind in _WORKLOADS for body in self.all(kind))
        labels = (body["spec"]["template"].get("metadata", {}).get("labels") for body in bodies)
        templates = Index({"metadata": {"name": number, "labels": one}} for number, one in enumerate(labels))
        services: list[tuple[Json, Json]] = []
        for service in self.all("services"):
            wanted = service["spec"].get("selector") or {}
            if any(map(is_role, wanted)) and not templates.selected({"matchLabels": wanted}):
                wanted = {key: value for key, value in wanted.items() if not is_role(key)}
            services += [(service, {"matchLabels": wanted})] if wanted else []
        budgets = [(one, one["spec"].get("selector") or {}) for one in self.all("poddisruptionbudgets")]
        return {"services": Selectors(services), "poddisruptionbudgets": Selectors(budgets)}

    def _gateway(self, namespace: str, name: str, resource: str) -> Json | None:
        try:
            return self.cluster.get(resource, name, namespace or self.name) if self.cluster else None
        except ApiError:  # it often belongs to another team
            return None


def read(cluster: Cluster, name: str) -> Namespace:
    """Everything that describes databases, caches and websites there."""
    custom = {kind: label for store in KINDS.values() for kind, label in store.resources().items()}
    asked: dict[str, Callable[[], Sequence[Json]]]
    asked = {kind: partial(listed, cluster, kind, name) for kind in (*_KINDS, *_ROUTES, *custom)}
    asked[_ENTRANCE] = partial(cluster.list, "pods", Web.model_fields["entrance"].default)
    asked[_CLASSES] = partial(cluster.list, _CLASSES)
    answers = at_once(asked)
    found = {kind: one for kind, one in answers.items() if not isinstance(one, ApiError)}
    controllers, classes = found.pop(_ENTRANCE, ()), found.pop(_CLASSES, None)
    labels = {label for pod in found.get("pods", ()) for label in pod["metadata"].get("labels") or {}}
    unread = [
        f"{kind}: {error.reason}"
        for kind, error in answers.items()
        # A kind that the cluster does not know has no objects; but an account without permission is not told so.
        if isinstance(error, ApiError) and not isinstance(error, NotFound) and kind not in (_ENTRANCE, _CLASSES)
        if kind not in custom or custom[kind] in labels
        if kind not in _ROUTES or cluster.serves(kind_of(kind).api)
    ]
    silent = any(isinstance(answers[kind], Unreachable) for kind in (*_KINDS, *_ROUTES))
    return Namespace(name, found, unread, any(map(is_ingress_pod, controllers)), controllers, classes, cluster, silent)


def read_stores(cluster: Cluster, name: str, keys: Iterable[str] = KINDS) -> Namespace:
    """What tells how its stores of these kinds are configured. Raises ApiError: a guard needs an answer."""
    kinds = [*_OF_STORES, *(kind for key in keys for kind in KINDS[key].resources())]
    answers = at_once({kind: partial(listed, cluster, kind, name) for kind in kinds}, 2 * api_call_s())
    for error in (one for one in answers.values() if isinstance(one, ApiError)):
        if not isinstance(error, Forbidden | NotFound):
            raise error
    unread = [f"{kind}: {one.reason}" for kind, one in answers.items() if isinstance(one, Forbidden)]
    return Namespace(name, {kind: one for kind, one in answers.items() if not isinstance(one, ApiError)}, unread)


def listed(cluster: Cluster, kind: str, namespace: str) -> list[Json]:
    """Without their managedFields, which are half of their size."""
    found = cluster.list(kind, namespace)
    for body in found:
        body["metadata"].pop("managedFields", None)
    return found


def at_once(questions: Mapping[str, Callable[[], T]], within: float | None = None) -> Mapping[str, T | ApiError]:
    """The result of each call, or its error; calls that take longer than `within` seconds are abandoned."""
    answers: dict[str, Any] = {}
    within = within or api_call_s()

    def ask(name: str, question: Callable[[], T]) -> None:
        try:
            answers[name] = question()
        except Exception as error:  # returned to the caller
            answers[name] = error

    # Threads that do not keep the program from ending, as those of a pool would.
    asking = [threading.Thread(target=ask, args=one, daemon=True) for one in questions.items()]
    deadline = Deadline(within)
    for thread in asking:
        thread.start()
    for thread in asking:
        thread.join(deadline.left())
    silent = Unreachable(0, f"no answer within {within:g} s", "")
    found = {name: answers.get(name, silent) for name in questions}
    for answer in found.values():
        if isinstance(answer, Exception) and not isinstance(answer, ApiError):
            raise answer
    return found
