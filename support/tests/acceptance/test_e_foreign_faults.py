"""Drains and the node agent, with nothing but the account of `holdfast rights`: a killed run leaves nothing.

The truth is read past holdfast and past the API server: the nodes' processes are this machine's.
"""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import time
from pathlib import Path

import pytest

from holdfast.base.paths import examples_dir
from holdfast.faults import intents
from holdfast.faults.drain import NodeDrained
from holdfast.faults.node_agent.fault import JobSettings
from holdfast.kube.workloads import is_ready
from holdfast.profiles.observer import OWN_IMAGE, ObserverSection
from support.tests.acceptance import accounts
from support.tests.acceptance.conftest import BEHAVE, HOLDFAST, within

pytestmark = [pytest.mark.acceptance, pytest.mark.killed]

HOME, LASTS_S = "notes", 45
JANITOR_S, BY_ITSELF_S = 45, LASTS_S + 15 + 15  # its patience, or the agent's timer and its last wait; and a margin
BY_THE_AGENT = f"""
    When every instance of the website is cut off from the name service for {LASTS_S} seconds
    And an instance of the records loses 30 % of its packets for {LASTS_S} seconds
    And the disk of an instance of the records is full for {LASTS_S} seconds
    And an instance of the website stops answering for {LASTS_S} seconds
"""
ZONE = """
    Given customers are looking at pages as usual
    When a zone with an instance of the website is cut off from the network for 5 minutes
"""
DRAIN = """
    Given customers are looking at pages as usual
    When a machine with an instance of the website is emptied for maintenance
    Then no requests fail
"""


@pytest.fixture(scope="module")
def team(run, tmp_path_factory):
    """A team's repository, and the environment of its CI."""
    if not accounts.administrator().list("pods", HOME):
        assert run(HOLDFAST, "up", "--with", HOME).code == 0
    folder = tmp_path_factory.mktemp("team")
    subprocess.run([HOLDFAST, "init"], cwd=folder, check=True, capture_output=True)
    profile = (examples_dir() / "setups" / HOME / "profile.yaml").read_text()
    (folder / "holdfast.yaml").write_text(f"{profile}\nobserver: {{image: '{OWN_IMAGE}'}}\n")
    roles = run(HOLDFAST, "rights", "--profile", str(folder / "holdfast.yaml"), env={"HOLDFAST_PLATFORM": "existing"})
    accounts.grant(roles.text)
    config = accounts.kubeconfig_of("holdfast:suite", folder)
    return folder, {**os.environ, "HOLDFAST_PLATFORM": "existing", "HOLDFAST_KUBECONFIG": str(config)}


def processes(cluster):
    uids = [pod["metadata"]["uid"] for pod in cluster.list("pods", HOME)]
    for folder in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if any(uid in (folder / "cgroup").read_text() for uid in uids):
                yield folder


def left(cluster):
    """Return the names of the fault effects that are still present, such as "frozen" or "cordon"."""
    effects, networks = set(), set()
    for folder in processes(cluster):
        with contextlib.suppress(OSError):
            if "\nState:\tt" in (folder / "status").read_text():
                effects.add("frozen")
            if (data := folder / "root/var/lib/postgresql/data").exists() and os.statvfs(data).f_bavail < 100:
                effects.add("full")
            if (network := (folder / "ns/net").readlink()) not in networks:
                networks.add(network)
                words = ["nsenter", f"--net={folder}/ns/net", "nft", "list", "ruleset"]
                rules = subprocess.run(words, capture_output=True, text=True, check=False).stdout
                effects |= {name for name, sign in (("rule", "drop"), ("loss", "numgen")) if sign in rules}
    effects |= {"cordon" for node in cluster.list("nodes") if node["spec"].get("unschedulable")}
    ours = (body for kind in ("pods", "jobs") for body in cluster.list(kind, "holdfast", "holdfast.dev/role=fault"))
    return effects | {"pod" for _ in ours}


def kill_during(team, steps, effects, meanwhile=lambda: None):
    cluster, (folder, environment) = accounts.administrator(), team
    assert within(120, lambda: not intents.read_all(cluster) and all(map(is_ready, cluster.list("pods", HOME))))
    assert not left(cluster)
    (folder / "features/example.feature").write_text(f"Feature: Mine\n  @disruptive\n  Scenario: Killed{steps}")
    words, log = [BEHAVE, "features/example.feature"], folder / "log"
    with log.open("w") as out:
        process = subprocess.Popen(words, cwd=folder, env=environment, stdout=out, stderr=out, start_new_session=True)
    try:
        within(180, lambda: process.poll() is not None or left(cluster) >= effects)
        assert left(cluster) >= effects, log.read_text()
        meanwhile()
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()
    assert process.returncode == -signal.SIGKILL


def assert_gone_within(seconds):
    cluster, begun = accounts.administrator(), time.monotonic()
    assert within(seconds, lambda: not left(cluster)), left(cluster)
    print(f"nothing left after {time.monotonic() - begun:.0f} s")  # noqa: T201 (the figure is what it is for)


@pytest.mark.parametrize(("steps", "effect"), [(ZONE, "rule"), (DRAIN, "cordon")], ids=["zone", "drain"])
def test_the_janitor_ends_the_fault_of_a_killed_run(team, steps, effect):
    kill_during(team, steps, {effect, "pod"})
    assert_gone_within(JANITOR_S)


def test_the_node_agent_ends_its_faults_without_run_and_janitor(team):
    def janitors(number):
        cluster = accounts.administrator()
        for deployment in cluster.list("deployments", "holdfast"):
            cluster.patch("deployments", deployment["metadata"]["name"], {"spec": {"replicas": number}}, "holdfast")

    try:
        kill_during(team, BY_THE_AGENT, {"rule", "loss", "full", "frozen", "pod"}, lambda: janitors(0))
        assert_gone_within(BY_ITSELF_S)
    finally:
        janitors(1)


@pytest.mark.usefixtures("team")
def test_a_cordon_is_lifted_by_its_job_alone():
    """Without an intent or a Lease, the janitor knows nothing of it."""
    cluster = accounts.administrator()
    assert within(120, lambda: not intents.read_all(cluster) and not cluster.list("leases", "holdfast"))
    pod = cluster.list("pods", HOME, "app=notes")[0]
    fault = NodeDrained(
        JobSettings("nobody", ObserverSection()), pod["spec"]["nodeName"], HOME, [pod["metadata"]["name"]], 8
    )
    fault.precheck(cluster)
    fault.arm(cluster, OWN_IMAGE)
    fault.inject(cluster)
    assert left(cluster) == {"cordon", "pod"}
    assert_gone_within(8 + 15)
