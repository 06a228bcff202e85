"""Restores a pgBackRest backup. The repository is listed on the live primary, and only those files are restored.

A recovery target would hide data loss, because WAL that is archived after the cut-off holds commits from before it.
"""

from __future__ import annotations

import math
import re
from collections.abc import Sequence
from dataclasses import replace
from decimal import Decimal

from holdfast.plugin.discovery import Json, amount
from holdfast.plugin.kube import find
from holdfast.plugin.restore import namespace_peer
from holdfast.plugin.store import Explanation, Finding, Rule, Unknown
from holdfast.stores.postgres.cluster import Postgres
from holdfast.stores.postgres.restore import rules, wal
from holdfast.stores.postgres.restore.methods.pgbackrest.section import PgBackRestSection
from holdfast.stores.postgres.restore.restore_method import ArchiveState, CopyPlan, LossWindow, RestoreMethodKind
lazy from holdfast.stores.postgres.restore.methods.pgbackrest.archive import (
    Repository,
    RepositoryContents,
    RepositoryUnreadable,
)
lazy from holdfast.stores.postgres.restore.methods.pgbackrest.objects import PORT, PgBackRestManifests

NO_BACKUP = Rule(
    "postgres-no-pgbackrest-backup",
    "Run `pgbackrest check` and `pgbackrest backup`, and check that the profile names the stanza that they use.",
    summary="pgBackRest has no backup for the stanza",
    promises=(rules.PROMISE,),
)
_COMMAND_TIMEOUT_S = 90.0  # pgBackRest itself gives up after 60 s
_GIB = 2**30
_PRINT_UID_AND_GID = 'if [ "$(id -u)" = 0 ]; then set -- postgres; fi; id -u "$@" && id -g "$@"'
_ERROR = re.compile(r"ERROR: \[(\d{3})\]: (.*)")
# pgBackRest's error codes that mean a damaged backup and not a connection problem: checksum, format, file missing.
_DAMAGED = ("026", "029", "055")


class PgBackRest:
    """The `RestoreMethod` for pgBackRest."""

    def __init__(self, database: Postgres, section: PgBackRestSection) -> None:
        self._database, self._section, self._system = database, section, database.system
        self._repository = Repository(section.stanza, self._run_pgbackrest)
        self._primary_pod: Json = {}  # set by `pin`
        self._backup_wal_gaps: list[Finding] = []  # gaps in the WAL that the backup itself needs; set by `pin`

    def cycle(self) -> LossWindow:
        """Return how long `archive_timeout` can keep a write out of the archive."""
        return wal.read_loss_window(self._database)

    def pin(self) -> ArchiveState:
        """List the repository on the live primary, and return its newest backup and WAL."""
        archiver = wal.read_archive_state(self._database)
        if archiver.missing:
            return archiver
        self._primary_pod = self._system.cluster.get("pods", self._database.leading_pod().name, self._system.namespace)
        try:
            contents = self._repository.read_contents()
        except RepositoryUnreadable as error:
            if not archiver.behind:  # archiving works, so holdfast's command may be what is wrong
                raise
            contents = str(error)
        if isinstance(contents, str):
            return ArchiveState("no backup", missing=[NO_BACKUP.found(contents), *archiver.behind])
        return self._to_archive_state(contents, archiver.behind)

    def _to_archive_state(self, contents: RepositoryContents, lag_findings: Sequence[Finding]) -> ArchiveState:
        """Convert a repository listing into an `ArchiveState`, with a finding if a WAL segment is missing."""
        gap = contents.first_gap(wal.segment_size(self._database))
        backup_needs_it = gap[8:] <= contents.stop[8:]
        effect = (
            f"which the backup {contents.backup} needs: the copy never leaves recovery"
            if backup_needs_it
            else "where recovery ends"
        )
        gaps = [rules.WAL_GAP.found(f"the archive lacks the WAL segment {gap}, {effect}")] if gap else []
        self._backup_wal_gaps = gaps if backup_needs_it else []
        last = contents.segments[-1] if contents.segments else contents.stop
        facts = {"backup": contents.backup, "pinned": contents.as_lines(), "size": str(contents.size)}
        return ArchiveState(
            f"the backup {contents.backup} and the WAL up to {last}", last, facts=facts, behind=[*gaps, *lag_findings]
        )

    def copy(self, pin: ArchiveState, name: str) -> CopyPlan:
        """Return the plan for a pod that restores exactly the backup and the WAL that `pin` lists."""
        system = self._system
        live_login = self._database.credentials_for(self._database.account)
        # The copy has no TLS, so it cannot accept a client certificate.
        login = replace(live_login, tls=None) if (live_login.tls or {}).get("certificate") else None
        credentials = {option: system.secret(reference) for option, reference in self._section.secrets.items()}
        facts = pin.facts
        manifests = PgBackRestManifests(
            name, self._section, system.namespace, facts["backup"], facts["pinned"], credentials
        )
        uid, gid = map(int, self._exec_on_primary("sh", "-c", _PRINT_UID_AND_GID).split())
        size = self._section.size or self._volume_size(int(facts["size"]))
        objects = manifests.objects(self._primary_pod["spec"], self._server_container, (uid, gid), size)
        return CopyPlan(objects, manifests.labels, PORT, login, egress=[self._egress_rule()])

    def why(self, log: str) -> Sequence[Finding]:
        """Return the causes in the log. Raise Unknown if the profile or the copy's environment is at fault."""
        if self._backup_wal_gaps:
            return self._backup_wal_gaps
        if "No space left on device" in log:
            raise Unknown("the copy's volume is too small; set `restore.pgbackrest.size`")
        if missing := re.search(r"(pgbackrest|postgres): (?:command )?not found", log):
            raise Unknown(f"the copy's image has no {missing[1]}; set `restore.pgbackrest.image`")
        if not (error := _ERROR.search(log)):
            return []
        message = f"pgBackRest failed with error {error[1]}: {error[2]}"  # it has file names, but no contents
        if error[1] in _DAMAGED and not re.search(r"(backup|archive)\.info", error[2]):
            return [rules.INCOMPLETE.found(message)]
        raise Unknown(
            Explanation(
                f"the copy cannot read the repository that the live primary can: {message}",
                remedies=["Check `restore.pgbackrest.options` and `secrets`, and that the repository admits the copy."],
            )
        )

    @property
    def _server_container(self) -> Json:
        """The spec of the PostgreSQL container in the primary's pod."""
        containers, name = self._primary_pod["spec"]["containers"], self._database.entry.container
        return dict(next((container for container in containers if container["name"] == name), containers[0]))

    def _run_pgbackrest(self, *arguments: str) -> str:
        """Run pgBackRest on the primary for the configured stanza and repository, and return its output."""
        section = self._section
        command = section.command or ["pgbackrest"]
        return self._exec_on_primary(*command, f"--stanza={section.stanza}", f"--repo={section.repo}", *arguments)

    def _exec_on_primary(self, *command: str) -> str:
        """Run a command in the primary's container, and return its output. Raise Unknown if it fails."""
        pod, system = self._primary_pod["metadata"]["name"], self._system
        result = system.cluster.exec(
            system.namespace, pod, command, container=self._server_container["name"], within=_COMMAND_TIMEOUT_S
        )
        if result.code:
            raise Unknown(
                Explanation(
                    f"{command[0]} fails in {pod} with code {result.code}: {(result.stderr or result.stdout).strip()}",
                    remedies=["`restore.pgbackrest.command` must run pgBackRest there, as archive_command does."],
                )
            )
        return result.stdout

    def _volume_size(self, backup_bytes: int) -> str:
        """Return the size of the copy's volume: that of the primary's volumes, and at least twice the backup's."""
        live_bytes = Decimal(0)
        for volume in self._primary_pod["spec"].get("volumes", []):
            if "persistentVolumeClaim" in volume:
                name = volume["persistentVolumeClaim"]["claimName"]
                claim = self._system.cluster.get("persistentvolumeclaims", name, self._system.namespace)
                live_bytes += amount(claim["spec"]["resources"]["requests"]["storage"])
        needed_bytes = max(int(live_bytes), 2 * backup_bytes, _GIB)
        return f"{math.ceil(needed_bytes / _GIB)}Gi"

    def _egress_rule(self) -> Json:
        """Return the NetworkPolicy rule that lets the copy reach the repository, by its networks or its Service."""
        section, ports = self._section, [{"port": self._section.port}]
        if section.networks or not (service := section.service(self._system.namespace)):
            return {"ports": ports, "to": [{"ipBlock": {"cidr": network}} for network in section.networks]}
        name, namespace = service
        spec = find(self._system.cluster, "services", name, namespace).get("spec", {})
        # A headless Service need not list its ports.
        targets = [port.get("targetPort") for port in spec.get("ports", []) if port["port"] == section.port]
        headless = spec.get("clusterIP") == "None"
        if not (spec.get("selector") and (targets or headless)):
            raise Unknown(
                Explanation(
                    f"no Service {name} in {namespace} selects pods for port {section.port}",
                    remedies=[
                        "Correct the repository's host and port in `restore.pgbackrest.options`, or name `networks`."
                    ],
                )
            )
        pods = namespace_peer(namespace) | {"podSelector": {"matchLabels": spec["selector"]}}
        return {"ports": ports if headless else [{"port": targets[0] or section.port}], "to": [pods]}


KIND = RestoreMethodKind(PgBackRestSection, PgBackRest)
