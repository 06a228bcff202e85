"""Recognises API errors that are denials by admission control, and turns them into skipped scenarios."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator

from holdfast.base.errors import Skipped
from holdfast.kube.errors import ApiError
from holdfast.kube.kinds import Json

KYVERNO_API = "kyverno.io/v1"
# A policy chooses its own status code, and a controller's event has none: only the message identifies a denial.
_POLICY_DENIAL = re.compile(
    r"admission webhook .* denied the request|ValidatingAdmissionPolicy .* denied request|violates PodSecurity"
    r"|unable to validate against any security context constraint|image policy webhook backend denied"
    r"|conflicts? with its namespace (whitelist|node label selector)"
)
_RESOURCE_DENIAL = re.compile(r"failed quota: |(usage|ratio) per (Container|Pod) is ")  # not a quota that is used up
_RETRY_LATER = 429  # from a webhook that delays an eviction, as a disruption budget does
_DRAIN_CLEANER = "will be rolled by the Strimzi Cluster Operator"  # it responds with 500
_MAX_MESSAGE_LENGTH = 1200  # characters


class NotAdmitted(Skipped):
    """Admission control denies an object or a change, or may deny it. The message has the reason and the remedy."""


def denial_message(error: ApiError | str, *, sizes: bool = True) -> str:
    """Return the error's message on one line if it is a denial by admission control, or else "".

    With `sizes`, a ResourceQuota or LimitRange that rejects a pod's resource settings also counts.
    """
    if isinstance(error, ApiError) and error.status == _RETRY_LATER:
        return ""
    message = error.message if isinstance(error, ApiError) else error
    message = " ".join(message.split())
    if _POLICY_DENIAL.search(message) or (sizes and _RESOURCE_DENIAL.search(message)):
        return message[:_MAX_MESSAGE_LENGTH]
    return ""


def is_deferred_eviction(error: ApiError) -> bool:
    """Return whether a webhook denied an eviction only temporarily, or so that an operator can move the pod itself."""
    return bool(_POLICY_DENIAL.search(error.message)) and (
        error.status == _RETRY_LATER or _DRAIN_CLEANER in error.message
    )


@contextlib.contextmanager
def ignoring_deferral() -> Iterator[None]:
    """Ignore a deferred eviction in the dry run of a drain, which repeats its requests until the pod has gone."""
    try:
        yield
    except ApiError as error:
        if not is_deferred_eviction(error):
            raise


def is_webhook_unreachable(message: str) -> bool:
    """Return whether an API error message says that an admission webhook could not be reached."""
    return "failed calling webhook" in message


def not_admitted(description: str, message: str, namespace: str = "", instead: str = "", whom: str = "") -> NotAdmitted:
    """Return the error for an object that admission control denied with this message, advising a policy exemption.

    The exemption is for `namespace`, which must hold only holdfast's objects, or else for `whom`, or else for the
    current account. `instead` is an alternative remedy.
    """
    exempted = f"the namespace {namespace}" if namespace else whom or "this account"
    remedy = f"have {exempted} exempted from that policy"
    if instead:
        remedy += f", or {instead}"
    return NotAdmitted(f"the cluster does not admit {description} ({message}): {remedy}")


@contextlib.contextmanager
def skip_if_denied(description: str, namespace: str = "", instead: str = "", whom: str = "") -> Iterator[None]:
    """Turn a denial by admission control in the block into NotAdmitted, which skips the scenario.

    `description` names the object or change. The other arguments shape the remedy, as in `not_admitted`.
    """
    try:
        yield
    except ApiError as error:
        if message := denial_message(error):
            raise not_admitted(description, message, namespace, instead, whom) from error
        raise


@contextlib.contextmanager
def raise_only_denials() -> Iterator[None]:
    """Suppress all API errors except admission denials. Use it for dry runs; the real call reports the others."""
    try:
        yield
    except ApiError as error:
        if denial_message(error):
            raise


def pod_of(workload: Json) -> Json:
    """Return the Pod manifest that the controller of a Job, DaemonSet or Deployment would create."""
    template, name = workload["spec"]["template"], workload["metadata"]["name"]
    if workload["kind"] == "Deployment":
        api, kind = "apps/v1", "ReplicaSet"
    else:
        api, kind = workload["apiVersion"], workload["kind"]
    owner = {"apiVersion": api, "kind": kind, "name": name, "uid": name, "controller": True}
    metadata = template["metadata"] | {"name": name, "ownerReferences": [owner]}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": dict(template["spec"])}
