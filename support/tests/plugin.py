"""Hooks for every run of pytest. They enforce the marks by which `.ci/test` selects its tests."""

from __future__ import annotations

import asyncio
import functools
import gc
import os
import subprocess
import sys
import threading
from collections.abc import Generator

import pytest

from support.tests import marks

# Starting a program as another user forks. gRPC would start threads in that child, which can crash it before the exec.
os.environ.setdefault("GRPC_ENABLE_FORK_SUPPORT", "0")

# A lazy import that is resolved while a test has patched its source would keep the patched object for all later tests.
sys.set_lazy_imports_filter(lambda importer, _name, _fromlist: not str(importer).startswith("holdfast."))

# The module `platform` tries these to describe the machine, and works without them.
_OPTIONAL_PROGRAMS = ("file", "uname")
_MISSING_MARK = """This test starts {program}, but has no mark that keeps it out of .ci/test. Add one:
  @pytest.mark.servers  for a real server, a system program or root
  @pytest.mark.process  for a new Python interpreter or a shell script
  @pytest.mark.wheel    for building the wheel or installing packages
If a fixture starts it, decorate the fixture with support.tests.marks.marks_tests instead."""


class ProgramGuard:
    """Fails a test that starts a program without a mark, even on a machine that has the program."""

    def __init__(self) -> None:
        self._active = False
        self._violation: str | None = None

    def install(self, patches: pytest.MonkeyPatch) -> None:
        """Wrap Popen, which asyncio uses too. An audit hook would slow down every call of `id` in every test."""
        original_init = subprocess.Popen.__init__

        @functools.wraps(original_init)
        def guarded_init(process, args, *positional, **options):
            program = args[0] if isinstance(args, list | tuple) else args
            if self._active and program not in _OPTIONAL_PROGRAMS:
                self._violation = _MISSING_MARK.format(program=program)
                if _can_fail_at_once():
                    pytest.fail(self._violation)
            original_init(process, args, *positional, **options)

        patches.setattr(subprocess.Popen, "__init__", guarded_init)

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_setup(self, item: pytest.Item) -> Generator[None]:
        yield from self._guard(item)

    # Teardown is not guarded: the last test of a file also stops the servers that other tests have started.
    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_call(self, item: pytest.Item) -> Generator[None]:
        yield from self._guard(item)

    def _guard(self, item: pytest.Item) -> Generator[None]:
        self._violation = None
        self._active = not marks.may_start_programs(item)
        try:
            yield
        finally:
            self._active = False
            # The failure may have been postponed, or caught by the code under test.
            if self._violation:
                pytest.fail(self._violation, pytrace=False)


def _can_fail_at_once() -> bool:
    """An exception in another thread or in an asyncio task could leave the test waiting for it forever."""
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return threading.current_thread() is threading.main_thread()
    return False


def pytest_configure(config: pytest.Config) -> None:
    guard = ProgramGuard()
    config.pluginmanager.register(guard)
    patches = pytest.MonkeyPatch()
    guard.install(patches)
    # A Docker Engine on this machine must neither change the default platform nor lose its images to a test.
    patches.setattr("holdfast_lab.docker.client._endpoint", lambda: "")
    config.add_cleanup(patches.undo)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_teardown() -> Generator[None]:
    """End the test's heartbeats. They would go on to its observer's port, which another test's server may get next."""
    try:
        yield
    finally:
        if heartbeat := sys.modules.get("holdfast.observer.heartbeat"):
            heartbeat.stop_all_traffic()


def pytest_itemcollected(item: pytest.Item) -> None:
    if isinstance(item, pytest.Function):
        marks.add_marks_from_fixtures(item)


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, object, object]:
    """Keep the garbage collector away from the collected tests.

    They are millions of objects that live to the end. Each full collection would go through them, and stop all
    threads of whichever test it meets for most of a second.
    """
    gc.disable()
    try:
        return (yield)
    finally:
        gc.collect()
        gc.freeze()
        gc.enable()
