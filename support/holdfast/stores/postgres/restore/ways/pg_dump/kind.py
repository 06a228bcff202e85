"""Registers the restore method `pg_dump`."""

from holdfast.stores.postgres.restore.way import WayKind
from holdfast.stores.postgres.restore.ways.pg_dump.section import DumpSection
from holdfast.stores.postgres.restore.ways.pg_dump.way import Dump

KIND = WayKind(DumpSection, Dump)
