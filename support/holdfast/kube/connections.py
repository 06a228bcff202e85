"""Connections to the API server of one context, with its credentials, TLS settings and proxy.

The `kubernetes` package loads the context, and urllib3 sends the requests. The package's own client is not used: its
support for deadlines, proxies and TLS settings differs between the versions that a team may have pinned.
"""

from __future__ import annotations

import base64
import contextlib
import json
import os
import re
import socket
import ssl
import sys
import tempfile
import threading
import warnings
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any
from urllib.parse import quote

import certifi
import urllib3
from kubernetes import config as kubernetes_config
from kubernetes.client import Configuration
from urllib3.contrib.socks import SOCKSProxyManager

from holdfast.base.errors import ExitCode, Refusal
from holdfast.kube.authentication import Credential
from holdfast.kube.kinds import Json
from holdfast.kube.kubeconfig import KubeContext
from holdfast.kube.proxies import KUBECONFIG_KEY, Proxy, proxy_for

_HEADER_NAME_CHARACTERS = "!#$&'*+^`|"  # besides those that `quote` always keeps
_MAX_CONNECTIONS = 64  # kept open at most; urllib3 warns of each one beyond it
_LOADERS: Any = kubernetes_config  # the package has no types here
_CERTIFICATE_KEYS = ("certificate-authority", "client-certificate", "client-key")
_CONFIG_ERRORS = (_LOADERS.ConfigException, urllib3.exceptions.HTTPError, TypeError, KeyError, OSError, ValueError)


@dataclass(frozen=True, slots=True)
class ApiClient:
    """The connection pools, and the headers that every request carries, such as the token."""

    pools: urllib3.PoolManager
    headers: urllib3.HTTPHeaderDict = field(repr=False)

    def request(
        self, method: str, url: str, headers: urllib3.HTTPHeaderDict, body: Any, within: float
    ) -> urllib3.BaseHTTPResponse:
        """Send a request with a JSON body, and return the unread response, whatever its status."""
        texts, headers = headers, urllib3.HTTPHeaderDict()
        for name, value in texts.items():  # the API server reads UTF-8, and http.client writes Latin-1
            headers.add(name, value.encode().decode("latin-1"))
        payload = None if body is None or method in ("GET", "HEAD") else json.dumps(body)
        timeout = urllib3.Timeout(total=within)
        return self.pools.request(
            method, url, body=payload, headers=headers, timeout=timeout, preload_content=False, redirect=False
        )


class ApiClients:
    """Caches the HTTP client of one context, and rebuilds it when the credentials change. Thread-safe.

    Raises Refusal if the context's settings are invalid.
    """

    def __init__(self, kube_context: KubeContext, credential: Credential) -> None:
        self._kube_context = kube_context
        self._credential = credential
        self._mtimes = _certificate_mtimes(kube_context)
        self._client = _create_client(kube_context, credential)
        self._lock = threading.Lock()

    def for_credential(self, credential: Credential) -> ApiClient:
        """Return a client for this credential and the current certificate files. It is rebuilt if they changed."""
        with self._lock:
            if credential != self._credential:
                client = _create_client(self._kube_context, credential)
                if credential.certificate == self._credential.certificate:  # a new token needs no new handshakes
                    client = replace(client, pools=self._client.pools)
                self._client, self._credential = client, credential
            if (mtimes := _certificate_mtimes(self._kube_context)) != self._mtimes:
                with contextlib.suppress(Refusal):  # mid-rotation, the new certificate may lack its key
                    self._client, self._mtimes = _create_client(self._kube_context, credential), mtimes
            return self._client


def open_socket(client: ApiClient, url: str, within: float) -> socket.socket:
    """Open a raw socket for a WebSocket, with the client's proxy and TLS settings."""
    pool = client.pools.connection_from_url(url)
    first_hop = pool.proxy or pool
    # Created outside the pool, to which a WebSocket's connection must never return.
    connection: Any = pool.ConnectionCls(host=str(first_hop.host), port=first_hop.port, timeout=within, **pool.conn_kw)
    if pool.proxy:
        target = urllib3.util.parse_url(url)
        port = target.port or urllib3.connection.port_by_scheme[str(target.scheme)]
        connection.set_tunnel(str(target.host), port, headers=pool.proxy_headers, scheme=str(pool.proxy.scheme))
    connection.connect()
    sock: socket.socket = connection.sock
    return sock


def _create_client(kube_context: KubeContext, credential: Credential) -> ApiClient:
    """Create an HTTP client for a context with this credential. Raises Refusal if its settings are invalid."""
    configuration: Any = Configuration()
    proxy = proxy_for(kube_context)
    try:
        with tempfile.TemporaryDirectory() as folder:
            kubeconfig = _single_context_kubeconfig(kube_context, credential, Path(folder))
            _LOADERS.load_kube_config_from_dict(kubeconfig, client_configuration=configuration, persist_config=False)
            tls = _tls_context(configuration, proxy)
            if configuration.cert_file:  # an empty password: OpenSSL would ask for one at the terminal
                tls.load_cert_chain(configuration.cert_file, configuration.key_file, password="")
            pools = _pool_manager(configuration, tls, proxy)
            headers = _headers(kube_context.user, credential)
    except _CONFIG_ERRORS as error:
        reason = re.sub(r"//\S*@", "//", str(error).splitlines()[0]) if str(error) else type(error).__name__
        message = f'The context "{kube_context.context}" has settings that cannot be used ({reason}).'
        remedy = "Correct it in the kubeconfig or choose another one."
        if proxy and proxy.source != KUBECONFIG_KEY:
            remedy += f" The proxy {proxy.url} comes from {proxy.source}: correct that, or add the server to NO_PROXY."
        raise Refusal(message, remedy, ExitCode.NO_PLATFORM) from error
    return ApiClient(pools, headers)


def _headers(user: Json, credential: Credential) -> urllib3.HTTPHeaderDict:
    """Return the headers that say who is calling, and whom the context impersonates."""
    headers = urllib3.HTTPHeaderDict({"User-Agent": "holdfast"})  # for the cluster's audit log
    if credential.token:
        headers["Authorization"] = f"Bearer {credential.token}"
    elif credential.login:
        headers["Authorization"] = _basic_authorization(credential.login)
    impersonation = {"User": user.get("as"), "Uid": user.get("as-uid"), "Group": user.get("as-groups")}
    for key, values in dict(user.get("as-user-extra") or {}).items():
        impersonation[f"Extra-{quote(key, safe=_HEADER_NAME_CHARACTERS)}"] = values
    for name, values in impersonation.items():
        for value in [values] if isinstance(values, str) and values else values or []:
            if not str(value).isprintable():
                raise ValueError("a name to impersonate has a control character")
            headers.add(f"Impersonate-{name}", str(value))
    return headers


def _basic_authorization(login: str) -> str:
    return f"Basic {base64.b64encode(login.encode()).decode()}"


def _pool_manager(configuration: Any, tls: ssl.SSLContext, proxy: Proxy | None) -> urllib3.PoolManager:
    """Create the connection pools. As in kubectl, a proxy resolves the server's name, and shares its TLS context."""
    options: dict[str, Any] = {
        "retries": False,  # urllib3 would try three times and multiply every time limit
        "maxsize": _MAX_CONNECTIONS,
        "ssl_context": tls,
        "cert_reqs": tls.verify_mode,
    }
    if configuration.tls_server_name:
        options["server_hostname"] = configuration.tls_server_name
    if not proxy:
        return urllib3.PoolManager(**options)
    if proxy.url.startswith("socks"):
        username, password = proxy.login or (None, None)
        return SOCKSProxyManager(proxy.url.replace("socks5://", "socks5h://"), username, password, **options)
    if proxy.url.startswith("https"):
        options["proxy_ssl_context"] = tls
    if proxy.login:
        options["proxy_headers"] = {"Proxy-Authorization": _basic_authorization(":".join(proxy.login))}
    return urllib3.ProxyManager(proxy.url, **options)


def _tls_context(configuration: Any, proxy: Proxy | None) -> ssl.SSLContext:
    """Return a TLS context that trusts the same certificates as kubectl."""
    tls = urllib3.util.create_urllib3_context(
        cert_reqs=ssl.CERT_REQUIRED if configuration.verify_ssl else ssl.CERT_NONE
    )
    tls.verify_flags &= ~ssl.VERIFY_X509_STRICT  # Python 3.13's default; older CAs of EKS and GKE fail it
    tls.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # the kubeconfig's CA need not be a root
    if not configuration.verify_ssl:  # the kubeconfig asks for it, and urllib3 would warn at every call
        warnings.filterwarnings("ignore", category=urllib3.exceptions.InsecureRequestWarning)
    elif configuration.ssl_ca_cert:
        tls.load_verify_locations(configuration.ssl_ca_cert)
    elif configuration.host.startswith("https") or (proxy and proxy.url.startswith("https")):
        tls.load_default_certs()
        if not tls.get_ca_certs() and sys.platform == "darwin":  # Python does not read the keychain
            tls.load_verify_locations(certifi.where())
    return tls


def _certificate_mtimes(kube_context: KubeContext) -> list[int]:
    """Return the modification times of the context's certificate files, to detect when they are rotated."""
    mtimes = []
    settings = kube_context.cluster | kube_context.user
    for file in filter(None, map(settings.get, _CERTIFICATE_KEYS)):
        with contextlib.suppress(OSError):
            mtimes.append(os.stat(file).st_mtime_ns)
    return mtimes


def _single_context_kubeconfig(kube_context: KubeContext, credential: Credential, folder: Path) -> Json:
    """Return a kubeconfig with only this context, whose user has nothing but the client certificate."""
    name = kube_context.context
    user = {key: value for key, value in kube_context.user.items() if key.startswith("client-")}
    if credential.certificate:
        pair = {"client-certificate-data": credential.certificate, "client-key-data": credential.key}
        user = {key: base64.b64encode(value.encode()).decode() for key, value in pair.items()}
    return {
        "current-context": name,
        "contexts": [{"name": name, "context": {"cluster": name, "user": name}}],
        "clusters": [{"name": name, "cluster": _with_certificate_files(kube_context.cluster, folder)}],
        "users": [{"name": name, "user": _with_certificate_files(user, folder)}],
    }


def _with_certificate_files(settings: Json, folder: Path) -> Json:
    """Write the inline certificates and keys of a cluster or user into `folder`; return settings that name the files.

    The `kubernetes` package would write them itself, but keep the files until Python exits, so a killed run would leave
    a private key behind. Its files cannot be deleted earlier: a team's own calls of that package reuse them.
    """
    settings = {key: value for key, value in settings.items() if value}
    for key in _CERTIFICATE_KEYS:
        if data := settings.pop(f"{key}-data", None):
            file = folder / key
            file.touch(mode=0o600)
            file.write_bytes(base64.b64decode(data))
            settings[key] = str(file)
    return settings
