"""The embedded cluster survives a power cut, can be compiled, and leaves nothing on the host after `down`."""

from __future__ import annotations

import os
import signal
import subprocess
from contextlib import suppress
from pathlib import Path

import pytest

from holdfast.programs import commands, conda
from holdfast_lab.embedded import images
from holdfast_lab.embedded.platform import EmbeddedProvider
from holdfast_lab.embedded.prebuilt import Prebuilt
from support.tests.acceptance import accounts
from support.tests.acceptance.conftest import BEHAVE, HOLDFAST, Run, ask_database, within

pytestmark = pytest.mark.acceptance


_WRITTEN = "insert into probe.ledger (ledger_id, client, seq, payload, checksum) values ('power', '', 1, '', '')"
_READ = "select count(*) from probe.ledger where ledger_id = 'power'"


def test_after_a_power_cut_up_brings_everything_back_with_its_data(run: Run, tmp_path: Path) -> None:
    ask_database(run, _WRITTEN)
    for process in Path("/proc").glob("[0-9]*"):
        try:
            words = (process / "cmdline").read_bytes().decode().split("\0")
        except OSError:
            continue  # ended meanwhile
        # Keepers and first processes of the nodes, all of them ours: as when a login session is ended.
        if ("conmon" in words[0] and any("holdfast-" in word for word in words)) or "/opt/holdfast/init.sh" in words:
            with suppress(ProcessLookupError):  # the death of its keeper has ended it meanwhile
                os.kill(int(process.name), signal.SIGKILL)
    assert within(20, lambda: not EmbeddedProvider()._containers().running())  # seconds until the kernel has ended all
    up = run(HOLDFAST, "up")
    assert up.code == 0, up.problem
    assert ask_database(run, _READ) == "1"
    # What ended with its machine is not called a failure, not even by somebody who may only look.
    accounts.grant(run(HOLDFAST, "rights", "look").text)
    looking = {"HOLDFAST_KUBECONFIG": str(accounts.kubeconfig_of("holdfast:suite", tmp_path))}
    quiet = run(BEHAVE, "--tags", "@JS-102", env=looking)
    assert quiet.code == 0, quiet.problem


def _traces() -> dict[str, str]:
    """What a cluster could leave on a machine: disks, mounts, links, routes, tables, groups, processes."""

    def asked(*words: str) -> str:
        return subprocess.run(words, capture_output=True, text=True, check=False).stdout

    disks = [
        line for line in asked("losetup", "--list", "--noheadings").splitlines() if "local-path-provisioner" in line
    ]
    groups = [str(path) for path in Path("/sys/fs/cgroup").glob("*/holdfast")]
    ours = ("conmon", "/opt/holdfast/init.sh", "containerd", "kubelet")
    # A process that has ended and was not yet read by whoever adopted it (state Z) is init's to clear, not ours.
    states = [line.split(None, 1) for line in asked("ps", "-eo", "stat=,args=").splitlines()]
    processes = [args for state, args in states if "Z" not in state and any(word in args for word in ours)]
    mounts = [line for line in Path("/proc/self/mounts").read_text().splitlines() if "holdfast" in line]
    return {
        "disks": "\n".join(disks),
        "mounts": "\n".join(mounts),
        "links": "\n".join(
            line for line in asked("ip", "-brief", "link").splitlines() if line.startswith(("holdfast", "hf-"))
        ),
        "routes": "\n".join(line for line in asked("ip", "route").splitlines() if "198.1" in line),
        "tables": asked("nft", "list", "tables"),
        "groups": "\n".join(groups),
        "processes": "\n".join(processes),
    }


@pytest.mark.compiled
def test_without_a_conda_client_the_cluster_is_compiled_and_the_systems_hold_under_contour(
    run: Run, tmp_path: Path
) -> None:
    for folder in map(Path, reversed(os.get_exec_path())):
        for program in (file for file in folder.glob("*") if file.name not in conda.CLIENTS):
            (tmp_path / program.name).unlink(missing_ok=True)
            (tmp_path / program.name).symlink_to(program)
    # Prebuilt programs in the cache would be taken without a client, too.
    cached = Prebuilt(EmbeddedProvider().folders).is_cached()
    without = {"PATH": str(tmp_path), "HOLDFAST_ROUTE": "compiled" if cached else None}
    assert run(HOLDFAST, "down").code == 0
    up = run(HOLDFAST, "up", "--system", "all", env=without)
    assert up.code == 0, up.problem
    assert cached or up.text.count("Kubernetes is compiled from source") == 1
    smoke = run(HOLDFAST, "test", "--tags", "@smoke")
    assert smoke.code == 0, smoke.problem
    assert "ready (compiled route)" in run(HOLDFAST, "status").text, "the cluster keeps its route"


@pytest.mark.around
@pytest.mark.every_time
def test_down_leaves_nothing(run: Run) -> None:
    tables = subprocess.run(["nft", "list", "tables"], capture_output=True, text=True, check=False).stdout
    store = images.build_store(EmbeddedProvider().folders)

    def buildah(*words: str) -> str:
        return commands.run(["buildah", *store.storage_flags(), *words], env=store.env()).stdout.strip()

    built = sorted(buildah("images", "--quiet").split())
    buildah("mount", buildah("from", "scratch"))  # as a killed build leaves it
    down = run(HOLDFAST, "down")
    assert down.code == 0, down.problem
    left = _traces()
    assert not buildah("containers", "--quiet")
    assert sorted(buildah("images", "--quiet").split()) == built
    assert left.pop("tables") == tables, "the cluster's tables live in its machines only"
    assert not any(left.values()), left
