"""Reads from a local cluster's API server. Starting kubectl for each poll would cost far more CPU."""

from __future__ import annotations

import os
from collections.abc import Sequence
from functools import lru_cache
from pathlib import Path

from holdfast.kube import Cluster
from holdfast.kube.kinds import Json, kind_of


def list_objects(kubeconfig: Path, kinds: Sequence[str], namespace: str | None = None, fields: str = "") -> list[Json]:
    """Return the objects of these kinds in a namespace, or in all if it is None. `fields` is a field selector.

    Raises Refusal if no connection can be opened, and ApiError if a request fails.
    """
    cluster = _client(kubeconfig)
    objects = []
    for kind in kinds:
        for item in cluster.list(kind, namespace, fields=fields):
            item.setdefault("kind", kind_of(kind).name)  # a list of built-in objects names their kind only once
            objects.append(item)
    return objects


def _client(kubeconfig: Path) -> Cluster:
    """Return a client that is reused until the cluster is recreated. A forked process gets its own."""
    content = kubeconfig.read_bytes() if kubeconfig.exists() else b""
    return _connect(kubeconfig, content, os.getpid())


@lru_cache(maxsize=1)
def _connect(kubeconfig: Path, _content: bytes, _process_id: int) -> Cluster:
    """Open a connection. The unused arguments are part of the cache key."""
    return Cluster.connect(kubeconfig, None)
