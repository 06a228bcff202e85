"""Finds RabbitMQ among the services of a Compose project."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from holdfast.plugin.discovery import DeclaredService, DiscoveredComponent
from holdfast.stores.rabbitmq.discovery import IMAGE


def discover_services(services: Sequence[DeclaredService]) -> Iterator[DiscoveredComponent]:
    """Yield each server as a broker of its own."""
    for server in services:
        if not server.runs(IMAGE):
            continue
        password, _ = server.credential(["RABBITMQ_DEFAULT_PASS|RABBITMQ_PASSWORD"])
        entry = {
            **server.entry(),
            **server.user_keys("RABBITMQ_DEFAULT_USER|RABBITMQ_USERNAME", "guest"),
            "password": password or f"{server.name}/RABBITMQ_DEFAULT_PASS",
        }
        if vhost := server.setting("RABBITMQ_DEFAULT_VHOST|RABBITMQ_VHOST"):
            entry["vhost"] = vhost
        unseen = [] if password else ["its password: set RABBITMQ_DEFAULT_PASS on the service, or correct `password`"]
        if "management" not in f"{server.body.get('image')} {server.text}":
            unseen.append("whether the plugin rabbitmq_management is on, which holdfast needs")
        yield DiscoveredComponent("rabbitmq", server.name, "a single RabbitMQ", entry, unseen=unseen)
