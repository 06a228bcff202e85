"""Gets the current token of a context that uses the auth provider `oidc`.

holdfast runs kubectl to renew an expired token. An identity provider may accept each refresh token only once, so the
new refresh token must be saved in the kubeconfig. kubectl does that, and locks the file while it writes.
"""

from __future__ import annotations

import base64
import contextlib
import json
import math
import os
import subprocess
import time

from holdfast.kube.kubeconfig import KubeContext, read

_RENEWAL_MARGIN_S = 10.0  # kubectl renews a token no earlier than this before it expires


def current_token(kube_context: KubeContext, within: float) -> str:
    """Return the ID token from the kubeconfig, after letting kubectl renew it if it is missing or about to expire.

    If the renewal fails, return the old token, so that the API server reports the error.
    """
    token = _saved_token(kube_context)
    if kube_context.files and (not token or expiry_of(token) < time.time() + _RENEWAL_MARGIN_S):
        command = ["kubectl", f"--context={kube_context.context}", "version"]
        environment = os.environ | {"KUBECONFIG": os.pathsep.join(map(str, kube_context.files))}
        with contextlib.suppress(OSError, subprocess.TimeoutExpired):
            subprocess.run(
                command, env=environment, stdin=subprocess.DEVNULL, capture_output=True, timeout=within, check=False
            )
        token = _saved_token(kube_context)
    return token


def expiry_of(token: str) -> float:
    """Return the Unix time at which a JSON Web Token expires, or infinity if it has no readable expiry."""
    try:
        return float(json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))["exp"])
    except IndexError, KeyError, TypeError, ValueError:
        return math.inf


def _saved_token(kube_context: KubeContext) -> str:
    if kube_context.files:
        kube_context = read(kube_context.files).resolve_context(kube_context.context)
    provider = kube_context.user.get("auth-provider") or {}
    return str((provider.get("config") or {}).get("id-token") or "")
