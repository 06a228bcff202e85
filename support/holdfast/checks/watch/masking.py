"""Masks the secrets in the arguments and the output of a team's command."""

from __future__ import annotations

import base64
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import pairwise

from holdfast.base.waiting import Deadline
from holdfast.kube import ApiError, Cluster
from holdfast.report.redaction import MASK, Redactor, redact

COLOUR_CODE = re.compile(r"\x1b\[[0-9;]*[A-Za-z]")
_SECRET_NAME = re.compile(r"pass|pwd|pw$|secret|token|key|cred|auth$|salt|dsn|webhook", re.IGNORECASE)
_HARMLESS_NAME = re.compile(
    r"^(old)?pwd$|existing.?secret$|(name|host|port|file|path|dir)$|^(?!.*(pass|secret|token)).*(user|database|db)$",
    re.IGNORECASE,
)
_HARMLESS_VALUES = ("true", "false")
# name=value and "name": "value". The lookahead finds those that are nested, as in --set=password=x.
_ASSIGNMENT = re.compile(r"""(?<![\w.-])([\w.-]+)(?:=|["']?: ?)(?=("[^"]+"|'[^']+'|(?:\\,|[^\s,;&])+))""")
# Places that hold a secret, whatever its name is.
_SECRET_PLACES = re.compile(
    r"""://[^\s:/@]*:([^\s@]+)@
      | --from-literal[= ][^=\s]+=(\S+)
      | (?:Bearer|Basic)\ (\S+)
      | (?:\ -u|--user)[= ][^\s:]+:(\S+)
      | (?:\ -p|login\ (?:.*\ )?-p\ )([^\s=]\S*)
      | -cli\ (?:.*\ )?-a\ (\S+)
      | (?i:password|identified\ by)\ '([^']+)'""",
    re.VERBOSE,
)
_LONGEST_SECRET = 16 * 1024  # characters; a longer value is a file
_RETRY_AFTER_S = 30.0  # an API server that is down must not delay every line of output


def read_secrets(cluster: Cluster, namespaces: Iterable[str]) -> dict[tuple[str, str], str]:
    """Return the values in these namespaces' Secrets, by namespace and `<secret>/<key>`. May raise ApiError."""
    values = {}
    for namespace in namespaces:
        for secret in cluster.list("secrets", namespace, fields="type!=helm.sh/release.v1"):
            for key, encoded in (secret.get("data") or {}).items():
                is_harmless = _HARMLESS_NAME.search(key) and not key.endswith("file")  # such as MongoDB's keyfile
                if len(encoded) <= _LONGEST_SECRET and not is_harmless:
                    reference = f"{secret['metadata']['name']}/{key}"
                    values[namespace, reference] = base64.b64decode(encoded).decode("utf-8", "replace")
    return values


def secrets_in_arguments(arguments: Sequence[str]) -> set[str]:
    """Return the parts of a command line that look like secrets."""
    secrets = set(_secrets_in_text(" ".join(arguments)))
    for option, argument in pairwise(arguments):
        if option.startswith("--") and "=" not in option and _is_secret_name(option) and not argument.startswith("--"):
            secrets.add(argument)
        name, _, value = argument.partition("=")
        if " " not in name and _is_secret_name(name):
            secrets.add(value)  # it may have spaces or commas
    return secrets - {"", *_HARMLESS_VALUES}


def _secrets_in_environment(environment: Mapping[str, str]) -> Iterator[str]:
    for name, value in environment.items():
        if _is_secret_name(name) and value not in _HARMLESS_VALUES:
            yield value
        yield from _secrets_in_text(value)


def _secrets_in_text(text: str) -> Iterator[str]:
    for name, value in _ASSIGNMENT.findall(text):
        if _is_secret_name(name) and value not in _HARMLESS_VALUES:
            yield value.strip("\"'").replace("\\,", ",")
    for groups in _SECRET_PLACES.findall(text):
        yield from filter(None, groups)


def _is_secret_name(name: str) -> bool:
    return bool(_SECRET_NAME.search(name)) and not _HARMLESS_NAME.search(name)


class CommandMasker:
    """Knows the secrets in a command's arguments and environment, and every value that the Secrets have had."""

    def __init__(
        self, arguments: Sequence[str], environment: Mapping[str, str], read_stored: Callable[[], Iterable[str]]
    ) -> None:
        self._arguments = arguments
        self._read_stored = read_stored
        self._known = {*secrets_in_arguments(arguments), *_secrets_in_environment(environment)}
        # Not the run's redactor: many of these values are ordinary words, which the rest of the report needs.
        self._redactor = Redactor()
        self._redactor.register(*self._known)
        self._pause = Deadline(0)

    def refresh(self, *, force: bool = False) -> None:
        """Read the Secrets again, because the command may have changed them. After an error, pause unless forced."""
        if not (force or self._pause.over):
            return
        try:
            self.add(self._read_stored())
        except ApiError:
            self._pause = Deadline(_RETRY_AFTER_S)

    def add(self, values: Iterable[str]) -> None:
        """Mask these values too, and the secrets within them, such as the password in a URL or a config file."""
        for value in set(values) - self._known:
            self._redactor.register(value, *_secrets_in_text(value))
            self._known.add(value)

    def mask(self, text: str) -> str:
        """Return the text without secrets. If it has one, it also loses its colours, whose codes can split a secret."""
        plain = COLOUR_CODE.sub("", text)
        masked = redact(self._redactor.redact(plain))
        return text if masked == plain else masked

    def masked_arguments(self) -> list[str]:
        """Return the command's arguments without secrets."""
        secrets = secrets_in_arguments(self._arguments)  # also those that are too short to be masked in a text
        return [MASK if argument in secrets else self.mask(argument) for argument in self._arguments]
