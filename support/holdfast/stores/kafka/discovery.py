"""Finds Kafka clusters in a namespace, and the risks in their manifests. Topic settings need a live broker."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

from holdfast.plugin.discovery import (
    DeclaredWorkload,
    DiscoveredComponent,
    Json,
    Namespace,
    StoreData,
    port_of,
    program_of,
)
from holdfast.plugin.discovery import rules as general
lazy from holdfast.stores.kafka import rules

_PORT = 9092
PROGRAM = re.compile(r"^(cp-kafka|cp-server|kafka(-native)?)\s|\skafka$")  # the image's name, or the container's
_STRIMZI_CLUSTER_LABEL = "strimzi.io/cluster"
_MECHANISMS = ("PLAIN", "SCRAM-SHA-512", "SCRAM-SHA-256")


@dataclass(frozen=True)
class _NodePool:
    """A workload of Kafka nodes, which all have the same roles, and its Kafka container."""

    workload: DeclaredWorkload
    server: Json

    @cached_property
    def properties(self) -> Mapping[str, str]:
        """The server properties. The variables of the Apache, Confluent and Bitnami images override those in files."""
        manifests = self.workload.text(self.server)
        properties = dict(re.findall(r"(?m)^[ \t]*([a-z][\w.-]+)[ \t]*=[ \t]*(.*?)[ \t]*$", manifests))
        for variable, value in self.workload.settings(self.server).items():
            if value:
                key = re.sub("^KAFKA_(CFG_)?", "", variable).lower().replace("_", ".")
                properties[key] = value
        return properties

    def has_role(self, role: str) -> bool:
        """Return whether `process.roles` includes "broker" or "controller". If it is not visible, assume both."""
        return role in self.properties.get("process.roles", "broker,controller")

    def client_listener(self) -> tuple[str, int]:
        """Return the name and port of the listener that applications in the cluster most likely use."""
        listeners = re.findall(r"([\w-]+)://[^,]*:(\d+)", self.properties.get("listeners", ""))
        controller_listeners = self.properties.get("controller.listener.names", "").split(",")
        inter_broker = self.properties.get("inter.broker.listener.name")
        candidates = [(name, int(port)) for name, port in listeners if name not in controller_listeners]

        def rank(listener: tuple[str, int]) -> tuple[bool, ...]:
            """Return a sort key that puts the most suitable listener first."""
            name, port = listener
            # Strimzi's replication listener advertises the pods, too, but admits no applications.
            reserved = name == inter_broker and _STRIMZI_CLUSTER_LABEL in self.workload.labels
            unreachable = not self.workload.services_to_port(port)
            return reserved, unreachable, not self._advertises_pods(name), name == inter_broker, port != _PORT

        return min(candidates, key=rank, default=("PLAINTEXT", port_of(self.server, _PORT)))

    def _advertises_pods(self, listener: str) -> bool:
        """Return whether the listener advertises pod names or IPs. Assume so if the manifests do not show it."""
        hosts = dict(re.findall(r"([\w-]+)://([^,:]*)", self.properties.get("advertised.listeners", "")))
        host = hosts.get(listener, "")
        if not host or re.search(r"\.svc(\.|$)", host):
            return True
        if "$" in host or "placeholder" in host:  # filled in when the pod starts
            return not re.search("(?i)node_?(port|ip|name)|host_?ip|external", host)
        labels = host.split(".")
        return len(labels) == 1 or any(service["metadata"]["name"] == labels[1] for service in self.workload.services)

    def login_keys(self, listener: str) -> tuple[dict[str, Any], list[str]]:
        """Return the profile's TLS and SASL keys for a listener, and notes on the credentials that were not found."""
        properties = self.properties
        protocols = dict(re.findall(r"([\w-]+):(\w+)", properties.get("listener.security.protocol.map", "")))
        protocol = protocols.get(listener, listener)
        prefix = f"listener.name.{listener.lower()}."
        keys: dict[str, Any] = {"tls": True} if protocol.endswith("SSL") else {}

        default_client_auth = properties.get("ssl.client.auth") if protocol == "SSL" else ""
        if properties.get(f"{prefix}ssl.client.auth", default_client_auth) == "required":
            secret = self._find_strimzi_user("user.key")
            if not secret:
                return keys, ["a client certificate: add `tls: {certificate: <Secret>/<key>, key: <Secret>/<key>}`"]
            keys["tls"] = {"certificate": f"{secret}/user.crt", "key": f"{secret}/user.key"}
        if not protocol.startswith("SASL"):
            return keys, []

        offered = properties.get(f"{prefix}sasl.enabled.mechanisms") or properties.get("sasl.enabled.mechanisms", "")
        mechanism = next((name for name in _MECHANISMS if name in offered.upper().split(",")), "")
        if not mechanism:
            return keys, [f"a SASL mechanism: the listener {listener} offers none of {', '.join(_MECHANISMS)}"]
        if mechanism != "PLAIN":
            keys["mechanism"] = mechanism
        user, password = self._find_account(prefix)
        if user and password:
            return keys | {"user": user, "password": password}, []
        return keys, ["an account: add `user` and `password: <Secret>/<key>`"]

    def _find_account(self, listener_prefix: str) -> tuple[str, str]:
        """Return a SASL user name and a reference to its password. One of them is empty if no account was found."""
        sources = self.workload.sources(self.server)
        if users := self.properties.get("client.users") or self.properties.get("client.user"):
            return users.partition(",")[0], sources.credential(["KAFKA_CLIENT_PASSWORDS?"])[0]
        jaas_config = self.properties.get(f"{listener_prefix}plain.sasl.jaas.config", "")
        if match := re.search(r'\buser_([\w.-]+)="(\$[^"]+)"', jaas_config):
            return match[1], sources.resolve_credential(match[2])
        user = self._find_strimzi_user("sasl.jaas.config")
        return user, f"{user}/password"

    def _find_strimzi_user(self, secret_key: str) -> str:
        """Return the name of the only KafkaUser whose Secret has this key, or "". The Secret has the same name."""
        secrets = self.workload.around.secret_keys if _STRIMZI_CLUSTER_LABEL in self.workload.labels else {}
        names = [name for name, keys in secrets.items() if secret_key in keys]
        return names[0] if len(names) == 1 else ""


def find_node_pool(workload: DeclaredWorkload) -> _NodePool | None:
    """Return the workload as a pool of Kafka brokers or controllers, or None if it runs neither.

    Connect, MirrorMaker and the command-line tools use the same image, but have neither roles nor Kafka's port.
    """
    for container in workload.containers:
        if not PROGRAM.search(program_of(container)):
            continue
        pool = _NodePool(workload, container)
        ports = [port["containerPort"] for port in container.get("ports", [])]
        if _PORT in ports or "process.roles" in pool.properties or "zookeeper.connect" in pool.properties:
            return pool
    return None


def discover(_namespace: Namespace, workloads: Sequence[DeclaredWorkload]) -> Iterator[DiscoveredComponent]:
    """Yield each Kafka cluster among the workloads. Workloads with the same controllers form one cluster."""
    clusters: dict[object, list[_NodePool]] = {}
    for pool in filter(None, map(find_node_pool, workloads)):
        workload = pool.workload
        if "zookeeper.connect" in pool.properties:
            description = "a Kafka with ZooKeeper, which holdfast does not support and never disrupts"
            yield DiscoveredComponent("", workload.name, description, {}, covers=[workload])
            continue
        cluster_id = (
            workload.labels.get(_STRIMZI_CLUSTER_LABEL) or _controller_addresses(pool.properties) or workload.name
        )
        clusters.setdefault((workload.kind, cluster_id), []).append(pool)
    for pools in clusters.values():
        if any(pool.has_role("broker") for pool in pools):
            yield _describe_cluster(pools)


def _controller_addresses(properties: Mapping[str, str]) -> frozenset[str]:
    """Return the controllers' addresses, or none if they are local or templated and so identify no cluster."""
    voters = properties.get("controller.quorum.voters") or properties.get("controller.quorum.bootstrap.servers", "")
    if re.search(r"localhost|127\.0\.0\.1|\$", voters):
        return frozenset()
    return frozenset(voters.split(",")) - {""}


def _merge_pools(pools: Sequence[_NodePool]) -> tuple[_NodePool, dict[str, Any]]:
    """Merge several node pools into one, and return it with the profile keys that select its pods."""
    server = pools[0].server
    workload = replace(pools[0].workload, others=[pool.workload for pool in pools[1:]])
    entry = workload.entry(server)
    if cluster := workload.labels.get(_STRIMZI_CLUSTER_LABEL):
        # Fixes for a StrimziPodSet are made in its Kafka resource.
        metadata = {**workload.body["metadata"], "ownerReferences": [{"kind": "Kafka", "name": cluster}]}
        workload = replace(workload, body={**workload.body, "metadata": metadata})
    if "owner" in entry:
        entry["owner"] = f"{workload.kind}/{','.join(workload.names)}"
    return _NodePool(workload, server), entry


def _describe_cluster(pools: Sequence[_NodePool]) -> DiscoveredComponent:
    """Build the description, proposed profile entry and findings of the Kafka cluster that these pools form."""
    brokers, entry = _merge_pools([pool for pool in pools if pool.has_role("broker")])
    workload = brokers.workload
    listener, port = brokers.client_listener()
    login, undetermined = brokers.login_keys(listener)
    if port != _PORT:
        entry["port"] = port
    entry |= workload.service_entry(port) | login | workload.volume(brokers.server)
    description = f"a Kafka of {workload.size} brokers" if workload.size > 1 else "a Kafka of one broker"
    covers = [workload]
    risks = [
        *workload.risks(brokers.server, rules.AT_RISK),
        *rules.detect_weak_defaults_in_manifests(brokers.properties, workload.size),
    ]

    controller_pools = [pool for pool in pools if not pool.has_role("broker")]
    if controller_pools:
        controller_pool, entry["controllers"] = _merge_pools(controller_pools)
        controllers = controller_pool.workload
        noun = "controllers" if controllers.size > 1 else "controller"
        description += f" and {controllers.size} {noun}"
        covers.append(controllers)
        for finding in controllers.risks(controller_pool.server, replace(rules.AT_RISK, spare=())):
            risks.append(finding.with_text(f"the controllers: {finding.text}").of(controllers.name))
    if workload.size > 1:
        risks += rules.detect_small_quorum(sum(pool.workload.size for pool in pools if pool.has_role("controller")))

    undetermined.append("the replicas and settings of its topics: `holdfast profile check` reads them from the brokers")
    comments = {"service": "add `topics: [...]` to check only some, and `acks` unless the producers use `all`"}
    changes = {general.NO_VOLUME: rules.move_to_new_node_pool} if _STRIMZI_CLUSTER_LABEL in workload.labels else {}
    name = workload.labels.get(_STRIMZI_CLUSTER_LABEL, workload.name)
    data = StoreData(
        workload.has_lasting_volume(brokers.server), brokers.server["name"], suffix="", save="", restore=""
    )
    component = DiscoveredComponent(
        "kafka", name, description, entry, risks, undetermined, comments, covers, workload.policy_warnings(port)
    )
    return replace(component, changes=changes, data=data)
