"""Finds Kafka among the services of a Compose project."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from holdfast.plugin.discovery import DeclaredService, DiscoveredComponent
from holdfast.stores.kafka.discovery import PROGRAM

_PORT = 9092
_HOST_ONLY = ("localhost", "127.0.0.1", "host.docker.internal")


def discover_services(services: Sequence[DeclaredService]) -> Iterator[DiscoveredComponent]:
    """Yield each cluster in KRaft mode. Its nodes are those that name the same controllers."""
    clusters: dict[str, list[DeclaredService]] = {}
    for node in services:
        if node.runs(PROGRAM) and not _property(node, "ZOOKEEPER_CONNECT") and "kafka-topics" not in node.command:
            clusters.setdefault(_property(node, "CONTROLLER_QUORUM_VOTERS") or node.name, []).append(node)
    for nodes in clusters.values():
        controllers = [node for node in nodes if _property(node, "PROCESS_ROLES") == "controller"]
        if not (brokers := [node for node in nodes if node not in controllers]):
            continue
        entry = brokers[0].entry(brokers[1:])
        listeners = re.findall(r"://([^,:]*):(\d+)", _property(brokers[0], "ADVERTISED_LISTENERS"))
        ports = [int(port) for host, port in listeners if host not in _HOST_ONLY]
        if ports and ports[0] != _PORT:
            entry["port"] = ports[0]
        if controllers:
            entry["controllers"] = controllers[0].entry(controllers[1:])
        unseen = [] if ports else ["a listener that advertises the service's name, which holdfast needs"]
        what = f"a Kafka of {len(brokers)} brokers" if brokers[1:] else "a single Kafka broker"
        yield DiscoveredComponent("kafka", brokers[0].name, what, entry, unseen=unseen)


def _property(node: DeclaredService, name: str) -> str:
    return node.setting(f"KAFKA_(CFG_)?{name}")
