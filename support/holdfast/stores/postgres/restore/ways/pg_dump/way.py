"""Restores the latest dump of a CronJob. The copy never mounts the dumps' claim: a reader beside it hands one over."""

from __future__ import annotations

import re
import secrets
from collections.abc import Sequence
from datetime import datetime
from typing import NoReturn

from holdfast.base.errors import ExitCode, Refusal, Unknown
from holdfast.clients.sql import Account, SqlError
from holdfast.findings.finding import Finding
from holdfast.kube import Json
from holdfast.kube.lookups import find
from holdfast.kube.quantities import amount
from holdfast.kube.workloads import claims_of, is_finished
from holdfast.observer.install import NAMESPACE
from holdfast.report.redaction import REDACTOR
from holdfast.stores.postgres.accounts import AnyPostgres
from holdfast.stores.postgres.restore import rules, schedule
from holdfast.stores.postgres.restore.way import CopyPlan, Cycle, Pin
from holdfast.stores.postgres.restore.ways.pg_dump import courier
from holdfast.stores.postgres.restore.ways.pg_dump.objects import PORT, READER_PORT, USER, Objects
from holdfast.stores.postgres.restore.ways.pg_dump.section import DumpSection

_RULES = {
    courier.MISSING: rules.NO_BACKUP,
    courier.EMPTY: rules.EMPTY,
    courier.CUT: rules.INCOMPLETE,
    "fails": rules.NOT_RESTORED,
}
_LIVE = "SELECT current_setting('server_version_num')::int / 10000 AS major, getdatabaseencoding() AS encoding"
_READER_S = 300.0  # for the reader to start: an image may be pulled, and a disk attached
_USUAL_SIZE = "10Gi"


class Dump:
    """The way `pg_dump`."""

    def __init__(self, database: AnyPostgres, section: DumpSection) -> None:
        self._database, self._system, self._section = database, database.system, section

    def cycle(self) -> Cycle:
        return schedule.cycle_of(self._system, self._section.cronjob)

    def pin(self) -> Pin:
        """Not exact: the file is chosen by its time, and a later one may have been written over it."""
        return schedule.pin_of(self._system, self._section.cronjob, exact=False)

    def copy(self, pin: Pin, name: str) -> CopyPlan:
        cluster, home, database = self._system.cluster, self._system.namespace, self._database.account.database
        cronjob = cluster.get("cronjobs", self._section.cronjob, home)
        job = cronjob["spec"]["jobTemplate"]["spec"]["template"]["spec"]
        claim, mount = self._dumps(job)
        live = next(iter(self._system.parts.bodies(self._database.name)), None)
        like = live["spec"] if live else job
        REDACTOR.register(token := secrets.token_hex(16))
        objects = Objects(name, self._system.profile.observer, token, self._pull_secrets(like))

        now = cluster.now()
        finished = datetime.fromisoformat(pin.facts["finished"]) if "finished" in pin.facts else now
        until = finished if cronjob.get("status", {}).get("active") else now  # a file in the making is no backup
        times = {"taken": pin.taken or finished, "finished": finished, "until": until}
        choice = {key: one.timestamp() for key, one in times.items()}
        choice_of_file = {**choice, "files": self._section.files, "database": database}
        reader = objects.reader(job, mount, claim, self._node_with(claim), choice_of_file)

        restore = self._database.entry.restore
        patience = min(_READER_S, restore.rto_s / 2) if restore else _READER_S
        order = {"url": f"http://{objects.reader_name}.{home}.svc:{READER_PORT}/", "patience": patience}
        settings = [word for key, value in self._section.settings.items() for word in ("-c", f"{key}={value}")]
        variables = {"PGDATABASE": database, **self._live_settings()}
        server = objects.server(like, self._container(like), self._claim(live), order, variables, settings)
        return CopyPlan(server, objects.server_labels, PORT, Account(USER, token, database), lent=reader)

    def why(self, log: str) -> Sequence[Finding]:
        """Raises Unknown where the trouble is the drill's own."""
        found = dict.fromkeys(re.findall(rf"{courier.MARK} (\w+): (.*)", log))
        for text in (text for kind, text in found if kind not in _RULES):
            raise Unknown(f"the dump of {self._section.cronjob} could not be tried: {text}")
        return [_RULES[kind].found(text) for kind, text in found]

    def _dumps(self, job: Json) -> tuple[str, Json]:
        """The claim, and how the CronJob mounts it."""
        claims, named = claims_of({"spec": job}), self._section.claim
        containers = [*job["containers"], *job.get("initContainers", [])]
        mounts = [one for container in containers for one in container.get("volumeMounts") or []]
        found = {claims[one["name"]]: one for one in reversed(mounts) if one["name"] in claims}
        if not found:
            self._refuse("mounts no claim", "Restore a dump that lies elsewhere by the way `manifest`.")
        if named not in found and (named or len(found) > 1):
            self._refuse(f"mounts {' and '.join(sorted(found))}", "Name the claim of the dumps as `pg_dump.claim`.")
        claim = named or next(iter(found))
        return claim, found[claim]

    def _refuse(self, why: str, remedy: str) -> NoReturn:
        raise Refusal(f"The CronJob {self._section.cronjob} {why}.", remedy, ExitCode.USAGE)

    def _node_with(self, claim: str) -> str:
        """The node of a pod that has the claim mounted: most disks are attached to one node at a time."""
        pods = self._system.cluster.list("pods", self._system.namespace)
        using = (pod for pod in pods if not is_finished(pod) and claim in claims_of(pod).values())
        return str(next((pod["spec"].get("nodeName", "") for pod in using), ""))

    def _container(self, like: Json) -> Json:
        containers = like["containers"]
        own = next((one for one in containers if one["name"] == self._database.entry.container), containers[0])
        return {"image": self._section.image or own["image"], "resources": own.get("resources") or {}}

    def _claim(self, live: Json | None) -> Json:
        cluster, home = self._system.cluster, self._system.namespace
        claims = (
            cluster.get("persistentvolumeclaims", one, home) for one in (claims_of(live).values() if live else ())
        )
        size = 2 * sum(amount(one["spec"]["resources"]["requests"]["storage"]) for one in claims)
        requests = {"storage": self._section.size or (f"{int(size) >> 20}Mi" if size else _USUAL_SIZE)}
        named = {"storageClassName": self._section.storage_class} if self._section.storage_class else {}
        return {"accessModes": ["ReadWriteOnce"], "resources": {"requests": requests}, **named}

    def _pull_secrets(self, like: Json) -> list[Json]:
        places = [(one["name"], self._system.namespace) for one in like.get("imagePullSecrets") or []]
        places += [(own, NAMESPACE)] if (own := self._system.profile.observer.pull_secret) else []
        return [body for place in places if (body := find(self._system.cluster, "secrets", *place))]

    def _live_settings(self) -> dict[str, str]:
        try:
            [row] = self._database.own_sql.ask(self._database.leader_address, _LIVE)
        except SqlError as error:
            raise Unknown(f"the live database does not tell its version: {error}") from error
        return {"MAJOR": str(row["major"]), "ENCODING": str(row["encoding"])}
