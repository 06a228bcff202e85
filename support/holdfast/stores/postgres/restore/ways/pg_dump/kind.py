"""Registers the restore method `pg_dump`."""

from holdfast.stores.postgres.restore.restore_method import RestoreMethodKind
from holdfast.stores.postgres.restore.ways.pg_dump.method import DumpRestore
from holdfast.stores.postgres.restore.ways.pg_dump.section import DumpSection

KIND = RestoreMethodKind(DumpSection, DumpRestore)
