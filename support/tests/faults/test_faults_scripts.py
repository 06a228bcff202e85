"""The shell fragments on real processes: stopped with their end armed first, going on, killed; never process 1."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from hamcrest import equal_to

from support.faults import scripts
from support.faults.scripts import Processes
from support.waiting import Deadline, eventually

NAME = "(redis|valkey|keydb)-server"
# The scripts act on a whole container; here they get a name of their own and see no process but the test's.
OTHER = "hf-frozen-cup"
EVERYONE = "in /proc/[0-9]*/status"  # who is let go on


@pytest.fixture
def sleeper(tmp_path: Path) -> Iterator[subprocess.Popen[bytes]]:
    program = shutil.copy(shutil.which("sleep") or "/bin/sleep", tmp_path / OTHER)
    process = subprocess.Popen([program, "60"])
    yield process
    process.kill()
    process.wait()


def run(command: list[str], *pids: int) -> subprocess.CompletedProcess[str]:
    ours = [word.replace(NAME, OTHER) for word in command]
    ours = [word.replace(EVERYONE, " ".join(["in", *(f"/proc/{pid}/status" for pid in pids)])) for word in ours]
    return subprocess.run(ours, capture_output=True, text=True, timeout=10, check=False)


def state(pid: int) -> str:
    """The kernel's letter, but S for R, too: whoever has just been let go on may be at work when it is looked at."""
    return run(scripts.states([pid])).stdout.split()[1].replace("R", "S")


def test_a_frozen_process_goes_on_by_itself(sleeper: subprocess.Popen[bytes]) -> None:
    told = run(scripts.freeze([Processes.CACHE], 5.0), sleeper.pid)  # seconds: the stop must come before its end
    assert told.returncode == 0, told.stderr
    assert told.stdout.split() == [str(sleeper.pid)]
    assert state(sleeper.pid) == "T"

    def look(_: Deadline) -> str:
        return state(sleeper.pid)

    # It comes after five seconds; on a busy machine the shell that brings it starts late.
    eventually(look, equal_to("S"), 20.0, "the end that was armed before the stop")


def test_a_frozen_process_is_let_go_on_at_once(sleeper: subprocess.Popen[bytes]) -> None:
    run(scripts.freeze([Processes.CACHE], 2.0), sleeper.pid)
    assert state(sleeper.pid) == "T"
    assert run(scripts.resume(), sleeper.pid).returncode == 0
    assert state(sleeper.pid) == "S"


def test_a_killed_process_is_gone(sleeper: subprocess.Popen[bytes]) -> None:
    assert run(scripts.kill([Processes.CACHE])).returncode == 0
    assert sleeper.wait(timeout=5) == -9
    assert state(sleeper.pid) == "gone"


@pytest.mark.parametrize("make", [scripts.kill, lambda which: scripts.freeze(which, 5.0)])
def test_without_the_process_nothing_is_touched(make: object) -> None:
    told = run(make([Processes.CACHE]))  # type: ignore[operator]
    assert told.returncode == 65
    assert "no such process: cache" in told.stderr


@pytest.mark.parametrize("make", [scripts.kill, lambda which: scripts.freeze(which, 5.0)])
def test_process_1_is_never_a_target(make: object) -> None:
    command = [word.replace(f"tree \"$(root '{NAME}')\"", "echo 1") for word in make([Processes.CACHE])]  # type: ignore[operator]
    told = subprocess.run(command, capture_output=True, text=True, timeout=10, check=False)
    assert told.returncode == 64
    assert "process 1 is never a target" in told.stderr


@pytest.fixture
def container(tmp_path: Path) -> Iterator[int]:
    """The number of an init process that has started a program with two children, and then something else."""
    program = shutil.copy(shutil.which("bash") or "/bin/bash", tmp_path / OTHER)
    init = subprocess.Popen(
        ["bash", "-c", f"{program} -c 'sleep 60 & sleep 60 & wait' & sleep 60 & wait"], start_new_session=True
    )

    def both(_: Deadline) -> bool:
        started = children(init.pid)
        return len(started) == 2 and len(children(started[0])) == 2

    eventually(both, equal_to(True), 5.0, "the children have started")
    yield init.pid
    subprocess.run(["pkill", "-KILL", "-s", str(init.pid)], check=False)
    init.wait()


def children(pid: int) -> list[int]:
    listed = subprocess.run(["pgrep", "-P", str(pid)], capture_output=True, text=True, check=False)
    return [int(word) for word in listed.stdout.split()]


def inside(init: int, command: list[str], parent: int = 0) -> list[str]:
    """The command as if this process were number 1, and had started what `parent` has."""
    command = [word.replace("/proc/1/", f"/proc/{init}/") for word in command]
    return [word.replace("$1 == 1", f"$1 == {init}").replace("$2 == 1", f"$2 == {parent or init}") for word in command]


def test_the_main_process_is_stopped_with_its_children_and_nothing_else(container: int) -> None:
    program, beside = children(container)
    pids = [int(word) for word in run(inside(container, scripts.freeze([Processes.APPLICATION], 2))).stdout.split()]
    assert pids == [program, *children(program)]
    assert {state(pid) for pid in pids} == {"T"}
    assert state(beside) == "S"
    run(scripts.resume(), *pids)
    assert {state(pid) for pid in pids} == {"S"}


def test_only_a_child_of_the_main_process_is_killed(container: int) -> None:
    program, _ = children(container)
    first, other = children(program)
    assert run(inside(container, scripts.kill_child(program))).returncode == scripts.NO_PROCESS
    assert run(inside(container, scripts.kill_child(first))).returncode == 0
    eventually(lambda _: state(first) in ("gone", "Z"), equal_to(True), 20.0, "the signal takes effect")
    assert (state(other), state(program)) == ("S", "S")


def test_where_containers_see_each_other_the_main_process_is_the_first_of_its_own(container: int) -> None:
    command = [word.replace("/proc/1/cgroup", "/dev/null") for word in scripts.find([Processes.MAIN])]
    told = run([word.replace("below 0", f"below {container}").replace("-lt $$", "-ne $$") for word in command])
    assert told.stdout.split() == [str(children(container)[0])]


def test_a_program_that_starts_helpers_of_its_own_name_is_process_1_itself(container: int) -> None:
    told = run(inside(children(container)[1], scripts.find([Processes.MAIN]), parent=children(container)[0]))
    assert (told.returncode, told.stderr.strip()) == (scripts.PROCESS_1, "process 1 is never a target")
