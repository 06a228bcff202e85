"""Reads from HAProxy's configuration which of its ports lead to a store's primary."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass

from holdfast.discovery.hints import pattern

_SECTION = re.compile(r"(?m)^[ \t]*(global|defaults|listen|frontend|backend|resolvers|userlist|peers)\b[ \t]*(\S*)")
_BOUND = re.compile(r"(?m)^\s*bind\s+\S*:(\d+)")
_BACKEND = re.compile(r"(?m)^\s*(?:default_backend|use_backend)\s+(\S+)")
_SERVER = re.compile(r"(?m)^\s*server(?:-template\s+\S+)?\s+\S+\s+(\S+):(\d+)(.*)")
_QUOTED_SERVER = re.compile(r'(?m)^([ \t]*server(?:-template)?[ \t][^"\n]*)"([^"\s]*)"')
_VARIABLE = re.compile(r"\$(?:(\w+)|\{(\w+)\})")


@dataclass(frozen=True, slots=True)
class Bound:
    """What stands behind one of its ports."""

    for_writes: bool
    hosts: frozenset[str]
    notices_s: float = 0.0  # until its health checks have followed a change of roles; 0: it has none


def with_plain_addresses(text: str, variables: Mapping[str, str]) -> str:
    """Unquotes the servers' addresses and expands their variables, as HAProxy does. An unknown variable stays."""

    def plain(line: re.Match[str]) -> str:
        return line[1] + _VARIABLE.sub(lambda one: variables.get(one[1] or one[2]) or one[0], line[2])

    return _QUOTED_SERVER.sub(plain, text)


def bound_ports(files: Iterable[str], ports: Collection[int], checks: re.Pattern[str]) -> dict[int, Bound]:
    """Empty when none of the files is such a configuration. A section ends with its file: scripts may lie beside it.

    `ports`: those of the store's members. `checks`: a health check that only this kind of store is given.
    """
    split = (_SECTION.split(text)[1:] for text in files)
    sections = [one for parts in split for one in zip(parts[::3], parts[1::3], parts[2::3], strict=True)]
    backends = {name: body for kind, name, body in sections if kind in ("backend", "listen")}
    defaults = "".join(body for kind, _, body in sections if kind == "defaults")
    found: dict[int, Bound] = {}
    for name, body in ((name, body) for kind, name, body in sections if kind in ("listen", "frontend")):
        behind = {name: body, **{its: backends.get(its, "") for its in _BACKEND.findall(body)}}
        writes = any(
            (checks.search(lines) or any(int(port) in ports for _, port, _ in _SERVER.findall(lines)))
            and _leads_to_primary(f"{name} {its}".replace("_", "-").lower(), lines, defaults)
            for its, lines in behind.items()
        )
        hosts = frozenset(host for lines in behind.values() for host, _, _ in _SERVER.findall(lines))
        notices = max(_notices_s(lines, defaults) for lines in behind.values())
        found |= {int(port): Bound(writes, hosts, notices) for port in _BOUND.findall(body)}
    return found


def _notices_s(lines: str, defaults: str) -> float:
    """By its first server. HAProxy checks every 2 s, and changes its mind after 3 failures or 2 successes."""
    servers = [options for *_, options in _SERVER.findall(lines)[:1]]
    options = " ".join([*re.findall(r"default-server(.*)", defaults + lines), *servers])
    said = dict(re.findall(r"\b(inter|fastinter|fall|rise)\s+(\d+(?:ms|s|m)?)\b", options))
    if not servers or "check" not in options.split():
        return 0.0
    usual = _seconds(said.get("inter", "2s"))
    times = max(int(re.sub(r"\D", "", said.get(name, default))) for name, default in (("fall", "3"), ("rise", "2")))
    return usual + (times - 1) * (_seconds(said["fastinter"]) if "fastinter" in said else usual)


def _seconds(time: str) -> float:
    number = time.rstrip("ms")
    return int(number) * {"s": 1.0, "m": 60.0}.get(time.removeprefix(number), 0.001)


def _leads_to_primary(names: str, lines: str, defaults: str) -> bool:
    """Not if a check or its name asks for replicas, nor if it spreads over servers among which nothing chooses."""
    if pattern("any.checks_for_replicas").search(lines) or any(map(pattern("any.for_reads").fullmatch, names.split())):
        return False
    active = {host for host, _, options in _SERVER.findall(lines) if "backup" not in options.split()}
    chosen = pattern("any.checks_for_role").search(lines + defaults) or pattern("any.for_writes").search(names)
    return len(active) < 2 or bool(chosen)
