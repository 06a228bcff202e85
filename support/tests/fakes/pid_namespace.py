"""A container as far as signals go: real processes in a PID namespace of their own, without capabilities."""

import contextlib
import os
import subprocess
import sys
from pathlib import Path

import pytest
from hamcrest import equal_to

from holdfast.base.waiting import eventually

needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root makes PID namespaces everywhere")
_DROP_CAPABILITIES = ["setpriv", "--bounding-set=-all", "--inh-caps=-all"]
PYTHON = sys.executable


class Container:
    def __init__(self, outer, folder):
        self.outer, self.folder = outer, folder
        self.init = int(Path(f"/proc/{outer.pid}/task/{outer.pid}/children").read_text())

    def exec(self, command):
        nsenter_command = [
            "nsenter",
            "--pid",
            "--mount",
            "--net",
            f"--target={self.init}",
            *_DROP_CAPABILITIES,
            *command,
        ]
        result = subprocess.run(nsenter_command, capture_output=True, text=True, timeout=60, check=False)
        result.returncode = 128 - result.returncode if result.returncode < 0 else result.returncode
        return result

    def names(self, pids):
        return [self.exec(["cat", f"/proc/{pid}/comm"]).stdout.strip() for pid in pids]

    def signal_that_ended_it(self):
        eventually(lambda _: self.outer.poll() is None, equal_to(False), 20, "process 1 ends")
        return int((self.folder / "status").read_text())


# Stays outside, as a runtime's shim does, and notes how process 1 has ended.
_SHIM = """
import ctypes, fcntl, os, socket, struct, subprocess, sys
assert ctypes.CDLL(None).unshare(0x20000000 | 0x40000000) == 0  # PID and network
fcntl.ioctl(socket.socket(), 0x8914, struct.pack("16sH22x", b"lo", 1))  # up
child = subprocess.Popen(["unshare", "--mount-proc", *sys.argv[1:]])
print(flush=True)
code = child.wait()
open("status", "w").write(str(-code))
"""


@contextlib.contextmanager
def container(folder, *command):
    """Run the command as PID 1 of a new namespace. It must create the file `ready` in `folder` once it has started."""
    with subprocess.Popen(
        [PYTHON, "-c", _SHIM, *_DROP_CAPABILITIES, *command], cwd=folder, stdout=subprocess.PIPE
    ) as shim:
        shim.stdout.readline()
        started = Container(shim, folder)
        try:
            eventually(lambda _: (folder / "ready").exists(), equal_to(True), 30, "the container has started")
            yield started
        finally:
            if shim.poll() is None:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(started.init, 9)
