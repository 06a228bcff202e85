"""Reads the Secrets of the tested namespaces, so that their values can be masked.

Credentials are masked in all output. The other values of a Secret may be ordinary settings, such as "production", which
the report needs. They are masked only in what pods and commands have printed.
"""

from __future__ import annotations

import base64
import re
from collections.abc import Callable, Iterable, Iterator, Mapping

from holdfast.base.public_text import PUBLIC_TEXT, is_ordinary_word
from holdfast.facts.redaction import REDACTOR, Redactor, is_credential_name, redact
from holdfast.kube import Cluster, Json

COLOUR_CODE = re.compile(r"\x1b\[[0-9;]*[A-Za-z]")
HARMLESS_VALUES = ("true", "false")
_SECRET_NAME = re.compile(r"pass|pwd|pw$|secret|token|key|cred|auth$|salt|dsn|webhook", re.IGNORECASE)
_HARMLESS_NAME = re.compile(
    r"^(old)?pwd$|existing.?secret$|(name|host|port|file|path|dir)$|^(?!.*(pass|secret|token)).*(user|database|db)$",
    re.IGNORECASE,
)
_USER_NAME = re.compile(r"(user|user.?name|login|e.?mail)$", re.IGNORECASE)
# name=value and "name": "value". The lookahead finds those that are nested, as in --set=password=x.
_ASSIGNMENT = re.compile(r"""(?<![\w.-])([\w.-]+)(?:=|["']?: ?)(?=("[^"]+"|'[^']+'|(?:\\,|[^\s,;&])+))""")
# Places that hold a secret, whatever its name is.
_SECRET_PLACES = re.compile(
    r"""://[^\s:/@]*:([^\s@]+)@
      | :([^\s:@]+)@(?:tcp|unix)\(
      | --from-literal[= ][^=\s]+=(\S+)
      | (?:Bearer|Basic)\ (\S+)
      | (?:\ -u|--user)[= ][^\s:]+:(\S+)
      | (?:\ -p|login\ (?:.*\ )?-p\ )([^\s=]\S*)
      | -cli\ (?:.*\ )?-a\ (\S+)
      | (?i:password|identified\ by)\ '([^']+)'""",
    re.VERBOSE,
)
# A value that looks random: a mix of both cases and digits, a long run of letters and digits, or a UUID.
_RANDOM_VALUE = re.compile(
    r"(?=.*[a-z])(?=.*[A-Z])(?=.*\d)[^\s:@]{16,}|(?=.*\d)(?=.*[a-z])[a-z\d]{24,}|[a-f\d-]{36}|([A-Z\d]{4,}-){3,}[A-Z\d]+"
)
_VERSION_NAME = re.compile(r"(sha|commit|revision|version|release|tag)$", re.IGNORECASE)
_LONGEST_SECRET = 16 * 1024  # characters in Base64; a longer value is a file


def read_secrets(cluster: Cluster, namespaces: Iterable[str]) -> dict[tuple[str, str], str]:
    """Return the values in these namespaces' Secrets, by namespace and `<secret>/<key>`. May raise ApiError.

    Names of users, hosts and the like are left out.
    """
    values = {}
    for namespace in namespaces:
        for reference, value in _read_namespace(cluster, namespace).items():
            if not _is_harmless_key(reference.partition("/")[2]):
                values[namespace, reference] = value
    return values


def _read_namespace(cluster: Cluster, namespace: str) -> dict[str, str]:
    values = {}
    for secret in cluster.list("secrets", namespace, fields="type!=helm.sh/release.v1"):
        for key, encoded in (secret.get("data") or {}).items():
            if len(encoded) <= _LONGEST_SECRET:
                values[f"{secret['metadata']['name']}/{key}"] = base64.b64decode(encoded).decode("utf-8", "replace")
    return values


def _is_harmless_key(key: str) -> bool:
    return bool(_HARMLESS_NAME.search(key)) and not key.endswith("file")  # such as MongoDB's keyfile


def is_secret_name(name: str) -> bool:
    """Return whether a variable or an option with this name may hold a secret."""
    return bool(_SECRET_NAME.search(name)) and not _HARMLESS_NAME.search(name)


def secrets_in_text(text: str, is_secret: Callable[[str], bool] = is_secret_name) -> Iterator[str]:
    """Yield the secrets within a URL, a command line or a configuration file. `is_secret` judges a setting's name."""
    for name, value in _ASSIGNMENT.findall(text):
        if is_secret(name) and value not in HARMLESS_VALUES:
            yield value.strip("\"'").replace("\\,", ",")
    for groups in _SECRET_PLACES.findall(text):
        yield from filter(None, groups)


def protect_user_names(values_by_name: Mapping[str, str]) -> None:
    """Keep the user names among these values readable in features, even if an action reads them as secrets."""
    PUBLIC_TEXT.add(*(value for name, value in values_by_name.items() if value and _USER_NAME.search(name)))


def mask_stored_credentials(cluster: Cluster, namespace: str) -> None:
    """Mask the passwords, tokens and keys in a namespace's Secrets in all further output. May raise ApiError."""
    mask_credentials(_read_namespace(cluster, namespace))


def mask_credentials(values: Mapping[str, str]) -> None:
    """Mask the passwords, tokens and keys among these values, which are by `<source>/<name>`, in all further output."""
    protect_user_names(values)
    for reference, value in values.items():
        credentials = list(secrets_in_text(value, is_credential_name))
        is_name = _is_harmless_key(reference.partition("/")[2]) or _VERSION_NAME.search(reference)
        if is_credential_name(reference) or (_RANDOM_VALUE.fullmatch(value.strip()) and not is_name):
            credentials.append(value)
        REDACTOR.register(*filter(_can_mask_everywhere, credentials))


def _can_mask_everywhere(credential: str) -> bool:
    """Return False for a password such as "postgres", which the report also needs as a word or a name."""
    if credential and PUBLIC_TEXT.is_called_password(credential):
        return True
    return not is_ordinary_word(credential) and credential not in PUBLIC_TEXT


class OutputMasker:
    """Masks the values of Secrets in what a pod or a command has printed."""

    def __init__(self, values: Iterable[str] = ()) -> None:
        self._known: set[str] = set()
        # Not the run's redactor: many of these values are ordinary words, which the rest of the report needs.
        self._redactor = Redactor()
        self.add(values)

    def add(self, values: Iterable[str]) -> None:
        """Mask these values too, and the secrets within them, such as the password in a URL or a config file."""
        for value in set(values) - self._known:
            self._redactor.register(value, *secrets_in_text(value))
            self._known.add(value)

    def mask(self, text: str) -> str:
        """Return the text without secrets. If it has one, it also loses its colours, whose codes can split a secret."""
        plain = COLOUR_CODE.sub("", text)
        masked = redact(self._redactor.redact(plain))
        return text if masked == plain else masked


def log_masker(cluster: Cluster, namespace: str, pods: Iterable[Json]) -> OutputMasker:
    """Return a masker for the logs of these pods. If this raises ApiError, those logs must not be shown."""
    return OutputMasker([*read_secrets(cluster, [namespace]).values(), *_credentials_in_specs(pods)])


def _credentials_in_specs(pods: Iterable[Json]) -> Iterator[str]:
    """Yield the passwords and tokens that pods have as plain environment variables."""
    for pod in pods:
        for container in [*pod["spec"].get("initContainers", []), *pod["spec"].get("containers", [])]:
            for variable in container.get("env") or []:
                value = variable.get("value") or ""
                yield from secrets_in_text(value, is_credential_name)
                if is_credential_name(variable["name"]) and value not in HARMLESS_VALUES:
                    yield value
