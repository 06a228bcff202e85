"""A team that tests its own cluster does not need the lab: it is hardly imported, and may be absent."""

import os
import subprocess
import sys

import pytest

from holdfast import cli
from holdfast.base.errors import ExitCode
from holdfast.clusters import lab
from support.tests.clusters.test_choice import far, home, own  # noqa: F401
from support.tests.patience import HUNG_S

# Loaded by every Python that the run starts.
_WATCH = """
import os, sys

# An import hook would miss the modules that holdfast's own hook finds first.
def watch(event, arguments):
    if event == "exec" and "/holdfast_lab/" in getattr(arguments[0], "co_filename", ""):
        with open(os.environ["IMPORTED"], "a") as log:
            print(arguments[0].co_filename.rpartition("/holdfast_lab/")[2], file=log)

sys.addaudithook(watch)
if os.environ["ABSENT"]:
    sys.modules["holdfast_lab"] = None
"""
_RUN = """
from holdfast import cli
from holdfast.report import report
from holdfast.runner import conclusion
conclusion.scenarios_by_promise = lambda **_: {}  # reading all shipped features takes seconds, too
report.build_run = lambda folder, **_: folder  # Allure takes seconds
report.prepare = lambda: None
raise SystemExit(cli.main(["test", "features"]))
"""
_TEAM = {
    "holdfast.yaml": (
        "promises: []\ncluster: {namespace: orders, context: far}\nobserver: {image: localhost/holdfast/observer:1}"
    ),
    "features/own.feature": "Feature: Ours\n  Scenario: It runs\n    Then the cluster is called far\n",
    "steps/own_steps.py": (
        "from holdfast import then\n\n"
        "@then('the cluster is called {name}')\n"
        "def _(context, name):\n    assert context.world.suite.cluster.context == name\n"
    ),
    "site/sitecustomize.py": _WATCH,
}


@pytest.mark.process
@pytest.mark.parametrize(
    ("absent", "expected"), [("", {"__init__.py", "plugin.py"}), ("yes", set())], ids=["there", "absent"]
)
def test_a_teams_run_imports_only_the_plugin_of_the_lab(home, absent, expected):  # noqa: F811
    for name, text in _TEAM.items():
        (file := home / "folder" / name).parent.mkdir(exist_ok=True)
        file.write_text(text)
    (log := home / "imported").touch()
    variables = {"KUBECONFIG": str(home / "far"), "PYTHONPATH": str(home / "folder/site")}
    variables |= {"IMPORTED": str(log), "ABSENT": absent}
    ran = subprocess.run(
        [sys.executable, "-c", _RUN], env=os.environ | variables, capture_output=True, text=True, timeout=HUNG_S
    )
    assert (ran.returncode, "1 scenario passed" in ran.stdout) == (ExitCode.OK, True), ran.stdout + ran.stderr
    assert set(log.read_text().split()) == expected


def test_without_the_lab_every_cluster_is_an_existing_one(home, monkeypatch, capsys):  # noqa: F811
    monkeypatch.setattr(lab, "installed", lab.Lab)
    assert [cli.main([command, "--kubeconfig", "../state/kubeconfig"]) for command in ("status", "doctor")] == [0, 0]
    assert "embedded" not in capsys.readouterr().out
    with pytest.raises(SystemExit):
        cli.main(["up"])
    assert "invalid choice: 'up'" in capsys.readouterr().err
