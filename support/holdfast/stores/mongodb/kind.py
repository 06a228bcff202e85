"""Registers MongoDB as a store technology."""

from __future__ import annotations

from holdfast.plugin.store import Kind, Workload
from holdfast.stores.mongodb.discovery import databases, server_of
from holdfast.stores.mongodb.section import ArbiterSection, MongoSection
from holdfast.stores.mongodb.store import MongoDB

KIND = Kind(
    "MongoDB",
    MongoSection,
    MongoDB,
    companions={ArbiterSection: Workload},
    requires=["pymongo>=4.13,<5"],
    runs=server_of,
    discover=databases,
)
