"""The way `pgbackrest`: the live primary lists the repository, and the copy gets only what was listed.

A recovery target would not do that: WAL that is archived after the moment holds commits from before it.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace
from decimal import Decimal

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.faults.copies.fence import namespace_named
from holdfast.findings.finding import Finding, Rule
from holdfast.kube import Json
from holdfast.kube.lookups import find
from holdfast.kube.quantities import amounts
from holdfast.stores.postgres.cluster import Postgres
from holdfast.stores.postgres.restore import rules, wal
from holdfast.stores.postgres.restore.way import CopyPlan, Cycle, Pin, WayKind
from holdfast.stores.postgres.restore.ways.pgbackrest.archive import Held, Repository, Unreadable
from holdfast.stores.postgres.restore.ways.pgbackrest.objects import PORT, Restoring
from holdfast.stores.postgres.restore.ways.pgbackrest.section import PgBackRestSection

NO_BACKUP = Rule(
    "postgres-no-pgbackrest-backup",
    "Run `pgbackrest check` and `pgbackrest backup`, and see that the profile names the stanza that they use.",
    summary="pgBackRest has no backup for the stanza",
    promises=(rules.PROMISE,),
)
_LIST_S = 90.0  # pgBackRest itself gives up after 60 s
_GIB = 2**30
_USER = 'if [ "$(id -u)" = 0 ]; then set -- postgres; fi; id -u "$@" && id -g "$@"'
_ERROR = re.compile(r"ERROR: \[(\d{3})\]: (.*)")
# pgBackRest's errors that tell of the backup, and not of the way to it: checksum, format, file missing.
_DAMAGED = ("026", "029", "055")


class PgBackRest:
    """See Way."""

    def __init__(self, database: Postgres, section: PgBackRestSection) -> None:
        self._database, self._section, self._system = database, section, database.system
        self._repository = Repository(section.stanza, self._ask)
        self._primary: Json = {}  # its pod, as of the last pin
        self._lacks: list[Finding] = []  # of the backup's own WAL, as of the last pin

    def cycle(self) -> Cycle:
        return wal.cycle_of(self._database)

    def pin(self) -> Pin:
        archiver = wal.pin_of(self._database)
        if archiver.missing:
            return archiver
        self._primary = self._system.cluster.get("pods", self._database.leading_pod().name, self._system.namespace)
        try:
            held = self._repository.held()
        except Unreadable as error:
            if not archiver.behind:  # the server gets through, so the way in which we call pgBackRest may be wrong
                raise
            held = str(error)
        if isinstance(held, str):
            return Pin("no backup", missing=[NO_BACKUP.found(held), *archiver.behind])
        return self._pin_of(held, archiver.behind)

    def _pin_of(self, held: Held, behind: Sequence[Finding]) -> Pin:
        gap = held.first_gap(wal.segment_size(self._database))
        own = gap[8:] <= held.stop[8:]
        effect = (
            f"which the backup {held.backup} needs: the copy never leaves recovery" if own else "where recovery ends"
        )
        gaps = [rules.WAL_GAP.found(f"the archive lacks the WAL segment {gap}, {effect}")] if gap else []
        self._lacks = gaps if own else []
        last = held.segments[-1] if held.segments else held.stop
        facts = {"backup": held.backup, "pinned": held.as_lines(), "size": str(held.size)}
        return Pin(f"the backup {held.backup} and the WAL up to {last}", last, facts=facts, behind=[*gaps, *behind])

    def copy(self, pin: Pin, name: str) -> CopyPlan:
        system = self._system
        usual = self._database.login(self._database.account)
        login = replace(usual, tls=None) if (usual.tls or {}).get("certificate") else None  # the copy has no TLS
        credentials = {option: system.secret(place) for option, place in self._section.secrets.items()}
        facts = pin.facts
        restoring = Restoring(name, self._section, system.namespace, facts["backup"], facts["pinned"], credentials)
        uid, gid = map(int, self._run("sh", "-c", _USER).split())
        size = self._section.size or self._size(int(facts["size"]))
        objects = restoring.objects(self._primary["spec"], self._server, (uid, gid), size)
        return CopyPlan(objects, restoring.labels, PORT, login, egress=[self._egress()])

    def why(self, log: str) -> Sequence[Finding]:
        """Return the causes in the log. Raise Unknown if the profile or the copy's environment is at fault."""
        if self._lacks:
            return self._lacks
        if "No space left on device" in log:
            raise Unknown("the copy's volume is too small; set `restore.pgbackrest.size`")
        if missing := re.search(r"(pgbackrest|postgres): (?:command )?not found", log):
            raise Unknown(f"the copy's image has no {missing[1]}; set `restore.pgbackrest.image`")
        if not (error := _ERROR.search(log)):
            return []
        message = f"pgBackRest ends with error {error[1]}: {error[2]}"  # it names files, and quotes none
        if error[1] in _DAMAGED and not re.search(r"(backup|archive)\.info", error[2]):
            return [rules.INCOMPLETE.found(message)]
        raise Unknown(
            Explanation(
                f"the copy cannot read the repository that the live primary can: {message}",
                remedies=["Check `restore.pgbackrest.options` and `secrets`, and that the repository admits the copy."],
            )
        )

    @property
    def _server(self) -> Json:
        containers, name = self._primary["spec"]["containers"], self._database.entry.container
        return dict(next((one for one in containers if one["name"] == name), containers[0]))

    def _ask(self, *words: str) -> str:
        section = self._section
        command = section.command or ["pgbackrest"]
        return self._run(*command, f"--stanza={section.stanza}", f"--repo={section.repo}", *words)

    def _run(self, *command: str) -> str:
        pod, system = self._primary["metadata"]["name"], self._system
        result = system.cluster.exec(system.namespace, pod, command, container=self._server["name"], within=_LIST_S)
        if result.code:
            raise Unknown(
                Explanation(
                    f"{command[0]} fails in {pod} with code {result.code}: {(result.stderr or result.stdout).strip()}",
                    remedies=["`restore.pgbackrest.command` must run pgBackRest there, as archive_command does."],
                )
            )
        return result.stdout

    def _size(self, backup: int) -> str:
        volumes = [
            one["persistentVolumeClaim"]
            for one in self._primary["spec"].get("volumes", [])
            if "persistentVolumeClaim" in one
        ]
        cluster, home = self._system.cluster, self._system.namespace
        claims = [cluster.get("persistentvolumeclaims", one["claimName"], home)["spec"] for one in volumes]
        live = sum((amounts(one["resources"]["requests"])["storage"] for one in claims), Decimal(0))
        return f"{-(-max(int(live), 2 * backup, _GIB) // _GIB)}Gi"

    def _egress(self) -> Json:
        section, ports = self._section, [{"port": self._section.port}]
        if section.networks or not (place := section.service(self._system.namespace)):
            return {"ports": ports, "to": [{"ipBlock": {"cidr": network}} for network in section.networks]}
        spec = find(self._system.cluster, "services", *place).get("spec", {})
        # A headless Service need not list its ports.
        targets = [port.get("targetPort") for port in spec.get("ports", []) if port["port"] == section.port]
        headless = spec.get("clusterIP") == "None"
        if not (spec.get("selector") and (targets or headless)):
            raise Unknown(
                Explanation(
                    f"no Service {place[0]} in {place[1]} selects pods for port {section.port}",
                    remedies=[
                        "Correct the repository's host and port in `restore.pgbackrest.options`, or name `networks`."
                    ],
                )
            )
        pods = namespace_named(place[1]) | {"podSelector": {"matchLabels": spec["selector"]}}
        return {"ports": ports if headless else [{"port": targets[0] or section.port}], "to": [pods]}


KIND = WayKind(PgBackRestSection, PgBackRest)
