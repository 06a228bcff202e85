"""A full volume: refused if it would fill a node's disk, proved, and reverted even in a replacement pod."""

from __future__ import annotations

import subprocess
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import Refusal
from holdfast.faults.halt import halt
from holdfast.faults.intents import InContainer, read_all
from holdfast.faults.node_agent.program import mounts
from holdfast.faults.processes import ContainerRef
from holdfast.faults.proof import FaultFailed
from holdfast.faults.volumes import VolumeFull, why_cannot_fill
from holdfast.kube.execution import ExecResult
from support.tests.fakes.faults_fakes import FakeCluster, ready_pod, shop
from support.tests.faults.test_runner import OnPlatform, runner

GIB = 1 << 30
FOLDER = "/data"
OWN = "8:16 / /data rw - ext4 /dev/sdb rw"  # as in mountinfo, after the ids
OF_EVERY_POD = (
    "0:50 / / rw - overlay overlay rw",
    "8:1 /var/lib/kubelet/pods/a/etc-hosts /etc/hosts rw - ext4 /dev/sda1 rw",
)
SECOND = {"name": "data", "mountPath": "/wal", "subPath": "wal"}  # another mount of the same claim


class Disk:
    """A volume in memory, and what the commands of the fault do to it."""

    def __init__(self, size: int = GIB, *, takes: bool = True, lines: Sequence[str] = (OWN,)) -> None:
        self.mountinfo = "".join(f"{number} 1 {line}\n" for number, line in enumerate((*OF_EVERY_POD, *lines)))
        self.size, self.free, self.full, self.takes, self.away = size, size // 2, False, takes, False

    def answer(self, pod: str, command: Sequence[str]) -> ExecResult:
        script = command[2]
        assert command[4] == FOLDER
        if self.away:
            return ExecResult("", "the container is not there", 137)
        if "mountinfo" in script:
            return ExecResult(f"{FOLDER}\n{self.mountinfo}", "", 0)
        if "fallocate" in script:
            self.full = self.takes
        elif script.startswith("rm "):
            self.full = False
        return ExecResult(f"{self.size} {0 if self.full else self.free}\n{2 if self.full else 0}\n", "", 0)


def with_volume(disk: Disk, claim: str | None = "data-db-0", **mount: str) -> FakeCluster:
    cluster = shop()
    pod: dict[str, Any] = ready_pod("db-0")
    volume: dict[str, Any] = {"persistentVolumeClaim": {"claimName": claim}} if claim else {"emptyDir": {}}
    mounted = [{"name": "tmp", "mountPath": "/tmp"}, {"name": "data", "mountPath": FOLDER, **mount}, SECOND]
    containers = [{"name": "other"}, {"name": "postgres", "volumeMounts": mounted}]
    pod["spec"] = {"volumes": [{"name": "tmp", "emptyDir": {}}, {"name": "data"} | volume], "containers": containers}
    cluster.put("pods", pod, "shop")
    status = {"capacity": {"storage": "1Gi"}}
    cluster.put("persistentvolumeclaims", {"metadata": {"name": "data-db-0"}, "status": status}, "shop")
    cluster.answer = disk.answer
    return cluster


def full() -> VolumeFull:
    return VolumeFull(ContainerRef("shop", "db-0", "postgres"), FOLDER, 30.0)


def test_a_volume_is_filled_and_its_space_given_back() -> None:
    disk = Disk()
    cluster = with_volume(disk)
    runs = runner(cluster)
    injection = runs.inject(full())
    assert disk.full
    assert injection.proof == f"0 of {GIB} bytes of data-db-0 are free"
    assert injection.original == f"{GIB // 2} of {GIB} bytes free"
    (intent,) = read_all(cluster.as_cluster())
    (remedy,) = intent.remedies
    assert isinstance(remedy, InContainer)
    assert remedy.uid == "", "the claim outlives the pod: its successor has to give the space back"
    assert runs.end(injection) == f"{GIB // 2} bytes are free"
    assert not disk.full


@pytest.mark.parametrize(
    ("lines", "mount"),
    [
        (["8:16 /pg /data rw shared:1 - xfs /dev/sdb rw"], {"subPath": "pg/"}),
        (["8:16 /of\\040pods/db-0 /data rw - ext4 /dev/sdb rw"], {"subPathExpr": "of pods/$(POD_NAME)"}),
        ([OWN, "8:16 /wal /wal rw - ext4 /dev/sdb rw"], {}),
    ],
)
def test_a_sub_path_of_the_claims_own_disk_is_filled(lines: list[str], mount: dict[str, str]) -> None:
    disk = Disk(size=GIB * 9 // 10, lines=lines)
    runner(with_volume(disk, **mount)).inject(full())
    assert disk.full


@pytest.mark.parametrize(
    ("size", "line", "mount", "why"),
    [
        (80 * GIB, OWN, {}, "not have the size of its PVC"),
        (GIB * 4 // 5, OWN, {}, "not have the size of its PVC"),
        (GIB * 9 // 10, "0:70 / /data rw - zfs pool/pvc-1 rw", {}, "not have the size of its PVC"),
        (GIB, "8:16 /pvc-1 /data rw - ext4 /dev/sdb rw", {}, "only the directory /pvc-1 "),
        (GIB, "8:16 /pvc-1/pg /data rw - ext4 /dev/sdb rw", {"subPath": "pg"}, "only the directory /pvc-1/pg "),
        (GIB, "8:16 /pvc-1/db-0 /data rw - ext4 /dev/sdb rw", {"subPathExpr": "$(POD)"}, "only the directory"),
        (GIB, "8:1 / /data rw - ext4 /dev/sda1 rw", {}, "same file system as /etc/hosts"),
        (GIB, f"{OWN}\n9 1 8:16 /other /tmp rw - ext4 /dev/sdb rw", {}, "same file system as /tmp"),
        (GIB, "0:70 / /data rw - nfs4 server:/export/pvc-1 rw", {}, "not a local disk .nfs4"),
        (GIB, "0:70 / /data rw - fuse.glusterfs server:all rw", {}, "not a local disk"),
        (GIB, "8:16 / /elsewhere rw - ext4 /dev/sdb rw", {}, "not among the container's mounts"),
    ],
)
def test_a_volume_that_may_share_its_disk_is_never_filled(size: int, line: str, mount: Any, why: str) -> None:
    disk = Disk(size, lines=[line])
    cluster = with_volume(disk, **mount)
    with pytest.raises(Refusal, match=why):
        runner(cluster).inject(full())
    assert not disk.full
    assert read_all(cluster.as_cluster()) == []


@pytest.mark.parametrize(
    ("points", "why"),
    [
        (["/kubelet/pods/a/volumes/kubernetes.io~csi/pv-1/mount", "/kubelet/pods/a/volume-subpaths/pv-1/db/0"], ""),
        (["/mnt/disk", "/var/lib/containerd"], "is on the same file system as the node's /var/lib/containerd"),
        (
            [f"/kubelet/pods/{number}/volumes/kubernetes.io~local-volume/pv-{number}" for number in "12"],
            "shares a file system with other volumes (pv-1, pv-2)",
        ),
    ],
)
def test_sharing_is_detected_from_the_nodes_mounts(points: list[str], why: str) -> None:
    (own,) = mounts.parse_mountinfo(f"1 1 {OWN}")
    node = [replace(own, point=point) for point in points]
    assert mounts.why_shared(own, GIB, {"claimed": GIB, "sub_path": "", "folders": []}, [own], node) == why


def test_a_volume_that_is_not_a_pvc_is_never_filled() -> None:
    disk = Disk()
    with pytest.raises(Refusal, match="mounts no PersistentVolumeClaim"):
        runner(with_volume(disk, claim=None)).inject(full())
    assert not disk.full


def test_a_volume_that_does_not_fill_is_no_fault() -> None:
    disk = Disk(takes=False)
    cluster = with_volume(disk)
    with pytest.raises(FaultFailed, match="was not filled"):
        runner(cluster).inject(full())
    assert read_all(cluster.as_cluster()) == []


def test_files_of_an_earlier_fault_are_noticed() -> None:
    disk = Disk()
    disk.full = True
    with pytest.raises(FaultFailed, match="earlier fault"):
        runner(with_volume(disk)).inject(full())


def test_only_a_shared_volume_is_a_reason_to_skip() -> None:
    place = ContainerRef("shop", "db-0", "postgres")
    assert "not have the size of its PVC" in why_cannot_fill(
        with_volume(Disk(size=80 * GIB)).as_cluster(), place, FOLDER
    )
    left = Disk()
    left.full = True
    for disk in (Disk(), left):
        assert why_cannot_fill(with_volume(disk).as_cluster(), place, FOLDER) == ""


def test_halt_waits_for_the_replacement_of_a_missing_pod() -> None:
    disk = Disk()
    cluster = with_volume(disk)
    runner(cluster).inject(full())
    pod = cluster.objects.pop(("pods", "shop", "db-0"))
    (told,) = halt(cluster.as_cluster(), OnPlatform(None))  # type: ignore[arg-type]
    assert "db-0 is missing" in told
    assert len(read_all(cluster.as_cluster())) == 1
    pod["metadata"]["uid"] = "another"
    cluster.objects["pods", "shop", "db-0"] = pod
    (told,) = halt(cluster.as_cluster(), OnPlatform(None))  # type: ignore[arg-type]
    assert "reverted in the pod db-0" in told
    assert not disk.full
    assert read_all(cluster.as_cluster()) == []


@pytest.mark.servers
def test_the_commands_fill_a_real_volume_and_end_by_themselves(tmp_path: Path) -> None:
    """On a small file system in memory that nobody else sees."""
    fault, scripts = VolumeFull(ContainerRef("shop", "db-0", "postgres"), str(tmp_path), 1.0), []

    class Recorder(FakeCluster):
        def exec(self, namespace: str, pod: str, command: Sequence[str], **_: Any) -> ExecResult:
            scripts.append(command)
            return ExecResult("8388608 0\n2\n", "", 0)

    fault.inject(Recorder().as_cluster())
    (fill,) = scripts
    (remedy,) = fault.remedies()
    assert isinstance(remedy, InContainer)
    waits = f'for _ in $(seq 50); do [ -e "{tmp_path}/.holdfast-full" ] || break; sleep 0.1; done'  # five seconds
    lines = [
        f"mount -t tmpfs -o size=8m none {tmp_path}",
        "mine() { " + _words(fill) + "; }",
        "mine; echo x > " + f"{tmp_path}/more 2>/dev/null && [ -s {tmp_path}/more ] && echo written || echo refused",
        f"{waits}; ls -A {tmp_path} | grep -c holdfast",
        "mine; " + _words(remedy.command) + f"; ls -A {tmp_path} | grep -c holdfast",
    ]
    apart = ["unshare", "--map-root-user", "--mount", "sh", "-c", "\n".join(lines)]
    done = subprocess.run(apart, capture_output=True, text=True, timeout=30, check=False)
    output = done.stdout.split()
    # Size, nothing free, both files; nobody can write; the end comes by itself; full again, and given back.
    assert output == ["8388608", "0", "2", "refused", "0", "8388608", "0", "2", "0"], done.stderr


def _words(command: Sequence[str]) -> str:
    return " ".join("'" + word.replace("'", "'\\''") + "'" for word in command)
