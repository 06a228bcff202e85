"""What opens something: passwords, access keys, and the access files of clusters."""

import base64
import hashlib
from dataclasses import dataclass, field
from typing import Any

import yaml
from argon2 import PasswordHasher

HASHER = PasswordHasher(time_cost=1, memory_cost=8 * 1024, parallelism=1)  # one pass over 8 MiB: for a small machine


def digest(secret: str) -> str:
    """What is kept of an access key or a mailed code; both are too long to be guessed."""
    return hashlib.sha256(f"bud-{secret}".encode()).hexdigest()


@dataclass(frozen=True)
class AccessFile:
    """What a kubeconfig says under its current context."""

    server: str
    namespace: str
    authority: str  # certificates in PEM; empty: those that everybody trusts
    token: str = field(repr=False)

    @classmethod
    def read(cls, text: str) -> "AccessFile":
        """Raises ValueError with what is wrong, in words for people."""
        try:
            whole = yaml.safe_load(text)
        except yaml.YAMLError:
            raise ValueError("cannot be read") from None
        if not isinstance(whole, dict):
            raise ValueError("cannot be read" if whole else "is empty")
        context = _named(whole, "context", whole.get("current-context"), "cluster")
        cluster = _named(whole, "cluster", context["cluster"], "server")
        user = _named(whole, "user", context.get("user"), "token")
        try:
            authority = base64.b64decode(cluster.get("certificate-authority-data", "")).decode()
        except (TypeError, ValueError):
            raise ValueError("cannot be read") from None
        return cls(str(cluster["server"]), str(context.get("namespace", "default")), authority, str(user["token"]))


def _named(whole: dict[str, Any], kind: str, name: object, needed: str) -> dict[str, Any]:
    try:
        return next(dict(one[kind]) for one in whole[f"{kind}s"] if one["name"] == name and one[kind][needed])
    except (LookupError, StopIteration, TypeError):
        raise ValueError(f"names no {kind}") from None
