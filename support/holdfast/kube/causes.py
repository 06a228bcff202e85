"""Turns the failure of the first API call into its root cause and a remedy."""

from __future__ import annotations

import socket
import ssl
from collections.abc import Iterator
from typing import TypeVar
from urllib.parse import urlsplit

import urllib3

from holdfast.base.errors import ExitCode, Refusal
from holdfast.kube.errors import ApiError, Forbidden
from holdfast.kube.kubeconfig import KubeContext
from holdfast.kube.proxies import KUBECONFIG_KEY, proxy_for

E = TypeVar("E", bound=BaseException)

START_CLUSTER_REMEDY = "Run `holdfast up` to start a cluster here, or point HOLDFAST_KUBECONFIG at a running one."
IMPERSONATION_DENIED = "cannot impersonate"  # in the API server's message
# OpenSSL's verify codes.
_NAME_MISMATCH_CODES = {62, 64}  # the certificate is valid, but not for this host name or address
_VALIDITY_PERIOD_CODES = {9, 10}  # not yet valid, expired
_CHECK_NETWORK = "Check the connection (network, VPN, firewall), or choose another context."


def explain_connection_error(error: Exception, kube_context: KubeContext, remedy: str) -> Refusal:
    """Return a user-facing error that explains why connecting to the API server failed, and what to do.

    `remedy` is the advice to give if the credentials were rejected.
    """
    server, context = kube_context.cluster["server"].rstrip("/"), kube_context.context
    proxy = proxy_for(kube_context)
    if isinstance(error, ApiError) and error.status:
        refusal = _explain_error_status(error, server, context, remedy)
        if refusal.exit_code != ExitCode.NO_PLATFORM:
            return refusal
        message, advice = refusal.problem, refusal.remedy
    else:
        message, advice = _explain_network_error(error, server, context, through_proxy=bool(proxy))
    if proxy and proxy.source == KUBECONFIG_KEY:
        advice += f" The proxy is {proxy.url}, from proxy-url in the kubeconfig, to which NO_PROXY does not apply."
    elif proxy:
        host = urlsplit(server).hostname
        advice += f" The proxy is {proxy.url}, from {proxy.source}. To connect directly, add {host} to NO_PROXY."
    return Refusal(message, advice, ExitCode.NO_PLATFORM)


def _explain_network_error(error: Exception, server: str, context: str, *, through_proxy: bool) -> tuple[str, str]:
    """Return the message and the remedy for a call that got no HTTP response."""
    chain = list(exception_chain(error))

    def find_cause(*kinds: type[E]) -> E | None:
        """Return the first exception of one of these types in the chain of causes, or None."""
        return next((cause for cause in chain if isinstance(cause, kinds)), None)

    reason = str(chain[-1]).strip() or type(chain[-1]).__name__
    host, context_note = urlsplit(server).hostname, f'(context "{context}")'
    certificate_error = find_cause(ssl.SSLCertVerificationError)
    if certificate_error and not find_cause(urllib3.exceptions.ProxyError):  # otherwise, it is the proxy's certificate
        message, advice = _explain_certificate_error(certificate_error, server, context_note)
    elif through_proxy:
        message = f"The cluster at {server} cannot be reached through the proxy {context_note}: {reason}."
        advice = "Check that the proxy is running, accepts your login, and can reach the cluster."
    elif find_cause(socket.gaierror):
        message = f"The host name {host} cannot be resolved {context_note}."
        advice = "Check the network (VPN, DNS), or correct the server in the kubeconfig."
    elif find_cause(ConnectionRefusedError):
        message, advice = f"No cluster responds at {server} {context_note}.", START_CLUSTER_REMEDY
    elif find_cause(TimeoutError):
        message, advice = f"The cluster at {server} did not respond in time {context_note}.", _CHECK_NETWORK
    else:
        message, advice = f"The cluster at {server} cannot be reached {context_note}: {reason}.", _CHECK_NETWORK
    return message, advice


def _explain_error_status(error: ApiError, server: str, context: str, remedy: str) -> Refusal:
    """Return a user-facing error for an HTTP error from the first API call. `remedy` is the advice for 401 and 403."""
    if error.status == 401:
        message = f'The cluster at {server} does not accept the credentials of the context "{context}".'
        return Refusal(message, remedy, ExitCode.MISSING_RIGHT)
    if IMPERSONATION_DENIED in error.message:
        message = f'The cluster at {server} denies the impersonation in the context "{context}": {error.message}.'
        return Refusal(message, "Correct `as` in the kubeconfig, or choose another context.", ExitCode.MISSING_RIGHT)
    if isinstance(error, Forbidden):
        message = f'The context "{context}" has no credentials for the cluster at {server}.'
        return Refusal(message, remedy, ExitCode.MISSING_RIGHT)
    if error.status == 429:
        message = f'The cluster at {server} (context "{context}") is too busy: it throttles every call (429).'
        return Refusal(message, "Try again later, or wait longer with HOLDFAST_PATIENCE=2.", ExitCode.NO_PLATFORM)
    message = f'The server at {server} (context "{context}") is not a healthy Kubernetes API server: {error}.'
    advice = "Correct the server in the kubeconfig, or look at its control plane."
    return Refusal(message, advice, ExitCode.NO_PLATFORM)


def _explain_certificate_error(error: ssl.SSLCertVerificationError, server: str, context_note: str) -> tuple[str, str]:
    """Return the message and the remedy for an API server certificate that failed verification."""
    reason = error.verify_message
    if error.verify_code in _NAME_MISMATCH_CODES:
        message = f"The certificate of the cluster at {server} was issued for another name {context_note}: {reason}"
        return message, "Correct the server in the kubeconfig, or give the right name there as tls-server-name."
    if error.verify_code in _VALIDITY_PERIOD_CODES:
        message = (
            f"The certificate of the cluster at {server} has expired or is not valid yet {context_note}: {reason}."
        )
        return message, "Renew it, or set the clock of this host."
    message = f"The certificate of the cluster at {server} is not signed by the expected CA {context_note}: {reason}."
    return message, "Get the cluster's current kubeconfig: a recreated cluster has a new CA."


def exception_chain(error: BaseException | None) -> Iterator[BaseException]:
    """Yield an exception and then each of its causes, ending with the root cause."""
    while error is not None:
        yield error
        error = error.__cause__ or error.__context__
