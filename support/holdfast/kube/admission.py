"""Tells a denial by admission control from other API errors, and turns it into a skip."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator

from holdfast.base.errors import Skipped
from holdfast.kube.errors import ApiError
from holdfast.kube.kinds import Json

# A policy chooses its own status code, and a controller's event has none: only the API server's wording tells.
_POLICY = re.compile(
    r"admission webhook .* denied the request|ValidatingAdmissionPolicy .* denied request|violates PodSecurity"
    r"|unable to validate against any security context constraint|image policy webhook backend denied"
    r"|conflicts? with its namespace (whitelist|node label selector)"
)
_SIZES = re.compile(r"failed quota: |(usage|ratio) per (Container|Pod) is ")  # not a quota that is used up
_LATER = 429  # from a webhook that delays an eviction, as a disruption budget does
_DRAIN_CLEANER = "will be rolled by the Strimzi Cluster Operator"  # it responds with 500
_LONGEST = 1200  # characters


class NotAdmitted(Skipped):
    """The cluster's admission control denies an object or a change. The text has its words and the remedy."""


def denial(told: ApiError | str, *, sizes: bool = True) -> str:
    """The message in one line if it is a denial, else empty. `sizes`: also one by a ResourceQuota or LimitRange."""
    if isinstance(told, ApiError) and told.status == _LATER:
        return ""
    words = " ".join((told.message if isinstance(told, ApiError) else told).split())
    return words[:_LONGEST] if _POLICY.search(words) or (sizes and _SIZES.search(words)) else ""


def is_deferred_eviction(error: ApiError) -> bool:
    """Whether a webhook has denied an eviction only for now, or so that an operator can move the pod itself."""
    return bool(_POLICY.search(error.message)) and (error.status == _LATER or _DRAIN_CLEANER in error.message)


@contextlib.contextmanager
def ignoring_deferral() -> Iterator[None]:
    """Ignore a deferred eviction in the dry run of a drain, which repeats its requests until the pod has gone."""
    try:
        yield
    except ApiError as error:
        if not is_deferred_eviction(error):
            raise


def is_unanswered(words: str) -> bool:
    """Whether a webhook was down, so that nothing is known of what it would say."""
    return "failed calling webhook" in words


def not_admitted(what: str, words: str, namespace: str = "", instead: str = "", whom: str = "") -> NotAdmitted:
    """`namespace`: one that holds only holdfast's objects, and can be exempted; else `whom`. `instead`: a remedy."""
    whom = f"the namespace {namespace}" if namespace else whom or "this account"
    remedy = f"have {whom} exempted from that policy{f', or {instead}' if instead else ''}"
    return NotAdmitted(f"the cluster does not admit {what} ({words}): {remedy}")


@contextlib.contextmanager
def admitting(what: str, namespace: str = "", instead: str = "", whom: str = "") -> Iterator[None]:
    """Raises NotAdmitted for a denial in the block."""
    try:
        yield
    except ApiError as error:
        if words := denial(error):
            raise not_admitted(what, words, namespace, instead, whom) from error
        raise


@contextlib.contextmanager
def only_denials() -> Iterator[None]:
    """For dry runs: any other error says nothing of admission, and is left to the real call."""
    try:
        yield
    except ApiError as error:
        if denial(error):
            raise


def pod_of(workload: Json) -> Json:
    """The pod that the controller of a Job, DaemonSet or Deployment would ask for."""
    template, name = workload["spec"]["template"], workload["metadata"]["name"]
    api, kind = ("apps/v1", "ReplicaSet") if workload["kind"] == "Deployment" else ("", workload["kind"])
    owner = {"apiVersion": api or workload["apiVersion"], "kind": kind, "name": name, "uid": name, "controller": True}
    metadata = template["metadata"] | {"name": name, "ownerReferences": [owner]}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": dict(template["spec"])}
