"""Turns the failure of the first API call into its root cause and a remedy."""

from __future__ import annotations

import socket
import ssl
from collections.abc import Iterator
from typing import TypeVar
from urllib.parse import urlsplit

import urllib3
from socks import ProxyError as SocksError

from holdfast.base.errors import ExitCode, Refusal
from holdfast.kube.errors import ApiError, Forbidden

E = TypeVar("E", bound=BaseException)

START_CLUSTER_REMEDY = "Run `holdfast up` to start a cluster here, or point HOLDFAST_KUBECONFIG at a running one."
# OpenSSL's verify codes.
_NAME_MISMATCH_CODES = {62, 64}  # the certificate is valid, but not for this host name or address
_VALIDITY_PERIOD_CODES = {9, 10}  # not yet valid, expired
_CHECK_NETWORK = "Check the connection (network, VPN, firewall), or choose another context."


def explain_connection_error(error: Exception, server: str, context: str, remedy: str) -> Refusal:
    """Return a user-facing error that explains why connecting to the API server failed, and what to do.

    `remedy` is the advice to give if the credentials were rejected.
    """
    if isinstance(error, ApiError) and error.status:
        return _explain_error_status(error, server, context, remedy)
    chain = list(exception_chain(error))

    def find_cause(*kinds: type[E]) -> E | None:
        """Return the first exception of one of these types in the chain of causes, or None."""
        return next((cause for cause in chain if isinstance(cause, kinds)), None)

    reason = str(chain[-1]).strip() or type(chain[-1]).__name__
    host, context_note = urlsplit(server).hostname, f'(context "{context}")'
    if find_cause(urllib3.exceptions.ProxyError, SocksError):
        message = f"The cluster at {server} cannot be reached through the proxy {context_note}: {reason}."
        advice = "Start the proxy, or correct proxy-url in the kubeconfig or HTTPS_PROXY."
    elif certificate_error := find_cause(ssl.SSLCertVerificationError):
        message, advice = _explain_certificate_error(certificate_error, server, context_note)
    elif find_cause(socket.gaierror):
        message = f"The host name {host} cannot be resolved {context_note}."
        advice = "Check the network (VPN, DNS), or correct the server in the kubeconfig."
    elif find_cause(ConnectionRefusedError):
        message, advice = f"No cluster responds at {server} {context_note}.", START_CLUSTER_REMEDY
    elif find_cause(TimeoutError):
        message, advice = f"The cluster at {server} did not respond in time {context_note}.", _CHECK_NETWORK
    else:
        message, advice = f"The cluster at {server} cannot be reached {context_note}: {reason}.", _CHECK_NETWORK
    return Refusal(message, advice, ExitCode.NO_PLATFORM)


def _explain_error_status(error: ApiError, server: str, context: str, remedy: str) -> Refusal:
    """Return a user-facing error for an HTTP error from the first API call. `remedy` is the advice for 401 and 403."""
    if error.status == 401:
        message = f'The cluster at {server} does not accept the credentials of the context "{context}".'
        return Refusal(message, remedy, ExitCode.MISSING_RIGHT)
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
