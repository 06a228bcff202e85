"""Credentials: hashing of passwords and API keys, and parsing of kubeconfigs."""

import base64
import hashlib
from dataclasses import dataclass, field
from typing import Any

import yaml
from argon2 import PasswordHasher

HASHER = PasswordHasher(time_cost=1, memory_cost=8 * 1024, parallelism=1)  # one pass over 8 MiB: for a small machine


def digest(secret: str) -> str:
    """Return the hash under which an API key or a reset code is stored.

    Both are too long to guess, so SHA-256 suffices.
    """
    return hashlib.sha256(f"bud-{secret}".encode()).hexdigest()


@dataclass(frozen=True)
class Kubeconfig:
    """The connection details of a kubeconfig's current context."""

    server: str
    namespace: str
    ca_certificate: str  # CA certificates in PEM format; if empty, the system's are used
    token: str = field(repr=False)

    @classmethod
    def read(cls, text: str) -> "Kubeconfig":
        """Parse a kubeconfig. Raise ValueError with a phrase for the user, such as "is empty"."""
        try:
            config = yaml.safe_load(text)
        except yaml.YAMLError:
            raise ValueError("cannot be read") from None
        if not isinstance(config, dict):
            raise ValueError("cannot be read" if config else "is empty")
        context = _find_entry(config, "context", config.get("current-context"), "cluster")
        cluster = _find_entry(config, "cluster", context["cluster"], "server")
        user = _find_entry(config, "user", context.get("user"), "token")
        try:
            authority = base64.b64decode(cluster.get("certificate-authority-data", "")).decode()
        except (TypeError, ValueError):
            raise ValueError("cannot be read") from None
        return cls(str(cluster["server"]), str(context.get("namespace", "default")), authority, str(user["token"]))


def _find_entry(config: dict[str, Any], kind: str, name: object, required_key: str) -> dict[str, Any]:
    """Return a kubeconfig's named context, cluster or user. Raise ValueError if it or its required key is missing."""
    try:
        return next(
            dict(entry[kind]) for entry in config[f"{kind}s"] if entry["name"] == name and entry[kind][required_key]
        )
    except (LookupError, StopIteration, TypeError):
        raise ValueError(f"names no {kind}") from None
