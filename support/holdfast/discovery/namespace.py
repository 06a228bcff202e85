"""A snapshot of a namespace: all kinds are listed in parallel, each with a timeout of seconds."""

from __future__ import annotations

import threading
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any, TypeVar

from holdfast.base.waiting import Deadline
from holdfast.kube import ApiError, Cluster, Json, NotFound, Unreachable
from holdfast.profiles.model import Web
from holdfast.profiles.stores import KINDS
from holdfast.scenario.installation import is_ingress_pod

T = TypeVar("T")

# Ten seconds are promised for `discover`; start-up, authentication and output take four of them on a slow host.
WITHIN_S = 6.0
_KINDS = (
    *("deployments", "statefulsets", "daemonsets", "pods", "services", "configmaps", "endpoints"),
    *("ingresses", "horizontalpodautoscalers", "poddisruptionbudgets"),
)
_ENTRANCE, _CLASSES = "entrance", "ingressclasses"


@dataclass(frozen=True, slots=True)
class Namespace:
    """The objects of one namespace."""

    name: str
    objects: Mapping[str, Sequence[Json]]  # by kind, as the cluster client calls it
    unread: Sequence[str] = ()  # which kinds could not be read, and why
    entrance: bool = False  # whether the cluster has an ingress controller that holdfast finds by itself
    controllers: Sequence[Json] = ()  # the pods in the namespace of that controller
    classes: Sequence[Json] | None = None  # the cluster's IngressClasses; None when they could not be read

    def all(self, kind: str) -> Sequence[Json]:
        """The objects of a kind; none when it could not be read."""
        return self.objects.get(kind, ())


def read(cluster: Cluster, name: str) -> Namespace:
    """Everything that describes databases, caches and websites there. Secrets are not read."""
    custom = {kind: label for store in KINDS.values() for kind, label in store.resources().items()}
    asked: dict[str, Callable[[], Sequence[Json]]]
    asked = {kind: partial(cluster.list, kind, name) for kind in (*_KINDS, *custom)}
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
    ]
    return Namespace(name, found, unread, any(map(is_ingress_pod, controllers)), controllers, classes)


def at_once(questions: Mapping[str, Callable[[], T]], within: float = WITHIN_S) -> Mapping[str, T | ApiError]:
    """The result of each call, or its error; calls that take longer than `within` seconds are abandoned."""
    answers: dict[str, Any] = {}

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
