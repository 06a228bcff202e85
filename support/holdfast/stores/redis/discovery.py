"""Redis in a namespace, and the Sentinels that watch it."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from holdfast.discovery.workload import Found, PromisesAtRisk, Workload, port_of
from holdfast.kube import Json
from holdfast.stores.redis.section import SentinelSection

_PORT, _CLUSTER_PORT, _SENTINEL_PORT = 6379, 16379, 26379
_SERVERS = re.compile(r"^(redis|redis-stack|redis-stack-server|valkey|keydb) (?!.*sentinel)", re.DOTALL)
_SENTINELS = re.compile(r"^(redis|valkey)\S* .*sentinel", re.DOTALL)
_PASSWORDS = re.compile(r"((REDIS|VALKEY)_(MASTER_)?PASSWORD|REDISCLI_AUTH|REQUIREPASS)")
_ENDANGERED = PromisesAtRisk(spare="RD-103", readiness="RD-102", budget="RD-102", machines="RD-103", volume="RD-105")
_TAKEOVER_S = 30.0  # seconds that RD-102 and RD-103 promise

# What configuration files say; some images write them from variables.
_MONITOR = re.compile(r"sentinel monitor ([\w.-]+) \S+ \S+ (\d+)")
_SILENCE = re.compile(r"down-after-milliseconds \S+ (\d+)")
_USUAL_SILENCE_MS = "30000"  # where a file says nothing of it
_APPENDS, _SAVES = re.compile(r"""appendonly[\s"']+(yes|no)\b"""), re.compile(r"""\bsave\s+(""|'')""")
_PLAIN_START = re.compile(r"(redis|valkey)-server( --|$)")
_EVICTS = re.compile(r"maxmemory-policy\s+(allkeys|volatile)-")


def is_redis(one: Workload) -> bool:
    return bool(_server_of(one) or _sentinel_of(one))


def caches(workloads: Sequence[Workload]) -> Iterator[Found]:
    """Each Redis there. Sentinels belong to the one with which they share a pod, or else most labels."""
    sentinels = {one: found for one in workloads if (found := _sentinel_of(one))}
    servers = {one: found for one in workloads if (found := _server_of(one))}
    for one, server in list(servers.items()):
        if why := _why_not(one, server):
            yield Found("", one.name, why, {})
            del servers[one]
    watched = {_nearest(sentinel, servers): sentinel for sentinel in sentinels if servers}
    for one, server in servers.items():
        if sentinel := watched.get(one):
            yield _watched(one, server, sentinel, sentinels[sentinel])
        else:
            unwatched = ["no Sentinel watches it: no other server takes over (RD-103)"] if one.size > 1 else []
            what = f"{_servers(one)}, which no Sentinel watches, so that no promise of it can be tested"
            yield Found("redis", one.name, what, _entry(one, server), [*_risks(one, server), *unwatched])


def _server_of(one: Workload) -> Json | None:
    return one.server(_PORT, _SERVERS, other=_SENTINEL_PORT)


def _sentinel_of(one: Workload) -> Json | None:
    return one.server(_SENTINEL_PORT, _SENTINELS, other=_PORT)


def _why_not(one: Workload, server: Json) -> str:
    """Why nothing is promised of a Redis; empty when something is."""
    if _CLUSTER_PORT in [port["containerPort"] for port in server.get("ports", [])]:
        return "a Redis in cluster mode"
    return "a Redis that is only a replica of another one" if one.is_replica_only(server) else ""


def _nearest(sentinel: Workload, servers: Iterable[Workload]) -> Workload:
    def shared(one: Workload) -> tuple[bool, int, int]:
        return one is sentinel, len(one.labels.items() & sentinel.labels.items()), one.size

    return max(servers, key=shared)


def _servers(one: Workload) -> str:
    return f"a Redis of {one.size} servers" if one.size > 1 else "a single Redis"


def _entry(one: Workload, server: Json) -> dict[str, Any]:
    password, _ = one.password(server, _PASSWORDS)
    return {
        **one.entry(server, _PORT),
        **one.reached(port_of(server, _PORT)),
        **({"password": password} if password else {}),
        **one.volume(server),
    }


def _appends(one: Workload, server: Json) -> str:
    """Whether it keeps an append-only file: yes, no, or empty when that cannot be seen."""
    text = one.text(server)
    command, _, files = text.partition("\n")
    variables = [value for name, value in one.settings(server).items() if name.endswith("_AOF_ENABLED")]
    said = _APPENDS.findall("\n".join([*(f"appendonly {value}" for value in variables), files, command]))
    if said:
        return str(said[-1])  # as Redis reads them: the last line counts, and arguments come after files
    # A complete configuration, or a command line without one, that does not set it leaves Redis's default.
    return "no" if re.search(r"^\s*save\s", files, re.MULTILINE) or _PLAIN_START.match(command) else ""


def _risks(one: Workload, server: Json) -> Iterator[str]:
    yield from one.risks(server, _ENDANGERED)
    text = one.text(server)
    if _appends(one, server) == "no" and _SAVES.search(text):
        yield "nothing is kept on disk: a server comes back empty, and its replicas follow it (RD-104, RD-105)"
    elif _appends(one, server) == "no":
        yield "there is no append-only file: a crash loses every write since the last snapshot (RD-104, RD-105)"
    if _EVICTS.search(text):
        yield "values are thrown away when the memory is full (RD-107)"


def _watched(one: Workload, server: Json, sentinel: Workload, watcher: Json) -> Found:
    settings, text = sentinel.settings(watcher), sentinel.text(watcher)

    def told(ending: str, value: str) -> str:
        """The first variable whose name ends so, and whose value looks like this."""
        fitting = (one for name, one in settings.items() if re.search(f"{ending}$", name) and re.fullmatch(value, one))
        return next(fitting, "")

    monitor, silence = _MONITOR.search(text), _SILENCE.search(text)
    master, quorum = monitor.groups() if monitor else (told("MASTER_(NAME|SET)", r"[\w.-]+"), told("QUORUM", r"\d+"))
    silent_ms = silence[1] if silence else told("DOWN_AFTER_(MS|MILLISECONDS)", r"\d+")
    silent_ms = silent_ms or (_USUAL_SILENCE_MS if monitor else "")
    watching = {**sentinel.entry(watcher, _SENTINEL_PORT), **sentinel.reached(_SENTINEL_PORT)}
    usual = SentinelSection.model_fields
    watching |= {"master": master} if master not in ("", usual["master"].default) else {}
    watching |= {"quorum": int(quorum)} if quorum not in ("", str(usual["quorum"].default)) else {}
    entry = {**_entry(one, server), "sentinel": watching}
    risks = [*_risks(one, server), *_quorum_risks(sentinel, int(quorum or 0))]
    if silent_ms and int(silent_ms) >= _TAKEOVER_S * 1000:
        risks.append(f"a silent master is missed after {int(silent_ms) // 1000} s only (RD-102, RD-103)")
    unseen = [
        *([] if "password" in entry else ["its password: add `password: <Secret>/<key>` if it wants one"]),
        *([] if quorum else ["how many Sentinels must agree that the master is away"]),
        *([] if silent_ms else ["how long a silent master is borne"]),
        *([] if _appends(one, server) else ["whether it keeps an append-only file, without which a crash loses data"]),
    ]
    what = f"{_servers(one)}, which {sentinel.size} Sentinel{'s' if sentinel.size > 1 else ''} of {sentinel.name} watch"
    comments = {"sentinel": "add their password (secret/key) if the Sentinels want one"}
    return Found("redis", one.name, what, entry, risks, unseen, comments)


def _quorum_risks(sentinel: Workload, quorum: int) -> Iterator[str]:
    """Whether enough Sentinels remain to elect a master, also when one of them or a node is lost."""
    needed = max(quorum, sentinel.size // 2 + 1)  # the quorum finds the master away, most of them choose another one
    if needed > sentinel.size:
        yield f"the quorum of {quorum} cannot be reached by {sentinel.size} Sentinels (RD-102, RD-103, RD-106)"
    elif needed == sentinel.size:
        yield f"all {sentinel.size} Sentinels are needed: without one of them no other master is chosen (RD-106)"
    else:
        yield from sentinel.crowded(sentinel.size - needed, "RD-106")
