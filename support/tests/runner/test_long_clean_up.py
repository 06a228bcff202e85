"""A parallel run whose clean-up does not end."""

import subprocess
import time
from pathlib import Path
from typing import Any

import pytest

from support.tests.runner.test_parallel import ENVIRONMENT, PARALLEL, Ran, command, project

pytestmark = pytest.mark.process


def test_a_failure_is_printed_before_a_long_clean_up_and_signals_leave_a_result_and_no_traceback(
    tmp_path: Path,
) -> None:
    home = project(tmp_path, {"a": "it is wrong"})
    deaf = "def before_step(context, step): signal.signal(signal.SIGTERM, signal.SIG_IGN)\n"
    (home / "environment.py").write_text(ENVIRONMENT + deaf)
    words, environment = command(home, tmp_path, PARALLEL, "--jobs", "1", "features")
    environment |= {"DIARY": str(tmp_path / "diary"), "CLEANS_UP_S": "3600"}
    pipes: dict[str, Any] = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    with subprocess.Popen(words, cwd=home, env=environment, **pipes) as process:
        assert process.stdout
        assert any("A promise is broken." in line for line in process.stdout)
        while not list((tmp_path / "results").glob("*-result.json")) and process.poll() is None:
            process.terminate()
            time.sleep(0.02)
        assert "Traceback" not in process.stdout.read()
    assert Ran(1, "", tmp_path).statuses == {"a": "broken"}
