"""Registers the restore method `cnpg`."""

from holdfast.stores.postgres.restore.restore_method import RestoreMethodKind
from holdfast.stores.postgres.restore.ways.cnpg.method import CnpgRestore
from holdfast.stores.postgres.restore.ways.cnpg.section import RecoverySection

KIND = RestoreMethodKind(RecoverySection, CnpgRestore)
