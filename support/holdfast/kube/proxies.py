"""Chooses the proxy for an API server by kubectl's rules, which differ from those of curl and Python."""

from __future__ import annotations

import contextlib
import ipaddress
import os
import re
from dataclasses import dataclass, field
from urllib.parse import unquote, urlsplit

from holdfast.kube.kubeconfig import KubeContext

KUBECONFIG_KEY = "proxy-url"
_DEFAULT_PORTS = {"http": 80, "https": 443}
_WITH_PORT = re.compile(r"(?:\[(?P<ipv6>.+)\]|(?P<host>[^:]+)):(?P<port>[^:]*)")


@dataclass(frozen=True, slots=True)
class Proxy:
    """A proxy, and the setting that names it."""

    url: str  # without the login
    source: str  # `KUBECONFIG_KEY`, or an environment variable
    login: tuple[str, str] | None = field(default=None, repr=False)  # the user name and the password


def proxy_for(kube_context: KubeContext) -> Proxy | None:
    """Return the proxy that kubectl would use for this context, or None for a direct connection.

    The cluster's `proxy-url` always applies. A proxy from the environment does not apply to a server that is on this
    host or listed in NO_PROXY. ALL_PROXY and the system settings of macOS are ignored.
    """
    if configured := kube_context.cluster.get(KUBECONFIG_KEY):
        return _parse_proxy(str(configured), KUBECONFIG_KEY)
    server = urlsplit(kube_context.cluster["server"])
    variable = _choose_variable_name(f"{server.scheme.upper()}_PROXY")
    if not os.environ.get(variable) or kube_context.is_on_this_host:
        return None
    port = str(server.port or _DEFAULT_PORTS.get(server.scheme))
    exemptions = os.environ.get(_choose_variable_name("NO_PROXY"), "").lower().split(",")
    if any(_matches_no_proxy_entry(entry.strip(), server.hostname or "", port) for entry in exemptions):
        return None
    return _parse_proxy(os.environ[variable], variable)


def _choose_variable_name(name: str) -> str:
    """Return which spelling of an environment variable to read: the upper-case `name` if it is set, else lower case."""
    return name if os.environ.get(name) else name.lower()


def _parse_proxy(text: str, source: str) -> Proxy:
    """Parse a proxy's URL, and separate the login from it. The default scheme is http."""
    scheme, separator, rest = text.partition("://")
    if not separator:
        scheme, rest = "http", text
    login, _, address = rest.rpartition("@")
    user, _, password = login.partition(":")
    url = f"{scheme.lower()}://{address.partition('/')[0]}"
    return Proxy(url, source, (unquote(user), unquote(password)) if login else None)


def _matches_no_proxy_entry(entry: str, host: str, port: str) -> bool:
    """Return whether a server matches one entry of NO_PROXY.

    An entry is `*`, an IP network, or an address or domain with an optional port. A domain matches itself and its
    subdomains. With a leading `.` or `*.`, it matches only the subdomains.
    """
    if entry == "*":
        return True
    if with_port := _WITH_PORT.fullmatch(entry):
        if with_port["port"] not in ("", port):
            return False
        entry = with_port["ipv6"] or with_port["host"]
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        if entry.startswith((".", "*.")):
            return host.endswith(entry.removeprefix("*"))
        return bool(entry) and f".{host}".endswith(f".{entry}")
    with contextlib.suppress(ValueError):  # the entry is a domain, which no IP address matches
        return address in ipaddress.ip_network(entry, strict=False)
    return False
