"""Restores a backup with the team's own manifests, which get the archive's state as HOLDFAST_* variables."""

from __future__ import annotations

import copy
import re
import secrets
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta
from typing import Any, Self

import yaml
from pydantic import Field, model_validator

from holdfast.plugin.discovery import Json
from holdfast.plugin.restore import NotUtf8, decode, format_time_span, pod_in, workspace_dir
from holdfast.plugin.store import (
    ExitCode,
    Explanation,
    Finding,
    NameOrEmpty,
    Refusal,
    SqlAccount,
    Unknown,
    mask_secrets,
)
from holdfast.stores.postgres.accounts import PostgresBase
from holdfast.stores.postgres.restore import rules, schedule, wal
from holdfast.stores.postgres.restore.restore_method import ArchiveState, CopyPlan, LossWindow, RestoreMethodKind
from holdfast.stores.postgres.restore.section import RbacRules, RestoreMethodSection

_TIME_FORMAT = "%Y-%m-%dT%H:%M:%SZ"


class ManifestSection(RestoreMethodSection):
    """A restore from your own manifests.

    Without `cronjob` and `every_s`, holdfast takes the backup to be the WAL that the server archives.
    """

    outside = True

    file: str = Field(min_length=1)
    """the YAML file with the copy's objects, relative to the folder of holdfast.yaml"""
    server: dict[str, str] = Field(min_length=1)
    """the labels of the restored server's pod"""
    port: int = Field(5432, ge=1, le=65535)
    """the port of that pod"""
    user: str = ""
    """the user that logs in to the copy, with the password HOLDFAST_PASSWORD. By default, holdfast uses the live
    `account`"""
    cronjob: NameOrEmpty = ""
    """the CronJob that makes the backups"""
    every_s: float = Field(0, ge=0)
    """within how many seconds the backup has each write. Set it for a backup that holdfast cannot see, such as a
    provider's"""
    custom_kinds: tuple[str, ...] = ()
    """the operators' resources in the file, for `holdfast rights`, each as <group>/<version>/<plural>"""

    @model_validator(mode="after")
    def _validate_keys(self) -> Self:
        """Reject a section that sets both `cronjob` and `every_s`, or that has a malformed `custom_kinds` entry."""
        if self.cronjob and self.every_s:
            raise ValueError("name `cronjob` or `every_s`, not both")
        if malformed := [kind for kind in self.custom_kinds if not re.fullmatch(r"[\w.-]+/\w+/\w+", kind)]:
            raise ValueError(f"{malformed[0]!r} is not written as <group>/<version>/<plural>")
        return self

    def rbac(self) -> RbacRules:
        """Return the RBAC permissions to read the backup CronJob and its Jobs, if there is one."""
        return {"look": {"get": ["cronjobs"], "list": ["jobs"]}} if self.cronjob else {}

    def kinds(self) -> tuple[str, ...]:
        """Return the custom resource kinds that the restore creates."""
        return self.custom_kinds

    def workspace_files(self) -> Sequence[str]:
        return [self.file]


@dataclass(frozen=True, slots=True)
class ManifestRestore:
    """The `RestoreMethod` that applies the team's manifests.

    They may restore data that was archived after the drill's cut-off. That data still counts as lost.
    """

    database: PostgresBase
    section: ManifestSection

    def cycle(self) -> LossWindow:
        """Return how long a write can stay out of the backups, from `every_s`, the CronJob or `archive_timeout`."""
        if every := self.section.every_s:
            return LossWindow(every, rules.RARE_BACKUP.found(f"`every_s` is {format_time_span(every)}"))
        if self.section.cronjob:
            return schedule.read_loss_window(self.database.system, self.section.cronjob)
        return wal.read_loss_window(self.database)

    def pin(self) -> ArchiveState:
        """Return the latest backup, according to `every_s`, the CronJob or the WAL archive."""
        if every := self.section.every_s:
            taken = self.database.system.cluster.now() - timedelta(seconds=every)
            return ArchiveState(
                f"the backup as of {taken:%Y-%m-%d %H:%M:%S} UTC", taken=taken, exact=False, claimed=True
            )
        if self.section.cronjob:
            return schedule.read_latest_backup(self.database.system, self.section.cronjob, exact=False)
        return wal.read_archive_state(self.database, exact=False)

    def copy(self, pin: ArchiveState, name: str) -> CopyPlan:
        """Return the plan with the team's manifests, with the HOLDFAST_* variables filled in."""
        database, section = self.database, self.section
        values = {
            "HOLDFAST_MOMENT": f"{database.system.cluster.now():{_TIME_FORMAT}}",
            "HOLDFAST_BACKUP_BEGAN": f"{pin.taken:{_TIME_FORMAT}}" if pin.taken else "",
            "HOLDFAST_LAST_WAL": pin.wal,
            "HOLDFAST_END_LSN": wal.lsn(wal.segment_end(pin.wal, wal.segment_size(database))) if pin.wal else "",
            "HOLDFAST_DATABASE": database.account.database,
        }
        variables: list[Json] = [{"name": key, "value": value} for key, value in values.items()]
        password_secrets: list[Json] = []
        account = None
        if section.user:
            password = secrets.token_hex(16)
            mask_secrets(password)
            account = SqlAccount(section.user, password, database.account.database)
            password_secrets = [
                {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": {"it": password}}
            ]
            source = {"secretKeyRef": {"name": name, "key": "it"}}
            variables.append({"name": "HOLDFAST_PASSWORD", "valueFrom": source})
        objects = [_with_variables(_substitute(body, values), variables) for body in load_manifests(section.file)]
        return CopyPlan([*password_secrets, *objects], section.server, section.port, account)

    def why(self, log: str) -> Sequence[Finding]:
        """Raise Unknown if the log shows that a recovery target was not reached. Otherwise return no causes.

        Even a healthy archive may end before the target.
        """
        if "recovery ended before configured recovery target" in log:
            raise Unknown(
                Explanation(
                    f"The recovery target in {self.section.file} lies beyond the archived WAL, so the restore stopped.",
                    remedies=["Remove the recovery target. holdfast itself discounts data that was archived too late."],
                )
            )
        return ()


def load_manifests(path: str) -> list[Json]:
    """Return the Kubernetes objects in a YAML file of the workspace, expanding Lists.

    Raise Refusal if the file is invalid.
    """
    remedy = "Correct the file, or its path in `restore.manifest.file`."
    try:
        documents = list(filter(None, yaml.load_all(decode((workspace_dir() / path).read_bytes()), _Loader)))
    except (OSError, NotUtf8, yaml.YAMLError) as error:
        mark = getattr(error, "problem_mark", None)  # the error's own text quotes the line, which may be a secret
        if mark:
            reason = f"invalid YAML at line {mark.line + 1}"
        else:
            reason = getattr(error, "strerror", "") or "it is not UTF-8 text"
        raise Refusal(f"The restore's manifest {path} cannot be read: {reason}.", remedy, ExitCode.USAGE) from None
    objects: list[Json] = []
    for document in documents:
        if isinstance(document, dict) and document.get("kind") == "List":
            objects.extend(document.get("items") or [])
        else:
            objects.append(document)
    if not objects or not all(
        isinstance(body, dict) and body.get("apiVersion") and body.get("kind") for body in objects
    ):
        raise Refusal(f"The restore's manifest {path} is not made of Kubernetes objects.", remedy, ExitCode.USAGE)
    return objects


class _Loader(yaml.SafeLoader):
    """A YAML loader that keeps timestamps as strings, so that the result can be sent as JSON."""


_Loader.add_constructor("tag:yaml.org,2002:timestamp", lambda _, node: node.value)


def _substitute(tree: Any, values: Mapping[str, str]) -> Any:
    """Replace each $(NAME) in the strings of a manifest, because custom resources have no environment variables."""
    if isinstance(tree, dict):
        return {key: _substitute(value, values) for key, value in tree.items()}
    if isinstance(tree, list):
        return [_substitute(item, values) for item in tree]
    if isinstance(tree, str):
        return re.sub(r"\$\((\w+)\)", lambda match: values.get(match[1], match[0]), tree)
    return tree


def _with_variables(body: Json, variables: Sequence[Json]) -> Json:
    """Prepend the environment variables to every container of the manifest, in place, and return it."""
    spec = pod_in(body).get("spec") or {}
    for container in (*(spec.get("initContainers") or ()), *(spec.get("containers") or ())):
        container["env"] = [*copy.deepcopy(variables), *(container.get("env") or ())]
    return body


KIND = RestoreMethodKind(ManifestSection, ManifestRestore)
