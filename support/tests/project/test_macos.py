"""What can be checked of macOS on Linux."""

import subprocess
import sys

import pytest

from holdfast.commands.test import behave_process

# Some modules of the node agent are imported on the user's machine too, so none may need Linux at import.
IMPORT_WITHOUT_LINUX = """
import importlib, os, pkgutil, re, resource, signal, socket, time
linux_only = re.compile(
    "sched_[gs]et|pidfd|memfd|posix_fa|pipe2|eventfd|.*xattr|setns|unshare|CLONE_|O_PATH|O_TMPFILE|O_DIRECT$|prlimit"
    "|AF_NETLINK|AF_PACKET|NETLINK_|SO_MARK|SO_PEERCRED|SO_BINDTO|TCP_KEEPIDLE|TCP_USER|TCP_QUICK"
    "|SIGRT|SIGPWR|sigtimedwait|sigwaitinfo|CLOCK_BOOTTIME"
)
for module in (os, resource, signal, socket, time):
    for name in filter(linux_only.match, dir(module)):
        delattr(module, name)
os.__all__[:] = [name for name in os.__all__ if hasattr(os, name)]
import holdfast
for module in pkgutil.walk_packages(holdfast.__path__, "holdfast."):
    if not re.search(r"__main__|\\.observer\\.agent\\.|\\.template\\.", module.name):
        importlib.import_module(module.name)
"""


@pytest.mark.process
def test_every_module_imports_without_the_names_that_only_linux_has():
    result = subprocess.run([sys.executable, "-c", IMPORT_WITHOUT_LINUX], capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stderr


def test_behave_starts_as_a_new_program_whose_workers_may_be_forked(monkeypatch):
    monkeypatch.setattr(sys, "platform", "darwin")
    monkeypatch.setattr(sys, "stdout", sys.__stdout__)
    monkeypatch.setattr(sys, "stderr", sys.__stderr__)
    monkeypatch.setattr(subprocess, "Popen", lambda _, env, **__: env)
    with behave_process.prefork():
        environment = behave_process.start([], {"HOME": "/Users/ann"})
    assert {"HOME", "OBJC_DISABLE_INITIALIZE_FORK_SAFETY"} <= environment.keys()
