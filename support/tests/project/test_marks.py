"""A test that starts a program needs a mark, which it can get from a fixture."""

from __future__ import annotations

import re
import subprocess
import sys

import pytest

from support.tests.patience import HUNG_S

pytestmark = pytest.mark.process

TESTS = """
import contextlib, subprocess, pytest
from concurrent.futures import ThreadPoolExecutor
from support.tests.marks import marks_tests

@pytest.fixture
@marks_tests("servers")
def server(): subprocess.run(["true"])

@pytest.fixture
def client(server): pass

@pytest.fixture
def unmarked_server(): subprocess.run(["true"])

def test_in_process(): pass
def test_indirect_fixture(client): pass
def test_unmarked_fixture(unmarked_server): pass
def test_unmarked(): subprocess.run(["true"])

@pytest.mark.process
def test_marked(): subprocess.run(["true"])

def test_thread():
    with ThreadPoolExecutor() as pool:
        pool.submit(subprocess.run, ["true"])

def test_swallowed():
    with contextlib.suppress(BaseException):
        subprocess.run(["true"])
"""


def run_pytest(folder, selection):
    (folder / "test_sample.py").write_text(TESTS)
    command = [sys.executable, "-m", "pytest", "-p", "support.tests.plugin", "-v", "-m", selection]
    output = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=HUNG_S).stdout
    return dict(re.findall(r"::test_(\w+) (PASSED|FAILED|ERROR)", output)), output


def test_an_unmarked_test_that_starts_a_program_fails_with_advice(tmp_path):
    results, output = run_pytest(tmp_path, "not (servers or process)")
    assert results == {
        "in_process": "PASSED",
        "unmarked_fixture": "ERROR",
        "unmarked": "FAILED",
        "thread": "FAILED",
        "swallowed": "FAILED",
    }
    assert "This test starts true, but has no mark" in output


def test_a_mark_on_the_test_or_on_a_fixture_selects_it_and_allows_programs(tmp_path):
    results, _ = run_pytest(tmp_path, "servers or process")
    assert results == {"indirect_fixture": "PASSED", "marked": "PASSED"}
