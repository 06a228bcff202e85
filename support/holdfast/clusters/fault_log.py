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
_RETENTION_S = 86_400.0  # one day


def log_fault(
    cluster: Cluster, target: str, seconds: float | None, run: str = "", clock: Callable[[], float] | None = None
) -> None:
    """Add an entry to the cluster's log of recent faults, and drop entries older than a day.

    `seconds` is the fault's duration. Pass None to record only that a run has started, so that its data can be cleaned
    up if it dies. `clock` returns the fault's start as Unix time; the default is the cluster's current time.
    """
    now = clock() if clock else cluster.now().timestamp()
    existing = entries(cluster)
    changes: dict[str, str | None] = {key: None for key in existing or {} if now - float(key) > _RETENTION_S}
    changes[f"{now:.3f}"] = json.dumps({"target": target, "seconds": seconds, "run": run})
    if existing is None:
        metadata = {"name": CONFIG_MAP, "namespace": NAMESPACE, "labels": MANAGED}
        body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": changes}
        with contextlib.suppress(Conflict):  # another worker has just created it
            cluster.create("configmaps", body, NAMESPACE)
            return
    cluster.patch("configmaps", CONFIG_MAP, {"data": changes}, NAMESPACE)


def entries(cluster: Cluster) -> dict[str, str] | None:
    """Return the fault log's JSON entries by Unix time, or None if its ConfigMap does not exist.

    Raises NotOwned if somebody else's ConfigMap has that name.
    """
    try:
        log = cluster.get("configmaps", CONFIG_MAP, NAMESPACE)
    except NotFound:
        return None
    if not owns_object("configmaps", log["metadata"]):
        raise NotOwned(f"The ConfigMap {NAMESPACE}/{CONFIG_MAP}")
    return dict(log.get("data") or {})
