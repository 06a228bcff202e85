"""Reads from a local cluster's API server. Starting kubectl for each poll would cost far more CPU."""

from __future__ import annotations

import json
import os
from collections.abc import Sequence
from functools import lru_cache
from pathlib import Path

from holdfast.base.errors import Refusal
from holdfast.base.limits import scale_timeout
from holdfast.kube.client import Transport
from holdfast.kube.errors import ApiError, Unreachable
from holdfast.kube.kinds import Json, kind_of


def list_objects(
    kubeconfig: Path, kinds: Sequence[str], namespace: str | None = None, fields: str = "", *, within: float
) -> list[Json]:
    """Return the objects of these kinds in a namespace, or in all if it is None. Raises ApiError.

    `fields` is a field selector, and `within` is the timeout of each request in seconds.
    """
    objects = []
    for kind in map(kind_of, kinds):
        body = _get(kubeconfig, kind.path(namespace), {"fieldSelector": fields}, within)
        for item in json.loads(body).get("items") or []:
            item.setdefault("kind", kind.name)  # a list of built-in objects names their kind only once
            objects.append(item)
    return objects


def is_ready(kubeconfig: Path, *, within: float) -> bool:
    """Return whether the API server's /readyz reports ok. `within` is the timeout in seconds."""
    try:
        return _get(kubeconfig, "/readyz", {}, within).strip() == b"ok"
    except ApiError:
        return False


def _get(kubeconfig: Path, path: str, query: Json, within: float) -> bytes:
    timeout = scale_timeout(within)
    content = kubeconfig.read_bytes() if kubeconfig.exists() else b""
    transport = _connect(kubeconfig, timeout, content, os.getpid())
    return transport.send("GET", path, query, None, "application/json", timeout)


@lru_cache(maxsize=2)
def _connect(kubeconfig: Path, timeout: float, _content: bytes, _process_id: int) -> Transport:
    """Open a connection, or raise Unreachable.

    The unused arguments are part of the cache key, so that a recreated cluster and a forked process get a new one.
    """
    from holdfast.kube.connecting import open_transport  # slow to import

    try:
        transport, _ = open_transport(kubeconfig, None, timeout)
    except Refusal as refusal:  # its remedy is for a user's own cluster
        raise Unreachable(0, "no connection to the API server", refusal.problem.rstrip(".")) from refusal
    return transport
