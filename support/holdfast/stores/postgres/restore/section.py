"""The `restore` section of a profile, and the registry of restore methods."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, ClassVar, Protocol, Self, cast

from pydantic import Field, model_validator

from holdfast.plugin.store import NamespaceName, Plugins, Section, with_plugin_keys

RbacRules = Mapping[str, Mapping[str, list[str]]]  # use -> verbs -> kinds, as in runner/rbac.yaml

LONGEST_RTO_S = 12 * 3600


class RestoreMethodSection(Section):
    """The base class for a restore method's section in a profile."""

    outside: ClassVar[bool] = False  # whether it works for a database outside the cluster, too

    def rbac(self) -> RbacRules:
        """Return the RBAC permissions that the restore method needs in the live namespace."""
        return {}

    def kinds(self) -> tuple[str, ...]:
        """Return the custom resource kinds that the restore creates, in the notation of runner/rbac.yaml."""
        return ()

    def workspace_files(self) -> Sequence[str]:
        """Return the files in the workspace that the restore method reads."""
        return ()


class _SectionKind(Protocol):
    """The part of `RestoreMethodKind` that is needed to parse a profile."""

    section: type[RestoreMethodSection]


RESTORE_METHODS: Plugins[_SectionKind] = Plugins(
    "holdfast.postgres_restores", "holdfast.stores.postgres.restore.methods.*.kind:KIND", "_"
)


class _RestoreObjectives(Section):
    namespace: NamespaceName
    """the namespace for the restored copy. It must exist, and have the label holdfast.dev/restores=<live-namespace>"""
    rto_s: float = Field(gt=0, le=LONGEST_RTO_S)
    """the recovery time objective: the restored copy must accept a write within this many seconds"""
    rpo_s: float = Field(gt=0)
    """the recovery point objective: how many seconds of confirmed writes the restored copy may lack"""


if TYPE_CHECKING:
    _WithMethods = _RestoreObjectives
else:
    _WithMethods = with_plugin_keys(
        "WithWays", _RestoreObjectives, RESTORE_METHODS, "a restore method. Set exactly one method"
    )


class Restore(_WithMethods):
    """How to restore the backup into a separate namespace, with the limits for time (RTO) and data loss (RPO)."""

    @model_validator(mode="after")
    def _require_exactly_one_method(self) -> Self:
        if len(named := [key for key in RESTORE_METHODS if getattr(self, key)]) != 1:
            raise ValueError(
                f"name exactly one of {', '.join(RESTORE_METHODS)}; it has {' and '.join(named) or 'none'}"
            )
        return self

    @property
    def key(self) -> str:
        """The profile key of the configured restore method, such as "pg_dump"."""
        return next(key for key in RESTORE_METHODS if getattr(self, key))

    @property
    def method_section(self) -> RestoreMethodSection:
        """The profile section of the configured restore method."""
        return cast(RestoreMethodSection, getattr(self, self.key))
