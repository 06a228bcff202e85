"""The age of a database's latest backup, from its CronJob's status, against the profile."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import ClassVar

from holdfast.base.errors import Unknown
from holdfast.kube.lookups import find
from holdfast.report.inferences import attach_inference
from holdfast.scenario.inspections.results import Inspection
from holdfast.scenario.platform.installation import Installation
from holdfast.stores.postgres.cluster import postgres_of
from holdfast.verdicts.restore import span


@dataclass(frozen=True, slots=True)
class LatestBackup(Inspection):
    """When the last good backup was finished."""

    mismatch_headline: ClassVar[str] = "There is no backup as fresh as agreed"
    cronjob: str
    age: timedelta | None  # None: there has never been one
    agreed: timedelta
    missing: bool = False

    def differences(self) -> Sequence[str]:
        if self.missing:
            return [f"the CronJob {self.cronjob} is missing"]
        if self.age is None:
            return [f"{self.cronjob} has never succeeded"]
        return [] if self.age <= self.agreed else [f"the latest backup is {_hours(self.age)} old: {self}"]

    def __str__(self) -> str:
        last = "never" if self.age is None else f"{_hours(self.age)} ago"
        return f"{self.cronjob} has succeeded {last}, agreed are {_hours(self.agreed)}"


def read_latest(system: Installation) -> LatestBackup:
    """Raises Unknown when the profile names no backup CronJob."""
    backup = postgres_of(system).entry.backup
    if backup is None:
        raise Unknown(f"the profile does not say who makes backups of the {postgres_of(system).name} (key `backup`)")
    agreed = timedelta(hours=backup.at_most_hours)
    if not (cronjob := find(system.cluster, "cronjobs", backup.cronjob, system.namespace)):
        return LatestBackup(backup.cronjob, None, agreed, missing=True)
    last = cronjob.get("status", {}).get("lastSuccessfulTime")
    age = system.cluster.now() - datetime.fromisoformat(last) if last else None
    if age is not None:
        statement = f'The latest backup of "{postgres_of(system).name}" is {span(age.total_seconds())} old'
        attach_inference(statement, f"the status of the CronJob {backup.cronjob}")
    return LatestBackup(backup.cronjob, age, agreed)


def _hours(span: timedelta) -> str:
    return f"{span.total_seconds() / 3600:.0f} hours"  # seconds of an hour
