"""The first process of the suite's pod, here as a process of this machine, and what is asked of it from outside."""

from __future__ import annotations

import base64
import json
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from hamcrest import equal_to

from support.in_cluster import agent, archives, run
from support.in_cluster.job import Job
from support.paths import cache_dir
from support.platforms import load_generator
from support.progress import Steps
from support.tests.controls.control import fake
from support.tests.fakes.faults_fakes import PARTS, FakeCluster, ready_pod, shop
from support.waiting import eventually

Pod = subprocess.Popen[bytes]
_WITHIN_S = 20.0  # seconds for Python to start or end on a busy machine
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
def pod(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Pod]:
    monkeypatch.chdir(tmp_path)
    with subprocess.Popen([sys.executable, agent.__file__]) as first:
        try:
            archive = archives.packed({f"{agent.PROJECT}/run.py": _RUN})
            ask("unpack", archive, size=len(archive))
            ask("begin", words=["run.py"], variables={})
            eventually(lambda _: base64.b64decode(news()["output"]), equal_to(b"begun"), _WITHIN_S, "It must begin")
            yield first
        finally:
            first.terminate()


def test_what_is_whole_comes_back_once(pod: Pod) -> None:
    ((name, (changed, _)),) = news()["files"].items()
    assert name == "a-result.json"
    assert ask("news", read=len("begun"), known={name: changed}) == {"code": None, "files": {}, "output": ""}


def test_a_run_that_is_stopped_tells_how_it_ended(pod: Pod) -> None:
    ask("stop")
    eventually(lambda _: news()["code"], equal_to(7), _WITHIN_S, "It must end")
    assert pod.poll() is None


def test_a_pod_that_has_to_go_repairs_and_tells_nothing_more(pod: Pod) -> None:
    pod.terminate()
    assert (pod.wait(_WITHIN_S), news()) == (1, {})
    assert Path(agent.PROJECT, "repaired").exists()


def test_a_pod_that_nobody_asks_repairs_and_completes_its_job(pod: Pod) -> None:
    os.utime("asked", (0, 0))
    assert pod.wait(_WITHIN_S) == 0
    assert Path(agent.PROJECT, "repaired").exists()


def run_in(cluster: FakeCluster, *words: str) -> run._Run:
    profile = fake(web={"shop": None}, cluster=fake(namespace="shop"), entries=PARTS)
    return run._Run(Job(cluster.as_cluster(), "suite"), {"shop": profile}, words, {}, Path("no results"), Steps())


@pytest.mark.parametrize(("tag", "sent"), [("@smoke", False), ("@WB-109", True), ("@HD-321", True)])
def test_a_run_that_breaks_nothing_builds_no_load_generator(
    monkeypatch: pytest.MonkeyPatch, tag: str, sent: bool
) -> None:
    monkeypatch.setattr(load_generator, "built_for", lambda *_: (cache_dir() / "vegeta", "arm64"))
    monkeypatch.setattr(archives, "packed", lambda contents: " ".join(contents).encode())
    assert (b"vegeta" in run_in(shop(), "--tags", tag)._own("server")) == sent


@pytest.mark.parametrize(("owner", "waited_for"), [("StatefulSet", 1), ("Job", 0)])
def test_after_a_lost_pod_only_own_instances_are_waited_for(
    monkeypatch: pytest.MonkeyPatch, owner: str, waited_for: int
) -> None:
    cluster, seen = shop(), list[int]()
    cluster.put("pods", ready_pod("unready", ready=False, owner=owner), "shop")
    monkeypatch.setattr(run, "eventually", lambda look, *_, **__: seen.append(look(None)))
    run_in(cluster)._await_repair()
    assert seen == [waited_for]
