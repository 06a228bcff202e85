"""The agent of an in-cluster run and the calls to it, tested as a local process."""

from __future__ import annotations

import base64
import json
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest
from hamcrest import equal_to

from holdfast.base.errors import Refusal
from holdfast.base.paths import cache_dir, shipped_dir
from holdfast.base.progress import ProgressReporter
from holdfast.base.waiting import eventually
from holdfast.clusters import load_generator
from holdfast.commands.test import archives
from holdfast.commands.test import in_cluster as run
from holdfast.runner.in_cluster import agent
from holdfast.runner.in_cluster.job import RunnerJob
from support.tests.controls.control import fake
from support.tests.fakes.faults_fakes import PARTS, FakeCluster, ready_pod, shop
from support.tests.marks import marks_tests
from support.tests.patience import HUNG_S
from support.tests.runner.test_parallel import ALONE, PARALLEL, Ran, behave
from support.tests.runner.test_rerun import FEATURE, STEPS

Pod = subprocess.Popen[bytes]
# In the place of behave: one result, half of another, and an end in good order.
_RUN = """
import pathlib, signal, sys, time
signal.signal(signal.SIGTERM, lambda *_: (pathlib.Path("repaired").touch(), sys.exit(7)))
results = pathlib.Path("../run/results")
results.mkdir(parents=True)
(results / "a-result.json").write_text('{"status": "passed"}')
(results / "b-result.json").write_text('{"sta')
print("begun", end="")
time.sleep(60)
"""


def ask(function: str, data: bytes = b"", **arguments: object) -> Any:
    sent = f"{json.dumps(arguments)}\n".encode() + data
    return json.loads(subprocess.check_output([sys.executable, agent.__file__, function], input=sent))


def news() -> Any:
    return ask("news", read=0, known={})


@pytest.fixture
@marks_tests("process")
def pod(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Pod]:
    monkeypatch.chdir(tmp_path)
    with subprocess.Popen([sys.executable, agent.__file__]) as first:
        try:
            archive = archives.pack_archive({f"{agent.PROJECT}/run.py": _RUN})
            ask("unpack", archive, size=len(archive))
            ask("begin", words=["run.py"], variables={})
            eventually(lambda _: base64.b64decode(news()["output"]), equal_to(b"begun"), HUNG_S, "It must begin")
            yield first
        finally:
            first.terminate()


def test_each_complete_result_is_returned_once(pod: Pod) -> None:
    ((name, (changed, _)),) = news()["files"].items()
    assert name == "a-result.json"
    assert ask("news", read=len("begun"), known={name: changed}) == {"code": None, "files": {}, "output": ""}


def test_a_stopped_run_reports_its_exit_code(pod: Pod) -> None:
    ask("stop")
    eventually(lambda _: news()["code"], equal_to(7), HUNG_S, "It must end")
    assert pod.poll() is None


def test_a_terminating_pod_cleans_up_and_reports_nothing_more(pod: Pod) -> None:
    pod.terminate()
    assert (pod.wait(HUNG_S), news()) == (1, {})
    assert Path(agent.PROJECT, "repaired").exists()


def test_a_pod_that_nobody_polls_cleans_up_and_completes_its_job(pod: Pod) -> None:
    os.utime("asked", (0, 0))
    assert pod.wait(HUNG_S) == 0
    assert Path(agent.PROJECT, "repaired").exists()


def run_in(cluster: FakeCluster, *words: str) -> run._Run:
    web = {"shop": fake(actions={})}
    profile = fake(web=web, cluster=fake(namespace="shop"), entries=PARTS, stores={}, section=lambda _: {})
    profile.namespace_of = lambda _: "shop"
    return run._Run(
        RunnerJob(cluster.as_cluster(), "suite"), {"shop": profile}, words, {}, Path("no results"), ProgressReporter()
    )


@pytest.mark.parametrize(("tag", "sent"), [("@smoke", False), ("@WB-109", True), ("@HD-321", True)])
def test_a_run_that_breaks_nothing_builds_no_load_generator(
    monkeypatch: pytest.MonkeyPatch, tag: str, sent: bool
) -> None:
    monkeypatch.setattr(load_generator, "build_for_cluster", lambda *_: (cache_dir() / "vegeta", "arm64"))
    monkeypatch.setattr(archives, "pack_archive", lambda contents: " ".join(contents).encode())
    assert (b"vegeta" in run_in(shop(), "--tags", tag)._build_archive("server", {})) == sent


@pytest.mark.parametrize(("owner", "waited_for"), [("StatefulSet", 1), ("Job", 0)])
def test_after_a_lost_pod_only_own_instances_are_waited_for(
    monkeypatch: pytest.MonkeyPatch, owner: str, waited_for: int
) -> None:
    cluster, seen = shop(), list[int]()
    cluster.put("pods", ready_pod("unready", ready=False, owner=owner), "shop")
    monkeypatch.setattr(run, "eventually", lambda look, *_, **__: seen.append(look(None)))
    run_in(cluster)._wait_for_recovery()
    assert seen == [waited_for]


# The hook is the project's own. The first pod dies in the clean-up after a red step; in the second all would be green.
_HOOKS = f"""
import os, runpy
from unittest.mock import MagicMock
after_step = runpy.run_path("{shipped_dir()}/environment.py")["after_step"]
def before_all(context):
    context.suite = MagicMock()
def after_scenario(context, scenario):
    if scenario.status.has_failed():
        os._exit(1)
"""


class TwoPods:
    """In the place of a Job: its pods are folders, and the first is lost once it has told what it has written."""

    def __init__(self, home: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.home, self.enter, self.cluster = home, monkeypatch.chdir, MagicMock(context="own")
        self.alive: list[str] = []

    def await_pod(self, lost: list[str], within: float) -> str:
        self.alive = [("first", "second")[len(lost)]]
        (self.home / self.alive[0]).mkdir()
        self.enter(self.home / self.alive[0])
        return self.alive[0]

    def ready_pod_names(self) -> list[str]:
        return self.alive

    python = "3.15.1"

    def call_agent(self, pod: str, function: str, data: bytes = b"", /, **arguments: Any) -> Any:
        if function == "facts":
            return dict.fromkeys(["python", "platform", "machine", "server"], "") | {"version": self.python}
        if function == "begin":
            words, luck = arguments["words"][2:], "yes" * (pod == "second")  # after `-m behave`
            runner = PARALLEL if luck else ALONE  # a parent would outlive the death of its worker
            ran = behave(Path(agent.PROJECT), Path(agent.RUN).absolute(), runner, *words, LUCK=luck)
            return Path("code").write_text(str(ran.code)) if luck else None
        if function == "news" and pod == "first":
            self.alive = []
        return ask(function, data, **arguments)


def test_an_image_with_an_older_python_is_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    job: Any = TwoPods(tmp_path, monkeypatch)
    job.python = "3.11.2"
    with pytest.raises(Refusal, match=r"needs Python >=3\.15 in the observer's image, which has 3\.11\.2"):
        run._Run(job, {}, ["features"], {}, tmp_path / "results", ProgressReporter()).run_to_completion()


@pytest.mark.process
def test_a_failed_step_is_still_reported_when_its_pod_is_lost(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    feature = f"{FEATURE}  Scenario: not begun\n    Given nothing\n"
    files = {"environment.py": _HOOKS, "steps/a.py": STEPS, "features/a.feature": feature}
    project = archives.pack_archive({f"{agent.PROJECT}/{name}": text for name, text in files.items()})
    monkeypatch.setattr(archives, "dependencies_archive", lambda *_: project)
    monkeypatch.setattr(archives, "runner_files", lambda *_: {})
    monkeypatch.setattr(run, "_POLL_INTERVAL_S", 0.0)
    monkeypatch.setattr(run._Run, "_wait_for_recovery", lambda _: None)
    job: Any = TwoPods(tmp_path, monkeypatch)
    code = run._Run(job, {}, ["features"], {}, tmp_path / "results", ProgressReporter()).run_to_completion()
    results = Ran(code, "", tmp_path).results
    assert sorted((result["name"], result["status"]) for result in results) == [
        ("always green", "passed"),
        ("by chance", "broken"),
        ("not begun", "passed"),
    ]
    (red,) = (result["statusDetails"]["message"] for result in results if result["status"] == "broken")
    assert red == 'The step "luck" failed, and the details were lost with the runner pod.'


@pytest.mark.parametrize("signals", [0, 1], ids=["| head", "Ctrl-C ends tee, too"])
def test_a_closed_pipe_stops_the_run_with_only_one_signal(monkeypatch, signals) -> None:
    monkeypatch.setattr(run, "_POLL_INTERVAL_S", 0.0)
    monkeypatch.setattr(run, "write", MagicMock(side_effect=[False, True, True]))
    job, codes = MagicMock(ready_pod_names=lambda: ["pod"]), iter([None, None, 1])
    job.call_agent.side_effect = lambda _, what, **__: (
        what == "news" and {"output": "YQ==", "files": {}, "code": next(codes)}
    )
    assert (
        run._Run(job, {}, [], {}, Path("no results"), ProgressReporter(), signals=signals)._stream_results("pod") == 1
    )
    assert [call.args[1] for call in job.call_agent.call_args_list].count("stop") == 1
