"""The `restore.pgbackrest` section of a profile."""

from __future__ import annotations

import re
from ipaddress import ip_network
from typing import Annotated, Self
from urllib.parse import urlsplit

from pydantic import AfterValidator, Field, StringConstraints, model_validator

from holdfast.plugin.store import NameOrEmpty, Quantity, SecretKey
from holdfast.stores.postgres.restore.section import RestoreMethodSection

# These decide what is restored, and where to.
_RESERVED_OPTIONS = re.compile(
    r"pg\d*-.*|stanza|repo|set|type|target.*|delta|force|db-.*clude|(link|tablespace|recovery|archive)-.*"
)
_SECRET = re.compile(r"repo\d+-(cipher-pass|s3-(key|key-secret|token|sse-customer-key)|azure-key)")
_HOST_PORT, _STORAGE_PORT = 8432, 443


def _validate_option(name: str) -> str:
    """Return the name of a pgBackRest option. Raise ValueError if it is malformed, or if holdfast sets it."""
    if not re.fullmatch(r"[a-z][a-z0-9-]*", name):
        raise ValueError(
            f"{name[:40]!r} is not a pgBackRest option; write it as in pgbackrest.conf, such as repo1-path"
        )
    if _RESERVED_OPTIONS.fullmatch(name):
        raise ValueError(f"holdfast sets {name} itself; leave it out")
    return name


def _normalise_cidr(text: str) -> str:
    return str(ip_network(text, strict=False))


_Option = Annotated[str, AfterValidator(_validate_option)]
_Setting = Annotated[str, StringConstraints(pattern=r"^[a-z][\w.]*$")]


class PgBackRestSection(RestoreMethodSection):
    """A restore from a pgBackRest repository."""

    stanza: str = Field(pattern=r"^\w[\w.-]*$")
    """the stanza of this database"""
    repo: int = Field(1, ge=1)
    """the number of the repository"""
    options: dict[_Option, str | int]
    """pgBackRest's options, such as `repo1-host`. A host without a dot is a Service of the live namespace"""
    secrets: dict[_Option, SecretKey] = {}
    """options whose value or file is in a Secret, as <secret>/<key>. Use credentials that can only read"""
    networks: list[Annotated[str, AfterValidator(_normalise_cidr)]] = []
    """the CIDRs of a repository that is not a Service in this cluster. The copy may reach them on its port"""
    command: list[str] = []
    """the command that runs pgBackRest in the live primary, to list the repository. The default is `[pgbackrest]`"""
    image: str = ""
    """an image with pgBackRest, PostgreSQL 12 or later, and `sh`. The default is that of the live primary"""
    settings: dict[_Setting, str | int] = {}
    """the PostgreSQL settings that the copy needs to start, such as `shared_preload_libraries`. The live configuration
    is not used"""
    size: Quantity = ""
    """the size of the copy's volume. The default is the size of the live primary's volumes, and at least twice that of
    the backup"""
    storage_class: NameOrEmpty = ""
    """the StorageClass of the copy's volume, if it is not the cluster's default"""

    @model_validator(mode="after")
    def _validate_repository(self) -> Self:
        """Reject secrets in plain text, and a repository that the restore pod could not reach."""
        if plain_secret := next(filter(_SECRET.fullmatch, self.options), ""):
            raise ValueError(f"{plain_secret} is a secret; name it under `secrets`, as <secret>/<key>")
        repo = f"repo{self.repo}"
        if self._repo_option("host") and self._repo_option("host-type") != "tls":
            raise ValueError(f"the copy has no SSH; serve the repository over TLS, and set {repo}-host-type: tls")
        if not self._repo_option("host") and self._repo_option("type") not in ("s3", "gcs", "azure"):
            raise ValueError(
                f"`options` needs {repo}-host, or {repo}-type s3, gcs or azure; restore any other with `manifest`"
            )
        if not (self.networks or self.service("")):
            raise ValueError("the repository is not a Service (<name> or <name>.<namespace>.svc), so set `networks`")
        if not 0 < self.port < 2**16:
            raise ValueError("the repository's port must be between 1 and 65535")
        return self

    def _repo_option(self, option: str) -> str:
        """Return the value of the option `repo<N>-<option>`, or an empty string."""
        return str(self.options.get(f"repo{self.repo}-{option}", ""))

    @property
    def _address(self) -> tuple[str, str]:
        """The option that names the repository's host, and its value as a URL."""
        key = next(
            filter(self._repo_option, ("host", "storage-host", "s3-endpoint", "azure-endpoint", "gcs-endpoint")), ""
        )
        address = self._repo_option(key)
        return f"repo{self.repo}-{key}", address if "//" in address else f"//{address}"

    @property
    def port(self) -> int:
        """The TCP port of the repository host or object store."""
        if self._repo_option("host"):
            return int(self._repo_option("host-port") or _HOST_PORT)
        return int(self._repo_option("storage-port") or urlsplit(self._address[1]).port or _STORAGE_PORT)

    def service(self, live_namespace: str) -> tuple[str, str] | None:
        """Return the name and namespace of the repository's Service, or None if its host is not a Service."""
        match = re.fullmatch(r"([\w-]+)(?:\.([\w-]+)\.svc(?:\..*)?)?", urlsplit(self._address[1]).hostname or "")
        return (match[1], match[2] or live_namespace) if match else None

    def options_from_outside(self, live_namespace: str) -> dict[str, str]:
        """Return pgBackRest's options, with a short Service name expanded so that it resolves from any namespace."""
        options = {key: str(value) for key, value in self.options.items()}
        key, url = self._address
        if (host := urlsplit(url).hostname) and "." not in host and self.service(live_namespace):
            options[key] = re.sub(
                rf"(?i)(^|//){re.escape(host)}(?=$|[:/])", rf"\g<0>.{live_namespace}.svc", options[key]
            )
        return options
