"""Registers MySQL and MariaDB as a store technology."""

from __future__ import annotations

from holdfast.plugin.store import Kind
from holdfast.stores.mysql.discovery import databases, server_of
from holdfast.stores.mysql.outside import OutsideMysql
from holdfast.stores.mysql.section import MysqlSection
from holdfast.stores.mysql.shapes import Galera, Replicated

KIND = Kind(
    "MySQL",
    MysqlSection,
    Replicated,
    leaderless=Galera,
    outside=OutsideMysql,
    runs=server_of,
    discover=databases,
    requires=("pymysql>=1.1.1,<1.3",),
)
