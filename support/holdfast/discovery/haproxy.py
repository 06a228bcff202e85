"""Reads from HAProxy's configuration which of its ports lead to a store's primary."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass

from holdfast.discovery.hints import pattern

_SECTION = re.compile(r"(?m)^[ \t]*(global|defaults|listen|frontend|backend|resolvers|userlist|peers)\b[ \t]*(\S*)")
_BIND_PORT = re.compile(r"(?m)^\s*bind\s+\S*:(\d+)")
_BACKEND = re.compile(r"(?m)^\s*(?:default_backend|use_backend)\s+(\S+)")
_SERVER = re.compile(r"(?m)^\s*server(?:-template\s+\S+)?\s+\S+\s+(\S+):(\d+)(.*)")
_QUOTED_SERVER = re.compile(r'(?m)^([ \t]*server(?:-template)?[ \t][^"\n]*)"([^"\s]*)"')
_VARIABLE = re.compile(r"\$(?:(\w+)|\{(\w+)\})")


@dataclass(frozen=True, slots=True)
class HaproxyBackend:
    """The backend servers behind one port that HAProxy listens on."""

    for_writes: bool
    hosts: frozenset[str]
    detection_delay_s: float = 0.0  # how long its health checks take to detect a failover; 0 if it has none


def with_plain_addresses(text: str, variables: Mapping[str, str]) -> str:
    """Unquote the server addresses in a HAProxy configuration, and expand the known variables in them."""

    def expand_server_line(line: re.Match[str]) -> str:
        return line[1] + _VARIABLE.sub(lambda match: variables.get(match[1] or match[2]) or match[0], line[2])

    return _QUOTED_SERVER.sub(expand_server_line, text)


def bound_ports(files: Iterable[str], ports: Collection[int], checks: re.Pattern[str]) -> dict[int, HaproxyBackend]:
    """Return the backends behind each port that HAProxy binds. It is empty if no file is a HAProxy configuration.

    `ports` are those of the store's members. `checks` matches the health checks that are specific to this kind of
    store.
    """
    sections: list[tuple[str, str, str]] = []
    for text in files:  # a section ends with its file, because the next file may be a script
        parts = _SECTION.split(text)[1:]
        sections.extend(zip(parts[::3], parts[1::3], parts[2::3], strict=True))
    backends = {name: body for kind, name, body in sections if kind in ("backend", "listen")}
    defaults = "".join(body for kind, _, body in sections if kind == "defaults")
    by_port: dict[int, HaproxyBackend] = {}
    for kind, name, body in sections:
        if kind not in ("listen", "frontend"):
            continue
        used_sections = {name: body, **{backend: backends.get(backend, "") for backend in _BACKEND.findall(body)}}
        for_writes = False
        hosts: set[str] = set()
        for backend, lines in used_sections.items():
            servers = _SERVER.findall(lines)
            hosts.update(host for host, _, _ in servers)
            serves_store = checks.search(lines) or any(int(port) in ports for _, port, _ in servers)
            if serves_store and _leads_to_primary(f"{name} {backend}".replace("_", "-").lower(), lines, defaults):
                for_writes = True
        delay = max(_detection_delay_s(lines, defaults) for lines in used_sections.values())
        by_port |= {int(port): HaproxyBackend(for_writes, frozenset(hosts), delay) for port in _BIND_PORT.findall(body)}
    return by_port


def _detection_delay_s(lines: str, defaults: str) -> float:
    """Return the seconds that a backend's health checks need to detect a failover, or 0 if it has none.

    Only its first server is read. By default, HAProxy checks every 2 s, and needs 3 failures or 2 successes.
    """
    servers = [options for *_, options in _SERVER.findall(lines)[:1]]
    options = " ".join([*re.findall(r"default-server(.*)", defaults + lines), *servers])
    timing = dict(re.findall(r"\b(inter|fastinter|fall|rise)\s+(\d+(?:ms|s|m)?)\b", options))
    if not servers or "check" not in options.split():
        return 0.0
    interval = _parse_duration(timing.get("inter", "2s"))
    checks = max(int(re.sub(r"\D", "", timing.get(name, default))) for name, default in (("fall", "3"), ("rise", "2")))
    return interval + (checks - 1) * (_parse_duration(timing["fastinter"]) if "fastinter" in timing else interval)


def _parse_duration(time: str) -> float:
    """Convert a HAProxy time such as "2s" into seconds. A number without a unit is in milliseconds."""
    number = time.rstrip("ms")
    return int(number) * {"s": 1.0, "m": 60.0}.get(time.removeprefix(number), 0.001)


def _leads_to_primary(names: str, lines: str, defaults: str) -> bool:
    """Return whether the HAProxy backend with the configuration `lines` sends connections only to the primary.

    It does not if its health check or one of its `names` indicates replicas, or if it balances over several servers
    regardless of their roles.
    """
    if pattern("any.checks_for_replicas").search(lines) or any(map(pattern("any.for_reads").fullmatch, names.split())):
        return False
    active = {host for host, _, options in _SERVER.findall(lines) if "backup" not in options.split()}
    chosen = pattern("any.checks_for_role").search(lines + defaults) or pattern("any.for_writes").search(names)
    return len(active) < 2 or bool(chosen)
