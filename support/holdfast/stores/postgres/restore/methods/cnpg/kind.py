"""Registers the restore method `cnpg`."""

from holdfast.stores.postgres.restore.methods.cnpg.method import CnpgRestore
from holdfast.stores.postgres.restore.methods.cnpg.section import RecoverySection
from holdfast.stores.postgres.restore.restore_method import RestoreMethodKind

KIND = RestoreMethodKind(RecoverySection, CnpgRestore)
