"""The manifests that restore a dump: a reader pod in the live namespace, and a server in the copy's namespace."""

from __future__ import annotations

import base64
import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from holdfast.plugin.discovery import Json
from holdfast.plugin.restore import PROBES, ObserverSection, outside_mesh

USER = "holdfast_restore"  # the copy's superuser; no dump alters or drops it
PORT, READER_PORT = 5432, 8080
DUMPS, WORK = "/dumps", "/work"
_HERE, _CODE = Path(__file__).parent, "/holdfast"
_TRANSFER_RESOURCES = {"requests": {"cpu": "20m", "memory": "48Mi"}, "limits": {"memory": "192Mi"}}
_RESTRICTED = {"readOnlyRootFilesystem": True, "allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}
_PLACEMENT = ("nodeSelector", "tolerations")


@dataclass(frozen=True, slots=True)
class DumpManifests:
    """Builds the manifests for one restore of a dump."""

    name: str
    source: ObserverSection
    token: str  # for the reader, and as the superuser's password
    pull_secrets: Sequence[Json]

    @property
    def reader_name(self) -> str:
        return f"{self.name}-reader"

    @property
    def server_labels(self) -> dict[str, str]:
        return {"holdfast.dev/dump-server": self.name}

    def reader(self, job_spec: Json, mount: Json, claim: str, node: str, config: Json) -> list[Json]:
        """Return the manifests of the pod and Service that serve the dump from the PersistentVolumeClaim `claim`.

        The pod runs as the same user as the backup Job. If `node` is set, the volume is attached there, and so the pod
        must run there.
        """
        name, labels = self.reader_name, {"holdfast.dev/dump-reader": self.name}
        container = self._transfer_container(name, "serve", config | {"folder": DUMPS, "port": READER_PORT}) | PROBES
        container["env"].append({"name": "POD_IP", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}})
        sub_path = {"subPath": mount["subPath"]} if mount.get("subPath") else {}
        container["volumeMounts"].append({"name": "dumps", "mountPath": DUMPS, "readOnly": True, **sub_path})
        volume = {"name": "dumps", "persistentVolumeClaim": {"claimName": claim, "readOnly": True}}
        spec: Json = {"containers": [container], "securityContext": self._security_context_of(job_spec)}
        if node:
            term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}
            required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}
            spec["affinity"] = {"nodeAffinity": required}
        service = {"selector": labels, "ports": [{"port": READER_PORT}], "publishNotReadyAddresses": True}
        return [
            *self._config_objects(name),
            _build_manifest("Service", name, spec=service),
            self._build_pod(name, labels, job_spec, spec, [volume]),
        ]

    def server(
        self,
        model_spec: Json,
        container: Json,
        claim: Json,
        config: Json,
        variables: Mapping[str, str],
        settings: list[str],
    ) -> list[Json]:
        """Return the manifests of the pod and volume that download the dump, load it and run PostgreSQL.

        The pod takes its nodeSelector and tolerations from `model_spec`, and its image and resources from `container`.
        """
        name, work = self.name, {"name": "work", "mountPath": WORK}
        fetch = self._transfer_container(name, "fetch", config | {"folder": WORK})
        fetch["volumeMounts"].append(work)
        environment = {"WORK": WORK, "SOCKETS": "/sockets", "PGUSER": USER, "PGPORT": str(PORT), **variables}
        mounts: list[Json] = [
            work,
            {"name": "sockets", "mountPath": "/sockets"},
            {"name": "shm", "mountPath": "/dev/shm"},  # noqa: S108
        ]
        if self.source.user:  # initdb needs a name for its user; OpenShift adds one itself
            mounts.append({"name": "code", "mountPath": "/etc/passwd", "subPath": "passwd", "readOnly": True})

        def postgres(command: str) -> Json:
            """Return a container that runs server.sh with this command."""
            base = _build_container(
                name, command, ["sh", f"{_CODE}/server.sh", command, *settings], environment, "PGPASSWORD"
            )
            return base | container | {"volumeMounts": [*base["volumeMounts"], *mounts]}

        probe = {"exec": {"command": ["sh", f"{_CODE}/server.sh", "ready"]}, "periodSeconds": 2, "timeoutSeconds": 10}
        serving = postgres("serve") | {"readinessProbe": probe}
        serving["livenessProbe"] = PROBES["livenessProbe"] | {"exec": probe["exec"]}
        spec = {"initContainers": [fetch, postgres("load")], "containers": [serving]}
        volumes = [
            {"name": "work", "persistentVolumeClaim": {"claimName": name}},
            {"name": "sockets", "emptyDir": {}},
            {"name": "shm", "emptyDir": {"medium": "Memory"}},
        ]
        security = self.source.security_context(volumes=True) | {"fsGroupChangePolicy": "OnRootMismatch"}
        pod = self._build_pod(name, self.server_labels, model_spec, spec | {"securityContext": security}, volumes)
        return [*self._config_objects(name), _build_manifest("PersistentVolumeClaim", name, spec=claim), pod]

    def _security_context_of(self, job_spec: Json) -> Json:
        """Return a pod security context with the user and groups of the backup Job.

        It has no fsGroup, because the kubelet could then change the ownership of the dumps.
        """
        job_context = (job_spec.get("securityContext") or {}) | (job_spec["containers"][0].get("securityContext") or {})
        inherited = {
            key: job_context[key] for key in ("runAsUser", "runAsGroup", "seLinuxOptions") if key in job_context
        }
        groups = list(job_context.get("supplementalGroups", []))
        if "fsGroup" in job_context:
            groups.append(job_context["fsGroup"])
        return (
            self.source.security_context()
            | inherited
            | {"supplementalGroups": groups, "runAsNonRoot": inherited.get("runAsUser") != 0}
        )

    def _transfer_container(self, secret: str, command: str, config: Json) -> Json:
        """Return a container that runs courier.py with the command `serve` or `fetch`."""
        argv, variables = ["python3", f"{_CODE}/courier.py", command], {"ORDER": json.dumps(config)}
        image = {"image": self.source.image_or_default, "resources": _TRANSFER_RESOURCES}
        return _build_container(secret, command, argv, variables, "TOKEN") | image

    def _config_objects(self, name: str) -> list[Json]:
        """Return the ConfigMap with the scripts, the token's Secret and the image pull Secrets for the pod `name`."""
        files = {file: (_HERE / file).read_text(encoding="utf-8") for file in ("courier.py", "server.sh")}
        files["passwd"] = f"postgres:x:{self.source.user}:{self.source.user}::{WORK}:/bin/sh\n"
        pull_secrets = (
            _build_manifest("Secret", f"{name}-pull-{number}", type=source["type"], data=source["data"])
            for number, source in enumerate(self.pull_secrets)
        )
        token = {"token": base64.b64encode(self.token.encode()).decode()}
        return [
            _build_manifest("ConfigMap", name, data=files),
            _build_manifest("Secret", name, data=token),
            *pull_secrets,
        ]

    def _build_pod(self, name: str, labels: Json, model_spec: Json, spec: Json, volumes: list[Json]) -> Json:
        """Return a Pod manifest from `spec` and defaults, with the nodeSelector and tolerations of `model_spec`."""
        defaults = {
            "restartPolicy": "Never",
            "automountServiceAccountToken": False,
            "enableServiceLinks": False,
            "terminationGracePeriodSeconds": 1,
            "imagePullSecrets": [{"name": f"{name}-pull-{number}"} for number in range(len(self.pull_secrets))],
            "volumes": [{"name": "code", "configMap": {"name": name}}, *volumes],
        }
        pod = _build_manifest(
            "Pod", name, spec={key: model_spec[key] for key in _PLACEMENT if key in model_spec} | defaults | spec
        )
        return pod | {"metadata": outside_mesh({"name": name, "labels": labels})}


def _build_container(secret: str, name: str, command: list[str], variables: Mapping[str, str], token_name: str) -> Json:
    """Return a restricted container that gets the token from `secret` in the environment variable `token_name`."""
    token_variable = {"name": token_name, "valueFrom": {"secretKeyRef": {"name": secret, "key": "token"}}}
    return {
        "name": name,
        "command": command,
        "imagePullPolicy": "IfNotPresent",
        "env": [*({"name": key, "value": value} for key, value in variables.items()), token_variable],
        "terminationMessagePolicy": "FallbackToLogsOnError",
        "securityContext": _RESTRICTED,
        "volumeMounts": [{"name": "code", "mountPath": _CODE, "readOnly": True}],
    }


def _build_manifest(kind: str, name: str, **parts: object) -> Json:
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, **parts}
