"""Opens an authenticated connection from a kubeconfig, or raises a Refusal that says why not."""

from __future__ import annotations

import json
import os
import threading
from collections.abc import Sequence
from pathlib import Path

from holdfast.base.waiting import Deadline
from holdfast.kube.authentication import CredentialProvider, write_to_real_stderr
from holdfast.kube.causes import IMPERSONATION_DENIED, explain_connection_error
from holdfast.kube.errors import ApiError, Forbidden
from holdfast.kube.kinds import kind_of
from holdfast.kube.kubeconfig import KubeContext, read
from holdfast.kube.transport import ApiTransport

_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
_ANNOUNCE_AFTER_S = 2.0  # a slower API server is named on stderr, to explain the wait
_MAX_LATENCY_S = 5.0  # a first call that took longer was delayed by more than network latency


def open_transport(kubeconfig: Path | Sequence[Path], context: str | None, within: float) -> tuple[ApiTransport, str]:
    """Connect to the API server and check the credentials. Return the transport and the name of its context.

    This takes at most `within` seconds, plus the time of an exec credential plugin, which has its own timeout. Raises
    Refusal if the kubeconfig or context is missing, the server is unreachable, or it rejects the credentials.
    """
    kube_context = _load_context(kubeconfig, context)
    credentials = CredentialProvider(kube_context)
    transport = ApiTransport(kube_context, credentials)
    outcome: list[Exception | None] = []
    # A thread, because name resolution cannot be given a time limit.
    attempt = threading.Thread(target=lambda: outcome.append(_check_credentials(transport, within)), daemon=True)
    attempt.start()
    deadline = Deadline(within)
    attempt.join(deadline.left(at_most=_ANNOUNCE_AFTER_S))
    if attempt.is_alive() and not deadline.over:
        write_to_real_stderr(f"waiting up to {within:g} s for the API server at {transport.server}\n")
    attempt.join(deadline.left())
    error = outcome[0] if outcome else TimeoutError(f"no response after {within:g} s")
    if error is None:
        transport.travel_s = min(within - deadline.left(), _MAX_LATENCY_S)
        return transport, kube_context.context
    raise explain_connection_error(error, kube_context, credentials.remedy) from error


def _load_context(kubeconfig: Path | Sequence[Path], context: str | None) -> KubeContext:
    """Return the settings of a kubeconfig context, or of this pod's service account if no files are given."""
    if not kubeconfig:
        return _in_cluster_context()
    return read([kubeconfig] if isinstance(kubeconfig, Path) else kubeconfig).resolve_context(context or "")


def _in_cluster_context() -> KubeContext:
    """Return the connection settings for the service account of the pod in which holdfast runs."""
    host, port = os.environ["KUBERNETES_SERVICE_HOST"], os.environ["KUBERNETES_SERVICE_PORT"]
    if ":" in host:
        host = f"[{host}]"
    server = f"https://{host}:{port}"
    cluster = {"server": server, "certificate-authority": f"{_ACCOUNT}/ca.crt"}
    return KubeContext("in-cluster", cluster, {"tokenFile": f"{_ACCOUNT}/token"})


def _check_credentials(transport: ApiTransport, within: float) -> Exception | None:
    """Make an API call that only authenticated users may make. Return the error, or None if the credentials work.

    A request for /version would prove nothing, because that path is public.
    """
    review = {
        "apiVersion": "authorization.k8s.io/v1",
        "kind": "SelfSubjectAccessReview",
        "spec": {"nonResourceAttributes": {"path": "/version", "verb": "get"}},
    }
    path = kind_of("selfsubjectaccessreviews").path(None)
    try:
        json.loads(transport.send("POST", path, {}, review, "application/json", within))
    except Forbidden as error:
        if "system:anonymous" in error.message or IMPERSONATION_DENIED in error.message:
            return error
        return None  # authenticated, but denied
    except ValueError as error:
        return ApiError(200, "not a Kubernetes response", str(error))
    except Exception as error:  # the waiting thread reports it to the user
        return error
    return None
