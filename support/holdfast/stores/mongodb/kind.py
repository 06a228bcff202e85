"""Registers MongoDB as a store technology."""

from __future__ import annotations

from holdfast.plugin.store import Kind, Workload
from holdfast.stores.mongodb.compose import discover_services
from holdfast.stores.mongodb.discovery import discover_databases, find_mongodb_container
from holdfast.stores.mongodb.section import ArbiterSection, MongoSection
from holdfast.stores.mongodb.store import MongoDB

KIND = Kind(
    "MongoDB",
    MongoSection,
    MongoDB,
    companions={ArbiterSection: Workload},
    discover_services=discover_services,
    requires=["pymongo>=4.21,<5"],
    runs=find_mongodb_container,
    discover=discover_databases,
)
