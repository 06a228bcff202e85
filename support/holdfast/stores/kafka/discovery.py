"""Kafka in a namespace, and what its manifests risk. The topics' own settings are known only to the brokers."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

from holdfast.plugin.discovery import (
    Data,
    DeclaredWorkload,
    Found,
    Json,
    Namespace,
    port_of,
    program_of,
)
from holdfast.plugin.discovery import rules as general
from holdfast.stores.kafka import rules

_PORT = 9092
_PROGRAM = re.compile(r"^(cp-kafka|cp-server|kafka(-native)?)\s|\skafka$")  # the image's name, or the container's
_STRIMZI = "strimzi.io/cluster"
_MECHANISMS = ("PLAIN", "SCRAM-SHA-512", "SCRAM-SHA-256")

# It stops nothing, since the team's topics may set their own.


@dataclass(frozen=True)
class _Nodes:
    """The pods of one workload, which have the same roles."""

    workload: DeclaredWorkload
    server: Json

    @cached_property
    def told(self) -> Mapping[str, str]:
        """Its properties: from files, then from the variables that the images of Apache, Confluent and Bitnami read."""
        lines = re.findall(r"(?m)^[ \t]*([a-z][\w.-]+)[ \t]*=[ \t]*(.*?)[ \t]*$", self.workload.text(self.server))
        given = ((re.sub("^KAFKA_(CFG_)?", "", key), its) for key, its in self.workload.settings(self.server).items())
        return dict(lines) | {key.lower().replace("_", "."): value for key, value in given if value}

    def is_a(self, role: str) -> bool:
        return role in self.told.get("process.roles", "broker,controller")

    def listener(self) -> tuple[str, int]:
        """The name and port of the one for applications in the cluster."""
        named = re.findall(r"([\w-]+)://[^,]*:(\d+)", self.told.get("listeners", ""))
        private, between = self.told.get("controller.listener.names", ""), self.told.get("inter.broker.listener.name")
        public = [(name, int(port)) for name, port in named if name not in private.split(",")]

        def rank(listener: tuple[str, int]) -> tuple[bool, ...]:
            name, port = listener
            # Strimzi's replication listener advertises the pods, too, but admits no applications.
            reserved = name == between and _STRIMZI in self.workload.labels
            unreachable = not self.workload.leading_to(port)
            return reserved, unreachable, not self._advertises_pods(name), name == between, port != _PORT

        return min(public, key=rank, default=("PLAINTEXT", port_of(self.server, _PORT)))

    def _advertises_pods(self, listener: str) -> bool:
        """Whether the listener advertises the pods' names or addresses. True if the manifests leave that open."""
        hosts = dict(re.findall(r"([\w-]+)://([^,:]*)", self.told.get("advertised.listeners", "")))
        host = hosts.get(listener, "")
        if not host or re.search(r"\.svc(\.|$)", host):
            return True
        if "$" in host or "placeholder" in host:  # filled in when the pod starts
            return not re.search("(?i)node_?(port|ip|name)|host_?ip|external", host)
        domain = host.split(".")[1:2]
        return not domain or any([service["metadata"]["name"]] == domain for service in self.workload.services)

    def login(self, listener: str) -> tuple[dict[str, Any], list[str]]:
        """The profile's keys for this listener, and what is missing of them."""
        protocols = dict(re.findall(r"([\w-]+):(\w+)", self.told.get("listener.security.protocol.map", "")))
        protocol, own = protocols.get(listener, listener), f"listener.name.{listener.lower()}."
        keys: dict[str, Any] = {"tls": True} if protocol.endswith("SSL") else {}
        if (
            self.told.get(f"{own}ssl.client.auth", self.told.get("ssl.client.auth") if protocol == "SSL" else "")
            == "required"
        ):
            if not (secret := self._strimzi_user("user.key")):
                return keys, ["a client certificate: add `tls: {certificate: <Secret>/<key>, key: <Secret>/<key>}`"]
            keys["tls"] = {"certificate": f"{secret}/user.crt", "key": f"{secret}/user.key"}
        if not protocol.startswith("SASL"):
            return keys, []
        offered = self.told.get(f"{own}sasl.enabled.mechanisms") or self.told.get("sasl.enabled.mechanisms", "")
        if not (mechanism := next((one for one in _MECHANISMS if one in offered.upper().split(",")), "")):
            return keys, [f"a way to sign in: the listener {listener} offers none of {', '.join(_MECHANISMS)}"]
        keys |= {"mechanism": mechanism} if mechanism != "PLAIN" else {}
        user, password = self._account(own)
        if user and password:
            return keys | {"user": user, "password": password}, []
        return keys, ["an account: add `user` and `password: <Secret>/<key>`"]

    def _account(self, prefix: str) -> tuple[str, str]:
        sources = self.workload.sources(self.server)
        if users := self.told.get("client.users") or self.told.get("client.user"):
            return users.partition(",")[0], sources.credential(["KAFKA_CLIENT_PASSWORDS?"])[0]
        if said := re.search(r'\buser_([\w.-]+)="(\$[^"]+)"', self.told.get(f"{prefix}plain.sasl.jaas.config", "")):
            return said[1], sources.meant_by(said[2])
        return (secret := self._strimzi_user("sasl.jaas.config")), f"{secret}/password"

    def _strimzi_user(self, key: str) -> str:
        """The Secret of the only KafkaUser that signs in this way; it has the user's name."""
        secrets = self.workload.around.secret_keys if _STRIMZI in self.workload.labels else {}
        found = [name for name, keys in secrets.items() if key in keys]
        return found[0] if len(found) == 1 else ""


def runs(one: DeclaredWorkload) -> _Nodes | None:
    """Connect, MirrorMaker and the command-line tools have the same image, but neither roles nor the port."""
    for server in (its for its in one.containers if _PROGRAM.search(program_of(its))):
        nodes, ports = _Nodes(one, server), [its["containerPort"] for its in server.get("ports", [])]
        if _PORT in ports or "process.roles" in nodes.told or "zookeeper.connect" in nodes.told:
            return nodes
    return None


def discover(_around: Namespace, workloads: Sequence[DeclaredWorkload]) -> Iterator[Found]:
    """Each Kafka there. Workloads are one Kafka if they name the same controllers."""
    groups: dict[object, list[_Nodes]] = {}
    for nodes in filter(None, map(runs, workloads)):
        one = nodes.workload
        if "zookeeper.connect" in nodes.told:
            what = "a Kafka with ZooKeeper, which holdfast does not know, and never stops"
            yield Found("", one.name, what, {}, covers=[one])
            continue
        voters = nodes.told.get("controller.quorum.voters") or nodes.told.get("controller.quorum.bootstrap.servers", "")
        shared = "" if re.search(r"localhost|127\.0\.0\.1|\$", voters) else frozenset(voters.split(",")) - {""}
        groups.setdefault((one.kind, one.labels.get(_STRIMZI) or shared or one.name), []).append(nodes)
    for group in groups.values():
        if any(nodes.is_a("broker") for nodes in group):
            yield _found(group)


def _as_one(group: Sequence[_Nodes]) -> tuple[_Nodes, dict[str, Any]]:
    """With the profile's keys that name them. What is to change of a StrimziPodSet is set in its Kafka."""
    first, server = group[0].workload, group[0].server
    one = replace(first, others=[nodes.workload for nodes in group[1:]])
    entry = one.entry(server)
    if cluster := one.labels.get(_STRIMZI):
        metadata = {**one.body["metadata"], "ownerReferences": [{"kind": "Kafka", "name": cluster}]}
        one = replace(one, body={**one.body, "metadata": metadata})
    return _Nodes(one, server), entry | ({"owner": f"{one.kind}/{','.join(one.names)}"} if "owner" in entry else {})


def _found(group: Sequence[_Nodes]) -> Found:
    brokers, entry = _as_one([nodes for nodes in group if nodes.is_a("broker")])
    one, (listener, port) = brokers.workload, brokers.listener()
    login, unseen = brokers.login(listener)
    entry |= ({"port": port} if port != _PORT else {}) | one.reached(port) | login | one.volume(brokers.server)
    what, covers = f"a Kafka of {one.size} brokers" if one.size > 1 else "a Kafka of one broker", [one]
    risks = [
        *one.risks(brokers.server, rules.AT_RISK),
        *rules.detect_weak_defaults_in_manifests(brokers.told, one.size),
    ]
    if apart := [nodes for nodes in group if not nodes.is_a("broker")]:
        controllers, entry["controllers"] = _as_one(apart)
        its = controllers.workload
        what += f" and {its.size} controller{'s' * (its.size > 1)}"
        covers.append(its)
        for finding in its.risks(controllers.server, replace(rules.AT_RISK, spare=())):
            risks.append(finding.with_text(f"the controllers: {finding.text}").of(its.name))
    if one.size > 1:
        risks += rules.detect_small_quorum(sum(nodes.workload.size for nodes in group if nodes.is_a("controller")))
    unseen.append("the replicas and settings of its topics: `holdfast profile check` asks the brokers")
    comments = {"service": "add `topics: [...]` for those that matter, and `acks` unless the producers use `all`"}
    changes = {general.NO_VOLUME: rules.move_to_new_node_pool} if _STRIMZI in one.labels else {}
    name = one.labels.get(_STRIMZI, one.name)
    data = Data(one.has_lasting_volume(brokers.server), brokers.server["name"], suffix="", save="", restore="")
    found = Found("kafka", name, what, entry, risks, unseen, comments, covers, one.shut_out(port))
    return replace(found, changes=changes, data=data)
