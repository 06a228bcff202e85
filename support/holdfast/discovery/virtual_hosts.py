"""Chooses the virtual host of a web server that takes a request, and reports when its configuration does not show it.

A virtual host is a server block in nginx, a site in Caddy, and a VirtualHost in Apache httpd.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

# How well a virtual host matches a host name. Wildcard names rank between DEFAULT and EXACT.
NO_MATCH, DEFAULT, EXACT = 0, 1, 1000


@dataclass(frozen=True, slots=True)
class Location:
    """A path prefix, and the addresses to which a proxy forwards it. There are none if the proxy serves it itself."""

    path: str  # empty if it is not known, as for most regular expressions
    upstreams: Sequence[str] = ()  # as `host:port` or as URLs
    is_exact: bool = False  # True if only `path` itself matches, and no path below it
    replacement: str = ""  # what the proxy puts in place of `path`, if anything
    doubt: str = ""  # why requests may go elsewhere; completes "the configuration of <proxy> ..."


@dataclass(frozen=True, slots=True)
class VirtualHost:
    """A virtual host's forwarding rules, and how well it matches the host name of a request."""

    locations: Sequence[Location]
    ports: Sequence[str]  # one that is not a number, such as $PORT, may be any port
    precedence: int  # from NO_MATCH to EXACT
    has_unreadable_name: bool = False  # a regular expression, or a variable without a known value

    def may_listen_on(self, port: int) -> bool:
        return any(text == str(port) or not text.isdigit() for text in self.ports)

    @property
    def forwarding_rules(self) -> list[Location]:
        return [location for location in self.locations if location.upstreams or location.doubt]


def select_locations(virtual_hosts: Sequence[VirtualHost], host: str, port: int) -> list[Location]:
    """Return the locations of the virtual host that takes requests for this host and port. `host` is "" if unknown.

    They have a doubt if another virtual host, which forwards differently, may take the requests instead.
    """
    if not virtual_hosts:
        return []
    listening = [candidate for candidate in virtual_hosts if candidate.may_listen_on(port)]
    best = max(listening or virtual_hosts, key=lambda candidate: candidate.precedence)
    if not listening:
        return _with_doubt(best.locations, f"has no virtual host on port {port}")
    is_match_certain = host and "*" not in host and str(port) in best.ports and best.precedence > NO_MATCH
    for other in listening:
        may_match_better = other.has_unreadable_name and best.precedence < EXACT
        is_ruled_out = is_match_certain and other.precedence < best.precedence and not may_match_better
        if not is_ruled_out and other.forwarding_rules != best.forwarding_rules:
            return _with_doubt(best.locations, "does not show which virtual host takes these requests")
    return list(best.locations)


def _with_doubt(locations: Sequence[Location], doubt: str) -> list[Location]:
    return [replace(location, doubt=doubt) for location in (*locations, Location("/"))]
