"""The Kubernetes objects of a copy: one pod that restores and then serves, with its claim, files and credentials."""

from __future__ import annotations

import base64
from collections.abc import Mapping
from dataclasses import dataclass, field
from importlib.resources import files

from holdfast.plugin.discovery import Json
from holdfast.stores.postgres.restore.methods.pgbackrest.section import PgBackRestSection

PORT = 5432
COPY, FILES, CREDENTIALS = "/holdfast/copy", "/holdfast/files", "/holdfast/credentials"
_DEFAULT_SETTINGS = {"listen_addresses": "*", "max_wal_size": "256MB"}
# These come last, and so win over the profile's settings.
_FORCED_SETTINGS = {
    "port": PORT,
    "unix_socket_directories": "",
    "archive_mode": "off",
    "hot_standby": "off",  # accept no connections until recovery has ended
    "recovery_target_timeline": "latest",
    "primary_conninfo": "",
    "synchronous_standby_names": "",
    "max_wal_senders": 0,
    "max_logical_replication_workers": 0,
    "max_worker_processes": 0,  # disables background workers such as pg_cron
    "lc_messages": "C",
    "log_error_verbosity": "terse",  # details quote rows
}


@dataclass(frozen=True, slots=True)
class PgBackRestManifests:
    """Builds the manifests for one pgBackRest restore."""

    name: str
    section: PgBackRestSection
    live_namespace: str
    backup: str
    pinned: str  # the WAL files to restore; see `RepositoryContents.as_lines`
    credentials: Mapping[str, str] = field(repr=False)  # the values of the section's `secrets`

    @property
    def labels(self) -> dict[str, str]:
        return {"holdfast.dev/restored": self.name}

    def objects(self, live: Json, container: Json, user: tuple[int, int], size: str) -> list[Json]:
        """Return the ConfigMap, Secret, PersistentVolumeClaim and Pod that restore the backup.

        `live` is the spec of the primary's pod, `container` is its PostgreSQL container, and `user` is the uid and gid
        that the server runs as.
        """
        claim: Json = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}}
        if self.section.storage_class:
            claim["storageClassName"] = self.section.storage_class
        encoded = {key: base64.b64encode(value.encode()).decode() for key, value in self.credentials.items()}
        parts: dict[str, Json] = {
            "ConfigMap": {"data": self._config_files()},
            "Secret": {"data": encoded},
            "PersistentVolumeClaim": {"spec": claim},
            "Pod": {"spec": self._pod_spec(live, container, *user)},
        }
        return [
            {"apiVersion": "v1", "kind": kind, "metadata": {"name": self.name, "labels": self.labels}, **part}
            for kind, part in parts.items()
        ]

    def _config_files(self) -> dict[str, str]:
        """Return the ConfigMap's files by name: the script, the list of WAL files and PostgreSQL's configuration."""
        settings = {**_DEFAULT_SETTINGS, **self.section.settings, **_FORCED_SETTINGS}
        quoted = {key: str(value).replace("'", "''").replace("\n", " ") for key, value in settings.items()}
        return {
            "restore.sh": (files(__package__) / "restore.sh").read_text(),
            "pinned": self.pinned,
            "postgresql.conf": "".join(f"{key} = '{value}'\n" for key, value in quoted.items()),
            "pg_hba.conf": "host all all all md5\n",  # md5 takes SCRAM, too
        }

    def _environment(self) -> list[Json]:
        """Return the container's environment variables, with pgBackRest's options and credentials."""
        in_files = [key for key in self.credentials if key == "config" or key.endswith(("-file", "-gcs-key"))]
        options = {
            **self.section.options_from_outside(self.live_namespace),
            **{key: f"{CREDENTIALS}/{key}" for key in in_files},
            "stanza": self.section.stanza,
            "repo": str(self.section.repo),
            "pg1-path": f"{COPY}/data",
            "lock-path": f"{COPY}/lock",
            "spool-path": f"{COPY}/spool",
            "log-level-file": "off",
            "archive-async": "n",
        }
        plain = {"COPY": COPY, "BACKUP": self.backup} | {_variable_name(key): value for key, value in options.items()}
        variables: list[Json] = [{"name": name, "value": value} for name, value in plain.items()]
        for key in self.credentials:
            if key not in in_files:
                source = {"secretKeyRef": {"name": self.name, "key": key}}
                variables.append({"name": _variable_name(key), "valueFrom": source})
        return variables

    def _pod_spec(self, live: Json, container: Json, uid: int, gid: int) -> Json:
        """Return the spec of the restore pod, with the image, resources and placement of the live primary."""
        mounts = {"copy": COPY, "files": FILES, "credentials": CREDENTIALS}
        server = {
            "name": "postgres",
            "image": self.section.image or container["image"],
            "imagePullPolicy": container.get("imagePullPolicy", "IfNotPresent"),
            "command": ["sh", f"{FILES}/restore.sh"],
            "env": self._environment(),
            "resources": {
                kind: _only_cpu_and_memory(quantities)
                for kind, quantities in container.get("resources", {}).items()
                if kind != "claims"
            },
            "volumeMounts": [{"name": name, "mountPath": path} for name, path in mounts.items()],
            "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
            "terminationMessagePolicy": "FallbackToLogsOnError",
            "readinessProbe": {"tcpSocket": {"port": PORT}, "periodSeconds": 1},
        }
        identity = {"runAsNonRoot": True, "runAsUser": uid, "runAsGroup": gid, "fsGroup": gid}
        return {
            **{key: live[key] for key in ("imagePullSecrets", "nodeSelector", "tolerations") if live.get(key)},
            "restartPolicy": "Never",
            "terminationGracePeriodSeconds": 1,  # its data is discarded anyway
            "automountServiceAccountToken": False,
            "enableServiceLinks": False,
            "securityContext": identity | {"seccompProfile": {"type": "RuntimeDefault"}},
            "containers": [server],
            "volumes": [
                {"name": "copy", "persistentVolumeClaim": {"claimName": self.name}},
                {"name": "files", "configMap": {"name": self.name}},
                # pgBackRest refuses a key that everybody may read.
                {"name": "credentials", "secret": {"secretName": self.name, "defaultMode": 0o440}},
            ],
        }


def _variable_name(option: str) -> str:
    """Return the name of the environment variable that sets a pgBackRest option."""
    return f"PGBACKREST_{option.upper().replace('-', '_')}"


def _only_cpu_and_memory(quantities: Json) -> Json:
    return {key: value for key, value in quantities.items() if key in ("cpu", "memory")}
