"""Registers Kafka as a store technology."""

from __future__ import annotations

from holdfast.plugin.store import Kind, Workload
from holdfast.stores.kafka.compose import discover_services
from holdfast.stores.kafka.discovery import discover, find_node_pool
from holdfast.stores.kafka.section import ControllersSection, KafkaSection
from holdfast.stores.kafka.store import Kafka

KIND = Kind(
    "Kafka",
    KafkaSection,
    Kafka,
    find_node_pool,
    discover,
    discover_services=discover_services,
    requires=("kafka-python>=3.0,<3.1",),
    companions={ControllersSection: Workload},
)
