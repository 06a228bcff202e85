"""Redis in a namespace: its servers, and whatever fails them over."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from holdfast.discovery.addresses import Address
from holdfast.discovery.hints import hint, named_in, pattern
from holdfast.discovery.namespace import Namespace
from holdfast.discovery.outside import NO_LOGIN, stores_outside
from holdfast.discovery.proxies import Proxy, by_store, proxies_in
from holdfast.discovery.ways import Mentions, follows_a_label, listed, services_for_writes, with_ways
from holdfast.discovery.workload import DeclaredWorkload, Found, merged, nearest, port_of
from holdfast.findings.guesses import as_guess
from holdfast.kube import Json
from holdfast.stores.redis import rules
from holdfast.stores.redis.configuration import Configuration
from holdfast.stores.redis.section import SENTINELS, SentinelSection

_PORT, _CLUSTER_PORT, _SENTINEL_PORT = 6379, 16379, 26379


def is_redis(one: DeclaredWorkload) -> bool:
    return bool(_server_of(one) or _sentinel_of(one))


def caches(around: Namespace, workloads: Sequence[DeclaredWorkload]) -> Iterator[Found]:
    """Each Redis there. Sentinels and proxies belong to the one with which they share a pod, or most else."""
    servers = {one: its for one in workloads if (its := _server_of(one))}
    groups, lone = _grouped(servers)
    yield from (Found("", one.name, "a Redis that is only a replica of another one", {}, covers=[one]) for one in lone)
    watched: dict[DeclaredWorkload, tuple[DeclaredWorkload, Json]] = {}
    for one, watcher in ((one, its) for one in workloads if (its := _sentinel_of(one))):
        beside = next((group for group in groups if one.name in group.names and one.kind == group.kind), None)
        if group := beside or nearest(one, [group for group in groups if group.size > 1] or list(groups)):
            watched.setdefault(group, (group if beside else one, watcher))
    others = (one for one in workloads if groups and one not in servers)
    ports = {_PORT, *(port_of(server, _PORT) for server in groups.values())}
    before = by_store([its for one in others for its in proxies_in(one, ports, "redis")], list(groups))
    mentions = Mentions(workloads)
    for group, server in groups.items():
        found = _watched(group, server, *watched[group]) if group in watched else _unwatched(group, server)
        yield found if "cluster" in found.entry else _with_ways(found, before[group], mentions)
    yield from stores_outside(around, [one for one in workloads if not is_redis(one)], "redis", _outside)


def _outside(found: Found, told: Address) -> Found:
    """With the account of the application that names it."""
    login = {"password": told.password, "user": "" if told.user == "default" else told.user, "tls": told.tls}
    entry = {**found.entry, **{key: value for key, value in login.items() if value}}
    return replace(found, entry=entry, unseen=[*found.unseen, *([] if told.password else [NO_LOGIN])])


def _server_of(one: DeclaredWorkload) -> Json | None:
    return one.server(_PORT, pattern("redis.servers"), other=_SENTINEL_PORT)


def _sentinel_of(one: DeclaredWorkload) -> Json | None:
    return one.server(_SENTINEL_PORT, pattern("redis.sentinels"), other=_PORT)


def _is_cluster(one: DeclaredWorkload, server: Json) -> bool:
    ports = [port["containerPort"] for port in server.get("ports", [])]
    return _CLUSTER_PORT in ports or bool(pattern("redis.cluster").search(one.text(server)))


def _grouped(servers: Mapping[DeclaredWorkload, Json]) -> tuple[dict[DeclaredWorkload, Json], list[DeclaredWorkload]]:
    """Those of one owner are one Redis, and a replica belongs to the master that it names; then the other replicas."""
    copies = [one for one, its in servers.items() if one.is_replica_only(its) or Configuration(one, its).is_replica]
    groups: dict[object, list[DeclaredWorkload]] = {}
    for one in (one for one in servers if one not in copies):
        release = one.labels.get("app.kubernetes.io/instance") if _is_cluster(one, servers[one]) else ""
        groups.setdefault(one.owner or release or one, []).append(one)
    members, lone = {group[0]: group for group in groups.values()}, list[DeclaredWorkload]()
    for one in copies:
        master = nearest(one, [first for first in members if first.kind == one.kind])
        (members[master] if master else lone).append(one)
    return {merged(group): servers[first] for first, group in members.items()}, lone


def _servers(one: DeclaredWorkload) -> str:
    return f"a Redis of {one.size} servers" if one.size > 1 else "a single Redis"


def _found(one: DeclaredWorkload, server: Json, what: str, more: Mapping[str, Any], risks: Sequence[str]) -> Found:
    """`more`: the keys that say what fails it over, if anything does."""
    told, port = Configuration(one, server), port_of(server, _PORT)
    first = one.services_for("leading") or replace(one, others=()).leading_to(port)
    services = sorted(one.leading_to(port), key=lambda service: service not in first)
    entry = {**one.entry(server, _PORT), **one.reached(port, services), **told.login()}
    fails_over = not more.keys().isdisjoint(("sentinel", "cluster", "failover_by"))
    risks = [*rules.check_manifests(one, server, fails_over=fails_over), *risks]
    if fails_over and "cluster" not in more:
        risks += rules.detect_writes_alone_in_manifests(told)
    unseen = [
        *(
            []
            if "password" in entry or told.is_open
            else ["its password: add `password: <Secret>/<key>` if it wants one"]
        ),
        *([] if told.appends else ["whether it keeps an append-only file, without which a crash loses data"]),
    ]
    entry = {**entry, **one.volume(server), **more}
    mends = {**rules.fixes_for_servers(one, server, _PORT)}
    if "cluster" in more:  # there it is `cluster-node-timeout` that stops a master
        del mends[rules.WRITES_ALONE]
    found = Found("redis", one.name, what, entry, risks, unseen, {}, [one], one.shut_out(port), changes=mends)
    return replace(found, data=rules.data_of(one, server, _PORT))


def _unwatched(one: DeclaredWorkload, server: Json) -> Found:
    told = Configuration(one, server)
    if _is_cluster(one, server):
        if told.said(hint("redis.replicas_each")) == "0":
            what = f"a Redis Cluster of {one.size} masters without replicas"
            return _found(one, server, what, {"cluster": {"shards": one.size}}, [rules.NO_FAILOVER_FINDING])
        return _found(
            one, server, f"a Redis Cluster of {one.size} servers, which fails itself over", {"cluster": True}, []
        )
    if one.size == 1:
        return _found(one, server, "a single Redis, without failover", {}, [rules.NO_FAILOVER_FINDING])
    # A label that no template has is one that an operator moves.
    moved = [its for its in one.services_for("leading") if not its["spec"]["selector"].items() <= one.labels.items()]
    if moved or follows_a_label(one):
        name = named_in("redis.operators", f"{one.owner} {server.get('image')}") or "an operator"
        return _found(one, server, f"{_servers(one)}, which {name} fails over", {"failover_by": name}, [])
    what = f"a Redis master with {one.size - 1} replica{'s' * (one.size > 2)} and no failover"
    if one.others:
        return _found(one, server, what, {}, [rules.NO_FAILOVER_FINDING])
    if told.replicates and (domain := one.body["spec"].get("serviceName")):
        return _found(one, server, what, {"writes_to": f"{one.name}-0.{domain}"}, [as_guess(rules.NO_FAILOVER_FINDING)])
    found = _found(
        one, server, f"{_servers(one)}, which no Sentinel watches", {}, [as_guess(rules.NO_FAILOVER_FINDING)]
    )
    return replace(found, unseen=[*found.unseen, "whether its servers replicate, and if so which is the master"])


def _watched(one: DeclaredWorkload, server: Json, sentinel: DeclaredWorkload, watcher: Json) -> Found:
    told = Configuration(sentinel, watcher, sentinel=True)
    usual, port = SentinelSection.model_fields, port_of(watcher, _SENTINEL_PORT)
    master, quorum, silent_ms = told.master, told.quorum, told.silent_ms
    watching = {**sentinel.entry(watcher, _SENTINEL_PORT), **sentinel.reached(port)}
    watching |= {"master": master} if master not in ("", usual["master"].default) else {}
    watching |= {"quorum": quorum} if quorum else {}
    watching |= told.login()
    risks = list(rules.check_sentinel_manifests(sentinel, told))
    where = "in the same pods" if sentinel is one else f"of {sentinel.name}"
    what = f"{_servers(one)}, which {sentinel.size} Sentinel{'s' * (sentinel.size > 1)} {where} watch"
    what += f"; they miss a silent master after {silent_ms / 1000:g} s" if told.stated_down_after_ms else ""
    found = _found(one, server, what, {"sentinel": watching}, risks)
    unseen = [
        *([] if master else ["the name of the master: the only one that the Sentinels watch is taken"]),
        *([] if quorum else ["how many Sentinels must agree that the master is away"]),
        *([] if silent_ms else ["how long a silent master is borne"]),
    ]
    comments = (
        {} if "password" in watching else {"sentinel": "add their password (secret/key) if the Sentinels want one"}
    )
    closed = (
        one.shut_out(port_of(server, _PORT), port) if sentinel is one else [*found.shut_out, *sentinel.shut_out(port)]
    )
    found = replace(found, changes={**found.changes, **rules.fixes_for_sentinels(sentinel, watcher, _SENTINEL_PORT)})
    return replace(found, unseen=[*found.unseen, *unseen], comments=comments, covers=[one, sentinel], shut_out=closed)


def _with_ways(found: Found, proxies: Sequence[Proxy], mentions: Mentions) -> Found:
    """Proxies, Services that lead to the master alone, and asking the Sentinels or the first pod's own name."""
    entry, port = found.entry, found.entry.get("port", _PORT)
    writing = [one for one in proxies if not one.is_for_reads]
    services = services_for_writes(found.covers[0], port, fails_over="sentinel" in entry or "failover_by" in entry)
    last = SENTINELS if "sentinel" in entry else entry.get("writes_to", "")
    usual = SENTINELS if "sentinel" in entry else next(iter(listed(entry.get("service"))), "")
    distinct = {one.workload: one for one in writing}.values()
    found = replace(
        found,
        what="; ".join([found.what, *(one.told for one in distinct)]),
        risks=[*found.risks, *(risk for one in distinct for risk in one.risks(rules.PROXY_PROMISES))],
        covers=[*found.covers, *dict.fromkeys(one.workload for one in proxies)],
        shut_out=[*found.shut_out, *(told for one in writing for told in one.workload.shut_out(one.target))],
    )
    asked = [one.partition(":")[0] for one in listed(entry.get("sentinel", {}).get("service"))]
    return with_ways(found, [*(one.address(port) for one in writing), *services, last], usual, mentions, asked)
