"""Restores a Cluster's archive by the operator's own recovery."""

from __future__ import annotations

import re
import secrets
from collections.abc import Sequence
from dataclasses import replace

from holdfast.base.errors import Unknown
from holdfast.clients.sql import Account
from holdfast.faults.copies import check_place
from holdfast.faults.copies.refusals import refuse
from holdfast.findings.change import Change
from holdfast.findings.commands import patch
from holdfast.findings.finding import Finding
from holdfast.kube import Json
from holdfast.kube.lookups import find, stored_text
from holdfast.report.redaction import REDACTOR
from holdfast.stores.postgres.accounts import AnyPostgres
from holdfast.stores.postgres.restore import rules, wal
from holdfast.stores.postgres.restore.way import CopyPlan, Cycle, Pin
from holdfast.stores.postgres.restore.ways.cnpg import draft, fence
from holdfast.stores.postgres.restore.ways.cnpg.archive import Archive, archive_of
from holdfast.stores.postgres.restore.ways.cnpg.section import CLUSTERS, RecoverySection

_ARCHIVE_IT = Change("Give the Cluster an object store, by the Barman Cloud plugin, and a ScheduledBackup.")
_BACK_UP = Change("Take a Backup, and keep a ScheduledBackup. A new `destinationPath` or `serverName` starts empty.")
# What the copy logs when the drill's own arrangements fail, which says nothing of the backup.
_OURS = {
    r"Could not connect to the endpoint|Connect timeout on endpoint|Can't connect to cloud provider": (
        "the copy does not reach the archive: look at `restore.cnpg.archive`, and at the archive's own NetworkPolicies"
    ),
    r"AccessDenied|InvalidAccessKeyId|SignatureDoesNotMatch|\(403\)|Unable to locate credentials"
    r"|AADSTS\d+|iam\.serviceAccounts\.getAccessToken": (
        "the archive refuses the copy's account: look at `restore.cnpg.credentials`. With a workload identity, "
        "bind it to a ServiceAccount in the copy's namespace, and name that as `restore.cnpg.service_account` "
        "(needs CloudNativePG 1.29 or later)"
    ),
    r"dial tcp \S+:443: (i/o timeout|connect:)": (
        "the copy does not reach the API server: look at `restore.cnpg.api_server`"
    ),
}


class Recovery:
    """See Way. It cannot pin: a recovery target that the archive does not reach is an error, not an end."""

    def __init__(self, database: AnyPostgres, section: RecoverySection) -> None:
        entry = database.entry
        if entry.manager != "cnpg" or not entry.restore:
            refuse(f"{database.name} has no key `cnpg`, which names its Cluster", "Use the way `manifest`.")
        self._database, self._section, self._promised = database, section, entry.restore
        self._cluster, self._home = database.system.cluster, database.system.namespace
        self._name = entry.name

    def cycle(self) -> Cycle:
        cycle = wal.cycle_of(self._database)
        value = f"{max(1, int(self._promised.rpo_s / 2))}s"
        body = {"spec": {"postgresql": {"parameters": {"archive_timeout": value}}}}
        command = patch(self._home, f"clusters.postgresql.cnpg.io/{self._name}", body, "merge")
        text = f"Let the Cluster {self._name} archive its WAL after {value}, by the parameter `archive_timeout`."
        change = Change(text, command, recipe="archive-timeout", installation="postgres with cnpg")
        return replace(cycle, setting=cycle.setting.changed_by([change]))

    def pin(self) -> Pin:
        """Without an object store the operator discards each segment, and the server counts it as archived."""
        if archive_of(self._cluster, self._live()) is None:
            seen = rules.NOT_ARCHIVED.found(f"the Cluster {self._name} archives to no object store")
            return Pin("no WAL archive", missing=[seen.changed_by([_ARCHIVE_IT])])
        return wal.pin_of(self._database, exact=False)

    def copy(self, pin: Pin, name: str) -> CopyPlan:
        del pin
        live, section = self._live(), self._section
        archive = archive_of(self._cluster, live)
        if archive is None:
            refuse(f"the Cluster {self._name} archives to no object store", _ARCHIVE_IT.text)
        check_place(self._cluster, self._home, self._promised.namespace)
        self._check_secrets(live, archive)
        self._check_service_account()
        url, egress = fence.to_archive(self._cluster, self._home, archive.store.get("endpointURL", ""), section.archive)
        egress += fence.to_api_server(self._cluster, section.api_server)
        authority, account = f"{name}-archive-ca", self._account()
        objects = draft.objects_for(live, archive.read_as(section.credentials, authority, url), section, name, account)
        if place := archive.store.get("endpointCA"):
            objects.insert(0, draft.secret(authority, {place["key"]: self._text(place, self._home)}))
        server = {"cnpg.io/cluster": name, "cnpg.io/podRole": "instance"}
        return CopyPlan(objects, server, account=account, egress=egress, ingress=[fence.FROM_OPERATOR])

    def why(self, log: str) -> Sequence[Finding]:
        """Raises Unknown when the copy could not get at the archive."""
        if "no target backup found" in log:
            seen = f"the archive of the Cluster {self._name} has no finished base backup"
            return [rules.NO_BACKUP.found(seen).changed_by([_BACK_UP])]
        for pattern, trouble in _OURS.items():
            if re.search(pattern, log):
                raise Unknown(trouble)
        if "presence of first needed WAL" in log:
            return [rules.WAL_GAP.found("the archive lacks the first WAL segment of the newest backup")]
        return []

    def _account(self) -> Account | None:
        """None if the live one works. The operator clears the superuser's password, and has a new CA for clients."""
        live = self._database.account
        if live.user != draft.SUPERUSER and live.secret:
            return None
        REDACTOR.register(password := secrets.token_urlsafe())
        return Account(live.user, password, live.database)

    def _live(self) -> Json:
        return self._cluster.get(CLUSTERS, self._name, self._home)

    def _text(self, place: Json, namespace: str) -> str:
        return stored_text(self._cluster, "secrets", f"{place['name']}/{place['key']}", namespace)

    def _check_service_account(self) -> None:
        """Refuse a ServiceAccount that does not exist, because the operator would wait for it for ever."""
        name, namespace = self._section.service_account, self._promised.namespace
        if name and not find(self._cluster, "serviceaccounts", name, namespace):
            refuse(
                f"there is no ServiceAccount {name} in {namespace}",
                "Create it with an identity that can only read the archive, or correct `restore.cnpg.service_account`.",
            )

    def _check_secrets(self, live: Json, archive: Archive) -> None:
        """The copy's namespace has what its pods need, and not the account that writes the archive."""
        there, name = self._promised.namespace, self._section.credentials
        for pull in (one["name"] for one in live["spec"].get("imagePullSecrets") or []):
            if not find(self._cluster, "secrets", pull, there):
                refuse(f"the image needs the Secret {pull}, which is not in {there}", "Put it there.")
        if not (places := archive.secrets()):
            return
        keys = ", ".join(sorted({one["key"] for one in places}))
        remedy = (
            f"Put an account that can only read the archive into a Secret in {there}, with the keys {keys}, "
            "and name it as `restore.cnpg.credentials`."
        )
        if not name:
            refuse("the copy has no account for the archive", remedy)
        values = [self._text(one | {"name": name}, there) for one in places]
        if not all(values):
            refuse(f"the Secret {name} in {there} is missing, or lacks a key", remedy)
        if values == [self._text(one, self._home) for one in places]:
            refuse(f"the Secret {name} in {there} has the account that writes the archive", remedy)
