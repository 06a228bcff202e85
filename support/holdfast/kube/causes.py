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
from holdfast.kube.errors import ApiError

E = TypeVar("E", bound=BaseException)

START_ONE = "Run `holdfast up` to start a cluster here, or point HOLDFAST_KUBECONFIG at one that runs."
_OTHER_NAME = {62, 64}  # OpenSSL's verify codes: the certificate is valid, but not for this host name or address
_BAD_TIME = {9, 10}  # not yet valid, expired
_NO_ROUTE = "Check the way there (network, VPN, firewall), or choose another context."


def refusal_for(error: Exception, server: str, context: str, remedy: str) -> Refusal:
    """`remedy` is used if the credentials were rejected."""
    if isinstance(error, ApiError) and error.status:
        return _answered(error, server, context, remedy)
    chain = list(chain_of(error))

    def one(*kinds: type[E]) -> E | None:
        return next((each for each in chain if isinstance(each, kinds)), None)

    reason = str(chain[-1]).strip() or type(chain[-1]).__name__
    host, way = urlsplit(server).hostname, f'(context "{context}")'
    if one(urllib3.exceptions.ProxyError, SocksError):
        sentence = f"The proxy does not lead to the cluster at {server} {way}: {reason}."
        advice = "Start the proxy, or correct proxy-url in the kubeconfig or HTTPS_PROXY."
    elif distrust := one(ssl.SSLCertVerificationError):
        sentence, advice = _distrusted(distrust, server, way)
    elif one(socket.gaierror):
        sentence = f"The host name {host} cannot be resolved {way}."
        advice = "Check the network (VPN, DNS), or correct the server in the kubeconfig."
    elif one(ConnectionRefusedError):
        sentence, advice = f"No cluster answers at {server} {way}.", START_ONE
    elif one(TimeoutError):
        sentence, advice = f"The cluster at {server} did not answer in time {way}.", _NO_ROUTE
    else:
        sentence, advice = f"The cluster at {server} cannot be reached {way}: {reason}.", _NO_ROUTE
    return Refusal(sentence, advice, ExitCode.NO_PLATFORM)


def _answered(error: ApiError, server: str, context: str, remedy: str) -> Refusal:
    if error.status == 401:
        sentence = f'The cluster at {server} does not accept the credentials of the context "{context}".'
        return Refusal(sentence, remedy, ExitCode.MISSING_RIGHT)
    if error.status == 403:
        sentence = f'The context "{context}" has no credentials for the cluster at {server}.'
        return Refusal(sentence, remedy, ExitCode.MISSING_RIGHT)
    if error.status == 429:
        sentence = f'The cluster at {server} (context "{context}") is too busy: it throttles every call (429).'
        return Refusal(sentence, "Try again later, or wait longer with HOLDFAST_PATIENCE=2.", ExitCode.NO_PLATFORM)
    sentence = f'What answers at {server} (context "{context}") is no healthy cluster: {error}.'
    advice = "Correct the server in the kubeconfig, or look at its control plane."
    return Refusal(sentence, advice, ExitCode.NO_PLATFORM)


def _distrusted(error: ssl.SSLCertVerificationError, server: str, way: str) -> tuple[str, str]:
    why = error.verify_message
    if error.verify_code in _OTHER_NAME:
        sentence = f"The certificate of the cluster at {server} is made out to another name {way}: {why}"
        return sentence, "Correct the server in the kubeconfig, or give the right name there as tls-server-name."
    if error.verify_code in _BAD_TIME:
        sentence = f"The certificate of the cluster at {server} is not valid now {way}: {why}."
        return sentence, "Renew it, or set the clock of this host."
    sentence = f"The certificate of the cluster at {server} is not from the authority that is expected {way}: {why}."
    return sentence, "Take the kubeconfig from the cluster again: one that was made anew has a new authority."


def chain_of(error: BaseException | None) -> Iterator[BaseException]:
    """An error and what led to it, the outermost first."""
    while error is not None:
        yield error
        error = error.__cause__ or error.__context__
