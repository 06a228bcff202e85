"""Restores a CronJob's latest dump. The copy never mounts the dumps' volume: a reader pod sends it one file."""

from __future__ import annotations

import re
import secrets
from collections.abc import Sequence
from datetime import datetime
from typing import NoReturn

from holdfast.plugin.discovery import Json, amount
from holdfast.plugin.kube import claims_of, find
from holdfast.plugin.restore import NAMESPACE
from holdfast.plugin.store import ExitCode, Finding, Refusal, SqlAccount, SqlError, Unknown, mask_secrets
from holdfast.stores.postgres.accounts import PostgresBase
from holdfast.stores.postgres.restore import rules, schedule
from holdfast.stores.postgres.restore.methods.pg_dump import courier
from holdfast.stores.postgres.restore.methods.pg_dump.section import DumpSection
from holdfast.stores.postgres.restore.restore_method import ArchiveState, CopyPlan, LossWindow
lazy from holdfast.stores.postgres.restore.methods.pg_dump.objects import PORT, READER_PORT, USER, DumpManifests

_RULES = {
    courier.MISSING: rules.NO_BACKUP,
    courier.EMPTY: rules.EMPTY,
    courier.TRUNCATED: rules.INCOMPLETE,
    "fails": rules.NOT_RESTORED,
}
# The copy's roles cannot sign in. They are superusers because it lacks their memberships, which a view may depend on.
_SETTINGS_SQL = """
SELECT current_setting('server_version_num')::int / 10000 AS major, getdatabaseencoding() AS encoding,
  string_agg('CREATE ROLE ' || quote_ident(rolname) || ' SUPERUSER;', ' ') AS create_roles
FROM pg_roles WHERE rolname !~ '^pg_'"""
_READER_START_S = 300.0  # for the reader to start: an image may be pulled, and a disk attached
_DEFAULT_SIZE = "10Gi"


class DumpRestore:
    """The `RestoreMethod` for dumps that a CronJob writes to a PersistentVolumeClaim."""

    def __init__(self, database: PostgresBase, section: DumpSection) -> None:
        self._database, self._system, self._section = database, database.system, section

    def cycle(self) -> LossWindow:
        """Return how long the CronJob's schedule can keep a write out of the dumps."""
        return schedule.read_loss_window(self._system, self._section.cronjob)

    def pin(self) -> ArchiveState:
        """Return the CronJob's latest successful backup, marked as inexact because a later dump may overwrite it."""
        return schedule.read_latest_backup(self._system, self._section.cronjob, exact=False)

    def copy(self, pin: ArchiveState, name: str) -> CopyPlan:
        """Return the plan for a pod that serves the dump, and a new server that loads it."""
        cluster, namespace, database = self._system.cluster, self._system.namespace, self._database.account.database
        cronjob = cluster.get("cronjobs", self._section.cronjob, namespace)
        job = cronjob["spec"]["jobTemplate"]["spec"]["template"]["spec"]
        claim, mount = self._find_dump_volume(job)
        live_pod = next(iter(self._system.parts.pod_objects(self._database.name)), None)
        pod_spec = live_pod["spec"] if live_pod else job
        token = secrets.token_hex(16)
        mask_secrets(token)
        objects = DumpManifests(name, self._system.profile.observer, token, self._pull_secrets(pod_spec))

        now = cluster.now()
        finished = datetime.fromisoformat(pin.facts["finished"]) if "finished" in pin.facts else now
        until = finished if cronjob.get("status", {}).get("active") else now  # ignore a file still being written
        times = {"taken": pin.taken or finished, "finished": finished, "until": until}
        timestamps = {key: moment.timestamp() for key, moment in times.items()}
        serve_config = {**timestamps, "files": self._section.files, "database": database}
        reader = objects.reader(job, mount, claim, self._node_mounting(claim), serve_config)

        restore = self._database.entry.restore
        timeout_s = min(_READER_START_S, restore.rto_s / 2) if restore else _READER_START_S
        fetch_config = {"url": f"http://{objects.reader_name}.{namespace}.svc:{READER_PORT}/", "patience": timeout_s}
        settings = []
        for key, value in self._section.settings.items():
            settings += ["-c", f"{key}={value}"]
        variables = {"PGDATABASE": database, **self._live_settings()}
        server = objects.server(
            pod_spec, self._image_and_resources(pod_spec), self._claim_spec(live_pod), fetch_config, variables, settings
        )
        return CopyPlan(server, objects.server_labels, PORT, SqlAccount(USER, token, database), lent=reader)

    def why(self, log: str) -> Sequence[Finding]:
        """Return the causes of a failed restore from its log. Raise Unknown if the backup is not at fault."""
        errors = dict.fromkeys(re.findall(rf"{courier.ERROR_PREFIX} (\w+): (.*)", log))
        for kind, text in errors:
            if kind not in _RULES:
                raise Unknown(f"the dump of {self._section.cronjob} could not be tested: {text}")
        return [_RULES[kind].found(text) for kind, text in errors]

    def _find_dump_volume(self, job: Json) -> tuple[str, Json]:
        """Return the name of the PersistentVolumeClaim with the dumps, and its volume mount in the Job's pod spec."""
        claims, configured = claims_of({"spec": job}), self._section.claim
        containers = [*job["containers"], *job.get("initContainers", [])]
        mounts: list[Json] = []
        for container in containers:
            mounts.extend(container.get("volumeMounts") or [])
        mount_by_claim = {claims[mount["name"]]: mount for mount in reversed(mounts) if mount["name"] in claims}
        if not mount_by_claim:
            self._reject_cronjob(
                "mounts no PersistentVolumeClaim", "For a dump that is stored elsewhere, use `restore.manifest`."
            )
        if configured not in mount_by_claim and (configured or len(mount_by_claim) > 1):
            self._reject_cronjob(
                f"mounts {' and '.join(sorted(mount_by_claim))}", "Name the claim of the dumps as `pg_dump.claim`."
            )
        claim = configured or next(iter(mount_by_claim))
        return claim, mount_by_claim[claim]

    def _reject_cronjob(self, problem: str, remedy: str) -> NoReturn:
        """Raise a Refusal that reads "The CronJob <name> <problem>", with a remedy."""
        raise Refusal(f"The CronJob {self._section.cronjob} {problem}.", remedy, ExitCode.USAGE)

    def _node_mounting(self, claim: str) -> str:
        """Return the node of a pod that mounts the claim, or "". Most disks attach to only one node at a time."""
        pods = self._system.cluster.list("pods", self._system.namespace)
        using = (
            pod
            for pod in pods
            if pod.get("status", {}).get("phase") not in ("Succeeded", "Failed") and claim in claims_of(pod).values()
        )
        return str(next((pod["spec"].get("nodeName", "") for pod in using), ""))

    def _image_and_resources(self, pod_spec: Json) -> Json:
        """Return the image and resources for the restored server, by default those of the pod's database container."""
        containers = pod_spec["containers"]
        server = next(
            (container for container in containers if container["name"] == self._database.entry.container),
            containers[0],
        )
        return {"image": self._section.image or server["image"], "resources": server.get("resources") or {}}

    def _claim_spec(self, live_pod: Json | None) -> Json:
        """Return the spec of the copy's PersistentVolumeClaim, by default twice the size of the live pod's claims."""
        names = claims_of(live_pod).values() if live_pod else ()
        claims = [self._system.cluster.get("persistentvolumeclaims", name, self._system.namespace) for name in names]
        size = 2 * sum(amount(claim["spec"]["resources"]["requests"]["storage"]) for claim in claims)
        default_size = f"{int(size) >> 20}Mi" if size else _DEFAULT_SIZE
        requests = {"storage": self._section.size or default_size}
        spec: Json = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": requests}}
        if self._section.storage_class:
            spec["storageClassName"] = self._section.storage_class
        return spec

    def _pull_secrets(self, pod_spec: Json) -> list[Json]:
        """Return the image pull Secrets of this pod and of the observer, skipping any that do not exist."""
        references = [(secret["name"], self._system.namespace) for secret in pod_spec.get("imagePullSecrets") or []]
        if observer_secret := self._system.profile.observer.pull_secret:
            references.append((observer_secret, NAMESPACE))
        return [body for reference in references if (body := find(self._system.cluster, "secrets", *reference))]

    def _live_settings(self) -> dict[str, str]:
        """Return the live server's major version, encoding and roles, as environment variables for server.sh."""
        try:
            [row] = self._database.writer_sql.ask(self._database.primary_address, _SETTINGS_SQL)
        except SqlError as error:
            raise Unknown(f"the version of the live database cannot be read: {error}") from error
        return {"MAJOR": str(row["major"]), "ENCODING": str(row["encoding"]), "CREATE_ROLES": row["create_roles"]}
