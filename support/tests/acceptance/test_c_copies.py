"""A drill leaves no copy of the data behind, not even when its run gets SIGKILL, and needs no more than its rights."""

from __future__ import annotations

import os
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from holdfast.base.paths import shipped_dir
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.faults.copies import COPY
from holdfast.faults.intents import read_all
from holdfast.faults.janitor_agent.polling import LEASE_TIMEOUT_S
from holdfast.faults.janitor_agent.removing import ROLE
from holdfast.kube import Cluster, Json
from holdfast.kube.selectors import format_selector
from holdfast.kube.workloads import is_ready
from holdfast.profiles.observer import OWN_IMAGE
from holdfast_lab.systems import SETUPS
from support.tests.acceptance import accounts
from support.tests.acceptance.conftest import BEHAVE, HOLDFAST, Run, within

pytestmark = [pytest.mark.acceptance, pytest.mark.usefixtures("delivered")]

HOME, PLACE = "single", "single-restore"
KINDS = ("pods", "persistentvolumeclaims", "services", "secrets", "configmaps", "networkpolicies")
UNTIL_COPY_S = 400.0  # the agents start, and a round of the backup passes
REMOVED_S = LEASE_TIMEOUT_S + 90.0


@pytest.fixture(scope="module")
def delivered(run: Run) -> None:
    """Deploy the set-up. It needs no teardown, because the next set-up scales it to zero."""
    up = run(HOLDFAST, "up", "--with", HOME)
    assert up.code == 0, up.problem


@pytest.fixture
def profile(tmp_path: Path) -> str:
    """Only an account that may make namespaces can see that NetworkPolicies are enforced."""
    body = yaml.safe_load((SETUPS / HOME / "profile.yaml").read_text())
    body |= {"allow": {"namespaces": "The cluster is for tests."}, "observer": {"image": OWN_IMAGE}}
    (file := tmp_path / "drill.yaml").write_text(yaml.safe_dump(body))
    return str(file)


@pytest.fixture
def kubeconfig(run: Run, profile: str, tmp_path: Path) -> Iterator[Path]:
    """Yield a kubeconfig for an account with the permissions that `holdfast rights` prints."""
    rights = run(HOLDFAST, "rights", env={"HOLDFAST_PROFILE": profile}).text
    accounts.grant(rights)
    try:
        yield accounts.kubeconfig_of("holdfast:suite", tmp_path)
    finally:
        accounts.withdraw(rights)


def of_the_copy(cluster: Cluster) -> list[str]:
    """List the restored copy's objects and volumes, the janitor's roles for them, and the fault records."""
    objects = [
        (kind, item) for kind in KINDS for item in cluster.list(kind, None, format_selector({"matchLabels": COPY}))
    ]
    objects += [(kind, item) for kind in KINDS[:2] for item in cluster.list(kind, PLACE)]
    named = f"metadata.name={ROLE}"
    objects += [(kind, item) for kind in ("roles", "rolebindings") for item in cluster.list(kind, fields=named)]
    volumes = cluster.list("persistentvolumes")
    objects += [("volumes", item) for item in volumes if item["spec"].get("claimRef", {}).get("namespace") == PLACE]
    return [f"{kind}/{item['metadata']['name']}" for kind, item in objects] + [item.name for item in read_all(cluster)]


def has_the_data(cluster: Cluster) -> bool:
    """Whether the dump has arrived on the copy's volume."""
    statuses = [pod["status"].get("initContainerStatuses") or [{}] for pod in cluster.list("pods", PLACE)]
    return any(first.get("state", {}).get("terminated", {}).get("exitCode") == 0 for first, *_ in statuses)


def reaches(cluster: Cluster, caller: Json, server: Json) -> bool:
    words = ["pg_isready", f"--host={server['status']['podIP']}", "--timeout=2"]
    answer = cluster.exec(caller["metadata"]["namespace"], caller["metadata"]["name"], words)
    assert answer.code in (0, 2), answer  # 2: no response
    return not answer.code


@pytest.mark.usefixtures("unharmed")
def test_the_copy_of_a_killed_drill_is_isolated_and_then_removed(
    profile: str, kubeconfig: Path, tmp_path: Path
) -> None:
    cluster, log = accounts.administrator(), tmp_path / "log"
    assert of_the_copy(cluster) == []
    variables = {"HOLDFAST_PROFILE": profile, "HOLDFAST_RUN_DIR": str(tmp_path / "run")}
    with log.open("w") as output:
        drill = subprocess.Popen(
            [BEHAVE, "--tags", "@PG-116"],
            cwd=shipped_dir(),
            env=os.environ | variables | {"HOLDFAST_KUBECONFIG": str(kubeconfig)},
            stdout=output,
            stderr=output,
            start_new_session=True,
        )
    try:
        within(UNTIL_COPY_S, lambda: drill.poll() is not None or has_the_data(cluster))
        assert drill.poll() is None, log.read_text()
    finally:
        if drill.poll() is None:
            os.killpg(drill.pid, signal.SIGKILL)
        drill.wait()
    killed, left = SYSTEM_CLOCK.now(), {name.partition("/")[0] for name in of_the_copy(cluster)}
    assert left >= {*KINDS, "roles", "volumes"}, log.read_text()
    assert within(LEASE_TIMEOUT_S, lambda: any(map(is_ready, cluster.list("pods", PLACE))))
    [copy], live = cluster.list("pods", PLACE), cluster.get("pods", "postgres-0", HOME)
    assert (reaches(cluster, copy, copy), reaches(cluster, live, live)) == (True, True)
    assert (reaches(cluster, copy, live), reaches(cluster, live, copy)) == (False, False)
    assert within(REMOVED_S, lambda: not of_the_copy(cluster)), of_the_copy(cluster)
    print(f"The copy was gone {SYSTEM_CLOCK.now() - killed:.0f} s after SIGKILL")  # noqa: T201 (a figure to record)
