"""A run is killed at random moments of the life of a fault; whatever it had broken is mended without it.

By hand, because it takes long: HOLDFAST_MOMENTS=20 pytest -m killed support/tests/acceptance
"""

from __future__ import annotations

import json
import os
import random
import signal
import subprocess
import sys
from contextlib import suppress
from itertools import count
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.paths import shipped_dir
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.clusters.base import NodeFaults
from holdfast.faults.base import _JANITOR_GRACE_S
from holdfast.faults.processes import ContainerRef
from holdfast.kube.workloads import is_ready
from holdfast.programs.commands import CommandFailed
from holdfast_lab import kubectl
from holdfast_lab.embedded.platform import EmbeddedProvider
from support.tests.acceptance.conftest import within
from support.tests.acceptance.killed_run import FAULTS, MACHINE, SERVER, STORE, VOLUME

pytestmark = [pytest.mark.acceptance, pytest.mark.killed]

MOMENTS = int(os.environ.get("HOLDFAST_MOMENTS", "2"))
SEED = int(os.environ.get("HOLDFAST_SEED", "1"))
HELD_S = 6.0  # seconds that a fault lasts when nobody ends it
PROMISED_S = 30.0  # seconds after a fault's deadline: everything is back
WHOLE_AGAIN_S = 180.0  # seconds until the next try may begin: machines and pods are ready again
Json = dict[str, Any]
_NUMBERS = count(1)


def start(kind: str) -> subprocess.Popen[str]:
    words = [sys.executable, "-m", "support.tests.acceptance.killed_run", kind, f"{HELD_S:g}", f"k{next(_NUMBERS)}"]
    process = subprocess.Popen(words, cwd=shipped_dir(), stdout=subprocess.PIPE, text=True, start_new_session=True)
    assert process.stdout is not None
    assert process.stdout.readline() == "open\n"
    return process


def listed(*words: str) -> list[Json]:
    found: list[Json] = json.loads(kubectl.run(EmbeddedProvider(), [*words, "-o", "json"]))["items"]
    return found


def left() -> list[str]:
    """What of a fault is left: its record, stopped processes, a machine that is away, another template, a cut."""
    platform = EmbeddedProvider()
    faults = platform.node_faults
    leftovers = [
        f"record {record['metadata']['name']}"
        for record in listed("-n", "holdfast", "get", "configmaps", "-l", "holdfast.dev/intent")
    ]
    leftovers += [f"machine: {state}"] if (state := _machine(faults)) else []
    template = kubectl.run(
        platform, ["-n", "jewelry-shop", "get", "deployment", "nginx", "-o", "jsonpath={.spec.template}"]
    )
    leftovers += ["the release"] if "holdfast.dev/tried" in template else []
    # None of the shop's own policies says who is not let in.
    leftovers += ["a cut"] if "NotIn" in json.dumps(listed("-n", "jewelry-shop", "get", "networkpolicies")) else []
    leftovers += ["no space"] if there(STORE, f"ls -A {VOLUME} | grep holdfast || true") else []
    return leftovers + (["stopped processes"] if stopped() else [])


def _machine(faults: NodeFaults) -> str:
    """What is wrong with the machine; one that is frozen or off cannot be asked for its network."""
    if not faults.is_powered(MACHINE):
        return "no power"
    if faults.is_frozen(MACHINE):
        return "frozen"
    return "" if faults.is_connected(MACHINE) else "cut off"


def stopped() -> bool:
    return there(SERVER, "grep -l '^State:.T' /proc/[0-9]*/status 2>/dev/null || true")


def there(place: ContainerRef, script: str) -> bool:
    """Whether a script finds something in a container."""
    words = ["-n", place.namespace, "exec", place.pod, "--", "sh", "-c", script]
    try:
        return bool(kubectl.run(EmbeddedProvider(), words).strip())
    except CommandFailed:
        # A container that is away has nothing of the fault in it; one that is there and cannot be asked is no proof.
        found = listed("-n", place.namespace, "get", "pods", "--field-selector", f"metadata.name={place.pod}")
        return any(map(is_ready, found))


def whole() -> bool:
    pods = listed("-n", "jewelry-shop", "get", "pods", "--field-selector", "status.phase!=Succeeded")
    nodes = listed("get", "nodes")
    return all(map(is_ready, [*pods, *nodes]))


@pytest.mark.parametrize("kind", FAULTS)
def test_whenever_a_run_is_killed_everything_comes_back(kind: str) -> None:
    chance = random.Random(f"{SEED}-{kind}")
    assert within(WHOLE_AGAIN_S, lambda: whole() and not left())
    begun = SYSTEM_CLOCK.now()
    unharmed = start(kind)
    assert unharmed.wait(WHOLE_AGAIN_S) == 0
    life = SYSTEM_CLOCK.now() - begun
    # A machine that was away for seconds only is not missed: its instances are called ready before they can be asked.
    assert within(PROMISED_S, lambda: not left())
    took = []
    for _ in range(MOMENTS):
        assert within(WHOLE_AGAIN_S, lambda: whole() and not left())
        process, moment = start(kind), chance.uniform(0, life)
        SYSTEM_CLOCK.sleep(moment)
        os.killpg(process.pid, 9)
        process.wait()
        killed = SYSTEM_CLOCK.now()
        # A run that had come to its end left nothing; the fault's own deadline is the latest that a record tells.
        assert within(HELD_S + _JANITOR_GRACE_S + PROMISED_S, lambda: not left()), (moment, left())
        took.append(f"{moment:.1f} s: {SYSTEM_CLOCK.now() - killed:.1f} s")
    print(f"{kind}: killed after, all back after: {'; '.join(took)}")  # noqa: T201 (the figures are what it is for)


@pytest.mark.changes(f"next-door/pods/on-{MACHINE}-*")  # the run is killed before it has logged its fault
@pytest.mark.parametrize("kind", [kind for kind in FAULTS if kind.startswith("machine-")])
def test_a_node_comes_back_when_the_runs_systemd_unit_ends(kind: str) -> None:
    """systemd ends a unit by killing every process in its cgroup, whatever their session."""
    assert within(WHOLE_AGAIN_S, lambda: whole() and not left())
    root = Path("/sys/fs/cgroup")
    hierarchy = next(path for path in (root, root / "unified", root / "systemd") if (path / "cgroup.procs").exists())
    unit, faults = hierarchy / f"holdfast-test-{os.getpid()}.service", EmbeddedProvider().node_faults
    unit.mkdir()
    run = [sys.executable, "-m", "support.tests.acceptance.killed_run", kind, "120", f"k{next(_NUMBERS)}"]
    process = subprocess.Popen(
        ["sh", "-c", f'echo 0 > {unit}/cgroup.procs && exec "$@"', "sh", *run], cwd=shipped_dir()
    )

    def end_unit() -> bool:
        pids = (unit / "cgroup.procs").read_text().split()
        for pid in pids:
            with suppress(ProcessLookupError):
                os.kill(int(pid), signal.SIGKILL)
        return not pids

    def is_down() -> bool:
        with suppress(CommandFailed):  # the node went down between two questions
            return bool(_machine(faults))
        return False

    try:
        assert within(WHOLE_AGAIN_S, is_down)
    finally:
        assert within(PROMISED_S, end_unit)
        process.wait()
        unit.rmdir()
    assert within(PROMISED_S, lambda: not _machine(faults)), _machine(faults)
    assert within(WHOLE_AGAIN_S, lambda: whole() and not left())
