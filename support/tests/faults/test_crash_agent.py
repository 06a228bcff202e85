"""PID 1 of a real PID namespace is killed by SIGKILL, without any earlier warning."""

import json
from pathlib import Path

import pytest

from holdfast.faults.crashes import agent
from support.tests.fakes.pid_namespace import PYTHON, container, needs_root

pytestmark = [pytest.mark.servers, needs_root]
AGENT = [PYTHON, "-I", "-S", "-c", Path(agent.__file__).read_text()]
START = """
import ctypes, signal, socket, subprocess, threading, time
def warned(*_): open("warned", "w")
"""
RECORD_WARNING_SIGNALS = (
    "for name in 'TERM INT HUP QUIT XCPU'.split(): signal.signal(signal.Signals['SIG' + name], warned)\n"
)
NO_PTRACE = "ctypes.CDLL(None).prctl(4, 0)\n"  # PR_SET_DUMPABLE: as Yama does, it keeps tracers out
YAMA = Path("/proc/sys/kernel/yama/ptrace_scope")
BY_YAMA = YAMA.exists() and int(YAMA.read_text()) > 0  # only a parent may trace
READY = "open('ready', 'w')\n"
IDLE = {
    "server": f"server = socket.create_server(('', 8080))\n{READY}while True: server.accept()[0].close()",
    "threads": f"threading.Thread(target=time.sleep, args=[99]).start()\n{READY}time.sleep(99)",
    "master": f"signal.signal(signal.SIGCHLD, slice); subprocess.Popen(['sleep', '99'])\n{READY}time.sleep(99)",
}


@pytest.mark.parametrize("kind", IDLE)
@pytest.mark.parametrize("denial", ["", NO_PTRACE], ids=["as it is", "not dumpable"])
def test_an_idle_process_1_is_killed_without_warning(tmp_path, kind, denial):
    mechanism = "RLIMIT_CPU" if denial or BY_YAMA else "PTRACE_O_EXITKILL"
    with container(tmp_path, PYTHON, "-c", START + RECORD_WARNING_SIGNALS + denial + IDLE[kind]) as running:
        result = running.exec([*AGENT, "kill", "0,8080"])
        assert (result.returncode, running.signal_that_ended_it()) == (137, 9), result.stderr
    assert mechanism in result.stdout.splitlines()[-2:]
    assert ("RLIMIT_CPU" in result.stdout) == (mechanism == "RLIMIT_CPU")
    assert not (tmp_path / "warned").exists()


def test_a_process_1_that_nothing_wakes_keeps_its_limits(tmp_path):
    with container(tmp_path, PYTHON, "-c", f"{START}{NO_PTRACE}{READY}time.sleep(99)") as running:
        assert running.exec([*AGENT, "kill", "0"]).returncode == agent.DORMANT
        assert "unlimited" in Path(f"/proc/{running.init}/limits").read_text().splitlines()[1]


def test_the_owner_of_process_1_is_printed(tmp_path):
    with container(tmp_path, "sh", "-c", "touch ready; exec sleep 99") as running:
        assert json.loads(running.exec([*AGENT, "look"]).stdout) == {"user": 0, "group": 0}


def test_in_a_shared_namespace_nothing_is_killed_that_is_not_the_containers(tmp_path):
    with container(tmp_path, "sh", "-c", "sleep 99 & touch ready; wait") as running:
        assert running.exec([*AGENT, "look", "id-of-another-container"]).returncode == agent.NO_PROCESS
        running.exec([*AGENT, "kill", "0", "id-of-another-container"])
        assert running.names([1, 2]) == ["sh", "sleep"]


def test_an_ephemeral_container_in_a_namespace_of_its_own_is_noticed(tmp_path):
    with container(tmp_path, PYTHON, "-c", f"{START}{READY}time.sleep(99)  # holdfast-crash") as running:
        result = running.exec([*AGENT, "look"])
    assert (result.returncode, "targetContainerName" in result.stdout) == (agent.NO_PROCESS, True)
