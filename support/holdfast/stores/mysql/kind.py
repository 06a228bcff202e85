"""Registers MySQL and MariaDB as a store technology."""

from __future__ import annotations

from holdfast.plugin.store import Kind
from holdfast.stores.mysql.compose import discover_services
from holdfast.stores.mysql.discovery import discover_databases, find_mysql_container
from holdfast.stores.mysql.external import ExternalMysql
from holdfast.stores.mysql.section import MysqlSection
from holdfast.stores.mysql.topologies import Galera, SinglePrimaryMysql

KIND = Kind(
    "MySQL",
    MysqlSection,
    SinglePrimaryMysql,
    leaderless=Galera,
    outside=ExternalMysql,
    runs=find_mysql_container,
    discover=discover_databases,
    discover_services=discover_services,
    requires=("pymysql>=1.2,<1.3",),
)
