"""The ConfigMap of recent faults. Runs and cluster providers write it; `holdfast.faults.history` interprets it."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Callable

from holdfast.base.ownership import MANAGED, NotOwned, owns_object
from holdfast.kube import Cluster, NotFound
from holdfast.kube.errors import Conflict
from holdfast.observer.install import NAMESPACE

CONFIG_MAP = "faults-of-late"
_KEPT_S = 86_400.0  # seconds that a note is kept: a day of runs


def remember(
    cluster: Cluster, target: str, seconds: float | None, run: str = "", clock: Callable[[], float] | None = None
) -> None:
    """Records an imminent fault, and drops entries older than a day.

    Uses the cluster's clock unless `clock` is given, to record a past fault. With `seconds` None the entry only names
    the run, for cleanup if it dies.
    """
    now = clock() if clock else cluster.now().timestamp()
    old = entries(cluster)
    notes: dict[str, str | None] = {key: None for key in old or {} if now - float(key) > _KEPT_S}
    notes[f"{now:.3f}"] = json.dumps({"target": target, "seconds": seconds, "run": run})
    if old is None:
        metadata = {"name": CONFIG_MAP, "namespace": NAMESPACE, "labels": MANAGED}
        body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": notes}
        with contextlib.suppress(Conflict):  # another worker has just made it
            cluster.create("configmaps", body, NAMESPACE)
            return
    cluster.patch("configmaps", CONFIG_MAP, {"data": notes}, NAMESPACE)


def entries(cluster: Cluster) -> dict[str, str] | None:
    """Return the entries by their time, or None if there is no log. Raises NotOwned if its name is taken."""
    try:
        log = cluster.get("configmaps", CONFIG_MAP, NAMESPACE)
    except NotFound:
        return None
    if not owns_object("configmaps", log["metadata"]):
        raise NotOwned(f"The ConfigMap {NAMESPACE}/{CONFIG_MAP}")
    return dict(log.get("data") or {})
