"""Blocked connection paths: the real scripts, with a fake iptables that keeps its rules in a file."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any, cast

import pytest
from hamcrest import equal_to

from holdfast.base.waiting import eventually
from holdfast.faults.processes import ContainerRef
from holdfast.faults.proof import FaultFailed
from holdfast.kube.execution import ExecResult
from holdfast_examples.persys_cloud.binding.packet_drop import PacketsDropped

pytestmark = pytest.mark.process

IPTABLES = """#!/bin/sh
rules=$(dirname "$0")/rules; what=$2; shift 2
case $what in
-I) echo "$*" >> "$rules" ;;
-D) grep -vxF -- "$*" "$rules" > "$rules.new"; mv "$rules.new" "$rules" ;;
-L) printf 'Chain %s (2 references)\\n pkts bytes target\\n %s 180 DROP all\\n' "$1" "$(cat "$rules.dropped")" ;;
-S) cat "$rules" ;;
esac
"""


class Shell:
    """Stands in for the cluster: commands run here."""

    def __init__(self, folder: Path, dropped: int) -> None:
        self._folder = folder
        (folder / "iptables").write_text(IPTABLES)
        (folder / "iptables").chmod(0o755)
        (folder / "rules.dropped").write_text(str(dropped))

    def exec(self, namespace: str, pod: str, command: Sequence[str], **_: Any) -> ExecResult:
        path = {"PATH": f"{self._folder}:{os.environ['PATH']}"}
        ran = subprocess.run(command, env=path, capture_output=True, text=True, timeout=10, check=False)
        return ExecResult(ran.stdout, ran.stderr, ran.returncode)

    def rules(self) -> list[str]:
        return [line.partition(" -j ")[0] for line in (self._folder / "rules").read_text().splitlines()]


def cut(folder: Path, seconds: float, dropped: int = 3) -> tuple[PacketsDropped, Any]:
    fault, shell = (
        PacketsDropped(ContainerRef("cloud", "a", "engine"), [("10.0.0.1", 8080)], [8084], seconds),
        Shell(folder, dropped),
    )
    fault.inject(cast(Any, shell))
    return fault, shell


def test_only_the_given_paths_are_blocked_and_the_revert_is_idempotent(tmp_path: Path) -> None:
    fault, shell = cut(tmp_path, 5)
    assert shell.rules() == ["INPUT -p tcp -s 10.0.0.1 --dport 8080", "OUTPUT -p tcp --dport 8084"]
    assert fault.verify_injected(shell, 5).startswith("3 packets")
    fault.revert(shell)
    fault.revert(shell)
    assert fault.verify_reverted(shell, 5).endswith("are open")


def test_blocked_paths_reopen_on_expiry(tmp_path: Path) -> None:
    _, shell = cut(tmp_path, 0.5)
    eventually(lambda _: shell.rules(), equal_to([]), 20, "the end that was armed before the cut")


def test_a_partition_that_drops_no_packets_fails(tmp_path: Path) -> None:
    fault, shell = cut(tmp_path, 0.3, dropped=0)
    with pytest.raises(FaultFailed, match="must be dropped"):
        fault.verify_injected(shell, 5)
