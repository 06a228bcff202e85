"""The mount under a folder is found with nothing but a shell, and without one from the pod's specification."""

from __future__ import annotations

import os
import shutil
import subprocess
from collections.abc import Callable, Sequence
from pathlib import Path

import pytest

from holdfast.kube.errors import ApiError, Forbidden
from holdfast.kube.execution import ExecResult
from holdfast.platforms.kubernetes.workloads import read_spec
from holdfast.scenario.platform.mounts import mount_point
from support.tests.controls.control import fake
from support.tests.fakes.faults_fakes import FakeCluster, ready_pod
from support.tests.fakes.platforms import on_cluster

Answer = Callable[[str, Sequence[str]], ExecResult]


def found(folder: str | Path, answer: Answer) -> str:
    cluster, pod = FakeCluster(), ready_pod("db-0")
    pod["spec"]["containers"][0]["volumeMounts"] = [{"name": "data", "mountPath": "/data/"}]
    cluster.put("pods", pod, "shop")
    cluster.answer = answer
    system = fake(platform=on_cluster(cluster), namespace="shop")
    workload = fake(system=system, entry=fake(container="postgres"), spec_of=lambda _: read_spec(pod, "postgres"))
    return mount_point(workload, fake(name="db-0"), str(folder))


def mounted(real: str, *points: str) -> Answer:
    lines = [real, *(f"36 35 98:0 / {point} rw - ext4 /dev/vda rw" for point in points)]
    return lambda *_: ExecResult("\n".join(lines) + "\n", "", 0)


def raising(error: ApiError) -> Answer:
    def answer(*_: object) -> ExecResult:
        raise error

    return answer


@pytest.mark.process
@pytest.mark.skipif(not os.path.ismount("/proc"), reason="needs Linux")
def test_a_link_is_followed_by_a_real_shell_that_has_only_cat(tmp_path: Path) -> None:
    for program in ("sh", "cat"):
        (tmp_path / program).symlink_to(shutil.which(program) or program)
    (tmp_path / "my wal").symlink_to("/proc/self")

    def run(_: str, command: Sequence[str]) -> ExecResult:
        done = subprocess.run(command, env={"PATH": str(tmp_path)}, capture_output=True, text=True, check=False)
        return ExecResult(done.stdout, done.stderr, done.returncode)

    assert found(tmp_path / "my wal", run) == "/proc"


@pytest.mark.parametrize(
    ("real", "point"),
    [("/data", "/data"), ("/data/wal/1", "/data/wal"), ("/database", "/"), ("/my data/base", "/my data")],
)
def test_the_nearest_mount_counts(real: str, point: str) -> None:
    assert found("/data/link", mounted(real, "/", "/data/wal", "/data", r"/my\040data")) == point


@pytest.mark.parametrize(
    "answer",
    [raising(ApiError(500, "InternalError", 'exec: "sh": not found')), lambda *_: ExecResult("", "no cat", 127)],
)
@pytest.mark.parametrize(("folder", "point"), [("/data/base", "/data"), ("/var/lib/base", "/")])
def test_without_a_shell_the_specification_decides(answer: Answer, folder: str, point: str) -> None:
    assert found(folder, answer) == point


def test_a_missing_permission_is_not_mistaken_for_a_missing_shell() -> None:
    with pytest.raises(Forbidden):
        found("/data", raising(Forbidden(403, "Forbidden", "pods/exec")))
