"""Checks, before a run begins, that this machine can connect to what the profile names."""

from __future__ import annotations

import os
import socket
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from urllib.parse import urlsplit

from holdfast.base.errors import ExitCode, Refusal
from holdfast.profiles import Profile

_CONNECT_S = 5.0
_PROXY_VARIABLES = ("https_proxy", "http_proxy", "all_proxy")


@dataclass(frozen=True, slots=True)
class _Address:
    title: str
    host: str
    port: int


def require_reachable(profiles: Iterable[Profile]) -> None:
    """Raise Refusal unless every website, and every store under test, accepts a TCP connection."""
    addresses = [address for profile in profiles for address in _addresses_of(profile)]
    with ThreadPoolExecutor() as pool:
        list(pool.map(_require_connection, addresses))


def _addresses_of(profile: Profile) -> Iterator[_Address]:
    for site in profile.web.values():
        parts = urlsplit(f"//{site.connect_address or site.host}")
        title = f"{site.url} at {site.connect_address}" if site.address else site.url
        yield _Address(title, parts.hostname or "", parts.port or (443 if site.https_address else 80))
    for name in profile.stores_under_test:
        if external := profile.stores[name].external:
            yield _Address(f'The store "{name}" at {external}', external.host, external.port)


def _require_connection(address: _Address) -> None:
    try:
        socket.create_connection((address.host, address.port), _CONNECT_S).close()
    except socket.gaierror, UnicodeError:
        cause, remedy = "its name does not resolve", "check the spelling, and your DNS or VPN"
    except ConnectionRefusedError:
        cause, remedy = "the connection was refused", "start it, or correct the port"
    except OSError as error:
        cause = (error.strerror or f"no response within {_CONNECT_S:g} s").lower()
        remedy = "check the address, and your VPN or firewall"
    else:
        return
    proxies = [name for name, value in os.environ.items() if value and name.lower() in _PROXY_VARIABLES]
    route = f" without the proxy in {proxies[0]}" if proxies else ""
    problem = f"{address.title} cannot be reached from this machine{route} ({cause}): {remedy}."
    raise Refusal(problem, "", ExitCode.NO_PLATFORM)
