"""Nearly full volumes are detected from the output of `df`."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from holdfast.faults.processes import ContainerRef
from holdfast.kube.execution import ExecResult
from holdfast.stores.common.disk_space import find_full_volumes
from support.tests.controls.control import fake

PLACES = [ContainerRef("shop", "db-0", "db")]


@pytest.mark.parametrize(
    ("lines", "full"),
    [
        ("/dev/a 900000 1 800000 1% /data\n/dev/b 900000 899000 1000 100% /wal", ["/wal"]),
        ("//files/our share 900000 899000 1000 100% /my data", ["/my data"]),
        ("/dev/a 900000 900400 -400 101% /data", ["/data"]),
        ("fuse 0 0 0 - /data\nfuse 0 0 0 0% /wal", []),
    ],
)
def test_every_nearly_full_volume_that_reports_its_size_is_found(lines: str, full: list[str]) -> None:
    df_result = ExecResult(f"Filesystem 1024-blocks Used Available Capacity Mounted on\n{lines}\n", "", 0)
    problems = find_full_volumes(fake(exec=lambda *_, **__: df_result), PLACES, ["/data", "/data/pg_wal"], 2**24)
    assert [problem.text.partition(" free in ")[2].partition(",")[0] for problem in problems] == full


@pytest.mark.process
def test_real_df_output_is_parsed_even_if_a_directory_is_missing(tmp_path: Path) -> None:
    def run(_: str, __: str, command: list[str], container: str) -> ExecResult:
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        return ExecResult(done.stdout, done.stderr, done.returncode)

    folders = [str(tmp_path), str(tmp_path / "missing")]
    assert [len(find_full_volumes(fake(exec=run), PLACES, folders, needed)) for needed in (1, 2**62)] == [0, 1]
