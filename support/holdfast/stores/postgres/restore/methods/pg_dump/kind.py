"""Registers the restore method `pg_dump`."""

from holdfast.stores.postgres.restore.methods.pg_dump.method import DumpRestore
from holdfast.stores.postgres.restore.methods.pg_dump.section import DumpSection
from holdfast.stores.postgres.restore.restore_method import RestoreMethodKind

KIND = RestoreMethodKind(DumpSection, DumpRestore)
