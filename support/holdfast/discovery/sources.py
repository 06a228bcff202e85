"""Where a container gets its settings and its credentials: variables, ConfigMaps and mounted Secrets."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from holdfast.discovery.namespace import Namespace
from holdfast.kube import Json
from holdfast.kube.workloads import mount_containing

_REFERENCE = re.compile(r"\$[({]?(\w+)")  # to a variable, for Kubernetes or for a shell


@dataclass(frozen=True, slots=True)
class Sources:
    """The configuration sources of one container: its environment variables, command and mounted files."""

    around: Namespace
    pod: Json  # its spec
    container: Json

    @property
    def settings(self) -> dict[str, str]:
        """The container's environment variables, with ConfigMap references resolved and Secret values empty."""
        variables: dict[str, str] = {}
        for source in self.container.get("envFrom", []):
            data = self._config_map(source.get("configMapRef", {}).get("name", ""))
            variables |= {source.get("prefix", "") + name: value for name, value in data.items()}
        for variable in self.container.get("env", []):
            reference = variable.get("valueFrom", {}).get("configMapKeyRef", {})
            from_config_map = self._config_map(reference.get("name", "")).get(reference.get("key", ""), "")
            variables[variable["name"]] = str(variable.get("value") or from_config_map)
        return variables

    @property
    def secrets(self) -> dict[str, str]:
        """The `<secret>/<key>` behind each environment variable that comes from a Secret.

        A variable that holds the path of a file in a mounted Secret is listed too, without its suffix _FILE.
        """
        references: dict[str, str] = {}
        for source in self.container.get("envFrom", []):
            if "secretRef" not in source:
                continue
            secret, prefix = source["secretRef"]["name"], source.get("prefix", "")
            references |= {prefix + key: f"{secret}/{key}" for key in self.around.secret_keys.get(secret, ())}
        for variable in self.container.get("env", []):
            references.pop(variable["name"], None)
            if reference := variable.get("valueFrom", {}).get("secretKeyRef"):
                references[variable["name"]] = f"{reference['name']}/{reference['key']}"
        for name, value in self.settings.items():
            alias = _REFERENCE.fullmatch(value.removesuffix(")"))
            secret_key = references.get(alias[1]) if alias else self.secret_at_path(value)
            if secret_key:
                references[name.removesuffix("_FILE")] = secret_key
        return references

    @property
    def command(self) -> str:
        """The container's command and arguments, joined by spaces."""
        return " ".join([*self.container.get("command", []), *self.container.get("args", [])])

    def files(self, but: re.Pattern[str] | None = None) -> str:
        """Return all mounted ConfigMap files as one text, without comment lines. Skip file names that match `but`."""
        return "\n".join(self.each_file(but))

    def each_file(self, but: re.Pattern[str] | None = None) -> list[str]:
        """Return the text of each mounted ConfigMap file, without comment lines. Skip file names that match `but`."""
        names = [source["configMap"].get("name", "") for _, source in self._mounts() if "configMap" in source]
        files: list[tuple[str, str]] = []
        for name in dict.fromkeys(names):
            files.extend(self._config_map(name).items())
        return [re.sub(r"(?m)^[ \t]*#.*\n?", "", text) for key, text in files if not (but and but.search(key))]

    def config_maps(self) -> dict[str, str]:
        """Return the joined files of each mounted ConfigMap, without comment lines, by the ConfigMap's name."""
        names = [source["configMap"].get("name", "") for _, source in self._mounts() if "configMap" in source]
        return {name: re.sub(r"(?m)^[ \t]*#.*\n?", "", "\n".join(self._config_map(name).values())) for name in names}

    def credential(self, names: Sequence[str]) -> tuple[str, str]:
        """Find the first environment variable that matches one of the patterns `names`.

        Return its reference for a profile (`<secret>/<key>` or `env:NAME`) and its name, or two empty strings.
        """
        plain = {name: f"env:{name}" for name, value in self.settings.items() if value}
        references = plain | self.secrets
        for regex in names:
            for name, reference in references.items():
                if re.fullmatch(regex, name):
                    return reference, name
        return "", ""

    def resolve_credential(self, word: str) -> str:
        """Resolve a shell word such as `$(PASSWORD)` or `$(cat /a/file)` to `<secret>/<key>` or `env:NAME`.

        Return "" if its source is not found.
        """
        if read := re.search(r"(?:cat|<)\s+\"?(/[^\s)\"`]+)", word):
            return self.secret_at_path(read[1])
        variable = _REFERENCE.search(word)
        return self.credential([re.escape(variable[1])])[0] if variable else ""

    def secret_at_path(self, path: str) -> str:
        """Return `<secret>/<key>` if the path is a file in a mounted Secret, and otherwise ""."""
        if not path.startswith("/"):
            return ""
        for mount, source in self._mounts():
            folder = mount["mountPath"].rstrip("/")
            if "secret" in source and f"{path}/".startswith(f"{folder}/"):
                secret = source["secret"]
                name = secret.get("secretName") or secret["name"]
                relative = f"{mount.get('subPath', '')}{path.removeprefix(folder)}".strip("/")
                keys = {item["path"]: item["key"] for item in secret.get("items", [])}
                known = () if keys or "secretName" in secret else self.around.secret_keys.get(name, ())
                if relative in keys or relative in known or (relative and not keys and "secretName" in secret):
                    return f"{name}/{keys.get(relative, relative)}"
        return ""

    def text_of(self, path: str) -> str | None:
        """Return the content of the file at this path if it comes from a mounted ConfigMap, and otherwise None."""
        innermost = mount_containing({"spec": {"containers": [self.container]}}, self.container["name"], path)
        for mount, source in self._mounts():
            folder = mount["mountPath"].rstrip("/")
            if "configMap" in source and mount is innermost:
                data = self._config_map(source["configMap"].get("name", ""))
                keys = {item["path"]: item["key"] for item in source["configMap"].get("items", [])}
                relative = f"{mount.get('subPath', '')}{path.removeprefix(folder)}".strip("/")
                if (key := keys.get(relative, "") if keys else relative) in data:
                    return data[key]
        return None

    def mounted_key(self, key: str) -> str:
        """Return `<secret>/<key>` if exactly one key of the mounted Secrets matches the pattern `key`, or ""."""
        secrets = [source["secret"] for _, source in self._mounts() if "secret" in source]
        matches: list[str] = []
        for name in {secret.get("secretName") or secret["name"] for secret in secrets}:
            for secret_key in self.around.secret_keys.get(name, ()):
                if re.search(key, secret_key):
                    matches.append(f"{name}/{secret_key}")
        return matches[0] if len(matches) == 1 else ""

    def _mounts(self) -> Iterator[tuple[Json, Json]]:
        """Yield each volume mount with its volume, or with each source of a projected volume."""
        volumes = {volume["name"]: volume for volume in self.pod.get("volumes", [])}
        for mount in self.container.get("volumeMounts", []):
            volume = volumes.get(mount["name"], {})
            yield from ((mount, source) for source in volume.get("projected", {}).get("sources") or [volume])

    def _config_map(self, name: str) -> Mapping[str, str]:
        """Return a ConfigMap's data, which is empty if the ConfigMap is not in the snapshot."""
        return self.around.index("configmaps").by_name.get(name, {}).get("data") or {}
