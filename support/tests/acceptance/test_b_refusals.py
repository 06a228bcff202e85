"""What a command refuses after it has asked the cluster."""

from __future__ import annotations

from pathlib import Path

import pytest

from holdfast.base.errors import ExitCode
from support.tests.acceptance import accounts
from support.tests.acceptance.conftest import BEHAVE, Run, assert_refused

pytestmark = pytest.mark.acceptance


def test_a_run_of_nothing_is_not_green(run: Run) -> None:
    assert run(BEHAVE, "--tags", "@smoke and @destructive").code == ExitCode.NOTHING_RUN


def test_missing_rights(run: Run, tmp_path: Path) -> None:
    """A user of the cluster without any right: an identity that the cluster knows and trusts with nothing."""
    path = accounts.kubeconfig_of("default:default", tmp_path)
    assert_refused(run(BEHAVE, "--tags", "@smoke", env={"HOLDFAST_KUBECONFIG": str(path)}), ExitCode.MISSING_RIGHT)
