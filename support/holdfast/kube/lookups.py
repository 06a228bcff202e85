"""Helpers for reading Kubernetes objects and values that may be missing or forbidden."""

import base64
import re
import ssl

from holdfast.kube.client import Cluster
from holdfast.kube.errors import Forbidden, NotFound
from holdfast.kube.kinds import Json


def find(cluster: Cluster, kind: str, name: str, namespace: str | None = None) -> Json:
    """Return one object, or {} if it does not exist. Raises ApiError for other failures."""
    try:
        return cluster.get(kind, name, namespace)
    except NotFound:
        return {}


def uid_of(cluster: Cluster, kind: str, name: str, namespace: str) -> str:
    """Return the UID of the object that currently has this name, or "" if there is none. Raises ApiError."""
    return str(find(cluster, kind, name, namespace).get("metadata", {}).get("uid", ""))


def try_list(cluster: Cluster, kind: str, namespace: str | None = None) -> list[Json] | None:
    """List objects, or return None if RBAC forbids that or the kind is not installed. Raises ApiError."""
    try:
        return cluster.list(kind, namespace)
    except Forbidden, NotFound:
        return None


def stored_text(cluster: Cluster, kind: str, reference: str, namespace: str) -> str:
    """Return the value at "<name>/<key>" in "secrets" or "configmaps", or "" if it is missing. Raises ApiError."""
    name, _, key = reference.partition("/")
    value = str((find(cluster, kind, name, namespace).get("data") or {}).get(key, ""))
    return base64.b64decode(value).decode(errors="replace") if kind == "secrets" else value


def stored_certificates(cluster: Cluster, reference: str, namespace: str) -> list[str]:
    """Return the PEM certificates at "<name>/<key>" in a Secret or ConfigMap, or [] if any is invalid.

    Raises ApiError if the object cannot be read.
    """
    pem = stored_text(cluster, "secrets", reference, namespace)
    if not pem:
        pem = stored_text(cluster, "configmaps", reference, namespace)
    return certificates_in(pem)


def certificates_in(pem: str) -> list[str]:
    """Return the PEM certificates in a text, or [] if any is invalid."""
    certificates = re.findall(r"-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----", pem)
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations(cadata="\n".join(certificates))
    except ssl.SSLError, ValueError, TypeError:
        return []
    return certificates


def condition_of(body: Json, kind: str) -> Json:
    """Return an object's status condition of this type, or {} if it has none."""
    return next((entry for entry in body.get("status", {}).get("conditions") or [] if entry["type"] == kind), {})
