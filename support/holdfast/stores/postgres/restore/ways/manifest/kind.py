"""The key `manifest`: a file with the team's own Job or objects, which are told the pin."""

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

from holdfast.base.errors import ExitCode, Refusal, Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.paths import workspace_dir
from holdfast.clients.sql import Account
from holdfast.faults.copies.objects import pod_in
from holdfast.findings.finding import Finding
from holdfast.kube import Json
from holdfast.profiles.stores import Rules
from holdfast.profiles.values import NameOrEmpty
from holdfast.report.redaction import REDACTOR
from holdfast.stores.postgres.accounts import AnyPostgres
from holdfast.stores.postgres.restore import rules, schedule, wal
from holdfast.stores.postgres.restore.section import WaySection
from holdfast.stores.postgres.restore.way import CopyPlan, Cycle, Pin, WayKind
from holdfast.verdicts.restore import span

_MOMENT = "%Y-%m-%dT%H:%M:%SZ"


class ManifestSection(WaySection):
    """The team's own restore. Without `cronjob` and `every_s`, the backup is the WAL that the server archives."""

    outside = True

    file: str = Field(min_length=1)
    """YAML with the copy's objects, from the folder of holdfast.yaml"""
    server: dict[str, str] = Field(min_length=1)
    """the labels of the pod that takes writes in the end"""
    port: int = Field(5432, ge=1, le=65535)
    """the port of that pod"""
    user: str = ""
    """who signs in to the copy, with the password HOLDFAST_PASSWORD; empty: the live `account`"""
    cronjob: NameOrEmpty = ""
    """the CronJob that makes the backups"""
    every_s: float = Field(0, ge=0)
    """for a backup that holdfast cannot see, such as a provider's: seconds within which it has each write"""
    custom_kinds: tuple[str, ...] = ()
    """the operators' resources in the file, for `holdfast rights`, each as <group>/<version>/<plural>"""

    @model_validator(mode="after")
    def _has_one_source(self) -> Self:
        if self.cronjob and self.every_s:
            raise ValueError("name `cronjob` or `every_s`, not both")
        if wrong := [one for one in self.custom_kinds if not re.fullmatch(r"[\w.-]+/\w+/\w+", one)]:
            raise ValueError(f"{wrong[0]!r} is not written as <group>/<version>/<plural>")
        return self

    def rbac(self) -> Rules:
        return {"look": {"get": ["cronjobs"], "list": ["jobs"]}} if self.cronjob else {}

    def kinds(self) -> tuple[str, ...]:
        return self.custom_kinds

    def workspace_files(self) -> Sequence[str]:
        return [self.file]


@dataclass(frozen=True, slots=True)
class ByManifest:
    """Nothing tells whether the objects heed the pin, so what lies beyond it counts as lost."""

    database: AnyPostgres
    section: ManifestSection

    def cycle(self) -> Cycle:
        if every := self.section.every_s:
            return Cycle(every, rules.RARE_BACKUP.found(f"`every_s` is {span(every)}"))
        if self.section.cronjob:
            return schedule.cycle_of(self.database.system, self.section.cronjob)
        return wal.cycle_of(self.database)

    def pin(self) -> Pin:
        if every := self.section.every_s:
            taken = self.database.system.cluster.now() - timedelta(seconds=every)
            return Pin(f"the backup as of {taken:%Y-%m-%d %H:%M:%S} UTC", taken=taken, exact=False, claimed=True)
        if self.section.cronjob:
            return schedule.pin_of(self.database.system, self.section.cronjob, exact=False)
        return wal.pin_of(self.database, exact=False)

    def copy(self, pin: Pin, name: str) -> CopyPlan:
        database, section = self.database, self.section
        told = {
            "HOLDFAST_MOMENT": f"{database.system.cluster.now():{_MOMENT}}",
            "HOLDFAST_BACKUP_BEGAN": f"{pin.taken:{_MOMENT}}" if pin.taken else "",
            "HOLDFAST_LAST_WAL": pin.wal,
            "HOLDFAST_END_LSN": wal.lsn(wal.end_of(pin.wal, wal.segment_size(database))) if pin.wal else "",
            "HOLDFAST_DATABASE": database.account.database,
        }
        variables: list[Json] = [{"name": key, "value": value} for key, value in told.items()]
        own, account = list[Json](), None
        if section.user:
            REDACTOR.register(password := secrets.token_hex(16))
            account = Account(section.user, password, database.account.database)
            own = [{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": {"it": password}}]
            source = {"secretKeyRef": {"name": name, "key": "it"}}
            variables.append({"name": "HOLDFAST_PASSWORD", "valueFrom": source})
        objects = [_with_variables(_filled(one, told), variables) for one in objects_in(section.file)]
        return CopyPlan([*own, *objects], section.server, section.port, account)

    def why(self, log: str) -> Sequence[Finding]:
        """Raises Unknown for a recovery target: a sound archive, too, may end before it."""
        if "recovery ended before configured recovery target" in log:
            raise Unknown(
                Explanation(
                    f"The recovery target in {self.section.file} lies beyond the archived WAL, so the copy gave up.",
                    remedies=["Recover without a target: holdfast counts what lies beyond the pin as lost."],
                )
            )
        return ()


def objects_in(path: str) -> list[Json]:
    """Those of a file of the workspace, also from a List. Raises Refusal."""
    remedy = "Correct it, or `file` under `restore.manifest`."
    try:
        documents = list(filter(None, yaml.load_all((workspace_dir() / path).read_text("utf-8"), _Loader)))
    except (OSError, UnicodeError, yaml.YAMLError) as error:
        mark = getattr(error, "problem_mark", None)  # the error's own text quotes the line, which may be a secret
        why = f"it is no YAML at line {mark.line + 1}" if mark else getattr(error, "strerror", "") or "it is no text"
        raise Refusal(f"The restore's manifest {path} cannot be read: {why}.", remedy, ExitCode.USAGE) from None
    lists = (
        one.get("items") or [] if isinstance(one, dict) and one.get("kind") == "List" else [one] for one in documents
    )
    objects = [one for some in lists for one in some]
    if not objects or not all(isinstance(one, dict) and one.get("apiVersion") and one.get("kind") for one in objects):
        raise Refusal(f"The restore's manifest {path} is not made of Kubernetes objects.", remedy, ExitCode.USAGE)
    return objects


class _Loader(yaml.SafeLoader):
    """Leaves a date as text, as JSON needs it."""


_Loader.add_constructor("tag:yaml.org,2002:timestamp", lambda _, node: node.value)


def _filled(tree: Any, told: Mapping[str, str]) -> Any:
    """With each $(NAME) replaced: an operator's resource has no variables."""
    if isinstance(tree, dict):
        return {key: _filled(value, told) for key, value in tree.items()}
    if isinstance(tree, list):
        return [_filled(one, told) for one in tree]
    return re.sub(r"\$\((\w+)\)", lambda one: told.get(one[1], one[0]), tree) if isinstance(tree, str) else tree


def _with_variables(body: Json, variables: Sequence[Json]) -> Json:
    spec = pod_in(body).get("spec") or {}
    for container in (*(spec.get("initContainers") or ()), *(spec.get("containers") or ())):
        container["env"] = [*copy.deepcopy(variables), *(container.get("env") or ())]
    return body


KIND = WayKind(ManifestSection, ByManifest)
