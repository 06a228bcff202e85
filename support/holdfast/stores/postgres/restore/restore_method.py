"""The plugin interface for restore methods. A method reads the archive and plans a copy, but changes nothing."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, Protocol, cast

from holdfast.plugin.discovery import Json
from holdfast.plugin.store import Finding, Plugins, SqlAccount
from holdfast.stores.postgres.restore import section as sections
from holdfast.stores.postgres.restore.section import RestoreMethodSection


@dataclass(frozen=True, slots=True)
class LossWindow:
    """The worst-case data loss: how long the settings can keep a confirmed write out of the backups."""

    seconds: float  # inf if there is no limit
    setting: Finding  # names the setting and its value; it is the cause when `seconds` exceeds the RPO


@dataclass(frozen=True, slots=True)
class ArchiveState:
    """What the backup archive holds at one moment. Either `wal` or `taken` is set, unless there is no backup."""

    description: str  # for the report, such as "the WAL up to 000000010000000000000007"
    wal: str = ""  # the last archived segment
    taken: datetime | None = None  # a dump has everything that was confirmed before this time, on the cluster's clock
    exact: bool = True  # if False, the restore may pick up later data, which the drill still counts as lost
    claimed: bool = False  # whether `taken` comes from the profile and was not observed
    facts: Mapping[str, str] = field(default_factory=dict)  # further data for `RestoreMethod.copy`
    missing: Sequence[Finding] = ()  # why there is nothing to restore; no copy is made then
    behind: Sequence[Finding] = ()  # why the archive may lag; the drill reports these only if too much is lost


@dataclass(frozen=True, slots=True)
class CopyPlan:
    """The Kubernetes objects that restore a backup, and how the drill connects to the restored server.

    The drill connects to the address of the server's pod, once that is ready and every other Job has completed. So a
    server that is loaded after its start must not be ready, or not listen, until it has everything.
    """

    objects: Sequence[Json]  # without a namespace
    server: Mapping[str, str]  # the labels of the restored server's pod
    port: int = 5432
    account: SqlAccount | None = None  # None: as in the live database, with its TLS; register a password with REDACTOR
    egress: Sequence[Json] = ()  # NetworkPolicy rules, in addition to DNS and the copy's own pods
    ingress: Sequence[Json] = ()  # NetworkPolicy rules, in addition to the observer
    lent: Sequence[Json] = ()  # helper objects in the live namespace that serve a backup from a PVC there, read-only


class RestoreMethod(Protocol):
    """Plans the restore of one kind of backup, such as pgBackRest's. Its methods only read.

    They raise Refusal for a mistake in the profile, and Unknown or ApiError for problems on holdfast's side.
    """

    def cycle(self) -> LossWindow:
        """Return how long the settings can keep a write out of the backups.

        `wal.read_loss_window` and `schedule.read_loss_window` implement this for WAL archiving and for CronJobs.
        """

    def pin(self) -> ArchiveState:
        """Return what the archive holds now.

        The drill polls this, so it must be quick. The last result is what gets restored.
        """

    def copy(self, pin: ArchiveState, name: str) -> CopyPlan:
        """Return the plan that restores the archive state `pin`, without creating anything.

        `name` is unique, and at most 30 characters long. `holdfast profile check` also calls this.
        """

    def why(self, log: str) -> Sequence[Finding]:
        """Return the causes of a failed restore, from its logs. Never quote a log, because it may contain rows."""


@dataclass(frozen=True, slots=True)
class RestoreMethodKind:
    """Registers a restore method.

    Its key under `restore` is the name of its folder, or of its entry point in `holdfast.postgres_restores`.
    """

    section: type[RestoreMethodSection]
    # Takes the database and the section. The database is a Postgres, or any PostgresBase if the section sets `outside`.
    open: Callable[[Any, Any], RestoreMethod]


RESTORE_METHODS = cast(Plugins[RestoreMethodKind], sections.RESTORE_METHODS)
