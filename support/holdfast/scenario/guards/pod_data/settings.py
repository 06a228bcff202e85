"""Reads what a container's command, variables and configuration files say about where it keeps data."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path

from holdfast.base.yaml_files import read_shipped
from holdfast.kube import Json

# Returns the data of an object, given "configmaps" or "secrets" and its name. Only the keys of a Secret are used.
ReadData = Callable[[str, str], Mapping[str, str]]

DATABASE_SUFFIXES = ("db", "db3", "sqlite", "sqlite3", "duckdb", "bolt", "boltdb")

_WORD = re.compile(r"""[^\s"'`,;()\[\]<>]+""")
_FILE_URL = re.compile(r"(?:sqlite3?(?:\+\w+)?|duckdb|h2:file):(?P<path>[\w./-]+)")
_FILE_PATH = re.compile(rf"(?:^|=|file:)(?P<path>[\w./-]+\.(?:{'|'.join(DATABASE_SUFFIXES)}))(?:$|\?)")
_DATA_SETTING = re.compile(
    r"(?:--root|(?<![a-z])(?:data|storage|uploads?|media)(?:[_-]?(?:dir|directory|folder|path|root))?)"
    r"[= \n](/[\w./-]+)",
    re.IGNORECASE,
)
_READ_ONLY = re.compile(r"mode=(ro|memory)\b|immutable=(1|true)")
_HINTS = read_shipped(Path(__file__).with_name("hints.yaml"))
_STORE_NAMES = _HINTS["products"]
_STORE_PORTS = _HINTS["ports"]
_STORE_VARIABLE = re.compile(
    rf"{_STORE_NAMES}|bucket|^pg(host|password|service)|connection_?string"
    r"|(^|_)(db|database|datasource|sql|s3|etcd)_*(url|uri|dsn|host|addr|server|endpoint|user|pass)",
    re.IGNORECASE,
)
_STORE_ADDRESS = re.compile(rf"({_STORE_NAMES}|s3)[\w+]{{0,20}}://|:({_STORE_PORTS})\b|backends\.({_STORE_NAMES})")
_OBJECT_STORAGE = re.compile(
    r"bucket|minio|(?<![a-z0-9])(s3|gcs)(?![a-z0-9])|azure_?(storage|blob|account)", re.IGNORECASE
)
_BACKEND = re.compile(
    r"(proxy|fastcgi|uwsgi|grpc)_pass|reverse_proxy|ProxyPass|default_backend"
    r"|(API|BACKEND|UPSTREAM|SERVICE)_(URL|HOST|ADDR)"
)


@dataclass(frozen=True, slots=True)
class ContainerSettings:
    """A container's settings. They may hold passwords, so only file paths are ever reported."""

    variables: Mapping[str, str]
    text: str
    working_directory: str

    def database_files(self) -> list[str]:
        """Return the paths of the database files, such as SQLite's, that the container's configuration mentions.

        Files opened read-only are left out. A path stays relative if the pod spec sets no working directory.
        """
        paths = []
        for word in _WORD.findall(self.text):
            path = _database_path(word)
            if path and not _READ_ONLY.search(word):
                paths.append(posixpath.normpath(posixpath.join(self.working_directory, path)))
        return list(dict.fromkeys(paths))

    def data_folders(self) -> list[str]:
        """Return the folders that a setting names for data, such as `--root=/tmp` or `DATA_DIR=/etc/app`."""
        return [f"{path.rstrip('/')}/" for path in _DATA_SETTING.findall(self.text)]

    def names_store(self, hosts: Iterable[str]) -> bool:
        """Return whether the settings point to a database server, a broker, a bucket, or one of these hosts."""
        for name, value in self.variables.items():
            if _STORE_VARIABLE.search(name) and not re.search(r"sqlite|file:|:mem", value):
                return True
        if any(re.search(rf"(//|@|=|: ){re.escape(host)}(?![\w-])", self.text) for host in hosts):
            return True
        return bool(_STORE_ADDRESS.search(self.text))

    def names_backend(self, ignored_hosts: Collection[str] = ()) -> bool:
        """Return whether the container passes requests on to a service other than these, such as a payment API."""
        for line in self.text.splitlines():
            is_from_secret = line.endswith("=")  # so it may be any of those hosts
            if _BACKEND.search(line) and not any(is_from_secret or host in line for host in ignored_hosts):
                return True
        return False


def names_object_storage(text: str) -> bool:
    """Return whether settings or a host name point to object storage, such as an S3 bucket."""
    return bool(_OBJECT_STORAGE.search(text))


def read_settings(pod_spec: Json, container: Json, read_data: ReadData) -> ContainerSettings:
    """Collect a container's command, its variables, and the ConfigMaps that it mounts."""
    variables = _variables(container, read_data)
    lines = [*container.get("command", []), *container.get("args", [])]
    lines += [f"{name}={value}" for name, value in variables.items()]
    mounted = {mount["name"] for mount in container.get("volumeMounts", [])}
    for volume in pod_spec.get("volumes") or []:
        for source in volume.get("projected", {}).get("sources") or [volume]:
            if volume["name"] in mounted and "configMap" in source:
                lines += read_data("configmaps", source["configMap"].get("name", "")).values()
    text = re.sub(r"(?m)^[ \t]*[#;].*", "", "\n".join(lines))  # removes comments
    # Expand $NAME, ${NAME} and $(NAME).
    text = re.sub(r"\$[({]?(\w+)[)}]?", lambda reference: variables.get(reference[1]) or "$", text)
    return ContainerSettings(variables, text, container.get("workingDir", ""))


def _variables(container: Json, read_data: ReadData) -> dict[str, str]:
    """Return a container's variables. Those from a Secret have an empty value."""
    variables = {}
    for source in container.get("envFrom", []):
        if "secretRef" in source:
            values = dict.fromkeys(read_data("secrets", source["secretRef"]["name"]), "")
        else:
            values = dict(read_data("configmaps", source["configMapRef"]["name"]))
        for name, value in values.items():
            variables[source.get("prefix", "") + name] = value
    for variable in container.get("env", []):
        value = str(variable.get("value") or "")
        if reference := variable.get("valueFrom", {}).get("configMapKeyRef"):
            value = read_data("configmaps", reference["name"]).get(reference["key"], "")
        variables[variable["name"]] = value
    return variables


def _database_path(word: str) -> str:
    """Extract a database file's path from one token of a command line or configuration. Empty if it has none."""
    if url := _FILE_URL.search(word):
        path = url["path"]
        if re.fullmatch(r"///([^/]+|\..*)", path):  # SQLAlchemy's form of a relative path
            return path.removeprefix("///")
        return re.sub(r"^/+", "/", path) if path.strip("/") else ""
    file = _FILE_PATH.search(word)
    if not file or (file["path"].endswith(".db") and "/" not in file["path"]):  # "orders.db" may be a host
        return ""
    return re.sub(r"^/+", "/", file["path"])
