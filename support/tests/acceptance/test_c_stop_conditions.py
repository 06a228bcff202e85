"""A real Prometheus stops real faults within five seconds (HF-14). Nothing here is timed by the run itself."""

from __future__ import annotations

import contextlib
import os
import subprocess
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

import pytest
import yaml
from hamcrest import equal_to

from holdfast.base.errors import ExitCode
from holdfast.base.paths import shipped_dir, state_dir
from holdfast.base.waiting import eventually, fixed_interval
from holdfast.faults import intents
from holdfast.observer.in_cluster import AgentClient, ClusterObserver
from holdfast.profiles.files import file_of
from holdfast.profiles.observer import OWN_IMAGE
from holdfast.runner.conclusion import read_run_verdict
from holdfast_lab.embedded.layout import HOST_ADDRESS, EmbeddedNode
from support.tests.acceptance import accounts
from support.tests.acceptance.conftest import HOLDFAST, Run
from support.tests.scenario.stop_conditions.prometheus import Prometheus, prometheus

pytestmark = [pytest.mark.acceptance, pytest.mark.usefixtures("_examples_asleep", "delivered")]

HOME, WITHIN_S, LONG_S = "databases", 5.0, 240.0
FOREIGN = {"HOLDFAST_PLATFORM": "existing", "HOLDFAST_CHOSEN_IMAGE": OWN_IMAGE}
# The host has no route to pods, so they reach it by a NodePort, which masquerades.
WAY = """
apiVersion: v1
kind: Service
metadata: {{name: stop-test, namespace: default}}
spec: {{type: NodePort, ports: [{{port: 9090}}]}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {{name: stop-test, namespace: default, labels: {{kubernetes.io/service-name: stop-test}}}}
addressType: IPv4
ports: [{{name: "", port: {port}}}]
endpoints: [{{addresses: [{host}]}}]
"""
BUDGET = """
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: stop-test, namespace: databases}
spec: {maxUnavailable: 0, selector: {matchLabels: {cluster-name: orders-db}}}
"""


@pytest.fixture(scope="module")
def delivered(run: Run) -> Iterator[None]:
    """A set-up that is running already stays."""
    if accounts.administrator().list("pods", HOME):
        yield
        return
    try:
        up = run(HOLDFAST, "up", "--with", "patroni")
        assert up.code == 0, up.problem
        yield
    finally:
        run(HOLDFAST, "down", "--with", "patroni")


@dataclass
class Watched:
    metrics: Prometheus
    profile: Path

    def stop(self, folder: Path, scenario: str, active: Callable[[], bool]) -> datetime:
        """Runs a scenario, trips the condition while its fault is `active`, and times the end of that.

        Returns the moment at which the metric rose.
        """
        self.metrics.set("errors", 0.01)
        variables = {"KUBECONFIG": str(state_dir() / "kubeconfig"), "HOLDFAST_RUN_DIR": str(folder), **FOREIGN}
        words = [HOLDFAST, "test", "--profile", str(self.profile), "--name", scenario]
        with (
            (log := folder / "console").open("w") as console,
            subprocess.Popen(
                words, cwd=shipped_dir(), env=os.environ | variables, stdout=console, stderr=console
            ) as ran,
        ):
            try:
                _until(lambda: ran.poll() is not None or active())
                time.sleep(3)  # for some readings that let it go on
                assert active(), log.read_text()
                begun, risen = time.monotonic(), datetime.now(UTC)
                self.metrics.series_values = {"errors": 0.31}
                _until(lambda: not active())
                took = time.monotonic() - begun
                print(f"The fault ended {took:.2f} s after the metric rose.", flush=True)  # noqa: T201
                ran.wait(LONG_S)
            finally:
                ran.terminate()
        print(log.read_text())  # noqa: T201
        assert took <= WITHIN_S
        assert ran.returncode == ExitCode.STOPPED
        verdict = read_run_verdict(folder / "results")
        assert [check.status for check in verdict.checks] == ["broken"]
        assert not verdict.count("kept", "kept in part", "broken")
        for text in (log.read_text(), (folder / "summary.md").read_text()):
            assert 'because "errors" was 0.31, above its limit of 0.05. Every fault was ended within' in text
        assert intents.read_all(accounts.administrator()) == []
        return risen


@pytest.fixture(scope="module")
def watched(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Watched]:
    with prometheus(folder := tmp_path_factory.mktemp("prometheus"), HOST_ADDRESS) as metrics:
        accounts.grant(way := WAY.format(host=HOST_ADDRESS, port=metrics.url.rpartition(":")[2]))
        try:
            port = accounts.administrator().get("services", "stop-test", "default")["spec"]["ports"][0]["nodePort"]
            url, profile = f"http://{EmbeddedNode(1).address}:{port}", yaml.safe_load(file_of("patroni").read_text())
            profile["stop_when"] = {
                "errors": {"url": url, "query": "last_over_time(errors[1m])", "above": 0.05},
                "monitoring": {"url": f"{url}/-/healthy", "contains": "Healthy"},
            }
            (file := folder / "watched.yaml").write_text(yaml.safe_dump(profile))
            yield Watched(metrics, file)
        finally:
            accounts.withdraw(way)


def _until(true: Callable[[], bool]) -> None:
    eventually(lambda _: true(), equal_to(True), LONG_S, "It must happen", pause=fixed_interval(0.1))


def test_profile_check_reads_the_stop_conditions_from_inside_the_cluster(run: Run, watched: Watched) -> None:
    watched.metrics.set("errors", 0.01)
    ran = run(HOLDFAST, "profile", "check", str(watched.profile), env=FOREIGN)
    assert ran.code == ExitCode.OK, ran.text
    assert '"errors" is 0.01' in ran.text
    assert '"monitoring" responded with status 200' in ran.text


def test_a_stop_resumes_a_frozen_database(watched: Watched, tmp_path: Path) -> None:
    def frozen() -> bool:
        """The host sees the processes of its nodes."""
        for file in Path("/proc").glob("[0-9]*/stat"):
            with contextlib.suppress(OSError):
                if "(postgres) T " in file.read_text():
                    return True
        return False

    watched.stop(tmp_path, "and there are never two primaries", frozen)


def test_a_drain_that_a_budget_holds_up_asks_for_no_further_eviction(watched: Watched, tmp_path: Path) -> None:
    cluster, started = accounts.administrator(), datetime.now(UTC)

    def cordoned() -> bool:
        return any(node["spec"].get("unschedulable") for node in cluster.list("nodes"))

    before = {pod["metadata"]["uid"] for pod in cluster.list("pods", HOME)}
    accounts.grant(BUDGET)
    try:
        risen = watched.stop(tmp_path, "node of the primary database is drained", cordoned)
    finally:
        accounts.withdraw(BUDGET)
    lines = accounts.Audit(cluster, "kubernetes-admin")._lines()
    lines = [event for event in lines if "dryRun" not in event["requestURI"]]
    mine = [event for event in lines if datetime.fromisoformat(event["requestReceivedTimestamp"]) > started]

    def moments(part: str, verb: str) -> list[float]:
        found = (
            event["requestReceivedTimestamp"] for event in mine if part in event["requestURI"] and event["verb"] == verb
        )
        return [(datetime.fromisoformat(timestamp) - risen).total_seconds() for timestamp in found]

    evictions, (_, uncordoned) = moments("/eviction", "create"), moments("/nodes/", "patch")
    print(f"Seconds after the metric rose: evictions {evictions}, uncordoned {uncordoned}")  # noqa: T201
    assert len(evictions) > 1
    assert max(evictions) < uncordoned <= WITHIN_S
    assert {pod["metadata"]["uid"] for pod in cluster.list("pods", HOME)} == before


def test_a_partition_heals(watched: Watched, tmp_path: Path) -> None:
    cluster = accounts.administrator()
    (leader,) = cluster.list("pods", HOME, "role=primary")
    question = {"kind": "tcp", "host": leader["status"]["podIP"], "port": 5432, "within": 0.3}
    agents: list[AgentClient] = []

    def cut_off() -> bool:
        """As seen from another node. Before its fault, the run may replace the observers."""
        if not agents and intents.read_all(cluster):
            agents.extend(
                agent for agent in ClusterObserver(cluster).agents() if agent.node != leader["spec"]["nodeName"]
            )
        return bool(agents and agents[0].call("POST", "ask", question, 10)["error"])

    watched.stop(tmp_path, "the primary database is cut off from the others", cut_off)
