"""Checks the age of a database's latest backup, according to its CronJob's status, against the profile's limit."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import ClassVar

from holdfast.plugin.checks import Inspection
from holdfast.plugin.kube import find
from holdfast.plugin.restore import format_time_span
from holdfast.plugin.store import Installation, Unknown, attach_inference
from holdfast.stores.postgres.cluster import postgres_of


@dataclass(frozen=True, slots=True)
class LatestBackup(Inspection):
    """The age of the latest successful backup, and the maximum age that the profile allows."""

    mismatch_headline: ClassVar[str] = "There is no sufficiently recent backup"
    cronjob: str
    age: timedelta | None  # None: there has never been one
    max_age: timedelta
    missing: bool = False

    def differences(self) -> Sequence[str]:
        """Return a message if the backup is missing or too old."""
        if self.missing:
            return [f"the CronJob {self.cronjob} is missing"]
        if self.age is None:
            return [f"{self.cronjob} has never succeeded"]
        return [] if self.age <= self.max_age else [f"the latest backup is {_format_hours(self.age)} old: {self}"]

    def __str__(self) -> str:
        last = "never" if self.age is None else f"{_format_hours(self.age)} ago"
        return f"last success of {self.cronjob}: {last}; the limit is {_format_hours(self.max_age)}"


def read_latest(system: Installation) -> LatestBackup:
    """Read the age of the latest backup from its CronJob. Raise Unknown if the profile names no CronJob."""
    backup = postgres_of(system).entry.backup
    if backup is None:
        raise Unknown(f"the profile names no backup CronJob for the {postgres_of(system).name}; set the key `backup`")
    max_age = timedelta(hours=backup.at_most_hours)
    if not (cronjob := find(system.cluster, "cronjobs", backup.cronjob, postgres_of(system).system.namespace)):
        return LatestBackup(backup.cronjob, None, max_age, missing=True)
    last_success = cronjob.get("status", {}).get("lastSuccessfulTime")
    age = system.cluster.now() - datetime.fromisoformat(last_success) if last_success else None
    if age is not None:
        statement = f'The latest backup of "{postgres_of(system).name}" is {format_time_span(age.total_seconds())} old'
        attach_inference(statement, f"the status of the CronJob {backup.cronjob}")
    return LatestBackup(backup.cronjob, age, max_age)


def _format_hours(duration: timedelta) -> str:
    return f"{duration.total_seconds() / 3600:.0f} hours"
