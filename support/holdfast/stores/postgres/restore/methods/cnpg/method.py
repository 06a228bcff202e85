"""Restores a Cluster's archive with CloudNativePG's `bootstrap.recovery`."""

from __future__ import annotations

import re
import secrets
from collections.abc import Sequence
from dataclasses import replace

from holdfast.plugin.discovery import Json, patch
from holdfast.plugin.kube import find, stored_text
from holdfast.plugin.restore import check_restore_namespace, reject_restore
from holdfast.plugin.store import Change, Finding, SqlAccount, Unknown, mask_secrets
from holdfast.stores.postgres.accounts import PostgresBase
from holdfast.stores.postgres.restore import rules, wal
from holdfast.stores.postgres.restore.methods.cnpg import draft, network_rules
from holdfast.stores.postgres.restore.methods.cnpg.archive import Archive, archive_of
from holdfast.stores.postgres.restore.methods.cnpg.section import CLUSTERS, RecoverySection
from holdfast.stores.postgres.restore.restore_method import ArchiveState, CopyPlan, LossWindow

_ADD_ARCHIVE = Change("Give the Cluster an object store, by the Barman Cloud plugin, and a ScheduledBackup.")
_BACK_UP = Change("Take a Backup, and keep a ScheduledBackup. A new `destinationPath` or `serverName` starts empty.")
# Log patterns for mistakes in the drill's configuration, which say nothing about the backup.
_SETUP_ERRORS = {
    r"Could not connect to the endpoint|Connect timeout on endpoint|Can't connect to cloud provider": (
        "the copy cannot reach the archive: check `restore.cnpg.archive` and the archive's own NetworkPolicies"
    ),
    r"AccessDenied|InvalidAccessKeyId|SignatureDoesNotMatch|\(403\)|Unable to locate credentials"
    r"|AADSTS\d+|iam\.serviceAccounts\.getAccessToken": (
        "the archive refuses the copy's account: check `restore.cnpg.credentials`. With a workload identity, "
        "bind it to a ServiceAccount in the copy's namespace, and name that as `restore.cnpg.service_account` "
        "(needs CloudNativePG 1.29 or later)"
    ),
    r"dial tcp \S+:443: (i/o timeout|connect:)": (
        "the copy cannot reach the API server: check `restore.cnpg.api_server`"
    ),
}


class CnpgRestore:
    """The `RestoreMethod` for CloudNativePG.

    It always recovers to the end of the archive, because PostgreSQL fails if a recovery target is not reached.
    """

    def __init__(self, database: PostgresBase, section: RecoverySection) -> None:
        entry = database.entry
        if entry.manager != "cnpg" or not entry.restore:
            reject_restore(
                f"{database.name} has no key `cnpg`, which names its Cluster", "Use `restore.manifest` instead."
            )
        self._database, self._section, self._restore = database, section, entry.restore
        self._cluster, self._live_namespace = database.system.cluster, database.system.namespace
        self._name = entry.name

    def cycle(self) -> LossWindow:
        """Return how long `archive_timeout` can keep a write out of the archive, with a fix that lowers it."""
        cycle = wal.read_loss_window(self._database)
        value = f"{max(1, int(self._restore.rpo_s / 2))}s"
        body = {"spec": {"postgresql": {"parameters": {"archive_timeout": value}}}}
        command = patch(self._live_namespace, f"clusters.postgresql.cnpg.io/{self._name}", body, "merge")
        text = f"Set `archive_timeout` to {value} in the Cluster {self._name}, so that WAL is archived that often."
        change = Change(text, command, recipe="archive-timeout", installation="postgres with cnpg")
        return replace(cycle, setting=cycle.setting.changed_by([change]))

    def pin(self) -> ArchiveState:
        """Return what the WAL archive holds now, or that there is none.

        The Cluster is checked first: without an object store, the operator discards each segment, but the server still
        counts it as archived.
        """
        if archive_of(self._cluster, self._read_live_cluster()) is None:
            finding = rules.NOT_ARCHIVED.found(f"the Cluster {self._name} archives to no object store")
            return ArchiveState("no WAL archive", missing=[finding.changed_by([_ADD_ARCHIVE])])
        return wal.read_archive_state(self._database, exact=False)

    def copy(self, pin: ArchiveState, name: str) -> CopyPlan:
        """Return the plan for a Cluster that recovers the whole archive.

        Raise Refusal if a prerequisite is missing.
        """
        del pin
        live, section = self._read_live_cluster(), self._section
        archive = archive_of(self._cluster, live)
        if archive is None:
            reject_restore(f"the Cluster {self._name} archives to no object store", _ADD_ARCHIVE.text)
        check_restore_namespace(self._cluster, self._live_namespace, self._restore.namespace)
        self._check_secrets(live, archive)
        self._check_service_account()
        url, egress = network_rules.archive_egress(
            self._cluster, self._live_namespace, archive.store.get("endpointURL", ""), section.archive
        )
        egress += network_rules.api_server_egress(self._cluster, section.api_server)
        ca_secret, account = f"{name}-archive-ca", self._copy_account()
        objects = draft.objects_for(
            live, archive.for_other_namespace(section.credentials, ca_secret, url), section, name, account
        )
        if reference := archive.store.get("endpointCA"):
            objects.insert(
                0, draft.secret(ca_secret, {reference["key"]: self._read_secret(reference, self._live_namespace)})
            )
        server = {"cnpg.io/cluster": name, "cnpg.io/podRole": "instance"}
        return CopyPlan(objects, server, account=account, egress=egress, ingress=[network_rules.FROM_OPERATOR])

    def why(self, log: str) -> Sequence[Finding]:
        """Return the causes of a failed restore from its log. Raise Unknown if it could not access the archive."""
        if "no target backup found" in log:
            finding = f"the archive of the Cluster {self._name} has no finished base backup"
            return [rules.NO_BACKUP.found(finding).changed_by([_BACK_UP])]
        for pattern, message in _SETUP_ERRORS.items():
            if re.search(pattern, log):
                raise Unknown(message)
        if "presence of first needed WAL" in log:
            return [rules.WAL_GAP.found("the archive lacks the first WAL segment of the newest backup")]
        return []

    def _copy_account(self) -> SqlAccount | None:
        """Return an account with a new password for the restored copy, or None if the live credentials work there.

        The operator clears the superuser's password, and creates a new CA for client certificates.
        """
        live = self._database.account
        if live.user != draft.SUPERUSER and live.secret:
            return None
        password = secrets.token_urlsafe()
        mask_secrets(password)
        return SqlAccount(live.user, password, live.database)

    def _read_live_cluster(self) -> Json:
        return self._cluster.get(CLUSTERS, self._name, self._live_namespace)

    def _read_secret(self, reference: Json, namespace: str) -> str:
        """Return the value of the Secret key that `reference` names."""
        return stored_text(self._cluster, "secrets", f"{reference['name']}/{reference['key']}", namespace)

    def _check_service_account(self) -> None:
        """Refuse a ServiceAccount that does not exist, because the operator would wait for it for ever."""
        name, namespace = self._section.service_account, self._restore.namespace
        if name and not find(self._cluster, "serviceaccounts", name, namespace):
            reject_restore(
                f"there is no ServiceAccount {name} in {namespace}",
                "Create it with an identity that can only read the archive, or correct `restore.cnpg.service_account`.",
            )

    def _check_secrets(self, live: Json, archive: Archive) -> None:
        """Raise Refusal if the copy's namespace lacks a Secret, or reuses the credentials that write the archive."""
        namespace, name = self._restore.namespace, self._section.credentials
        for pull_secret in (reference["name"] for reference in live["spec"].get("imagePullSecrets") or []):
            if not find(self._cluster, "secrets", pull_secret, namespace):
                reject_restore(
                    f"the image needs the Secret {pull_secret}, which is not in {namespace}",
                    "Copy it to that namespace.",
                )
        if not (references := archive.secrets()):
            return
        keys = ", ".join(sorted({reference["key"] for reference in references}))
        remedy = (
            f"Put an account that can only read the archive into a Secret in {namespace}, with the keys {keys}, "
            "and name it as `restore.cnpg.credentials`."
        )
        if not name:
            reject_restore("the copy has no account for the archive", remedy)
        values = [self._read_secret(reference | {"name": name}, namespace) for reference in references]
        if not all(values):
            reject_restore(f"the Secret {name} in {namespace} is missing, or lacks a key", remedy)
        if values == [self._read_secret(reference, self._live_namespace) for reference in references]:
            reject_restore(f"the Secret {name} in {namespace} has the account that writes the archive", remedy)
