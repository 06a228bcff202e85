"""Registers the restore method `cnpg`."""

from holdfast.stores.postgres.restore.way import WayKind
from holdfast.stores.postgres.restore.ways.cnpg.section import RecoverySection
from holdfast.stores.postgres.restore.ways.cnpg.way import Recovery

KIND = WayKind(RecoverySection, Recovery)
