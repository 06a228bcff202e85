"""Registers RabbitMQ as a store technology."""

from __future__ import annotations

from holdfast.plugin.store import Kind
from holdfast.stores.rabbitmq.compose import discover_services
from holdfast.stores.rabbitmq.discovery import discover, find_rabbitmq_container
from holdfast.stores.rabbitmq.section import RabbitMqSection
from holdfast.stores.rabbitmq.store import RabbitMq

KIND = Kind(
    "RabbitMQ",
    RabbitMqSection,
    RabbitMq,
    find_rabbitmq_container,
    discover,
    discover_services=discover_services,
    requires=["pika>=1.5,<2"],
)
