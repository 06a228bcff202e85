"""The seam for a way to restore a PostgreSQL: it reads the archive and describes a copy, and changes nothing itself."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, Protocol, cast

from holdfast.base.plugins import Plugins
from holdfast.clients.sql import Account
from holdfast.findings.finding import Finding
from holdfast.kube import Json
from holdfast.stores.postgres.restore import section as sections
from holdfast.stores.postgres.restore.section import WaySection


@dataclass(frozen=True, slots=True)
class Cycle:
    """How long a confirmed write can stay out of the archive, by the settings."""

    seconds: float  # inf: nothing bounds it
    setting: Finding  # names the setting and its value; it is the cause when `seconds` exceeds the RPO


@dataclass(frozen=True, slots=True)
class Pin:
    """What the archive holds at one moment. It has `wal` or `taken`, unless it has `missing`."""

    told: str  # for the report, such as "the WAL up to 000000010000000000000007"
    wal: str = ""  # the last archived segment
    taken: datetime | None = None  # of a dump: it has what was confirmed before this moment, by the cluster's clock
    exact: bool = True  # false: the copy may get more than this, and the drill counts that as lost
    claimed: bool = False  # whether `taken` is only the profile's word
    facts: Mapping[str, str] = field(default_factory=dict)  # whatever `copy` needs of it
    missing: Sequence[Finding] = ()  # why there is nothing to restore; no copy is made then
    behind: Sequence[Finding] = ()  # why the archive may lag; told only if too much is lost


@dataclass(frozen=True, slots=True)
class CopyPlan:
    """The objects that restore a pin, and how the drill reaches the result.

    The drill connects to the address of the server's pod, once that is ready and every other Job has completed. So a
    server that is loaded after its start must not be ready, or not listen, until it has everything.
    """

    objects: Sequence[Json]  # without a namespace
    server: Mapping[str, str]  # labels of the pod that takes writes in the end
    port: int = 5432
    account: Account | None = None  # None: as in the live database, with its TLS; register a password with REDACTOR
    egress: Sequence[Json] = ()  # rules of a NetworkPolicy, beyond DNS and the copy's own pods
    ingress: Sequence[Json] = ()  # the same, beyond the observer
    lent: Sequence[Json] = ()  # objects in the live namespace that serve an archive on a live claim, read-only


class RestoreMethod(Protocol):
    """Every method only reads. Trouble of holdfast's own is Unknown or ApiError, a wrong profile a Refusal."""

    def cycle(self) -> Cycle:
        """See `wal.cycle_of` and `schedule.cycle_of`."""

    def pin(self) -> Pin:
        """The archive as it is now. It is polled while the drill writes, so it is quick; the last one is restored."""

    def copy(self, pin: Pin, name: str) -> CopyPlan:
        """`name` is unique, and at most 30 characters long. `profile check` calls this too, and creates nothing."""

    def why(self, log: str) -> Sequence[Finding]:
        """The causes in the termination messages and logs of a failed copy. A log may hold rows: quote none of it."""


@dataclass(frozen=True, slots=True)
class WayKind:
    """One way. Its key under `restore` is the name of its folder or entry point `holdfast.postgres_restores`."""

    section: type[WaySection]
    open: Callable[
        [Any, Any], RestoreMethod
    ]  # gets the Postgres, or an AnyPostgres if its section says `outside`, and the section


WAYS = cast(Plugins[WayKind], sections.WAYS)
