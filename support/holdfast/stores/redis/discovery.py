"""Discovers the Redis servers in a namespace, with their Sentinels, operators and proxies."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from holdfast.plugin.discovery import (
    NO_LOGIN,
    Address,
    Complaint,
    DeclaredWorkload,
    DiscoveredComponent,
    Json,
    Mentions,
    Namespace,
    Proxy,
    as_guess,
    as_name_list,
    find_proxies,
    follows_a_label,
    merge_workloads,
    most_related,
    port_of,
    services_for_writes,
    stores_outside,
    with_endpoints,
)
from holdfast.stores.redis import hints, rules
from holdfast.stores.redis.configuration import RedisStartupConfig
from holdfast.stores.redis.section import SENTINELS, SentinelSection

_PORT = 6379
_CLUSTER_BUS_PORT = 16379
_SENTINEL_PORT = 26379


def is_redis(workload: DeclaredWorkload) -> bool:
    """Return whether the workload runs a Redis server or a Sentinel."""
    return bool(_find_server_container(workload) or _find_sentinel_container(workload))


def discover_redis(namespace: Namespace, workloads: Sequence[DeclaredWorkload]) -> Iterator[DiscoveredComponent]:
    """Yield a discovery result for each Redis in the namespace, and for each external one that its workloads use."""
    servers: dict[DeclaredWorkload, Json] = {}
    for workload in workloads:
        if container := _find_server_container(workload):
            servers[workload] = container
    stores, unmatched_replicas = _group_into_stores(servers)
    for replica in unmatched_replicas:
        yield DiscoveredComponent(
            "", replica.name, "a Redis that is only a replica of another one", {}, covers=[replica]
        )

    sentinels = _assign_sentinels(workloads, list(stores))
    ports = {_PORT, *(port_of(server, _PORT) for server in stores.values())}
    other_workloads = [workload for workload in workloads if workload not in servers]
    proxies_by_store = find_proxies(other_workloads, list(stores), ports, "redis")
    mentions = Mentions(workloads)
    for store, server in stores.items():
        if store in sentinels:
            result = _discover_with_sentinels(store, server, *sentinels[store])
        else:
            result = _discover_without_sentinels(store, server)
        if "cluster" not in result.entry:
            result = _add_write_endpoints(result, proxies_by_store[store], mentions)
        yield result

    applications = [workload for workload in workloads if not is_redis(workload)]
    yield from stores_outside(namespace, applications, "redis", _add_application_login)


def _assign_sentinels(
    workloads: Sequence[DeclaredWorkload], stores: Sequence[DeclaredWorkload]
) -> dict[DeclaredWorkload, tuple[DeclaredWorkload, Json]]:
    """Map each Redis that has Sentinels to their workload and container.

    Sentinels belong to the Redis whose pods they share, or else to the most closely related one.
    """
    replicated = [store for store in stores if store.size > 1]
    sentinels: dict[DeclaredWorkload, tuple[DeclaredWorkload, Json]] = {}
    for workload in workloads:
        container = _find_sentinel_container(workload)
        if not container:
            continue
        same_pods = [store for store in stores if workload.name in store.names and workload.kind == store.kind]
        if same_pods:
            sentinels.setdefault(same_pods[0], (same_pods[0], container))
        elif related := most_related(workload, replicated or list(stores)):
            sentinels.setdefault(related, (workload, container))
    return sentinels


def _add_application_login(result: DiscoveredComponent, address: Address) -> DiscoveredComponent:
    """Return the discovery result of an external Redis, with the login that an application uses for it."""
    user = "" if address.user == "default" else address.user
    login = {"password": address.password, "user": user, "tls": address.tls}
    entry = dict(result.entry)
    entry.update({key: value for key, value in login.items() if value})
    undetermined = list(result.unseen)
    if not address.password:
        undetermined.append(NO_LOGIN)
    return replace(result, entry=entry, unseen=undetermined)


def _find_server_container(workload: DeclaredWorkload) -> Json | None:
    """Return the container that runs a Redis server, or None if the workload has none."""
    return workload.server(_PORT, hints.SERVERS, other=_SENTINEL_PORT)


def _find_sentinel_container(workload: DeclaredWorkload) -> Json | None:
    """Return the container that runs a Sentinel, or None if the workload has none."""
    return workload.server(_SENTINEL_PORT, hints.SENTINELS, other=_PORT)


def _is_cluster_mode(workload: DeclaredWorkload, server: Json) -> bool:
    """Return whether the server's container exposes the cluster bus port or is configured for Redis Cluster."""
    ports = [port["containerPort"] for port in server.get("ports", [])]
    return _CLUSTER_BUS_PORT in ports or bool(hints.CLUSTER_MODE.search(workload.text(server)))


def _group_into_stores(
    servers: Mapping[DeclaredWorkload, Json],
) -> tuple[dict[DeclaredWorkload, Json], list[DeclaredWorkload]]:
    """Merge the workloads that form one Redis: those with the same owner, and each replica with its master.

    Return the merged workloads with their server containers, and the replicas whose master was not found.
    """
    replicas: list[DeclaredWorkload] = []
    by_owner: dict[object, list[DeclaredWorkload]] = {}
    for workload, server in servers.items():
        if workload.is_replica_only(server) or RedisStartupConfig(workload, server).is_replica:
            replicas.append(workload)
        else:
            release = workload.labels.get("app.kubernetes.io/instance") if _is_cluster_mode(workload, server) else ""
            by_owner.setdefault(workload.owner or release or workload, []).append(workload)

    groups = {group[0]: group for group in by_owner.values()}
    unmatched_replicas: list[DeclaredWorkload] = []
    for replica in replicas:
        if master := most_related(replica, [first for first in groups if first.kind == replica.kind]):
            groups[master].append(replica)
        else:
            unmatched_replicas.append(replica)
    stores = {merge_workloads(group): servers[first] for first, group in groups.items()}
    return stores, unmatched_replicas


def _describe_size(workload: DeclaredWorkload) -> str:
    """Return a phrase such as "a Redis of 3 servers" or "a single Redis"."""
    return f"a Redis of {workload.size} servers" if workload.size > 1 else "a single Redis"


def _build_result(
    workload: DeclaredWorkload,
    server: Json,
    summary: str,
    topology: Mapping[str, Any],
    extra_risks: Sequence[Complaint],
) -> DiscoveredComponent:
    """Build the discovery result of an in-cluster Redis: its profile entry, findings and fixes.

    `topology` holds the profile keys that depend on how it fails over, such as `sentinel` or `cluster`.
    """
    configuration = RedisStartupConfig(workload, server)
    port = port_of(server, _PORT)
    master_services = workload.services_for("primary") or replace(workload, others=()).services_to_port(port)
    services = sorted(workload.services_to_port(port), key=lambda service: service not in master_services)
    entry = {**workload.entry(server, _PORT), **workload.service_entry(port, services), **configuration.login()}

    fails_over = any(key in topology for key in ("sentinel", "cluster", "failover_by"))
    risks = [*rules.check_manifests(workload, server, fails_over=fails_over), *extra_risks]
    if fails_over and "cluster" not in topology:
        risks += rules.detect_writes_without_replica_in_manifests(configuration)

    undetermined: list[str] = []
    if "password" not in entry and not configuration.allows_empty_password:
        undetermined.append("its password: add `password: <Secret>/<key>` if it requires one")
    if not configuration.appendonly:
        undetermined.append("whether it keeps an append-only file, without which a crash loses data")

    entry = {**entry, **workload.volume(server), **topology}
    fixes = dict(rules.fixes_for_servers(workload, server, _PORT))
    if "cluster" in topology:  # in Cluster mode, `cluster-node-timeout` stops an isolated master instead
        del fixes[rules.WRITES_WITHOUT_REPLICA]
    blocked = workload.policy_warnings(port)
    result = DiscoveredComponent(
        "redis", workload.name, summary, entry, risks, undetermined, {}, [workload], blocked, changes=fixes
    )
    return replace(result, data=rules.build_backup_scripts(workload, server, _PORT))


def _discover_without_sentinels(workload: DeclaredWorkload, server: Json) -> DiscoveredComponent:
    """Build the discovery result of a Redis Cluster, an operator-managed Redis, or a Redis without failover."""
    configuration = RedisStartupConfig(workload, server)
    no_failover = rules.NO_FAILOVER_FINDING
    if _is_cluster_mode(workload, server):
        if configuration.last_match(hints.REPLICAS_PER_SHARD) == "0":
            summary = f"a Redis Cluster of {workload.size} masters without replicas"
            return _build_result(workload, server, summary, {"cluster": {"shards": workload.size}}, [no_failover])
        summary = f"a Redis Cluster of {workload.size} servers, with built-in failover"
        return _build_result(workload, server, summary, {"cluster": True}, [])
    if workload.size == 1:
        return _build_result(workload, server, "a single Redis, without failover", {}, [no_failover])

    # If a Service selects a label that the pod template lacks, an operator must be moving that label between pods.
    selectors = [service["spec"]["selector"] for service in workload.services_for("primary")]
    selects_moving_label = any(not selector.items() <= workload.labels.items() for selector in selectors)
    if selects_moving_label or follows_a_label(workload):
        is_dragonfly = "dragonfly" in f"{workload.owner} {server.get('image')}".lower()
        operator = "the Dragonfly operator" if is_dragonfly else "an operator"
        summary = f"{_describe_size(workload)}, with failover by {operator}"
        return _build_result(workload, server, summary, {"failover_by": operator}, [])

    noun = "replicas" if workload.size > 2 else "replica"
    summary = f"a Redis master with {workload.size - 1} {noun} and no failover"
    if workload.others:
        return _build_result(workload, server, summary, {}, [no_failover])
    if configuration.replicates and (domain := workload.body["spec"].get("serviceName")):
        first_pod = f"{workload.name}-0.{domain}"
        return _build_result(workload, server, summary, {"writes_to": first_pod}, [as_guess(no_failover)])
    summary = f"{_describe_size(workload)}, without Sentinels"
    result = _build_result(workload, server, summary, {}, [as_guess(no_failover)])
    return replace(result, unseen=[*result.unseen, "whether its servers replicate, and if so which is the master"])


def _discover_with_sentinels(
    workload: DeclaredWorkload, server: Json, sentinels: DeclaredWorkload, sentinel_container: Json
) -> DiscoveredComponent:
    """Build the discovery result of a Redis that Sentinels monitor, including the profile's `sentinel` section."""
    configuration = RedisStartupConfig(sentinels, sentinel_container, sentinel=True)
    port = port_of(sentinel_container, _SENTINEL_PORT)
    section = {**sentinels.entry(sentinel_container, _SENTINEL_PORT), **sentinels.service_entry(port)}
    if configuration.master_name not in ("", SentinelSection.model_fields["master"].default):
        section["master"] = configuration.master_name
    if configuration.quorum:
        section["quorum"] = configuration.quorum
    section |= configuration.login()

    risks = list(rules.check_sentinel_manifests(sentinels, configuration))
    noun = "Sentinels" if sentinels.size > 1 else "Sentinel"
    location = "the same pods" if sentinels is workload else sentinels.name
    summary = f"{_describe_size(workload)}, monitored by {sentinels.size} {noun} in {location}"
    if configuration.stated_down_after_ms:
        summary += f"; an unresponsive master counts as down after {configuration.down_after_ms / 1000:g} s"
    result = _build_result(workload, server, summary, {"sentinel": section}, risks)

    undetermined = [*result.unseen, *_undetermined_sentinel_settings(configuration)]
    comments: dict[str, str] = {}
    if "password" not in section:
        comments["sentinel"] = "add their password (secret/key) if the Sentinels require one"
    if sentinels is workload:
        blocked = list(workload.policy_warnings(port_of(server, _PORT), port))
    else:
        blocked = [*result.shut_out, *sentinels.policy_warnings(port)]
    fixes = {**result.changes, **rules.fixes_for_sentinels(sentinels, sentinel_container, _SENTINEL_PORT)}
    return replace(
        result, changes=fixes, unseen=undetermined, comments=comments, covers=[workload, sentinels], shut_out=blocked
    )


def _undetermined_sentinel_settings(configuration: RedisStartupConfig) -> Iterator[str]:
    """Yield a description of each Sentinel setting that the manifests do not show."""
    if not configuration.master_name:
        yield "the name of the master: if the Sentinels monitor only one, holdfast uses that"
    if not configuration.quorum:
        yield "how many Sentinels must agree that the master is down"
    if not configuration.down_after_ms:
        yield "how long the Sentinels wait before an unresponsive master counts as down"


def _add_write_endpoints(
    result: DiscoveredComponent, proxies: Sequence[Proxy], mentions: Mentions
) -> DiscoveredComponent:
    """Return the discovery result with the endpoints through which applications can write.

    These are proxies, Services that select only the master, and either a Sentinel lookup or the first pod's DNS name.
    """
    entry = result.entry
    port = entry.get("port", _PORT)
    write_proxies = [proxy for proxy in proxies if not proxy.is_for_reads]
    services = services_for_writes(result.covers[0], port, fails_over="sentinel" in entry or "failover_by" in entry)
    if "sentinel" in entry:
        direct_endpoint = default_endpoint = SENTINELS
    else:
        direct_endpoint = entry.get("writes_to", "")
        default_endpoint = next(iter(as_name_list(entry.get("service"))), "")

    summaries = [result.what]
    risks = list(result.risks)
    proxy_by_workload = {proxy.workload: proxy for proxy in write_proxies}
    for proxy in proxy_by_workload.values():
        summaries.append(proxy.summary)
        risks.extend(proxy.risks(rules.PROXY_PROMISES))
    blocked = list(result.shut_out)
    for proxy in write_proxies:
        blocked.extend(proxy.workload.policy_warnings(proxy.target))
    proxy_workloads = list(dict.fromkeys(proxy.workload for proxy in proxies))
    result = replace(result, covers=[*result.covers, *proxy_workloads], proxies=proxy_workloads)
    result = replace(result, what="; ".join(summaries), risks=risks, shut_out=blocked)

    sentinel_services = [
        service.partition(":")[0] for service in as_name_list(entry.get("sentinel", {}).get("service"))
    ]
    endpoints = [*(proxy.address(port) for proxy in write_proxies), *services, direct_endpoint]
    return with_endpoints(result, endpoints, default_endpoint, mentions, sentinel_services)
