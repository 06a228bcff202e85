"""Kills the primary of the `patroni` fixture with Chaos Toolkit for comparison, and times the recovery."""

from __future__ import annotations

import json
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from hamcrest import equal_to

from holdfast.base.paths import workspace_dir
from holdfast.base.waiting import eventually
from holdfast.clusters import choice
from holdfast.kube import Cluster
from holdfast.kube.workloads import is_ready

_RELEASE = "chaostoolkit==1.19.0"
_NAMESPACE, _MEMBERS = "databases", 3
_READY_TIMEOUT_S = 120.0
_PSQL = "psql --no-psqlrc -Atq -h /run/postgresql -U postgres -c"
_PRIMARY = "$k get pods -l role=primary -o name"
_STREAMING = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'"
_KILL = f"p=$({_PRIMARY}); $k exec $p -- sh -c 'kill -9 -1'; $k delete $p --grace-period=0 --force"
_WRITE = f"until $k exec service/orders-db -- {_PSQL} 'SELECT txid_current()'; do sleep 0.2; done"
_REJOIN = f'until [ "$($k exec service/orders-db -- {_PSQL} "{_STREAMING}")" = {_MEMBERS - 1} ]; do sleep 0.2; done'


def chaos_toolkit(kubectl: str) -> tuple[float, float]:
    """Seconds of `chaos run`: until a write is accepted again, and until both replicas stream again."""

    def activity(kind: str, name: str, script: str) -> dict:
        arguments = ["-c", f"k='{kubectl} -n {_NAMESPACE}'; {script}"]
        provider = {"type": "process", "path": "sh", "arguments": arguments, "timeout": 120}
        return {"type": kind, "name": name, "provider": provider} | ({"tolerance": 0} if kind == "probe" else {})

    probes = [activity("probe", "writes", _WRITE), activity("probe", "rejoin", _REJOIN)]
    experiment = {
        "title": "The primary is killed",
        "description": "SIGKILL, then its pod is deleted",
        "steady-state-hypothesis": {"title": "It accepts writes, and is whole", "probes": probes},
        "method": [activity("action", "kill", _KILL)],
    }
    chaos = [
        str(workspace_dir() / ".ci/uv"),
        "tool",
        "run",
        "--quiet",
        "--from",
        _RELEASE,
        "chaos",
        "--no-version-check",
    ]
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "experiment.json").write_text(json.dumps(experiment))
        subprocess.run([*chaos, "--version"], cwd=folder, check=True, capture_output=True)  # installs it
        begun = time.monotonic()
        subprocess.run([*chaos, "run", "experiment.json"], cwd=folder, check=True, capture_output=True)
        total_s = time.monotonic() - begun
        states = json.loads(Path(folder, "journal.json").read_text())["steady_states"]
    return total_s - sum(states[when]["probes"][1]["duration"] for when in ("before", "after")), total_s


def wait_until_all_ready() -> None:
    """Wait until every member is Ready, which is some seconds after it has begun to stream."""
    cluster = choice.choose_cluster().connect()
    eventually(lambda _: _ready_members(cluster), equal_to(_MEMBERS), _READY_TIMEOUT_S, "The database is not healthy")


def _ready_members(cluster: Cluster) -> int:
    return sum(map(is_ready, cluster.list("pods", _NAMESPACE)))


@contextmanager
def incomplete_for() -> Iterator[list[float]]:
    """Yield a list that, after the block, holds one value: the seconds for which any member was missing or
    not Ready.
    """
    cluster, ended, missing = choice.choose_and_export(lambda _: None).connect(), threading.Event(), list[float]()

    def watch() -> None:
        while not ended.wait(0.2):
            if _ready_members(cluster) < _MEMBERS:
                missing.append(time.monotonic())

    wait_until_all_ready()  # do not count the recovery from the previous fault
    (thread := threading.Thread(target=watch)).start()
    seconds: list[float] = []
    try:
        yield seconds
    finally:
        ended.set()
        thread.join()
    seconds.append(max(missing, default=0.0) - min(missing, default=0.0))
