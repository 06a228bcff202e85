"""Opens an authenticated connection from a kubeconfig, or raises a Refusal that says why not."""

from __future__ import annotations

import json
import os
import threading
from collections.abc import Sequence
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.waiting import Deadline
from holdfast.kube.authentication import SignIn, show
from holdfast.kube.causes import refusal_for
from holdfast.kube.errors import ApiError, Forbidden
from holdfast.kube.kinds import kind_of
from holdfast.kube.kubeconfig import Access, read
from holdfast.kube.transport import ApiTransport

_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
_ANNOUNCE_AFTER_S = 2.0  # a slower API server is named on stderr, to explain the wait
_MOST_TRAVEL_S = 5.0  # a first call that took longer was held up by more than distance
_IMPERSONATION = ("as", "as-groups", "as-uid", "as-user-extra")


def open_transport(kubeconfig: Path | Sequence[Path], context: str | None, within: float) -> tuple[ApiTransport, str]:
    """The connection and the name of its context, after the cluster has accepted its credentials.

    Takes at most `within` seconds, except for an exec credential plugin, which has its own timeout.
    Raises Refusal: no configuration, no such context, no way there, credentials not accepted.
    """
    access = _read(kubeconfig, context)
    _refuse_impersonation(access)
    sign_in = SignIn(access)
    transport = ApiTransport(access, sign_in)
    outcome: list[Exception | None] = []
    # A thread, because name resolution cannot be given a time limit.
    attempt = threading.Thread(target=lambda: outcome.append(_try(transport, within)), daemon=True)
    attempt.start()
    deadline = Deadline(within)
    attempt.join(deadline.left(at_most=_ANNOUNCE_AFTER_S))
    if attempt.is_alive() and not deadline.over:
        show(f"waiting up to {within:g} s for the API server at {transport.server}\n")
    attempt.join(deadline.left())
    error = outcome[0] if outcome else TimeoutError(f"no answer after {within:g} s")
    if error is None:
        transport.travel_s = min(within - deadline.left(), _MOST_TRAVEL_S)
        return transport, access.context
    raise refusal_for(error, transport.server, access.context, sign_in.remedy) from error


def _read(kubeconfig: Path | Sequence[Path], context: str | None) -> Access:
    if not kubeconfig:  # the account of the pod in which this runs
        return _in_cluster()
    return read([kubeconfig] if isinstance(kubeconfig, Path) else kubeconfig).access(context or "")


def _refuse_impersonation(access: Access) -> None:
    """No call sends these, so it would be made with all the rights that the context is meant to narrow."""
    if keys := [f"`{key}`" for key in _IMPERSONATION if access.user.get(key)]:
        raise Refusal(
            f'The context "{access.context}" impersonates somebody ({", ".join(keys)}), which holdfast cannot do.',
            "Choose a context with that account's own credentials, such as a token from `kubectl create token`.",
            ExitCode.WRONG_CONTEXT,
        )


def _in_cluster() -> Access:
    """The pod's service account."""
    host, port = os.environ["KUBERNETES_SERVICE_HOST"], os.environ["KUBERNETES_SERVICE_PORT"]
    server = f"https://{f'[{host}]' if ':' in host else host}:{port}"
    cluster = {"server": server, "certificate-authority": f"{_ACCOUNT}/ca.crt"}
    return Access("in-cluster", cluster, {"tokenFile": f"{_ACCOUNT}/token"})


def _try(transport: ApiTransport, within: float) -> Exception | None:
    """Makes a call that every authenticated user may make and no anonymous one; /version is public."""
    question = {
        "apiVersion": "authorization.k8s.io/v1",
        "kind": "SelfSubjectAccessReview",
        "spec": {"nonResourceAttributes": {"path": "/version", "verb": "get"}},
    }
    path = kind_of("selfsubjectaccessreviews").path(None)
    try:
        json.loads(transport.send("POST", path, {}, question, "application/json", within))
    except Forbidden as error:
        return error if "system:anonymous" in error.message else None  # authenticated, but denied
    except ValueError as error:
        return ApiError(200, "no Kubernetes answer", str(error))
    except Exception as error:  # handed to the waiting thread, which tells it to the user
        return error
    return None
